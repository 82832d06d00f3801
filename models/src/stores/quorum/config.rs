//! Settings of a quorum system in scenario files, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, ConsistencyLevel, Describe, SimDuration};

use super::versions::Versions;
use crate::kit::detector::Detector;

/// A replicated key-value store after Dynamo (DeCandia et al., SOSP'07; § refers to that paper). Any node coordinates
/// the requests that it receives. The first N nodes on the ring after a key's position store the key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Quorum {
    /// Number of replicas of each key (N).
    #[describe(size)]
    pub n: u32,
    /// Replicas that must reply to a read (R), unless the client sets a consistency level.
    pub r: ConsistencyLevel,
    /// Replicas that must store a write before it is acknowledged (W), unless the client sets a consistency level.
    pub w: ConsistencyLevel,
    /// Rule that decides between two versions of a key. Default: `LastWriteWins`, by the coordinators' wall clocks.
    /// Under `Numbered`, a retried write takes effect once. Under the other rules each attempt is a separate write: it
    /// can replace a newer write, or be kept beside it as a concurrent version (a sibling).
    #[serde(default = "last_write_wins")]
    pub versions: Versions,
    /// Action of a read that finds outdated replicas. Default: `Repair`.
    #[serde(default)]
    pub reads: Reads,
    /// Replicas that receive each request. Default: `All`.
    #[serde(default, alias = "contact")]
    pub fan_out: Contact,
    /// Source of a write's causal context (the versions that the write supersedes), under `Vectors` and `Dotted`.
    /// Default: `Session`.
    #[serde(default)]
    pub context: Context,
    /// Sloppy quorum: other nodes stand in for replicas that do not respond (§4.6). Default: none.
    #[serde(default)]
    pub sloppy: Option<Sloppy>,
    /// Failure detection by heartbeats; coordinators then skip nodes that they consider down. Default: none, so a
    /// coordinator learns of failures only from missing replies.
    #[serde(default)]
    pub liveness: Option<Liveness>,
    /// Anti-entropy: replicas compare their data by Merkle trees (§4.7). Default: none.
    #[serde(default)]
    pub anti_entropy: Option<AntiEntropy>,
    /// Age at which a replica purges a tombstone, like Cassandra's `gc_grace_seconds`. The age counts from the
    /// deletion, by the replica's wall clock. Under `Numbered`, whose versions have no timestamp, it counts from the
    /// tombstone's arrival. Default: never.
    #[serde(default, alias = "purge")]
    pub tombstone_ttl: Option<SimDuration>,
    /// Durability of a version before a replica acknowledges it. Default: `Synced`.
    #[serde(default)]
    pub persistence: Persistence,
    /// Number of points (virtual nodes) of each node on the ring, from 1 to 4096, as Cassandra's `num_tokens`.
    /// Default: 64.
    #[serde(default = "points", alias = "points")]
    pub virtual_nodes: u32,
    /// Strategy for choosing the nodes that store a key. Default: `Ring`.
    #[serde(default)]
    pub placement: Placement,
    /// Number of nodes on the ring at the start, beginning with node 0. The other nodes only coordinate requests.
    /// Default: all nodes.
    #[serde(default)]
    #[describe(size)]
    pub members: Option<u32>,
    /// Number of replicas in each region, with regions from `cluster.zones`. This value times the number of regions
    /// must equal `n`. Default: placement ignores regions.
    #[serde(default)]
    #[describe(size)]
    pub per_region: Option<u32>,
    /// Administrative commands in order: nodes that join or leave the ring. Default: none.
    #[serde(default)]
    pub admin: Vec<Admin>,
    /// Whether a membership change streams the data before clients read from new nodes. False is a deliberate bug:
    /// clients read from new nodes immediately. Default: true.
    #[serde(default = "yes", alias = "move_first")]
    pub stream_before_serving: bool,
    /// Interval at which a node resends a streamed key until the new replica acknowledges it. Default: 200 ms.
    #[serde(default = "move_again", alias = "move_again")]
    pub stream_retry_interval: SimDuration,
    /// Time that a coordinator waits for a quorum. Default: 1 s.
    #[serde(default = "patience")]
    pub timeout: SimDuration,
    /// Coordinator that measures the time until a write is visible (Probabilistically Bounded Staleness, VLDB'12,
    /// §5.2). It starts a probe read at the instant each write is acknowledged. The metric `visibility_ns` records how
    /// much later that read would have had to start to see the write. Default: `Off`.
    #[serde(default)]
    pub probe: Probe,
}

/// Strategy for choosing the nodes that store a key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Placement {
    /// The first nodes on the ring after the key's position.
    #[default]
    Ring,
    /// Random nodes for each key.
    Random,
    /// Copysets (Cidon et al., USENIX ATC 2013): keys use a small number of fixed node groups, so few combinations of
    /// failures lose data.
    Copysets {
        /// Scatter width: number of other nodes that have copies of a node's data, assuming its groups do not overlap.
        /// A larger width restores a lost node faster.
        scatter: u32,
    },
}

