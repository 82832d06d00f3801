//! Staleness metrics: how often reads were stale and by how many versions, before, during and after faults.
//!
//! They require registers with unique written values. Other histories do not reveal the age of a read.

use sim_core::{Call, Entry, Key, Record, Value};

use crate::consistency::intern::Table;
use crate::consistency::weak::staleness::{self, Age};
use crate::metric::latency::CLIENTS_MAX;
use crate::metric::phases::fault_phases;
use crate::metric::{MetricDescriptor, Metrics};

pub(crate) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::less("stale_share", "share of reads that missed a write completed before they began"),
    MetricDescriptor::less(
        "stale_share_before",
        "share of stale reads among those invoked before the first fault",
    ),
    MetricDescriptor::less(
        "stale_share_during",
        "share of stale reads among those invoked from the first fault until the last fault ended",
    ),
    MetricDescriptor::less(
        "stale_share_after",
        "share of stale reads among those invoked after the last fault",
    ),
    MetricDescriptor::neutral(
        "within_<k>_versions",
        "share of reads that returned one of the last k versions, for k from 1 to 3",
    ),
    MetricDescriptor::less(
        "stale_ms_max",
        "maximum age of a stale read: time since the first write that it missed completed",
    ),
    MetricDescriptor::less(
        "stale_<client>_share",
        "share of stale reads by client (c0, c1 …), for up to 16 clients",
    ),
    MetricDescriptor::less("stale_<client>_ms_max", "maximum age of a stale read by client"),
];

/// A key and the value that a write or compare-and-set stored in it.
type Written<'r> = (Option<Key>, &'r Value);

/// Returns true if a read saw a value that only a compare-and-set stored, in which case staleness cannot be measured.
/// This test is much cheaper than the full analysis, which would find the same.
fn reads_cas_value<'r>(
    entries: &'r [Entry],
    wrote: &[Written<'r>],
    cas_values: &Table<Written<'r>, ()>,
) -> bool {
    let exchanged = |entry: &'r Entry| match (&entry.operation.call, entry.value()) {
        (Call::Read, Some(value)) if *value != Value::Nil => {
            Some((entry.operation.key, value)).filter(|seen| cas_values.contains_key(seen))
        }
        _ => None,
    };
    !cas_values.is_empty()
        && entries.iter().filter_map(exchanged).take(CAS_READS_MAX).any(|seen| !wrote.contains(&seen))
}

/// Maximum number of reads that `reads_cas_value` tests. Each test scans all writes.
const CAS_READS_MAX: usize = 8;

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    let entries = &record.history.entries;
    let (mut wrote, mut cas_values) = (Vec::new(), Table::default());
    for entry in entries {
        match &entry.operation.call {
            Call::Read | Call::Delete => {}
            Call::Write(value) => wrote.push((entry.operation.key, value)),
            Call::Cas { to, .. } => drop(cas_values.insert((entry.operation.key, to), ())),
            // Not a register history.
            _ => return,
        }
    }
    if wrote.is_empty() || reads_cas_value(entries, &wrote, &cas_values) {
        return;
    }
    let Ok(ages) = staleness::measure(&record.history, &Value::Nil) else { return };
    let share = |ages: &[&Age], within: u64| {
        let near = ages.iter().filter(|age| age.versions < within).count();
        near as f64 / ages.len() as f64
    };
    let all: Vec<&Age> = ages.iter().collect();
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
        let is_from_client = |age: &&Age| entries[age.entry].process as usize % clients == client;
        let client_ages: Vec<&Age> = ages.iter().filter(is_from_client).collect();
        if let Some(longest) = client_ages.iter().map(|age| age.time).max() {
            metrics.insert(format!("stale_{name}_share"), 1.0 - share(&client_ages, 1));
            metrics.insert(format!("stale_{name}_ms_max"), longest.as_ms_f64());
        }
    }
    for (name, from, to) in fault_phases(record) {
        let within = |age: &&Age| (from..to).contains(&entries[age.entry].invoked);
        let ages: Vec<&Age> = ages.iter().filter(within).collect();
        if !ages.is_empty() {
            metrics.insert(format!("stale_share_{name}"), 1.0 - share(&ages, 1));
        }
    }
}
