//! Conversions between the raft crate's types and Squall's: node IDs, messages, and the commands in log entries.

use std::fmt;
use std::hash::{Hash, Hasher};

use raft::eraftpb::{Entry, Message, MessageType};
use squall::models::Command;
use squall::prelude::Peer;

/// Returns a node's Raft ID. The ID 0 means "none", so `n0` has the ID 1.
pub fn id(peer: Peer) -> u64 {
    peer.index() as u64 + 1
}

pub fn peer(id: u64) -> Option<Peer> {
    id.checked_sub(1).map(|index| Peer::node(index as u32))
}

pub fn encode(command: &Command) -> Vec<u8> {
    serde_json::to_vec(&(command.process, command.serial, &command.operation)).expect("a command is JSON")
}

/// Returns `None` for the empty entry that a new leader appends.
pub fn decode(entry: &Entry) -> Option<Command> {
    (!entry.data.is_empty()).then(|| {
        let (process, serial, operation) =
            serde_json::from_slice(&entry.data).expect("an entry is a command");
        Command { process, serial, operation }
    })
}

/// A Raft message with the `Hash` that Squall requires, and a `Debug` that fits on one line of a trace.
#[derive(Clone)]
pub struct Envelope(pub Message);

/// Declares the types of messages that these servers send. Each kind has the name of its `MessageType`.
macro_rules! kinds {
    ($($kind:ident),*) => {
        pub const KINDS: &[&str] = &[$(stringify!($kind)),*];

        pub fn kind(message: &Message) -> &'static str {
            match message.msg_type {
                $(MessageType::$kind => stringify!($kind),)*
                other => unreachable!("no server sends {other:?}"),
            }
        }
    };
}

kinds!(
    MsgRequestPreVote,
    MsgRequestPreVoteResponse,
    MsgRequestVote,
    MsgRequestVoteResponse,
    MsgAppend,
    MsgAppendResponse,
    MsgHeartbeat,
    MsgHeartbeatResponse
);

impl Hash for Envelope {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let Message { msg_type, term, log_term, index, commit, reject, reject_hint, context, .. } = &self.0;
        (msg_type, term, log_term, index, commit, reject, reject_hint, context).hash(state);
        self.0.entries.iter().for_each(|entry| (entry.term, &entry.data).hash(state));
    }
}

impl fmt::Debug for Envelope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Message { term, log_term, index, commit, reject, entries, .. } = &self.0;
        let mut fields = f.debug_struct(kind(&self.0));
        let numbers = [("term", *term), ("index", *index), ("log_term", *log_term), ("commit", *commit)];
        for (name, number) in numbers.into_iter().chain([("entries", entries.len() as u64)]) {
            if number != 0 {
                fields.field(name, &number);
            }
        }
        if *reject {
            fields.field("reject", reject);
        }
        fields.finish()
    }
}
