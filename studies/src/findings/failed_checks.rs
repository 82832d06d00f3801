//! The checks that fail in a study, whether or not its scenario expects that.

use checks::metric::failure_rate::FailureRate;
use checks::stats::proportion::Proportion;
use scenarios::campaigns::failures::Failures;
use scenarios::campaigns::{RunKey, RunTable};
use scenarios::runner::verdicts::doubts::FAULTS;
use serde::Serialize;
use sim_core::types::number::{counted, whole};

/// Most checks that have a column each.
const COLUMNS_MAX: usize = 3;

pub struct FailedChecks {
    labels: Vec<String>,
    /// Each check that fails, with the failures of every candidate.
    by_check: Vec<(String, Vec<Failures>)>,
    /// Each candidate's failures of any check.
    any: Vec<Failures>,
    /// Each check without a verdict in some runs, with their number.
    undecided: Vec<(String, u64)>,
}

/// A check that fails, in a document.
#[derive(Clone, Debug, Serialize)]
pub struct FailedCheckEntry {
    pub check: String,
    pub candidates: Vec<FailuresEntry>,
}

/// The failures of one candidate, in a document.
#[derive(Clone, Debug, Serialize)]
pub struct FailuresEntry {
    pub label: String,
    pub failed: u64,
    pub runs: u64,
    pub interval: [f64; 2],
    /// The first seed that fails.
    pub seed: Option<u64>,
}

impl FailedChecks {
    pub(crate) fn of(labels: Vec<String>, runs: &RunTable) -> FailedChecks {
        let any = Failures::of(runs, FailureRate::AnyCheck, labels.len());
        FailedChecks {
            by_check: Failures::by_check(runs, labels.len()),
            // A caveat names the faults that a run has not tested.
            undecided: Failures::undecided(runs).into_iter().filter(|(check, _)| check != FAULTS).collect(),
            any,
            labels,
        }
    }

    /// Forgets the checks without a verdict.
    pub(crate) fn without_undecided(self) -> FailedChecks {
        FailedChecks { undecided: Vec::new(), ..self }
    }

    /// Returns a sentence for each check that fails or is undecided. `noun` is the plural for the candidates.
    pub fn sentences(&self, noun: &str) -> Vec<String> {
        let sentence = |(check, all): &(String, Vec<Failures>)| {
            let failed = whole(all.iter().map(|own| own.rate.hits).sum());
            let runs = whole(all.iter().map(|own| own.rate.runs).sum());
            let failing: Vec<&str> = all
                .iter()
                .zip(&self.labels)
                .filter(|(own, _)| own.rate.hits > 0)
                .map(|(_, label)| label.as_str())
                .collect();
            let place = match failing.len() {
                count if count == all.len() => format!("with all {noun}"),
                1 | 2 if all.iter().all(|own| own.rate.runs > 0) => {
                    format!("only with {}", failing.join(" and "))
                }
                count => format!("with {count} of {} {noun}", all.len()),
            };
            format!("{} fails in {failed} of {runs} runs, {place}", FailureRate::Check(check).subject())
        };
        let undecided = self.undecided.iter().map(|(check, runs)| {
            format!("{} has no verdict in {}", FailureRate::Check(check).subject(), counted(*runs, "run"))
        });
        self.by_check.iter().map(sentence).chain(undecided).collect()
    }

    /// Returns the bound on the failure rate, if no check fails.
    pub fn bound(&self, noun: &str) -> Option<String> {
        let runs = self
            .any
            .iter()
            .map(|own| own.rate.runs)
            .min()
            .filter(|runs| *runs > 0 && self.by_check.is_empty())?;
        Some(format!(
            "no check fails in {} of each {noun}, so its failure rate is {}",
            counted(runs, "run"),
            Proportion { hits: 0, runs }.bounds()
        ))
    }

    /// Returns the head and the cells of a column for each check that fails, unless `metrics` has its rate.
    pub fn columns(&self, metrics: &[String]) -> Vec<(String, Vec<String>)> {
        let cell =
            |own: &Failures| if own.rate.runs == 0 { "no verdict".into() } else { own.rate.to_string() };
        let column =
            |name: &str, all: &[Failures]| (format!("{name} fails in"), all.iter().map(cell).collect());
        if self.by_check.len() > COLUMNS_MAX {
            return vec![column("a check", &self.any)];
        }
        let others =
            self.by_check.iter().filter(|(check, _)| !metrics.contains(&FailureRate::Check(check).metric()));
        others.map(|(check, all)| column(check, all)).collect()
    }

    /// Returns a check that fails with some candidates, and never with others. Prefers one among `metrics`.
    pub fn with_threshold(&self, metrics: &[String]) -> Option<&str> {
        let passes = |own: &Failures| own.rate.hits == 0 && own.rate.runs > 0;
        let checks =
            self.by_check.iter().filter(|(_, all)| all.iter().any(passes)).map(|(check, _)| check.as_str());
        checks.min_by_key(|check| !metrics.contains(&FailureRate::Check(check).metric()))
    }

    /// Returns the first candidate that fails a check, and its first such seed.
    pub fn first_failure(&self) -> Option<RunKey> {
        self.any
            .iter()
            .enumerate()
            .find_map(|(candidate, own)| Some(RunKey { candidate, seed: own.first_seed? }))
    }

    pub(crate) fn entries(&self) -> Vec<FailedCheckEntry> {
        let entry = |(check, all): &(String, Vec<Failures>)| FailedCheckEntry {
            check: check.clone(),
            candidates: self
                .labels
                .iter()
                .zip(all)
                .map(|(label, own)| FailuresEntry::of(label, *own))
                .collect(),
        };
        self.by_check.iter().map(entry).collect()
    }
}

impl FailuresEntry {
    pub(crate) fn of(label: &str, Failures { rate, first_seed }: Failures) -> FailuresEntry {
        FailuresEntry {
            label: label.into(),
            failed: rate.hits,
            runs: rate.runs,
            interval: rate.interval(),
            seed: first_seed,
        }
    }
}
