//! Preprocesses one object's operations for the search: required operations sorted by invocation and by completion,
//! pending operations, and lookahead tables.

use crate::consistency::linearizability::spec::{Op, PENDING, Spec};

/// Sentinel index that means "no operation".
pub(super) const NONE: u32 = u32::MAX;

/// Maximum number of earlier pending operations to scan for an equal action.
const TWINS_MAX: usize = 1024;

/// A successful operation, which every linearization must include.
#[derive(Clone, Copy, Debug)]
pub(super) struct Required<A> {
    pub(super) invoked: u64,
    /// Rank of this operation in completion order.
    pub(super) end: u32,
    /// This operation's bit in the bitset of concurrently open operations.
    pub(super) slot: u32,
    pub(super) action: A,
}

/// A pending (unknown-outcome) operation, which a linearization may omit.
#[derive(Clone, Copy, Debug)]
pub(super) struct Optional<A> {
    pub(super) invoked: u64,
    /// Index of the previous pending operation with an equal action, or `NONE`.
    pub(super) twin: u32,
    pub(super) action: A,
}

/// One object's operations, sorted and indexed for the search.
#[derive(Clone)]
pub(super) struct Plan<A> {
    pub(super) required: Vec<Required<A>>,
    pub(super) optional: Vec<Optional<A>>,
    /// Indexes into `required`, in completion order.
    pub(super) ends: Vec<u32>,
    /// History position of each completion in `ends`.
    pub(super) positions: Vec<u64>,
    pub(super) slots: u32,
    /// For each index into `ends`, the first index from there on whose operation reads the whole state, or `NONE`.
    pub(super) observers: Vec<u32>,
    /// For each index into `ends`, the earliest invocation position of an operation that can still overwrite the state:
    /// one that is pending, or completes at that index or later.
    pub(super) resets: Vec<u64>,
}

pub(super) fn plan<S: Spec>(spec: &mut S, deeds: &[Op<'_>]) -> Result<Plan<S::Action>, String> {
    let mut required: Vec<(Required<S::Action>, u64)> = Vec::with_capacity(deeds.len());
    let mut optional: Vec<Optional<S::Action>> = Vec::new();
    for deed in deeds {
        let Some(action) = spec.action(deed)? else { continue };
        if deed.is_required() {
            required.push((Required { invoked: deed.invoked, end: 0, slot: 0, action }, deed.returned));
        } else {
            optional.push(Optional { invoked: deed.invoked, twin: NONE, action });
        }
    }
    optional.retain(|operation| !spec.is_irrelevant(operation.action));
    required.sort_by_cached_key(|(operation, _)| operation.invoked);
    optional.sort_by_cached_key(|operation| operation.invoked);
    for index in 0..optional.len() {
        let action = optional[index].action;
        let near = index.saturating_sub(TWINS_MAX);
        let twin = optional[near..index].iter().rposition(|other| other.action == action);
        optional[index].twin = twin.map_or(NONE, |twin| (near + twin) as u32);
    }
    let mut ends: Vec<u32> = (0..required.len() as u32).collect();
    ends.sort_by_cached_key(|&index| required[index as usize].1);
    let positions: Vec<u64> = ends.iter().map(|&index| required[index as usize].1).collect();
    let mut required: Vec<Required<S::Action>> =
        required.into_iter().map(|(operation, _)| operation).collect();
    for (end, &index) in ends.iter().enumerate() {
        required[index as usize].end = end as u32;
    }
    let slots = assign_slots(&mut required, &ends, &positions);
    let (observers, resets) = lookahead_tables(spec, &required, &optional, &ends);
    Ok(Plan { required, optional, ends, positions, slots, observers, resets })
}

/// Assigns each operation a bit that is unique among concurrently open operations. Returns the number of bits used.
fn assign_slots<A>(required: &mut [Required<A>], ends: &[u32], positions: &[u64]) -> u32 {
    let mut free: Vec<u32> = Vec::new();
    let mut slots = 0;
    let mut next = 0;
    for (&index, &position) in ends.iter().zip(positions) {
        while next < required.len() && required[next].invoked < position {
            required[next].slot = free.pop().unwrap_or_else(|| {
                slots += 1;
                slots - 1
            });
            next += 1;
        }
        free.push(required[index as usize].slot);
    }
    slots
}

/// Builds the lookahead tables `Plan::observers` and `Plan::resets`. Both are empty if the specification has no
/// lookahead.
fn lookahead_tables<S: Spec>(
    spec: &S,
    required: &[Required<S::Action>],
    optional: &[Optional<S::Action>],
    ends: &[u32],
) -> (Vec<u32>, Vec<u64>) {
    if !S::HAS_LOOKAHEAD {
        return (Vec::new(), Vec::new());
    }
    let mut observers = vec![NONE; ends.len() + 1];
    let mut resets = vec![PENDING; ends.len() + 1];
    for operation in optional {
        if spec.resets(operation.action) {
            resets[ends.len()] = resets[ends.len()].min(operation.invoked);
        }
    }
    for end in (0..ends.len()).rev() {
        let operation = &required[ends[end] as usize];
        observers[end] = if spec.observes(operation.action) { end as u32 } else { observers[end + 1] };
        resets[end] = resets[end + 1];
        if spec.resets(operation.action) {
            resets[end] = resets[end].min(operation.invoked);
        }
    }
    (observers, resets)
}
