//! Maps and sets that compile to little code.
//!
//! The standard library compiles a whole B-tree for each type of map. The models have more than a hundred such
//! types, which would be nearly half of their code. [`SortedMap`] and [`SortedSet`] iterate, compare, hash and print as
//! `BTreeMap` and `BTreeSet` do, so either gives a run the same fingerprint. The tests compare them with those.

mod chunks;
mod entry;
mod map;
mod set;
#[cfg(test)]
mod tests;
mod walk;

pub use entry::{Entry, OccupiedEntry, VacantEntry};
pub use map::{Iter, IterMut, SortedMap};
pub use set::{IntoItems, Items, SortedSet};
pub use walk::Walk;
