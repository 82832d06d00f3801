//! The lifetime of each value in a queue, stack or priority queue: when it was added and when it was removed.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use indexmap::IndexMap;
use sim_core::{Call, Value};

use crate::consistency::linearizability::hash::BuildQuickHasher;
use crate::consistency::linearizability::priority::compare;
use crate::consistency::linearizability::spec::{Op, PENDING};

/// The interval of history positions within which an operation took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Interval {
    pub(super) invoked: u64,
    pub(super) returned: u64,
}

/// The operations that added and removed one value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lifetime {
    pub(super) added: Interval,
    /// The removal's interval. Starts at [`Lifetimes::end`] if the value was never removed.
    pub(super) taken: Interval,
}

/// The lifetimes of all values in a container's history.
#[derive(Clone, Debug)]
pub(super) struct Lifetimes {
    /// One lifetime per value, sorted by value.
    pub(super) values: Vec<Lifetime>,
    /// Removals that found the container empty.
    pub(super) empties: Vec<Interval>,
    /// Invocation positions of removals whose result is unknown.
    pub(super) pending_takes: Vec<u64>,
    /// A position after all events.
    pub(super) end: u64,
}

/// The result of extracting lifetimes from a history.
pub(super) enum Collected {
    Lives(Lifetimes),
    /// A value was removed twice or without having been added. The violation is evident at this position.
    Violation(u64),
    /// The fast algorithms do not apply: a value was added twice, or the history has other operations.
    NotApplicable,
}

/// A heuristic for assigning values with no known removal to the removals whose result is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Guess {
    /// The earliest removal gets the oldest value.
    Oldest,
    /// Each removal gets the newest value that may be present. Leftover values are assigned oldest first.
    Newest,
    /// Each removal gets the smallest value that may be present.
    Least,
    /// The earliest removal gets the value with the earliest removal deadline, under stack order.
    DueInStack,
    /// The earliest removal gets the value with the earliest removal deadline, under priority order.
    DueByPriority,
}

impl Lifetimes {
    /// Returns the values with no known removal, sorted by the completion of their add.
    fn unremoved(&self) -> Vec<usize> {
        let mut left: Vec<usize> =
            (0..self.values.len()).filter(|&index| self.values[index].taken.invoked == self.end).collect();
        left.sort_by_key(|&index| self.values[index].added.returned);
        left
    }

    fn take(&mut self, index: usize, invoked: u64) {
        let added = self.values[index].added;
        self.values[index].taken = Interval { invoked: invoked.max(added.invoked), returned: self.end + 1 };
    }

    /// Returns a copy with looser constraints: every value with no known removal can be removed at any time after the
    /// first pending removal was invoked.
    pub(super) fn relaxed(&self) -> Lifetimes {
        let mut freed = self.clone();
        let first = self.pending_takes.iter().copied().min().unwrap_or(self.end);
        self.unremoved().into_iter().for_each(|index| freed.take(index, first));
        freed
    }

    /// Returns the deadline by which each value must be removed.
    ///
    /// A value's deadline is the earliest completion among the removals that prove it gone. Such a removal began after
    /// the value was added, and either found nothing or returned a value that must come out later. In a stack, values
    /// added earlier come out later; in a priority queue, greater values do.
    fn removal_deadlines(&self, in_stack: bool) -> Vec<u64> {
        let count = self.values.len();
        // Index removals by invocation, latest first, for prefix queries of the earliest completion.
        let mut begun: Vec<u64> = self.values.iter().map(|life| life.taken.invoked).collect();
        begun.extend(self.empties.iter().map(|empty| empty.invoked));
        begun.sort_unstable();
        begun.reverse();
        let mut ends = EarliestEnds { tree: vec![u64::MAX; begun.len() + 1] };
        let slot_of = |invoked: u64| begun.partition_point(|&other| other > invoked);
        self.empties.iter().for_each(|empty| ends.add(slot_of(empty.invoked), empty.returned));
        let (mut asking, mut lower): (Vec<usize>, Vec<usize>) = ((0..count).collect(), (0..count).collect());
        if in_stack {
            asking.sort_by_key(|&index| self.values[index].added.invoked);
            lower.sort_by_key(|&index| self.values[index].added.returned);
        } else {
            asking.reverse();
            lower.reverse();
        }
        let mut due = vec![u64::MAX; count];
        let mut lower = lower.into_iter().peekable();
        for index in asking {
            let added = self.values[index].added;
            let is_lower = |&other: &usize| {
                if in_stack { self.values[other].added.returned < added.invoked } else { other > index }
            };
            while let Some(other) = lower.next_if(is_lower) {
                let taken = self.values[other].taken;
                if taken.invoked < self.end {
                    ends.add(slot_of(taken.invoked), taken.returned);
                }
            }
            due[index] = ends.prefix_min(slot_of(added.returned));
        }
        due
    }

