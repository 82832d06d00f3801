//! A hunt in progress: chooses the runs of each round, makes them, and learns from them.

use std::collections::BTreeSet;

use checks::verdict::Verdict;
use models::interface::external;
use scenarios::format::limits;
use scenarios::format::schema::{CheckSpec, Scenario, Stop};
use scenarios::format::validated::ValidScenario;
use scenarios::runner::failure::FailureId;
use scenarios::runner::knobs::Knobs;
use scenarios::runner::verdicts::program::ignorable;
use scenarios::runner::{Outcome, RunRequest, panics};
use sim_core::env::fingerprint::content_hash;
use sim_core::{Peer, SimDuration};

use super::corpus::Corpus;
use super::faults::aims::Aims;
use super::faults::checklist::{Checklist, Item};
use super::load::{EVENTS_MIN, LoadCutter};
use super::permissions::Permissions;
use super::planner::{Planner, Task};
use super::settings::Fixed;
use super::states::Watcher;
use super::survey::Survey;
use super::system::System;
use super::trial::Trial;
use super::tried::Tried;
use super::{Hunt, HuntOptions, ROUND, Strategy, patience, with_checks};

/// Number of added faults and changes from which a run is not continued.
const ADDED_MAX: usize = 12;

/// Number of runs in a round if the nodes are processes. A hunt can stop only between rounds.
const EXTERNAL_ROUND: u64 = 4;

/// A finished run of a hunt.
pub(super) struct Finished {
    items: Vec<Item>,
    trial: Trial,
    result: Result<(Outcome, Watcher), String>,
    /// The same run with a longer quiet period, if its verdict needed that.
    longer: Option<(Trial, Outcome)>,
}

impl Finished {
    /// Returns whether the run has a failure that no run of `found` has.
    pub(super) fn has_new_failure(&self, found: &Hunt) -> bool {
        let first = self.result.as_ref().ok().map(|(outcome, _)| outcome);
        let outcome = self.longer.as_ref().map(|(_, outcome)| outcome).or(first);
        let checks = outcome.into_iter().flat_map(|outcome| &outcome.checks);
        checks.filter_map(FailureId::of).any(|failure| found.position(&failure).is_none())
    }
}

pub(super) struct Hunter<'a> {
    pub(super) found: Hunt,
    loaded: &'a ValidScenario,
    planner: Planner,
    /// See [`Watcher::new`].
    groups: Vec<u64>,
    /// The failures that the hunt has found, and that later runs go past.
    ignored: BTreeSet<String>,
    /// The reason why the first run has ended without a verdict, before any fault.
    obstacle: Option<String>,
    /// See [`patience::extend`].
    marks: BTreeSet<String>,
    /// Whether a failure that the hunt ignores has ended the latest plain run.
    needs_survey: bool,
}

