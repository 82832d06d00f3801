//! Repeats a run once to build its [`Index`].

use std::cell::{OnceCell, RefCell};
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::rc::Rc;

use models::interface::exchanges::{Exchanges, Turn};
use scenarios::format::schema::Scenario;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::driver::named_trace;
use scenarios::runner::{Panics, RunRequest};
use sim_core::collections::FxIndexMap;
use sim_core::engine::nodes::any_node::{AnyMessage, AnyNode, AnyTimer};
use sim_core::engine::nodes::dispatch::{EngineNode, NodeInput};
use sim_core::engine::observer::{CausalLink, SimEvent, Step, stop};
use sim_core::env::fingerprint::content_hash;
use sim_core::nodes::Effect;
use sim_core::nodes::machine::MachineEvent;
use sim_core::observers::trace::TraceLine;
use sim_core::records::Record;
use sim_core::records::debug_format::humanize;
use sim_core::{
    Disk, Entry, Fingerprint, Observer, PayloadItem, Peer, Reply, RequestId, Time, Value, Violation,
};

use super::{Event, Index, Line, Party, States};
use crate::explain::subject::Subject;

/// Of a run with more events, the index covers a part that has about this many.
const EVENTS_MAX: u64 = 500_000;
/// The index ends when its lines, texts and values take this much memory.
const BYTES_MAX: usize = 300_000_000;
/// Number of bytes at each end of a file that are compared to notice a write.
const COMPARED_BYTES: usize = 256;

