//! Computes the named metrics of one finished run. [`crate::stats`] summarizes them over many runs.
//!
//! Metrics depend only on the run's record. A metric that does not apply to a run is absent rather than zero.

pub(crate) mod availability;
pub(crate) mod critical_path;
pub(crate) mod custom;
pub(crate) mod descriptor;
pub(crate) mod direction;
pub(crate) mod failure_rate;
pub(crate) mod gossip;
mod latency;
pub(crate) mod maelstrom;
pub(crate) mod messaging;
mod phases;
pub(crate) mod replicas;
mod scan;
pub(crate) mod services;
#[cfg(test)]
mod tests;
mod traffic;
pub(crate) mod unfinished;

use std::ops::Range;

use sim_core::__private::Record;
use sim_core::{Entry, Time};

pub use availability::leadership::{elections_won, leaderless, leads};
pub(crate) use availability::recovery::downtime;
pub use availability::recovery::{resolution, sustained_recovery};
pub use custom::{add, all, is_extended};
pub use descriptor::{MetricDescriptor, Metrics};

use scan::HistoryScan;
use unfinished::{Measured, Outlook};

/// The times that divide a run into phases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Phases {
    /// Time at which all faults end permanently.
    pub heal_at: Time,
    /// Start of the quiet period, in which liveness is checked.
    pub calm_from: Time,
    /// Time at which clients stop sending requests.
    pub stop_at: Time,
}

/// Computes all metrics of a run.
#[must_use]
pub fn compute(record: &Record, phases: &Phases) -> Metrics {
    compute_for_load(record, phases, Time::ZERO..phases.stop_at)
}

/// Computes all metrics of a run whose clients generate load during `load`.
#[must_use]
pub fn compute_for_load(record: &Record, phases: &Phases, load: Range<Time>) -> Metrics {
    measure(record, phases, load).metrics
}

/// Like [`compute_for_load`], with the unfinished work and the bounds that follow from it.
#[must_use]
pub fn measure(record: &Record, phases: &Phases, load: Range<Time>) -> Measured {
    let mut measured = Measured::default();
    let mut walk = HistoryScan::over(record, phases);
    let (metrics, in_flight) = (&mut measured.metrics, walk.in_flight);
    let ok = availability::measure(record, phases, &walk, load, metrics);
    latency::measure(record, &walk, metrics);
    availability::recovery::measure(record, phases, in_flight, metrics);
    traffic::measure(record, ok, metrics);
    availability::leadership::measure(record, metrics);
    services::edges::measure(record, metrics);
    services::entry_points::measure(record, in_flight, Outlook::AsSeen, metrics);
    critical_path::measure(record, metrics);
    replicas::staleness::measure(record, metrics);
    replicas::anomalies::measure(record, metrics);
    replicas::convergence::measure(record, metrics);
    replicas::visibility::measure(record, metrics);
    if let Some(unfinished) = walk.unfinished(record) {
        measured.unfinished.push(unfinished);
        walk.assume_done_late();
        availability::upper_bounds(record, phases, in_flight, &mut measured.upper_bounds);
        latency::measure(record, &walk, &mut measured.upper_bounds);
        services::entry_points::measure(record, in_flight, Outlook::DoneLate, &mut measured.upper_bounds);
    }
    drop(walk);
    if !in_flight.is_overload() {
        let doubt = availability::in_flight::drained(record, phases.stop_at);
        let is_silent = measured.unfinished.is_empty();
        measured.unfinished.extend(doubt.or_else(|| in_flight.majority(record).filter(|_| is_silent)));
    }
    messaging::tasks::measure(record, phases.stop_at, &mut measured);
    gossip::measure(record, &mut measured.metrics);
    gossip::detection::measure(record, &mut measured.metrics);
    messaging::consumer_lag::measure(record, phases.stop_at, &mut measured);
    messaging::subscriptions::measure(record, phases.stop_at, &mut measured);
    messaging::projection::measure(record, phases.stop_at, &mut measured);
    services::cost::measure(record, &mut measured.metrics);
    messaging::jobs::measure(record, in_flight, &mut measured);
    let Measured { metrics, upper_bounds, .. } = &mut measured;
    messaging::backlog::measure(record, metrics);
    maelstrom::measure(record, metrics);
    custom::measure(record, phases, metrics);
    upper_bounds.retain(|name, upper| metrics.get(name).is_some_and(|value| value < upper));
    measured
}

