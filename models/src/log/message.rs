//! Messages between applications, brokers and the controller; timers.

use std::fmt;
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::value::{Key, Value};

use super::batch::{Batch, Entry, Record};
use super::groups::message::GroupMessage;
use super::metadata::Metadata;
use super::projection::message::ProjectionMessage;
use super::storage;
use super::transactions::message::TransactionMessage;

/// Messages of a partitioned log.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// A broker is alive. The first one of a life registers the broker.
    Heartbeat {
        /// Life of the broker, from 1 up.
        life: u32,
    },
    /// An application asks a broker for brokers and partitions.
    Ask,
    /// Brokers and partitions, from the controller or a broker.
    Metadata(Arc<Metadata>),
    /// A leader asks the controller to change the in-sync replicas, Kafka's `AlterPartition`.
    AlterIsr {
        /// The partition.
        partition: u32,
        /// Epoch of the leader.
        epoch: u64,
        /// State of the partition that the leader knows.
        version: u64,
        /// The in-sync replicas from now on, each with its life.
        isr: Vec<(Peer, u32)>,
    },
    /// A follower asks its leader for records.
    Fetch(Fetch),
    /// Records for a follower.
    Fetched {
        /// The partition.
        partition: u32,
        /// Epoch of the leader.
        epoch: u64,
        /// Offset of the first of them.
        offset: u64,
        /// The batches.
        entries: Vec<Entry>,
        /// High watermark of the leader.
        high_watermark: u64,
    },
    /// The log of a follower ends with records that the leader does not have.
    Diverged {
        /// The question that this message answers.
        fetch: Fetch,
        /// Latest epoch that both may have.
        common: u64,
        /// Where that epoch ends in the leader's log.
        end: u64,
    },
    /// A producer sends a batch.
    Produce {
        /// The partition.
        partition: u32,
        /// Number of the request.
        number: u64,
        /// The batch.
        batch: Arc<Batch>,
    },
    /// The result of a batch.
    Produced {
        /// The partition.
        partition: u32,
        /// Number of the request.
        number: u64,
        /// The result.
        outcome: Outcome,
    },
    /// A consumer asks for the records of a partition, from its beginning to the high watermark.
    Consume {
        /// The partition.
        partition: u32,
        /// Number of the read.
        number: u64,
        /// Key of the records that the application wants. The leader leaves out the others, which a consumer of Kafka
        /// would do itself.
        key: Option<Key>,
    },
    /// The records; nothing from a broker that cannot tell.
    Consumed {
        /// The partition.
        partition: u32,
        /// Number of the read.
        number: u64,
        /// Values of the records.
        values: Option<Vec<Value>>,
    },
    /// A message of a consumer group.
    Group(GroupMessage),
    /// A message of a transaction.
    Transaction(TransactionMessage),
    /// A message of a projection.
    Projection(ProjectionMessage),
    /// The leader has removed records that a follower lacks.
    Expired {
        /// The partition.
        partition: u32,
        /// Epoch of the leader.
        epoch: u64,
        /// Offset of the first record that is left.
        start: u64,
    },
}

/// A follower's question for records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Fetch {
    /// The partition.
    pub partition: u32,
    /// Epoch of the leader.
    pub epoch: u64,
    /// Life of the follower.
    pub life: u32,
    /// End of the follower's log.
    pub offset: u64,
    /// Epoch of its last batch.
    pub last_epoch: u64,
    /// It has waited for new records for long enough and wants a reply now.
    pub is_late: bool,
}

/// The result of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// It is in the log, from this offset on.
    Stored(u64),
    /// Refused: the broker does not lead the partition, or is down.
    NotLeader,
    /// Refused: fewer in-sync replicas than `min_insync_replicas`.
    NotEnoughReplicas,
    /// Refused: batches of the producer are missing before it.
    OutOfOrder,
    /// It is in the log of a broker that leads no more. The next leader may lack it.
    Lost,
    /// Refused: its transaction has ended.
    Fenced,
}

