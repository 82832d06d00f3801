//! Replaces the fixed times of faults with event triggers, so that a shrunk failure still reproduces when network
//! latencies change.

use sim_core::__private::{PlannedFault, Trigger};
use sim_core::{Peer, SimDuration, Target, Time};

use super::robustness::{LATENCIES, robustness};
use super::trigger_log::{Occurrence, trigger_events};
use crate::format::schema::Scenario;
use crate::runner::failure_predicate::FailureOracle;

/// Number of the target node's most recent events to try as a fault's trigger.
const CAUSES_MAX: usize = 8;

/// Replaces each timed fault with an event-triggered fault, if the failure then survives more latency changes.
pub(super) fn with_event_triggers(judge: &FailureOracle<'_>, scenario: &Scenario) -> Scenario {
    if judge.is_long() {
        return scenario.clone();
    }
    let (mut found, mut best) = (scenario.clone(), robustness(judge, scenario, judge.seed));
    for index in 0..scenario.faults.len() {
        if best == LATENCIES.len() || judge.is_stopped() {
            break;
        }
        let (events, record) = trigger_events(judge, &found, judge.seed);
        let name = |node: &Peer| record.nodes.get(node.index()).map(|node| node.name.as_str());
        for line in candidates(&events, name, &found.faults[index]) {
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
    events: &[Occurrence],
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
