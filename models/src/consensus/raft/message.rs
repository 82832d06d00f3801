//! Raft's messages and timers.
//!
//! Requests and replies are separate messages; a reply may be delayed, duplicated or lost. Every message fits in 64
//! bytes, because the engine stores messages inline in its event queue.

use std::hash::{Hash, Hasher};
use std::sync::Arc;
use std::{fmt, mem};

use sim_core::PayloadItem;

use super::log::entry::{Batch, Index, Payload, Position, Term};
use super::membership::Membership;

/// A message between Raft servers. The engine supplies the sender.
///
/// `repr(u64)` gives the discriminant a full word, so that messages are copied in aligned words. Misaligned copies
/// cause store-forwarding stalls.
#[derive(Clone, PartialEq)]
#[repr(u64)]
pub enum Message {
    /// RequestVote (§5.2, §5.4.1) or PreVote (dissertation §9.6).
    Vote {
        /// The candidate's term; for a pre-vote, the term it would start.
        term: Term,
        /// Index of the candidate's last log entry.
        last_index: Index,
        /// Term of the candidate's last log entry.
        last_term: Term,
        /// Whether this is a pre-vote.
        pre: bool,
        /// Whether a leadership transfer started the election, which overrides leader stickiness (dissertation §3.10).
        transfer: bool,
    },
    VoteReply {
        /// The voter's term; for a granted pre-vote, the term from the request.
        term: Term,
        /// Whether the vote was given.
        granted: bool,
        /// Whether this replies to a pre-vote.
        pre: bool,
    },
    /// AppendEntries (§5.3). A heartbeat is an append without entries.
    Append {
        /// The leader's term.
        term: Term,
        /// Index of the entry preceding `entries` (prevLogIndex).
        previous_index: Index,
        /// Term of the entry at `previous_index` (prevLogTerm).
        previous_term: Term,
        /// The leader's commit index.
        commit: Index,
        /// Number of the leader's latest heartbeat round. The follower echoes it, which lets the leader confirm its
        /// leadership for reads.
        round: u64,
        /// Entries to append; `None` for a heartbeat.
        entries: Option<Batch>,
    },
    /// Successful reply to `Append`.
    Accepted {
        /// The follower's term.
        term: Term,
        /// Highest index at which the follower's log is known to match the leader's.
        matched: Index,
        /// Heartbeat round copied from the `Append`.
        round: u64,
    },
    /// Rejection of `Append`: the follower's log does not match at `previous_index`, or the follower's term is newer
    /// than the leader's.
    Refused {
        /// The follower's term.
        term: Term,
        /// Copied from the rejected `Append`.
        previous_index: Index,
        /// Term of the follower's entry at `previous_index`, or 0 if the follower's log ends before that index (end of
        /// §5.3).
        conflict_term: Term,
        /// First index of `conflict_term` in the follower's log. If that log ends before `previous_index`, its last
        /// index plus 1. `Index::MAX` if the append had a stale term.
        conflict_index: Index,
        /// Heartbeat round copied from the `Append`; 0 if the append had a stale term.
        round: u64,
    },
    /// A chunk of InstallSnapshot (§7).
    Snapshot(Box<Chunk>),
    /// Reply to a snapshot chunk.
    SnapshotReply {
        /// The follower's term.
        term: Term,
        /// Last log index covered by the snapshot.
        index: Index,
        /// Number of bytes received so far.
        received: u64,
        /// Whether the follower has installed the snapshot or does not need it.
        installed: bool,
    },
    /// Instruction to start an election immediately, for a leadership transfer (dissertation §3.10).
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
    /// A server asks the leader for a read index (dissertation §6.4).
    ReadIndex {
        /// Request ID chosen by the sender.
        number: u64,
    },
    /// The leader's reply to `ReadIndex`.
    ReadIndexReply {
        /// Request ID from the `ReadIndex`.
        number: u64,
        /// Index up to which the requester must apply its log before it serves the read. `None` if the replying server
        /// is not the leader.
        index: Option<Index>,
    },
}

/// One chunk of a snapshot transfer.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Chunk {
    /// The leader's term.
    pub term: Term,
    /// Last log position covered by the snapshot.
    pub position: Position,
    /// Membership as of `position`.
    pub membership: Arc<Membership>,
    /// Byte offset of this chunk in the snapshot.
    pub offset: u64,
    /// Size of the whole snapshot in bytes.
    pub total: u64,
    /// Content of this chunk.
    pub bytes: Vec<u8>,
}