/// Timers of a partitioned log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A broker's next heartbeat is due.
    Heartbeat,
    /// A broker's next checkpoint is due.
    Checkpoint,
    /// The session of a broker may have ended.
    Session,
    /// A follower has waited for records of this partition.
    Fetch(u32),
    /// A producer has something to do for this partition.
    Send(u32),
    /// An application that knows no brokers asks again.
    Ask,
    /// An application repeats what is missing of this read.
    Read(u64),
    /// The session of a member or the rebalance of this group may have ended.
    Group(u32),
    /// A consumer has waited for records of this partition.
    Pull(u32),
    /// A consumer's next heartbeat is due.
    Beat,
    /// A consumer is done with a record.
    Work,
    /// A consumer should have polled.
    Poll,
    /// A consumer repeats what the coordinator has not answered.
    Retry,
    /// A consumer repeats what it writes.
    Write,
    /// Markers of this producer may be missing, or its transaction takes too long.
    Transaction(u32),
    /// An application repeats a query.
    Query(u64),
    /// An application produces background records.
    Background,
    /// A node of a projection writes a snapshot.
    Snapshot,
    /// A node of a projection begins a new version of the read model.
    Rebuild,
    /// A broker looks for old records to remove.
    Clean,
}

impl Message {
    /// Names of all kinds.
    pub(super) const KINDS: &'static [&'static str] = &[
        "heartbeat",
        "ask",
        "metadata",
        "isr",
        "fetch",
        "fetched",
        "diverged",
        "produce",
        "produced",
        "consume",
        "consumed",
        "join",
        "joined",
        "beat",
        "beaten",
        "leave",
        "commit",
        "committed",
        "pull",
        "pulled",
        "unreachable",
        "begin",
        "begun",
        "add",
        "added",
        "end",
        "ended",
        "fenced",
        "query",
        "answer",
        "expired",
    ];

    /// The name of its kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Heartbeat { .. } => "heartbeat",
            Message::Ask => "ask",
            Message::Metadata(_) => "metadata",
            Message::AlterIsr { .. } => "isr",
            Message::Fetch(_) => "fetch",
            Message::Fetched { .. } => "fetched",
            Message::Diverged { .. } => "diverged",
            Message::Produce { .. } => "produce",
            Message::Produced { .. } => "produced",
            Message::Consume { .. } => "consume",
            Message::Consumed { .. } => "consumed",
            Message::Group(message) => message.kind(),
            Message::Transaction(message) => message.kind(),
            Message::Projection(message) => message.kind(),
            Message::Expired { .. } => "expired",
        }
    }

    /// The values of clients in it.
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        let values = |records: &[Record], tell: &mut dyn FnMut(Carried<'_>)| {
            records.iter().for_each(|record| tell(Carried::Value(&record.value)));
        };
        match self {
            Message::Produce { batch, .. } => values(&batch.records, tell),
            Message::Fetched { entries, .. } => {
                entries.iter().for_each(|entry| values(&entry.batch.records, tell));
            }
            Message::Produced { partition, outcome: Outcome::Stored(position), .. } => {
                tell(Carried::Stored { log: *partition, position: *position });
            }
            Message::Group(message) => message.carries(tell),
            Message::Transaction(message) => message.carries(tell),
            _ => {}
        }
    }

    /// Its size on the wire.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        let sum = |sizes: &mut dyn Iterator<Item = u32>| sizes.fold(0, u32::saturating_add);
        32 + match self {
            Message::Metadata(metadata) => 32 * metadata.partitions.len() as u32,
            Message::AlterIsr { isr, .. } => 8 * isr.len() as u32,
            Message::Fetched { entries, .. } => {
                sum(&mut entries.iter().map(|entry| 16 + storage::size(&entry.batch)))
            }
            Message::Produce { batch, .. } => storage::size(batch),
            Message::Consumed { values, .. } => 16 * values.as_ref().map_or(0, Vec::len) as u32,
            Message::Group(message) => message.bytes(),
            Message::Transaction(message) => message.bytes(),
            _ => 16,
        }
    }

    /// What the operating system of a broker that is down answers.
    pub(super) fn refusal(&self) -> Option<Message> {
        match *self {
            Message::Group(ref message) => message.refusal().map(Message::Group),
            Message::Projection(ref message) => message.refusal().map(Message::Projection),
            Message::Produce { partition, number, .. } => {
                Some(Message::Produced { partition, number, outcome: Outcome::NotLeader })
            }
            Message::Consume { partition, number, .. } => {
                Some(Message::Consumed { partition, number, values: None })
            }
            _ => None,
        }
    }
}

