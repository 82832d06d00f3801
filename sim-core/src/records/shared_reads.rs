//! Reads whose lists are in the history only as stand-ins.

use std::collections::BTreeSet;

use super::Record;
use super::history::{Answer, Outcome};
use crate::types::value::Call;

impl Record {
    /// Gives the last successful read of each key its whole list. Before this, reads are equal exactly if their lists are.
    #[doc(hidden)]
    pub fn expand_last_reads(&mut self) {
        let lists = std::mem::take(&mut self.shared_lists);
        if lists.is_empty() {
            return;
        }
        let mut keys = BTreeSet::new();
        for entry in self.history.entries.iter_mut().rev().filter(|entry| entry.operation.call == Call::Read)
        {
            if let Outcome::Ok(Answer::Value(value)) = &mut entry.outcome
                && keys.insert(entry.operation.key)
                && let Some(list) = lists.iter().rfind(|list| list.stand_in() == *value)
            {
                *value = list.to_value();
            }
        }
    }
}
