//! Shrinks the order of async tasks to the few delays that a failure needs.

use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::oracle::FailureOracle;
use scenarios::runner::runtime::DelayLog;
use scenarios::runner::{Panics, RunRequest};
use sim_core::SimDuration;
use sim_core::nodes::tasks::TaskDelay;

use super::ddmin::{CHUNKS_MAX, ddmin};

/// Returns the scenario with exactly these delays.
pub(crate) fn with_delays(scenario: &Scenario, delays: &[TaskDelay]) -> Scenario {
    let mut scenario = scenario.clone();
    (scenario.runtime.delays, scenario.runtime.max_delay) = (Some(delays.to_vec()), SimDuration::ZERO);
    scenario
}

/// Removes all delays, if the failure needs none. Later passes then have less chance to contend with.
pub(super) fn no_delays(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    scenario.model.runtime()?;
    Some(with_delays(scenario, &[])).filter(|smaller| smaller != scenario && judge.fails(smaller))
}

/// Lists the delays that the seed has chosen, removes the needless ones, and lets the others take no time if they can.
pub(super) fn fewer_delays(judge: &FailureOracle<'_>, scenario: &Scenario) -> Option<Scenario> {
    scenario.model.runtime()?;
    let mut log = DelayLog::default();
    let loaded = ValidScenario::bare(scenario.clone());
    RunRequest::new(&loaded, judge.seed).panics(Panics::Record).observer(&mut log).record();
    let fails = |delays: &[TaskDelay]| judge.fails(&with_delays(scenario, delays));
    let mut delays = ddmin(log.0, judge.run_budget(CHUNKS_MAX), &fails);
    for index in 0..delays.len().min(CHUNKS_MAX as usize) {
        let by = std::mem::replace(&mut delays[index].by, SimDuration(1));
        if !fails(&delays) {
            delays[index].by = by;
        }
    }
    Some(with_delays(scenario, &delays)).filter(|smaller| smaller != scenario)
}
