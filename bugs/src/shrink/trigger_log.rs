//! Logs the events of a run for which a fault can wait.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;

use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::RunRequest;
use scenarios::runner::failure::oracle::FailureOracle;
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::nodes::dispatch::{EngineNode, NodeInput};
use sim_core::engine::observer::{SimEvent, Step};
use sim_core::faults::TriggerCondition;
use sim_core::nodes::Effect;
use sim_core::records::Record;
use sim_core::{Fingerprint, Observer, Peer, Time, Violation};

/// An event that a trigger can wait for, with its time and its node.
pub(super) type Occurrence = (Time, Peer, TriggerCondition);

/// Runs `scenario`. Returns the role changes, marks, sends and receipts of its nodes in order, and its record.
pub(super) fn trigger_events(
    judge: &FailureOracle<'_>,
    scenario: &Scenario,
    seed: u64,
) -> (Vec<Occurrence>, Record) {
    judge.runs.fetch_add(1, Ordering::Relaxed);
    let mut log = TriggerLog::default();
    let outcome = RunRequest::new(&ValidScenario::bare(scenario.clone()), seed).observer(&mut log).attempt();
    (log.events, outcome.record)
}

#[derive(Default)]
struct TriggerLog {
    events: Vec<Occurrence>,
    /// The role that each node has taken since its latest boot.
    roles: BTreeMap<Peer, &'static str>,
}

impl Observer<AnyNode> for TriggerLog {
    fn before(&mut self, at: Time, _: Fingerprint, event: &SimEvent<'_, AnyNode>) -> ControlFlow<Violation> {
        match event {
            SimEvent::Work { node, work: NodeInput::Message { message, .. } } => {
                self.events.push((at, *node, TriggerCondition::Receives(AnyNode::kind(message).into())));
            }
            SimEvent::Work { node, work: NodeInput::Boot } => drop(self.roles.remove(node)),
            _ => {}
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        for effect in step.effects {
            let event = match effect {
                Effect::Send { message, .. } => TriggerCondition::Sends(AnyNode::kind(message).into()),
                Effect::Mark(name) => TriggerCondition::Mark((*name).into()),
                Effect::Status(status) if self.roles.insert(step.node, status.role) != Some(status.role) => {
                    TriggerCondition::Becomes(status.role.into())
                }
                _ => continue,
            };
            self.events.push((step.at, step.node, event));
        }
        ControlFlow::Continue(())
    }
}
