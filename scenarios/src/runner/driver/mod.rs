//! Builds a scenario's `World` and runs it to the end.
//!
//! A run without an observer of details gets a `World` of its model's own node type, if the build has one. All other runs share
//! one `World` of type-erased nodes. Both produce the same events and fingerprint.

pub(super) mod long_lists;
#[cfg(feature = "programs")]
pub mod sharing;

use std::ops::ControlFlow;
use std::sync::Arc;

use checks::consistency::weak::reported_losses;
use models::interface::progress::{Observed, Scope};
use models::interface::runnable::{
    ClusterSample, Ending, Runnable, SampleKind, Setup, Simulation, StopTrigger, TypedRun, Watch,
};
use models::interface::surviving_writes::{Acknowledged, SurvivingWrites};
use sim_core::engine::limits::ProgressHandle;
use sim_core::engine::nodes::any_node::AnyNode;
use sim_core::engine::observer::outline::{Outlined, Outliner};
use sim_core::engine::observer::{DynObserver, ErasedObserver, SimEvent};
use sim_core::faults::intervention::Change;
use sim_core::observers::trace::{Trace, TraceLine};
use sim_core::records::Record;
use sim_core::records::series::Series;
use sim_core::{Fingerprint, LateReplies, Measure, Observer, Peer, SimDuration, Time, Violation, World};

use crate::format::schema::{AnyModel, CheckSpec, Scenario, Stop};
use crate::format::{limits, mixed_versions};
use crate::runner::convergence_sampler::ReplicaSampler;
use crate::runner::convergence_sampler::early_end::EarlyEnd;
use crate::runner::panics::{Panic, catch};
use crate::runner::runtime::{host, warmed};

/// An optional observer of a run.
pub(crate) type OptionalObserver<'a> = Option<&'a mut dyn DynObserver<AnyNode>>;

/// What the caller of a run asks for, besides its scenario and seed.
#[derive(Clone, Copy, Default)]
struct Demands<'a> {
    pulse: Option<&'a Arc<ProgressHandle>>,
    /// Whether only verdicts and metrics are used, so that the history may have stand-ins for long lists.
    is_summary: bool,
}

impl<'a> From<Option<&'a Arc<ProgressHandle>>> for Demands<'a> {
    fn from(pulse: Option<&'a Arc<ProgressHandle>>) -> Demands<'a> {
        Demands { pulse, is_summary: false }
    }
}

/// Runs a scenario to the end. Other threads can follow its progress through `pulse`.
pub fn run_to_end(scenario: &Scenario, seed: u64, pulse: Option<&Arc<ProgressHandle>>) -> Record {
    run_until_decided(scenario, seed, pulse, None)
}

/// Like [`run_to_end`], for a caller that uses no values of the history.
pub(crate) fn run_for_summary(scenario: &Scenario, seed: u64, pulse: &Arc<ProgressHandle>) -> Record {
    run_unobserved(scenario, seed, Demands { pulse: Some(pulse), is_summary: true }, None)
}

/// Like [`run_to_end`], but `early_end` may end the run sooner.
pub fn run_until_decided(
    scenario: &Scenario,
    seed: u64,
    pulse: Option<&Arc<ProgressHandle>>,
    early_end: Option<&EarlyEnd>,
) -> Record {
    run_unobserved(scenario, seed, pulse.into(), early_end)
}

fn run_unobserved(
    scenario: &Scenario,
    seed: u64,
    demands: Demands<'_>,
    early_end: Option<&EarlyEnd>,
) -> Record {
    let model = scenario.model.get();
    let looks = || {
        let mut looks = ReplicaSampler::of(scenario);
        looks.early_end = early_end.cloned();
        looks
    };
    warmed(scenario, &mut || {
        run_typed(scenario, seed, demands, (stop_at(scenario), looks()), |run| {
            model.runnable().run_typed(run)
        })
        .unwrap_or_else(|| run_erased(scenario, seed, demands, (None, looks())))
    })
}

/// Runs a scenario to the end, and reports its outline.
pub(crate) fn run_outlined(
    scenario: &Scenario,
    seed: u64,
    pulse: Option<&Arc<ProgressHandle>>,
    outliner: &mut dyn Outliner,
) -> Record {
    let watchers = (stop_at(scenario).outlined(outliner), ReplicaSampler::of(scenario));
    // A runtime reports the order of its tasks only to an observer.
    let run = |run: TypedRun<'_, '_>| {
        scenario.model.runtime().is_none().then(|| scenario.model.get().runnable().run_typed(run))?
    };
    run_typed(scenario, seed, pulse.into(), watchers, run)
        .unwrap_or_else(|| drive_with_pulse(scenario, seed, pulse, Some(&mut Outlined(outliner))))
}

