//! Containers for the event loop that allocate nothing in steady state.

pub(crate) mod fifo;
pub mod int_index;
pub mod int_map;
pub(crate) mod name_map;
pub mod nearly_sorted;
pub(crate) mod slab;
pub mod vec_growth;

/// An `IndexMap` with a fast hasher, for keys that a run makes itself. The order of entries does not depend on it.
pub type FxIndexMap<K, V> = indexmap::IndexMap<K, V, rustc_hash::FxBuildHasher>;
/// An `IndexSet` with the hasher of [`FxIndexMap`].
pub type FxIndexSet<T> = indexmap::IndexSet<T, rustc_hash::FxBuildHasher>;
