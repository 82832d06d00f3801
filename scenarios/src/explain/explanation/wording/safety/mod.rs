//! Words the findings on contradictory replies, violated invariants and panics.

pub mod crashes;
pub mod elements;
pub mod misses;
pub mod order;
pub mod roles;
pub mod states;
