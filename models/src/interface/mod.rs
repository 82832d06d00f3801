//! The `Model` trait, which connects a simulated system to the rest of Squall: its node type, its scenario settings,
//! and the invariants that must hold at every step.
//!
//! Built-in models and models in other crates implement the same trait. Most of its members have defaults.

pub mod capabilities;
mod common_quantity;
mod common_setting;
pub mod deadlock;
pub mod exchanges;
pub mod external;
pub mod facts;
pub mod file_system;
pub mod hooks;
pub mod ignored;
mod knob;
mod node_count;
pub mod opening_load;
pub mod planning;
pub mod prices;
pub mod progress;
pub mod runnable;
pub mod runtime;
pub mod spans;
mod state_view;
pub mod surviving_writes;

use serde::Serialize;
use serde::de::DeserializeOwned;
use sim_core::{
    Call, Clock, ClockConfig, ConfigError, ConsistencyLevel, Describe, DiskConfig, Key, Node, NodeGroup,
    Observer, Peer, ProcessorConfig, SimDuration, Terminology, Time, TraceSpan, Value,
};

pub use sim_core::Vocabulary;

pub use common_quantity::CommonQuantity;
pub use common_setting::CommonSetting;
use hooks::ModelHooks;
pub use knob::Knob;
pub use node_count::NodeCount;
use spans::SpanKind;
pub use state_view::{NodeState, StateView};
use surviving_writes::SurvivingWrites;

/// Start of the mark for a service that gets more load than its capacity is known for. The service's name follows.
pub const PAST_RECORDED_LOAD: &str = "past the recorded load: ";

/// Whether this is a native build without debug assertions. Every model then gets an event loop of its own.
pub const IS_RELEASE_BUILD: bool = !cfg!(any(debug_assertions, target_family = "wasm"));

