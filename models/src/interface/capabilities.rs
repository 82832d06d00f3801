//! Optional capabilities of a model. Generic code asks the hook `capabilities` for one, and never for the
//! model's name. A new fact about models becomes a method of a capability, or a new capability.

use sim_core::clients::ClientConfig;
use sim_core::faults::Fault;
use sim_core::nodes::Hosting;
use sim_core::records::Unready;
use sim_core::records::audit::{Contract, Fact};
use sim_core::{ConfigError, Node, NodeGroup, Peer, SimDuration, Time, TraceSpan};

use super::deadlock::Deadlocks;
use super::exchanges::Exchanges;
use super::external::External;
use super::ignored::Ignores;
use super::planning::{Planning, Ranged};
use super::progress::ProgressProbe;
use super::runtime::Runtime;
use super::spans::TraceDetails;
use super::{Cluster, Model, Vocabulary};

/// The capabilities that depend only on a model's settings.
#[derive(Clone, Copy, Default)]
pub struct Capabilities<'a> {
    pub sizing: Option<&'a dyn Sizing>,
    pub clients: Option<&'a dyn ClientRules>,
    pub faults: Option<&'a dyn FaultWarnings>,
    pub ignores: Option<&'a dyn Ignores>,
    pub infrastructure: Option<&'a dyn Infrastructure>,
    pub parts: Option<&'a dyn Parts>,
    pub tracing: Option<&'a dyn Tracing>,
    pub exchanges: Option<&'a dyn Exchanges>,
    pub roles: Option<&'a dyn RoleWords>,
    pub ranges: Option<&'a dyn Ranged>,
    pub planning: Option<&'a dyn Planning>,
    /// The nodes are processes outside Squall.
    pub external: Option<&'a dyn External>,
    /// Each node hosts an async runtime.
    pub runtime: Option<&'a dyn Runtime>,
    /// A scenario with checks must have `Invariants` among them.
    pub requires_invariants: bool,
    /// See [`Hosting::is_on_tcp`].
    pub is_on_tcp: bool,
    /// No node uses the simulated disk.
    pub is_diskless: bool,
    /// Work takes only the time that `cluster.processor` gives it.
    pub has_no_own_work: bool,
    /// Several nodes lead at once, as those of a topic's partitions do.
    pub has_several_leaders: bool,
    /// Nodes answer reads with `Context::reply_list`.
    pub shares_lists: bool,
    /// The settings whose other values can break safety. The story of a violation tries the default of each.
    pub safe_defaults: &'static [&'static str],
}

/// The capabilities that read the state of nodes.
pub struct Probes<'a, N: Node> {
    /// Set only if the settings allow a deadlock, because Squall then searches for one periodically.
    pub deadlocks: Option<&'a dyn DeadlockProbe<N>>,
    pub audit: Option<&'a dyn AuditProbe<N>>,
    pub totals: Option<&'a dyn TotalsProbe<N>>,
    pub readiness: Option<&'a dyn ReadinessProbe<N>>,
    pub queues: Option<&'a dyn QueueProbe<N>>,
    pub progress: Option<&'a dyn ProgressProbe<N>>,
}

/// The nodes that are up, in index order.
pub type LiveNodes<'a, 'n, N> = &'a mut dyn Iterator<Item = (Peer, &'n N)>;

/// A timer for which a new cluster waits before it serves. A store of a service graph shortens these at the start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartUpWait {
    /// Each node sets it at boot, and the first to time out becomes the leader.
    Election,
    /// A pause within the election or the promotion.
    Pause,
}

/// A cluster with nodes that the hook `node_count` does not count.
pub trait Sizing {
    /// Returns the number of those nodes. The settings may be invalid.
    fn other_nodes(&self) -> u32;
}

/// Nodes that differ in the clients that they serve.
pub trait ClientRules {
    /// Checks that clients send supported operations to nodes that can serve them.
    ///
    /// # Errors
    /// Returns the invalid field as a path in the scenario (`clients[0].routing`), and the reason.
    fn check_clients(&self, cluster: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError>;

    /// Returns the number of nodes that stand for the users' machines. See the node's hook `user_nodes`.
    fn user_nodes(&self) -> u32 {
        0
    }

    /// Returns the first node that `clients` use with the routing `Local`, if only the last nodes serve them. The settings
    /// may be invalid.
    fn first_local_node(&self, _cluster: &Cluster, _clients: &ClientConfig) -> u32 {
        0
    }

    /// Returns a key whose reads the node with index `node` answers itself, if it redirects the reads of other keys.
    fn key_served_by(&self, _cluster: &Cluster, _node: u32) -> Option<u64> {
        None
    }
}

/// A model that reacts to some faults unlike the products that users may take it for.
pub trait FaultWarnings {
    fn warning(&self, cluster: &Cluster, fault: &Fault) -> Option<String>;
}

/// A model that simplifies the machines or the network of a real system. The settings must be valid.
pub trait Infrastructure {
    fn hosting(&self, cluster: &Cluster) -> Hosting;

    /// Returns a setting and a reason if a lost packet harms a call more than in a real system. `is_lossy` says
    /// whether a group of nodes loses packets.
    fn warning_under_loss(&self, _is_lossy: &dyn Fn(&str) -> bool) -> Option<(&'static str, String)> {
        None
    }
}

/// A model of many parts, each with its own settings.
pub trait Parts {
    /// Returns each doubtful setting with the reason. [`Model::doubtful`] returns only the first.
    fn warnings(&self) -> Vec<(String, String)>;

