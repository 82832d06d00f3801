//! Old names of the standard library's ordered map and set.

pub use std::collections::btree_map::{Entry, Iter, IterMut, OccupiedEntry, VacantEntry};
pub use std::collections::btree_set::{IntoIter as IntoItems, Iter as Items};
pub use std::collections::{BTreeMap as SortedMap, BTreeSet as SortedSet};

/// An iterator type that exists only for compatibility. No function returns it.
#[derive(Clone, Debug)]
pub struct Walk<C, I>(C, std::marker::PhantomData<I>);
