//! Runs the seed of a capsule or a link with each candidate. That seed was chosen, so it is no evidence of a rate.

use checks::metric::failure_rate::FailureRate;
use checks::stats::paired::LEVEL;
use checks::stats::permutation_test::sign_test;
use checks::stats::proportion::Proportion;
use checks::verdict::Verdict;
use scenarios::campaigns::failures::Failures;
use scenarios::campaigns::{Candidate, RunKey, RunTable};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::verdicts::doubts::NEARBY;
use scenarios::runner::{Outcome, attempt};
use serde::Serialize;

/// The label of the candidate with the overrides of `--change`.
pub(crate) const AFTER: &str = "after";

pub type Settle<'a> = &'a dyn Fn(&ValidScenario, &mut Outcome);

pub struct SavedRun {
    seed: u64,
    candidates: Vec<Rerun>,
}

/// A saved run in a document.
#[derive(Clone, Debug, Serialize)]
pub struct SavedRunEntry {
    pub seed: u64,
    pub candidates: Vec<RerunEntry>,
    /// Only a comparison has these.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub conclusions: Option<Vec<String>>,
}

#[derive(Clone, Debug, Serialize)]
pub struct RerunEntry {
    pub label: String,
    pub verdict: &'static str,
    pub failed_checks: Vec<String>,
    /// `None` without a baseline that fails, or without a verdict.
    pub cured: Option<bool>,
}

struct Rerun {
    label: String,
    verdict: &'static str,
    checks: Vec<CheckResult>,
    /// The names of the scenario's own checks. Others, such as a panic, have a result only if they fail.
    declared: Vec<String>,
    is_saved_failure: bool,
}

/// The effect of a change on a run that fails.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect {
    Cured,
    StillFails,
    FailsOtherwise,
    Undecided,
}

impl Rerun {
    fn failed(&self) -> impl Iterator<Item = &CheckResult> {
        self.checks.iter().filter(|check| check.verdict.is_fail())
    }

    fn nearby(&self) -> Option<&CheckResult> {
        self.checks.iter().find(|check| check.name == NEARBY)
    }

    /// Returns `None` if the run did not fail `before`.
    fn effect(&self, before: &Rerun) -> Option<Effect> {
        before.failed().next()?;
        let passes = |old: &CheckResult| match self.checks.iter().find(|check| check.name == old.name) {
            Some(check) => check.verdict == Verdict::Pass,
            None => !before.declared.contains(&old.name) && self.verdict == "pass",
        };
        Some(if self.failed().any(|check| before.failed().any(|old| old.name == check.name)) {
            Effect::StillFails
        } else if self.failed().next().is_some() {
            Effect::FailsOtherwise
        } else if before.failed().all(passes) && self.nearby().is_none_or(|own| own.verdict == Verdict::Pass)
        {
            Effect::Cured
        } else {
            Effect::Undecided
        })
    }
}

impl SavedRun {
    /// Returns `None` unless all candidates have the seed of one saved run.
    pub fn of(candidates: &[Candidate]) -> Option<SavedRun> {
        SavedRun::run(candidates, &|_, _| {})
    }

    /// Lets `settle` judge the run of a saved failure that is gone by the runs near it.
    pub(crate) fn settle(self, candidates: &[Candidate], settle: Settle<'_>) -> SavedRun {
        let is_failure = self.candidates.iter().any(|own| own.is_saved_failure);
        is_failure.then(|| SavedRun::run(candidates, settle)).flatten().unwrap_or(self)
    }

    fn run(candidates: &[Candidate], settle: Settle<'_>) -> Option<SavedRun> {
        let seed = candidates.first()?.loaded.seed;
        let seed = seed.filter(|_| candidates.iter().all(|candidate| candidate.loaded.seed == seed))?;
        let rerun = |Candidate { label, loaded }: &Candidate| {
            let mut outcome = attempt(loaded, seed);
            settle(loaded, &mut outcome);
            let declared = loaded.scenario.all_checks().map(|check| check.name()).collect();
            let is_saved_failure = loaded.saved_failure.is_some();
            Rerun {
                label: label.clone(),
                verdict: outcome.verdict(),
                checks: outcome.checks,
                declared,
                is_saved_failure,
            }
        };
        Some(SavedRun { seed, candidates: candidates.iter().map(rerun).collect() })
    }

    /// Names the candidates with which the run fails.
    pub fn sentence(&self) -> String {
        let part = |(verdict, verb): (&str, &str)| {
            let with_verdict = self.candidates.iter().filter(|own| own.verdict == verdict);
            let labels: Vec<&str> = with_verdict.map(|own| own.label.as_str()).collect();
            match labels.len() {
                0 => None,
                count if count == self.candidates.len() => Some(format!("{verb} in every case")),
                _ => Some(format!("{verb} with {}", labels.join(", "))),
            }
        };
        let verbs = [("fail", "fails"), ("pass", "passes"), ("unknown", "is undecided")];
        let parts: Vec<String> = verbs.into_iter().filter_map(part).collect();
        format!("the saved run (seed {}) {}", self.seed, parts.join("; it "))
    }

