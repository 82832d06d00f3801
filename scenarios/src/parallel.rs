//! Parallel helpers whose results match sequential execution.
//!
//! They pass only indexes and trait objects to rayon, so that its code is not compiled again for each item type.

use std::sync::OnceLock;

use rayon::iter::{IntoParallelIterator, ParallelIterator};
use sim_core::lists::CollectVec as _;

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
pub(crate) fn first<T: Sync>(mut items: Vec<T>, passes: impl Fn(&T) -> bool + Sync) -> Option<T> {
    let passes: &(dyn Fn(usize) -> bool + Sync) = &|place| passes(&items[place]);
    let found = (0..items.len()).into_par_iter().find_first(|place| passes(*place))?;
    Some(items.swap_remove(found))
}

/// Filters `items` in parallel, preserving their order.
pub(crate) fn filtered<T: Sync>(items: Vec<T>, passes: impl Fn(&T) -> bool + Sync) -> Vec<T> {
    let passed = tested(items.len(), &|place| passes(&items[place]));
    items.into_iter().zip(passed).filter_map(|(item, passed)| passed.then_some(item)).collect_vec()
}

/// Maps `items` in parallel, preserving their order.
pub(crate) fn mapped<T: Sync, R: Send + Sync>(items: &[T], change: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let made: Vec<OnceLock<R>> = items.iter().map(|_| OnceLock::new()).collect_vec();
    tested(items.len(), &|place| made[place].set(change(&items[place])).is_ok());
    made.into_iter().filter_map(OnceLock::into_inner).collect_vec()
}

fn tested(count: usize, passes: &(dyn Fn(usize) -> bool + Sync)) -> Vec<bool> {
    (0..count).into_par_iter().map(passes).collect()
}

#[cfg(test)]
mod tests {
    use super::{filtered, first, mapped};

    #[test]
    fn the_order_stays() {
        let numbers: Vec<u32> = (0..1000).collect();
        assert_eq!(first(numbers.clone(), |number| number % 300 == 299), Some(299));
        assert_eq!(first(numbers.clone(), |number| *number > 1000), None);
        assert_eq!(filtered(numbers.clone(), |number| number % 400 == 0), [0, 400, 800]);
        assert!(mapped(&numbers, |number| number * 2).into_iter().eq((0..1000).map(|number| number * 2)));
    }
}
