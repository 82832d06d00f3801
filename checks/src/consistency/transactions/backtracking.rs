//! Backtracking state for the search for a write order. Each choice is about which of two writes came first. This
//! module records decisions, propagates their consequences, and undoes them.
//!
//! A choice can become forced only when a pair of transactions is newly ordered, so propagation revisits only the
//! choices that depend on such pairs. The set of forced choices does not depend on the order of propagation.

use super::closure;
use super::closure::Order;
use crate::consistency::graph::Edge;

/// Two writers of a key, and the dependencies implied by each of their two possible orders.
#[derive(Debug)]
pub(super) struct Choice {
    pub(super) key: u32,
    pub(super) first: [u32; 2],
    pub(super) then: [Vec<Edge>; 2],
}

/// The state of the search: the partial order so far and the undecided choices.
pub(super) struct Backtracker<'c> {
    pub(super) order: Order,
    choices: &'c [Choice],
    open: Vec<bool>,
    closed: Vec<u32>,
    watches: Watches,
}

/// A checkpoint for `Backtracker::undo`.
#[derive(Clone, Copy)]
pub(super) struct Mark {
    order: closure::Mark,
    closed: usize,
}

/// An index from each pair of nodes to the choices that watch it. A choice watches a pair if ordering that pair would
/// rule out one of the choice's two options.
#[derive(Default)]
struct Watches {
    /// One bit per pair of nodes, set if some choice watches the pair. Indexed by `Order::bit_index`.
    pairs: Vec<u64>,
    /// Sorted `(bit index of a pair, choice that watches it)` entries.
    choices: Vec<(u32, u32)>,
}

impl Watches {
    fn new(order: &Order, choices: &[Choice], open: &[bool]) -> Watches {
        let mut watches = Watches { pairs: vec![0; order.words()], choices: Vec::new() };
        for (index, choice) in choices.iter().enumerate().filter(|(index, _)| open[*index]) {
            for edge in choice.then.iter().flatten() {
                let (arcs, count) = order.arcs(*edge);
                for (from, to) in &arcs[..count] {
                    let offset = order.bit_index(*to, *from);
                    watches.pairs[offset as usize / 64] |= 1 << (offset % 64);
                    watches.choices.push((offset, index as u32));
                }
            }
        }
        watches.choices.sort_unstable();
        watches.choices.dedup();
        watches
    }
}

