//! Statistical analysis of a comparison's finished runs. [`super::summary`] turns the results into sentences.

use checks::metric::descriptor::Better;
use checks::stats::paired::{Difference, holm};
use indexmap::IndexMap;

use super::answers::Answers;
pub use super::comparison::{Bound, Comparison, MetricComparison};
use super::comparison::{failure_counts, is_sound, pairs};
use super::reservations::Reservations;
use super::standing::Standing;
use super::undone::{Undone, has_events, may_win};
use super::{Plan, RunKey, RunSummary, RunTable, dominance, hidden, outage, summary};
use crate::harm::shortfall::Field;
use crate::intervals;
use crate::looks::Decision;
use crate::options::goal::{self, Requirement};
use crate::options::metric::Metric;

/// Analyzes the finished runs with seeds below `until`.
pub(super) fn judge(plan: &Plan, runs: &RunTable, until: u64, stopped: bool) -> Comparison {
    analyze(plan, runs, (until, stopped), &Reservations::default()).found
}

/// Analyzes a whole comparison, with the sentences that `reservations` leave.
pub(super) fn answers(plan: &Plan, runs: &RunTable, reservations: &Reservations) -> Answers {
    analyze(plan, runs, (plan.until(runs), false), reservations)
}

fn analyze(
    plan: &Plan,
    runs: &RunTable,
    (until, stopped): (u64, bool),
    reservations: &Reservations,
) -> Answers {
    let count = plan.candidates.len();
    let seeds = finished_seeds(plan, runs, until, stopped);
    let those = |candidate: usize, is_meant: fn(&RunSummary) -> bool| {
        let meant = move |seed: &&u64| runs.get(RunKey { seed: **seed, candidate }).is_some_and(is_meant);
        seeds.iter().filter(meant).copied().collect::<Vec<_>>()
    };
    let bad: Vec<Vec<u64>> = (0..count).map(|c| those(c, RunSummary::is_unexpected)).collect();
    let failed: Vec<u64> = (0..count).map(|c| those(c, RunSummary::has_failed).len() as u64).collect();
    let unexpected: Vec<u64> = bad.iter().map(|item| item.len() as u64).collect();
    let compared = |wanted: Metric| metric(plan, runs, &seeds, &wanted).map(|found| (wanted.name, found));
    let mut metrics: IndexMap<String, MetricComparison> =
        selected_metrics(plan, runs, &seeds).into_iter().filter_map(compared).collect();
    let mut panicked = vec![false; count];
    runs.panics().for_each(|(key, _)| panicked[key.candidate] = true);
    let outages: Vec<Vec<u64>> = (0..count).map(|c| outage::seeds(runs, &seeds, c)).collect();
    let kept = failure_counts(seeds.len() as u64, &unexpected, &failed, &outages);
    let (standing, bounds) = standing((plan, runs, &seeds), &metrics, (&kept, &panicked), reservations);
    adjust_and_rank(&mut metrics, plan.baseline, &standing);
    let costs = (0..count).map(|c| dominance::cost(runs, &seeds, c)).collect();
    let mut found = Comparison {
        title: String::new(),
        command: String::new(),
        scenarios: plan
            .candidates
            .iter()
            .map(|c| (c.loaded.name.clone(), c.loaded.overrides.clone(), c.loaded.hash.clone()))
            .collect(),
        labels: plan.candidates.iter().map(|candidate| candidate.label.clone()).collect(),
        baseline: plan.baseline,
        larger: dominance::larger(&plan.candidates.iter().map(|item| &item.loaded).collect::<Vec<_>>()),
        seeds,
        looks: plan.looks,
        unexpected_first: bad.iter().map(|item| item.first().copied()).collect(),
        unexpected,
        failed,
        outages,
        costs,
        margin: plan.margin,
        panicked,
        bounds,
        metrics,
        passages: Vec::new(),
        conclusions: Vec::new(),
        stopped,
    };
    reservations.amend_bounds(&mut found);
    found.conclusions = summary::conclusions(plan, &found, &standing);
    Answers {
        found,
        sound: standing.sound,
        shortfalls: standing.shortfalls,
        prefers_smallest: prefers_smallest(plan),
    }
}

