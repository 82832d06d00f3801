//! A hunt in progress: generates each run from what the earlier rounds have shown.

use sim_core::__private::{Change, Entity};
use sim_core::{Rng, SimDuration};

use super::aims::Aims;
use super::chaos::Chaos;
use super::corpus::{Corpus, Entry};
use super::draws::{log_uniform, rounded};
use super::load::{LoadCutter, move_end};
use super::settings::{Fixed, turned};
use super::states::Watcher;
use super::trial::Trial;
use super::variation::{turn_knobs, vary_clients, vary_environment, vary_task_delays};
use super::{Hunt, HuntOptions, ROUND, Strategy, patience, pct, processes, with_checks};
use crate::format::limits;
use crate::format::schema::{CheckSpec, Scenario};
use crate::format::validated::ValidScenario;
use crate::runner::knobs::Knobs;
use crate::runner::{Outcome, panics, run_observed};

/// Number of added faults and changes from which a run is not continued.
const ADDED_MAX: usize = 12;

/// Number of runs in a round if the nodes are processes. A hunt can stop only between rounds.
const EXTERNAL_ROUND: u64 = 4;

/// A finished run of a hunt.
pub(super) struct Finished {
    trial: Trial,
    result: Result<(Outcome, Watcher), String>,
    /// The same run with a longer quiet period, if its verdict needed that.
    longer: Option<(Trial, Outcome)>,
}

impl Finished {
    /// Returns whether the run fails a check that no run of `found` has failed.
    pub(super) fn has_new_failure(&self, found: &Hunt) -> bool {
        let first = self.result.as_ref().ok().map(|(outcome, _)| outcome);
        let outcome = self.longer.as_ref().map(|(_, outcome)| outcome).or(first);
        let mut checks = outcome.into_iter().flat_map(|outcome| &outcome.checks);
        checks.any(|check| check.verdict.is_fail() && found.bugs.iter().all(|bug| bug.check != check.name))
    }
}

pub(super) struct Hunter<'a> {
    pub(super) found: Hunt,
    loaded: &'a ValidScenario,
    strategy: Option<Strategy>,
    /// The scenario with only the checks that a hunt evaluates, and with a limit of events.
    base: Scenario,
    /// Names of the nodes of `base`, without its users.
    nodes: Vec<String>,
    fixed: Fixed,
    knobs: Knobs,
    load: LoadCutter,
    aims: Aims,
    corpus: Corpus,
}

