//! Messages and timers of Patroni's members and the DCS.

use std::fmt;
use std::sync::Arc;

use sim_core::Peer;

use super::dcs::Keys;
use crate::kit::replicated_log::Position;
use crate::stores::primary_backup::message as base;

/// Identifies a request: the sender's boot, and a sequence number within it.
pub(super) type CallId = (u32, u32);

/// Messages of a Patroni cluster.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// Log entries and their confirmations, on a replication connection.
    Wal(base::Message),
    /// A standby opens a replication connection, with the last position of each epoch in its log.
    Connect(Vec<Position>),
    /// A standby's periodic sign of life.
    Status,
    /// The reply to `Connect`.
    Streaming,
    /// The replication connection is refused or closed.
    Closed,
    /// A request to the DCS.
    Dcs(CallId, DcsRequest),
    /// The DCS's machine has accepted the request's connection.
    Accepted(CallId),
    /// The keys after a request, or `None` for a refused connection or an error.
    DcsReply(CallId, Option<Arc<Keys>>),
    /// Requests `Changed` once the leader key is newer than this revision.
    Watch(u64),
    /// The leader key has this new revision.
    Changed(u64),
    /// A call of another member's REST API: `GET /patroni`, or `POST /failsafe`.
    Api { id: CallId, failsafe: bool },
    /// The member's state, or `None` if the call failed.
    ApiReply(CallId, Option<MemberState>),
}

/// A request to the DCS.
#[derive(Clone, Debug, PartialEq, Hash)]
pub enum DcsRequest {
    Read,
    /// Creates the leader key, or refreshes it and stores the sender's log position.
    Claim {
        epoch: u64,
        is_primary: bool,
        position: u64,
    },
    /// Deletes the leader key, and stores the sender's log position.
    Release {
        position: u64,
    },
    /// Writes the sync key, if it still has this version.
    Sync {
        version: u64,
        standbys: Vec<Peer>,
    },
    /// Refreshes the sender's member key.
    Touch {
        may_be_synchronous: bool,
    },
}

/// The state that a member's REST API reports.
#[derive(Clone, Copy, Debug, PartialEq, Hash)]
pub struct MemberState {
    pub(super) is_primary: bool,
    pub(super) position: u64,
}

/// Timers of a Patroni cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A timer of the database.
    Database(base::Timer),
    /// Patroni's loop has slept, or has waited for other members' replies.
    Loop,
    /// A try of a DCS request times out, or the wait before the next one ends.
    Dcs,
    /// A member repeats a watch that may not have reached the DCS.
    Watch,
    /// PostgreSQL has finished its promotion or its shutdown checkpoint.
    Server,
    /// Patroni notices that a promotion has ended.
    Wake,
    /// A standby connects, or sends its status.
    Receiver,
    /// `wal_sender_timeout` may have passed for this standby.
    Sender(Peer),
    /// The DCS deletes expired keys.
    Expiry,
}

impl Message {
    pub(super) const KINDS: &'static [&'static str] =
        &["append", "confirm", "missing", "connection", "dcs", "api"];

    pub(super) fn kind(&self) -> &'static str {
        match self {
            Message::Wal(message) => message.kind(),
            Message::Connect(_) | Message::Status | Message::Streaming | Message::Closed => "connection",
            Message::Api { .. } | Message::ApiReply(..) => "api",
            _ => "dcs",
        }
    }
}

impl fmt::Debug for Message {
    /// Formats the message on one line, such as `dcs: leader n1`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Message::Wal(message) => return message.fmt(f),
            Message::Connect(_) => "start replication",
            Message::Status => "standby status",
            Message::Streaming => "streaming",
            Message::Closed => "connection closed",
            Message::Dcs(_, DcsRequest::Read) => "read keys",
            Message::Dcs(_, DcsRequest::Claim { .. }) => "write leader key",
            Message::Dcs(_, DcsRequest::Release { .. }) => "delete leader key",
            Message::Dcs(_, DcsRequest::Sync { .. }) => "write sync key",
            Message::Dcs(_, DcsRequest::Touch { .. }) => "write member key",
            Message::Accepted(_) => "connection accepted",
            Message::DcsReply(_, Some(keys)) => match keys.leader {
                Some(leader) => return write!(f, "dcs: leader {leader}"),
                None => "dcs: no leader",
            },
            Message::DcsReply(_, None) | Message::ApiReply(_, None) => "request failed",
            Message::Watch(_) => "watch leader key",
            Message::Changed(_) => "leader key changed",
            Message::Api { failsafe: true, .. } => "POST /failsafe",
            Message::Api { .. } => "GET /patroni",
            Message::ApiReply(_, Some(MemberState { is_primary, position })) => {
                return write!(f, "{} at {position}", if *is_primary { "primary" } else { "replica" });
            }
        })
    }
}
