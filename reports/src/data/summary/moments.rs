//! Selects three to six key moments of a run, by weighting candidate events and keeping the highest weights.

use std::cmp::{max_by_key, min_by_key};
use std::collections::BTreeMap;

use checks::__private::{Downtime, Suspicion, first_hearings, outage, suspicions};
use sim_core::__private::{FaultKind, Injection, ProcessChange, ProcessEvent, Record, Recording, Roles};
use sim_core::{Entry, Outcome, Peer, Reason, RoleClass, SimDuration, StatusChange, Time};

use super::replies::{describe_reply, describe_result};
use super::stalls::stalls;
use super::{Moment, describe_fault, describe_fault_end};
use crate::data::Run;
use crate::draw::number::{duration, whole};
use crate::draw::style::in_epoch;

/// Maximum number of key moments.
const MOMENTS_MAX: usize = 6;
/// Candidates with at most this weight are used only to reach `MOMENTS_MIN` moments.
const WEIGHT_MIN: u32 = 25;
const MOMENTS_MIN: usize = 3;
/// A new leader counts as the old leader's successor even if it takes over up to this long before the old leader steps
/// down.
const HANDOVER_WINDOW: SimDuration = SimDuration::ms(50);
/// Replica divergence shorter than this is just messages in flight, and is not reported.
const DIVERGENCE_MIN: SimDuration = SimDuration::ms(200);

/// Candidate key moments with their weights.
pub(super) struct Candidates(Vec<(u32, Moment)>);

impl Candidates {
    pub(super) fn add(&mut self, weight: u32, kind: &'static str, at: Time, text: String) {
        self.0.push((weight, Moment { at, text, kind }));
    }
}

pub(super) fn moments(run: &Run<'_>, recording: Option<&Recording>) -> Vec<Moment> {
    let mut all = Candidates(Vec::new());
    violations(run, &mut all);
    faults(run.record, &mut all);
    leaders(run.record, &mut all);
    convergence(run, &mut all);
    rumor(run.record, &mut all);
    detection(run.record, &mut all);
    collapse(run.record, &mut all);
    stalls(run.record, &mut all);
    client_results(run.record, &mut all);
    client_failures(run.record, &mut all);
    fallback_moments(run.record, &mut all);
    if let Some(recording) = recording {
        marks(recording, &mut all);
    }
    // The sort is stable, so the candidate added first wins a tie.
    all.0.sort_by_key(|(weight, moment)| (std::cmp::Reverse(*weight), moment.at));
    let mut kept: Vec<Moment> = Vec::new();
    for (weight, moment) in all.0 {
        let limit = if weight > WEIGHT_MIN { MOMENTS_MAX } else { MOMENTS_MIN };
        if kept.len() < limit && !kept.iter().any(|other| other.at == moment.at) {
            kept.push(moment);
        }
    }
    kept.sort_by_key(|moment| moment.at);
    kept
}

fn violations(run: &Run<'_>, all: &mut Candidates) {
    let record = run.record;
    if let Some(violation) = &record.violation {
        all.add(100, "violation", violation.at, format!("{}: {}", violation.property, violation.detail));
    }
    let Some((_, witness)) = run.witnesses().next() else { return };
    let entries = witness.entries.iter().filter_map(|index| record.history.entries.get(*index));
    let mut ended: Vec<&Entry> = entries.filter(|entry| entry.completed != Time::NEVER).collect();
    let sought = ended.iter().find_map(|entry| entry.operation.call.value());
    let answered = |entry: &Entry| describe_reply(record, entry, sought);
    if let Some(last) = ended.pop() {
        all.add(99, "violation", last.completed, format!("{}: {}", witness.anomaly, answered(last)));
    }
    for (nth, entry) in ended.iter().rev().take(3).enumerate() {
        all.add(80 - nth as u32, "operation", entry.completed, answered(entry));
    }
}

fn faults(record: &Record, all: &mut Candidates) {
    let faults = record.faults.iter().enumerate().filter(|(_, fault)| fault.no_effect.is_none());
    let mut faults: Vec<_> = faults.collect();
    // If the run ends in a violation, the latest faults matter most.
    if record.violation.is_some() {
        faults.reverse();
    }
    for (nth, (index, fault)) in faults.into_iter().take(3).enumerate() {
        all.add(if nth == 0 { 75 } else { 45 }, "fault", fault.at, describe_fault(record, index, fault));
        if let Some(until) = fault.until.filter(|until| *until > fault.at && nth == 0) {
            all.add(40, "heal", until, describe_fault_end(record, fault));
        }
    }
}

