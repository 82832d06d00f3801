//! The command that a replicated log carries: a client's operation with its session.

use sim_core::{Operation, PayloadItem};

use crate::kit::wal::codec::{Reader, Sink, Writer};

/// A client's operation, with the session identifiers used to deduplicate it.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Command {
    /// Client process; each process has one session.
    pub process: u32,
    /// Sequence number of the operation within its session.
    pub serial: u32,
    /// Operation to apply to the state machine.
    pub operation: Operation,
}

impl Command {
    /// Encodes the command as part of a record.
    #[inline]
    #[doc(hidden)]
    pub fn write<S: Sink>(&self, writer: &mut Writer<'_, S>) {
        writer.number(u64::from(self.process));
        writer.number(u64::from(self.serial));
        writer.operation(&self.operation);
    }

    /// Calls `emit` with the command's client value, if it has one.
    pub fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        if let Some(value) = self.operation.call.value() {
            emit(PayloadItem::Value(value));
        }
    }

    /// Decodes a command. Returns `None` if the bytes are malformed.
    #[must_use]
    #[doc(hidden)]
    pub fn read(reader: &mut Reader<'_>) -> Option<Command> {
        Some(Command {
            process: u32::try_from(reader.number()?).ok()?,
            serial: u32::try_from(reader.number()?).ok()?,
            operation: reader.operation()?,
        })
    }
}
