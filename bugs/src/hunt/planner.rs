//! Generates each run of a hunt from what the earlier rounds have shown.

use scenarios::format::schema::Scenario;
use scenarios::runner::knobs::Knobs;
use sim_core::faults::intervention::Entity;
use sim_core::faults::{PlannedFault, Trigger};
use sim_core::{Rng, SimDuration, Target};

use super::corpus::{Corpus, Entry};
use super::draws::{duration, log_uniform, rounded};
use super::faults::aims::Aims;
use super::faults::chaos::Chaos;
use super::faults::checklist::{Checklist, Item, Placer};
use super::faults::pct;
use super::faults::stretch::stretch;
use super::load::{LoadCutter, move_end};
use super::permissions::Permissions;
use super::settings::{Fixed, turned};
use super::survey::Survey;
use super::system::{System, ends_by_itself, faults_from};
use super::trial::Trial;
use super::tried::Tried;
use super::variation::{add_readers, roam, turn_knobs, vary_clients, vary_environment, vary_task_delays};
use super::{ROUND, Strategy};
use crate::reseed::{LaterReseeds, reseed};

/// A run that is yet to be generated.
pub(super) struct Task {
    /// Counts from 0.
    pub(super) number: u64,
    pub(super) seed: u64,
    pub(super) strategy: Strategy,
    /// Its part of the first pass through the checklist.
    pub(super) items: Vec<Item>,
}

pub(super) struct Planner {
    /// The scenario with only the checks that a hunt evaluates, and with a limit of events.
    pub(super) base: Scenario,
    pub(super) system: System,
    pub(super) permissions: Permissions,
    pub(super) fixed: Fixed,
    pub(super) knobs: Knobs,
    pub(super) load: LoadCutter,
    pub(super) aims: Aims,
    pub(super) corpus: Corpus,
    pub(super) checklist: Checklist,
    /// That of a run of `base`.
    pub(super) survey: Survey,
}

impl Planner {
    pub(super) fn trial(&self, task: &Task, tried: &Tried) -> Trial {
        let rng = &mut Rng::from_key(task.seed);
        let mut trial = match task.strategy {
            Strategy::Seeds => return self.plain(Strategy::Seeds, task.seed),
            Strategy::Guided if let Some((feature, entry)) = self.corpus.draw(rng) => {
                let trial =
                    if rng.chance(0.75) { self.continued(entry, rng) } else { self.mutated(entry, rng) };
                Trial { origin: Some(feature), strategy: Some(Strategy::Guided), ..trial }
            }
            // A guided run without an earlier run to continue gets random faults.
            Strategy::Guided | Strategy::Chaos => self.chaotic(task, rng),
            Strategy::Checklist if self.checklist.is_empty() => self.chaotic(task, rng),
            Strategy::Checklist => self.listed(task, rng),
            Strategy::Rough | Strategy::Outages => self.weathered(task, rng),
            Strategy::Order => {
                let mut trial = self.cut(Strategy::Order, task, SimDuration::ZERO, rng);
                let nodes = Vec::from_iter(self.permissions.nodes().cloned());
                pct::plan(&nodes, trial.scenario.run.duration, rng)
                    .into_iter()
                    .for_each(|fault| trial.add_fault(fault));
                trial
            }
        };
        // The client of a server is a process of its own.
        let is_random = matches!(trial.strategy, Some(Strategy::Chaos | Strategy::Rough | Strategy::Outages));
        if is_random && self.system != System::Servers && rng.chance(0.3) {
            add_readers(&mut trial.scenario, &self.fixed);
        }
        let may_idle = !trial.has_added_faults || matches!(task.strategy, Strategy::Chaos | Strategy::Guided);
        if self.system.is_costly() && may_idle {
            self.ensure_fault(&mut trial, rng);
        }
        let mut added = trial.scenario.faults.split_off(self.base.faults.len());
        added.iter_mut().for_each(|line| self.make_permitted(line));
        // A fault that ends most of its runs would hide the others. The first pass and a continued run keep theirs.
        let is_free = task.items.is_empty() && trial.origin.is_none();
        let is_mild = |line: &_| !tried.is_fatal(line, &self.permissions);
        if is_free && added.iter().any(is_mild) && rng.chance(0.75) {
            added.retain(is_mild);
        }
        added.into_iter().for_each(|fault| trial.add_fault(fault));
        trial
    }

    /// Fits a fault to the permissions, and to the time before which the model allows none.
    fn make_permitted(&self, line: &mut PlannedFault) {
        self.permissions.fit(line);
        if let (Trigger::At(at), Some((_, from))) = (&mut line.when, self.base.model.faults_from()) {
            *at = from.max(*at);
        }
    }

