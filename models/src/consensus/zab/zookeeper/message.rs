//! Messages between ZooKeeper servers, and their timers.

use std::fmt;

use sim_core::Peer;

use crate::consensus::zab::message::Candidate;
use crate::consensus::zab::{self};

/// A packet on the election port or on a connection between a follower and the leader.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// An election vote.
    Vote(Notification),
    /// A TCP segment.
    Segment {
        /// The connection's number, which the follower chooses. A later connection has a higher number.
        connection: u64,
        /// Number of messages that the sender has received in order.
        ack: u64,
        /// A message with its sequence number, from 0.
        data: Option<(u64, zab::Message)>,
    },
    /// The sender has closed or refused the connection.
    Close {
        /// The connection's number.
        connection: u64,
    },
}

/// A server's vote. A server that is not looking reports the vote that ended its last election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Notification {
    pub(super) round: u64,
    pub(super) vote: Candidate,
    pub(super) is_looking: bool,
    /// Whether the sender has just started. Its peers repeat their last notification on the new connection.
    pub(super) is_first: bool,
}

/// Timers of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A looking server's wait for a notification has ended.
    Poll,
    /// The server has set up or shut down its role.
    RoleChange,
    /// The follower tries again to connect to the leader.
    Connect,
    /// A step of the new leader has taken `initLimit` ticks.
    InitLimit,
    /// Half a tick has passed on the leader.
    Ping,
    /// The socket to this peer has timed out.
    Silence(Peer),
    /// TCP retransmits to this peer.
    Retransmit(Peer),
    /// TCP's delayed acknowledgement to this peer is due.
    Ack(Peer),
}

impl Message {
    /// The names of all message kinds: Zab's, followed by TCP's.
    pub(super) const KINDS: &'static [&'static str] = &{
        let mut kinds = ["tcp-close"; zab::Message::KINDS.len() + 2];
        kinds.split_at_mut(zab::Message::KINDS.len()).0.copy_from_slice(zab::Message::KINDS);
        kinds[zab::Message::KINDS.len()] = "tcp-ack";
        kinds
    };

    pub(super) fn kind(&self) -> &'static str {
        match self {
            Message::Vote(_) => "vote",
            Message::Segment { data, .. } => data.as_ref().map_or("tcp-ack", |(_, message)| message.kind()),
            Message::Close { .. } => "tcp-close",
        }
    }

    /// Returns the Zab message that a segment carries.
    pub(super) fn payload(&self) -> Option<&zab::Message> {
        match self {
            Message::Segment { data: Some((_, message)), .. } => Some(message),
            _ => None,
        }
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Vote(Notification { round, vote, is_looking, .. }) => {
                zab::Message::Vote { round: *round, candidate: *vote, leads: !is_looking }.fmt(f)
            }
            Message::Segment { data: Some((_, message)), .. } => message.fmt(f),
            _ => f.write_str(self.kind()),
        }
    }
}
