//! A run in progress, in a `World` of type-erased nodes.

use std::ops::ControlFlow;

use models::interface::progress::{Observed, Scope};
use models::interface::runnable::{ClusterSample, Ending, Runnable, SampleKind, Simulation, Watch};
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::observer::outline::Outlined;
use sim_core::engine::observer::{DynObserver, ErasedObserver, SimEvent};
use sim_core::records::Record;
use sim_core::{Fingerprint, Observer, Peer, Time, Violation, World};

use super::request::{Panics, Plan, RunRequest, Watcher};
use super::{OptionalObserver, checks_invariants, complete_record, setup, stop_at};
use crate::format::mixed_versions;
use crate::runner::convergence_sampler::ReplicaSampler;
use crate::runner::panics::{Panic, catch};
use crate::runner::runtime::{host, warmed};
use crate::runner::with_scenario_id;

/// A run in progress. Pauses do not change its events or its record.
pub struct Run<'a> {
    state: State<'a>,
    watcher: Option<Watcher<'a>>,
    /// Tracked only with [`Panics::Record`].
    last_called: LastCalled,
    panic: Option<Panic>,
}

/// The parts of a run that decide its events and its record.
struct State<'a> {
    plan: Plan<'a>,
    world: World<AnyNode>,
    sampler: ReplicaSampler,
    invariants: Option<Box<dyn DynObserver<AnyNode>>>,
    stop: Watch<'a>,
    has_begun: bool,
    has_ended: bool,
}

impl<'a> Run<'a> {
    pub(super) fn new(plan: Plan<'a>, watcher: Option<Watcher<'a>>) -> Run<'a> {
        let scenario = &plan.loaded.scenario;
        let groups = mixed_versions::groups(scenario, scenario.model.get());
        let state = State {
            plan,
            world: setup(&plan).build(groups),
            sampler: plan.sampler(),
            invariants: None,
            stop: stop_at(scenario),
            has_begun: false,
            has_ended: false,
        };
        Run { state, watcher, last_called: LastCalled(Peer::node(0)), panic: None }
    }

    #[must_use]
    pub fn world(&self) -> &World<AnyNode> {
        &self.state.world
    }

    /// Abandons the run where it stands.
    #[must_use]
    pub fn into_world(self) -> World<AnyNode> {
        self.state.world
    }

    /// Makes the world note the messages that the network drops or duplicates from now on.
    pub fn note_messages(&mut self) {
        self.state.world.note_messages();
    }

    /// Processes all events due at or before `until`. Does nothing once the run has ended.
    ///
    /// # Panics
    /// The nodes host async runtimes, and the run has paused before. Their tasks do not outlive a call.
    pub fn advance(&mut self, until: Time) {
        let Run { state, watcher, last_called, panic } = self;
        if state.has_ended || panic.is_some() {
            return;
        }
        let has_runtime = state.plan.loaded.scenario.model.runtime().is_some();
        assert!(!(state.has_begun && has_runtime), "a run of async runtimes cannot continue after a pause");
        let mut outlined;
        let observer: OptionalObserver<'_> = match watcher {
            Some(Watcher::Observer(observer)) => Some(&mut **observer),
            Some(Watcher::Outliner(outliner)) => {
                outlined = Outlined(&mut **outliner);
                Some(&mut outlined)
            }
            None => None,
        };
        match state.plan.panics {
            Panics::Propagate => state.advance(until, observer),
            Panics::Record => {
                let mut both = (observer.map(ErasedObserver), last_called);
                *panic = catch(|| state.advance(until, Some(&mut both))).err();
            }
        }
    }

    /// Advances the run to its end, and returns its record.
    ///
    /// # Panics
    /// See [`Run::advance`].
    #[must_use]
    pub fn finish(mut self) -> Record {
        self.advance(Time::NEVER);
        let State { plan, world, sampler, .. } = self.state;
        if let Some(panic) = self.panic {
            // The panic may have left a node inconsistent, so do not let the model inspect the final state.
            return with_scenario_id(plan.loaded, panic.end(world.into_record(), self.last_called.0));
        }
        let scenario = &plan.loaded.scenario;
        let model = scenario.model.get().runnable();
        let ending = Ending {
            state: model.final_state(world.states(), world.now(), scenario.is_audited()),
            bytes_between_regions: world.bytes_between_regions(),
            record: world.into_record(),
        };
        complete_record(plan.loaded, ending, sampler)
    }
}

