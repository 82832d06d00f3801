//! Edits of a run's explicit operations and faults.
//!
//! An entry often seems necessary only because it shifts later times or random draws. So a reduction comes with small
//! changes that may make up for it: nearby times, another seed, or new draws from the time of the reduction on.

use scenarios::format::schema::Scenario;
use scenarios::runner::failure::oracle::FailureOracle;
use sim_core::clients::script::Scripted;
use sim_core::faults::intervention::Change;
use sim_core::faults::{Fault, PlannedFault, Trigger};
use sim_core::{Distribution, PartitionShape, Ratio, Rng, SimDuration, Target};

use super::of_epochs::EpochEditor;
use super::{few, index, make_certain, new_seed, one_of, scaled};
use crate::shrink::found::Found;
use crate::shrink::materialize::{only_active, with_steady_timing};
use crate::shrink::passes::witness_subsets;
use crate::shrink::timeline::{Anchors, TimedFault, Timeline};

/// An edit that makes a timeline smaller. Returns the time of its first effect, or `None` if it does not apply.
type Reduction = fn(&mut Timeline, &mut Rng) -> Option<SimDuration>;

/// The reductions, each with its relative frequency.
const REDUCTIONS: [(Reduction, u64); 7] = [
    (remove_faults, 6),
    (remove_operations, 6),
    (remove_change, 3),
    (cut_out_time, 5),
    (merge_faults, 3),
    (merge_messages, 2),
    (remove_node, 1),
];

/// Generates variants of one failing run.
pub(in crate::shrink) struct TimelineEditor {
    timeline: Timeline,
    anchors: Vec<Anchors>,
    /// Subsets of the operations that often suffice.
    subsets: Vec<Vec<(usize, Scripted)>>,
    epochs: Option<EpochEditor>,
    seed: u64,
}

impl TimelineEditor {
    pub(in crate::shrink) fn of(judge: &FailureOracle<'_>, found: &Found) -> TimelineEditor {
        let timeline = Timeline::of(judge, found);
        let has_anchors = !timeline.faults.is_empty() && !judge.is_aggregate && !judge.is_long();
        let anchors = if has_anchors { timeline.best_anchors(judge, found) } else { Vec::new() };
        let operations = timeline.operations.as_deref().unwrap_or_default();
        let subsets = witness_subsets(judge.witness_entries(&found.outcome), operations);
        let epochs = EpochEditor::of(found);
        TimelineEditor { timeline, anchors, subsets, epochs, seed: found.seed }
    }

    /// Returns a variant of the run, as a scenario and a seed. Most variants are smaller. The others are as large, and
    /// may allow reductions that this run does not.
    pub(in crate::shrink) fn edit(&self, rng: &mut Rng) -> (Scenario, u64) {
        let mut timeline = self.timeline.clone();
        if timeline.operations.is_none() {
            // An aggregate check fails without any bug if the faults grow or the run gets shorter.
            remove_faults(&mut timeline, rng).or_else(|| remove_change(&mut timeline, rng));
            return (timeline.into_scenario(), new_seed(rng));
        }
        if let Some(epochs) = &self.epochs
            && rng.chance(0.6)
        {
            return epochs.edit(timeline, self.seed, rng);
        }
        timeline.anchors = one_of(&self.anchors, rng).filter(|_| rng.chance(0.6)).cloned();
        let reduced = match one_of(&self.subsets, rng).filter(|_| rng.chance(0.08)) {
            Some(subset) => timeline.operations.replace(subset.clone()).map(|_| SimDuration::ZERO),
            None if rng.chance(0.8) => (0..8).find_map(|_| reduction(rng)(&mut timeline, rng)),
            None => None,
        };
        let is_reseeded = rng.chance(0.4);
        if reduced.is_none() && !is_reseeded {
            vary(&mut timeline, SimDuration::ZERO, rng);
        }
        while rng.chance(0.5) {
            vary(&mut timeline, reduced.filter(|_| !is_reseeded).unwrap_or_default(), rng);
        }
        if is_reseeded {
            timeline.changes.retain(|(_, change)| !matches!(change, Change::Reseed { .. }));
            if rng.chance(0.2) {
                timeline.settings = with_steady_timing(&timeline.settings);
            }
        }
        let mut scenario = match reduced {
            Some(from) if !is_reseeded && rng.chance(0.15) => {
                timeline.into_reseeded_scenario(from, new_seed(rng))
            }
            _ => timeline.into_scenario(),
        };
        if rng.chance(0.2) {
            scenario.clients.iter_mut().for_each(only_active);
        }
        (scenario, if is_reseeded { new_seed(rng) } else { self.seed })
    }
}

fn reduction(rng: &mut Rng) -> Reduction {
    let mut left = rng.below(REDUCTIONS.iter().map(|(_, frequency)| frequency).sum());
    for (reduction, frequency) in REDUCTIONS {
        match left.checked_sub(frequency) {
            Some(rest) => left = rest,
            None => return reduction,
        }
    }
    remove_faults
}