/// A simulated system. Implement this trait on the type that holds the model's settings in a scenario file. `Default`
/// is not required: a file may omit only the fields that have a documented serde default.
///
/// A model requires five members: [`Node`](Model::Node), [`Invariants`](Model::Invariants), [`NAME`](Model::NAME),
/// [`SUMMARY`](Model::SUMMARY) and [`groups`](Model::groups). The others are optional:
///
/// | group | purpose | start with |
/// |---|---|---|
/// | names and state | charts, the player and `diagnose` | [`terminology`](Model::terminology), [`inspect`](Model::inspect) |
/// | settings | reject an invalid scenario before it runs | [`check_settings`](Model::check_settings) |
/// | hunts | the settings that a hunt may vary | [`knobs`](Model::knobs) |
/// | clients | the operations and consistency levels that nodes support | [`offers`](Model::offers) |
/// | checks and metrics | facts that only the nodes' state has | [`invariants`](Model::invariants), [`held`](Model::held) |
pub trait Model:
    Clone + std::fmt::Debug + Serialize + DeserializeOwned + Describe + Send + Sync + 'static
{
    // Required

    /// The state machine that each node runs.
    type Node: Node;

    /// The invariants checked during a run; `()` for none.
    type Invariants: Observer<Self::Node> + Default + 'static;

    /// The model's name in scenario files and listings, which matches the settings type: `Raft` for `model: Raft(…)`.
    const NAME: &'static str;

    /// A one-sentence description of the model, with its source.
    const SUMMARY: &'static str;

    /// Returns the cluster's node groups, each with its boot configuration.
    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<<Self::Node as Node>::Config>>;

    // Names and state

    /// The names that the nodes use for roles, marks (counted events) and message kinds. Scenarios refer to these names
    /// in fault triggers and targets. `None` if they are not all known in advance.
    const WORDS: Option<Vocabulary> = <Self::Node as Node>::WORDS;

    /// Declares the classes of the model's roles and the labels of its messages. Default: names have their conventional
    /// meaning.
    #[must_use]
    fn terminology() -> Terminology {
        Terminology::new()
    }

    /// Names the methods that clients call with `Invoke(0)`, `Invoke(1)` and so on, for traces, diagrams and the player.
    /// Default: these show the numbers.
    fn methods(&self) -> Vec<String> {
        Vec::new()
    }

    /// Shows a node's state in the protocol's own terms, for the player, `diagnose` and `replay --at`. The player and
    /// `diagnose` call this after every step, so add only a few fields. Default: shows nothing.
    fn inspect(state: NodeState<'_, Self>, view: &mut StateView<'_>) {
        let _ = (state, view);
    }

    /// Returns the kind of each trace span in `spans`, in the same order. Default: all are internal.
    fn span_kinds(&self, _cluster: &Cluster, spans: &[TraceSpan]) -> Vec<SpanKind> {
        vec![SpanKind::Internal; spans.len()]
    }

    // Settings

    /// Declares the fields for which the common settings stand, and the fields that depend on each other. Default: `nodes` and
    /// `replicas` set `cluster.nodes`, and `timeout` and `retries` are those of the clients.
    const SETTINGS: &'static [CommonSetting] = &[];

    /// Checks the settings against the cluster. Default: all settings are valid.
    ///
    /// # Errors
    /// The invalid field, as a path below the model's settings or as `cluster.nodes`, and what to change.
    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        let _ = cluster;
        Ok(())
    }

    /// Checks that these settings allow a mixed-version cluster, in which other nodes have different settings
    /// (`cluster.versions`).
    ///
    /// # Errors
    /// Returns the field that all nodes must share, and the reason.
    fn validate_versions(&self) -> Result<(), ConfigError> {
        Ok(())
    }

    /// Returns a warning about a setting that is valid but probably unintended: the field, such as `heartbeat`, and the
    /// reason.
    fn doubtful(&self) -> Option<(&'static str, String)> {
        None
    }

    /// Returns whether a node stays down for the duration of a `Restart`. If not, Squall refuses such a duration. That
    /// holds for nodes with [`Node::CONNECTIONS`], which is the default, and for nodes that hand over in [`Node::on_stop`].
    fn has_planned_stops(&self) -> bool {
        <Self::Node as Node>::CONNECTIONS
    }

    /// Returns the number of nodes, if the settings determine it.
    fn size(&self) -> Option<u32> {
        None
    }

    /// Estimates the heap bytes that all nodes allocate at startup. Squall rejects a cluster whose estimate exceeds the
    /// run's memory limit. Return 0 if memory grows at most linearly with the cluster.
    fn memory(&self, cluster: &Cluster) -> u64 {
        let _ = cluster;
        0
    }

    /// Returns whether an operation takes simulated time even when links and CPUs have no delay. If not, a client that
    /// never pauses between operations would keep the run at one instant forever.
    fn time_passes(&self, delays: &Delays) -> bool {
        delays.syncs || delays.waits
    }

    // Hunts

    /// Declares the settings that a hunt may vary: batch sizes, timeouts, the number of nodes. A batch of one or a short
    /// timeout makes rare paths common. Default: none.
    ///
    /// A system that is safe with its own settings must be safe with any combination of these values, or a hunt raises
    /// false alarms. Leave out what safety rests on, such as the length of a lease. A hunt skips combinations that
    /// [`check_settings`](Model::check_settings) rejects, and keeps what the user gave with `--set`.
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        let _ = cluster;
        Vec::new()
    }

    // Clients

    /// Whether clients may choose a consistency level for each request ([`sim_core::ConsistencyLevel`]).
    const LEVELS: bool = false;

    /// Whether replies contain values that checks can verify. False for a service graph, for example, which reports
    /// only the outcome of each call.
    const VALUES: bool = true;

    /// Returns whether nodes support this kind of call. If clients issue an unsupported call, the result of the run's
    /// `workload` check is "unknown" and the run does not pass. Default: all calls are supported.
    fn offers(&self, call: &Call) -> bool {
        let _ = call;
        true
    }

    /// Checks that clients may request this consistency level, for models that support levels.
    ///
    /// # Errors
    /// Returns the reason why the level is invalid.
    fn validate_level(&self, cluster: &Cluster, level: ConsistencyLevel) -> Result<(), String> {
        let _ = (cluster, level);
        Ok(())
    }

    // Checks and metrics

    /// Names the metric that measures each common quantity, so that `--metric lag` works as in every other model. A name
    /// may be that of a custom metric, a mark (`mark_NAME`) or a measure (`measure_NAME_max`). Squall refuses a quantity
    /// that the list lacks.
    ///
    /// Leave out the messages and the quantities of the clients' operations, from availability to downtime. Squall
    /// measures those alike in all models. Default: [`CommonQuantity::OF_STORE`].
    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        if Self::HOOKS.position.is_some() { CommonQuantity::OF_LOG } else { CommonQuantity::OF_STORE }
    }

    /// Creates the invariant checker for one run.
    fn invariants(&self, cluster: &Cluster) -> Self::Invariants {
        let _ = cluster;
        Self::Invariants::default()
    }

    /// Registers the model's checks and metrics: `squall::add!(MyCheck, MyMetrics)`. Squall calls this whenever a
    /// program adds the model, so its commands and tests can use them too.
    fn extend() {}

    /// Whether the model has replicas that must converge, which [`Model::replicas`] compares.
    const REPLICATED: bool = false;

    /// Compares the data of the running nodes, which are given in index order. Returns `None` if the model has no
    /// replicas that must converge.
    #[must_use]
    fn replicas(nodes: &[(Peer, &Self::Node)], at: Time) -> Option<Replicas> {
        let _ = (nodes, at);
        None
    }

    /// Returns every object that the system stores, with the values of its versions. An object that is missing from the
    /// result counts as stored on no node. A model with [`Model::replicas`] returns the state that its replicas will
    /// converge to.
    #[must_use]
    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n Self::Node)>) -> Option<Contents>
    where
        Self::Node: 'n,
    {
        let _ = nodes;
        None
    }

    /// Returns the client writes that survive in the system's authoritative log, or `None` if the model cannot
    /// determine them.
    #[must_use]
    fn survivors<'n>(nodes: impl Iterator<Item = (Peer, &'n Self::Node)>, at: Time) -> Option<SurvivingWrites>
    where
        Self::Node: 'n,
    {
        let _ = (nodes, at);
        None
    }

    /// Returns the accepted jobs that are still queued, as (node that must handle the job, job value). Checks and
    /// metrics report them as late, not lost. Called at the end of a run if all nodes are up. Returns `None` if the
    /// model cannot determine them.
    #[must_use]
    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n Self::Node)>) -> Option<Vec<(Peer, i64)>>
    where
        Self::Node: 'n,
    {
        let _ = nodes;
        None
    }

    /// Returns the scheduled maintenance that clients may notice, such as replacing an instance, as (name, start, end).
    /// The steps of one activity share a name.
    fn planned(&self) -> Vec<(String, SimDuration, SimDuration)> {
        Vec::new()
    }

    /// Returns the run's cost up to `at`, for the `cost` metric. Returns `None` if the settings contain no prices.
    #[must_use]
    fn cost<'n>(nodes: impl Iterator<Item = (Peer, &'n Self::Node)>, at: Time) -> Option<f64>
    where
        Self::Node: 'n,
    {
        let _ = (nodes, at);
        None
    }

    /// The hooks that only Squall's own models use.
    #[doc(hidden)]
    const HOOKS: ModelHooks<Self> = ModelHooks::NONE;
}

