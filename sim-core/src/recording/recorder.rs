//! The observer that records a run for replay.
//!
//! It tracks causes in the same way as the trace. It numbers faults, operations and messages from the start of the run,
//! so a partial recording uses the same numbers as a full one.

use std::ops::ControlFlow;

use super::annotations::{Entries, Entry};
use super::tracks::Tracks;
use super::{Annotations, Glance, Part, Recording, code};
use crate::fingerprint::Fingerprint;
use crate::history::Outcome;
use crate::machine::Machine;
use crate::node::{Effect, Reply, RequestId, Work};
use crate::observer::{self, Happening, Involved, Link, Observer, Step};
use crate::peer::Peer;
use crate::record::{Injection, Violation};
use crate::sorted::SortedMap;
use crate::terminology::Terminology;
use crate::time::Time;
use crate::trace::links::Links;
use crate::trace::{Head, life_word};
use crate::words::in_few_words;

/// Maximum length of a message's description, in characters.
const TEXT_MAX: usize = 240;

/// An observer that records a range of a run. The `look` callback writes a node's state into a [`Glance`].
pub struct Recorder<L> {
    part: Part,
    look: L,
    glance: Glance,
    links: Links,
    made: Recording,
    nodes: Vec<Tracks>,
    entries: Entries,
    now: Time,
    /// Time and trace line number of the last recorded event.
    last: (Time, u64),
    /// The trace line just before the first recorded one. `events` maps each later line to its event number, from 1.
    base: Option<u64>,
    events: Vec<u32>,
    /// Number of the event whose effects are being recorded.
    step: u32,
    /// Number of operations invoked. `running` has each process's current operation, and `sent` its last two as
    /// (serial, operation).
    operations: u64,
    running: SortedMap<u32, u64>,
    sent: SortedMap<u32, [(u32, u64); 2]>,
    /// Number of faults injected. `struck` has the numbers of the active ones, by plan entry and start time.
    faults: u64,
    struck: SortedMap<(usize, Time), u64>,
    /// Number of messages sent, by sender, receiver and kind.
    carried: SortedMap<(i64, i64, u32), u32>,
}

/// One event, before it is split into columns.
#[derive(Default)]
struct Row<'a> {
    what: &'static str,
    who: Option<Peer>,
    peer: Option<Peer>,
    word: &'a str,
    text: String,
    number: u64,
}

impl<L> Recorder<L> {
    /// Creates a recorder for the range `part`. `glance` is an empty snapshot that selects the objects to report.
    pub fn new(part: Part, glance: Glance, look: L) -> Recorder<L> {
        let mut made = Recording { from: part.from, until: part.until, ..Recording::default() };
        made.texts.insert(String::new());
        Recorder {
            part,
            look,
            glance,
            links: Links::default(),
            made,
            nodes: Vec::new(),
            entries: Entries::new(),
            now: Time::ZERO,
            last: (Time::ZERO, 0),
            base: None,
            events: Vec::new(),
            step: 0,
            operations: 0,
            running: SortedMap::new(),
            sent: SortedMap::new(),
            faults: 0,
            struck: SortedMap::new(),
            carried: SortedMap::new(),
        }
    }

    /// Records a message's arrival time. Only the first arrival counts.
    fn reached(&mut self, at: Time) {
        let event = self.event_of(self.links.origin());
        let Some(event) = (event as usize).checked_sub(1) else { return };
        let what = self.made.texts.get_index(self.made.events.what[event] as usize);
        let is_sent = what.is_some_and(|what| matches!(what.as_str(), "send" | "reply" | "attempt"));
        if let Some(arrived) = self.made.events.arrived.get_mut(event).filter(|at| is_sent && **at == 0) {
            *arrived = at.0 + 1;
        }
    }

    /// Returns the recording of a run that ended at `ended`.
    #[must_use]
    pub fn finish(self, ended: Time) -> Recording {
        let mut made = self.made;
        made.until = made.until.min(ended);
        let (mut at, events) = (0, &mut made.events);
        for (gap, arrived) in events.at.iter().zip(&mut events.arrived) {
            at += gap;
            *arrived = arrived.saturating_sub(at);
        }
        made.nodes = self.nodes.into_iter().map(Tracks::finish).collect();
        made
    }

    /// The same as [`Recorder::finish`], with the meaning of the recorded texts.
    #[must_use]
    pub fn finish_annotated(
        mut self,
        ended: Time,
        terminology: &Terminology,
        involved: &Involved,
    ) -> (Recording, Annotations) {
        let entries = std::mem::take(&mut self.entries);
        let recording = self.finish(ended);
        let annotations = Annotations::new(&recording, entries, terminology, involved);
        (recording, annotations)
    }

    fn text(&mut self, text: &str) -> u32 {
        match self.made.texts.get_index_of(text) {
            Some(place) => place as u32,
            None => self.made.texts.insert_full(text.to_string()).0 as u32,
        }
    }

