//! Generates the runs near a saved run: the same faults and operations, with another seed or slightly different times.
//!
//! A variant adds no fault and changes no setting of the model, so a system that is safe passes every variant.

use scenarios::format::schema::Scenario;
use scenarios::runner::links::with_latency;
use sim_core::faults::Trigger;
use sim_core::faults::intervention::Change;
use sim_core::{Distribution, Load, Rng, SimDuration, Target};

use crate::reseed::LaterReseeds;

/// Maximum number of edits in one variant.
const EDITS_MAX: u64 = 3;

type Edit = fn(&mut Scenario, &mut Rng);

/// The edits that a variant of any scenario draws from.
const EDITS: [Edit; 6] = [stretch, shift_rest, shift_one, resize_fault, scale_latencies, slow_syncs];

/// Returns the variant `number` of a run, as a scenario and a seed. The scenario may be invalid.
pub(super) fn variant(saved: &Scenario, seed: u64, number: u64) -> (Scenario, u64) {
    let (mut scenario, mut rng) = (saved.clone(), Rng::from_key(number));
    // A changed timeout only moves the events, so the saved seed still fits. An added message or random draw changes
    // all later draws, and then any seed is as good.
    let keeps_seed = number.is_multiple_of(2);
    let edits = if keeps_seed { 1 + rng.below(EDITS_MAX) } else { rng.below(EDITS_MAX) };
    for _ in 0..edits {
        EDITS[rng.below(EDITS.len() as u64) as usize](&mut scenario, &mut rng);
    }
    // Almost any change to a run changes the counts of its events, so this edit is the most frequent.
    if rng.chance(0.5) {
        recount(&mut scenario, &mut rng);
    }
    // A shrunk run ends right after its failure, which may now come later.
    if rng.chance(0.5) {
        scenario.run.duration = scenario.run.duration.times(1.0 + rng.unit());
    }
    if keeps_seed { (scenario, seed) } else { reseeded(scenario, seed, number) }
}

/// Adds `number` to the seed of a run, and to the seeds that replace it in the course of the run.
pub(super) fn reseeded(mut scenario: Scenario, seed: u64, number: u64) -> (Scenario, u64) {
    LaterReseeds::Shift(number).apply(&mut scenario, SimDuration::ZERO);
    // An edit of async code renumbers its tasks and awaits, so the seed chooses new delays like the listed ones.
    if let Some(delays) = scenario.runtime.delays.take_if(|delays| !delays.is_empty()) {
        let longest = delays.iter().map(|delay| delay.by).filter(|by| *by >= SimDuration::us(1)).max();
        scenario.runtime.max_delay = longest.unwrap_or_default();
    }
    (scenario, seed.wrapping_add(number))
}

/// Multiplies all times by one factor, as a changed tick or timeout does to the events of a system.
fn stretch(scenario: &mut Scenario, rng: &mut Rng) {
    let factor = factor(0.002, 0.7, rng);
    retime(scenario, &mut |at| at.times(factor));
}

/// Moves one instant and all later ones.
fn shift_rest(scenario: &mut Scenario, rng: &mut Rng) {
    let (first, moved) = moved_instant(scenario, rng);
    retime(scenario, &mut |at| if at >= first { moved.saturating_add(span(first, at)) } else { at });
}

/// Moves one instant.
fn shift_one(scenario: &mut Scenario, rng: &mut Rng) {
    let (chosen, moved) = moved_instant(scenario, rng);
    retime(scenario, &mut |at| if at == chosen { moved } else { at });
}

/// Aims one of the faults and interventions that count events at an earlier or later event.
fn recount(scenario: &mut Scenario, rng: &mut Rng) {
    let faults = scenario.faults.iter_mut().filter_map(|fault| match &mut fault.when {
        Trigger::On { skip, .. } => Some((skip, &mut fault.target)),
        _ => None,
    });
    let messages = scenario.interventions.iter_mut().filter_map(|change| match change {
        Change::Drop { number, .. }
        | Change::Delay { number, .. }
        | Change::Deliver { number, .. }
        | Change::Duplicate { number, .. } => Some(number),
        _ => None,
    });
    let (mut faults, mut messages): (Vec<_>, Vec<_>) = (faults.collect(), messages.collect());
    let index = rng.below((faults.len() + messages.len()).max(1) as u64) as usize;
    if let Some((skip, target)) = faults.get_mut(index) {
        **skip = u32::try_from(other_count(u64::from(**skip), rng)).unwrap_or(**skip);
        // Another node may have the event now.
        if matches!(target, Target::Nodes(nodes) if nodes.len() == 1) && rng.chance(0.5) {
            **target = Target::Cause;
        }
    } else if let Some(number) = messages.get_mut(index - faults.len()) {
        **number = other_count(**number, rng).max(1);
    }
}

