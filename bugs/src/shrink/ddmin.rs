//! Delta debugging: minimizes a list of items while a failure still reproduces.

use scenarios::runner::parallel::par_find_first;

/// Maximum number of chunks to split the items into. Slow runs use fewer. Chunks are not split further, even if they
/// contain several items.
pub(super) const CHUNKS_MAX: u64 = 64;

/// Removes chunks of `items` as long as `fails` returns true for the rest. Halves the chunk size after each
/// sweep, down to single items or until there are `max_chunks` chunks. The result does not depend on the number of
/// threads.
pub(super) fn ddmin<T: Clone + Send + Sync>(
    mut items: Vec<T>,
    max_chunks: u64,
    fails: &(dyn Fn(&[T]) -> bool + Sync),
) -> Vec<T> {
    if items.is_empty() || fails(&[]) {
        return Vec::new();
    }
    // Minimum chunk size: when many items remain, testing each alone takes too many runs.
    let min_chunk = |items: &[T]| items.len().div_ceil(max_chunks.max(1) as usize);
    let mut size = items.len().div_ceil(2);
    loop {
        let before = items.len();
        // Later items depend on earlier items, so go from the last chunk to the first.
        let mut untried = items.len();
        loop {
            let ends: Vec<usize> = (1..=untried).rev().step_by(size).collect();
            let without = |end: usize| [&items[..end.saturating_sub(size)], &items[end..]].concat();
            let found = par_find_first(ends, |end| {
                let rest = without(*end);
                !rest.is_empty() && fails(&rest)
            });
            let Some(end) = found else { break };
            (items, untried) = (without(end), end.saturating_sub(size));
        }
        if size > min_chunk(&items) {
            size = size.div_ceil(2).min(items.len().div_ceil(2));
        } else if items.len() == before {
            return items;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::{CHUNKS_MAX, ddmin};

    #[test]
    fn what_is_needed_stays() {
        let tried = AtomicU32::new(0);
        let needed = [3, 500, 501, 997];
        let fails = |items: &[u32]| {
            tried.fetch_add(1, Ordering::Relaxed);
            needed.iter().all(|item| items.contains(item))
        };
        assert_eq!(ddmin((0..1000).collect(), CHUNKS_MAX, &fails), needed);
        assert!(tried.into_inner() < 400, "halves go first");
    }

    #[test]
    fn nothing_stays_if_nothing_is_needed() {
        assert!(ddmin(vec![1, 2, 3], 9, &|_| true).is_empty());
        assert_eq!(ddmin(vec![1], 9, &|items| items == [1]), [1]);
    }
}
