//! The place of one key in a map, whether or not the key is there.

use super::chunks::{Chunks, Place};

/// The result of [`SortedMap::entry`](super::SortedMap::entry).
pub enum Entry<'a, K, V> {
    /// The map lacks the key.
    Vacant(VacantEntry<'a, K, V>),
    /// The map has the key.
    Occupied(OccupiedEntry<'a, K, V>),
}

/// The place that a key would take.
pub struct VacantEntry<'a, K, V> {
    pub(super) chunks: &'a mut Chunks<(K, V)>,
    pub(super) at: Place,
    pub(super) key: K,
}

/// The place of a key.
pub struct OccupiedEntry<'a, K, V> {
    pub(super) chunks: &'a mut Chunks<(K, V)>,
    pub(super) at: Place,
}

impl<'a, K, V> Entry<'a, K, V> {
    /// The key's value; `make` supplies a missing one.
    pub fn or_insert_with(self, make: impl FnOnce() -> V) -> &'a mut V {
        match self {
            Entry::Vacant(entry) => entry.insert(make()),
            Entry::Occupied(entry) => entry.into_mut(),
        }
    }

    /// The key's value; `value` if it is missing.
    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    /// The key's value; the default if it is missing.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }

    /// Changes the value, if there is one.
    #[must_use]
    pub fn and_modify(mut self, change: impl FnOnce(&mut V)) -> Self {
        if let Entry::Occupied(entry) = &mut self {
            change(entry.get_mut());
        }
        self
    }
}

impl<'a, K, V> VacantEntry<'a, K, V> {
    /// Adds the key with this value.
    pub fn insert(self, value: V) -> &'a mut V {
        &mut self.chunks.insert(self.at, (self.key, value)).1
    }
}

impl<'a, K, V> OccupiedEntry<'a, K, V> {
    fn pair(&self) -> &(K, V) {
        self.chunks.get(self.at).expect("an occupied place has an item")
    }

    /// The key.
    #[must_use]
    pub fn key(&self) -> &K {
        &self.pair().0
    }

    /// The value.
    #[must_use]
    pub fn get(&self) -> &V {
        &self.pair().1
    }

    /// The value, to change it.
    pub fn get_mut(&mut self) -> &mut V {
        &mut self.chunks.at(self.at).1
    }

    /// The value, for as long as the map is borrowed.
    #[must_use]
    pub fn into_mut(self) -> &'a mut V {
        &mut self.chunks.at(self.at).1
    }

    /// Takes the key and its value out of the map.
    pub fn remove_entry(self) -> (K, V) {
        self.chunks.remove(self.at)
    }

    /// Takes the value out of the map.
    pub fn remove(self) -> V {
        self.remove_entry().1
    }
}
