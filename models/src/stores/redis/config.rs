//! The settings of `sentinel.conf` and `redis.conf`, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::nodes::tcp_timers::SYN_LINEAR_TIMEOUTS;
use sim_core::{ConfigError, Describe, Peer, SimDuration};

/// Redis 7.0.15 with Sentinel: a primary, asynchronous replicas, and sentinels that replace a primary that is down.
///
/// Modeled: the sentinels' PING, INFO and hello periods; subjective and objective down; TILT mode after a pause or a
/// clock jump; the election of a leader, and the wait of twice `failover-timeout` after a split vote; the choice of a
/// replica; and the reconfiguration of the others. After a partition, PINGs and acknowledgements wait for TCP's next
/// retransmission, and an old primary accepts writes until a sentinel has seen it for 10 s.
/// A planned stop waits for the replicas and saves, but hands nothing over. A killed primary that restarts before a
/// failover has only its saved data, and its replicas then discard the rest. The first nodes are servers, with `n0` as
/// the primary, and the last nodes are sentinels. `Sticky` clients act as redis-py's `master_for`: they ask a sentinel
/// for the primary after a timeout or a lost connection, but not after the error NOREPLICAS.
///
/// Not modeled:
/// - TCP's backoff for the replication stream and a replica's connects. Optimistic: after a partition, a real replica
///   can stay behind for longer.
/// - The time to write and load a snapshot, and the size of the replication backlog. Optimistic: a large data set
///   restarts and resynchronizes more slowly, and a long absence forces a full resynchronization.
/// - A slow disk, a long command or a script that blocks the server. Optimistic: it can cause a failover. Use `Pause`.
/// - Clients that subscribe to `+switch-master`. Pessimistic: they leave an old primary sooner, and lose fewer writes.
/// - `WAIT`, `FAILOVER` and `SENTINEL FAILOVER`. Pessimistic: they reduce lost writes and the outage of a planned stop.
/// - Reads from replicas. Either way: they continue during a failover, and they can be stale.
///
/// Sources: `sentinelTimer` and its callees in src/sentinel.c; `replicationCron` and `masterTryPartialResynchronization`
/// in src/replication.c; `prepareForShutdown` in src/server.c; src/config.c; redis/sentinel.py of redis-py 4.3.4.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Sentinel {
    /// Number of sentinels. They are the last nodes of the cluster, named `sentinel0`, `sentinel1` and so on. Default: 3.
    #[describe(size)]
    pub sentinels: u32,
    /// `quorum`, the last argument of `sentinel monitor`: number of sentinels that must consider the primary down. A
    /// failover also requires the votes of a majority of all sentinels. Default: 2, as in Redis's `sentinel.conf`.
    pub quorum: u32,
    /// `down-after-milliseconds`: time without a reply to a PING after which a sentinel considers a server down, in
    /// milliseconds. Default: 30000.
    pub down_after_milliseconds: u32,
    /// `failover-timeout`: time limit of each step of a failover, in milliseconds. A sentinel that has campaigned or
    /// voted waits twice this time before it campaigns again. Default: 180000.
    #[describe(milliseconds)]
    pub failover_timeout: u32,
    /// `parallel-syncs`: number of replicas that the leader points at the new primary at a time. Default: 1.
    pub parallel_syncs: u32,
    /// `replica-priority` of each server, in the order of the nodes. Sentinels promote the replica with the lowest
    /// number, and never a replica with 0. Default: 100 for each server that the list omits.
    pub replica_priority: Vec<u32>,
    /// `min-replicas-to-write`: the primary rejects writes while fewer replicas are connected and within
    /// `min-replicas-max-lag`. Default: 0.
    pub min_replicas_to_write: u32,
    /// `min-replicas-max-lag`: maximum age of a replica's last acknowledgement, in whole seconds. 0 turns
    /// `min-replicas-to-write` off. Default: 10.
    #[describe(seconds)]
    pub min_replicas_max_lag: u32,
    /// `repl-timeout`: silence after which either side closes a replication link, in seconds. Default: 60.
    #[describe(seconds)]
    pub repl_timeout: u32,
    /// `repl-diskless-sync-delay`: wait before a full resynchronization, in seconds. Default: 5.
    #[describe(seconds)]
    pub repl_diskless_sync_delay: u32,
    /// `shutdown-timeout`: maximum time that a planned stop waits for lagging replicas, in seconds. Default: 10.
    #[describe(seconds)]
    pub shutdown_timeout: u32,
    /// `save`: pairs of seconds and changes. A server saves a snapshot when both have passed, and at a planned stop
    /// unless the list is empty. Default: `[(3600, 1), (300, 100), (60, 10000)]`.
    #[describe(words)]
    pub save: Vec<(u32, u32)>,
    /// `appendonly`: whether a server appends each write to a file, from which it restarts. Default: false.
    #[describe(on_off)]
    pub appendonly: bool,
    /// `appendfsync`: schedule of the syncs of the append-only file. Default: `Everysec`.
    pub appendfsync: AppendFsync,
    /// `tcp_syn_linear_timeouts` of Linux: number of times that the wait between attempts to connect stays at 1 s before
    /// it doubles. Use 0 for older kernels, and 127 for a partition that rejects packets. Default: 4.
    pub tcp_syn_linear_timeouts: u32,
}

