//! Settings of a lock service with workers, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;

/// Workers that share one lock, and a storage that it protects. A worker with the lock reads a record from the storage,
/// changes it for a client, and writes it back. The last node of the cluster is the lock service, the one before it the
/// storage, and all others are workers. With several lock servers, they are the last nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct LockService {
    /// Purpose of the lock. Default: `Leadership`.
    pub purpose: Purpose,
    /// Number of lock servers. With more than one, they know nothing of each other, and a worker has the lock once a majority
    /// has granted it: Redlock. Such grants have no common order, so `fencing` must be false. Default: 1.
    #[describe(size)]
    pub servers: u32,
    /// Whether a worker takes the lock only if nobody has it: a compare-and-set. Without it, a worker that saw the lock free
    /// writes its name over any other, which is a deliberate bug. Default: true.
    #[serde(alias = "compare_and_set")]
    #[describe(prefer_alias)]
    pub compares: bool,
    /// Time to live of a lease that is not refreshed. Default: 30 s.
    pub ttl: Span,
    /// Interval at which the holder refreshes its lease. Default: 10 s. etcd's clients use a third of `ttl`.
    pub refresh: Span,
    /// End of the lease that its holder does not use, for clocks that run at different rates. Default: 1 s.
    #[serde(alias = "clock_margin")]
    #[describe(prefer_alias)]
    pub margin: Span,
    /// Whether a worker stops at the end of its lease, by its own clock. Without it, a worker goes on until the lock service
    /// says that the lock is lost, which is a deliberate bug. Default: true.
    #[serde(alias = "self_fence")]
    #[describe(prefer_alias)]
    pub steps_down: bool,
    /// Whether the storage refuses workers whose fencing token is older than the latest that it saw. Default: true.
    pub fencing: bool,
    /// Time between the read and the write of an operation. A worker looks at its lease before the read, not between the
    /// two. Default: 10 ms.
    pub work: Span,
}

/// Purpose of the lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Purpose {
    /// Leader election: a worker keeps the lock as long as it can, and serves all clients. The others redirect clients to it.
    #[default]
    Leadership,
    /// Mutual exclusion: each worker serves clients, and takes the lock for one operation at a time.
    EachOperation,
    /// Mutual exclusion of clients: a worker takes the lock for a client (`Acquire`), and gives it back when that client says
    /// so (`Release`). It refreshes the lease meanwhile. Nobody tells a client that its lease is lost.
    Clients,
}

impl Default for LockService {
    /// The defaults that the fields document.
    fn default() -> LockService {
        LockService {
            purpose: Purpose::Leadership,
            servers: 1,
            compares: true,
            ttl: Span::secs(30),
            refresh: Span::secs(10),
            margin: Span::secs(1),
            steps_down: true,
            fencing: true,
            work: Span::ms(10),
        }
    }
}

/// Minimum of the refresh interval, which bounds the number of messages.
const SHORTEST: Span = Span::ms(10);

impl LockService {
    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        if nodes < 3 {
            let why = "the cluster needs 3 nodes at least: a worker, the storage and the lock service";
            return fail("purpose", why.into());
        }
        let most = nodes - 2;
        if !(1..=most).contains(&self.servers) {
            let why =
                format!("1 to {most}, the nodes besides a worker and the storage, found {}", self.servers);
            return fail("servers", why);
        }
        if self.servers > 1 && self.fencing {
            let why = "false with several lock servers: their grants have no common order";
            return fail("fencing", why.into());
        }
        if self.servers > 1 && !self.compares {
            return fail("compares", "true with several lock servers".into());
        }
        if self.refresh < SHORTEST {
            return fail("refresh", format!("{SHORTEST} at least, found {}", self.refresh));
        }
        if self.refresh + self.margin >= self.ttl {
            let least = self.refresh + self.margin;
            return fail("ttl", format!("more than refresh + clock_margin = {least}, found {}", self.ttl));
        }
        Ok(())
    }
}
