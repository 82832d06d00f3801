//! The observer that records a run for replay.
//!
//! It tracks causes in the same way as the trace. It numbers faults, operations and messages from the start of the run,
//! so a partial recording uses the same numbers as a full one.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::annotations::{Entries, Entry};
use super::facts::FactRecorder;
use super::series::Tracks;
use super::{Annotations, Recording, RecordingRange, StateSnapshot, encode_peer};
use crate::engine::nodes::any_node::AnyNode;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::observer::{self, CausalLink, DynObserver, Observer, SimEvent, Step};
use crate::env::clock::Clock;
use crate::env::fingerprint::Fingerprint;
use crate::nodes::{Effect, Reply, RequestId};
use crate::observers::trace::causality::CauseTracker;
use crate::observers::trace::{EXIT, LineIds, process_event_name};
use crate::records::debug_format::humanize_truncated;
use crate::records::history::Outcome;
use crate::records::involved::Involved;
use crate::records::terminology::Terminology;
use crate::records::{Injection, Violation};
use crate::types::peer::Peer;
use crate::types::time::Time;

/// Maximum length of a message's description, in characters.
const TEXT_MAX: usize = 240;

/// An observer that records a range of a run. The `fill_snapshot` callback writes a node's state into a
/// [`StateSnapshot`].
pub struct Recorder<L> {
    range: RecordingRange,
    fill_snapshot: L,
    snapshot: StateSnapshot,
    links: CauseTracker,
    recording: Recording,
    nodes: Vec<Tracks>,
    entries: Entries,
    facts: FactRecorder,
    now: Time,
    /// Time and trace line number of the last recorded event.
    last: (Time, u64),
    /// The trace line just before the first recorded one. Line `base + 1 + i` belongs to the event whose number is
    /// `events[i]`.
    base: Option<u64>,
    events: Vec<u32>,
    /// Number of the event whose effects are being recorded.
    step: u32,
    /// Number of operations invoked so far, which is also the number given to the latest one.
    operations: u64,
    running: BTreeMap<u32, u64>,
    sent: BTreeMap<u32, [(u32, u64); 2]>,
    /// Number of faults injected so far, which is also the number given to the latest one.
    faults: u64,
    struck: BTreeMap<(usize, Time), u64>,
    /// Number of messages sent, by sender, receiver and kind.
    sent_counts: BTreeMap<(i64, i64, u32), u32>,
    /// The nodes that are down when the range begins, each with the time from which its state is kept, and that state.
    crashed: BTreeMap<Peer, (Time, Option<StateSnapshot>)>,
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
    /// Creates a recorder for the range `range`. `snapshot` is an empty snapshot that selects the objects to report.
    pub fn new(range: RecordingRange, snapshot: StateSnapshot, fill_snapshot: L) -> Recorder<L> {
        let mut recording = Recording { from: range.from, until: range.until, ..Recording::default() };
        recording.texts.insert(String::new());
        Recorder {
            range,
            fill_snapshot,
            snapshot: snapshot.with_facts(),
            links: CauseTracker::default(),
            recording,
            nodes: Vec::new(),
            entries: Entries::new(),
            facts: FactRecorder::default(),
            now: Time::ZERO,
            last: (Time::ZERO, 0),
            base: None,
            events: Vec::new(),
            step: 0,
            operations: 0,
            running: BTreeMap::new(),
            sent: BTreeMap::new(),
            faults: 0,
            struck: BTreeMap::new(),
            sent_counts: BTreeMap::new(),
            crashed: BTreeMap::new(),
        }
    }

    /// Begins the recording with the last state of `node`, which crashes between `since` and the start of the range.
    /// Some node must take a step between `since` and the crash.
    #[doc(hidden)]
    pub fn keep_last_state(&mut self, node: Peer, since: Time) {
        self.crashed.insert(node, (since, None));
    }

    /// Records a message's arrival time. Only the first arrival counts.
    fn record_arrival(&mut self, at: Time) {
        let event = self.event_of(self.links.origin());
        let Some(event) = (event as usize).checked_sub(1) else { return };
        let what = self.recording.texts.get_index(self.recording.events.what[event] as usize);
        let is_sent = what.is_some_and(|what| matches!(what.as_str(), "send" | "reply" | "attempt"));
        if let Some(arrived) = self.recording.events.arrived.get_mut(event).filter(|at| is_sent && **at == 0)
        {
            *arrived = at.0 + 1;
        }
    }