    fn plain(&self, strategy: Strategy, seed: u64) -> Trial {
        Trial { strategy: Some(strategy), ..Trial::new(self.base.clone(), seed) }
    }

    /// Returns a new run of a random size, whose fault phase is not cut below `at_least`.
    fn cut(&self, strategy: Strategy, task: &Task, at_least: SimDuration, rng: &mut Rng) -> Trial {
        let mut trial = self.plain(strategy, task.seed);
        // Half of the first round keeps the load, so that a short hunt finds the simple bugs that need it.
        if task.number >= ROUND || task.number.is_multiple_of(2) {
            self.load.cut(&mut trial.scenario, at_least, &self.fixed, rng);
        }
        vary_task_delays(&mut trial.scenario, &self.fixed, rng);
        trial
    }

    fn vary(&self, trial: &mut Trial, rng: &mut Rng) {
        let scenario = &mut trial.scenario;
        turn_knobs(scenario, &self.knobs, rng);
        vary_environment(scenario, &self.knobs, &self.fixed, rng);
        vary_clients(scenario, &self.fixed, rng);
        trial.turned = turned(&self.knobs, scenario).map(|changed| changed.setting).collect();
    }

    fn chaos(&self, scenario: &Scenario) -> Chaos<'_> {
        Chaos::new(&self.aims, &self.permissions, scenario, faults_from(scenario))
    }

    fn placer<'a>(&'a self, survey: &'a Survey, scenario: &Scenario) -> Placer<'a> {
        let span = SimDuration(scenario.run.duration.0.saturating_sub(faults_from(scenario).0));
        Placer {
            system: self.system,
            survey,
            permissions: &self.permissions,
            aims: &self.aims,
            fixed: &self.fixed,
            span,
        }
    }

    /// Lets recurring faults go on: for a test, which they slow down, and for programs whose start is much of a run's cost.
    fn prolong(&self, trial: &mut Trial, rng: &mut Rng) {
        let scenario = &mut trial.scenario;
        let end = scenario.run.duration.max(SimDuration::ms(1));
        if ends_by_itself(scenario) {
            let extra = duration(end.times(0.25), end.max(SimDuration::secs(30)), rng);
            stretch(scenario, &self.fixed, end, extra);
        } else if self.system == System::Programs && self.load.is_tiny() && rng.chance(0.75) {
            stretch(scenario, &self.fixed, end.times(0.5), duration(end, end.times(3.0), rng));
        }
    }

    fn chaotic(&self, task: &Task, rng: &mut Rng) -> Trial {
        // Short runs and short faults never let a long timer expire. Some runs therefore have one long stall instead.
        let has_stall = task.number >= ROUND && task.number % 16 == 5;
        let stall = has_stall.then(|| self.aims.beyond_long_timer(self.base.run.duration, rng)).flatten();
        let mut trial = self.cut(Strategy::Chaos, task, stall.unwrap_or_default().times(1.5), rng);
        self.vary(&mut trial, rng);
        let chaos = self.chaos(&trial.scenario);
        let faults = match stall {
            Some(lasts) => vec![chaos.stall(lasts, rng)],
            None => chaos.plan(rng),
        };
        faults.into_iter().for_each(|fault| trial.add_fault(fault));
        self.prolong(&mut trial, rng);
        trial
    }

    fn listed(&self, task: &Task, rng: &mut Rng) -> Trial {
        let is_first_pass = !task.items.is_empty();
        let mut trial = self.plain(Strategy::Checklist, self.survey.seed);
        // A cheap run can afford a survey of its own.
        let mut own = None;
        if !self.system.is_costly() {
            trial = self.cut(Strategy::Checklist, task, SimDuration::ZERO, rng);
            if !is_first_pass && rng.chance(0.5) {
                self.vary(&mut trial, rng);
            }
            own = trial.survey().ok();
        }
        let items = if is_first_pass { task.items.clone() } else { self.checklist.draw(rng) };
        let overlaps = !is_first_pass && rng.chance(0.5);
        self.placer(own.as_ref().unwrap_or(&self.survey), &trial.scenario)
            .place_all(&items, overlaps, &mut trial, rng);
        trial
    }

    fn weathered(&self, task: &Task, rng: &mut Rng) -> Trial {
        let mut trial = self.plain(task.strategy, task.seed);
        let is_crowded = rng.chance(0.5) && self.load.crowd(&mut trial.scenario, &self.fixed, rng);
        // These faults work by their number, and the start of a process costs more than a longer run.
        if !is_crowded && !self.system.is_costly() {
            trial = self.cut(task.strategy, task, SimDuration::ZERO, rng);
        }
        if rng.chance(0.5) {
            self.vary(&mut trial, rng);
        }
        let chaos = self.chaos(&trial.scenario);
        let mut faults = Vec::new();
        if task.strategy == Strategy::Rough {
            faults = chaos.rough_network(self.system, self.permissions.has_kills(), rng);
        } else if self.system != System::Servers && rng.chance(0.2) {
            faults.extend(chaos.exiles(self.system, rng));
            roam(&mut trial.scenario, &self.fixed);
        } else if !self.system.has_sockets() && rng.chance(0.2) {
            faults = chaos.lost_kinds(rng);
        } else if rng.chance(0.3) {
            faults = chaos.crashes_at_syncs(&self.survey, &self.permissions, rng);
        }
        if faults.is_empty() || rng.chance(0.5) {
            faults.extend(chaos.outages(self.system, &self.permissions, rng));
        }
        if rng.chance(0.25) {
            let sync = trial.scenario.cluster.disk.sync.mean().unwrap_or_default();
            faults.extend(chaos.slow_disks((self.system, sync), &self.survey, &self.permissions, rng));
        }
        faults.into_iter().for_each(|fault| trial.add_fault(fault));
        self.prolong(&mut trial, rng);
        trial
    }

    /// Adds an item of the checklist to a run whose faults all wait for something that may never come.
    fn ensure_fault(&self, trial: &mut Trial, rng: &mut Rng) {
        let (from, end) = (trial.repeats.max(faults_from(&trial.scenario)), trial.scenario.run.duration);
        let has_sure_one = trial.scenario.faults[self.base.faults.len()..].iter().any(|line| {
            matches!(line.when, Trigger::At(at) if at < end)
                && matches!(line.target, Target::One | Target::All | Target::Nodes(_))
        });
        if !has_sure_one
            && trial.scenario.cluster.nodes == self.base.cluster.nodes
            && let Some(item) = self.checklist.draw_one(&|_| true, rng)
        {
            let at = from + rounded(SimDuration(rng.below(end.0.saturating_sub(from.0).max(1))));
            self.placer(&self.survey, &trial.scenario).place_at(&item.brief(), at, trial, rng);
        }
    }

    /// Returns a run that repeats an entry's run up to its moment, and then has other faults or other random draws.
    pub(super) fn continued(&self, entry: &Entry, rng: &mut Rng) -> Trial {
        let from = (entry.at + SimDuration(1)).max(faults_from(&self.base));
        let mut trial = Trial { repeats: from, ..Trial::clone(&entry.trial) };
        let longest = self.base.run.duration;
        let rest = rounded(longest.times(log_uniform(0.05, 0.5, rng)));
        let end = SimDuration::ms(from.saturating_add(rest).0.div_ceil(1_000_000)).min(longest);
        // A late message must still arrive before the faults end.
        if trial.scenario.run.duration <= longest
            && trial.scenario.interventions.iter().all(|change| change.message().is_none())
        {
            move_end(&mut trial.scenario, &self.fixed, from, end);
        }
        let group = entry.node.as_deref().and_then(|node| self.permissions.group_of(node));
        if self.system.has_sockets()
            && trial.scenario.cluster.nodes == self.base.cluster.nodes
            && rng.chance(0.5)
            && let Some(item) =
                self.checklist.draw_one(&|name| group.is_none_or(|group| group.name == name), rng)
        {
            self.placer(&self.survey, &self.base).place_at(&item, from, &mut trial, rng);
            return trial;
        }
        let chaos = Chaos::new(&self.aims, &self.permissions, &trial.scenario, from);
        let (follows_up, adds) = (rng.chance(0.7), rng.chance(0.4));
        if follows_up {
            trial.add_fault(chaos.follow_up(entry.node.as_deref().filter(|_| group.is_some()), rng));
        }
        if adds {
            trial.add_fault(chaos.fault(rng));
        }
        if !follows_up {
            reseed(&mut trial.scenario, Entity::All, from, rng.bits() >> 32, LaterReseeds::Keep);
        }
        trial
    }

    /// Returns an entry's run with one of the hunt's faults replaced, removed or added.
    fn mutated(&self, entry: &Entry, rng: &mut Rng) -> Trial {
        let mut trial = Trial { repeats: SimDuration::ZERO, ..Trial::clone(&entry.trial) };
        let fault = self.chaos(&trial.scenario).fault(rng);
        let mut added = trial.scenario.faults.split_off(self.base.faults.len());
        let index = rng.below(added.len() as u64) as usize;
        match rng.below(3) {
            0 if added.len() > 1 => drop(added.remove(index)),
            1 if !added.is_empty() => added[index] = fault,
            _ => added.push(fault),
        }
        added.into_iter().for_each(|fault| trial.add_fault(fault));
        // The moments at which the run was reseeded are gone.
        trial.scenario.interventions.truncate(self.base.interventions.len());
        trial
    }
}
