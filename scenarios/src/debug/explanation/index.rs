//! Indexes a run for its story: the trace lines with their structured content, and the fate of each message. Nothing
//! here depends on a model's hooks.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::{ControlFlow, Deref};

use sim_core::__private::{
    AnyNode, DropReason, Effect, EngineNode, NodeInput, ProcessEvent, Record, SimEvent, Status, Step,
    TraceLine, content_hash, stop,
};
use sim_core::{Disk, Fingerprint, Observer, Peer, Reply, RequestId, SyncResult, Time, Violation};

use super::hooks::tracker::{HookData, Tracker};
use super::subject::Subject;
use crate::format::validated::ValidScenario;
use crate::runner::driver::{drive_until_panic, named_trace};

/// Maximum number of trace lines in memory. Of a longer run, the index keeps the part around the failure.
const LINES_MAX: usize = 600_000;
/// Number of bytes at each end of a file that are compared to notice a write.
const COMPARED_BYTES: usize = 256;

/// The structured content of a trace line.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Event {
    Other,
    Boot,
    Timer,
    /// A node sends its `number`-th message of this kind to the line's peer.
    Send {
        kind: &'static str,
        number: u64,
    },
    /// A node handles a message of this kind.
    Message(&'static str),
    /// A message is lost. `None` means that its receiver is down.
    Lost(Option<DropReason>),
    /// A client sends a request. `operation` is the operation's `invoked_index`.
    Attempt {
        operation: u64,
    },
    /// A node handles a request, while its wall clock is ahead by `clock_error_ns`.
    Request {
        operation: u64,
        attempt: u32,
        clock_error_ns: i64,
    },
    /// A node replies. If not `is_done`, it refuses or redirects the request.
    Reply {
        operation: u64,
        attempt: u32,
        is_done: bool,
    },
    /// The client knows the outcome of an operation.
    Completed,
    Sync,
    Synced(SyncResult),
    Status(Status),
    Mark,
    Life(ProcessEvent),
    /// A fault with this `Injection::line` begins.
    Fault(usize),
}

/// A trace line and what the engine knows about it.
#[derive(Debug)]
pub(super) struct Line {
    pub(super) trace: TraceLine,
    pub(super) event: Event,
    /// Whether this line's handler changed the disk.
    pub(super) writes: bool,
    /// For a line that sends something: the id of the line of its first arrival or its loss, or 0.
    fate: u64,
}

impl Deref for Line {
    type Target = TraceLine;

    fn deref(&self) -> &TraceLine {
        &self.trace
    }
}

impl Line {
    /// Returns whether a node sends a message to another node here.
    pub(super) fn is_send(&self) -> bool {
        matches!(self.event, Event::Send { .. }) && self.who != self.peer
    }

    /// Returns whether a node handles a message from another node here.
    pub(super) fn is_arrival(&self) -> bool {
        matches!(self.event, Event::Message(_)) && self.who != self.peer
    }

    /// Returns the kind of the message that is sent or handled here.
    pub(super) fn kind(&self) -> Option<&'static str> {
        match self.event {
            Event::Send { kind, .. } | Event::Message(kind) => Some(kind),
            _ => None,
        }
    }

    pub(super) fn status(&self) -> Option<Status> {
        if let Event::Status(status) = self.event { Some(status) } else { None }
    }
}

/// The trace of a run, or of the part of it around a failure.
pub(super) struct RunIndex {
    /// Consecutive lines.
    pub(super) lines: Vec<Line>,
}

impl RunIndex {
    /// Repeats a run and indexes it. Also returns what the model's hooks show about `subject`.
    pub(super) fn of(
        loaded: &ValidScenario,
        record: &Record,
        seed: u64,
        subject: &Subject,
    ) -> (RunIndex, HookData) {
        let (scenario, model) = (&loaded.scenario, loaded.scenario.model.get());
        let lines = RefCell::new(Vec::new());
        let trace = named_trace(scenario, Time::ZERO, |trace| {
            lines.borrow_mut().push(Line { trace, event: Event::Other, writes: false, fate: 0 });
        });
        let indexer = Indexer {
            lines: &lines,
            keeps_from: subject.since,
            is_full: false,
            sent: BTreeMap::new(),
            open: BTreeMap::new(),
            operations: BTreeMap::new(),
            disks: BTreeMap::new(),
        };
        let mut observers = (trace, (indexer, Tracker::new(model, record, subject, &lines)));
        drive_until_panic(scenario, model, seed, Time::NEVER, Some(&mut observers));
        let shown = observers.1.1.finish();
        let mut lines = lines.into_inner();
        let first = lines.first().map_or(0, |line| line.id);
        for index in (0..lines.len()).rev() {
            let Line { trace: TraceLine { id, cause, .. }, event, .. } = lines[index];
            let is_fate = matches!(
                event,
                Event::Message(_) | Event::Lost(_) | Event::Request { .. } | Event::Completed
            );
            if let Some(cause) = cause.and_then(|cause| cause.checked_sub(first)).filter(|_| is_fate) {
                lines[cause as usize].fate = id;
            }
        }
        (RunIndex { lines }, shown)
    }

