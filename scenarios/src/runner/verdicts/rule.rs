//! The rule for verdicts: whether a run is as its scenario expects, and how much evidence a campaign needs.
//!
//! A run is as expected only if its checks have decided. An undecided run is either *untested*, because nothing happened
//! that a check could judge, or it may hide a failure, as a run at a limit does. A campaign tolerates only the first
//! kind, and only while [`is_enough`] holds.

use std::collections::BTreeSet;

use checks::verdict::Verdict;
use models::interface::external;

use super::CheckResult;
use crate::format::schema::{CheckSpec, Expect, Scenario};

/// Number of runs with evidence that suffices for a campaign of any size.
const TESTED_RUNS_MIN: u64 = 100;

/// Returns whether `tested` runs with evidence suffice for a campaign of `runs`.
#[must_use]
pub fn is_enough(tested: u64, runs: u64) -> bool {
    tested >= runs.div_ceil(2).clamp(1, TESTED_RUNS_MIN)
}

/// Returns the reason why a campaign is undecided, if too few of its `runs` have evidence for a check.
#[must_use]
pub fn shortage(check: &str, tested: u64, runs: u64) -> Option<String> {
    let required = format!("a pass requires half of them, or {TESTED_RUNS_MIN}");
    (!is_enough(tested, runs))
        .then(|| format!("{check} has a verdict in {tested} of {runs} runs; {required}"))
}

/// Returns the reason why a hunt is undecided, if most of its `runs` have stopped at a limit. Each may hide a failure.
#[must_use]
pub fn too_many_cut_short(cut_short: u64, runs: u64) -> Option<String> {
    (2 * cut_short > runs)
        .then(|| format!("a limit cut {cut_short} of {runs} runs short; raise `run.limits`"))
}

/// Returns whether a run may leave a check undecided, provided that another check decides. One run of a campaign
/// suffices for `Sometimes`, and a model may have no invariants.
#[must_use]
pub fn is_optional(scenario: &Scenario, check: &str) -> bool {
    let is_without_invariants = || !scenario.model.get().constants().has_invariants;
    scenario.is_sometimes_check(check) || check == CheckSpec::Invariants.name() && is_without_invariants()
}

/// Returns whether a run is as expected, and otherwise the checks whose lack of evidence is the only obstacle.
/// `lacking` names the checks that are undecided for lack of evidence.
pub(crate) fn judge(
    scenario: &Scenario,
    expect: &Expect,
    checks: &[CheckResult],
    mut lacking: Vec<String>,
) -> (bool, Vec<String>) {
    // Two checks may have one name, and a campaign counts runs.
    let mut seen = BTreeSet::new();
    lacking.retain(|name| seen.insert(name.clone()));
    if checks.iter().any(|check| !check.verdict.is_unknown()) {
        lacking.retain(|name| !is_optional(scenario, name));
    }
    if !meets(scenario, expect, checks, &lacking) {
        return (false, Vec::new());
    }
    // A demonstration that has shown its violation needs no further evidence.
    if checks.iter().any(|check| check.verdict.is_fail() && is_expected(expect, &check.name)) {
        lacking.clear();
    }
    (lacking.is_empty(), lacking)
}

fn is_expected(expect: &Expect, name: &str) -> bool {
    matches!(expect, Expect::Violates { check, .. } if check == name)
}

/// Returns whether the verdicts, other than those of `lacking`, match the expectation.
///
/// A check that is expected to fail on only some seeds matches with either a pass or a failure. If its minimum failure
/// share is 0% and it passes, failed `Reaches` checks are accepted too, since the run need not reach the bug.
fn meets(scenario: &Scenario, expect: &Expect, checks: &[CheckResult], lacking: &[String]) -> bool {
    let (least, most) = match expect {
        Expect::Violates { share, .. } => (share.0.get(), share.1.get()),
        Expect::Holds => (0.0, 0.0),
    };
    let mut expected = checks.iter().filter(|check| is_expected(expect, &check.name));
    let shown = expected.clone().find(|check| check.verdict.is_fail());
    let is_cured = least == 0.0 && expected.any(|check| check.verdict == Verdict::Pass);
    // A violated invariant ends the run, which leaves the other checks undecided.
    let has_stopped = shown.is_some_and(|check| check.name == CheckSpec::Invariants.name());
    let mut specs = scenario.all_checks();
    checks.iter().all(|result| {
        let spec = specs.next();
        let is_expected = is_expected(expect, &result.name);
        match &result.verdict {
            Verdict::Pass => !is_expected || least < 1.0,
            Verdict::Unknown(_) if lacking.contains(&result.name) => true,
            Verdict::Unknown(_) => {
                !is_expected && spec.is_some() && (has_stopped || is_optional(scenario, &result.name))
            }
            Verdict::Fail(_) if is_expected => most > 0.0,
            // A process that stays down may be the very failure that the scenario shows with another check.
            Verdict::Fail(_) if result.name == external::CHECK => shown.is_some(),
            Verdict::Fail(_) => is_cured && matches!(spec, Some(CheckSpec::Reaches(_))),
        }
    })
}
