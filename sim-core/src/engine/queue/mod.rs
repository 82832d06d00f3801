//! The event queue. The earliest entries are in a sorted list, called the run. Later entries are in a monotone radix
//! heap (Ahuja, Mehlhorn, Orlin & Tarjan 1990).
//!
//! A radix heap works because simulated time never decreases. An entry moves between buckets at most once for each
//! digit in which its time differs from the present. It stops moving once its bucket is small enough to sort. A small
//! queue uses only the run. Entries with equal times are ordered by their tie-breaker; the tests compare the queue with
//! a plain sorted list.
//!
//! `buckets` stores the later entries, `sort` turns a bucket into a run, and `insert` adds to the run. Cancelled
//! entries usually stay in the queue, and the consumer skips them as stale. `Queue::remove` is for rescheduling.

mod buckets;
mod insert;
mod sort;

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::types::time::Time;
use buckets::Buckets;

/// An entry of the event queue. Entries compare by (`at`, `tie`), which defines the total order of events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Entry {
    /// Time at which the event is due.
    pub at: Time,
    /// Tie-breaker for simultaneous events: the source peer and its sequence number, packed together.
    pub tie: u64,
    /// Index of the slot that stores the event's payload.
    pub slot: u32,
    /// The event's target, if it is encoded in the entry.
    pub target: u32,
}

impl Entry {
    /// Returns the sort key as one integer.
    #[inline]
    fn key(&self) -> u128 {
        key(self.at.0, self.tie)
    }
}

#[inline]
fn key(at: u64, tie: u64) -> u128 {
    u128::from(at) << 64 | u128::from(tie)
}

/// Length at which the sorted run stops accepting direct insertions.
const MAX_INSERT_LEN: usize = 32;
/// Maximum run length for branch-free insertion.
const MAX_BRANCHLESS_LEN: usize = 8;

/// An entry that belongs within this many slots of the run's head is inserted from the front.
const FRONT_WINDOW: usize = 12;
/// Number of free slots created before the run's head for insertions from the front.
const FRONT_GAP: usize = 16;

/// Maximum size of the `late` heap. A push beyond it moves the sorted run's future entries back into the buckets.
const MAX_LATE: usize = 64;

/// A priority queue of pending events, ordered by (`at`, `tie`).
#[derive(Debug)]
pub struct Queue {
    /// The earliest entries, sorted ascending. Those before `head` have been popped.
    run: Vec<Entry>,
    head: usize,
    /// Entries that belong in the sorted run by time, but were pushed when it was too long for insertion. Empty if the
    /// run is empty.
    late: BinaryHeap<Reverse<Entry>>,
    /// Time of the earliest entry in `late`, or `u64::MAX` if it is empty.
    late_at: u64,
    /// Entries due at or before this time go into the run, and later ones into the buckets.
    end: u64,
    /// Time of the last entry popped.
    last: u64,
    buckets: Buckets,
    len: usize,
}

impl Default for Queue {
    fn default() -> Queue {
        Queue::new(buckets::WIDE_THRESHOLD)
    }
}

impl Queue {
    /// Creates an empty queue that switches to wide radix digits at `wide_threshold` entries.
    fn new(wide_threshold: usize) -> Queue {
        let (run, late, buckets) = (Vec::new(), BinaryHeap::new(), Buckets::new(wide_threshold));
        Queue { run, head: 0, late, late_at: u64::MAX, end: u64::MAX, last: 0, buckets, len: 0 }
    }

    /// Adds an entry.
    ///
    /// # Panics
    /// Panics if the entry is due before the last entry popped.
    #[inline(always)]
    pub fn push(&mut self, entry: Entry) {
        // Pass the fields separately, so they stay in registers.
        let Entry { at: Time(at), tie, slot, target } = entry;
        assert!(at >= self.last, "an event was scheduled in the past");
        self.len = self.len.wrapping_add(1);
        if at > self.end {
            self.buckets.add(at, tie, slot, target);
        } else if self.run.len().wrapping_sub(self.head) < MAX_INSERT_LEN
            && self.run.len() < self.run.capacity()
        {
            self.insert(at, tie, slot, target);
        } else {
            self.overflow(at, tie, slot, target);
        }
    }

