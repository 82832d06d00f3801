//! Generates random faults that are triggered by the system's own behavior: role changes, marks, messages and restarts.

use sim_core::faults::{PlannedFault, TriggerCondition};
use sim_core::{Crash, Distribution, Fault, PartitionShape, Ratio, Rng, SimDuration, Target, Trigger};

use crate::format::schema::Scenario;

/// Names observed in earlier runs, which random faults use as triggers and targets.
#[derive(Clone, Debug, Default)]
pub(super) struct FaultTargets {
    pub(super) roles: Vec<String>,
    pub(super) marks: Vec<String>,
    pub(super) messages: Vec<String>,
    pub(super) nodes: Vec<String>,
    /// Length of the fault phase.
    pub(super) duration: SimDuration,
}

/// Maximum number of faults in a random plan.
const FAULTS_MAX: u64 = 3;

/// Generates a plan of a few random faults. Uses only faults that a correct system must tolerate: no disk loss or bit
/// flips.
pub(super) fn plan(targets: &FaultTargets, rng: &mut Rng) -> Vec<PlannedFault> {
    (0..=rng.below(FAULTS_MAX)).map(|_| random_fault(targets, rng)).collect()
}

/// Makes races more likely. At random, slows links to latencies near typical timeouts, shrinks the cluster, or does
/// both.
pub(super) fn vary_environment(scenario: &mut Scenario, rng: &mut Rng) {
    let (slow, few) = (rng.chance(0.7), rng.chance(0.3));
    let longest = log_uniform(SimDuration::ms(1), SimDuration::ms(100), rng);
    let nodes = 3 + rng.below(3) as u32;
    if slow && scenario.network.topology.is_none() {
        scenario.network.link.latency =
            Distribution::Uniform { min: SimDuration(longest.0 / 8), max: longest };
    }
    if few {
        scenario.cluster.nodes = nodes.min(scenario.cluster.nodes);
    }
}

/// Generates one random fault with its trigger, target and duration.
pub(super) fn random_fault(targets: &FaultTargets, rng: &mut Rng) -> PlannedFault {
    if rng.chance(0.15) {
        return restart_after_send(targets, rng);
    }
    let when = trigger(targets, rng);
    let is_caused = when.has_cause();
    let lasts = log_uniform(SimDuration::ms(1), SimDuration::secs(4), rng);
    let (target, fault) = (target(targets, is_caused, rng), fault(rng));
    PlannedFault::new(when, target, fault).lasting(lasts)
}

/// Generates a fault that restarts a node right after it sends a message or reply, to catch state that was announced
/// but not persisted.
fn restart_after_send(targets: &FaultTargets, rng: &mut Rng) -> PlannedFault {
    let message_kind = one_of(&targets.messages, rng).filter(|_| rng.chance(0.9));
    let event = message_kind.map_or(TriggerCondition::Answers, |kind| TriggerCondition::Sends(kind.clone()));
    let (after, skip, times) = (SimDuration::ZERO, rng.below(3) as u32, 1000);
    let when = Trigger::On { event, after, skip, times, from: SimDuration::ZERO };
    let restarts = [Fault::Restart, Fault::Crash(Crash::LoseUnsynced), Fault::Crash(Crash::KeepAll)];
    let fault = one_of(&restarts, rng).cloned().unwrap_or(Fault::Restart);
    PlannedFault::new(when, Target::Cause, fault).lasting(log_uniform(
        SimDuration::ms(1),
        SimDuration::ms(100),
        rng,
    ))
}

/// Draws a duration from the log-uniform distribution between `shortest` and `longest`.
pub(super) fn log_uniform(shortest: SimDuration, longest: SimDuration, rng: &mut Rng) -> SimDuration {
    let (low, high) = (libm::log(shortest.0 as f64), libm::log(longest.0 as f64));
    SimDuration(libm::exp(low + (high - low) * rng.unit()) as u64)
}

fn one_of<'a, T>(all: &'a [T], rng: &mut Rng) -> Option<&'a T> {
    all.get(rng.below(all.len() as u64) as usize)
}

fn trigger(targets: &FaultTargets, rng: &mut Rng) -> Trigger {
    let after = if rng.chance(0.3) {
        SimDuration::ZERO
    } else {
        log_uniform(SimDuration::ms(1), SimDuration::ms(300), rng)
    };
    // Usually fire repeatedly, since each injection is another chance to hit a bug.
    let (skip, times) = (rng.below(3) as u32, if rng.chance(0.2) { 1 } else { 1000 });
    let on = |event| Trigger::On { event, after, skip, times, from: SimDuration::ZERO };
    let role = |role: &String| on(TriggerCondition::Becomes(role.clone()));
    match rng.below(20) {
        0 => Trigger::At(SimDuration(rng.below(targets.duration.0.max(1)))),
        1 | 2 => {
            let gap = Distribution::Exponential {
                mean: log_uniform(SimDuration::ms(50), SimDuration::secs(2), rng),
            };
            Trigger::Every { gap, from: SimDuration::ZERO, until: None }
        }
        3 | 4 => on(TriggerCondition::Boots),
        5..=7 => one_of(&targets.marks, rng)
            .map_or(on(TriggerCondition::Crashes), |mark| on(TriggerCondition::Mark(mark.clone()))),
        // Fire right after a node sends a message, to catch state that was announced but not persisted.
        8..=11 => one_of(&targets.messages, rng)
            .map_or(on(TriggerCondition::Answers), |kind| on(TriggerCondition::Sends(kind.clone()))),
        12 => on(TriggerCondition::Answers),
        _ => one_of(&targets.roles, rng).map_or(on(TriggerCondition::Boots), role),
    }
}

fn target(targets: &FaultTargets, is_caused: bool, rng: &mut Rng) -> Target {
    match rng.below(20) {
        0..=5 if is_caused => Target::Cause,
        6..=8 => one_of(&targets.roles, rng).map_or(Target::One, |role| Target::NotRole(role.clone())),
        9 | 10 => one_of(&targets.roles, rng).map_or(Target::One, |role| Target::Role(role.clone())),
        11 | 12 => Target::Minority,
        13 | 14 => Target::All,
        _ => Target::One,
    }
}

fn fault(rng: &mut Rng) -> Fault {
    let share = Ratio::new(0.1 + 0.9 * rng.unit()).unwrap_or(Ratio::ONE);
    match rng.below(20) {
        0..=4 => Fault::Crash(Crash::LoseUnsynced),
        5 | 6 => Fault::Crash(Crash::KeepAll),
        7 | 8 => Fault::Restart,
        9 => Fault::Pause,
        10 => Fault::Delay(Distribution::Fixed(log_uniform(SimDuration::ms(1), SimDuration::secs(1), rng))),
        11 => Fault::Duplicate(share),
        12 | 13 => Fault::Loss(share),
        _ => {
            let shapes = [
                PartitionShape::Isolate,
                PartitionShape::Halves,
                PartitionShape::Minority,
                PartitionShape::Outbound,
                PartitionShape::Inbound,
                PartitionShape::MajoritiesRing,
            ];
            let shape = one_of(&shapes, rng).cloned().unwrap_or(PartitionShape::Isolate);
            let share = if rng.chance(0.7) { Ratio::ONE } else { share };
            Fault::Partition { shape, clients: false, share, only: None }
        }
    }
}
