//! Messages between servers, timers, and the record of epochs on disk.

use std::fmt;
use std::sync::Arc;

use sim_core::{PayloadItem, Peer};

use crate::kit::Command;
use crate::kit::replicated_log::{Entry, Position};
use crate::kit::wal::codec::{Reader, Writer};

/// A candidate for leadership. Candidates compare by current epoch, then last transaction, then server id; the greatest
/// wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Candidate {
    /// The last epoch whose initial history the candidate has accepted.
    pub current: u64,
    /// Position (zxid) of the candidate's last transaction.
    pub last: Position,
    pub server: Peer,
}

/// Messages between Zab servers, named as in the paper where it defines them.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// An election vote, or a leader's announcement to a server that is still voting.
    Vote {
        /// Round of the election.
        round: u64,
        /// The best candidate that the sender knows.
        candidate: Candidate,
        /// Whether the sender is the candidate and already leads.
        leads: bool,
    },
    /// Phase 1: a follower reports its last promised epoch to the leader.
    CEpoch {
        /// The follower's last promised epoch.
        promised: u64,
    },
    /// Phase 1: the leader proposes an epoch later than all reported ones.
    NewEpoch { epoch: u64 },
    /// Phase 1: a follower accepts the new epoch and describes its history.
    AckEpoch {
        epoch: u64,
        /// Whether the follower made its promise of this epoch to this leader, and has not restarted since. Only such
        /// replies count toward the quorum.
        is_promise: bool,
        /// The last epoch whose initial history the follower has accepted.
        current: u64,
        /// The last position of each epoch in the follower's history.
        history: Vec<Position>,
    },
    /// Phase 2: the leader sends the transactions that a follower is missing.
    NewLeader {
        /// Epoch of the leader.
        epoch: u64,
        /// Position of the last transaction that the follower keeps from its own history.
        after: Position,
        /// The transactions that follow `after`.
        entries: Vec<Arc<Entry>>,
    },
    /// Phase 3: the leader proposes transactions.
    Propose {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of transactions that precede `entries`.
        after: u64,
        entries: Vec<Arc<Entry>>,
    },
    /// A follower confirms that it has the leader's history on disk up to `index`.
    Ack {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of transactions on the follower's disk.
        index: u64,
    },
    /// The leader announces that transactions up to `index` are committed.
    Commit {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of committed transactions.
        index: u64,
    },
    /// The leader's heartbeat.
    Ping {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of committed transactions.
        index: u64,
    },
    /// A follower's reply to `Ping`.
    Pong,
    /// A follower forwards a client's command to the leader.
    Forward(Command),
    /// A follower requests the leader's latest position before it serves a read.
    Sync {
        /// Sequence number of this request, which the `Synced` reply repeats.
        number: u64,
    },
    /// The leader's reply to `Sync`.
    Synced {
        /// Sequence number of the `Sync` request.
        number: u64,
        /// Position of the leader's last transaction.
        last: Position,
    },
}

/// Timers of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Heartbeats and retransmissions are due.
    Beat,
    /// The election's final wait for a better candidate has ended.
    Elected,
    /// The follower has not heard from its leader within the timeout.
    Lost,
}

