//! Settings of a primary and its replicas, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, SimDuration};

/// A primary-replica database: the primary accepts writes, and replicas copy its log. As with Patroni, the primary
/// holds a leased lock, and a replica takes over when the lease expires. The last node of the cluster is the lock
/// service; all others are databases. The model `Patroni` has Patroni's own settings and loop.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Replication {
    /// Replicas that must confirm a write before the client gets its reply. Default: `Asynchronous`.
    pub commit: Commit,
    /// Stage that a write must reach at a replica before the replica confirms it, as PostgreSQL's `synchronous_commit`.
    /// Default: `Stored`.
    #[serde(alias = "confirm")]
    pub ack_at: Confirm,
    /// Databases that answer reads. Default: `Primary`.
    pub reads: Reads,
    /// Time that a replica takes to replay each write, serially. If replay is slower than the primary's write rate,
    /// replication lag keeps growing. Default: 0.
    #[serde(alias = "replay")]
    pub replay_time: SimDuration,
    /// Time to live of the primary's lease, as Patroni's `ttl`. Default: 30 s.
    pub ttl: SimDuration,
    /// Interval at which the primary refreshes its lease, as Patroni's `loop_wait`. Default: 10 s.
    pub loop_wait: SimDuration,
    /// Time without a reply from the lock service after which a primary steps down, as Patroni's `retry_timeout`. A
    /// failover candidate waits a fifth of this time for the other databases to report their log positions. Default: 10
    /// s.
    pub retry_timeout: SimDuration,
    /// Number of sentinels, which replace the lock service as in Redis Sentinel. When a majority of the sentinels has
    /// not heard from the primary for `ttl`, they promote the most up-to-date replica. They poll ten times per
    /// `loop_wait` or `ttl`, whichever is shorter. Requires `fencing` to be `None` or `Replicas`. The model `Sentinel`
    /// has Redis's own settings and timers. Default: 0, which uses the lock service.
    #[describe(size)]
    pub sentinels: u32,
    /// Mechanism that stops a primary from serving clients after its lease expires. Default: `Watchdog`.
    pub fencing: Fencing,
    /// Time before lease expiry at which the watchdog stops the primary, as Patroni's `safety_margin`. Default: 5 s.
    pub safety_margin: SimDuration,
    /// Maximum number of writes that a new primary may be missing, relative to the position in the old primary's last
    /// lease refresh. Patroni's option of this name counts bytes. Default: 10,000.
    pub maximum_lag_on_failover: u64,
    /// Time of a planned switchover, on the primary's clock. The primary stops accepting requests, waits until a
    /// replica has its whole log, and releases the lock. Default: never.
    pub switchover: Option<SimDuration>,
}

/// Replicas that must confirm a write before the client gets its reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Commit {
    /// No replica must confirm. A failover loses the writes that no replica has yet.
    #[default]
    Asynchronous,
    /// Any `replicas` replicas must confirm, as in MySQL's semi-synchronous replication. After a timeout, the primary
    /// stops waiting for confirmations until the replicas have caught up.
    SemiSynchronous {
        /// Number of replicas that must confirm. Default: 1.
        #[serde(default = "one")]
        replicas: u32,
        /// Time after which the primary stops waiting and falls back to asynchronous replication, as MySQL's
        /// `rpl_semi_sync_source_timeout`. Default: 10 s.
        #[serde(default = "ten_seconds")]
        timeout: SimDuration,
        /// Point at which the write becomes visible to other clients. Default: `AfterSync`.
        #[serde(default)]
        wait_point: WaitPoint,
    },
    /// Any `replicas` replicas, with no timeout, as with PostgreSQL's `synchronous_standby_names = 'ANY n (*)'`. Writes
    /// block while too few replicas are up, as in Patroni's `synchronous_mode_strict`. In Patroni's plain
    /// `synchronous_mode`, the primary goes on alone; the model `Patroni` has both modes.
    Synchronous {
        /// Number of replicas that must confirm. Default: 1.
        #[serde(default = "one")]
        replicas: u32,
    },
}

/// Point at which a semi-synchronous write becomes visible to other clients, as MySQL's
/// `rpl_semi_sync_source_wait_point`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum WaitPoint {
    /// Once replicas have confirmed the write.
    #[default]
    AfterSync,
    /// Once the write is on the primary's disk. A failover can then lose a write that other clients have read.
    AfterCommit,
}

/// Stage that a write must reach at a replica before the replica confirms it, as PostgreSQL's `synchronous_commit`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Confirm {
    /// In memory (`remote_write`). A power failure can lose the write.
    #[serde(alias = "remote_write")]
    Received,
    /// On disk (`on`).
    #[default]
    #[serde(alias = "on")]
    Stored,
    /// Visible to reads at the replica (`remote_apply`).
    #[serde(alias = "remote_apply")]
    Applied,
}

/// Databases that serve reads. Writes always go to the primary. A write is visible at a replica once replayed, which
/// may be before its client gets a reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// The primary alone; replicas redirect clients to it.
    #[default]
    Primary,
    /// Any database, from the writes that it has replayed so far.
    Any,
    /// Any database, once it has replayed all writes that the client's session has made or read for that key. Clients
    /// send their log position with each request, as with MySQL's `WAIT_FOR_EXECUTED_GTID_SET`.
    ByPosition,
}

