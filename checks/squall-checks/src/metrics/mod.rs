//! Metrics: numbers about one finished run, by name. Their summaries over many runs are in [`crate::statistics`].
//!
//! All come from the record alone. A metric that a run says nothing about is absent rather than zero.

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

/// The parts of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Phases {
    /// When everything heals for good.
    pub heal_at: Time,
    /// From when on liveness is judged.
    pub calm_from: Time,
    /// When clients stop asking.
    pub stop_at: Time,
}

/// All metrics of a run.
#[must_use]
pub fn compute(record: &Record, phases: &Phases) -> Metrics {
    compute_for_load(record, phases, Time::ZERO..phases.stop_at)
}

/// All metrics of a run whose clients offer their load during this interval.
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

/// The share of operations that ended ok; `None` if there are none.
pub fn share_ok<'a>(entries: impl Iterator<Item = &'a Entry>) -> Option<f64> {
    let (mut all, mut ok) = (0_u64, 0_u64);
    for entry in entries {
        all += 1;
        ok += u64::from(entry.is_ok());
    }
    share_of(ok, all)
}

/// So many of so many; `None` of none.
fn share_of(some: u64, all: u64) -> Option<f64> {
    (all > 0).then(|| some as f64 / all as f64)
}

/// Each module declares what it measures, and measures it.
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

/// The built-in metrics. [`all`] has those of other crates too.
pub const METRICS: &[About] = &about::flat::<COUNT>(&DECLARED);

/// Every metric's name with a sentence about it. `<…>` stands for a name that varies.
#[deprecated = "METRICS also says which way each is better"]
pub const CATALOGUE: &[(&str, &str)] = &about::pairs::<COUNT>(METRICS);

/// What is known of the metric of this name.
#[must_use]
pub fn about(name: &str) -> Option<&'static About> {
    all().find(|metric| metric.name == name).or_else(|| all().find(|metric| metric.fits(name)))
}

/// Whether a metric can be of this name.
#[must_use]
pub fn is_known(name: &str) -> bool {
    about(name).is_some()
}

/// Measures that metrics of their own are made from, most of them names of something (a node, an update) and no
/// quantities: there is no mean of their values.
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

/// Whether a metric is of one client alone: tables and pictures leave those out, documents have them.
#[must_use]
pub fn of_one_client(metric: &str) -> bool {
    let client = metric.strip_prefix("latency_c").or_else(|| metric.strip_prefix("stale_c"));
    let digits = client.and_then(|rest| rest.split_once('_')).map(|(digits, _)| digits);
    digits.is_some_and(|digits| !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()))
}
