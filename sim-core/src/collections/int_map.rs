//! An insertion-ordered map with `u64` keys, optimized for small keys. Replicated state machines use it to look up the
//! key of each command.

use crate::collections::int_index::IntIndex;

/// An insertion-ordered map with `u64` keys.
#[derive(Clone, Debug)]
pub struct IntMap<V> {
    entries: Vec<(u64, V)>,
    /// Index into `entries` for each key.
    indexes: IntIndex,
}

impl<V> Default for IntMap<V> {
    fn default() -> IntMap<V> {
        IntMap { entries: Vec::new(), indexes: IntIndex::default() }
    }
}

impl<V: PartialEq> PartialEq for IntMap<V> {
    fn eq(&self, other: &IntMap<V>) -> bool {
        self.entries == other.entries
    }
}

impl<V> IntMap<V> {
    /// Returns the number of entries.
    #[must_use]
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Returns true if the map has no entries.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Iterates in insertion order, except that `swap_remove` moves the last entry into the gap.
    pub fn iter(&self) -> impl Iterator<Item = &(u64, V)> {
        self.entries.iter()
    }

    /// Returns the key's index in `entries`, or an out-of-bounds index if the key is absent.
    #[inline(always)]
    fn index_of(&self, key: u64) -> usize {
        self.indexes.find(key) as usize
    }

    /// Returns the value for a key.
    #[must_use]
    #[inline]
    pub fn get(&self, key: u64) -> Option<&V> {
        self.entries.get(self.index_of(key)).map(|(_, value)| value)
    }

    /// Returns a mutable reference to the value for a key.
    #[must_use]
    #[inline]
    pub fn get_mut(&mut self, key: u64) -> Option<&mut V> {
        let index = self.index_of(key);
        self.entries.get_mut(index).map(|(_, value)| value)
    }

    /// Inserts a value, replacing any existing value for the key.
    pub fn insert(&mut self, key: u64, value: V) {
        let index = self.index_of(key);
        match self.entries.get_mut(index) {
            Some((_, old)) => *old = value,
            None => drop(self.push(key, value)),
        }
    }

    /// Appends an entry. The key must be absent.
    #[cold]
    #[inline(never)]
    fn push(&mut self, key: u64, value: V) -> &mut V {
        let index = self.entries.len();
        self.indexes.set(key, index as u32);
        self.entries.push((key, value));
        &mut self.entries[index].1
    }

    /// Removes a key, moving the last entry into its position.
    pub fn swap_remove(&mut self, key: u64) {
        let index = self.index_of(key);
        if index >= self.entries.len() {
            return;
        }
        self.entries.swap_remove(index);
        self.indexes.remove(key);
        if let Some((moved, _)) = self.entries.get(index) {
            self.indexes.set(*moved, index as u32);
        }
    }
}

impl<V: Default> IntMap<V> {
    /// Returns the value for a key, inserting the default if the key is absent.
    #[inline]
    pub fn get_or_default(&mut self, key: u64) -> &mut V {
        let index = self.index_of(key);
        if index < self.entries.len() { &mut self.entries[index].1 } else { self.push(key, V::default()) }
    }
}

#[cfg(test)]
mod tests {
    use super::IntMap;
    use indexmap::IndexMap;
    use proptest::prelude::{any, prop_oneof};

    proptest::proptest! {
        /// Compares with an insertion-ordered hash map.
        #[test]
        fn it_does_what_a_hash_map_does(
            steps in proptest::collection::vec(
                (0u8..3, prop_oneof![0u64..6, 250u64..310, any::<u64>()], 0u32..100),
                0..200,
            ),
        ) {
            let (mut map, mut twin) = (IntMap::default(), IndexMap::new());
            for (what, key, value) in steps {
                match what {
                    0 => {
                        map.insert(key, value);
                        twin.insert(key, value);
                    }
                    1 => {
                        map.swap_remove(key);
                        twin.swap_remove(&key);
                    }
                    _ => {
                        *map.get_or_default(key) += value;
                        *twin.entry(key).or_default() += value;
                    }
                }
                assert_eq!((map.len(), map.get(key)), (twin.len(), twin.get(&key)));
            }
            assert!(map.iter().map(|(key, value)| (key, value)).eq(twin.iter()));
        }
    }
}