/// Mechanism that stops a primary from serving clients after its lease expires.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Fencing {
    /// A watchdog stops the primary `safety_margin` before its lease expires, even if the primary is unresponsive.
    #[default]
    Watchdog,
    /// The primary's control loop steps down after `retry_timeout`. After a pause, the primary serves clients until the
    /// loop next runs.
    Loop,
    /// No fencing: a primary serves clients until it learns of a new primary.
    None,
    /// With sentinels, the primary rejects writes unless enough replicas have responded recently, as with Redis's
    /// `min-replicas-to-write` and `min-replicas-max-lag`. Writes acknowledged earlier can still be lost.
    Replicas {
        /// Minimum number of responsive replicas. Default: 1.
        #[serde(default = "one", alias = "least")]
        min: u32,
        /// Maximum time since a replica's last reply; at least 2 s. Default: 10 s.
        #[serde(default = "ten_seconds", alias = "lag")]
        max_lag: SimDuration,
    },
}

fn one() -> u32 {
    1
}

fn ten_seconds() -> SimDuration {
    SimDuration::secs(10)
}

impl Default for Replication {
    fn default() -> Replication {
        Replication {
            commit: Commit::Asynchronous,
            ack_at: Confirm::Stored,
            reads: Reads::Primary,
            replay_time: SimDuration::ZERO,
            ttl: SimDuration::secs(30),
            loop_wait: SimDuration::secs(10),
            retry_timeout: SimDuration::secs(10),
            sentinels: 0,
            fencing: Fencing::Watchdog,
            safety_margin: SimDuration::secs(5),
            maximum_lag_on_failover: 10_000,
            switchover: None,
        }
    }
}

impl Commit {
    /// Returns the number of replicas that must confirm a write.
    #[must_use]
    pub fn replicas(self) -> u32 {
        match self {
            Commit::Asynchronous => 0,
            Commit::SemiSynchronous { replicas, .. } | Commit::Synchronous { replicas } => replicas,
        }
    }

    /// Returns how many databases' log positions a failover candidate needs, including its own. In any group of that
    /// size, at least one database has every confirmed write.
    #[must_use]
    pub fn election_quorum(self, databases: u32) -> u32 {
        match self.replicas() {
            0 => 1,
            replicas => databases.saturating_sub(replicas).max(1),
        }
    }
}

/// Lower bound on `loop_wait` and `retry_timeout`. It limits the message rate.
const MIN_INTERVAL: SimDuration = SimDuration::ms(10);

impl Replication {
    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// Returns the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        if self.sentinels > nodes {
            let (max, found) = (nodes.saturating_sub(2), self.sentinels);
            let reason = format!("0 to {max}, the nodes besides a primary and a replica, found {found}");
            return fail("sentinels", reason);
        }
        let Some(replicas) = nodes.checked_sub(1 + self.sentinels.max(1)) else {
            let min = 1 + self.sentinels.max(1);
            let beside = if self.sentinels > 0 { "the sentinels" } else { "the lock service" };
            return fail("cluster.nodes", format!("{min} at least: a database and {beside}, found {nodes}"));
        };
        if self.sentinels > 0 && replicas == 0 {
            let reason = format!(
                "{} at least: a primary, a replica and the sentinels, found {nodes}",
                2 + self.sentinels
            );
            return fail("cluster.nodes", reason);
        }
        match self.fencing {
            Fencing::Watchdog | Fencing::Loop if self.sentinels > 0 => {
                let reason = "with sentinels the primary has no lease; use None or Replicas()";
                return fail("fencing", reason.into());
            }
            Fencing::Replicas { .. } if self.sentinels == 0 => {
                return fail(
                    "fencing",
                    "Replicas requires sentinels; with the lock service use Watchdog or Loop".into(),
                );
            }
            Fencing::Replicas { min, .. } if !(1..=replicas).contains(&min) => {
                return fail("fencing.min", format!("1 to {replicas}, the replicas, found {min}"));
            }
            // Replicas reply only once per second, so a shorter limit could make a healthy replica count as
            // unresponsive.
            Fencing::Replicas { max_lag, .. } if max_lag < SimDuration::secs(2) => {
                return fail("fencing.max_lag", format!("2s at least, found {max_lag}"));
            }
            _ => {}
        }
        if self.sentinels > 0 && self.switchover.is_some() {
            return fail("switchover", "requires the lock service; remove it or set sentinels to 0".into());
        }
        let wanted = self.commit.replicas();
        if self.commit != Commit::Asynchronous && !(1..=replicas).contains(&wanted) {
            let reason = format!(
                "1 to {replicas}, the nodes besides the primary and the lock service, found {wanted}"
            );
            return fail("commit.replicas", reason);
        }
        if let Commit::SemiSynchronous { timeout: SimDuration::ZERO, .. } = self.commit {
            return fail("commit.timeout", "a length above 0".into());
        }
        self.check_lease()
    }

    fn check_lease(&self) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        for (field, length) in [("loop_wait", self.loop_wait), ("retry_timeout", self.retry_timeout)] {
            if length < MIN_INTERVAL {
                return fail(field, format!("{MIN_INTERVAL} at least, found {length}"));
            }
        }
        if self.sentinels > 0 {
            // The other rules are Patroni's, and sentinels use no lease.
            let reason = format!("{MIN_INTERVAL} at least, found {}", self.ttl);
            return if self.ttl < MIN_INTERVAL { fail("ttl", reason) } else { Ok(()) };
        }
        let min = self.loop_wait + self.retry_timeout + self.retry_timeout;
        if self.ttl < min {
            let reason = format!("loop_wait + 2 * retry_timeout = {min} at least, found {}", self.ttl);
            return fail("ttl", reason);
        }
        if self.safety_margin + self.loop_wait >= self.ttl {
            let reason = format!(
                "must be less than ttl - loop_wait, or the lease expires before it is refreshed, found {}",
                self.safety_margin
            );
            return fail("safety_margin", reason);
        }
        Ok(())
    }
}
