//! Varies the settings that a correct system tolerates: the model's knobs, the cluster's size, the time that
//! messages and syncs take, and the clients' habits.
//!
//! Each run changes a random subset of them (swarm testing), so some runs stay close to the scenario.

use scenarios::format::schema::{CheckSpec, Scenario};
use scenarios::runner::knobs::Knobs;
use sim_core::clients::workload::OperationKind;
use sim_core::{Distribution, Rng, Routing, SimDuration};

use super::draws::{duration, rounded};
use super::load::{has_deadline, is_timed, minds_load};
use super::settings::{Fixed, LATENCY, MAX_DELAY, NODES, SYNC};

/// Maximum number of added readers.
const READERS_MAX: u32 = 4;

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
        if scenario.model.get().check_settings(&smaller).is_ok() {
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

/// Lets one kind of operation dominate, and the clients roam.
pub(super) fn vary_clients(scenario: &mut Scenario, fixed: &Fixed, rng: &mut Rng) {
    if scenario.checks.iter().any(has_deadline) {
        return;
    }
    if rng.chance(0.3) {
        roam(scenario, fixed);
    }
    for (index, group) in scenario.clients.iter_mut().enumerate().filter(|(_, group)| !is_timed(group)) {
        let operations = &mut group.workload.operations;
        if operations.len() > 1 && rng.chance(0.4) && !fixed.has_client_field(index, "workload.operations") {
            let favored = rng.below(operations.len() as u64) as usize;
            operations[favored].1 *= 8.0;
        }
    }
}

/// Sends requests to random nodes, so that clients come back to one that is out of date.
pub(super) fn roam(scenario: &mut Scenario, fixed: &Fixed) {
    // A system may keep the guarantees of a session only while the session stays with its node.
    let is_global = |check: &CheckSpec| matches!(check, CheckSpec::Invariants | CheckSpec::Linearizable);
    if !scenario.checks.iter().all(is_global) {
        return;
    }
    for (index, group) in scenario.clients.iter_mut().enumerate().filter(|(_, group)| !is_timed(group)) {
        if group.routing == Routing::Sticky && !fixed.has_client_field(index, "routing") {
            group.routing = Routing::Random;
        }
    }
}

/// Adds clients that only read. A client that waits for a write leaves a node that is cut off before it reads there.
pub(super) fn add_readers(scenario: &mut Scenario, fixed: &Fixed) {
    let is_read = |(kind, weight): &(OperationKind, f64)| *kind == OperationKind::Read && *weight > 0.0;
    let [group] = scenario.clients.as_slice() else { return };
    let is_mixed =
        group.workload.operations.iter().any(is_read) && !group.workload.operations.iter().all(is_read);
    let is_set =
        ["count", "load", "workload.operations"].iter().any(|field| fixed.has_client_field(0, field));
    // A single client may be the only one that the system allows.
    if is_mixed && group.count > 1 && !is_set && !is_timed(group) && !minds_load(scenario) {
        let mut readers = group.clone();
        readers.count = group.count.min(READERS_MAX);
        readers.workload.operations.retain(is_read);
        scenario.clients.push(readers);
    }
}

fn up_to(max: SimDuration) -> Distribution {
    Distribution::Uniform { min: rounded(SimDuration(max.0 / 8)), max }
}
