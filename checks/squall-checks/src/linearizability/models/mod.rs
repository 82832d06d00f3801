//! The sequential specifications of the built-in data types. Each implements [`super::problem::Spec`] with interned
//! states.

pub(crate) mod cell;
pub(crate) mod counter;
pub(crate) mod multi;
pub(crate) mod mutex;
mod paths;
pub(crate) mod sequence;
pub(crate) mod set;
