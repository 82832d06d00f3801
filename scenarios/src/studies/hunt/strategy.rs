//! Strategies that generate the next run of a hunt.

use sim_core::faults::intervention::{Change, Entity};
use sim_core::{Rng, SimDuration};

use super::chaos::FaultTargets;
use super::{ROUND, Trial, chaos, pct};
use crate::format::schema::Scenario;

/// A way to generate the next run of a hunt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Strategy {
    /// The unmodified scenario with a different seed.
    Seeds,
    /// Random faults, triggered by the system's own events.
    Chaos,
    /// Random node priorities, which delay some nodes' messages more than others (PCT).
    Order,
    /// Mutation of a run that added coverage: changes one fault, or reseeds from a random instant.
    Guided,
}

impl Strategy {
    pub const ALL: [Strategy; 4] = [Strategy::Seeds, Strategy::Chaos, Strategy::Order, Strategy::Guided];

    /// Returns the strategy's command-line name and description.
    #[must_use]
    pub const fn name_and_help(self) -> (&'static str, &'static str) {
        match self {
            Strategy::Seeds => ("seeds", "the scenario as it is, with another seed"),
            Strategy::Chaos => ("chaos", "random faults, aimed at what the system does"),
            Strategy::Order => {
                ("order", "random priorities of nodes, which decide whose messages are late (PCT)")
            }
            Strategy::Guided => ("guided", "runs that did something new, each with one thing changed"),
        }
    }

    /// Returns the strategy that generated run `number` (one-based) in a hunt that mixes all strategies.
    #[must_use]
    pub fn of_run(number: u64) -> Strategy {
        Strategy::of(number.saturating_sub(1) % ROUND)
    }

    /// Returns the strategy for an index within a round, in a hunt that mixes all strategies.
    pub(super) fn of(index: u64) -> Strategy {
        match index % 16 {
            0 => Strategy::Seeds,
            1..=5 => Strategy::Chaos,
            6 => Strategy::Order,
            _ => Strategy::Guided,
        }
    }

    /// Generates a trial. The result depends only on the arguments.
    pub(super) fn trial(self, base: &Scenario, targets: &FaultTargets, corpus: &[Trial], seed: u64) -> Trial {
        let mut rng = Rng::from_key(seed);
        let plain = Trial { scenario: base.clone(), seed };
        match self {
            Strategy::Seeds => plain,
            Strategy::Order => with_order(plain, targets, &mut rng),
            Strategy::Guided if !corpus.is_empty() => {
                // Favor the newest corpus entries, which explored furthest.
                let latest = corpus.len().saturating_sub(if rng.chance(0.5) { 32 } else { corpus.len() });
                let index = latest as u64 + rng.below((corpus.len() - latest) as u64);
                mutate(&corpus[index as usize], base, targets, &mut rng)
            }
            Strategy::Chaos | Strategy::Guided => with_chaos(plain, targets, &mut rng),
        }
    }
}

fn with_chaos(mut trial: Trial, targets: &FaultTargets, rng: &mut Rng) -> Trial {
    trial.scenario.faults.extend(chaos::plan(targets, rng));
    chaos::vary_environment(&mut trial.scenario, rng);
    trial
}

fn with_order(mut trial: Trial, targets: &FaultTargets, rng: &mut Rng) -> Trial {
    trial.scenario.faults.extend(pct::plan(targets, rng));
    trial
}

/// Returns a copy of `trial` with one random mutation.
fn mutate(trial: &Trial, base: &Scenario, targets: &FaultTargets, rng: &mut Rng) -> Trial {
    let mut trial = trial.clone();
    let base_count = base.faults.len();
    let added = trial.scenario.faults.len() - base_count;
    match rng.below(4) {
        0 if added > 1 => drop(trial.scenario.faults.remove(base_count + rng.below(added as u64) as usize)),
        1 if added > 0 => {
            let index = base_count + rng.below(added as u64) as usize;
            trial.scenario.faults[index] = chaos::random_fault(targets, rng);
        }
        2 if added < 6 => trial.scenario.faults.push(chaos::random_fault(targets, rng)),
        _ => {
            // Keep the prefix of the run and reseed from a random instant, to explore a different continuation.
            let from = SimDuration(rng.below(targets.duration.0.max(1)));
            trial.scenario.changes = base.changes.clone();
            trial.scenario.changes.push(Change::Reseed { entity: Entity::All, from, seed: rng.bits() >> 32 });
        }
    }
    trial
}
