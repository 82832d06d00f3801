//! Outage and recovery metrics. Recovery time is measured from the start of each fault and from the end of the last
//! fault.

use sim_core::records::Record;
use sim_core::{Entry, SimDuration, Time};

use crate::metric::Phases;
use crate::metric::availability::downtime::{Downtime, Timeline};
use crate::metric::availability::in_flight::{InFlight, is_open};
use crate::metric::availability::leadership::has_elections;
use crate::metric::availability::sustained::{self, Recovery};
use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::latency::CLIENTS_MAX;
use crate::metric::spans::Spans;
use crate::metric::unfinished::Measured;

const RESOLUTION: Quantity = Quantity::new(Kind::Recovery, Unit::Milliseconds(Unended::Impossible));
const RECOVERY: Quantity = Quantity::new(Kind::Recovery, Unit::Milliseconds(Unended::AtAge));

pub(crate) const METRICS: &[Declared] = &[
    RECOVERY.less(
        "outage_ms_longest",
        "longest time from a request that failed or waited until any operation succeeded, start-up excluded",
    ),
    RESOLUTION.neutral(
        "outage_resolution_ms",
        "largest possible error of `outage_ms_longest` at the run's request rate",
    ),
    RECOVERY.less(
        "outage_client_ms_longest",
        "longest outage of one client's reads, or of its updates, for up to 16 clients",
    ),
    RESOLUTION.neutral("outage_client_resolution_ms", "largest possible error of `outage_client_ms_longest`"),
    RECOVERY.less("recovery_time_ms", "longest write outage, in systems with leader failover"),
    RESOLUTION.neutral("recovery_time_resolution_ms", "largest possible error of `recovery_time_ms`"),
    RECOVERY.less(
        "recover_injection_ms_mean",
        "mean time from the start of a fault to the first success of an operation invoked since",
    ),
    RECOVERY.less(
        "recover_injection_ms_max",
        "longest time from the start of a fault to the first success of an operation invoked since",
    ),
    RECOVERY.less(
        "recover_heal_ms",
        "time from the end of the last fault to the first success of an operation invoked since",
    ),
    RECOVERY.less(
        "recover_sustained_ms",
        "time from the end of the last fault until at least 90% of operations succeed in every 250 ms window",
    ),
];

/// A function that measures one kind of outage. It returns `None` if the run has no relevant operations.
type MeasureOutage = fn(&Record, &Timeline<'_>) -> Option<Downtime>;

/// For each outage metric: its name, the name of its resolution (error bound) metric, and the function that measures
/// it.
pub(crate) const OUTAGES: [(&str, &str, MeasureOutage); 3] = [
    ("outage_ms_longest", "outage_resolution_ms", |_, timeline| timeline.overall_downtime()),
    ("outage_client_ms_longest", "outage_client_resolution_ms", |record, timeline| {
        (record.clients.len() <= CLIENTS_MAX).then(|| timeline.client_downtime())?
    }),
    ("recovery_time_ms", "recovery_time_resolution_ms", |record, timeline| {
        let found = has_elections(record).then(|| timeline.write_downtime())??;
        // Without a success, a length of 0 shows nothing.
        (found.length > SimDuration::ZERO || record.history.entries.iter().any(Entry::is_ok)).then_some(found)
    }),
];

pub(crate) fn measure(record: &Record, phases: &Phases, in_flight: InFlight, measured: &mut Measured) {
    let timeline = Timeline::new(record, phases.stop_at, in_flight);
    for (name, resolution, measure) in OUTAGES {
        if let Some(downtime) = measure(record, &timeline) {
            measured.put(name, downtime.length.as_ms_f64(), !downtime.is_unended);
            measured.put(resolution, downtime.resolution().as_ms_f64(), true);
        }
    }
    if record.effective_faults().next().is_none() {
        return;
    }
    let entries = &record.history.entries;
    let firsts = first_success_since(entries);
    let last_failure = entries.iter().rfind(|entry| !entry.is_ok() && !in_flight.contains(entry));
    // Returns the time for which clients are known to have gone unserved since `at`.
    let age = |at: Time| {
        let last = last_failure.filter(|last| last.invoked >= at)?;
        Some(if is_open(last) { record.ended } else { last.invoked }.since(at))
    };
    let add = |spans: &mut Spans, at: Time| match recovery(entries, &firsts, in_flight, at) {
        Some(span) => spans.ended.push(span),
        None => spans.open.extend(age(at)),
    };
    let (mut from_injection, mut from_heal) = (Spans::default(), Spans::default());
    record.effective_faults().for_each(|fault| add(&mut from_injection, fault.at));
    from_injection.put_mean("recover_injection_ms_mean", measured);
    from_injection.put_max("recover_injection_ms_max", measured);
    let healed = last_heal(record, phases);
    add(&mut from_heal, healed);
    from_heal.put_max("recover_heal_ms", measured);
    let (span, has_ended) = match sustained::after(record, healed, in_flight) {
        Recovery::After { took, .. } => (Some(took), true),
        Recovery::Unclear { earliest, .. } => (Some(earliest), false),
        Recovery::Never | Recovery::Unseen => (age(healed), false),
    };
    if let Some(span) = span {
        measured.put("recover_sustained_ms", span.as_ms_f64(), has_ended);
    }
}

/// Returns the time at which the last fault ended.
pub(crate) fn last_heal(record: &Record, phases: &Phases) -> Time {
    let ends = record.effective_faults().map(|fault| fault.until.unwrap_or(phases.heal_at).max(fault.at));
    ends.max().unwrap_or(phases.heal_at).min(phases.heal_at)
}

/// Returns, for each operation, the earliest successful completion among that operation and all later ones.
fn first_success_since(entries: &[Entry]) -> Vec<Time> {
    let mut first = Time::NEVER;
    let mut times = vec![first; entries.len()];
    for (time, entry) in times.iter_mut().zip(entries).rev() {
        if entry.is_ok() {
            first = first.min(entry.completed);
        }
        *time = first;
    }
    times
}

/// Returns the time from `at` to the first success of an operation invoked at or after `at`.
///
/// Clients may be idle before the first such invocation. That idle time is subtracted if no operation failed and it
/// makes up more than half of the total.
fn recovery(entries: &[Entry], firsts: &[Time], in_flight: InFlight, at: Time) -> Option<SimDuration> {
    let next = entries.partition_point(|entry| entry.invoked < at);
    let success = firsts.get(next).copied().filter(|first| *first != Time::NEVER)?;
    let mut sampled = entries[next.saturating_sub(1)..].iter().take_while(|entry| entry.invoked < success);
    let busy_until = entries[..next].last().map_or(at, |before| before.completed.max(at));
    let (idle, whole) = (entries[next].invoked.since(busy_until), success.since(at));
    let is_noticed =
        idle.0 <= whole.0 / 2 || sampled.any(|entry| !entry.is_ok() && !in_flight.contains(entry));
    Some(if is_noticed { whole } else { SimDuration(whole.0 - idle.0) })
}
