//! Generates random faults that are triggered by the system's own behavior: role changes, marks, messages and restarts.

use sim_core::fault::{Crash, Event, Fault, PlannedFault, Shape, Target, Trigger};
use sim_core::lists::CollectVec as _;
use sim_core::random::Rng;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;
use sim_core::units::Ratio;

use crate::schema::Scenario;

/// Names observed in earlier runs, which random faults use as triggers and targets.
#[derive(Clone, Debug, Default)]
pub(super) struct Aims {
    pub(super) roles: Vec<String>,
    pub(super) marks: Vec<String>,
    pub(super) messages: Vec<String>,
    pub(super) nodes: Vec<String>,
    /// Length of the fault phase.
    pub(super) duration: Span,
}

/// Maximum number of faults in a random plan.
const LINES_MAX: u64 = 3;

/// Generates a plan of a few random faults. Uses only faults that a correct system must tolerate: no disk loss or bit
/// flips.
pub(super) fn plan(aims: &Aims, rng: &mut Rng) -> Vec<PlannedFault> {
    (0..=rng.below(LINES_MAX)).map(|_| line(aims, rng)).collect_vec()
}

/// Randomly makes races more likely, by slowing links to about the system's timeouts and by shrinking the cluster.
pub(super) fn surroundings(scenario: &mut Scenario, rng: &mut Rng) {
    let (slow, few) = (rng.chance(0.7), rng.chance(0.3));
    let most = span(Span::ms(1), Span::ms(100), rng);
    let nodes = 3 + rng.below(3) as u32;
    if slow && scenario.network.topology.is_none() {
        scenario.network.link.latency = Distribution::Uniform { min: Span(most.0 / 8), max: most };
    }
    if few {
        scenario.cluster.nodes = nodes.min(scenario.cluster.nodes);
    }
}

/// Generates one random fault with its trigger, target and duration.
pub(super) fn line(aims: &Aims, rng: &mut Rng) -> PlannedFault {
    if rng.chance(0.15) {
        return forgetful(aims, rng);
    }
    let when = trigger(aims, rng);
    let is_caused = when.has_cause();
    let lasts = span(Span::ms(1), Span::secs(4), rng);
    let (target, fault) = (target(aims, is_caused, rng), fault(rng));
    PlannedFault::new(when, target, fault).lasting(lasts)
}

/// Generates a fault that restarts a node right after it sends a message or reply, to catch state that was announced
/// but not persisted.
fn forgetful(aims: &Aims, rng: &mut Rng) -> PlannedFault {
    let told = one_of(&aims.messages, rng).filter(|_| rng.chance(0.9));
    let event = told.map_or(Event::Answers, |kind| Event::Sends(kind.clone()));
    let (after, skip, times) = (Span::ZERO, rng.below(3) as u32, 1000);
    let when = Trigger::On { event, after, skip, times, from: Span::ZERO };
    let restarts = [Fault::Restart, Fault::Crash(Crash::LoseUnsynced), Fault::Crash(Crash::KeepAll)];
    let fault = one_of(&restarts, rng).cloned().unwrap_or(Fault::Restart);
    PlannedFault::new(when, Target::Cause, fault).lasting(span(Span::ms(1), Span::ms(100), rng))
}

/// Draws a duration from the log-uniform distribution between `least` and `most`.
pub(super) fn span(least: Span, most: Span, rng: &mut Rng) -> Span {
    let (low, high) = (libm::log(least.0 as f64), libm::log(most.0 as f64));
    Span(libm::exp(low + (high - low) * rng.unit()) as u64)
}

fn one_of<'a, T>(all: &'a [T], rng: &mut Rng) -> Option<&'a T> {
    all.get(rng.below(all.len() as u64) as usize)
}

fn trigger(aims: &Aims, rng: &mut Rng) -> Trigger {
    let after = if rng.chance(0.3) { Span::ZERO } else { span(Span::ms(1), Span::ms(300), rng) };
    // Usually fire repeatedly, since each injection is another chance to hit a bug.
    let (skip, times) = (rng.below(3) as u32, if rng.chance(0.2) { 1 } else { 1000 });
    let on = |event| Trigger::On { event, after, skip, times, from: Span::ZERO };
    let role = |role: &String| on(Event::Becomes(role.clone()));
    match rng.below(20) {
        0 => Trigger::At(Span(rng.below(aims.duration.0.max(1)))),
        1 | 2 => {
            let gap = Distribution::Exponential { mean: span(Span::ms(50), Span::secs(2), rng) };
            Trigger::Every { gap, from: Span::ZERO, until: None }
        }
        3 | 4 => on(Event::Boots),
        5..=7 => one_of(&aims.marks, rng).map_or(on(Event::Crashes), |mark| on(Event::Mark(mark.clone()))),
        // Fire right after a node sends a message, to catch state that was announced but not persisted.
        8..=11 => {
            one_of(&aims.messages, rng).map_or(on(Event::Answers), |kind| on(Event::Sends(kind.clone())))
        }
        12 => on(Event::Answers),
        _ => one_of(&aims.roles, rng).map_or(on(Event::Boots), role),
    }
}

fn target(aims: &Aims, is_caused: bool, rng: &mut Rng) -> Target {
    match rng.below(20) {
        0..=5 if is_caused => Target::Cause,
        6..=8 => one_of(&aims.roles, rng).map_or(Target::One, |role| Target::NotRole(role.clone())),
        9 | 10 => one_of(&aims.roles, rng).map_or(Target::One, |role| Target::Role(role.clone())),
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
        10 => Fault::Delay(Distribution::Fixed(span(Span::ms(1), Span::secs(1), rng))),
        11 => Fault::Duplicate(share),
        12 | 13 => Fault::Loss(share),
        _ => {
            let shapes = [
                Shape::Isolate,
                Shape::Halves,
                Shape::Minority,
                Shape::Outbound,
                Shape::Inbound,
                Shape::MajoritiesRing,
            ];
            let shape = one_of(&shapes, rng).cloned().unwrap_or(Shape::Isolate);
            let share = if rng.chance(0.7) { Ratio::ONE } else { share };
            Fault::Partition { shape, clients: false, share, only: None }
        }
    }
}
