//! Staleness metrics: how often reads were stale and by how many versions, before, during and after faults.
//!
//! They require registers. A read of a repeated value, such as nil after a delete, gets the lowest possible age.

use sim_core::records::Record;
use sim_core::{Call, Entry, Key, SimDuration, Value};

use crate::consistency::weak::staleness::{self, Age};
use crate::intern::Table;
use crate::metric::Metrics;
use crate::metric::declaration::{Kind, Quantity, Scope, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::latency::CLIENTS_MAX;
use crate::metric::phases::fault_phases;

const SHARE: Quantity = Quantity::new(Kind::Consistency, Unit::Share);
const AGE: Quantity = Quantity::new(Kind::Consistency, Unit::Milliseconds(Unended::Impossible));
const CLIENT_SHARE: Quantity = SHARE.within(Scope::Client);
const CLIENT_AGE: Quantity = AGE.within(Scope::Client);

pub(crate) const METRICS: &[Declared] = &[
    SHARE.less("stale_share", "share of reads that missed a write completed before they began"),
    SHARE.less("stale_share_before", "share of stale reads among those invoked before the first fault"),
    SHARE.less(
        "stale_share_during",
        "share of stale reads among those invoked from the first fault until the last fault ended",
    ),
    SHARE.less("stale_share_after", "share of stale reads among those invoked after the last fault"),
    SHARE.neutral(
        "within_<k>_versions",
        "share of reads that returned one of the last k versions, for k from 1 to 3",
    ),
    AGE.less(
        "stale_ms_max",
        "maximum age of a stale read: time since the first write that it missed completed",
    ),
    CLIENT_SHARE
        .less("stale_<client>_share", "share of stale reads by client (c0, c1 …), for up to 16 clients"),
    CLIENT_AGE.less("stale_<client>_ms_max", "maximum age of a stale read by client"),
];

/// A key and the value that a write or compare-and-set stored in it.
type Written<'r> = (Option<Key>, &'r Value);

/// Maximum number of reads that `reads_cas_value` tests. Each test scans the history.
const CAS_READS_MAX: usize = 8;

/// Number of operations that `reads_cas_value` searches first, which is nearly always enough.
const CAS_PREFIX: usize = 256;

/// The staleness of a set of reads.
#[derive(Clone, Copy, Default)]
struct Tally {
    reads: usize,
    /// Number of reads that returned one of the last 1, 2 and 3 versions.
    within: [usize; 3],
    longest: SimDuration,
}

impl Tally {
    fn add(&mut self, age: &Age) {
        self.reads += 1;
        for (missed, within) in (0..).zip(&mut self.within) {
            *within += usize::from(age.versions <= missed);
        }
        self.longest = self.longest.max(age.time);
    }

    fn share_within(&self, versions: usize) -> f64 {
        self.within[versions - 1] as f64 / self.reads as f64
    }

    fn stale_share(&self) -> f64 {
        1.0 - self.share_within(1)
    }
}

pub(crate) fn measure(record: &Record, metrics: &mut Metrics) {
    if is_measurable(&record.history.entries) {
        measure_any(record, metrics);
    }
}

/// Measures a history with compare-and-set too, which takes several times as long.
pub(crate) fn measure_any(record: &Record, metrics: &mut Metrics) {
    let entries = &record.history.entries;
    let Ok(ages) = staleness::measure(&record.history, &Value::Nil) else { return };
    if ages.is_empty() {
        return;
    }
    let clients = Some(record.clients.len()).filter(|count| (2..=CLIENTS_MAX).contains(count)).unwrap_or(0);
    let phases = fault_phases(record);
    let mut all = Tally::default();
    let (mut by_client, mut by_phase) = (vec![all; clients], vec![all; phases.len()]);
    for age in &ages {
        let read = &entries[age.entry];
        all.add(age);
        if clients > 0 {
            by_client[read.process as usize % clients].add(age);
        }
        if let Some(phase) = phases.iter().position(|(_, from, to)| (*from..*to).contains(&read.invoked)) {
            by_phase[phase].add(age);
        }
    }
    metrics.insert("stale_share".into(), all.stale_share());
    for versions in 1..=3 {
        metrics.insert(format!("within_{versions}_versions"), all.share_within(versions));
    }
    metrics.insert("stale_ms_max".into(), all.longest.as_ms_f64());
    for (name, tally) in record.clients.iter().zip(by_client).filter(|(_, tally)| tally.reads > 0) {
        metrics.insert(format!("stale_{name}_share"), tally.stale_share());
        metrics.insert(format!("stale_{name}_ms_max"), tally.longest.as_ms_f64());
    }
    for ((name, ..), tally) in phases.iter().zip(by_phase).filter(|(_, tally)| tally.reads > 0) {
        metrics.insert(format!("stale_share_{name}"), tally.stale_share());
    }
}

/// Returns whether a history is one of registers, with writes and with reads whose age can be measured.
fn is_measurable(entries: &[Entry]) -> bool {
    let (mut has_read, mut has_write, mut has_cas) = (false, false, false);
    let (prefix, rest) = entries.split_at(entries.len().min(CAS_PREFIX));
    for (part, searched) in [(prefix, prefix), (rest, entries)] {
        for entry in part {
            match entry.operation.call {
                Call::Read => has_read = true,
                Call::Write(_) => has_write = true,
                Call::Cas { .. } => has_cas = true,
                Call::Delete => {}
                _ => return false,
            }
        }
        if has_cas && !part.is_empty() && reads_cas_value(searched, entries) {
            return false;
        }
    }
    has_write && (has_read || has_cas)
}

/// Returns true if a read in `searched` saw a value that a compare-and-set there stored, and no write in `entries`.
/// Staleness is then measured only on request.
fn reads_cas_value<'r>(searched: &'r [Entry], entries: &[Entry]) -> bool {
    let mut cas_values: Table<Written<'r>, ()> = Table::default();
    for entry in searched {
        if let Call::Cas { to, .. } = &entry.operation.call {
            cas_values.insert((entry.operation.key, to), ());
        }
    }
    let exchanged = |entry: &'r Entry| match (&entry.operation.call, entry.value()) {
        (Call::Read, Some(value)) if *value != Value::Nil => {
            Some((entry.operation.key, value)).filter(|seen| cas_values.contains_key(seen))
        }
        _ => None,
    };
    let was_written = |(key, value): Written<'_>| {
        let writes = |call: &Call| matches!(call, Call::Write(written) if written == value);
        entries.iter().any(|entry| entry.operation.key == key && writes(&entry.operation.call))
    };
    searched.iter().filter_map(exchanged).take(CAS_READS_MAX).any(|seen| !was_written(seen))
}
