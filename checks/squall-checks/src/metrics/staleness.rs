//! Staleness metrics: how often reads were stale and by how many versions, before, during and after faults.
//!
//! They require registers with unique written values. Other histories do not reveal the age of a read.

use sim_core::history::Entry;
use sim_core::lists::CollectVec as _;
use sim_core::record::Record;
use sim_core::value::{Call, Key, Value};

use super::About;
use crate::intern::Table;
use crate::metrics::Metrics;
use crate::metrics::latency::CLIENTS_MAX;
use crate::metrics::parts::parts;
use crate::weak::staleness::{self, Age};

pub(super) const METRICS: &[About] = &[
    About::less("stale_share", "share of reads that missed a write completed before they began"),
    About::less("stale_share_before", "share of stale reads among those invoked before the first fault"),
    About::less(
        "stale_share_during",
        "share of stale reads among those invoked from the first fault until the last fault ended",
    ),
    About::less("stale_share_after", "share of stale reads among those invoked after the last fault"),
    About::open(
        "within_<k>_versions",
        "share of reads that returned one of the last k versions, for k from 1 to 3",
    ),
    About::less(
        "stale_ms_max",
        "maximum age of a stale read: time since the first write that it missed completed",
    ),
    About::less("stale_<client>_share", "share of stale reads by client (c0, c1 …), for up to 16 clients"),
    About::less("stale_<client>_ms_max", "maximum age of a stale read by client"),
];

/// A key and the value that a write or compare-and-set stored in it.
type Written<'r> = (Option<Key>, &'r Value);

/// Returns true if a read saw a value that only a compare-and-set stored. Staleness cannot be measured then, and this
/// test is much cheaper than finding out in the full analysis.
fn sees_an_exchange<'r>(
    entries: &'r [Entry],
    wrote: &[Written<'r>],
    brought: &Table<Written<'r>, ()>,
) -> bool {
    let exchanged = |entry: &'r Entry| match (&entry.operation.call, entry.value()) {
        (Call::Read, Some(value)) if *value != Value::Nil => {
            Some((entry.operation.key, value)).filter(|seen| brought.contains_key(seen))
        }
        _ => None,
    };
    !brought.is_empty() && entries.iter().filter_map(exchanged).take(MANY).any(|seen| !wrote.contains(&seen))
}

/// Maximum number of reads that `sees_an_exchange` tests. Each test scans all writes.
const MANY: usize = 8;

pub(super) fn measure(record: &Record, metrics: &mut Metrics) {
    let entries = &record.history.entries;
    let (mut wrote, mut brought) = (Vec::new(), Table::default());
    for entry in entries {
        match &entry.operation.call {
            Call::Read | Call::Delete => {}
            Call::Write(value) => wrote.push((entry.operation.key, value)),
            Call::Cas { to, .. } => drop(brought.insert((entry.operation.key, to), ())),
            // Not a register history.
            _ => return,
        }
    }
    if wrote.is_empty() || sees_an_exchange(entries, &wrote, &brought) {
        return;
    }
    let Ok(ages) = staleness::measure(&record.history, &Value::Nil) else { return };
    let share = |ages: &[&Age], within: u64| {
        let near = ages.iter().filter(|age| age.versions < within).count();
        near as f64 / ages.len() as f64
    };
    let all: Vec<&Age> = ages.iter().collect_vec();
    if all.is_empty() {
        return;
    }
    metrics.insert("stale_share".into(), 1.0 - share(&all, 1));
    for within in 1..=3 {
        metrics.insert(format!("within_{within}_versions"), share(&all, within));
    }
    let longest = ages.iter().map(|age| age.time).max().unwrap_or_default();
    metrics.insert("stale_ms_max".into(), longest.as_ms_f64());
    let clients = record.clients.len();
    for (client, name) in record.clients.iter().enumerate().filter(|_| (2..=CLIENTS_MAX).contains(&clients)) {
        let is_own = |age: &&Age| entries[age.entry].process as usize % clients == client;
        let own: Vec<&Age> = ages.iter().filter(is_own).collect_vec();
        if let Some(longest) = own.iter().map(|age| age.time).max() {
            metrics.insert(format!("stale_{name}_share"), 1.0 - share(&own, 1));
            metrics.insert(format!("stale_{name}_ms_max"), longest.as_ms_f64());
        }
    }
    for (name, from, to) in parts(record) {
        let within = |age: &&Age| (from..to).contains(&entries[age.entry].invoked);
        let ages: Vec<&Age> = ages.iter().filter(within).collect_vec();
        if !ages.is_empty() {
            metrics.insert(format!("stale_share_{name}"), 1.0 - share(&ages, 1));
        }
    }
}
