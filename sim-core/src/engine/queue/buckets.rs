//! The radix heap of the event queue. Each entry is bucketed by the most significant digit in which its time differs
//! from the base time.
//!
//! A digit has 4 bits, or 8 bits when many entries are pending. Wide digits halve the number of moves per entry, but
//! only pay off with enough entries to fill the buckets.

use super::{Entry, sort};
use crate::types::time::Time;

/// log2 of the bits per digit when few entries are pending.
const NARROW: u32 = 2;
const WIDE: u32 = 3;
/// Maximum number of levels. There is one level for each digit of a 64-bit time.
const LEVELS: usize = 16;
const WORDS: usize = 4;
/// A bucket with at most this many entries is sorted instead of split.
const MAX_SORTED: usize = 32;
/// Like `MAX_SORTED`, for wide digits.
const MAX_SORTED_WIDE: usize = 256;
/// With wide digits, consecutive buckets are moved to the queue's sorted run (its list of earliest entries) until the
/// run has this many entries.
const GATHER: usize = 192;
/// If the whole queue has at most this many entries, all of them move from the buckets into the sorted run.
const SMALL: usize = 16;
/// Number of entries at which digits become wide. They become narrow again below an eighth of this.
pub(super) const WIDE_THRESHOLD: usize = 4096;

/// An emptied bucket's allocation is reused if its capacity is at most this many entries.
const MAX_SPARE_CAPACITY: usize = 4096;

/// The entries that are due later than those in the queue's sorted run.
#[derive(Debug)]
pub(super) struct Buckets {
    /// Lower bound on the times of all entries. An entry's bucket is determined relative to it.
    base: u64,
    /// log2 of the bits per digit.
    width: u32,
    wide_threshold: usize,
    /// Bucket (l, d) holds the entries whose time first differs from `base` at digit position l, counted from the least
    /// significant, and has the value d there. Allocated on first use.
    buckets: Vec<Vec<Entry>>,
    /// Allocations of emptied buckets, kept for reuse as time advances into new buckets. They are kept per level,
    /// because the buckets of one level grow to similar sizes.
    spare: [Vec<Vec<Entry>>; LEVELS],
    /// For each level, a bitmap of its non-empty buckets.
    digits: [[u64; WORDS]; LEVELS],
    /// Bitmap of the non-empty levels.
    levels: u16,
}

impl Buckets {
    /// Creates an empty heap that switches to wide digits at `wide_threshold` entries.
    pub(super) fn new(wide_threshold: usize) -> Buckets {
        Buckets {
            base: 0,
            width: NARROW,
            wide_threshold,
            buckets: Vec::new(),
            spare: [const { Vec::new() }; LEVELS],
            digits: [[0; WORDS]; LEVELS],
            levels: 0,
        }
    }

    /// Returns true if digits are 8 bits wide, because many entries are pending.
    #[inline]
    pub(super) fn is_wide(&self) -> bool {
        self.width == WIDE
    }

    /// Advances the base time. The caller must ensure that every entry still belongs in its current bucket.
    pub(super) fn rebase(&mut self, base: u64) {
        self.base = base;
    }

    /// Returns the number of bits per digit.
    #[inline]
    fn bits(&self) -> u32 {
        1 << self.width
    }

    /// Adds an entry later than the base.
    #[inline(always)]
    pub(super) fn add(&mut self, at: u64, tie: u64, slot: u32, target: u32) {
        let index = if self.is_wide() { self.occupy::<WIDE>(at) } else { self.occupy::<NARROW>(at) };
        match self.buckets.get_mut(index) {
            Some(bucket) if bucket.len() < bucket.capacity() => {
                bucket.push(Entry { at: Time(at), tie, slot, target });
            }
            _ => self.add_slow(index, at, tie, slot, target),
        }
    }

    /// Marks the bucket of a time as non-empty, and returns its index. A constant width makes most shifts constant.
    #[inline(always)]
    fn occupy<const WIDTH: u32>(&mut self, at: u64) -> usize {
        let bits = 1 << WIDTH;
        // The lowest bit does not change the level, and shows the compiler that the logarithm exists.
        let level = ((at ^ self.base) | 1).ilog2() >> WIDTH;
        let digit = (at >> (level << WIDTH)) as usize & ((1 << bits) - 1);
        self.levels |= 1 << level;
        self.digits[level as usize][digit / 64] |= 1 << (digit % 64);
        (level as usize) << bits | digit
    }

