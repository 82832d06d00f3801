//! The conventions of one file that its format leaves open.

use super::Format;

/// What the format leaves to be known.
#[derive(Clone, Copy, Debug)]
pub(super) struct Dialect {
    pub(super) format: Format,
    pub(super) ours: bool,
    pub(super) nil_is_anything: bool,
    /// Whether times count seconds, as some of them have fractions.
    pub(super) seconds: bool,
    /// Whether the node of an event stands for its process.
    pub(super) by_node: bool,
}
