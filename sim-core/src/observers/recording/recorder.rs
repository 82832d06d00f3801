//! The observer that records a run for replay. It tracks causes in the same way as the trace.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::annotations::Entries;
use super::facts::Facts;
use super::rows::{Content, Numbering, Row};
use super::states::StateRecorder;
use super::texts::Texts;
use super::{Annotations, Recording, RecordingRange, StateSnapshot, encode_peer};
use crate::engine::nodes::any_node::AnyNode;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::observer::{self, CausalLink, DynObserver, Observer, SimEvent, Step};
use crate::env::clock::Clock;
use crate::env::fingerprint::Fingerprint;
use crate::observers::trace::LineIds;
use crate::observers::trace::causality::CauseTracker;
use crate::records::Violation;
use crate::records::involved::Involved;
use crate::records::terminology::Terminology;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// An observer that records a range of a run. The `fill_snapshot` callback writes a node's state into a
/// [`StateSnapshot`].
pub struct Recorder<L> {
    range: RecordingRange,
    /// Whether the run ends with the recording.
    stops_run: bool,
    fill_snapshot: L,
    snapshot: StateSnapshot,
    links: CauseTracker,
    recording: Recording,
    texts: Texts,
    numbering: Numbering,
    states: StateRecorder,
    now: Time,
    /// Time and trace line number of the last recorded event.
    last: (Time, u64),
    /// The trace line just before the first recorded one. Line `base + 1 + i` belongs to the event whose number is
    /// `events[i]`.
    base: Option<u64>,
    events: Vec<u32>,
    /// Whether each recorded event has sent something that has yet to arrive.
    are_in_flight: Vec<bool>,
    /// Number of the event whose effects are being recorded.
    step: u32,
    /// The nodes that are down when the range begins, each with the time from which its state is kept, and that state.
    crashed: BTreeMap<Peer, (Time, Option<StateSnapshot>)>,
}

impl<L> Recorder<L> {
    /// Creates a recorder for the range `range`. `snapshot` is an empty snapshot that selects the objects to report.
    pub fn new(range: RecordingRange, snapshot: StateSnapshot, fill_snapshot: L) -> Recorder<L> {
        Recorder {
            range,
            stops_run: true,
            fill_snapshot,
            snapshot: snapshot.with_facts(),
            links: CauseTracker::default(),
            recording: Recording { from: range.from, until: range.until, ..Recording::default() },
            texts: Texts::default(),
            numbering: Numbering::default(),
            states: StateRecorder::default(),
            now: Time::ZERO,
            last: (Time::ZERO, 0),
            base: None,
            events: Vec::new(),
            are_in_flight: Vec::new(),
            step: 0,
            crashed: BTreeMap::new(),
        }
    }

    /// Lets the run go on after the recording has reached its limit of events.
    pub fn let_run_continue(&mut self) {
        self.stops_run = false;
    }

    /// Begins the recording with the last state of `node`, which crashes between `since` and the start of the range.
    /// Some node must take a step between `since` and the crash.
    pub fn keep_last_state(&mut self, node: Peer, since: Time) {
        self.crashed.insert(node, (since, None));
    }

    /// Returns the recording of a run that ended at `ended`.
    #[must_use]
    pub fn finish(self, ended: Time) -> Recording {
        self.into_parts(ended).0
    }

    /// Finishes the recording like `Recorder::finish`, and also returns the annotations that interpret its texts.
    #[must_use]
    pub fn finish_annotated(
        self,
        ended: Time,
        terminology: &Terminology,
        involved: &Involved,
    ) -> (Recording, Annotations) {
        let (recording, entries, facts) = self.into_parts(ended);
        let mut annotations = Annotations::new(&recording, entries, terminology, involved);
        annotations.facts = facts;
        (recording, annotations)
    }

    fn into_parts(self, ended: Time) -> (Recording, Entries, Facts) {
        let mut recording = self.recording;
        recording.until = recording.until.min(ended);
        let (mut at, events) = (0, &mut recording.events);
        for (gap, arrived) in events.at.iter().zip(&mut events.arrived) {
            at += gap;
            *arrived = arrived.saturating_sub(at);
        }
        recording.texts = self.texts.finish();
        let (entries, facts) = self.states.finish(&mut recording);
        (recording, entries, facts)
    }

    /// Records a message's arrival time. Only the first arrival counts.
    fn record_arrival(&mut self, at: Time) {
        let Some(event) = (self.event_of(self.links.origin()) as usize).checked_sub(1) else { return };
        if std::mem::take(&mut self.are_in_flight[event]) {
            self.recording.events.arrived[event] = at.0 + 1;
        }
    }

    /// Returns the event number (from 1) of a trace line, or 0 if the line precedes the recording.
    fn event_of(&self, line: Option<u64>) -> u32 {
        let index = line.zip(self.base).and_then(|(line, base)| line.checked_sub(base + 1));
        index.and_then(|index| self.events.get(index as usize)).copied().unwrap_or(0)
    }

