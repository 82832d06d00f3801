//! The gate that comes with every other: a candidate must keep the safety checks that the baseline keeps.

use checks::metric::failure_rate::FailureRate;
use checks::stats::paired::Difference;
use scenarios::campaigns::Candidate;
use scenarios::format::schema::{CheckSpec, Expect};

use super::comparison::Comparison;
use super::gate_result::GateResult;
use super::{RunKey, RunTable};
use crate::intervals;
use crate::looks::Decision;

/// Returns the names of the safety checks that a candidate's scenario expects to hold.
pub(super) fn promises(candidate: &Candidate) -> Vec<String> {
    let scenario = &candidate.loaded.scenario;
    let is_expected =
        |name: &String| matches!(&scenario.expect, Expect::Violates { check, .. } if check == name);
    let safety = scenario.all_checks().filter(|check| check.holds_under_any_faults());
    safety.map(CheckSpec::name).filter(|name| !is_expected(name)).collect()
}

/// Returns a failed gate for each promise that a candidate breaks in some run, and the baseline in none.
pub(super) fn broken(found: &Comparison, runs: &RunTable) -> Vec<GateResult> {
    let mut results = Vec::new();
    for (candidate, promises) in runs.promises.iter().enumerate() {
        results.extend(promises.iter().filter_map(|check| judge(found, runs, candidate, check)));
    }
    results
}

fn judge(found: &Comparison, runs: &RunTable, candidate: usize, check: &str) -> Option<GateResult> {
    let rate = FailureRate::Check(check);
    let verdicts =
        |candidate| found.seeds.iter().map(move |&seed| runs.get(RunKey { seed, candidate })?.fails(rate));
    let is_kept = verdicts(found.baseline).flatten().max() == Some(false);
    let failures: Vec<f64> = verdicts(candidate).flatten().map(f64::from).collect();
    if !is_kept || !failures.contains(&1.0) {
        return None;
    }
    let metric = rate.metric();
    let difference = intervals::of_difference(&metric, Difference::of(&failures, &vec![0.0; failures.len()]));
    Some(GateResult::added(format!("{metric}<=+0"), &found.labels[candidate], Decision::Fails, difference))
}
