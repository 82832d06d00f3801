//! The messages and timers of an etcd member.

use std::fmt;

use sim_core::Context;

pub(super) use crate::consensus::raft::message::Message as RaftMessage;
use crate::kit::Command;

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

/// A message between members.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    Raft(RaftMessage),
    /// A write that a follower forwards to its leader (`MsgProp`). It has no reply.
    Proposal(Box<Command>),
    /// A member that has started opens a connection.
    Connect,
    /// The reply to `Connect`.
    Connected,
}

/// The timers of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    Tick,
    /// A member that has started checks whether it may advance its ticks, at most this many more times.
    Advance(u8),
    /// The oldest write may have reached the request timeout.
    Write,
    /// The request for a read index has had no reply.
    ReadIndex,
    /// A commit of the backend begins or ends.
    Backend,
    /// A planned stop ends its wait for requests, or checks the leadership transfer.
    Stop,
}

impl Message {
    pub(super) fn kind(&self) -> &'static str {
        match self {
            Message::Raft(message) => message.kind(),
            Message::Proposal(_) => "proposal",
            Message::Connect | Message::Connected => "connect",
        }
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Raft(message) => message.fmt(f),
            Message::Proposal(command) => write!(f, "proposal {}", command.operation),
            Message::Connect => f.write_str("connect"),
            Message::Connected => f.write_str("connected"),
        }
    }
}
