//! The commands that fit Squall into a shell or an editor: completion scripts, the manual page and the JSON Schema.

pub(crate) mod completions;
pub(super) mod man;
pub(super) mod mistakes;
pub(crate) mod schema;
