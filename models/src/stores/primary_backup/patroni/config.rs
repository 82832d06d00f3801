//! Patroni's settings, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{Bytes, ConfigError, Describe, SimDuration};

/// PostgreSQL 15 under Patroni 3.0.2, with etcd's v2 API as the distributed configuration store (DCS).
///
/// Modeled: Patroni's loop, with the leader key, the member keys and the leader race; its retries of DCS requests, and
/// the demotion when they fail; plain and strict synchronous mode; failsafe mode; a planned stop (`Restart`), which
/// releases the leader key; and replication connections, which a kill closes and a freeze or a partition leaves open.
/// The last node, `dcs0`, stands for the etcd cluster; all others run Patroni and PostgreSQL. Clients are redirected to
/// the primary, which stands for libpq's `target_session_attrs=read-write`. The DCS survives the loss of a zone, unless
/// `zones` has an entry for every node.
///
/// Not modeled:
/// - A fault of only Patroni or only PostgreSQL, and so `primary_start_timeout`. Either way: a crashed PostgreSQL is
///   restarted without a failover, and a primary whose Patroni has died goes on accepting writes.
/// - Start-up, crash recovery, WAL replay, cloning and rewinding take no time, and `use_pg_rewind` is always on.
///   Optimistic: add these times to a fault's duration. Without `use_pg_rewind`, a diverged primary never rejoins.
/// - The time that Patroni's own code takes. Optimistic: a real failover takes up to a second longer.
/// - Elections inside etcd. Optimistic: each delays DCS requests by a second or two.
/// - The watchdog. Pessimistic: here, a primary that wakes from a freeze accepts writes until its loop has run.
/// - TCP's retransmissions. Either way: a lost DCS request costs a whole timeout, and replication resumes within a
///   second after a partition.
/// - Applications that repeat a write. Optimistic: here, a retried write is applied once.
/// - Reads from replicas, tags, `maximum_lag_on_syncnode`, `check_timeline`, pause and `patronictl switchover`. Either
///   way: the results are those of a cluster that uses none of them.
///
/// Sources: Patroni 3.0.2's `ha.py` (`_run_cycle`, `is_healthiest_node`, `process_sync_replication`,
/// `_handle_dcs_error`, `shutdown`), `postgresql/sync.py` (`current_state`), `dcs/etcd.py` (`api_execute`, `watch`) and
/// `__main__.py` (`schedule_next_run`); PostgreSQL's `xlogrecovery.c` (`WaitForWALToBecomeAvailable`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Patroni {
    /// `ttl`: time to live of the leader key and of the member keys, in seconds. Default: 30.
    #[describe(seconds)]
    pub ttl: u32,
    /// `loop_wait`: interval of Patroni's loop, which refreshes the keys, in seconds. Default: 10.
    #[describe(seconds)]
    pub loop_wait: u32,
    /// `retry_timeout`: time for which Patroni retries a DCS request, in seconds. A primary demotes itself when the
    /// request has failed, which can take twice as long. Default: 10.
    #[describe(seconds)]
    pub retry_timeout: u32,
    /// `maximum_lag_on_failover`: WAL that a new primary may lack, in bytes, relative to the position that the old
    /// primary last stored in the DCS. Default: 1048576.
    pub maximum_lag_on_failover: u64,
    /// `synchronous_mode`: whether writes wait for a synchronous standby, and only that standby may be promoted. If no
    /// standby is left, the primary goes on alone, and no other node may be promoted. Default: false.
    #[describe(on_off)]
    pub synchronous_mode: bool,
    /// `synchronous_mode_strict`: whether writes block while there is no standby. Requires `synchronous_mode`. Default:
    /// false.
    #[describe(on_off)]
    pub synchronous_mode_strict: bool,
    /// `synchronous_node_count`: number of synchronous standbys, if that many are available. Default: 1.
    pub synchronous_node_count: u32,
    /// `failsafe_mode`: whether a primary that cannot reach the DCS stays primary while all other members answer it.
    /// Default: false.
    #[describe(on_off)]
    pub failsafe_mode: bool,
    /// Whether a primary that finds no leader key first checks that no other member has been promoted meanwhile, as Patroni
    /// does from version 3.1.0 on (`is_healthiest_node`). Patroni has no such setting. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub stale_primary_check: bool,
    /// `wal_sender_timeout`: time after which PostgreSQL closes the connection of a silent standby, such as `"60s"`. 0:
    /// never. Default: 60000.
    #[describe(milliseconds)]
    pub wal_sender_timeout: u32,
    /// `wal_retrieve_retry_interval`: minimum time between a standby's attempts to connect, such as `"5s"`. Default:
    /// 5000.
    #[describe(milliseconds)]
    pub wal_retrieve_retry_interval: u32,
    /// WAL that each write adds, for `maximum_lag_on_failover`. It depends on the application. Default: 200 B.
    pub wal_per_write: Bytes,
    /// Time that PostgreSQL takes for a fast shutdown, with its checkpoint. It depends on the machine. Default: 100 ms.
    pub shutdown_time: SimDuration,
    /// Time from `pg_ctl promote` until PostgreSQL accepts writes. It depends on the machine. Default: 100 ms.
    pub promotion_time: SimDuration,
}

