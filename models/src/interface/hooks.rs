//! The engine's hooks into a model, beyond what a protocol's author needs.

use std::ops::ControlFlow;

use sim_core::{ConfigError, NetworkConfig, Node, Peer, Time, Violation, World};

use super::capabilities::{Capabilities, Probes, StartUpWait};
use super::runnable::{HaveSpread, Runnable};
use super::{Model, NodeCount};

/// The value of `Model::HOOKS`. A model names the hooks that it has, and takes the others from [`ModelHooks::NONE`].
pub struct ModelHooks<M: Model> {
    pub capabilities: fn(&M) -> Capabilities<'_>,
    pub probes: fn(&M) -> Probes<'_, M::Node>,
    /// Returns how a timer delays the first service of a new cluster, if it does.
    pub start_up_wait: fn(&M, &Timer<M>) -> Option<StartUpWait>,
    /// Checks the settings against the network. An error's path is below the model's settings.
    pub check_network: fn(&M, &NetworkConfig) -> Result<(), ConfigError>,
    /// The setting that counts the model's main kind of node. Squall derives `cluster.nodes` from it and from the
    /// capability `Sizing`.
    pub node_count: Option<NodeCount>,
    /// For a model that replicates one log, which gives it the quantities `lag` and `convergence_time`.
    pub position: Option<Position<M>>,
    /// For a model with `Model::replicas`, which gives it the metric `replica_convergence_ms`.
    pub writes: Option<Writes<M>>,
    /// An event loop for the builds that have none for each model. The function must not be generic.
    pub fast_loop: Option<Loop<M>>,
    /// False if the engine takes so little of a run's time that the model needs no event loop of its own.
    pub has_typed_loop: bool,
    /// Returns the model's hot code. The default compiles in the crate that registers the model.
    pub runnable: fn(&M) -> &dyn Runnable,
}

/// An event loop for the model `M`. It runs until the given time, and checks the invariants if it gets any.
pub type Loop<M> =
    fn(&mut World<<M as Model>::Node>, Time, Option<&mut <M as Model>::Invariants>) -> ControlFlow<Violation>;

/// Returns how far a node's log reaches, or `None` if the node is no replica.
pub type Position<M> = fn(&<M as Model>::Node) -> Option<u64>;

/// Remembers the writes that the live nodes have, and returns the test for a later moment.
pub type Writes<M> = fn(&[(Peer, &<M as Model>::Node)]) -> HaveSpread<<M as Model>::Node>;

type Timer<M> = <<M as Model>::Node as Node>::Timer;

impl<M: Model> ModelHooks<M> {
    pub const NONE: ModelHooks<M> = ModelHooks {
        capabilities: |_| Capabilities::default(),
        probes: |_| Probes::default(),
        start_up_wait: |_, _| None,
        check_network: |_, _| Ok(()),
        node_count: None,
        position: None,
        writes: None,
        fast_loop: None,
        has_typed_loop: true,
        runnable: |model| model,
    };
}

/// [`ModelHooks::NONE`] for a model of this crate. Its hot code then compiles here, for speed, and not in the caller's crate.
macro_rules! built_in_hooks {
    ($model:ty) => {{
        #[inline(never)]
        fn runnable(model: &$model) -> &dyn $crate::interface::runnable::Runnable {
            model
        }
        ModelHooks { runnable, ..ModelHooks::NONE }
    }};
}
pub(crate) use built_in_hooks;
