//! Stress tests of leaderless stores and membership protocols: restarts with frozen clocks, ring growth and client
//! retries.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};
use sim_core::{Answer, Outcome as Ended, Value};

fn parse(text: &str) -> ValidScenario {
    ValidScenario::parse("inline", text, &[]).unwrap_or_else(|error| panic!("{error}"))
}

fn load(name: &str, set: &[&str]) -> ValidScenario {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    scenarios::resolve::load(name, &set).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn outcome(loaded: &ValidScenario, seed: u64) -> Outcome {
    run(loaded, seed, &RunOptions::default())
}

fn passes(loaded: &ValidScenario, seeds: std::ops::RangeInclusive<u64>) {
    for seed in seeds {
        let outcome = outcome(loaded, seed);
        assert_eq!(outcome.verdict(), "pass", "seed {seed}: {:?}", outcome.checks);
    }
}

/// Returns a scenario in which n1 restarts every 50 ms while its clock is frozen. Even so, n1 must not reuse operation
/// or update IDs.
fn frozen(model: &str, mix: &str, checks: &str) -> ValidScenario {
    parse(&format!(
        "(about: \"A clock stands still while its node restarts\", model: {model}, cluster: (nodes: 3),
          network: (link: (latency: Exponential(mean: \"20ms\"), duplicate: \"30%\")),
          clients: [(count: 8, load: Open(rate: \"40/s\"), mix: (operations: {mix}, keys: 4), routing: Random,
                     retry: (timeout: \"500ms\", attempts: 1), stop: Some(\"3s\"))],
          faults: [(when: At(\"1s\"), target: Nodes([\"n1\"]), fault: ClockDrift(ppm: -1000000), lasts: \"1s\"),
                   (when: Every(gap: Fixed(\"50ms\"), from: \"1s\", until: \"2s\"), target: Nodes([\"n1\"]), fault: Restart)],
          run: (duration: \"5s\"), checks: {checks})"
    ))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_clock_that_stands_still_repeats_no_name() {
    let abd = "Quorum(n: 3, r: Quorum, w: Quorum, versions: Numbered, reads: WriteBack)";
    passes(&frozen(abd, "[(Read, 0.5), (Write, 0.5)]", "[Linearizable]"), 1..=20);
    for via in [
        "via: Push",
        "via: Rumor(interest: Counter(k: 2, resets: false), compare_every: 5)",
        "via: Plumtree(tree: (active: 2, passive: 2, walk_active: 3, walk_passive: 2, shuffle: \"1s\", shuffled: (1, 1), \
             join_gap: \"5ms\", keepalive: \"100ms\", detector: Timeout(\"400ms\"), missing: \"50ms\", refetch: \"50ms\"), \
             compare_every: 5)",
    ] {
        let crdt = format!("Crdt(kind: OrSet, sends: Deltas, every: \"50ms\", {via})");
        passes(&frozen(&crdt, "[(Insert, 0.8), (Read, 0.2)]", "[Agrees(\"1s\")]"), 1..=5);
    }
}

#[test]
fn a_replica_that_lost_its_disk_repeats_no_name() {
    for (sends, via) in [("States", "Push"), ("Deltas", "Push"), ("States", "AntiEntropy(Merkle(depth: 4))")]
    {
        let loaded = parse(&format!(
            "(about: \"A replica's disk is replaced between additions\", cluster: (nodes: 3), network: (link: (latency: \"1ms\")),
              model: Crdt(kind: GCounter, sends: {sends}, every: \"20ms\", via: {via}),
              clients: [(count: 3, load: Open(rate: \"20/s\"), mix: (operations: [(Increment, 1.0)], keys: 1), retry: (timeout: \"1s\", attempts: 1), stop: Some(\"1s\")),
                        (count: 3, load: Open(rate: \"20/s\"), mix: (operations: [(Increment, 1.0)], keys: 1), retry: (timeout: \"1s\", attempts: 1), start: \"3s\",
                         stop: Some(\"4s\")),
                        (count: 1, load: Open(rate: \"20/s\"), mix: (operations: [(Read, 1.0)], keys: 1), retry: (timeout: \"1s\", attempts: 1), start: \"4900ms\")],
              faults: [(when: At(\"2s\"), target: Nodes([\"n1\"]), fault: Crash(Wipe), lasts: \"100ms\")],
              run: (duration: \"6s\"), checks: [Agrees(\"500ms\")])"
        ));
        for seed in 1..=3 {
            let outcome = outcome(&loaded, seed);
            assert_eq!(outcome.verdict(), "pass", "{sends} {via}, seed {seed}: {:?}", outcome.checks);
            let history = &outcome.record.history.entries;
            let done = history.iter().filter(|entry| matches!(entry.outcome, Ended::Ok(_)));
            let (reads, added): (Vec<_>, Vec<_>) =
                done.partition(|entry| entry.operation.call.is_read_only());
            let all = Ended::Ok(Answer::Value(Value::Int(added.len() as i64)));
            assert_eq!(reads.last().map(|entry| &entry.outcome), Some(&all), "{sends} {via}, seed {seed}");
        }
    }
}

#[test]
fn a_ring_grows_while_coordinators_ask_only_as_many_as_they_need() {
    let growing = parse(
        "(about: \"A ring grows\", cluster: (nodes: 5, disk: (sync: \"500us\")), network: (link: (latency: \"1ms\")),
          model: Quorum(n: 3, r: Quorum, w: Quorum, contact: Needed, members: Some(4), admin: [(at: \"2s\", do: Join(4))]),
          clients: [(count: 8, load: Open(rate: \"50/s\"), mix: (operations: [(Read, 0.5), (Write, 0.5)], keys: 20),
                     routing: Random, retry: (timeout: \"1500ms\", attempts: 1))],
          run: (duration: \"6s\", settle: \"1s\", calm: \"1s\", drain: \"2s\"),
          checks: [Fresh, Available(\"99.9%\"), Live(\"99.9%\")])",
    );
    passes(&growing, 1..=10);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_register_takes_a_write_once_however_often_its_client_tries() {
    let tries = |attempts| load("quorum/abd", &[&format!("clients[0].retry.attempts={attempts}")]);
    passes(&tries(2), 1..=40);
    let hasty = "clients[0].retry=(timeout:\"120ms\",attempts:5)";
    passes(&load("quorum/abd", &[hasty, "checks=[Linearizable]"]), 1..=40);
}

#[test]
fn a_refused_attempt_leaves_no_doubt() {
    // The client sends writes round-robin, so every fourth goes to the crashed node.
    let turned_away = parse(
        "(about: \"One node of four is down\", cluster: (nodes: 4), network: (link: (latency: \"1ms\")),
          model: Quorum(n: 3, r: Quorum, w: Quorum, versions: Numbered, reads: WriteBack),
          clients: [(count: 1, load: Open(rate: \"10/s\", arrivals: Even), mix: (operations: [(Write, 1)], keys: 1),
                     routing: RoundRobin, retry: (timeout: \"1500ms\", attempts: 4, backoff: Fixed(\"10ms\")))],
          faults: [(when: At(\"1s\"), target: Nodes([\"n1\"]), fault: Crash(KeepAll), lasts: \"8s\")],
          run: (duration: \"10s\", drain: \"5s\"), checks: [Available(\"100%\")])",
    );
    let outcome = outcome(&turned_away, 1);
    assert_eq!(outcome.verdict(), "pass", "{:?}", outcome.checks);
    assert!(outcome.record.history.entries.iter().any(|entry| entry.attempts > 1));
}

#[test]
fn a_replica_counts_once_what_its_client_adds_again() {
    let counter = |routing: &str| {
        parse(&format!(
            "(about: \"Slow disks make clients try again\", cluster: (nodes: 3, disk: (sync: \"30ms\")),
              model: Crdt(kind: GCounter, sends: Deltas, every: \"50ms\"), network: (link: (latency: \"1ms\")),
              clients: [(count: 3, load: Open(rate: \"5/s\"), mix: (operations: [(Increment, 1)], keys: 1),
                         routing: {routing}, retry: (timeout: \"20ms\", attempts: 4), stop: Some(\"2s\"))],
              run: (duration: \"3s\"), checks: [Agrees(\"1s\")])"
        ))
    };
    let own_ids = outcome(&counter("Own"), 1);
    let total = |outcome: &Outcome| outcome.record.agreed.last().map(|agreed| agreed.values.clone());
    let asked = own_ids.record.history.entries.len() as i64;
    assert!(own_ids.record.marks["known update"] > 0 && asked > 10);
    assert_eq!(total(&own_ids), Some(vec![asked.into()]));
    assert_ne!(
        total(&outcome(&counter("Random"), 1)),
        Some(vec![asked.into()]),
        "other replicas cannot know"
    );
}

/// Keys are deleted while n1 is cut off briefly and n2 for a long time. The tombstone grace period must count from the
/// deletion, not from when n1 learns of it.
#[test]
fn grace_runs_from_the_deletion_on() {
    let away = parse(
        "(about: \"Deletions while n2 is away\",
          model: Quorum(n: 3, r: Quorum, w: One, purge: Some(\"3s\"), anti_entropy: Some((every: \"250ms\"))),
          cluster: (nodes: 3), network: (link: (latency: LogNormal(median: \"1ms\", sigma: 0.5))),
          clients: [
            (count: 1, load: Open(rate: \"100/s\"), mix: (operations: [(Write, 1)], keys: 10), routing: Node(0),
             retry: (timeout: \"500ms\", attempts: 1), stop: Some(\"1s\")),
            (count: 1, load: Open(rate: \"100/s\"), mix: (operations: [(Delete, 1)], keys: 10), routing: Node(0),
             retry: (timeout: \"500ms\", attempts: 1), start: \"1500ms\", stop: Some(\"2500ms\")),
            (count: 2, load: Open(rate: \"30/s\"), mix: (operations: [(Read, 1)], keys: 10), routing: Random,
             retry: (timeout: \"500ms\", attempts: 1), start: \"14s\")],
          faults: [
            (when: At(\"1400ms\"), target: Nodes([\"n2\"]), fault: Partition(shape: Isolate), lasts: Fixed(\"10s\")),
            (when: At(\"1400ms\"), target: Nodes([\"n1\"]), fault: Partition(shape: Isolate), lasts: Fixed(\"2s\"))],
          run: (duration: \"16s\"), checks: [Durable(\"1s\"), Reaches(\"tombstone purged\")])",
    );
    for seed in 1..=10 {
        assert_eq!(outcome(&away, seed).verdict(), "fail", "seed {seed}: deleted data returns");
    }
}

#[test]
fn hints_count_towards_a_level_in_dynamo_and_not_in_cassandra() {
    let available = |counts: bool| {
        let set =
            format!("model.Quorum.sloppy=Some((after:\"20ms\",handoff:\"200ms\",hints_count:{counts}))");
        let outcome = outcome(&load("quorum/partition-sloppy", &[&set]), 1);
        outcome.metrics["availability_during"]
    };
    let strict = outcome(&load("quorum/partition-sloppy", &["model.Quorum.sloppy=None"]), 1);
    let strict = strict.metrics["availability_during"];
    let (dynamo, cassandra) = (available(true), available(false));
    assert!(
        dynamo > 0.95 && cassandra < 0.9 && (cassandra - strict).abs() < 0.03,
        "{dynamo} {cassandra} {strict}"
    );
}

/// Most members restart at once and never learn that the others consider them dead, so the check fails. It passes if
/// members rejoin or sync periodically.
#[test]
fn memberships_that_come_to_be_right_are_told_from_those_that_do_not() {
    let verdicts = |set: &[&str]| {
        let loaded = load("swim/mass-restart", set);
        (1..=5).map(|seed| outcome(&loaded, seed).verdict()).collect::<Vec<_>>()
    };
    assert_eq!(verdicts(&[]), ["fail"; 5]);
    assert_eq!(verdicts(&["model.Swim.join=1"]), ["pass"; 5]);
    assert_eq!(verdicts(&["model.Swim.sync=Some(\"1s\")"]), ["pass"; 5]);
}

#[test]
fn a_removal_does_not_wait_for_the_timeouts_of_writes_to_the_one_that_is_gone() {
    for versions in ["LastWriteWins", "Numbered"] {
        let loaded = parse(&format!(
            "(about: \"A node dies for good and is removed\",
              model: Quorum(n: 3, r: One, w: All, versions: {versions}, timeout: \"5s\",
                            admin: [(at: \"1s\", do: Remove(3))]),
              cluster: (nodes: 5), network: (link: (latency: \"1ms\")),
              clients: [(count: 3, load: Open(rate: \"80/s\"), mix: (operations: [(Write, 1)], keys: 50),
                         routing: Own, retry: (timeout: \"5s\", attempts: 1))],
              faults: [(when: At(\"900ms\"), target: Nodes([\"n3\"]), fault: Crash(KeepAll))],
              run: (duration: \"1200ms\"), checks: [Reaches(\"membership changed\")])"
        ));
        let found = outcome(&loaded, 1);
        assert_eq!(found.verdict(), "pass", "{versions}: {:?}", found.checks);
    }
}