    /// Appends an event to the columns.
    fn push(&mut self, head: LineIds, row: &Row<'_>) {
        // The initial boots are consecutive, but do not cause each other.
        let is_first = self.now == Time::ZERO && row.what == "boot";
        let cause = if is_first { 0 } else { self.event_of(head.cause) };
        let events = &mut self.recording.events;
        let number = events.len() as u32 + 1;
        events.line.push(head.id - self.last.1);
        events.at.push(self.now.since(self.last.0).0);
        events.what.push(self.texts.index(row.what));
        events.who.push(encode_peer(row.who));
        events.peer.push(encode_peer(row.peer));
        events.cause.push(if cause == 0 { 0 } else { number - cause });
        events.word.push(self.texts.index(row.word));
        events.text.push(match row.content {
            Content::None => 0,
            Content::Value(value) => self.texts.describe(value),
            Content::Line(line) => self.texts.describe(&format_args!("{line}")),
        });
        events.number.push(row.number);
        events.arrived.push(0);
        self.are_in_flight.push(row.sets_out());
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

    /// Takes a snapshot of a node after an event, and records the fields that changed.
    fn snapshot_node<N: EngineNode>(&mut self, node: Peer, state: &N, clock: Clock, event: u32)
    where
        L: FnMut(&N, &mut StateSnapshot),
    {
        (self.snapshot.now, self.snapshot.clock) = (self.now, clock.clone());
        self.states.prepare(node, &mut self.snapshot);
        let has_parts = self.snapshot.parts.is_some();
        (self.fill_snapshot)(state, &mut self.snapshot);
        self.states.record(node, event, &mut self.snapshot, &mut self.texts);
        if has_parts && !self.states.keeps_parts(node) {
            self.snapshot_node(node, state, clock, event);
        }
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

    /// Records the state of every node at the start of the range.
    fn record_first_states<N: EngineNode>(&mut self, step: &Step<'_, N>)
    where
        L: FnMut(&N, &mut StateSnapshot),
    {
        for (node, (_, kept)) in std::mem::take(&mut self.crashed) {
            if let Some(mut snapshot) = kept.filter(|_| step.states.get(node).is_none()) {
                self.states.record(node, 0, &mut snapshot, &mut self.texts);
            }
        }
        for (node, state) in step.states.live() {
            self.snapshot_node(node, state, step.states.clock(node), 0);
        }
    }
}

impl Recorder<&dyn Fn(&AnyNode, &mut StateSnapshot)> {
    /// Returns the recorder as an observer whose code is compiled in this crate, not in the caller's.
    #[inline(never)]
    pub fn erased(&mut self) -> &mut dyn DynObserver<AnyNode> {
        self
    }
}

impl<N: EngineNode, L: FnMut(&N, &mut StateSnapshot)> Observer<N> for Recorder<L> {
    fn has_stopped(&self) -> bool {
        self.recording.is_cut && self.stops_run
    }

    fn before(&mut self, at: Time, _: Fingerprint, event: &SimEvent<'_, N>) -> ControlFlow<Violation> {
        if self.recording.events.len() >= self.range.events && at > self.last.0 {
            (self.recording.until, self.recording.is_cut) = (self.last.0, true);
            return if self.stops_run { observer::stop(at) } else { ControlFlow::Continue(()) };
        }
        self.now = at;
        let head = self.links.event(event);
        let row = self.numbering.event(event);
        if at >= self.range.from {
            if self.recording.events.is_empty() {
                self.recording.sent_before = self.numbering.sent_counts();
            }
            if let SimEvent::Work { node, work: NodeInput::Boot } = event {
                self.states.forget_parts(*node);
            }
            self.push(head, &row);
            self.step = self.recording.events.len() as u32;
        }
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        if self.recording.is_cut {
            return ControlFlow::Continue(());
        }
        if step.at < self.range.from {
            for effect in step.effects {
                self.links.pass_effect(step.node, effect);
                self.numbering.effect::<N>(step.node, effect, &mut self.texts);
            }
            self.keep_states(step);
            return ControlFlow::Continue(());
        }
        for effect in step.effects {
            let head = self.links.effect(step.node, effect);
            match self.numbering.effect::<N>(step.node, effect, &mut self.texts) {
                Some(row) => self.push(head, &row),
                None => self.skip(),
            }
        }
        if self.states.is_empty() {
            self.record_first_states(step);
        }
        if let Some(state) = step.states.get(step.node) {
            self.snapshot_node(step.node, state, step.states.clock(step.node), self.step.saturating_sub(1));
        }
        ControlFlow::Continue(())
    }

    fn link(&mut self, link: CausalLink) {
        if self.recording.is_cut {
            return;
        }
        self.links.follow(link);
        if let CausalLink::Reached(at) = link {
            self.record_arrival(at);
        }
    }
}
