//! Converts events and effects to the rows of a recording.
//!
//! Faults, operations and messages are numbered from the start of the run, so a partial recording uses the same numbers
//! as a full one.

use std::fmt::{Debug, Display};

use super::encode_peer;
use super::texts::Texts;
use crate::collections::FxIndexMap;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::observer::SimEvent;
use crate::nodes::{Effect, Reply, RequestId};
use crate::observers::trace::{EXIT, process_event_name};
use crate::records::Injection;
use crate::records::history::Outcome;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// The kind of a row that sends a message to a node.
pub(super) const SEND: &str = "send";

/// One event, before it is split into columns.
#[derive(Default)]
pub(super) struct Row<'a> {
    pub(super) what: &'static str,
    pub(super) who: Option<Peer>,
    pub(super) peer: Option<Peer>,
    pub(super) word: &'a str,
    pub(super) content: Content<'a>,
    pub(super) number: u64,
}

/// The source of a row's text. Only a row in the recorded range is formatted.
#[derive(Default)]
pub(super) enum Content<'a> {
    #[default]
    None,
    Value(&'a dyn Debug),
    Line(&'a dyn Display),
}

/// The numbers that rows have had so far.
#[derive(Default)]
pub(super) struct Numbering {
    /// Number of operations invoked so far, which is also the number given to the latest one.
    operations: u64,
    processes: FxIndexMap<u32, Process>,
    /// Number of faults injected so far, which is also the number given to the latest one.
    faults: u64,
    /// The number of each active fault, by its line and its start.
    active_faults: FxIndexMap<(usize, Time), u64>,
    /// Number of messages sent, by sender, receiver and kind.
    sent: FxIndexMap<(i64, i64, u32), u32>,
}

/// The operations of a client's process.
#[derive(Clone, Copy, Default)]
struct Process {
    /// The number of the latest.
    running: u64,
    /// The serials and the numbers of the last two that have sent an attempt.
    attempted: [(u32, u64); 2],
}

impl Row<'_> {
    /// Returns whether the row sends something that can arrive.
    pub(super) fn sets_out(&self) -> bool {
        matches!(self.what, SEND | "reply" | "attempt")
    }
}

impl Numbering {
    /// Returns the counts of [`Recording::sent_before`](super::Recording::sent_before).
    pub(super) fn sent_counts(&self) -> Vec<(i64, i64, u32, u32)> {
        let mut counts =
            Vec::from_iter(self.sent.iter().map(|(&(from, to, kind), &count)| (from, to, kind, count)));
        counts.sort_unstable();
        counts
    }

    pub(super) fn event<'a, N: EngineNode>(&mut self, event: &'a SimEvent<'_, N>) -> Row<'a> {
        match event {
            SimEvent::Work { node, work } => Row { who: Some(*node), ..self.input(work) },
            SimEvent::Dropped { from, to, kind, why: reason } => {
                let content =
                    reason.as_ref().map_or(Content::Line(&"receiver down"), |why| Content::Value(why));
                Row { what: "drop", who: Some(*to), peer: Some(*from), word: kind, content, number: 0 }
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
                let number = self.process(entry.process).running;
                Row { what: "complete", peer: entry.answered_by, word, number, ..Row::default() }
            }
            SimEvent::Injected(fault) => {
                Row { what: "fault", number: self.injected(fault), ..Row::default() }
            }
            SimEvent::Ended(fault) => {
                let number = self.active_faults.swap_remove(&(fault.line, fault.at)).unwrap_or(0);
                Row { what: "heal", number, ..Row::default() }
            }
            SimEvent::Life { node, life } => {
                Row { what: process_event_name(*life), who: Some(*node), ..Row::default() }
            }
        }
    }

