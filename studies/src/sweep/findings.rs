//! The findings of a sweep, which its text, its JSON document and its page share.

use reports::data::curve::{Curves, Spacing};
use scenarios::campaigns::RunTable;
use scenarios::campaigns::caveat_tally::CaveatTally;

use super::onsets::Thresholds;
use super::{Plan, Sweep};
use crate::findings::curves::Layout;
use crate::findings::doubts::{Doubt, Evidence, other_caveats};
use crate::findings::failed_checks::FailedChecks;
use crate::findings::has_error;
use crate::findings::saved_run::{SavedRun, Settle};
use crate::looks::Decision;
use crate::options::parameter::Values;
use crate::varied::caveats;

pub struct Findings {
    /// The plan, with the points that a search has added.
    pub plan: Plan,
    pub result: Sweep,
    pub runs: RunTable,
    pub metrics: Vec<String>,
    pub curves: Curves,
    pub caveats: CaveatTally,
    pub checks: FailedChecks,
    pub thresholds: Option<Thresholds>,
    /// The reason why the answer is unknown.
    pub doubt: Option<Doubt>,
    /// The command that repeats the sweep.
    pub command: String,
    pub(super) saved_run: Option<SavedRun>,
}

impl Findings {
    /// Returns the findings in the runs of all shards.
    pub fn of_shards(plan: Plan, overrides: &[String], runs: RunTable) -> Findings {
        let (result, command) = (plan.judge(&runs), super::reproduction::command(&plan, overrides, None));
        Findings::new(plan, result, runs, None, command)
    }

    pub(super) fn new(
        plan: Plan,
        result: Sweep,
        runs: RunTable,
        thresholds: Option<Thresholds>,
        command: String,
    ) -> Findings {
        let metrics = plan.listed_metrics(&runs);
        let caveats = caveats::of_study(&plan.candidates, &metrics, &runs);
        let mut curves = Curves::default();
        if let Some(mut layout) = Layout::of(&plan.candidates) {
            let on_axis = plan.parameters.iter().find(|parameter| parameter.path == layout.path);
            if let Some(Values::Range(range)) =
                on_axis.map(|own| &own.values).filter(|_| layout.spacing != Spacing::Names)
            {
                layout.spacing = if range.log { Spacing::Log } else { Spacing::Linear };
            }
            curves = layout
                .curves(&metrics, &runs, &|point, metric| result.points[point].metrics.get(metric).copied());
            curves.caveats = caveats.sentences();
            let onsets = thresholds.iter().flat_map(|found| &found.onsets);
            curves.brackets = onsets
                .filter_map(|own| Some([own.passes?, own.fails?].map(|point| layout.levels[point].x)))
                .collect();
        }
        if let Some([sentence]) = thresholds.as_ref().map(|found| found.sentences(&plan)).as_deref()
            && let Some(first) = curves.all.first_mut().filter(|_| plan.spec.objective.is_none())
        {
            first.headline.clone_from(sentence);
        }
        let checks = FailedChecks::of(plan.candidates.iter().map(|own| own.label.clone()).collect(), &runs);
        let saved_run = if result.stopped { None } else { SavedRun::of(&plan.candidates) };
        let doubt = doubt(&plan, &result, &runs, thresholds.as_ref()).filter(|_| !result.stopped);
        Findings {
            plan,
            command,
            result,
            runs,
            metrics,
            curves,
            caveats,
            checks,
            thresholds,
            doubt,
            saved_run,
        }
    }

    /// Judges each cure of a saved failure again, by the runs near it.
    pub fn settle(&mut self, settle: Settle<'_>) {
        self.saved_run = self.saved_run.take().map(|run| run.settle(&self.plan.candidates, settle));
    }

    /// Returns the caveats that the answer does not state.
    pub fn other_caveats(&self) -> Vec<String> {
        other_caveats(self.caveats.clone(), self.doubt.as_ref(), &self.runs).sentences()
    }

    /// Returns the conclusions, the answer first.
    pub fn conclusions(&self) -> Vec<String> {
        let mut sentences =
            Vec::from_iter(self.thresholds.iter().flat_map(|found| found.sentences(&self.plan)));
        match &self.doubt {
            Some(Doubt::NoVerdict) => sentences.push(Doubt::NoVerdict.to_string()),
            Some(doubt) => sentences.insert(0, doubt.sentence()),
            None => {}
        }
        if self.result.stopped {
            return sentences;
        }
        let has_best = self.plan.spec.objective.is_some() && !self.result.conclusions.is_empty();
        let (best, others) = self.result.conclusions.split_at(usize::from(has_best));
        sentences.extend_from_slice(best);
        sentences.extend(self.curves.all.iter().map(|curve| curve.headline.clone()));
        sentences.dedup();
        sentences.extend(self.checks.sentences("points"));
        sentences.extend(self.checks.bound("point"));
        sentences.extend(self.saved_run.iter().map(SavedRun::sentence));
        sentences.extend_from_slice(others);
        sentences
    }

    /// Returns false if the answer is unknown, an error has ended a run, no point meets the bounds, or the winner has
    /// unexpected results or still has a saved failure. A search for a threshold needs a value that passes, unless the scenario expects the failure.
    pub fn is_as_expected(&self) -> bool {
        let Findings { plan, result, runs, thresholds, .. } = self;
        let is_unexpected =
            |point: usize| runs.iter().any(|(key, run, _)| key.candidate == point && run.is_unexpected());
        let always_fails = |found: &Thresholds| {
            found.onsets.iter().all(|onset| onset.passes.is_none())
                && found.onsets.iter().filter_map(|onset| onset.fails).any(is_unexpected)
        };
        self.doubt.is_none()
            && !has_error(runs)
            && !result.is_infeasible(plan)
            && !result.winner(plan).is_some_and(is_unexpected)
            && !result
                .winner(plan)
                .zip(self.saved_run.as_ref())
                .is_some_and(|(point, run)| run.is_unfixed(point))
            && !thresholds.as_ref().is_some_and(always_fails)
    }

    pub(super) fn verdict(&self) -> Decision {
        let result = &self.result;
        if self.is_as_expected() && !result.stopped {
            Decision::Passes
        } else if result.stopped
            || self.doubt.is_some()
            || result.has_undecided && result.is_infeasible(&self.plan)
        {
            Decision::Undecided
        } else {
            Decision::Fails
        }
    }
}

/// A plain curve shows what the scenario's values give, so only a choice or a threshold needs an effect and known numbers.
fn doubt(plan: &Plan, result: &Sweep, runs: &RunTable, thresholds: Option<&Thresholds>) -> Option<Doubt> {
    let evidence = Evidence { candidates: &plan.candidates, runs };
    let chooses = thresholds.is_some() || plan.spec.objective.is_some() || plan.pareto.is_some();
    let decides = chooses || !plan.requirements.is_empty();
    let mut winners = result.winner(plan).into_iter().chain(result.front.iter().copied());
    evidence
        .doubt(&plan.all_indexes(), &|_| decides)
        .or_else(|| winners.find_map(|point| evidence.doubt(&[point], &|_| true)))
        .or_else(|| thresholds.is_some_and(Thresholds::is_unknown).then_some(Doubt::NoVerdict))
        .or_else(|| (chooses && evidence.are_identical()).then_some(Doubt::NoEffect))
        .or_else(|| Doubt::of_assumptions(runs).filter(|_| decides))
}
