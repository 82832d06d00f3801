//! Says in a sentence how a curve runs. A rise or a fall counts only if it stands out from the noise between seeds.

use checks::metric::failure_rate::FailureRate;
use checks::metric::is_latency;
use checks::stats::paired::{Difference, LEVEL};
use reports::data::curve::{Curve, CurvePoint, Line, Spacing};
use reports::data::estimate::{Estimate, MetricUnit};
use scenarios::campaigns::{RunKey, RunTable};
use sim_core::types::number::percent_trimmed;

pub(super) fn headline(curve: &Curve, runs: &RunTable) -> String {
    [gaps(curve, runs), Some(course(curve, runs)), failures(curve, runs)].into_iter().flatten().collect()
}

/// Counts the runs that lack the metric.
fn gaps(curve: &Curve, runs: &RunTable) -> Option<String> {
    let lacking = runs.iter().filter(|(key, ..)| runs.value(*key, &curve.metric).is_none()).count();
    let empty: Vec<&str> = curve.empty_levels().map(|level| level.text.as_str()).collect();
    let place = if empty.is_empty() {
        String::new()
    } else {
        format!(", including all with {}={}", curve.setting, empty.join(", "))
    };
    (lacking > 0)
        .then(|| format!("{lacking} of {} runs have no value{place}; in the others, ", runs.iter().count()))
}

/// Says how many operations a latency leaves out, if that can hide its tail.
fn failures(curve: &Curve, runs: &RunTable) -> Option<String> {
    let of_point = |point: &CurvePoint| {
        let own = runs.iter().filter(|(key, ..)| key.candidate == point.candidate);
        let rates: Vec<f64> = own.filter_map(|(key, ..)| runs.value(key, "error_rate")).collect();
        rates.iter().sum::<f64>() / rates.len().max(1) as f64
    };
    let most = curve.points().filter(|_| is_latency(&curve.metric)).map(of_point).fold(0.0, f64::max);
    (most >= 0.01)
        .then(|| format!("; up to {} of all operations fail, and do not count", percent_trimmed(most, 0)))
}

fn course(curve: &Curve, runs: &RunTable) -> String {
    let subject = match FailureRate::of_metric(&curve.metric) {
        Some(_) => format!("the share of {}", curve.unit().words),
        None => curve.metric.clone(),
    };
    let all: Vec<&CurvePoint> = curve.points().collect();
    let Some([lowest, highest]) = extremes(&all) else { return String::new() };
    let differ = |a: &CurvePoint, b: &CurvePoint| differ(curve, runs, a, b);
    let at = |point: &CurvePoint| {
        let place = format!("{}={} {}", curve.setting, point.level.text, label(curve, point));
        format!("{} at {}", amount(curve, point), place.trim_end())
    };
    let range = format!("{subject} ranges from {} to {}", at(lowest), at(highest));

    if let [only] = all[..] {
        format!("{subject} is {}", at(only))
    } else if all.iter().all(|point| point.estimate == lowest.estimate) {
        format!("{subject} is {} at every point", amount(curve, lowest))
    } else if all.iter().all(|point| point.estimate.runs() < 2) {
        format!("{range}; one seed cannot tell that from noise")
    } else if !has_effect(curve, runs) {
        let [low, high] = [lowest, highest].map(|point| match point.estimate {
            Estimate::Rate(rate) => format!("{} of {}", rate.hits, rate.runs),
            Estimate::Mean { .. } => amount(curve, point),
        });
        let span = if low == high { format!("about {low}") } else { format!("between {low} and {high}") };
        format!("{subject} shows no clear change with {}: {span}; more seeds may show one", curve.setting)
    } else if let [line] = &curve.lines[..]
        && curve.spacing != Spacing::Names
        && let turns @ [first, _, ..] = &turns(line, &differ)[..]
    {
        let leg = |(index, pair): (usize, &[&CurvePoint])| {
            let verb = if pair[1].estimate.mean() > pair[0].estimate.mean() { "rises" } else { "falls" };
            let start = if index == 0 { format!(" from {}", at(first)) } else { String::new() };
            format!("{verb}{start} to {} at {}", amount(curve, pair[1]), pair[1].level.text)
        };
        let legs: Vec<String> = turns.windows(2).enumerate().map(leg).collect();
        let step = main_step(curve, line).filter(|[a, b]| legs.len() == 1 && differ(a, b));
        let step = step.map(|[a, b]| format!(", mostly between {} and {}", a.level.text, b.level.text));
        format!("{subject} {}{}", legs.join(", then "), step.unwrap_or_default())
    } else {
        let gap =
            widest_gap(curve).filter(|[a, b]| differ(a, b) && [*a, *b] != [lowest, highest]).map(|ends| {
                let [low, high] =
                    ends.map(|point| format!("{} with {}", amount(curve, point), label(curve, point)));
                format!("; the lines differ most at {}={}: {low}, {high}", curve.setting, ends[0].level.text)
            });
        range + &gap.unwrap_or_default()
    }
}