impl State<'_> {
    fn advance(&mut self, until: Time, observer: OptionalObserver<'_>) {
        let is_observed = observer.is_some();
        if !self.has_begun {
            self.begin(until, is_observed);
        }
        let State { plan, world, sampler, invariants, stop, has_ended, .. } = self;
        let scenario = &plan.loaded.scenario;
        let mut drive = |observer: OptionalObserver<'_>| {
            let observer = observer.map(|observer| observer as &mut dyn DynObserver<AnyNode>);
            let mut erased = Erased { world, model: scenario.model.get().runnable(), observer };
            host(scenario, plan.seed, is_observed, &mut || {
                *has_ended = sampler.advance(&mut erased, until).is_break();
            });
        };
        if !is_observed && scenario.run.stop.is_none() {
            drive(invariants.as_mut().map(|checker| &mut **checker as _));
        } else {
            let invariants = invariants.as_mut().map(|checker| ErasedObserver(&mut **checker));
            drive(Some(&mut (observer.map(ErasedObserver), (stop, invariants))));
        }
    }

    /// Prepares the first advance. It calls the model, so its panics count as the run's.
    fn begin(&mut self, until: Time, is_observed: bool) {
        self.has_begun = true;
        if is_observed {
            self.warm_up(until);
            self.world.enable_causal_links();
        }
        let scenario = &self.plan.loaded.scenario;
        let model = scenario.model.get();
        if checks_invariants(scenario) && model.constants().has_invariants {
            self.invariants = Some(model.runnable().erased_invariants(&scenario.cluster.machines()));
        }
    }

    /// Initialises a runtime's statics with another run, because an observer sees a run only once.
    fn warm_up(&self, until: Time) {
        let Plan { loaded, seed, .. } = self.plan;
        let scenario = &loaded.scenario;
        if scenario.model.runtime().is_none_or(|runtime| runtime.is_warm()) {
            return;
        }
        let until = until.min(self.plan.until);
        warmed(scenario, &mut || {
            let request = RunRequest::new(loaded, seed).until(until).panics(Panics::Propagate);
            drop(catch(|| request.start().finish()));
        });
    }
}

/// Remembers the node whose handler was called last.
struct LastCalled(Peer);

impl Observer<AnyNode> for LastCalled {
    fn before(&mut self, _: Time, _: Fingerprint, event: &SimEvent<'_, AnyNode>) -> ControlFlow<Violation> {
        if let SimEvent::Work { node, .. } = event {
            self.0 = *node;
        }
        ControlFlow::Continue(())
    }
}

/// A world of type-erased nodes, with its model and its observer.
struct Erased<'a> {
    world: &'a mut World<AnyNode>,
    model: &'a dyn Runnable,
    observer: OptionalObserver<'a>,
}

impl Simulation for Erased<'_> {
    fn run(&mut self, until: Time) -> ControlFlow<Violation> {
        match &mut self.observer {
            Some(observer) => self.world.run_erased(until, Some(&mut **observer)),
            None => self.world.run_erased(until, None),
        }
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
        self.model.sample(self.world.states(), self.world.now(), kind)
    }

    fn progress(&self, scope: &Scope<'_>) -> Option<Observed> {
        self.model.progress(self.world.states(), scope)
    }

    fn record(&self) -> &Record {
        self.world.record_so_far()
    }
}
