//! Settings of a primary and its replicas, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;

/// A database with one primary, which writes, and replicas, which copy its log. The primary holds a lock under a lease, as
/// under Patroni; when the lease ends, a replica takes over. The last node of the cluster is the lock service, and all
/// others are databases.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Replication {
    /// Replicas that must confirm a write before the client gets its reply. Default: `Asynchronous`.
    pub commit: Commit,
    /// State of a write at a replica when the replica confirms it. Default: `Stored`.
    #[serde(alias = "ack_at")]
    #[describe(prefer_alias)]
    pub confirm: Confirm,
    /// Databases that answer reads. Default: `Primary`.
    pub reads: Reads,
    /// Time that a replica takes to replay a write, one after another. A replica that replays more slowly than the primary
    /// writes falls behind further and further. Default: 0.
    #[serde(alias = "replay_time")]
    #[describe(prefer_alias)]
    pub replay: Span,
    /// Time to live of the primary's lease, as Patroni's `ttl`. Default: 30 s.
    pub ttl: Span,
    /// Interval at which the primary refreshes its lease, as Patroni's `loop_wait`. Default: 10 s.
    pub loop_wait: Span,
    /// Time without an answer of the lock service after which a primary steps down, as Patroni's `retry_timeout`. A
    /// candidate waits a fifth of it for the positions of the other databases. Default: 10 s.
    pub retry_timeout: Span,
    /// Number of sentinels, which replace the lock service: once a majority of them has not heard from the primary for `ttl`, they
    /// appoint the replica that is furthest, as Redis Sentinel does. Requires `fencing: None` or `Replicas`. Default: 0, the lock
    /// service.
    #[describe(size)]
    pub sentinels: u32,
    /// What keeps a primary from serving clients after the end of its lease. Default: `Watchdog`.
    pub fencing: Fencing,
    /// End of the lease that a primary with a watchdog does not use, as Patroni's `safety_margin`. Default: 5 s.
    pub safety_margin: Span,
    /// Number of writes that a new primary may lack, compared with the position that the old one reported with its last
    /// refresh. Patroni's option of this name counts bytes. Default: 10,000.
    pub maximum_lag_on_failover: u64,
    /// Planned switchover: time on the primary's clock at which it takes no more requests, waits until a replica has its
    /// whole log, and gives the lock back. Default: never.
    pub switchover: Option<Span>,
}

/// Replicas that must confirm a write before the client gets its reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Commit {
    /// None. A failover loses the writes that no replica has yet.
    #[default]
    Asynchronous,
    /// Any `replicas` of them, as in MySQL's semi-synchronous replication. When they do not confirm in time, the primary
    /// goes on asynchronously until they have caught up.
    SemiSynchronous {
        /// Number of replicas that must confirm. Default: 1.
        #[serde(default = "one")]
        replicas: u32,
        /// Time after which the primary no longer waits. Default: 10 s.
        #[serde(default = "ten_seconds")]
        timeout: Span,
        /// Moment at which other clients see the write. Default: `AfterSync`.
        #[serde(default)]
        wait_point: WaitPoint,
    },
    /// Any `replicas` of them, however long it takes, as with PostgreSQL's `synchronous_standby_names = 'ANY n (*)'`.
    Synchronous {
        /// Number of replicas that must confirm. Default: 1.
        #[serde(default = "one")]
        replicas: u32,
    },
}

/// Moment at which other clients see a write that waits for replicas, by the names of MySQL's
/// `rpl_semi_sync_source_wait_point`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum WaitPoint {
    /// Once replicas have confirmed it.
    #[default]
    AfterSync,
    /// Once the primary has it on disk. A failover can then lose a write that other clients have read.
    AfterCommit,
}

/// State of a write at a replica when the replica confirms it, as PostgreSQL's `synchronous_commit`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Confirm {
    /// In memory (`remote_write`). A power failure can lose it.
    Received,
    /// On disk (`on`).
    #[default]
    Stored,
    /// Visible to reads at the replica (`remote_apply`).
    Applied,
}

/// Databases that answer reads. Writes always go to the primary. A replica shows a write as soon as it has replayed it, which
/// may be before the client of the write gets its reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// The primary alone; replicas redirect clients to it.
    #[default]
    Primary,
    /// Any database, from what it has replayed.
    Any,
    /// Any database, once it has replayed everything that the client's session wrote and read under the key. Clients bring
    /// the position in the log with each request, as with MySQL's `WAIT_FOR_EXECUTED_GTID_SET`.
    ByPosition,
}

