//! Tests of the released types of a service graph, which are frozen copies: they run like the living types.

use std::sync::Arc;

use models::service::Service;
use models::service::node::ServiceNode;
use models::service::plan::{NodePlan, Op, PartKind, Plan};
use models::service::scale::config::{Autoscale, Level, ScaleRule};
use models::service::scale::formula::{Load, Seen, wanted};
use models::{Cluster, Model};
use scenarios::__private::{ModelSpec, ValidScenario, run};
use scenarios::RunOptions;
use sim_core::__private::{Record, WorldConfig};
use sim_core::{ClockConfig, DiskConfig, Distribution, ProcessorConfig, Time, World};

const GRAPH: &str = r#"(
    model: Service(
        services: {
            "api": (
                workers: 2,
                steps: [Work("20ms"), Call((to: "db", policies: [Timeout("200ms")])), Publish((to: "orders"))],
                autoscale: (max: 4, rule: Target([Workers("20%")]), every: "500ms", reports: "500ms"),
            ),
            "billing": (instances: 2, workers: 2, steps: [Effect], readiness: (check: TcpSocket, period: "1s")),
        },
        topics: {"orders": (subscriptions: [(deliver: (to: "billing", policies: [Timeout("200ms")]))])},
        stores: {"db": (nodes: 3, model: Raft())},
        prices: {"api": (instance_hour: 1, million_requests: 100)},
        window: "1s",
    ),
    load: {"api": "50/s"},
    faults: [
        (when: At("1s"), target: Nodes(["billing0", "db0"]), fault: Restart),
        (when: At("2s"), target: Nodes(["billing1"]), fault: Pause, lasts: "500ms"),
    ],
    run: (duration: "4s"),
    checks: [Durable("1s"), Consumed(after: "1s", may_repeat: true)],
)"#;

fn load(overrides: &[&str]) -> ValidScenario {
    let overrides: Vec<String> = overrides.iter().map(ToString::to_string).collect();
    ValidScenario::parse("graph", GRAPH, &overrides).unwrap_or_else(|error| panic!("{error}"))
}

/// Runs the graph without faults in a `World`, from a plan that `edit` may change.
fn run_plan(edit: impl FnOnce(&mut Plan)) -> (Arc<Plan>, Record) {
    let scenario = load(&[]).scenario;
    let service: &Service = scenario.model.settings().expect("released settings");
    let mut plan = Plan::new(service, &[]);
    edit(&mut plan);
    let plan = Arc::new(plan);
    let (processor, clock) = (ProcessorConfig::default(), ClockConfig::default());
    let cluster =
        Cluster { nodes: service.nodes(), processor, disk: DiskConfig::INSTANT, clock, places: vec![] };
    let mut groups = service.groups(&cluster);
    for group in &mut groups {
        group.config = NodePlan { plan: Arc::clone(&plan), part: group.config.part };
    }
    let (network, schedule) = (scenario.network.config(), scenario.run.schedule());
    let clients = scenario.clients.clone();
    let config = WorldConfig {
        seed: 1,
        groups,
        network,
        clients,
        faults: vec![],
        schedule,
        tie_break: None,
        has_plain_names: false,
        hosting: Default::default(),
    };
    let mut world: World<ServiceNode> = World::create(config).expect("a sound world");
    assert!(world.run(Time::ZERO + scenario.run.duration, &mut ()).is_continue());
    (plan, world.into_record())
}

#[test]
fn released_settings_give_the_same_run_verdicts_and_metrics() {
    let mut loaded = load(&[]);
    let living = run(&loaded, 1, &RunOptions::default());
    let released: Service = loaded.scenario.model.settings().cloned().expect("released settings");
    loaded.scenario.model = ModelSpec::new(released);
    let frozen = run(&loaded, 1, &RunOptions::default());
    assert!(!living.record.audit_trail.is_empty());
    assert_eq!(frozen.record.fingerprint, living.record.fingerprint);
    for key in ["checks", "metrics", "marks"] {
        assert!(!living.to_json()[key].is_null(), "{key}");
        assert_eq!(frozen.to_json()[key], living.to_json()[key], "{key}");
    }
}

#[test]
fn a_released_plan_shows_the_state_of_its_run() {
    let (plan, record) = run_plan(|_| ());
    let unused = Plan::clone(&plan);
    let ready = |plan: &Plan| plan.parts[1].fleet.as_ref().expect("an autoscaled service").ready();
    assert_eq!(ready(&unused), 1);
    assert!(ready(&plan) > 1);
    assert!(plan.cost(Time::ZERO) > unused.cost(Time::ZERO), "requests have been billed");
    assert!(record.marks["effect"] > 100);
}

#[test]
fn nodes_run_the_changes_to_a_released_plan() {
    let (_, record) = run_plan(|plan| {
        let PartKind::Service(_, program) = &mut plan.parts[2].kind else { panic!("billing is a service") };
        program.ops = vec![Op::Effect, Op::Effect];
    });
    assert!(record.marks["effect repeated"] >= record.marks["effect"]);
}

#[test]
fn newer_levels_and_stores_do_not_read_as_released_settings() {
    for newer in [
        r#"model.services.billing.autoscale=(max: 4, rule: Target([Lag(10)]))"#,
        r#"model.stores.db.locks={"job": (ttl: "1s")}"#,
    ] {
        assert!(load(&[newer]).scenario.model.settings::<Service>().is_none(), "{newer}");
    }
}

#[test]
fn the_released_formula_takes_the_released_settings() {
    let config = Autoscale::new(9, Distribution::ZERO, ScaleRule::Target(vec![Level::Queue(2)]));
    assert_eq!(wanted(&config, 1, &[Seen::Load(Load { queue: 6, ..Load::default() })]), Some(3));
}
