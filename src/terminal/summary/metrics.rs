//! The metrics in a run's summary: which of them to show, and whether latencies are steady.

use checks::metric::declaration::Kind;
use checks::metric::{MetricDescriptor, is_per_client, kind, resolution};
use checks::stats::warm_up::{SteadyState, steady_state};
use scenarios::format::schema::CheckSpec;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use sim_core::types::number::{moment, number};

use crate::terminal::{phrases, services, table};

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

/// Formats the table of metrics, and the line that says whether latency reached a steady state.
pub fn metrics(loaded: &ValidScenario, outcome: &Outcome, show_all: bool) -> String {
    let main = MainMetrics::of(loaded);
    let is_shown = |name: &str| show_all || main.rank(name).is_some();
    let resolutions: Vec<&str> = outcome
        .metrics
        .keys()
        .filter_map(|metric| {
            let (name, _) = resolution(metric, |name| outcome.metrics.get(name).copied())?;
            is_shown(metric).then_some(name)
        })
        .collect();
    metric_table(outcome, |name| is_shown(name) || resolutions.contains(&name)) + &steady(outcome)
}

/// The metrics that a summary shows by default: those that the scenario's checks or the "Look for" hint of its header
/// comment name, and those in `WARNINGS` and `HEADLINES`.
pub struct MainMetrics {
    /// The metrics and marks that the checks name.
    checked: Vec<String>,
    look_for: String,
}

impl MainMetrics {
    pub fn of(loaded: &ValidScenario) -> MainMetrics {
        let subject = |check: &CheckSpec| match check {
            CheckSpec::Metric(name, ..)
            | CheckSpec::Count(name, ..)
            | CheckSpec::Reaches(name)
            | CheckSpec::Sometimes(name) => Some(name.clone()),
            _ => None,
        };
        let checked = loaded.scenario.all_checks().filter_map(subject).collect();
        MainMetrics { checked, look_for: loaded.opening().look_for }
    }

    /// Returns the importance of a main metric, 0 for the highest. Returns `None` for other metrics.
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

/// Formats the metrics that `is_told` selects. If it selects fewer than 3, the first 12 metrics are shown too. A footer
/// counts the metrics not shown. Most zeros, per-client metrics and metrics already in the service
/// tables are never shown.
fn metric_table(outcome: &Outcome, is_told: impl Fn(&str) -> bool) -> String {
    const FEW: usize = 3;
    const FIRST: usize = 12;
    if outcome.metrics.is_empty() {
        return String::new();
    }
    let listed = outcome.metrics.iter().filter(|(name, _)| !services::in_tables(name));
    let (zero, other): (Vec<_>, Vec<_>) = listed.partition(|(name, value)| {
        **value == 0.0 && !shows_zero(name, outcome.upper_bounds.contains_key(*name))
    });
    let (clients, overall): (Vec<_>, Vec<_>) = other.into_iter().partition(|(name, _)| is_per_client(name));
    let mut shown: Vec<_> = overall.iter().filter(|(name, _)| is_told(name)).collect();
    if shown.len() < FEW {
        shown = overall
            .iter()
            .enumerate()
            .filter(|(index, (name, _))| *index < FIRST || is_told(name))
            .map(|(_, metric)| metric)
            .collect();
    }
    let lines: Vec<(String, String)> = shown
        .iter()
        .map(|(name, value)| ((*name).clone(), with_bound(**value, outcome.upper_bounds.get(*name))))
        .collect();
    let left = phrases::omitted_note(overall.len() - shown.len(), zero.len(), clients.len());
    format!("\nmetrics\n{}{left}", table::pairs(2, &lines))
}

/// Returns whether a value of 0 is news: it is an availability, or only a lower bound.
pub fn shows_zero(name: &str, is_lower_bound: bool) -> bool {
    is_lower_bound || kind(name) == Some(Kind::Availability)
}

fn with_bound(value: f64, upper_bound: Option<&f64>) -> String {
    match upper_bound {
        None => number(value),
        Some(upper) if upper.is_finite() => format!("{} to {}", number(value), number(*upper)),
        Some(_) => format!("{} or more", number(value)),
    }
}

/// Formats the steady-state mean latency, or a notice that latency was still drifting at the end of the run.
fn steady(outcome: &Outcome) -> String {
    match steady_state(&outcome.record) {
        Some(SteadyState::Steady { from, mean_ms, half_width_ms }) => {
            let (mean, width) = (number(mean_ms), number(half_width_ms));
            format!(
                "\nsteady       from {} on: mean latency {mean} ms ± {width} ms\n",
                moment(from.0, outcome.record.ended.0)
            )
        }
        Some(SteadyState::Drifting) => {
            "\nsteady       no: latencies still change in the second half of the run\n".into()
        }
        None => String::new(),
    }
}
