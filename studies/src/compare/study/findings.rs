//! The findings of a comparison, which its text, its JSON document and its pages share.

use checks::stats::summary::Summary;
use reports::data::curve::{Curves, Spacing};
use scenarios::campaigns::RunTable;
use serde_json::Value;
use studies::compare::review::Judged;

use super::review::Review;
use super::{overview, phase_table};
use crate::study::curves::{self, Layout};
use crate::study::failed_checks::FailedChecks;
use crate::study::saved_run::SavedRun;

/// Most metrics that get a curve without `--metric`.
const CURVES_MAX: usize = 3;

pub struct Findings<'a> {
    pub review: &'a Review,
    /// The selected metrics, or else the most important ones that differ.
    pub metrics: Vec<String>,
    pub curves: Curves,
    pub(super) checks: FailedChecks,
    pub(super) saved_run: Option<SavedRun>,
}

impl<'a> Findings<'a> {
    pub fn of(review: &'a Review) -> Findings<'a> {
        let Judged { plan, found, runs, .. } = review.usual();
        let metrics: Vec<String> = if plan.metrics.is_empty() {
            overview::leading(plan, found, CURVES_MAX)
        } else {
            found.metrics.keys().cloned().collect()
        };
        let mut curves = Curves::default();
        if let Some(layout) = Layout::of(&plan.candidates).filter(|layout| layout.spacing != Spacing::Names) {
            let drawn = if !plan.metrics.is_empty() {
                plan.metrics.iter().map(|metric| metric.name.clone()).collect()
            } else if metrics.is_empty() {
                // If nothing differs, a flat curve is the answer.
                Vec::from_iter(overview::first_main(plan, found))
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
        Findings { review, metrics, curves, checks: FailedChecks::of(found.labels.clone(), runs), saved_run }
    }

    /// Returns the sentences on a saved run, if the scenario is one.
    pub(super) fn cures(&self) -> Vec<String> {
        let Judged { found, runs, .. } = self.review.usual();
        self.saved_run.iter().flat_map(|run| run.cures(found.baseline, runs)).collect()
    }

    /// Returns the reason to doubt a cure.
    pub(super) fn doubt(&self) -> Option<String> {
        let Judged { found, runs, .. } = self.review.usual();
        self.saved_run.as_ref()?.doubt(found.baseline, runs)
    }

    /// Returns the sentences that answer the comparison.
    pub(super) fn answer(&self) -> Vec<String> {
        let Judged { plan, found, .. } = self.review.usual();
        let mut sentences = self.cures();
        if let Some(answer) = self.review.answer() {
            sentences.push(answer);
        } else if !plan.metrics.is_empty() {
            // The conclusions end with the recommendation, and then the gates.
            let start = found.conclusions.len().saturating_sub(found.passages.len().max(1));
            sentences.extend_from_slice(&found.conclusions[start..]);
        } else if sentences.is_empty() && self.curves.all.is_empty() {
            sentences.push(match phase_table::table(found) {
                Some(table) => phase_table::trade_off(&table),
                None if self.metrics.is_empty() => found
                    .few_seeds_note()
                    .unwrap_or("no metric differs clearly between the candidates".into()),
                None => format!("the candidates differ in {}", self.metrics.join(", ")),
            });
        }
        if plan.metrics.is_empty() {
            sentences.extend(self.curves.all.iter().map(|curve| curve.headline.clone()));
        }
        if !self.review.has_bad_days() && (!plan.metrics.is_empty() || phase_table::table(found).is_none()) {
            sentences.extend(self.review.usual().hidden_losses());
        }
        sentences.extend(self.review.as_written(&self.checks.sentences("candidates")));
        sentences
    }

    /// Returns the sentences of the page, the answer first.
    #[cfg(feature = "reports")]
    pub fn conclusions(&self) -> Vec<String> {
        let Judged { plan, found, .. } = self.review.usual();
        let answer = self.answer();
        let mut others = self.review.conclusions();
        if plan.metrics.is_empty() && phase_table::table(found).is_some() {
            others = found.warnings();
        }
        others.retain(|sentence| !answer.contains(sentence));
        others.extend((!self.review.has_bad_days()).then(|| super::review::NO_BAD_DAYS.into()));
        answer.into_iter().chain(self.doubt().map(|doubt| format!("Caveat: {doubt}"))).chain(others).collect()
    }

    pub(super) fn add_to(&self, document: &mut Value) {
        document["curves"] = curves::to_json(&self.curves);
        document["failed_checks"] = self.checks.to_json();
        if let Some(run) = &self.saved_run {
            document["saved_run"] = run.to_json(Some(self.review.usual().found.baseline));
            document["saved_run"]["conclusions"] = self.cures().into_iter().chain(self.doubt()).collect();
        }
    }
}

/// Summarizes a candidate's own runs, for a metric that another candidate lacks.
fn unpaired(runs: &RunTable, candidate: usize, metric: &str) -> Option<Summary> {
    let own = runs.iter().filter(|(key, ..)| key.candidate == candidate);
    Summary::of(own.filter_map(|(key, ..)| runs.value(key, metric)).collect())
}
