//! Builds a scenario's `World` and runs it to the end.
//!
//! Nodes are type-erased, so this code is compiled once for all models. Models that opt in also get a monomorphized
//! path, [`fast`], for plain runs. It produces the same events and fingerprint.

use std::ops::ControlFlow;
use std::sync::Arc;

use checks::metric::replicas::lost_writes;
use models::interface::surviving_writes::Acknowledged;
use models::{Model, SurvivingWrites};
use sim_core::engine::limits::ProgressHandle;
use sim_core::engine::observer::{self, DynObserver, ErasedObserver};
use sim_core::nodes::Effect;
use sim_core::nodes::dispatch::EngineNode;
use sim_core::nodes::erased::{AnyMessage, AnyNode, AnyTimer};
use sim_core::{Fingerprint, NodeGroup, Observer, Peer, Record, SimEvent, Step, Time, Violation, World};

use crate::format::schema::{AnyModel, CheckSpec, Scenario, Stop};
use crate::format::{limits, mixed_versions};
use crate::runner::convergence_sampler::{ReplicaSampler, holdings};
use crate::runner::panics::catch;

/// An optional observer of a run.
pub(crate) type OptionalObserver<'a> = Option<&'a mut dyn DynObserver<AnyNode>>;

/// Runs a scenario to the end. Other threads can follow its progress through `pulse`.
pub(crate) fn run_to_end(scenario: &Scenario, seed: u64, pulse: Option<&Arc<ProgressHandle>>) -> Record {
    let model = scenario.model.get();
    let is_plain = scenario.run.stop.is_none() && scenario.cluster.versions.is_empty();
    let fast = if is_plain { model.run_fast(scenario, seed, pulse) } else { None };
    fast.unwrap_or_else(|| {
        let mut looks = ReplicaSampler::of(scenario).with_pulse(pulse.cloned());
        let world = drive_to(scenario, model, seed, Time::NEVER, (None, &mut looks));
        let last = FinalState::of(model, &world);
        record(scenario, world, looks, last)
    })
}

/// Runs a scenario until `until` or its end, with an optional observer. `model` may differ from the scenario's model.
pub(crate) fn drive(
    scenario: &Scenario,
    model: &dyn AnyModel,
    seed: u64,
    until: Time,
    observer: OptionalObserver<'_>,
) -> Record {
    let mut looks = ReplicaSampler::of(scenario);
    let world = drive_to(scenario, model, seed, until, (observer, &mut looks));
    let last = FinalState::of(model, &world);
    record(scenario, world, looks, last)
}

