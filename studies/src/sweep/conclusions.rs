//! Summarizes a sweep in sentences.

use checks::metric::descriptor::Better;
use checks::stats::summary::Summary;
use sim_core::types::number::{difference_with_interval, rounded_to};

use super::analyze::{PointResult, Sweep, eligible};
use super::{Plan, sensitivity};
use crate::compare::undone::{Undone, failures_beside, none_may_win};
use crate::compare::{RunTable, dominance};
use crate::harm::is_within_margin;
use crate::harm::shortfall::Shortfalls;
use crate::intervals;
use crate::options::goal::{Objective, Requirement};

/// Returns the summary sentences: the recommended point or why there is none, with caveats and sensitivities.
pub(super) fn conclude(
    plan: &Plan,
    known: &RunTable,
    sweep: &Sweep,
    undone: &[Undone],
    may_win: &[bool],
    shortfalls: &Shortfalls,
) -> Vec<String> {
    let mut sentences = Vec::new();
    if sweep.is_infeasible(plan) {
        let reason = if may_win.contains(&true) { "no point keeps all bounds" } else { none_may_win(undone) };
        sentences.push(reason.to_string());
    }
    if let Some((objective, best)) = plan.spec.objective.as_ref().zip(sweep.best) {
        let failures = failures_beside(&objective.metric, &[(&sweep.points[best].label, undone[best])]);
        sentences.push(recommendation(plan, sweep, objective, best) + &failures);
        sentences.extend(pretender(sweep, shortfalls, objective, best));
        sentences.extend(smaller_point_note(
            plan,
            sweep,
            &eligible(may_win, shortfalls, &[&objective.metric]),
            objective,
            best,
        ));
    }
    let behind = sweep.points.iter().zip(may_win).filter(|(_, may_win)| !**may_win);
    if let labels @ [first, ..] = behind.map(|(point, _)| &point.label).collect::<Vec<_>>().as_slice() {
        let (count, all) = (labels.len(), sweep.points.len());
        let effect = if plan.decisive_metrics().is_empty() { "" } else { "; they are not recommended" };
        sentences.push(format!("{count} of {all} points, such as {first}, leave work undone{effect}"));
    }
    let unsound = sweep.points.iter().filter(|point| point.unexpected > 0).count();
    if unsound > 0 && plan.spec.objective.is_some() {
        sentences.push(format!(
            "at {unsound} of {} points some runs had an unexpected result; only the points with the fewest can be the best",
            sweep.points.len()
        ));
    }
    if sweep.best.is_none() && sweep.winner(plan).is_some_and(|point| sweep.points[point].unexpected > 0) {
        sentences.push("every point that meets the bounds has runs with an unexpected result".into());
    }
    let broken = sweep.points.iter().filter(|point| point.unexpected == 0 && point.failed > 0).count();
    if broken > 0 && sweep.best.is_some_and(|best| sweep.points[best].failed == 0) {
        sentences.push(format!(
            "at {broken} of {} points a check fails that always passes at the best point; they are not recommended",
            sweep.points.len()
        ));
    }
    sentences.extend(plan.metrics().iter().filter_map(|metric| missing_metric_note(sweep, metric)));
    if let Some((other, difference)) = &sweep.confirmed {
        let words = difference_with_interval(difference.mean, difference.ci95, difference.worlds);
        let other = &sweep.points[*other].label;
        sentences.push(if difference.is_significant() {
            format!("on {} new seeds, the best point differs from {other} by {words}", difference.worlds)
        } else {
            format!(
                "on {} new seeds, the best point shows no significant difference from {other} ({words})",
                difference.worlds
            )
        });
    }
    let strongest = |(metric, effects): (&String, _)| sensitivity::sentence(plan, known, metric, effects);
    sentences.extend(sweep.sensitivity.iter().filter_map(strongest));
    sentences
        .extend(plan.pareto.as_ref().map(|(a, b)| front_note(sweep, shortfalls, &[&a.metric, &b.metric])));
    sentences
}

fn front_note(sweep: &Sweep, shortfalls: &Shortfalls, metrics: &[&str]) -> String {
    let count = sweep.points.len();
    let left_out = match (0..count).filter_map(|c| shortfalls.against(c, metrics)).count() {
        0 => String::new(),
        short => {
            format!("; it leaves out {short} with worse service for some users, unless --require allows that")
        }
    };
    format!("{} of {count} points are on the Pareto front{left_out}", sweep.front.len())
}

