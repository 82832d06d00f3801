//! Linearizability of priority queues with unique values, in O(n log n).
//!
//! Values are processed from smallest to largest. Each is removed in the first gap in which no smaller value must be
//! present, which leaves the most room for larger values. The complexity matches Lee & Mathur (arXiv 2410.04581, §5),
//! but this algorithm is greedy over values instead of time. Equal priorities are not supported.

use std::collections::BTreeMap;

use super::lifetimes::Lifetimes;

/// A set of occupied gaps, stored as disjoint half-open intervals.
#[derive(Default)]
struct IntervalSet {
    /// Maps each interval's start to its exclusive end.
    ends: BTreeMap<u64, u64>,
}

impl IntervalSet {
    /// Returns the first unoccupied gap at or after `gap`.
    fn first_free(&self, gap: u64) -> u64 {
        match self.ends.range(..=gap).next_back() {
            Some((_, &end)) if end > gap => end,
            _ => gap,
        }
    }

    /// Adds an interval, merging it with those that it overlaps or touches.
    fn add(&mut self, mut from: u64, mut to: u64) {
        if from >= to {
            return;
        }
        while let Some((&start, &end)) = self.ends.range(..=to).next_back()
            && end >= from
        {
            from = from.min(start);
            to = to.max(end);
            self.ends.remove(&start);
        }
        self.ends.insert(from, to);
    }
}

/// Returns the history position at which a priority-queue violation is evident, if there is one.
pub(super) fn violation(lives: &Lifetimes) -> Option<u64> {
    let mut there = IntervalSet::default();
    for life in &lives.values {
        let gap = there.first_free(life.taken.invoked.max(life.added.invoked));
        if gap >= life.taken.returned && life.taken.invoked < lives.end {
            return Some(life.taken.returned);
        }
        there.add(life.added.returned, gap.max(life.taken.invoked));
    }
    let stuck = lives.empties.iter().find(|empty| there.first_free(empty.invoked) >= empty.returned);
    stuck.map(|empty| empty.returned)
}
