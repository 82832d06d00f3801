//! Words the findings on contradictory replies, violated invariants and panics.

pub(crate) mod crashes;
pub(crate) mod elements;
pub(crate) mod misses;
pub(crate) mod order;
pub(crate) mod roles;
pub(crate) mod states;
