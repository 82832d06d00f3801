//! A failing run as a list of operations and faults at absolute times, which edits can remove, merge and move.
//!
//! With other random draws, the system's events happen at other times and on other nodes, so a fault at a fixed time
//! misses them. A timeline can therefore write each fault relative to an anchor: the latest event of one kind before
//! it, such as a node taking some role. With the same draws, both forms give the same run.

use scenarios::format::schema::Scenario;
use scenarios::runner::failure::oracle::FailureOracle;
use sim_core::clients::script::Scripted;
use sim_core::faults::intervention::{Change, Entity};
use sim_core::faults::{Fault, PlannedFault, Trigger, TriggerCondition};
use sim_core::{Distribution, PartitionShape, SimDuration, Target};

use super::found::Found;
use super::materialize;
use super::trigger_log::{Occurrence, trigger_events};
use crate::reseed::{LaterReseeds, reseed};

/// Number of kinds of event to offer as anchors.
const ANCHOR_KINDS: usize = 3;

/// The explicit form of a failing run.
#[derive(Clone)]
pub(super) struct Timeline {
    /// The scenario without its faults and interventions, and with empty scripts.
    pub(super) settings: Scenario,
    /// The operations, each with its client group. `None` if the clients keep their workload.
    pub(super) operations: Option<Vec<(usize, Scripted)>>,
    pub(super) faults: Vec<TimedFault>,
    /// The interventions, each with the time at which it applied.
    pub(super) changes: Vec<(SimDuration, Change)>,
    pub(super) anchors: Option<Anchors>,
    /// Names of the nodes.
    pub(super) nodes: Vec<String>,
    /// Time of the failure.
    pub(super) end: SimDuration,
    /// Whether the failure happens at a specific time before the faults heal, so that the run may go on after it.
    is_open_ended: bool,
}

/// One injection of a fault.
#[derive(Clone)]
pub(super) struct TimedFault {
    pub(super) at: SimDuration,
    /// `None` for a momentary fault, and for a fault that lasts until all faults heal.
    pub(super) duration: Option<SimDuration>,
    /// The fault, its targets and its id.
    pub(super) line: PlannedFault,
}

/// All occurrences of one kind of event, each with its time and the name of its node.
#[derive(Clone)]
pub(super) struct Anchors {
    event: TriggerCondition,
    occurrences: Vec<(SimDuration, String)>,
}

impl Timeline {
    /// Returns the timeline of a run, without anchors.
    pub(super) fn of(judge: &FailureOracle<'_>, found: &Found) -> Timeline {
        let (scenario, record) = (&found.scenario, &found.outcome.record);
        let timed = |line: PlannedFault| {
            let Trigger::At(at) = line.when else { return None };
            Some(TimedFault { at, duration: line.duration.as_ref().and_then(Distribution::mean), line })
        };
        let applied = record.faults.iter().filter_map(|injection| {
            let change = scenario.interventions.get(injection.line.checked_sub(scenario.faults.len())?)?;
            Some((SimDuration(injection.at.0), change.clone()))
        });
        let operations = (!judge.is_aggregate).then(|| materialize::operations(scenario, record));
        let settings =
            if operations.is_some() { materialize::with_script(scenario, &[]) } else { scenario.clone() };
        Timeline {
            settings: Scenario { faults: Vec::new(), interventions: Vec::new(), ..settings },
            operations,
            faults: materialize::injected_faults(scenario, record).into_iter().filter_map(timed).collect(),
            changes: applied.collect(),
            anchors: None,
            nodes: record.nodes.iter().map(|node| node.name.clone()).collect(),
            end: found.end,
            is_open_ended: !judge.is_aggregate && found.end < scenario.run.duration,
        }
    }

