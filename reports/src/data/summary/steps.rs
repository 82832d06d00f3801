//! The steps that the player's arrow keys move between: the run's key moments, and less important events in between.
//!
//! A short run of a few nodes has about twenty steps.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use checks::findings::{self, Finding, Kind};
use checks::verdict::Witness;
use serde::Serialize;
use sim_core::observers::recording::Recording;
use sim_core::records::Record;
use sim_core::records::debug_format::humanize_truncated;
use sim_core::records::terminology::Roles;
use sim_core::{Answer, Entry, Outcome, Peer, StatusChange, Time};

use super::{Moment, category};
use crate::data::Run;

/// Maximum number of steps before a violation, not counting key moments.
const BEFORE_VIOLATION_MAX: usize = 30;
/// If a mark (a named event that the model reports) occurs at most this many times, each occurrence is a step.
const RARE_MARK_MAX: usize = 2;
/// If one source of steps, such as faults or role changes, yields more than this many, all its steps are dropped.
const SOURCE_MAX: usize = 120;
/// Maximum number of one violation's operations that become steps.
const OPERATIONS_MAX: usize = 8;
/// Maximum number of simultaneous faults that one step names.
const JOINED_FAULTS_MAX: usize = 4;
/// Maximum length of an operation's result, in characters.
const RESULT_MAX: usize = 120;

const MINOR: u8 = 1;
const MAJOR: u8 = 2;
const MOMENT: u8 = 3;

/// One step of the player.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(crate) struct Step {
    #[cfg_attr(test, ts(as = "u64"))]
    at: Time,
    text: String,
    /// Category of the step: any `kind` that a `Moment` can have, or `role` or `end`. The page's views add their own.
    kind: &'static str,
    /// From 1 (a detail) to 3 (a key moment). Among the steps of one instant, the highest rank comes first.
    rank: u8,
    /// The nodes and clients that the player highlights, encoded by `peer_code`.
    who: Vec<i64>,
    /// The kind and the text of each step that this one joins. Empty if it is a single step.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, ts(as = "Option<Vec<(String, String)>>", optional))]
    parts: Vec<(&'static str, String)>,
}

fn step(Finding { at, text, kind, who, .. }: Finding) -> Step {
    let rank = match kind {
        Kind::Violation => MOMENT,
        Kind::Fault | Kind::Leader | Kind::Action => MAJOR,
        _ => MINOR,
    };
    Step {
        at,
        text,
        kind: category(kind),
        rank,
        who: who.into_iter().map(peer_code).collect(),
        parts: Vec::new(),
    }
}

/// Returns the steps in time order, merging those at the same instant.
pub(crate) fn steps(run: &Run<'_>, recording: &Recording, moments: &[Moment]) -> Vec<Step> {
    let record = run.record;
    let first_fault = record.effective_faults().next().map_or(Time::NEVER, |fault| fault.at);
    let moment = |Moment { at, text, kind }: Moment| Step {
        at,
        text,
        kind,
        rank: MOMENT,
        who: Vec::new(),
        parts: Vec::new(),
    };
    let (actions, marks) = (findings::actions(record), marks(record, recording, first_fault));
    let sources = [faults(record), elections(record), operations(run), actions, marks, vec![ending(run)]];
    let others = sources.into_iter().filter(|source| source.len() <= SOURCE_MAX).flatten().map(step);
    let mut all: Vec<Step> = moments.iter().cloned().map(moment).chain(others).collect();
    // The engine ends all faults in the last instant. That, and the nodes' reaction to it, is no part of the story.
    if record.violation.is_none() {
        all.retain(|step| step.at < record.ended || ["violation", "end"].contains(&step.kind));
    }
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
    let mut parts = vec![(first.kind, first.text.clone())];
    let is_fault = |step: &Step| ["fault", "heal"].contains(&step.kind);
    for step in &steps[1..] {
        let is_further_fault = is_fault(first) && is_fault(step) && texts.len() < JOINED_FAULTS_MAX;
        let is_second_leader = step.kind == "leader" && first.kind == "leader";
        // If the first step is a key moment, it already describes the fault, role change or operation, so skip steps of
        // those kinds.
        let adds_detail = first.rank < MOMENT || ["mark", "end"].contains(&step.kind);
        if (is_second_leader || is_further_fault || step.kind != first.kind && adds_detail)
            && !texts.contains(&step.text.as_str())
        {
            texts.push(&step.text);
            parts.push((step.kind, step.text.clone()));
        }
    }
    let unnamed = steps.iter().filter(|step| is_fault(step) && !texts.contains(&step.text.as_str()));
    let has_more = is_fault(first) && texts.len() >= JOINED_FAULTS_MAX;
    for (kind, verb) in [("fault", "begin"), ("heal", "end")].into_iter().filter(|_| has_more) {
        match unnamed.clone().filter(|step| step.kind == kind).count() {
            0 => {}
            1 => parts.push((kind, format!("1 more fault {verb}s"))),
            count => parts.push((kind, format!("{count} more faults {verb}"))),
        }
    }
    let text = parts.iter().map(|(_, text)| text.as_str()).collect::<Vec<_>>().join("; ");
    if parts.len() == 1 {
        parts.clear();
    }
    let rank = steps.iter().find(|step| !step.who.is_empty()).map(|step| step.rank);
    let who = steps.iter().filter(|step| Some(step.rank) == rank).flat_map(|step| step.who.clone());
    Step { text, who: who.collect(), parts, ..first.clone() }
}