    pub(super) fn line(&self, id: u64) -> Option<&Line> {
        self.lines.get(id.checked_sub(self.lines.first()?.id)? as usize)
    }

    /// Returns the lines with ids from `from` up to, but excluding, `until`.
    pub(super) fn between(&self, from: u64, until: u64) -> &[Line] {
        let position = |id: u64| self.lines.partition_point(|line| line.id < id);
        &self.lines[position(from)..position(until.max(from))]
    }

    /// Returns the lines from time `from` up to and including time `until`.
    pub(super) fn during(&self, from: Time, until: Time) -> &[Line] {
        let rest = &self.lines[self.lines.partition_point(|line| line.at < from)..];
        &rest[..rest.partition_point(|line| line.at <= until)]
    }

    pub(super) fn cause(&self, line: &Line) -> Option<&Line> {
        self.line(line.cause?)
    }

    /// Iterates over a line and its chain of causes, latest first.
    pub(super) fn causes<'a>(&'a self, line: &'a Line) -> impl Iterator<Item = &'a Line> {
        std::iter::successors(Some(line), |line| self.cause(line))
    }

    /// Returns the line at which a message, request or reply first arrives or is lost.
    pub(super) fn fate(&self, sent: &Line) -> Option<&Line> {
        self.line(sent.fate)
    }

    /// Returns the line at which a message, request or reply first arrives.
    pub(super) fn arrival(&self, sent: &Line) -> Option<&Line> {
        self.fate(sent).filter(|fate| !matches!(fate.event, Event::Lost(_)))
    }

    /// Iterates over the effects of the handler that runs at `step`.
    pub(super) fn effects<'a>(&'a self, step: &'a Line) -> impl Iterator<Item = &'a Line> {
        self.between(step.id + 1, u64::MAX).iter().take_while(|line| line.cause == Some(step.id))
    }

    /// Returns the first delivery of a message, if `arrival` is a further one.
    pub(super) fn original_of(&self, arrival: &Line) -> Option<&Line> {
        let sent = self.cause(arrival).filter(|sent| sent.is_send() && arrival.is_arrival())?;
        self.arrival(sent).filter(|first| first.id < arrival.id)
    }

    /// Returns the latest arrival that has overtaken `arrival` on its link.
    pub(super) fn overtaker_of(&self, arrival: &Line) -> Option<&Line> {
        let sent = self.cause(arrival).filter(|sent| sent.is_send() && arrival.is_arrival())?;
        self.between(sent.id, arrival.id).iter().rev().find(|other| {
            other.is_arrival()
                && other.who == arrival.who
                && other.peer == arrival.peer
                && other.cause > arrival.cause
        })
    }
}

/// An observer that adds the structured content to the lines. It must run after the `Trace` observer.
struct Indexer<'a> {
    lines: &'a RefCell<Vec<Line>>,
    /// Time before which lines may be discarded.
    keeps_from: Time,
    is_full: bool,
    /// Number of messages so far, by sender, receiver and kind.
    sent: BTreeMap<(Peer, Peer, &'static str), u64>,
    /// The latest operation of each process.
    open: BTreeMap<u32, u64>,
    /// The operation behind each process and serial number.
    operations: BTreeMap<(u32, u32), u64>,
    /// A digest of each node's disk.
    disks: BTreeMap<Peer, u64>,
}