    /// Says for each other candidate whether it cures the baseline's failure, and what the seeds in `runs` add.
    pub fn cures(&self, baseline: usize, runs: &RunTable) -> Vec<String> {
        let before = &self.candidates[baseline];
        let Some(check) = before.failed().next().map(|check| FailureRate::Check(&check.name)) else {
            return vec![self.sentence()];
        };

        let run = format!("the saved run (seed {})", self.seed);
        let sentence = |(index, own): (usize, &Rerun)| {
            let change =
                if self.candidates.len() == 2 && own.label == AFTER { "the change" } else { &own.label };
            let failure = own.failed().next().map(|check| format!("{}: {}", check.name, check.detail));
            let rate = self.other_seeds(runs, check, index);
            Some(match own.effect(before)? {
                Effect::StillFails => {
                    format!("{change} does not cure {run}, which still fails: {}", failure?)
                }
                Effect::FailsOtherwise => format!("{change} makes {run} fail another check: {}", failure?),
                Effect::Undecided => match own.nearby() {
                    Some(nearby) => format!("{change} does not cure {run}: {}", nearby.detail),
                    None => format!("{change} leaves {run} undecided: {} has no verdict", check.subject()),
                },
                Effect::Cured if rate.hits > 0 => format!(
                    "{change} cures {run}, but with other seeds {} still fails in {rate}",
                    check.subject()
                ),
                Effect::Cured => format!("{change} cures {run}: {} passes", check.subject()),
            })
        };
        self.candidates
            .iter()
            .enumerate()
            .filter(|(index, _)| *index != baseline)
            .filter_map(sentence)
            .collect()
    }

    /// Returns a candidate's failures, without the saved seed.
    fn other_seeds(&self, runs: &RunTable, check: FailureRate<'_>, candidate: usize) -> Proportion {
        let all = Failures::of(runs, check, self.candidates.len())[candidate].rate;
        let saved = runs.value(RunKey { seed: self.seed, candidate }, &check.metric());
        saved.map_or(all, |failed| Proportion { hits: all.hits - failed as u64, runs: all.runs - 1 })
    }

    pub fn fails_with(&self, candidate: usize) -> bool {
        self.candidates[candidate].failed().next().is_some()
    }

    /// Returns whether the run is a failure that a hunt has saved, and a candidate shows no fix for it.
    pub(crate) fn is_unfixed(&self, candidate: usize) -> bool {
        let own = &self.candidates[candidate];
        own.is_saved_failure && own.nearby().is_none_or(|nearby| nearby.verdict != Verdict::Pass)
    }

    /// Returns whether a candidate is free of the baseline's failure, with the saved seed and with those in `runs`. If the
    /// baseline does not fail, the saved run must not fail with the candidate either.
    pub(crate) fn is_cured(&self, baseline: usize, candidate: usize, runs: &RunTable) -> bool {
        let before = &self.candidates[baseline];
        let Some(check) = before.failed().next() else { return !self.fails_with(candidate) };
        self.candidates[candidate].effect(before) == Some(Effect::Cured)
            && self.other_seeds(runs, FailureRate::Check(&check.name), candidate).hits == 0
    }

    /// Returns the first candidate that cures the run.
    pub fn first_cure(&self, baseline: usize) -> Option<usize> {
        self.candidates.iter().position(|own| own.effect(&self.candidates[baseline]) == Some(Effect::Cured))
    }

    /// Returns a caveat if too few other seeds fail to tell a cure from a change of timing.
    pub fn doubt(&self, baseline: usize, runs: &RunTable) -> Option<String> {
        self.first_cure(baseline).filter(|cure| self.candidates[*cure].nearby().is_none())?;
        let check = FailureRate::Check(&self.candidates[baseline].failed().next()?.name);
        let rate = self.other_seeds(runs, check, baseline);
        (sign_test(rate.hits, 0) >= LEVEL).then(|| {
            format!(
                "any change of timing can hide a rare failure, and the other seeds prove little: {} of {} fail without the change",
                rate.hits, rate.runs
            )
        })
    }

    /// A sweep has no baseline.
    pub(crate) fn entry(&self, baseline: Option<usize>) -> SavedRunEntry {
        let entry = |own: &Rerun| {
            let effect = baseline.and_then(|baseline| own.effect(&self.candidates[baseline]));
            let cured =
                effect.filter(|effect| *effect != Effect::Undecided).map(|effect| effect == Effect::Cured);
            let failed_checks = own.failed().map(|check| check.name.clone()).collect();
            RerunEntry { label: own.label.clone(), verdict: own.verdict, failed_checks, cured }
        };
        SavedRunEntry {
            seed: self.seed,
            candidates: self.candidates.iter().map(entry).collect(),
            conclusions: None,
        }
    }
}
