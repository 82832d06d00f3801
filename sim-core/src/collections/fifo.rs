//! A FIFO queue in contiguous memory, which can be read as a slice.
//!
//! `Vec::drain(..n)` shifts all remaining elements, so draining a long backlog one by one takes quadratic time. This
//! queue only advances a start index, and compacts once at least half of the elements are dropped. That costs at most
//! one move per element, amortized.

use std::ops::{Deref, DerefMut};

/// A FIFO queue that dereferences to a slice.
#[derive(Clone, Debug)]
pub(crate) struct Fifo<T> {
    list: Vec<T>,
    /// Number of dropped elements that are still at the front of `list`.
    dropped: usize,
}

impl<T> Default for Fifo<T> {
    fn default() -> Fifo<T> {
        Fifo::from(Vec::new())
    }
}

impl<T> From<Vec<T>> for Fifo<T> {
    fn from(list: Vec<T>) -> Fifo<T> {
        Fifo { list, dropped: 0 }
    }
}

impl<T> Deref for Fifo<T> {
    type Target = [T];
    #[inline(always)]
    fn deref(&self) -> &[T] {
        &self.list[self.dropped..]
    }
}

impl<T> DerefMut for Fifo<T> {
    #[inline(always)]
    fn deref_mut(&mut self) -> &mut [T] {
        &mut self.list[self.dropped..]
    }
}

impl<T: Copy> Fifo<T> {
    #[inline(always)]
    pub(crate) fn push(&mut self, value: T) {
        self.list.push(value);
    }

    pub(crate) fn extend_from_slice(&mut self, values: &[T]) {
        self.list.extend_from_slice(values);
    }

    #[inline(always)]
    pub(crate) fn clear(&mut self) {
        self.list.clear();
        self.dropped = 0;
    }

    /// Drops the first `count` values.
    pub(crate) fn drop_front(&mut self, count: usize) {
        self.dropped += count;
        assert!(self.dropped <= self.list.len(), "only values that are there can be dropped");
        if 2 * self.dropped >= self.list.len() {
            self.list.drain(..self.dropped);
            self.dropped = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Fifo;

    proptest::proptest! {
        /// Compares with a `Vec` that is drained from the front.
        #[test]
        fn it_does_what_draining_does(steps in proptest::collection::vec((0usize..9, 0usize..9), 0..60)) {
            let (mut fifo, mut twin, mut next) = (Fifo::default(), Vec::new(), 0u32);
            for (more, fewer) in steps {
                for _ in 0..more {
                    fifo.push(next);
                    twin.push(next);
                    next += 1;
                }
                let count = fewer.min(twin.len());
                fifo.drop_front(count);
                twin.drain(..count);
                assert_eq!(*fifo, *twin);
            }
            fifo.clear();
            assert!(fifo.is_empty());
        }
    }

    /// Dropping n values one at a time moves fewer than n values in total.
    #[test]
    fn a_long_backlog_is_moved_once_at_most() {
        let mut fifo = Fifo::from((0..100_000u32).collect::<Vec<_>>());
        let mut moved = 0;
        while !fifo.is_empty() {
            let before = fifo.dropped;
            fifo.drop_front(1);
            moved += if fifo.dropped < before { fifo.len() } else { 0 };
        }
        assert!(moved < 100_000, "{moved} moves");
    }
}
