//! Per-file conventions that the history format does not fix.

use super::Format;

/// The format of a history file and the conventions for interpreting it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Dialect {
    pub(super) format: Format,
    pub(super) ours: bool,
    pub(super) nil_is_anything: bool,
    /// Whether timestamps are in seconds, which is assumed when some are fractional.
    pub(super) seconds: bool,
    /// Whether an event's `node` field substitutes for a missing process.
    pub(super) by_node: bool,
}
