//! Selects three to six key moments of a run, by weighting candidate events and keeping the highest weights.

use std::cmp::{max_by_key, min_by_key};

use checks::findings::{self, Finding, Kind};
use checks::metric::availability::downtime::Downtime;
use checks::metric::availability::outage;
use checks::metric::gossip::detection::{Suspicion, suspicions};
use checks::metric::gossip::first_hearings;
use sim_core::faults::FaultKind;
use sim_core::observers::recording::Recording;
use sim_core::records::terminology::Roles;
use sim_core::records::{Injection, ProcessChange, ProcessEvent, Record};
use sim_core::{Entry, Outcome, Peer, Reason, RoleClass, SimDuration, StatusChange, Time};

use super::stalls::stalls;
use super::steps::{effective_faults, marks, role, role_changes, violated_at};
use crate::data::Run;
use crate::draw::number::{duration, whole};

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
pub(super) struct Candidates(Vec<(u32, Finding)>);

impl Candidates {
    pub(super) fn add(&mut self, weight: u32, kind: Kind, at: Time, text: String) {
        self.0.push((weight, Finding::new(kind, at, &[], text)));
    }

    /// Adds as many findings as there are weights.
    fn weigh(&mut self, weights: &[u32], findings: impl IntoIterator<Item = Finding>) {
        self.0.extend(weights.iter().copied().zip(findings));
    }

    /// Adds the end of an operation, after a label that says why it matters.
    fn label(&mut self, weight: u32, label: &str, record: &Record, index: usize) {
        let Finding { at, text, .. } = findings::operation(record, index, None);
        self.add(weight, Kind::Progress, at, format!("{label}: {text}"));
    }
}

pub(super) fn moments(run: &Run<'_>, recording: Option<&Recording>) -> Vec<Finding> {
    let mut all = Candidates(Vec::new());
    violations(run, &mut all);
    faults(run, &mut all);
    all.weigh(&[72, 57, 44], findings::actions(run.record));
    leaders(run.record, &mut all);
    convergence(run, &mut all);
    rumor(run.record, &mut all);
    detection(run.record, &mut all);
    collapse(run.record, &mut all);
    stalls(run.record, &mut all);
    client_results(run.record, &mut all);
    client_failures(run.record, &mut all);
    if run.record.ended > Time::ZERO {
        all.add(2, Kind::Mark, Time::ZERO, "the run starts".into());
        all.add(1, Kind::Mark, run.record.ended, "the run ends".into());
    }
    all.weigh(&[8; MOMENTS_MIN], recording.into_iter().flat_map(|own| marks(run.record, own, Time::ZERO)));
    // The sort is stable, so the candidate added first wins a tie.
    all.0.sort_by_key(|(weight, moment)| (std::cmp::Reverse(*weight), moment.at));
    let mut kept: Vec<Finding> = Vec::new();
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
        all.add(100, Kind::Violation, violation.at, format!("{}: {}", violation.property, violation.detail));
    }
    let Some((_, witness)) = run.witnesses().next() else { return };
    let entries =
        witness.entries.iter().filter_map(|&index| Some((index, record.history.entries.get(index)?)));
    let ended = entries.filter(|(_, entry)| entry.completed != Time::NEVER);
    let sought = ended.clone().find_map(|(_, entry)| entry.operation.call.value());
    let mut ends = ended.rev().map(|(index, _)| findings::operation(record, index, sought));
    if let Some(last) = ends.next() {
        all.add(99, Kind::Violation, last.at, format!("{}: {}", witness.anomaly, last.text));
    }
    all.weigh(&[80, 79, 78], ends);
}

/// Adds the last faults before a violation, or else the first faults.
fn faults(run: &Run<'_>, all: &mut Candidates) {
    let record = run.record;
    let mut faults: Vec<usize> = effective_faults(record).collect();
    let witnessed = run.witnesses().next().and_then(|(_, witness)| violated_at(record, witness));
    if let Some(at) = record.violation.as_ref().map(|violation| violation.at).or(witnessed) {
        faults.retain(|index| record.faults[*index].at <= at);
        faults.reverse();
    }
    all.weigh(&[75, 45, 45], faults.iter().map(|index| findings::fault(record, *index)));
    // All faults end with the run.
    let heal = faults.first().and_then(|index| findings::heal(record, *index));
    all.weigh(&[40], heal.filter(|heal| heal.at < record.ended));
}

/// Adds changes of the roles that one node holds at a time, and the first candidate in an election.
fn leaders(record: &Record, all: &mut Candidates) {
    let roles = Roles::of(record);
    let is_office = |role: &str| roles.class_of(role).is_exclusive();
    let finding = |change: &StatusChange| role(record, Kind::Leader, change);
    let mut new: Vec<_> =
        role_changes(record).map(|(_, new)| new).filter(|new| is_office(&new.role)).collect();
    // Releasing a lock is routine, so it does not count as stepping down.
    let steps_down = |(old, new): &(&str, &StatusChange)| {
        is_office(old) && roles.class_of(old) != RoleClass::LockHolder && !is_office(&new.role)
    };
    if record.violation.is_some() {
        // Only the last two leaders are likely to be involved in the violation.
        new.drain(..new.len().saturating_sub(2));
    } else if let Some((office, change)) = role_changes(record).find(steps_down) {
        // Prefer to report the successor's takeover, if there is one.
        let mut later = new.iter().filter(|next| next.at + HANDOVER_WINDOW >= change.at);
        let next = later.find(|next| next.role == office && next.node != change.node);
        all.weigh(&[42], [finding(next.unwrap_or(&change))]);
    }
    let fault = record.effective_faults().next().map_or(Time::NEVER, |fault| fault.at);
    all.weigh(&[70], new.iter().copied().find(|change| change.at > fault).map(finding));
    all.weigh(&[35, 30], new.into_iter().map(finding));
    let candidate = record.statuses.iter().find(|change| roles.class_of(&change.role).is_in_election());
    all.weigh(&[20], candidate.map(finding));
}

