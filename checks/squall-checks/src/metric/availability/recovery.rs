//! Outage and recovery metrics. Recovery time is measured from the start of each fault and from the end of the last
//! fault.

use sim_core::__private::Record;
use sim_core::{Entry, SimDuration, Time};

use crate::metric::availability::downtime::{Downtime, Timeline};
use crate::metric::availability::in_flight::InFlight;
use crate::metric::availability::sustained::{self, Recovery};
use crate::metric::latency::CLIENTS_MAX;
use crate::metric::{MetricDescriptor, Metrics, Phases, elections_won};

pub(crate) const METRICS: &[MetricDescriptor] = &[
    MetricDescriptor::less(
        "outage_ms_longest",
        "longest time from a request that failed or waited until any operation succeeded, start-up excluded",
    ),
    MetricDescriptor::neutral(
        "outage_resolution_ms",
        "largest possible error of `outage_ms_longest` at the run's request rate",
    ),
    MetricDescriptor::less(
        "outage_client_ms_longest",
        "longest outage of one client's reads, or of its updates, for up to 16 clients",
    ),
    MetricDescriptor::neutral(
        "outage_client_resolution_ms",
        "largest possible error of `outage_client_ms_longest`",
    ),
    MetricDescriptor::less("recovery_time_ms", "longest write outage, in systems with leader failover"),
    MetricDescriptor::neutral("recovery_time_resolution_ms", "largest possible error of `recovery_time_ms`"),
    MetricDescriptor::less(
        "recover_injection_ms_mean",
        "mean time from the start of a fault to the first success of an operation invoked since",
    ),
    MetricDescriptor::less(
        "recover_injection_ms_max",
        "longest time from the start of a fault to the first success of an operation invoked since",
    ),
    MetricDescriptor::less(
        "recover_heal_ms",
        "time from the end of the last fault to the first success of an operation invoked since",
    ),
    MetricDescriptor::less(
        "recover_sustained_ms",
        "time from the end of the last fault until at least 90% of operations succeed in every 250 ms window",
    ),
];

/// A function that measures one kind of outage. It returns `None` if the run has no relevant operations.
type MeasureOutage = fn(&Record, &Timeline<'_>) -> Option<Downtime>;

/// For each outage metric: its name, the name of its resolution (error bound) metric, and the function that measures
/// it.
const OUTAGES: [(&str, &str, MeasureOutage); 3] = [
    ("outage_ms_longest", "outage_resolution_ms", |_, timeline| timeline.overall_downtime()),
    ("outage_client_ms_longest", "outage_client_resolution_ms", |record, timeline| {
        (record.clients.len() <= CLIENTS_MAX).then(|| timeline.client_downtime())?
    }),
    ("recovery_time_ms", "recovery_time_resolution_ms", |record, timeline| {
        (elections_won(record) > 0).then(|| timeline.write_downtime())?
    }),
];

/// Resolutions below this many milliseconds are not reported to the user.
const NOTABLE_RESOLUTION_MS: f64 = 100.0;

/// Returns the name and value of an outage metric's resolution (error bound), if requests were so sparse that the error
/// matters.
#[must_use]
pub fn resolution(metric: &str, value_of: impl Fn(&str) -> Option<f64>) -> Option<(&'static str, f64)> {
    let (_, name, _) = OUTAGES.iter().find(|(outage, ..)| *outage == metric)?;
    value_of(name).filter(|ms| *ms >= NOTABLE_RESOLUTION_MS).map(|ms| (*name, ms))
}

/// Returns the outage that `metric` measures, or `None` if it is not an outage metric.
pub(crate) fn downtime(record: &Record, phases: &Phases, metric: &str) -> Option<Downtime> {
    let (.., measure) = OUTAGES.iter().find(|(outage, ..)| *outage == metric)?;
    measure(record, &Timeline::new(record, phases.stop_at, InFlight::of(record)))
}

pub(crate) fn measure(record: &Record, phases: &Phases, in_flight: InFlight, metrics: &mut Metrics) {
    let mut put = |name: &str, span: SimDuration| _ = metrics.insert(name.into(), span.as_ms_f64());
    let timeline = Timeline::new(record, phases.stop_at, in_flight);
    for (name, resolution, measure) in OUTAGES {
        if let Some(downtime) = measure(record, &timeline) {
            put(name, downtime.length);
            put(resolution, downtime.resolution());
        }
    }
    if record.effective_faults().next().is_none() {
        return;
    }
    let entries = &record.history.entries;
    let firsts = first_success_since(entries);
    let recovery = |at: Time| recovery(entries, &firsts, in_flight, at);
    let from_injection: Vec<SimDuration> =
        record.effective_faults().filter_map(|fault| recovery(fault.at)).collect();
    if let Some(max) = from_injection.iter().max() {
        let sum: u128 = from_injection.iter().map(|span| u128::from(span.0)).sum();
        put("recover_injection_ms_mean", SimDuration((sum / from_injection.len() as u128) as u64));
        put("recover_injection_ms_max", *max);
    }
    if let Some(span) = recovery(last_heal(record, phases)) {
        put("recover_heal_ms", span);
    }
    if let Some(span) = sustained(record, phases, in_flight) {
        put("recover_sustained_ms", span);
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

/// Returns the time from the end of the last fault until recovery is sustained: at least 90% of operations succeed in
/// every later 250 ms window, apart from background errors. Returns `None` if that never happens or there were no operations.
#[must_use]
pub fn sustained_recovery(record: &Record, phases: &Phases) -> Option<SimDuration> {
    sustained(record, phases, InFlight::of(record))
}

fn sustained(record: &Record, phases: &Phases, in_flight: InFlight) -> Option<SimDuration> {
    match sustained::after(record, last_heal(record, phases), in_flight) {
        Recovery::After { took, .. } => Some(took),
        Recovery::Unclear { latest, .. } => latest,
        Recovery::Never | Recovery::Unseen => None,
    }
}
