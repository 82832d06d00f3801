//! Tells the definite failures of a history from those that have left something behind.

use sim_core::records::audit::request_id;
use sim_core::{Entry, History, Outcome};

use crate::intern::Table;

/// Gives an unknown outcome to each failed operation whose request is among `applied`. It keeps the time of its error.
pub fn reopen_applied_failures(history: &mut History, mut applied: Vec<u64>) {
    if applied.is_empty() || !history.entries.iter().any(Entry::is_failed) {
        return;
    }
    applied.sort_unstable();
    let mut serials: Table<u32, u32> = Table::default();
    for entry in &mut history.entries {
        let serial = serials.entry(entry.process).or_default();
        *serial += 1;
        if let Outcome::Failed(reason) = entry.outcome
            && applied.binary_search(&request_id(entry.process, *serial)).is_ok()
        {
            entry.outcome = Outcome::Unknown(reason);
        }
    }
}
