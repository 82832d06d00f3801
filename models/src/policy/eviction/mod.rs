//! Cache eviction policies: LRU, FIFO, random and LFU.
//!
//! A policy identifies each entry by its slot, an index into the cache's entries.

mod frequency;
mod line;

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::random::Rng;

use self::frequency::Frequency;
use self::line::Line;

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
pub(super) enum Order {
    /// A list in order of last use (LRU) if `uses` is true, and in order of insertion (FIFO) otherwise.
    Line { line: Line, uses: bool },
    /// The number of entries, and the random state for the next eviction.
    Random { count: u32, state: u64 },
    /// Slots ordered by use count (LFU).
    Frequency(Frequency),
}

impl Order {
    pub(super) fn new(evict: Evict) -> Order {
        match evict {
            Evict::Lru => Order::Line { line: Line::default(), uses: true },
            Evict::Fifo => Order::Line { line: Line::default(), uses: false },
            Evict::Random => Order::Random { count: 0, state: 0 },
            Evict::Lfu => Order::Frequency(Frequency::default()),
        }
    }

    /// Records a lookup of an entry. `draw` is a random value that feeds random eviction.
    pub(super) fn used(&mut self, place: u32, draw: u64) {
        match self {
            Order::Line { line, uses: true } => line.move_back(place),
            Order::Line { .. } => {}
            Order::Random { state, .. } => *state ^= draw,
            Order::Frequency(frequency) => frequency.used(place),
        }
    }

    /// Records a new entry, in either the next unused slot or the slot just evicted.
    pub(super) fn came(&mut self, place: u32) {
        match self {
            Order::Line { line, .. } => line.push(place),
            Order::Random { count, .. } => *count = (*count).max(place + 1),
            Order::Frequency(frequency) => frequency.came(place),
        }
    }

    /// Records that an existing entry was overwritten.
    pub(super) fn filled(&mut self, place: u32) {
        if let Order::Line { line, uses: true } = self {
            line.move_back(place);
        }
    }

    /// Chooses an entry to evict, and returns its slot for reuse.
    pub(super) fn give_up(&mut self, draw: u64) -> Option<u32> {
        match self {
            Order::Line { line, .. } => line.pop(),
            Order::Random { count: 0, .. } => None,
            Order::Random { count, state } => {
                let mut rng = Rng::from_key(*state ^ draw);
                *state = rng.bits();
                Some(rng.below(u64::from(*count)) as u32)
            }
            Order::Frequency(frequency) => frequency.pop(),
        }
    }
}
