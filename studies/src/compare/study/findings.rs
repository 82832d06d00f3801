//! The findings of a comparison, which its text, its JSON document and its pages share.

use checks::stats::summary::Summary;
use reports::data::curve::{Curves, Spacing};
use scenarios::campaigns::RunTable;

use super::importance;
use crate::compare::all_days::review::Review;
use crate::compare::judged::Judged;
use crate::findings::curves::Layout;
use crate::findings::failed_checks::FailedChecks;
use crate::findings::has_error;
use crate::findings::saved_run::SavedRun;

/// Most metrics that get a curve without `--metric`.
const CURVES_MAX: usize = 3;

pub struct Findings {
    pub review: Review,
    /// The selected metrics, or else the most important ones that differ.
    pub metrics: Vec<String>,
    pub curves: Curves,
    pub checks: FailedChecks,
    pub saved_run: Option<SavedRun>,
}

impl Findings {
    pub(super) fn of(review: Review) -> Findings {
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
        Findings { review, metrics, curves, checks, saved_run }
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

    /// Returns false if an error has ended a run, a candidate fails a gate on any day, or a day is skipped. Without gates,
    /// returns false also if a result as written is unexpected or no candidate meets the bounds.
    pub fn is_as_expected(&self) -> bool {
        let Review { days, .. } = &self.review;
        let found = &self.review.usual().found;
        if days.iter().any(|day| has_error(&day.runs)) {
            false
        } else if found.passages.is_empty() {
            found.is_as_expected() && !found.breaks_bounds()
        } else {
            self.review.skipped().is_empty()
                && days.iter().flat_map(|day| &day.found.passages).all(|gate| gate.passes)
        }
    }
}

/// Summarizes a candidate's own runs, for a metric that another candidate lacks.
fn unpaired(runs: &RunTable, candidate: usize, metric: &str) -> Option<Summary> {
    let own = runs.iter().filter(|(key, ..)| key.candidate == candidate);
    Summary::of(own.filter_map(|(key, ..)| runs.value(key, metric)).collect())
}
