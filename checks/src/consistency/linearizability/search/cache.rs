//! The configurations (search states) that the linearizability search has visited, stored as incrementally hashed bit
//! sets.
//!
//! An operation is open if it is in progress at the search's current position, and pending if its outcome is unknown. A
//! configuration also counts as visited if a visited one differs only by having used a subset of the same pending
//! operations.

use crate::consistency::linearizability::hash::mix;

/// Sentinel for the end of a bucket's chain.
const NONE: u32 = u32::MAX;

/// The visited configurations, and the search's current configuration.
#[derive(Debug)]
pub(crate) struct VisitedCache {
    /// The current configuration as a bit set. The first `open_words` words mark the open operations that are already
    /// linearized. The rest mark the pending operations that were used.
    words: Vec<u64>,
    /// Number of words that hold the bits of open operations.
    open_words: usize,
    /// Incremental hash of the open operations' bits.
    hash: u64,
    /// Index of the newest entry in each hash bucket.
    heads: Vec<u32>,
    entries: Vec<CacheEntry>,
    /// The bit sets of all entries, concatenated.
    stored: Vec<u64>,
}

#[derive(Clone, Copy, Debug)]
struct CacheEntry {
    hash: u64,
    end: u32,
    state: u32,
    next: u32,
}

impl VisitedCache {
    /// Creates a cache for up to `slots` concurrent open operations and `optional` pending operations.
    pub(crate) fn new(slots: u32, optional: u32) -> VisitedCache {
        let open_words = slots.div_ceil(64) as usize;
        let words = vec![0; open_words + optional.div_ceil(64) as usize];
        VisitedCache {
            words,
            open_words,
            hash: 0,
            heads: vec![NONE; 64],
            entries: Vec::new(),
            stored: Vec::new(),
        }
    }

    /// Toggles an open operation's bit. Called when the search linearizes the operation, undoes that, or moves past the
    /// operation's completion.
    #[inline]
    pub(crate) fn flip(&mut self, slot: u32) {
        self.words[slot as usize / 64] ^= 1 << (slot % 64);
        self.hash ^= mix(u64::from(slot) + 1);
    }

    /// Toggles a pending operation's bit when the search uses it or backtracks.
    #[inline]
    pub(crate) fn flip_used(&mut self, index: u32) {
        self.words[self.open_words + index as usize / 64] ^= 1 << (index % 64);
    }

    /// Marks the current configuration as visited. Returns `true` if it had not been visited before.
    pub(crate) fn visit(&mut self, end: u32, state: u32) -> bool {
        let hash = mix(self.hash ^ mix(u64::from(end) << 32 | u64::from(state)));
        let bucket = hash as usize & (self.heads.len() - 1);
        let width = self.words.len();
        let mut at = self.heads[bucket];
        while at != NONE {
            let seen = &self.entries[at as usize];
            if seen.hash == hash && seen.end == end && seen.state == state {
                let stored = &self.stored[at as usize * width..][..width];
                let (open, used) = stored.split_at(self.open_words);
                let (here_open, here_used) = self.words.split_at(self.open_words);
                if open == here_open && used.iter().zip(here_used).all(|(then, now)| then & !now == 0) {
                    return false;
                }
            }
            at = seen.next;
        }
        self.entries.push(CacheEntry { hash, end, state, next: self.heads[bucket] });
        self.heads[bucket] = u32::try_from(self.entries.len() - 1).expect("fewer than 2^32 configurations");
        self.stored.extend_from_slice(&self.words);
        if self.entries.len() > self.heads.len() {
            self.grow();
        }
        true
    }

    /// Returns the approximate memory use in 64-bit words.
    pub(crate) fn size_in_words(&self) -> u64 {
        (self.stored.len() + 4 * self.entries.len()) as u64
    }

    fn grow(&mut self) {
        let size = self.heads.len() * 4;
        self.heads.clear();
        self.heads.resize(size, NONE);
        for (index, seen) in self.entries.iter_mut().enumerate() {
            let bucket = seen.hash as usize & (size - 1);
            seen.next = self.heads[bucket];
            self.heads[bucket] = index as u32;
        }
    }
}
