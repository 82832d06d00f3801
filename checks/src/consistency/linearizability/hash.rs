//! A fast, deterministic hasher and an interner for the linearizability checker.
//!
//! The hash does not resist collision attacks. Keys are always compared in full, so a collision costs time but cannot
//! change a verdict.

use std::hash::{BuildHasherDefault, Hash, Hasher};

use indexmap::IndexSet;

/// A multiply-and-rotate hasher that processes one word at a time.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct QuickHasher(u64);

/// A `BuildHasher` for [`QuickHasher`] with a fixed seed.
pub(crate) type BuildQuickHasher = BuildHasherDefault<QuickHasher>;

/// An odd constant with well-mixed bits: 2⁶⁴ divided by the golden ratio.
const MIX: u64 = 0x9E37_79B9_7F4A_7C15;

/// Mixes a word so that each input bit affects all output bits.
#[inline]
pub(crate) fn mix(word: u64) -> u64 {
    let word = (word ^ (word >> 32)).wrapping_mul(MIX);
    let word = (word ^ (word >> 29)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    word ^ (word >> 32)
}

impl Hasher for QuickHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        for chunk in bytes.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.write_u64(u64::from_le_bytes(word));
        }
    }
    #[inline]
    fn write_u8(&mut self, word: u8) {
        self.write_u64(u64::from(word));
    }
    #[inline]
    fn write_u32(&mut self, word: u32) {
        self.write_u64(u64::from(word));
    }
    #[inline]
    fn write_u64(&mut self, word: u64) {
        self.0 = (self.0.rotate_left(5) ^ word).wrapping_mul(MIX);
    }
    #[inline]
    fn write_i64(&mut self, word: i64) {
        self.write_u64(word as u64);
    }
    #[inline]
    fn write_usize(&mut self, word: usize) {
        self.write_u64(word as u64);
    }
    #[inline]
    fn finish(&self) -> u64 {
        mix(self.0)
    }
}

/// Assigns dense ids to values, from 0 in order of first appearance.
#[derive(Clone, Debug)]
pub(crate) struct Interner<T> {
    items: IndexSet<T, BuildQuickHasher>,
}

impl<T: Hash + Eq> Interner<T> {
    pub(crate) fn new() -> Interner<T> {
        Interner { items: IndexSet::default() }
    }

    /// Returns the value's id, assigning the next one on first use.
    pub(crate) fn intern(&mut self, thing: T) -> u32 {
        u32::try_from(self.items.insert_full(thing).0).expect("fewer than 2^32 different things")
    }

    /// Returns the value's id, cloning the value only if it is new.
    pub(crate) fn intern_ref(&mut self, thing: &T) -> u32
    where
        T: Clone,
    {
        match self.items.get_index_of(thing) {
            Some(index) => index as u32,
            None => self.intern(thing.clone()),
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.items.iter()
    }

    /// Returns the value with this id.
    pub(crate) fn get(&self, number: u32) -> &T {
        &self.items[number as usize]
    }
}
