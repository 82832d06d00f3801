//! Tests of shrinking and diagnosing failing runs.

use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering};

use bugs::explain::diagnose::diagnose;
use bugs::shrink::{STEPS, ShrinkProgress, Shrunk, shrink};
use checks::verdict::Verdict;
use scenarios::format::capsule::Capsule;
use scenarios::format::validated::ValidScenario;
use scenarios::resolve::load;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::SimDuration;
use sim_core::faults::intervention::{Change, Entity};

static GO_ON: AtomicBool = AtomicBool::new(false);

fn loaded(name: &str, set: &[&str]) -> ValidScenario {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    load(name, &set).unwrap_or_else(|reason| panic!("{reason}"))
}

fn shrunk(name: &str) -> Shrunk {
    let loaded = loaded(name, &[]);
    shrink(&loaded, loaded.seed(), None, &|_| {}, &GO_ON).unwrap_or_else(|reason| panic!("{name}: {reason}"))
}

/// Checks that the saved capsule reproduces the shrunk run and its failure, and returns that run.
fn replayed(small: &Shrunk) -> Outcome {
    let text = small.capsule.to_text();
    let read = Capsule::parse(&text, "small").unwrap_or_else(|reason| panic!("{reason}"));
    let again = run(&read.loaded, read.seed, &RunOptions::default());
    assert_eq!(Some(again.record.fingerprint), read.fingerprint, "{text}");
    assert_eq!(again.record, small.outcome.record, "{text}");
    assert!(!again.as_expected, "a saved failure is never expected: {text}");
    assert!(again.checks.iter().any(|check| check.name == small.check && check.verdict.is_fail()), "{text}");
    again
}

/// Runs the shrunk scenario with an override.
fn with_fix(small: &Shrunk, fix: &str) -> Outcome {
    let fixed = ValidScenario::parse("fixed", &small.capsule.loaded.text, &[fix.to_string()]);
    run(&fixed.unwrap_or_else(|reason| panic!("{reason}")), small.capsule.seed, &RunOptions::default())
}

fn anomaly(outcome: &Outcome) -> Option<&str> {
    outcome.checks.iter().find_map(|check| match &check.verdict {
        Verdict::Fail(witness) => Some(witness.anomaly.as_str()),
        _ => None,
    })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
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
        ("raft/figure-8-bug", 3, 7),
        // The two operations of the witness fail only with another seed.
        ("quorum/joined-without-data", 2, 0),
    ] {
        let small = shrunk(name);
        let after = small.after;
        assert!(after.operations <= operations && after.faults <= faults, "{name}: {after:?}");
        assert!(after.events * 4 < small.before.events * 3, "{name}: {after:?}");
        replayed(&small);
    }
}