/// The indexes of the faults that had an effect.
pub(super) fn effective_faults(record: &Record) -> impl DoubleEndedIterator<Item = usize> {
    (0..record.faults.len()).filter(|index| record.faults[*index].no_effect.is_none())
}

fn faults(record: &Record) -> Vec<Finding> {
    let all = effective_faults(record).flat_map(|index| {
        // The player shows a partition as walls between its sides, so no nodes need highlighting.
        let has_walls = record.parted.iter().any(|parted| parted.fault == index && parted.groups.len() > 1);
        let both = [findings::fault(record, index)].into_iter().chain(findings::heal(record, index));
        both.map(move |finding| if has_walls { Finding { who: Vec::new(), ..finding } } else { finding })
    });
    all.take(SOURCE_MAX + 1).collect()
}

/// The statuses that give a node a new role, each after its previous role.
pub(super) fn role_changes(record: &Record) -> impl Iterator<Item = (&str, &StatusChange)> {
    let mut latest: BTreeMap<Peer, &str> = BTreeMap::new();
    let all = record.statuses.iter().map(move |new| (latest.insert(new.node, &new.role).unwrap_or(""), new));
    all.filter(|(old, new)| *old != new.role && !new.role.is_empty())
}

pub(super) fn role(record: &Record, kind: Kind, new: &StatusChange) -> Finding {
    Finding::new(kind, new.at, &[new.node], findings::role(record, new.node, &new.role, new.epoch))
}

/// Finds each time a node enters an election, wins one, or stops leading.
fn elections(record: &Record) -> Vec<Finding> {
    let roles = Roles::of(record);
    let all = role_changes(record).filter_map(|(old, new)| match roles.class_of(&new.role) {
        class if class.leads() => Some(role(record, Kind::Leader, new)),
        class if class.is_in_election() || roles.class_of(old).leads() => Some(role(record, Kind::Role, new)),
        _ => None,
    });
    all.take(SOURCE_MAX + 1).collect()
}

/// Finds the start and the end of the operations involved in violations.
fn operations(run: &Run<'_>) -> Vec<Finding> {
    let mut all = Vec::new();
    for &index in run.witnesses().flat_map(|(_, witness)| witness.entries.iter().take(OPERATIONS_MAX)) {
        let Some(entry) = run.record.history.entries.get(index) else { continue };
        all.push(findings::invocation(run.record, index));
        all.extend((entry.completed != Time::NEVER).then(|| findings::operation(run.record, index, None)));
    }
    all
}

/// Finds rare marks, such as an expired lease, and the first occurrence of a frequent mark unless it precedes `since`.
pub(super) fn marks(
    record: &Record,
    Recording { events, texts, .. }: &Recording,
    since: Time,
) -> Vec<Finding> {
    let mut occurrences: BTreeMap<u32, Vec<(Time, Peer)>> = BTreeMap::new();
    let (mut at, mark) = (Time::ZERO, texts.get_index_of("mark"));
    for event in 0..events.len() {
        at.0 += events.at[event];
        if Some(events.what[event] as usize) == mark
            && let Ok(node) = u32::try_from(events.who[event] - 1)
        {
            occurrences.entry(events.word[event]).or_default().push((at, Peer::node(node)));
        }
    }
    // A role change or an action at the same instant has its own finding.
    let actions = record.mark_spans.iter().filter(|span| span.action.is_some()).map(|span| span.first);
    let known: BTreeSet<_> = record.statuses.iter().map(|new| (new.at, new.node)).chain(actions).collect();
    let mut all = Vec::new();
    for (mark, occurrences) in occurrences {
        let Some(mark) = texts.get_index(mark as usize) else { continue };
        // The recording may begin after the first occurrence.
        let is_first = |at| !record.mark_spans.iter().any(|span| span.mark == *mark && span.first.0 < at);
        let (shown, suffix) = match occurrences.as_slice() {
            rare if rare.len() <= RARE_MARK_MAX => (rare, ""),
            [(at, _), ..] if *at >= since && is_first(*at) => (&occurrences[..1], ", for the first time"),
            _ => continue,
        };
        for &(at, node) in shown.iter().filter(|occurrence| !known.contains(occurrence)) {
            let text = format!("{}: {mark}{suffix}", record.name_of(node));
            all.push(Finding::new(Kind::Mark, at, &[node], text));
        }
    }
    all
}

/// Returns the final step. It lists the violations that are known only at the end of the run or, if there are none,
/// gives the verdict.
fn ending(run: &Run<'_>) -> Finding {
    let untimed = run.witnesses().filter(|(_, witness)| violated_at(run.record, witness).is_none());
    let texts: Vec<String> =
        untimed.map(|(_, witness)| format!("{}: {}", witness.anomaly, witness.headline)).collect();
    let (kind, text) = match texts.is_empty() {
        true => (Kind::End, format!("the run ends, verdict: {}", run.verdict())),
        false => (Kind::Violation, texts.join("; ")),
    };
    Finding::new(kind, run.record.ended, &[], text)
}
