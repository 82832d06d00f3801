//! Detects nondeterminism by rerunning each failure that a command finds, and one seed of any custom model.
//!
//! On a mismatch, these functions print a report and return exit code 3.

use std::process::ExitCode;

use scenarios::capsule::Capsule;
use scenarios::determinism::{self, Nondeterminism};
use scenarios::explore::Exploration;
use scenarios::run::attempt;
use scenarios::verdict::Verdict;
use scenarios::{Loaded, panics, registry};

use crate::arguments::ScenarioArgs;
use crate::trouble::{Trouble, cannot};

/// Maximum number of a campaign's scenarios that are checked for determinism.
const SCENARIOS_MAX: usize = 8;

/// One kind of failure in an exploration.
pub struct Finding {
    /// The check's name, or `panic at src/main.rs:14`.
    pub kind: String,
    /// Number of runs with this kind of failure.
    pub runs: u64,
    /// The first run with this kind of failure.
    pub capsule: Capsule,
}

impl Finding {
    /// Returns true if the failure is a panic.
    pub fn is_panic(&self) -> bool {
        self.capsule.check.as_deref() == Some(panics::CHECK)
    }
}

/// Checks one seed of a campaign's scenarios for determinism. If there are many, checks an evenly spaced sample that
/// includes the first and the last.
pub fn sample<'a>(scenarios: impl IntoIterator<Item = &'a Loaded>, seed: u64) -> Option<ExitCode> {
    let all: Vec<&Loaded> = scenarios.into_iter().collect();
    let count = all.len().min(SCENARIOS_MAX);
    let mut chosen = (0..count).map(|index| all[index * (all.len() - 1) / (count - 1).max(1)]);
    report(chosen.try_for_each(|loaded| determinism::sample(loaded, seed)))
}

/// Reruns each capsule and checks that it gives the same result.
pub fn confirm<'a>(capsules: impl IntoIterator<Item = &'a Capsule>) -> Option<ExitCode> {
    report(capsules.into_iter().try_for_each(determinism::confirm))
}

/// Reruns an exploration's failures to confirm them, unless its model is built in.
pub fn confirm_exploration(loaded: &Loaded, found: &Exploration) -> Option<ExitCode> {
    if registry::is_built_in(&loaded.scenario.model) {
        return None;
    }
    confirm(findings(loaded, found).iter().map(|finding| &finding.capsule))
}

/// If `result` is an error, prints it and returns exit code 3.
pub fn report(result: Result<(), Nondeterminism>) -> Option<ExitCode> {
    say!("squall: {}", result.err()?);
    Some(ExitCode::from(3))
}

/// Handles a command that needs a failing run but got none, for the reason `why`. If this same build stored the run as
/// failing, reports nondeterminism instead.
pub fn no_failure(args: &ScenarioArgs, seed: u64, why: &str) -> Result<ExitCode, Trouble> {
    let stored = crate::replay::one(&args.scenario, &args.set).ok().filter(|capsule| {
        let is_own = capsule.build.is_none() && !registry::is_built_in(&capsule.loaded.scenario.model);
        is_own && capsule.seed == seed && capsule.fingerprint.is_some()
    });
    let code = confirm(&stored).ok_or_else(|| cannot(why))?;
    say!("squall: if you have changed the capsule, remove its line `fingerprint`");
    Ok(code)
}

/// Groups an exploration's failures by kind, ordered by first seed. Reruns panicked runs to find the panic's source
/// line.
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