    /// Returns the event number (from 1) of a trace line, or 0 if the line precedes the recording.
    fn event_of(&self, line: Option<u64>) -> u32 {
        let place = line.zip(self.base).and_then(|(line, base)| line.checked_sub(base + 1));
        place.and_then(|place| self.events.get(place as usize)).copied().unwrap_or(0)
    }

    /// Appends an event to the columns.
    fn push(&mut self, head: Head, row: Row<'_>) {
        // The initial boots are consecutive, but do not cause each other.
        let is_first = row.what == "boot" && self.now == Time::ZERO;
        let cause = if is_first { 0 } else { self.event_of(head.cause) };
        let (what, word, text) = (self.text(row.what), self.text(row.word), self.text(&row.text));
        let number = self.made.events.len() as u32 + 1;
        let events = &mut self.made.events;
        events.line.push(head.id - self.last.1);
        events.at.push(self.now.since(self.last.0).0);
        events.what.push(what);
        events.who.push(code(row.who));
        events.peer.push(code(row.peer));
        events.cause.push(if cause == 0 { 0 } else { number - cause });
        events.word.push(word);
        events.text.push(text);
        events.number.push(row.number);
        events.arrived.push(0);
        self.last = (self.now, head.id);
        self.base.get_or_insert(head.id - 1);
        self.events.push(number);
    }

    /// Maps a trace line that is not recorded as an event to the event of its step.
    fn skip(&mut self) {
        if self.base.is_some() {
            self.events.push(self.step);
        }
    }

    fn invoked(&mut self, process: u32) -> u64 {
        self.operations += 1;
        self.running.insert(process, self.operations);
        self.operations
    }

    fn attempted(&mut self, id: RequestId) -> u64 {
        let running = self.running.get(&id.process).copied().unwrap_or(0);
        let latest = self.sent.entry(id.process).or_default();
        if latest[0].0 != id.serial {
            *latest = [(id.serial, running), latest[0]];
        }
        running
    }

    /// Returns the number of the operation that an attempt belongs to.
    fn asked(&self, id: RequestId) -> u64 {
        let latest = self.sent.get(&id.process).copied().unwrap_or_default();
        latest.iter().find(|(serial, _)| *serial == id.serial).map_or(0, |(_, operation)| *operation)
    }

    fn struck(&mut self, fault: &Injection) -> u64 {
        self.faults += 1;
        self.struck.insert((fault.line, fault.at), self.faults);
        self.faults
    }

    /// Converts an event to a row. Updates the counters even if the event is outside the recorded range.
    fn row<'h, N: Machine>(&mut self, happening: &'h Happening<'_, N>, is_wanted: bool) -> Row<'h> {
        let words = |value: &dyn std::fmt::Debug| {
            if is_wanted { in_few_words(value, TEXT_MAX) } else { String::new() }
        };
        match happening {
            Happening::Work { node, work } => {
                let who = Some(*node);
                match work {
                    Work::Boot => Row { what: "boot", who, ..Row::default() },
                    Work::Message { from, message } => {
                        let (peer, word) = (Some(*from), N::kind(message));
                        Row { what: "message", who, peer, word, ..Row::default() }
                    }
                    Work::Timer(timer) => Row { what: "timer", who, text: words(timer), ..Row::default() },
                    Work::Request(request) => {
                        let (peer, number) = (Some(request.id.client), self.asked(request.id));
                        Row { what: "request", who, peer, number, ..Row::default() }
                    }
                    Work::Synced(_, result) => {
                        Row { what: "synced", who, text: words(result), ..Row::default() }
                    }
                    Work::Faster => Row { what: "faster", who, ..Row::default() },
                    Work::Slower { .. } => Row { what: "slower", who, ..Row::default() },
                }
            }
            Happening::Dropped { from, to, kind, why } => {
                let text = why.map_or_else(|| "receiver down".to_string(), |why| words(&why));
                Row { what: "drop", who: Some(*to), peer: Some(*from), word: kind, text, number: 0 }
            }
            Happening::Invoked(entry) => {
                Row { what: "invoke", number: self.invoked(entry.process), ..Row::default() }
            }
            Happening::Attempt { id, to } => {
                let (who, peer, number) = (Some(id.client), Some(*to), self.attempted(*id));
                Row { what: "attempt", who, peer, number, ..Row::default() }
            }
            Happening::Completed(entry) => {
                let word = match entry.outcome {
                    Outcome::Ok(_) => "ok",
                    Outcome::Failed(_) => "failed",
                    Outcome::Unknown(_) => "unknown",
                };
                let number = self.running.get(&entry.process).copied().unwrap_or(0);
                Row { what: "complete", peer: entry.answered_by, word, number, ..Row::default() }
            }
            Happening::Injected(fault) => Row { what: "fault", number: self.struck(fault), ..Row::default() },
            Happening::Ended(fault) => {
                let number = self.struck.remove(&(fault.line, fault.at)).unwrap_or(0);
                Row { what: "heal", number, ..Row::default() }
            }
            Happening::Life { node, life } => {
                Row { what: life_word(*life), who: Some(*node), ..Row::default() }
            }
        }
    }