/// Runs a scenario until `until` or its end, and returns the `World` at that point.
pub(crate) fn drive_to(
    scenario: &Scenario,
    model: &dyn AnyModel,
    seed: u64,
    until: Time,
    (observer, looks): (OptionalObserver<'_>, &mut ReplicaSampler),
) -> World<AnyNode> {
    let mut world = build_world(scenario, mixed_versions::groups(scenario, model), seed, looks);
    advance(&mut world, scenario, model, until, (observer, looks));
    world
}

/// Like [`drive`], but records a panic as a violation that ends the run.
pub(crate) fn drive_until_panic(
    scenario: &Scenario,
    model: &dyn AnyModel,
    seed: u64,
    until: Time,
    observer: OptionalObserver<'_>,
) -> Record {
    let mut looks = ReplicaSampler::of(scenario);
    let (world, panic) = drive_to_panic(scenario, model, seed, until, (observer, &mut looks));
    if panic.is_some() {
        // The panic may have left a node inconsistent, so do not let the model inspect the final state.
        return Record { violation: panic, ..world.finish() };
    }
    let last = FinalState::of(model, &world);
    record(scenario, world, looks, last)
}

/// Like [`drive_to`], but catches a panic and returns it as a violation, attributed to the last node called.
pub(crate) fn drive_to_panic(
    scenario: &Scenario,
    model: &dyn AnyModel,
    seed: u64,
    until: Time,
    (observer, looks): (OptionalObserver<'_>, &mut ReplicaSampler),
) -> (World<AnyNode>, Option<Violation>) {
    let mut world = build_world(scenario, mixed_versions::groups(scenario, model), seed, looks);
    let mut both = (observer.map(ErasedObserver), LastCalled(Peer::node(0)));
    let ended = catch(|| advance(&mut world, scenario, model, until, (Some(&mut both), looks)));
    let panic = ended.err().map(|panic| panic.violation(world.now(), both.1.0));
    (world, panic)
}

/// Remembers the node whose handler was called last.
struct LastCalled(Peer);

impl Observer<AnyNode> for LastCalled {
    fn before(
        &mut self,
        _: Time,
        _: Fingerprint,
        happening: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if let SimEvent::Work { node, .. } = happening {
            self.0 = *node;
        }
        ControlFlow::Continue(())
    }
}

/// Runs a newly built `World` until `until` or the end of the scenario.
fn advance(
    world: &mut World<AnyNode>,
    scenario: &Scenario,
    model: &dyn AnyModel,
    until: Time,
    (observer, looks): (OptionalObserver<'_>, &mut ReplicaSampler),
) {
    let machines = scenario.cluster.machines();
    if observer.is_some() {
        world.enable_causal_links();
    }
    let end = end(scenario).min(until);
    let see = |world: &World<AnyNode>, look| model.holdings(world.states(), world.now(), look);
    let mut invariants = (checks_invariants(scenario) && model.constants().has_invariants)
        .then(|| model.invariants(&machines));
    let stop = scenario.run.stop.as_ref().map(|stop| StopAt::new(stop, scenario.cluster.nodes));
    if observer.is_none() && stop.is_none() {
        let mut go_on = |world: &mut World<AnyNode>, until: Time| match &mut invariants {
            Some(checker) => world.run_erased(until, Some(&mut **checker)),
            None => world.run_erased(until, None),
        };
        looks.drive(world, end, &mut go_on, &see);
    } else {
        let mut all = (
            observer.map(ErasedObserver),
            (invariants.as_mut().map(|checker| ErasedObserver(&mut **checker)), stop),
        );
        looks.drive(world, end, &mut |world, until| world.run_erased(until, Some(&mut all)), &see);
    }
}

/// Runs a scenario to the end in a `World` monomorphized for the model's node type. Returns `None` if the model does
/// not opt in.
pub(crate) fn fast<M: Model>(
    scenario: &Scenario,
    model: &M,
    seed: u64,
    pulse: Option<&Arc<ProgressHandle>>,
) -> Option<Record> {
    let go_on = M::FAST?;
    let machines = scenario.cluster.machines();
    let mut looks = ReplicaSampler::of(scenario).with_pulse(pulse.cloned());
    let mut world: World<M::Node> = build_world(scenario, model.groups(&machines), seed, &mut looks);
    let see = |world: &World<M::Node>, look| holdings::<M>(world.states(), world.now(), look);
    let mut invariants = checks_invariants(scenario).then(|| model.invariants(&machines));
    looks.drive(
        &mut world,
        end(scenario),
        &mut |world, until| go_on(world, until, invariants.as_mut()),
        &see,
    );
    let states = world.states();
    let last = FinalState {
        cost: M::cost(states.live(), world.now()),
        survivors: M::survivors(states.live(), world.now()),
    };
    Some(record(scenario, world, looks, last))
}

/// Returns the names of a scenario's nodes.
pub(crate) fn names(scenario: &Scenario, model: &dyn AnyModel) -> Vec<String> {
    scenario.world_config(model.groups(&scenario.cluster.machines()), 0).names().nodes
}

/// Builds a scenario's `World`, ready to run.
fn build_world<N: EngineNode>(
    scenario: &Scenario,
    groups: Vec<NodeGroup<N::Config>>,
    seed: u64,
    looks: &mut ReplicaSampler,
) -> World<N> {
    let mut world: World<N> =
        match World::with_faults(scenario.world_config(groups, seed), &scenario.fault_specs()) {
            Ok(world) => world,
            // Loading validated the scenario with the same rules.
            Err(error) => panic!("a scenario that was loaded must be a valid world: {error}"),
        };
    if let Err(error) = world.change(&scenario.changes) {
        panic!("a scenario that was loaded must have valid changes: {error}");
    }
    if looks.logs_messages {
        world.note_messages();
    }
    world.limit(limits::of(scenario), looks.pulse.take());
    world
}

fn end(scenario: &Scenario) -> Time {
    Time::ZERO + scenario.run.schedule().end_at
}

/// Returns whether the scenario checks the model's invariants.
fn checks_invariants(scenario: &Scenario) -> bool {
    scenario.all_checks().any(|check| *check == CheckSpec::Invariants)
}

/// Values that the model computes from the final state of a run.
struct FinalState {
    cost: Option<f64>,
    survivors: Option<SurvivingWrites>,
}

impl FinalState {
    fn of(model: &dyn AnyModel, world: &World<AnyNode>) -> FinalState {
        let states = || world.states();
        FinalState {
            cost: model.cost(states(), world.now()),
            survivors: model.survivors(states(), world.now()),
        }
    }
}

/// Finishes the run and returns its record, including any lost writes and the costs of the model and the cluster.
fn record<N: EngineNode>(
    scenario: &Scenario,
    world: World<N>,
    looks: ReplicaSampler,
    last: FinalState,
) -> Record {
    let cost = last.cost;
    let machines = scenario.cluster.cost(world.now(), world.bytes_between_regions());
    let mut record = world.finish();
    looks.write_to(&mut record);
    if cost.is_some() || machines.is_some() {
        record.set_cost(cost.unwrap_or(0.0) + machines.unwrap_or(0.0));
    }
    if let Some(SurvivingWrites { writes, acknowledged }) = last.survivors {
        let to_tuple = |acked: Acknowledged| (acked.write, acked.asked, acked.at);
        let acknowledged = acknowledged.map_or_else(
            || lost_writes::acknowledged(&record.history.entries),
            |acked| acked.into_iter().map(to_tuple).collect::<Vec<_>>(),
        );
        lost_writes::store(
            &mut record,
            acknowledged.into_iter().filter(|(write, ..)| !writes.contains(write)),
        );
    }
    record
}

/// An observer that ends the run once the stop condition is met. It stops at the following event, so that the record
/// includes the triggering event.
struct StopAt<'a> {
    stop: &'a Stop,
    /// Occurrences remaining before the run stops.
    remaining: u64,
    has_stopped: bool,
}

impl StopAt<'_> {
    fn new(stop: &Stop, nodes: u32) -> StopAt<'_> {
        let left = match stop {
            Stop::Times(_, times) => *times,
            Stop::All(_) => u64::from(nodes),
            Stop::Mark(_) | Stop::Becomes(_) => 1,
        };
        StopAt { stop, remaining: left, has_stopped: false }
    }
}

