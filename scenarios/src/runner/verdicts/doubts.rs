//! Withdraws the passes that a doubt could reverse.

use checks::consistency::vacuity;
use checks::metric::{self, Metrics};
use checks::verdict::Verdict;
use sim_core::records::Record;
use sim_core::types::number::whole;
use sim_core::{Entry, Outcome, Reason};

use super::{CheckResult, evidence, faults};
use crate::format::schema::{CheckClass, CheckSpec, Scenario};
use crate::runner::caveats::Caveat;

/// Name of the undecided check of a run that has not tested its faults.
pub const FAULTS: &str = "faults";
/// Name of the undecided check of a run that has left a program's own checks or its recovery untested.
pub const EVIDENCE: &str = "program evidence";

/// Name of the check that has the result of the runs near a saved failure.
pub const NEARBY: &str = "nearby runs";

/// The share of successes below which their latency alone is no pass.
const SUCCESSES_MIN: f64 = 0.9;

/// Qualifies the passes that leave out some of the work, and adds a caveat for each that has too little evidence.
pub(crate) fn weigh(
    scenario: &Scenario,
    (record, metrics): (&Record, &Metrics),
    results: &mut [CheckResult],
    caveats: &mut Vec<Caveat>,
) {
    let are_blocked = caveats.iter().any(|caveat| matches!(caveat, Caveat::ClientsBlocked { .. }));
    let lost = metric::LOST_WORK
        .iter()
        .filter_map(|name| metrics.get(*name))
        .fold(0.0, |most: f64, lost| most.max(*lost));
    for (check, result) in
        scenario.all_checks().zip(&mut *results).filter(|(_, result)| result.verdict == Verdict::Pass)
    {
        match check {
            _ if are_blocked && samples_the_load(check) => {
                result.withdraw(format!(
                    "{}, but closed-loop clients were blocked and sent nothing",
                    result.detail
                ));
            }
            CheckSpec::Latency { share, .. } if hides_failures(scenario, (record, metrics), share.get()) => {
                let advice = "but it leaves out too many operations without a result; add `Available`, or use `Objective`";
                result.withdraw(format!("{}, {advice}", result.detail));
            }
            CheckSpec::Metric(name, ..) if lost > 0.0 && metric::is_delivery_time(name) => {
                result.detail += &format!("; it leaves out lost work: {}", whole(lost as u64));
            }
            _ => {}
        }
    }
    caveats.extend(evidence::doubts(scenario, (record, metrics), results));
}

/// Makes the verdict unknown wherever `caveats` say that the run has tested too little. Returns the names of those checks.
pub(crate) fn withdraw(
    scenario: &Scenario,
    results: &mut Vec<CheckResult>,
    caveats: &[Caveat],
) -> Vec<String> {
    let mut withdrawn = Vec::new();
    for result in results.iter_mut().filter(|result| result.verdict == Verdict::Pass) {
        if let Some(doubt) = caveats.iter().find(|caveat| caveat.concerns(&result.name)) {
            result.withdraw(doubt.to_string());
            withdrawn.push(result.name.clone());
        }
    }
    // A failure stands whatever else the run has missed. Without checks, the run claims nothing.
    if caveats.is_empty()
        || caveats.contains(&Caveat::NoCheck)
        || results.iter().any(|result| result.verdict.is_fail())
    {
        return withdrawn;
    }
    let singly: Vec<Caveat> = caveats.iter().flat_map(Caveat::split).collect();
    let untested = faults::untested(scenario, singly.iter().map(|caveat| (caveat, 1)), 1);
    let of_faults =
        (!untested.is_empty()).then(|| Vec::from_iter(untested.iter().map(about_faults)).join(". "));
    let of_programs =
        caveats.iter().find(|caveat| matches!(caveat, Caveat::NotReady { .. } | Caveat::Untested { .. }));
    for (name, doubt) in [(FAULTS, of_faults), (EVIDENCE, of_programs.map(ToString::to_string))] {
        if let Some(doubt) = doubt {
            results.push(CheckResult::unknown(name, doubt));
            withdrawn.push(name.into());
        }
    }
    withdrawn
}

