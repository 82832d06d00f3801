//! Tests of shrinking and diagnosing failing runs.

use std::sync::atomic::AtomicBool;

use scenarios::debug::diagnose::diagnose;
use scenarios::debug::shrink::shrink;
use scenarios::load;
use scenarios::runner::run;
use scenarios::{Capsule, RunOptions, Shrunk, ValidScenario};
use sim_core::faults::intervention::{Change, Entity};

static GO_ON: AtomicBool = AtomicBool::new(false);

fn shrunk(name: &str) -> Shrunk {
    let loaded = load(name, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    shrink(&loaded, loaded.seed(), None, &|_| {}, &GO_ON).unwrap_or_else(|reason| panic!("{name}: {reason}"))
}

#[test]
fn a_bug_becomes_a_story_of_a_few_lines() {
    // Each case is a scenario and the maximum numbers of operations and faults after shrinking.
    for (name, operations, faults) in [
        ("raft/local-reads", 3, 1),
        ("quorum/tombstone-resurrection", 4, 1),
        ("quorum/lost-updates", 4, 0),
        ("raft/early-change", 0, 2),
        // Removing operations changes which reply is lost.
        ("raft/applied-twice", 3, 1),
        // The fault is injected long after the start.
        ("raft/unchecked-commit", 2, 1),
        ("raft/figure-8-bug", 6, 7),
    ] {
        let small = shrunk(name);
        let after = small.after;
        assert!(after.operations <= operations && after.faults <= faults, "{name}: {after:?}");
        assert!(after.events * 4 < small.before.events * 3, "{name}: {after:?}");
        // The saved capsule must reproduce the shrunk run and its failure.
        let read = Capsule::parse(&small.capsule.to_text(), name).unwrap_or_else(|reason| panic!("{reason}"));
        let again = run(&read.loaded, read.seed, &RunOptions::default());
        assert_eq!(Some(again.record.fingerprint), read.fingerprint, "{name}");
        assert!(again.as_expected, "{name}: the failure is what the small scenario expects");
        assert!(again.checks.iter().any(|check| check.name == small.check && check.verdict.is_fail()));
    }
}

#[test]
fn a_run_that_ends_with_its_story_goes_on_no_longer() {
    let small = shrunk("raft/wan-elections");
    // Shrinking may add a few events by simplifying settings. If the shrunk run did not end early through `stop`, it
    // would have a hundred times as many.
    assert!(small.after.events <= 4 * small.before.events, "{:?}", small.after);
}

#[test]
fn the_result_hangs_on_the_arguments_alone() {
    let text = |threads: usize| {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().expect("a pool");
        pool.install(|| shrunk("quorum/lost-updates").capsule.to_text())
    };
    assert_eq!(text(1), text(3));
}

#[test]
fn lost_messages_are_named_one_by_one() {
    // With W = 1 and no repair, a read from another replica misses the write if its replication message was lost.
    let set = ["network.link.loss=20%".to_string(), "model.Quorum.w=One".into(), "model.Quorum.r=One".into()];
    let loaded = load("quorum/never-repaired", &set).unwrap_or_else(|reason| panic!("{reason}"));
    let small = shrink(&loaded, 1, None, &|_| {}, &GO_ON).expect("it fails");
    let scenario = &small.capsule.loaded.scenario;
    assert_eq!(scenario.network.link.loss.get(), 0.0, "{}", small.capsule.to_text());
    let is_drop = |change: &Change| matches!(change, Change::Drop { .. });
    assert!(small.after.messages == scenario.changes.iter().filter(|change| is_drop(change)).count() as u64);
}

#[test]
fn what_does_not_fail_is_not_shrunk() {
    let loaded = load("solo/restart", &[]).expect("a scenario");
    let reason = shrink(&loaded, 1, None, &|_| {}, &GO_ON).expect_err("it passes");
    assert!(reason.contains("no check fails with seed 1"), "{reason}");
    let loaded = load("raft/local-reads", &[]).expect("a scenario");
    let reason = shrink(&loaded, 1, Some("invariants"), &|_| {}, &GO_ON).expect_err("they hold");
    assert!(reason.contains("these checks do: linearizable"), "{reason}");
}

/// A scenario in which one message's random latency decides whether a read misses a write.
const RACE: &str = r#"(
    about: "A write reaches one replica, and a read asks the other",
    model: Quorum(n: 2, r: One, w: One, versions: Numbered),
    cluster: (nodes: 2),
    network: (link: (latency: Uniform(min: "1ms", max: "100ms"), kinds: [("request", "0s"), ("reply", "0s")])),
    clients: [(
        count: 2,
        load: Script([(at: "1s", client: 0, ask: Write, key: 0), (at: "1060ms", client: 1, ask: Read, key: 0)]),
        mix: (operations: [(Read, 1), (Write, 1)], keys: 1),
        routing: Own,
        retry: (timeout: "1s", attempts: 1),
    )],
    run: (duration: "2s"),
    checks: [Fresh],
)"#;

#[test]
fn the_instant_and_the_link_that_decided_are_found() {
    let loaded = ValidScenario::parse("race", RACE, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    let fails = |seed: &u64| {
        let outcome = run(&loaded, *seed, &RunOptions::default());
        outcome.checks[0].verdict.is_fail()
    };
    let seed = (1..200).find(fails).expect("a late message");
    let found = diagnose(&loaded, seed, None, &|_, _| {}, &GO_ON).expect("it fails");
    assert!(found.chance > 0.0 && found.chance < 0.9, "{}", found.chance);
    let decided = found.decided.expect("luck decides");
    // The write is sent at 1 s, and the latency drawn then decides the outcome.
    let second = 1_000_000_000;
    assert!(decided.open.0 <= second && decided.closed.0 >= second, "{decided:?}");
    assert!(decided.closed.since(decided.open).0 < second / 2, "{decided:?}");
    let is_link = |entity: &Entity| matches!(entity, Entity::Link(..));
    assert!(decided.by.first().is_some_and(|(entity, _)| is_link(entity)), "{:?}", decided.by);
    let passing = found.passing.expect("another latency");
    assert!(passing.parting.is_some());
}
