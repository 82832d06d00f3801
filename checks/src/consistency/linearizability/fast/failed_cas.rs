//! Handles failed compare-and-sets in the zone algorithm. Each must have seen a value other than the one it expected.
//!
//! [`super::chain_placement`] places the chains greedily with two strategies, and each result is verified against all
//! operations. A violation is reported only if some failed compare-and-set is impossible in every order.

use super::chain::{Chain, FailedCas, NONE, Zone};
use super::chain_placement::{Prefer, Step, place_chains};
use crate::consistency::linearizability::spec::{PENDING, SearchResult};

/// Checks the failed compare-and-sets of a history whose other operations are linearizable. Returns `None` if the
/// general search is needed.
pub(super) fn check_failed_cas(
    zones: &[Zone],
    forward: &[Chain],
    backward: &[Chain],
    mut refusals: Vec<FailedCas>,
) -> Option<SearchResult> {
    if trivially_explained(zones, &refusals) {
        return Some(SearchResult::Yes);
    }
    refusals.sort_by_key(|refusal| (refusal.value, refusal.invoked));
    let found = [Prefer::Required, Prefer::Pending].into_iter().any(|prefer| {
        place_chains(zones, forward, backward, &refusals, prefer)
            .is_some_and(|steps| verify(zones, &refusals, &steps))
    });
    if found {
        return Some(SearchResult::Yes);
    }
    refusals.retain(|refusal| zones[refusal.value as usize].certain);
    let firm = refusals.iter().any(|refusal| !is_explicable(zones, forward, backward, refusal));
    firm.then_some(SearchResult::No(PENDING - 1))
}

/// Returns whether every valid order of the other operations explains all failed compare-and-sets. Assumes that only
/// values marked `certain` are ever written.
///
/// This holds if each expected value was never written, was written after the compare-and-set began, or had certainly
/// been overwritten by then.
fn trivially_explained(zones: &[Zone], refusals: &[FailedCas]) -> bool {
    // For each completion position, the latest write invocation among the values that must be visible by then.
    let ends = zones.iter().filter(|zone| zone.certain).map(|zone| (zone.visible_by(), zone.written));
    let mut latest: Vec<(u64, u64)> = ends.collect();
    latest.sort_unstable();
    let mut so_far = 0;
    for (_, written) in &mut latest {
        so_far = so_far.max(*written);
        *written = so_far;
    }
    refusals.iter().all(|refusal| {
        let zone = &zones[refusal.value as usize];
        let arrived = latest.partition_point(|(come_by, _)| *come_by <= refusal.invoked);
        let overwritten = arrived > 0 && latest[arrived - 1].1 >= zone.visible_by();
        !zone.certain || zone.written >= refusal.invoked || overwritten
    })
}

/// Returns whether `steps` is a valid linearization.
///
/// Each value must take effect during its write, be present for its reads, and directly follow any value that it
/// replaces. Each failed compare-and-set must overlap some other value.
fn verify(zones: &[Zone], refusals: &[FailedCas], steps: &[Step]) -> bool {
    let mut stays = vec![None; zones.len()];
    let mut before = NONE;
    for (index, step) in steps.iter().enumerate() {
        let zone = &zones[step.value as usize];
        let gone = steps.get(index + 1).map_or(PENDING, |next| next.at);
        let comes = zone.written <= step.at && step.at < zone.write_end.max(1);
        let is_read = step.at < zone.read_end && zone.read_start <= gone;
        let follows = zone.from == NONE || zone.from == before;
        if !comes || !is_read || !follows || gone < step.at || stays[step.value as usize].is_some() {
            return false;
        }
        stays[step.value as usize] = Some((step.at, gone));
        before = step.value;
    }
    let all = zones.iter().zip(&stays).all(|(zone, stay)| stay.is_some() || !zone.certain);
    all && refusals.iter().all(|refusal| {
        stays[refusal.value as usize]
            .is_none_or(|(arrived, gone)| refusal.invoked <= arrived || gone < refusal.returned)
    })
}

/// Returns whether one failed compare-and-set, taken alone, could have seen another value. For that, the expected value
/// must have been written after the operation began, or overwritten before the operation ended.
fn is_explicable(zones: &[Zone], forward: &[Chain], backward: &[Chain], refusal: &FailedCas) -> bool {
    let mut at = refusal.value;
    let mut came_before = zones[at as usize].write_end;
    while at != NONE {
        let zone = &zones[at as usize];
        came_before = came_before.min(zone.write_end).min(zone.read_end);
        at = zone.next;
    }
    if came_before > refusal.invoked {
        return true;
    }
    let zone = &zones[refusal.value as usize];
    let mut seen = zone.read_start;
    at = refusal.value;
    while at != NONE {
        let zone = &zones[at as usize];
        seen = seen.max(zone.written);
        if at != refusal.value {
            seen = seen.max(zone.read_start);
        }
        at = zone.from;
    }
    if zone.next != NONE {
        return seen.max(zones[zone.next as usize].written) < refusal.returned;
    }
    let follows = |zone: &Zone| zone.written < refusal.returned && zone.written != PENDING;
    let others = forward.iter().chain(backward).any(|chain| {
        let other = &zones[chain.root as usize];
        follows(other) && chain.first_end > seen && !in_chain(zones, chain, refusal.value)
    });
    let spare = |other: &Zone| {
        !other.certain && follows(other) && (other.from == NONE || other.from == refusal.value)
    };
    seen < refusal.returned && (others || zones.iter().any(spare))
}

/// Returns whether a value belongs to this chain.
fn in_chain(zones: &[Zone], chain: &Chain, value: u32) -> bool {
    let mut at = value;
    while zones[at as usize].from != NONE {
        at = zones[at as usize].from;
    }
    at == chain.root
}
