//! Messages, timers and disk records of Multi-Paxos.

use std::fmt::{self, Debug, Formatter};
use std::sync::Arc;

use sim_core::PayloadItem;

use crate::kit::Command;
use crate::kit::wal::codec::{Reader, Writer};

/// A proposal number. No two servers use the same ballot, and 0 is lower than all real ballots.
pub type Ballot = u64;

/// The number of a consensus instance, which is a log position starting at 1 (§3).
pub type Instance = u64;

/// A value that can be chosen: a command, or `None` for the no-op with which a new leader fills a gap (§3).
pub type Value = Option<Arc<Command>>;

/// The latest proposal that an acceptor has accepted in an instance.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Vote {
    /// Ballot of the accepted proposal.
    pub ballot: Ballot,
    /// The accepted value.
    pub value: Value,
}

/// Messages between servers.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// Phase 1a, for all instances from `first` onward.
    Prepare {
        /// The proposer's ballot.
        ballot: Ballot,
        /// The first instance that the request covers.
        first: Instance,
    },
    /// Phase 1b: the acceptor promises to accept no lower ballot.
    Promise {
        /// Ballot of the `Prepare` to which this replies.
        ballot: Ballot,
        /// First instance of that `Prepare`.
        first: Instance,
        /// The proposals that the acceptor has accepted from `first` onward.
        votes: Vec<(Instance, Vote)>,
    },
    /// Phase 2a, for consecutive instances.
    Accept {
        /// The proposer's ballot.
        ballot: Ballot,
        /// Instance of the first value.
        first: Instance,
        /// A value for each instance.
        values: Vec<Value>,
        /// The leader knows that all instances up to this one are chosen.
        chosen: Instance,
    },
    /// Phase 2b: the acceptor has accepted the values.
    Accepted {
        /// Ballot of the accepted proposal.
        ballot: Ballot,
        /// The first accepted instance.
        first: Instance,
        /// Number of consecutive accepted instances.
        count: u64,
    },
    /// Rejects a request because the sender knows a higher ballot (§2.2).
    Refused {
        /// The higher ballot.
        ballot: Ballot,
    },
    /// Announces that all instances up to `chosen` are chosen (§2.3).
    Chosen {
        /// The leader's ballot.
        ballot: Ballot,
        /// The last instance of the chosen prefix.
        chosen: Instance,
    },
    /// The leader's periodic heartbeat, which also announces the chosen prefix.
    Heartbeat {
        /// The leader's ballot.
        ballot: Ballot,
        /// The last instance of the chosen prefix.
        chosen: Instance,
    },
    /// A lagging server requests chosen values.
    Missing {
        /// The first instance that the server lacks.
        first: Instance,
    },
    /// Reply to `Missing`: the chosen values of consecutive instances.
    Learn {
        /// Instance of the first value.
        first: Instance,
        /// A value for each instance.
        values: Vec<Value>,
    },
    /// Before serving a read, the leader asks acceptors to confirm that they know no higher ballot.
    Confirm {
        /// The leader's ballot.
        ballot: Ballot,
        /// ID of the read.
        read: u64,
    },
    /// Reply to `Confirm`: the acceptor knows no higher ballot.
    Confirmed {
        /// The leader's ballot.
        ballot: Ballot,
        /// ID of the read.
        read: u64,
    },
}

/// Timers of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Time to start phase 1 with a higher ballot.
    Stand,
    /// The leader's next heartbeat is due.
    Heartbeat,
}

impl Message {
    /// Names of all message kinds.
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

    /// Returns the name of the message kind.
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

    /// Passes each client value in this message to the callback.
    pub fn carries(&self, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        let values: Vec<&Value> = match self {
            Message::Accept { values, .. } | Message::Learn { values, .. } => {
                values.iter().collect::<Vec<_>>()
            }
            Message::Promise { votes, .. } => votes.iter().map(|(_, vote)| &vote.value).collect::<Vec<_>>(),
            _ => return,
        };
        values.into_iter().flatten().for_each(|command| command.carries(visit));
    }

    /// Returns the message's size on the wire, in bytes.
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

/// Formats a value as its operation, or as `no-op`.
pub(super) fn format_value(value: &Value) -> String {
    value.as_ref().map_or_else(|| "no-op".to_string(), |command| command.operation.to_string())
}

impl Debug for Message {
    /// Formats the message on one line: `accept b3 from 7 [write x1 235], chosen up to 6`.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let list = |values: &[Value]| values.iter().map(format_value).collect::<Vec<_>>().join(", ");
        match self {
            Message::Prepare { ballot, first } => write!(f, "prepare b{ballot} from {first}"),
            Message::Promise { ballot, first, votes } => {
                let vote = |(instance, vote): &(Instance, Vote)| {
                    format!("{instance}: {} b{}", format_value(&vote.value), vote.ballot)
                };
                let votes: Vec<String> = votes.iter().map(vote).collect();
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

/// A record in the acceptor's on-disk log.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Record {
    /// The acceptor promised this ballot.
    Promise(Ballot),
    /// The acceptor accepted a value in `instance`. At that time, this server knew the chosen values of all instances
    /// up to `chosen`.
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

    use sim_core::{Call, Key, Operation};

    use super::{Record, Vote};
    use crate::kit::Command;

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