    fn input<'a, N: EngineNode>(&self, input: &'a NodeInput<N>) -> Row<'a> {
        match input {
            NodeInput::Boot => Row { what: "boot", ..Row::default() },
            NodeInput::Message { from, message } => {
                Row { what: "message", peer: Some(*from), word: N::kind(message), ..Row::default() }
            }
            NodeInput::Timer(timer) => {
                Row { what: "timer", content: Content::Value(timer), ..Row::default() }
            }
            NodeInput::Request(request) => {
                let (peer, number) = (Some(request.id.client), self.operation_of(request.id));
                Row { what: "request", peer, number, ..Row::default() }
            }
            NodeInput::Synced(_, result) => {
                Row { what: "synced", content: Content::Value(result), ..Row::default() }
            }
            NodeInput::Faster => Row { what: "faster", ..Row::default() },
            NodeInput::Slower { .. } => Row { what: "slower", ..Row::default() },
            NodeInput::Stop => Row { what: "stop", ..Row::default() },
            NodeInput::Disconnect(peer) => Row { what: "disconnect", peer: Some(*peer), ..Row::default() },
        }
    }

    /// Returns `None` for an effect that has no row of its own, such as setting a timer.
    pub(super) fn effect<'a, N: EngineNode>(
        &mut self,
        node: Peer,
        effect: &'a Effect<N::Message, N::Timer>,
        texts: &mut Texts,
    ) -> Option<Row<'a>> {
        let who = Some(node);
        Some(match effect {
            Effect::Send { to, message } => {
                let (peer, word) = (Some(*to), N::kind(message));
                let count =
                    self.sent.entry((encode_peer(who), encode_peer(peer), texts.index(word))).or_insert(0);
                *count += 1;
                Row {
                    what: SEND,
                    who,
                    peer,
                    word,
                    content: Content::Value(message),
                    number: u64::from(*count),
                }
            }
            Effect::Reply { .. } | Effect::ReplyReset(_) => {
                let (id, reply) = effect.reply()?;
                let (word, content) = match reply {
                    Reply::Done(answer) | Reply::Told(answer, _) => ("done", Content::Value(answer)),
                    Reply::Redirect(_) => ("redirect", Content::Value(reply)),
                    Reply::Rejected => ("rejected", Content::None),
                    Reply::Failed(reason) => ("failed", Content::Value(reason)),
                    Reply::Reset => ("reset", Content::None),
                };
                Row {
                    what: "reply",
                    who,
                    peer: Some(id.client),
                    word,
                    content,
                    number: self.operation_of(id),
                }
            }
            Effect::Mark(word) => Row { what: "mark", who, word, ..Row::default() },
            Effect::Status(status) => {
                Row { what: "status", who, word: status.role, number: status.epoch, ..Row::default() }
            }
            Effect::Halt(word) => Row { what: "halt", who, word, ..Row::default() },
            Effect::Exit => Row { what: "halt", who, word: EXIT, ..Row::default() },
            Effect::Log(line) => Row { what: "log", who, content: Content::Line(line), ..Row::default() },
            Effect::Machine(event) if event.peer().is_some() => return None,
            Effect::Machine(event) => {
                Row { what: "log", who, content: Content::Line(event), ..Row::default() }
            }
            Effect::Arm { .. }
            | Effect::Disarm { .. }
            | Effect::Sync(_)
            | Effect::Measure(..)
            | Effect::Audit(_)
            | Effect::Span(_) => return None,
        })
    }

    fn process(&self, process: u32) -> Process {
        self.processes.get(&process).copied().unwrap_or_default()
    }

    fn invoked(&mut self, process: u32) -> u64 {
        self.operations += 1;
        self.processes.entry(process).or_default().running = self.operations;
        self.operations
    }

    fn attempted(&mut self, id: RequestId) -> u64 {
        let Process { running, attempted } = self.processes.entry(id.process).or_default();
        if attempted[0].0 != id.serial {
            *attempted = [(id.serial, *running), attempted[0]];
        }
        *running
    }

    /// Returns the number of the operation that an attempt belongs to.
    fn operation_of(&self, id: RequestId) -> u64 {
        let attempted = self.process(id.process).attempted;
        attempted.iter().find(|(serial, _)| *serial == id.serial).map_or(0, |(_, operation)| *operation)
    }

    fn injected(&mut self, fault: &Injection) -> u64 {
        self.faults += 1;
        self.active_faults.insert((fault.line, fault.at), self.faults);
        self.faults
    }
}