/// Removes one item or several consecutive items, and returns the first.
fn remove_some<T>(items: &mut Vec<T>, rng: &mut Rng) -> Option<T> {
    let count = if rng.chance(0.5) { 1 } else { few(items.len(), rng) };
    let first = index((items.len() + 1).saturating_sub(count), rng)?;
    items.drain(first..first + count).next()
}

fn remove_faults(timeline: &mut Timeline, rng: &mut Rng) -> Option<SimDuration> {
    remove_some(&mut timeline.faults, rng).map(|fault| fault.at)
}

fn remove_change(timeline: &mut Timeline, rng: &mut Rng) -> Option<SimDuration> {
    remove_some(&mut timeline.changes, rng).map(|(at, _)| at)
}

fn remove_operations(timeline: &mut Timeline, rng: &mut Rng) -> Option<SimDuration> {
    let operations = timeline.operations.as_mut()?;
    let before = operations.len();
    let from = remove_some(operations, rng)?.1.at;
    // Fewer messages now precede the message that a later intervention targets.
    let fewer = rng.below((before - operations.len()) as u64 + 1);
    let later = timeline.changes.iter_mut().filter(|(at, _)| *at >= from);
    later.filter_map(|(_, change)| number(change)).for_each(|n| *n = n.saturating_sub(fewer).max(1));
    Some(from)
}

/// Cuts out a span of time: a gap between two entries, a few entries, or all but the first and last few.
fn cut_out_time(timeline: &mut Timeline, rng: &mut Rng) -> Option<SimDuration> {
    let times = [vec![SimDuration::ZERO], timeline.times(), vec![timeline.end]].concat();
    let gaps = times.len() - 1;
    let (first, last) = if rng.chance(0.5) {
        let first = rng.below(gaps as u64) as usize;
        (first, first + few(gaps - first, rng) - 1)
    } else {
        (few(gaps, rng) - 1, gaps - few(gaps, rng))
    };
    let mut within =
        |gap: usize| SimDuration(times[gap].0 + rng.below(times[gap + 1].0.saturating_sub(times[gap].0)));
    let (one, other) = (within(first), within(last));
    let (from, until) = (one.min(other), one.max(other));
    (from < until).then(|| timeline.cut_out(from, until))?;
    Some(from)
}

/// Replaces two nearby faults, or a series of faults, with one of them that lasts as long as all together.
fn merge_faults(timeline: &mut Timeline, rng: &mut Rng) -> Option<SimDuration> {
    let faults = &mut timeline.faults;
    let first = index(faults.len().checked_sub(1)?, rng)?;
    let last = first + few(faults.len() - 1 - first, rng);
    let merged: Vec<TimedFault> = if rng.chance(0.3) {
        faults.drain(first..=last).collect()
    } else {
        let later = faults.remove(last);
        vec![faults.remove(first), later]
    };
    let mut one = one_of(&merged, rng)?.clone();
    // Crashing more nodes at once than before could be more than the system is meant to survive.
    let is_together = |other: &&TimedFault| other.line.fault == one.line.fault && other.overlaps(&one);
    let others: Vec<Target> =
        merged.iter().filter(is_together).map(|other| other.line.target.clone()).collect();
    if let Target::Nodes(nodes) = &mut one.line.target
        && rng.chance(0.7)
    {
        for other in others {
            if let Target::Nodes(more) = other {
                nodes.extend(more);
            }
        }
        nodes.sort();
        nodes.dedup();
    }
    let at = merged[0].at;
    let ends: Option<Vec<SimDuration>> = merged.iter().map(TimedFault::ends).collect();
    let duration = ends.and_then(|ends| ends.into_iter().max()).map(|ends| SimDuration(ends.0 - at.0));
    (one.at, one.duration) =
        (at, duration.filter(|_| one.duration.is_some() || !one.line.fault.is_momentary()));
    faults.insert(first, one);
    Some(at)
}