impl Indexer<'_> {
    fn operation(&self, id: RequestId) -> u64 {
        self.operations.get(&(id.process, id.serial)).copied().unwrap_or(u64::MAX)
    }

    fn event(&mut self, event: &SimEvent<'_, AnyNode>) -> Event {
        match event {
            SimEvent::Work { work, .. } => match work {
                NodeInput::Boot => Event::Boot,
                NodeInput::Timer(_) => Event::Timer,
                NodeInput::Message { message, .. } => Event::Message(AnyNode::kind(message)),
                NodeInput::Request(request) => {
                    let (operation, attempt) = (self.operation(request.id), request.id.attempt);
                    Event::Request { operation, attempt, clock_error_ns: 0 }
                }
                NodeInput::Synced(_, result) => Event::Synced(*result),
                _ => Event::Other,
            },
            SimEvent::Dropped { why, .. } => Event::Lost(*why),
            SimEvent::Invoked(entry) => {
                self.open.insert(entry.process, entry.invoked_index);
                Event::Other
            }
            SimEvent::Attempt { id, .. } => {
                let open = self.open.get(&id.process).copied().unwrap_or(u64::MAX);
                Event::Attempt { operation: *self.operations.entry((id.process, id.serial)).or_insert(open) }
            }
            SimEvent::Completed(_) => Event::Completed,
            SimEvent::Injected(fault) => Event::Fault(fault.line),
            SimEvent::Ended(_) => Event::Other,
            SimEvent::Life { life, .. } => Event::Life(*life),
        }
    }
}

impl Observer<AnyNode> for Indexer<'_> {
    fn on_engine_event(
        &mut self,
        at: Time,
        _: Fingerprint,
        event: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        let event = self.event(event);
        let mut lines = self.lines.borrow_mut();
        lines.last_mut().into_iter().for_each(|line| line.event = event);
        if lines.len() > LINES_MAX {
            self.is_full = lines[LINES_MAX / 4].at > self.keeps_from;
            if self.is_full {
                return stop(at);
            }
            lines.drain(..LINES_MAX / 4);
        }
        ControlFlow::Continue(())
    }

    fn on_engine_step(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        let mut lines = self.lines.borrow_mut();
        let Some([handler, effects @ ..]) = last_step(&mut lines, step) else {
            return ControlFlow::Continue(());
        };
        if let Event::Request { clock_error_ns, .. } = &mut handler.event {
            *clock_error_ns = step.states.clock(step.node).wall(step.at).0.wrapping_sub(step.at.0) as i64;
        }
        if let Some(now) = step.states.disk(step.node).map(digest) {
            // A crash changes the disk too, so a boot does not count.
            handler.writes =
                self.disks.insert(step.node, now).unwrap_or(0) != now && handler.event != Event::Boot;
        }
        // The digest can miss a write, but a sync implies one. A sync after a sync is for the writes of earlier handlers.
        let syncs = step.effects.iter().any(|effect| matches!(effect, Effect::Sync(_)));
        handler.writes |= syncs && !matches!(handler.event, Event::Boot | Event::Synced(_));
        for (line, effect) in effects.iter_mut().zip(step.effects) {
            line.event = match effect {
                Effect::Send { to, message } => {
                    let kind = AnyNode::kind(message);
                    let number = self.sent.entry((step.node, *to, kind)).or_default();
                    *number += 1;
                    Event::Send { kind, number: *number }
                }
                _ if let Some((id, reply)) = &effect.reply() => {
                    let is_done = matches!(reply, Reply::Done(_) | Reply::Told(..));
                    Event::Reply { operation: self.operation(*id), attempt: id.attempt, is_done }
                }
                Effect::Sync(_) => Event::Sync,
                Effect::Status(status) => Event::Status(*status),
                Effect::Mark(_) => Event::Mark,
                _ => Event::Other,
            };
        }
        ControlFlow::Continue(())
    }

    fn has_stopped(&self) -> bool {
        self.is_full
    }
}

/// Returns the lines of the step that has just run: one for the handler, and one for each effect.
pub(super) fn last_step<'a>(lines: &'a mut [Line], step: &Step<'_, AnyNode>) -> Option<&'a mut [Line]> {
    let first = lines.len().checked_sub(step.effects.len() + 1)?;
    Some(&mut lines[first..])
}

/// Hashes the length and both ends of each file. This misses a write into the middle of a long file.
fn digest(disk: &Disk) -> u64 {
    disk.files().fold(0, |digest, file| {
        let bytes = disk.read(file);
        let compared = bytes.len().min(COMPARED_BYTES);
        content_hash(&(digest, bytes.len(), &bytes[..compared], &bytes[bytes.len() - compared..]))
    })
}
