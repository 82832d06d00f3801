//! Linearizability of FIFO queues with unique values, in O(n log n).
//!
//! Besides dequeuing an absent value, a history can fail in two ways: values leave out of order (VOrd), or a dequeue
//! finds nothing although the queue was never empty during it (VWit). The names are from Henzinger, Sezgin & Vafeiadis,
//! "Aspect-oriented linearizability proofs", 2013, §3. Sweeps detect both, as in Lee & Mathur (arXiv 2410.04581, §5).
//! Repeated values are not supported.

use super::lifetimes::{Interval, Lifetime, Lifetimes};

/// Returns the history position at which a queue violation is evident, if there is one.
pub(super) fn violation(lives: &Lifetimes) -> Option<u64> {
    out_of_order(lives).or_else(|| never_empty(lives.values.iter().map(present_interval), &lives.empties))
}

/// Returns the gaps in which a value must be in the container: from its add's completion to its removal's invocation.
pub(super) fn present_interval(life: &Lifetime) -> (u64, u64) {
    (life.added.returned, life.taken.invoked)
}

/// Detects a FIFO violation (VOrd): a value enqueued strictly before another but dequeued strictly after it.
fn out_of_order(lives: &Lifetimes) -> Option<u64> {
    let all = &lives.values;
    let mut by_added: Vec<usize> = (0..all.len()).collect();
    by_added.sort_by_key(|&index| all[index].added.returned);
    let mut by_begun: Vec<usize> = (0..all.len()).collect();
    by_begun.sort_by_key(|&index| all[index].added.invoked);
    let mut earlier = by_added.into_iter().peekable();
    let mut latest = 0;
    for index in by_begun {
        let second = &all[index];
        while let Some(first) = earlier.next_if(|&first| all[first].added.returned < second.added.invoked) {
            latest = latest.max(all[first].taken.invoked);
        }
        // A value removed by a pending dequeue also overtakes an earlier value that was never dequeued.
        let overtaken =
            latest > second.taken.returned || latest == lives.end && second.taken.invoked < lives.end;
        if overtaken {
            return Some(second.taken.returned);
        }
    }
    None
}

/// Detects a removal that found the container empty, although some value was present throughout the removal (VWit).
/// `certain` has the half-open interval in which each value must be present.
pub(super) fn never_empty(certain: impl Iterator<Item = (u64, u64)>, empties: &[Interval]) -> Option<u64> {
    if empties.is_empty() {
        return None;
    }
    let mut stretches: Vec<(u64, u64)> = certain.filter(|(from, to)| from < to).collect();
    stretches.sort_unstable();
    let mut merged: Vec<(u64, u64)> = Vec::new();
    for (from, to) in stretches {
        match merged.last_mut() {
            Some(last) if from <= last.1 => last.1 = last.1.max(to),
            _ => merged.push((from, to)),
        }
    }
    let covered = |empty: &&Interval| {
        let index = merged.partition_point(|&(from, _)| from <= empty.invoked);
        index > 0 && merged[index - 1].1 >= empty.returned
    };
    empties.iter().find(covered).map(|empty| empty.returned)
}
