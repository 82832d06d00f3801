//! Decides whether a capsule's run that no longer fails shows a fix.

use checks::verdict::Verdict;
use scenarios::explore::Exploration;
use scenarios::format::capsule::Capsule;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::verdicts::doubts::NEARBY;
use scenarios::runner::{CheckResult, Outcome, attempt};
use sim_core::types::number::counted;

use super::nearby::{Recheck, confirm_pass};
use super::saved_run::rerun;

/// Judges `outcome` by the runs near it, if it is the run of a saved failure and nothing fails in it. Almost any change
/// ends a rare failure, so the run alone shows no fix. Returns a nearby run that still fails.
pub fn settle(loaded: &ValidScenario, outcome: &mut Outcome) -> Option<Capsule> {
    let (seed, check) = (loaded.seed?, Some(loaded.saved_failure.clone()?));
    if outcome.is_unexpected() || outcome.verdict() == "fail" {
        return None;
    }
    if seed != outcome.record.seed {
        outcome.checks.push(CheckResult::unknown(NEARBY, unfixed(loaded)?));
        (outcome.as_expected, outcome.untested) = (false, Vec::new());
        return None;
    }
    let capsule = Capsule { loaded: loaded.clone(), seed, fingerprint: None, check, build: None };
    let plain = rerun(&capsule);
    let (reason, failing) = match confirm_pass(&capsule, &plain) {
        Recheck::Moved(runs) => {
            confirm(outcome, plain.checks, runs);
            return None;
        }
        Recheck::FailsNearby(found, _) => {
            let failure = &found.loaded.scenario.description;
            (
                format!("the run passes by a change of timing, and a nearby one still fails: {failure}"),
                Some(*found),
            )
        }
        Recheck::Stale(reasons) => (format!("{}; hunt for the bug again", reasons.join("; ")), None),
        Recheck::Fails(_) | Recheck::Passes => return None,
    };
    outcome.checks.push(CheckResult::unknown(NEARBY, reason));
    (outcome.as_expected, outcome.untested) = (false, Vec::new());
    failing
}

/// Lets an exploration of a saved failure pass only if the saved run shows a fix.
pub fn settle_exploration(loaded: &ValidScenario, found: &mut Exploration) {
    if found.as_expected && !found.stopped {
        found.unexpected.extend(unfixed(loaded));
        found.as_expected = found.unexpected.is_empty();
    }
}

/// Returns why the run of a saved failure shows no fix. Other seeds rarely have the failure, so they show none.
fn unfixed(loaded: &ValidScenario) -> Option<String> {
    let seed = loaded.saved_failure.as_ref().and(loaded.seed)?;
    let mut saved = attempt(loaded, seed);
    settle(loaded, &mut saved);
    let worst = saved.checks.iter().find(|check| check.verdict.is_fail());
    let worst = worst.or(saved.checks.iter().rfind(|check| check.verdict.is_unknown()));
    let reason = worst.filter(|_| !saved.as_expected)?;
    Some(format!("the saved run, with seed {seed}, is not fixed: {}", reason.detail))
}

/// Gives a run the verdicts of `checks`, with the nearby runs as the evidence that it lacks.
fn confirm(outcome: &mut Outcome, mut checks: Vec<CheckResult>, runs: u64) {
    for check in checks.iter_mut().filter(|check| outcome.untested.contains(&check.name)) {
        if check.verdict.is_unknown() {
            (check.verdict, check.detail) = (Verdict::Pass, "no violation".into());
        }
    }
    let detail = format!("the failure is also gone in {} with other seeds and times", counted(runs, "run"));
    checks.push(CheckResult { name: NEARBY.into(), verdict: Verdict::Pass, detail });
    outcome.caveats.retain(|caveat| !caveat.is_weighed());
    (outcome.checks, outcome.as_expected, outcome.untested) = (checks, true, Vec::new());
}