/// `x3 235`, or the value alone.
fn record(record: &Record) -> String {
    record.key.map_or_else(|| record.value.to_string(), |key| format!("x{key} {}", record.value))
}

/// `[x3 235, x4 236]`.
fn records<'r>(records: impl Iterator<Item = &'r Record>) -> String {
    format!("[{}]", records.map(record).collect_vec().join(", "))
}

impl fmt::Debug for Message {
    /// One line: `produce p0 #7 [x1 235]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Heartbeat { life } => write!(f, "heartbeat of life {life}"),
            Message::Ask => f.write_str("ask for metadata"),
            Message::Metadata(metadata) => {
                write!(f, "metadata {}", metadata.version)?;
                let all = metadata.partitions.iter().zip(0..);
                all.take(8).try_for_each(|(partition, number)| {
                    let leader =
                        partition.leader.map_or_else(|| "no leader".to_string(), |own| own.to_string());
                    write!(f, ", p{number}: {leader} e{}", partition.epoch)
                })
            }
            Message::AlterIsr { partition, epoch, isr, .. } => {
                let isr: Vec<String> = isr.iter().map(|(replica, _)| replica.to_string()).collect_vec();
                write!(f, "in sync p{partition} e{epoch}: {}", isr.join(" "))
            }
            Message::Fetch(Fetch { partition, epoch, offset, .. }) => {
                write!(f, "fetch p{partition} e{epoch} from {offset}")
            }
            Message::Fetched { partition, epoch, offset, entries, high_watermark } => {
                let all = records(entries.iter().flat_map(|entry| &entry.batch.records));
                write!(
                    f,
                    "fetched p{partition} e{epoch} from {offset} {all}, high watermark {high_watermark}"
                )
            }
            Message::Diverged { fetch: Fetch { partition, epoch, .. }, common, end } => {
                write!(f, "diverged p{partition} e{epoch}: epoch {common} ends at {end}")
            }
            Message::Produce { partition, number, batch } => {
                write!(f, "produce p{partition} #{number} {}", records(batch.records.iter()))
            }
            Message::Produced { partition, number, outcome } => {
                write!(f, "produced p{partition} #{number}: ")?;
                match outcome {
                    Outcome::Stored(offset) => write!(f, "offset {offset}"),
                    Outcome::NotLeader => f.write_str("not the leader"),
                    Outcome::NotEnoughReplicas => f.write_str("not enough in-sync replicas"),
                    Outcome::OutOfOrder => f.write_str("out of order"),
                    Outcome::Lost => f.write_str("no longer the leader"),
                    Outcome::Fenced => f.write_str("the transaction has ended"),
                }
            }
            Message::Consume { partition, number, key } => {
                write!(f, "consume p{partition} #{number}")?;
                key.map_or(Ok(()), |key| write!(f, " x{key}"))
            }
            Message::Consumed { partition, number, values } => match values {
                Some(values) => write!(f, "consumed p{partition} #{number}: {} records", values.len()),
                None => write!(f, "consumed p{partition} #{number}: not the leader"),
            },
            Message::Group(message) => message.fmt(f),
            Message::Transaction(message) => message.fmt(f),
            Message::Projection(message) => message.fmt(f),
            Message::Expired { partition, epoch, start } => {
                write!(f, "expired p{partition} e{epoch}: the log begins at {start}")
            }
        }
    }
}
