//! Ranks the metrics of a scenario by their importance, for summaries.

use checks::metric::MetricDescriptor;

use crate::format::schema::CheckSpec;
use crate::format::validated::ValidScenario;

/// Metrics that the summary shows by default, the most important first.
const HEADLINES: [&str; 14] = [
    "availability",
    "latency_ms_p99",
    "latency_ms_p50",
    "throughput_per_s",
    "outage_ms_longest",
    "recover_heal_ms",
    "recovery_point_ms",
    "recovery_time_ms",
    "leader_changes",
    "messages_per_operation",
    "operations",
    "server_messages_per_operation",
    "stable_latency_ms_p50",
    "stable_latency_ms_max",
];

/// Metrics of lost or unfinished work, which the summary always shows if nonzero. In a name, a part in angle brackets
/// is a wildcard.
const WARNINGS: [&str; 8] = [
    "lost_writes",
    "jobs_lost",
    "dead_letters",
    "backlog",
    "operations_in_flight",
    "lag_<group>_max",
    "unhandled_<group>",
    "measure_lag_max",
];

/// The metrics that a summary shows by default: those that the scenario's checks or the "Look for" hint of its header
/// comment name, and those in `WARNINGS` and `HEADLINES`.
pub struct MainMetrics {
    /// The metrics and marks that the checks or `metrics` name.
    checked: Vec<String>,
    requested: Vec<String>,
    look_for: String,
}

impl MainMetrics {
    #[must_use]
    pub fn of(loaded: &ValidScenario) -> MainMetrics {
        let subject = |check: &CheckSpec| match check {
            CheckSpec::Metric(name, ..)
            | CheckSpec::Count(name, ..)
            | CheckSpec::Reaches(name)
            | CheckSpec::Sometimes(name) => Some(name.clone()),
            _ => None,
        };
        let checked =
            loaded.scenario.all_checks().filter_map(subject).chain(loaded.scenario.metrics.clone()).collect();
        MainMetrics {
            checked,
            requested: loaded.scenario.metrics.clone(),
            look_for: loaded.opening().look_for,
        }
    }

    /// Returns whether the scenario's `metrics` lists a metric, so that even a 0 is an answer.
    #[must_use]
    pub fn is_requested(&self, name: &str) -> bool {
        self.requested.iter().any(|own| own == name)
    }

    /// Returns the importance of a main metric, 0 for the highest. Returns `None` for other metrics.
    #[must_use]
    pub fn rank(&self, name: &str) -> Option<usize> {
        let is_checked = self.checked.iter().any(|checked| checked == name);
        if is_checked || self.look_for.contains(&format!("`{name}`")) {
            return Some(0);
        }
        // Lost or unfinished work matters more than any headline except availability and tail latency.
        let mut known = HEADLINES[..2].iter().chain(&WARNINGS).chain(&HEADLINES[2..]);
        known.position(|known| MetricDescriptor::neutral(known, "").matches(name)).map(|index| index + 1)
    }
}
