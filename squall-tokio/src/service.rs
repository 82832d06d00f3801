//! The trait that users implement, and the model that runs it.

use std::error::Error;
use std::fmt::Debug;

use models::interface::capabilities::Capabilities;
use models::interface::hooks::ModelHooks;
use models::interface::{Cluster, Knob, Model, NodeState, StateView};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sim_core::types::describe::Shape;
use sim_core::{Call, ConfigError, Describe, NodeGroup, Terminology};

use crate::host::{Host, Setup};
use crate::node::Node;
use crate::runtime::hosting::TokioRuntime;

/// The result of [`Service::run`].
pub type Result = std::result::Result<(), Box<dyn Error + Send + Sync>>;

/// A system of async nodes. Implement this on the type that holds its settings in a scenario file.
pub trait Service: Clone + Debug + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// The name in scenario files, which matches the type: `Store` for `model: Store(…)`.
    const NAME: &'static str;

    /// A one-sentence description for listings.
    const SUMMARY: &'static str = "async nodes on tokio";

    /// The fields and their documentation, for `explain`, `schema` and hints. With `#[derive(Describe)]`, set it to
    /// `Self::SHAPE`. Default: undocumented.
    const SETTINGS: Shape = Shape::UNDESCRIBED;

    /// The type of [`Node::send`] and [`Node::call`], or `()`. Stories name a message after its variant.
    type Message: Debug + Send + 'static;

    /// The result of [`Node::call`], or `()`.
    type Response: Debug + Send + 'static;

    /// The main function of each node, at its first start and after each crash. Its tasks go on after it returns. An
    /// error fails the run, unless a sync has failed; the node then stops until its disk works again.
    ///
    /// Implement either this or [`Service::run_local`]. Both can call `tokio::task::spawn_local`.
    fn run(self, node: Node<Self>) -> impl Future<Output = Result> + Send {
        let _ = node;
        async { Err(format!("{} does not implement `Service::run`", Self::NAME).into()) }
    }

    /// Like [`Service::run`], for a future that is not `Send`.
    fn run_local(self, node: Node<Self>) -> impl Future<Output = Result> {
        self.run(node)
    }

    /// Returns the name and the size of each group of nodes. The group `db` has the hosts `db0`, `db1` and so on.
    /// Default: all `nodes` are in the group `n`.
    fn groups(&self, nodes: u32) -> Vec<(&'static str, u32)> {
        vec![("n", nodes)]
    }

    /// Returns whether the nodes support a kind of client operation. Default: all.
    fn offers(&self, call: &Call) -> bool {
        let _ = call;
        true
    }

    /// Checks the settings. Default: all are valid.
    ///
    /// # Errors
    /// The invalid field, and what to change.
    fn check_settings(&self, cluster: &Cluster) -> std::result::Result<(), ConfigError> {
        let _ = cluster;
        Ok(())
    }

    /// Declares the settings that a hunt may vary. Default: none.
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        let _ = cluster;
        Vec::new()
    }

    /// Declares the classes of roles and the labels of messages. Default: names have their conventional meaning.
    #[must_use]
    fn terminology() -> Terminology {
        Terminology::new()
    }
}

/// The model of a [`Service`]: `squall::main!(Tokio<Store>)`. A scenario file writes it as the service itself.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Tokio<S>(pub S);

impl<S: Service> Describe for Tokio<S> {
    const SHAPE: Shape = S::SETTINGS;
}

impl<S: Service> Model for Tokio<S> {
    type Node = Host<S>;
    type Invariants = ();

    const NAME: &'static str = S::NAME;
    const SUMMARY: &'static str = S::SUMMARY;
    const HOOKS: ModelHooks<Self> = ModelHooks { capabilities: Self::capabilities, ..ModelHooks::NONE };

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Setup<S>>> {
        let groups = self.0.groups(cluster.nodes);
        let names =
            groups.iter().flat_map(|(name, count)| (0..*count).map(move |index| format!("{name}{index}")));
        let setup = Setup::new(self.0.clone(), names.collect(), 0);
        groups.iter().map(|(name, count)| cluster.group(name, *count, setup.clone())).collect()
    }

    fn inspect(state: NodeState<'_, Self>, view: &mut StateView<'_>) {
        if let NodeState::Up(host) = state {
            host.process.kernel.lock().shown.iter().for_each(|(name, value)| view.put(name, value));
        }
    }

    fn check_settings(&self, cluster: &Cluster) -> std::result::Result<(), ConfigError> {
        let total: u32 = self.0.groups(cluster.nodes).iter().map(|(_, count)| count).sum();
        if total != cluster.nodes {
            let message = format!("the groups of {} have {total} nodes, found {}", S::NAME, cluster.nodes);
            return Err(ConfigError { path: "cluster.nodes".into(), message });
        }
        self.0.check_settings(cluster)
    }

    fn has_planned_stops(&self) -> bool {
        true
    }

    fn offers(&self, call: &Call) -> bool {
        self.0.offers(call)
    }

    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        self.0.knobs(cluster)
    }

    fn terminology() -> Terminology {
        S::terminology()
    }
}

impl<S: Service> Tokio<S> {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities {
            runtime: Some(&const { TokioRuntime { model: S::NAME, has_plain_names: false } }),
            ..Capabilities::default()
        }
    }
}