/// A line's event, name, two parties and operation.
type Head = (Event, &'static str, Peer, Peer, Option<u32>);

/// An observer that combines each line of the trace with the event that it describes.
struct Capture<'a, 'r> {
    index: Index<'r>,
    subject: &'a Subject,
    exchanges: Option<&'a dyn Exchanges>,
    /// The lines that the trace has emitted since the last call.
    emitted: &'a RefCell<Vec<TraceLine>>,
    seen: Seen,
}

#[derive(Default)]
struct Seen {
    lines: u64,
    bytes: usize,
    parties: BTreeMap<Peer, Rc<Party>>,
    /// The latest operation of each process, and the operation behind each process and serial number.
    open: BTreeMap<u32, u32>,
    operations: BTreeMap<(u32, u32), u32>,
    /// Number of messages so far, by sender, receiver and kind.
    sent: BTreeMap<(Peer, Peer, &'static str), u64>,
    /// The lines of each open call and its repetitions, by its caller and number.
    calls: BTreeMap<(Peer, u64), Vec<u64>>,
    /// The messages and requests that each node has received since its last timer.
    gathered: BTreeMap<Peer, Vec<u64>>,
    /// A digest of each node's disk.
    disks: BTreeMap<Peer, u64>,
    /// The current entry of the event queue, and the times at which entries left the queue to wait for a CPU.
    current: u64,
    reached: BTreeMap<u64, Time>,
}

impl<'r> Index<'r> {
    /// Runs a scenario again. The index of a long run covers the time around the subject's focus.
    pub fn of(scenario: &'r Scenario, record: &'r Record, subject: &Subject) -> Index<'r> {
        let model = scenario.model.get();
        let length = (record.ended.0 as f64 * (EVENTS_MAX as f64 / record.events.max(1) as f64)) as u64;
        let from = subject.focus.0.saturating_sub(length / 4).min(record.ended.0.saturating_sub(length));
        let until = Some(Time(from.saturating_add(length))).filter(|until| *until < record.ended);
        let mut nodes: Vec<Rc<Party>> = Vec::new();
        for id in (0..record.nodes.len() as u32).map(Peer::node) {
            let sibling = nodes.last().filter(|last| record.group_of(last.id) == record.group_of(id));
            let group = sibling.map_or(Some(id), |sibling| sibling.group);
            nodes.push(Rc::new(Party { id, group, name: record.name_of(id) }));
        }
        let seen =
            Seen { parties: nodes.iter().map(|node| (node.id, node.clone())).collect(), ..Seen::default() };
        let index = Index {
            scenario,
            record,
            terminology: model.terminology(),
            nodes,
            lines: Vec::new(),
            is_cut: until.is_some(),
            states: States::default(),
            injections: BTreeMap::new(),
            values: FxIndexMap::default(),
            stored: BTreeMap::new(),
            ranges: Vec::new(),
            tasks: Vec::new(),
            loaded: Vec::new(),
            operations: vec![Vec::new(); record.history.entries.len()],
            replies: BTreeMap::new(),
            inputs: BTreeMap::new(),
            relays: OnceCell::new(),
            habits: OnceCell::new(),
        };
        let emitted = &RefCell::new(Vec::new());
        let exchanges = model.capabilities().exchanges;
        let trace = named_trace(scenario, Time(from), |line| emitted.borrow_mut().push(line));
        let mut both = (trace, Capture { index, subject, exchanges, emitted, seen });
        let loaded = ValidScenario::bare(scenario.clone());
        let request = RunRequest::new(&loaded, record.seed).until(until.unwrap_or(Time::NEVER));
        request.panics(Panics::Record).observer(&mut both).record();
        both.1.index
    }

    fn line_mut(&mut self, id: u64) -> Option<&mut Line> {
        let position = self.position(self.line(id)?);
        self.lines.get_mut(position)
    }
}

impl Capture<'_, '_> {
    fn party(&mut self, id: Peer, name: String) -> Rc<Party> {
        let group = (id != Peer::ENGINE && !id.is_client()).then_some(Peer::node(0));
        self.seen.parties.entry(id).or_insert_with(|| Rc::new(Party { id, group, name })).clone()
    }

    fn push(&mut self, line: TraceLine, (event, name, who, peer, operation): Head) {
        let who = self.party(who, line.who);
        let peer = self.party(peer, line.peer);
        let id = line.id;
        let at = line.at;
        let what = line.what;
        let cause = line.cause.unwrap_or(0);
        let mut text = None;
        if let Some(origin) = self.index.line_mut(cause) {
            let ends = match event {
                Event::Message { .. } | Event::Request { .. } | Event::Lost(_) => origin.peer == who,
                Event::Timer { .. } | Event::Synced(_) => true,
                // An operation that times out has its last attempt as its cause.
                Event::Completed => origin.is_reply(),
                _ => false,
            };
            if ends && origin.fate == 0 {
                origin.fate = id;
            }
            text = Some(origin.text.clone()).filter(|text| **text == line.text);
        }
        self.seen.bytes += size_of::<Line>() + if text.is_none() { line.text.len() } else { 0 };
        let text = text.unwrap_or_else(|| line.text.into());
        if let Some(own) = operation.and_then(|index| self.index.operations.get_mut(index as usize)) {
            own.push(id);
        }
        self.index.lines.push(Line {
            id,
            at,
            event,
            what,
            name,
            who,
            peer,
            text,
            operation,
            writes: false,
            cause,
            fate: 0,
        });
    }

    fn index_of(&self, entry: &Entry) -> u32 {
        self.index.record.history.entries.partition_point(|other| other.invoked_index < entry.invoked_index)
            as u32
    }

    fn operation_of(&self, id: RequestId) -> Option<u32> {
        self.seen.operations.get(&(id.process, id.serial)).copied()
    }

    fn event_head(&mut self, at: Time, event: &SimEvent<'_, AnyNode>) -> Head {
        let nobody = Peer::ENGINE;
        match *event {
            SimEvent::Work { node, work } => self.work_head(at, node, work),
            SimEvent::Dropped { from, to, kind, why } => (Event::Lost(why), kind, to, from, None),
            SimEvent::Invoked(entry) => {
                self.seen.open.insert(entry.process, self.index_of(entry));
                (Event::Invoke, "", nobody, nobody, Some(self.index_of(entry)))
            }
            SimEvent::Attempt { id, to } => {
                if let Some(open) = self.seen.open.get(&id.process) {
                    self.seen.operations.entry((id.process, id.serial)).or_insert(*open);
                }
                (Event::Attempt, "request", id.client, to, self.operation_of(id))
            }
            SimEvent::Completed(entry) => (
                Event::Completed,
                "",
                nobody,
                entry.answered_by.unwrap_or(nobody),
                Some(self.index_of(entry)),
            ),
            SimEvent::Injected(fault) => {
                self.index.injections.insert((fault.line, at), self.seen.lines);
                (Event::Other, "", nobody, nobody, None)
            }
            SimEvent::Life { node, life } => (Event::Life(life), "", node, nobody, None),
            _ => (Event::Other, "", nobody, nobody, None),
        }
    }

    fn work_head(&mut self, at: Time, node: Peer, work: &NodeInput<AnyNode>) -> Head {
        let waited = at.since(self.seen.reached.remove(&self.seen.current).unwrap_or(at));
        let id = self.seen.lines;
        let gathered = self.seen.gathered.entry(node).or_default();
        let defers = self.index.scenario.model.external().is_some();
        gathered.extend(
            (defers && matches!(work, NodeInput::Message { .. } | NodeInput::Request(_))).then_some(id),
        );
        let event = match work {
            NodeInput::Message { from, message } => {
                return (Event::Message { waited }, AnyNode::kind(message), node, *from, None);
            }
            NodeInput::Request(request) => {
                let event = Event::Request { attempt: request.id.attempt, clock_error_ns: 0 };
                return (event, "request", node, request.id.client, self.operation_of(request.id));
            }
            NodeInput::Disconnect(peer) => return (Event::Other, "", node, *peer, None),
            NodeInput::Timer(timer) if self.exchanges.is_some_and(|model| model.is_input(timer)) => {
                self.index.inputs.extend((gathered.len() == 1).then(|| (id, gathered[0])));
                gathered
                    .drain(..)
                    .for_each(|input| self.index.line_mut(input).into_iter().for_each(|line| line.fate = id));
                Event::Input
            }
            NodeInput::Timer(_) => Event::Timer { waited },
            NodeInput::Synced(_, result) => Event::Synced(*result),
            NodeInput::Boot => {
                gathered.clear();
                Event::Boot
            }
            _ => Event::Other,
        };
        (event, "", node, Peer::ENGINE, None)
    }

    fn effect_head(&mut self, step: &Step<'_, AnyNode>, effect: &Effect<AnyMessage, AnyTimer>) -> Head {
        let node = step.node;
        let (event, name) = match effect {
            Effect::Send { to, message } => {
                let turn =
                    (!self.index.lines.is_empty()).then(|| self.index_message(step, *to, message)).flatten();
                let is_call = matches!(turn, Some(Turn::Call(_)));
                let is_error = matches!(turn, Some(Turn::Reply { is_error: true, .. }));
                let kind = AnyNode::kind(message);
                let bytes = AnyNode::bytes(message);
                let number = self.seen.sent.entry((node, *to, kind)).or_default();
                *number += 1;
                return (Event::Send { number: *number, bytes, is_call, is_error }, kind, node, *to, None);
            }
            _ if let Some((id, reply)) = effect.reply() => {
                let is_done = matches!(reply, Reply::Done(_) | Reply::Told(..));
                return (
                    Event::Reply { attempt: id.attempt, is_done },
                    "reply",
                    node,
                    id.client,
                    self.operation_of(id),
                );
            }
            Effect::Arm { timer, after } => {
                (Event::Arm { after: *after, is_named: !humanize(timer).is_empty() }, "")
            }
            Effect::Status(status) => {
                let class = self.index.terminology.class_of(status.role);
                (Event::Status { epoch: status.epoch, class }, status.role)
            }
            Effect::Sync(_) => (Event::Sync, ""),
            Effect::Mark(mark) => (Event::Mark, *mark),
            Effect::Log(_) => (Event::Log, ""),
            Effect::Machine(event) if let MachineEvent::Lost(change) = &**event => {
                (Event::LostChange(change.written_at), "")
            }
            Effect::Machine(event) if let MachineEvent::Task(task, event) = &**event => {
                self.index.tasks.push((self.seen.lines, *task, event.clone()));
                (Event::Other, "")
            }
            Effect::Measure(name, value) => (Event::Measure(*value), *name),
            _ => (Event::Other, ""),
        };
        (event, name, node, Peer::ENGINE, None)
    }

    /// Indexes a message's payload, and the call that it answers.
    fn index_message(&mut self, step: &Step<'_, AnyNode>, to: Peer, message: &AnyMessage) -> Option<Turn> {
        let id = self.seen.lines;
        let index = &mut self.index;
        let add = |ids: &mut Vec<u64>| ids.extend((ids.last() != Some(&id)).then_some(id));
        let mut note = |item: PayloadItem<'_>| match item {
            PayloadItem::Value(value) => {
                let items = if let Value::List(items) = value { items } else { std::slice::from_ref(value) };
                // A load without values sends `Nil` in all its records.
                for item in items.iter().filter(|item| **item != Value::Nil) {
                    add(index.values.entry(item.clone()).or_default());
                    add(&mut index.loaded);
                    self.seen.bytes += size_of_val(&id);
                }
            }
            PayloadItem::Stored { log, position } => _ = index.stored.entry(id).or_insert((log, position)),
            PayloadItem::Passed { log, from, until } => index.ranges.push((id, log, from..until)),
        };
        message.carries(&mut note);
        let requests =
            self.exchanges.zip(step.states.get(step.node)).map(|(model, node)| model.requests(node, message));
        requests.into_iter().flatten().for_each(|id| note(PayloadItem::Value(&Value::Int(id.cast_signed()))));
        let turn = self.exchanges.and_then(|model| model.turn(message));
        match turn {
            Some(Turn::Call(number)) => self.seen.calls.entry((step.node, number)).or_default().push(id),
            Some(Turn::Reply { call: number, .. }) => {
                // A caller may send one number to several nodes, and a callee may pass a call on.
                let open = self.seen.calls.entry((to, number)).or_default();
                let is_own = |call: &u64| index.line(*call).is_some_and(|call| call.peer.id == step.node);
                let has_own = open.iter().any(is_own);
                let answered = Vec::from_iter(open.extract_if(.., |call| !has_own || is_own(call)));
                index.replies.extend(answered.into_iter().map(|call| (call, id)));
            }
            None => {}
        }
        turn
    }
}

