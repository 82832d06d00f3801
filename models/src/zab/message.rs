//! Messages between servers, timers, and the record of epochs on disk.

use std::fmt;
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;

use crate::kit::Command;
use crate::kit::replicated_log::{Entry, Position};
use crate::wal::bytes::{Reader, Writer};

/// A candidate for leadership. The greatest has the latest history: the last epoch that began with it there, its last
/// transaction, and its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Candidate {
    /// Last epoch whose initial history it has.
    pub current: u64,
    /// Its last transaction.
    pub last: Position,
    /// The candidate.
    pub server: Peer,
}

/// Messages between servers. The names are the paper's, where it has one.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// A server that looks for a leader tells its vote, or a leader tells that it leads.
    Vote {
        /// Round of the election.
        round: u64,
        /// The best candidate that the sender knows.
        candidate: Candidate,
        /// The candidate is the sender, and leads.
        leads: bool,
    },
    /// Phase 1: a follower tells the leader the last epoch that it has promised.
    CEpoch {
        /// That epoch.
        promised: u64,
    },
    /// The leader proposes a later one.
    NewEpoch {
        /// The epoch.
        epoch: u64,
    },
    /// A follower accepts it.
    AckEpoch {
        /// The epoch.
        epoch: u64,
        /// It had not promised this epoch before, or not to another leader.
        is_promise: bool,
        /// Last epoch whose initial history it has.
        current: u64,
        /// Last position of each epoch in its history.
        history: Vec<Position>,
    },
    /// Phase 2: the leader sends what a follower's history lacks.
    NewLeader {
        /// Epoch of the leader.
        epoch: u64,
        /// Last position that the follower keeps.
        after: Position,
        /// Transactions behind it.
        entries: Vec<Arc<Entry>>,
    },
    /// Phase 3: the leader proposes transactions.
    Propose {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of transactions before them.
        after: u64,
        /// The transactions.
        entries: Vec<Arc<Entry>>,
    },
    /// A follower has the leader's history up to here on disk.
    Ack {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of transactions.
        index: u64,
    },
    /// A majority has it.
    Commit {
        /// Epoch of the leader.
        epoch: u64,
        /// Number of transactions.
        index: u64,
    },
    /// The leader gives a sign of life.
    Ping {
        /// Its epoch.
        epoch: u64,
        /// Number of committed transactions.
        index: u64,
    },
    /// So does a follower.
    Pong,
    /// A follower passes on a client's command.
    Forward(Command),
    /// A follower asks for everything up to now.
    Sync {
        /// Number of its question.
        number: u64,
    },
    /// The leader answers.
    Synced {
        /// Number of the question.
        number: u64,
        /// Its last transaction.
        last: Position,
    },
}

/// Timers of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// It is time for heartbeats, and for messages that may be lost.
    Beat,
    /// No better candidate has turned up.
    Elected,
    /// The leader is silent.
    Lost,
}

impl Message {
    /// Names of all kinds.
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

    /// The name of its kind.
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

    /// The values of clients in it.
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        match self {
            Message::NewLeader { entries, .. } | Message::Propose { entries, .. } => {
                let commands = entries.iter().filter_map(|entry| entry.command.as_ref());
                commands.for_each(|command| command.carries(tell));
            }
            Message::Forward(command) => command.carries(tell),
            _ => {}
        }
    }

    /// Its size on the wire.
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

/// A transaction in words.
pub(super) fn told(entry: &Entry) -> String {
    entry.command.as_ref().map_or_else(|| "-".to_string(), |command| command.operation.to_string())
}

impl fmt::Debug for Message {
    /// One line: `propose e2 after 7 [write x1 235]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = self.kind();
        let list = |entries: &[Arc<Entry>]| entries.iter().map(|entry| told(entry)).collect_vec().join(", ");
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

/// The record of a server's epochs. All other records are transactions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Epochs {
    /// Last epoch that it has promised, the paper's f.p.
    pub(super) promised: u64,
    /// Last epoch whose initial history it has, the paper's f.a.
    pub(super) current: u64,
}

impl Epochs {
    /// Writes the record. The history ends at this index.
    pub(super) fn write(self, end: u64, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        // No transaction has this index.
        [0, self.promised, self.current, end].into_iter().for_each(|number| writer.number(number));
    }

    /// The epochs of a record, and the end of the history; `None` if it is something else.
    pub(super) fn read(record: &[u8]) -> Option<(Epochs, u64)> {
        let mut reader = Reader(record);
        reader.number().filter(|index| *index == 0)?;
        let epochs = Epochs { promised: reader.number()?, current: reader.number()? };
        let end = reader.number()?;
        reader.is_empty().then_some((epochs, end))
    }
}