/// Finds the candidates that may be recommended, and those that meet each bound. `kept` has their [`failure_counts`].
fn standing<'r>(
    (plan, runs, seeds): (&Plan, &RunTable, &[u64]),
    metrics: &IndexMap<String, MetricComparison>,
    (kept, panicked): (&[(u64, u64)], &[bool]),
    reservations: &'r Reservations,
) -> (Standing<'r>, Vec<Bound>) {
    let count = plan.candidates.len();
    let names: Vec<String> = plan.all_metrics().into_iter().map(|metric| metric.name).collect();
    let undone_by = |names: &[String]| -> Vec<Undone> {
        (0..count).map(|c| Undone::of(runs, seeds.iter().copied(), c, names)).collect()
    };
    let undone = undone_by(&names);
    let may_win = may_win(&undone, &names);
    // A candidate that cannot win sets no standard for the others.
    let rivals: Vec<(u64, u64)> = (0..count).filter(|c| may_win[*c]).map(|c| kept[c]).collect();
    let sound: Vec<bool> =
        (0..count).map(|c| may_win[c] && !panicked[c] && is_sound(&rivals, kept[c])).collect();
    let timed = metrics.keys().filter(|name| has_events(name));
    let by_metric = timed.map(|name| (name.clone(), undone_by(std::slice::from_ref(name)))).collect();
    let bounds: Vec<Bound> =
        plan.bounds.iter().map(|own| proven(bound(own, plan, runs, seeds), &may_win)).collect();
    let contends = |c: &usize| sound[*c] && bounds.iter().all(|bound| bound.kept[*c] == Some(true));
    let field = Field { candidates: &plan.candidates, runs, seeds, bounds: &plan.bounds };
    let shortfalls = field.shortfalls(
        &Vec::from_iter((0..count).filter(|c| sound[*c])),
        &Vec::from_iter((0..count).filter(contends)),
    );
    let hidden_losses = hidden::sentences(plan, runs, seeds);
    (Standing { sound, may_win, undone, by_metric, shortfalls, hidden_losses, reservations }, bounds)
}

/// Returns whether the first metric has a bound, so that the smallest candidate within it wins.
pub(super) fn prefers_smallest(plan: &Plan) -> bool {
    plan.metrics.first().is_some_and(|first| plan.bounds.iter().any(|bound| bound.metric == first.name))
}

/// Returns the seeds that every candidate has run.
fn finished_seeds(plan: &Plan, runs: &RunTable, until: u64, stopped: bool) -> Vec<u64> {
    let count = plan.candidates.len();
    let complete = |seed: &u64| (0..count).all(|candidate| runs.contains(RunKey { seed: *seed, candidate }));
    let all = plan.seeds.start..until;
    // After an interrupt, use only the gap-free prefix of seeds. Later seeds that finished are biased toward short
    // runs.
    if stopped {
        all.take_while(complete).collect::<Vec<_>>()
    } else {
        all.filter(complete).collect::<Vec<_>>()
    }
}

/// Makes a bound undecided for the candidates that keep it, but leave work undone.
fn proven(mut bound: Bound, may_win: &[bool]) -> Bound {
    let unproven =
        bound.kept.iter_mut().zip(may_win).filter(|(kept, may_win)| **kept == Some(true) && !**may_win);
    unproven.for_each(|(kept, _)| *kept = None);
    bound
}

/// Judges each candidate by its own runs, since another may lack the metric.
fn bound(requirement: &Requirement, plan: &Plan, runs: &RunTable, seeds: &[u64]) -> Bound {
    let runs_of = |candidate: usize| {
        Vec::from_iter(seeds.iter().filter_map(|&seed| runs.get(RunKey { seed, candidate })))
    };
    let all: Vec<Vec<&RunSummary>> = (0..plan.candidates.len()).map(runs_of).collect();
    let by_interval: Vec<Decision> =
        all.iter().map(|own| goal::decide(requirement, own, plan.looks)).collect();
    let kept = |(decision, own): (&Decision, &Vec<&RunSummary>)| {
        let has_metric = own.iter().any(|run| run.value(&requirement.metric).is_some());
        (*decision != Decision::Undecided && has_metric).then_some(*decision == Decision::Passes)
    };
    let broken =
        |own: &Vec<&RunSummary>| own.iter().filter(|run| goal::breaks(run, requirement)).count() as u64;
    Bound {
        text: requirement.text.clone(),
        kept: by_interval.iter().zip(&all).map(kept).collect(),
        by_interval,
        broken_worlds: all.iter().map(broken).collect(),
    }
}

/// Returns the requested metrics and those with bounds. If none were requested, returns all metrics of the baseline's
/// first run.
fn selected_metrics(plan: &Plan, runs: &RunTable, seeds: &[u64]) -> Vec<Metric> {
    if !plan.metrics.is_empty() {
        return plan.all_metrics();
    }
    let first = seeds.first().and_then(|&seed| runs.get(RunKey { seed, candidate: plan.baseline }));
    first
        .map(|world| world.metrics.keys().map(|name| Metric::known(name)).collect::<Vec<_>>())
        .unwrap_or_default()
}

