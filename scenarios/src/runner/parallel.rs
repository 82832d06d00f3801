//! Parallel helpers whose results match sequential execution.
//!
//! An item is a whole run, and runs differ in length, so each thread takes one item at a time, in order. The helpers
//! pass only indexes and trait objects to rayon, so that its code is not compiled again for each item type.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use rayon::iter::{ParallelBridge, ParallelIterator};

use super::malloc_warmup::keep_freed;

/// Maximum number of threads.
const JOBS_MAX: usize = 256;

/// Runs `work` in a pool of `jobs` threads. 0 means one thread per CPU.
pub fn with_jobs<R: Send>(jobs: usize, work: impl FnOnce() -> R + Send) -> R {
    keep_freed();
    let builder = rayon::ThreadPoolBuilder::new;
    // If threads cannot be spawned, do all the work on the current thread.
    let alone = |_| builder().num_threads(1).use_current_thread().build();
    match builder().num_threads(jobs.min(JOBS_MAX)).build().or_else(alone) {
        Ok(pool) => pool.install(work),
        Err(_) => work(),
    }
}

/// Returns the first item that satisfies `passes`. Later items may not be tested.
pub fn par_find_first<T: Sync>(mut items: Vec<T>, passes: impl Fn(&T) -> bool + Sync) -> Option<T> {
    let found = first_index(items.len(), &|index| passes(&items[index]))?;
    Some(items.swap_remove(found))
}

/// Filters `items` in parallel, preserving their order.
pub fn par_filter<T: Sync>(items: Vec<T>, passes: impl Fn(&T) -> bool + Sync) -> Vec<T> {
    let passed = par_map(&items, passes);
    items.into_iter().zip(passed).filter_map(|(item, passed)| passed.then_some(item)).collect()
}

/// Maps `items` in parallel, preserving their order.
pub fn par_map<T: Sync, R: Send + Sync>(items: &[T], change: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let made: Vec<OnceLock<R>> = items.iter().map(|_| OnceLock::new()).collect();
    // No index comes twice, so this finds nothing and visits all.
    first_index(items.len(), &|index| made[index].set(change(&items[index])).is_err());
    made.into_iter().filter_map(OnceLock::into_inner).collect()
}

/// Returns the lowest index below `count` that satisfies `passes`. Starts no higher index once one has passed.
fn first_index(count: usize, passes: &(dyn Fn(usize) -> bool + Sync)) -> Option<usize> {
    let first = AtomicUsize::new(count);
    let indexes = (0..count).take_while(|index| *index < first.load(Ordering::Relaxed));
    indexes.par_bridge().filter(|index| passes(*index)).for_each(|index| {
        first.fetch_min(index, Ordering::Relaxed);
    });
    Some(first.into_inner()).filter(|first| *first < count)
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::{par_filter, par_find_first, par_map, with_jobs};

    #[test]
    fn a_search_starts_nothing_after_its_find() {
        let tried = AtomicU32::new(0);
        let is_nine = |number: &u32| {
            tried.fetch_add(1, Ordering::Relaxed);
            *number == 9
        };
        assert_eq!(with_jobs(1, || par_find_first((0..1000).collect(), is_nine)), Some(9));
        assert_eq!(tried.into_inner(), 10);
    }

    #[test]
    fn the_order_stays() {
        let numbers: Vec<u32> = (0..1000).collect();
        assert_eq!(par_find_first(numbers.clone(), |number| number % 300 == 299), Some(299));
        assert_eq!(par_find_first(numbers.clone(), |number| *number > 1000), None);
        assert_eq!(par_filter(numbers.clone(), |number| number % 400 == 0), [0, 400, 800]);
        assert!(par_map(&numbers, |number| number * 2).into_iter().eq((0..1000).map(|number| number * 2)));
    }
}
