//! Selects and merges the steps of a failure explanation.

use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::node::Status;
use sim_core::record::Record;
use sim_core::sorted::SortedSet;
use sim_core::time::Time;
use sim_core::trace::Line;

use super::change::Change;
use super::seen::Seen;
use super::steps;
use super::subject::{Kind, Subject};
use super::{Step, Story};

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
enum Said<'a> {
    Text(String),
    /// A state change, with the nodes and the field entries that it applies to.
    Memory(&'a Change, Vec<&'a str>, Vec<&'a str>),
}

/// A candidate step and the trace lines that it is based on.
struct Told<'a> {
    rank: Rank,
    line: u64,
    said: Said<'a>,
    behind: Vec<u64>,
}

/// Collects the steps of a failure explanation.
pub(super) struct Teller<'a> {
    pub(super) seen: &'a Seen,
    pub(super) record: &'a Record,
    told: Vec<Told<'a>>,
}

impl<'a> Teller<'a> {
    pub(super) fn new(seen: &'a Seen, record: &'a Record) -> Teller<'a> {
        Teller { seen, record, told: Vec::new() }
    }

    /// Adds a step at trace line `line`. `behind` lists the lines that a diagram shows for the step.
    pub(super) fn add(&mut self, rank: Rank, line: u64, text: String, behind: impl IntoIterator<Item = u64>) {
        let behind = behind.into_iter().collect_vec();
        self.told.push(Told { rank, line, said: Said::Text(text), behind });
    }

    /// Adds a step for each state change that `matters` accepts.
    pub(super) fn remember(&mut self, rank: Rank, matters: impl Fn(&Change) -> bool) {
        for change in self.seen.changes.iter().filter(|change| matters(change)) {
            let said = Said::Memory(change, vec![&change.node], vec![&change.field.1]);
            self.told.push(Told { rank, line: change.line, said, behind: vec![change.line] });
        }
    }

    /// Returns the trace line ids of the steps so far, in order.
    pub(super) fn lines(&self) -> SortedSet<u64> {
        self.told.iter().map(|told| told.line).collect()
    }

    /// Returns the nodes involved in the steps so far.
    pub(super) fn nodes(&self) -> SortedSet<&'a str> {
        let lines = self.told.iter().flat_map(|told| told.behind.iter().copied().chain([told.line]));
        lines
            .map(|line| self.seen.line(line))
            .flat_map(|line| [line.who.as_str(), line.peer.as_str()])
            .collect()
    }

    /// Collects the steps that explain `subject`, including relevant faults and marks.
    pub(super) fn tell(&mut self, subject: &Subject) {
        let seen = self.seen;
        let mut end = seen.lines.len() as u64;
        match subject.kind {
            Kind::Step => {
                self.remember(Rank::Subject, |change| !change.field.1.is_empty() && !seen.is_again(change));
                let leaders: Vec<u64> =
                    subject.nodes.iter().filter_map(|node| self.leading(node, end)).collect_vec();
                leaders.iter().for_each(|line| self.elected(*line));
                if self.told.is_empty() {
                    self.past(end);
                }
            }
            Kind::Panic => self.panic(end),
            Kind::Answers => end = self.answers(subject),
            Kind::Failures => end = self.failure(subject),
            Kind::Leaders => self.elections(),
            Kind::Measure if subject.operations.is_empty() => end = self.measurement(subject),
            Kind::Measure => end = self.answers(subject),
            Kind::Replicas => self.beliefs(subject),
        }
        self.faults(subject.kind, end);
        self.marks(subject.kind, end);
    }

    /// Sorts and merges the steps, and returns an explanation with at most `most` of them.
    pub(super) fn story(mut self, most: usize) -> Story {
        self.told.order_by_key(|told| (told.line, told.rank));
        let mut steps: Vec<Told<'a>> = Vec::new();
        for told in self.told {
            let is_taken = steps.last_mut().is_some_and(|last| last.takes(&told));
            match steps.last_mut().filter(|_| is_taken) {
                Some(last) => last.behind.extend(told.behind),
                None => steps.push(told),
            }
        }
        while steps.len() > most {
            // Drop the earliest of the least important steps, since steps near the violation explain it best.
            let least = steps.iter().map(|told| told.rank).max();
            let Some(place) = steps.iter().position(|told| Some(told.rank) == least) else { break };
            steps.remove(place);
        }
        let ids: SortedSet<u64> = steps.iter().flat_map(|told| told.behind.iter().copied()).collect();
        let lines = ids.into_iter().map(|id| self.seen.line(id).clone()).collect_vec();
        let step = |told: Told<'a>| {
            let at = self.seen.line(told.line).at;
            let text = match told.said {
                Said::Text(text) => text,
                Said::Memory(change, nodes, items) => {
                    let text = steps::remembers(&nodes, &items, change, &self.seen.why(change, nodes.len()));
                    let last = told.behind.iter().max().map_or(at, |line| self.seen.line(*line).at);
                    if nodes.len() > 1 && last > at { format!("{text} (the last at {last})") } else { text }
                }
            };
            Step { at, line: told.line, text }
        };
        Story { steps: steps.into_iter().map(step).collect_vec(), lines }
    }

    /// Returns the last line, up to `before`, at which `node` became leader.
    pub(super) fn leading(&self, node: &str, before: u64) -> Option<u64> {
        let lines = &self.seen.lines[..before as usize];
        lines
            .iter()
            .rev()
            .find(|line| line.who == node && self.seen.facts.is_leading(line.id))
            .map(|line| line.id)
    }

    /// Adds a step for each message, timer and request in the causal chain of `line`. Used when node state explains
    /// nothing.
    fn past(&mut self, line: u64) {
        const EVENTS_MAX: usize = 8;
        let seen = self.seen;
        let events = seen.causes(line).filter(|line| !steps::reason(line, None).is_empty());
        for event in events.take(EVENTS_MAX) {
            let sent = event.cause.map(|cause| seen.line(cause).at);
            let text = format!("{} acts {}", event.who, steps::reason(event, sent));
            self.add(Rank::Subject, event.id, text, [event.id]);
        }
    }

    /// Adds the events that led to a panic, which ends the trace. Includes the node's last restart, which may have left
    /// bad state.
    fn panic(&mut self, end: u64) {
        let Some(violation) = self.record.violation.as_ref().filter(|_| end > 0) else { return };
        let node = self.record.name_of(violation.node);
        self.past(end);
        let restart = self.seen.lines.iter().rev().find(|line| line.what == "up" && line.who == node);
        if let Some(line) = restart {
            self.add(Rank::Cause, line.id, format!("{node} restarts"), [line.id]);
        }
        self.add(Rank::Subject, end, format!("{node} panics: {}", violation.detail), [end]);
    }

    /// Adds the steps of an election: which nodes voted for the winner, and which forgot their vote in a restart.
    fn elected(&mut self, line: u64) {
        let leading = self.seen.line(line);
        let (node, until) = (leading.who.clone(), leading.id);
        let before = self.seen.lines[..until as usize - 1].iter().rev();
        let mut earlier = before.filter(|own| own.who == node && own.what == "status");
        let since = earlier.next().map_or(0, |own| own.id);
        let is_for = |change: &Change| {
            let own = |value: &str| change.is_headline && value == node && change.node != node;
            own(&change.after) && (since..until).contains(&change.line)
                || own(&change.before) && change.is_boot && change.line > since
        };
        self.remember(Rank::Cause, is_for);
        self.leads(Rank::Subject, line);
        if let Some(beliefs) = self.seen.disagreement(line) {
            self.add(Rank::Cause, line, steps::beliefs(&beliefs), []);
        }
    }

    /// Adds a step for a node becoming leader at `line`.
    pub(super) fn leads(&mut self, rank: Rank, line: u64) {
        let own = self.seen.line(line);
        if let Some(Status { role, epoch }) = self.seen.facts.status(line) {
            self.add(rank, line, format!("{} becomes {role} of term {epoch}", own.who), own.cause);
        }
    }

    /// Adds the last change to each state field of the diverging replica.
    fn beliefs(&mut self, subject: &Subject) {
        let changes = &self.seen.changes;
        let is_last = |change: &Change| {
            let same = |own: &&Change| own.node == change.node && own.field == change.field;
            changes.iter().rev().find(same).is_some_and(|last| last.line == change.line)
        };
        self.remember(Rank::Subject, |change| subject.nodes.contains(&change.node) && is_last(change));
    }

    /// Adds the faults that were active during the collected steps. Skips a repeat of the same fault with no step in
    /// between.
    fn faults(&mut self, kind: Kind, end: u64) {
        let told = self.lines();
        let first = told.first().map_or(Time::ZERO, |line| self.seen.line(*line).at);
        let from = if kind == Kind::Leaders { Time::ZERO } else { first };
        let until = self.seen.lines.get(end as usize - 1).map_or(Time::NEVER, |line| line.at);
        let lines: Vec<&Line> = self.seen.lines.iter().filter(|line| line.what == "fault").collect_vec();
        let struck = self.record.faults.iter().zip(lines);
        let mut before: Option<(&sim_core::record::Injection, u64)> = None;
        for (fault, line) in struck {
            let ended = fault.until.unwrap_or(fault.at);
            if fault.no_effect().is_some() || fault.at > until || ended < from {
                continue;
            }
            let is_again = before.is_some_and(|(own, since)| {
                (&own.fault, &own.targets) == (&fault.fault, &fault.targets)
                    && told.range(since..line.id).next().is_none()
            });
            before = Some((fault, line.id));
            if !is_again {
                let targets: Vec<String> =
                    fault.targets.iter().map(|peer| self.record.name_of(*peer)).collect_vec();
                self.add(Rank::Cause, line.id, steps::fault(fault, &targets), [line.id]);
            }
        }
    }

    /// Adds rare marks recorded by the nodes involved in the explanation.
    fn marks(&mut self, kind: Kind, end: u64) {
        /// A mark is rare if it occurs at most once per this many events.
        const SELDOM: u64 = 20;
        const MARKS_MAX: usize = 4;
        let (nodes, told) = (self.nodes(), self.lines());
        let (Some(first), Some(last)) = (told.first(), told.last()) else { return };
        let end = if matches!(kind, Kind::Leaders | Kind::Replicas) { *last } else { end };
        let is_rare = |mark: &str| {
            self.record.marks.get(mark).is_some_and(|count| count * SELDOM <= self.record.events)
        };
        // Skip election marks, since leader changes have their own steps.
        let is_known = |mark: &str| self.seen.facts.terminology.is_election_mark(mark);
        let mut seen: SortedSet<(&str, &str)> = SortedSet::new();
        let lines = &self.seen.lines[*first as usize - 1..end as usize];
        let marks: Vec<&Line> = lines
            .iter()
            .filter(|line| line.what == "mark" && is_rare(&line.text) && !is_known(&line.text))
            .filter(|line| nodes.contains(line.who.as_str()) && seen.insert((&line.who, &line.text)))
            .collect_vec();
        let mut marks = marks;
        marks.order_by_key(|line| self.record.marks.get(&line.text));
        for line in marks.iter().take(MARKS_MAX) {
            self.add(Rank::Context, line.id, format!("{}: {}", line.who, line.text), line.cause);
        }
    }
}

impl<'a> Told<'a> {
    /// Merges `next` into this step if it has the same text, or is the same change on another node or entry. Returns
    /// whether it merged.
    fn takes(&mut self, next: &Told<'a>) -> bool {
        match (&mut self.said, &next.said) {
            (Said::Text(own), Said::Text(other)) => own == other,
            (Said::Memory(own, nodes, items), Said::Memory(other, ..)) => {
                let other: &'a Change = other;
                let is_like = own.field.0 == other.field.0
                    && own.after == other.after
                    && own.is_boot == other.is_boot
                    && own.before.is_empty() == other.before.is_empty();
                if is_like
                    && items.len() == 1
                    && own.field.1 == other.field.1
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
