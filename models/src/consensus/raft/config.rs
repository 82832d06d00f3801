//! Raft's settings in scenario files, with their defaults and validation.
//!
//! The defaults follow production implementations rather than the basic paper: pre-vote, check quorum and leader
//! stickiness are on.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, Distribution, SimDuration};

use super::membership::admin::{Action, Admin, MembershipChange};

/// Settings of a Raft cluster. Section numbers refer to the paper (Ongaro & Ousterhout, USENIX ATC'14), unless they
/// name Ongaro's dissertation (2014).
///
/// This is the algorithm, not a product: followers redirect clients, and a leader sends heartbeats however slow its disk
/// is. The model `Etcd` has etcd's behavior and flags.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Raft {
    /// Election timeout: the time without a leader after which a follower starts an election. Drawn anew at each reset
    /// (§5.2). Default: uniform from 150 ms to 300 ms, as in §9.3.
    pub election_timeout: Distribution,
    /// Interval between a leader's heartbeats. Default: 50 ms.
    pub heartbeat: SimDuration,
    /// Pre-vote: a server checks that it can win an election before it starts a new term (dissertation §9.6). Default:
    /// true.
    pub pre_vote: bool,
    /// Check quorum: a leader steps down if no quorum responds within an election timeout (dissertation §6.2). Default:
    /// true.
    pub check_quorum: bool,
    /// Leader stickiness: a server ignores elections if it heard from a leader within the minimum election timeout.
    /// Removed or disconnected servers then cannot disrupt the cluster (dissertation §4.2.3). Default: true.
    pub leader_stickiness: bool,
    /// Whether a new leader appends an empty entry of its term, to learn which entries are committed (§8). Without that
    /// entry, `ReadIndex` reads wait for the first write of the term. Default: true.
    pub no_op: bool,
    /// Whether a candidate requests votes while still writing its own vote to disk, as a leader does with entries
    /// (dissertation §10.2.1). It can win only once that write is durable. If its log is not yet durable, the
    /// candidate still waits before it requests votes. Default: false.
    pub parallel_vote: bool,
    /// Handling of reads. Default: `Log`.
    pub reads: Reads,
    /// Batch window: time for which a leader collects requests before it sends them to the followers together. Default: 0.
    #[serde(alias = "gather")]
    pub batch_window: SimDuration,
    /// Maximum number of entries in one append message. Default: 256.
    pub batch_entries_max: u32,
    /// Maximum number of append messages in flight to one follower (dissertation §10.2.1). With 1, the leader waits for
    /// each reply.
    /// Default: 16.
    pub in_flight_max: u32,
    /// Whether and when a server writes terms, votes and entries to disk, relative to acknowledging them. Default:
    /// `Synced`.
    pub persistence: Persistence,
    /// Whether the records of the on-disk log have checksums. Without checksums, a server trusts whatever it can parse
    /// of a damaged log. Default: true.
    pub checksums: bool,
    /// Client sessions: a retried write is applied once (dissertation §6.3). Without them, a retry can be applied
    /// again. Default:
    /// true.
    pub sessions: bool,
    /// Log compaction by snapshots (§7). Default: none.
    pub snapshots: Option<Snapshots>,
    /// Quorum sizes of elections and commits. Default: majorities.
    pub quorums: Option<Quorums>,
    /// Number of initial voters, which are the nodes with the lowest indexes. The other nodes wait until an
    /// administrative command adds them. Default: all nodes.
    #[describe(size)]
    pub voters: Option<u32>,
    /// Indexes of the nodes that can become leader. The other nodes only vote. Default: all nodes.
    pub eligible: Option<Vec<u32>>,
    /// Index of the node that starts an election at its first boot, for studies that begin with a leader. Default:
    /// none.
    pub initial_leader: Option<u32>,
    /// Leadership priority of each node, by index. A leader hands over to a voter of higher priority that is up to date
    /// (dissertation §3.10). Default: 0 for each node.
    pub priority: Vec<u32>,
    /// Each node's initial log as a list of terms, as drawn in the paper's figure 7. The entries are empty. Terms must
    /// be at least 1 and must not decrease. Nobody gets a vote in these terms, or an earlier one. Default: empty logs.
    pub initial_logs: Vec<Vec<u64>>,
    /// Method of membership changes. Default: `Single`, one server at a time.
    #[serde(alias = "scheme")]
    pub membership_change: MembershipChange,
    /// Administrative commands for the current leader, such as membership changes. Default: none.
    pub admin: Vec<Admin>,
    /// Deliberate bug, for the checks to find. Default: none.
    pub bug: Option<Bug>,
}

