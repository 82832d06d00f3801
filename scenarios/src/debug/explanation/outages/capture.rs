//! Repeats a run once, and stores its events as a [`Log`].

use std::cell::RefCell;
use std::ops::ControlFlow;

use models::StateView;
use sim_core::__private::{
    AnyMessage, AnyNode, AnyTimer, CausalLink, Effect, EngineNode, FxIndexMap, FxIndexSet, Injection,
    NodeInput, ProcessEvent, Record, SimEvent, StateSnapshot, Step, TraceLine, humanize, request_id, stop,
};
use sim_core::{Entry, Fingerprint, Observer, PayloadItem, Peer, RequestId, Time, Value, Violation};

use super::log::{Cargo, Event, Log, NONE, What};
use super::subject::Subject;
use crate::format::schema::AnyModel;
use crate::format::validated::ValidScenario;
use crate::runner::driver::{drive_until_panic, named_trace};

/// Of a run with more events, the log covers a part that has about this many.
const EVENTS_MAX: u64 = 500_000;
/// The log ends when it takes this much memory.
const BYTES_MAX: usize = 200_000_000;
/// A mark is rare if a run reports it at most this often.
const RARE_MARK_MAX: u64 = 50;
/// Maximum number of nodes whose state the probe stores.
const PROBED_MAX: usize = 200;

/// The kind, name and number of an event, and its two parties.
type Head = (What, &'static str, i64, Peer, Peer);

/// An observer that combines each line of the trace with the event that it describes.
struct Capture<'a, 'r> {
    log: Log<'r>,
    subject: &'a Subject,
    model: &'a dyn AnyModel,
    /// The lines that the trace has emitted since the last call.
    lines: &'a RefCell<Vec<TraceLine>>,
    /// The index of each client process's current operation, and of each request's operation.
    operations: FxIndexMap<u64, i64>,
    /// The id of the current entry of the event queue.
    current: u64,
    /// The times at which entries left the event queue, until their handlers run.
    reached: FxIndexMap<u64, Time>,
    /// The position of the latest handler.
    handler: usize,
    injections: i64,
}

/// Runs a scenario again. The log of a long run covers the time around the subject's example.
pub(super) fn capture<'r>(
    loaded: &ValidScenario,
    seed: u64,
    record: &'r Record,
    subject: &Subject,
) -> Log<'r> {
    let (scenario, model) = (&loaded.scenario, loaded.scenario.model.get());
    let length = (record.ended.0 as f64 * (EVENTS_MAX as f64 / record.events.max(1) as f64)) as u64;
    let from = subject.focus.0.saturating_sub(length / 4).min(record.ended.0.saturating_sub(length));
    let until = if length >= record.ended.0 { Time::NEVER } else { Time(from + length) };
    let mut groups: Vec<u32> = Vec::new();
    for node in 0..record.nodes.len() as u32 {
        let is_same =
            |first: &&u32| record.group_of(Peer::node(**first)) == record.group_of(Peer::node(node));
        groups.push(groups.last().filter(is_same).copied().unwrap_or(node));
    }
    let end = |fault: &Injection| {
        let lasts = scenario.faults.get(fault.line).is_some_and(|line| !line.fault.is_momentary());
        fault.until.unwrap_or(if lasts { record.ended } else { fault.at })
    };
    let log = Log {
        record,
        terminology: model.terminology(),
        events: Vec::new(),
        first_line: 0,
        is_cut: until < record.ended,
        texts: String::new(),
        values: FxIndexSet::default(),
        cargo: Vec::new(),
        operations: vec![(NONE, NONE); record.history.entries.len()],
        groups,
        fault_ends: record.faults.iter().map(end).collect(),
        probed: Vec::new(),
        after_marks: FxIndexMap::default(),
        watched: FxIndexMap::default(),
    };
    let lines = RefCell::new(Vec::new());
    let trace = named_trace(scenario, Time(from), |line| lines.borrow_mut().push(line));
    let (operations, reached) = (FxIndexMap::default(), FxIndexMap::default());
    let capture = Capture {
        log,
        subject,
        model,
        lines: &lines,
        operations,
        current: 0,
        reached,
        handler: 0,
        injections: 0,
    };
    let mut both = (trace, capture);
    drive_until_panic(scenario, model, seed, until, Some(&mut both));
    both.1.log
}

