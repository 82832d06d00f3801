//! The nodes and log entries that a violation is about.

use crate::records::terminology::conventions;
use crate::records::{Record, Violation};
use crate::types::peer::Peer;
use std::collections::BTreeSet;

/// The nodes and log entries that a violation is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Involved {
    /// The nodes, in ascending order.
    pub nodes: Vec<Peer>,
    /// The indexes of the log entries, in ascending order.
    pub entries: Vec<u64>,
}

impl Involved {
    /// Sorts both lists and removes duplicates.
    pub fn new(nodes: impl IntoIterator<Item = Peer>, entries: impl IntoIterator<Item = u64>) -> Involved {
        let (nodes, entries) = (BTreeSet::from_iter(nodes), BTreeSet::from_iter(entries));
        Involved { nodes: nodes.into_iter().collect(), entries: entries.into_iter().collect() }
    }

    /// Extracts the nodes and log entries from the text of a record's violation. This is the fallback for an observer
    /// that does not implement `Observer::involved`.
    #[doc(hidden)]
    #[must_use]
    pub fn from_violation_text(record: &Record) -> Involved {
        let named = |violation: &Violation| conventions::involved(record, &violation.detail);
        record.violation.as_ref().map(named).unwrap_or_default()
    }
}
