//! Linearizability of stacks with unique values, in O(n log² n).
//!
//! The algorithm removes one value at a time in a way that preserves linearizability (the idea of Lee & Mathur, arXiv
//! 2410.04581, §4). In a gap between events where no value must be present, the stack can be assumed empty. These gaps
//! split the history into independent segments.
//!
//! Each segment needs a bottom value, which can be pushed before the segment starts and popped after the segment ends.
//! If no value qualifies, the history is not linearizable; if several do, any will do. Removing that value splits the
//! segment further. Repeated values are not supported.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use super::lifetimes::{Lifetime, Lifetimes};
use super::queue::{never_empty, present_interval};

/// Returns a history position by which a stack violation is evident, if there is one.
pub(super) fn violation(lives: &Lifetimes) -> Option<u64> {
    if let Some(position) = never_empty(lives.values.iter().map(present_interval), &lives.empties) {
        return Some(position);
    }
    // Ignore values whose push and pop overlap: they can take effect back to back in any state.
    let mut values: Vec<Lifetime> =
        lives.values.iter().filter(|life| life.added.returned < life.taken.invoked).copied().collect();
    values.sort_by_key(|life| life.added.returned);
    let mut peeling = Peeling::new(values);
    peeling.run().then_some(lives.end)
}

/// A segment of gaps `first..=last`, with the values that must be present only within it.
struct Segment {
    first: usize,
    last: usize,
    /// Index of the segment's first value, among all values sorted by push completion.
    from: usize,
    to: usize,
    /// Values not yet known to be pushable before the segment, earliest push first.
    inside: BinaryHeap<(Reverse<usize>, usize)>,
    /// Candidates for the bottom value: those that can be pushed before the segment, latest pop first.
    lower: BinaryHeap<(usize, usize)>,
}

/// When a value's push and pop were invoked and completed, as indexes into the sorted list of all such positions.
#[derive(Clone, Copy)]
struct Ranks {
    pushing: usize,
    pushed: usize,
    popping: usize,
    popped: usize,
}

struct Peeling {
    values: Vec<Ranks>,
    /// The segment number of each value; `NOWHERE` once the value is removed.
    segment_of: Vec<u32>,
    cover: Cover,
    gaps: usize,
}

const NOWHERE: u32 = u32::MAX;

impl Peeling {
    fn new(values: Vec<Lifetime>) -> Peeling {
        let mut positions: Vec<u64> = Vec::with_capacity(values.len() * 4);
        for life in &values {
            positions.extend([
                life.added.invoked,
                life.added.returned,
                life.taken.invoked,
                life.taken.returned,
            ]);
        }
        positions.sort_unstable();
        positions.dedup();
        let rank = |position: u64| positions.partition_point(|&other| other < position);
        let ranks = |life: &Lifetime| Ranks {
            pushing: rank(life.added.invoked),
            pushed: rank(life.added.returned),
            popping: rank(life.taken.invoked),
            popped: rank(life.taken.returned),
        };
        let values: Vec<Ranks> = values.iter().map(ranks).collect();
        let gaps = positions.len();
        let mut counts = vec![0i32; gaps + 1];
        for value in &values {
            counts[value.pushed] += 1;
            counts[value.popping] -= 1;
        }
        let mut sum = 0;
        for count in &mut counts {
            sum += *count;
            *count = sum;
        }
        let home = vec![0; values.len()];
        Peeling { cover: Cover::new(&counts[..gaps]), segment_of: home, values, gaps }
    }

    /// Removes bottom values and splits segments until none is left. Returns `true` if it finds a violation.
    fn run(&mut self) -> bool {
        if self.values.is_empty() {
            return false;
        }
        let mut fresh = 1;
        let whole = Segment {
            first: 0,
            last: self.gaps - 1,
            from: 0,
            to: self.values.len(),
            inside: self
                .values
                .iter()
                .enumerate()
                .map(|(index, value)| (Reverse(value.pushing), index))
                .collect(),
            lower: BinaryHeap::new(),
        };
        let mut left: Vec<(u32, Segment)> = vec![(0, whole)];
        while let Some((number, segment)) = left.pop() {
            if segment.from == segment.to || segment.first > segment.last {
                continue;
            }
            match self.cover.zero_within(segment.first, segment.last) {
                Some(gap) => self.split(number, segment, gap, &mut fresh, &mut left),
                None => match self.remove_bottom(number, segment) {
                    Some(segment) => left.push((number, segment)),
                    None => return true,
                },
            }
        }
        false
    }

