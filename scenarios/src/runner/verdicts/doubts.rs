//! Qualifies the passes that rest on less evidence than they seem to.

use checks::metric::{self, Metrics};
use checks::verdict::Verdict;
use sim_core::records::Record;
use sim_core::types::number::whole;

use super::{CheckResult, evidence};
use crate::format::schema::{CheckSpec, Scenario};
use crate::runner::caveats::Caveat;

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
                result.detail += ", but closed-loop clients were blocked and sent nothing";
                result.verdict = Verdict::Unknown(result.detail.clone());
            }
            CheckSpec::Metric(name, ..) if lost > 0.0 && metric::is_delivery_time(name) => {
                result.detail += &format!("; it leaves out lost work: {}", whole(lost as u64));
            }
            _ => {}
        }
    }
    caveats.extend(evidence::doubts(scenario, record, results));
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
