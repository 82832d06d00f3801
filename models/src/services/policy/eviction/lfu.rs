//! Least-frequently-used ordering of cache slots. Ties go to the least recently used slot.

use std::collections::BTreeSet;

/// A slot's eviction rank: (use count, logical time of its last use).
type Rank = (u64, u64);

/// Cache slots, ordered for least-frequently-used eviction.
#[derive(Clone, Debug, Default)]
pub(in crate::services::policy) struct LfuOrder {
    ranks: Vec<Rank>,
    order: BTreeSet<(Rank, u32)>,
    clock: u64,
}

impl LfuOrder {
    /// Adds a slot with a use count of 1.
    pub(super) fn insert(&mut self, slot: u32) {
        if self.ranks.len() <= slot as usize {
            self.ranks.push((0, 0));
        }
        self.ranks[slot as usize] = (0, 0);
        self.touch(slot);
    }

    /// Increments a slot's use count.
    pub(super) fn touch(&mut self, slot: u32) {
        self.clock += 1;
        let rank = self.ranks[slot as usize];
        self.order.remove(&(rank, slot));
        let rank = (rank.0 + 1, self.clock);
        self.ranks[slot as usize] = rank;
        self.order.insert((rank, slot));
    }

    /// Removes and returns the least frequently used slot.
    pub(super) fn pop(&mut self) -> Option<u32> {
        self.order.pop_first().map(|(_, slot)| slot)
    }
}
