//! Parallel helpers whose results match sequential execution.
//!
//! They pass only indexes and trait objects to rayon, so that its code is not compiled again for each item type.

use std::sync::OnceLock;

use rayon::iter::{IntoParallelIterator, ParallelIterator};

/// Maximum number of threads.
const JOBS_MAX: usize = 256;

/// Runs `work` in a pool of `jobs` threads. 0 means one thread per CPU.
pub fn with_jobs<R: Send>(jobs: usize, work: impl FnOnce() -> R + Send) -> R {
    let builder = rayon::ThreadPoolBuilder::new;
    // If threads cannot be spawned, do all the work on the current thread.
    let alone = |_| builder().num_threads(1).use_current_thread().build();
    match builder().num_threads(jobs.min(JOBS_MAX)).build().or_else(alone) {
        Ok(pool) => pool.install(work),
        Err(_) => work(),
    }
}

/// Returns the first item that satisfies `passes`. Later items may not be tested.
pub(crate) fn par_find_first<T: Sync>(mut items: Vec<T>, passes: impl Fn(&T) -> bool + Sync) -> Option<T> {
    let passes: &(dyn Fn(usize) -> bool + Sync) = &|index| passes(&items[index]);
    let found = (0..items.len()).into_par_iter().find_first(|index| passes(*index))?;
    Some(items.swap_remove(found))
}

/// Filters `items` in parallel, preserving their order.
pub(crate) fn par_filter<T: Sync>(items: Vec<T>, passes: impl Fn(&T) -> bool + Sync) -> Vec<T> {
    let passed = par_test(items.len(), &|index| passes(&items[index]));
    items.into_iter().zip(passed).filter_map(|(item, passed)| passed.then_some(item)).collect()
}

/// Maps `items` in parallel, preserving their order.
pub(crate) fn par_map<T: Sync, R: Send + Sync>(items: &[T], change: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let made: Vec<OnceLock<R>> = items.iter().map(|_| OnceLock::new()).collect();
    par_test(items.len(), &|index| made[index].set(change(&items[index])).is_ok());
    made.into_iter().filter_map(OnceLock::into_inner).collect()
}

fn par_test(count: usize, passes: &(dyn Fn(usize) -> bool + Sync)) -> Vec<bool> {
    (0..count).into_par_iter().map(passes).collect()
}

#[cfg(test)]
mod tests {
    use super::{par_filter, par_find_first, par_map};

    #[test]
    fn the_order_stays() {
        let numbers: Vec<u32> = (0..1000).collect();
        assert_eq!(par_find_first(numbers.clone(), |number| number % 300 == 299), Some(299));
        assert_eq!(par_find_first(numbers.clone(), |number| *number > 1000), None);
        assert_eq!(par_filter(numbers.clone(), |number| number % 400 == 0), [0, 400, 800]);
        assert!(par_map(&numbers, |number| number * 2).into_iter().eq((0..1000).map(|number| number * 2)));
    }
}