/// Returns the sentence of a caveat about untested faults, with the change that would settle it.
#[must_use]
pub fn about_faults(caveat: &Caveat) -> String {
    let advice = match caveat {
        Caveat::FaultNeverInjected { .. } => "change the trigger or the target, or lengthen `run.duration`",
        _ => "choose a fault, a target or a time that affects this system",
    };
    format!("{caveat}; {advice}")
}

/// Returns the names of the checks that have found nothing to judge. Other undecided checks may hide a failure.
pub(crate) fn vacuous(
    scenario: &Scenario,
    (record, metrics): (&Record, &Metrics),
    results: &[CheckResult],
    caveats: &[Caveat],
) -> Vec<String> {
    let is_behind = caveats.iter().any(|caveat| matches!(caveat, Caveat::UnfinishedWork { .. }));
    let is_vacuous = |check: &CheckSpec| match check {
        // With something to judge, these searches have given up.
        CheckSpec::Linearizable | CheckSpec::Sequential | CheckSpec::Causal | CheckSpec::CausalMemory => {
            vacuity::observations(&record.history).next().is_none()
                || vacuity::linearizability_vacuity(&record.history).is_some()
        }
        CheckSpec::Metric(name, ..) => !is_behind && !metrics.contains_key(name),
        _ => match check.class() {
            CheckClass::Values | CheckClass::State | CheckClass::Marks => true,
            CheckClass::Effects | CheckClass::Objective => !is_behind,
            // The run may have ended during a stall, and the reasons of a custom check are its own.
            CheckClass::Progress | CheckClass::Metric | CheckClass::Custom { .. } => false,
        },
    };
    let undecided = scenario.all_checks().zip(results).filter(|(_, result)| result.verdict.is_unknown());
    undecided.filter(|(check, _)| is_vacuous(check)).map(|(_, result)| result.name.clone()).collect()
}

/// Returns whether the latency of the successes says too little, and no other check counts the failures. An operation that has
/// timed out may be beyond any limit.
fn hides_failures(scenario: &Scenario, (record, metrics): (&Record, &Metrics), share: f64) -> bool {
    if scenario.all_checks().any(counts_failures) {
        return false;
    }
    let ended_by = |reason: Reason| {
        let has_reason = |entry: &&Entry| matches!(entry.outcome, Outcome::Failed(own) | Outcome::Unknown(own) if own == reason);
        record.history.entries.iter().filter(has_reason).count() as f64
    };
    let value = |name: &str| metrics.get(name).copied().unwrap_or(0.0);
    let (ok, timed_out) = (value("operations_ok"), ended_by(Reason::Timeout));
    // A rate limiter is meant to reject requests, and its scenario asks for that mark.
    let expects_rejections = scenario.all_checks().any(|check| matches!(check, CheckSpec::Reaches(_)));
    let excused = if expects_rejections { ended_by(Reason::Rejected) } else { 0.0 };
    let answered = value("availability") * (1.0 + excused / ok.max(1.0));
    timed_out > (1.0 - share) * (ok + timed_out) || answered < SUCCESSES_MIN
}

fn counts_failures(check: &CheckSpec) -> bool {
    match check {
        CheckSpec::Available(_)
        | CheckSpec::Live(_)
        | CheckSpec::Recovers(_)
        | CheckSpec::Objective { .. }
        | CheckSpec::Share { .. } => true,
        CheckSpec::Metric(name, ..) => {
            ["availability", "error_rate"].iter().any(|start| name.starts_with(start))
        }
        _ => false,
    }
}

/// Returns whether a check takes the operations for a fair sample of the run, up to its end.
fn samples_the_load(check: &CheckSpec) -> bool {
    match check {
        CheckSpec::Available(_)
        | CheckSpec::Live(_)
        | CheckSpec::Latency { .. }
        | CheckSpec::Objective { .. } => true,
        CheckSpec::Metric(name, ..) => metric::samples_the_load(name),
        _ => false,
    }
}