    /// Returns the recording of a run that ended at `ended`.
    #[must_use]
    pub fn finish(self, ended: Time) -> Recording {
        let mut recording = self.recording;
        recording.until = recording.until.min(ended);
        let (mut at, events) = (0, &mut recording.events);
        for (gap, arrived) in events.at.iter().zip(&mut events.arrived) {
            at += gap;
            *arrived = arrived.saturating_sub(at);
        }
        recording.nodes = self.nodes.into_iter().map(Tracks::finish).collect();
        recording
    }

    /// Finishes the recording like `Recorder::finish`, and also returns the annotations that interpret its texts.
    #[must_use]
    pub fn finish_annotated(
        mut self,
        ended: Time,
        terminology: &Terminology,
        involved: &Involved,
    ) -> (Recording, Annotations) {
        let entries = std::mem::take(&mut self.entries);
        let facts = std::mem::take(&mut self.facts).finish();
        let recording = self.finish(ended);
        let mut annotations = Annotations::new(&recording, entries, terminology, involved);
        annotations.facts = facts;
        (recording, annotations)
    }

    fn text(&mut self, text: &str) -> u32 {
        match self.recording.texts.get_index_of(text) {
            Some(index) => index as u32,
            None => self.recording.texts.insert_full(text.to_string()).0 as u32,
        }
    }

    /// Returns the event number (from 1) of a trace line, or 0 if the line precedes the recording.
    fn event_of(&self, line: Option<u64>) -> u32 {
        let index = line.zip(self.base).and_then(|(line, base)| line.checked_sub(base + 1));
        index.and_then(|index| self.events.get(index as usize)).copied().unwrap_or(0)
    }

    /// Appends an event to the columns.
    fn push(&mut self, head: LineIds, row: Row<'_>) {
        // The initial boots are consecutive, but do not cause each other.
        let is_first = row.what == "boot" && self.now == Time::ZERO;
        let cause = if is_first { 0 } else { self.event_of(head.cause) };
        let (what, word, text) = (self.text(row.what), self.text(row.word), self.text(&row.text));
        let number = self.recording.events.len() as u32 + 1;
        let events = &mut self.recording.events;
        events.line.push(head.id - self.last.1);
        events.at.push(self.now.since(self.last.0).0);
        events.what.push(what);
        events.who.push(encode_peer(row.who));
        events.peer.push(encode_peer(row.peer));
        events.cause.push(if cause == 0 { 0 } else { number - cause });
        events.word.push(word);
        events.text.push(text);
        events.number.push(row.number);
        events.arrived.push(0);
        self.last = (self.now, head.id);
        self.base.get_or_insert(head.id - 1);
        self.events.push(number);
    }

    /// Handles a trace line that gets no event of its own, by mapping the line to the event whose effects are being
    /// recorded.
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
    fn operation_of(&self, id: RequestId) -> u64 {
        let latest = self.sent.get(&id.process).copied().unwrap_or_default();
        latest.iter().find(|(serial, _)| *serial == id.serial).map_or(0, |(_, operation)| *operation)
    }

    fn struck(&mut self, fault: &Injection) -> u64 {
        self.faults += 1;
        self.struck.insert((fault.line, fault.at), self.faults);
        self.faults
    }

