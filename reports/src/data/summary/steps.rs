//! The steps that the player's arrow keys move between: the run's key moments, and less important events in between.
//!
//! A short run of a few nodes has about twenty steps.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use checks::verdict::Witness;
use serde::Serialize;
use sim_core::__private::{Record, Recording, Roles, humanize_truncated};
use sim_core::{Answer, Entry, Outcome, Peer, Time};

use super::{Moment, describe_fault, describe_fault_end};
use crate::data::Run;
use crate::draw::style::in_epoch;

/// Maximum number of steps before a violation, not counting key moments.
const BEFORE_VIOLATION_MAX: usize = 30;
/// If a mark (a named event that the model reports) occurs at most this many times, each occurrence is a step.
const RARE_MARK_MAX: usize = 2;
/// If one source of steps, such as faults or role changes, yields more than this many, all its steps are dropped.
const SOURCE_MAX: usize = 120;
/// Maximum number of one violation's operations that become steps.
const OPERATIONS_MAX: usize = 8;
/// Maximum length of an operation's result, in characters.
const RESULT_MAX: usize = 120;

const MINOR: u8 = 1;
const MAJOR: u8 = 2;
const MOMENT: u8 = 3;

/// One step of the player.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Step {
    at: Time,
    text: String,
    /// Category of the step: any `kind` that a `Moment` can have, or `role` or `end`.
    kind: &'static str,
    /// Among the steps of one instant, the highest rank comes first.
    rank: u8,
    /// The nodes and clients that the player highlights, encoded by `peer_code`.
    who: Vec<i64>,
}

/// A recording, with the absolute time of each event. The recording itself stores only the gaps between events.
struct Timeline<'a> {
    recording: &'a Recording,
    times: Vec<Time>,
}

impl<'a> Timeline<'a> {
    fn of(recording: &'a Recording) -> Timeline<'a> {
        let times = recording.events.at.iter().scan(0, |now, gap| {
            *now += gap;
            Some(Time(*now))
        });
        Timeline { recording, times: times.collect() }
    }

    fn text(&self, index: u32) -> &'a str {
        self.recording.texts.get_index(index as usize).map_or("", String::as_str)
    }

    /// The events of one kind, such as `mark`.
    fn events_of_kind(&self, kind: &str) -> impl Iterator<Item = usize> {
        let kind = self.recording.texts.get_index_of(kind);
        let kinds = self.recording.events.what.iter().enumerate();
        kinds.filter(move |(_, what)| Some(**what as usize) == kind).map(|(event, _)| event)
    }
}

/// Returns the steps in time order, merging those at the same instant.
pub(crate) fn steps(run: &Run<'_>, recording: &Recording, moments: &[Moment]) -> Vec<Step> {
    let (record, timeline) = (run.record, Timeline::of(recording));
    let moment = |Moment { at, text, kind }: Moment| Step { at, text, kind, rank: MOMENT, who: Vec::new() };
    let sources = [
        moments.iter().cloned().map(moment).collect(),
        faults(record),
        role_changes(record),
        operations(run, &timeline),
        marks(record, &timeline),
        vec![ending(run)],
    ];
    let mut all: Vec<Step> =
        sources.into_iter().filter(|source| source.len() <= SOURCE_MAX).flatten().collect();
    all.sort_by_key(|step| (step.at, Reverse(step.rank)));
    let merged: Vec<Step> = all.chunk_by(|a, b| a.at == b.at).map(merge).collect();
    let violation = merged.iter().position(|step| step.kind == "violation");
    let start = violation.map_or(0, |index| index.saturating_sub(BEFORE_VIOLATION_MAX));
    let kept = merged.into_iter().enumerate().filter(|(index, step)| *index >= start || step.rank == MOMENT);
    kept.map(|(_, step)| step).collect()
}

