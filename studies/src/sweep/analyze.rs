//! Analyzes a sweep's runs: each point's means, the best point that meets the bounds, the Pareto front, and each
//! metric's sensitivity to each parameter.

use std::ops::Range;

use checks::stats::paired::Difference;
use checks::stats::summary::Summary;
use indexmap::IndexMap;

use super::Plan;
use super::bounds::Unproven;
use super::conclusions::conclude;
pub use super::sensitivity::Sensitivity;
use super::sensitivity::sensitivity;
use crate::compare::comparison::is_sound;
use crate::compare::undone::{Undone, may_win};
use crate::compare::{RunKey, RunSummary, RunTable};
use crate::harm::shortfall::{Field, Shortfalls};
use crate::intervals;
use crate::options::goal::{Objective, Requirement};

/// The results of a sweep.
#[derive(Clone, Debug)]
pub struct Sweep {
    /// Results for each point, in plan order.
    pub points: Vec<PointResult>,
    /// Index of the best point that meets the bounds. `None` without an objective or if no point qualifies.
    pub best: Option<usize>,
    /// Result of rerunning the top two points on fresh seeds: the runner-up's index, and the difference best −
    /// runner-up.
    pub confirmed: Option<(usize, Difference)>,
    /// Indexes of the points on the Pareto front, sorted by the first metric.
    pub front: Vec<usize>,
    /// Sensitivity to the parameters, by metric name.
    pub sensitivity: IndexMap<String, Sensitivity>,
    /// For each point, whether it finishes enough of its work to be recommended.
    pub(super) may_win: Vec<bool>,
    /// Whether the seeds leave open if some point meets the bounds.
    pub(super) has_undecided: bool,
    /// Summary sentences.
    pub conclusions: Vec<String>,
    /// True if the sweep was interrupted before all runs finished.
    pub stopped: bool,
}

/// The results for one point of a sweep.
#[derive(Clone, Debug)]
pub struct PointResult {
    /// Display name, made of the point's parameter values.
    pub label: String,
    /// Value of each parameter, in override syntax.
    pub values: Vec<String>,
    /// Value of each parameter, as a number.
    pub coordinates: Vec<f64>,
    /// Number of runs at this point.
    pub worlds: u64,
    /// Summary statistics of each requested metric.
    pub metrics: IndexMap<String, Summary>,
    /// The bounds that this point's means violate, or that further seeds did not confirm.
    pub breaks: Vec<String>,
    /// Number of runs whose verdict differed from the scenario's expectation.
    pub unexpected: u64,
    /// Number of runs in which a check failed, expected or not.
    pub failed: u64,
}

fn mean(known: &RunTable, seeds: &Range<u64>, candidate: usize, metric: &str) -> Option<f64> {
    let values = values(known, seeds, candidate, metric);
    (!values.is_empty()).then(|| checks::stats::mean_variance(&values).0)
}

/// Returns a candidate's values of a metric, skipping seeds that lack it.
fn values(known: &RunTable, seeds: &Range<u64>, candidate: usize, metric: &str) -> Vec<f64> {
    seeds.clone().filter_map(|seed| known.values(&[seed], candidate, metric)).flatten().collect()
}

/// Counts a candidate's runs with an unexpected verdict, and its runs with a failed check.
fn failure_counts(known: &RunTable, seeds: &Range<u64>, candidate: usize) -> (u64, u64) {
    let count = |is_meant: fn(&RunSummary) -> bool| {
        let meant = |seed: &u64| known.get(RunKey { seed: *seed, candidate }).is_some_and(is_meant);
        seeds.clone().filter(meant).count() as u64
    };
    (count(RunSummary::is_unexpected), count(RunSummary::has_failed))
}

fn undone(plan: &Plan, known: &RunTable, which: &[usize], seeds: &Range<u64>) -> Vec<Undone> {
    let metrics = plan.decisive_metrics();
    which.iter().map(|candidate| Undone::of(known, seeds.clone(), *candidate, &metrics)).collect()
}

/// Compares the service of those points among `which` that pass their checks and finish their work.
fn shortfalls(plan: &Plan, known: &RunTable, which: &[usize], seeds: &Range<u64>) -> Shortfalls {
    let may_win = may_win(&undone(plan, known, which, seeds), &plan.decisive_metrics());
    let mut contenders: Vec<usize> =
        which.iter().zip(may_win).filter_map(|(c, may_win)| may_win.then_some(*c)).collect();
    let kept: Vec<(u64, u64)> = contenders.iter().map(|c| failure_counts(known, seeds, *c)).collect();
    contenders.retain(|c| is_sound(&kept, failure_counts(known, seeds, *c)));
    let mut within = contenders.clone();
    within.retain(|&c| {
        let holds = |r: &Requirement| mean(known, seeds, c, &r.metric).is_some_and(|mean| r.holds(mean));
        plan.requirements.iter().all(holds)
    });
    let seeds: Vec<u64> = seeds.clone().collect();
    Field { candidates: &plan.candidates, runs: known, seeds: &seeds, bounds: &plan.requirements }
        .shortfalls(&contenders, &within)
}

