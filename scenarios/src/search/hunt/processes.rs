//! Fits a hunt's faults to nodes that are processes: to the crashes that they must survive, and to the cost of a start.

use sim_core::__private::{Fault, Trigger};
use sim_core::{Crash, Distribution, SimDuration};

use crate::format::schema::Scenario;

/// Number of times that one fault restarts a server, and the mean time between two.
pub(super) const RESTARTS_MAX: u32 = 3;
const RESTART_GAP_MIN: SimDuration = SimDuration::secs(3);

pub(super) fn has_servers(scenario: &Scenario) -> bool {
    scenario.model.external().is_some_and(|model| model.has_servers())
}

pub(super) fn is_kill(fault: &Fault) -> bool {
    matches!(fault, Fault::Crash(_) | Fault::Restart)
}

/// Returns the time before which a hunt adds no fault. Servers first form their cluster.
pub(super) fn faults_from(scenario: &Scenario) -> SimDuration {
    if let Some((_, from)) = scenario.model.faults_from() {
        return from;
    }
    let first_client = scenario.clients.iter().map(|group| group.start).min();
    first_client.filter(|start| has_servers(scenario) && *start < scenario.run.duration).unwrap_or_default()
}

/// Adjusts the faults that a hunt has added to `base`. Most programs keep their data in memory, and many servers in
/// the operating system's cache. So they must survive a kill or a power loss only if their own scenario has one.
pub(super) fn fit(base: &Scenario, run: &mut Scenario) {
    if base.model.external().is_none() {
        return;
    }
    if let Some((_, from)) = base.model.faults_from() {
        for line in &mut run.faults {
            if let Trigger::At(at) = &mut line.when {
                *at = from.max(*at);
            }
        }
    }
    let has = |wanted: &dyn Fn(&Fault) -> bool| base.faults.iter().any(|line| wanted(&line.fault));
    let loses = |how| has(&|fault| *fault == Fault::Crash(how));
    for line in run.faults.iter_mut().skip(base.faults.len()).filter(|line| is_kill(&line.fault)) {
        if !has(&is_kill) {
            line.fault = Fault::Pause;
        } else if has_servers(base) {
            if line.fault == Fault::Crash(Crash::LoseUnsynced) {
                let milder = if loses(Crash::LoseUnsynced) { Crash::LoseUnsynced } else { Crash::KeepAll };
                line.fault = Fault::Crash(if loses(Crash::Torn) { Crash::Torn } else { milder });
            }
            match &mut line.when {
                Trigger::On { times, .. } => *times = RESTARTS_MAX.min(*times),
                Trigger::Every { gap: Distribution::Exponential { mean }, .. } => {
                    *mean = RESTART_GAP_MIN.max(*mean)
                }
                _ => {}
            }
        }
    }
}
