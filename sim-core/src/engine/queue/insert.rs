//! Insertion of an entry into a sorted slice that has one free slot.
//!
//! There are three variants: a branch-free one for short slices, and scans from the front and from the back for longer
//! ones.

use std::hint::select_unpredictable;

use super::{Entry, key};
use crate::types::time::Time;

/// Inserts into a short slice whose last slot is free.
///
/// The position is unpredictable, so this rewrites every slot with conditional moves and avoids branch mispredictions.
#[inline(always)]
pub(super) fn branchless(run: &mut [Entry], at: u64, tie: u64, slot: u32, target: u32) {
    let new = key(at, tie);
    let mut moving = (at, tie, u64::from(target) << 32 | u64::from(slot));
    let entry = |(at, tie, rest): (u64, u64, u64)| Entry {
        at: Time(at),
        tie,
        slot: rest as u32,
        target: (rest >> 32) as u32,
    };
    let [others @ .., last] = run else { return };
    for current in others {
        let stays = current.key() < new;
        let here = (current.at.0, current.tie, u64::from(current.target) << 32 | u64::from(current.slot));
        *current = entry((
            select_unpredictable(stays, here.0, moving.0),
            select_unpredictable(stays, here.1, moving.1),
            select_unpredictable(stays, here.2, moving.2),
        ));
        moving = (
            select_unpredictable(stays, moving.0, here.0),
            select_unpredictable(stays, moving.1, here.1),
            select_unpredictable(stays, moving.2, here.2),
        );
    }
    *last = entry(moving);
}

/// Inserts into a slice whose last slot is free, shifting later entries toward the back.
#[inline(always)]
pub(super) fn from_back(mut run: &mut [Entry], at: u64, tie: u64, slot: u32, target: u32) {
    // Compare times first, because ties are rare.
    while let [.., earlier, current] = &mut *run
        && (earlier.at.0 > at || (earlier.at.0 == at && earlier.tie > tie))
    {
        *current = *earlier;
        let shorter = run.len() - 1;
        run = &mut run[..shorter];
    }
    if let Some(current) = run.last_mut() {
        *current = Entry { at: Time(at), tie, slot, target };
    }
}

/// Inserts into a slice whose first slot is free, shifting earlier entries toward the front.
#[inline(always)]
pub(super) fn from_front(mut run: &mut [Entry], at: u64, tie: u64, slot: u32, target: u32) {
    while let [current, later, ..] = &mut *run
        && (later.at.0 < at || (later.at.0 == at && later.tie < tie))
    {
        *current = *later;
        run = &mut run[1..];
    }
    if let Some(current) = run.first_mut() {
        *current = Entry { at: Time(at), tie, slot, target };
    }
}

#[cfg(test)]
mod tests {
    use super::{branchless, from_back, from_front};
    use crate::engine::queue::Entry;
    use crate::types::time::Time;

    proptest::proptest! {
        /// Compares with a sorted list.
        #[test]
        fn each_does_what_sorting_does(
            keys in proptest::collection::btree_set((0u64..6, 0u64..6), 1..20),
            new in 0usize..20,
        ) {
            let entries: Vec<Entry> = keys.iter().zip(1..).map(|(&(at, tie), slot)| {
                Entry { at: Time(at), tie, slot, target: 100 + slot }
            }).collect();
            let Entry { at: Time(at), tie, slot, target } = entries[new % entries.len()];
            let mut others = entries.clone();
            others.remove(new % entries.len());
            let free = Entry { at: Time(3), tie: 3, slot: 0, target: 0 };
            let after: Vec<Entry> = others.iter().copied().chain([free]).collect();
            let before: Vec<Entry> = [free].into_iter().chain(others).collect();
            type Insert = fn(&mut [Entry], u64, u64, u32, u32);
            let ways: [(Insert, &Vec<Entry>); 3] = [(branchless, &after), (from_back, &after), (from_front, &before)];
            for (insert, run) in ways {
                let mut run = run.clone();
                insert(&mut run, at, tie, slot, target);
                assert_eq!(run, entries);
            }
        }
    }
}
