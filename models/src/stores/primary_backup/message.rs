//! Messages and timers of the databases, the lock service and the sentinels.

use std::fmt;
use std::sync::Arc;

use sim_core::PayloadItem;
use sim_core::records::debug_format::humanize;

use crate::kit::lease;
use crate::kit::replicated_log::{Entry, Position};

/// Messages of a primary-replica cluster.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// A request to or reply from the lock service.
    Lock(lease::Message),
    /// Log entries from the primary to a replica.
    Append {
        /// Epoch of the primary.
        epoch: u64,
        /// Position before the first entry.
        after: Position,
        /// Entries that follow `after`.
        entries: Vec<Arc<Entry>>,
    },
    /// A replica's acknowledgement of the primary's log up to `index`.
    Confirm {
        /// Epoch of the primary.
        epoch: u64,
        /// Index of the last confirmed entry.
        index: u64,
    },
    /// A replica's request for the log, sent when it starts or when an append does not match its log.
    Missing {
        /// Epoch of the primary.
        epoch: u64,
        /// Last position of each epoch in the replica's log.
        history: Vec<Position>,
    },
    /// Request for a database's last log position, from a candidate or a sentinel.
    Poll {
        /// Token of the latest lease known to the sender.
        token: lease::Token,
    },
    /// Reply to `Poll`.
    Polled {
        /// Token copied from the `Poll`.
        token: lease::Token,
        /// Last position in the sender's log.
        last: Position,
    },
    /// A sentinel's request for the other sentinels' votes to lead a failover.
    Vote {
        /// Epoch of the proposed failover.
        epoch: u64,
    },
    /// A sentinel's vote, in reply to `Vote`.
    Voted {
        /// Epoch in which the vote is granted.
        epoch: u64,
    },
}

/// Timers of a primary-replica cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A timer of the lock service or of one of its clients.
    Lock(lease::Timer),
    /// A candidate's wait for log positions has timed out.
    Polled,
    /// The primary resends entries that replicas have not confirmed.
    Resend,
    /// The semi-synchronous timeout may have expired.
    Alone,
    /// A replica has replayed a write.
    Replay,
    /// A planned switchover begins or times out.
    Switchover,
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
        &[lease::Message::KIND, "append", "confirm", "missing", "poll", "polled", "vote", "voted"];

    /// Returns the name of this message's kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Lock(_) => lease::Message::KIND,
            Message::Append { .. } => "append",
            Message::Confirm { .. } => "confirm",
            Message::Missing { .. } => "missing",
            Message::Poll { .. } => "poll",
            Message::Polled { .. } => "polled",
            Message::Vote { .. } => "vote",
            Message::Voted { .. } => "voted",
        }
    }

    /// Calls `emit` with each client value in this message.
    pub fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        if let Message::Append { entries, .. } = self {
            entries
                .iter()
                .filter_map(|entry| entry.command.as_ref())
                .for_each(|command| command.carries(emit));
        }
    }

    /// Returns the message's size on the wire.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        32 + match self {
            Message::Append { entries, .. } => entries.iter().map(|entry| entry.bytes()).sum(),
            Message::Missing { history, .. } => 16 * history.len() as u32,
            _ => 16,
        }
    }
}

impl fmt::Debug for Message {
    /// Formats the message on one line, such as `append e2 after 2/7 [write x1 235]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Lock(message) => f.write_str(&humanize(message)),
            Message::Append { epoch, after, entries } => {
                let entries: Vec<String> = entries.iter().map(ToString::to_string).collect();
                write!(f, "append e{epoch} after {after} [{}]", entries.join(", "))
            }
            Message::Confirm { epoch, index } => write!(f, "confirm e{epoch} up to {index}"),
            Message::Missing { epoch, history } => {
                let history: Vec<String> = history.iter().map(ToString::to_string).collect();
                write!(f, "missing e{epoch}, has [{}]", history.join(", "))
            }
            Message::Vote { epoch } => write!(f, "vote e{epoch}"),
            Message::Voted { epoch } => write!(f, "voted e{epoch}"),
            Message::Poll { token } => write!(f, "poll {token}"),
            Message::Polled { token, last } => write!(f, "polled {token}: {last}"),
        }
    }
}
