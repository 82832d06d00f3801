//! Maps, sets and sorting that compile to little code.
//!
//! The standard library compiles a whole B-tree for each type of map, and a whole sort for each type of list. Squall has
//! hundreds of both, and they would be a third of its build. [`SortedMap`] and [`SortedSet`] iterate, compare, hash and print
//! as `BTreeMap` and `BTreeSet` do, so either gives a run the same fingerprint. The tests compare them with those.

mod chunks;
mod entry;
mod map;
mod order;
mod set;
#[cfg(test)]
mod tests;
mod walk;

pub use entry::{Entry, OccupiedEntry, VacantEntry};
pub use map::{Iter, IterMut, SortedMap};
pub use order::Order;
pub use set::{IntoItems, Items, SortedSet};
pub use walk::Walk;
