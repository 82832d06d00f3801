//! The code of a model that runs for every event or every sample, behind an object-safe trait.
//!
//! Generic code is compiled in the crate that gives it its types. The hook `runnable` decides which crate that is: a
//! built-in model sets it with `built_in_hooks!`, so its event loop compiles here, optimised for speed.

mod convergence;
mod sample;
mod setup;
mod typed;
mod watch;

use std::ops::ControlFlow;

use sim_core::engine::nodes::any_node::{AnyConfig, AnyNode, TypedObserver};
use sim_core::engine::observer::DynObserver;
use sim_core::records::Record;
use sim_core::{Disk, Node, NodeGroup, States, Time, Violation};

use super::capabilities::probes_of;
use super::progress::{Observed, Scope};
use super::{Cluster, IS_RELEASE_BUILD, Model, NodeState, StateView};
pub use convergence::Convergence;
pub use sample::{ClusterSample, EarlierWrites, FinalState, HaveSpread, SampleKind};
pub use setup::Setup;
pub use typed::TypedRun;
pub use watch::{StopTrigger, Watch};

/// The parts of a [`Model`] that depend on its node type.
pub trait Runnable {
    /// See [`Model::groups`].
    fn erased_groups(&self, cluster: &Cluster) -> Vec<NodeGroup<AnyConfig>>;
    /// Like `erased_groups`, for nodes that record the facts of the audit trail.
    fn erased_audited_groups(&self, cluster: &Cluster) -> Vec<NodeGroup<AnyConfig>>;
    /// See [`Model::invariants`].
    fn erased_invariants(&self, cluster: &Cluster) -> Box<dyn DynObserver<AnyNode>>;
    /// Collects the state that `kind` requests from all nodes that are up.
    fn sample(&self, states: States<'_, AnyNode>, at: Time, kind: SampleKind<'_>) -> ClusterSample;
    /// Returns the result of the model's `ProgressProbe`.
    fn progress(&self, states: States<'_, AnyNode>, scope: &Scope<'_>) -> Option<Observed>;
    /// Computes the values that the model derives from the end of a run.
    fn final_state(&self, states: States<'_, AnyNode>, at: Time, is_audited: bool) -> FinalState;
    /// [`Model::inspect`] for a node that is up.
    fn inspect_node(&self, node: &AnyNode, view: &mut StateView<'_>);
    /// [`Model::inspect`] for a node that is down.
    fn inspect_disk(&self, disk: &Disk, view: &mut StateView<'_>);
    /// Runs a `World` of the model's node type. Returns `None` if this build has no event loop for the run.
    fn run_typed(&self, run: TypedRun<'_, '_>) -> Option<Ending>;
}

/// A run in progress, of any node type.
pub trait Simulation {
    /// Processes all events due at or before `until`. See `World::run`.
    fn run(&mut self, until: Time) -> ControlFlow<Violation>;
    /// Returns the simulated time.
    fn now(&self) -> Time;
    /// Returns the number of events so far.
    fn events(&self) -> u64;
    /// Returns whether every node's process is up.
    fn all_nodes_up(&self) -> bool;
    /// Collects the state that `kind` requests from all nodes that are up.
    fn sample(&self, kind: SampleKind<'_>) -> ClusterSample;
    /// Returns the result of the model's `ProgressProbe`.
    fn progress(&self, scope: &Scope<'_>) -> Option<Observed>;
    /// Returns the record so far. It has the faults and the changes of processes, but no totals yet.
    fn record(&self) -> &Record;
}

/// A finished run.
pub struct Ending {
    /// The engine's record.
    pub record: Record,
    /// The model's results.
    pub state: FinalState,
    /// The bytes that nodes and clients sent across regions.
    pub bytes_between_regions: u64,
}

fn audited_groups<M: Model>(model: &M, cluster: &Cluster) -> Vec<NodeGroup<<M::Node as Node>::Config>> {
    probes_of(model).audit.map_or_else(|| model.groups(cluster), |audit| audit.audited_groups(cluster))
}

impl<M: Model> Runnable for M {
    fn erased_groups(&self, cluster: &Cluster) -> Vec<NodeGroup<AnyConfig>> {
        AnyConfig::groups::<M::Node>(self.groups(cluster))
    }

    fn erased_audited_groups(&self, cluster: &Cluster) -> Vec<NodeGroup<AnyConfig>> {
        AnyConfig::groups::<M::Node>(audited_groups(self, cluster))
    }

    fn erased_invariants(&self, cluster: &Cluster) -> Box<dyn DynObserver<AnyNode>> {
        Box::new(TypedObserver::<M::Node, _>::new(self.invariants(cluster)))
    }

    fn sample(&self, states: States<'_, AnyNode>, at: Time, kind: SampleKind<'_>) -> ClusterSample {
        ClusterSample::of(self, states.typed(AnyNode::get), at, kind)
    }

    fn progress(&self, states: States<'_, AnyNode>, scope: &Scope<'_>) -> Option<Observed> {
        Some(Observed::by(probes_of(self).progress?, states.typed(AnyNode::get), scope))
    }

    fn final_state(&self, states: States<'_, AnyNode>, at: Time, is_audited: bool) -> FinalState {
        FinalState::of(self, states.typed(AnyNode::get), at, is_audited)
    }

    fn inspect_node(&self, node: &AnyNode, view: &mut StateView<'_>) {
        if let Some(node) = node.get() {
            M::inspect(NodeState::Up(node), view);
        }
    }

    fn inspect_disk(&self, disk: &Disk, view: &mut StateView<'_>) {
        M::inspect(NodeState::Down(self, disk), view);
    }

    fn run_typed(&self, run: TypedRun<'_, '_>) -> Option<Ending> {
        // The conditions are constant, so a build has only the loops that it can reach.
        if const { M::HOOKS.fast_loop.is_some() }
            && let Some(fast) = const { M::HOOKS.fast_loop }.filter(|_| run.watch.is_idle())
        {
            return Some(
                run.with_loop(self, &move |world, until, invariants, _| fast(world, until, invariants)),
            );
        }
        if const { M::HOOKS.has_typed_loop && IS_RELEASE_BUILD } {
            Some(run.with_generic_loop(self))
        } else {
            None
        }
    }
}
