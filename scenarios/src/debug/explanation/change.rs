//! A change to one field of a node's state, as used in failure explanations.

use sim_core::Time;
use sim_core::records::recording::StateSnapshot;

/// Returns whether a state field's text means that a stored object has no value.
pub(super) fn is_no_value(text: &str) -> bool {
    ["", StateSnapshot::NO_VALUE, "nil"].contains(&text)
}

/// Returns whether a state field's text means "none", such as no value, no vote or no leader.
pub(super) fn is_nothing(text: &str) -> bool {
    is_no_value(text) || [StateSnapshot::NOBODY, "none", "Nil"].contains(&text)
}

/// A change to one field of a node's state snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct StateChange {
    /// Id of the trace line that caused the change.
    pub(super) line: u64,
    pub(super) at: Time,
    /// The node's name.
    pub(super) node: String,
    /// The field's name and, for fields with several entries, the entry's key.
    pub(super) field: (&'static str, String),
    /// Previous value, or empty if the field was absent.
    pub(super) before: String,
    /// New value, or empty if the field was removed.
    pub(super) after: String,
    /// True if the model marks this field as a headline, important enough to highlight.
    pub(super) is_headline: bool,
    /// Whether `after` is a committed log entry.
    pub(super) is_committed: bool,
    /// Whether the only change is that the entry became committed.
    pub(super) is_commit: bool,
    /// True if the change happened at boot. A value that disappears in such a change had not been persisted.
    pub(super) is_boot: bool,
}
