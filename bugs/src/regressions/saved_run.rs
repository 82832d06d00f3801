//! Judges one run by the check that a capsule was saved for.

use checks::verdict::Verdict;
use models::interface::external;
use scenarios::format::capsule::Capsule;
use scenarios::format::limits;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::caveats::Caveat;
use scenarios::runner::{Outcome, attempt, panics};

use super::Failure;

/// A run that does not have the saved failure.
pub(super) struct Pass {
    /// Whether the system has worked, and kept the promise. A fix may do so by refusing the operation that showed the bug.
    pub(super) has_verdict: bool,
    /// Whether a check fails that the search's own changes may have broken.
    pub(super) fails_otherwise: bool,
    /// The reasons why the run may have missed the bug.
    pub(super) doubts: Vec<String>,
}

impl Pass {
    pub(super) fn without_verdict(reason: String) -> Pass {
        Pass { has_verdict: false, fails_otherwise: false, doubts: vec![reason] }
    }
}

/// Makes a capsule's run. Its operations have sufficed for the failure, so they suffice for a pass.
pub(super) fn rerun(capsule: &Capsule) -> Outcome {
    attempt(&ValidScenario { needs_evidence: false, ..capsule.loaded.clone() }, capsule.seed)
}

/// Judges a run of `loaded` by the capsule's check. Without one, every check counts.
pub(super) fn judge(capsule: &Capsule, loaded: &ValidScenario, outcome: Outcome) -> Result<Pass, Failure> {
    let named = |name: &str| outcome.checks.iter().find(|check| check.name == name);
    if named(panics::CHECK).is_some() {
        return Err(Failure::Panic);
    }
    let own = || outcome.checks.iter().filter(|check| Some(&check.name) == capsule.check.as_ref());
    let fails = match capsule.check {
        Some(_) => own().any(|check| check.verdict.is_fail()),
        None => outcome.is_unexpected(),
    };
    if fails {
        return Err(Failure::Check(Box::new(outcome)));
    }
    if let Some(ended) = named(limits::CHECK).or(named(external::CHECK)) {
        return Ok(Pass::without_verdict(ended.detail.clone()));
    }
    // A run has these checks only if they do not pass.
    let is_listed =
        |name: &&String| ![panics::CHECK, external::CHECK, "invariants", "deadlock"].contains(&name.as_str());
    if let Some(name) = capsule.check.as_ref().filter(is_listed).filter(|name| named(name).is_none()) {
        return Ok(Pass::without_verdict(format!("its scenario has no check \"{name}\"")));
    }
    if let Some(idle) = outcome.caveats.iter().find(|caveat| matches!(caveat, Caveat::NoSuccess { .. })) {
        return Ok(Pass::without_verdict(idle.to_string()));
    }
    let undecided = own().filter(|check| check.verdict != Verdict::Pass);
    let has_verdict = undecided.clone().all(|check| outcome.untested.contains(&check.name));
    let mut doubts: Vec<String> =
        undecided.map(|check| format!("\"{}\" is undecided: {}", check.name, check.detail)).collect();
    if !loaded.scenario.faults.is_empty() && outcome.record.faults.is_empty() {
        doubts.push("none of its faults was injected".into());
    }
    doubts.extend(outcome.unapplied(loaded));
    Ok(Pass { has_verdict, fails_otherwise: false, doubts })
}
