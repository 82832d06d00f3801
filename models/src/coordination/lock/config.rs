//! Settings of a lock service with workers, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, SimDuration};

/// Workers that share one lock, which protects a storage node. The worker with the lock reads a record, changes it for
/// a client, and writes it back. The lock servers are the last nodes of the cluster, the storage is the node before
/// them, and all other nodes are workers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct LockService {
    /// Purpose of the lock. Default: `Leadership`.
    pub purpose: Purpose,
    /// Number of lock servers. Multiple servers are independent, and a worker needs grants from a majority (Redlock).
    /// Their tokens have no common order, so `fencing` must be false. Default: 1.
    #[describe(size)]
    pub servers: u32,
    /// Whether workers acquire the lock by compare-and-set. If false, a worker that saw the lock free overwrites any
    /// newer holder, which is a deliberate bug. Default: true.
    #[serde(alias = "compares")]
    pub compare_and_set: bool,
    /// Time to live of a lease that is not refreshed. Default: 30 s.
    pub ttl: SimDuration,
    /// Interval at which the holder refreshes its lease. Default: 10 s. etcd's clients use a third of `ttl`.
    pub refresh: SimDuration,
    /// Safety margin for clock drift: the holder stops working this long before its lease expires. Default: 1 s.
    #[serde(alias = "margin")]
    pub clock_margin: SimDuration,
    /// Whether a worker stops when its own clock shows that the lease has expired. If false, the worker continues until
    /// the lock service reports the loss, which is a deliberate bug. Default: true.
    #[serde(alias = "steps_down")]
    pub self_fence: bool,
    /// Whether the storage rejects requests whose fencing token is older than the newest it has seen. Default: true.
    pub fencing: bool,
    /// Time between an operation's read and its write. A worker checks its lease only before the read. Default: 10 ms.
    pub work: SimDuration,
}

/// Purpose of the lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Purpose {
    /// Leader election: a worker keeps the lock as long as it can, and serves all clients. The others redirect clients
    /// to it.
    #[default]
    Leadership,
    /// Mutual exclusion: each worker serves clients, and takes the lock for one operation at a time.
    EachOperation,
    /// Mutual exclusion between clients: a worker holds and refreshes the lock for a client from `Acquire` until
    /// `Release`. The client is not notified if the lease is lost.
    Clients,
}

impl Default for LockService {
    fn default() -> LockService {
        LockService {
            purpose: Purpose::Leadership,
            servers: 1,
            compare_and_set: true,
            ttl: SimDuration::secs(30),
            refresh: SimDuration::secs(10),
            clock_margin: SimDuration::secs(1),
            self_fence: true,
            fencing: true,
            work: SimDuration::ms(10),
        }
    }
}

/// Minimum refresh interval, which bounds the number of messages.
const MIN_REFRESH: SimDuration = SimDuration::ms(10);

impl LockService {
    /// Validates the settings for a cluster of `nodes` nodes.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        if nodes < 3 {
            let reason = "the cluster needs 3 nodes at least: a worker, the storage and the lock service";
            return fail("purpose", reason.into());
        }
        let max = nodes - 2;
        if !(1..=max).contains(&self.servers) {
            let reason =
                format!("1 to {max}, the nodes besides a worker and the storage, found {}", self.servers);
            return fail("servers", reason);
        }
        if self.servers > 1 && self.fencing {
            let reason = "must be false with several lock servers: their grants have no common order";
            return fail("fencing", reason.into());
        }
        if self.servers > 1 && !self.compare_and_set {
            return fail("compare_and_set", "must be true with several lock servers".into());
        }
        if self.refresh < MIN_REFRESH {
            return fail("refresh", format!("{MIN_REFRESH} at least, found {}", self.refresh));
        }
        if self.refresh + self.clock_margin >= self.ttl {
            let min = self.refresh + self.clock_margin;
            return fail("ttl", format!("more than refresh + clock_margin = {min}, found {}", self.ttl));
        }
        Ok(())
    }
}
