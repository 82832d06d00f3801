//! The record of one injected fault.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::env::disk::Crash;
use crate::faults::{Fault, FaultKind};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// One injection of a fault.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Injection {
    /// Time at which the fault began.
    pub at: Time,
    /// Time at which the fault ended. `None` if it lasted until the end of the run or has no duration.
    pub until: Option<Time>,
    /// The kind of fault. Its `name` is that of a scenario, such as `Crash`.
    pub fault: FaultKind,
    /// The affected nodes and clients.
    pub targets: Vec<Peer>,
    /// Human-readable details, such as `n0 n1 | n2 n3 n4` for a partition.
    pub detail: String,
    /// The reason why the fault had no effect, such as a factor of 1 or all nodes on one side of a partition.
    pub no_effect: Option<String>,
    /// Index of the entry in the fault plan (the configured list of faults) that caused this injection.
    pub line: usize,
    /// `None` for an intervention without parameters, and in a record of an earlier release.
    #[doc(hidden)]
    pub parameters: Option<FaultParameters>,
}

/// The parameters of an injection. All injections of one entry of the plan have the same.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FaultParameters {
    Planned(Fault),
    /// The time by which an intervention delays one message, or after which it delivers the message or its copy.
    Message(SimDuration),
}

impl Injection {
    /// Like `until`, but the delay of one message lasts until that arrives.
    #[must_use]
    pub fn end(&self) -> Option<Time> {
        match self.parameters {
            Some(FaultParameters::Message(delay)) => Some(self.at + delay),
            _ => self.until,
        }
    }

    /// Creates an injection of the plan's first fault that has an effect and no details.
    #[must_use]
    #[doc(hidden)]
    pub fn new(fault: FaultKind, at: Time, until: Option<Time>, targets: Vec<Peer>) -> Injection {
        Injection {
            at,
            until,
            fault,
            targets,
            detail: String::new(),
            no_effect: None,
            line: 0,
            parameters: None,
        }
    }

    /// Returns the details for people, with the reason if the fault had no effect.
    #[must_use]
    pub fn description(&self) -> Cow<'_, str> {
        match &self.no_effect {
            None => Cow::Borrowed(&self.detail),
            Some(reason) => Cow::Owned(format!("{} (no effect: {reason})", self.detail)),
        }
    }

    /// Returns the fault as the plan states it.
    #[must_use]
    #[doc(hidden)]
    pub fn planned(&self) -> Option<&Fault> {
        if let Some(FaultParameters::Planned(fault)) = &self.parameters { Some(fault) } else { None }
    }

    /// Returns the text beside the fault's name in tables, charts and traces: the description, and the kind of a crash.
    #[must_use]
    pub fn caption(&self) -> Cow<'_, str> {
        let Some(Fault::Crash(crash)) = self.planned() else { return self.description() };
        let kind = match crash {
            Crash::KeepAll => "kill",
            Crash::LoseUnsynced => "power loss",
            Crash::Torn => "power loss, torn writes",
            Crash::Wipe => "disk wiped",
        };
        format!("{} ({kind})", self.description()).into()
    }

    pub(crate) fn mark_no_effect(&mut self, reason: &str) {
        self.detail.truncate(self.detail.trim_end_matches([' ', '|']).len());
        self.no_effect = Some(reason.into());
    }
}
