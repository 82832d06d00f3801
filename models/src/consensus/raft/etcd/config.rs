//! etcd's settings, and the settings of the Raft server inside each member.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, Distribution, SimDuration};

use crate::consensus::raft::Raft;

/// Largest `election-timeout` that etcd accepts, in milliseconds.
const ELECTION_TIMEOUT_MAX: u32 = 50_000;
/// Smallest ratio of `election-timeout` to `heartbeat-interval` that etcd accepts.
const ELECTION_TICKS_MIN: u32 = 5;
const BACKEND_BATCH_INTERVAL: SimDuration = SimDuration::ms(100);

/// etcd 3.4.23, with the names and defaults of its flags.
///
/// Modeled: Raft's timers count ticks, and each member ticks at its own phase. A leader checks its quorum, and a member
/// that hears from a leader ignores candidates. Any member accepts requests. A follower forwards a write once, so a
/// write to a dead leader waits for the request timeout, which is 5 s plus twice `election-timeout`. A member neither
/// ticks nor sends during an fsync of its log, so a leader with a stalled disk is replaced. A commit of the backend
/// blocks reads and writes. A planned stop drains requests and transfers the leadership. A restarted member serves
/// once it has caught up. There are no client sessions, so a retried write can apply twice. etcd's Go client never
/// repeats a write that it has sent: use `routing: RoundRobin`, several attempts, and
/// `failures: (idempotent: false)`.
///
/// Not modeled:
/// - TCP's retransmissions and reconnects. Either way: a lost message stays lost, but a healed link works at once.
/// - Snapshots, compaction, defragmentation and the space quota. Optimistic: they stall or stop a real member.
/// - Leases and watches. Optimistic: an outage expires no keys.
/// - Contention between the log and the backend for one disk. Optimistic: a commit takes as long as two recent fsyncs
///   of the log, and delays none.
/// - Start-up time. Optimistic: add it to the fault's `duration`.
/// - Changes of membership. Optimistic: a member that lost its disk rejoins without an operator.
/// - The kinds of error. Optimistic: clients retry a write that a leader drops during a transfer, unlike the Go client.
///
/// Sources: `raft/raft.go` (`Step`, `tickElection`, `tickHeartbeat`), `raft/node.go` (`run`), `etcdserver/raft.go`
/// (`start`), `etcdserver/v3_server.go` (`processInternalRaftRequestOnce`, `linearizableReadLoop`),
/// `etcdserver/server.go` (`adjustTicks`, `TransferLeadership`), `mvcc/backend/backend.go` (`run`), `embed/etcd.go`
/// (`Close`), `embed/config.go` and `clientv3/retry.go`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Etcd {
    /// `heartbeat-interval`: length of a tick, in milliseconds. A leader sends heartbeats at each tick. Default: 100.
    #[describe(milliseconds)]
    pub heartbeat_interval: u32,
    /// `election-timeout`: time without a leader before an election, in milliseconds, rounded down to n ticks. Each
    /// member draws a timeout of n to 2n − 1 ticks in each term. Default: 1000.
    #[describe(milliseconds)]
    pub election_timeout: u32,
    /// `pre-vote`: whether a member checks that it can win before it starts a new term. Without it, a member that
    /// returns from a partition deposes the leader. Default: false.
    pub pre_vote: bool,
    /// `initial-election-tick-advance`: whether a starting member skips all but two ticks of `election-timeout`, once
    /// it is connected to two peers. Default: true.
    pub initial_election_tick_advance: bool,
    /// `backend-batch-interval`: time between commits of the backend database. 0 means the default. Default: 100 ms.
    pub backend_batch_interval: SimDuration,
    /// `serializable`: the option of range requests, `--consistency=s` in etcdctl. A member then serves reads from its
    /// own state, which may be stale. Default: false, so reads are linearizable.
    pub serializable: bool,
}

impl Default for Etcd {
    fn default() -> Etcd {
        Etcd {
            heartbeat_interval: 100,
            election_timeout: 1000,
            pre_vote: false,
            initial_election_tick_advance: true,
            backend_batch_interval: BACKEND_BATCH_INTERVAL,
            serializable: false,
        }
    }
}

impl Etcd {
    /// Checks what etcd checks at its start. Returns the invalid field and the reason.
    pub(super) fn check(&self) -> Result<(), ConfigError> {
        let (heartbeat, election) = (self.heartbeat_interval, self.election_timeout);
        let heartbeat_max = ELECTION_TIMEOUT_MAX / ELECTION_TICKS_MIN;
        if !(1..=heartbeat_max).contains(&heartbeat) {
            let reason = format!("heartbeat_interval must be 1 to {heartbeat_max} ms, found {heartbeat}");
            return Err(ConfigError::new("heartbeat_interval", reason));
        }
        let election_min = ELECTION_TICKS_MIN * heartbeat;
        if !(election_min..=ELECTION_TIMEOUT_MAX).contains(&election) {
            let reason = format!(
                "election_timeout must be {election_min} ({ELECTION_TICKS_MIN} times heartbeat_interval) to \
                 {ELECTION_TIMEOUT_MAX} ms, found {election}"
            );
            return Err(ConfigError::new("election_timeout", reason));
        }
        Ok(())
    }

    pub(super) fn tick(&self) -> SimDuration {
        SimDuration::ms(self.heartbeat_interval.into())
    }

    pub(super) fn election_ticks(&self) -> u32 {
        self.election_timeout / self.heartbeat_interval
    }

    /// Returns the length of `count` ticks.
    pub(super) fn ticks(&self, count: u32) -> SimDuration {
        SimDuration(self.tick().0 * u64::from(count))
    }

    /// Returns the time after which a member gives up on a request (`ReqTimeout`).
    pub(super) fn request_timeout(&self) -> SimDuration {
        SimDuration::secs(5).saturating_add(self.ticks(2 * self.election_ticks()))
    }

    pub(super) fn commit_interval(&self) -> SimDuration {
        let interval = self.backend_batch_interval;
        if interval == SimDuration::ZERO { BACKEND_BATCH_INTERVAL } else { interval }
    }

    /// Returns the settings of a member's Raft server, whose own timers never fire.
    pub(super) fn raft(&self) -> Raft {
        Raft {
            // The mean limits a leadership transfer. The minimum of 0 leaves the leader's lease to the member's ticks.
            election_timeout: Distribution::Uniform {
                min: SimDuration::ZERO,
                max: self.ticks(2 * self.election_ticks()),
            },
            sessions: false,
            // etcd allows 512 appends in flight, each of 1 MiB: about 4,096 small entries.
            batch_entries_max: 4096,
            in_flight_max: 512,
            ..Raft::default()
        }
    }
}