impl Observer<AnyNode> for Capture<'_, '_> {
    fn before(&mut self, at: Time, _: Fingerprint, event: &SimEvent<'_, AnyNode>) -> ControlFlow<Violation> {
        self.seen.lines += 1;
        let head = self.event_head(at, event);
        self.emitted.take().into_iter().for_each(|line| self.push(line, head));
        self.index.is_cut |= self.has_stopped();
        if self.has_stopped() { stop(at) } else { ControlFlow::Continue(()) }
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        if let Some(handler) = self.index.lines.last_mut() {
            if let Event::Request { clock_error_ns, .. } = &mut handler.event {
                *clock_error_ns = step.states.clock(step.node).wall(step.at).0.wrapping_sub(step.at.0) as i64;
            }
            let now = step.states.disk(step.node).filter(|_| self.subject.is_safety()).map_or(0, digest);
            let has_changed = self.seen.disks.insert(step.node, now).is_some_and(|before| before != now);
            // The digest can miss a write, but a sync implies one, unless it follows a sync. A crash changes the disk too.
            let syncs = step.effects.iter().any(|effect| matches!(effect, Effect::Sync(_)));
            handler.writes = handler.event != Event::Boot
                && (has_changed || syncs && !matches!(handler.event, Event::Synced(_)));
        }
        let Index { lines, inputs, states, scenario, .. } = &mut self.index;
        if let Some((last, node)) = lines.last().zip(step.states.get(step.node)) {
            // A change belongs to the message that a program has gathered, if there is only one.
            let input = inputs.get(&last.id).and_then(|id| lines.get(id.checked_sub(lines[0].id)? as usize));
            states.watch(scenario, self.subject, input.unwrap_or(last), node);
        }
        let mut lines = self.emitted.take().into_iter();
        for effect in step.effects {
            self.seen.lines += 1;
            let head = self.effect_head(step, effect);
            lines.next().into_iter().for_each(|line| self.push(line, head));
        }
        ControlFlow::Continue(())
    }

    fn link(&mut self, link: CausalLink) {
        match link {
            CausalLink::Arrives(id) => self.seen.current = id,
            CausalLink::Reached(at) => _ = self.seen.reached.insert(self.seen.current, at),
            _ => {}
        }
    }

    fn has_stopped(&self) -> bool {
        self.seen.bytes > BYTES_MAX
    }
}

/// Hashes the length and both ends of each file. This misses a write into the middle of a long file.
fn digest(disk: &Disk) -> u64 {
    disk.files().fold(0, |digest, file| {
        let bytes = disk.read(file);
        let compared = bytes.len().min(COMPARED_BYTES);
        content_hash(&(digest, bytes.len(), &bytes[..compared], &bytes[bytes.len() - compared..]))
    })
}