impl<'a> Hunter<'a> {
    pub(super) fn new(
        loaded: &'a ValidScenario,
        options: HuntOptions,
        is_judged: fn(&CheckSpec) -> bool,
    ) -> Result<Hunter<'a>, String> {
        let HuntOptions { by, seed, keeps_settings, .. } = options;
        let mut base = with_checks(loaded, is_judged)?;
        let knobs = if keeps_settings { Knobs::default() } else { Knobs::of(&base, &loaded.overrides)? };
        let mut watcher = Watcher::of(&base, SimDuration::ZERO);
        let first = run_observed(&ValidScenario::bare(base.clone()), seed, &mut watcher);
        // Derive the event limit from the first run, unless a panic cut that run short.
        if !first.checks.iter().any(|check| check.name == panics::CHECK) {
            base.run.limits.events.get_or_insert(first.record.events.saturating_mul(4).max(50_000));
        }
        let mut aims = Aims::default();
        aims.observe(&watcher);
        Ok(Hunter {
            found: Hunt::new(options),
            loaded,
            strategy: by,
            nodes: first
                .record
                .nodes
                .iter()
                .skip(base.model.user_nodes())
                .map(|node| node.name.clone())
                .collect(),
            fixed: Fixed::new(loaded, keeps_settings),
            knobs,
            load: LoadCutter::new(&base, seed, &first.record),
            aims,
            corpus: Corpus::default(),
            base,
        })
    }

    /// Prepares the next round, and returns the numbers of its runs, from 0.
    pub(super) fn begin_round(&mut self) -> Vec<u64> {
        self.corpus.reschedule(&self.found.seen);
        let runs = if self.base.model.external().is_some() { EXTERNAL_ROUND } else { ROUND };
        (self.found.runs..self.found.runs + runs).collect()
    }

    /// Generates a run of the current round.
    pub(super) fn trial(&self, number: u64) -> Trial {
        let mut trial = self.draw_trial(number);
        processes::fit(&self.base, &mut trial.scenario);
        trial
    }

    fn draw_trial(&self, number: u64) -> Trial {
        let seed = self.found.seed.wrapping_add(number);
        let rng = &mut Rng::from_key(seed);
        let strategy = self.strategy.unwrap_or_else(|| Strategy::of_run(number + 1));
        if strategy == Strategy::Guided
            && let Some((feature, entry)) = self.corpus.draw(rng)
        {
            let trial = if rng.chance(0.75) { self.continued(entry, rng) } else { self.mutated(entry, rng) };
            return Trial { origin: Some(feature), strategy: Some(strategy), ..trial };
        }
        // A guided run without an earlier run to continue gets random faults.
        let used = if strategy == Strategy::Guided { Strategy::Chaos } else { strategy };
        let mut trial = Trial { strategy: Some(used), ..Trial::new(self.base.clone(), seed) };
        if strategy == Strategy::Seeds {
            return trial;
        }
        let scenario = &mut trial.scenario;
        // Short runs and short faults never let a long timer expire. Some runs therefore have one long stall instead.
        let has_stall = strategy == Strategy::Chaos && number >= ROUND && number % 16 == 5;
        let stall = has_stall.then(|| self.aims.beyond_long_timer(scenario.run.duration, rng)).flatten();
        // Half of the first round keeps the load, so that a short hunt finds the simple bugs that need it.
        if number >= ROUND || number.is_multiple_of(2) {
            self.load.cut(scenario, stall.unwrap_or_default().times(1.5), &self.fixed, rng);
        }
        vary_task_delays(scenario, &self.fixed, rng);
        let faults = if strategy == Strategy::Order {
            pct::plan(&self.nodes, scenario.run.duration, rng)
        } else {
            turn_knobs(scenario, &self.knobs, rng);
            vary_environment(scenario, &self.knobs, &self.fixed, rng);
            vary_clients(scenario, &self.fixed, rng);
            trial.turned = turned(&self.knobs, scenario).map(|changed| changed.setting).collect();
            let chaos = Chaos::new(&self.aims, &self.base, scenario, processes::faults_from(scenario));
            match stall {
                Some(lasts) => vec![chaos.stall(lasts, rng)],
                None => chaos.plan(rng),
            }
        };
        faults.into_iter().for_each(|fault| trial.add_fault(fault));
        trial
    }

    /// Returns a run that repeats an entry's run up to its moment, and then has other faults or other random draws.
    fn continued(&self, entry: &Entry, rng: &mut Rng) -> Trial {
        let from = (entry.at + SimDuration(1)).max(processes::faults_from(&self.base));
        let mut trial = Trial { repeats: from, ..Trial::clone(&entry.trial) };
        let longest = self.base.run.duration;
        let rest = rounded(longest.times(log_uniform(0.05, 0.5, rng)));
        let end = SimDuration::ms(from.saturating_add(rest).0.div_ceil(1_000_000)).min(longest);
        move_end(&mut trial.scenario, &self.fixed, from, end);
        let chaos = Chaos::new(&self.aims, &self.base, &trial.scenario, from);
        let (follows_up, adds) = (rng.chance(0.7), rng.chance(0.4));
        if follows_up {
            trial.add_fault(chaos.follow_up(
                entry.node.as_deref().filter(|node| self.nodes.iter().any(|own| own == node)),
                rng,
            ));
        }
        if adds {
            trial.add_fault(chaos.fault(rng));
        }
        if !follows_up {
            trial.scenario.changes.push(Change::Reseed { entity: Entity::All, from, seed: rng.bits() >> 32 });
        }
        trial
    }

    /// Returns an entry's run with one of the hunt's faults replaced, removed or added.
    fn mutated(&self, entry: &Entry, rng: &mut Rng) -> Trial {
        let mut trial = Trial { repeats: SimDuration::ZERO, ..Trial::clone(&entry.trial) };
        let fault = Chaos::new(&self.aims, &self.base, &trial.scenario, processes::faults_from(&self.base))
            .fault(rng);
        let mut added = trial.scenario.faults.split_off(self.base.faults.len());
        let index = rng.below(added.len() as u64) as usize;
        match rng.below(3) {
            0 if added.len() > 1 => drop(added.remove(index)),
            1 if !added.is_empty() => added[index] = fault,
            _ => added.push(fault),
        }
        added.into_iter().for_each(|fault| trial.add_fault(fault));
        // The moments at which the run was reseeded are gone.
        trial.scenario.changes.truncate(self.base.changes.len());
        trial
    }

    pub(super) fn run(&self, trial: Trial) -> Finished {
        let result = trial.run_watched();
        let longer =
            result.as_ref().ok().and_then(|(outcome, _)| patience::extend(&self.base, &trial, outcome));
        Finished { trial, result, longer }
    }

    /// Records the result of a run.
    pub(super) fn add(&mut self, Finished { trial, result, longer }: Finished) {
        match &longer {
            Some((trial, outcome)) => self.found.record_run(self.loaded, trial, Ok(outcome)),
            None => self.found.record_run(self.loaded, &trial, result.as_ref().map(|(outcome, _)| outcome)),
        }
        trial.origin.inspect(|feature| self.corpus.count_derived(*feature));
        let Ok((outcome, watcher)) = result else { return };
        self.aims.observe(&watcher);
        self.found.seen.add(watcher.features.keys().copied());
        // The continuation of a run that failed, or stopped at a limit, would mostly end in the same way.
        let judged = longer.as_ref().map_or(&outcome, |(_, outcome)| outcome);
        let has_ended =
            judged.checks.iter().any(|check| check.verdict.is_fail() || check.name == limits::CHECK);
        let entries = |scenario: &Scenario| scenario.faults.len() + scenario.changes.len();
        if !has_ended && entries(&trial.scenario) < entries(&self.base) + ADDED_MAX {
            self.corpus.add(trial, &outcome.record, &watcher.features);
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Rng, SimDuration};

    use super::{HuntOptions, Hunter, Trial};
    use crate::search::hunt::is_hunted;

    /// Moving the end of the run, adding faults and reseeding must all leave the run as it was up to the moment.
    #[test]
    fn a_continued_run_reaches_the_state_that_it_continues_from() {
        let loaded =
            crate::resolve::load("raft/healthy", &["clients[0].load.rate=5/s".into()]).expect("a scenario");
        let options = HuntOptions { by: None, seed: 1, keeps_settings: false, lists_runs: false };
        let mut hunter = Hunter::new(&loaded, options, is_hunted).expect("a hunt");
        for number in 0..6 {
            hunter.add(hunter.run(hunter.trial(number)));
        }
        for seed in 0..24 {
            hunter.begin_round();
            let rng = &mut Rng::from_key(seed);
            let (feature, entry) = hunter.corpus.draw(rng).expect("a corpus");
            let trial = hunter.continued(entry, rng);
            let whole = Trial { repeats: SimDuration::ZERO, ..trial.clone() };
            let (_, watcher) = whole.run_watched().expect("a valid scenario");
            assert!(watcher.features.get(&feature).is_some_and(|moment| moment.at <= entry.at), "{trial:?}");
            hunter.add(hunter.run(trial));
        }
    }
}