    /// Converts an event to a row. Updates the counters even if the event is outside the recorded range.
    fn row<'h, N: EngineNode>(&mut self, happening: &'h SimEvent<'_, N>, in_range: bool) -> Row<'h> {
        let describe = |value: &dyn std::fmt::Debug| {
            if in_range { humanize_truncated(value, TEXT_MAX) } else { String::new() }
        };
        match happening {
            SimEvent::Work { node, work } => {
                let who = Some(*node);
                match work {
                    NodeInput::Boot => Row { what: "boot", who, ..Row::default() },
                    NodeInput::Message { from, message } => {
                        let (peer, word) = (Some(*from), N::kind(message));
                        Row { what: "message", who, peer, word, ..Row::default() }
                    }
                    NodeInput::Timer(timer) => {
                        Row { what: "timer", who, text: describe(timer), ..Row::default() }
                    }
                    NodeInput::Request(request) => {
                        let (peer, number) = (Some(request.id.client), self.operation_of(request.id));
                        Row { what: "request", who, peer, number, ..Row::default() }
                    }
                    NodeInput::Synced(_, result) => {
                        Row { what: "synced", who, text: describe(result), ..Row::default() }
                    }
                    NodeInput::Faster => Row { what: "faster", who, ..Row::default() },
                    NodeInput::Slower { .. } => Row { what: "slower", who, ..Row::default() },
                    NodeInput::Stop => Row { what: "stop", who, ..Row::default() },
                    NodeInput::Disconnect(peer) => {
                        Row { what: "disconnect", who, peer: Some(*peer), ..Row::default() }
                    }
                }
            }
            SimEvent::Dropped { from, to, kind, why: reason } => {
                let text = reason.map_or_else(|| "receiver down".to_string(), |reason| describe(&reason));
                Row { what: "drop", who: Some(*to), peer: Some(*from), word: kind, text, number: 0 }
            }
            SimEvent::Invoked(entry) => {
                Row { what: "invoke", number: self.invoked(entry.process), ..Row::default() }
            }
            SimEvent::Attempt { id, to } => {
                let (who, peer, number) = (Some(id.client), Some(*to), self.attempted(*id));
                Row { what: "attempt", who, peer, number, ..Row::default() }
            }
            SimEvent::Completed(entry) => {
                let word = match entry.outcome {
                    Outcome::Ok(_) => "ok",
                    Outcome::Failed(_) => "failed",
                    Outcome::Unknown(_) => "unknown",
                };
                let number = self.running.get(&entry.process).copied().unwrap_or(0);
                Row { what: "complete", peer: entry.answered_by, word, number, ..Row::default() }
            }
            SimEvent::Injected(fault) => Row { what: "fault", number: self.struck(fault), ..Row::default() },
            SimEvent::Ended(fault) => {
                let number = self.struck.remove(&(fault.line, fault.at)).unwrap_or(0);
                Row { what: "heal", number, ..Row::default() }
            }
            SimEvent::Life { node, life } => {
                Row { what: process_event_name(*life), who: Some(*node), ..Row::default() }
            }
        }
    }

    /// Converts an effect to a row. Returns `None` for effects that are not recorded separately, such as setting a
    /// timer.
    fn effect<N: EngineNode>(
        &mut self,
        node: Peer,
        effect: &Effect<N::Message, N::Timer>,
        in_range: bool,
    ) -> Option<Row<'static>> {
        let who = Some(node);
        let describe = |value: &dyn std::fmt::Debug| {
            if in_range { humanize_truncated(value, TEXT_MAX) } else { String::new() }
        };
        Some(match effect {
            Effect::Send { to, message } => {
                let word = N::kind(message);
                let kind = self.text(word);
                let count =
                    self.sent_counts.entry((encode_peer(who), encode_peer(Some(*to)), kind)).or_insert(0);
                *count += 1;
                let number = u64::from(*count);
                Row { what: "send", who, peer: Some(*to), word, text: describe(message), number }
            }
            Effect::Reply { .. } | Effect::ReplyReset(_) => {
                let (id, reply) = effect.reply()?;
                let (word, text) = match reply {
                    Reply::Done(answer) | Reply::Told(answer, _) => ("done", describe(answer)),
                    Reply::Redirect(_) => ("redirect", describe(reply)),
                    Reply::Rejected => ("rejected", String::new()),
                    Reply::Failed(reason) => ("failed", describe(reason)),
                    Reply::Reset => ("reset", String::new()),
                };
                Row { what: "reply", who, peer: Some(id.client), word, text, number: self.operation_of(id) }
            }
            Effect::Mark(word) => Row { what: "mark", who, word, ..Row::default() },
            Effect::Status(status) => {
                Row { what: "status", who, word: status.role, number: status.epoch, ..Row::default() }
            }
            Effect::Halt(word) => Row { what: "halt", who, word, ..Row::default() },
            Effect::Exit => Row { what: "halt", who, word: EXIT, ..Row::default() },
            Effect::Log(line) => {
                Row { what: "log", who, text: describe(&format_args!("{line}")), ..Row::default() }
            }
            Effect::Machine(event) if event.peer().is_some() => return None,
            Effect::Machine(event) => {
                Row { what: "log", who, text: describe(&format_args!("{event}")), ..Row::default() }
            }
            Effect::Arm { .. }
            | Effect::Disarm { .. }
            | Effect::Sync(_)
            | Effect::Measure(..)
            | Effect::Audit(_)
            | Effect::Span(_) => return None,
        })
    }

    /// Takes a snapshot of a node after an event, and records the fields that changed.
    fn snapshot_node<N: EngineNode>(&mut self, node: Peer, state: &N, clock: Clock, event: u32)
    where
        L: FnMut(&N, &mut StateSnapshot),
    {
        (self.snapshot.now, self.snapshot.clock) = (self.now, clock);
        (self.fill_snapshot)(state, &mut self.snapshot);
        self.record_snapshot(node, event);
    }

    /// Updates the kept states after a step that precedes the range.
    fn keep_states<N: EngineNode>(&mut self, step: &Step<'_, N>)
    where
        L: FnMut(&N, &mut StateSnapshot),
    {
        for (node, (since, kept)) in &mut self.crashed {
            let is_due = step.at >= *since && (kept.is_none() || step.node == *node);
            if is_due && let Some(state) = step.states.get(*node) {
                let snapshot = kept.insert(self.snapshot.clone());
                (snapshot.now, snapshot.clock) = (self.now, step.states.clock(*node));
                (self.fill_snapshot)(state, snapshot);
            }
        }
    }

    /// Moves the fields and facts of the snapshot into the recording.
    fn record_snapshot(&mut self, node: Peer, event: u32) {
        self.facts.record(node.index(), event, self.snapshot.facts.drain(..));
        let shown = std::mem::take(&mut self.snapshot.fields);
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
            if field.is_headline && !self.recording.headlines.contains(field.name) {
                self.recording.headlines.insert(field.name.to_string());
            }
            let (index, _) = self.recording.fields.insert_full((field.name.to_string(), field.item.clone()));
            self.nodes[node.index()].record(index as u32, event, value);
        }
        self.nodes[node.index()].end_snapshot(event);
        self.snapshot.fields = shown;
        self.snapshot.fields.clear();
    }
}