/// Timers of a Raft server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The election timeout may have expired.
    Election,
    /// The leader's heartbeat interval has elapsed.
    Heartbeat,
    /// The batch window has ended, so the leader sends the collected entries.
    Gather,
}

impl Hash for Message {
    /// Equivalent to the derived hash, with a fast path for `Append` and `Accepted`, the most common messages.
    #[inline(always)]
    fn hash<H: Hasher>(&self, state: &mut H) {
        mem::discriminant(self).hash(state);
        match self {
            Message::Append { term, previous_index, previous_term, commit, round, entries } => {
                (term, previous_index, previous_term, commit, round, entries).hash(state);
            }
            Message::Accepted { term, matched, round } => (term, matched, round).hash(state),
            rarer => rarer.hash_cold(state),
        }
    }
}

impl Message {
    /// Hashes the fields of all variants except `Append` and `Accepted`.
    #[inline(never)]
    fn hash_cold<H: Hasher>(&self, state: &mut H) {
        match self {
            Message::Append { .. } | Message::Accepted { .. } => {}
            Message::Vote { term, last_index, last_term, pre, transfer } => {
                (term, last_index, last_term, pre, transfer).hash(state);
            }
            Message::VoteReply { term, granted, pre } => (term, granted, pre).hash(state),
            Message::Refused { term, previous_index, conflict_term, conflict_index, round } => {
                (term, previous_index, conflict_term, conflict_index, round).hash(state);
            }
            Message::Snapshot(chunk) => chunk.hash(state),
            Message::SnapshotReply { term, index, received, installed } => {
                (term, index, received, installed).hash(state);
            }
            Message::TimeoutNow { term } => term.hash(state),
            Message::ReadIndex { number } => number.hash(state),
            Message::ReadIndexReply { number, index } => (number, index).hash(state),
        }
    }

    /// Returns the name of this message's kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Vote { pre: true, .. } => "pre-vote",
            Message::Vote { .. } => "vote",
            Message::VoteReply { pre: true, .. } => "pre-vote reply",
            Message::VoteReply { .. } => "vote reply",
            Message::Append { entries: None, .. } => "heartbeat",
            Message::Append { .. } => "append",
            Message::Accepted { .. } | Message::Refused { .. } => "append reply",
            Message::Snapshot(_) => "snapshot",
            Message::SnapshotReply { .. } => "snapshot reply",
            Message::TimeoutNow { .. } => "timeout now",
            Message::ReadIndex { .. } => "read index",
            Message::ReadIndexReply { .. } => "read index reply",
        }
    }

    /// Calls `emit` with each client value in this message.
    pub fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        let Message::Append { entries: Some(entries), .. } = self else { return };
        for entry in entries.iter() {
            if let Payload::Command(command) = &entry.payload {
                command.carries(emit);
            }
        }
    }

    /// Returns the message's size on the wire, excluding transport headers.
    #[must_use]
    #[inline(always)]
    pub fn bytes(&self) -> u32 {
        match self {
            Message::Append { entries: Some(Batch::One(entry)), .. } => 48 + entry.bytes(),
            Message::Append { entries: Some(Batch::Many(entries)), .. } => {
                48 + entries.iter().map(|entry| entry.bytes()).sum::<u32>()
            }
            Message::Append { .. } => 48,
            Message::Snapshot(chunk) => 64 + chunk.bytes.len() as u32,
            Message::Refused { .. } => 48,
            Message::Vote { .. } | Message::Accepted { .. } | Message::SnapshotReply { .. } => 32,
            Message::VoteReply { .. } | Message::TimeoutNow { .. } => 16,
            Message::ReadIndex { .. } | Message::ReadIndexReply { .. } => 24,
        }
    }
}

