//! Finds the capacity and the bottleneck in one state of the system.

use models::__private::{MarkCounts, Unknown};
use rayon::iter::{IntoParallelIterator, ParallelIterator};
use sim_core::{SimDuration, Time};

use super::demand::{self, Demand};
use super::load::SteadyLoad;
use super::objective::Objective;
use super::search::{self, Reach, Trial};
use super::{CapacityPlan, DayCapacity, End, FAILURE_AT, backlog};
use crate::decide::bad_days::BadDay;
use crate::format::error::ScenarioError;
use crate::format::validated::ValidScenario;
use crate::runner::Outcome;
use crate::runner::caveats::Caveat;

/// The load begins when the system has had a minute to react to a failure.
const LOAD_AFTER_FAILURE: SimDuration = SimDuration::secs(70);
/// The number of steps above the capacity at which a doubled resource has to pass.
const STEPS_BEYOND: i32 = 3;
/// The number of resources that are doubled, the busiest first.
const SUSPECTS: usize = 5;

/// The state of the system in a search.
#[derive(Default)]
pub(super) struct Case<'a> {
    day: Option<&'a BadDay>,
    overrides: Vec<String>,
}

impl<'a> Case<'a> {
    pub(super) fn on(day: &'a BadDay) -> Self {
        Case { day: Some(day), overrides: Vec::new() }
    }

    fn with(&self, more: &[String]) -> Self {
        Case { day: self.day, overrides: [&self.overrides, more].concat() }
    }

    fn start(&self) -> SimDuration {
        if self.day.is_some() { LOAD_AFTER_FAILURE } else { FAILURE_AT }
    }
}

pub(super) struct Study<'a> {
    pub(super) plan: &'a CapacityPlan<'a>,
    pub(super) healthy: ValidScenario,
    pub(super) load: SteadyLoad,
    pub(super) objective: Objective,
    /// The marks of the scenario as written, without its faults.
    pub(super) marks: MarkCounts,
    /// The lowest step that is tried.
    pub(super) light: i32,
}

/// The result of one seed's search.
struct Found {
    seed: u64,
    reach: Option<Reach>,
    /// The limit of a run that kept the search from going higher.
    limit: Option<String>,
}

