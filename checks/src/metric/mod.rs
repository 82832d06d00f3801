//! Computes the named metrics of one finished run. [`crate::stats`] summarizes them over many runs.
//!
//! Metrics depend only on the run's record. A metric that does not apply to a run is absent rather than zero.

pub mod availability;
pub mod critical_path;
pub mod custom;
pub mod declaration;
pub mod descriptor;
pub mod direction;
pub mod failure_rate;
pub mod gossip;
mod latency;
pub mod maelstrom;
pub mod messaging;
pub mod on_request;
mod outages;
mod past_faults;
mod phases;
pub mod replicas;
mod scan;
pub mod served;
pub mod services;
pub mod spans;
#[cfg(test)]
mod tests;
mod traffic;
pub mod unfinished;

use std::ops::Range;

use sim_core::records::Record;
use sim_core::{Entry, Time};

pub use availability::leadership::{elections_won, leaderless, leads};
pub use custom::{add, all, is_extended};
pub use descriptor::{MetricDescriptor, Metrics};
pub(crate) use outages::downtime;
pub use outages::resolution;

use declaration::{Kind, Quantity, Scope, Unended, Unit};
use descriptor::{Better, Declared};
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
    availability::recovery::measure(record, phases, in_flight, &mut measured);
    traffic::measure(record, ok, &mut measured.metrics);
    availability::leadership::measure(record, &mut measured);
    let metrics = &mut measured.metrics;
    services::edges::measure(record, metrics);
    services::entry_points::measure(record, in_flight, Outlook::AsSeen, metrics);
    critical_path::measure(record, metrics);
    replicas::staleness::measure(record, metrics);
    replicas::anomalies::measure(record, &mut measured);
    replicas::convergence::measure(record, &mut measured);
    replicas::visibility::measure(record, &mut measured);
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
    gossip::measure(record, &mut measured);
    gossip::detection::measure(record, &mut measured);
    messaging::consumer_lag::measure(record, phases.stop_at, &mut measured);
    messaging::subscriptions::measure(record, phases.stop_at, &mut measured);
    messaging::projection::measure(record, phases.stop_at, &mut measured);
    services::cost::measure(record, &mut measured.metrics);
    messaging::jobs::measure(record, in_flight, &mut measured);
    messaging::backlog::measure(record, &mut measured.metrics);
    maelstrom::measure(record, &mut measured);
    let Measured { metrics, upper_bounds, .. } = &mut measured;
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
const DECLARED: [&[Declared]; 22] = [
    availability::METRICS,
    latency::METRICS,
    served::METRICS,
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

/// The built-in metrics. In a name, `<…>` is a variable part. [`all`] also includes custom metrics.
pub const METRICS: &[MetricDescriptor] = &descriptor::flat::<COUNT>(&DECLARED);

/// Looks up a metric's descriptor by name. An exact match takes priority over a pattern, and a client's pattern over
/// the others.
#[must_use]
pub fn descriptor(name: &str) -> Option<&'static MetricDescriptor> {
    routine(name).or_else(|| on_request::descriptor(name))
}

/// Like [`descriptor`], without the metrics that only a request brings about.
fn routine(name: &str) -> Option<&'static MetricDescriptor> {
    let exact = all().find(|metric| metric.name == name);
    let of_client = || METRICS.iter().find(|metric| metric.matches_client(name));
    exact.or_else(of_client).or_else(|| all().find(|metric| metric.matches(name)))
}

/// Returns the declared name of a metric, such as `failures_<edge>`, and the part of `name` that stands for `<…>`.
#[must_use]
pub fn family(name: &str) -> Option<(&'static str, &str)> {
    let metric = routine(name)?;
    Some((metric.name, metric.variable_part(name)?))
}

/// Returns the kind and the unit of a built-in metric.
#[must_use]
pub fn quantity(name: &str) -> Option<Quantity> {
    descriptor(name)?.quantity
}

/// Returns the kind of a built-in metric.
#[must_use]
pub fn kind(name: &str) -> Option<Kind> {
    quantity(name).map(|quantity| quantity.kind)
}

/// Returns a metric's declared unit. Returns `None` for a custom metric or a model's measure, whose author states the unit
/// in its name.
#[must_use]
pub fn unit(name: &str) -> Option<Unit> {
    quantity(name).map(|quantity| quantity.unit).filter(|unit| *unit != Unit::OfMeasure)
}

/// Returns the share of the nodes that the time `name` leaves out, because the news never reached them. Returns `None`
/// for other metrics.
pub fn unreached_share(name: &str, value_of: &dyn Fn(&str) -> Option<f64>) -> Option<f64> {
    let reach = reach_of(name)?;
    let value = value_of(reach)?;
    Some(if direction::better(reach) == Better::Less { value } else { 1.0 - value })
}

/// Returns the metric that tells how many nodes the time `name` covers, if it covers only those that some news reached.
#[must_use]
pub fn reach_of(name: &str) -> Option<&'static str> {
    match quantity(name)?.unended()? {
        Unended::Unreached(reach) => Some(reach),
        Unended::AtAge | Unended::Impossible => None,
    }
}

/// Returns true for an availability or a latency that takes the clients' operations for a fair sample of the run, up to
/// its end.
#[must_use]
pub fn samples_the_load(name: &str) -> bool {
    quantity(name).is_some_and(|Quantity { kind, scope, .. }| {
        matches!(kind, Kind::Availability | Kind::Latency | Kind::JobTime) && scope != Scope::BeforeFaults
    })
}

/// Returns true if `name` matches a built-in or custom metric.
#[must_use]
pub fn is_known(name: &str) -> bool {
    descriptor(name).is_some()
}

/// Returns true for a metric that is a fraction from 0 to 1.
#[must_use]
pub fn is_share(name: &str) -> bool {
    unit(name) == Some(Unit::Share)
}

/// Returns true for the time that messages take, which leaves out dead letters.
#[must_use]
pub fn is_delivery_time(name: &str) -> bool {
    kind(name) == Some(Kind::DeliveryTime)
}

/// The metrics that count work which a system accepted and then gave up. They may count the same work.
pub const LOST_WORK: [&str; 4] = ["jobs_lost", "dead_letters", "mark_async failed", "mark_async dropped"];

/// Returns true for a latency metric, which leaves out the operations that failed.
#[must_use]
pub fn is_latency(name: &str) -> bool {
    matches!(kind(name), Some(Kind::Latency | Kind::JobTime))
}

/// Measures that are excluded from the generic `measure_<name>_*` metrics. They feed dedicated metrics, and most of
/// their values are IDs (of a node or an update), not quantities.
pub const IDENTITIES: &[&str] = &[
    "applied",
    crate::consistency::workloads::backlog::MEASURE,
    "declared_dead",
    "effect",
    "error_ppb",
    on_request::LAG_PEAKS,
    sim_core::records::series::EXTRA_ATTEMPTS,
    "handled",
    crate::consistency::weak::reported_losses::INCOMPLETE,
    "lost_write_ns",
    messaging::projection::MEASURE,
    "quorum_outgoing_voter",
    "quorum_voter",
    "quorum_voters_needed",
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
    METRICS.iter().any(|declared| declared.matches_client(metric))
}
