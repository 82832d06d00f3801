//! The types that make up a scenario file.
//!
//! The engine's types (links, clients, faults, distributions) are used directly, so a new engine fault is immediately
//! available in files. `syntax` parses the files, and `format::validated` validates that their parts
//! are consistent.

mod check;
mod check_class;
mod check_text;
mod constructors;
mod fault_plan;
pub(crate) mod load;
pub(crate) mod metrics;
mod model;
mod model_text;
pub mod registry;
pub(crate) mod teaching;
pub mod version;

use std::collections::BTreeMap;

use models::interface::Cluster;
use models::interface::opening_load::OpeningLoad;
use models::interface::runtime::RuntimeSpec;
use serde::{Deserialize, Serialize};
use sim_core::clients::ClientConfig;
use sim_core::engine::WorldConfig;
use sim_core::env::network::LinkRngScope;
use sim_core::faults::PlannedFault;
use sim_core::faults::intervention::Change;
use sim_core::faults::planned::identities;
use sim_core::{
    Bytes, ClockConfig, Describe, DiskConfig, Distribution, LinkConfig, NetworkConfig, NodeGroup,
    ProcessorConfig, Ratio, Schedule, SimDuration, Topology,
};

use crate::format::check_name;

pub use check::CustomCheck;
pub(crate) use check_class::CheckClass;
pub(crate) use constructors::DEFAULT_NETWORK;
pub use model::ModelSpec;
pub(crate) use model::{AnyModel, ModelConstants};
pub use teaching::FILE_SHAPE;

/// A scenario: system, load, faults and checks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Scenario {
    /// Purpose of the scenario, in one sentence. Default: none.
    #[serde(default, alias = "about")]
    pub description: String,
    /// Tags for `squall list scenarios --tag`, such as `bug`. They do not affect runs. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// Model that runs on the nodes, with its settings.
    pub model: ModelSpec,
    /// Machines of the cluster. Default: as many as the model's settings require.
    #[serde(default)]
    pub cluster: ClusterSpec,
    /// Network between nodes and clients. Default: one data centre, with a log-normal latency (median 250 µs, sigma
    /// 0.4) and no loss.
    // `short_forms` adds the default, so generated text always states the network.
    #[describe(optional)]
    pub network: NetworkSpec,
    /// Client groups that generate the load. A service graph can use `load` instead. Default: none.
    #[serde(default)]
    pub clients: Vec<ClientConfig>,
    /// Traffic into a service graph, by entry point: `{"api": "170/s", "api/checkout": "5/s"}`. A name is a service,
    /// proxy, database or topic, with a route after a slash. Its item in `users.calls`, if any, supplies the policies.
    /// Default: none.
    // Empty in a loaded scenario, because `short_forms` turns the entries into `clients`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub load: BTreeMap<String, load::Traffic>,
    /// Faults to inject. Default: none.
    #[serde(default)]
    pub faults: Vec<PlannedFault>,
    /// Targeted changes to the run, such as dropping one message or reseeding one node. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty", alias = "changes")]
    pub interventions: Vec<Change>,
    /// Settings for nodes of async Rust: strictness, the file system and the order of tasks. Default: those of each field.
    #[serde(default, skip_serializing_if = "RuntimeSpec::is_default")]
    pub runtime: RuntimeSpec,
    /// Length of the run and its phases.
    pub run: RunSpec,
    /// Checks to evaluate. A bound on a metric is a check too: `p99 < 80ms`. Default: none.
    #[serde(default)]
    pub checks: Vec<CheckSpec>,
    /// Checks that apply only to the unmodified scenario. A run with changed settings (`--set`) skips them. Default:
    /// none.
    #[serde(default, skip_serializing_if = "Vec::is_empty", alias = "shows")]
    pub demonstrates: Vec<CheckSpec>,
    /// Metrics to measure and print besides the usual ones, such as `write_p95`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub metrics: Vec<String>,
    /// Expected outcome of the checks. Default: `Holds`.
    #[serde(default)]
    pub expect: Expect,
    /// Seed of the run, unless the command line sets one. Default: 1.
    #[serde(default)]
    pub seed: Option<u64>,
    /// Seed that shuffles the order of simultaneous events. Default: they run in a fixed order, sorted by source.
    #[serde(default)]
    pub tie_break: Option<u64>,
}

