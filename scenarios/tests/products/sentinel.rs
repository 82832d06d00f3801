//! Redis Sentinel: the length of a failover, its failures, and the writes that it loses.

use std::ops::Range;

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};

/// Three servers, three sentinels and ten writes per second. The primary is killed at 2 s.
const CLUSTER: &str = r#"(
    description: "", model: Sentinel(down_after_milliseconds: 2000, failover_timeout: 3000), cluster: (nodes: 6),
    network: (link: (latency: LogNormal(median: "200us", sigma: 0.3))),
    clients: [(count: 1, load: Closed(think: "100ms"), workload: (operations: [(Write, 1)], keys: 1000),
        retry: (timeout: "200ms", attempts: 1), failures: (late_replies: Discard))],
    faults: [(when: At("2s"), target: Nodes(["n0"]), fault: Crash(KeepAll), duration: "20s")],
    run: (duration: "8s", drain: "1s"),
)"#;

const ISOLATE: &str = "faults[0].fault=Partition(shape:Isolate)";

fn load(text: &str, set: &[&str]) -> Result<ValidScenario, String> {
    let set: Vec<String> = set.iter().map(ToString::to_string).collect();
    ValidScenario::parse("test", text, &set).map_err(|reason| reason.to_string())
}

fn outcome(text: &str, set: &[&str]) -> Outcome {
    run(&load(text, set).unwrap_or_else(|reason| panic!("{reason}")), 1, &RunOptions::default())
}

fn mark(outcome: &Outcome, name: &str) -> u64 {
    outcome.record.marks.get(name).copied().unwrap_or(0)
}

/// Checks a metric and the number of promotions.
fn check(set: &[&str], metric: &str, expected: Range<f64>, promotions: u64) -> Outcome {
    let found = outcome(CLUSTER, set);
    let (value, promoted) = (found.metrics[metric], mark(&found, "promoted"));
    assert!(expected.contains(&value) && promoted == promotions, "{set:?}: {value}, {promoted}");
    found
}

#[test]
fn no_kind_of_stop_shortens_down_after() {
    check(&[], "outage_ms_longest", 2200.0..3700.0, 1);
    check(
        &[r#"clients[0].retry=(timeout:"1s",attempts:99,backoff:Fixed("100ms"))"#],
        "outage_ms_longest",
        2200.0..3700.0,
        1,
    );
    check(&["faults[0].fault=Restart"], "outage_ms_longest", 2200.0..4700.0, 1);
    check(&["faults[0].fault=Pause"], "outage_ms_longest", 3000.0..4700.0, 1);
}

#[test]
fn a_failover_needs_the_quorum_and_a_majority() {
    let down = |nodes: &str| {
        format!(r#"faults+=(when:At("1s"),target:Nodes([{nodes}]),fault:Pause,duration:"20s")"#)
    };
    let found = outcome(CLUSTER, &[&down(r#""sentinel0""#), "model.Sentinel.quorum=3"]);
    assert_eq!((mark(&found, "subjectively down"), mark(&found, "objectively down")), (2, 0));
    let found = outcome(CLUSTER, &[&down(r#""sentinel0","sentinel1""#), "model.Sentinel.quorum=1"]);
    assert_eq!((mark(&found, "objectively down"), mark(&found, "leader elected")), (1, 0));
}

#[test]
fn a_failed_attempt_costs_twice_the_failover_timeout() {
    let frozen = r#"faults+=(when:At("0s"),target:Nodes(["n1","n2"]),fault:Pause,duration:"7s")"#;
    let found = check(&[frozen, "run.duration=14s"], "outage_ms_longest", 8200.0..10_500.0, 1);
    assert_eq!(mark(&found, "no good replica"), 1);
}

#[test]
fn slow_links_split_the_vote() {
    let found =
        outcome(CLUSTER, &["model.Sentinel.quorum=1", "network.link.latency=150ms", "run.duration=10s"]);
    assert_eq!((mark(&found, "not elected"), mark(&found, "promoted")), (3, 0));
}

#[test]
fn priority_decides_and_zero_is_never_promoted() {
    for (priorities, chosen) in [("[100,1,2]", 1), ("[100,0]", 2)] {
        let found = outcome(CLUSTER, &[&format!("model.Sentinel.replica_priority={priorities}")]);
        let last = found.record.history.entries.iter().rfind(|entry| entry.is_ok());
        assert_eq!(last.and_then(|entry| entry.answered_by).map(sim_core::Peer::index), Some(chosen));
    }
}

#[test]
fn an_old_primary_accepts_writes_for_ten_more_seconds() {
    let partition = [ISOLATE, "faults[0].duration=5s", "run.duration=20s"];
    check(&partition, "lost_writes", 148.0..165.0, 1);
    let guarded = ["model.Sentinel.min_replicas_to_write=1", "model.Sentinel.min_replicas_max_lag=2"];
    check(&[&partition[..2], &guarded].concat(), "lost_writes", 10.0..41.0, 1);
}

#[test]
fn a_quick_restart_loses_what_was_not_saved() {
    let quick = |set: &str, lost| {
        check(&["faults[0].duration=500ms", "run.duration=4s", set], "lost_writes", lost, 0)
    };
    quick("model.Sentinel.appendonly=false", 18.0..21.0);
    quick("model.Sentinel.appendonly=true", 0.0..1.0);
    quick("faults[0].fault=Restart", 0.0..1.0);
}

#[test]
fn paused_sentinels_distrust_their_clocks() {
    let paused = r#"faults+=(when:At("500ms"),target:Group("sentinel"),fault:Pause,duration:"2500ms")"#;
    let found = outcome(CLUSTER, &[paused]);
    assert_eq!((mark(&found, "tilt"), mark(&found, "subjectively down")), (3, 0));
}

#[test]
fn errors_name_the_setting_and_its_range() {
    for (set, says) in [
        ("model.Sentinel.quorum=4", "1 to 3, the number of sentinels"),
        ("model.Sentinel.sentinels=6", "7 at least"),
        ("model.Sentinel.min_replicas_to_write=3", "0 to 2, the number of replicas"),
        ("model.Sentinel.down_after_milliseconds=0", "1 at least"),
    ] {
        let error = load(CLUSTER, &[set]).map(drop).expect_err(set);
        assert!(error.contains(says), "{error}");
    }
}

/// The dead primary must not count as responsive, although it replied within Patroni's `loop_wait`.
#[test]
fn the_sentinels_of_replication_have_none_of_patronis_rules() {
    let text = r#"(
        description: "", model: Replication(sentinels: 3, fencing: None, ttl: "2s"), cluster: (nodes: 6),
        network: (link: (latency: "1ms")),
        clients: [(count: 1, load: Closed(think: "100ms"), workload: (operations: [(Write, 1)], keys: 1000), start: "1s")],
        faults: [(when: At("3s"), target: Role("primary"), fault: Crash(KeepAll), duration: "4s")],
        run: (duration: "8s"),
    )"#;
    assert!((1800.0..3500.0).contains(&outcome(text, &[]).metrics["outage_ms_longest"]));
    let lost = outcome(text, &[ISOLATE, "run.duration=19s"]).metrics["lost_writes"];
    assert!((130.0..145.0).contains(&lost), "{lost}");
}