impl Capture<'_, '_> {
    fn push(&mut self, line: &TraceLine, (what, name, number, who, peer): Head) {
        let log = &mut self.log;
        if log.events.is_empty() {
            log.first_line = line.id;
        }
        let position = log.events.len() as u32;
        let cause =
            line.cause.and_then(|cause| cause.checked_sub(log.first_line)).map(|cause| cause as usize);
        let text = match cause {
            Some(cause) if log.text(cause) == line.text => log[cause].text.clone(),
            _ => {
                let start = log.texts.len() as u32;
                log.texts.push_str(&line.text);
                start..log.texts.len() as u32
            }
        };
        let ends = matches!(
            what,
            What::Message | What::Request | What::Drop(_) | What::Timer | What::Synced | What::Complete
        );
        if let Some(cause) = cause.map(|cause| &mut log.events[cause]).filter(|cause| cause.result == NONE) {
            // An operation that times out has its last attempt as its cause, but is not the result of it.
            if ends && !(what == What::Complete && cause.what != What::Reply) {
                cause.result = position;
            }
        }
        match (what, log.operations.get_mut(number as usize)) {
            (What::Invoke, Some(operation)) => operation.0 = position,
            (What::Complete, Some(operation)) => operation.1 = position,
            _ => {}
        }
        let cause = cause.map_or(NONE, |cause| cause as u32);
        let (at, word) = (line.at, line.what);
        log.events.push(Event { at, what, word, name, number, who, peer, cause, result: NONE, text });
    }

    fn index_of(&self, entry: &Entry) -> i64 {
        let entries = &self.log.record.history.entries;
        entries.partition_point(|other| other.invoked_index < entry.invoked_index) as i64
    }

    fn operation_of(&self, id: RequestId) -> i64 {
        self.operations.get(&request_id(id.process, id.serial)).copied().unwrap_or(-1)
    }

    fn event_head(&mut self, at: Time, event: &SimEvent<'_, AnyNode>) -> Head {
        let nobody = Peer::ENGINE;
        match *event {
            SimEvent::Work { node, work } => {
                self.handler = self.log.events.len();
                let waited = self.reached.swap_remove(&self.current).map_or(0, |reached| at.since(reached).0);
                match work {
                    NodeInput::Message { from, message } => {
                        (What::Message, AnyNode::kind(message), waited as i64, node, *from)
                    }
                    NodeInput::Request(request) => {
                        (What::Request, "request", self.operation_of(request.id), node, request.id.client)
                    }
                    NodeInput::Timer(_) => (What::Timer, "", waited as i64, node, nobody),
                    NodeInput::Synced(..) => (What::Synced, "", 0, node, nobody),
                    NodeInput::Boot => (What::Boot, "", 0, node, nobody),
                    _ => (What::Other, "", 0, node, nobody),
                }
            }
            SimEvent::Dropped { from, to, kind, why } => (What::Drop(why), kind, 0, to, from),
            SimEvent::Invoked(entry) => {
                self.operations.insert(request_id(entry.process, 0), self.index_of(entry));
                (What::Invoke, "", self.index_of(entry), nobody, nobody)
            }
            SimEvent::Attempt { id, to } => {
                let operation = self.operation_of(RequestId { serial: 0, ..id });
                self.operations.insert(request_id(id.process, id.serial), operation);
                (What::Attempt, "request", operation, id.client, to)
            }
            SimEvent::Completed(entry) => {
                (What::Complete, "", self.index_of(entry), nobody, entry.answered_by.unwrap_or(nobody))
            }
            SimEvent::Injected(_) => (What::Fault, "", self.injections - 1, nobody, nobody),
            SimEvent::Ended(_) => (What::Other, "", 0, nobody, nobody),
            SimEvent::Life { node, life: ProcessEvent::Crashed | ProcessEvent::Halted } => {
                (What::Down, "", 0, node, nobody)
            }
            SimEvent::Life { node, .. } => (What::Other, "", 0, node, nobody),
        }
    }

