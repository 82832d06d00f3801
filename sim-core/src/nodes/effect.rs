//! The effects that a node's handlers emit.

use crate::env::disk::SyncId;
use crate::nodes::machine::MachineEvent;
use crate::nodes::request::{Reply, RequestId};
use crate::records::TraceSpan;
use crate::records::audit::Fact;
use crate::records::history::Reason;
use crate::types::peer::Peer;
use crate::types::time::SimDuration;

/// A node's current role and epoch in its protocol. The run record logs every change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Status {
    /// Role name, such as `leader`, `follower` or `primary`. Fault targets and triggers can refer to it.
    pub role: &'static str,
    /// The term, view, ballot or epoch. 0 if the protocol has none.
    pub epoch: u64,
}

/// A side effect that a handler emits and the engine then executes.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Effect<M, T> {
    /// Send a message to a node, possibly the sender itself.
    Send {
        /// Destination node.
        to: Peer,
        /// The message to send.
        message: M,
    },
    /// Send a reply to a client.
    Reply {
        /// The request attempt being replied to.
        id: RequestId,
        /// The reply to send.
        reply: Reply,
    },
    /// Set a timer on the node's local clock.
    Arm {
        /// The timer to set.
        timer: T,
        /// Delay until the timer fires.
        after: SimDuration,
    },
    /// Cancel a timer.
    Disarm {
        /// The timer to cancel.
        timer: T,
    },
    /// Make all earlier writes durable (fsync).
    Sync(SyncId),
    /// Record a named event for counters and fault triggers.
    Mark(&'static str),
    /// Set the node's role and epoch.
    Status(Status),
    /// Record a sample of a named metric.
    Measure(&'static str, i64),
    /// Record a span of a request's trace.
    Span(Box<TraceSpan>),
    /// Stop the node with a reason, as a failed assertion or a full disk would.
    Halt(&'static str),
    /// End the process cleanly.
    Exit,
    /// Reply `Failed(Unreachable)`, because the connection on which the node passed the request on was reset.
    ReplyReset(RequestId),
    /// Show a line of the node's own log.
    Log(String),
    /// Add a fact to the audit trail.
    #[doc(hidden)]
    Audit(Fact),
    /// Report an event of the node's own machine.
    #[doc(hidden)]
    Machine(Box<MachineEvent>),
}

impl<M, T> Effect<M, T> {
    /// Returns the reply to a client that this effect sends, if any.
    #[must_use]
    #[inline]
    pub fn reply(&self) -> Option<(RequestId, &Reply)> {
        match self {
            Effect::Reply { id, reply } => Some((*id, reply)),
            Effect::ReplyReset(id) => Some((*id, &Reply::Failed(Reason::Unreachable))),
            _ => None,
        }
    }

    /// Converts the effect to other message and timer types.
    pub fn map<M2, T2>(self, message: impl FnOnce(M) -> M2, timer: impl FnOnce(T) -> T2) -> Effect<M2, T2> {
        match self {
            Effect::Send { to, message: inner } => Effect::Send { to, message: message(inner) },
            Effect::Reply { id, reply } => Effect::Reply { id, reply },
            Effect::Arm { timer: inner, after } => Effect::Arm { timer: timer(inner), after },
            Effect::Disarm { timer: inner } => Effect::Disarm { timer: timer(inner) },
            Effect::Sync(sync) => Effect::Sync(sync),
            Effect::Mark(name) => Effect::Mark(name),
            Effect::Status(status) => Effect::Status(status),
            Effect::Measure(name, value) => Effect::Measure(name, value),
            Effect::Span(span) => Effect::Span(span),
            Effect::Halt(reason) => Effect::Halt(reason),
            Effect::Exit => Effect::Exit,
            Effect::ReplyReset(id) => Effect::ReplyReset(id),
            Effect::Log(line) => Effect::Log(line),
            Effect::Audit(fact) => Effect::Audit(fact),
            Effect::Machine(event) => Effect::Machine(event),
        }
    }
}
