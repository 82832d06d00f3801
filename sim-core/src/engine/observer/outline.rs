//! The outline of a run: the kinds of its events and effects, without their contents.
//!
//! An outline has no types of a model, so one [`Outliner`] can follow the event loop of any model. That is faster than
//! an observer of type-erased nodes, which allocates for every message.

use std::ops::ControlFlow;

use smallvec::SmallVec;

use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::observer::{Observer, SimEvent, Step};
use crate::env::fingerprint::Fingerprint;
use crate::nodes::machine::MachineEvent;
use crate::nodes::{Effect, Reply};
use crate::records::{ProcessEvent, Violation};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// Follows the outline of a run.
pub trait Outliner {
    /// Called before an event takes effect.
    fn event(&mut self, at: Time, event: EventOutline);
    /// Called after a handler has run.
    fn step(&mut self, step: &StepOutline<'_>);
}

/// The outline of a [`SimEvent`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventOutline {
    Input { node: Peer, input: InputOutline },
    Attempt { client: Peer, to: Peer },
    Life { node: Peer, life: ProcessEvent },
    Other,
}

/// The outline of a [`NodeInput`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InputOutline {
    Boot,
    Message(MessageOutline),
    Timer,
    Request,
    Synced,
    Other,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageOutline {
    pub kind: &'static str,
    pub bytes: u32,
}

/// The outline of a [`Step`].
#[derive(Debug)]
pub struct StepOutline<'a> {
    pub at: Time,
    pub node: Peer,
    /// See [`Node::progress`](crate::Node::progress). `None` if the node is down.
    pub progress: Option<u64>,
    pub effects: &'a [EffectOutline<'a>],
}

/// The outline of an [`Effect`].
#[derive(Clone, Copy, Debug)]
pub enum EffectOutline<'a> {
    Send { to: Peer, message: MessageOutline },
    Reply { client: Peer, is_done: bool },
    Arm { after: SimDuration },
    Sync,
    Log(&'a str),
    Mark(&'static str),
    Status { role: &'static str, epoch: u64 },
    Machine(&'a MachineEvent),
}

/// An observer that gives an [`Outliner`] the outline of what it sees.
#[expect(missing_debug_implementations, reason = "an outliner need not be printable")]
pub struct Outlined<'a>(pub &'a mut dyn Outliner);

impl EventOutline {
    pub fn of<N: EngineNode>(event: &SimEvent<'_, N>) -> EventOutline {
        match *event {
            SimEvent::Work { node, work } => EventOutline::Input { node, input: InputOutline::of(work) },
            SimEvent::Attempt { id, to } => EventOutline::Attempt { client: id.client, to },
            SimEvent::Life { node, life } => EventOutline::Life { node, life },
            _ => EventOutline::Other,
        }
    }
}

impl InputOutline {
    fn of<N: EngineNode>(input: &NodeInput<N>) -> InputOutline {
        match input {
            NodeInput::Boot => InputOutline::Boot,
            NodeInput::Message { message, .. } => InputOutline::Message(MessageOutline::of::<N>(message)),
            NodeInput::Timer(_) => InputOutline::Timer,
            NodeInput::Request(_) => InputOutline::Request,
            NodeInput::Synced(..) => InputOutline::Synced,
            _ => InputOutline::Other,
        }
    }
}

impl MessageOutline {
    #[inline(never)]
    fn of<N: EngineNode>(message: &N::Message) -> MessageOutline {
        MessageOutline { kind: N::kind(message), bytes: N::bytes(message) }
    }
}

impl<'a> EffectOutline<'a> {
    fn of<N: EngineNode>(effect: &'a Effect<N::Message, N::Timer>) -> Option<EffectOutline<'a>> {
        Some(match effect {
            Effect::Send { to, message } => {
                EffectOutline::Send { to: *to, message: MessageOutline::of::<N>(message) }
            }
            Effect::Reply { id, reply } => EffectOutline::Reply {
                client: id.client,
                is_done: matches!(reply, Reply::Done(_) | Reply::Told(..)),
            },
            Effect::ReplyReset(id) => EffectOutline::Reply { client: id.client, is_done: false },
            Effect::Arm { after, .. } => EffectOutline::Arm { after: *after },
            Effect::Sync(_) => EffectOutline::Sync,
            Effect::Log(line) => EffectOutline::Log(line),
            Effect::Mark(name) => EffectOutline::Mark(name),
            Effect::Status(status) => EffectOutline::Status { role: status.role, epoch: status.epoch },
            Effect::Machine(event) => EffectOutline::Machine(event),
            _ => return None,
        })
    }
}

impl Outlined<'_> {
    /// Passes on the outline of a step.
    #[inline(never)]
    pub fn step<N: EngineNode>(&mut self, step: &Step<'_, N>) {
        let mut effects = SmallVec::<EffectOutline<'_>, 16>::new();
        for effect in step.effects {
            if let Some(outline) = EffectOutline::of::<N>(effect) {
                effects.push(outline);
            }
        }
        let progress = step.states.get(step.node).map(N::progress);
        self.0.step(&StepOutline { at: step.at, node: step.node, progress, effects: &effects });
    }
}

impl<N: EngineNode> Observer<N> for Outlined<'_> {
    fn before(&mut self, at: Time, _: Fingerprint, event: &SimEvent<'_, N>) -> ControlFlow<Violation> {
        self.0.event(at, EventOutline::of(event));
        ControlFlow::Continue(())
    }

    fn after(&mut self, step: &Step<'_, N>) -> ControlFlow<Violation> {
        self.step(step);
        ControlFlow::Continue(())
    }
}
