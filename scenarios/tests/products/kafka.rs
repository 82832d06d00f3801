//! Kafka's brokers and clients under kills, freezes and planned stops.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{RunOptions, run};
use sim_core::Outcome;
use sim_core::records::Record;

/// Three replicas on the brokers n0 to n2, of which n0 leads.
const KAFKA: &str = "Kafka(default_replication_factor: 3, min_insync_replicas: 2,";
const LOG: &str = "PartitionedLog(min_insync_replicas: 2,";

/// Runs 20 appends a second for 45 s. Each fault is (second, node, kind, duration in seconds).
fn record(model: &str, settings: &str, faults: &[(u32, &str, &str, u32)], seed: u64) -> Record {
    let fault = |(at, node, kind, duration): &(u32, &str, &str, u32)| {
        format!(r#"(when: At("{at}s"), target: Nodes(["{node}"]), fault: {kind}, duration: "{duration}s"),"#)
    };
    let faults: String = faults.iter().map(fault).collect();
    let application = if settings.contains("members: 2") { 6 } else { 4 };
    let text = format!(
        r#"(description: "kafka", model: {model} {settings}), cluster: (nodes: {}),
        network: (link: (latency: "5ms", in_order: true)), faults: [{faults}],
        clients: [(count: 1, load: Open(rate: "20/s"), workload: (operations: [(Append, 1)], keys: 20),
            routing: LocalFrom({application}), retry: (timeout: "3min", attempts: 1), start: "1s", stop: "44s")],
        run: (duration: "45s", recovery: "1s", drain: "1s"), checks: [])"#,
        application + 1
    );
    let loaded = ValidScenario::parse("kafka", &text, &[]).unwrap_or_else(|error| panic!("{error}"));
    run(&loaded, seed, &RunOptions::default()).record
}

/// Returns the longest latency in ms, and the number of appends that did not succeed.
fn stall(record: &Record) -> (u64, usize) {
    let (ok, failed): (Vec<_>, Vec<_>) =
        record.history.entries.iter().partition(|entry| matches!(entry.outcome, Outcome::Ok(_)));
    let longest = ok.iter().map(|entry| entry.completed.since(entry.invoked).0 / 1_000_000).max();
    (longest.unwrap_or(0), failed.len())
}

#[track_caller]
fn assert_stall(record: &Record, ms: std::ops::Range<u64>) {
    let (longest, failed) = stall(record);
    assert!(ms.contains(&longest) && failed == 0, "{longest} ms, {failed} failed");
}

fn marks(record: &Record, name: &str) -> u64 {
    record.marks.get(name).copied().unwrap_or(0)
}

#[test]
fn a_killed_leader_costs_its_session_and_a_frozen_one_the_request_timeout() {
    // The last heartbeat is at 10 s, so the session ends at 19 s.
    for seed in 1..=4 {
        assert_stall(&record(LOG, "", &[(11, "n0", "Crash(KeepAll)", 5)], seed), 7_800..8_300);
    }
    assert_stall(&record(KAFKA, "", &[(11, "n0", "Crash(KeepAll)", 30)], 1), 7_800..9_200);
    for model in [LOG, KAFKA] {
        assert_stall(&record(model, "", &[(5, "n0", "Pause", 40)], 1), 30_000..30_300);
    }
}

#[test]
fn a_controlled_shutdown_moves_the_leader_first() {
    let rolling = [(5, "n2", "Restart", 0), (15, "n1", "Restart", 3), (25, "n0", "Restart", 0)];
    for model in [LOG, KAFKA] {
        let record = record(model, "", &rolling, 1);
        assert_stall(&record, 0..200);
        assert_eq!(marks(&record, "controlled shutdown"), 3);
    }
    let abrupt = record(KAFKA, "controlled_shutdown_enable: false", &[(11, "n0", "Restart", 0)], 1);
    assert_stall(&abrupt, 7_800..9_200);
}

#[test]
fn leadership_returns_to_the_preferred_replica() {
    let last_leader = |settings| {
        let record = record(KAFKA, settings, &[(5, "n0", "Restart", 0)], 1);
        assert_stall(&record, 0..200);
        record.statuses.iter().rfind(|status| status.role == "leader").map(|status| status.node.index())
    };
    assert_eq!(last_leader("leader_imbalance_check_interval_seconds: 20"), Some(0));
    assert_eq!(last_leader(""), Some(1));
}