/// Runs a scenario to the end with type-erased nodes.
pub(crate) fn drive_with_pulse(
    scenario: &Scenario,
    seed: u64,
    pulse: Option<&Arc<ProgressHandle>>,
    observer: OptionalObserver<'_>,
) -> Record {
    run_erased(scenario, seed, pulse.into(), (observer, ReplicaSampler::of(scenario)))
}

fn run_erased(
    scenario: &Scenario,
    seed: u64,
    demands: Demands<'_>,
    (observer, mut looks): (OptionalObserver<'_>, ReplicaSampler),
) -> Record {
    let model = scenario.model.get();
    let mut world = build_world(scenario, model, seed, demands);
    advance(&mut world, scenario, model, seed, Time::NEVER, (observer, &mut looks));
    record(scenario, ending(scenario, model, world), looks)
}

/// Runs a scenario to the end with `run`. Returns `None` if the scenario requires type-erased nodes, or `run` has no
/// event loop for it.
fn run_typed(
    scenario: &Scenario,
    seed: u64,
    demands: Demands<'_>,
    (watch, mut looks): (Watch<'_>, ReplicaSampler),
    run: impl FnOnce(TypedRun<'_, '_>) -> Option<Ending>,
) -> Option<Record> {
    if !scenario.cluster.versions.is_empty() {
        return None;
    }
    let model = scenario.model.get();
    let ending = run(TypedRun {
        cluster: &scenario.cluster.machines(),
        setup: &|| setup(scenario, seed, demands),
        watch,
        is_audited: scenario.is_audited(),
        checks_invariants: checks_invariants(scenario),
        drive: &mut |world| host((scenario, model), seed, false, &mut || looks.drive(world, end(scenario))),
    })?;
    Some(record(scenario, ending, looks))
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
    record(scenario, ending(scenario, model, world), looks)
}

/// Runs a scenario until `until` or its end, and returns the `World` at that point.
pub fn drive_to(
    scenario: &Scenario,
    model: &dyn AnyModel,
    seed: u64,
    until: Time,
    watchers: (OptionalObserver<'_>, &mut ReplicaSampler),
) -> World<AnyNode> {
    let mut world = build_world(scenario, model, seed, Demands::default());
    advance(&mut world, scenario, model, seed, until, watchers);
    world
}

/// Like [`drive`], but records a panic as a violation that ends the run.
pub fn drive_until_panic(
    scenario: &Scenario,
    model: &dyn AnyModel,
    seed: u64,
    until: Time,
    observer: OptionalObserver<'_>,
) -> Record {
    let mut looks = ReplicaSampler::of(scenario);
    let (world, panic) = drive_to_panic(scenario, model, seed, until, (observer, &mut looks));
    if let Some((panic, node)) = panic {
        // The panic may have left a node inconsistent, so do not let the model inspect the final state.
        return panic.end(world.into_record(), node);
    }
    record(scenario, ending(scenario, model, world), looks)
}

/// Like [`drive_to`], but catches a panic and returns it, with the last node called.
pub fn drive_to_panic(
    scenario: &Scenario,
    model: &dyn AnyModel,
    seed: u64,
    until: Time,
    watchers: (OptionalObserver<'_>, &mut ReplicaSampler),
) -> (World<AnyNode>, Option<(Panic, Peer)>) {
    let mut world = build_world(scenario, model, seed, Demands::default());
    let panic = advance_to_panic(&mut world, scenario, model, seed, until, watchers);
    (world, panic)
}

/// Runs a scenario to its end or a panic. Returns the engine's record and the messages that the network dropped or
/// duplicated.
pub(crate) fn run_with_message_log(scenario: &Scenario, seed: u64) -> (Record, Vec<Change>) {
    let model = scenario.model.get();
    let mut world = build_world(scenario, model, seed, Demands::default());
    world.note_messages();
    advance_to_panic(
        &mut world,
        scenario,
        model,
        seed,
        Time::NEVER,
        (None, &mut ReplicaSampler::of(scenario)),
    );
    let noted = world.noted_messages();
    (world.into_record(), noted)
}

fn advance_to_panic(
    world: &mut World<AnyNode>,
    scenario: &Scenario,
    model: &dyn AnyModel,
    seed: u64,
    until: Time,
    (observer, looks): (OptionalObserver<'_>, &mut ReplicaSampler),
) -> Option<(Panic, Peer)> {
    let mut both = (observer.map(ErasedObserver), LastCalled(Peer::node(0)));
    let ended = catch(|| advance(world, scenario, model, seed, until, (Some(&mut both), looks)));
    ended.err().map(|panic| (panic, both.1.0))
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
    seed: u64,
    until: Time,
    (observer, looks): (OptionalObserver<'_>, &mut ReplicaSampler),
) {
    let machines = scenario.cluster.machines();
    if observer.is_some() {
        // An observer sees a run only once, so another run initialises the statics.
        if model.capabilities().runtime.is_some_and(|runtime| !runtime.is_warm()) {
            warmed(scenario, &mut || drop(catch(|| self::drive(scenario, model, seed, until, None))));
        }
        world.enable_causal_links();
    }
    let end = end(scenario).min(until);
    let mut invariants = (checks_invariants(scenario) && model.constants().has_invariants)
        .then(|| model.runnable().erased_invariants(&machines));
    let is_observed = observer.is_some();
    let mut drive = |observer: OptionalObserver<'_>| {
        let observer = observer.map(|observer| observer as &mut dyn DynObserver<AnyNode>);
        let mut erased = Erased { world, model: model.runnable(), observer };
        host((scenario, model), seed, is_observed, &mut || looks.drive(&mut erased, end));
    };
    if !is_observed && scenario.run.stop.is_none() {
        drive(invariants.as_mut().map(|checker| &mut **checker as _));
    } else {
        let invariants = invariants.as_mut().map(|checker| ErasedObserver(&mut **checker));
        drive(Some(&mut (observer.map(ErasedObserver), (stop_at(scenario), invariants))));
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

    fn sample(&self, kind: SampleKind) -> ClusterSample {
        self.model.sample(self.world.states(), self.world.now(), kind)
    }

    fn progress(&self, scope: &Scope<'_>) -> Option<Observed> {
        self.model.progress(self.world.states(), scope)
    }

    fn record(&self) -> &Record {
        self.world.record_so_far()
    }
}

/// Returns the names of a scenario's nodes.
pub fn names(scenario: &Scenario, model: &dyn AnyModel) -> Vec<String> {
    scenario.world_config(model.runnable().erased_groups(&scenario.cluster.machines()), 0).names().nodes
}

/// Creates a trace from time `from` on that calls a scenario's nodes and methods by their names.
pub fn named_trace<F: FnMut(TraceLine)>(scenario: &Scenario, from: Time, emit: F) -> Trace<F> {
    let model = scenario.model.get();
    Trace::new(names(scenario, model), from, emit).with_methods(model.methods())
}

/// Builds a scenario's `World` of type-erased nodes, ready to run.
fn build_world(scenario: &Scenario, model: &dyn AnyModel, seed: u64, demands: Demands<'_>) -> World<AnyNode> {
    let groups = mixed_versions::groups(scenario, model);
    setup(scenario, seed, demands).build(groups)
}

fn setup<'a>(scenario: &'a Scenario, seed: u64, demands: Demands<'_>) -> Setup<'a> {
    let mut config = scenario.world_config(Vec::new(), seed);
    if scenario.model.get().discards_late_replies() {
        for group in &mut config.clients {
            group.failures.late_replies.get_or_insert(LateReplies::Discard);
        }
    }
    Setup {
        config,
        refiner: scenario.model.external().map(|external| external.refiner()),
        changes: &scenario.interventions,
        limits: limits::of(scenario),
        long_lists: long_lists::of(scenario, demands.is_summary),
        pulse: demands.pulse.cloned(),
    }
}

fn stop_at(scenario: &Scenario) -> Watch<'_> {
    match &scenario.run.stop {
        None => Watch::default(),
        Some(Stop::Mark(mark)) => Watch::until(StopTrigger::Mark(mark), 1),
        Some(Stop::Times(mark, times)) => Watch::until(StopTrigger::Mark(mark), *times),
        Some(Stop::All(mark)) => Watch::until(StopTrigger::Mark(mark), u64::from(scenario.cluster.nodes)),
        Some(Stop::Becomes(role)) => {
            Watch::until(StopTrigger::Role(scenario.role_named(None, role).unwrap_or(role)), 1)
        }
    }
}

fn end(scenario: &Scenario) -> Time {
    Time::ZERO + scenario.run.schedule().end_at
}

/// Returns whether the scenario checks the model's invariants.
fn checks_invariants(scenario: &Scenario) -> bool {
    scenario.model.external().is_some() || scenario.all_checks().any(|check| *check == CheckSpec::Invariants)
}

fn ending(scenario: &Scenario, model: &dyn AnyModel, world: World<AnyNode>) -> Ending {
    Ending {
        state: model.runnable().final_state(world.states(), world.now(), scenario.is_audited()),
        bytes_between_regions: world.bytes_between_regions(),
        record: world.into_record(),
    }
}

/// Completes the engine's record with the samples, any lost writes, and the costs of the model and the cluster.
fn record(scenario: &Scenario, ending: Ending, looks: ReplicaSampler) -> Record {
    let Ending { mut record, state: last, bytes_between_regions } = ending;
    let (cost, machines) = (last.cost, scenario.cluster.cost(record.ended, bytes_between_regions));
    looks.write_to(&mut record);
    record.marks.extend(last.marks.into_iter().map(|(name, count)| (name.to_string(), count)));
    last.facts.into_iter().for_each(|fact| record.add_fact(fact, record.ended, Peer::ENGINE));
    record.unready = last.unready;
    for (subscription, ages) in last.open_messages.into_iter().filter(|(_, ages)| !ages.is_empty()) {
        let sample =
            |age: SimDuration| Measure { at: record.ended, node: Peer::ENGINE, value: age.0.cast_signed() };
        let samples = ages.into_iter().map(sample).collect();
        record.measures.insert(Series::Open.of(&subscription), samples);
    }
    if cost.is_some() || machines.is_some() {
        record.set_cost(cost.unwrap_or(0.0) + machines.unwrap_or(0.0));
    }
    if let Some(SurvivingWrites { writes, acknowledged }) = last.survivors {
        let to_tuple = |acked: Acknowledged| (acked.write, acked.asked, acked.at);
        let acknowledged = acknowledged.map_or_else(
            || reported_losses::acknowledged(&record.history.entries),
            |acked| acked.into_iter().map(to_tuple).collect::<Vec<_>>(),
        );
        reported_losses::store_missing(&mut record, acknowledged, &writes);
    }
    record
}

#[cfg(test)]
mod tests {
    use models::interface::Model;
    use sim_core::Time;
    use sim_core::engine::observer::outline::{EventOutline, Outlined, Outliner, StepOutline};
    use sim_core::records::Record;

    use super::{drive, run_to_end, run_typed, run_with_message_log};
    use crate::format::schema::Scenario;
    use crate::resolve::load;

    /// Runs in the event loop that a release build has for `M`.
    fn typed<M: Model>(scenario: &Scenario) -> Record {
        let model: &M = scenario.model.settings().expect("the scenario's model");
        run_typed(
            scenario,
            7,
            None.into(),
            (super::stop_at(scenario), super::ReplicaSampler::of(scenario)),
            |run| Some(run.with_generic_loop(model)),
        )
        .expect("one version")
    }

    #[test]
    fn a_typed_world_stops_at_the_same_event() {
        let loaded = load("gossip/million", &["cluster.nodes=300".to_string()]).expect("a scenario");
        let scenario = &loaded.scenario;
        let typed = typed::<models::epidemic::gossip::rumor::Rumor>(scenario);
        assert!(typed.ended < Time::ZERO + scenario.run.schedule().stop_at, "the run stops early");
        assert_eq!(typed, drive(scenario, scenario.model.get(), 7, Time::NEVER, None));
    }

    /// Keeps all that it is told.
    #[derive(Default)]
    struct Outline(Vec<String>);

    impl Outliner for Outline {
        fn event(&mut self, at: Time, event: EventOutline) {
            self.0.push(format!("{at} {event:?}"));
        }

        fn step(&mut self, step: &StepOutline<'_>) {
            self.0.push(format!("{step:?}"));
        }
    }

    #[test]
    fn both_kinds_of_world_have_the_same_outline() {
        let set = ["faults=swarm", "run.duration=4s", "clients[0].count=1"].map(String::from);
        let loaded = load("raft/healthy", &set).unwrap_or_else(|reason| panic!("{reason}"));
        let (scenario, mut typed, mut any) = (&loaded.scenario, Outline::default(), Outline::default());
        let model: &models::consensus::raft::Raft = scenario.model.settings().expect("the scenario's model");
        let watchers = (super::stop_at(scenario).outlined(&mut typed), super::ReplicaSampler::of(scenario));
        let record = run_typed(scenario, 7, None.into(), watchers, |run| Some(run.with_generic_loop(model)));
        assert!(record.expect("one version").effective_faults().next().is_some());
        drive(scenario, scenario.model.get(), 7, Time::NEVER, Some(&mut Outlined(&mut any)));
        assert_eq!(typed.0.iter().zip(&any.0).find(|(typed, any)| typed != any), None);
        assert!(typed.0.len() == any.0.len() && any.0.len() > 1_000);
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
                (run_to_end(&loaded.scenario, 7, None), run_with_message_log(&loaded.scenario, 7).0);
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
            let (typed, any) = (
                typed::<models::consensus::raft::Raft>(scenario),
                drive(scenario, model, 7, Time::NEVER, None),
            );
            assert_eq!(typed.fingerprint, any.fingerprint, "{name}");
            assert_eq!((typed.events, typed.violation), (any.events, any.violation), "{name}");
        }
    }
}
