//! Replaces the fixed times of faults with event triggers, so that a shrunk failure still reproduces when network
//! latencies change.

use std::ops::ControlFlow;

use sim_core::faults::{PlannedFault, TriggerCondition};
use sim_core::nodes::dispatch::EngineNode;
use sim_core::nodes::erased::AnyNode;
use sim_core::nodes::{Effect, NodeInput};
use sim_core::{Observer, Peer, SimDuration, SimEvent, Step, Target, Time, Trigger, Violation};

use super::robustness::robustness;
use crate::format::schema::Scenario;
use crate::format::validated::ValidScenario;
use crate::runner::failure_predicate::FailureOracle;
use crate::runner::run_observed;

/// Number of the target node's most recent events to try as a fault's trigger.
const CAUSES_MAX: usize = 8;

/// An observer that logs the node events that can trigger a fault.
#[derive(Default)]
struct TriggerLog(Vec<(Time, Peer, TriggerCondition)>);

impl Observer<AnyNode> for TriggerLog {
    fn before(
        &mut self,
        at: Time,
        _: sim_core::Fingerprint,
        happening: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if let SimEvent::Work { node, work: NodeInput::Message { message, .. } } = happening {
            self.0.push((at, *node, TriggerCondition::Receives(AnyNode::kind(message).into())));
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        for effect in step.effects {
            let event = match effect {
                Effect::Send { to, message } if *to != step.node => {
                    TriggerCondition::Sends(AnyNode::kind(message).into())
                }
                Effect::Mark(name) => TriggerCondition::Mark((*name).into()),
                _ => continue,
            };
            self.0.push((step.at, step.node, event));
        }
        ControlFlow::Continue(())
    }
}

/// Replaces each timed fault with an event-triggered fault, if the failure then survives more latency changes.
pub(super) fn with_event_triggers(judge: &FailureOracle<'_>, scenario: &Scenario) -> Scenario {
    if judge.is_long() {
        return scenario.clone();
    }
    let (mut found, mut best) = (scenario.clone(), robustness(judge, scenario, judge.seed));
    for index in 0..scenario.faults.len() {
        let mut events = TriggerLog::default();
        let outcome = run_observed(&ValidScenario::bare(found.clone()), judge.seed, &mut events);
        let name = |node: &Peer| outcome.record.nodes.get(node.index()).map(|node| node.name.as_str());
        for line in candidates(&events.0, name, &found.faults[index]) {
            let mut candidate = found.clone();
            candidate.faults[index] = line;
            let survived =
                if judge.fails(&candidate) { robustness(judge, &candidate, judge.seed) } else { 0 };
            if survived > best {
                (found, best) = (candidate, survived);
            }
        }
    }
    found
}

/// Returns variants of a timed fault, each triggered by one of the most recent events on its target nodes.
fn candidates<'a>(
    events: &[(Time, Peer, TriggerCondition)],
    name: impl Fn(&Peer) -> Option<&'a str>,
    line: &PlannedFault,
) -> Vec<PlannedFault> {
    let (Trigger::At(at), Target::Nodes(nodes)) = (&line.when, &line.target) else { return Vec::new() };
    let before = &events[..events.partition_point(|(time, ..)| *time <= Time::ZERO + *at)];
    let is_target = |node: &Peer| name(node).is_some_and(|name| nodes.iter().any(|item| item == name));
    let item = before.iter().enumerate().rev().filter(|(_, (_, node, _))| is_target(node));
    let caused = item.take(CAUSES_MAX).map(|(index, (_, _, event))| {
        let skip = before[..index].iter().filter(|(.., other)| other == event).count() as u32;
        let when = Trigger::On {
            event: event.clone(),
            after: SimDuration::ZERO,
            skip,
            times: 1,
            from: SimDuration::ZERO,
        };
        PlannedFault { when, ..line.clone() }
    });
    caused.collect()
}
