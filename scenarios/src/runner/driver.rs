//! Builds a scenario's `World` and runs it to the end.
//!
//! A run without an observer gets a `World` of its model's own node type, if the build has one ([`is_typed`]). All
//! other runs share one `World` of type-erased nodes. Both produce the same events and fingerprint.

use std::ops::ControlFlow;
use std::sync::Arc;

use checks::metric::replicas::lost_writes;
use models::interface::IS_RELEASE_BUILD;
use models::interface::surviving_writes::Acknowledged;
use models::{Model, SurvivingWrites};
use sim_core::engine::limits::ProgressHandle;
use sim_core::engine::observer::{DynObserver, ErasedObserver};
use sim_core::nodes::dispatch::EngineNode;
use sim_core::nodes::erased::AnyNode;
use sim_core::records::audit::Fact;
use sim_core::records::trace::{Trace, TraceLine};
use sim_core::{
    Fingerprint, LateReplies, NodeGroup, Observer, Peer, Record, SimEvent, Time, Violation, World,
};

use crate::format::schema::{AnyModel, CheckSpec, Scenario};
use crate::format::{limits, mixed_versions};
use crate::runner::convergence_sampler::{ReplicaSampler, holdings};
use crate::runner::panics::{catch, isolated};
use crate::runner::stop::StopAt;

/// An optional observer of a run.
pub(crate) type OptionalObserver<'a> = Option<&'a mut dyn DynObserver<AnyNode>>;