#[test]
fn a_lagging_follower_leaves_at_the_next_check() {
    // The follower still reaches the controller. It has lagged for 10 s at 16 s, and the next check is at 20 s.
    let cut = [(6, "n0", r#"Partition(shape: Groups([["n0"], ["n2"]]))"#, 30)];
    assert_stall(&record(KAFKA, "replica_lag_time_max_ms: 10000", &cut, 1), 13_500..14_100);
}

#[test]
fn a_producer_leaves_a_replaced_leader_when_its_metadata_is_old() {
    let cut = [(5, "n0", r#"Partition(shape: Groups([["n0"], ["n1", "n2", "controller0"]]))"#, 38)];
    let truncated = |age_ms| {
        let record = record(KAFKA, &format!("acks: One, metadata_max_age_ms: {age_ms}"), &cut, 1);
        record.measures["records truncated"].iter().map(|sample| sample.value).sum::<i64>()
    };
    assert!(truncated(1_000) < 300 && truncated(300_000) > 650);
}

#[test]
fn only_requests_in_flight_use_up_retries() {
    let kill = (11, "n0", "Crash(KeepAll)", 30);
    let (longest, failed) = stall(&record(KAFKA, "retries: 0", &[kill], 1));
    assert!(longest > 7_000 && failed <= 5, "{longest} ms, {failed} failed");
    // Without enough replicas from 19 s, the leader rejects each attempt.
    let alone = [(11, "n1", "Crash(KeepAll)", 25), (11, "n2", "Crash(KeepAll)", 25)];
    assert_eq!(stall(&record(KAFKA, "request_timeout_ms: 2000", &alone, 1)).1, 0);
    assert!(stall(&record(KAFKA, "request_timeout_ms: 2000, retries: 1", &alone, 1)).1 > 200);
}

#[test]
fn a_producer_without_acknowledgements_finds_the_new_leader() {
    let group = "acks: Zero, groups: [(members: 2, auto_offset_reset: Earliest)]";
    for fault in ["Crash(KeepAll)", "Restart"] {
        let record = record(KAFKA, group, &[(11, "n0", fault, 30)], 1);
        let lost = record.history.entries.len() - record.measures["handled"].len();
        assert!(lost <= 5, "{fault}: {lost}");
    }
}

#[test]
fn a_gap_in_the_sequence_starts_a_new_epoch_and_fails_nothing() {
    // The only replica loses the records since its last checkpoint.
    let record = record("Kafka(", "", &[(13, "n0", "Crash(LoseUnsynced)", 1)], 1);
    assert_eq!((marks(&record, "producer epoch raised"), stall(&record).1), (1, 0));
}

#[test]
fn a_consumer_that_closes_commits_and_leaves_its_group() {
    let group =
        "num_partitions: 2, groups: [(members: 2, session_timeout_ms: 20000, auto_offset_reset: Earliest)]";
    let outcome = |fault| {
        let record = record(KAFKA, group, &[(11, "consumers0", fault, 33)], 1);
        let repeated = record.measures["handled"].len() - record.history.entries.len();
        (marks(&record, "member removed"), repeated > 0)
    };
    assert_eq!(outcome("Restart"), (0, false));
    assert_eq!(outcome("Crash(KeepAll)"), (1, true));
}

#[test]
fn invalid_settings_are_named_as_in_kafka() {
    for (settings, expected) in [
        ("num_partitions: 0", "num_partitions"),
        ("min_insync_replicas: 2", "default_replication_factor"),
        ("delivery_timeout_ms: 1000", "linger_ms + request_timeout_ms = 30000"),
        ("enable_idempotence: true, acks: One", "requires All"),
        ("groups: [(session_timeout_ms: 0)]", "groups[0].session_timeout_ms"),
        ("groups: [(group_id: \"\")]", "groups[0].group_id"),
    ] {
        let text = format!(
            r#"(description: "kafka", model: Kafka({settings}), cluster: (nodes: 6),
            network: (link: (latency: "1ms")), run: (duration: "1s"), checks: [])"#
        );
        let error = ValidScenario::parse("kafka", &text, &[]).expect_err(settings).to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_producer_retries_the_error_replies_of_a_leader() {
    assert_stall(&record(KAFKA, "", &[(10, "n0", "Errors(\"100%\")", 5)], 1), 4_800..6_500);
}