    /// Repeats the run, and returns the kinds of event that best predict its faults.
    pub(super) fn best_anchors(&self, judge: &FailureOracle<'_>, found: &Found) -> Vec<Anchors> {
        let (events, record) = trigger_events(judge, &found.scenario, found.seed);
        let mut kinds: Vec<Anchors> = Vec::new();
        let add = |(at, node, event): Occurrence| {
            let occurrence = (SimDuration(at.0), record.name_of(node));
            match kinds.iter_mut().find(|kind| kind.event == event) {
                Some(kind) => kind.occurrences.push(occurrence),
                None => kinds.push(Anchors { event, occurrences: vec![occurrence] }),
            }
        };
        events.into_iter().take_while(|(at, ..)| at.0 <= self.end.0).for_each(add);
        kinds.sort_by_cached_key(|kind| std::cmp::Reverse(kind.score(&self.faults)));
        kinds.truncate(ANCHOR_KINDS);
        kinds
    }

    /// Returns the times of all operations, faults and interventions, in order.
    pub(super) fn times(&self) -> Vec<SimDuration> {
        let operations = self.operations.iter().flatten().map(|(_, step)| step.at);
        let faults = self.faults.iter().map(|fault| fault.at);
        let mut times: Vec<_> =
            operations.chain(faults).chain(self.changes.iter().map(|(at, _)| *at)).collect();
        times.sort_unstable();
        times
    }

    /// Cuts the time from `from` to `until` out of the run, with everything that happens only then.
    pub(super) fn cut_out(&mut self, from: SimDuration, until: SimDuration) {
        let is_kept = |at: &SimDuration| !(from..until).contains(at);
        self.operations.iter_mut().for_each(|operations| operations.retain(|(_, step)| is_kept(&step.at)));
        self.changes.retain(|(at, _)| is_kept(at));
        self.faults.retain(|fault| is_kept(&fault.at) || fault.lasts_until(until));
        self.anchors.iter_mut().for_each(|anchors| anchors.occurrences.retain(|(at, _)| is_kept(at)));
        self.retime(&|at| SimDuration(at.0 - (at.clamp(from, until).0 - from.0)));
    }

    /// Moves everything to the time that `new` returns for it. `new` must keep times in their order.
    pub(super) fn retime(&mut self, new: &dyn Fn(SimDuration) -> SimDuration) {
        for fault in &mut self.faults {
            let (at, ends) = (new(fault.at), fault.duration.map(|span| new(fault.at.saturating_add(span))));
            (fault.at, fault.duration) = (at, ends.map(|ends| SimDuration(ends.0 - at.0)));
        }
        let operations = self.operations.iter_mut().flatten().map(|(_, step)| &mut step.at);
        let anchors = self.anchors.iter_mut().flat_map(|anchors| &mut anchors.occurrences).map(|(at, _)| at);
        let changes = self.changes.iter_mut().map(|(at, _)| at);
        let ends = [&mut self.end, &mut self.settings.run.duration];
        operations.chain(anchors).chain(changes).chain(ends).for_each(|at| *at = new(*at));
    }

    /// Gives each node the name that `new` returns for it. With `None`, removes what concerns only that node.
    pub(super) fn rename(&mut self, new: &dyn Fn(&String) -> Option<String>) {
        let rename = |name: &mut String| new(name).map(|new| *name = new).is_some();
        let rename_all = |names: &mut Vec<String>| {
            names.retain_mut(rename);
            !names.is_empty()
        };
        self.faults.retain_mut(|fault| match (&mut fault.line.fault, &mut fault.line.target) {
            (Fault::Partition { shape: PartitionShape::Groups(groups), .. }, target) => {
                *target = Target::default();
                groups.retain_mut(rename_all);
                groups.len() > 1
            }
            (_, Target::Nodes(nodes)) => rename_all(nodes),
            _ => true,
        });
        self.changes.retain_mut(|(_, change)| match change {
            Change::Drop { from, to, .. }
            | Change::Delay { from, to, .. }
            | Change::Deliver { from, to, .. }
            | Change::Duplicate { from, to, .. } => rename(from) && rename(to),
            Change::Timeout { node, .. } => rename(node),
            Change::Reseed { .. } | Change::End { .. } => true,
        });
        self.anchors.iter_mut().for_each(|anchors| anchors.occurrences.retain_mut(|(_, node)| rename(node)));
    }

