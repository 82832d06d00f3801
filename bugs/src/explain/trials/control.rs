//! Decides whether a change has ended a failure, or has only shifted the timing.
//!
//! Almost any early change ends a rare failure. So the run is repeated with other random draws from the change on, first
//! without the change until it has failed often enough, and then with it. The change counts only if none of those fails.
//! If it has no effect on the failure's rate, the runs on both sides are alike, and at any rate they come out that way in
//! fewer than 2% of the trials.

use scenarios::format::schema::Scenario;
use serde::Serialize;
use sim_core::faults::intervention::Entity;
use sim_core::{SimDuration, Time};

use super::edits::Pair;
use super::failure::TrialResult;
use super::runner::Runner;
use crate::reseed::{LaterReseeds, reseed};

/// The unchanged run must fail this often, or once less if it has never passed.
const FAILURES: u64 = 4;
/// The comparison ends after this many unchanged runs, and as many more for each that fails.
const PATIENCE: u64 = 20;
/// The unchanged runs take at most this part of the budget that is left, since twice as many changed ones may follow.
const SHARE: u64 = 5;

/// The runs with other random draws on both sides of a trial.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Control {
    pub unchanged_runs: u64,
    pub unchanged_failures: u64,
    pub changed_runs: u64,
    pub changed_failures: u64,
}

/// The unchanged runs so far. Trials with the same base and start share them.
#[derive(Default)]
pub struct Controls(Vec<Series>);

struct Series {
    base: Scenario,
    from: Time,
    fates: Vec<TrialResult>,
}

impl Control {
    /// Returns the result of a trial whose own run had the result `cure`.
    pub(super) fn judge(self, cure: TrialResult) -> TrialResult {
        if self.changed_failures > 0 {
            TrialResult::Shifted
        } else if self.has_enough_failures() {
            cure
        } else {
            TrialResult::Timing
        }
    }

    fn has_enough_failures(self) -> bool {
        let has_never_passed = self.unchanged_failures == self.unchanged_runs;
        self.unchanged_failures + u64::from(has_never_passed) >= FAILURES
    }

    /// Makes the runs of both sides. Each function says whether a run fails, or returns `None` if it cannot take place.
    fn measure(affordable: u64, mut fails: impl FnMut(Side, u64) -> Option<bool>) -> Option<Control> {
        let mut control = Control::default();
        let limit = (affordable / SHARE).max(FAILURES + 1);
        while !control.has_enough_failures() {
            if control.unchanged_runs >= limit.min(PATIENCE * (control.unchanged_failures + 1)) {
                return Some(control);
            }
            control.unchanged_failures += u64::from(fails(Side::Unchanged, control.unchanged_runs)?);
            control.unchanged_runs += 1;
        }
        let needed = 2 * control.unchanged_runs + 1 - FAILURES;
        while control.changed_runs < needed && control.changed_failures == 0 {
            control.changed_failures += u64::from(fails(Side::Changed, control.changed_runs)?);
            control.changed_runs += 1;
        }
        Some(control)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Unchanged,
    Changed,
}

impl Controls {
    /// Returns `None` if the budget ends first.
    pub fn compare(&mut self, runner: &mut Runner<'_>, pair: &Pair, cure: TrialResult) -> Option<Control> {
        let known = self.0.iter().position(|own| own.from == pair.from && own.base == pair.base);
        let fates = match known {
            Some(index) => &mut self.0[index].fates,
            None => {
                &mut self
                    .0
                    .push_mut(Series { base: pair.base.clone(), from: pair.from, fates: Vec::new() })
                    .fates
            }
        };
        // If the change has cured only one key or element, the failures of others do not count on either side.
        let is_failure = |fate| ![TrialResult::Gone, TrialResult::Unknown, cure].contains(&fate);
        let seed = runner.run.record.seed;
        // A fault of that very time keeps its targets and its length.
        let from = SimDuration(pair.from.0 + 1);
        // A process seeds a generator of its own when it starts. Without its crash, only a new start gives it other draws.
        let has_own_draws = runner.run.has_processes() && pair.from > Time::ZERO;
        let starts = if has_own_draws { vec![from, SimDuration::ZERO] } else { vec![from] };
        Control::measure(runner.runs_left() + SHARE * fates.len() as u64, |side, round| {
            if side == Side::Changed {
                for from in &starts {
                    if is_failure(runner.fate(&reseeded(&pair.changed, *from, seed, round))?) {
                        return Some(true);
                    }
                }
                return Some(false);
            }
            if round == fates.len() as u64 {
                fates.push(runner.fate(&reseeded(&pair.base, from, seed, round))?);
            }
            Some(is_failure(fates[round as usize]))
        })
    }
}

/// Gives a scenario other random draws from a time on, also where it has chosen later ones itself.
fn reseeded(scenario: &Scenario, from: SimDuration, seed: u64, round: u64) -> Scenario {
    let mut scenario = scenario.clone();
    let offset = round + 1;
    reseed(&mut scenario, Entity::All, from, seed.wrapping_add(offset), LaterReseeds::Shift(offset));
    scenario
}

#[cfg(test)]
mod tests {
    use sim_core::Rng;

    use super::{Control, Side, TrialResult};

    /// Returns the share of the comparisons that confirm a change, given the failure rates without and with it.
    fn confirmed(unchanged: f64, changed: f64) -> f64 {
        const COMPARISONS: u32 = 20_000;
        let mut rng = Rng::from_key(1);
        let mut fails = |side, _| Some(rng.chance(if side == Side::Unchanged { unchanged } else { changed }));
        let mut result = || Control::measure(1_000, &mut fails).unwrap().judge(TrialResult::Gone);
        (0..COMPARISONS).filter(|_| result() == TrialResult::Gone).count() as f64 / f64::from(COMPARISONS)
    }

    #[test]
    fn a_change_without_an_effect_is_seldom_confirmed_at_any_rate() {
        for rate in [0.0, 0.01, 0.03, 0.07, 0.1, 0.15, 0.2, 0.3, 0.4, 0.5, 0.6, 0.8, 1.0] {
            // The trial's own run has to pass first.
            let share = (1.0 - rate) * confirmed(rate, rate);
            assert!(share < 0.02, "{share} at a rate of {rate}");
        }
    }

    #[test]
    fn a_cure_is_confirmed_unless_the_failure_is_rare() {
        for (rate, least) in [(1.0, 1.0), (0.5, 0.99), (0.2, 0.97), (0.1, 0.8)] {
            assert!(confirmed(rate, 0.0) >= least, "{} at a rate of {rate}", confirmed(rate, 0.0));
        }
    }
}