/// Machines of the cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct ClusterSpec {
    /// Number of nodes. Default: the total that follows from the model's settings, as for a service graph or from
    /// `brokers`. A model whose nodes are all alike requires a value.
    #[serde(default)]
    #[describe(size)]
    pub nodes: u32,
    /// Processing cost of messages, timers and requests. Default: none.
    #[serde(default)]
    pub processor: ProcessorConfig,
    /// Disk speed. Default: a sync takes about 2 ms.
    #[serde(default)]
    pub disk: DiskConfig,
    /// Clock error. Default: perfect clocks.
    #[serde(default)]
    pub clock: ClockConfig,
    /// Zones of the nodes, assigned round-robin. Default: all zones of the topology.
    #[serde(default, alias = "places")]
    pub zones: Vec<String>,
    /// Nodes that run with different model settings. Default: all nodes use `model`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<Version>,
    /// Prices, for the metric `cost`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prices: Option<Prices>,
}

/// Prices of a cluster, in any currency. The metric `cost` is the total charge for the run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Prices {
    /// Price per node-hour, whether the node is up or not. Default: 0.
    pub node_hour: f64,
    /// Price of a gigabyte that a node or client sends to another region. Default: 0.
    pub region_gigabyte: f64,
}

impl Default for ClusterSpec {
    fn default() -> ClusterSpec {
        ClusterSpec::new(0)
    }
}

/// Nodes that run with different model settings. Combine `from` with restart faults to model a rolling upgrade.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Version {
    /// Names of the nodes.
    pub nodes: Vec<String>,
    /// Time from which a booting node uses these settings. Default: 0.
    #[serde(default)]
    pub from: SimDuration,
    /// The model with the settings for these nodes: `Raft(pre_vote: true)`.
    pub model: ModelSpec,
}

/// The network between nodes and clients.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct NetworkSpec {
    /// Link between any two peers. A network with a `topology` has none. Default: no latency, no loss.
    #[serde(default = "plain_link")]
    pub link: LinkConfig,
    /// Zones and regions, with the distances between them. Default: none, so `link` applies everywhere.
    #[serde(default)]
    pub topology: Option<Topology>,
    /// Scope of the random streams that decide each message's latency and loss. Default: `PerLink`.
    #[serde(default, alias = "draws")]
    pub rng_scope: LinkRngScope,
}

/// Length of a run, as consecutive phases.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct RunSpec {
    /// Length of the fault phase, in which clients issue operations and faults are injected. All faults heal at its
    /// end.
    pub duration: SimDuration,
    /// Recovery time after all faults have healed. Clients still issue operations. Default: 0.
    #[serde(default, alias = "settle")]
    pub recovery: SimDuration,
    /// Length of the quiet period after recovery. Clients still issue operations, and the `Live` check evaluates those.
    /// Default: 0.
    #[serde(default, alias = "calm")]
    pub quiet_period: SimDuration,
    /// Time for pending operations to complete. Clients issue no new ones. Default: 0.
    #[serde(default)]
    pub drain: SimDuration,
    /// Event that ends the run early, to measure how long something takes. Default: none.
    #[serde(default)]
    pub stop: Option<Stop>,
    /// Resource limits. A run that hits a limit ends with the verdict `unknown`.
    #[serde(default, skip_serializing_if = "LimitsSpec::is_default")]
    pub limits: LimitsSpec,
}

/// Resource limits of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct LimitsSpec {
    /// Maximum number of events. Default: no limit.
    #[serde(default)]
    pub events: Option<u64>,
    /// Maximum memory for the record, pending events and disks. Default: 2 GB.
    #[serde(default)]
    pub memory: Option<Bytes>,
}

/// Event that ends a run early.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Stop {
    /// A node records this mark.
    Mark(String),
    /// A node takes this role.
    Becomes(String),
    /// This mark is recorded for the n-th time. `Times("heard", 1000)` ends the run once 1,000 nodes have heard.
    Times(String, u64),
    /// This mark is recorded as many times as there are nodes. `All("heard")` fits any cluster size.
    All(String),
}

