//! Computes the named metrics of one finished run. [`crate::statistics`] summarizes them over many runs.
//!
//! Metrics depend only on the run's record. A metric that does not apply to a run is absent rather than zero.

pub(crate) mod about;
mod anomalies;
mod availability;
pub mod backlog;
mod convergence;
pub mod cost;
pub mod detection;
pub mod direction;
mod edges;
pub mod gossip;
mod handling;
mod jobs;
mod latency;
mod leaders;
pub mod lost;
mod own;
mod parts;
mod recovery;
pub mod spread;
mod staleness;
mod tasks;
#[cfg(test)]
mod tests;
mod traffic;
mod visibility;
pub mod waiting;
mod walk;

use std::ops::Range;

use sim_core::history::Entry;
use sim_core::record::Record;
use sim_core::time::Time;

pub use about::{About, Metrics};
pub use leaders::{elections_won, leaderless, leads};
pub use own::{MetricSet, add, all, is_extended};
pub(crate) use recovery::downtime;
pub use recovery::{resolution, sustained_recovery};

use self::walk::Walk;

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
    let mut metrics = Metrics::new();
    let walk = Walk::over(record, phases);
    let ok = availability::measure(record, phases, &walk, load, &mut metrics);
    latency::measure(record, walk.kinds.clone(), &walk.done, &mut metrics);
    recovery::measure(record, phases, walk.in_flight, &mut metrics);
    traffic::measure(record, ok, &mut metrics);
    leaders::measure(record, &mut metrics);
    edges::measure(record, &mut metrics);
    crate::critical::measure(record, &mut metrics);
    staleness::measure(record, &mut metrics);
    anomalies::measure(record, &mut metrics);
    convergence::measure(record, &mut metrics);
    visibility::measure(record, &mut metrics);
    tasks::measure(record, &mut metrics);
    gossip::measure(record, &mut metrics);
    detection::measure(record, &mut metrics);
    handling::measure(record, &mut metrics);
    cost::measure(record, &mut metrics);
    jobs::measure(record, walk.in_flight, &mut metrics);
    backlog::measure(record, &mut metrics);
    own::measure(record, phases, &mut metrics);
    metrics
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
const DECLARED: [&[About]; 18] = [
    availability::METRICS,
    latency::METRICS,
    recovery::METRICS,
    traffic::METRICS,
    leaders::METRICS,
    edges::METRICS,
    crate::critical::METRICS,
    gossip::METRICS,
    detection::METRICS,
    staleness::METRICS,
    anomalies::METRICS,
    convergence::METRICS,
    visibility::METRICS,
    handling::METRICS,
    tasks::METRICS,
    cost::METRICS,
    jobs::METRICS,
    backlog::METRICS,
];

const COUNT: usize = about::count(&DECLARED);

/// The built-in metrics. [`all`] also includes custom metrics.
pub const METRICS: &[About] = &about::flat::<COUNT>(&DECLARED);

/// The name and description of each built-in metric. `<…>` is a placeholder for a variable part.
#[deprecated = "METRICS also says which way each is better"]
pub const CATALOGUE: &[(&str, &str)] = &about::pairs::<COUNT>(METRICS);

/// Looks up a metric's descriptor by name. An exact match takes priority over a pattern.
#[must_use]
pub fn about(name: &str) -> Option<&'static About> {
    all().find(|metric| metric.name == name).or_else(|| all().find(|metric| metric.fits(name)))
}

/// Returns true if `name` matches a built-in or custom metric.
#[must_use]
pub fn is_known(name: &str) -> bool {
    about(name).is_some()
}

/// Measures that are excluded from the generic `measure_<name>_*` metrics. They feed dedicated metrics, and most of
/// their values are IDs (of a node or an update), not quantities.
pub const IDENTITIES: &[&str] = &[
    "applied",
    backlog::MEASURE,
    Record::COST_KEY,
    Record::GROUPS_KEY,
    "declared_dead",
    "effect",
    "error_ppb",
    "handled",
    "lost_write_ns",
    "settled",
    "suspected",
    "task_done",
    "trusted",
    "unanswered",
    "watches",
];

/// Returns true for a per-client metric. Tables and charts omit these, but JSON output includes them.
#[must_use]
pub fn of_one_client(metric: &str) -> bool {
    let client = metric.strip_prefix("latency_c").or_else(|| metric.strip_prefix("stale_c"));
    let digits = client.and_then(|rest| rest.split_once('_')).map(|(digits, _)| digits);
    digits.is_some_and(|digits| !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()))
}
