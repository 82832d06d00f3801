//! Linearizability of registers with unique values by the zone algorithm, in O(n log n) (Gibbons & Korach, "Testing
//! shared memories", 1997, §4).
//!
//! A value's zone runs from the first completion to the last invocation among its write and reads. The zone is forward
//! if that completion comes first, and backward otherwise. The register holds the value throughout a forward zone, so
//! forward zones must not overlap. The operations of a backward zone can all take effect at one instant in the zone, so
//! a backward zone must not lie inside a forward one.
//!
//! A successful compare-and-set makes its new value directly follow the old one. Values thus form chains that each
//! start with a write, and a chain has a single zone. The order within a chain is fixed and must agree with real time.
//! A pending operation is taken to have happened if its value was read.
//!
//! [`super::failed_cas`] handles failed compare-and-sets. Histories with appends or repeated values use the general
//! search.

use sim_core::{Call, Value};

use super::chain::{Chain, FailedCas, NONE, Zone};
use super::failed_cas::check_failed_cas;
use crate::consistency::linearizability::spec::{Op, PENDING, SearchResult};
use crate::consistency::linearizability::values::ValueInterner;

/// Decides linearizability of a register. Returns `None` unless all written values are unique and all operations are
/// reads, writes or compare-and-sets.
pub(super) fn solve<'a>(
    deeds: &[Op<'a>],
    initial: &'a Value,
    values: &mut ValueInterner<'a>,
) -> Option<SearchResult> {
    let (mut zones, failed_cas) = collect(deeds, initial, values)?;
    if let Some(zone) =
        zones.iter().find(|zone| zone.read_end < zone.written || zone.certain && zone.written == PENDING)
    {
        return Some(SearchResult::No(zone.read_end - 1));
    }
    let Some(mut chains) = link(&mut zones).then(|| chains(&zones)).flatten() else {
        return Some(SearchResult::No(PENDING - 1));
    };
    // Put forward chains first, in time order, followed by backward chains.
    chains.sort_unstable_by_key(|chain| {
        if chain.is_forward() { (false, chain.first_end) } else { (true, u64::from(chain.root)) }
    });
    let (forward, backward) = chains.split_at(chains.partition_point(Chain::is_forward));
    if overlap(forward, backward) {
        return Some(SearchResult::No(PENDING - 1));
    }
    if failed_cas.is_empty() {
        Some(SearchResult::Yes)
    } else {
        check_failed_cas(&zones, forward, backward, failed_cas)
    }
}

/// Builds the zone of each value and lists the failed compare-and-sets. Returns `None` if the algorithm does not apply.
fn collect<'a>(
    deeds: &[Op<'a>],
    initial: &'a Value,
    values: &mut ValueInterner<'a>,
) -> Option<(Vec<Zone>, Vec<FailedCas>)> {
    values.begin();
    let fresh = Zone {
        written: PENDING,
        write_end: PENDING,
        read_end: PENDING,
        read_start: 0,
        from: NONE,
        next: NONE,
        certain: false,
    };
    let mut zones = Vec::with_capacity(deeds.len() + 1);
    let mut failed_cas = Vec::new();
    let mut number = |zones: &mut Vec<Zone>, value: &'a Value| {
        let number = values.intern(value);
        if number as usize == zones.len() {
            zones.push(fresh);
        }
        number
    };
    number(&mut zones, initial);
    zones[0] = Zone { written: 0, write_end: 0, certain: true, ..fresh };
    for op in deeds {
        let (invoked, returned) = (op.invoked.saturating_add(1), op.returned.saturating_add(1));
        let (value, from) = match (op.call, op.value()) {
            (Call::Cas { from, .. }, Some(Value::Bool(false))) => {
                let value = number(&mut zones, from);
                failed_cas.push(FailedCas { value, invoked, returned });
                continue;
            }
            (Call::Cas { from, to }, None) if from == to || op.is_required() => {
                if op.is_required() {
                    return None;
                }
                continue;
            }
            (Call::Read, Some(value)) => (value, None),
            // A compare-and-set from a value to itself is just a read.
            (Call::Cas { from, to }, _) if from == to => (from, None),
            (Call::Cas { from, to }, _) => (to, Some(number(&mut zones, from))),
            (Call::Write(value), _) => (value, Some(NONE)),
            _ => return None,
        };
        let value = number(&mut zones, value);
        let zone = &mut zones[value as usize];
        match from {
            None => {
                zone.certain = true;
                zone.read_end = zone.read_end.min(returned);
                zone.read_start = zone.read_start.max(invoked);
            }
            Some(_) if zone.written != PENDING => return None,
            Some(from) => {
                zone.written = invoked;
                zone.write_end = returned;
                zone.from = from;
                zone.certain |= op.is_required();
            }
        }
    }
    Some((zones, failed_cas))
}

/// Links each value that the register must have held to the value that it replaced, and marks the replaced value as
/// `certain` too. Returns `false` if a value was replaced twice.
fn link(zones: &mut [Zone]) -> bool {
    for index in 0..zones.len() {
        let mut at = index;
        while zones[at].certain && zones[at].from != NONE {
            let from = zones[at].from as usize;
            if zones[from].next != NONE && zones[from].next != at as u32 {
                return false;
            }
            zones[from].next = at as u32;
            if zones[from].certain {
                break;
            }
            zones[from].certain = true;
            at = from;
        }
    }
    true
}

/// Builds the chains of values that must have been present. Returns `None` if a chain is cyclic, has no initial write,
/// or contradicts real time.
fn chains(zones: &[Zone]) -> Option<Vec<Chain>> {
    let mut chains = Vec::with_capacity(zones.len());
    let mut linked = 0;
    for (root, zone) in zones.iter().enumerate() {
        if !zone.certain || zone.from != NONE {
            continue;
        }
        let mut chain = Chain { root: root as u32, first_end: PENDING, last_start: 0 };
        let mut at = root as u32;
        while at != NONE {
            let zone = &zones[at as usize];
            if zone.written == PENDING || zone.write_end < chain.last_start {
                return None;
            }
            chain.last_start = chain.last_start.max(zone.written);
            if zone.read_end < chain.last_start {
                return None;
            }
            chain.last_start = chain.last_start.max(zone.read_start);
            chain.first_end = chain.first_end.min(zone.write_end).min(zone.read_end);
            linked += 1;
            at = zone.next;
        }
        chains.push(chain);
    }
    (linked == zones.iter().filter(|zone| zone.certain).count()).then_some(chains)
}

/// Returns whether two forward zones overlap, or a backward zone lies inside a forward zone. `forward` must be sorted
/// by time.
fn overlap(forward: &[Chain], backward: &[Chain]) -> bool {
    if forward.windows(2).any(|pair| pair[1].first_end < pair[0].last_start) {
        return true;
    }
    backward.iter().any(|chain| {
        let index = forward.partition_point(|other| other.first_end < chain.last_start);
        index > 0 && forward[index - 1].last_start > chain.first_end
    })
}
