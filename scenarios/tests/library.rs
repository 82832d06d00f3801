//! Tests the records and metrics of library scenarios.

use scenarios::format::library;
use scenarios::format::schema::CheckSpec;
use scenarios::resolve::load;
use scenarios::runner::{RunOptions, run};

/// The page's engine is built without the feature `programs`, which registers all other checks.
#[test]
fn scenarios_of_built_in_models_have_only_built_in_checks() {
    for name in library::names() {
        let loaded = load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        let is_registered = |check: &CheckSpec| matches!(check, CheckSpec::Own(_));
        assert!(!loaded.scenario.all_checks().any(is_registered), "{name}");
    }
}

/// The step that violates an invariant is fully recorded, so charts also show the second leader.
#[test]
fn a_violating_step_is_in_the_record() {
    let loaded = load("raft/forgotten-vote", &[]).unwrap_or_else(|error| panic!("{error}"));
    let record = run(&loaded, loaded.seed(), &RunOptions::default()).record;
    let violation = record.violation.as_ref().expect("two leaders of one term");
    let led = record.statuses.iter().filter(|status| status.role == "leader");
    let last = led.clone().next_back().expect("a leader");
    assert_eq!((last.at, last.node), (violation.at, violation.node));
    let rival = led.clone().find(|other| other.epoch == last.epoch && other.node != last.node);
    assert!(rival.is_some(), "{violation:?}");
    assert_eq!(record.marks["leader elected"], led.count() as u64);
}

#[test]
fn a_wide_area_commit_costs_what_theory_says() {
    let expect = |overrides: &[&str], expected: [f64; 5]| {
        let overrides = overrides.iter().chain(&["cluster.disk.sync=0s"]);
        let overrides: Vec<String> = overrides.map(ToString::to_string).collect();
        let loaded = load("raft/five-regions", &overrides).unwrap_or_else(|error| panic!("{error}"));
        let metrics = run(&loaded, 1, &RunOptions::default()).metrics;
        for (client, expected) in expected.into_iter().enumerate() {
            let found = metrics[&format!("latency_c{client}_ms_p50")];
            assert!((found - expected).abs() <= 0.5, "client {client}: expected {expected}, found {found}");
        }
    };
    expect(&[], [130.0, 93.0, 65.0, 202.0, 180.0]);
    expect(&["model.Raft.eligible=[0]"], [80.0, 166.0, 145.0, 160.0, 236.0]);
    expect(&["model.Raft.quorums=(election: 4, commit: 2)"], [93.0, 56.0, 28.0, 165.0, 143.0]);
}

/// An undeclared metric would have no description or direction, and would be missing from `squall list metrics`.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn every_metric_of_a_run_is_declared() {
    for name in
        ["raft/leader-crash", "quorum/abd", "crdt/cart", "gossip/lossy", "swim/crash-detection", "chaos/day"]
    {
        let loaded = load(name, &[]).unwrap_or_else(|error| panic!("{error}"));
        let outcome = run(&loaded, loaded.seed(), &RunOptions::default());
        let unknown: Vec<&String> =
            outcome.metrics.keys().filter(|metric| !checks::metric::is_known(metric)).collect();
        assert!(unknown.is_empty(), "{name}: {unknown:?}");
    }
}
