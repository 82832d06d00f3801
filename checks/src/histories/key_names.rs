//! Pairs a history with the key names from its input file, so that checkers print keys as the user wrote them.

use sim_core::{Entry, History, Key, MicroOp, Time};

use crate::histories::KeyNames;

/// A history with the original names of its non-numeric keys.
#[derive(Clone, Copy, Debug)]
pub struct NamedHistory<'h> {
    pub history: &'h History,
    names: Option<&'h KeyNames>,
}

impl<'h> NamedHistory<'h> {
    #[must_use]
    pub fn new(history: &'h History, names: &'h KeyNames) -> NamedHistory<'h> {
        NamedHistory { history, names: Some(names) }
    }

    /// Formats a key for messages: its name, such as `"acct/x"`, or its number.
    #[must_use]
    pub fn key_label(&self, key: Key) -> String {
        self.names.map_or_else(|| key.to_string(), |names| names.key_label(key))
    }

    /// Formats a process for messages, as [`KeyNames::process_label`] does.
    pub(crate) fn process_label(&self, process: u32) -> String {
        self.names.map_or_else(|| format!("process {process}"), |names| names.process_label(process))
    }

    /// Formats a transaction step in Elle's notation: `[:append "acct/x" 1]`, `[:r 3 [1]]`.
    #[must_use]
    pub fn step(&self, step: &MicroOp) -> String {
        self.names.map_or_else(|| step.to_string(), |names| names.step(step))
    }
}

/// Formats the time of an event, or its index if the history has no timestamps.
#[must_use]
pub(crate) fn format_instant(time: Time, index: u64) -> String {
    if time.0 == index { format!("event {index}") } else { time.to_string() }
}

impl<'h> From<&'h History> for NamedHistory<'h> {
    fn from(history: &'h History) -> NamedHistory<'h> {
        NamedHistory { history, names: None }
    }
}

impl KeyNames {
    /// Formats a key for messages: `"acct/x"`, its number, or `x0` for a simulated run.
    #[must_use]
    pub fn key_label(&self, key: Key) -> String {
        self.text(key).map_or_else(|| self.name(key), |name| format!("{name:?}"))
    }

    /// Formats a process for messages: `process 7`, or a client name such as `c2` for a simulated run.
    #[must_use]
    pub fn process_label(&self, process: u32) -> String {
        self.client(process).map_or_else(|| format!("process {process}"), |client| client.to_string())
    }

    /// Formats a transaction step in Elle's notation, using the key's original name.
    #[must_use]
    pub fn step(&self, step: &MicroOp) -> String {
        let (MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _)) = step;
        if self.text(*key).is_none() {
            return step.to_string();
        }
        let key = self.key_label(*key);
        match step {
            MicroOp::Append(_, value) => format!("[:append {key} {value}]"),
            MicroOp::Write(_, value) => format!("[:w {key} {value}]"),
            MicroOp::Read(_, Some(value)) => format!("[:r {key} {value}]"),
            MicroOp::Read(_, None) => format!("[:r {key} _]"),
        }
    }
}

pub(crate) fn begun_at(entry: &Entry) -> String {
    format_instant(entry.invoked, entry.invoked_index)
}

pub(crate) fn ended_at(entry: &Entry) -> String {
    format_instant(entry.completed, entry.completed_index)
}