impl Default for Patroni {
    fn default() -> Patroni {
        Patroni {
            ttl: 30,
            loop_wait: 10,
            retry_timeout: 10,
            maximum_lag_on_failover: 1_048_576,
            synchronous_mode: false,
            synchronous_mode_strict: false,
            synchronous_node_count: 1,
            failsafe_mode: false,
            stale_primary_check: false,
            wal_sender_timeout: 60_000,
            wal_retrieve_retry_interval: 5000,
            wal_per_write: Bytes(200),
            shutdown_time: SimDuration::ms(100),
            promotion_time: SimDuration::ms(100),
        }
    }
}

pub(super) fn seconds(count: u32) -> SimDuration {
    SimDuration::secs(count.into())
}

pub(super) fn milliseconds(count: u32) -> SimDuration {
    SimDuration::ms(count.into())
}

impl Patroni {
    pub(super) fn is_strict(&self) -> bool {
        self.synchronous_mode && self.synchronous_mode_strict
    }

    /// Checks the settings against the number of nodes. Returns the invalid field and the reason.
    pub(super) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let (nodes_min, why) = if self.is_strict() {
            (3, " for a primary, its synchronous standby and the DCS")
        } else {
            (2, " for a database and the DCS")
        };
        let minimums = [
            ("cluster.nodes", nodes, nodes_min, why),
            ("ttl", self.ttl, 1, " (seconds)"),
            ("loop_wait", self.loop_wait, 1, " (seconds)"),
            ("retry_timeout", self.retry_timeout, 1, " (seconds)"),
            ("synchronous_node_count", self.synchronous_node_count, 1, ""),
            ("wal_retrieve_retry_interval", self.wal_retrieve_retry_interval, 1, " (milliseconds)"),
        ];
        match minimums.iter().find(|(_, found, min, _)| found < min) {
            Some((field, found, min, why)) => {
                Err(ConfigError::new(*field, format!("at least {min}{why}, found {found}")))
            }
            None => Ok(()),
        }
    }

    /// Returns a setting that Patroni accepts although it is probably a mistake, and the reason.
    pub(super) fn warning(&self) -> Option<(&'static str, String)> {
        let min = u64::from(self.loop_wait) + 2 * u64::from(self.retry_timeout);
        let reason =
            "the leader key can expire before a primary demotes itself; use loop_wait + 2 * retry_timeout";
        if u64::from(self.ttl) < min {
            return Some(("ttl", format!("{reason} = {min} or more")));
        }
        // `_validate_and_adjust_timeouts` in Patroni's `config.py`.
        let minimums = [("ttl", self.ttl, 20), ("retry_timeout", self.retry_timeout, 3)];
        let (field, found, min) = minimums.into_iter().find(|(_, found, min)| found < min)?;
        Some((
            field,
            format!("the run uses {found}, like Patroni 3.0.2, but current versions raise it to {min}"),
        ))
    }
}
