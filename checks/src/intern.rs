//! A fast, deterministic hasher, and the hash table and key interner that the checkers use.
//!
//! The hash does not resist collision attacks. Histories are not adversarial, and collisions only slow a table down.

use std::hash::{BuildHasherDefault, Hasher};

use indexmap::IndexMap;
use sim_core::Key;
use sim_core::collections::int_index::IntIndex;

/// An insertion-ordered map with a deterministic hasher.
pub(crate) type Table<K, V> = IndexMap<K, V, BuildHasherDefault<FoldHasher>>;

/// Assigns dense indexes to keys, from 0 in order of first appearance.
#[derive(Clone, Debug, Default)]
pub(crate) struct Keys {
    indexes: IntIndex,
    /// The index assigned to operations that have no key.
    keyless: Option<u32>,
    count: u32,
}

impl Keys {
    /// Returns the number of distinct keys seen.
    #[inline]
    pub(crate) fn len(&self) -> usize {
        self.count as usize
    }

    /// Returns the index of a key, assigning the next one on first use.
    #[inline]
    pub(crate) fn number(&mut self, key: Option<Key>) -> usize {
        let number = match key {
            Some(Key(key)) => self.indexes.get_or_set(key, self.count),
            None => *self.keyless.get_or_insert(self.count),
        };
        self.count = self.count.max(number + 1);
        number as usize
    }
}

/// A multiply-and-fold hasher that processes one word at a time.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct FoldHasher(u64);

const ODD: u64 = 0x9e37_79b9_7f4a_7c15;

impl FoldHasher {
    fn word(&mut self, word: u64) {
        let product = u128::from(self.0 ^ word) * u128::from(ODD);
        self.0 = (product as u64) ^ ((product >> 64) as u64) ^ word.rotate_left(32);
    }
}

impl Hasher for FoldHasher {
    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0u8; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.word(u64::from_le_bytes(word) ^ chunk.len() as u64);
        }
    }
    fn write_u8(&mut self, n: u8) {
        self.word(u64::from(n));
    }
    fn write_u32(&mut self, n: u32) {
        self.word(u64::from(n));
    }
    fn write_u64(&mut self, n: u64) {
        self.word(n);
    }
    fn write_i64(&mut self, n: i64) {
        self.word(n as u64);
    }
    fn write_usize(&mut self, n: usize) {
        self.word(n as u64);
    }
    fn write_isize(&mut self, n: isize) {
        self.word(n as u64);
    }
    fn finish(&self) -> u64 {
        let product = u128::from(self.0) * u128::from(ODD);
        (product as u64) ^ ((product >> 64) as u64)
    }
}
