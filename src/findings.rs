//! The failures that a test or a command reports.

use bugs::regressions::Recheck;
use scenarios::explore::{Exploration, FailedCheck};
use scenarios::format::capsule::Capsule;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::{FailureId, Strictness};
use scenarios::runner::{attempt, panics};

/// One kind of failure in an exploration.
pub struct Finding {
    failure: FailureId,
    /// Number of runs with this kind of failure.
    pub runs: u64,
    /// The first run with this kind of failure.
    pub capsule: Capsule,
}

impl Finding {
    /// Returns the check's name, or `panic at src/main.rs:14`.
    pub fn kind(&self) -> String {
        match self.failure.anomaly.as_str() {
            _ if !self.is_panic() => self.failure.check.clone(),
            "" => "panic that does not repeat".into(),
            line => format!("panic at {line}"),
        }
    }

    /// Returns true if the failure is a panic.
    pub fn is_panic(&self) -> bool {
        self.capsule.check.as_deref() == Some(panics::CHECK)
    }
}

/// Groups an exploration's failures by kind, ordered by first seed. Reruns panicked runs to find the panic's source
/// line.
pub fn findings(loaded: &ValidScenario, found: &Exploration) -> Vec<Finding> {
    let mut findings: Vec<Finding> = Vec::new();
    for run in found.runs.notable() {
        let mut add = |failure: FailureId, fingerprint| {
            let strictness =
                if failure.check == panics::CHECK { Strictness::Anomaly } else { Strictness::Check };
            if let Some(known) = findings.iter_mut().find(|known| known.failure.is_same(&failure, strictness))
            {
                known.runs += 1;
                return;
            }
            let check = Some(failure.check.clone());
            let capsule = Capsule { loaded: loaded.clone(), seed: run.seed, fingerprint, check, build: None };
            findings.push(Finding { failure, runs: 1, capsule });
        };
        match &run.result {
            Ok(summary) => {
                for failure in summary.failed.iter().filter_map(FailedCheck::failure) {
                    add(failure, Some(summary.fingerprint));
                }
            }
            Err(_) => {
                let outcome = attempt(loaded, run.seed);
                let any_panic = FailureId::new(panics::CHECK, "");
                let located = any_panic.find(&outcome, Strictness::Check).and_then(FailureId::of);
                add(located.unwrap_or(any_panic), Some(outcome.record.fingerprint));
            }
        }
    }
    findings
}

/// Formats the state of a saved run that passes, unless that is all there is to say.
pub fn recheck_note(name: &str, state: &Recheck) -> Option<String> {
    match state {
        Recheck::FailsNearby(..) => {
            Some(format!("{name} passes by a change of timing: a run with nearby seed and times still fails"))
        }
        Recheck::Stale(reasons) => Some(format!(
            "{name} tests nothing any more: {}; hunt for its bug again, or remove its capsule",
            reasons.join("; ")
        )),
        Recheck::Moved(_) | Recheck::Passes | Recheck::Fails(_) => None,
    }
}