/// Handling of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// A read is appended to the log, like a write (§8).
    #[default]
    Log,
    /// The leader serves a read after a round of heartbeats confirms its leadership (dissertation §6.4).
    ReadIndex,
    /// The leader serves reads immediately under a lease: a quorum has promised not to vote for another server
    /// (dissertation §6.4.1). Linearizable while clocks stay within the drift bound. Requires `leader_stickiness`.
    Lease {
        /// Bound on the drift of a clock, in parts per million.
        drift_ppm: f64,
    },
    /// Any server serves a read: it gets a read index from the leader and waits until it has applied the log up to that
    /// index (dissertation §6.4).
    Follower,
    /// Any server that believes it is the leader serves reads immediately. A deliberate bug: a deposed leader replies
    /// too.
    LeaderLocal,
    /// Any server serves reads immediately from its applied state. A deliberate bug.
    Local,
}

/// How a server stores terms, votes and entries before it acknowledges them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Persistence {
    /// Synced to disk first; one sync covers all writes since the previous one.
    #[default]
    Synced,
    /// Written, but acknowledged before the sync completes. A deliberate bug: a power loss can erase acknowledged votes
    /// and entries.
    Unsynced,
    /// Not written to disk, so a restarted server has lost everything. For studies without crashes.
    Memory,
}

/// Log compaction and transfer of snapshots (§7).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Snapshots {
    /// Number of applied entries between snapshots, at least 1.
    pub every_entries: u64,
    /// Number of entries kept before the snapshot, for followers that are slightly behind. Default: 0.
    #[serde(default)]
    pub keep_entries: u64,
    /// Size in bytes of the chunks in which a leader sends a snapshot. Default: 4096.
    #[serde(default = "chunk_bytes")]
    pub chunk_bytes: u32,
}

/// Quorum sizes (Howard, Malkhi & Spiegelman, OPODIS'16). Any two election quorums must intersect, and any election
/// quorum must intersect any commit quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Quorums {
    /// Number of servers that elect a leader.
    pub election: u32,
    /// Number of servers that commit an entry.
    pub commit: u32,
}

/// A deliberate bug, and the property that it breaks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Bug {
    /// Commits entries of earlier terms by counting replicas (figure 8). Breaks leader completeness.
    CommitsOldTerms,
    /// Does not write votes to disk. Breaks election safety.
    ForgetsVotes,
    /// Votes for candidates with any log (against §5.4.1). Breaks leader completeness.
    IgnoresLogs,
    /// Appends entries without checking the previous entry's term (against §5.3). Breaks log matching.
    SkipsPrevious,
    /// Truncates the log on every append, even a delayed append whose entries match. Breaks leader completeness.
    CutsAlways,
    /// Drops a leader's uncommitted entries when it sends heartbeats. Breaks leader append-only.
    LeaderDrops,
    /// Applies entries as soon as they are stored. Breaks state machine safety.
    AppliesEarly,
    /// Changes the membership before an entry of the leader's term is committed (violates Ongaro's 2015 note to the
    /// raft-dev list). Breaks leader completeness.
    ChangesEarly,
    /// Serves `ReadIndex` and `Follower` reads before an entry of the term is committed (against dissertation §6.4).
    /// Breaks
    /// linearizability.
    ReadsEarly,
    /// Keeps its lease while it transfers the leadership (against dissertation §6.4.1). Breaks linearizability.
    KeepsLease,
    /// A follower commits up to the leader's commit index, even local entries that the append did not check against the
    /// leader's log (violates figure 2). Breaks state machine safety.
    CommitsUnchecked,
    /// Truncates the log after a heartbeat's previous index, even if the heartbeat was delayed. Breaks leader
    /// completeness.
    CutsOnHeartbeat,
    /// Keeps an uncommitted membership when it installs a snapshot that replaces the log. Breaks leader completeness.
    KeepsMembership,
    /// A server refuses to vote as long as it considers itself a learner. Breaks availability: the cluster may need the
    /// vote of a server that does not yet know that it was promoted to voter.
    LearnersRefuse,
    /// Allows `quorums` so small that two quorums can have no server in common. Breaks leader completeness.
    SmallQuorums,
}

