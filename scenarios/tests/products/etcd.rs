//! The preset `Etcd`: each mechanism that sets it apart from `Raft`, and its safety under faults.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};

const READS: &str = "clients[0].workload.operations=[(Read, 1)]";
const PATIENT: &str = "clients[0].retry.timeout=30s";

/// Three members and one client. `fault` is injected at 5 s.
fn scenario(model: &str, fault: &str, set: &[&str]) -> Result<ValidScenario, String> {
    let text = format!(
        r#"(description: "etcd", model: {model}, cluster: (nodes: 3, disk: (sync: "4ms")),
        network: (link: (latency: "500us")),
        clients: [(count: 1, load: Open(rate: "20/s", arrivals: Even), routing: RoundRobin, start: "3s",
            workload: (operations: [(Write, 1)], keys: 10), retry: (timeout: "500ms", attempts: 3),
            failures: (idempotent: false, late_replies: Discard))],
        faults: [(when: At("5s"), {fault})], run: (duration: "14s"), checks: [Invariants])"#
    );
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("etcd", &text, &set).map_err(|error| error.to_string())
}

fn outcome(model: &str, fault: &str, set: &[&str], seed: u64) -> Outcome {
    let loaded = scenario(model, fault, set).unwrap_or_else(|error| panic!("{error}"));
    run(&loaded, seed, &RunOptions::default())
}

fn metric(name: &str, model: &str, fault: &str, set: &[&str]) -> f64 {
    let found = outcome(model, fault, set, 1);
    assert_eq!(found.verdict(), "pass", "{:?}", found.checks);
    found.metrics[name]
}

fn leader(fault: &str) -> String {
    format!(r#"target: Role("leader"), fault: {fault}, duration: "8s""#)
}

#[test]
fn a_stalled_disk_replaces_the_leader_and_plain_raft_says_so() {
    let raft = r#"Raft(election_timeout: Uniform(min: "1s", max: "2s"), heartbeat: "100ms")"#;
    let (stalled, slow) = (leader("SlowDisk(factor: 1000)"), leader("SlowDisk(factor: 150)"));
    assert_eq!(metric("leader_changes", "Etcd()", &stalled, &[]), 1.0);
    assert_eq!(metric("leader_changes", "Etcd()", &slow, &[]), 0.0);
    assert_eq!(metric("leader_changes", raft, &stalled, &[]), 0.0);
    let warns = |model, fault| scenario(model, fault, &[]).expect("valid").notes.concat().contains("Etcd()");
    assert!(warns(raft, &stalled) && !warns(raft, &slow) && !warns("Etcd()", &stalled));
}

#[test]
fn a_write_to_a_dead_leader_waits_for_a_timeout_but_a_read_does_not() {
    let outage = |set: &[&str]| {
        let set = [&[r#"clients[0].load=Closed(think: "20ms")"#], set].concat();
        metric("outage_ms_longest", "Etcd()", &leader("Crash(KeepAll)"), &set)
    };
    assert!((5_000.0..5_100.0).contains(&outage(&["clients[0].retry.timeout=5s"])));
    assert!((7_000.0..7_100.0).contains(&outage(&[PATIENT])));
    assert!((800.0..3_000.0).contains(&outage(&[PATIENT, READS])));
}

#[test]
fn a_planned_stop_hands_over_and_a_kill_does_not() {
    let outage = |fault| metric("outage_ms_longest", "Etcd()", &leader(fault), &[]);
    assert!(outage("Restart") < 100.0);
    assert!(outage("Crash(KeepAll)") > 800.0);
}

#[test]
fn a_returning_follower_deposes_the_leader_unless_it_pre_votes() {
    let cut = r#"target: NotRole("leader"), fault: Partition(shape: Isolate), duration: "4s""#;
    assert_eq!(metric("elections_won", "Etcd()", cut, &[]), 2.0);
    assert_eq!(metric("elections_won", "Etcd(pre_vote: true)", cut, &[]), 1.0);
}

#[test]
fn a_leader_without_a_quorum_steps_down_and_serves_only_serializable_reads() {
    let cut = r#"target: All, fault: Partition(shape: Shatter), duration: "8s""#;
    // A leader that had not stepped down would serve again after 8 s.
    assert!(metric("leaderless_ms_longest", "Etcd()", cut, &[]) > 8_100.0);
    assert!(metric("availability_during", "Etcd()", cut, &[READS]) < 0.05);
    assert_eq!(metric("availability_during", "Etcd(serializable: true)", cut, &[READS]), 1.0);
}

#[test]
fn the_advance_of_ticks_shortens_the_first_election() {
    let first = |model| metric("leader_first_ms", model, &leader("Pause"), &[]);
    let saved = first("Etcd(initial_election_tick_advance: false)") - first("Etcd()");
    assert!((saved - 800.0).abs() < 1.0, "{saved}");
}

#[test]
fn commits_of_the_backend_block_reads() {
    let slow = r#"target: All, fault: SlowDisk(factor: 25), duration: "8s""#;
    let mixed = ["clients[0].workload.operations=[(Read, 1), (Write, 1)]", PATIENT];
    let p99 = |model| metric("latency_read_ms_p99", model, slow, &mixed);
    assert!((150.0..202.0).contains(&p99("Etcd(serializable: true)")));
    assert!(p99(r#"Etcd(serializable: true, backend_batch_interval: "1h")"#) < 2.0);
}

#[test]
fn histories_are_linearizable_under_faults_unless_reads_are_serializable() {
    let faults = [
        "Crash(Torn)",
        "Restart",
        "Pause",
        "Partition(shape: Isolate)",
        "Duplicate(\"50%\")",
        "SlowDisk(factor: 200)",
    ]
    .map(|fault| format!(r#"(when: Randomly(rate: "0.15/s"), fault: {fault}, duration: "2s")"#));
    let set = [
        &format!("faults=[{}]", faults.join(", ")),
        r#"network.link.latency=Exponential(mean: "2ms")"#,
        "clients[0].workload=(operations: [(Read, 1), (Write, 1)], keys: 2)",
        "checks=[Invariants, Linearizable]",
    ];
    let verdicts =
        |model| [1, 2, 3, 4, 5, 6].map(|seed| outcome(model, &leader("Pause"), &set, seed).verdict());
    assert_eq!([verdicts("Etcd()"), verdicts("Etcd(pre_vote: true)")], [["pass"; 6]; 2]);
    assert!(verdicts("Etcd(serializable: true)").contains(&"fail"));
}

#[test]
fn settings_that_etcd_refuses_are_errors() {
    for (model, expected) in [
        ("Etcd(heartbeat_interval: 0)", "1 to 10000 ms, found 0"),
        ("Etcd(heartbeat_interval: 4000000000)", "1 to 10000 ms"),
        ("Etcd(heartbeat_interval: 250)", "1250 (5 times heartbeat_interval)"),
        ("Etcd(election_timeout: 50001)", "50000 ms, found 50001"),
    ] {
        let error = scenario(model, &leader("Pause"), &[]).expect_err(model);
        assert!(error.contains(expected), "{error}");
    }
}