fn leaders(record: &Record, all: &mut Candidates) {
    let classes = Roles::of(record);
    let word = classes.epoch().word();
    let is_office = |role: &str| classes.class_of(role).is_exclusive();
    let fault = record.effective_faults().next().map(|fault| fault.at);
    let mut after_fault = false;
    let mut roles: BTreeMap<Peer, &str> = BTreeMap::new();
    // Collect only changes into a role that one node holds at a time, such as leader. A node that already had the role
    // merely started a new epoch.
    let mut new: Vec<&StatusChange> = Vec::new();
    let mut stepped_down: Option<(&StatusChange, &str)> = None;
    for change in &record.statuses {
        let before = roles.insert(change.node, &change.role);
        if before != Some(&change.role) && is_office(&change.role) {
            new.push(change);
        }
        // Releasing a lock is routine, so it does not count as stepping down.
        let office = before.filter(|role| is_office(role) && classes.class_of(role) != RoleClass::LockHolder);
        if let Some(office) = office.filter(|_| !is_office(&change.role) && !change.role.is_empty()) {
            stepped_down = stepped_down.or(Some((change, office)));
        }
    }
    let describe = |change: &StatusChange, verb: &str| {
        format!("{} {verb}{}", record.name_of(change.node), in_epoch(word, change.epoch))
    };
    if let Some((change, office)) = stepped_down.filter(|_| record.violation.is_none()) {
        // Prefer to report the successor's takeover, if there is one.
        let is_then =
            |next: &StatusChange| next.at + HANDOVER_WINDOW >= change.at && next.node != change.node;
        let next = new.iter().find(|next| next.role == office && is_then(next));
        let (at, text) = match next {
            Some(next) => (next.at, describe(next, &format!("becomes {office}"))),
            None => (change.at, describe(change, &format!("is {} again", change.role))),
        };
        all.add(42, "leader", at, text);
    }
    if record.violation.is_some() {
        // Only the last two leaders are likely to be involved in the violation.
        new.drain(..new.len().saturating_sub(2));
    }
    for (nth, change) in new.into_iter().enumerate() {
        let is_next = !after_fault && fault.is_some_and(|at| change.at > at);
        after_fault |= is_next;
        let weight = match nth {
            _ if is_next => 70,
            0 => 35,
            1 => 30,
            _ => continue,
        };
        all.add(weight, "leader", change.at, describe(change, &format!("becomes {}", change.role)));
    }
}

/// Adds a moment for the longest replica divergence: its end, or its start if the replicas never converged.
fn convergence(run: &Run<'_>, all: &mut Candidates) {
    let record = run.record;
    let Some(samples) = record.measures.get("replicas_unsettled") else {
        let heal = record.effective_faults().filter_map(|fault| fault.until).max();
        let after = run.metrics.iter().find(|(name, _)| name == "converged_after_heal_ms");
        if let (Some(heal), Some((_, after))) = (heal, after) {
            all.add(
                65,
                "heal",
                heal + SimDuration((after * 1e6) as u64),
                "every update is everywhere".into(),
            );
        }
        return;
    };
    let mut since = None;
    let mut longest: Option<(SimDuration, Time)> = None;
    for sample in samples {
        match (sample.value > 0, since) {
            (true, None) => since = Some(sample.at),
            (false, Some(began)) => {
                since = None;
                longest = longest.max(Some((sample.at.since(began), sample.at)));
            }
            _ => {}
        }
    }
    let open = since.map(|began| (record.ended.since(began), began));
    if let Some((_, began)) =
        open.filter(|open| *open >= longest.unwrap_or_default() && open.0 >= DIVERGENCE_MIN)
    {
        all.add(65, "mark", began, "from here on replicas differ, to the end".into());
    } else if let Some((_, at)) = longest.filter(|(took, _)| *took >= DIVERGENCE_MIN) {
        all.add(65, "heal", at, "all replicas hold the same again".into());
    }
}