impl<'c> Backtracker<'c> {
    /// Creates a search state with all choices undecided.
    pub(super) fn new(order: Order, choices: &'c [Choice]) -> Backtracker<'c> {
        let open = vec![true; choices.len()];
        Backtracker { order, choices, open, closed: Vec::new(), watches: Watches::default() }
    }

    /// Builds the watch lists that [`Backtracker::decide`] needs. Call this after `saturate`.
    pub(super) fn watch(&mut self) {
        self.watches = Watches::new(&self.order, self.choices, &self.open);
    }

    /// Returns the first undecided choice at or after index `from`.
    pub(super) fn first_open(&self, from: usize) -> Option<usize> {
        self.open[from..].iter().position(|open| *open).map(|offset| from + offset)
    }

    pub(super) fn mark(&self) -> Mark {
        Mark { order: self.order.mark(), closed: self.closed.len() }
    }

    pub(super) fn undo(&mut self, to: Mark) {
        self.order.undo(to.order);
        self.closed.drain(to.closed..).for_each(|choice| self.open[choice as usize] = true);
    }

    fn close(&mut self, choice: usize) {
        self.open[choice] = false;
        self.closed.push(choice as u32);
    }

    /// Decides a choice and propagates the consequences. Returns false on a conflict.
    pub(super) fn decide(&mut self, choice: usize, side: usize) -> bool {
        let before = self.order.mark();
        self.close(choice);
        self.add(choice, side) && self.propagate(before)
    }

    fn add(&mut self, choice: usize, side: usize) -> bool {
        let choices = self.choices;
        choices[choice].then[side].iter().all(|edge| self.order.add(*edge))
    }

    /// Returns, for each side of a choice, whether it would create a cycle.
    fn excluded(&self, choice: usize) -> [bool; 2] {
        let then = &self.choices[choice].then;
        [0, 1].map(|side: usize| then[side].iter().any(|edge| self.order.would_cycle(*edge)))
    }

    /// Decides a choice if only one side is still possible. Returns false if neither is.
    fn decide_if_forced(&mut self, choice: usize) -> bool {
        let side = match self.excluded(choice) {
            [false, false] => return true,
            [true, true] => return false,
            [excluded, _] => usize::from(excluded),
        };
        self.close(choice);
        self.add(choice, side)
    }

    /// Decides all choices forced by edges added after `since`, until a fixed point. Returns false on a conflict.
    fn propagate(&mut self, since: closure::Mark) -> bool {
        let mut at = since;
        while let Some((word, added)) = self.order.next_change(&mut at) {
            let mut pairs = added & self.watches.pairs[word];
            while pairs != 0 {
                let offset = word as u32 * 64 + pairs.trailing_zeros();
                pairs &= pairs - 1;
                let mut next = self.watches.choices.partition_point(|(other, _)| *other < offset);
                while let Some((_, choice)) =
                    self.watches.choices.get(next).filter(|(other, _)| *other == offset)
                {
                    let choice = *choice as usize;
                    if self.open[choice] && !self.decide_if_forced(choice) {
                        return false;
                    }
                    next += 1;
                }
            }
        }
        true
    }

    /// Decides each remaining choice in history order where possible, without propagation or backtracking. Returns
    /// false on a conflict.
    pub(super) fn greedy(&mut self) -> bool {
        for choice in 0..self.choices.len() {
            if !self.open[choice] {
                continue;
            }
            self.close(choice);
            let side = match self.excluded(choice) {
                [true, true] => return false,
                [excluded, _] => usize::from(excluded),
            };
            if !self.add(choice, side) {
                return false;
            }
        }
        true
    }

    /// Decides all forced choices until a fixed point. On a conflict, returns the choice that has no possible side.
    pub(super) fn saturate(&mut self) -> Result<(), usize> {
        loop {
            let before = self.closed.len();
            for choice in 0..self.choices.len() {
                if self.open[choice] && !self.decide_if_forced(choice) {
                    return Err(choice);
                }
            }
            if self.closed.len() == before {
                return Ok(());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::{Strategy, any};

    use super::{Backtracker, Choice};
    use crate::consistency::graph::Edge;
    use crate::consistency::transactions::closure::Order;

    const NODES: u32 = 9;
    const ANTI: u8 = 8;

    fn edge() -> impl Strategy<Value = Edge> {
        (0..NODES, 1..NODES, any::<bool>())
            .prop_map(|(from, by, anti)| Edge::new(from, (from + by) % NODES, if anti { ANTI } else { 4 }))
    }

    fn choice() -> impl Strategy<Value = Choice> {
        let side = || vec(edge(), 1..4);
        (side(), side()).prop_map(|(one, other)| Choice { key: 0, first: [0, 1], then: [one, other] })
    }

    proptest::proptest! {
        /// Compares with a naive version that rescans all open choices after each step.
        #[test]
        fn what_follows_is_what_looking_at_all_finds(
            choices in vec(choice(), 1..12),
            steps in vec((any::<usize>(), 0..2_usize), 1..8),
            snapshot: bool,
        ) {
            let order = || Order::new(NODES as usize, snapshot, ANTI);
            let (mut quick, mut twin) = (Backtracker::new(order(), &choices), Backtracker::new(order(), &choices));
            let begins = quick.saturate();
            assert_eq!(begins, twin.saturate());
            if begins.is_err() {
                return Ok(());
            }
            quick.order.commit();
            quick.watch();
            for (choice, side) in steps {
                let choice = choice % choices.len();
                if !quick.open[choice] {
                    continue;
                }
                let (before, twin_before) = (quick.mark(), twin.mark());
                let taken = quick.decide(choice, side);
                twin.close(choice);
                assert_eq!(taken, twin.add(choice, side) && twin.saturate().is_ok());
                if !taken {
                    quick.undo(before);
                    twin.undo(twin_before);
                }
                assert_eq!(quick.open, twin.open);
            }
        }
    }
}
