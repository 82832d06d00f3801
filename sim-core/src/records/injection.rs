//! The record of one injected fault.

use std::borrow::Cow;

use crate::faults::FaultKind;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// One injection of a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Injection {
    /// Time at which the fault began.
    pub at: Time,
    /// Time at which the fault ended. `None` if it lasted until the end of the run or has no duration.
    pub until: Option<Time>,
    pub fault: FaultKind,
    /// The affected nodes and clients.
    pub targets: Vec<Peer>,
    /// Human-readable details, such as `n0 n1 | n2 n3 n4` for a partition.
    pub detail: String,
    /// The reason why the fault had no effect, such as a factor of 1 or all nodes on one side of a partition.
    pub no_effect: Option<String>,
    /// Index of the entry in the fault plan (the configured list of faults) that caused this injection.
    pub line: usize,
}

impl Injection {
    /// Creates an injection of the plan's first fault that has an effect and no details.
    #[must_use]
    pub fn new(fault: FaultKind, at: Time, until: Option<Time>, targets: Vec<Peer>) -> Injection {
        Injection { at, until, fault, targets, detail: String::new(), no_effect: None, line: 0 }
    }

    /// Returns the details for people, with the reason if the fault had no effect.
    #[must_use]
    pub fn description(&self) -> Cow<'_, str> {
        match &self.no_effect {
            None => Cow::Borrowed(&self.detail),
            Some(reason) => Cow::Owned(format!("{} (no effect: {reason})", self.detail)),
        }
    }

    pub(crate) fn mark_no_effect(&mut self, reason: &str) {
        self.detail.truncate(self.detail.trim_end_matches([' ', '|']).len());
        self.no_effect = Some(reason.into());
    }
}
