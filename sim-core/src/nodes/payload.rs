//! Structured descriptions of message payloads. Failure explanations use them to trace a client's value from node to
//! node.

use crate::types::value::Value;

/// An item in a message's payload.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum PayloadItem<'a> {
    /// A value that a client wrote or receives in a reply.
    Value(&'a Value),
    /// A report that a record is stored at a position in a log.
    Stored {
        /// Index of the log.
        log: u32,
        /// Position of the record in the log.
        position: u64,
    },
    /// A range of log records that is being forwarded or acknowledged.
    Passed {
        /// Index of the log.
        log: u32,
        /// Start of the range, inclusive.
        from: u64,
        /// End of the range, exclusive.
        until: u64,
    },
}