/// Schedule of the syncs of Redis's append-only file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum AppendFsync {
    /// Before each reply.
    #[serde(alias = "always")]
    Always,
    /// Once per second.
    #[default]
    #[serde(alias = "everysec")]
    Everysec,
    /// Left to the operating system, which syncs every 30 s here.
    #[serde(alias = "no")]
    No,
}

/// The configuration from which every node boots.
#[derive(Debug)]
pub struct NodeConfig {
    pub(super) settings: Sentinel,
    /// Number of servers, which are the first nodes. The sentinels follow them.
    pub(super) servers: u32,
}

/// The primary in the configuration files of a new cluster.
pub(super) const FIRST_PRIMARY: Peer = Peer::node(0);

/// Limit on the number of sentinels. Servers relay each hello to every sentinel, so the traffic grows quadratically.
const MAX_SENTINELS: u32 = 100;

impl Default for Sentinel {
    fn default() -> Sentinel {
        Sentinel {
            sentinels: 3,
            quorum: 2,
            down_after_milliseconds: 30_000,
            failover_timeout: 180_000,
            parallel_syncs: 1,
            replica_priority: Vec::new(),
            min_replicas_to_write: 0,
            min_replicas_max_lag: 10,
            repl_timeout: 60,
            repl_diskless_sync_delay: 5,
            shutdown_timeout: 10,
            save: vec![(3600, 1), (300, 100), (60, 10_000)],
            appendonly: false,
            appendfsync: AppendFsync::Everysec,
            tcp_syn_linear_timeouts: SYN_LINEAR_TIMEOUTS,
        }
    }
}

impl Sentinel {
    /// Checks the settings against the number of nodes. Returns the invalid field and the reason.
    pub(super) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let within = |field: &str, found: u32, (min, max): (u32, u32), limit: &str| {
            if (min..=max).contains(&found) {
                return Ok(());
            }
            let range = if max == u32::MAX { format!("{min} at least") } else { format!("{min} to {max}") };
            Err(ConfigError::new(field, format!("{range}{limit}, found {found}")))
        };
        within("sentinels", self.sentinels, (1, MAX_SENTINELS), "")?;
        within("cluster.nodes", nodes, (self.sentinels + 1, u32::MAX), ": a primary and the sentinels")?;
        let servers = nodes - self.sentinels;
        within("quorum", self.quorum, (1, self.sentinels), ", the number of sentinels")?;
        let replicas = ", the number of replicas";
        within("min_replicas_to_write", self.min_replicas_to_write, (0, servers - 1), replicas)?;
        let priorities = self.replica_priority.len() as u32;
        within("replica_priority", priorities, (0, servers), " numbers, one for each server")?;
        within("down_after_milliseconds", self.down_after_milliseconds, (1, u32::MAX), "")?;
        within("failover_timeout", self.failover_timeout, (1, u32::MAX), "")?;
        within("parallel_syncs", self.parallel_syncs, (1, u32::MAX), "")?;
        within("repl_timeout", self.repl_timeout, (1, u32::MAX), "")?;
        within("tcp_syn_linear_timeouts", self.tcp_syn_linear_timeouts, (0, 127), "")?;
        self.save.iter().try_for_each(|(seconds, _)| within("save", *seconds, (1, u32::MAX), " second"))
    }

    pub(super) fn down_after(&self) -> SimDuration {
        SimDuration::ms(self.down_after_milliseconds.into())
    }

    pub(super) fn failover_limit(&self) -> SimDuration {
        SimDuration::ms(self.failover_timeout.into())
    }

    pub(super) fn priority(&self, server: Peer) -> u32 {
        self.replica_priority.get(server.index()).copied().unwrap_or(100)
    }
}

impl NodeConfig {
    pub(super) fn servers(&self) -> impl Iterator<Item = Peer> + use<> {
        (0..self.servers).map(Peer::node)
    }

    pub(super) fn sentinels(&self) -> impl Iterator<Item = Peer> + use<> {
        (self.servers..self.servers + self.settings.sentinels).map(Peer::node)
    }

    pub(super) fn is_server(&self, peer: Peer) -> bool {
        peer.index() < self.servers as usize
    }
}
