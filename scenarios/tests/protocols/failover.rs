//! Tests of the replication and lock service models. Each known bug in the library must be detected, its fix must pass,
//! and failover must take about one lease period.

use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::{SimDuration, Time};

fn outcome(loaded: &ValidScenario, seed: u64) -> Outcome {
    run(loaded, seed, &RunOptions::default())
}

/// Returns the names of the checks that fail on any of seeds 1 to `seeds`.
fn failing(name: &str, set: &[&str], seeds: u64) -> Vec<String> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    let loaded = load(name, &set).unwrap_or_else(|error| panic!("{name}: {error}"));
    let mut failing: Vec<String> = (1..=seeds)
        .flat_map(|seed| outcome(&loaded, seed).checks)
        .filter(|check| check.verdict.is_fail())
        .map(|check| check.name)
        .collect();
    failing.sort();
    failing.dedup();
    failing
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn each_mistake_is_found_and_its_fix_holds() {
    for (name, mistake, fix, check) in [
        (
            "replication/failover-loses-writes",
            "model.Replication.commit=Asynchronous",
            "model.Replication.commit=Synchronous()",
            "durable",
        ),
        (
            "replication/replica-lag",
            "model.Replication.reads=Any",
            "model.Replication.reads=ByPosition",
            "read your writes",
        ),
        (
            "replication/failover-by-votes",
            "model.Replication.commit=Asynchronous",
            "model.Replication.commit=Synchronous()",
            "durable",
        ),
        (
            "replication/read-your-writes",
            "model.Replication.reads=Any",
            "model.Replication.reads=ByPosition",
            "monotonic reads, read your writes",
        ),
        (
            "lock/put-without-compare",
            "model.LockService.compares=false",
            "model.LockService.compares=true",
            "linearizable",
        ),
        (
            "lock/lease-election",
            "model.LockService.steps_down=false",
            "model.LockService.steps_down=true",
            "linearizable",
        ),
        (
            "lock/paused-client",
            "model.LockService.fencing=false",
            "model.LockService.fencing=true",
            "linearizable",
        ),
    ] {
        assert_eq!(failing(name, &[mistake], 3).join(", "), check, "{name} with {mistake}");
        assert_eq!(failing(name, &[fix], 10), [] as [String; 0], "{name} with {fix}");
    }
}

/// Returns a scenario with three databases and `faults` injected into the primary from 20 s to 65 s. `attempts` is the
/// readers' limit per operation; with 1, they do not retry on another node.
fn cluster(model: &str, attempts: u32, faults: &[&str], checks: &str) -> ValidScenario {
    let line =
        |fault| format!(r#"(when: At("20s"), target: Role("primary"), fault: {fault}, lasts: "45s"), "#);
    let faults: String = faults.iter().map(line).collect();
    let text = format!(
        r#"(
            about: "The primary of three databases fails",
            model: Replication({model}),
            cluster: (nodes: 4, disk: (sync: "1ms")),
            network: (link: (latency: Exponential(mean: "1ms"))),
            clients: [
                (count: 4, load: Closed(think: Exponential(mean: "200ms")), mix: (operations: [(Write, 1)], keys: 3),
                 retry: (timeout: "1s", attempts: 100, backoff: Fixed("100ms")), start: "1s"),
                (count: 4, load: Closed(think: Exponential(mean: "200ms")), mix: (operations: [(Read, 1)], keys: 3),
                 retry: (timeout: "10s", attempts: {attempts}, backoff: Fixed("100ms")), start: "1s"),
            ],
            faults: [{faults}],
            run: (duration: "70s", settle: "5s", calm: "5s", drain: "2s"),
            checks: {checks},
        )"#
    );
    ValidScenario::parse("inline", &text, &[]).unwrap_or_else(|error| panic!("{error}"))
}

/// Returns how many of ten seeds fail a check.
fn failures(loaded: &ValidScenario) -> usize {
    (1..=10).filter(|seed| outcome(loaded, *seed).verdict() == "fail").count()
}

#[test]
fn a_failover_takes_as_long_as_the_lease() {
    let loaded = cluster("", 9, &["Crash(LoseUnsynced)"], r#"[Live("99%")]"#);
    for seed in 1..=10 {
        let outcome = outcome(&loaded, seed);
        assert_eq!(outcome.verdict(), "pass", "seed {seed}: {:?}", outcome.checks);
        let crash = Time::ZERO + SimDuration::secs(20);
        let next =
            outcome.record.statuses.iter().find(|status| status.role == "primary" && status.at > crash);
        let without = next.expect("another primary").at.since(crash);
        // The 30 s lease was last refreshed up to 10 s before the crash. Candidates then wait 2 s for the dead primary.
        assert!((SimDuration::secs(22)..SimDuration::secs(33)).contains(&without), "seed {seed}: {without}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn only_a_watchdog_stops_a_primary_that_was_suspended() {
    // Models a suspended virtual machine: messages sent to it are lost, not queued.
    let suspended = ["Pause", "Partition(shape: Isolate)"];
    let failing = |fencing: &str| {
        let model = format!("commit: Synchronous(), fencing: {fencing}");
        let mut loaded = cluster(&model, 1, &suspended, "[Linearizable]");
        // Pin one reader to each node. A sticky reader would leave the primary before it resumes.
        loaded.scenario.clients[1].routing = sim_core::Routing::Local;
        failures(&loaded)
    };
    assert_eq!(failing("Watchdog"), 0);
    assert!(failing("Loop") >= 8 && failing("None") >= 8);
}

#[test]
fn a_write_that_is_visible_too_early_can_vanish() {
    let point = |point: &str| {
        let model = format!("commit: SemiSynchronous(timeout: \"1h\", wait_point: {point})");
        failures(&cluster(&model, 99, &["Partition(shape: Isolate)"], "[Linearizable]"))
    };
    assert_eq!(point("AfterSync"), 0);
    assert!(point("AfterCommit") >= 7);
}

#[test]
fn semi_synchronous_replication_gives_up_and_comes_back() {
    let model = "commit: SemiSynchronous(timeout: \"3s\")";
    // The primary keeps its lease, and nothing that it writes reaches a replica.
    let fault = r#"Partition(shape: Isolate, only: Some("append"))"#;
    let marks = outcome(&cluster(model, 9, &[fault], r#"[Live("99%")]"#), 1).record.marks;
    let count = |mark: &str| marks.get(mark).copied().unwrap_or(0);
    let found = ["gave up waiting for replicas", "waits for replicas again", "promoted"].map(count);
    assert_eq!(found, [1, 1, 1], "{marks:?}");
}