/// Runs a scenario to the end. Other threads can follow its progress through `pulse`.
pub(crate) fn run_to_end(scenario: &Scenario, seed: u64, pulse: Option<&Arc<ProgressHandle>>) -> Record {
    let model = scenario.model.get();
    let fast =
        if scenario.cluster.versions.is_empty() { model.run_fast(scenario, seed, pulse) } else { None };
    fast.unwrap_or_else(|| {
        let mut looks = ReplicaSampler::of(scenario).with_pulse(pulse.cloned());
        let world = drive_to(scenario, model, seed, Time::NEVER, (None, &mut looks));
        let last = FinalState::of(scenario, model, &world);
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
    let last = FinalState::of(scenario, model, &world);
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
    let last = FinalState::of(scenario, model, &world);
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
    let isolate = model.constants().isolate;
    if observer.is_some() {
        world.enable_causal_links();
    }
    let end = end(scenario).min(until);
    let see = |world: &World<AnyNode>, look| model.holdings(world.states(), world.now(), look);
    let mut invariants = (checks_invariants(scenario) && model.constants().has_invariants)
        .then(|| model.invariants(&machines));
    if observer.is_none() && scenario.run.stop.is_none() {
        let mut go_on = |world: &mut World<AnyNode>, until: Time| match &mut invariants {
            Some(checker) => world.run_erased(until, Some(&mut **checker)),
            None => world.run_erased(until, None),
        };
        isolated(isolate, false, &mut || looks.drive(world, end, &mut go_on, &see));
    } else {
        let is_observed = observer.is_some();
        let mut all = (
            observer.map(ErasedObserver),
            (invariants.as_mut().map(|checker| ErasedObserver(&mut **checker)), StopAt::of(scenario)),
        );
        let mut go_on = |world: &mut World<AnyNode>, until: Time| world.run_erased(until, Some(&mut all));
        isolated(isolate, is_observed, &mut || looks.drive(world, end, &mut go_on, &see));
    }
}

/// Whether [`typed`] runs the model. Each such model adds seconds to a build, so debug builds and the page's engine use
/// it only for models with [`Model::FAST`].
pub(crate) const fn is_typed<M: Model>() -> bool {
    M::TYPED_LOOP && IS_RELEASE_BUILD || M::FAST.is_some()
}

/// Runs a scenario to the end in a `World` of the model's node type. Returns `None` if this build has no event loop
/// for the run.
pub(crate) fn fast<M: Model>(
    scenario: &Scenario,
    model: &M,
    seed: u64,
    pulse: Option<&Arc<ProgressHandle>>,
) -> Option<Record> {
    if let (Some(run), None) = (M::FAST, &scenario.run.stop) {
        return Some(typed(scenario, model, (seed, pulse), &mut |world, until, checker| {
            run(world, until, checker)
        }));
    }
    if const { IS_RELEASE_BUILD } { Some(typed_with_stop(scenario, model, seed, pulse)) } else { None }
}

/// Runs [`typed`] with the generic event loop, which also watches the scenario's stop condition.
fn typed_with_stop<M: Model>(
    scenario: &Scenario,
    model: &M,
    seed: u64,
    pulse: Option<&Arc<ProgressHandle>>,
) -> Record {
    let mut stop = StopAt::of(scenario);
    typed(scenario, model, (seed, pulse), &mut |world, until, checker| {
        let mut both = (checker, stop);
        let flow = world.run(until, &mut both);
        stop = both.1;
        flow
    })
}

/// An event loop for model `M`, which runs until the given time and checks the invariants if there are any.
type EventLoop<'a, M> = dyn FnMut(
        &mut World<<M as Model>::Node>,
        Time,
        Option<&mut <M as Model>::Invariants>,
    ) -> ControlFlow<Violation>
    + 'a;

/// Runs a scenario to the end in a `World` of the model's node type.
fn typed<M: Model>(
    scenario: &Scenario,
    model: &M,
    (seed, pulse): (u64, Option<&Arc<ProgressHandle>>),
    run: &mut EventLoop<'_, M>,
) -> Record {
    let machines = scenario.cluster.machines();
    let mut looks = ReplicaSampler::of(scenario).with_pulse(pulse.cloned());
    let is_audited = scenario.is_audited();
    let groups = if is_audited { model.audited_groups(&machines) } else { model.groups(&machines) };
    let mut world: World<M::Node> = build_world(scenario, groups, seed, &mut looks);
    let see = |world: &World<M::Node>, look| holdings::<M>(world.states(), world.now(), look);
    let mut invariants = checks_invariants(scenario).then(|| model.invariants(&machines));
    let mut go_on = |world: &mut World<M::Node>, until: Time| run(world, until, invariants.as_mut());
    isolated(M::ISOLATE, false, &mut || looks.drive(&mut world, end(scenario), &mut go_on, &see));
    let states = world.states();
    let last = FinalState {
        cost: M::cost(states.live(), world.now()),
        survivors: M::survivors(states.live(), world.now()),
        facts: if is_audited { M::final_facts(states.live(), world.now()) } else { Vec::new() },
        marks: Vec::new(),
    };
    record(scenario, world, looks, last)
}

/// Returns the names of a scenario's nodes.
pub(crate) fn names(scenario: &Scenario, model: &dyn AnyModel) -> Vec<String> {
    scenario.world_config(model.groups(&scenario.cluster.machines()), 0).names().nodes
}

/// Creates a trace from time `from` on that calls a scenario's nodes and methods by their names.
pub(crate) fn named_trace<F: FnMut(TraceLine)>(scenario: &Scenario, from: Time, emit: F) -> Trace<F> {
    let model = scenario.model.get();
    Trace::new(names(scenario, model), from, emit).with_methods(model.methods())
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
    for group in 0..scenario.clients.len() {
        let mut rules = scenario.failure_rules(group);
        if scenario.model.get().discards_late_replies() {
            rules.late_replies.get_or_insert(LateReplies::Discard);
        }
        world.set_failure_rules(group, &rules);
    }
    if let Some(external) = scenario.model.external() {
        world.set_refiner(external.refiner());
    }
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
    scenario.model.external().is_some() || scenario.all_checks().any(|check| *check == CheckSpec::Invariants)
}

/// Values that the model computes from the final state of a run.
struct FinalState {
    cost: Option<f64>,
    survivors: Option<SurvivingWrites>,
    facts: Vec<Fact>,
    marks: Vec<(&'static str, u64)>,
}

impl FinalState {
    fn of(scenario: &Scenario, model: &dyn AnyModel, world: &World<AnyNode>) -> FinalState {
        let states = || world.states();
        FinalState {
            cost: model.cost(states(), world.now()),
            survivors: model.survivors(states(), world.now()),
            facts: if scenario.is_audited() { model.final_facts(states(), world.now()) } else { Vec::new() },
            marks: model.final_marks(states()),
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
    record.marks.extend(last.marks.into_iter().map(|(name, count)| (name.to_string(), count)));
    last.facts.into_iter().for_each(|fact| record.add_fact(fact, record.ended, Peer::ENGINE));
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

#[cfg(test)]
mod tests {
    use sim_core::Time;

    use super::{drive, run_to_end, typed_with_stop};
    use crate::resolve::load;
    use crate::runner::run_with_message_log;

    #[test]
    fn a_typed_world_stops_at_the_same_event() {
        let loaded = load("gossip/million", &["cluster.nodes=300".to_string()]).expect("a scenario");
        let scenario = &loaded.scenario;
        let rumor: &models::Rumor = scenario.model.settings().expect("a rumor");
        let typed = typed_with_stop(scenario, rumor, 7, None);
        assert!(typed.ended < Time::ZERO + scenario.run.schedule().stop_at, "the run stops early");
        assert_eq!(typed, drive(scenario, scenario.model.get(), 7, Time::NEVER, None));
    }

    /// An MTU that no message exceeds makes a link impaired, without changing any delivery.
    #[test]
    fn ordered_links_deliver_as_impaired_ones_do() {
        let fingerprint = |mtu: &str| {
            let set = ["network.link.in_order=true", mtu, "run.duration=1s"].map(String::from);
            let loaded = load("raft/healthy", &set).unwrap_or_else(|reason| panic!("{reason}"));
            run_to_end(&loaded.scenario, 7, None).fingerprint
        };
        assert_eq!(fingerprint("network.link.mtu=None"), fingerprint("network.link.mtu=\"1GB\""));
    }

    /// A message log sends every message down the general path.
    #[test]
    fn simple_links_deliver_as_the_general_path_does() {
        let by_kind = r#"kinds=[("request", Fixed("0")), ("append", Uniform(min: "1ms", max: "9ms"))]"#;
        for link in ["loss=0%", "loss=5%", "duplicate=5%", "in_order=true", by_kind] {
            let set = [format!("network.link.{link}"), "run.duration=1s".to_string()];
            let loaded = load("raft/healthy", &set).unwrap_or_else(|reason| panic!("{reason}"));
            let (simple, general) =
                (run_to_end(&loaded.scenario, 7, None), run_with_message_log(&loaded, 7).0);
            assert_eq!(
                (simple.fingerprint, simple.network),
                (general.fingerprint, general.network),
                "{link}"
            );
        }
    }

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
