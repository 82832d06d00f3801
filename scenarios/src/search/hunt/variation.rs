//! Varies the settings that a correct system tolerates: the model's knobs, the cluster's size, the time that
//! messages and syncs take, and the clients' habits.
//!
//! Each run changes a random subset of them (swarm testing), so some runs stay close to the scenario.

use sim_core::{Distribution, Rng, Routing, SimDuration};

use super::draws::{duration, rounded};
use super::load::{has_deadline, is_timed};
use super::settings::{Fixed, LATENCY, MAX_DELAY, NODES, SYNC};
use crate::format::schema::{CheckSpec, Scenario};
use crate::runner::knobs::Knobs;

/// Gives some of the model's knobs another of their values.
pub(super) fn turn_knobs(scenario: &mut Scenario, knobs: &Knobs, rng: &mut Rng) {
    let share = 0.25 + 0.5 * rng.unit();
    let mut choices = Vec::new();
    for (index, setting) in knobs.list().iter().enumerate() {
        if rng.chance(share) {
            choices.push((index, rng.below(setting.values.len() as u64) as usize));
        }
    }
    // Of two choices that conflict, the first one stays.
    rng.shuffle(&mut choices);
    knobs.turn(scenario, &choices);
}

/// Makes races more likely: slows links to latencies near typical timeouts, widens the time in which a crash loses a
/// write, and shrinks a cluster whose sizes the model does not declare.
pub(super) fn vary_environment(scenario: &mut Scenario, knobs: &Knobs, fixed: &Fixed, rng: &mut Rng) {
    if rng.chance(0.7) && scenario.network.topology.is_none() && !fixed.has(LATENCY) {
        scenario.network.link.latency = up_to(duration(SimDuration::ms(1), SimDuration::ms(100), rng));
    }
    if rng.chance(0.3) && !fixed.has(SYNC) {
        scenario.cluster.disk.sync = up_to(duration(SimDuration::ms(1), SimDuration::ms(20), rng));
    }
    if rng.chance(0.3) && !knobs.declares_nodes() && !fixed.has(NODES) {
        let mut smaller = scenario.cluster.machines();
        smaller.nodes = smaller.nodes.min(3 + rng.below(3) as u32);
        if scenario.model.get().validate(&smaller).is_ok() {
            scenario.cluster.nodes = smaller.nodes;
        }
    }
}

/// Lets the delays of async tasks take time, so that the work on one input overlaps with the work on the next.
pub(super) fn vary_task_delays(scenario: &mut Scenario, fixed: &Fixed, rng: &mut Rng) {
    let is_free = scenario.runtime.delays.is_none() && !fixed.has(MAX_DELAY);
    if scenario.model.runtime().is_some() && is_free && rng.chance(0.6) {
        let drawn = duration(SimDuration::us(200), SimDuration::ms(20), rng);
        scenario.runtime.max_delay = scenario.runtime.max_delay.max(drawn);
    }
}

/// Lets one kind of operation dominate, and sends requests to random nodes. Otherwise a client that waits for a write
/// would leave a node that is cut off before it reads there.
pub(super) fn vary_clients(scenario: &mut Scenario, fixed: &Fixed, rng: &mut Rng) {
    if scenario.checks.iter().any(has_deadline) {
        return;
    }
    // A system may keep the guarantees of a session only while the session stays with its node.
    let is_global = |check: &CheckSpec| matches!(check, CheckSpec::Invariants | CheckSpec::Linearizable);
    let roams = rng.chance(0.3) && scenario.checks.iter().all(is_global);
    for (index, group) in scenario.clients.iter_mut().enumerate().filter(|(_, group)| !is_timed(group)) {
        if roams && group.routing == Routing::Sticky && !fixed.has_client_field(index, "routing") {
            group.routing = Routing::Random;
        }
        let operations = &mut group.mix.operations;
        if operations.len() > 1 && rng.chance(0.4) && !fixed.has_client_field(index, "workload.operations") {
            let favored = rng.below(operations.len() as u64) as usize;
            operations[favored].1 *= 8.0;
        }
    }
}

fn up_to(max: SimDuration) -> Distribution {
    Distribution::Uniform { min: rounded(SimDuration(max.0 / 8)), max }
}
