//! Selects and merges the steps of a failure explanation.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sim_core::nodes::Status;
use sim_core::records::trace::TraceLine;
use sim_core::{Record, Time};

use super::change::StateChange;
use super::index::RunIndex;
use super::subject::{Kind, Subject};
use super::{Explanation, Step, steps};

/// Importance of a step, highest first. When there are too many steps, the least important are dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// The step is part of the violation itself.
    Subject,
    /// The step caused the violation.
    Cause,
    /// The step gives background for other steps.
    Context,
}

/// The content of a step: finished text, or a state change that may still merge with others.
enum StepContent<'a> {
    Text(String),
    /// A state change, with the nodes and the field entries that it applies to.
    State(&'a StateChange, Vec<&'a str>, Vec<&'a str>),
}

/// A candidate step and the trace lines that it is based on.
struct DraftStep<'a> {
    rank: Rank,
    line: u64,
    content: StepContent<'a>,
    evidence: Vec<u64>,
}

/// Collects the steps of a failure explanation.
pub(super) struct Explainer<'a> {
    pub(super) run: &'a RunIndex,
    pub(super) record: &'a Record,
    drafts: Vec<DraftStep<'a>>,
}

impl<'a> Explainer<'a> {
    pub(super) fn new(seen: &'a RunIndex, record: &'a Record) -> Explainer<'a> {
        Explainer { run: seen, record, drafts: Vec::new() }
    }

    /// Adds a step at trace line `line`. `evidence` lists the lines that a diagram shows for the step.
    pub(super) fn add(
        &mut self,
        rank: Rank,
        line: u64,
        text: String,
        evidence: impl IntoIterator<Item = u64>,
    ) {
        let evidence: Vec<_> = evidence.into_iter().collect();
        self.drafts.push(DraftStep { rank, line, content: StepContent::Text(text), evidence });
    }

    /// Adds a step for each state change that `matters` accepts.
    pub(super) fn add_state_changes(&mut self, rank: Rank, matters: impl Fn(&StateChange) -> bool) {
        self.add_changes(rank, self.run.changes.iter().filter(|change| matters(change)));
    }

    fn add_changes(&mut self, rank: Rank, changes: impl Iterator<Item = &'a StateChange>) {
        for change in changes {
            let content = StepContent::State(change, vec![&change.node], vec![&change.field.1]);
            self.drafts.push(DraftStep { rank, line: change.line, content, evidence: vec![change.line] });
        }
    }

    /// Returns the trace line ids of the steps so far, in order.
    pub(super) fn lines(&self) -> BTreeSet<u64> {
        self.drafts.iter().map(|draft| draft.line).collect()
    }

    /// Returns the nodes involved in the steps so far.
    pub(super) fn nodes(&self) -> BTreeSet<&'a str> {
        let lines = self.drafts.iter().flat_map(|draft| draft.evidence.iter().copied().chain([draft.line]));
        lines
            .map(|line| self.run.line(line))
            .flat_map(|line| [line.who.as_str(), line.peer.as_str()])
            .collect()
    }

    /// Collects the steps that explain `subject`, including relevant faults and marks.
    pub(super) fn explain(&mut self, subject: &Subject) {
        let seen = self.run;
        let mut end = seen.lines.len() as u64;
        match subject.kind {
            Kind::Invariant => {
                let changes = seen.changes_without_recommits();
                self.add_changes(Rank::Subject, changes.filter(|change| !change.field.1.is_empty()));
                let leaders: Vec<u64> =
                    subject.nodes.iter().filter_map(|node| self.last_elected(node, end)).collect();
                leaders.iter().for_each(|line| self.add_election(*line));
                if self.drafts.is_empty() {
                    self.add_causal_chain(end);
                }
            }
            Kind::Panic => self.explain_panic(end),
            Kind::Replies => end = self.explain_replies(subject),
            Kind::Failures => end = self.explain_failed_op(subject),
            Kind::Leaders => self.explain_elections(),
            Kind::Measure if subject.operations.is_empty() => end = self.explain_measurement(subject),
            Kind::Measure => end = self.explain_replies(subject),
            Kind::Replicas => self.explain_divergence(subject),
        }
        self.add_faults(subject.kind, end);
        self.add_rare_marks(subject.kind, end);
    }

    /// Sorts and merges the steps, and returns an explanation with at most `max_steps` of them.
    pub(super) fn finish(mut self, max_steps: usize) -> Explanation {
        self.drafts.sort_by_key(|draft| (draft.line, draft.rank));
        let mut steps: Vec<DraftStep<'a>> = Vec::new();
        for draft in self.drafts {
            let is_taken = steps.last_mut().is_some_and(|last| last.try_merge(&draft));
            match steps.last_mut().filter(|_| is_taken) {
                Some(last) => last.evidence.extend(draft.evidence),
                None => steps.push(draft),
            }
        }
        // Among equally important steps keep the latest, since steps near the violation explain it best.
        let mut ranked: Vec<(usize, DraftStep<'a>)> = steps.into_iter().enumerate().collect();
        ranked.sort_by_key(|(index, draft)| (draft.rank, Reverse(*index)));
        ranked.truncate(max_steps);
        ranked.sort_by_key(|(index, _)| *index);
        let steps: Vec<DraftStep<'a>> = ranked.into_iter().map(|(_, draft)| draft).collect();
        let ids: BTreeSet<u64> = steps.iter().flat_map(|draft| draft.evidence.iter().copied()).collect();
        let lines: Vec<_> = ids.into_iter().map(|id| self.run.line(id).clone()).collect();
        let step = |draft: DraftStep<'a>| {
            let at = self.run.line(draft.line).at;
            let text = match draft.content {
                StepContent::Text(text) => text,
                StepContent::State(change, nodes, items) => {
                    let text = steps::state_change(
                        &nodes,
                        &items,
                        change,
                        &self.run.change_reason(change, nodes.len()),
                    );
                    let last = draft.evidence.iter().max().map_or(at, |line| self.run.line(*line).at);
                    if nodes.len() > 1 && last > at { format!("{text} (the last at {last})") } else { text }
                }
            };
            Step { at, line: draft.line, text }
        };
        Explanation { steps: steps.into_iter().map(step).collect(), lines }
    }

    /// Returns the last line, up to `before`, at which `node` became leader.
    pub(super) fn last_elected(&self, node: &str, before: u64) -> Option<u64> {
        let lines = &self.run.lines[..before as usize];
        lines
            .iter()
            .rev()
            .find(|line| line.who == node && self.run.facts.is_leading(line.id))
            .map(|line| line.id)
    }

    /// Adds a step for each message, timer and request in the causal chain of `line`. Used when node state explains
    /// nothing.
    fn add_causal_chain(&mut self, line: u64) {
        const EVENTS_MAX: usize = 8;
        let seen = self.run;
        let events = seen.causes(line).filter(|line| !steps::reason(line, None).is_empty());
        for event in events.take(EVENTS_MAX) {
            let sent = event.cause.map(|cause| seen.line(cause).at);
            let text = format!("{} acts {}", event.who, steps::reason(event, sent));
            self.add(Rank::Subject, event.id, text, [event.id]);
        }
    }

    /// Adds the events that led to a panic, which ends the trace. Includes the node's last restart, which may have left
    /// bad state.
    fn explain_panic(&mut self, end: u64) {
        let Some(violation) = self.record.violation.as_ref().filter(|_| end > 0) else { return };
        let node = self.record.name_of(violation.node);
        self.add_causal_chain(end);
        let restart = self.run.lines.iter().rev().find(|line| line.what == "up" && line.who == node);
        if let Some(line) = restart {
            self.add(Rank::Cause, line.id, format!("{node} restarts"), [line.id]);
        }
        self.add(Rank::Subject, end, format!("{node} panics: {}", violation.detail), [end]);
    }

    /// Adds the steps of an election: which nodes voted for the winner, and which forgot their vote in a restart.
    fn add_election(&mut self, line: u64) {
        let leading = self.run.line(line);
        let (node, until) = (leading.who.clone(), leading.id);
        let before = self.run.lines[..until as usize - 1].iter().rev();
        let mut earlier = before.filter(|item| item.who == node && item.what == "status");
        let since = earlier.next().map_or(0, |item| item.id);
        let is_for = |change: &StateChange| {
            let item = |value: &str| change.is_headline && value == node && change.node != node;
            item(&change.after) && (since..until).contains(&change.line)
                || item(&change.before) && change.is_boot && change.line > since
        };
        self.add_state_changes(Rank::Cause, is_for);
        self.add_became_leader(Rank::Subject, line);
        if let Some(beliefs) = self.run.disagreement(line) {
            self.add(Rank::Cause, line, steps::disagreement(&beliefs), []);
        }
    }

    /// Adds a step for a node becoming leader at `line`.
    pub(super) fn add_became_leader(&mut self, rank: Rank, line: u64) {
        let event = self.run.line(line);
        if let Some(Status { role, epoch }) = self.run.facts.status(line) {
            self.add(rank, line, format!("{} becomes {role} of term {epoch}", event.who), event.cause);
        }
    }

    /// Adds the last change to each state field of the diverging replica.
    fn explain_divergence(&mut self, subject: &Subject) {
        let mut last = BTreeMap::new();
        for change in &self.run.changes {
            last.insert((&change.node, &change.field), change.line);
        }
        let is_last = |change: &StateChange| last[&(&change.node, &change.field)] == change.line;
        self.add_state_changes(Rank::Subject, |change| {
            subject.nodes.contains(&change.node) && is_last(change)
        });
    }

    /// Adds the faults that were active during the collected steps. Skips a repeat of the same fault with no step in
    /// between.
    fn add_faults(&mut self, kind: Kind, end: u64) {
        let shown = self.lines();
        let first = shown.first().map_or(Time::ZERO, |line| self.run.line(*line).at);
        let from = if kind == Kind::Leaders { Time::ZERO } else { first };
        let until = self.run.lines.get(end as usize - 1).map_or(Time::NEVER, |line| line.at);
        let lines: Vec<&TraceLine> = self.run.lines.iter().filter(|line| line.what == "fault").collect();
        let injected = self.record.faults.iter().zip(lines);
        let mut before: Option<(&sim_core::Injection, u64)> = None;
        for (fault, line) in injected {
            let ended = fault.until.unwrap_or(fault.at);
            if fault.no_effect().is_some() || fault.at > until || ended < from {
                continue;
            }
            let is_again = before.is_some_and(|(earlier, since)| {
                (&earlier.fault, &earlier.targets) == (&fault.fault, &fault.targets)
                    && shown.range(since..line.id).next().is_none()
            });
            before = Some((fault, line.id));
            if !is_again {
                let targets: Vec<String> =
                    fault.targets.iter().map(|peer| self.record.name_of(*peer)).collect();
                self.add(Rank::Cause, line.id, steps::fault(fault, &targets), [line.id]);
            }
        }
    }

    /// Adds steps for rare marks (named events that the model reports) at the nodes involved in the explanation.
    fn add_rare_marks(&mut self, kind: Kind, end: u64) {
        /// A mark is rare if it occurs at most once per this many events.
        const EVENTS_PER_RARE_MARK: u64 = 20;
        const MARKS_MAX: usize = 4;
        let (nodes, shown) = (self.nodes(), self.lines());
        let (Some(first), Some(last)) = (shown.first(), shown.last()) else { return };
        let end = if matches!(kind, Kind::Leaders | Kind::Replicas) { *last } else { end };
        let is_rare = |mark: &str| {
            self.record
                .marks
                .get(mark)
                .is_some_and(|count| count * EVENTS_PER_RARE_MARK <= self.record.events)
        };
        // Skip election marks, since leader changes have their own steps.
        let is_known = |mark: &str| self.run.facts.terminology.is_election_mark(mark);
        let mut seen: BTreeSet<(&str, &str)> = BTreeSet::new();
        let lines = &self.run.lines[*first as usize - 1..end as usize];
        let marks: Vec<&TraceLine> = lines
            .iter()
            .filter(|line| line.what == "mark" && is_rare(&line.text) && !is_known(&line.text))
            .filter(|line| nodes.contains(line.who.as_str()) && seen.insert((&line.who, &line.text)))
            .collect();
        let mut marks = marks;
        marks.sort_by_key(|line| self.record.marks.get(&line.text));
        for line in marks.iter().take(MARKS_MAX) {
            self.add(Rank::Context, line.id, format!("{}: {}", line.who, line.text), line.cause);
        }
    }
}

impl<'a> DraftStep<'a> {
    /// Merges `next` into this step if it has the same text, or is the same change on another node or entry. Returns
    /// whether it merged.
    fn try_merge(&mut self, next: &DraftStep<'a>) -> bool {
        match (&mut self.content, &next.content) {
            (StepContent::Text(this), StepContent::Text(other)) => this == other,
            (StepContent::State(this, nodes, items), StepContent::State(other, ..)) => {
                let other: &'a StateChange = other;
                let is_like = this.field.0 == other.field.0
                    && this.after == other.after
                    && this.is_boot == other.is_boot
                    && this.before.is_empty() == other.before.is_empty();
                if is_like
                    && items.len() == 1
                    && this.field.1 == other.field.1
                    && !nodes.contains(&other.node.as_str())
                {
                    nodes.push(&other.node);
                    return true;
                }
                if is_like
                    && nodes.as_slice() == [other.node.as_str()]
                    && !items.contains(&other.field.1.as_str())
                {
                    items.push(&other.field.1);
                    return true;
                }
                false
            }
            _ => false,
        }
    }
}
