//! Tests that `hunt` and `shrink` count the deadline of a check such as `Converges` from the last fault too.

use std::sync::atomic::AtomicBool;

use bugs::hunt::{HuntOptions, hunt};
use bugs::shrink::shrink;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};

/// Any one replica serves a read or a write, and anti-entropy repairs the others. Writes stop long before faults do.
const EVENTUAL: &str = "(
    model: Quorum(n: 3, r: One, w: One, reads: Plain, versions: Dotted, anti_entropy: (interval: 100ms)),
    cluster: (nodes: 3),
    network: (link: (latency: 1ms)),
    clients: [
        (count: 1, load: Open(rate: 10/s), workload: (operations: [(Write, 1)], keys: 2), routing: Node(0),
         retry: (timeout: 500ms, attempts: 1), stop: 1s),
        (count: 3, load: Open(rate: 5/s), workload: (operations: [(Read, 1)], keys: 2), routing: Local,
         retry: (timeout: 500ms, attempts: 1)),
    ],
    run: (duration: 4s, recovery: 2s, drain: 1s),
    checks: [Converges(1s), Durable(1s), NoLostUpdates(1s)],
)";

const CUT_OFF: &str =
    r#"faults=[(when: At(0s), target: Nodes(["n2"]), fault: Partition(shape: Isolate), duration: 4s)]"#;

fn eventual(set: &[&str]) -> ValidScenario {
    // The deadline is too short for the slowest links of a hunt.
    let set: Vec<String> = set.iter().chain(&["network.link.latency=1ms"]).map(ToString::to_string).collect();
    ValidScenario::parse("eventual", EVENTUAL, &set).unwrap_or_else(|reason| panic!("{reason}"))
}

fn failed_checks(loaded: &ValidScenario) -> Vec<String> {
    let found = hunt(loaded, HuntOptions::seeded(1), &AtomicBool::new(false), &mut |found| found.runs < 96)
        .expect("a hunt");
    found.bugs.into_iter().map(|bug| bug.check).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_replica_that_a_hunt_cuts_off_for_longer_than_the_deadline_is_no_failure() {
    let outcome = run(&eventual(&[CUT_OFF]), 1, &RunOptions::default());
    assert!(outcome.checks[0].verdict.is_fail(), "such a fault fails the check in a plain run");
    assert_eq!(failed_checks(&eventual(&[])), [""; 0]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn messages_that_a_hunt_has_delayed_on_an_ordered_link_miss_no_deadline() {
    let loaded = eventual(&[
        "network.link.in_order=true",
        "checks+=Agrees(1s)",
        "run.duration=1500ms",
        "clients[0].stop=1500ms",
    ]);
    assert_eq!(failed_checks(&loaded), [""; 0]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_replica_that_stays_behind_after_the_faults_is_a_failure() {
    assert!(failed_checks(&eventual(&["model.anti_entropy=None"])).contains(&"converges".to_string()));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_faults_of_the_scenario_itself_extend_no_deadline() {
    assert!(failed_checks(&eventual(&[CUT_OFF])).contains(&"converges".to_string()));
}

/// A read during the partition would make a smaller run, which fails with anti-entropy too.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_shrunk_run_still_fails_after_its_faults() {
    let short = CUT_OFF.replace("4s", "2s");
    let loaded = eventual(&[&short, "model.anti_entropy=None"]);
    let small = shrink(&loaded, 1, Some("converges"), &|_| {}, &AtomicBool::new(false)).expect("a failure");
    let fix = ["model.anti_entropy=(interval:100ms)".to_string()];
    let fixed = ValidScenario::parse("fixed", &small.capsule.loaded.text, &fix).expect("a scenario");
    let outcome = run(&fixed, small.capsule.seed, &RunOptions::default());
    assert!(!outcome.checks[0].verdict.is_fail(), "{}", small.capsule.to_text());
}
