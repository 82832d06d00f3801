//! The ways in which a file can leave its own meaning open, so that a verdict on it may not hold.

use sim_core::{Entry, History};

/// A gap in a history file.
#[derive(Clone, Debug, PartialEq)]
pub enum Doubt {
    /// Some successful reads have no value. They found nothing, or in `otherwise` their result is unknown.
    MissingValues { count: usize, otherwise: History },
    /// Some completions have no invocation. They began before the history, or in `otherwise` just before they ended.
    MissingInvocations { count: usize, otherwise: History },
    /// The file has only the beginning of a run, which ended for this reason.
    CutShort(String),
}

impl Doubt {
    /// Returns the doubt about a history whose first `count` operations have no invocation.
    pub(super) fn of_missing_invocations(history: &History, count: usize) -> Doubt {
        let mut entries = history.entries.clone();
        // Odd positions leave room before each event.
        let spread = |position: u64| position.saturating_mul(2).saturating_add(1);
        for entry in &mut entries {
            (entry.invoked_index, entry.completed_index) =
                (spread(entry.invoked_index), spread(entry.completed_index));
        }
        let has_ended = |entry: &&mut Entry| entry.completed_index != u64::MAX;
        for entry in entries[..count].iter_mut().filter(has_ended) {
            (entry.invoked, entry.invoked_index) = (entry.completed, entry.completed_index - 1);
        }
        entries.sort_by_key(|entry| entry.invoked_index);
        Doubt::MissingInvocations { count, otherwise: History { entries } }
    }
}
