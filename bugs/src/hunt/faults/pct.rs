//! Randomizes the order of messages and timers, after PCT: "A Randomized Scheduler with Probabilistic Guarantees of
//! Finding Bugs" (Burckhardt et al., ASPLOS 2010).
//!
//! PCT gives each thread a random priority, lowers a priority at each of a few random points, and always runs the
//! highest-priority thread. In a simulation, time orders events, so a lower priority becomes a longer message delay. A
//! node whose priority drops is also paused, so that its timers fire late.

use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Distribution, Rng, SimDuration, Target};

use crate::hunt::draws::duration;

/// Maximum number of nodes that get a priority.
const NODES_MAX: usize = 7;
/// Maximum number of priority change points.
const POINTS_MAX: u64 = 3;

/// Generates delay faults that give each node a random priority and lower some priorities before `until`.
pub(in crate::hunt) fn plan(nodes: &[String], until: SimDuration, rng: &mut Rng) -> Vec<PlannedFault> {
    let step = duration(SimDuration::us(100), SimDuration::ms(50), rng);
    let mut nodes: Vec<&String> = nodes.iter().collect();
    for index in (1..nodes.len()).rev() {
        nodes.swap(index, rng.below(index as u64 + 1) as usize);
    }
    nodes.truncate(NODES_MAX);
    let line = |at, node: &str, fault| {
        PlannedFault::new(Trigger::At(at), Target::Nodes(vec![node.to_string()]), fault)
    };
    let later = |rank: usize| Fault::Delay(Distribution::Fixed(SimDuration(step.0 * rank as u64)));
    // The highest-priority node gets no extra delay.
    let ranked = nodes.iter().enumerate().skip(1);
    let mut plan: Vec<_> = ranked.map(|(rank, node)| line(SimDuration::ZERO, node, later(rank))).collect();
    if nodes.is_empty() {
        return plan;
    }
    for point in 0..rng.below(POINTS_MAX + 1) as usize {
        let at = SimDuration(rng.below(until.0.max(1)));
        let node = nodes[rng.below(nodes.len() as u64) as usize];
        let rank = nodes.len() + point;
        plan.push(line(at, node, later(rank)));
        plan.push(line(at, node, Fault::Pause).lasting(SimDuration(step.0 * rank as u64)));
    }
    plan
}