/// Adds a moment for the longest replica divergence: its end, or its start if the replicas never converged.
fn convergence(run: &Run<'_>, all: &mut Candidates) {
    let record = run.record;
    let Some(samples) = record.measures.get("replicas_unsettled") else {
        let heal = record.effective_faults().filter_map(|fault| fault.until).max();
        let after = run.metrics.iter().find(|(name, _)| name == "converged_after_heal_ms");
        if let (Some(heal), Some((_, after))) = (heal, after) {
            let at = heal + SimDuration((after * 1e6) as u64);
            // A value that reaches the end of the run is only a lower bound.
            if at + SimDuration::us(1) < record.ended {
                all.add(65, Kind::Heal, at, "every update is everywhere".into());
            }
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
        all.add(65, Kind::Mark, began, "from here on replicas differ, to the end".into());
    } else if let Some((_, at)) = longest.filter(|(took, _)| *took >= DIVERGENCE_MIN) {
        all.add(65, Kind::Heal, at, "all replicas hold the same again".into());
    }
}

/// Adds moments for a rumor reaching the first node, half of the nodes, 99% of them, and the last node.
fn rumor(record: &Record, all: &mut Candidates) {
    let heard = first_hearings(record);
    let nodes = record.node_count as usize;
    let mut add = |weight, count: usize, text: String| {
        if let Some(hearing) = count.checked_sub(1).and_then(|index| heard.get(index)) {
            all.add(weight, Kind::Progress, hearing.at, text);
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
            all.add(55, Kind::Progress, suspicion.from, format!("{by} suspects {of}, which has not crashed"));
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
    all.add(
        68,
        Kind::Progress,
        first.from,
        format!("{by} is the first to suspect {name}, after {}", after(first)),
    );
    if right.len() > 1 {
        let message =
            format!("{} nodes have suspected {name}, after {}", whole(right.len() as u64), after(last));
        all.add(62, Kind::Progress, last.from, message);
    }
}

/// Adds a moment for the start of the longest outage. An outage that outlasts the faults gets a high weight.
fn collapse(record: &Record, all: &mut Candidates) {
    let Some(outage) = outage::longest(record) else { return };
    let is_hit = |at: Time| {
        let in_force = |fault: &Injection| fault.at <= at && fault.until.is_none_or(|until| until > at);
        record.effective_faults().any(in_force)
    };
    let is_during_fault = is_hit(outage.from + SimDuration(outage.lasts.0 / 2));
    let mut text = match outage.is_open {
        true => "from here on almost nothing succeeds".to_string(),
        false => format!("for {} almost nothing succeeds", duration(outage.lasts.0 as f64)),
    };
    if !is_during_fault && is_hit(outage.from) {
        text.push_str(", even after the fault has ended");
    }
    all.add(if is_during_fault { 58 } else { 90 }, Kind::Outage, outage.from, text);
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
        let text = format!("first success after {} without one", duration(length.0 as f64));
        // A short gap matters only if a fault started during it or shortly before.
        let from = at.0.saturating_sub(length.0.saturating_mul(2));
        let fault =
            effective_faults(record).rfind(|index| (from..at.0).contains(&record.faults[*index].at.0));
        let is_long = length.0 >= record.ended.0 / 100;
        let weight = if fault.is_some() || is_long { 60 } else { WEIGHT_MIN };
        all.add(weight, Kind::Progress, at, text);
        all.weigh(&[69], fault.map(|index| findings::fault(record, index)));
    }
    if let Some((first, _, slowest)) = extremes
        && let Some(index) = record.history.entries.iter().position(|entry| std::ptr::eq(entry, first))
    {
        all.label(10, "first success", record, index);
        let text = format!("slowest success: {}", duration(took(&slowest).0 as f64));
        all.add(12, Kind::Progress, slowest.completed, text);
    }
}

/// Adds moments for the first failed operation, and for the first one after a fault.
fn client_failures(record: &Record, all: &mut Candidates) {
    // Operations cut off by the end of the run are not failures.
    let has_failed = |entry: &Entry| matches!(entry.outcome, Outcome::Failed(why) | Outcome::Unknown(why) if why != Reason::EndOfRun);
    let failed = record.history.entries.iter().zip(0..).filter(|(entry, _)| has_failed(entry));
    let ends = failed.map(|(entry, index)| (entry.completed, index));
    let first = |from: Time| ends.clone().filter(|(at, _)| (from..Time::NEVER).contains(at)).min();
    if let Some((_, index)) = first(Time::ZERO) {
        all.label(25, "first failure", record, index);
    }
    let fault = record.effective_faults().next().filter(|_| record.violation.is_none());
    if let Some((_, index)) = fault.and_then(|fault| first(fault.at)) {
        all.label(50, "first failure after a fault", record, index);
    }
}
