//! Replaces the fixed times of faults with event triggers, so that a shrunk failure still reproduces when network
//! latencies change.

use std::ops::ControlFlow;

use sim_core::any::AnyNode;
use sim_core::fault::{Event, PlannedFault, Target, Trigger};
use sim_core::lists::CollectVec as _;
use sim_core::machine::Machine;
use sim_core::node::{Effect, Work};
use sim_core::observer::{Happening, Observer, Step};
use sim_core::peer::Peer;
use sim_core::record::Violation;
use sim_core::time::{Span, Time};

use super::sturdy::survived;
use crate::failure::Judge;
use crate::load::Loaded;
use crate::run::run_watched;
use crate::schema::Scenario;

/// Number of the target node's most recent events to try as a fault's trigger.
const CAUSES_MAX: usize = 8;

/// An observer that logs the node events that can trigger a fault.
#[derive(Default)]
struct Doings(Vec<(Time, Peer, Event)>);

impl Observer<AnyNode> for Doings {
    fn before(
        &mut self,
        at: Time,
        _: sim_core::fingerprint::Fingerprint,
        happening: &Happening<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if let Happening::Work { node, work: Work::Message { message, .. } } = happening {
            self.0.push((at, *node, Event::Receives(AnyNode::kind(message).into())));
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        for effect in step.effects {
            let event = match effect {
                Effect::Send { to, message } if *to != step.node => {
                    Event::Sends(AnyNode::kind(message).into())
                }
                Effect::Mark(name) => Event::Mark((*name).into()),
                _ => continue,
            };
            self.0.push((step.at, step.node, event));
        }
        ControlFlow::Continue(())
    }
}

/// Replaces each timed fault with an event-triggered fault, if the failure then survives more latency changes.
pub(super) fn caused(judge: &Judge<'_>, scenario: &Scenario) -> Scenario {
    if judge.is_long() {
        return scenario.clone();
    }
    let (mut found, mut best) = (scenario.clone(), survived(judge, scenario, judge.seed));
    for place in 0..scenario.faults.len() {
        let mut doings = Doings::default();
        let outcome = run_watched(&Loaded::bare(found.clone()), judge.seed, &mut doings);
        let name = |node: &Peer| outcome.record.nodes.get(node.index()).map(|node| node.name.as_str());
        for line in candidates(&doings.0, name, &found.faults[place]) {
            let mut candidate = found.clone();
            candidate.faults[place] = line;
            let survived = if judge.fails(&candidate) { survived(judge, &candidate, judge.seed) } else { 0 };
            if survived > best {
                (found, best) = (candidate, survived);
            }
        }
    }
    found
}

/// Returns variants of a timed fault, each triggered by one of the most recent events on its target nodes.
fn candidates<'a>(
    doings: &[(Time, Peer, Event)],
    name: impl Fn(&Peer) -> Option<&'a str>,
    line: &PlannedFault,
) -> Vec<PlannedFault> {
    let (Trigger::At(at), Target::Nodes(nodes)) = (&line.when, &line.target) else { return Vec::new() };
    let before = &doings[..doings.partition_point(|(time, ..)| *time <= Time::ZERO + *at)];
    let is_target = |node: &Peer| name(node).is_some_and(|name| nodes.iter().any(|own| own == name));
    let own = before.iter().enumerate().rev().filter(|(_, (_, node, _))| is_target(node));
    let caused = own.take(CAUSES_MAX).map(|(place, (_, _, event))| {
        let skip = before[..place].iter().filter(|(.., other)| other == event).count() as u32;
        let when = Trigger::On { event: event.clone(), after: Span::ZERO, skip, times: 1, from: Span::ZERO };
        PlannedFault { when, ..line.clone() }
    });
    caused.collect_vec()
}
