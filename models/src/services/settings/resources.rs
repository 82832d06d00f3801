//! Settings of a service's pools and locks, which steps hold over other steps.

use serde::{Deserialize, Serialize};
use sim_core::{Describe, SimDuration};

use super::ServiceSpec;

/// A pool of equal units, such as database connections. A `Hold` step takes one unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct PoolSpec {
    /// Number of units, at least 1.
    #[describe(size)]
    pub size: u32,
    /// Maximum wait for a unit, like HikariCP's `connectionTimeout`. The request then fails, and the run records the
    /// mark `pool timeout`. Default: none.
    #[serde(default)]
    pub timeout: Option<SimDuration>,
    /// Order in which waiting requests get a unit. Default: `Fifo`.
    #[serde(default)]
    pub order: WaitOrder,
    /// Maximum number of waiting requests. The instance rejects further requests, and the run records the mark `pool
    /// full`. Default: unlimited.
    #[serde(default)]
    pub queue_capacity: Option<u32>,
    /// Whether each instance has its own pool, or all share one. Default: `Instance`.
    #[serde(default)]
    pub scope: ResourceScope,
}

/// A lock that `Lock` steps hold: either one request exclusively, or any number of requests together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct LockSpec {
    /// Maximum wait for the lock, like PostgreSQL's `lock_timeout`. The request then fails, and the run records the mark
    /// `lock timeout`. Default: none.
    #[serde(default)]
    pub timeout: Option<SimDuration>,
    /// Order in which waiting requests get the lock. No request passes one that is ahead of it, so a waiting exclusive
    /// request blocks the shared requests behind it. Default: `Fifo`.
    #[serde(default)]
    pub order: WaitOrder,
    /// Maximum number of waiting requests, per key with `per_key`. The instance rejects further requests, and the run
    /// records the mark `lock full`. Default: unlimited.
    #[serde(default)]
    pub queue_capacity: Option<u32>,
    /// Whether each instance has its own lock, or all share one. Default: `Instance`.
    #[serde(default)]
    pub scope: ResourceScope,
    /// Whether each key has its own lock, like the rows of a table. Default: false.
    #[serde(default)]
    pub per_key: bool,
}

/// Order of the requests that wait for a pool or a lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum WaitOrder {
    /// First in, first out.
    #[default]
    Fifo,
    /// Last in, first out.
    Lifo,
    /// Priority classes, lowest number first; first in, first out within a class.
    Priority,
    /// Only for a lock: shared requests go ahead of exclusive ones, which may starve.
    SharedFirst,
}

/// The instances that share a pool or a lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum ResourceScope {
    /// Each instance has its own, in the memory of its process.
    #[default]
    Instance,
    /// All instances of the service share one, like a database's row locks. It never fails, and it releases the holds of
    /// a crashed instance at once.
    Service,
}

/// Mode in which a step holds a lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum LockMode {
    /// Together with other shared holders, like a reader.
    Shared,
    /// Alone, like a writer.
    #[default]
    Exclusive,
}

impl ServiceSpec {
    /// Returns whether the instances share a pool or a lock.
    pub(in crate::services) fn shares_resources(&self) -> bool {
        let pools = self.pools.values().map(|pool| pool.scope);
        pools.chain(self.locks.values().map(|lock| lock.scope)).any(|scope| scope == ResourceScope::Service)
    }
}
