//! What a model is to the rest of the house: a node type, its configuration as scenario files write it, and the
//! properties that must hold at every step of a run.
//!
//! A model says everything about itself here. Built-in models and those of other crates implement the same trait, and
//! what a model leaves out has a default.

use std::ops::ControlFlow;

use serde::Serialize;
use serde::de::DeserializeOwned;
use sim_core::client::ClientConfig;
use sim_core::client::level::Level;
use sim_core::clock::Clock;
use sim_core::describe::Describe;
use sim_core::disk::{Disk, DiskConfig};
use sim_core::network::NetworkConfig;
use sim_core::node::Node;
use sim_core::observer::Observer;
use sim_core::peer::Peer;
use sim_core::processor::ProcessorConfig;
use sim_core::record::TraceSpan;
use sim_core::record::Violation;
use sim_core::recording::Glance;
use sim_core::terminology::Terminology;
use sim_core::time::{Span, Time};
use sim_core::value::{Call, Key, Value};
use sim_core::world::{ClockConfig, ConfigError, NodeGroup, World};

pub use sim_core::node::Words;

use crate::spans::SpanKind;
pub use crate::state_view::{NodeState, StateView};
use crate::survivors::Survivors;

/// Runs a world until an instant, and watches its invariants if there are any.
pub type Loop<M> =
    fn(&mut World<<M as Model>::Node>, Time, Option<&mut <M as Model>::Invariants>) -> ControlFlow<Violation>;