/// A check, evaluated during a run or after it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, remote = "Self")]
pub enum CheckSpec {
    /// Read your writes: within a session, no read is older than the session's own writes. In a service graph, it
    /// follows the reads of databases through caches and replicas.
    ReadYourWrites,
    /// Monotonic reads: within a session, no read is older than an earlier read.
    MonotonicReads,
    /// Monotonic writes: a client that saw a write sees all earlier writes of the same session.
    MonotonicWrites,
    /// Writes follow reads: a client that saw a write sees everything that the writer's session had read before that
    /// write.
    WritesFollowReads,
    /// No read misses a write that completed before the read began. This is the guarantee of regular registers, weaker
    /// than linearizability.
    #[serde(alias = "Fresh")]
    NoStaleReads,
    /// Reads that begin this long after a key's last write all return the same value.
    Converges(SimDuration),
    /// All replicas of an object hold the same state, this long after the last write and the last fault. The check
    /// compares the replicas' states directly, every 10 ms.
    #[serde(alias = "Agrees")]
    ReplicasConverge(SimDuration),
    /// This long after a key's last write, its acknowledged writes are present: nothing is lost, and nothing deleted
    /// reappears. In a service graph, the databases have the writes of all operations that succeeded this long ago.
    Durable(SimDuration),
    /// No lost updates: this long after a key's last write, each acknowledged write is present or superseded by a
    /// causally later write. A write causally follows everything that its session read and wrote before.
    #[serde(alias = "Updates")]
    NoLostUpdates(SimDuration),
    /// Log delivery: every acknowledged record is in the log, no record appears twice, and their order agrees with real
    /// time. Reads may be stale.
    Delivery {
        /// Time after the last append to a log from which reads must return every acknowledged record.
        after: SimDuration,
        /// Whether a client's records must appear in the order in which the client sent them, even if it did not wait
        /// for replies. Default: false.
        #[serde(default)]
        pipelined: bool,
        /// Time for which a log must retain a record. Default: forever.
        #[serde(default)]
        retention: Option<SimDuration>,
        /// Number of newest records that a partition must retain. Default: all.
        #[serde(default)]
        retention_records: Option<usize>,
        /// Whether the log is compacted, so that it needs to retain only the latest record of each key. Default: false.
        #[serde(default)]
        compacted: bool,
    },
    /// Exactly-once consumption: each appended record takes effect once in each consumer group, and records with the
    /// same key take effect in order. In a service graph, each subscription is a group.
    Consumed {
        /// Deadline for a record to take effect, counted from its acknowledgement or the last fault, whichever is
        /// later.
        after: SimDuration,
        /// Whether a record may take effect more than once (at-least-once delivery). Default: false.
        #[serde(default)]
        may_repeat: bool,
        /// Whether a record may take no effect (at-most-once delivery). Default: false.
        #[serde(default)]
        may_lose: bool,
    },
    /// Atomic effects, as for queued tasks or transactions across services. A read's key selects a location, and the
    /// read returns the effects applied there. In the end, an acknowledged operation is applied exactly once in every
    /// location, a failed operation in none, and an operation with an unknown outcome in all or none. In a service
    /// graph, the locations are the steps `Apply`, `Effect` and `Outbox`, and a failure has an unknown outcome.
    Effects {
        /// Time after the last operation and the last fault from which reads are checked.
        after: SimDuration,
        /// Whether an operation may take effect several times. Default: false.
        #[serde(default, alias = "repeats")]
        may_repeat: bool,
    },
    /// Linearizability: every operation took effect at one instant between its invocation and its completion. Checked
    /// key by key.
    Linearizable,
    /// The model's own invariants hold at every step.
    Invariants,
    /// At least this share of all operations succeeded.
    Available(Ratio),
    /// At least this share of the operations issued in the quiet period (`run.quiet_period`) succeeded.
    Live(Ratio),
    /// Operations succeed again within this time after the last fault has healed, and keep succeeding. Errors at the rate
    /// from before the first fault do not count.
    Recovers(SimDuration),
    /// Latency percentile: `share` of the successful operations took at most `below`.
    Latency {
        /// Percentile: `99%` for the 99th.
        share: Ratio,
        /// Latency bound.
        below: SimDuration,
    },
    /// Service-level objective: `share` of all operations succeed within the time limit. The check fails when the error
    /// budget is spent.
    Objective {
        /// Required share. `99.9%` leaves an error budget of 1 in 1,000.
        share: Ratio,
        /// Time limit for an operation.
        within: SimDuration,
        /// Whether a degraded reply, as from a fallback, counts as a failure. Default: false.
        #[serde(default, alias = "full")]
        degraded_counts_as_failure: bool,
        /// Period that the error budget covers, such as `30d`. It may be longer than the run. Default: the length of
        /// the run.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        period: Option<SimDuration>,
    },
    /// The success rate of the operations issued in a time window lies between two bounds.
    Share {
        /// Start of the window.
        from: SimDuration,
        /// End of the window.
        until: SimDuration,
        /// Minimum success rate.
        #[serde(alias = "least")]
        min: Ratio,
        /// Maximum success rate. Default: 100%.
        #[serde(default = "all", alias = "most")]
        max: Ratio,
    },
    /// A metric lies between two bounds: (name, minimum, maximum).
    Metric(String, f64, f64),
    /// The number of times that a mark is recorded lies between two bounds: (name, minimum, maximum).
    Count(String, u64, u64),
    /// Stable leadership: a run elects a leader or primary at most this many times.
    #[serde(alias = "Steady")]
    StableLeader(u32),
    /// Every run records this mark at least once.
    Reaches(String),
    /// At least one run of an exploration records this mark. A single run without the mark is not a violation.
    Sometimes(String),
    /// Sequential consistency: one order of all operations keeps each client's order and explains every result. The
    /// verdict on a long history that is not linearizable may be unknown.
    Sequential,
    /// Causal convergence: no read misses a write that happened before it, and all clients agree which of two
    /// concurrent writes wins. The verdict may be unknown if a value is written twice.
    Causal,
    /// Causal memory, the textbook's causal consistency: each client may see concurrent writes in an order of its own.
    /// The verdict may be unknown if a value is written twice.
    CausalMemory,
    /// A quorum that is up and connected commits within this time, whenever it has work or lacks a leader. The check
    /// applies to consensus models, also while a minority is down or cut off. Other faults suspend the deadline.
    Commits(SimDuration),
    /// Every member of a connected quorum applies a committed entry within this time, and does not depend on snapshots
    /// for longer. The check applies to consensus models, under the same faults as `Commits`.
    CatchesUp(SimDuration),
    /// Every live member learns a rumor, an update, a crash or a recovery within this time, where the protocol promises
    /// it. The check applies to gossip and SWIM, also while a minority is down. Other faults suspend the deadline.
    Learns(SimDuration),
    /// A custom check from another crate. Files name it like a built-in check: `Decided(within: "2s")`.
    #[serde(skip)]
    Own(CustomCheck),
}