impl Recorder<&dyn Fn(&AnyNode, &mut StateSnapshot)> {
    /// Returns the recorder as an observer whose code is compiled in this crate, not in the caller's.
    #[doc(hidden)]
    #[inline(never)]
    pub fn erased(&mut self) -> &mut dyn DynObserver<AnyNode> {
        self
    }
}

impl<N: EngineNode, L: FnMut(&N, &mut StateSnapshot)> Observer<N> for Recorder<L> {
    crate::released_observer!(N);

    fn has_stopped(&self) -> bool {
        self.recording.is_cut
    }

    fn on_engine_event(
        &mut self,
        at: Time,
        _: Fingerprint,
        happening: &SimEvent<'_, N>,
    ) -> ControlFlow<Violation> {
        if self.recording.events.len() >= self.range.events && at > self.last.0 {
            (self.recording.until, self.recording.is_cut) = (self.last.0, true);
            return observer::stop(at);
        }
        self.now = at;
        let head = self.links.event(happening);
        let in_range = at >= self.range.from;
        let row = self.row(happening, in_range);
        if in_range {
            if self.recording.events.is_empty() {
                let sent_counts =
                    self.sent_counts.iter().map(|((from, to, kind), count)| (*from, *to, *kind, *count));
                self.recording.sent_before = sent_counts.collect();
            }
            self.push(head, row);
            self.step = self.recording.events.len() as u32;
        }
        ControlFlow::Continue(())
    }

    fn on_engine_step(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        let in_range = step.at >= self.range.from;
        let event = self.step.saturating_sub(1);
        for effect in step.effects {
            let head = self.links.effect(step.node, effect);
            match self.effect::<N>(step.node, effect, in_range) {
                Some(row) if in_range => self.push(head, row),
                _ => self.skip(),
            }
        }
        if !in_range {
            self.keep_states(step);
        } else if self.nodes.is_empty() {
            for (node, (_, kept)) in std::mem::take(&mut self.crashed) {
                if let Some(snapshot) = kept.filter(|_| step.states.get(node).is_none()) {
                    self.snapshot = snapshot;
                    self.record_snapshot(node, 0);
                }
            }
            for (node, state) in step.states.live() {
                self.snapshot_node(node, state, step.states.clock(node), 0);
            }
        }
        if let Some(state) = step.states.get(step.node).filter(|_| in_range) {
            self.snapshot_node(step.node, state, step.states.clock(step.node), event);
        }
        ControlFlow::Continue(())
    }

    fn link(&mut self, link: CausalLink) {
        self.links.follow(link);
        if let CausalLink::Reached(at) = link {
            self.record_arrival(at);
        }
    }
}
