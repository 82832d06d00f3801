//! The failures that a test or a command reports.

use bugs::regressions::Recheck;
use checks::verdict::Verdict;
use scenarios::explore::Exploration;
use scenarios::format::capsule::Capsule;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{attempt, panics};
use sim_core::types::number::counted;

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

/// Groups an exploration's failures by kind, ordered by first seed. Reruns panicked runs to find the panic's source
/// line.
pub fn findings(loaded: &ValidScenario, found: &Exploration) -> Vec<Finding> {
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

/// Formats the warning for a saved run that passes, if the pass does not show that its bug is fixed.
pub fn recheck_warning(name: &str, state: &Recheck) -> Option<String> {
    match state {
        Recheck::FailsNearby(..) => {
            Some(format!("{name} passes by a change of timing: a run with nearby seed and times still fails"))
        }
        Recheck::Stale(reasons) => Some(format!(
            "{name} is stale, so its pass proves nothing: {}; hunt for it again, or remove its capsule",
            reasons.join("; ")
        )),
        Recheck::Moved(runs) => Some(format!(
            "{name} may be stale: its fingerprint has moved, and it passes, as do {} nearby. If you have fixed the bug, \
             delete the capsule's `fingerprint` line; if not, hunt for it again",
            counted(*runs, "run")
        )),
        _ => None,
    }
}