    /// Like [`Queue::push`], but all callers share one copy of the code. Inlining it everywhere would overflow the
    /// instruction cache.
    #[inline(always)]
    pub(crate) fn push_shared(&mut self, Entry { at, tie, slot, target }: Entry) {
        #[inline(never)]
        fn push(queue: &mut Queue, at: Time, tie: u64, slot: u32, target: u32) {
            queue.push(Entry { at, tie, slot, target });
        }
        push(self, at, tie, slot, target);
    }

    /// Inserts an entry into the sorted run.
    #[inline(always)]
    fn insert(&mut self, at: u64, tie: u64, slot: u32, target: u32) {
        let new = key(at, tie);
        if self.head > 0 && self.run.get(self.head).is_some_and(|first| new < first.key()) {
            // The entry is the new minimum, and the slot before the head is free.
            self.head -= 1;
            self.run[self.head] = Entry { at: Time(at), tie, slot, target };
            return;
        }
        if self.run.get(self.head + FRONT_WINDOW - 1).is_some_and(|late| new < late.key()) {
            if self.head == 0 {
                self.add_front_gap();
            }
            self.head -= 1;
            return insert::from_front(&mut self.run[self.head..], at, tie, slot, target);
        }
        self.run.push(Entry { at: Time(at), tie, slot, target });
        // Skip the first entry if it is known to stay. Rewriting it would make the next pop wait for this entry's time.
        let run = &mut self.run[self.head.wrapping_add(usize::from(self.head > 0))..];
        if run.len() <= MAX_BRANCHLESS_LEN {
            insert::branchless(run, at, tie, slot, target);
        } else {
            insert::from_back(run, at, tie, slot, target);
        }
    }

    /// Adds free slots before the run's head.
    #[cold]
    #[inline(never)]
    fn add_front_gap(&mut self) {
        // Placeholders that will be overwritten.
        let first = self.run[0];
        self.run.splice(..0, [first; FRONT_GAP]);
        self.head = FRONT_GAP;
    }

    /// Slow path of `push`, for when the sorted run has no room for the entry.
    ///
    /// - If few entries remain in the run, discards the popped ones and inserts the entry.
    /// - Otherwise, puts the entry in `late` if the run covers a single instant, or if digits are wide and `late` has
    ///   space.
    /// - Failing that, moves all entries later than the present back into the buckets.
    #[cold]
    #[inline(never)]
    fn overflow(&mut self, at: u64, tie: u64, slot: u32, target: u32) {
        let entry = Entry { at: Time(at), tie, slot, target };
        if self.run.len() - self.head < MAX_INSERT_LEN {
            self.run.drain(..self.head);
            self.head = 0;
            self.run.reserve(4 * MAX_INSERT_LEN);
            return self.insert(at, tie, slot, target);
        }
        if self.end == self.last || (self.buckets.is_wide() && self.late.len() < MAX_LATE) {
            self.late_at = self.late_at.min(at);
            return self.late.push(Reverse(entry));
        }
        // Advancing the base to the present is safe, because no entry changes its bucket.
        self.buckets.rebase(self.last);
        self.end = self.last;
        let mut moving = std::mem::take(&mut self.run);
        let late = self.late.drain().map(|Reverse(entry)| entry);
        for entry in moving.drain(..).skip(self.head).chain(late).chain([entry]) {
            if entry.at.0 <= self.end {
                self.run.push(entry);
            } else {
                self.buckets.add(entry.at.0, entry.tie, entry.slot, entry.target);
            }
        }
        (self.head, self.late_at) = (0, u64::MAX);
        moving.append(&mut self.run);
        moving.sort_unstable_by_key(Entry::key);
        self.run = moving;
    }

    /// Pops the earliest entry if it is due at or before `until`.
    #[cfg(test)]
    fn pop_until(&mut self, until: Time) -> Option<Entry> {
        loop {
            if let Some(entry) = self.pop_soon(until) {
                return Some(entry);
            }
            if !self.advance(until) {
                return None;
            }
        }
    }

    /// Pops the earliest entry of the sorted run if it is due at or before `until`. If this returns `None`, the buckets
    /// may still hold a due entry; see [`Queue::advance`].
    #[inline(always)]
    pub(crate) fn pop_soon(&mut self, until: Time) -> Option<Entry> {
        let first = self.run.get(self.head)?;
        if first.at.0 >= self.late_at {
            let first = *first;
            return self.pop_either(first, until);
        }
        // Copy field by field, so the values stay in registers.
        let entry = Entry { at: first.at, tie: first.tie, slot: first.slot, target: first.target };
        if entry.at > until {
            return None;
        }
        self.head += 1;
        if self.head == self.run.len() {
            self.refill();
        }
        self.len = self.len.wrapping_sub(1);
        self.last = entry.at.0;
        Some(entry)
    }