/// Adds moments for a rumor reaching the first node, half of the nodes, 99% of them, and the last node.
fn rumor(record: &Record, all: &mut Candidates) {
    let heard = first_hearings(record);
    let nodes = record.node_count as usize;
    let mut add = |weight, count: usize, text: String| {
        if let Some(hearing) = count.checked_sub(1).and_then(|index| heard.get(index)) {
            all.add(weight, "answer", hearing.at, text);
        }
    };
    let first = heard.first().map(|hearing| record.name_of(hearing.node)).unwrap_or_default();
    add(30, 1, format!("{first} has a rumor to tell"));
    add(55, nodes.div_ceil(2), "half of the nodes have heard it".into());
    if nodes >= 100 {
        add(45, nodes - nodes / 100, "99% of the nodes have heard it".into());
    }
    let rest = match nodes - heard.len() {
        0 => "the last node hears it".to_string(),
        never => format!("the last node hears it; {} never do", whole(never as u64)),
    };
    add(65, heard.len(), rest);
}

/// Adds moments for the first and last node to detect the first crash. If no node crashed, adds the first false
/// suspicion.
fn detection(record: &Record, all: &mut Candidates) {
    let Some(crash) = record.effective_faults().find(|fault| fault.fault == FaultKind::Crash) else {
        let is_down =
            |change: &ProcessChange| matches!(change.life, ProcessEvent::Crashed | ProcessEvent::Halted);
        if record.lives.iter().any(is_down) {
            return;
        }
        let first = suspicions(record).into_iter().min_by_key(|suspicion| suspicion.from);
        if let Some((suspicion, of)) =
            first.and_then(|suspicion| Some((suspicion, u32::try_from(suspicion.of).ok()?)))
        {
            let [by, of] = [suspicion.by, of].map(|node| record.name_of(Peer::node(node)));
            all.add(55, "answer", suspicion.from, format!("{by} suspects {of}, which is up"));
        }
        return;
    };
    let Some(victim) = crash.targets.first() else { return };
    let ended = crash.until.unwrap_or(Time::NEVER);
    let is_right = |suspicion: &Suspicion| {
        suspicion.of == i64::from(victim.raw()) && suspicion.from >= crash.at && suspicion.from < ended
    };
    let mut right: Vec<Suspicion> = suspicions(record).into_iter().filter(is_right).collect();
    right.sort_by_key(|suspicion| (suspicion.by, suspicion.from));
    right.dedup_by_key(|suspicion| suspicion.by);
    right.sort_by_key(|suspicion| suspicion.from);
    let Some((first, last)) = right.first().zip(right.last()) else { return };
    let name = record.name_of(*victim);
    let after = |suspicion: &Suspicion| duration(suspicion.from.since(crash.at).0 as f64);
    let by = record.name_of(Peer::node(first.by));
    all.add(68, "answer", first.from, format!("{by} is the first to suspect {name}, after {}", after(first)));
    if right.len() > 1 {
        let message = format!("{} nodes suspect {name}, after {}", whole(right.len() as u64), after(last));
        all.add(62, "answer", last.from, message);
    }
}

/// Adds a moment for the start of the longest outage. An outage that outlasts the faults gets a high weight.
fn collapse(record: &Record, all: &mut Candidates) {
    let Some(outage) = outage::longest(record) else { return };
    let is_hit = |at: Time| {
        let in_force = |fault: &Injection| fault.at <= at && fault.until.is_none_or(|until| until > at);
        record.effective_faults().any(in_force)
    };
    let is_caused = is_hit(outage.from + SimDuration(outage.lasts.0 / 2));
    let mut text = match outage.is_open {
        true => "from here on almost nothing succeeds".to_string(),
        false => format!("for {} almost nothing succeeds", duration(outage.lasts.0 as f64)),
    };
    if !is_caused && record.effective_faults().next().is_some() {
        text.push_str(match is_hit(outage.from) {
            true => ", even after the fault has ended",
            false => ", though no fault is in force",
        });
    }
    all.add(if is_caused { 58 } else { 90 }, "answer", outage.from, text);
}