/// Draws a count between 0 and about twice `count`, most often close to it.
fn other_count(count: u64, rng: &mut Rng) -> u64 {
    let step = log_uniform(1.0, count as f64 + 3.0, rng) as u64;
    if rng.chance(0.5) { count.saturating_add(step) } else { count.saturating_sub(step) }
}

/// Changes the duration of one fault, and its delay after the event that triggers it.
fn resize_fault(scenario: &mut Scenario, rng: &mut Rng) {
    let index = rng.below(scenario.faults.len().max(1) as u64) as usize;
    let Some(fault) = scenario.faults.get_mut(index) else { return };
    fault.duration = fault.duration.as_ref().map(|lasts| lasts.times(factor(0.05, 1.5, rng)));
    if let Trigger::On { after, .. } | Trigger::InOrder { after, .. } = &mut fault.when {
        *after = after.times(factor(0.01, 0.7, rng));
    }
}

fn scale_latencies(scenario: &mut Scenario, rng: &mut Rng) {
    *scenario = with_latency(scenario, factor(0.01, 0.7, rng));
}

/// Lengthens the time in which a crash loses a write.
fn slow_syncs(scenario: &mut Scenario, rng: &mut Rng) {
    let sync = &mut scenario.cluster.disk.sync;
    *sync = sync.times(libm::exp(log_uniform(0.05, 1.5, rng)));
}

/// Draws an instant of the scenario, and a new time for it.
fn moved_instant(scenario: &mut Scenario, rng: &mut Rng) -> (SimDuration, SimDuration) {
    let mut instants = Vec::new();
    retime(scenario, &mut |at| {
        instants.push(at);
        at
    });
    // The list is never empty: it has the end of the fault phase.
    let at = instants[rng.below(instants.len() as u64) as usize];
    let distance = scenario.run.duration.times(log_uniform(0.0005, 0.5, rng));
    (at, if rng.chance(0.5) { at.saturating_add(distance) } else { span(distance, at) })
}

/// Replaces each fixed instant of a scenario: of its operations, faults and interventions, and the end of its fault
/// phase.
fn retime(scenario: &mut Scenario, new_time: &mut dyn FnMut(SimDuration) -> SimDuration) {
    for group in &mut scenario.clients {
        if let Load::Script(steps) = &mut group.load {
            for step in steps.iter_mut() {
                step.at = span(group.start, new_time(group.start.saturating_add(step.at)));
            }
            steps.sort_by_key(|step| step.at);
        }
    }
    for fault in &mut scenario.faults {
        match (&mut fault.when, &mut fault.duration) {
            (Trigger::At(at), Some(Distribution::Fixed(lasts))) => {
                let end = new_time(at.saturating_add(*lasts));
                *at = new_time(*at);
                if end > *at {
                    *lasts = span(*at, end);
                }
            }
            (Trigger::At(at), _) => *at = new_time(*at),
            (Trigger::On { from, .. }, _) if *from > SimDuration::ZERO => *from = new_time(*from),
            _ => {}
        }
    }
    for change in &mut scenario.interventions {
        if let Change::End { at, .. } | Change::Timeout { at, .. } | Change::Reseed { from: at, .. } = change
        {
            *at = new_time(*at);
        }
    }
    scenario.run.duration = new_time(scenario.run.duration);
}

/// Returns the time from `from` to `until`, or 0 if `until` is earlier.
fn span(from: SimDuration, until: SimDuration) -> SimDuration {
    SimDuration(until.0.saturating_sub(from.0))
}

/// Draws a factor above or below 1. The magnitude of its logarithm is between `min` and `max`.
fn factor(min: f64, max: f64, rng: &mut Rng) -> f64 {
    let magnitude = log_uniform(min, max, rng);
    libm::exp(if rng.chance(0.5) { magnitude } else { -magnitude })
}

/// Draws a number of any order of magnitude between `min` and `max`, because the size of the drift is unknown.
fn log_uniform(min: f64, max: f64, rng: &mut Rng) -> f64 {
    min * libm::pow(max / min, rng.unit())
}
