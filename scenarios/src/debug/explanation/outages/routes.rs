//! Counts how often each value takes each hop, so that one value's way can be compared with that of the others.

use sim_core::__private::FxIndexMap;

use super::log::{Cargo, Log, TallyKey, median};

/// Number of a hop's first values that show how often it normally sends a value.
const FIRST_VALUES: usize = 21;

/// The sends of one value, or of the records from one position, on one hop.
#[derive(Clone, Copy)]
pub(super) struct Sends {
    pub(super) first: usize,
    pub(super) last: usize,
    pub(super) count: u64,
}

/// The messages of one kind from one group of nodes to another.
pub(super) struct Hop {
    pub(super) key: TallyKey<'static>,
    /// Whether its messages carry ranges of a log, not values.
    pub(super) has_ranges: bool,
    pub(super) sends: FxIndexMap<u64, Sends>,
}

impl Hop {
    /// Returns the number of messages in which the hop normally sends a value.
    pub(super) fn usual_count(&self) -> u64 {
        median(self.sends.values().take(FIRST_VALUES).map(|sends| sends.count).collect())
    }

    /// Returns the first send.
    pub(super) fn first(&self) -> usize {
        self.sends[0].first
    }
}

/// Returns the hops of all messages that carry something, in the order of their first use.
pub(super) fn hops(log: &Log<'_>) -> Vec<Hop> {
    let mut hops: Vec<Hop> = Vec::new();
    for &(send, cargo) in log.cargo.iter().filter(|(send, _)| log[*send].who != log[*send].peer) {
        let (item, has_ranges) = match cargo {
            Cargo::Value(value) => (value as u64, false),
            Cargo::Passed(index, from, until) if until > from => (u64::from(index) << 44 ^ from, true),
            _ => continue,
        };
        let key = log.hop(send);
        let index =
            hops.iter().position(|hop| hop.key == key && hop.has_ranges == has_ranges).unwrap_or(hops.len());
        if index == hops.len() {
            hops.push(Hop { key, has_ranges, sends: FxIndexMap::default() });
        }
        let sends = hops[index].sends.entry(item).or_insert(Sends { first: send, last: send, count: 0 });
        (sends.last, sends.count) = (send, sends.count + 1);
    }
    hops
}