/// Expected outcome of the checks.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Expect {
    /// Every check holds on every seed.
    #[default]
    Holds,
    /// One check fails; all others hold.
    Violates {
        /// Name of the failing check, as results print it: `linearizable`.
        #[serde(deserialize_with = "check_name::read")]
        check: String,
        /// Share of seeds on which it fails: (minimum, maximum).
        share: (Ratio, Ratio),
    },
}

pub(crate) fn plain_link() -> LinkConfig {
    LinkConfig::with_latency(Distribution::ZERO)
}

impl CheckSpec {
    /// Returns the check's name, as used in results and in `expect`.
    #[must_use]
    pub fn name(&self) -> String {
        match self {
            CheckSpec::ReadYourWrites => "read your writes".into(),
            CheckSpec::MonotonicReads => "monotonic reads".into(),
            CheckSpec::MonotonicWrites => "monotonic writes".into(),
            CheckSpec::WritesFollowReads => "writes follow reads".into(),
            CheckSpec::NoStaleReads => "no stale reads".into(),
            CheckSpec::Converges(_) => "converges".into(),
            CheckSpec::ReplicasConverge(_) => "replicas converge".into(),
            CheckSpec::Durable(_) => "durable".into(),
            CheckSpec::NoLostUpdates(_) => "no lost updates".into(),
            CheckSpec::Delivery { .. } => "delivery".into(),
            CheckSpec::Consumed { .. } => "consumed".into(),
            CheckSpec::Effects { .. } => "effects".into(),
            CheckSpec::Linearizable => "linearizable".into(),
            CheckSpec::Sequential => "sequential".into(),
            CheckSpec::Causal => "causal".into(),
            CheckSpec::CausalMemory => "causal memory".into(),
            CheckSpec::Commits(_) => "commits".into(),
            CheckSpec::CatchesUp(_) => "catches up".into(),
            CheckSpec::Learns(_) => "learns".into(),
            CheckSpec::Invariants => "invariants".into(),
            CheckSpec::Available(_) => "available".into(),
            CheckSpec::Live(_) => "live".into(),
            CheckSpec::Recovers(_) => "recovers".into(),
            CheckSpec::Latency { .. } => "latency".into(),
            CheckSpec::Objective { .. } => "objective".into(),
            CheckSpec::Share { from, until, .. } => format!("share {from} to {until}"),
            CheckSpec::Metric(name, ..) => format!("metric {name}"),
            CheckSpec::Count(mark, ..) => format!("count {mark}"),
            CheckSpec::StableLeader(_) => "stable leader".into(),
            CheckSpec::Reaches(mark) => format!("reaches {mark}"),
            CheckSpec::Sometimes(mark) => format!("sometimes {mark}"),
            CheckSpec::Own(custom) => custom.display_name(),
        }
    }
}