    /// Removes the bottom value of a segment. Returns `None` if no value qualifies.
    fn remove_bottom(&mut self, number: u32, mut segment: Segment) -> Option<Segment> {
        while let Some(&(Reverse(pushing), index)) = segment.inside.peek()
            && pushing < segment.first
        {
            segment.inside.pop();
            segment.lower.push((self.values[index].popped, index));
        }
        loop {
            let (popped, index) = segment.lower.pop()?;
            if self.segment_of[index] != number {
                continue;
            }
            if popped <= segment.last + 1 {
                return None;
            }
            self.segment_of[index] = NOWHERE;
            let value = self.values[index];
            self.cover.decrement(value.pushed, value.popping - 1);
            return Some(segment);
        }
    }

    /// Splits a segment at a gap in which no value must be present. The larger part reuses the heaps, and the smaller
    /// part builds new ones.
    fn split(
        &mut self,
        number: u32,
        whole: Segment,
        gap: usize,
        fresh: &mut u32,
        left: &mut Vec<(u32, Segment)>,
    ) {
        let Segment { first, last, from, to, inside, lower } = whole;
        let middle = from + self.values[from..to].partition_point(|value| value.pushed <= gap);
        let small_is_left = middle - from <= to - middle;
        let small = if small_is_left { from..middle } else { middle..to };
        let mut small_heap = BinaryHeap::with_capacity(small.len());
        for index in small.clone() {
            if self.segment_of[index] == number {
                self.segment_of[index] = *fresh;
                small_heap.push((Reverse(self.values[index].pushing), index));
            }
        }
        let before = (first, gap.wrapping_sub(1), from, middle);
        let after = (gap + 1, last, middle, to);
        let (small, large) = if small_is_left { (before, after) } else { (after, before) };
        let segment = |(first, last, from, to): (usize, usize, usize, usize), inside, lower| Segment {
            first,
            last,
            from,
            to,
            inside,
            lower,
        };
        left.push((number, segment(large, inside, lower)));
        left.push((*fresh, segment(small, small_heap, BinaryHeap::new())));
        *fresh += 1;
    }
}

/// A segment tree that counts the values covering each gap. Supports range decrement and searching for a zero.
struct Cover {
    size: usize,
    min: Vec<i32>,
    /// The amount subtracted from each tree node's whole range.
    subtracted: Vec<i32>,
}

impl Cover {
    fn new(counts: &[i32]) -> Cover {
        let size = counts.len().next_power_of_two();
        let mut least = vec![i32::MAX / 2; 2 * size];
        least[size..size + counts.len()].copy_from_slice(counts);
        for node in (1..size).rev() {
            least[node] = least[2 * node].min(least[2 * node + 1]);
        }
        Cover { size, min: least, subtracted: vec![0; 2 * size] }
    }

    /// Decrements the count of the gaps `first..=last`.
    fn decrement(&mut self, first: usize, last: usize) {
        let (mut low, mut high) = (first + self.size, last + self.size + 1);
        let (start, end) = (low, high - 1);
        while low < high {
            if low & 1 == 1 {
                self.lower(low);
                low += 1;
            }
            if high & 1 == 1 {
                high -= 1;
                self.lower(high);
            }
            low /= 2;
            high /= 2;
        }
        self.refresh(start);
        self.refresh(end);
    }

    fn lower(&mut self, node: usize) {
        self.min[node] -= 1;
        self.subtracted[node] += 1;
    }

    /// Recomputes the minimum counts of a leaf's ancestors.
    fn refresh(&mut self, leaf: usize) {
        let mut node = leaf / 2;
        while node > 0 {
            self.min[node] = self.min[2 * node].min(self.min[2 * node + 1]) - self.subtracted[node];
            node /= 2;
        }
    }

    /// Returns a gap in `first..=last` that no value covers.
    fn zero_within(&self, first: usize, last: usize) -> Option<usize> {
        self.descend(1, 0, self.size - 1, first, last, 0)
    }

    fn descend(
        &self,
        node: usize,
        low: usize,
        high: usize,
        first: usize,
        last: usize,
        off: i32,
    ) -> Option<usize> {
        if high < first || last < low || self.min[node] - off > 0 {
            return None;
        }
        if low == high {
            return Some(low);
        }
        let (middle, off) = (low.midpoint(high), off + self.subtracted[node]);
        self.descend(2 * node, low, middle, first, last, off)
            .or_else(|| self.descend(2 * node + 1, middle + 1, high, first, last, off))
    }
}
