//! Messages between servers, timers, and records on disk.

use std::fmt::{self, Debug, Formatter};
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::lists::CollectVec as _;

use crate::kit::Command;
use crate::wal::bytes::{Reader, Writer};

/// Number of a proposal. Each server has numbers of its own; 0 is lower than all of them.
pub type Ballot = u64;

/// Number of an instance of consensus, from 1 up: a place in the log (§3).
pub type Instance = u64;

/// A value that can be chosen: a command, or nothing where a new leader fills a gap (§3).
pub type Value = Option<Arc<Command>>;

/// The latest proposal that an acceptor has accepted in an instance.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Vote {
    /// Number of the proposal.
    pub ballot: Ballot,
    /// Its value.
    pub value: Value,
}

/// Messages between servers.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// Phase 1a, for all instances from this one on.
    Prepare {
        /// Number of the proposal.
        ballot: Ballot,
        /// The first instance.
        first: Instance,
    },
    /// Phase 1b: the acceptor will accept no lower number.
    Promise {
        /// Number in the message that this one answers.
        ballot: Ballot,
        /// The first instance in that message.
        first: Instance,
        /// What it has accepted from there on.
        votes: Vec<(Instance, Vote)>,
    },
    /// Phase 2a, for some instances in a row.
    Accept {
        /// Number of the proposal.
        ballot: Ballot,
        /// The first instance.
        first: Instance,
        /// A value for each instance.
        values: Vec<Value>,
        /// All instances up to this one are chosen.
        chosen: Instance,
    },
    /// Phase 2b: the acceptor has accepted the values.
    Accepted {
        /// Number of the proposal.
        ballot: Ballot,
        /// The first instance.
        first: Instance,
        /// Number of instances.
        count: u64,
    },
    /// The acceptor has promised a higher number (§2.2).
    Refused {
        /// That number.
        ballot: Ballot,
    },
    /// All instances up to this one are chosen (§2.3).
    Chosen {
        /// Number of the leader's proposals.
        ballot: Ballot,
        /// The last instance.
        chosen: Instance,
    },
    /// The same, repeated as a sign of life.
    Heartbeat {
        /// Number of the leader's proposals.
        ballot: Ballot,
        /// The last instance.
        chosen: Instance,
    },
    /// A server asks for chosen values.
    Missing {
        /// The first instance.
        first: Instance,
    },
    /// Chosen values.
    Learn {
        /// The first instance.
        first: Instance,
        /// A value for each instance.
        values: Vec<Value>,
    },
    /// The leader asks whether anybody has outbid it.
    Confirm {
        /// Number of its proposals.
        ballot: Ballot,
        /// Number of the read.
        read: u64,
    },
    /// Not as far as this acceptor knows.
    Confirmed {
        /// Number of the leader's proposals.
        ballot: Ballot,
        /// Number of the read.
        read: u64,
    },
}

/// Timers of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// It is time for a proposal with a higher number.
    Stand,
    /// The leader's next heartbeat is due.
    Heartbeat,
}

impl Message {
    /// Names of all kinds.
    pub(super) const KINDS: &'static [&'static str] = &[
        "prepare",
        "promise",
        "accept",
        "accepted",
        "refused",
        "chosen",
        "heartbeat",
        "missing",
        "learn",
        "confirm",
        "confirmed",
    ];

    /// The name of its kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Prepare { .. } => "prepare",
            Message::Promise { .. } => "promise",
            Message::Accept { .. } => "accept",
            Message::Accepted { .. } => "accepted",
            Message::Refused { .. } => "refused",
            Message::Chosen { .. } => "chosen",
            Message::Heartbeat { .. } => "heartbeat",
            Message::Missing { .. } => "missing",
            Message::Learn { .. } => "learn",
            Message::Confirm { .. } => "confirm",
            Message::Confirmed { .. } => "confirmed",
        }
    }

    /// The values of clients in it.
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        let values: Vec<&Value> = match self {
            Message::Accept { values, .. } | Message::Learn { values, .. } => values.iter().collect_vec(),
            Message::Promise { votes, .. } => votes.iter().map(|(_, vote)| &vote.value).collect_vec(),
            _ => return,
        };
        values.into_iter().flatten().for_each(|command| command.carries(tell));
    }

    /// Its size on the wire.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        let size = |value: &Value| if value.is_some() { 48 } else { 16 };
        32 + match self {
            Message::Accept { values, .. } | Message::Learn { values, .. } => values.iter().map(size).sum(),
            Message::Promise { votes, .. } => votes.iter().map(|(_, vote)| 16 + size(&vote.value)).sum(),
            _ => 0,
        }
    }
}