/// Coordinator that measures when a write becomes visible.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Probe {
    /// No measurement.
    #[default]
    Off,
    /// The coordinator of the write.
    Writer,
    /// A random coordinator: a node outside the ring, or any node if all are on it. The measurement corrects for the
    /// delay until that node learns of the write. Requires perfect clocks.
    Anyone,
}

/// Action of a read that finds outdated replicas.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// Leave outdated replicas unchanged.
    Plain,
    /// Read repair: after its reply, the coordinator sends the value to outdated replicas (§5).
    #[default]
    Repair,
    /// Write-back: before its reply, the coordinator writes the value to a write quorum (Attiya, Bar-Noy & Dolev, JACM
    /// 1995).
    WriteBack,
}

/// Replicas that receive a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Contact {
    /// All replicas; the fastest replies count.
    #[default]
    All,
    /// Only the required number of replicas, chosen at random. The request does not also go to the other replicas.
    Needed,
}

/// Source of a write's causal context: the versions that the write supersedes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Context {
    /// The versions that the client's session has read and written; the client sends them with the request (§4.4).
    #[default]
    Session,
    /// The versions in a read quorum, which the coordinator reads before it writes.
    ReadFirst,
}

/// Sloppy quorum settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Sloppy {
    /// Time without a reply after which another node stands in for a replica. Default: 500 ms.
    pub after: SimDuration,
    /// Interval at which a substitute node sends its hints, the writes that it stores for other replicas, to those
    /// replicas (hinted handoff). Default: 1 s.
    #[serde(alias = "handoff")]
    pub handoff_interval: SimDuration,
    /// Whether a substitute node's acknowledgement counts towards the consistency level, as in Dynamo. In Cassandra it
    /// does not: levels other than `ANY` count replicas only. Default: true.
    #[serde(alias = "hints_count")]
    pub hints_count_toward_quorum: bool,
}

impl Default for Sloppy {
    fn default() -> Sloppy {
        let (after, handoff_interval) = (SimDuration::ms(500), SimDuration::secs(1));
        Sloppy { after, handoff_interval, hints_count_toward_quorum: true }
    }
}

/// Failure detection by heartbeats.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Liveness {
    /// Interval at which each node with data sends heartbeats to all others. They are sent at multiples of the interval
    /// on the sender's clock.
    #[serde(alias = "every")]
    pub interval: SimDuration,
    /// Failure detector that evaluates the heartbeats.
    pub detector: Detector,
}

/// Anti-entropy settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct AntiEntropy {
    /// Interval at which each node compares its data with another node.
    #[serde(alias = "every")]
    pub interval: SimDuration,
    /// Depth of the Merkle trees, from 1 to 32; a tree has 2^depth leaves. Default: 8.
    #[serde(default = "depth")]
    pub depth: u32,
}

/// Durability of a version before a replica acknowledges it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Persistence {
    /// Synced to disk first; one sync covers all writes since the previous one.
    #[default]
    Synced,
    /// Written, but acknowledged before the sync completes. A power loss can lose the version.
    Unsynced,
    /// Not written to disk. A node that restarts is empty.
    Memory,
}

/// An administrative command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Admin {
    /// Earliest start time, on the clock of the node that executes the command. The command also waits for the previous
    /// command to complete.
    pub at: SimDuration,
    /// Command to execute.
    #[serde(rename = "do")]
    pub action: Action,
}

/// Change to the ring's membership; the argument is a node index. Data moves while clients read and write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Action {
    /// This node joins the ring.
    Join(u32),
    /// Decommission: this node hands over its data and leaves the ring. It stays up and coordinates.
    Leave(u32),
    /// Permanently removes this node from the ring. The remaining replicas copy its data to the nodes that take its
    /// place. No command waits for the removed node: if it is alive, it can serve old data until it learns of its
    /// removal.
    Remove(u32),
}

fn yes() -> bool {
    true
}

fn last_write_wins() -> Versions {
    Versions::LastWriteWins
}

fn points() -> u32 {
    64
}

fn depth() -> u32 {
    8
}

fn move_again() -> SimDuration {
    SimDuration::ms(200)
}

fn patience() -> SimDuration {
    SimDuration::secs(1)
}

/// Lower bound on intervals and timeouts. It limits the message rate.
const MIN_INTERVAL: SimDuration = SimDuration::us(10);

fn fail<T>(field: &str, reason: impl Into<String>) -> Result<T, ConfigError> {
    Err(ConfigError::new(field, reason))
}

impl Quorum {
    /// Creates default settings with `n` replicas of each key, read level `r` and write level `w`.
    #[must_use]
    pub fn new(n: u32, r: ConsistencyLevel, w: ConsistencyLevel) -> Quorum {
        Quorum {
            n,
            r,
            w,
            versions: last_write_wins(),
            reads: Reads::default(),
            fan_out: Contact::default(),
            context: Context::default(),
            sloppy: None,
            liveness: None,
            anti_entropy: None,
            tombstone_ttl: None,
            persistence: Persistence::default(),
            virtual_nodes: points(),
            placement: Placement::default(),
            members: None,
            per_region: None,
            admin: Vec::new(),
            stream_before_serving: true,
            stream_retry_interval: move_again(),
            timeout: patience(),
            probe: Probe::default(),
        }
    }

