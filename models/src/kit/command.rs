//! The command that a replicated log carries: a client's operation with its session.

use sim_core::carried::Carried;
use sim_core::value::Operation;

use crate::wal::bytes::{Reader, Sink, Writer};

/// A client's operation, and whose it is.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Command {
    /// The client's logical process: one session each.
    pub process: u32,
    /// The operation's number within it.
    pub serial: u32,
    /// What is asked.
    pub operation: Operation,
}

impl Command {
    /// Writes it as part of a record.
    #[inline]
    pub fn write<S: Sink>(&self, writer: &mut Writer<'_, S>) {
        writer.number(u64::from(self.process));
        writer.number(u64::from(self.serial));
        writer.operation(&self.operation);
    }

    /// The value that it brings, if any.
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        if let Some(value) = self.operation.call.value() {
            tell(Carried::Value(value));
        }
    }

    /// Reads it back; `None` if the bytes are something else.
    #[must_use]
    pub fn read(reader: &mut Reader<'_>) -> Option<Command> {
        Some(Command {
            process: u32::try_from(reader.number()?).ok()?,
            serial: u32::try_from(reader.number()?).ok()?,
            operation: reader.operation()?,
        })
    }
}
