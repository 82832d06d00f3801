//! Collects the sentences of a story, and has the phrases that they share.

use std::collections::BTreeSet;

use sim_core::__private::{DropReason, duration, whole};
use sim_core::{Peer, SimDuration, Time};

use super::log::{Log, Tally, What};
use super::subject::{Subject, Symptom};
use crate::debug::explanation::{Narrative, STEPS_MAX, Step, steps};
use crate::format::schema::Scenario;

/// Maximum number of causes. Further ones become events.
const CAUSES_MAX: usize = 4;

/// The part of a story to which a sentence belongs. A story that is too long loses its last details first.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Cause,
    Event,
    Detail,
}

struct Sentence {
    part: Part,
    position: usize,
    text: String,
    /// The events that a diagram shows for the sentence.
    evidence: Vec<usize>,
}

/// A story in the making. Each module of this folder adds the methods that answer its questions.
pub(super) struct Story<'a> {
    pub(super) log: &'a Log<'a>,
    pub(super) scenario: &'a Scenario,
    pub(super) subject: &'a Subject,
    sentences: Vec<Sentence>,
}

impl<'a> Story<'a> {
    pub(super) fn new(log: &'a Log<'a>, scenario: &'a Scenario, subject: &'a Subject) -> Story<'a> {
        Story { log, scenario, subject, sentences: Vec::new() }
    }

    /// Adds a sentence about the event at `position`. Within a part, earlier calls are more important.
    pub(super) fn add(&mut self, part: Part, position: usize, text: String, evidence: &[usize]) {
        if self.sentences.iter().all(|other| other.text != text) {
            let part = if part == Part::Cause && self.causes() == CAUSES_MAX { Part::Event } else { part };
            self.sentences.push(Sentence { part, position, text, evidence: evidence.to_vec() });
        }
    }

    /// Adds a sentence that is more important than the others of its part.
    pub(super) fn add_first(&mut self, part: Part, position: usize, text: String) {
        self.sentences.insert(0, Sentence { part, position, text, evidence: vec![position] });
    }

    pub(super) fn is_about_a_value(&self) -> bool {
        matches!(self.subject.symptom, Symptom::Value(_) | Symptom::SlowWork(_))
    }

    /// Returns the number of causes so far.
    pub(super) fn causes(&self) -> usize {
        self.sentences.iter().filter(|sentence| sentence.part == Part::Cause).count()
    }

    pub(super) fn finish(self) -> Narrative {
        let of = |part: Part| self.sentences.iter().filter(move |sentence| sentence.part == part);
        let kept: Vec<&Sentence> =
            [Part::Cause, Part::Event, Part::Detail].into_iter().flat_map(of).take(STEPS_MAX).collect();
        let step = |sentence: &Sentence| Step {
            at: self.log[sentence.position].at,
            line: self.log.first_line + sentence.position as u64,
            text: sentence.text.clone(),
        };
        let mut events: Vec<Step> = Vec::new();
        for event in
            kept.iter().filter(|sentence| sentence.part != Part::Cause).map(|sentence| step(sentence))
        {
            events.insert(events.partition_point(|other| other.line <= event.line), event);
        }
        let evidence: BTreeSet<usize> =
            kept.iter().flat_map(|sentence| &sentence.evidence).copied().collect();
        let lines = evidence.into_iter().map(|position| self.log.trace_line(position)).collect();
        Narrative { causes: of(Part::Cause).map(step).collect(), events, lines }
    }

    pub(super) fn name(&self, peer: Peer) -> String {
        self.log.record.name_of(peer)
    }

    pub(super) fn who(&self, position: usize) -> String {
        self.name(self.log[position].who)
    }

    pub(super) fn peer(&self, position: usize) -> String {
        self.name(self.log[position].peer)
    }

    pub(super) fn names(&self, peers: &BTreeSet<Peer>) -> String {
        steps::names(&peers.iter().map(|peer| self.name(*peer)).collect::<Vec<_>>())
    }

    /// Returns nodes and a regular verb: `n0 sends`, `n0 and n1 send`.
    pub(super) fn they(&self, peers: &BTreeSet<Peer>, verb: &str) -> String {
        format!("{} {verb}{}", self.names(peers), if peers.len() == 1 { "s" } else { "" })
    }

    pub(super) fn at(&self, position: usize) -> String {
        steps::at(self.log[position].at)
    }

    /// Returns `at 1.000 s`, or `12 times from 1.000 s to 2.000 s`.
    pub(super) fn during(&self, tally: &Tally) -> String {
        if self.log[tally.first].at == self.log[tally.last].at {
            return format!("at {}", self.at(tally.first));
        }
        format!("{} from {} to {}", times(tally.count), self.at(tally.first), self.at(tally.last))
    }

    /// Returns the time between two events.
    pub(super) fn gap(&self, from: usize, until: usize) -> String {
        span(self.log[until].at.since(self.log[from].at))
    }

    /// Returns the words that limit a "never" to the traced part of a long run.
    pub(super) fn so_far(&self) -> String {
        let last = self.log.events.last().map_or(Time::ZERO, |event| event.at);
        if self.log.is_cut { format!(" (traced until {})", steps::at(last)) } else { String::new() }
    }

    pub(super) fn quote(&self, position: usize) -> String {
        steps::quoted(self.log.text(position))
    }

    /// Quotes the call of an operation.
    pub(super) fn call(&self, operation: usize) -> String {
        let record = self.log.record;
        steps::quoted(&record.methods.describe(&record.history.entries[operation].operation))
    }

    /// Quotes the distinct names of marks or messages.
    pub(super) fn quote_names(&self, positions: &[usize]) -> String {
        let tallies = self.log.by_name(positions);
        steps::names(
            &tallies.iter().map(|tally| steps::quoted(self.log[tally.first].name)).collect::<Vec<_>>(),
        )
    }

    /// Describes the input of a handler, with a leading space.
    pub(super) fn trigger(&self, handler: Option<usize>) -> String {
        let Some(handler) = handler else { return String::new() };
        match self.log[handler].what {
            What::Message => format!(" on {} from {}", self.quote(handler), self.peer(handler)),
            What::Request => format!(" on a request of {}", self.peer(handler)),
            What::Timer if self.log.text(handler).is_empty() => " on a timer".into(),
            What::Timer => format!(" on its timer {}", self.quote(handler)),
            What::Boot if self.log[handler].at > Time::ZERO => " as it restarts".into(),
            _ => String::new(),
        }
    }

    /// Returns `, and it is lost: …` for a message that is lost.
    pub(super) fn loss(&self, sent: usize) -> String {
        match self.log.result(sent).map(|result| self.log[result].what) {
            Some(What::Drop(reason)) => format!(", and it is lost: {}", drop_reason(reason)),
            _ => String::new(),
        }
    }

    /// Describes how an operation ends.
    pub(super) fn outcome(
        &self,
        operation: usize,
        value: Option<&sim_core::Value>,
    ) -> Option<(usize, String)> {
        let (log, entry) = (self.log, &self.log.record.history.entries[operation]);
        let (begin, end) = log.operation(operation)?;
        let attempt =
            log.find(begin..end, &|event| event.what == What::Attempt && event.number == operation as i64);
        let client =
            attempt.map_or_else(|| format!("process {}", entry.process), |attempt| self.who(attempt));
        let by = entry.answered_by.map_or_else(String::new, |node| self.name(node));
        Some((end, steps::operation(log.record, entry, &client, &by, value)))
    }

    /// Returns nodes with `is` or `are`.
    pub(super) fn they_are(&self, peers: &BTreeSet<Peer>) -> String {
        format!("{} {}", self.names(peers), if peers.len() == 1 { "is" } else { "are" })
    }

    /// Returns whether a node is a party to the event of some sentence.
    pub(super) fn mentions(&self, node: Peer) -> bool {
        self.sentences
            .iter()
            .map(|sentence| &self.log[sentence.position])
            .any(|event| event.who == node || event.peer == node)
    }
}

pub(super) fn span(length: SimDuration) -> String {
    duration(length.0 as f64)
}

/// Returns `once`, `twice` or `1,200 times`.
pub(super) fn times(count: u64) -> String {
    match count {
        1 => "once".into(),
        2 => "twice".into(),
        _ => format!("{} times", whole(count)),
    }
}

pub(super) fn drop_reason(reason: Option<DropReason>) -> &'static str {
    match reason {
        None => "receiver down",
        Some(DropReason::Blocked) => "the network is split",
        Some(DropReason::Lost) => "packet loss",
        Some(DropReason::Overflow) => "too large for the link or its queue",
        Some(DropReason::Corrupted) => "corrupted",
        Some(DropReason::ByChange) => "an intervention drops it",
    }
}
