//! Least-frequently-used ordering of cache slots. Ties go to the least recently used slot.

use sim_core::sorted::SortedSet;

/// A slot's eviction rank: (use count, logical time of its last use).
type Rank = (u64, u64);

/// Cache slots, ordered for least-frequently-used eviction.
#[derive(Clone, Debug, Default)]
pub(in crate::policy) struct Frequency {
    ranks: Vec<Rank>,
    order: SortedSet<(Rank, u32)>,
    steps: u64,
}

impl Frequency {
    /// Adds a slot with a use count of 1.
    pub(super) fn came(&mut self, place: u32) {
        if self.ranks.len() <= place as usize {
            self.ranks.push((0, 0));
        }
        self.ranks[place as usize] = (0, 0);
        self.used(place);
    }

    /// Increments a slot's use count.
    pub(super) fn used(&mut self, place: u32) {
        self.steps += 1;
        let rank = self.ranks[place as usize];
        self.order.remove(&(rank, place));
        let rank = (rank.0 + 1, self.steps);
        self.ranks[place as usize] = rank;
        self.order.insert((rank, place));
    }

    /// Removes and returns the least frequently used slot.
    pub(super) fn pop(&mut self) -> Option<u32> {
        self.order.pop_first().map(|(_, place)| place)
    }
}
