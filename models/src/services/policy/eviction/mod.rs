//! Cache eviction policies: LRU, FIFO, random and LFU.
//!
//! A policy identifies each entry by its slot, an index into the cache's entries.

mod lfu;
mod lru_list;

use serde::{Deserialize, Serialize};
use sim_core::{Describe, Rng};

use lfu::LfuOrder;
use lru_list::LruList;

/// Policy that chooses the entry to evict from a full cache.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Evict {
    /// The least recently used entry.
    #[default]
    Lru,
    /// The oldest entry.
    Fifo,
    /// A random entry.
    Random,
    /// The entry used least often since its insertion. Ties go to the least recently used.
    Lfu,
}

/// The state of a cache's eviction policy.
#[derive(Clone, Debug)]
pub(super) enum EvictionOrder {
    /// A list in order of last use (LRU) if `uses` is true, and in order of insertion (FIFO) otherwise.
    Line { line: LruList, uses: bool },
    /// Random eviction, which tracks the number of entries and the random state for the next eviction.
    Random { count: u32, state: u64 },
    /// Slots ordered by use count (LFU).
    Frequency(LfuOrder),
}

impl EvictionOrder {
    pub(super) fn new(evict: Evict) -> EvictionOrder {
        match evict {
            Evict::Lru => EvictionOrder::Line { line: LruList::default(), uses: true },
            Evict::Fifo => EvictionOrder::Line { line: LruList::default(), uses: false },
            Evict::Random => EvictionOrder::Random { count: 0, state: 0 },
            Evict::Lfu => EvictionOrder::Frequency(LfuOrder::default()),
        }
    }

    /// Records a lookup of an entry. `draw` is a random value that feeds random eviction.
    pub(super) fn on_lookup(&mut self, slot: u32, draw: u64) {
        match self {
            EvictionOrder::Line { line, uses: true } => line.move_back(slot),
            EvictionOrder::Line { .. } => {}
            EvictionOrder::Random { state, .. } => *state ^= draw,
            EvictionOrder::Frequency(frequency) => frequency.touch(slot),
        }
    }

    /// Records a new entry, in either the next unused slot or the slot just evicted.
    pub(super) fn on_insert(&mut self, slot: u32) {
        match self {
            EvictionOrder::Line { line, .. } => line.push(slot),
            EvictionOrder::Random { count, .. } => *count = (*count).max(slot + 1),
            EvictionOrder::Frequency(frequency) => frequency.insert(slot),
        }
    }

    /// Records that an existing entry was overwritten.
    pub(super) fn on_update(&mut self, slot: u32) {
        if let EvictionOrder::Line { line, uses: true } = self {
            line.move_back(slot);
        }
    }

    /// Chooses an entry to evict, and returns its slot for reuse.
    pub(super) fn evict(&mut self, draw: u64) -> Option<u32> {
        match self {
            EvictionOrder::Line { line, .. } => line.pop(),
            EvictionOrder::Random { count: 0, .. } => None,
            EvictionOrder::Random { count, state } => {
                let mut rng = Rng::from_key(*state ^ draw);
                *state = rng.bits();
                Some(rng.below(u64::from(*count)) as u32)
            }
            EvictionOrder::Frequency(frequency) => frequency.pop(),
        }
    }
}