/// Replaces the drops or delays of several messages from one node with one partition or delay.
fn merge_messages(timeline: &mut Timeline, rng: &mut Rng) -> Option<SimDuration> {
    let chosen = one_of(&timeline.changes, rng)?.1.clone();
    let (sender, receiver, kind) = link(&chosen)?;
    let (any_receiver, any_kind) = (rng.chance(0.5), rng.chance(0.5));
    let is_alike = |(_, change): &(SimDuration, Change)| {
        change.name() == chosen.name()
            && link(change).is_some_and(|(from, to, other)| {
                from == sender && (any_receiver || to == receiver) && (any_kind || other == kind)
            })
    };
    let (merged, rest): (Vec<_>, Vec<_>) = timeline.changes.iter().cloned().partition(is_alike);
    let (at, last) = (merged.first()?.0, merged.get(1..)?.last()?.0);
    let mut receivers: Vec<String> =
        merged.iter().filter_map(|(_, change)| Some(link(change)?.1.clone())).collect();
    receivers.sort();
    receivers.dedup();
    let (target, fault) = if let Change::Delay { by, .. } = &chosen {
        (Target::Nodes(vec![sender.clone()]), Fault::Delay(Distribution::Fixed(*by)))
    } else {
        let shape = PartitionShape::Groups(vec![vec![sender.clone()], receivers]);
        let only = (!any_kind).then(|| kind.clone());
        (Target::default(), Fault::Partition { shape, clients: false, share: Ratio::ONE, message_kind: only })
    };
    let margin = SimDuration::us(few(10_000, rng) as u64);
    let (at, until) = (SimDuration(at.0.saturating_sub(SimDuration::us(1).0)), last.saturating_add(margin));
    let id = (0..).find(|id| timeline.faults.iter().all(|fault| fault.line.id != Some(*id)));
    let line = PlannedFault { id, ..PlannedFault::new(Trigger::At(at), target, fault) };
    timeline.faults.push(TimedFault { at, duration: Some(SimDuration(until.0 - at.0)), line });
    timeline.changes = rest;
    Some(at)
}

/// Removes a node and the entries that concern only that node. The last node takes its name.
pub(super) fn remove_node(timeline: &mut Timeline, rng: &mut Rng) -> Option<SimDuration> {
    let count = timeline.settings.cluster.nodes;
    if count < 2 || count as usize != timeline.nodes.len() {
        return None;
    }
    let removed = one_of(&timeline.nodes, rng)?.clone();
    let last = timeline.nodes.pop()?;
    timeline.settings.cluster.nodes -= 1;
    timeline.rename(&|name| {
        (*name != removed).then(|| if *name == last { removed.clone() } else { name.clone() })
    });
    // In a system with majorities, only the next odd size may fail.
    if rng.chance(0.5) {
        remove_node(timeline, rng);
    }
    Some(SimDuration::ZERO)
}

/// Makes one small change, at `from` or later, that keeps the number of entries.
fn vary(timeline: &mut Timeline, from: SimDuration, rng: &mut Rng) {
    // A distance between 10 µs and a quarter of the run, in either direction.
    let by = SimDuration::us(10 * few((timeline.end.0 / 40_000) as usize, rng) as u64);
    let is_later = rng.chance(0.5);
    let moved = |at: SimDuration| {
        if is_later { at.saturating_add(by) } else { SimDuration(at.0.saturating_sub(by.0)) }
    };
    let times: Vec<SimDuration> = timeline.times().into_iter().filter(|at| *at >= from).collect();
    let Some(&time) = one_of(&times, rng) else { return };
    if rng.chance(0.25) {
        return timeline.retime(&|at| if at < time { at.min(moved(time)) } else { moved(at) });
    }
    if let Some(fault) = timeline.faults.iter_mut().find(|fault| fault.at == time) {
        match (rng.below(8), &mut fault.line) {
            (0..=2, _) => fault.at = moved(time),
            (3, PlannedFault { target: Target::Nodes(nodes), .. }) if nodes.len() == 1 => {
                *nodes = one_of(&timeline.nodes, rng).into_iter().cloned().collect();
            }
            (choice, line) => {
                if choice > 5 || !make_certain(&mut line.fault) {
                    fault.duration = fault.duration.map(|span| scaled(span, rng));
                } else if matches!(&line.target, Target::Nodes(nodes) if nodes.len() == timeline.nodes.len())
                {
                    line.target = Target::Nodes(one_of(&timeline.nodes, rng).into_iter().cloned().collect());
                }
            }
        }
    } else if let Some((group, step)) =
        timeline.operations.iter_mut().flatten().find(|(_, step)| step.at == time)
    {
        match rng.below(4) {
            0 => step.client = rng.below(u64::from(timeline.settings.clients[*group].count)) as u32,
            _ => step.at = moved(time),
        }
    } else if let Some((at, change)) = timeline.changes.iter_mut().find(|(at, _)| *at == time) {
        match change {
            Change::Reseed { seed, .. } => *seed = new_seed(rng),
            Change::Timeout { .. } => *at = moved(time),
            _ => number(change).into_iter().for_each(|number| *number = 1 + rng.below(*number + 1)),
        }
    }
}

/// Returns the sender, the receiver and the kind of the message that a change drops or delays.
fn link(change: &Change) -> Option<(&String, &String, &String)> {
    match change {
        Change::Drop { from, to, kind, .. } | Change::Delay { from, to, kind, .. } => Some((from, to, kind)),
        _ => None,
    }
}

/// Returns the ordinal of the message that a change targets, if it targets a message.
fn number(change: &mut Change) -> Option<&mut u64> {
    match change {
        Change::Drop { number, .. }
        | Change::Delay { number, .. }
        | Change::Deliver { number, .. }
        | Change::Duplicate { number, .. } => Some(number),
        Change::Reseed { .. } | Change::End { .. } | Change::Timeout { .. } => None,
    }
}