    /// Returns whether a warm start differs from a cold one.
    fn has_warm_state(&self) -> bool;

    /// Returns the part that the nodes of `group` scale or deploy, if they are its autoscaler or controller.
    fn managed_by(&self, group: &str) -> Option<&str>;
}

/// A model whose roles differ between its groups of nodes, or have other names in a product's documentation.
pub trait RoleWords {
    /// Returns each word for a role in `group`, or in any group, with the role that it means. A role's own name comes first.
    fn role_words(&self, group: Option<&str>) -> Vec<(&'static str, &'static str)>;
}

/// The hook `capabilities` of a model that keeps all its state in memory, and has no other capability.
pub(crate) fn diskless<M>(_: &M) -> Capabilities<'_> {
    Capabilities { is_diskless: true, ..Capabilities::default() }
}

/// The hook `capabilities` of a product's preset that has no other capability.
pub(crate) fn on_tcp<M>(_: &M) -> Capabilities<'_> {
    Capabilities { is_on_tcp: true, ..Capabilities::default() }
}

/// Returns the capabilities of a model.
pub fn capabilities_of<M: Model>(model: &M) -> Capabilities<'_> {
    (M::HOOKS.capabilities)(model)
}

/// Returns the probes of a model.
pub fn probes_of<M: Model>(model: &M) -> Probes<'_, M::Node> {
    (M::HOOKS.probes)(model)
}

/// Returns how a timer of a model delays the first service of a new cluster, if it does.
pub(crate) fn start_up_wait_of<M: Model>(model: &M, timer: &<M::Node as Node>::Timer) -> Option<StartUpWait> {
    (M::HOOKS.start_up_wait)(model, timer)
}

/// Returns the words of [`RoleWords`] for a model, whether or not it has that capability.
pub(crate) fn role_words_of<M: Model>(model: &M) -> Vec<(&'static str, &'static str)> {
    match (capabilities_of(model).roles, M::WORDS) {
        (Some(roles), _) => roles.role_words(None),
        (None, None) => M::terminology().role_names().map(|role| (role, role)).collect(),
        (None, words) => own_names(words),
    }
}

/// Returns each role of a vocabulary as the word for itself.
pub(crate) fn own_names(words: Option<Vocabulary>) -> Vec<(&'static str, &'static str)> {
    words.iter().flat_map(|words| words.roles).map(|role| (*role, *role)).collect()
}

/// A model whose spans stand for those of a tracing system.
pub trait Tracing {
    /// Returns the override that traces every request, unless some are traced.
    fn tracing(&self) -> Option<String>;

    /// Returns the sampling of `spans`, and their peers and routes.
    fn trace_details(&self, cluster: &Cluster, spans: &[TraceSpan]) -> TraceDetails;
}

/// Nodes that can wait for each other in a cycle. A run with a deadlock fails.
pub trait DeadlockProbe<N> {
    fn deadlocks(&self, nodes: LiveNodes<'_, '_, N>) -> Deadlocks;
}

/// A model whose replies do not show what an operation did. `Durable`, `Effects`, `Consumed` and `ReadYourWrites` then
/// judge the facts that its nodes record, instead of the clients' history.
pub trait AuditProbe<N: Node> {
    /// Returns what each operation must do.
    fn contract(&self) -> Contract;

    /// Like [`Model::groups`], for nodes that record facts. Recording them must not change the run.
    fn audited_groups(&self, cluster: &Cluster) -> Vec<NodeGroup<N::Config>>;

    /// Returns the facts at the end of a run: the work that remains, and the contents of the stores.
    fn final_facts(&self, nodes: LiveNodes<'_, '_, N>, at: Time) -> Vec<Fact>;

    /// Returns the requests that may have taken effect, as [`Fact`] numbers them. It needs no recorded facts.
    fn applied_requests(&self, nodes: LiveNodes<'_, '_, N>) -> Vec<u64>;

    /// Returns whether [`Model::survivors`] can miss a loss, because a later write of the same key hides it.
    fn hides_losses(&self) -> bool;
}

/// Nodes that count events themselves.
pub trait TotalsProbe<N> {
    /// Returns their totals, as marks for the record.
    fn final_marks(&self, nodes: LiveNodes<'_, '_, N>) -> Vec<(&'static str, u64)>;
}

/// Nodes that must become ready again after faults.
pub trait ReadinessProbe<N> {
    /// Returns the first node that is not ready at `at`.
    fn unready(&self, nodes: LiveNodes<'_, '_, N>, at: Time) -> Option<Unready>;
}

/// Nodes that keep messages for subscriptions, where the clients' history does not show them.
pub trait QueueProbe<N> {
    /// Returns the name of each subscription, with the ages at `at` of the messages that it has not finished.
    fn open_messages(&self, nodes: LiveNodes<'_, '_, N>, at: Time) -> Vec<(String, Vec<SimDuration>)>;
}

impl Capabilities<'_> {
    /// See [`Sizing::other_nodes`].
    #[must_use]
    pub fn other_nodes(self) -> u32 {
        self.sizing.map_or(0, Sizing::other_nodes)
    }

    /// See [`Infrastructure::hosting`].
    #[must_use]
    pub fn hosting(self, cluster: &Cluster) -> Hosting {
        let hosting = self.infrastructure.map(|model| model.hosting(cluster)).unwrap_or_default();
        Hosting { is_on_tcp: self.is_on_tcp, ..hosting }
    }
}

impl<N: Node> Default for Probes<'_, N> {
    fn default() -> Self {
        Probes { deadlocks: None, audit: None, totals: None, readiness: None, queues: None, progress: None }
    }
}