/// Names the point whose mean beats the best one's only because it serves users worse.
fn pretender(sweep: &Sweep, shortfalls: &Shortfalls, objective: &Objective, best: usize) -> Option<String> {
    let cost = |c: usize| Some(objective.cost(sweep.points[c].metrics.get(&objective.metric)?.mean));
    let short = (0..sweep.points.len())
        .filter(|c| sweep.points[*c].breaks.is_empty())
        .filter_map(|c| Some((cost(c)?, c, shortfalls.against(c, &[&objective.metric])?)));
    let (least, point, shortfall) = short.min_by(|a, b| a.0.total_cmp(&b.0))?;
    (least < cost(best)? || point == best).then(|| shortfall.objection(&sweep.points[point].label))
}

/// Warns if some of a point's runs lack the metric, because the mean of the remaining runs may be optimistic.
fn missing_metric_note(sweep: &Sweep, metric: &str) -> Option<String> {
    let runs = |point: &PointResult| point.metrics.get(metric).map_or(0, |summary| summary.runs);
    let lacking: Vec<&PointResult> = sweep.points.iter().filter(|point| runs(point) < point.worlds).collect();
    let worst = lacking.iter().min_by_key(|point| runs(point))?;
    Some(format!(
        "{metric}: at {} of {} points some runs lack this metric ({}: {} of {} have it); the means ignore them, and they may be \
         the hard cases",
        lacking.len(),
        sweep.points.len(),
        worst.label,
        runs(worst),
        worst.worlds
    ))
}

/// Points out a smaller, and therefore cheaper, version of the best point that is nearly as good.
fn smaller_point_note(
    plan: &Plan,
    sweep: &Sweep,
    may_win: &[bool],
    objective: &Objective,
    best: usize,
) -> Option<String> {
    let mean = |index: usize| sweep.points[index].metrics.get(&objective.metric).map(|item| item.mean);
    let goal = mean(best)?;
    let item = &sweep.points[best];
    let near = |index: &usize| {
        let point = &sweep.points[*index];
        let sound = may_win[*index]
            && point.breaks.is_empty()
            && point.unexpected <= item.unexpected
            && point.failed <= item.failed
            && point.worlds == item.worlds;
        let better = if objective.minimize { Better::Less } else { Better::More };
        sound && mean(*index).is_some_and(|mean| is_within_margin(better, mean, goal, dominance::MARGIN))
    };
    let all =
        dominance::smaller(plan.candidates.iter().map(|item| &item.loaded), &plan.candidates[best].loaded);
    // Points are ordered by value, so the first match is the smallest.
    let index = all.into_iter().find(near)?;
    let summary = sweep.points[index].metrics.get(&objective.metric)?;
    Some(format!(
        "{} is smaller and nearly as good: {}",
        sweep.points[index].label,
        rounded_to(summary.mean, summary.ci95)
    ))
}

fn recommendation(plan: &Plan, sweep: &Sweep, objective: &Objective, best: usize) -> String {
    let point = &sweep.points[best];
    let stats = point
        .metrics
        .get(&objective.metric)
        .map_or("–".into(), |stats| intervals::text(&objective.metric, stats));
    let kept: Vec<&str> = plan.requirements.iter().map(|r| r.text.as_str()).collect();
    let under = if kept.is_empty() { String::new() } else { format!(" under {}", kept.join(", ")) };
    // Find the bounds that the mean meets but individual runs violate.
    let rare = |r: &&Requirement| {
        let breaks = |stats: &Summary| r.holds(stats.mean) && !(r.holds(stats.min) && r.holds(stats.max));
        point.metrics.get(&r.metric).is_some_and(breaks)
    };
    let rare: Vec<&str> = plan.requirements.iter().filter(rare).map(|r| r.text.as_str()).collect();
    let rare = match rare.is_empty() {
        true => String::new(),
        false => format!("; its worst run does not meet {}", rare.join(", ")),
    };
    let chosen = if plan.confirm == 0 {
        "; selected on these seeds, so slightly optimistic; verify it on new ones with --confirm"
    } else {
        ""
    };
    format!("{}{under}: {} ({stats}, {} runs{rare}{chosen})", objective.words(), point.label, point.worlds)
}