/// Sorts candidates best first. Those that meet the bounds come first, ordered by objective value, unless they
/// serve users worse. The others follow, ordered by how far they miss the bounds.
pub(super) fn ranked(plan: &Plan, known: &RunTable, which: &[usize], seeds: Range<u64>) -> Vec<usize> {
    let Some(objective) = &plan.spec.objective else { return which.to_vec() };
    let kept: Vec<(u64, u64)> = which.iter().map(|c| failure_counts(known, &seeds, *c)).collect();
    let may_win = may_win(&undone(plan, known, which, &seeds), &plan.decisive_metrics());
    let off = |candidate: usize| {
        let excess = |r: &Requirement| {
            mean(known, &seeds, candidate, &r.metric).map_or(f64::INFINITY, |mean| r.excess(mean))
        };
        let counts = failure_counts(known, &seeds, candidate);
        let broken = if is_sound(&kept, counts) { counts.0 } else { counts.0 + counts.1 };
        let share = broken as f64 / (seeds.end - seeds.start).max(1) as f64;
        plan.requirements.iter().map(excess).sum::<f64>() + share
    };
    let cost = |candidate: usize| {
        mean(known, &seeds, candidate, &objective.metric).map_or(f64::INFINITY, |mean| objective.cost(mean))
    };
    let shortfalls = shortfalls(plan, known, which, &seeds);
    let is_short = |candidate: usize| shortfalls.against(candidate, &[&objective.metric]).is_some();
    let mut scored: Vec<(f64, f64, usize)> = which
        .iter()
        .zip(may_win)
        .map(|(&c, may_win)| (if may_win { off(c) } else { f64::INFINITY }, cost(c), c))
        .collect();
    scored.sort_by(|a, b| {
        a.0.total_cmp(&b.0)
            .then(is_short(a.2).cmp(&is_short(b.2)))
            .then(a.1.total_cmp(&b.1))
            .then(a.2.cmp(&b.2))
    });
    scored.into_iter().map(|(_, _, candidate)| candidate).collect()
}

/// Returns the gap-free range of seeds below `until` that a candidate has run. With successive halving, which drops the
/// worse candidates after each round, this shows how many rounds the candidate survived.
fn completed_seeds(plan: &Plan, known: &RunTable, candidate: usize, until: u64) -> Range<u64> {
    let has = |seed: &u64| known.get(RunKey { seed: *seed, candidate }).is_some();
    let start = plan.seeds.start;
    start..start + (start..until).take_while(has).count() as u64
}

/// Analyzes the runs with seeds below `until`, and the confirmation runs with the `fresh` seeds.
pub(super) fn judge(
    plan: &Plan,
    known: &RunTable,
    (until, fresh): (u64, Range<u64>),
    unproven: &[Unproven],
    stopped: bool,
) -> Sweep {
    let metrics = plan.metrics();
    let listed = plan.listed_metrics(known);
    let mut points: Vec<PointResult> = (0..plan.candidates.len())
        .map(|c| point(plan, known, c, completed_seeds(plan, known, c, until), &listed))
        .collect();
    for own in unproven {
        points[own.point].breaks.push(own.bound.clone());
    }
    // Consider only the remaining points with the most runs. Successive halving dropped the others in earlier rounds.
    let remaining = (0..points.len()).filter(|point| unproven.iter().all(|own| own.point != *point));
    let max_runs = remaining.map(|point| points[point].worlds).max().unwrap_or(0);
    let last: Vec<usize> = (0..points.len()).filter(|c| points[*c].worlds == max_runs).collect();
    let order = ranked(plan, known, &last, plan.seeds.start..plan.seeds.start + max_runs);
    // A point that does worse on its checks than another cannot be the best.
    let undone = undone(plan, known, &plan.all_indexes(), &(plan.seeds.start..until));
    let may_win = may_win(&undone, &plan.decisive_metrics());
    let kept: Vec<(u64, u64)> =
        last.iter().filter(|c| may_win[**c]).map(|c| (points[*c].unexpected, points[*c].failed)).collect();
    let panicked = |c: usize| known.panics().any(|(key, _)| key.candidate == c);
    let keeps = |c: &usize| {
        let current = &points[*c];
        current.breaks.is_empty()
            && current.worlds > 0
            && is_sound(&kept, (current.unexpected, current.failed))
            && !panicked(*c)
            && may_win[*c]
    };
    let wanted = plan.spec.objective.as_ref().filter(|_| !stopped);
    let best = wanted.and_then(|_| order.iter().copied().find(keeps));
    let mut all = ranked(plan, known, &plan.all_indexes(), plan.seeds.start..until);
    all.retain(|point| unproven.iter().all(|own| own.point != *point));
    let confirmed = best.zip(plan.spec.objective.as_ref()).and_then(|(best, objective)| {
        let other = *all.iter().take(2).find(|c| **c != best)?;
        let current = values(known, &fresh, best, &objective.metric);
        let others = values(known, &fresh, other, &objective.metric);
        (current.len() > 1 && current.len() == others.len())
            .then(|| (other, intervals::of_difference(&objective.metric, Difference::of(&current, &others))))
    });
    let shortfalls = shortfalls(plan, known, &plan.all_indexes(), &(plan.seeds.start..until));
    let front = plan
        .pareto
        .as_ref()
        .filter(|_| !stopped)
        .map(|(a, b)| pareto_front(&points, &eligible(&may_win, &shortfalls, &[&a.metric, &b.metric]), a, b))
        .unwrap_or_default();
    let sensitivity = metrics
        .iter()
        .filter_map(|metric| Some((metric.clone(), sensitivity(plan, known, metric)?)))
        .collect();
    let (has_undecided, conclusions) = (unproven.iter().any(Unproven::is_undecided), Vec::new());
    let mut sweep =
        Sweep { points, best, confirmed, front, sensitivity, may_win, has_undecided, conclusions, stopped };
    if !stopped {
        sweep.conclusions = conclude(plan, known, &sweep, &undone, &sweep.may_win, &shortfalls);
        sweep.conclusions.extend(unproven.iter().map(|own| own.sentence(plan)));
    }
    sweep
}

