//! Multiplies a scenario's open-loop load for a while.

use std::ops::Range;

use sim_core::clients::load::Arrivals;
use sim_core::{Load, SimDuration};

use crate::format::schema::Scenario;

/// The first word of a surge's line among the faults.
pub const VERB: &str = "surge";

/// A repeating curve is written out up to this many points.
const POINTS_MAX: usize = 10_000;

type Point = (SimDuration, f64);

/// Returns whether some clients have a rate to multiply.
#[must_use]
pub fn is_possible(scenario: &Scenario) -> bool {
    scenario.clients.iter().any(|group| matches!(group.load, Load::Open { .. } | Load::Curve { .. }))
}

/// Returns the overrides that multiply each rate by `factor`.
#[must_use]
pub fn overrides(scenario: &Scenario, during: Range<SimDuration>, factor: f64) -> Vec<String> {
    let end = scenario.run.schedule().stop_at;
    let mut lines = Vec::new();
    for (index, group) in scenario.clients.iter().enumerate() {
        let (points, arrivals) = match &group.load {
            Load::Open { rate, arrivals } => (vec![(SimDuration::ZERO, rate.get())], arrivals),
            Load::Curve { points, repeats: true, arrivals } => (repeated(points, end), arrivals),
            Load::Curve { points, arrivals, .. } => (points.clone(), arrivals),
            _ => continue,
        };
        // The times of a curve count from the start of its clients.
        let [from, until] =
            [during.start, during.end].map(|at| SimDuration(at.0.saturating_sub(group.start.0)));
        let points: Vec<String> = multiplied(&points, from..until, factor)
            .iter()
            .map(|(at, rate)| format!("({at}, {})", *rate as f32))
            .collect();
        let spacing = if *arrivals == Arrivals::Even { ", arrivals: Even" } else { "" };
        lines.push(format!("clients[{index}].load=Curve(points: [{}]{spacing})", points.join(", ")));
    }
    lines
}

fn repeated(points: &[Point], end: SimDuration) -> Vec<Point> {
    let period = points.last().map_or(1, |(at, _)| at.0.max(1));
    let round = |count: u64| points.iter().map(move |(at, rate)| (SimDuration(at.0 + count * period), *rate));
    (0..=end.0 / period).flat_map(round).take(POINTS_MAX).collect()
}

fn multiplied(points: &[Point], during: Range<SimDuration>, factor: f64) -> Vec<Point> {
    let Range { start, end } = during;
    let [first, last] = [start, end].map(|at| rate_at(points, at));
    let mut curve: Vec<Point> = points.iter().copied().filter(|(at, _)| *at <= start).collect();
    curve.extend([(start, first), (start, factor * first)]);
    curve.extend(
        points.iter().filter(|(at, _)| start < *at && *at <= end).map(|(at, rate)| (*at, factor * rate)),
    );
    curve.extend([(end, factor * last), (end, last)]);
    curve.extend(points.iter().filter(|(at, _)| *at > end));
    curve
}

/// The first point of a valid curve is at time zero.
fn rate_at(points: &[Point], time: SimDuration) -> f64 {
    let next = points.partition_point(|(at, _)| *at <= time);
    let (from, before) = points[next - 1];
    match points.get(next) {
        Some((until, after)) => {
            before + (after - before) * (time.0 - from.0) as f64 / (until.0 - from.0) as f64
        }
        None => before,
    }
}

#[cfg(test)]
mod tests {
    use sim_core::SimDuration;

    use super::{multiplied, rate_at, repeated};

    #[test]
    fn a_surge_multiplies_a_repeating_curve_only_while_it_lasts() {
        let saw = repeated(&[(SimDuration(0), 0.0), (SimDuration(10), 10.0)], SimDuration(50));
        let surge = multiplied(&saw, SimDuration(15)..SimDuration(30), 3.0);
        for at in 0..50 {
            let factor = if (15..30).contains(&at) { 3.0 } else { 1.0 };
            assert_eq!(rate_at(&surge, SimDuration(at)), factor * (at % 10) as f64, "at {at}");
        }
    }
}
