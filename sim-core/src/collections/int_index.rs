//! A map from `u64` keys to list indexes, optimized for small keys.
//!
//! Small keys are stored in a dense array, and larger keys in a sorted map. The array's length is bounded by the number
//! of entries, so a corrupted key or a few sparse keys cannot waste memory.

use std::collections::BTreeMap;

/// Keys at or above this value never go into the dense array.
const MAX_DENSE_LEN: u64 = 1 << 16;
/// The dense array may always grow to this length. Each entry in the map allows `DENSE_PER_ENTRY` more slots.
const MIN_DENSE_LEN: u64 = 1024;
const DENSE_PER_ENTRY: u64 = 32;
/// Sentinel index for an absent key.
const ABSENT: u32 = u32::MAX;

/// A map from `u64` keys to indexes below `u32::MAX`.
#[derive(Clone, Debug, Default)]
pub struct IntIndex {
    /// Dense array, indexed by key.
    small: Vec<u32>,
    /// Entries whose keys are beyond the end of `small`.
    large: BTreeMap<u64, u32>,
    /// Number of entries.
    len: u64,
}

impl IntIndex {
    /// Returns the index for a key, or `u32::MAX` if the key is absent.
    #[inline(always)]
    pub(crate) fn find(&self, key: u64) -> u32 {
        match self.small.get(index(key)) {
            Some(position) => *position,
            None if self.large.is_empty() => ABSENT,
            None => self.large.get(&key).copied().unwrap_or(ABSENT),
        }
    }

    /// Returns the index for a key, if present.
    #[must_use]
    #[inline]
    pub fn get(&self, key: u64) -> Option<u32> {
        Some(self.find(key)).filter(|position| *position != ABSENT)
    }

    /// Returns the index for a key, first inserting `position` if the key is absent.
    #[inline]
    pub fn get_or_set(&mut self, key: u64, position: u32) -> u32 {
        let found = self.find(key);
        if found != ABSENT {
            return found;
        }
        self.set(key, position);
        position
    }

    /// Sets the index for a key, replacing any existing one.
    #[inline]
    pub fn set(&mut self, key: u64, position: u32) {
        match self.small.get_mut(index(key)) {
            // Update `len` without a branch, so the CPU need not wait for the old value to load.
            Some(old) => {
                self.len += u64::from(*old == ABSENT);
                *old = position;
            }
            None => self.insert_slow(key, position),
        }
    }

    /// Inserts a key beyond the end of the dense array, growing the array if the key is small enough.
    #[cold]
    #[inline(never)]
    fn insert_slow(&mut self, key: u64, position: u32) {
        if key >= (MIN_DENSE_LEN + DENSE_PER_ENTRY * self.len).min(MAX_DENSE_LEN) {
            self.len += u64::from(self.large.insert(key, position).is_none());
            return;
        }
        self.small.resize(key as usize + 1, ABSENT);
        if !self.large.is_empty() {
            let larger = self.large.split_off(&(key + 1));
            for (key, position) in std::mem::replace(&mut self.large, larger) {
                self.small[key as usize] = position;
            }
        }
        let old = std::mem::replace(&mut self.small[key as usize], position);
        self.len += u64::from(old == ABSENT);
    }

    pub fn remove(&mut self, key: u64) {
        let was_there = match self.small.get_mut(index(key)) {
            Some(position) => std::mem::replace(position, ABSENT) != ABSENT,
            None => self.large.remove(&key).is_some(),
        };
        self.len -= u64::from(was_there);
    }
}

/// Converts a key to `usize`, saturating so that an oversized key is out of bounds.
#[inline(always)]
fn index(key: u64) -> usize {
    usize::try_from(key).unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use super::{IntIndex, MAX_DENSE_LEN, MIN_DENSE_LEN};
    use proptest::prelude::{any, prop_oneof};
    use std::collections::BTreeMap;

    proptest::proptest! {
        /// Compares with a `BTreeMap`.
        #[test]
        fn it_does_what_a_tree_does(
            steps in proptest::collection::vec(
                (0u8..3, prop_oneof![0u64..6, MIN_DENSE_LEN - 4..MIN_DENSE_LEN + 60, MAX_DENSE_LEN - 2..MAX_DENSE_LEN + 2, 1u64 << 32..(1 << 32) + 6, any::<u64>()], 0u32..100),
                0..200,
            ),
        ) {
            let (mut index, mut twin) = (IntIndex::default(), BTreeMap::new());
            for (what, key, position) in steps {
                match what {
                    0 => {
                        index.set(key, position);
                        twin.insert(key, position);
                    }
                    1 => {
                        index.remove(key);
                        twin.remove(&key);
                    }
                    _ => assert_eq!(index.get_or_set(key, position), *twin.entry(key).or_insert(position)),
                }
                assert_eq!((index.len, index.get(key)), (twin.len() as u64, twin.get(&key).copied()));
            }
            assert!(twin.iter().all(|(key, position)| index.get(*key) == Some(*position)));
        }
    }

    #[test]
    fn a_large_number_costs_few_no_long_list() {
        let mut index = IntIndex::default();
        for key in [MAX_DENSE_LEN - 1, MIN_DENSE_LEN - 1, 9_000] {
            index.set(key, key as u32);
        }
        assert!(
            index.small.len() <= MIN_DENSE_LEN as usize
                && index.get(MAX_DENSE_LEN - 1) == Some(MAX_DENSE_LEN as u32 - 1)
        );
        assert_eq!(index.large.len(), 2);
        (0..1_600).for_each(|key| index.set(key, key as u32));
        assert_eq!((index.large.len(), index.small.len(), index.get(9_000)), (2, 1_600, Some(9_000)));
        index.set(9_001, 5);
        assert_eq!((index.large.len(), index.get(9_000), index.get(8_999)), (1, Some(9_000), None));
    }
}
