//! Messages and timers of the workers, the storage and the lock service.

use std::fmt::{self, Debug, Formatter};

use sim_core::{Key, PayloadItem};

use super::record::Record;
use crate::kit::lease;

/// A worker's message sequence number, as (boot count, counter). The storage ignores out-of-order messages, to mimic an
/// ordered connection.
pub type MessageSeq = (u32, u64);

/// Messages of the lock service model.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Message {
    /// A message to or from the lock service.
    Lock(lease::Message),
    /// A worker reads a record from the storage.
    Read {
        /// Fencing token of the worker.
        token: lease::Token,
        /// The worker's sequence number for this message.
        order: MessageSeq,
        /// Key of the record.
        key: Option<Key>,
    },
    /// A worker writes a record back.
    Write {
        /// Fencing token of the worker.
        token: lease::Token,
        /// The worker's sequence number for this message.
        order: MessageSeq,
        /// Key of the record.
        key: Option<Key>,
        /// The new contents of the record.
        record: Record,
    },
    /// The storage returns a record.
    Found {
        /// Sequence number of the `Read` to which this replies.
        order: MessageSeq,
        /// The current contents of the record.
        record: Record,
    },
    /// The storage confirms that a write is durable.
    Written {
        /// Sequence number of the `Write` to which this replies.
        order: MessageSeq,
    },
    /// The storage rejects a request because it has seen a newer fencing token.
    Refused {
        /// Sequence number of the rejected request.
        order: MessageSeq,
    },
}

/// Timers of the lock service model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A timer of the lock service or of its client.
    Lock(lease::Timer),
    /// The work between a read and a write is done.
    Work,
    /// A request to the storage has timed out.
    Silence,
}

impl From<lease::Message> for Message {
    fn from(message: lease::Message) -> Message {
        Message::Lock(message)
    }
}

impl TryFrom<Message> for lease::Message {
    type Error = ();
    fn try_from(message: Message) -> Result<lease::Message, ()> {
        if let Message::Lock(message) = message { Ok(message) } else { Err(()) }
    }
}

impl From<lease::Timer> for Timer {
    fn from(timer: lease::Timer) -> Timer {
        Timer::Lock(timer)
    }
}

impl Message {
    /// Names of all message kinds.
    pub(super) const KINDS: &'static [&'static str] =
        &[lease::Message::KIND, "read", "write", "found", "written", "refused"];

    /// Returns the name of the message kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Lock(_) => lease::Message::KIND,
            Message::Read { .. } => "read",
            Message::Write { .. } => "write",
            Message::Found { .. } => "found",
            Message::Written { .. } => "written",
            Message::Refused { .. } => "refused",
        }
    }

    /// Passes each client value in this message to the callback.
    pub fn carries(&self, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        if let Message::Write { record, .. } | Message::Found { record, .. } = self {
            visit(PayloadItem::Value(&record.value));
        }
    }

    /// Returns the message's size on the wire, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        48 + match self {
            Message::Write { record, .. } | Message::Found { record, .. } => record.bytes(),
            _ => 0,
        }
    }
}

impl Debug for Message {
    /// Formats the message on one line: `write x1 = 235, token 3`.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let name = |key: &Option<Key>| key.map_or_else(|| "record".to_string(), |key| format!("x{key}"));
        match self {
            Message::Lock(message) => message.fmt(f),
            Message::Read { token, key, .. } => write!(f, "read {}, token {token}", name(key)),
            Message::Write { token, key, record, .. } => {
                write!(f, "write {} = {}, token {token}", name(key), record.value)
            }
            Message::Found { record, .. } => write!(f, "found {}", record.value),
            Message::Written { .. } => f.write_str("written"),
            Message::Refused { .. } => f.write_str("refused: a newer token was seen"),
        }
    }
}
