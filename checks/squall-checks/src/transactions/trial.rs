//! Backtracking state for the search for a write order: decides which of two writes came first, propagates the
//! consequences, and undoes decisions.
//!
//! Only newly ordered pairs of transactions can force another decision, so propagation revisits only the choices that
//! watch those pairs. The set of forced choices does not depend on the order of propagation.

use super::reach::{self, Order};
use crate::graph::Edge;

/// Two writers of a key, and the dependencies implied by each of their two possible orders.
#[derive(Debug)]
pub(super) struct Choice {
    pub(super) key: u32,
    pub(super) first: [u32; 2],
    pub(super) then: [Vec<Edge>; 2],
}

/// The state of the search: the partial order so far and the undecided choices.
pub(super) struct Trial<'c> {
    pub(super) order: Order,
    choices: &'c [Choice],
    open: Vec<bool>,
    closed: Vec<u32>,
    watches: Watches,
}

/// A checkpoint for `Trial::undo`.
#[derive(Clone, Copy)]
pub(super) struct Mark {
    order: reach::Mark,
    closed: usize,
}

/// Watch lists: the node pairs whose ordering would rule out one side of a choice.
#[derive(Default)]
struct Watches {
    /// Bitmask of the watched pairs, laid out like the order's reachability matrix.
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
                    let place = order.place(*to, *from);
                    watches.pairs[place as usize / 64] |= 1 << (place % 64);
                    watches.choices.push((place, index as u32));
                }
            }
        }
        watches.choices.sort_unstable();
        watches.choices.dedup();
        watches
    }
}

impl<'c> Trial<'c> {
    /// Creates a search state with all choices undecided.
    pub(super) fn new(order: Order, choices: &'c [Choice]) -> Trial<'c> {
        let open = vec![true; choices.len()];
        Trial { order, choices, open, closed: Vec::new(), watches: Watches::default() }
    }

    /// Builds the watch lists that [`Trial::take`] needs. Call this after `saturate`.
    pub(super) fn watch(&mut self) {
        self.watches = Watches::new(&self.order, self.choices, &self.open);
    }

    /// Returns the first undecided choice at or after index `from`.
    pub(super) fn first_open(&self, from: usize) -> Option<usize> {
        self.open[from..].iter().position(|open| *open).map(|place| from + place)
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
    pub(super) fn take(&mut self, choice: usize, way: usize) -> bool {
        let before = self.order.mark();
        self.close(choice);
        self.add(choice, way) && self.follow(before)
    }

    fn add(&mut self, choice: usize, way: usize) -> bool {
        let choices = self.choices;
        choices[choice].then[way].iter().all(|edge| self.order.add(*edge))
    }

    /// Returns, for each side of a choice, whether it would create a cycle.
    fn excluded(&self, choice: usize) -> [bool; 2] {
        let then = &self.choices[choice].then;
        [0, 1].map(|way: usize| then[way].iter().any(|edge| self.order.refuses(*edge)))
    }

    /// Decides a choice if only one side is still possible. Returns false if neither is.
    fn settle(&mut self, choice: usize) -> bool {
        let way = match self.excluded(choice) {
            [false, false] => return true,
            [true, true] => return false,
            [excluded, _] => usize::from(excluded),
        };
        self.close(choice);
        self.add(choice, way)
    }

    /// Decides all choices forced by edges added after `since`, until a fixed point. Returns false on a conflict.
    fn follow(&mut self, since: reach::Mark) -> bool {
        let mut at = since;
        while let Some((word, added)) = self.order.next_change(&mut at) {
            let mut pairs = added & self.watches.pairs[word];
            while pairs != 0 {
                let place = word as u32 * 64 + pairs.trailing_zeros();
                pairs &= pairs - 1;
                let mut next = self.watches.choices.partition_point(|(other, _)| *other < place);
                while let Some((_, choice)) =
                    self.watches.choices.get(next).filter(|(other, _)| *other == place)
                {
                    let choice = *choice as usize;
                    if self.open[choice] && !self.settle(choice) {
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
            let way = match self.excluded(choice) {
                [true, true] => return false,
                [excluded, _] => usize::from(excluded),
            };
            if !self.add(choice, way) {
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
                if self.open[choice] && !self.settle(choice) {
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

    use super::{Choice, Trial};
    use crate::graph::Edge;
    use crate::transactions::reach::Order;

    const NODES: u32 = 9;
    const ANTI: u8 = 8;

    fn edge() -> impl Strategy<Value = Edge> {
        (0..NODES, 1..NODES, any::<bool>())
            .prop_map(|(from, by, anti)| Edge::new(from, (from + by) % NODES, if anti { ANTI } else { 4 }))
    }

    fn choice() -> impl Strategy<Value = Choice> {
        let way = || vec(edge(), 1..4);
        (way(), way()).prop_map(|(one, other)| Choice { key: 0, first: [0, 1], then: [one, other] })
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
            let (mut quick, mut twin) = (Trial::new(order(), &choices), Trial::new(order(), &choices));
            let begins = quick.saturate();
            assert_eq!(begins, twin.saturate());
            if begins.is_err() {
                return Ok(());
            }
            quick.order.settle();
            quick.watch();
            for (choice, way) in steps {
                let choice = choice % choices.len();
                if !quick.open[choice] {
                    continue;
                }
                let (before, twin_before) = (quick.mark(), twin.mark());
                let taken = quick.take(choice, way);
                twin.close(choice);
                assert_eq!(taken, twin.add(choice, way) && twin.saturate().is_ok());
                if !taken {
                    quick.undo(before);
                    twin.undo(twin_before);
                }
                assert_eq!(quick.open, twin.open);
            }
        }
    }
}