impl Study<'_> {
    pub(super) fn day(&self, case: &Case<'_>, guess: f64) -> Result<DayCapacity, End> {
        let loaded = self.scenario(case)?;
        let mut found = self.searches(case, &loaded, guess)?;
        let limit = found.iter().find_map(|found| found.limit.clone());
        found.sort_unstable_by_key(|found| (found.reach, found.seed));
        let (low, high) = search::median_interval(found.len());
        let Found { seed, reach: median, .. } = found[(found.len() - 1) / 2];
        let (demands, caveats) = match median {
            Some((step, _)) => self.examine(case, &loaded, step, seed)?,
            None => (Vec::from_iter(self.busiest(case)?), Vec::new()),
        };
        let capacity = self.sustained(median);
        let [tight, loose] = ends(&self.healthy.scenario.model.unknowns())
            .map(|end| end.map(|end| self.at(&case.with(&end), capacity, seed)).transpose());
        let ((least, tightest), most) = (tight?.unzip(), loose?.map(|(most, _)| most));
        Ok(DayCapacity {
            name: case.day.map_or("healthy".into(), |day| day.name.clone()),
            kind: case.day.map_or("healthy", |day| day.kind),
            capacity,
            low: self.sustained(found[low].reach).unwrap_or(0.0).min(capacity.unwrap_or(0.0)),
            high: match found[high].reach {
                Some((_, Trial::Undecided)) => None,
                reach => Some(reach.map_or(0.0, |(step, _)| search::rate(step + 1))),
            },
            bottleneck: match median {
                Some((step, Trial::Fails | Trial::Overloads)) => {
                    self.bottleneck(case, &loaded, &demands, step, seed)?
                }
                _ => None,
            },
            by_hand: demands.into_iter().next(),
            least,
            most,
            tightest: tightest.flatten(),
            limit,
            seed,
            caveats,
        })
    }

    /// Returns a case in which no call goes to the nodes that a day takes, and the words for that.
    pub(super) fn remedy<'d>(&self, day: &'d BadDay) -> Option<(Case<'d>, &'static str)> {
        if let Some(removal) = &day.removal {
            let case = Case { day: None, overrides: vec![removal.clone()] };
            if self.scenario(&case).is_ok() {
                return Some((case, "and out of service"));
            }
        }
        let parts = self.healthy.scenario.model.get().capabilities().planning?.components();
        let weakened = parts
            .into_iter()
            .filter(|part| day.lost.get(&part.group).is_some_and(|lost| *lost < part.running));
        let mut overrides: Vec<String> = weakened.map(|part| part.health_checks).collect();
        overrides.retain(|line| self.healthy.with(std::slice::from_ref(line)).is_ok());
        (!overrides.is_empty()).then_some((Case { day: Some(day), overrides }, "with health checks"))
    }

    /// Returns the busiest resource, without a trial.
    pub(super) fn busiest(&self, case: &Case<'_>) -> Result<Option<Demand>, End> {
        Ok(self.declared(case, &self.scenario(case)?, &self.marks).and_then(|all| all.into_iter().next()))
    }

    fn scenario(&self, case: &Case<'_>) -> Result<ValidScenario, ScenarioError> {
        let longest = LOAD_AFTER_FAILURE + self.load.longest();
        let mut lines = vec![format!("run.duration={}", FAILURE_AT + longest)];
        lines.extend(case.day.map(|day| day.fault(FAILURE_AT, longest)));
        let mut loaded = self.healthy.with(&[&lines[..], &case.overrides].concat())?;
        loaded.scenario.checks.clone_from(&self.objective.checks);
        Ok(loaded)
    }

    fn trial(&self, case: &Case<'_>, loaded: &ValidScenario, step: i32, seed: u64) -> Result<Outcome, End> {
        let rate = search::rate(step);
        self.plan.outcome(self.load.trial(loaded, rate, case.start()), self.load.warm_up(rate), seed)
    }

    /// Searches with each seed. The first one tells the others where to begin.
    fn searches(&self, case: &Case<'_>, loaded: &ValidScenario, guess: f64) -> Result<Vec<Found>, End> {
        let (seeds, guess, top) = (&self.plan.seeds, search::step(guess), search::step(self.load.rate_max()));
        let first = self.search(case, loaded, [guess, top], seeds.start)?;
        let guess = first.reach.map_or(guess, |(step, _)| step);
        let top = if first.limit.is_some() { guess } else { top };
        let others = (seeds.start + 1..seeds.end)
            .into_par_iter()
            .map(|seed| self.search(case, loaded, [guess, top], seed));
        let mut found = others.collect::<Result<Vec<_>, End>>()?;
        found.insert(0, first);
        Ok(found)
    }

    fn search(
        &self,
        case: &Case<'_>,
        loaded: &ValidScenario,
        [guess, top]: [i32; 2],
        seed: u64,
    ) -> Result<Found, End> {
        let mut limit = None;
        let reach = search::highest::<End>([self.light, guess, top], &mut |step| match self
            .trial(case, loaded, step, seed)
        {
            Err(End::Limit(reason)) if step > self.light => {
                limit = Some(reason);
                Ok(Trial::Undecided)
            }
            outcome => Ok(self.objective.judge(&outcome?)),
        })?;
        self.plan.progress.ended(false, 0);
        Ok(Found { seed, reach, limit: limit.filter(|_| matches!(reach, Some((_, Trial::Undecided)))) })
    }

    /// Returns the rate that a search has shown to be sustainable.
    fn sustained(&self, reach: Option<Reach>) -> Option<f64> {
        let (rate, above) = reach.map(|(step, above)| (search::rate(step), above))?;
        Some(if above == Trial::Overloads {
            rate / (1.0 + backlog::chance(self.load.operations(rate)))
        } else {
            rate
        })
    }

    fn declared(&self, case: &Case<'_>, loaded: &ValidScenario, marks: &MarkCounts) -> Option<Vec<Demand>> {
        demand::declared(loaded, &self.load.methods(&loaded.scenario), case.day, marks)
    }

    /// Returns the demands and the caveats of a trial.
    fn examine(
        &self,
        case: &Case<'_>,
        loaded: &ValidScenario,
        step: i32,
        seed: u64,
    ) -> Result<(Vec<Demand>, Vec<Caveat>), End> {
        let Outcome { mut record, caveats, .. } = self.trial(case, loaded, step, seed)?;
        let trial = || self.load.trial(loaded, search::rate(step), case.start());
        if self.load.has_warm_up {
            let mut warm_up = trial();
            warm_up.scenario.run.duration = case.start() + self.load.warm_up(search::rate(step));
            for (mark, early) in self.plan.outcome(warm_up, SimDuration::ZERO, seed)?.record.marks {
                record.marks.entry(mark).and_modify(|count| *count = count.saturating_sub(early));
            }
        }
        let counted = || demand::counted(&trial(), seed, Time::ZERO + case.start());
        Ok((self.declared(case, loaded, &record.marks).unwrap_or_else(counted), caveats))
    }

    /// Returns the busiest resource of which twice as much lets a load above `step` pass. Two seeds have to fail with the
    /// resource as it is, and to pass with the double, because chance decides a single trial near the capacity.
    fn bottleneck(
        &self,
        case: &Case<'_>,
        loaded: &ValidScenario,
        demands: &[Demand],
        step: i32,
        seed: u64,
    ) -> Result<Option<Demand>, End> {
        let both = |loaded: &ValidScenario, step: i32, expected: bool| -> Result<bool, End> {
            let agrees = |seed| match self.trial(case, loaded, step, seed) {
                Err(End::Limit(_)) => Ok(false),
                outcome => Ok::<_, End>((self.objective.judge(&outcome?) == Trial::Passes) == expected),
            };
            Ok(agrees(seed)? && agrees(seed.wrapping_add(1))?)
        };
        let suspects = || demands.iter().take(SUSPECTS).filter(|demand| !demand.doubled.is_empty());
        for beyond in [1, 2, 4].map(|times| step + times * STEPS_BEYOND) {
            if suspects().next().is_none() || !both(loaded, beyond, false)? {
                continue;
            }
            for demand in suspects() {
                // Some other setting may forbid the double.
                let Ok(doubled) = self.scenario(&case.with(&demand.doubled)) else { continue };
                if both(&doubled, beyond, true)? {
                    return Ok(Some(demand.clone()));
                }
            }
            break;
        }
        Ok(None)
    }

    /// Returns the capacity with one seed, and the busiest resource. `usual` is the capacity at the scenario's values.
    fn at(&self, case: &Case<'_>, usual: Option<f64>, seed: u64) -> Result<(f64, Option<Demand>), End> {
        let (busiest, usual) = (self.busiest(case)?, usual.unwrap_or(0.0));
        let guess = busiest.as_ref().map_or(usual, |demand| usual.min(0.95 * demand.rate));
        let found =
            self.search(case, &self.scenario(case)?, [guess, self.load.rate_max()].map(search::step), seed)?;
        Ok((self.sustained(found.reach).unwrap_or(0.0), busiest))
    }
}

/// Returns the overrides for the tight ends of the numbers and for their loose ends, unless the scenario has them.
pub(super) fn ends(numbers: &[Unknown]) -> [Option<Vec<String>>; 2] {
    [|number: &Unknown| number.tight, |number: &Unknown| number.loose].map(|end: fn(&Unknown) -> f64| {
        let differs = numbers.iter().any(|number| end(number) != number.value);
        differs.then(|| numbers.iter().map(|number| format!("{}={}", number.path, end(number))).collect())
    })
}