impl Scenario {
    /// Returns all checks to evaluate: `checks`, then `demonstrates`.
    pub fn all_checks(&self) -> impl Iterator<Item = &CheckSpec> {
        self.checks.iter().chain(&self.demonstrates)
    }

    /// Returns whether the check with this name needs a verdict in only one run of an exploration.
    #[must_use]
    pub fn is_sometimes_check(&self, name: &str) -> bool {
        self.all_checks().any(|check| matches!(check, CheckSpec::Sometimes(_)) && check.name() == name)
    }

    /// Returns all checks to evaluate, each with its path in the file, such as `checks[0]`.
    pub(crate) fn checks_with_paths(&self) -> impl Iterator<Item = (String, &CheckSpec)> {
        let paths = |list: &'static str, count| (0..count).map(move |i| format!("{list}[{i}]"));
        let paths = paths("checks", self.checks.len()).chain(paths("demonstrates", self.demonstrates.len()));
        paths.zip(self.all_checks())
    }

    /// Returns each fault's id: its explicit id, or else its index.
    #[must_use]
    pub fn fault_ids(&self) -> Vec<u32> {
        identities(&self.faults)
    }

    /// Returns the machines of a run, with the load under which it begins.
    pub(crate) fn loaded_machines(&self) -> Cluster {
        Cluster { load: OpeningLoad::of(&self.clients), ..self.cluster.machines() }
    }

    /// Returns the model's settings in each version.
    fn models(&self) -> impl Iterator<Item = &ModelSpec> {
        self.cluster.versions.iter().map(|version| &version.model).chain([&self.model])
    }

    /// Returns whether no node uses the simulated disk.
    pub(crate) fn is_diskless(&self) -> bool {
        self.models().all(|model| model.get().capabilities().is_diskless)
    }

    pub(crate) fn hosting(&self) -> sim_core::nodes::Hosting {
        self.model.get().capabilities().hosting(&self.cluster.machines())
    }

    /// Builds the engine's configuration for this scenario with the given node groups.
    pub(crate) fn world_config<C>(&self, groups: Vec<NodeGroup<C>>, seed: u64) -> WorldConfig<C> {
        WorldConfig {
            seed,
            groups,
            network: self.network.config(),
            clients: self.clients.clone(),
            faults: self.fault_plan(),
            schedule: self.run.schedule(),
            tie_break: self.tie_break,
            has_plain_names: self.model.runtime().is_some_and(|runtime| runtime.has_plain_names()),
            hosting: self.hosting(),
        }
    }
}

impl ClusterSpec {
    /// Converts the settings to the `Cluster` that models receive.
    #[must_use]
    pub fn machines(&self) -> Cluster {
        Cluster {
            nodes: self.nodes,
            processor: self.processor.clone(),
            disk: self.disk.clone(),
            clock: self.clock,
            places: self.zones.clone(),
            load: Vec::new(),
        }
    }
}

impl NetworkSpec {
    /// Converts the settings to the engine's `NetworkConfig`.
    #[must_use]
    pub fn config(&self) -> NetworkConfig {
        NetworkConfig { link: self.link.clone(), topology: self.topology.clone(), draws: self.rng_scope }
    }
}

impl LimitsSpec {
    fn is_default(&self) -> bool {
        *self == LimitsSpec::default()
    }
}

impl RunSpec {
    /// Returns the times at which faults heal, clients stop and the run ends.
    #[must_use]
    pub fn schedule(&self) -> Schedule {
        let stop_at = self.duration + self.recovery + self.quiet_period;
        Schedule { heal_at: self.duration, stop_at, end_at: stop_at + self.drain }
    }
}

/// Serde default of 100%.
fn all() -> Ratio {
    Ratio::ONE
}