    /// Returns lifetimes in which `guess` has assigned values to the pending removals.
    pub(super) fn guessed(&self, guess: Guess) -> Lifetimes {
        let mut guessed = self.clone();
        let unremoved = self.unremoved();
        let mut takes = self.pending_takes.clone();
        takes.sort_unstable();
        if matches!(guess, Guess::Oldest | Guess::DueInStack | Guess::DueByPriority) {
            let mut unremoved = unremoved;
            if guess != Guess::Oldest {
                let due = self.removal_deadlines(guess == Guess::DueInStack);
                unremoved.sort_by_key(|&index| due[index]);
            }
            unremoved.into_iter().zip(takes).for_each(|(index, invoked)| guessed.take(index, invoked));
            return guessed;
        }
        // `coming` holds the values not yet added, with the earliest add last. `there` holds the values that may be in
        // the container, best candidate first.
        let mut coming = unremoved;
        coming.sort_by_key(|&index| Reverse(self.values[index].added.invoked));
        let mut there: BinaryHeap<(Reverse<u64>, usize)> = BinaryHeap::new();
        let mut idle = Vec::new();
        for invoked in takes {
            while let Some(index) = coming.pop_if(|index| self.values[*index].added.invoked < invoked) {
                let rank = match guess {
                    Guess::Least => index as u64,
                    _ => u64::MAX - self.values[index].added.returned,
                };
                there.push((Reverse(rank), index));
            }
            match there.pop() {
                Some((_, index)) => guessed.take(index, invoked),
                None => idle.push(invoked),
            }
        }
        let mut left: Vec<usize> =
            coming.into_iter().chain(there.into_iter().map(|(_, index)| index)).collect();
        left.sort_by_key(|&index| self.values[index].added.returned);
        left.into_iter().zip(idle).for_each(|(index, invoked)| guessed.take(index, invoked));
        guessed
    }
}

/// A Fenwick tree for prefix minimums over values that only decrease.
struct EarliestEnds {
    tree: Vec<u64>,
}

impl EarliestEnds {
    fn add(&mut self, position: usize, end: u64) {
        let mut at = position + 1;
        while at < self.tree.len() {
            self.tree[at] = self.tree[at].min(end);
            at += at.isolate_lowest_one();
        }
    }

    fn prefix_min(&self, count: usize) -> u64 {
        let (mut at, mut min) = (count, u64::MAX);
        while at > 0 {
            min = min.min(self.tree[at]);
            at -= at.isolate_lowest_one();
        }
        min
    }
}

/// Extracts the lifetime of each value from a history, sorted by value.
pub(super) fn collect(deeds: &[Op<'_>]) -> Collected {
    let ends = deeds.iter().map(|op| if op.returned == PENDING { op.invoked } else { op.returned });
    let end = ends.max().map_or(1, |last| last + 1);
    let never = Interval { invoked: end, returned: end + 1 };
    let mut lives: IndexMap<&Value, (Option<Interval>, Option<Interval>), BuildQuickHasher> =
        IndexMap::default();
    let mut twice = u64::MAX;
    let (mut empties, mut pending_takes) = (Vec::new(), Vec::new());
    for op in deeds {
        let span = Interval { invoked: op.invoked, returned: op.returned.min(end + 1) };
        match (op.call, op.value()) {
            (Call::Enqueue(value) | Call::Push(value), _) => {
                if lives.entry(value).or_default().0.replace(span).is_some() || *value == Value::Nil {
                    return Collected::NotApplicable;
                }
            }
            (Call::Dequeue | Call::Pop, None) => pending_takes.push(op.invoked),
            (Call::Dequeue | Call::Pop, Some(Value::Nil)) => empties.push(span),
            (Call::Dequeue | Call::Pop, Some(value)) => {
                if let Some(other) = lives.entry(value).or_default().1.replace(span) {
                    twice = twice.min(other.returned.max(span.returned));
                }
            }
            _ => return Collected::NotApplicable,
        }
    }
    if twice < u64::MAX {
        return Collected::Violation(twice);
    }
    let mut values: Vec<(&Value, Lifetime)> = Vec::with_capacity(lives.len());
    for (value, (added, taken)) in lives {
        match (added, taken) {
            // The add is pending and nobody saw the value, so assume that it never took effect.
            (Some(added), None) if added.returned > end => {}
            (Some(added), Some(taken)) if taken.returned < added.invoked => {
                return Collected::Violation(taken.returned);
            }
            (Some(added), taken) => values.push((value, Lifetime { added, taken: taken.unwrap_or(never) })),
            (None, Some(taken)) => return Collected::Violation(taken.returned),
            (None, None) => {}
        }
    }
    values.sort_by(|(one, _), (other, _)| compare(one, other).then_with(|| one.cmp(other)));
    Collected::Lives(Lifetimes {
        values: values.into_iter().map(|(_, life)| life).collect(),
        empties,
        pending_takes,
        end,
    })
}