/// A value in a word or two.
pub(super) fn told(value: &Value) -> String {
    value.as_ref().map_or_else(|| "no-op".to_string(), |command| command.operation.to_string())
}

impl Debug for Message {
    /// One line: `accept b3 from 7 [write x1 235], chosen up to 6`.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let list = |values: &[Value]| values.iter().map(told).collect_vec().join(", ");
        match self {
            Message::Prepare { ballot, first } => write!(f, "prepare b{ballot} from {first}"),
            Message::Promise { ballot, first, votes } => {
                let vote = |(instance, vote): &(Instance, Vote)| {
                    format!("{instance}: {} b{}", told(&vote.value), vote.ballot)
                };
                let votes: Vec<String> = votes.iter().map(vote).collect_vec();
                write!(f, "promise b{ballot} from {first} [{}]", votes.join(", "))
            }
            Message::Accept { ballot, first, values, chosen } => {
                write!(f, "accept b{ballot} from {first} [{}], chosen up to {chosen}", list(values))
            }
            Message::Accepted { ballot, first, count } => {
                write!(f, "accepted b{ballot} {first} to {}", (first + count).saturating_sub(1))
            }
            Message::Refused { ballot } => write!(f, "refused, promised b{ballot}"),
            Message::Chosen { ballot, chosen } => write!(f, "chosen b{ballot} up to {chosen}"),
            Message::Heartbeat { ballot, chosen } => write!(f, "heartbeat b{ballot}, chosen up to {chosen}"),
            Message::Missing { first } => write!(f, "missing from {first}"),
            Message::Learn { first, values } => write!(f, "learn from {first} [{}]", list(values)),
            Message::Confirm { ballot, read } => write!(f, "confirm b{ballot} for read {read}"),
            Message::Confirmed { ballot, read } => write!(f, "confirmed b{ballot} for read {read}"),
        }
    }
}

/// A record on disk.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Record {
    /// The acceptor promised a number.
    Promise(Ballot),
    /// It accepted a value in an instance, at a time when it knew all instances up to `chosen`.
    Vote { instance: Instance, vote: Vote, chosen: Instance },
}

impl Record {
    pub(super) fn write(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        let (instance, vote, chosen) = match self {
            Record::Promise(ballot) => {
                writer.byte(0);
                return writer.number(*ballot);
            }
            Record::Vote { instance, vote, chosen } => (*instance, vote, *chosen),
        };
        writer.byte(1 + u8::from(vote.value.is_some()));
        [instance, vote.ballot, chosen].into_iter().for_each(|number| writer.number(number));
        if let Some(command) = &vote.value {
            command.write(&mut writer);
        }
    }

    pub(super) fn read(bytes: &[u8]) -> Option<Record> {
        let mut reader = Reader(bytes);
        let kind = reader.byte()?;
        if kind == 0 {
            return Some(Record::Promise(reader.number()?));
        }
        let (instance, ballot, chosen) = (reader.number()?, reader.number()?, reader.number()?);
        let value = match kind {
            1 => None,
            _ => Some(Arc::new(Command::read(&mut reader)?)),
        };
        reader.is_empty().then_some(Record::Vote { instance, vote: Vote { ballot, value }, chosen })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{Record, Vote};
    use crate::kit::Command;
    use sim_core::value::{Call, Key, Operation};

    #[test]
    fn records_read_back_as_written() {
        let operation = Operation { key: Some(Key(3)), call: Call::Write(7.into()) };
        let command = Some(Arc::new(Command { process: 300, serial: 6, operation }));
        let vote = |value| Record::Vote { instance: 200, vote: Vote { ballot: 9, value }, chosen: 199 };
        for record in [Record::Promise(1_000), vote(None), vote(command)] {
            let mut bytes = Vec::new();
            record.write(&mut bytes);
            assert_eq!(Record::read(&bytes), Some(record));
            assert!((0..bytes.len()).all(|length| Record::read(&bytes[..length]).is_none()));
        }
    }
}
