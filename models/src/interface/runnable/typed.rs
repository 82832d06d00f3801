//! A run in a `World` of the model's own node type. It has the events and the fingerprint of a type-erased run, and
//! allocates nothing for messages and timers.

use std::ops::ControlFlow;

use sim_core::records::Record;
use sim_core::{Time, Violation, World};

use super::{ClusterSample, Ending, FinalState, SampleKind, Setup, Simulation, Watch};
use crate::interface::capabilities::probes_of;
use crate::interface::progress::{Observed, Scope};
use crate::interface::{Cluster, Model};

/// The arguments of [`Runnable::run_typed`](super::Runnable::run_typed).
pub struct TypedRun<'a, 'w> {
    /// The machines.
    pub cluster: &'a Cluster,
    /// Creates the other settings. Only a run that takes place calls it.
    pub setup: &'a dyn Fn() -> Setup<'a>,
    /// The stop condition and the outliner.
    pub watch: Watch<'w>,
    /// Whether the nodes record the facts of the audit trail.
    pub is_audited: bool,
    /// Whether the run checks [`Model::invariants`].
    pub checks_invariants: bool,
    /// Advances the run to its end.
    pub drive: &'a mut dyn FnMut(&mut dyn Simulation),
}

/// A world with its observers and its event loop.
struct Typed<'a, 'w, M: Model> {
    model: &'a M,
    world: World<M::Node>,
    invariants: Option<M::Invariants>,
    watch: Watch<'w>,
    event_loop: &'a EventLoop<M>,
}

/// An event loop for model `M`. It runs until the given time, and checks the invariants if there are any.
type EventLoop<M> = dyn Fn(
    &mut World<<M as Model>::Node>,
    Time,
    Option<&mut <M as Model>::Invariants>,
    &mut Watch<'_>,
) -> ControlFlow<Violation>;

impl TypedRun<'_, '_> {
    /// Runs the engine's event loop, which this call compiles for `M`.
    pub fn with_generic_loop<M: Model>(self, model: &M) -> Ending {
        self.with_loop(model, &|world, until, invariants, watch| {
            // By value, the loop reads the watch without a further pointer.
            let mut both = (std::mem::take(watch), invariants);
            let flow = world.run(until, &mut both);
            *watch = both.0;
            flow
        })
    }

    pub(super) fn with_loop<M: Model>(self, model: &M, event_loop: &EventLoop<M>) -> Ending {
        let TypedRun { cluster, setup, watch, is_audited, checks_invariants, drive } = self;
        let groups = if is_audited { super::audited_groups(model, cluster) } else { model.groups(cluster) };
        let world = setup().build(groups);
        let invariants = checks_invariants.then(|| model.invariants(cluster));
        let mut typed = Typed { model, world, invariants, watch, event_loop };
        drive(&mut typed);
        let world = typed.world;
        Ending {
            state: FinalState::of(model, world.states(), world.now(), is_audited),
            bytes_between_regions: world.bytes_between_regions(),
            record: world.into_record(),
        }
    }
}

impl<M: Model> Simulation for Typed<'_, '_, M> {
    fn run(&mut self, until: Time) -> ControlFlow<Violation> {
        (self.event_loop)(&mut self.world, until, self.invariants.as_mut(), &mut self.watch)
    }

    fn now(&self) -> Time {
        self.world.now()
    }

    fn events(&self) -> u64 {
        self.world.events()
    }

    fn all_nodes_up(&self) -> bool {
        self.world.states().live().count() == self.world.states().len()
    }

    fn sample(&self, kind: SampleKind<'_>) -> ClusterSample {
        ClusterSample::of(self.model, self.world.states(), self.world.now(), kind)
    }

    fn progress(&self, scope: &Scope<'_>) -> Option<Observed> {
        Some(Observed::by(probes_of(self.model).progress?, self.world.states(), scope))
    }

    fn record(&self) -> &Record {
        self.world.record_so_far()
    }
}