/// A scenario in which partitions go on until one series of them exposes figure 8 of the Raft paper.
const RESTLESS: &str = r#"(
    model: Raft(election_timeout: Uniform(min: "50ms", max: "100ms"), heartbeat: "25ms", pre_vote: false,
        leader_stickiness: false, no_op: false, batch_entries_max: 1, bug: CommitsOldTerms),
    cluster: (nodes: 3),
    network: (link: (latency: Uniform(min: "5ms", max: "30ms"))),
    clients: [(count: 2, load: Open(rate: "4/s"), workload: (operations: [(Write, 1)], keys: 1),
        routing: Random, retry: (timeout: "100ms", attempts: 5))],
    faults: [(
        when: Every(gap: Exponential(mean: "70ms")),
        fault: Partition(shape: Halves),
        duration: Uniform(min: "20ms", max: "120ms"),
    )],
    run: (duration: "60s"),
    checks: [Invariants],
    expect: Violates(check: "invariants", share: ("0%", "100%")),
)"#;

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn hundreds_of_faults_become_a_few() {
    let loaded = ValidScenario::parse("restless", RESTLESS, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    let fails_late = |seed: &u64| {
        let outcome = run(&loaded, *seed, &RunOptions::default());
        anomaly(&outcome).is_some() && outcome.record.effective_faults().count() >= 200
    };
    let seed = (1..50).find(fails_late).expect("a late failure");
    let small = shrink(&loaded, seed, None, &|_| {}, &GO_ON).expect("it fails");
    assert!(small.after.operations + small.after.faults <= 10, "{}", small.capsule.to_text());
    assert_eq!(anomaly(&replayed(&small)), anomaly(&run(&loaded, seed, &RunOptions::default())));
    assert_eq!(with_fix(&small, "model.Raft.bug=None").verdict(), "pass");
}

/// A scenario in which one fault makes timeouts fire early, until some series of elections is figure 8 by chance.
const EARLY_TIMEOUTS: &str = r#"(
    model: Raft(election_timeout: Uniform(min: "100ms", max: "200ms"), pre_vote: false, batch_entries_max: 1,
        in_flight_max: 2, bug: CommitsOldTerms),
    cluster: (nodes: 5, disk: (sync: Uniform(min: "1ms", max: "12ms"))),
    network: (link: (latency: Uniform(min: "2ms", max: "20ms"))),
    faults: [(when: At("0s"), target: All, fault: Buggify("50%"))],
    run: (duration: "5s"),
    checks: [Invariants],
    expect: Violates(check: "invariants", share: ("0%", "100%")),
)"#;

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn dozens_of_terms_become_a_few_steps() {
    let loaded =
        ValidScenario::parse("early", EARLY_TIMEOUTS, &[]).unwrap_or_else(|reason| panic!("{reason}"));
    let last_term = |outcome: &Outcome| outcome.record.statuses.iter().map(|status| status.epoch).max();
    let fails_late = |seed: &u64| {
        let outcome = run(&loaded, *seed, &RunOptions::default());
        anomaly(&outcome).is_some() && last_term(&outcome) >= Some(50)
    };
    let seeds: Vec<u64> = (1..500).filter(fails_late).take(2).collect();
    assert_eq!(seeds.len(), 2);
    for seed in seeds {
        let small = shrink(&loaded, seed, None, &|_| {}, &GO_ON).expect("it fails");
        let text = small.capsule.to_text();
        assert!(last_term(&small.outcome) <= Some(10), "{text}");
        assert!(small.after.faults <= 5, "{text}");
        assert_eq!(anomaly(&replayed(&small)), anomaly(&run(&loaded, seed, &RunOptions::default())));
        assert_eq!(with_fix(&small, "model.Raft.bug=None").verdict(), "pass");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn an_interruption_at_any_step_keeps_the_smallest_run() {
    let loaded = loaded("raft/unchecked-commit", &[]);
    let mut sizes = Vec::new();
    for last in 0..STEPS.len() {
        let (stop, latest) = (AtomicBool::new(false), Cell::new(0));
        let on_progress = |progress: ShrinkProgress<'_>| {
            if let ShrinkProgress::Step(step) = progress {
                latest.set(step);
                stop.fetch_or(step == last, Ordering::Relaxed);
            }
        };
        let small = shrink(&loaded, loaded.seed(), None, &on_progress, &stop).expect("it fails");
        assert!(small.is_stopped && latest.get() == last, "step {last}");
        replayed(&small);
        assert!(last > 0 || small.after == small.before, "no step has run");
        sizes.push(small.after.operations + small.after.faults);
    }
    // The first two steps do nearly all the work.
    assert!(sizes[2] * 10 < sizes[0] && sizes[4] <= 3, "{sizes:?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_kind_of_anomaly_stays() {
    // These quorums allow a stale read too, which takes fewer operations.
    let set = ["model.Quorum.r=One", "run.duration=1s", "checks=[Linearizable]"];
    let loaded = loaded("quorum/read-repair-race", &set);
    let kind = |seed: u64| anomaly(&run(&loaded, seed, &RunOptions::default())).map(str::to_string);
    for wanted in ["stale read", "new/old inversion"] {
        let seed = (1..100).find(|seed| kind(*seed).as_deref() == Some(wanted)).expect(wanted);
        let small = shrink(&loaded, seed, None, &|_| {}, &GO_ON).expect("it fails");
        assert_eq!(anomaly(&small.outcome), Some(wanted));
    }
}

#[test]
fn a_fault_after_the_failure_does_not_keep_the_run_long() {
    let mut loaded = loaded("raft/local-reads", &[]);
    let late = sim_core::faults::Trigger::At(loaded.scenario.run.duration);
    let pause =
        sim_core::faults::PlannedFault::new(late, sim_core::Target::One, sim_core::faults::Fault::Pause);
    loaded.scenario.faults.push(pause.lasting(SimDuration::ms(1)));
    let stop = AtomicBool::new(false);
    let after_first_step = |progress: ShrinkProgress<'_>| {
        stop.fetch_or(matches!(progress, ShrinkProgress::Step(1)), Ordering::Relaxed);
    };
    let small = shrink(&loaded, loaded.seed(), None, &after_first_step, &stop).expect("it fails");
    assert!(small.capsule.loaded.scenario.run.duration < loaded.scenario.run.duration);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_shrunk_outage_still_needs_its_bug() {
    // Two servers would be unavailable with the fix too.
    let loaded = loaded("raft/deaf-leader", &["clients[0].load.rate=2/s"]);
    let small = shrink(&loaded, loaded.seed(), Some("available"), &|_| {}, &GO_ON).expect("it fails");
    assert_eq!(with_fix(&small, "model.Raft.check_quorum=true").verdict(), "pass");
}

#[test]
fn a_run_that_ends_with_its_story_goes_on_no_longer() {
    let small = shrunk("raft/wan-elections");
    // Shrinking may add a few events by simplifying settings. If the shrunk run did not end early through `stop`, it
    // would have a hundred times as many.
    assert!(small.after.events <= 4 * small.before.events, "{:?}", small.after);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_result_hangs_on_the_arguments_alone() {
    let text = |name: &str, threads: usize| {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().expect("a pool");
        pool.install(|| shrunk(name).capsule.to_text())
    };
    for name in ["quorum/lost-updates", "raft/unchecked-commit"] {
        assert_eq!(text(name, 1), text(name, 3));
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn lost_messages_are_named_one_by_one() {
    // With W = 1 and no repair, a read from another replica misses the write if its replication message was lost.
    let set = ["network.link.loss=20%".to_string(), "model.Quorum.w=One".into(), "model.Quorum.r=One".into()];
    let loaded = load("quorum/never-repaired", &set).unwrap_or_else(|reason| panic!("{reason}"));
    let small = shrink(&loaded, 1, None, &|_| {}, &GO_ON).expect("it fails");
    let scenario = &small.capsule.loaded.scenario;
    assert_eq!(scenario.network.link.loss.get(), 0.0, "{}", small.capsule.to_text());
    let is_drop = |change: &Change| matches!(change, Change::Drop { .. });
    assert!(
        small.after.messages == scenario.interventions.iter().filter(|change| is_drop(change)).count() as u64
    );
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