/// Returns the label of a point's line.
fn label<'a>(curve: &'a Curve, point: &CurvePoint) -> &'a str {
    curve.lines.iter().find(|line| line.points.contains(point)).map_or("", |line| &line.label)
}

fn rise([from, to]: [&CurvePoint; 2]) -> f64 {
    to.estimate.mean() - from.estimate.mean()
}

/// Returns two neighbours that have most of a line's change between them, in at most a third of its length.
fn main_step<'a>(curve: &Curve, line: &'a Line) -> Option<[&'a CurvePoint; 2]> {
    let whole = rise([line.points.first()?, line.points.last()?]);
    let position = curve.positions();
    let is_short = |[a, b]: [&CurvePoint; 2]| position(b.level.x) - position(a.level.x) < 0.34;
    line.points
        .windows(2)
        .map(|pair| [&pair[0], &pair[1]])
        .find(|step| rise(*step) / whole > 0.6 && is_short(*step))
}

/// Returns the lowest and the highest point at the value where the lines are furthest apart.
fn widest_gap(curve: &Curve) -> Option<[&CurvePoint; 2]> {
    let at = |level| extremes(&Vec::from_iter(curve.points().filter(|point| &point.level == level)));
    curve
        .levels
        .iter()
        .filter_map(at)
        .filter(|ends| rise(*ends) > 0.0)
        .max_by(|a, b| rise(*a).total_cmp(&rise(*b)))
}

/// Returns whether some points differ by more than noise.
pub fn has_effect(curve: &Curve, runs: &RunTable) -> bool {
    let all: Vec<&CurvePoint> = curve.points().collect();
    let mut anchors = extremes(&all).into_iter().flatten().chain(all.first().copied());
    anchors.any(|anchor| all.iter().any(|point| differ(curve, runs, anchor, point)))
}

fn amount(curve: &Curve, point: &CurvePoint) -> String {
    match point.estimate {
        Estimate::Rate(rate) if rate.hits == 0 || rate.hits == rate.runs => rate.bounds(),
        Estimate::Rate(rate) => {
            percent_trimmed(rate.share(), (rate.runs.ilog10() as usize).saturating_sub(1))
        }
        Estimate::Mean { mean, ci95, .. } => MetricUnit::of(&curve.metric, mean.abs()).value(mean, ci95),
    }
}

/// Returns the first points with the lowest and the highest mean.
fn extremes<'a>(points: &[&'a CurvePoint]) -> Option<[&'a CurvePoint; 2]> {
    let by_mean = |a: &&CurvePoint, b: &&CurvePoint| a.estimate.mean().total_cmp(&b.estimate.mean());
    Some([points.iter().copied().min_by(by_mean)?, points.iter().copied().rev().max_by(by_mean)?])
}

/// Returns a line's ends, and between them its peak and its valley if they differ from both. Returns nothing if the
/// line has neither, and its ends are alike.
fn turns<'a>(line: &'a Line, differ: &dyn Fn(&CurvePoint, &CurvePoint) -> bool) -> Vec<&'a CurvePoint> {
    let [first, .., last] = &line.points[..] else { return Vec::new() };
    let inner = extremes(&Vec::from_iter(&line.points)).into_iter().flatten();
    let mut turns: Vec<&CurvePoint> =
        inner.filter(|point| differ(point, first) && differ(point, last)).collect();
    if !turns.is_empty() || differ(first, last) {
        turns.extend([first, last]);
    }
    turns.sort_by(|a, b| a.level.x.total_cmp(&b.level.x));
    turns
}

/// Tests the difference on the seeds that both points have, corrected for all pairs of points. That test needs several
/// seeds, so it is also enough if the intervals are apart and every seed agrees.
fn differ(curve: &Curve, runs: &RunTable, a: &CurvePoint, b: &CurvePoint) -> bool {
    let value = |seed: u64, point: &CurvePoint| {
        runs.value(RunKey { seed, candidate: point.candidate }, &curve.metric)
    };
    let seeds = runs.iter().filter(|(key, ..)| key.candidate == a.candidate).map(|(key, ..)| key.seed);
    let (left, right): (Vec<f64>, Vec<f64>) =
        seeds.filter_map(|seed| value(seed, a).zip(value(seed, b))).unzip();
    let difference = Difference::of(&left, &right);
    let intervals = a.estimate.interval().zip(b.estimate.interval());
    let are_apart = intervals.is_some_and(|(a, b)| a[1] < b[0] || b[1] < a[0]);
    let points = curve.points().count() as f64;
    let pairs = points * (points - 1.0) / 2.0;
    // The ends of a single line are the question itself, so they get half of the allowed error.
    let is_end = |point| curve.points().next() == Some(point) || curve.points().last() == Some(point);
    let are_ends = curve.lines.len() == 1 && curve.spacing != Spacing::Names && is_end(a) && is_end(b);
    let correction = if are_ends { pairs.min(2.0) } else { 2.0 * pairs - 1.0 };
    are_apart && difference.smaller.min(difference.greater) == 0 || difference.p_value * correction < LEVEL
}