/// Maximum term in an initial log, so that terms cannot overflow.
const INITIAL_TERM_MAX: u64 = 1 << 32;

fn chunk_bytes() -> u32 {
    4096
}

impl Default for Raft {
    fn default() -> Raft {
        Raft {
            election_timeout: Distribution::Uniform { min: SimDuration::ms(150), max: SimDuration::ms(300) },
            heartbeat: SimDuration::ms(50),
            pre_vote: true,
            check_quorum: true,
            leader_stickiness: true,
            no_op: true,
            parallel_vote: false,
            reads: Reads::Log,
            batch_window: SimDuration::ZERO,
            batch_entries_max: 256,
            in_flight_max: 16,
            persistence: Persistence::Synced,
            checksums: true,
            sessions: true,
            snapshots: None,
            quorums: None,
            voters: None,
            eligible: None,
            initial_leader: None,
            priority: Vec::new(),
            initial_logs: Vec::new(),
            membership_change: MembershipChange::Single,
            admin: Vec::new(),
            bug: None,
        }
    }
}

impl Raft {
    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// Returns the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        self.election_timeout.validate().map_err(|error| error.within("election_timeout"))?;
        if self.election_timeout.mean() == Some(SimDuration::ZERO) {
            return fail("election_timeout", "must be above 0, or elections never end".into());
        }
        if self.heartbeat == SimDuration::ZERO {
            return fail("heartbeat", "a length above 0".into());
        }
        if self.batch_entries_max == 0 || self.in_flight_max == 0 {
            let field = if self.batch_entries_max == 0 { "batch_entries_max" } else { "in_flight_max" };
            return fail(field, "at least 1, or nothing is ever replicated".into());
        }
        let voters = self.voters.unwrap_or(nodes);
        if voters == 0 || voters > nodes {
            return fail("voters", format!("1 to {nodes}, the number of nodes, found {voters}"));
        }
        if let Some(snapshots) = self.snapshots
            && (snapshots.every_entries == 0 || snapshots.chunk_bytes == 0)
        {
            return fail("snapshots", "every_entries and chunk_bytes are at least 1".into());
        }
        self.check_quorums(voters)?;
        self.check_reads()?;
        self.check_leaders(nodes, voters)?;
        self.check_logs(nodes)?;
        for (i, command) in self.admin.iter().enumerate() {
            command.action.check(nodes).map_err(|error| error.within(&format!("admin[{i}].do")))?;
            if let Action::Transfer(Some(node)) = command.action
                && !self.is_eligible(node as usize)
            {
                return Err(ConfigError::new(
                    format!("admin[{i}].do"),
                    format!("node {node} is not eligible: it may not lead"),
                ));
            }
            if let Some(node) = command.by.filter(|node| *node >= nodes) {
                let reason = format!("there is no node {node}; there are 0 to {}", nodes - 1);
                return Err(ConfigError::new(format!("admin[{i}].by"), reason));
            }
        }
        Ok(())
    }

    /// Returns the mean election timeout, or the minimum if the mean is infinite.
    pub(super) fn mean_election_timeout(&self) -> SimDuration {
        self.election_timeout.mean().unwrap_or_else(|| self.election_timeout.least())
    }

    /// Returns the highest term in `initial_logs`, or 0.
    pub(super) fn last_initial_term(&self) -> u64 {
        self.initial_logs.iter().filter_map(|log| log.last().copied()).max().unwrap_or(0)
    }

    /// Returns whether the node with index `node` may become leader.
    #[must_use]
    pub fn is_eligible(&self, node: usize) -> bool {
        self.eligible.as_ref().is_none_or(|eligible| eligible.iter().any(|index| *index as usize == node))
    }

    fn check_leaders(&self, nodes: u32, voters: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        if let Some(node) = self.eligible.iter().flatten().find(|node| **node >= nodes) {
            return fail("eligible", format!("there is no node {node}; there are 0 to {}", nodes - 1));
        }
        if self.eligible.as_ref().is_some_and(Vec::is_empty) {
            return fail("eligible", "at least one node, or there is never a leader".into());
        }
        if self.priority.len() > nodes as usize {
            return fail("priority", format!("{} priorities for {nodes} nodes", self.priority.len()));
        }
        match self.initial_leader {
            Some(node) if node >= voters => {
                fail("initial_leader", format!("one of the first voters, 0 to {}, found {node}", voters - 1))
            }
            Some(node) if !self.is_eligible(node as usize) => {
                fail("initial_leader", format!("node {node} is not eligible: it may not lead"))
            }
            _ => Ok(()),
        }
    }

    fn check_quorums(&self, voters: u32) -> Result<(), ConfigError> {
        let Some(Quorums { election, commit }) = self.quorums else { return Ok(()) };
        let fail = |reason: String| Err(ConfigError::new("quorums", reason));
        if election == 0 || commit == 0 || election > voters || commit > voters {
            return fail(format!("both sizes must be 1 to {voters}, the number of voters"));
        }
        if self.bug == Some(Bug::SmallQuorums) {
            return Ok(());
        }
        if election + commit <= voters {
            return fail(format!(
                "election ({election}) and commit ({commit}) quorums of {voters} need not intersect: together they must exceed {voters}. To study this mistake, set bug: Some(SmallQuorums)"
            ));
        }
        if 2 * election <= voters {
            return fail(format!(
                "two election quorums of {election} among {voters} need not intersect: two leaders could be elected in one term. To study this mistake, set bug: Some(SmallQuorums)"
            ));
        }
        if !self.admin.iter().all(|command| command.action.is_transfer()) {
            return fail("fixed quorum sizes cannot be combined with membership changes".into());
        }
        Ok(())
    }

    fn check_reads(&self) -> Result<(), ConfigError> {
        let Reads::Lease { drift_ppm } = self.reads else { return Ok(()) };
        let fail = |reason: &str| Err(ConfigError::new("reads", reason));
        if !(drift_ppm.is_finite() && (0.0..1e6).contains(&drift_ppm)) {
            return Err(ConfigError::new(
                "reads.drift_ppm",
                "a number from 0 to below 1000000 parts per million",
            ));
        }
        if !self.leader_stickiness {
            return fail(
                "Lease requires servers to refuse votes while they hear from a leader: set leader_stickiness",
            );
        }
        if self.election_timeout.least() == SimDuration::ZERO {
            return fail(
                "a lease lasts as long as the shortest election timeout: set a minimum election_timeout above 0",
            );
        }
        Ok(())
    }

    fn check_logs(&self, nodes: u32) -> Result<(), ConfigError> {
        if self.initial_logs.len() > nodes as usize {
            let reason = format!("{} logs for {nodes} nodes", self.initial_logs.len());
            return Err(ConfigError::new("initial_logs", reason));
        }
        for (i, terms) in self.initial_logs.iter().enumerate() {
            if terms.first() == Some(&0) || terms.windows(2).any(|pair| pair[0] > pair[1]) {
                let reason = "terms must be at least 1 and must not decrease".to_string();
                return Err(ConfigError::new(format!("initial_logs[{i}]"), reason));
            }
            if terms.last().is_some_and(|term| *term > INITIAL_TERM_MAX) {
                return Err(ConfigError::new(
                    format!("initial_logs[{i}]"),
                    format!("terms are at most {INITIAL_TERM_MAX}"),
                ));
            }
        }
        Ok(())
    }
}