    /// Checks the settings against the number of nodes and regions, and against the clocks.
    ///
    /// # Errors
    /// Returns the invalid field and the reason.
    pub fn check(&self, nodes: u32, regions: u32, perfect_clocks: bool) -> Result<(), ConfigError> {
        let members = self.members.unwrap_or(nodes);
        if members == 0 || members > nodes {
            return fail("members", format!("1 to {nodes}, the number of nodes, found {members}"));
        }
        if self.n == 0 || self.n > members {
            return fail("n", format!("1 to {members}, the number of nodes on the ring, found {}", self.n));
        }
        for (field, level) in [("r", self.r), ("w", self.w)] {
            self.check_level(level, regions).map_err(|reason| ConfigError::new(field, reason))?;
        }
        if self.probe == Probe::Anyone && !perfect_clocks {
            return fail(
                "probe",
                "Anyone compares the clocks of two nodes, so it requires perfect clocks; use Writer",
            );
        }
        if let Some(each) = self.per_region
            && u64::from(each) * u64::from(regions) != u64::from(self.n)
        {
            return fail("per_region", format!("{each} in each of {regions} regions is not n = {}", self.n));
        }
        if self.placement != Placement::Ring && self.per_region.is_some() {
            return fail("placement", "only Ring places replicas by region (per_region)");
        }
        if !(1..=4096).contains(&self.virtual_nodes) {
            return fail("virtual_nodes", format!("1 to 4096, found {}", self.virtual_nodes));
        }
        for (field, length) in
            [("timeout", self.timeout), ("stream_retry_interval", self.stream_retry_interval)]
        {
            if length < MIN_INTERVAL {
                return fail(field, format!("{MIN_INTERVAL} at least"));
            }
        }
        if let Some(sloppy) = self.sloppy
            && (sloppy.after < MIN_INTERVAL || sloppy.handoff_interval < MIN_INTERVAL)
        {
            return fail("sloppy", format!("after and handoff must be {MIN_INTERVAL} at least"));
        }
        self.check_liveness()?;
        if let Some(compare) = self.anti_entropy
            && (compare.interval < MIN_INTERVAL || !(1..=32).contains(&compare.depth))
        {
            return fail("anti_entropy", format!("interval is {MIN_INTERVAL} at least, and depth 1 to 32"));
        }
        if self.tombstone_ttl == Some(SimDuration::ZERO) {
            return fail("tombstone_ttl", "a length above 0");
        }
        self.check_admin(nodes, members)
    }

    /// Checks a consistency level.
    ///
    /// # Errors
    /// The reason why the level is invalid.
    pub fn check_level(&self, level: ConsistencyLevel, regions: u32) -> Result<(), String> {
        match level {
            ConsistencyLevel::Replicas(k) if k == 0 || k > self.n => {
                Err(format!("1 to {}, the number of replicas n, found {k}", self.n))
            }
            ConsistencyLevel::LocalOne | ConsistencyLevel::LocalQuorum | ConsistencyLevel::EachQuorum
                if regions < 2 =>
            {
                Err("consistency per-region levels require cluster.zones in at least two regions".to_string())
            }
            _ => Ok(()),
        }
    }

    fn check_liveness(&self) -> Result<(), ConfigError> {
        let Some(liveness) = &self.liveness else { return Ok(()) };
        if liveness.interval < MIN_INTERVAL {
            return fail("liveness.interval", format!("{MIN_INTERVAL} at least"));
        }
        if let Detector::Timeout(silence) = liveness.detector
            && silence <= liveness.interval
        {
            return fail("liveness.detector.Timeout", "must be longer than the time between heartbeats");
        }
        let under = |error: ConfigError| error.within("liveness.detector");
        liveness.detector.validate(liveness.interval).map_err(under)
    }

    fn check_admin(&self, nodes: u32, members: u32) -> Result<(), ConfigError> {
        let mut on_ring: Vec<u32> = (0..members).collect();
        let mut removed: Vec<u32> = Vec::new();
        for (i, command) in self.admin.iter().enumerate() {
            let field = format!("admin[{i}].do");
            let (Action::Join(node) | Action::Leave(node) | Action::Remove(node)) = command.action;
            if node >= nodes {
                return fail(&field, format!("there is no node {node}; there are 0 to {}", nodes - 1));
            }
            if removed.contains(&node) {
                return fail(&field, format!("node {node} was permanently removed by an earlier command"));
            }
            match (command.action, on_ring.contains(&node)) {
                (Action::Join(_), true) => {
                    return fail(&field, format!("node {node} is on the ring already"));
                }
                (Action::Join(_), false) => on_ring.push(node),
                (_, false) => return fail(&field, format!("node {node} is not on the ring")),
                (action, true) => {
                    on_ring.retain(|other| *other != node);
                    removed.extend(matches!(action, Action::Remove(_)).then_some(node));
                }
            }
            if (on_ring.len() as u32) < self.n {
                return fail(&field, format!("fewer than n = {} nodes remain on the ring", self.n));
            }
        }
        Ok(())
    }
}
