//! Three minimal event queues for the bare loop.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// An event's due time and slab slot. The slot breaks ties between equal times.
pub type Entry = (u64, u32);

/// The priority queue used by the bare event loop.
pub trait Queue {
    /// Creates an empty queue sized for `pending` entries spread over `span_ns`.
    fn tuned(pending: usize, span_ns: u64) -> Self;
    fn push(&mut self, entry: Entry);
    /// Removes and returns the earliest entry, if it is due by `until`.
    fn pop(&mut self, until: u64) -> Option<Entry>;
}

/// The standard library's binary heap.
#[derive(Debug)]
pub struct Heap(BinaryHeap<Reverse<Entry>>);

impl Queue for Heap {
    fn tuned(pending: usize, _: u64) -> Heap {
        Heap(BinaryHeap::with_capacity(pending))
    }
    #[inline]
    fn push(&mut self, entry: Entry) {
        self.0.push(Reverse(entry));
    }
    #[inline]
    fn pop(&mut self, until: u64) -> Option<Entry> {
        if self.0.peek()?.0.0 > until {
            return None;
        }
        self.0.pop().map(|Reverse(entry)| entry)
    }
}

/// A radix heap, which groups entries by the highest bit in which their time differs from the last time popped. New
/// entries must not be earlier than that time.
#[derive(Debug)]
pub struct Radix {
    front: Vec<Entry>,
    buckets: Vec<Vec<Entry>>,
    filled: u64,
    base: u64,
}

impl Radix {
    #[inline]
    fn place(&mut self, entry: Entry) {
        let differing = entry.0 ^ self.base;
        if differing == 0 {
            self.front.push(entry);
        } else {
            let bucket = differing.ilog2();
            self.filled |= 1 << bucket;
            self.buckets[bucket as usize].push(entry);
        }
    }
}

impl Queue for Radix {
    fn tuned(_: usize, _: u64) -> Radix {
        Radix { front: Vec::new(), buckets: (0..64).map(|_| Vec::new()).collect(), filled: 0, base: 0 }
    }
    #[inline]
    fn push(&mut self, entry: Entry) {
        self.place(entry);
    }
    #[inline]
    fn pop(&mut self, until: u64) -> Option<Entry> {
        if self.front.is_empty() && self.filled != 0 {
            let bucket = self.filled.trailing_zeros() as usize;
            let least = self.buckets[bucket].iter().map(|entry| entry.0).min()?;
            if least > until {
                return None;
            }
            self.base = least;
            self.filled &= !(1 << bucket);
            let mut moving = std::mem::take(&mut self.buckets[bucket]);
            for entry in moving.drain(..) {
                self.place(entry);
            }
            self.buckets[bucket] = moving;
        }
        if self.base > until {
            return None;
        }
        self.front.pop()
    }
}

/// A calendar queue (Brown 1988). The bucket count and width are fixed in advance from the expected number and spread
/// of events.
#[derive(Debug)]
pub struct Calendar {
    days: Vec<Vec<Entry>>,
    /// Log2 of the width of a day (a bucket) in nanoseconds.
    shift: u32,
    today: u64,
    len: usize,
}

impl Queue for Calendar {
    fn tuned(pending: usize, span_ns: u64) -> Calendar {
        let days = (pending * 2).next_power_of_two().max(16);
        let shift = (span_ns / pending.max(1) as u64).max(1).ilog2();
        Calendar { days: vec![Vec::new(); days], shift, today: 0, len: 0 }
    }
    #[inline]
    fn push(&mut self, entry: Entry) {
        let day = (entry.0 >> self.shift) as usize & (self.days.len() - 1);
        self.days[day].push(entry);
        self.len += 1;
    }
    #[inline]
    fn pop(&mut self, until: u64) -> Option<Entry> {
        let last = until >> self.shift;
        let mask = self.days.len() - 1;
        while self.today <= last && self.len > 0 {
            let day = &mut self.days[self.today as usize & mask];
            let mut least: Option<(usize, Entry)> = None;
            for (place, entry) in day.iter().enumerate() {
                if entry.0 >> self.shift == self.today && least.is_none_or(|(_, other)| *entry < other) {
                    least = Some((place, *entry));
                }
            }
            if let Some((place, entry)) = least {
                if entry.0 > until {
                    return None;
                }
                day.swap_remove(place);
                self.len -= 1;
                return Some(entry);
            }
            self.today += 1;
        }
        None
    }
}
