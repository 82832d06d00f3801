//! Guards against nondeterminism: commands repeat their findings, and one seed of a model from another crate.
//!
//! A guard that finds a difference prints its report and returns exit code 3.

use std::process::ExitCode;

use scenarios::capsule::Capsule;
use scenarios::determinism::{self, Nondeterminism};
use scenarios::explore::Exploration;
use scenarios::run::attempt;
use scenarios::verdict::Verdict;
use scenarios::{Loaded, panics, registry};

use crate::arguments::ScenarioArgs;
use crate::trouble::{Trouble, cannot};

/// The most scenarios of one campaign that are repeated.
const SCENARIOS_MAX: usize = 8;

/// One kind of failure in an exploration.
pub struct Finding {
    /// The check's name, or `panic at src/main.rs:14`.
    pub kind: String,
    /// Number of runs that fail so.
    pub runs: u64,
    /// The first of them.
    pub capsule: Capsule,
}

impl Finding {
    /// Whether the runs panic.
    pub fn is_panic(&self) -> bool {
        self.capsule.check.as_deref() == Some(panics::CHECK)
    }
}

/// Repeats one seed of a campaign's scenarios. Of many scenarios, it takes a few at even distances, with the first and the last.
pub fn sample<'a>(scenarios: impl IntoIterator<Item = &'a Loaded>, seed: u64) -> Option<ExitCode> {
    let all: Vec<&Loaded> = scenarios.into_iter().collect();
    let count = all.len().min(SCENARIOS_MAX);
    let mut chosen = (0..count).map(|index| all[index * (all.len() - 1) / (count - 1).max(1)]);
    report(chosen.try_for_each(|loaded| determinism::sample(loaded, seed)))
}

/// Repeats findings.
pub fn confirm<'a>(capsules: impl IntoIterator<Item = &'a Capsule>) -> Option<ExitCode> {
    report(capsules.into_iter().try_for_each(determinism::confirm))
}

/// Repeats the findings of an exploration, if its model is from another crate.
pub fn confirm_exploration(loaded: &Loaded, found: &Exploration) -> Option<ExitCode> {
    if registry::is_built_in(&loaded.scenario.model) {
        return None;
    }
    confirm(findings(loaded, found).iter().map(|finding| &finding.capsule))
}

/// Prints the result of a comparison, if the runs differ.
pub fn report(result: Result<(), Nondeterminism>) -> Option<ExitCode> {
    say!("squall: {}", result.err()?);
    Some(ExitCode::from(3))
}

/// Ends a command that needs a failure and has found none, for the reason `why`. If this very program stored the run as failing,
/// the model is not deterministic.
pub fn no_failure(args: &ScenarioArgs, seed: u64, why: &str) -> Result<ExitCode, Trouble> {
    let stored = crate::replay::one(&args.scenario, &args.set).ok().filter(|capsule| {
        let is_own = capsule.build.is_none() && !registry::is_built_in(&capsule.loaded.scenario.model);
        is_own && capsule.seed == seed && capsule.fingerprint.is_some()
    });
    let code = confirm(&stored).ok_or_else(|| cannot(why))?;
    say!("squall: if you have changed the capsule, remove its line `fingerprint`");
    Ok(code)
}

/// The failures of an exploration by kind, in the order of their first seeds. A run that panicked runs again, for its source line.
pub fn findings(loaded: &Loaded, found: &Exploration) -> Vec<Finding> {
    let mut findings: Vec<Finding> = Vec::new();
    for run in &found.runs {
        let mut add = |kind: String, check: &str, fingerprint| {
            if let Some(known) = findings.iter_mut().find(|finding| finding.kind == kind) {
                known.runs += 1;
                return;
            }
            let check = Some(check.to_string());
            let capsule = Capsule { loaded: loaded.clone(), seed: run.seed, fingerprint, check, build: None };
            findings.push(Finding { kind, runs: 1, capsule });
        };
        match &run.result {
            Ok(summary) => {
                let failed = summary.failed.iter().filter(|check| check.is_fail());
                failed.for_each(|check| add(check.name.clone(), &check.name, Some(summary.fingerprint)));
            }
            Err(_) => {
                let outcome = attempt(loaded, run.seed);
                let panic = outcome.checks.iter().find(|check| check.name == panics::CHECK);
                let kind = match panic.map(|check| &check.verdict) {
                    Some(Verdict::Fail(witness)) => format!("panic at {}", witness.anomaly),
                    _ => "panic that does not repeat".into(),
                };
                add(kind, panics::CHECK, Some(outcome.record.fingerprint));
            }
        }
    }
    findings
}
