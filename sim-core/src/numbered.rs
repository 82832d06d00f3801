//! An insertion-ordered map with `u64` keys, optimized for small keys. State machines use it for the lookup that every
//! command needs.

use crate::places::Places;

/// An insertion-ordered map with `u64` keys.
#[derive(Clone, Debug)]
pub struct Numbered<V> {
    entries: Vec<(u64, V)>,
    /// Index into `entries` for each key.
    places: Places,
}

impl<V> Default for Numbered<V> {
    fn default() -> Numbered<V> {
        Numbered { entries: Vec::new(), places: Places::default() }
    }
}

impl<V: PartialEq> PartialEq for Numbered<V> {
    fn eq(&self, other: &Numbered<V>) -> bool {
        self.entries == other.entries
    }
}

impl<V> Numbered<V> {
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
    fn place(&self, number: u64) -> usize {
        self.places.find(number) as usize
    }

    /// Returns the value for a key.
    #[must_use]
    #[inline]
    pub fn get(&self, number: u64) -> Option<&V> {
        self.entries.get(self.place(number)).map(|(_, value)| value)
    }

    /// Returns a mutable reference to the value for a key.
    #[must_use]
    #[inline]
    pub fn get_mut(&mut self, number: u64) -> Option<&mut V> {
        let place = self.place(number);
        self.entries.get_mut(place).map(|(_, value)| value)
    }

    /// Inserts a value, replacing any existing value for the key.
    pub fn insert(&mut self, number: u64, value: V) {
        let place = self.place(number);
        match self.entries.get_mut(place) {
            Some((_, old)) => *old = value,
            None => drop(self.push(number, value)),
        }
    }

    /// Appends an entry. The key must be absent.
    #[cold]
    #[inline(never)]
    fn push(&mut self, number: u64, value: V) -> &mut V {
        let place = self.entries.len();
        self.places.set(number, place as u32);
        self.entries.push((number, value));
        &mut self.entries[place].1
    }

    /// Removes a key, moving the last entry into its position.
    pub fn swap_remove(&mut self, number: u64) {
        let place = self.place(number);
        if place >= self.entries.len() {
            return;
        }
        self.entries.swap_remove(place);
        self.places.remove(number);
        if let Some((moved, _)) = self.entries.get(place) {
            self.places.set(*moved, place as u32);
        }
    }
}

impl<V: Default> Numbered<V> {
    /// Returns the value for a key, inserting the default if the key is absent.
    #[inline]
    pub fn get_or_default(&mut self, number: u64) -> &mut V {
        let place = self.place(number);
        if place < self.entries.len() { &mut self.entries[place].1 } else { self.push(number, V::default()) }
    }
}

#[cfg(test)]
mod tests {
    use super::Numbered;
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
            let (mut map, mut twin) = (Numbered::default(), IndexMap::new());
            for (what, number, value) in steps {
                match what {
                    0 => {
                        map.insert(number, value);
                        twin.insert(number, value);
                    }
                    1 => {
                        map.swap_remove(number);
                        twin.swap_remove(&number);
                    }
                    _ => {
                        *map.get_or_default(number) += value;
                        *twin.entry(number).or_default() += value;
                    }
                }
                assert_eq!((map.len(), map.get(number)), (twin.len(), twin.get(&number)));
            }
            assert!(map.iter().map(|(number, value)| (number, value)).eq(twin.iter()));
        }
    }
}