/// Encodes a peer as recordings do: 1-based, positive for nodes and negative for clients.
pub(crate) fn peer_code(peer: Peer) -> i64 {
    let number = peer.index() as i64 + 1;
    if peer.is_client() { -number } else { number }
}

/// An operation's outcome as a word, and its result or reason.
pub(crate) fn outcome_words(entry: &Entry) -> (&'static str, String) {
    match &entry.outcome {
        Outcome::Ok(Answer::Value(value)) => ("ok", humanize_truncated(value, RESULT_MAX)),
        Outcome::Ok(answer) => ("ok", humanize_truncated(answer, RESULT_MAX)),
        Outcome::Failed(reason) => ("failed", humanize_truncated(reason, RESULT_MAX)),
        Outcome::Unknown(reason) => ("unknown", humanize_truncated(reason, RESULT_MAX)),
    }
}

/// The time of a violation; `None` for one that is only known at the end of the run.
pub(crate) fn violated_at(record: &Record, witness: &Witness) -> Option<Time> {
    let last = witness.entries.last().and_then(|index| record.history.entries.get(*index));
    let ended =
        last.map(|entry| if entry.completed == Time::NEVER { entry.invoked } else { entry.completed });
    ended.or(record.violation.as_ref().map(|violation| violation.at))
}

/// Joins the steps of one instant, which are in descending order of rank.
fn merge(steps: &[Step]) -> Step {
    let first = &steps[0];
    let mut texts = vec![first.text.as_str()];
    for step in &steps[1..] {
        let is_second_leader = step.kind == "leader" && first.kind == "leader";
        // If the first step is a key moment, it already describes the fault, role change or operation, so skip steps of
        // those kinds.
        let adds_detail = first.rank < MOMENT || ["mark", "end"].contains(&step.kind);
        if (is_second_leader || step.kind != first.kind && adds_detail)
            && !texts.contains(&step.text.as_str())
        {
            texts.push(&step.text);
        }
    }
    let rank = steps.iter().find(|step| !step.who.is_empty()).map(|step| step.rank);
    let who = steps.iter().filter(|step| Some(step.rank) == rank).flat_map(|step| step.who.clone());
    Step { text: texts.join("; "), who: who.collect(), ..first.clone() }
}

fn faults(record: &Record) -> Vec<Step> {
    let mut steps = Vec::new();
    let effective = record.faults.iter().enumerate().filter(|(_, fault)| fault.no_effect.is_none());
    if effective.clone().count() > SOURCE_MAX {
        return steps;
    }
    for (index, fault) in effective {
        // The player shows a partition as walls between its sides, so no nodes need highlighting.
        let has_walls = record.parted.iter().any(|parted| parted.fault == index && parted.groups.len() > 1);
        let who: Vec<i64> = fault.targets.iter().filter(|_| !has_walls).copied().map(peer_code).collect();
        let text = describe_fault(record, index, fault);
        steps.push(Step { at: fault.at, text, kind: "fault", rank: MAJOR, who: who.clone() });
        if let Some(at) = fault.until.filter(|until| *until > fault.at) {
            steps.push(Step { at, text: describe_fault_end(record, fault), kind: "heal", rank: MINOR, who });
        }
    }
    steps
}

/// Returns a step for each time a node enters an election, wins one, or stops leading.
fn role_changes(record: &Record) -> Vec<Step> {
    let roles = Roles::of(record);
    let mut latest: BTreeMap<Peer, &str> = BTreeMap::new();
    let steps = record.statuses.iter().filter_map(|change| {
        let (before, class) = (latest.insert(change.node, &change.role), roles.class_of(&change.role));
        let has_led = before.is_some_and(|role| roles.class_of(role).leads());
        if before == Some(&change.role) || !(class.leads() || class.is_in_election() || has_led) {
            return None;
        }
        let epoch = in_epoch(roles.epoch().word(), change.epoch);
        let text = format!("{} becomes {}{epoch}", record.name_of(change.node), change.role);
        let (kind, rank) = if class.leads() { ("leader", MAJOR) } else { ("role", MINOR) };
        Some(Step { at: change.at, text, kind, rank, who: vec![peer_code(change.node)] })
    });
    steps.take(SOURCE_MAX + 1).collect()
}