impl fmt::Debug for Message {
    /// Formats the message on one line, such as `append t3 after 4/2 commit 3 [5/3 write x1 7]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Vote { term, last_index, last_term, transfer, .. } => {
                let reason = if *transfer { " (transfer)" } else { "" };
                write!(f, "{} t{term} last {last_index}/{last_term}{reason}", self.kind())
            }
            Message::VoteReply { term, granted, .. } => {
                write!(f, "{} t{term} {}", self.kind(), if *granted { "granted" } else { "denied" })
            }
            Message::Append { term, previous_index, previous_term, commit, round, entries } => {
                write!(f, "{} t{term} after {previous_index}/{previous_term} commit {commit}", self.kind())?;
                if *round > 0 {
                    write!(f, " round {round}")?;
                }
                let Some(entries) = entries else { return Ok(()) };
                f.write_str(" [")?;
                for (position, entry) in entries.iter().enumerate() {
                    write!(f, "{}{entry}", if position == 0 { "" } else { ", " })?;
                }
                f.write_str("]")
            }
            Message::Accepted { term, matched, round } => {
                write!(f, "accepted t{term} up to {matched}")?;
                if *round > 0 { write!(f, " round {round}") } else { Ok(()) }
            }
            Message::Refused { term, conflict_index: Index::MAX, .. } => {
                write!(f, "refused t{term}, of an older term")
            }
            Message::Refused { term, previous_index, conflict_term, conflict_index, .. } => write!(
                f,
                "refused t{term} after {previous_index}, conflict at {conflict_index}/{conflict_term}"
            ),
            Message::Snapshot(chunk) => write!(
                f,
                "snapshot t{} of {} {} bytes {}..{} of {}",
                chunk.term,
                chunk.position,
                chunk.membership,
                chunk.offset,
                chunk.offset + chunk.bytes.len() as u64,
                chunk.total
            ),
            Message::SnapshotReply { term, index, received, installed } => {
                let what = if *installed { "installed" } else { "received" };
                write!(f, "snapshot reply t{term} of {index}: {what} {received}")
            }
            Message::TimeoutNow { term } => write!(f, "timeout now t{term}"),
            Message::ReadIndex { number } => write!(f, "read index #{number}"),
            Message::ReadIndexReply { number, index } => match index {
                Some(index) => write!(f, "read index reply #{number}: {index}"),
                None => write!(f, "read index reply #{number}: not the leader"),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sim_core::env::fingerprint::content_hash;

    use super::{Batch, Chunk, Membership, Message, Position};
    use crate::consensus::raft::log::entry::{Entry, Payload};

    /// A copy of the message variants in the same order, with a derived `Hash` to compare against.
    #[derive(Hash)]
    #[repr(u64)]
    enum Twin {
        Vote(u64, u64, u64, bool, bool),
        VoteReply(u64, bool, bool),
        Append(u64, u64, u64, u64, u64, Option<Batch>),
        Accepted(u64, u64, u64),
        Refused(u64, u64, u64, u64, u64),
        Snapshot(Box<Chunk>),
        SnapshotReply(u64, u64, u64, bool),
        TimeoutNow(u64),
        ReadIndex(u64),
        ReadIndexReply(u64, Option<u64>),
    }

    #[test]
    fn every_kind_is_hashed_as_derived() {
        let (term, round, commit, number) = (3, 4, 5, 6);
        let (previous_index, previous_term, matched, index) = (7, 2, 9, 8);
        let (conflict_term, conflict_index) = (1, 11);
        let chunk = Box::new(Chunk {
            term,
            position: Position { index, term, chain: 99 },
            membership: Arc::new(Membership::of(Vec::new())),
            offset: 1,
            total: 3,
            bytes: vec![1, 2],
        });
        let vote = Message::Vote { term, last_index: 8, last_term: 2, pre: true, transfer: false };
        let reply = Message::VoteReply { term, granted: true, pre: false };
        let done = Message::SnapshotReply { term, index, received: 12, installed: true };
        let refused = Message::Refused { term, previous_index, conflict_term, conflict_index, round };
        let mut pairs = vec![
            (vote, Twin::Vote(3, 8, 2, true, false)),
            (reply, Twin::VoteReply(3, true, false)),
            (Message::Accepted { term, matched, round }, Twin::Accepted(3, 9, 4)),
            (refused, Twin::Refused(3, 7, 1, 11, 4)),
            (Message::Snapshot(chunk.clone()), Twin::Snapshot(chunk)),
            (done, Twin::SnapshotReply(3, 8, 12, true)),
            (Message::TimeoutNow { term }, Twin::TimeoutNow(3)),
            (Message::ReadIndex { number }, Twin::ReadIndex(6)),
            (Message::ReadIndexReply { number, index: Some(8) }, Twin::ReadIndexReply(6, Some(8))),
            (Message::ReadIndexReply { number, index: None }, Twin::ReadIndexReply(6, None)),
        ];
        let entry = |index| Arc::new(Entry::new(index, 3, Payload::Noop));
        for list in [vec![], vec![entry(8)], vec![entry(8), entry(9)]] {
            let (entries, same) = (Batch::of(list.clone()), Batch::of(list));
            let append = Message::Append { term, previous_index, previous_term, commit, round, entries };
            pairs.push((append, Twin::Append(3, 7, 2, 5, 4, same)));
        }
        for (message, twin) in pairs {
            assert_eq!(content_hash(&message), content_hash(&twin), "{message:?}");
        }
    }
}