pub(super) fn eligible(may_win: &[bool], shortfalls: &Shortfalls, metrics: &[&str]) -> Vec<bool> {
    (0..may_win.len()).map(|c| may_win[c] && shortfalls.against(c, metrics).is_none()).collect()
}

fn point(
    plan: &Plan,
    known: &RunTable,
    candidate: usize,
    seeds: Range<u64>,
    metrics: &[String],
) -> PointResult {
    let summary = |name: &String| {
        Some((name.clone(), intervals::summary(name, values(known, &seeds, candidate, name))?))
    };
    let metrics: IndexMap<String, Summary> = metrics.iter().filter_map(summary).collect();
    let broken = |r: &&Requirement| metrics.get(&r.metric).is_none_or(|stats| !r.holds(stats.mean));
    let (unexpected, failed) = failure_counts(known, &seeds, candidate);
    PointResult {
        label: plan.candidates[candidate].label.clone(),
        values: plan.points[candidate].values.clone(),
        coordinates: plan.points[candidate].coordinates.clone(),
        worlds: seeds.end - seeds.start,
        breaks: plan
            .requirements
            .iter()
            .filter(|_| seeds.end > seeds.start)
            .filter(broken)
            .map(|r| r.text.clone())
            .collect(),
        unexpected,
        failed,
        metrics,
    }
}

/// Returns the Pareto front of objectives `a` and `b` among the points that meet the bounds.
fn pareto_front(points: &[PointResult], may_win: &[bool], a: &Objective, b: &Objective) -> Vec<usize> {
    let costs = |point: &PointResult| {
        let (x, y) = (point.metrics.get(&a.metric)?, point.metrics.get(&b.metric)?);
        point.breaks.is_empty().then(|| (a.cost(x.mean), b.cost(y.mean)))
    };
    let all: Vec<(usize, (f64, f64))> = points
        .iter()
        .enumerate()
        .filter(|(index, _)| may_win[*index])
        .filter_map(|(index, point)| Some((index, costs(point)?)))
        .collect();
    let beats = |(ax, ay): (f64, f64), (bx, by): (f64, f64)| ax <= bx && ay <= by && (ax < bx || ay < by);
    let mut front: Vec<&(usize, (f64, f64))> =
        all.iter().filter(|(_, this)| !all.iter().any(|(_, other)| beats(*other, *this))).collect();
    front.sort_by(|(_, x), (_, y)| x.0.total_cmp(&y.0));
    front.into_iter().map(|(index, _)| *index).collect()
}

impl Sweep {
    /// Returns the best point. Without an objective, it is the first that meets the bounds with the fewest unexpected runs.
    pub(super) fn winner(&self, plan: &Plan) -> Option<usize> {
        if plan.spec.objective.is_some() || plan.requirements.is_empty() {
            return self.best;
        }
        let within = (0..self.points.len())
            .filter(|point| self.points[*point].breaks.is_empty() && self.may_win[*point]);
        within.min_by_key(|point| self.points[*point].unexpected)
    }

    /// Returns true if the sweep ran to its end, but no point meets the bounds or qualifies as the best.
    #[must_use]
    pub fn is_infeasible(&self, plan: &Plan) -> bool {
        let needs_winner = plan.spec.objective.is_some() || !plan.requirements.is_empty();
        !self.stopped && needs_winner && self.winner(plan).is_none()
    }
}
