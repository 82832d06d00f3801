//! Settings of ZooKeeper, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, Distribution, SimDuration};

use crate::consensus::zab::{Reads, Zab};

/// An ensemble of Apache ZooKeeper 3.8.0, with the settings of `zoo_sample.cfg`.
///
/// Modeled: Zab, and fast leader election with its final wait and its growing interval between notifications. Each
/// follower has a TCP connection to the leader, with the timeouts `initLimit` and `syncLimit` and with TCP's
/// retransmission backoff. A kill or a planned stop closes the sockets, so an election starts at once. A frozen or
/// isolated leader is replaced after `syncLimit`. A server drops its clients while it has no leader, and refuses a
/// client that has seen a later zxid.
///
/// Squall's clients stand for the client library. The Java client is close to `routing: Sticky` with a `timeout` of two
/// thirds of the session timeout, and `backoff: Exponential(base: "1s", cap: "1s", jitter: Full)`. Kazoo tries all
/// servers before each wait, so it is close to `routing: Local` with `backoff: Exponential(base: "100ms", cap: "60s")`.
///
/// Not modeled:
/// - Sessions, ephemeral nodes and watches. Optimistic: no session expires, and none has to be revalidated.
/// - The Java client's extra second after it has tried all servers. Optimistic: clients return sooner.
/// - Duplicate writes. Optimistic: Squall applies a retried write once. ZooKeeper can apply it twice, so use
///   `failures: (idempotent: false)` for a client that must not retry.
/// - Snapshots and the size of the data. Optimistic: a large ensemble needs seconds to synchronise a follower.
/// - The JVM's start-up time. Optimistic: add it to the fault's duration.
/// - The CPU time of a failover. Optimistic: a cold or starved JVM needs tenths of a second more than
///   `role_change_time` has by default.
/// - The bug ZOOKEEPER-4685, which 3.8.5 and 3.9.2 fix. Optimistic: a follower that lags the new leader can acknowledge
///   a transaction before `NEWLEADER`. A leader that needs this follower then gives up after `initLimit`.
/// - TCP's fast retransmit. Pessimistic: each lost packet stalls its connection for 200 ms or more.
/// - Read-only mode. Pessimistic: a server without a quorum serves no reads.
/// - Observers, weights and reconfiguration. Either way: all servers have one vote.
///
/// Sources: in release 3.8.0, `FastLeaderElection.lookForLeader`, `Leader.lead` and `waitForNewLeaderAck`,
/// `LearnerHandler.run` and `ping`, `Learner.connectToLeader` and `syncWithLeader`,
/// `ZooKeeperServer.processConnectRequest`, `ClientCnxn.SendThread`. For the votes of servers that have left an
/// election, `Vote.equals` and `QuorumPeer.updateElectionVote`. In kazoo 2.8.0, `ConnectionHandler._connect_loop`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct ZooKeeper {
    /// `tickTime`: length of a tick, in milliseconds. The leader pings twice a tick, and checks its quorum once a tick.
    /// Default: 2000.
    #[serde(rename = "tickTime")]
    #[describe(milliseconds)]
    pub tick_time: u32,
    /// `initLimit`: time for a follower to connect and synchronise, and for each step of a new leader, in ticks.
    /// Default: 10.
    #[serde(rename = "initLimit")]
    pub init_limit: u32,
    /// `syncLimit`: silence after which the leader or a follower closes their connection, in ticks. The leader also
    /// drops a follower that takes this long to acknowledge a proposal. Default: 5.
    #[serde(rename = "syncLimit")]
    pub sync_limit: u32,
    /// `finalizeWait`: time that a server waits for a better candidate once a majority agrees, in milliseconds. It is a
    /// constant in ZooKeeper. Default: 200.
    #[serde(rename = "finalizeWait")]
    #[describe(milliseconds)]
    pub finalize_wait: u32,
    /// `fastleader.minNotificationInterval`: silence after which a looking server first repeats its vote, in
    /// milliseconds. The interval doubles each time. Default: 200.
    #[serde(rename = "fastleader_minNotificationInterval")]
    #[describe(milliseconds)]
    pub min_notification_interval: u32,
    /// `fastleader.maxNotificationInterval`: longest interval between a looking server's votes, in milliseconds.
    /// Default: 60000.
    #[serde(rename = "fastleader_maxNotificationInterval")]
    #[describe(milliseconds)]
    pub max_notification_interval: u32,
    /// `leaderConnectDelayDuringRetryMs`: wait between a follower's five attempts to connect to a new leader, in
    /// milliseconds. Default: 100.
    #[serde(rename = "leaderConnectDelayDuringRetryMs")]
    #[describe(milliseconds)]
    pub connect_delay: u32,
    /// Handling of reads. `Sync` stands for clients that call `sync` before each read. Default: `Local`.
    pub reads: Reads,
    /// Time that the JVM needs to set up or shut down the role of leader or follower. It depends on the machine, and is
    /// not a setting of ZooKeeper. Default: uniform from 2 to 30 ms.
    pub role_change_time: Distribution,
}

impl Default for ZooKeeper {
    fn default() -> ZooKeeper {
        ZooKeeper {
            tick_time: 2000,
            init_limit: 10,
            sync_limit: 5,
            finalize_wait: 200,
            min_notification_interval: 200,
            max_notification_interval: 60_000,
            connect_delay: 100,
            reads: Reads::Local,
            role_change_time: Distribution::Uniform { min: SimDuration::ms(2), max: SimDuration::ms(30) },
        }
    }
}

/// ZooKeeper computes its timeouts in Java's `int`.
const MILLISECONDS_MAX: u32 = i32::MAX.unsigned_abs();

pub(super) fn ms(milliseconds: u32) -> SimDuration {
    SimDuration::ms(u64::from(milliseconds))
}

impl ZooKeeper {
    /// Returns how long one end of a connection waits for the other.
    pub(super) fn socket_timeout(&self, is_synchronised: bool) -> SimDuration {
        ms(self.tick_time.saturating_mul(if is_synchronised { self.sync_limit } else { self.init_limit }))
    }

    pub(super) fn ping_interval(&self) -> SimDuration {
        ms(self.tick_time / 2)
    }

    /// Returns the settings of the embedded Zab server.
    pub(super) fn zab(&self) -> Zab {
        Zab {
            reads: self.reads,
            heartbeat: self.ping_interval(),
            timeout: self.socket_timeout(true),
            election_wait: ms(self.finalize_wait),
        }
    }

    /// Returns the first invalid field and the reason.
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        let (max, ticks_max) = (MILLISECONDS_MAX, MILLISECONDS_MAX / self.tick_time.max(1));
        let interval_min = self.min_notification_interval;
        let ranges = [
            ("tickTime", self.tick_time, 2, max),
            ("initLimit", self.init_limit, 1, ticks_max),
            ("syncLimit", self.sync_limit, 1, ticks_max),
            ("finalizeWait", self.finalize_wait, 1, max),
            ("fastleader_minNotificationInterval", interval_min, 1, max),
            ("fastleader_maxNotificationInterval", self.max_notification_interval, interval_min, max),
            ("leaderConnectDelayDuringRetryMs", self.connect_delay, 0, max),
        ];
        for (field, found, min, max) in ranges {
            if found < min {
                return Err(ConfigError::new(field, format!("must be at least {min}, found {found}")));
            }
            if found > max {
                return Err(ConfigError::new(field, format!("must be at most {max}, found {found}")));
            }
        }
        self.role_change_time.validate().map_err(|error| error.within("role_change_time"))
    }
}