/// Returns steps for the start and the end of the operations involved in violations.
fn operations(run: &Run<'_>, timeline: &Timeline<'_>) -> Vec<Step> {
    let (record, events) = (run.record, &timeline.recording.events);
    let mut steps = Vec::new();
    for index in run.witnesses().flat_map(|(_, witness)| witness.entries.iter().take(OPERATIONS_MAX)) {
        let Some(entry) = record.history.entries.get(*index) else { continue };
        let attempt =
            timeline.events_of_kind("attempt").find(|event| events.number[*event] == *index as u64 + 1);
        let client = attempt.map(|event| events.who[event]);
        let name = client.and_then(|code| record.clients.get(usize::try_from(-code - 1).ok()?).cloned());
        let name = name.unwrap_or_else(|| format!("process {}", entry.process));
        let call = record.methods.describe(&entry.operation);
        let mut add = |at, text, who: Option<i64>| {
            steps.push(Step { at, text, kind: "operation", rank: MINOR, who: Vec::from_iter(who) });
        };
        add(entry.invoked, format!("{name} begins “{call}”"), client);
        if entry.completed != Time::NEVER {
            let (outcome, result) = outcome_words(entry);
            let colon = if result.is_empty() { "" } else { ": " };
            let who = entry.answered_by.map(peer_code).or(client);
            add(entry.completed, format!("“{call}” ends {outcome}{colon}{result}"), who);
        }
    }
    steps
}

/// Returns steps for rare marks, such as an expired lease, and for frequent marks that first occur after a fault, such
/// as an open breaker.
fn marks(record: &Record, timeline: &Timeline<'_>) -> Vec<Step> {
    let events = &timeline.recording.events;
    let mut occurrences: BTreeMap<u32, Vec<usize>> = BTreeMap::new();
    for event in timeline.events_of_kind("mark") {
        occurrences.entry(events.word[event]).or_default().push(event);
    }
    let role_changes: BTreeSet<_> = record.statuses.iter().map(|change| (change.at, change.node)).collect();
    let first_fault = record.effective_faults().next().map_or(Time::NEVER, |fault| fault.at);
    let mut steps = Vec::new();
    for (mark, occurrences) in occurrences {
        let (shown, suffix) = match occurrences.as_slice() {
            rare if rare.len() <= RARE_MARK_MAX => (rare, ""),
            frequent if timeline.times[frequent[0]] >= first_fault => {
                (&frequent[..1], ", for the first time")
            }
            _ => continue,
        };
        for event in shown {
            let Ok(node) = u32::try_from(events.who[*event] - 1).map(Peer::node) else { continue };
            let at = timeline.times[*event];
            // A role change at the same instant has its own step.
            if !role_changes.contains(&(at, node)) {
                let text = format!("{}: {}{suffix}", record.name_of(node), timeline.text(mark));
                steps.push(Step { at, text, kind: "mark", rank: MINOR, who: vec![peer_code(node)] });
            }
        }
    }
    steps
}

/// Returns the final step. It lists the violations that are known only at the end of the run or, if there are none,
/// gives the verdict.
fn ending(run: &Run<'_>) -> Step {
    let untimed = run.witnesses().filter(|(_, witness)| violated_at(run.record, witness).is_none());
    let texts: Vec<String> =
        untimed.map(|(_, witness)| format!("{}: {}", witness.anomaly, witness.headline)).collect();
    let (text, kind, rank) = if texts.is_empty() {
        (format!("the run ends, verdict: {}", run.verdict()), "end", MINOR)
    } else {
        (texts.join("; "), "violation", MOMENT)
    };
    Step { at: run.record.ended, text, kind, rank, who: Vec::new() }
}