impl Message {
    /// The names of all message kinds.
    pub(super) const KINDS: &'static [&'static str] = &[
        "vote",
        "cepoch",
        "new-epoch",
        "ack-epoch",
        "new-leader",
        "propose",
        "ack",
        "commit",
        "ping",
        "pong",
        "forward",
        "sync",
        "synced",
    ];

    /// Returns the name of the message's kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Vote { .. } => "vote",
            Message::CEpoch { .. } => "cepoch",
            Message::NewEpoch { .. } => "new-epoch",
            Message::AckEpoch { .. } => "ack-epoch",
            Message::NewLeader { .. } => "new-leader",
            Message::Propose { .. } => "propose",
            Message::Ack { .. } => "ack",
            Message::Commit { .. } => "commit",
            Message::Ping { .. } => "ping",
            Message::Pong => "pong",
            Message::Forward(_) => "forward",
            Message::Sync { .. } => "sync",
            Message::Synced { .. } => "synced",
        }
    }

    /// Passes each client value in the message to the callback.
    pub fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        match self {
            Message::NewLeader { entries, .. } | Message::Propose { entries, .. } => {
                let commands = entries.iter().filter_map(|entry| entry.command.as_ref());
                commands.for_each(|command| command.carries(emit));
            }
            Message::Forward(command) => command.carries(emit),
            _ => {}
        }
    }

    /// Returns the message's size on the wire, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        32 + match self {
            Message::NewLeader { entries, .. } | Message::Propose { entries, .. } => {
                entries.iter().map(|entry| entry.bytes()).sum()
            }
            Message::AckEpoch { history, .. } => 16 * history.len() as u32,
            Message::Forward(_) => 48,
            _ => 16,
        }
    }
}

/// Formats a transaction's operation, or `-` if it has none.
pub(super) fn describe_entry(entry: &Entry) -> String {
    entry.command.as_ref().map_or_else(|| "-".to_string(), |command| command.operation.to_string())
}

impl fmt::Debug for Message {
    /// Formats the message on one line, such as `propose e2 after 7 [write x1 235]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = self.kind();
        let list = |entries: &[Arc<Entry>]| {
            entries.iter().map(|entry| describe_entry(entry)).collect::<Vec<_>>().join(", ")
        };
        match self {
            Message::Vote { candidate, leads: true, .. } => write!(f, "{kind}: {} leads", candidate.server),
            Message::Vote { round, candidate: Candidate { current, last, server }, .. } => {
                write!(f, "{kind} round {round} for {server}, e{current} with {last}")
            }
            Message::CEpoch { promised } => write!(f, "{kind}: promised e{promised}"),
            Message::NewEpoch { epoch } => write!(f, "{kind} e{epoch}"),
            Message::AckEpoch { epoch, current, history, .. } => {
                let last = history.last().copied().unwrap_or_default();
                write!(f, "{kind} e{epoch}, has e{current} with {last}")
            }
            Message::NewLeader { epoch, after, entries } => {
                write!(f, "{kind} e{epoch} after {after} [{}]", list(entries))
            }
            Message::Propose { epoch, after, entries } => {
                write!(f, "{kind} e{epoch} after {after} [{}]", list(entries))
            }
            Message::Ack { epoch, index }
            | Message::Commit { epoch, index }
            | Message::Ping { epoch, index } => {
                write!(f, "{kind} e{epoch} up to {index}")
            }
            Message::Pong => f.write_str(kind),
            Message::Forward(command) => write!(f, "{kind} {}", command.operation),
            Message::Sync { number } => write!(f, "{kind} {number}"),
            Message::Synced { number, last } => write!(f, "{kind} {number}: {last}"),
        }
    }
}

/// The log record that stores a server's epochs. All other log records are transactions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Epochs {
    /// The last epoch that the server has promised (f.p in the paper).
    pub(super) promised: u64,
    /// The last epoch whose initial history the server has accepted (f.a in the paper).
    pub(super) current: u64,
}

impl Epochs {
    /// Encodes the record. `end` is the index of the last transaction in the history.
    pub(super) fn write(self, end: u64, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        // The leading 0 distinguishes this record from transactions, whose indexes start at 1.
        [0, self.promised, self.current, end].into_iter().for_each(|number| writer.number(number));
    }

    /// Decodes the epochs and the end of the history. Returns `None` for any other record.
    pub(super) fn read(record: &[u8]) -> Option<(Epochs, u64)> {
        let mut reader = Reader(record);
        reader.number().filter(|index| *index == 0)?;
        let epochs = Epochs { promised: reader.number()?, current: reader.number()? };
        let end = reader.number()?;
        reader.is_empty().then_some((epochs, end))
    }
}