/// The time at which a node is inspected, with the node's clock for converting it to local time.
#[derive(Clone, Debug)]
pub struct ObservedAt {
    /// Simulated time, free of clock error.
    pub at: Time,
    /// The inspected node's clock.
    pub clock: Clock,
}

/// A scenario's sources of delay other than links and CPUs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delays {
    /// Whether disk syncs take time.
    pub syncs: bool,
    /// Whether clients wait before they retry.
    pub waits: bool,
    /// Whether every client group issues writes.
    pub writes: bool,
}

/// A description of a node's disk contents, in the protocol's terms.
#[derive(Clone, Debug)]
pub struct DiskView {
    /// A few lines of human-readable text.
    pub text: String,
    /// The node's state as JSON.
    pub json: serde_json::Value,
}

/// The objects that a system stores, each with the values of its versions.
pub type Contents = Vec<(Option<Key>, Vec<Value>)>;

/// The result of comparing a system's replicas at one instant.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Replicas {
    /// Number of objects that differ between their replicas, or that have a replica that is down.
    pub unsettled: u64,
    /// The objects on which all replicas agree, each with the values of its versions. A tombstone has no values.
    pub agreed: Vec<(Option<Key>, Vec<Value>)>,
    /// Convergence statistics for each running replica.
    pub states: Vec<(Peer, ReplicaState)>,
}

/// Convergence statistics for one replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReplicaState {
    /// Number of objects for which this replica lacks an update.
    pub behind: u64,
    /// Largest number of versions that this replica stores for one object. More than one means that the object has
    /// concurrent versions (siblings).
    pub versions: u64,
}

/// The machines on which a model runs.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// Number of nodes.
    pub nodes: u32,
    /// CPU model of each node: workers, queue and processing costs.
    #[doc(hidden)]
    pub processor: ProcessorConfig,
    /// Disk model of each node.
    #[doc(hidden)]
    pub disk: DiskConfig,
    /// Clock error of each node.
    #[doc(hidden)]
    pub clock: ClockConfig,
    /// Zones to which nodes are assigned in rotation. If empty, nodes are spread over all zones.
    pub places: Vec<String>,
    /// The load under which the run begins. Empty outside a run.
    #[doc(hidden)]
    pub load: Vec<opening_load::OpeningLoad>,
}

impl Cluster {
    /// Returns the total bytes needed if every node stores `each` bytes about every node.
    #[must_use]
    pub fn squared(&self, each: u64) -> u64 {
        let nodes = u64::from(self.nodes);
        (nodes * nodes).saturating_mul(each)
    }

    /// Returns a single group that contains all nodes, each with `config`.
    #[must_use]
    pub fn alike<C>(&self, config: C) -> Vec<NodeGroup<C>> {
        vec![self.group("n", self.nodes, config)]
    }

    /// Returns a group of `count` nodes. For the name `locks`, they are called `locks0`, `locks1` and so on.
    #[must_use]
    pub fn group<C>(&self, name: &str, count: u32, config: C) -> NodeGroup<C> {
        NodeGroup {
            name: name.into(),
            count,
            config,
            processor: self.processor.clone(),
            disk: self.disk.clone(),
            clock: self.clock,
            places: self.places.clone(),
        }
    }
}
