//! Messages between databases, and to and from the lock service; timers.

use std::fmt;
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::lists::CollectVec as _;
use sim_core::words::in_words;

use crate::kit::replicated_log::{Entry, Position};
use crate::lease;

/// Messages of a cluster with a primary.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// To and from the lock service.
    Lock(lease::Message),
    /// The primary sends entries that follow a position.
    Append {
        /// Epoch of the primary.
        epoch: u64,
        /// Position before the first entry.
        after: Position,
        /// The entries.
        entries: Vec<Arc<Entry>>,
    },
    /// A replica has the primary's log up to here.
    Confirm {
        /// Epoch of the primary.
        epoch: u64,
        /// Number of entries.
        index: u64,
    },
    /// A replica asks for the log: it has just started, or lacks the position before the entries that it got.
    Missing {
        /// Epoch of the primary.
        epoch: u64,
        /// Last position of each epoch in its log.
        history: Vec<Position>,
    },
    /// A candidate asks for the position of a database.
    Poll {
        /// Token of the lease that has ended.
        token: lease::Token,
    },
    /// The position of a database.
    Polled {
        /// Token in the message that this one answers.
        token: lease::Token,
        /// Last position in its log.
        last: Position,
    },
    /// A sentinel asks for the votes of the others in an epoch.
    Vote {
        /// The epoch.
        epoch: u64,
    },
    /// A sentinel votes for the one that asked.
    Voted {
        /// The epoch.
        epoch: u64,
    },
}

/// Timers of a cluster with a primary.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Of the lock service, and of those who ask it.
    Lock(lease::Timer),
    /// A candidate waits no longer for positions.
    Polled,
    /// The primary repeats what replicas have not confirmed.
    Resend,
    /// The primary waits no longer for replicas.
    Alone,
    /// A replica has replayed a write.
    Replay,
    /// A planned switchover begins, or has taken too long.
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
    /// Names of all kinds.
    pub(super) const KINDS: &'static [&'static str] =
        &[lease::Message::KIND, "append", "confirm", "missing", "poll", "polled", "vote", "voted"];

    /// The name of its kind.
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

    /// The values of clients in it.
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        if let Message::Append { entries, .. } = self {
            entries
                .iter()
                .filter_map(|entry| entry.command.as_ref())
                .for_each(|command| command.carries(tell));
        }
    }

    /// Its size on the wire.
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
    /// One line: `append e2 after 2/7 [write x1 235]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Lock(message) => f.write_str(&in_words(message)),
            Message::Append { epoch, after, entries } => {
                let entries: Vec<String> = entries.iter().map(ToString::to_string).collect_vec();
                write!(f, "append e{epoch} after {after} [{}]", entries.join(", "))
            }
            Message::Confirm { epoch, index } => write!(f, "confirm e{epoch} up to {index}"),
            Message::Missing { epoch, history } => {
                let history: Vec<String> = history.iter().map(ToString::to_string).collect_vec();
                write!(f, "missing e{epoch}, has [{}]", history.join(", "))
            }
            Message::Vote { epoch } => write!(f, "vote e{epoch}"),
            Message::Voted { epoch } => write!(f, "voted e{epoch}"),
            Message::Poll { token } => write!(f, "poll {token}"),
            Message::Polled { token, last } => write!(f, "polled {token}: {last}"),
        }
    }
}