    /// Iterates over all entries, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Entry> {
        self.buckets.iter().flatten()
    }

    /// Removes the entry with this time and tie-breaker, if present.
    pub(super) fn remove(&mut self, at: u64, tie: u64) -> Option<Entry> {
        let level = ((at ^ self.base).checked_ilog2()? >> self.width) as usize;
        let digit = (at >> (level << self.width)) as usize & ((1 << self.bits()) - 1);
        let index = level << self.bits() | digit;
        let bucket = self.buckets.get_mut(index)?;
        let position = bucket.iter().position(|entry| (entry.at.0, entry.tie) == (at, tie))?;
        let entry = bucket.swap_remove(position);
        if bucket.is_empty() {
            self.free(index);
            self.clear(level, digit);
        }
        Some(entry)
    }

    /// Slow path of `add`: allocates or grows the bucket, then pushes the entry.
    #[cold]
    #[inline(never)]
    fn add_slow(&mut self, index: usize, at: u64, tie: u64, slot: u32, target: u32) {
        if self.buckets.is_empty() {
            let levels = u64::BITS.div_ceil(self.bits()) as usize;
            self.buckets.resize_with(levels << self.bits(), Vec::new);
        }
        if self.buckets[index].capacity() == 0 {
            let spare = self.spare[index >> self.bits()].pop();
            self.buckets[index] = spare.unwrap_or_else(|| Vec::with_capacity(MAX_SORTED));
        }
        self.buckets[index].push(Entry { at: Time(at), tie, slot, target });
    }

    /// Keeps an emptied bucket's allocation for reuse, unless it is large. Reusing large ones would eventually make
    /// every bucket as large as the largest.
    #[inline]
    fn free(&mut self, index: usize) {
        let bucket = std::mem::take(&mut self.buckets[index]);
        if bucket.capacity() <= MAX_SPARE_CAPACITY {
            self.spare[index >> self.bits()].push(bucket);
        }
    }

    /// Returns the digit value of the first non-empty bucket in `level`.
    #[inline]
    fn first_digit(&self, level: usize) -> Option<usize> {
        let words = self.digits[level].iter().enumerate().find(|(_, word)| **word != 0);
        words.map(|(position, word)| position * 64 + word.trailing_zeros() as usize)
    }

    /// Marks a bucket as empty in the bitmaps.
    #[inline]
    fn clear(&mut self, level: usize, digit: usize) {
        self.digits[level][digit / 64] &= !(1 << (digit % 64));
        if self.digits[level] == [0; WORDS] {
            self.levels &= !(1 << level);
        }
    }

    /// Moves the earliest entries into `run`, sorted, if any is due by `until`. Returns the run's end time: every entry
    /// due by then is now in `run`. `len` is the size of the whole queue.
    pub(super) fn drain_next(&mut self, until: u64, len: usize, run: &mut Vec<Entry>) -> Option<u64> {
        while self.levels != 0 {
            let level = self.levels.trailing_zeros() as usize;
            let digit = self.first_digit(level)?;
            let index = level << self.bits() | digit;
            let times = self.buckets[index].iter().map(|entry| entry.at.0);
            let (earliest, latest) = times.fold((u64::MAX, 0), |(a, b), at| (a.min(at), b.max(at)));
            if earliest > until {
                return None;
            }
            // Change the digit width only here, where the base is about to move. At other times, the end of the sorted
            // run may not lie on a bucket boundary of the new width.
            if self.adjust_width(len) {
                continue;
            }
            if len <= SMALL {
                self.take_all(run);
                return Some(u64::MAX);
            }
            // Advance the base to the common prefix of the bucket's entries, which skips levels in which they all
            // agree.
            let shift = (earliest ^ latest).checked_ilog2().map_or(0, |bit| bit >> self.width << self.width);
            self.base = earliest >> shift << shift;
            self.clear(level, digit);
            let longest = if self.is_wide() { MAX_SORTED_WIDE } else { MAX_SORTED };
            if earliest == latest {
                std::mem::swap(run, &mut self.buckets[index]);
                self.free(index);
            } else if self.buckets[index].len() <= longest {
                self.take(index, run);
                let end = self.base | !(u64::MAX << shift << (self.bits() - 1) << 1);
                return Some(if self.is_wide() { self.gather(level, end, run) } else { end });
            } else {
                let mut moving = std::mem::take(&mut self.buckets[index]);
                for Entry { at: Time(at), tie, slot, target } in moving.drain(..) {
                    if at == self.base {
                        run.push(Entry { at: Time(at), tie, slot, target });
                    } else {
                        self.add(at, tie, slot, target);
                    }
                }
                self.buckets[index] = moving;
                self.free(index);
            }
            if !run.is_empty() {
                run.sort_unstable_by_key(Entry::key);
                return Some(self.base);
            }
        }
        None
    }

    /// Sorts a bucket and appends it to `run`.
    fn take(&mut self, index: usize, run: &mut Vec<Entry>) {
        sort::move_sorted(&mut self.buckets[index], run);
        self.free(index);
    }

    /// Appends the next buckets of `level` to `run` until it has about `GATHER` entries. Returns the run's new end
    /// time.
    fn gather(&mut self, level: usize, mut end: u64, run: &mut Vec<Entry>) -> u64 {
        while run.len() < GATHER
            && let Some(digit) = self.first_digit(level)
        {
            let index = level << self.bits() | digit;
            if run.len() + self.buckets[index].len() > MAX_SORTED_WIDE {
                break;
            }
            end = self.buckets[index][0].at.0 | !(u64::MAX << ((level as u32) << self.width));
            self.take(index, run);
            self.clear(level, digit);
        }
        end
    }

    /// Moves all entries into `run`, sorted. Buckets are already in time order, so each is sorted separately.
    fn take_all(&mut self, run: &mut Vec<Entry>) {
        while self.levels != 0 {
            let level = self.levels.trailing_zeros() as usize;
            while let Some(digit) = self.first_digit(level) {
                self.take(level << self.bits() | digit, run);
                self.clear(level, digit);
            }
        }
    }

    /// Rebuilds the buckets with another digit width if `len` requires it. Returns true if it did.
    fn adjust_width(&mut self, len: usize) -> bool {
        let width = if len >= self.wide_threshold { WIDE } else { NARROW };
        if width == self.width || (self.is_wide() && len >= self.wide_threshold / 8) {
            return false;
        }
        let buckets = std::mem::take(&mut self.buckets);
        *self = Buckets { base: self.base, width, ..Buckets::new(self.wide_threshold) };
        for Entry { at: Time(at), tie, slot, target } in buckets.into_iter().flatten() {
            self.add(at, tie, slot, target);
        }
        true
    }
}
