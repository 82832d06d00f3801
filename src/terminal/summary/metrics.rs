//! The metrics in a run's summary: which of them to show, and whether latencies are steady.

use std::collections::BTreeSet;

use checks::metric::declaration::Kind;
use checks::metric::{is_per_client, kind, resolution};
use checks::stats::warm_up::{SteadyState, steady_state};
use scenarios::catalog::main_metrics::MainMetrics;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;
use sim_core::types::number::{moment, number};

use crate::terminal::{phrases, services, table};

/// How many metrics a summary shows.
#[derive(Clone, Copy, PartialEq)]
pub enum Amount {
    /// The six most important, and those that the scenario names.
    Few,
    Main,
    All,
}

/// Formats the table of metrics.
pub fn metrics(loaded: &ValidScenario, outcome: &Outcome, amount: Amount) -> String {
    let main = MainMetrics::of(loaded);
    let listed = outcome.metrics.iter().filter(|(name, value)| **value != 0.0 || shows_zero(name, false));
    let ranks: BTreeSet<usize> = listed.filter_map(|(name, _)| main.rank(name)).collect();
    let last = ranks.iter().nth(5).filter(|_| amount == Amount::Few);
    let is_shown = |name: &str| {
        amount == Amount::All || main.rank(name).is_some_and(|rank| last.is_none_or(|last| rank <= *last))
    };
    let resolutions: Vec<&str> = outcome
        .metrics
        .keys()
        .filter_map(|metric| {
            let (name, _) = resolution(metric, |name| outcome.metrics.get(name).copied())?;
            is_shown(metric).then_some(name)
        })
        .collect();
    metric_table(outcome, &loaded.scenario.metrics, |name| is_shown(name) || resolutions.contains(&name))
}

/// Formats the metrics that `is_told` selects. If it selects fewer than 3, the first 12 metrics are shown too. A footer
/// counts the metrics not shown. Most zeros, per-client metrics and metrics already in the service
/// tables are never shown, unless they are `requested`.
fn metric_table(outcome: &Outcome, requested: &[String], is_told: impl Fn(&str) -> bool) -> String {
    const FEW: usize = 3;
    const FIRST: usize = 12;
    if outcome.metrics.is_empty() {
        return String::new();
    }
    let listed =
        outcome.metrics.iter().filter(|(name, _)| !services::in_tables(name) || requested.contains(name));
    let (zero, other): (Vec<_>, Vec<_>) = listed.partition(|(name, value)| {
        **value == 0.0
            && !requested.contains(name)
            && !shows_zero(name, outcome.upper_bounds.contains_key(*name))
    });
    let (clients, overall): (Vec<_>, Vec<_>) =
        other.into_iter().partition(|(name, _)| is_per_client(name) && !requested.contains(name));
    let mut shown: Vec<_> = overall.iter().filter(|(name, _)| is_told(name)).collect();
    if shown.len() < FEW {
        shown = overall
            .iter()
            .enumerate()
            .filter(|(index, (name, _))| *index < FIRST || is_told(name))
            .map(|(_, metric)| metric)
            .collect();
    }
    let absent = requested.iter().filter(|name| !outcome.metrics.contains_key(*name));
    let lines: Vec<(String, String)> = shown
        .iter()
        .map(|(name, value)| ((*name).clone(), with_bound(**value, outcome.upper_bounds.get(*name))))
        .chain(absent.map(|name| (name.clone(), "unknown: this run does not measure it".into())))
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
pub fn steady(outcome: &Outcome) -> String {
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