    /// Replaces the exhausted run with the entries of `late`.
    #[inline(always)]
    fn refill(&mut self) {
        self.run.clear();
        self.head = 0;
        if !self.late.is_empty() {
            self.take_late();
        }
    }

    #[cold]
    fn take_late(&mut self) {
        self.run.extend(self.late.drain().map(|Reverse(entry)| entry));
        self.run.sort_unstable_by_key(Entry::key);
        self.late_at = u64::MAX;
    }

    /// Pops the earlier of the run's head and the top of `late`.
    #[cold]
    fn pop_either(&mut self, first: Entry, until: Time) -> Option<Entry> {
        let beside = self.late.peek().map_or(first, |Reverse(entry)| *entry);
        let earliest = first.min(beside);
        if earliest.at > until {
            return None;
        }
        if earliest == first {
            self.head += 1;
        } else {
            self.late.pop();
        }
        if self.head == self.run.len() {
            self.refill();
        }
        self.late_at = self.late.peek().map_or(u64::MAX, |Reverse(entry)| entry.at.0);
        self.len -= 1;
        self.last = earliest.at.0;
        Some(earliest)
    }

    /// Refills an empty run from the buckets if an entry is due by `until`. Returns true if it did.
    pub(crate) fn advance(&mut self, until: Time) -> bool {
        if self.head < self.run.len() {
            return false;
        }
        match self.buckets.drain_next(until.0, self.len, &mut self.run) {
            Some(end) => {
                self.end = end;
                true
            }
            None => false,
        }
    }

    /// Removes the entry with this time and tie-breaker, if present.
    #[cold]
    pub(crate) fn remove(&mut self, at: Time, tie: u64) -> Option<Entry> {
        let removed = if at.0 > self.end {
            self.buckets.remove(at.0, tie)
        } else if let Ok(position) = self.run[self.head..].binary_search_by_key(&key(at.0, tie), Entry::key) {
            let entry = self.run.remove(self.head + position);
            if self.head == self.run.len() {
                self.refill();
            }
            Some(entry)
        } else {
            let mut found = None;
            self.late.retain(|Reverse(entry)| {
                let stays = entry.key() != key(at.0, tie);
                found = found.or((!stays).then_some(*entry));
                stays
            });
            self.late_at = self.late.peek().map_or(u64::MAX, |Reverse(entry)| entry.at.0);
            found
        };
        self.len -= usize::from(removed.is_some());
        removed
    }

