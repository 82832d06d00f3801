//! Conventions that can differ between history files of the same format, such as the unit of timestamps.

use super::Format;

/// The format of a history file and the conventions for interpreting it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Dialect {
    pub(crate) format: Format,
    pub(crate) is_native: bool,
    /// Whether a successful read of nil has an unknown result.
    pub(crate) nil_is_anything: bool,
    /// The same for a successful read without any value.
    pub(crate) missing_is_anything: bool,
    /// Whether timestamps are in seconds, which is assumed when some are fractional.
    pub(crate) seconds: bool,
    /// Whether an event's `node` field substitutes for a missing process.
    pub(crate) by_node: bool,
}
