//! Edits of a scenario that still generates its faults and operations at random.
//!
//! A fault that repeats gives the bug a new chance each time. So most of a long run is failed attempts, and some other
//! seed succeeds at the first. Short runs find that seed for about the cost of one more long failure.

use scenarios::format::schema::Scenario;
use sim_core::clients::ClientConfig;
use sim_core::faults::intervention::Change;
use sim_core::faults::{PlannedFault, Trigger, TriggerCondition};
use sim_core::{Load, Rate, Rng, SimDuration, Target};

use super::{factor, few, index, make_certain, new_seed, one_of, scaled};
use crate::shrink::found::Found;
use crate::shrink::materialize::{pin_ids, remove_late_faults, with_steady_timing};

/// Returns a shorter variant of the run's scenario, and a new seed.
pub(in crate::shrink) fn edit_plan(found: &Found, rng: &mut Rng) -> (Scenario, u64) {
    let mut scenario = found.scenario.clone();
    scenario.interventions.retain(|change| !matches!(change, Change::Reseed { .. }));
    pin_ids(&mut scenario.faults);
    let length = found.end.min(scenario.run.duration);
    scenario.run.duration = length.times(libm::pow(8.0, -rng.unit()) * 1.25).max(SimDuration::ms(1));
    while rng.chance(0.65) {
        let (choice, line) = (rng.below(12), index(scenario.faults.len(), rng));
        match (choice, line) {
            (0 | 1, Some(line)) => drop(scenario.faults.remove(line)),
            (2..=4, Some(line)) => vary_fault(&mut scenario.faults[line], rng),
            (5 | 6, Some(line)) => aim_at_role(&mut scenario.faults[line], found, rng),
            (7 | 8, _) => scenario = with_fewer_nodes(scenario, rng),
            (9, _) => scenario = with_steady_timing(&scenario),
            _ => {
                if let Some(group) = index(scenario.clients.len(), rng) {
                    lighten(&mut scenario.clients[group], rng);
                }
            }
        }
    }
    remove_late_faults(&mut scenario);
    (scenario, new_seed(rng))
}

/// Removes one or two nodes. Faults that name nodes choose them at random instead.
fn with_fewer_nodes(mut scenario: Scenario, rng: &mut Rng) -> Scenario {
    let fewer = 1 + rng.below(2) as u32;
    if scenario.cluster.nodes > fewer {
        scenario.cluster.nodes -= fewer;
        let named = scenario.faults.iter_mut().filter(|line| matches!(line.target, Target::Nodes(_)));
        named.for_each(|line| line.target = Target::One);
    }
    scenario
}

/// Lets a fault hit each node soon after it takes one of the roles of the run, where it may have hit by chance before.
fn aim_at_role(line: &mut PlannedFault, found: &Found, rng: &mut Rng) {
    let mut roles: Vec<&String> = found.outcome.record.statuses.iter().map(|status| &status.role).collect();
    roles.sort_unstable();
    roles.dedup();
    let Some(role) = one_of(&roles, rng).filter(|_| line.duration.is_some()) else { return };
    let event = TriggerCondition::Becomes((*role).clone());
    let after = SimDuration::us(100 * (few((found.end.0 / 1_000_000) as usize, rng) as u64 - 1));
    line.when = Trigger::On { event, after, skip: 0, times: 1000, from: SimDuration::ZERO };
    line.target = Target::Cause;
    make_certain(&mut line.fault);
}

/// Changes one of a fault's times, lets it start sooner, or leaves less of it to chance.
fn vary_fault(line: &mut PlannedFault, rng: &mut Rng) {
    if rng.chance(0.25) && make_certain(&mut line.fault) {
        return;
    }
    match (rng.below(4), &mut line.when) {
        (0, _) => line.duration = line.duration.as_ref().map(|lasts| lasts.times(factor(rng))),
        (1, when) if when.has_cause() && line.target == Target::One => line.target = Target::Cause,
        (2, Trigger::On { skip, from, .. }) => (*skip, *from) = (0, SimDuration::ZERO),
        (2, Trigger::Every { from, .. } | Trigger::Randomly { from, .. } | Trigger::Chance { from, .. }) => {
            *from = SimDuration::ZERO;
        }
        (_, Trigger::At(at)) => *at = at.times(rng.unit()),
        (_, Trigger::On { after, .. } | Trigger::InOrder { after, .. }) => *after = scaled(*after, rng),
        (_, Trigger::Every { gap, .. }) => *gap = gap.times(factor(rng)),
        (_, Trigger::Randomly { rate, .. }) => {
            *rate = Rate::per_second(rate.get() * factor(rng)).unwrap_or(*rate)
        }
        (_, Trigger::Chance { step, .. }) => *step = scaled(*step, rng),
    }
}

/// Lets a group of clients do less, use fewer keys or start sooner.
fn lighten(group: &mut ClientConfig, rng: &mut Rng) {
    match (rng.below(4), &mut group.load) {
        (0, Load::Open { rate, .. }) => *rate = Rate::per_second(rate.get() / 2.0).unwrap_or(*rate),
        (0 | 1, _) => group.count = group.count.div_ceil(2),
        (2, _) => group.workload.keys = group.workload.keys.div_ceil(4),
        _ => group.start = group.start.times(rng.unit()),
    }
}
