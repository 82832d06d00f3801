//! Finds the doubt that makes the answer of a comparison unknown.

use crate::compare::all_days::review::Review;
use crate::compare::judged::Judged;
use crate::findings::doubts::{Doubt, Evidence};

fn evidence(day: &Judged) -> Evidence<'_> {
    Evidence { candidates: &day.plan.candidates, runs: &day.runs }
}

/// Takes back the passes of gates that the runs as written have not earned. Returns the first such doubt.
///
/// A candidate with the baseline's runs passes. Squall applies every setting that it accepts, so that change is harmless.
pub(super) fn of_gates(usual: &mut Judged) -> Option<Doubt> {
    let mut results = usual.found.passages.clone();
    let mut first = None;
    for (candidate, label) in usual.found.labels.iter().enumerate() {
        let is_promised = |check: &String| usual.runs.promises[candidate].contains(check);
        let doubt =
            evidence(usual).doubt(&[candidate], &is_promised).or_else(|| evidence(usual).escape(candidate));
        let Some(doubt) = doubt.or_else(|| usual.reservations.are_incomplete().then_some(Doubt::CutShort))
        else {
            continue;
        };
        for result in results.iter_mut().filter(|own| own.candidate == *label && own.passes()) {
            result.cast_doubt(&doubt.to_string());
            first.get_or_insert_with(|| doubt.clone());
        }
    }
    usual.set_gates(results);
    first
}

/// Returns the doubt about a comparison without gates.
pub(super) fn of_advice(review: &Review, judged: &[usize]) -> Option<Doubt> {
    let usual = review.usual();
    let is_cut = || usual.reservations.are_incomplete() || review.days[1..].iter().any(Judged::is_incomplete);
    // A bound is a question that equal candidates can answer too.
    let is_idle =
        || usual.plan.bounds.is_empty() && review.days.iter().all(|day| evidence(day).are_identical());
    let unknowns =
        || Some(review.deciding_unknowns()).filter(|numbers| !numbers.is_empty()).map(Doubt::Unknowns);
    evidence(usual)
        .doubt(judged, &|_| true)
        .or_else(|| of_winners(review, judged))
        .or_else(|| judged.iter().find_map(|candidate| evidence(usual).escape(*candidate)))
        .or_else(|| is_cut().then_some(Doubt::CutShort))
        .or_else(|| is_idle().then_some(Doubt::NoEffect))
        .or_else(unknowns)
}

/// Returns the doubt about a winner's own runs. The runs of its rivals are no evidence for it.
fn of_winners(review: &Review, judged: &[usize]) -> Option<Doubt> {
    let usual = review.usual();
    let Judged { plan, found, .. } = usual;
    let alone = |candidate: usize| evidence(usual).doubt(&[candidate], &|_| true);
    let mut winners: Vec<usize> =
        plan.metrics.iter().filter_map(|metric| found.metrics.get(&metric.name)?.best).collect();
    if review.has_bad_days() {
        winners.extend(&review.recommendation().chosen);
    }
    // One tested candidate that meets the bounds is enough.
    let within = judged.iter().copied().filter(|own| !found.bounds.is_empty() && found.meets_bounds(*own));
    let of_bounds: Option<Vec<Doubt>> = within.map(alone).collect();
    let of_best = winners.into_iter().filter(|own| judged.contains(own)).find_map(alone);
    of_best.or_else(|| of_bounds?.into_iter().next())
}