    /// Converts the timeline to a scenario.
    pub(super) fn into_scenario(mut self) -> Scenario {
        self.faults.sort_by_key(|fault| fault.at);
        let mut scenario = self.settings;
        if let Some(mut operations) = self.operations {
            operations.sort_by_key(|(_, step)| step.at);
            scenario = materialize::with_script(&scenario, &operations);
        }
        scenario.faults =
            self.faults.into_iter().map(|fault| fault.into_line(self.anchors.as_ref())).collect();
        let timed = |(time, mut change): (SimDuration, Change)| {
            if let Change::Reseed { from: at, .. } | Change::Timeout { at, .. } = &mut change {
                *at = time;
            }
            change
        };
        scenario.interventions = self.changes.into_iter().map(timed).collect();
        if self.is_open_ended {
            // With other random draws, the failure may come later.
            scenario.run.duration = self.end.times(1.3).saturating_add(SimDuration::ms(1));
        }
        materialize::remove_late_faults(&mut scenario);
        scenario
    }

    /// Like `into_scenario`, but replaces all random draws after `from` with those of `seed`.
    pub(super) fn into_reseeded_scenario(self, from: SimDuration, seed: u64) -> Scenario {
        let mut scenario = self.into_scenario();
        reseed(&mut scenario, Entity::All, from, seed, LaterReseeds::Remove);
        scenario
    }
}

impl TimedFault {
    /// Returns the time at which the fault ends, or `None` if it lasts until all faults heal.
    pub(super) fn ends(&self) -> Option<SimDuration> {
        let momentary = self.line.fault.is_momentary().then_some(SimDuration::ZERO);
        self.duration.or(momentary).map(|span| self.at.saturating_add(span))
    }

    /// Returns whether both faults are active at some time.
    pub(super) fn overlaps(&self, other: &TimedFault) -> bool {
        self.lasts_until(other.at) && other.lasts_until(self.at)
    }

    fn lasts_until(&self, time: SimDuration) -> bool {
        self.ends().is_none_or(|ends| ends >= time)
    }

    fn has_only_target(&self, node: &str) -> bool {
        matches!(&self.line.target, Target::Nodes(nodes) if nodes == &[node])
    }

    fn into_line(self, anchors: Option<&Anchors>) -> PlannedFault {
        let (mut when, mut is_cause) = (Trigger::At(self.at), false);
        if let Some(anchors) = anchors
            && let Some(index) = anchors.latest(self.at)
        {
            let (at, node) = &anchors.occurrences[index];
            let (event, after) = (anchors.event.clone(), SimDuration(self.at.0 - at.0));
            when = Trigger::On { event, after, skip: index as u32, times: 1, from: SimDuration::ZERO };
            is_cause = self.has_only_target(node);
        }
        let target = if is_cause { Target::Cause } else { self.line.target };
        PlannedFault { when, target, duration: self.duration.map(Distribution::Fixed), ..self.line }
    }
}

impl Anchors {
    /// Returns the index of the latest occurrence up to `time`.
    fn latest(&self, time: SimDuration) -> Option<usize> {
        self.occurrences.partition_point(|(at, _)| *at <= time).checked_sub(1)
    }

    /// Rates how well the event predicts `faults`. Each occurrence should be followed by a fault, at best on its node.
    fn score(&self, faults: &[TimedFault]) -> usize {
        let anchored = || faults.iter().filter_map(|fault| Some((self.latest(fault.at)?, fault)));
        let on_node = anchored().filter(|(index, fault)| fault.has_only_target(&self.occurrences[*index].1));
        let mut used: Vec<usize> = anchored().map(|(index, _)| index).collect();
        used.dedup();
        1000 * (on_node.count() + used.len()) / (self.occurrences.len() + faults.len())
    }
}
