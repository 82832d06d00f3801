//! Selects the metrics that matter most, for a comparison in which the user has selected none.

use checks::metric::declaration::Kind;
use checks::metric::descriptor::Better;
use checks::metric::{is_per_client, kind};
use scenarios::catalog::main_metrics::MainMetrics;

use crate::compare::{Comparison, MetricComparison, Plan};

pub type Named<'a> = (&'a str, &'a MetricComparison);

/// Splits the metrics into those that differ between the candidates, and the others.
pub fn partition(result: &Comparison) -> (Vec<Named<'_>>, Vec<Named<'_>>) {
    let all = result.metrics.iter().map(|(name, metric)| (name.as_str(), metric));
    all.partition(|(_, metric)| (0..result.labels.len()).any(|candidate| differs(metric, candidate)))
}

/// Returns the names of the most important metrics that differ significantly.
pub(super) fn leading(plan: &Plan, result: &Comparison, count: usize) -> Vec<String> {
    let main = MainMetrics::of(&plan.candidates[result.baseline].loaded);
    let (mut differing, _) = partition(result);
    differing.retain(|(_, metric)| (0..result.labels.len()).any(|candidate| metric.is_different(candidate)));
    most_important(&differing, &main, count).into_iter().map(|(name, _)| name.into()).collect()
}

/// Returns the name of the most important metric, preferably of one that seems to differ.
pub(super) fn first_main(plan: &Plan, result: &Comparison) -> Option<String> {
    let main = MainMetrics::of(&plan.candidates[result.baseline].loaded);
    let (differing, alike) = partition(result);
    [differing, alike].iter().find_map(|metrics| Some(most_important(metrics, &main, 1).pop()?.0.into()))
}

/// Returns whether a candidate differs significantly from the baseline, or at least by more than its own interval.
fn differs(metric: &MetricComparison, candidate: usize) -> bool {
    let difference = &metric.differences[candidate];
    let interval = if difference.worlds > 1 { difference.ci95 } else { 0.0 };
    metric.is_different(candidate) || difference.mean.abs() > interval
}

/// Selects up to `count` metrics: those of a run's summary, then those with the largest relative difference. The latter
/// have a known direction and repeat no other metric. At most one comes from each family such as `latency_…`.
pub fn most_important<'a>(differing: &[Named<'a>], main: &MainMetrics, count: usize) -> Vec<Named<'a>> {
    let has_direction = |(_, metric): &Named<'_>| metric.better != Better::Unknown;
    let is_main =
        |named: &Named<'_>| main.rank(named.0).is_some_and(|rank| rank == 0 || has_direction(named));
    let (mut shown, mut others): (Vec<Named<'a>>, Vec<Named<'a>>) =
        differing.iter().copied().partition(is_main);
    shown.sort_by_key(|(name, _)| main.rank(name));
    if !shown.is_empty() || others.iter().any(has_direction) {
        others.retain(has_direction);
    }
    others.retain(|(name, _)| !is_per_client(name));
    others.sort_by(|(_, a), (_, b)| spread(b).total_cmp(&spread(a)));
    // One metric stands for its kind. Those that a model or a user defines stand alone.
    let is_like = |one: &str, other: &str| {
        kind(one).is_some_and(|own| own != Kind::Recorded && kind(other) == Some(own))
    };
    for (name, metric) in others {
        if shown.iter().all(|(other, known)| !is_like(name, other) && known.values != metric.values) {
            shown.push((name, metric));
        }
    }
    shown.truncate(count);
    shown
}

/// Returns the largest difference from the baseline, as a share of the largest mean.
fn spread(metric: &MetricComparison) -> f64 {
    let largest =
        metric.candidates.iter().map(|summary| summary.mean.abs()).fold(f64::MIN_POSITIVE, f64::max);
    metric.differences.iter().map(|difference| difference.mean.abs() / largest).fold(0.0, f64::max)
}
