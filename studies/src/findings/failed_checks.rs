//! The checks that fail in a study, whether or not its scenario expects that.

use checks::metric::failure_rate::FailureRate;
use checks::stats::proportion::Proportion;
use scenarios::campaigns::failures::Failures;
use scenarios::campaigns::{Candidate, RunTable};
use serde_json::{Value, json};
use sim_core::types::number::{counted, whole};

use crate::terminal::screen::Screen;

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

impl FailedChecks {
    pub fn of(labels: Vec<String>, runs: &RunTable) -> FailedChecks {
        let any = Failures::of(runs, FailureRate::AnyCheck, labels.len());
        FailedChecks {
            by_check: Failures::by_check(runs, labels.len()),
            undecided: Failures::undecided(runs),
            any,
            labels,
        }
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

    /// Suggests the command for a failing run.
    pub fn suggest_run(&self, candidates: &[Candidate], screen: &mut Screen) {
        let failing =
            candidates.iter().zip(&self.any).find_map(|(candidate, own)| Some((candidate, own.first_seed?)));
        if let Some((candidate, seed)) = failing {
            screen.suggest_run("a failure", "run", &candidate.loaded, seed);
        }
    }

    /// Returns the value of the key `failed_checks`.
    pub fn to_json(&self) -> Value {
        let entry = |(check, all): &(String, Vec<Failures>)| {
            let candidates: Value =
                self.labels.iter().zip(all).map(|(label, own)| labelled(label, *own)).collect();
            json!({ "check": check, "candidates": candidates })
        };
        self.by_check.iter().map(entry).collect()
    }
}

pub fn labelled(label: &str, failures: Failures) -> Value {
    let mut value = failures.to_json();
    value["label"] = label.into();
    value
}