    /// Iterates over all pending entries, in no particular order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Entry> {
        let late = self.late.iter().map(|Reverse(entry)| entry);
        self.run[self.head..].iter().chain(late).chain(self.buckets.iter())
    }

    /// Returns the remaining entries of the sorted run, earliest first.
    #[inline]
    pub(crate) fn upcoming(&self) -> &[Entry] {
        &self.run[self.head..]
    }

    /// Returns the number of pending entries.
    #[must_use]
    pub fn len(&self) -> usize {
        self.len
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{Just, Strategy, any, prop_oneof};

    use super::buckets::WIDE_THRESHOLD;
    use super::{Entry, Queue};
    use crate::types::time::Time;

    #[derive(Clone, Debug)]
    enum Step {
        /// Pushes one entry for each tie-breaker. The fields are the first entry's delay, the tie-breakers, and the
        /// time between entries.
        Push(u64, Vec<u64>, u64),
        /// Pops due entries: (time horizon, maximum count).
        Pop(u64, usize),
        /// Reschedules a pending entry: (index, new delay from now).
        Move(usize, u64),
    }

    fn steps() -> impl Strategy<Value = Vec<Step>> {
        let delay = prop_oneof![Just(0), 0u64..4, 0u64..1000, 0u64..10_000_000_000, Just(u64::MAX)];
        let apart = prop_oneof![Just(0), 0u64..3, 0u64..100_000];
        let ties = proptest::collection::vec(any::<u64>(), 1..120);
        let step = prop_oneof![
            (delay.clone(), any::<u64>()).prop_map(|(delay, tie)| Step::Push(delay, vec![tie], 0)),
            (delay.clone(), ties, apart).prop_map(|(delay, ties, apart)| Step::Push(delay, ties, apart)),
            (delay.clone(), 1usize..200).prop_map(|(delay, count)| Step::Pop(delay, count)),
            (any::<usize>(), delay).prop_map(|(which, delay)| Step::Move(which, delay)),
        ];
        proptest::collection::vec(step, 0..60)
    }

    proptest::proptest! {
        /// Compares with a list that is sorted after every step.
        #[test]
        fn it_does_what_a_sorted_list_does(steps in steps(), wide_threshold in prop_oneof![0usize..20, 20usize..400, Just(WIDE_THRESHOLD)]) {
            let (mut queue, mut list, mut now, mut slot) = (Queue::new(wide_threshold), Vec::<Entry>::new(), 0u64, 0u32);
            for step in steps {
                match step {
                    Step::Push(delay, ties, apart) => {
                        for (i, tie) in ties.into_iter().enumerate() {
                            let at = Time(now.saturating_add(delay).saturating_add(apart * i as u64));
                            slot += 1;
                            queue.push(Entry { at, tie, slot, target: 0 });
                            list.push(Entry { at, tie, slot, target: 0 });
                        }
                        list.sort_unstable();
                    }
                    Step::Move(which, delay) if !list.is_empty() => {
                        let entry = list.remove(which % list.len());
                        assert_eq!(queue.remove(entry.at, entry.tie), Some(entry));
                        let moved = Entry { at: Time(now.saturating_add(delay)), ..entry };
                        queue.push(moved);
                        list.push(moved);
                        list.sort_unstable();
                    }
                    Step::Move(which, _) => assert_eq!(queue.remove(Time(now), which as u64), None),
                    Step::Pop(ahead, count) => {
                        let until = Time(now.saturating_add(ahead));
                        for _ in 0..count {
                            let expected = (list.first().is_some_and(|e| e.at <= until)).then(|| list.remove(0));
                            assert_eq!(queue.pop_until(until), expected);
                            now = expected.map_or(now, |e| e.at.0);
                        }
                    }
                }
                assert_eq!(queue.len(), list.len());
            }
        }
    }

    /// The radix digit width may change only when the base moves too. Entries gathered from several wide buckets do not
    /// fit one narrow bucket.
    #[test]
    fn it_stops_where_few_are_left_and_goes_on() {
        let mut queue = Queue::new(WIDE_THRESHOLD);
        let (mut left, mut slot) = (Vec::new(), 0);
        let mut push = |queue: &mut Queue, left: &mut Vec<Entry>, at: u64| {
            slot += 1;
            let entry = Entry { at: Time(at), tie: u64::from(slot), slot, target: 0 };
            queue.push(entry);
            left.push(entry);
        };
        push(&mut queue, &mut left, 1);
        assert_eq!(queue.pop_until(Time(1)), left.pop());
        (0..4420).for_each(|i| push(&mut queue, &mut left, 0x1000 + i % 0x1000));
        (0..180).for_each(|i| push(&mut queue, &mut left, 0x2d00 + (i % 9) * 0x100 + i / 9 * 10));
        (0..400).for_each(|i| push(&mut queue, &mut left, 0x3600 + i % 0xfa));
        (0..20).for_each(|i| push(&mut queue, &mut left, 0x90_0000 + i));
        left.sort_unstable();
        let until = |queue: &mut Queue, left: &mut Vec<Entry>, until: u64| {
            while let Some(entry) = queue.pop_until(Time(until)) {
                assert_eq!(entry, left.remove(0));
            }
        };
        until(&mut queue, &mut left, 0x35ff);
        assert_eq!(left.len(), 420);
        (0..33).for_each(|i| push(&mut queue, &mut left, 0x35c0 + i % 4));
        push(&mut queue, &mut left, 0x3750);
        left.sort_unstable();
        until(&mut queue, &mut left, u64::MAX);
        assert_eq!((left.len(), queue.len()), (0, 0));
    }

    #[test]
    #[should_panic(expected = "scheduled in the past")]
    fn the_past_is_closed() {
        let mut queue = Queue::default();
        queue.push(Entry { at: Time(10), tie: 0, slot: 0, target: 0 });
        queue.pop_until(Time(10)).expect("due");
        queue.push(Entry { at: Time(9), tie: 0, slot: 0, target: 0 });
    }
}
