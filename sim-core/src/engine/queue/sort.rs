//! Sorting of a bucket into the queue's sorted run. A counting sort by time nearly orders the entries, and an insertion
//! sort finishes. Small buckets use a rank sort instead.

use super::Entry;

/// Largest bucket whose counting sort uses 64 bins instead of 256.
const MAX_FEW_BINS: usize = 64;
/// Largest bucket that uses the rank sort.
const MAX_RANK_SORT: usize = 20;
/// If any bin has more entries than this, use a general sort instead of insertion sort.
const MAX_BIN_LEN: u32 = 12;

/// Drains `bucket` and appends its entries to `run`, sorted. All entries of `run` must be earlier.
pub(super) fn move_sorted(bucket: &mut Vec<Entry>, run: &mut Vec<Entry>) {
    match bucket.len() {
        len if len <= MAX_RANK_SORT => rank_sort(bucket, run),
        len if len <= MAX_FEW_BINS => counting_sort::<64>(bucket, run),
        _ => counting_sort::<256>(bucket, run),
    }
}

/// Counting sort by time into `BINS` bins, a power of two, and then a sort within the bins.
fn counting_sort<const BINS: usize>(bucket: &mut Vec<Entry>, run: &mut Vec<Entry>) {
    let from = run.len();
    let times = bucket.iter().map(|entry| entry.at.0);
    let (earliest, latest) = times.fold((u64::MAX, 0), |(a, b), at| (a.min(at), b.max(at)));
    let shift = (u64::BITS - (latest - earliest).leading_zeros()).saturating_sub(BINS.ilog2());
    let bin_of = |entry: &Entry| (entry.at.0.wrapping_sub(earliest) >> shift) as usize % BINS;
    let mut starts = [0u32; BINS];
    for entry in &*bucket {
        let count = &mut starts[bin_of(entry)];
        *count = count.wrapping_add(1);
    }
    let is_crowded = starts.iter().fold(false, |any, count| any | (*count > MAX_BIN_LEN));
    let mut sum = 0u32;
    for start in &mut starts {
        sum = sum.wrapping_add(std::mem::replace(start, sum));
    }
    // Placeholders that will be overwritten.
    run.extend_from_slice(bucket);
    let moved = &mut run[from..];
    for entry in bucket.drain(..) {
        let start = &mut starts[bin_of(&entry)];
        moved[*start as usize] = entry;
        *start = start.wrapping_add(1);
    }
    if is_crowded {
        moved.sort_unstable_by_key(Entry::key);
    } else {
        insertion_sort(moved);
    }
}

/// Rank sort for small buckets: each entry's position is the number of smaller entries. It avoids unpredictable
/// branches.
fn rank_sort(bucket: &mut Vec<Entry>, run: &mut Vec<Entry>) {
    let from = run.len();
    // Placeholders that will be overwritten.
    run.extend_from_slice(bucket);
    let moved = &mut run[from..];
    for (i, entry) in bucket.iter().enumerate() {
        let key = entry.key();
        let (earlier, later) = bucket.split_at(i);
        let before = |sum: usize, is: bool| sum.wrapping_add(usize::from(is));
        let sum = earlier.iter().fold(0, |sum, other| before(sum, other.key() <= key));
        let sum = later.iter().fold(sum, |sum, other| before(sum, other.key() < key));
        moved[sum] = *entry;
    }
    bucket.clear();
}

/// Insertion sort, which is fast for nearly sorted input.
fn insertion_sort(entries: &mut [Entry]) {
    for next in 1..entries.len() {
        let entry = entries[next];
        let mut hole = next;
        while hole > 0 && entries[hole - 1].key() > entry.key() {
            entries[hole] = entries[hole - 1];
            hole -= 1;
        }
        entries[hole] = entry;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::{Just, any, prop_oneof};

    use super::move_sorted;
    use crate::engine::queue::Entry;
    use crate::types::time::Time;

    proptest::proptest! {
        /// Compares with the standard library's sort.
        #[test]
        fn it_does_what_sorting_does(
            spread in prop_oneof![Just(1u64), 1u64..100, 1u64..1_000_000, Just(u64::MAX)],
            first in any::<u64>(),
            entries in proptest::collection::vec((any::<u64>(), 0u64..3), 1..300),
        ) {
            let entry = |(at, tie): &(u64, u64)| Entry {
                at: Time((first / 2).saturating_add(at % spread)),
                tie: *tie,
                slot: 0,
                target: 0,
            };
            let before = Entry { at: Time(0), tie: 0, slot: 1, target: 0 };
            let mut bucket: Vec<Entry> = entries.iter().map(entry).collect();
            let mut expected = bucket.clone();
            expected.sort_unstable();
            expected.insert(0, before);
            let mut run = vec![before];
            move_sorted(&mut bucket, &mut run);
            assert_eq!(run, expected);
            assert!(bucket.is_empty());
        }
    }
}
