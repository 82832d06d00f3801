//! Replaces the fixed times of faults with event triggers, so that a shrunk failure still reproduces when network
//! latencies change.

use scenarios::format::schema::Scenario;
use scenarios::runner::failure::oracle::FailureOracle;
use sim_core::faults::{PlannedFault, Trigger};
use sim_core::records::Record;
use sim_core::{Peer, SimDuration, Target, Time};

use super::materialize::injected_fault;
use super::robustness::{LATENCIES, robustness};
use super::trigger_log::{Occurrence, trigger_events};

/// Number of the target node's most recent events to try as a fault's trigger.
const CAUSES_MAX: usize = 8;

/// The faults that a sweep gives another trigger.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sweep {
    /// Each fault with a fixed time, if that alone makes the failure more robust.
    OneByOne,
    /// Each fault with a fixed time or delay, unless that makes the failure less robust. If several faults must meet a
    /// message in flight, no single change helps.
    Together,
}

/// Replaces timed faults with event-triggered faults, if the failure then survives more latency changes.
pub(super) fn with_event_triggers(judge: &FailureOracle<'_>, scenario: &Scenario, sweep: Sweep) -> Scenario {
    if judge.is_long() {
        return scenario.clone();
    }
    let before = robustness(judge, scenario, judge.seed);
    let mut found = scenario.clone();
    let mut best = before;
    for index in 0..found.faults.len() {
        if best == LATENCIES.len() || judge.is_stopped() {
            break;
        }
        let (events, record) = trigger_events(judge, &found, judge.seed);
        let name = |node: &Peer| record.nodes.get(node.index()).map(|node| node.name.as_str());
        let timed = match sweep {
            Sweep::OneByOne => found.faults[index].clone(),
            Sweep::Together => at_fixed_time(&found, &record, index),
        };
        let mut required = if sweep == Sweep::Together { best } else { best + 1 };
        for line in candidates(&events, name, &timed) {
            let mut candidate = found.clone();
            candidate.faults[index] = line;
            let survived = judge.fails(&candidate).then(|| robustness(judge, &candidate, judge.seed));
            if let Some(survived) = survived.filter(|survived| *survived >= required) {
                (found, best) = (candidate, survived);
                required = best + 1;
            }
        }
    }
    if best > before { found } else { scenario.clone() }
}

/// Returns the fault at `index`. If it comes once, some time after an event, it gets the time and the targets that it
/// has in `record`.
fn at_fixed_time(scenario: &Scenario, record: &Record, index: usize) -> PlannedFault {
    let line = scenario.faults[index].clone();
    let is_delayed = matches!(line.when, Trigger::On { after, times: 1, .. } if after > SimDuration::ZERO);
    let injection = record.faults.iter().position(|injection| injection.line == index).filter(|_| is_delayed);
    match injection.and_then(|injection| injected_fault(scenario, record, injection)) {
        Some(timed) => PlannedFault { id: line.id, ..timed },
        None => line,
    }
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