/// Adds moments for client results: the first reply, the first reply after a long gap and the slowest reply.
fn client_results(record: &Record, all: &mut Candidates) {
    // No gap between two answers is longer than `longest_step`.
    let (mut count, mut extremes, mut longest_step) = (0, None, SimDuration::ZERO);
    let end = |entry: &&Entry| (entry.completed, entry.completed_index);
    let took = |entry: &&Entry| entry.completed.since(entry.invoked);
    for entry in record.history.entries.iter().filter(|entry| entry.is_ok()) {
        count += 1;
        let latest = extremes.map_or(Time::ZERO, |(_, last, _): (_, &Entry, _)| last.completed);
        longest_step = longest_step.max(entry.completed.since(latest));
        let (first, last, slowest) = extremes.unwrap_or((entry, entry, entry));
        let slowest = max_by_key(slowest, entry, |entry| (took(entry), end(entry)));
        extremes = Some((min_by_key(first, entry, end), max_by_key(last, entry, end), slowest));
    }
    if let Some((first, last, _)) = extremes.filter(|_| count > 1)
        && let mean = last.completed.since(first.completed).0 / count
        && longest_step.0 / 20 > mean
        && let Some(Downtime { length, recovered: Some(at), .. }) = Downtime::of(record)
        && length.0 / 20 > mean
    {
        let text = format!("first answer after {} without one", duration(length.0 as f64));
        // Attribute the gap in replies to a fault that started during or shortly before it. A short gap without
        // such a fault gets a low weight.
        let from = at.0.saturating_sub(length.0.saturating_mul(2));
        let cause = record
            .faults
            .iter()
            .enumerate()
            .rfind(|(_, fault)| fault.no_effect.is_none() && (from..at.0).contains(&fault.at.0));
        let is_long = length.0 >= record.ended.0 / 100;
        let weight = if cause.is_some() || is_long { 60 } else { WEIGHT_MIN };
        all.add(weight, "answer", at, text);
        if let Some((index, fault)) = cause {
            all.add(69, "fault", fault.at, describe_fault(record, index, fault));
        }
    }
    if let Some((first, _, slowest)) = extremes {
        let text = format!("first answer: {}", describe_result(record, first));
        all.add(10, "answer", first.completed, text);
        let text = format!("slowest answer: {}", duration(took(&slowest).0 as f64));
        all.add(12, "answer", slowest.completed, text);
    }
}

/// Adds moments for the first failed operation, and for the first one after a fault.
fn client_failures(record: &Record, all: &mut Candidates) {
    // Operations cut off by the end of the run are not failures.
    let failed = |entry: &&Entry| {
        matches!(entry.outcome, Outcome::Failed(reason) if reason != Reason::EndOfRun)
            && entry.completed != Time::NEVER
    };
    let first = |from: Time| {
        let failed = record.history.entries.iter().filter(failed).filter(|entry| entry.invoked >= from);
        failed.min_by_key(|entry| entry.completed)
    };
    if let Some(entry) = first(Time::ZERO) {
        let text = format!("first failure: {}", describe_result(record, entry));
        all.add(25, "answer", entry.completed, text);
    }
    // Show the first fault's effect on clients.
    let fault = record.effective_faults().next().map(|fault| fault.at);
    if let Some(entry) = fault.and_then(first).filter(|_| record.violation.is_none()) {
        let text = format!("first failure after the fault: {}", describe_result(record, entry));
        all.add(50, "answer", entry.completed, text);
    }
}

/// Adds low-weight fallback moments: the start of the run, the first election candidate, and the end.
fn fallback_moments(record: &Record, all: &mut Candidates) {
    let roles = Roles::of(record);
    if let Some(change) = record.statuses.iter().find(|change| roles.class_of(&change.role).is_in_election())
    {
        all.add(20, "leader", change.at, format!("{} becomes {}", record.name_of(change.node), change.role));
    }
    if record.ended > Time::ZERO {
        all.add(2, "mark", Time::ZERO, "the run starts".into());
        all.add(1, "mark", record.ended, "the run ends".into());
    }
}

/// Adds moments for the first and last occurrence of the three rarest marks.
fn marks(recording: &Recording, all: &mut Candidates) {
    let events = &recording.events;
    let mut seen: BTreeMap<&str, (Time, Time, u32)> = BTreeMap::new();
    let mut at = Time::ZERO;
    let text = |index: u32| recording.texts.get_index(index as usize).map_or("", String::as_str);
    for event in 0..events.len() {
        at.0 += events.at[event];
        if text(events.what[event]) == "mark" {
            let entry = seen.entry(text(events.word[event])).or_insert((at, at, 0));
            (entry.1, entry.2) = (at, entry.2 + 1);
        }
    }
    let mut seen: Vec<(&str, (Time, Time, u32))> = seen.into_iter().collect();
    seen.sort_by_key(|(_, (first, _, times))| (*times, *first));
    for (mark, (first, last, times)) in seen.into_iter().take(3) {
        let word = if times > 1 { "first " } else { "" };
        all.add(8, "mark", first, format!("{word}“{mark}”"));
        if times > 1 && !recording.is_cut {
            all.add(5, "mark", last, format!("last “{mark}” of {times}"));
        }
    }
}