/// Compares one metric over the seeds in which every candidate has it. Returns `None` if there are no such seeds.
fn metric(plan: &Plan, runs: &RunTable, seeds: &[u64], wanted: &Metric) -> Option<MetricComparison> {
    let count = plan.candidates.len();
    let has = |seed: &&u64| (0..count).all(|c| runs.values(&[**seed], c, &wanted.name).is_some());
    let lacks = |c: usize| {
        seeds.iter().filter(|seed| runs.values(&[**seed], c, &wanted.name).is_none()).count() as u64
    };
    let missing: Vec<_> = (0..count).map(lacks).collect();
    let seeds: Vec<u64> = seeds.iter().filter(has).copied().collect();
    if seeds.is_empty() {
        return None;
    }
    let values: Vec<Vec<f64>> = (0..count).filter_map(|c| runs.values(&seeds, c, &wanted.name)).collect();
    // If the first batch of seeds decides how many more run, the confidence interval is valid only with that batch's
    // variance.
    let first = plan.precision.map(|_| seeds.iter().filter(|seed| **seed < plan.seeds.end).count());
    let difference = |samples: &Vec<f64>, other: &Vec<f64>| {
        intervals::of_difference(&wanted.name, difference(samples, other, first))
    };
    let base = &values[plan.baseline];
    Some(MetricComparison {
        missing,
        candidates: values
            .iter()
            .filter_map(|samples| intervals::summary(&wanted.name, samples.clone()))
            .collect(),
        differences: values.iter().map(|samples| difference(samples, base)).collect(),
        p_adjusted: vec![1.0; count],
        values,
        better: wanted.better,
        best: None,
        alike: Vec::new(),
    })
}

fn difference(samples: &[f64], other: &[f64], first_stage: Option<usize>) -> Difference {
    let plain = Difference::of(samples, other);
    let Some(first) = first_stage else { return plain };
    let each: Vec<f64> = samples.iter().zip(other).map(|(a, b)| a - b).collect();
    plain.stopped(&each, first)
}

/// Applies the Holm correction across all candidates and metrics, then picks the best candidate for each metric.
///
/// A candidate that equals the baseline on a metric in every run can never differ significantly, so the correction does
/// not count that test.
fn adjust_and_rank(metrics: &mut IndexMap<String, MetricComparison>, baseline: usize, standing: &Standing) {
    let differs = |d: &Difference| d.smaller + d.greater > 0;
    let family: Vec<(usize, usize)> = metrics
        .values()
        .enumerate()
        .flat_map(|(m, metric)| (0..metric.differences.len()).map(move |c| (m, c)))
        .filter(|(m, c)| *c != baseline && differs(&metrics[*m].differences[*c]))
        .collect();
    let p_values: Vec<f64> = family.iter().map(|(m, c)| metrics[*m].differences[*c].p_value).collect();
    for ((m, c), p) in family.into_iter().zip(holm(&p_values)) {
        metrics[m].p_adjusted[c] = p;
    }
    let count = metrics.len();
    for (name, metric) in metrics {
        let sound = standing.eligible(name);
        metric.best = best(metric, baseline, &sound);
        metric.alike =
            metric.best.map(|best| tied_with_best(metric, best, count, baseline)).unwrap_or_default();
        metric.alike.retain(|c| sound[*c]);
    }
}

/// Picks the best candidate for a metric. A candidate whose checks fail more often than another's is never picked, not
/// even the baseline.
fn best(metric: &MetricComparison, baseline: usize, sound: &[bool]) -> Option<usize> {
    let different: Vec<usize> = (0..metric.differences.len()).filter(|c| metric.is_different(*c)).collect();
    if metric.better == Better::Unknown || different.is_empty() {
        return None;
    }
    // Iterate in reverse so that the first candidate wins a tie: `max_by` returns the last maximum.
    let by_gain = |a: &usize, b: &usize| metric.gain(*a).total_cmp(&metric.gain(*b));
    if !sound[baseline] {
        return (0..metric.differences.len()).rev().filter(|c| sound[*c]).max_by(by_gain);
    }
    let first = different.into_iter().rev().filter(|c| sound[*c]).max_by(by_gain);
    Some(first.filter(|first| metric.gain(*first) > 0.0).unwrap_or(baseline))
}

fn tied_with_best(metric: &MetricComparison, best: usize, metrics: usize, baseline: usize) -> Vec<usize> {
    let count = metric.values.len();
    let differs_from_best = |c: usize| {
        if best == baseline {
            metric.is_different(c)
        } else {
            metric.differ_significantly(c, best, pairs(count, metrics))
        }
    };
    // Exclude the baseline: either it is the best, or the best was chosen for beating it.
    (0..count).filter(|c| *c != best && *c != baseline && !differs_from_best(*c)).collect()
}