    fn effect_head(&mut self, node: Peer, effect: &Effect<AnyMessage, AnyTimer>) -> Head {
        let (what, name, number, peer) = match effect {
            Effect::Send { to, message } => {
                self.add_cargo(message);
                (What::Send, AnyNode::kind(message), AnyNode::bytes(message).into(), *to)
            }
            Effect::Reply { id, .. } | Effect::ReplyReset(id) => {
                (What::Reply, "reply", self.operation_of(*id), id.client)
            }
            Effect::Arm { timer, after } => {
                let name = if humanize(timer).is_empty() { "" } else { "timer" };
                (What::Arm, name, after.0 as i64, Peer::ENGINE)
            }
            Effect::Sync(_) => (What::Sync, "", 0, Peer::ENGINE),
            Effect::Mark(mark) => (What::Mark, *mark, 0, Peer::ENGINE),
            Effect::Status(status) => {
                let class = self.log.terminology.class_of(status.role);
                (What::Status(class), status.role, status.epoch as i64, Peer::ENGINE)
            }
            Effect::Measure(name, value) => (What::Measure, *name, *value, Peer::ENGINE),
            _ => (What::Other, "", 0, Peer::ENGINE),
        };
        (what, name, number, node, peer)
    }

    fn add_cargo(&mut self, message: &AnyMessage) {
        let Log { events, values, cargo, .. } = &mut self.log;
        message.carries(&mut |item| match item {
            PayloadItem::Value(value) => {
                let items =
                    if let Value::List(items) = value { &items[..] } else { std::slice::from_ref(value) };
                // A load without values sends `Nil` in all its records.
                for item in items.iter().filter(|item| **item != Value::Nil) {
                    cargo.push((events.len(), Cargo::Value(values.insert_full(item.clone()).0)));
                }
            }
            PayloadItem::Stored { log, position } => cargo.push((events.len(), Cargo::Stored(log, position))),
            PayloadItem::Passed { log, from, until } => {
                cargo.push((events.len(), Cargo::Passed(log, from, until)))
            }
        });
    }

    fn snapshot(&self, node: &AnyNode) -> StateSnapshot {
        let mut snapshot = StateSnapshot::new(self.subject.keys.clone()).detailed(Vec::new());
        self.model.runnable().inspect_node(node, &mut StateView::brief(&mut snapshot));
        snapshot
    }

    /// Stores the state that the subject asks for, and the state after a rare mark.
    fn inspect(&mut self, step: &Step<'_, AnyNode>) {
        if step.at >= self.subject.probe && self.log.probed.is_empty() {
            let nodes = step.states.live().take(PROBED_MAX);
            self.log.probed = nodes.map(|(peer, node)| (peer, self.snapshot(node))).collect();
        }
        let Some(node) = step.states.get(step.node) else { return };
        let is_rare =
            |mark: &str| self.log.record.marks.get(mark).is_some_and(|count| *count <= RARE_MARK_MAX);
        if step.effects.iter().any(|effect| matches!(effect, Effect::Mark(mark) if is_rare(mark))) {
            self.log.after_marks.insert(self.handler, self.snapshot(node));
        }
        if Some(step.node) == self.subject.watched && step.at <= self.subject.probe {
            for field in self.snapshot(node).as_slice() {
                let known = self.log.watched.entry((field.name, field.item.clone())).or_default();
                if known.0 != field.value {
                    *known = (field.value.clone(), self.handler);
                }
            }
        }
    }

    fn is_full(&self) -> bool {
        let Log { events, texts, cargo, .. } = &self.log;
        size_of_val(&events[..]) + texts.len() + size_of_val(&cargo[..]) > BYTES_MAX
    }
}

impl Observer<AnyNode> for Capture<'_, '_> {
    fn on_engine_event(
        &mut self,
        at: Time,
        _: Fingerprint,
        event: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        self.injections += i64::from(matches!(event, SimEvent::Injected(_)));
        let Some(line) = self.lines.borrow_mut().pop() else { return ControlFlow::Continue(()) };
        let head = self.event_head(at, event);
        self.push(&line, head);
        if self.is_full() {
            self.log.is_cut = true;
            return stop(at);
        }
        ControlFlow::Continue(())
    }

    fn on_engine_step(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        for (line, effect) in self.lines.take().iter().zip(step.effects) {
            let head = self.effect_head(step.node, effect);
            self.push(line, head);
        }
        if !self.log.events.is_empty() {
            self.inspect(step);
        }
        ControlFlow::Continue(())
    }

    fn link(&mut self, link: CausalLink) {
        match link {
            CausalLink::Arrives(id) => self.current = id,
            CausalLink::Reached(at) if !self.log.events.is_empty() => {
                _ = self.reached.insert(self.current, at)
            }
            _ => {}
        }
    }

    fn has_stopped(&self) -> bool {
        self.is_full()
    }
}
