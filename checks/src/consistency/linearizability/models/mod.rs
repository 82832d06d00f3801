//! The sequential specifications of the built-in data types. Each implements [`super::spec::Spec`] with interned
//! states.

pub(crate) mod cell;
pub(crate) mod counter;
mod list_trie;
pub(crate) mod multi;
pub(crate) mod mutex;
pub(crate) mod sequence;
pub(crate) mod set;