/// Returns the share of operations that succeeded, or `None` if there are no operations.
pub fn share_ok<'a>(entries: impl Iterator<Item = &'a Entry>) -> Option<f64> {
    let (mut all, mut ok) = (0_u64, 0_u64);
    for entry in entries {
        all += 1;
        ok += u64::from(entry.is_ok());
    }
    share_of(ok, all)
}

/// Returns `some / all`, or `None` if `all` is zero.
fn share_of(some: u64, all: u64) -> Option<f64> {
    (all > 0).then(|| some as f64 / all as f64)
}

/// The metrics that each module declares and computes.
const DECLARED: [&[MetricDescriptor]; 21] = [
    availability::METRICS,
    latency::METRICS,
    availability::recovery::METRICS,
    traffic::METRICS,
    availability::leadership::METRICS,
    services::edges::METRICS,
    services::entry_points::METRICS,
    critical_path::METRICS,
    gossip::METRICS,
    gossip::detection::METRICS,
    replicas::staleness::METRICS,
    replicas::anomalies::METRICS,
    replicas::convergence::METRICS,
    replicas::visibility::METRICS,
    messaging::consumer_lag::METRICS,
    messaging::tasks::METRICS,
    services::cost::METRICS,
    messaging::jobs::METRICS,
    messaging::backlog::METRICS,
    maelstrom::METRICS,
    failure_rate::METRICS,
];

const COUNT: usize = descriptor::count(&DECLARED);

/// The built-in metrics. [`all`] also includes custom metrics.
pub const METRICS: &[MetricDescriptor] = &descriptor::flat::<COUNT>(&DECLARED);

/// The name and description of each built-in metric. `<…>` is a placeholder for a variable part.
#[deprecated = "METRICS also says which way each is better"]
pub const CATALOGUE: &[(&str, &str)] = &descriptor::pairs::<COUNT>(METRICS);

/// Looks up a metric's descriptor by name. An exact match takes priority over a pattern.
#[must_use]
pub fn descriptor(name: &str) -> Option<&'static MetricDescriptor> {
    all().find(|metric| metric.name == name).or_else(|| all().find(|metric| metric.matches(name)))
}

/// Returns true if `name` matches a built-in or custom metric.
#[must_use]
pub fn is_known(name: &str) -> bool {
    descriptor(name).is_some()
}

/// Returns true for a metric that is a fraction from 0 to 1.
#[must_use]
pub fn is_share(name: &str) -> bool {
    descriptor(name).is_some_and(|metric| metric.is_share)
}

/// Returns true for the time that messages take, which leaves out dead letters.
#[must_use]
pub fn is_delivery_time(name: &str) -> bool {
    ["done_ms_", "task_ms_"].iter().any(|family| name.starts_with(family))
}

/// The metrics that count work which a system accepted and then gave up. They may count the same work.
pub const LOST_WORK: [&str; 4] = ["jobs_lost", "dead_letters", "mark_async failed", "mark_async dropped"];

/// Returns true for a latency metric, which leaves out the operations that failed.
#[must_use]
pub fn is_latency(name: &str) -> bool {
    descriptor(name)
        .is_some_and(|metric| ["latency_", "job_ms_"].iter().any(|family| metric.name.starts_with(family)))
}

/// Measures that are excluded from the generic `measure_<name>_*` metrics. They feed dedicated metrics, and most of
/// their values are IDs (of a node or an update), not quantities.
pub const IDENTITIES: &[&str] = &[
    "applied",
    crate::consistency::workloads::backlog::MEASURE,
    "declared_dead",
    "effect",
    "error_ppb",
    "handled",
    "lost_write_ns",
    messaging::projection::MEASURE,
    "settled",
    "suspected",
    "task_done",
    "trusted",
    "unanswered",
    "watches",
];

/// Returns true for a per-client metric. Tables and charts omit these, but JSON output includes them.
#[must_use]
pub fn is_per_client(metric: &str) -> bool {
    let client = metric.strip_prefix("latency_c").or_else(|| metric.strip_prefix("stale_c"));
    let digits = client.and_then(|rest| rest.split_once('_')).map(|(digits, _)| digits);
    digits.is_some_and(|digits| !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()))
}
