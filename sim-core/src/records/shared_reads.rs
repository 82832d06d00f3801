//! Reads whose lists are in the history only as stand-ins.

use std::collections::BTreeSet;

use super::Record;
use super::history::{Answer, Outcome};
use crate::types::value::Call;

impl Record {
    /// Gives their lists to the reads that a summary may judge or print: the last successful one of each key, and the
    /// run's first success. Compare reads with each other only before this.
    #[doc(hidden)]
    pub fn expand_last_reads(&mut self) {
        let lists = std::mem::take(&mut self.shared_lists);
        if lists.is_empty() {
            return;
        }
        let entries = &mut self.history.entries;
        let first = entries.iter().filter(|entry| entry.is_ok()).map(|entry| entry.completed_index).min();
        let mut keys = BTreeSet::new();
        for entry in entries.iter_mut().rev().filter(|entry| entry.operation.call == Call::Read) {
            if let Outcome::Ok(Answer::Value(value)) = &mut entry.outcome
                && (keys.insert(entry.operation.key) || Some(entry.completed_index) == first)
                && let Some(list) = lists.iter().rfind(|list| list.stand_in() == *value)
            {
                *value = list.to_value();
            }
        }
    }
}
