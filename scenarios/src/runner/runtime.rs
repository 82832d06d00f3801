//! Runs of a model whose nodes host async runtimes.

use std::ops::ControlFlow;
use std::panic::{self, AssertUnwindSafe};

use models::interface::runtime::{FaultReach, Hosting};
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::observer::Step;
use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::nodes::Effect;
use sim_core::nodes::machine::MachineEvent;
use sim_core::nodes::tasks::{TaskDelay, TaskEvent};
use sim_core::{Crash, Observer, Ratio, Violation};

use crate::format::schema::Scenario;
use crate::runner::panics;

/// An observer that lists the delays of tasks.
#[derive(Default)]
pub struct DelayLog(pub Vec<TaskDelay>);

/// Calls `work`, which advances a run from its start, in the surroundings that the model needs.
pub(super) fn host(scenario: &Scenario, seed: u64, is_observed: bool, work: &mut dyn FnMut()) {
    #[cfg(feature = "programs")]
    programs::secrets::await_logs(scenario.faults.iter().flat_map(awaited_logs));
    let Some(runtime) = scenario.model.runtime() else { return work() };
    // The nodes format their logs only for an observer.
    let is_observed = is_observed || scenario.faults.iter().any(waits_for_log);
    let hosting = Hosting { settings: &scenario.runtime, seed, is_observed, faults: reach(scenario) };
    panics::isolated(&|run| runtime.host(&hosting, run), &mut || {
        work();
        runtime.raise_panic();
    });
}

/// Makes a run. Makes it again if the first use of a static may have changed it.
pub fn warmed<T>(scenario: &Scenario, run: &mut dyn FnMut() -> T) -> T {
    let Some(runtime) = scenario.model.runtime() else { return run() };
    let mut result = None;
    runtime.repeat_if_cold(&mut || result = Some(panic::catch_unwind(AssertUnwindSafe(&mut *run))));
    result.expect("there is at least one run").unwrap_or_else(|payload| panic::resume_unwind(payload))
}

fn waits_for_log(fault: &PlannedFault) -> bool {
    awaited_logs(fault).next().is_some()
}

/// Returns the patterns of the lines that begin or end a fault.
fn awaited_logs(fault: &PlannedFault) -> impl Iterator<Item = &str> {
    let events = match &fault.when {
        Trigger::On { event, .. } => std::slice::from_ref(event),
        Trigger::InOrder { events, .. } => events,
        _ => &[],
    };
    events.iter().chain(&fault.until).filter_map(|event| match event {
        TriggerCondition::Logs(pattern) => Some(pattern.as_str()),
        _ => None,
    })
}

fn reach(scenario: &Scenario) -> FaultReach {
    let has = |is_meant: fn(&Fault) -> bool| scenario.faults.iter().any(|line| is_meant(&line.fault));
    let regions = scenario.network.topology.iter();
    let links = regions
        .flat_map(|all| [&all.within_zone, &all.between_regions].into_iter().chain(&all.within_region));
    let is_lossy = links.chain([&scenario.network.link]).any(|link| {
        link.burst.is_some() || [link.loss, link.duplicate, link.corrupt, link.reorder] != [Ratio::ZERO; 4]
    });
    let process = has(|fault| matches!(fault, Fault::Crash(_) | Fault::Restart | Fault::Pause));
    FaultReach { disk: has(acts_on_disk), network: process || is_lossy || has(Fault::affects_links), process }
}

fn acts_on_disk(fault: &Fault) -> bool {
    match fault {
        Fault::Crash(how) => *how != Crash::KeepAll,
        Fault::SlowDisk { .. } | Fault::SyncFails(_) | Fault::SyncLies(_) => true,
        _ => fault.destroys_data(),
    }
}

impl Observer<AnyNode> for DelayLog {
    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        for effect in step.effects {
            if let Effect::Machine(event) = effect
                && let MachineEvent::Task(_, TaskEvent::Delayed(delay)) = &**event
            {
                self.0.push(delay.clone());
            }
        }
        ControlFlow::Continue(())
    }
}
