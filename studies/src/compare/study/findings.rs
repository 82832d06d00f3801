//! The findings of a comparison, which its text, its JSON document and its pages share.

use checks::stats::summary::Summary;
use reports::data::curve::{Curves, Spacing};
use scenarios::campaigns::RunTable;

use super::{doubts, importance};
use crate::compare::all_days::recommendation::open_bound;
use crate::compare::all_days::review::Review;
use crate::compare::gate_result::GateResult;
use crate::compare::judged::Judged;
use crate::findings::curves::Layout;
use crate::findings::failed_checks::FailedChecks;
use crate::findings::has_error;
use crate::findings::saved_run::{AFTER, SavedRun, Settle};
use crate::looks::Decision;

/// Most metrics that get a curve without `--metric`.
const CURVES_MAX: usize = 3;

pub struct Findings {
    pub review: Review,
    /// The selected metrics, or else the most important ones that differ.
    pub metrics: Vec<String>,
    pub curves: Curves,
    pub checks: FailedChecks,
    pub saved_run: Option<SavedRun>,
    /// Whether the candidates are one scenario before and after a change.
    is_of_change: bool,
    /// The candidates that decide the exit code.
    judged: Vec<usize>,
}

impl Findings {
    pub(super) fn of(mut review: Review, is_of_change: bool) -> Findings {
        let found = &review.usual().found;
        let is_judged = |own: &usize| {
            if is_of_change {
                found.labels[*own] == AFTER
            } else {
                found.passages.is_empty() || *own != found.baseline
            }
        };
        let judged = Vec::from_iter((0..found.labels.len()).filter(is_judged));
        if found.passages.is_empty() && !review.is_stopped() {
            review.doubt = doubts::of_advice(&review, &judged);
        }
        let Judged { plan, found, runs, .. } = review.usual();
        let metrics: Vec<String> = if plan.metrics.is_empty() {
            importance::leading(plan, found, CURVES_MAX)
        } else {
            found.metrics.keys().cloned().collect()
        };
        let mut curves = Curves::default();
        if let Some(layout) = Layout::of(&plan.candidates).filter(|layout| layout.spacing != Spacing::Names) {
            let drawn = if !plan.metrics.is_empty() {
                plan.metrics.iter().map(|metric| metric.name.clone()).collect()
            } else if metrics.is_empty() {
                // If nothing differs, a flat curve is the answer.
                Vec::from_iter(importance::first_main(plan, found))
            } else {
                metrics.clone()
            };
            curves = layout.curves(&drawn, runs, &|index, name| match found.metrics.get(name) {
                Some(paired) => Some(paired.candidates[index]),
                None => unpaired(runs, index, name),
            });
            curves.caveats = review.caveats().sentences();
        }
        let saved_run = if review.is_stopped() { None } else { SavedRun::of(&plan.candidates) };
        let checks = FailedChecks::of(found.labels.clone(), runs);
        Findings { review, metrics, curves, checks, saved_run, is_of_change, judged }
    }

    /// Judges each cure of a saved failure again, by the runs near it.
    pub fn settle(&mut self, settle: Settle<'_>) {
        let candidates = &self.review.usual().plan.candidates;
        self.saved_run = self.saved_run.take().map(|run| run.settle(candidates, settle));
    }

    /// Returns the sentences on a saved run, if the scenario is one.
    pub fn cures(&self) -> Vec<String> {
        let Judged { found, runs, .. } = self.review.usual();
        self.saved_run.iter().flat_map(|run| run.cures(found.baseline, runs)).collect()
    }

    /// Returns the reason to doubt a cure.
    pub fn doubt(&self) -> Option<String> {
        let Judged { found, runs, .. } = self.review.usual();
        self.saved_run.as_ref()?.doubt(found.baseline, runs)
    }

    /// Returns all reasons to doubt the findings.
    pub fn caveats(&self) -> Vec<String> {
        let mut sentences = self.review.caveats().sentences();
        sentences.extend(self.review.coverage.iter().flat_map(|own| own.caveats.clone()));
        sentences
    }

    /// Returns whether the command exits with 0. Every gate must pass on every day, and some candidate must meet the
    /// bounds. Without gates, no run as written may be unexpected. With gates, the baseline does not count. After a change,
    /// only the changed candidate does.
    pub fn is_as_expected(&self) -> bool {
        let review = &self.review;
        let Judged { found, runs, .. } = review.usual();
        let judged = || self.judged.iter().copied();
        let meets_bounds = |own: usize| {
            found.meets_bounds(own) && review.days.iter().all(|day| open_bound(day, own).is_none())
        };
        let is_cured = |own| self.saved_run.as_ref().is_none_or(|run| run.is_cured(0, own, runs));
        let is_sound = |own: usize| match self.is_of_change {
            // A cure is no surprise, even if the scenario expects the failure.
            true => !runs
                .iter()
                .any(|(key, run, _)| key.candidate == own && run.verdict != "pass" && run.is_unexpected()),
            false => found.unexpected[own] == 0,
        };
        let passes = if found.passages.is_empty() {
            judged().all(is_sound)
        } else {
            review.skipped().is_empty()
                && review.days.iter().flat_map(|day| &day.found.passages).all(GateResult::passes)
        };
        passes
            && review.doubt.is_none()
            && !review.is_stopped()
            && !review.days.iter().any(|day| has_error(&day.runs))
            && (found.bounds.is_empty() || judged().any(meets_bounds))
            && (!self.is_of_change || judged().all(is_cured))
            && !self.saved_run.as_ref().is_some_and(|run| judged().all(|own| run.is_unfixed(own)))
    }

    pub(super) fn verdict(&self) -> Decision {
        let review = &self.review;
        let has_gate = |decision| {
            review.days.iter().flat_map(|day| &day.found.passages).any(|gate| gate.decision == decision)
        };
        let is_open = |own: &usize| {
            let open = Vec::from_iter(review.days.iter().filter_map(|day| open_bound(day, *own)));
            !open.is_empty() && open.iter().all(|bound| bound.by_interval[*own] != Decision::Fails)
        };
        let is_undecided = has_gate(Decision::Undecided)
            || review.doubt.is_some()
            || !review.skipped().is_empty()
            || self.judged.iter().any(is_open);
        if self.is_as_expected() {
            Decision::Passes
        } else if review.is_stopped() || is_undecided && !has_gate(Decision::Fails) {
            Decision::Undecided
        } else {
            Decision::Fails
        }
    }
}

/// Summarizes a candidate's own runs, for a metric that another candidate lacks.
fn unpaired(runs: &RunTable, candidate: usize, metric: &str) -> Option<Summary> {
    let own = runs.iter().filter(|(key, ..)| key.candidate == candidate);
    Summary::of(own.filter_map(|(key, ..)| runs.value(key, metric)).collect())
}
