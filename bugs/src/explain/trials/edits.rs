//! The changes that a trial can make to the failing scenario.

use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::links::with_links;
use sim_core::faults::intervention::{Change, Entity};
use sim_core::faults::{Fault, PlannedFault};
use sim_core::nodes::tasks::TaskDelay;
use sim_core::{ClockConfig, Crash, Load, Peer, Ratio, SimDuration, Target, Time};

use super::runner::Runner;
use super::settings::SettingEdit;
use crate::explain::index::{Event, Index, Line, is_crash};
use crate::shrink::materialize::{injected_fault, pin_ids};
use crate::shrink::task_order::with_delays;

/// A trial gives a node this much more time to settle into its role.
pub const SETTLING: SimDuration = SimDuration::ms(100);
/// Maximum number of duplicates that a trial reproduces. Each slows down every message.
const DUPLICATES_MAX: usize = 2_000;

#[derive(Clone, PartialEq)]
pub enum Edit<'a> {
    Remove(usize),
    /// Removes all injections of the fault behind one.
    RemoveSeries(usize),
    Soften(Crashes, Softer),
    DeliverAtOnce(&'a Line),
    /// Delivers a message before the arrival that has overtaken it.
    DeliverInOrder {
        sent: &'a Line,
        overtaker: &'a Line,
    },
    /// Omits the duplicate that arrives at a line.
    OmitDuplicate(&'a Line),
    NoDuplicates,
    NoRetries,
    CorrectClocks,
    /// Removes these delays of tasks, which are enough for the failure.
    TasksInOrder(Vec<TaskDelay>),
    LaterClients,
    /// The name of a file system, and the override that selects it.
    FileSystem(&'static str, String),
    Setting(SettingEdit),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Crashes {
    /// The crash of one node, which may be one of several in the injection.
    OfNode(usize, Peer),
    Of(usize),
    All,
}

/// What a crash becomes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Softer {
    Pause,
    /// A crash that keeps unsynced writes.
    Kill,
}

/// A scenario that has the failure, and the same with a change. Their runs are equal up to `from`.
pub struct Pair {
    pub base: Scenario,
    pub changed: Scenario,
    pub from: Time,
}

impl Pair {
    fn new(base: Scenario, from: Time, edit: impl FnOnce(&mut Scenario)) -> Pair {
        let mut changed = base.clone();
        edit(&mut changed);
        Pair { base, changed, from }
    }
}

impl Edit<'_> {
    /// Returns `None` if no scenario has just this difference. Finding that out can take a run.
    pub(super) fn apply(&self, runner: &mut Runner<'_>) -> Option<Pair> {
        let run = runner.run;
        let base = runner.base.clone();
        Some(match self {
            Edit::Remove(injection) => without_injection(runner, *injection)?,
            Edit::RemoveSeries(injection) => {
                let first = &run.record.faults[run.series(*injection)[0]];
                Pair::new(base, first.at, |scenario| remove_line(scenario, first.line))
            }
            Edit::Soften(crashes, softer) => softened(runner, *crashes, *softer)?,
            Edit::DeliverAtOnce(sent) => delivered(base, sent, SimDuration(1))?,
            Edit::DeliverInOrder { sent, overtaker } => {
                delivered(base, sent, SimDuration(overtaker.at.since(sent.at).0 / 2))?
            }
            Edit::OmitDuplicate(again) => without_duplicate(runner, again)?,
            Edit::NoDuplicates => Pair::new(base, Time::ZERO, remove_duplicates),
            Edit::NoRetries => Pair::new(base, Time::ZERO, remove_retries),
            Edit::CorrectClocks => Pair::new(base, Time::ZERO, correct_clocks),
            Edit::TasksInOrder(delays) => {
                Pair { changed: with_delays(&base, &[]), base: with_delays(&base, delays), from: Time::ZERO }
            }
            Edit::LaterClients => Pair::new(base, Time::ZERO, delay_clients),
            Edit::FileSystem(_, setting) => {
                let other =
                    ValidScenario::embedded("a trial", runner.base_text(), std::slice::from_ref(setting))
                        .ok()?
                        .scenario;
                let changed = Scenario { model: other.model, runtime: other.runtime, ..base.clone() };
                Pair { base, changed, from: Time::ZERO }
            }
            Edit::Setting(setting) => Pair { changed: setting.apply(runner)?, base, from: Time::ZERO },
        })
    }

    /// Returns whether the change removes everything of its kind, so that any failure of the check speaks against it.
    pub(super) fn is_sweeping(&self) -> bool {
        matches!(
            self,
            Edit::Soften(Crashes::All, _) | Edit::NoDuplicates | Edit::NoRetries | Edit::CorrectClocks
        )
    }
}

/// Removes the fault or the intervention with this `Injection::line`.
pub fn remove_line(scenario: &mut Scenario, line: usize) {
    pin_ids(&mut scenario.faults);
    if let Some(index) = line.checked_sub(scenario.faults.len()) {
        scenario.interventions.remove(index);
        return;
    }
    let id = scenario.faults.remove(line).id;
    scenario.interventions.retain(|change| match change {
        Change::End { fault, .. } | Change::Reseed { entity: Entity::Fault(fault), .. } => Some(*fault) != id,
        _ => true,
    });
}

fn remove_faults(scenario: &mut Scenario, is_removed: fn(&Fault) -> bool) {
    while let Some(line) = scenario.faults.iter().position(|line| is_removed(&line.fault)) {
        remove_line(scenario, line);
    }
}

fn without_injection(runner: &mut Runner<'_>, injection: usize) -> Option<Pair> {
    let run = runner.run;
    let fault = &run.record.faults[injection];
    let series = run.series(injection);
    let is_alone = series.iter().all(|other| *other >= injection || run.end_of(*other) <= fault.at);
    let is_of_network = |own: &Fault| own.affects_links() || matches!(own, Fault::Partition { .. });
    // The links that a repeated fault cuts depend on its random draws. Ending one injection at once keeps the others.
    if series.len() > 1 && is_alone && run.planned(injection).is_some_and(is_of_network) {
        let end = Change::End { fault: runner.base.fault_ids()[fault.line], at: SimDuration(fault.at.0 + 1) };
        return Some(Pair::new(runner.base.clone(), fault.at, |scenario| scenario.interventions.push(end)));
    }
    let (base, line) = separated(runner, injection, None)?;
    Some(Pair::new(base, fault.at, |scenario| remove_line(scenario, line)))
}

/// Returns a scenario with the failing run's history in which an injection is a fault of its own, and that fault's index.
/// With `node`, that fault has no other target.
fn separated(runner: &mut Runner<'_>, injection: usize, node: Option<Peer>) -> Option<(Scenario, usize)> {
    let run = runner.run;
    let fault = &run.record.faults[injection];
    let series = run.series(injection);
    let node = node.filter(|_| fault.targets.len() > 1);
    let mut scenario = runner.base.clone();
    if series.len() == 1 && node.is_none() {
        return Some((scenario, fault.line));
    }
    let mut id = scenario.fault_ids().into_iter().max()?;
    let mut own = None;
    remove_line(&mut scenario, fault.line);
    for index in series {
        let Some(planned) = injected_fault(&runner.base, run.record, index) else { continue };
        let mut add = |target: Target, is_own: bool| {
            if is_own {
                own = Some(scenario.faults.len());
            }
            id = id.wrapping_add(1);
            scenario.faults.push(PlannedFault { id: Some(id), target, ..planned.clone() });
        };
        if index == injection && node.is_some() {
            for target in &fault.targets {
                add(Target::Nodes(vec![run.record.name_of(*target)]), Some(*target) == node);
            }
        } else {
            add(planned.target.clone(), index == injection);
        }
    }
    runner.repeats(&scenario).then_some(scenario).zip(own)
}

fn softened(runner: &mut Runner<'_>, crashes: Crashes, softer: Softer) -> Option<Pair> {
    let soften = |line: &mut PlannedFault| {
        if line.fault.is_momentary() && line.duration.is_none() {
            *line = line.clone().lasting(SimDuration(1));
        }
        line.fault = if softer == Softer::Pause { Fault::Pause } else { Fault::Crash(Crash::KeepAll) };
    };
    let run = runner.run;
    let faults = &run.record.faults;
    let (injection, node) = match crashes {
        Crashes::OfNode(injection, node) => (injection, Some(node)),
        Crashes::Of(injection) => (injection, None),
        Crashes::All => {
            let first = (0..faults.len()).find(|index| run.planned(*index).is_some_and(is_crash))?;
            return Some(Pair::new(runner.base.clone(), faults[first].at, |scenario| {
                scenario.faults.iter_mut().filter(|line| is_crash(&line.fault)).for_each(soften);
            }));
        }
    };
    let (base, line) = separated(runner, injection, node)?;
    let fault = &faults[injection];
    // What a crash keeps shows only once its node is back.
    let back =
        fault.until.filter(|_| softer == Softer::Kill && run.planned(injection) != Some(&Fault::Restart));
    let from = back.map_or(fault.at, |back| fault.at.max(Time(back.0.saturating_sub(1))));
    Some(Pair::new(base, from, |scenario| soften(&mut scenario.faults[line])))
}

/// Returns the intervention that delivers the message of line `sent` after a fixed time.
fn delivery(sent: &Line, after: SimDuration) -> Option<Change> {
    let Event::Send { number, .. } = sent.event else { return None };
    Some(Change::Deliver {
        from: sent.who.to_string(),
        to: sent.peer.to_string(),
        kind: sent.name.into(),
        number,
        after,
    })
}

fn delivered(base: Scenario, sent: &Line, after: SimDuration) -> Option<Pair> {
    let change = delivery(sent, after)?;
    Some(Pair::new(base, sent.at, |scenario| scenario.interventions.push(change)))
}

/// Returns the intervention that causes an arrival, if that is a duplicate.
fn duplication(run: &Index<'_>, again: &Line) -> Option<Change> {
    let after = again.at.since(run.original_of(again)?.at);
    let Change::Deliver { from, to, kind, number, .. } = delivery(run.cause(again)?, after)? else {
        return None;
    };
    Some(Change::Duplicate { from, to, kind, number, after })
}

/// Interventions replace the random duplicates, so that a trial can omit one.
fn without_duplicate(runner: &mut Runner<'_>, again: &Line) -> Option<Pair> {
    let run = runner.run;
    let own = duplication(run, again)?;
    let mut base = runner.base.clone();
    remove_duplicates(&mut base);
    base.interventions
        .extend(run.lines.iter().filter_map(|line| duplication(run, line)).take(DUPLICATES_MAX));
    let omit = |scenario: &mut Scenario| scenario.interventions.retain(|other| *other != own);
    runner.repeats(&base).then(|| Pair::new(base, again.at, omit))
}

fn remove_duplicates(scenario: &mut Scenario) {
    *scenario = with_links(scenario, |link| link.duplicate = Ratio::ZERO);
    remove_faults(scenario, |fault| matches!(fault, Fault::Duplicate(_)));
    scenario.interventions.retain(|change| !matches!(change, Change::Duplicate { .. }));
}

fn remove_retries(scenario: &mut Scenario) {
    for group in scenario.clients.iter_mut().filter(|group| !group.retry.is_absent()) {
        group.retry.attempts = 1;
    }
}

fn correct_clocks(scenario: &mut Scenario) {
    let uncertainty = scenario.cluster.clock.uncertainty;
    scenario.cluster.clock = ClockConfig { uncertainty, ..ClockConfig::default() };
    remove_faults(scenario, |fault| {
        matches!(fault, Fault::ClockForward(_) | Fault::ClockBack(_) | Fault::ClockDrift { .. })
    });
}

fn delay_clients(scenario: &mut Scenario) {
    for clients in &mut scenario.clients {
        match &mut clients.load {
            Load::Script(steps) => steps.iter_mut().for_each(|step| step.at = step.at + SETTLING),
            _ => clients.start = clients.start + SETTLING,
        }
    }
}
