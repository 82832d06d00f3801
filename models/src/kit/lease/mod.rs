//! A leased lock, as in etcd, ZooKeeper and Chubby, for models that need a single leader. [`Service`] is the node that
//! grants the lock, and [`LeaseClient`] is its client.
//!
//! The lock becomes free when its holder does not refresh the lease within the time to live. Each grant has a higher
//! number than all earlier grants: a fencing token, or Chubby's sequencer (Burrows, OSDI'06, §2.4). The protected
//! resource can reject a holder whose token is older than the newest it has seen.
//!
//! There is one lock. The service is a single node that stands in for a consensus group, so no lease can be refreshed
//! while it is down. [`Rule`] offers two alternatives: independent servers with majority grants (Redlock), and an
//! unconditional put.

pub(crate) mod client;
mod service;

use std::fmt::{self, Debug, Formatter};

use sim_core::{Peer, SimDuration, Time};

pub use client::{LeaseClient, LeaseConfig, LeaseEvent};
pub use service::Service;
pub(crate) use service::decode_lock;

/// A fencing token: the sequence number of a grant, starting at 1.
pub type Token = u64;

/// Settings of a lock service.
#[derive(Clone, Copy, Debug)]
pub struct GrantConfig {
    /// Time to live of a lease.
    pub ttl: SimDuration,
    /// Condition for a grant.
    pub rule: Rule,
}

/// Condition under which a service grants the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// The lock is free and the requester knows the latest token: a compare-and-set, as in an etcd transaction.
    Compare,
    /// The lock is free at this server, which ignores all other servers: Redis's `SET NX PX`. As in Redis, leases
    /// expire by the wall clock.
    Independent,
    /// No condition: a plain put overwrites the holder. The previous holder's lease remains valid.
    Put,
}

/// The state of the lock at its service.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Lock {
    /// Token of the latest grant; 0 before the first.
    pub token: Token,
    /// Node that holds the lock.
    pub holder: Option<Peer>,
    /// A value that the latest holder stored with its last refresh. For example, Patroni's primary stores its log
    /// position.
    pub report: u64,
}

impl Lock {
    /// Returns whether `node` may request the lock: the lock is free, or `node` is still recorded as its holder, for
    /// example after a restart.
    #[must_use]
    pub fn is_free_for(&self, node: Peer) -> bool {
        self.holder.is_none_or(|holder| holder == node)
    }

    /// Returns a key that sorts the lock's states from oldest to newest: by token, and for the same token, held before
    /// released.
    fn version(&self) -> (Token, bool) {
        (self.token, self.holder.is_none())
    }
}

/// Messages between the lock service and its clients.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Message {
    /// Requests the lock, provided that `after` is still the latest token.
    Acquire {
        /// Latest token that the node knows.
        after: Token,
        /// Send time on the client's clock.
        sent: Time,
    },
    /// Extends the lease.
    Refresh {
        /// Token of the lease.
        token: Token,
        /// Send time on the client's clock.
        sent: Time,
        /// Value to store in [`Lock::report`].
        report: u64,
    },
    /// Releases the lock.
    Release {
        /// Token of the lease.
        token: Token,
    },
    /// Requests the state of the lock, and a notification whenever the lock becomes free.
    Watch,
    /// Grants or extends a lease. It is valid for the time to live, counted from `sent`.
    Granted {
        /// Token of the lease.
        token: Token,
        /// Send time of the request to which this message replies.
        sent: Time,
    },
    /// The state of the lock, sent to watchers and in reply to rejected requests.
    State(Lock),
}

impl Message {
    /// The message kind of all lease messages. With a single kind, one partition fault can cut a node off from the
    /// service.
    pub const KIND: &'static str = "lease";
}

impl Debug for Message {
    /// Formats the message on one line: `lease of n1, token 3`.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Message::Acquire { after, .. } => write!(f, "acquire lease after token {after}"),
            Message::Refresh { token, .. } => write!(f, "refresh lease, token {token}"),
            Message::Release { token } => write!(f, "release lease, token {token}"),
            Message::Watch => f.write_str("watch lease"),
            Message::Granted { token, .. } => write!(f, "lease granted, token {token}"),
            Message::State(Lock { token: 0, .. }) => f.write_str("lease never granted"),
            Message::State(Lock { token, holder: Some(holder), .. }) => {
                write!(f, "lease of {holder}, token {token}")
            }
            Message::State(Lock { token, holder: None, .. }) => write!(f, "lease free, last token {token}"),
        }
    }
}

/// Timers of the lock service and its clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// At the service: the lease expires.
    Expiry,
    /// At a client: time to refresh, poll or retry.
    Tick,
}