    /// Converts an effect to a row. Returns `None` for effects that are not recorded separately, such as setting a
    /// timer.
    fn effect<N: Machine>(
        &mut self,
        node: Peer,
        effect: &Effect<N::Message, N::Timer>,
        is_wanted: bool,
    ) -> Option<Row<'static>> {
        let who = Some(node);
        let words = |value: &dyn std::fmt::Debug| {
            if is_wanted { in_few_words(value, TEXT_MAX) } else { String::new() }
        };
        Some(match effect {
            Effect::Send { to, message } => {
                let word = N::kind(message);
                let kind = self.text(word);
                let count = self.carried.entry((code(who), code(Some(*to)), kind)).or_insert(0);
                *count += 1;
                let number = u64::from(*count);
                Row { what: "send", who, peer: Some(*to), word, text: words(message), number }
            }
            Effect::Reply { id, reply } => {
                let (word, text) = match reply {
                    Reply::Done(answer) | Reply::Told(answer, _) => ("done", words(answer)),
                    Reply::Redirect(_) => ("redirect", words(reply)),
                    Reply::Rejected => ("rejected", String::new()),
                    Reply::Failed(why) => ("failed", words(why)),
                    Reply::Reset => ("reset", String::new()),
                };
                Row { what: "reply", who, peer: Some(id.client), word, text, number: self.asked(*id) }
            }
            Effect::Mark(word) => Row { what: "mark", who, word, ..Row::default() },
            Effect::Status(status) => {
                Row { what: "status", who, word: status.role, number: status.epoch, ..Row::default() }
            }
            Effect::Halt(word) => Row { what: "halt", who, word, ..Row::default() },
            Effect::Arm { .. }
            | Effect::Disarm { .. }
            | Effect::Sync(_)
            | Effect::Measure(..)
            | Effect::Span(_) => return None,
        })
    }

    /// Takes a snapshot of a node after an event, and records the fields that changed.
    fn see<N: Machine>(&mut self, node: Peer, state: &N, event: u32)
    where
        L: FnMut(&N, &mut Glance),
    {
        self.glance.now = self.now;
        (self.look)(state, &mut self.glance);
        let shown = std::mem::take(&mut self.glance.fields);
        if self.nodes.len() <= node.index() {
            self.nodes.resize_with(node.index() + 1, Tracks::default);
        }
        for field in &shown {
            let value = self.text(&field.value);
            if field.is_committed || field.term.is_some() {
                self.entries
                    .entry(value)
                    .or_insert_with(|| Entry { content: field.content().into(), term: field.term });
            }
            if field.is_headline && !self.made.headlines.contains(field.name) {
                self.made.headlines.insert(field.name.to_string());
            }
            let (place, _) = self.made.fields.insert_full((field.name.to_string(), field.item.clone()));
            self.nodes[node.index()].see(place as u32, event, value);
        }
        self.nodes[node.index()].end_look(event);
        self.glance.fields = shown;
        self.glance.fields.clear();
    }
}

impl<N: Machine, L: FnMut(&N, &mut Glance)> Observer<N> for Recorder<L> {
    fn has_stopped(&self) -> bool {
        self.made.is_cut
    }

    fn before(&mut self, at: Time, _: Fingerprint, happening: &Happening<'_, N>) -> ControlFlow<Violation> {
        if self.made.events.len() >= self.part.events && at > self.last.0 {
            (self.made.until, self.made.is_cut) = (self.last.0, true);
            return observer::stop(at);
        }
        self.now = at;
        let head = self.links.happening(happening);
        let is_wanted = at >= self.part.from;
        let row = self.row(happening, is_wanted);
        if is_wanted {
            if self.made.events.is_empty() {
                let carried =
                    self.carried.iter().map(|((from, to, kind), count)| (*from, *to, *kind, *count));
                self.made.sent_before = carried.collect();
            }
            self.push(head, row);
            self.step = self.made.events.len() as u32;
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        let is_wanted = step.at >= self.part.from;
        let event = self.step.saturating_sub(1);
        for effect in step.effects {
            let head = self.links.effect(step.node, effect);
            match self.effect::<N>(step.node, effect, is_wanted) {
                Some(row) if is_wanted => self.push(head, row),
                _ => self.skip(),
            }
        }
        if is_wanted && self.nodes.is_empty() {
            step.states.live().for_each(|(node, state)| self.see(node, state, 0));
        }
        if let Some(state) = step.states.get(step.node).filter(|_| is_wanted) {
            self.see(step.node, state, event);
        }
        ControlFlow::Continue(())
    }

    fn link(&mut self, link: Link) {
        self.links.follow(link);
        if let Link::Reached(at) = link {
            self.reached(at);
        }
    }
}