/// A model, as its settings in a scenario file. `Default` is not asked for: a file says what it wants, and a field
/// may be left out only where its type's own serde default documents what that means.
///
/// A model requires five members: [`Node`](Model::Node), [`Invariants`](Model::Invariants), [`NAME`](Model::NAME),
/// [`SUMMARY`](Model::SUMMARY) and [`groups`](Model::groups). The others are optional hooks:
///
/// | group | purpose | start with |
/// |---|---|---|
/// | names and state | pictures, the player and `diagnose` | [`terminology`](Model::terminology), [`inspect`](Model::inspect) |
/// | settings | reject an invalid scenario before it runs | [`check_settings`](Model::check_settings) |
/// | clients | the operations and consistency levels that nodes support | [`offers`](Model::offers) |
/// | checks and metrics | facts that only the nodes' state has | [`invariants`](Model::invariants), [`held`](Model::held) |
/// | speed | an event loop compiled for this model | [`FAST`](Model::FAST) |
pub trait Model:
    Clone + std::fmt::Debug + Serialize + DeserializeOwned + Describe + Send + Sync + 'static
{
    // Required

    /// The node that runs it.
    type Node: Node;

    /// The properties that are watched while it runs; `()` for none.
    type Invariants: Observer<Self::Node> + Default + 'static;

    /// The name in scenario files and listings, that of the settings' type: `Raft` for `model: Raft(…)`.
    const NAME: &'static str;

    /// One sentence on what it is, with its source.
    const SUMMARY: &'static str;

    /// The nodes, group by group.
    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<<Self::Node as Node>::Config>>;

    // Names and state

    /// The words that its nodes use of themselves, for scenarios that wait for one or strike at one; `None` where they
    /// are not all known beforehand.
    const WORDS: Option<Words> = <Self::Node as Node>::WORDS;

    /// The classes of its roles and the labels of its messages. Default: names have their conventional meaning.
    #[must_use]
    fn terminology() -> Terminology {
        Terminology::new()
    }

    /// Shows a node's state in the protocol's own terms, for the player, `diagnose` and `replay --at`. The first two call it
    /// after every step, so add only a few fields. Default: nothing.
    fn inspect(state: NodeState<'_, Self>, view: &mut StateView<'_>) {
        crate::frozen::views::inspect(state, view);
    }

    /// The kind of each span that the nodes recorded, in the same order. Default: all are internal.
    fn span_kinds(&self, _cluster: &Cluster, spans: &[TraceSpan]) -> Vec<SpanKind> {
        vec![SpanKind::Internal; spans.len()]
    }

    // Settings

    /// Checks the settings against the cluster. Default: all settings are valid.
    ///
    /// # Errors
    /// The invalid field, as a path below the model's settings or as `cluster.nodes`, and what to change.
    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        let _ = cluster;
        Ok(())
    }

    /// The same as [`Model::check_settings`], which it calls by default. Implement only one of the two.
    ///
    /// # Errors
    /// The field, as a path below the model's settings or as `cluster.nodes`, and what is wrong with it.
    fn validate(&self, cluster: &Cluster) -> Result<(), (String, String)> {
        self.check_settings(cluster).map_err(|error| (error.path, error.message))
    }

    /// Whether the settings make sense on this network.
    ///
    /// # Errors
    /// As of [`Model::validate`].
    fn validate_network(&self, network: &NetworkConfig) -> Result<(), (String, String)> {
        let _ = network;
        Ok(())
    }

    /// Checks whether nodes can have other settings than these (`cluster.versions`).
    ///
    /// # Errors
    /// The field that all nodes must share, and why.
    fn validate_versions(&self) -> Result<(), (String, String)> {
        Ok(())
    }

    /// Settings that are valid and hardly meant: `heartbeat` and why, for whoever runs the scenario.
    fn doubtful(&self) -> Option<(&'static str, String)> {
        None
    }

    /// Number of nodes, where the settings determine it.
    fn size(&self) -> Option<u32> {
        None
    }

    /// About how many bytes its nodes take on the heap from their start on. A cluster that takes more than the run's limit
    /// is refused; 0 where that does not grow faster than the cluster.
    fn memory(&self, cluster: &Cluster) -> u64 {
        let _ = cluster;
        0
    }

    /// Whether simulated time passes during an operation although neither links nor processors take any. A client that
    /// asks again at once would otherwise never see the end of the run.
    fn time_passes(&self, delays: &Delays) -> bool {
        delays.syncs || delays.waits
    }

    // Clients

    /// Whether clients may ask for a level with each request ([`sim_core::client::level`]).
    const LEVELS: bool = false;

    /// Whether clients are told values, which checks can judge; a service graph only tells how a call ended.
    const VALUES: bool = true;

    /// Whether nodes carry out calls of this kind. A run in which clients issue any other call does not pass: its check
    /// `workload` is unknown. Default: all calls.
    fn offers(&self, call: &Call) -> bool {
        let _ = call;
        true
    }

    /// Whether clients ask nodes that can answer, for operations that the model offers.
    ///
    /// # Errors
    /// The field, as a path in the scenario (`clients[0].routing`), and what is wrong with it.
    fn validate_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), (String, String)> {
        let _ = (cluster, clients);
        Ok(())
    }

    /// Whether a client may ask for this level, where the model knows levels.
    ///
    /// # Errors
    /// What is wrong with it.
    fn validate_level(&self, cluster: &Cluster, level: Level) -> Result<(), String> {
        let _ = (cluster, level);
        Ok(())
    }

    // Checks and metrics

    /// The properties, fresh for one run.
    fn invariants(&self, cluster: &Cluster) -> Self::Invariants {
        let _ = cluster;
        Self::Invariants::default()
    }

    /// Adds the checks and metrics that belong to the model: `squall::add!(MyCheck, MyMetrics)`. Called whenever a program adds
    /// the model, so that its commands and tests know them too.
    fn extend() {}

    /// Whether it has replicas that must come to be alike, which [`Model::replicas`] compares.
    const REPLICATED: bool = false;

    /// What the live nodes hold, compared with each other; `None` where the model has no replicas that must come to be
    /// alike. The nodes are in the order of their indices.
    #[must_use]
    fn replicas(nodes: &[(Peer, &Self::Node)], at: Time) -> Option<Replicas> {
        let _ = (nodes, at);
        None
    }

    /// Every object that the system holds, with the values of its versions; an absent object is held nowhere. A model with
    /// [`Model::replicas`] returns what its replicas will converge to.
    #[must_use]
    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n Self::Node)>) -> Option<Held>
    where
        Self::Node: 'n,
    {
        let _ = nodes;
        None
    }

    /// Which writes of clients the system still has, where the log that it goes on with tells.
    #[must_use]
    fn survivors<'n>(nodes: impl Iterator<Item = (Peer, &'n Self::Node)>, at: Time) -> Option<Survivors>
    where
        Self::Node: 'n,
    {
        let _ = (nodes, at);
        None
    }

    /// The jobs that the system has accepted and still holds: the value of each, with a node that has yet to handle it. Checks
    /// and metrics report them as late, not lost. Called at the end of a run if all nodes are up; `None` if the model cannot tell.
    #[must_use]
    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n Self::Node)>) -> Option<Vec<(Peer, i64)>>
    where
        Self::Node: 'n,
    {
        let _ = nodes;
        None
    }

    /// Work that the settings plan and that clients may notice, such as the replacement of an instance: its name, which its
    /// parts share, its beginning and its end.
    fn planned(&self) -> Vec<(String, Span, Span)> {
        Vec::new()
    }

    /// What the run has cost until `at`, by prices in the settings; `None` without any. The metric `cost` has it.
    #[must_use]
    fn cost<'n>(nodes: impl Iterator<Item = (Peer, &'n Self::Node)>, at: Time) -> Option<f64>
    where
        Self::Node: 'n,
    {
        let _ = (nodes, at);
        None
    }

    // Speed

    /// The loop of worlds with its nodes alone, if the speed of its runs is promised. The function has no type parameters, so
    /// the loop is compiled in the model's crate. Other models share one loop.
    const FAST: Option<Loop<Self>> = None;

    // Deprecated

    /// A node as it is at this moment, in the protocol's own terms, in a few lines; empty where the model has none.
    #[must_use]
    #[doc(hidden)]
    #[deprecated(note = "implement or call `Model::inspect`")]
    fn view(node: &Self::Node, moment: &Moment) -> String {
        let _ = (node, moment);
        String::new()
    }

    /// The same for programs: an object whose fields are the protocol's own; `None` where the model has no view.
    #[must_use]
    #[doc(hidden)]
    #[deprecated(note = "implement or call `Model::inspect`")]
    fn view_json(node: &Self::Node, moment: &Moment) -> Option<serde_json::Value> {
        let _ = (node, moment);
        None
    }

    /// What a node shows of itself after each of its steps: few fields, cheap to make, in the protocol's own terms. Nothing
    /// where the model has none.
    #[doc(hidden)]
    #[deprecated(note = "implement or call `Model::inspect`")]
    fn glance(node: &Self::Node, glance: &mut Glance) {
        let _ = (node, glance);
    }

    /// What a node that is down would boot from, by its disk; `None` where the model keeps nothing there.
    #[must_use]
    #[doc(hidden)]
    #[deprecated(note = "implement or call `Model::inspect`")]
    fn stored(&self, disk: &Disk) -> Option<Stored> {
        let _ = disk;
        None
    }
}