impl Observer<AnyNode> for StopAt<'_> {
    fn before(&mut self, at: Time, _: Fingerprint, _: &SimEvent<'_, AnyNode>) -> ControlFlow<Violation> {
        if self.remaining > 0 {
            return ControlFlow::Continue(());
        }
        self.has_stopped = true;
        observer::stop(at)
    }

    fn has_stopped(&self) -> bool {
        self.has_stopped
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        let is_trigger = |effect: &&Effect<AnyMessage, AnyTimer>| match (*effect, self.stop) {
            (Effect::Mark(mark), Stop::Mark(wanted) | Stop::Times(wanted, _) | Stop::All(wanted)) => {
                mark == wanted
            }
            (Effect::Status(status), Stop::Becomes(role)) => status.role == role,
            _ => false,
        };
        let times = step.effects.iter().filter(is_trigger).count() as u64;
        self.remaining = self.remaining.saturating_sub(times);
        ControlFlow::Continue(())
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Time;

    use super::{drive, run_to_end};
    use crate::resolve::load;

    #[test]
    fn a_world_of_any_nodes_runs_as_one_of_its_own() {
        for name in ["raft/healthy", "raft/minority-partition", "raft/snapshot-catch-up"] {
            let set = ["faults=swarm".to_string(), "run.limits.memory=3MB".to_string()];
            let loaded = load(name, &set).unwrap_or_else(|reason| panic!("{reason}"));
            let (scenario, model) = (&loaded.scenario, loaded.scenario.model.get());
            assert!(model.run_fast(scenario, 7, None).is_some(), "{name} has a world of its own");
            let (typed, any) = (run_to_end(scenario, 7, None), drive(scenario, model, 7, Time::NEVER, None));
            assert_eq!(typed.fingerprint, any.fingerprint, "{name}");
            assert_eq!((typed.events, typed.violation), (any.events, any.violation), "{name}");
        }
    }
}