/// What keeps a primary from serving clients after the end of its lease.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Fencing {
    /// A watchdog, which stops the primary `safety_margin` before the end of its lease, whatever the primary does.
    #[default]
    Watchdog,
    /// The primary's own control loop, after `retry_timeout`. A primary that was suspended serves clients until its loop runs.
    Loop,
    /// Nothing: a primary serves clients until it hears of its successor.
    None,
    /// A primary under sentinels takes no write unless so many replicas have answered lately, as with Redis's
    /// `min-replicas-to-write` and `min-replicas-max-lag`. What it acknowledged before can still be lost.
    Replicas {
        /// Number of replicas. Default: 1.
        #[serde(default = "one", alias = "min")]
        #[describe(prefer_alias)]
        least: u32,
        /// Time since their latest answer, 2 s at least. Default: 10 s.
        #[serde(default = "ten_seconds", alias = "max_lag")]
        #[describe(prefer_alias)]
        lag: Span,
    },
}

fn one() -> u32 {
    1
}

fn ten_seconds() -> Span {
    Span::secs(10)
}

impl Default for Replication {
    /// The defaults that the fields document.
    fn default() -> Replication {
        Replication {
            commit: Commit::Asynchronous,
            confirm: Confirm::Stored,
            reads: Reads::Primary,
            replay: Span::ZERO,
            ttl: Span::secs(30),
            loop_wait: Span::secs(10),
            retry_timeout: Span::secs(10),
            sentinels: 0,
            fencing: Fencing::Watchdog,
            safety_margin: Span::secs(5),
            maximum_lag_on_failover: 10_000,
            switchover: None,
        }
    }
}

impl Commit {
    /// Number of replicas that must confirm a write.
    #[must_use]
    pub fn replicas(self) -> u32 {
        match self {
            Commit::Asynchronous => 0,
            Commit::SemiSynchronous { replicas, .. } | Commit::Synchronous { replicas } => replicas,
        }
    }

    /// Number of databases that a candidate must know the positions of, itself included. With so many, one of them has
    /// every write that replicas confirmed.
    #[must_use]
    pub fn electors(self, databases: u32) -> u32 {
        match self.replicas() {
            0 => 1,
            replicas => databases.saturating_sub(replicas).max(1),
        }
    }
}

/// Minimum of the lengths, which bounds the number of messages.
const SHORTEST: Span = Span::ms(10);

impl Replication {
    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        if self.sentinels > nodes {
            let (max, found) = (nodes.saturating_sub(2), self.sentinels);
            let why = format!("0 to {max}, the nodes besides a primary and a replica, found {found}");
            return fail("sentinels", why);
        }
        let Some(replicas) = nodes.checked_sub(1 + self.sentinels.max(1)) else {
            let least = 1 + self.sentinels.max(1);
            let beside = if self.sentinels > 0 { "the sentinels" } else { "the lock service" };
            return fail(
                "cluster.nodes",
                format!("{least} at least: a database and {beside}, found {nodes}"),
            );
        };
        if self.sentinels > 0 && replicas == 0 {
            let why = format!(
                "{} at least: a primary, a replica and the sentinels, found {nodes}",
                2 + self.sentinels
            );
            return fail("cluster.nodes", why);
        }
        match self.fencing {
            Fencing::Watchdog | Fencing::Loop if self.sentinels > 0 => {
                let why = "None or Replicas() with sentinels, under which a primary has no lease";
                return fail("fencing", why.into());
            }
            Fencing::Replicas { .. } if self.sentinels == 0 => {
                return fail("fencing", "Replicas only with sentinels; a lease has Watchdog and Loop".into());
            }
            Fencing::Replicas { least, .. } if !(1..=replicas).contains(&least) => {
                return fail("fencing", format!("min: 1 to {replicas}, the replicas, found {least}"));
            }
            // Replicas answer every second.
            Fencing::Replicas { lag, .. } if lag < Span::secs(2) => {
                return fail("fencing", format!("max_lag: 2s at least, found {lag}"));
            }
            _ => {}
        }
        if self.sentinels > 0 && self.switchover.is_some() {
            return fail("switchover", "with a lock service only; leave it out with sentinels".into());
        }
        let wanted = self.commit.replicas();
        if self.commit != Commit::Asynchronous && !(1..=replicas).contains(&wanted) {
            let why = format!(
                "replicas: 1 to {replicas}, the nodes besides the primary and the lock service, found {wanted}"
            );
            return fail("commit", why);
        }
        if let Commit::SemiSynchronous { timeout: Span::ZERO, .. } = self.commit {
            return fail("commit", "timeout: a length above 0".into());
        }
        self.check_lease()
    }

    fn check_lease(&self) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        for (field, length) in [("loop_wait", self.loop_wait), ("retry_timeout", self.retry_timeout)] {
            if length < SHORTEST {
                return fail(field, format!("{SHORTEST} at least, found {length}"));
            }
        }
        let least = self.loop_wait + self.retry_timeout + self.retry_timeout;
        if self.ttl < least {
            let why = format!("loop_wait + 2 * retry_timeout = {least} at least, found {}", self.ttl);
            return fail("ttl", why);
        }
        if self.safety_margin + self.loop_wait >= self.ttl {
            let why = format!(
                "less than ttl - loop_wait, or the lease ends before its refresh, found {}",
                self.safety_margin
            );
            return fail("safety_margin", why);
        }
        Ok(())
    }
}
