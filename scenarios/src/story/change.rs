//! A change of a node's state, as a story reports it.

use sim_core::time::Time;

/// A change of what a node remembers, in the fields that it shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Change {
    /// The event that made it.
    pub(super) line: u64,
    /// When.
    pub(super) at: Time,
    /// The node's name.
    pub(super) node: String,
    /// The field, and which of several.
    pub(super) field: (&'static str, String),
    /// What it was; empty for nothing.
    pub(super) before: String,
    /// What it is; empty for nothing.
    pub(super) after: String,
    /// Whether the field is worth a stop.
    pub(super) is_headline: bool,
    /// Whether `after` is a committed log entry.
    pub(super) is_committed: bool,
    /// Whether the only change is that the entry became committed.
    pub(super) is_commit: bool,
    /// Whether the node had just booted: what it lost was not on its disk.
    pub(super) is_boot: bool,
}
