//! An insertion-ordered map for the names of marks and measures, which handlers pass as `&'static str`.
//!
//! A small cache finds a name by its address, so a repeated name is neither hashed nor compared. Addresses differ
//! between builds, but only decide whether a lookup hits the cache.

use crate::collections::FxIndexMap;

const CACHE_BITS: u32 = 6;

/// An insertion-ordered map with static strings as keys.
#[derive(Debug)]
pub(crate) struct NameMap<V> {
    entries: FxIndexMap<&'static str, V>,
    /// The index in `entries` of the name that was last looked up at each cache line.
    cache: [u16; 1 << CACHE_BITS],
}

impl<V> Default for NameMap<V> {
    fn default() -> NameMap<V> {
        NameMap { entries: FxIndexMap::default(), cache: [0; 1 << CACHE_BITS] }
    }
}

impl<V: Default> NameMap<V> {
    /// Returns the value for a name, inserting the default if the name is new.
    #[inline]
    pub(crate) fn entry(&mut self, name: &'static str) -> &mut V {
        let line = (name.as_ptr().addr() as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (64 - CACHE_BITS);
        let index = usize::from(self.cache[line as usize]);
        if self.entries.get_index(index).is_some_and(|(key, _)| std::ptr::eq(*key, name)) {
            return &mut self.entries[index];
        }
        self.look_up(name, line as usize)
    }

    #[inline(never)]
    fn look_up(&mut self, name: &'static str, line: usize) -> &mut V {
        let entry = self.entries.entry(name);
        self.cache[line] = entry.index() as u16;
        entry.or_default()
    }

    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.entries.values()
    }

    /// Returns the entries with owned names, as a record stores them.
    pub(crate) fn into_owned(self) -> impl Iterator<Item = (String, V)> {
        self.entries.into_iter().map(|(name, value)| (name.to_string(), value))
    }
}

#[cfg(test)]
mod tests {
    use indexmap::IndexMap;

    use super::NameMap;

    proptest::proptest! {
        /// The slices include equal names at different addresses, and different names at one address.
        #[test]
        fn it_counts_like_a_hash_map(slices in proptest::collection::vec((0usize..20, 0usize..12), 0..400)) {
            const TEXT: &str = "abcabcdefabcdefghiabcdefghijklmnop";
            let (mut map, mut twin) = (NameMap::<u32>::default(), IndexMap::<String, u32>::new());
            for (start, len) in slices {
                let name = &TEXT[start..start + len];
                *map.entry(name) += 1;
                *twin.entry(name.to_string()).or_default() += 1;
            }
            assert!(map.into_owned().eq(twin));
        }
    }
}
