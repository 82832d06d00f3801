//! Linearizability of grow-only sets with unique elements and whole-set reads, in O(n log n + total size of the reads).
//!
//! Of any two sets that were read, one must contain the other. Each read must take effect after every add that it saw
//! was invoked, and before any add that it missed completed. The algorithm places the reads from smallest to largest,
//! each as early as possible.
//!
//! Histories with removals, membership tests or duplicate adds use the general search instead.

use indexmap::IndexMap;
use sim_core::{Call, Value};

use crate::consistency::linearizability::hash::BuildQuickHasher;
use crate::consistency::linearizability::spec::{Op, PENDING, SearchResult};

/// One read: the indexes of the elements that it saw, and the range of gaps between events in which it can take effect.
struct Read {
    saw: Vec<u32>,
    first: u64,
    last: u64,
}

/// Decides linearizability for a grow-only set. Returns `None` if this algorithm does not apply.
pub(super) fn solve(deeds: &[Op<'_>]) -> Option<SearchResult> {
    let mut additions: IndexMap<Value, (u64, u64), BuildQuickHasher> = IndexMap::default();
    let mut answers: Vec<(&Op<'_>, &[Value])> = Vec::new();
    for deed in deeds {
        let element = match (deed.call, deed.value()) {
            (Call::Insert(_) | Call::Add(_), Some(Value::Bool(false))) => return None,
            (Call::Insert(element), _) => element.clone(),
            (Call::Add(n), _) => Value::Int(*n),
            (Call::Read, Some(Value::List(items))) => {
                answers.push((deed, items));
                continue;
            }
            (Call::Read, Some(Value::Nil)) => {
                answers.push((deed, &[]));
                continue;
            }
            _ => return None,
        };
        if additions.insert(element, (deed.invoked, deed.returned)).is_some() {
            return None;
        }
    }
    let mut reads: Vec<Read> = Vec::with_capacity(answers.len());
    for (deed, items) in answers {
        let mut read =
            Read { saw: Vec::with_capacity(items.len()), first: deed.invoked, last: deed.returned - 1 };
        let mut next = 0;
        for item in items {
            // Reads usually list elements in insertion order, so try the next index before a hash lookup.
            let likely = additions.get_index(next).filter(|(element, _)| *element == item);
            let found = likely.map(|(_, (invoked, _))| (next, *invoked));
            let found =
                found.or_else(|| additions.get_full(item).map(|(at, _, (invoked, _))| (at, *invoked)));
            let Some((index, invoked)) = found else { return Some(SearchResult::No(deed.returned)) };
            next = index + 1;
            read.saw.push(index as u32);
            read.first = read.first.max(invoked);
        }
        read.saw.sort_unstable();
        read.saw.dedup();
        reads.push(read);
    }
    let ends: Vec<u64> = additions.values().map(|(_, returned)| *returned).collect();
    Some(if chain(reads, &ends) { SearchResult::Yes } else { SearchResult::No(PENDING - 1) })
}

/// Returns whether the reads, sorted by size, each contain the previous one and can take effect in that order.
fn chain(mut reads: Vec<Read>, ends: &[u64]) -> bool {
    let mut by_end: Vec<u32> = (0..ends.len() as u32).collect();
    by_end.sort_by_key(|&element| ends[element as usize]);
    reads.sort_by_key(|read| read.saw.len());
    // For each element, the last read that saw it, counted from 1 in order of size. 0 means none so far.
    let mut seen_by = vec![0usize; ends.len()];
    // `before` is the latest gap in which a read with fewer elements takes effect. `now` is the latest gap of any read
    // so far.
    let (mut before, mut now) = (0, 0);
    for (rank, read) in reads.iter().enumerate() {
        read.saw.iter().for_each(|&element| seen_by[element as usize] = rank + 1);
        if let Some(lesser) = rank.checked_sub(1).map(|rank| &reads[rank]) {
            if lesser.saw.iter().any(|&element| seen_by[element as usize] != rank + 1) {
                return false;
            }
            if lesser.saw.len() < read.saw.len() {
                before = now;
            }
        }
        let missed = by_end.iter().find(|&&element| seen_by[element as usize] != rank + 1);
        let last = missed.map_or(read.last, |&element| read.last.min(ends[element as usize] - 1));
        let gap = before.max(read.first);
        if gap > last {
            return false;
        }
        now = now.max(gap);
    }
    true
}
