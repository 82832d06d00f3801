//! Readers and writers for history files.
//!
//! The readers parse these formats, plain or gzipped, into a [`History`]: the EDN of Jepsen, Knossos and Elle, Jepsen's
//! history.txt, Porcupine's etcd and key–value logs, and JSON lines. The writers produce Jepsen EDN or JSON lines, from
//! which the readers restore the same history.
//!
//! Some formats do not specify the initial value of a register or the meaning of a `nil` read. This module decides
//! both, so that checkers see only the types of [`sim_core::types::value`]. By default, a `nil` read found
//! nothing. A register starts at `nil`, or at 0 or `""` if that value was read before any write of it.
//! Porcupine's logs follow Porcupine's conventions.

mod calls;
mod clock;
mod dialect;
mod doubts;
mod event;
mod header;
mod independent_keys;
mod initial_value;
pub mod key_names;
mod keys;
mod method;
mod pairing;
mod read;
mod repairs;
mod syntax;
#[cfg(test)]
mod tests;
mod unknown_fields;
mod write;

use std::fmt;
use std::str::FromStr;

use sim_core::History;

pub use sim_core::Value;

pub use clock::Clock;
pub use doubts::Doubt;
pub use keys::KeyNames;
pub use method::Method;
pub(crate) use method::REBALANCE;
pub use method::workload_call;
pub use read::{
    FileDetails, Reading, format_of, operation_line, operation_lines, operation_word, read_bytes, read_file,
    read_history, spelling, unread_fields,
};
pub(crate) use syntax::decimal::{Decimal, as_written};
pub use syntax::edn::read_value;
pub use write::{write_jepsen_edn, write_json_lines};

/// The format of a history file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Jepsen's EDN, also used by Knossos and Elle: one map per event, either one per line or all in one vector.
    JepsenEdn,
    /// Jepsen's events as JSON, one object per line.
    JsonLines,
    /// The text log of Jepsen's etcd test, as found in Porcupine's test data.
    PorcupineEtcd,
    /// The EDN of Porcupine's key–value test data: `:get`, `:put`, `:append`, with a `:key`.
    PorcupineKv,
    /// Jepsen's history.txt: one line per event, with process, type, function, value and error.
    JepsenText,
}

/// The interpretation of an `:ok :read` whose value is `nil`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NilReads {
    /// A read of `nil` found nothing. A read without any value may mean either, which is a [`Doubt`].
    #[default]
    AsWritten,
    /// The read's result is unknown, so it fits any value, as in Knossos.
    Anything,
    /// The read found nothing, also if it has no value.
    Absent,
}

/// Options for reading a history file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReadOptions {
    /// The file's format; `None` detects it from the content.
    pub format: Option<Format>,
    /// The interpretation of a read that returns `nil`.
    pub nil_reads: NilReads,
}

/// A history parsed from a file, with metadata about the file.
#[derive(Clone, Debug, PartialEq)]
pub struct ParsedHistory {
    pub history: History,
    /// The format of the file.
    pub format: Format,
    /// The names of keys that are not numbers.
    pub keys: KeyNames,
    /// Whether Squall wrote the file, in which case nothing in it is ambiguous.
    pub ours: bool,
    /// Whether the file contains only whitespace and comments, not even an empty list.
    pub blank: bool,
    /// The gaps in the file that could change a verdict.
    pub doubts: Vec<Doubt>,
}

/// An error in reading a history file.
#[derive(Debug, thiserror::Error)]
pub enum FormatError {
    /// The file could not be opened, read or decompressed.
    #[error("{file}: {source}")]
    Io {
        /// The file's name.
        file: String,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// A line is invalid for the file's format.
    #[error("{file}:{line}: {reason}")]
    Malformed {
        /// The file's name.
        file: String,
        /// The line number, starting at 1.
        line: usize,
        /// A description of the error and of the expected input.
        reason: String,
    },
}

impl ParsedHistory {
    /// Returns the inferred initial value of registers.
    ///
    /// This is nil, unless an operation read 0 or an empty string before any write of that value. In Porcupine's
    /// key–value logs, every key starts as an empty string.
    #[must_use]
    pub fn initial(&self) -> Value {
        match self.format {
            Format::PorcupineKv => Value::Text("".into()),
            Format::PorcupineEtcd => Value::Nil,
            _ if self.ours => Value::Nil,
            _ => initial_value::infer_initial(&self.history),
        }
    }
}

impl Format {
    /// All formats, in the order that the command-line help lists them.
    pub const ALL: [Format; 5] = [
        Format::JepsenEdn,
        Format::JepsenText,
        Format::JsonLines,
        Format::PorcupineEtcd,
        Format::PorcupineKv,
    ];

    /// Returns the format's command-line name.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Format::JepsenEdn => "jepsen-edn",
            Format::JsonLines => "json-lines",
            Format::PorcupineEtcd => "porcupine-etcd",
            Format::PorcupineKv => "porcupine-kv",
            Format::JepsenText => "jepsen-text",
        }
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

impl FromStr for Format {
    type Err = String;

    /// Parses a format's command-line name.
    ///
    /// # Errors
    /// A message that lists the valid names.
    fn from_str(text: &str) -> Result<Format, String> {
        Format::ALL.into_iter().find(|format| format.name() == text).ok_or_else(|| {
            let names: Vec<&str> = Format::ALL.iter().map(|format| format.name()).collect();
            format!("no format \"{text}\"; there are {}", names.join(", "))
        })
    }
}
