//! Messages between transactional producers and their coordinator.

use std::fmt;

use sim_core::PayloadItem;

use crate::messaging::log::groups::message::report_consumed;

/// Transaction messages. Each request carries the producer's boot count, so the coordinator can reject requests from
/// before a restart.
#[derive(Clone, PartialEq, Hash)]
pub enum TransactionMessage {
    /// A producer initialises itself, which aborts any transaction that it left open (`InitProducerId`).
    Begin {
        /// The producer's boot count.
        life: u32,
    },
    /// The coordinator's reply to `Begin`.
    Begun {
        /// Epoch of the producer's next transaction.
        epoch: u64,
    },
    /// A producer adds partitions to its transaction before writing to them.
    Add {
        /// The producer's boot count.
        life: u32,
        epoch: u64,
        /// Partitions to add.
        partitions: Vec<u32>,
    },
    /// Reply to `Add`: the partitions are part of the transaction.
    Added { epoch: u64 },
    /// A producer commits its transaction, together with the offsets of the records that it consumed.
    End {
        /// The producer's boot count.
        life: u32,
        epoch: u64,
        /// Generation of the consumer in its group.
        generation: u64,
        /// The boot count in the consumer's group member ID.
        member: u32,
        /// Offset of the next record, by partition.
        offsets: Vec<(u32, u64)>,
    },
    /// The coordinator's reply to `End`.
    Ended {
        epoch: u64,
        /// Outcome of the transaction: committed, aborted or still open.
        result: TransactionResult,
    },
    /// The coordinator rejects a request because it knows a later epoch or boot count.
    Fenced {
        /// Epoch in the refused message.
        epoch: u64,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TransactionResult {
    /// The transaction's records and offsets are visible.
    Committed,
    /// The transaction's records and offsets are discarded.
    Aborted,
    /// The transaction is still open: the consumer must retry in the group's new generation.
    Open,
}

impl TransactionMessage {
    /// Returns the name of the message kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            TransactionMessage::Begin { .. } => "begin",
            TransactionMessage::Begun { .. } => "begun",
            TransactionMessage::Add { .. } => "add",
            TransactionMessage::Added { .. } => "added",
            TransactionMessage::End { .. } => "end",
            TransactionMessage::Ended { .. } => "ended",
            TransactionMessage::Fenced { .. } => "fenced",
        }
    }

    /// Calls `visit` with each log range that this message commits.
    pub(in crate::messaging::log) fn carries(&self, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        if let TransactionMessage::End { offsets, .. } = self {
            report_consumed(offsets, visit);
        }
    }

    /// Returns the message's size on the wire in bytes, excluding the header.
    pub(in crate::messaging::log) fn bytes(&self) -> u32 {
        match self {
            TransactionMessage::Add { partitions, .. } => 16 + 4 * partitions.len() as u32,
            TransactionMessage::End { offsets, .. } => 32 + 12 * offsets.len() as u32,
            _ => 16,
        }
    }
}

impl fmt::Debug for TransactionMessage {
    /// Formats the message on one line: `add p3 p5 to transaction 7`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TransactionMessage::Begin { life } => write!(f, "begin life {life}"),
            TransactionMessage::Begun { epoch } => write!(f, "begun, next transaction {epoch}"),
            TransactionMessage::Add { epoch, partitions, .. } => {
                f.write_str("add ")?;
                partitions.iter().try_for_each(|partition| write!(f, "p{partition} "))?;
                write!(f, "to transaction {epoch}")
            }
            TransactionMessage::Added { epoch } => write!(f, "added to transaction {epoch}"),
            TransactionMessage::End { epoch, offsets, .. } => {
                write!(f, "commit transaction {epoch}")?;
                offsets.iter().try_for_each(|(partition, offset)| write!(f, " p{partition} {offset}"))
            }
            TransactionMessage::Ended { epoch, result } => {
                let result = match result {
                    TransactionResult::Committed => "committed",
                    TransactionResult::Aborted => "aborted",
                    TransactionResult::Open => "repeat in the new generation",
                };
                write!(f, "transaction {epoch}: {result}")
            }
            TransactionMessage::Fenced { epoch } => write!(f, "transaction {epoch}: fenced"),
        }
    }
}