/// The moment at which a node is looked at, and the clock by which the node takes it for another.
#[derive(Clone, Debug)]
pub struct Moment {
    /// True time.
    pub at: Time,
    /// The node's clock.
    pub clock: Clock,
}

/// Delays in a scenario apart from those of links and processors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delays {
    /// Syncs of a disk take time.
    pub syncs: bool,
    /// The client waits before it retries.
    pub waits: bool,
    /// Every client group writes.
    pub writes: bool,
}

/// What a disk holds, in the protocol's own terms.
#[derive(Clone, Debug)]
pub struct Stored {
    /// For people, in a few lines.
    pub text: String,
    /// For programs.
    pub json: serde_json::Value,
}

/// Objects with the values of their versions.
pub type Held = Vec<(Option<Key>, Vec<Value>)>;

/// The replicas of a system at one instant, compared with each other.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Replicas {
    /// How many objects are not alike at all their replicas, or have a replica that is down.
    pub unsettled: u64,
    /// The objects that are alike, each with the values of its versions; nothing for a tombstone.
    pub agreed: Vec<(Option<Key>, Vec<Value>)>,
    /// Each live replica.
    pub states: Vec<(Peer, ReplicaState)>,
}

/// One replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReplicaState {
    /// How many objects it lacks something of.
    pub behind: u64,
    /// The most versions it holds of one object: more than one are siblings.
    pub versions: u64,
}

/// The machines a model is put on.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// How many nodes.
    pub nodes: u32,
    /// What their work costs.
    pub processor: ProcessorConfig,
    /// How fast their disks are.
    pub disk: DiskConfig,
    /// How wrong their clocks are.
    pub clock: ClockConfig,
    /// Their zones in turn; spread over all zones if empty.
    pub places: Vec<String>,
}

impl Cluster {
    /// The bytes of a cluster whose nodes keep so many of each node.
    #[must_use]
    pub fn squared(&self, each: u64) -> u64 {
        let nodes = u64::from(self.nodes);
        (nodes * nodes).saturating_mul(each)
    }

    /// All nodes in one group, each with this configuration.
    #[must_use]
    pub fn alike<C>(&self, config: C) -> Vec<NodeGroup<C>> {
        vec![self.group("n", self.nodes, config)]
    }

    /// A group of some of the machines: `locks0`, `locks1` and so on for the name `locks`.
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