impl<'a> Hunter<'a> {
    pub(super) fn new(
        loaded: &'a ValidScenario,
        options: HuntOptions,
        is_judged: fn(&CheckSpec) -> bool,
    ) -> Result<Hunter<'a>, String> {
        let HuntOptions { seed, keeps_settings, .. } = options;
        let mut base = with_checks(loaded, is_judged)?;
        let knobs = if keeps_settings { Knobs::default() } else { Knobs::of(&base, &loaded.overrides)? };
        let (system, fixed) = (System::of(&base), Fixed::new(loaded, keeps_settings));
        if base.clients.is_empty() && base.run.stop.is_none() && !fixed.has("run.stop") {
            base.run.stop =
                base.model.external().and_then(|model| model.last_mark()).map(|mark| Stop::Mark(mark.into()));
        }
        let mut watcher = Watcher::new(&base, SimDuration::ZERO, &[]);
        watcher.survey = Some(Survey::new(&base, seed));
        let first =
            RunRequest::new(&ValidScenario::bare(base.clone()), seed).outliner(&mut watcher).attempt();
        base.run.limits.events = base.run.limits.events.or_else(|| event_limit(&base, &first));
        let mut aims = Aims::default();
        aims.observe(&watcher);
        let record = &first.record;
        let mut survey = watcher.survey.take().expect("the watcher keeps its survey");
        survey.finish(record);
        let permissions = Permissions::of(&base, record);
        let found = Hunt { tried: Tried::new(system, &permissions, &survey), ..Hunt::new(options) };
        let checklist = Checklist::new(system, &permissions, &survey, &aims);
        let planner = Planner {
            system,
            fixed,
            knobs,
            load: LoadCutter::new(&base, seed, record),
            aims,
            corpus: Corpus::new(if system.hides_timers() {
                record.events
            } else {
                record.events.min(EVENTS_MIN as u64)
            }),
            checklist,
            permissions,
            survey,
            base,
        };
        let mut groups = Vec::new();
        if system.has_sockets() {
            groups.extend((0..record.node_count).map(|node| content_hash(record.group_of(Peer::node(node)))));
        }
        Ok(Hunter {
            found,
            loaded,
            planner,
            groups,
            ignored: BTreeSet::new(),
            obstacle: obstacle(&first),
            marks: record.marks.keys().cloned().collect(),
            needs_survey: false,
        })
    }

    /// Prepares the next round, and returns its runs.
    pub(super) fn begin_round(&mut self) -> Vec<Task> {
        let Planner { corpus, checklist, system, .. } = &mut self.planner;
        corpus.reschedule(&self.found.seen);
        let Hunt { runs, seed, by, .. } = self.found;
        let task = |number: u64| {
            let mixed = if number == runs && self.needs_survey {
                Strategy::Seeds
            } else {
                Strategy::of_run(number, *system)
            };
            let strategy = by.unwrap_or(mixed);
            // The first pass through the checklist takes every other run, and those that have nothing to continue yet.
            let is_spare = number.is_multiple_of(2) || strategy == Strategy::Guided && number < ROUND;
            let may_list =
                strategy == Strategy::Checklist || by.is_none() && strategy != Strategy::Seeds && is_spare;
            let items = checklist.pending.pop_front_if(|_| may_list).unwrap_or_default();
            let strategy = if items.is_empty() { strategy } else { Strategy::Checklist };
            Task { number, seed: seed.wrapping_add(number), strategy, items }
        };
        (runs..runs + if system.is_costly() { EXTERNAL_ROUND } else { ROUND }).map(task).collect()
    }

    /// Follows the last run of a round.
    pub(super) fn end_round(&mut self) {
        let found = &mut self.found;
        (found.behaviours, found.chance_of_new) = (found.seen.count(), found.seen.chance_of_new());
        found.broken = self.obstacle.take().filter(|_| found.has_judged_nothing());
    }

    /// Generates a run of the current round.
    pub(super) fn trial(&self, task: &Task) -> Trial {
        let mut trial = self.planner.trial(task, &self.found.tried);
        trial.ignore(&self.ignored);
        trial
    }

    pub(super) fn run(&self, task: &Task, trial: Trial) -> Finished {
        let result = trial.run_watched(&self.groups);
        let longer = result
            .as_ref()
            .ok()
            .and_then(|(outcome, _)| patience::extend(&self.planner.base, &self.marks, &trial, outcome));
        Finished { items: task.items.clone(), trial, result, longer }
    }

    /// Records the result of a run.
    pub(super) fn add(&mut self, Finished { items, trial, result, longer }: Finished) {
        match &longer {
            Some((trial, outcome)) => self.found.record_run(self.loaded, trial, Ok(outcome)),
            None => self.found.record_run(self.loaded, &trial, result.as_ref().map(|(outcome, _)| outcome)),
        }
        let Planner { base, aims, corpus, checklist, survey, permissions, system, .. } = &mut self.planner;
        if let Some(feature) = trial.origin {
            corpus.count_derived(feature);
        }
        let Ok((outcome, watcher)) = result else { return };
        aims.observe(&watcher);
        self.found.seen.add(watcher.features.keys().copied());
        // The continuation of a run that failed, or stopped at a limit, would mostly end in the same way.
        let judged = longer.as_ref().map_or(&outcome, |(_, outcome)| outcome);
        let has_ended =
            judged.checks.iter().any(|check| check.verdict.is_fail() || check.name == limits::CHECK);
        let entries = |scenario: &Scenario| scenario.faults.len() + scenario.interventions.len();
        if !has_ended && entries(&trial.scenario) < entries(base) + ADDED_MAX {
            corpus.add(trial, &outcome.record, &watcher.features);
        }
        if let Some(latest) = watcher.survey {
            self.needs_survey =
                ignorable(outcome.record.marks.keys()).any(|name| !self.ignored.contains(name));
            if outcome.record.violation.is_none() {
                checklist.extend(*system, permissions, &latest);
                *survey = latest;
            }
        }
        // One item of a run may have hidden the others.
        if has_ended && items.len() > 1 {
            checklist.pending.extend(items.into_iter().map(|item| vec![item]));
        }
        if system.is_costly() {
            self.marks.extend(judged.record.marks.keys().cloned());
        }
        self.ignored.extend(ignorable(judged.record.marks.keys()).map(String::from));
    }
}

/// Derives the limit of events from the first run, unless a panic has cut that short.
fn event_limit(base: &Scenario, first: &Outcome) -> Option<u64> {
    let record = &first.record;
    // A run of processes ends early with its test, or at a failure that later runs ignore.
    let whole =
        base.model.external().map_or(1, |_| base.run.schedule().end_at.0.div_ceil(record.ended.0.max(1)));
    let has_panicked = first.checks.iter().any(|check| check.name == panics::CHECK);
    (!has_panicked).then(|| record.events.saturating_mul(whole).saturating_mul(4).max(50_000))
}

/// Returns the diagnosis of a process that has ended a run without a verdict, before any fault.
fn obstacle(outcome: &Outcome) -> Option<String> {
    let check = outcome.checks.iter().find(|check| check.name == external::CHECK)?;
    let Verdict::Unknown(diagnosis) = &check.verdict else { return None };
    outcome.record.faults.is_empty().then(|| diagnosis.clone())
}

#[cfg(test)]
mod tests {
    use sim_core::{Rng, SimDuration};

    use super::{HuntOptions, Hunter, Trial};
    use crate::hunt::is_hunted;

    /// Moving the end of the run, adding faults and reseeding must all leave the run as it was up to the moment.
    #[test]
    fn a_continued_run_reaches_the_state_that_it_continues_from() {
        let loaded = scenarios::resolve::load("raft/healthy", &["clients[0].load.rate=5/s".into()])
            .expect("a scenario");
        let options = HuntOptions { by: None, seed: 1, keeps_settings: false, lists_runs: false };
        let mut hunter = Hunter::new(&loaded, options, is_hunted).expect("a hunt");
        let tasks = hunter.begin_round();
        for task in &tasks[..6] {
            hunter.add(hunter.run(task, hunter.trial(task)));
        }
        for seed in 0..24 {
            hunter.begin_round();
            let rng = &mut Rng::from_key(seed);
            let (feature, entry) = hunter.planner.corpus.draw(rng).expect("a corpus");
            let trial = hunter.planner.continued(entry, rng);
            let whole = Trial { repeats: SimDuration::ZERO, ..trial.clone() };
            let (_, watcher) = whole.run_watched(&[]).expect("a valid scenario");
            assert!(watcher.features.get(&feature).is_some_and(|moment| moment.at <= entry.at), "{trial:?}");
            hunter.add(hunter.run(&tasks[0], trial));
        }
    }
}
