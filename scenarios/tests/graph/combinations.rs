//! Small cases of the bugs that random graphs have found in combinations of parts.

use scenarios::format::validated::ValidScenario;
use scenarios::runner::{Outcome, RunOptions, run};

/// Runs a graph with 3 s of load. `more` holds further fields of the scenario.
fn outcome(graph: &str, more: &str, seed: u64) -> Outcome {
    let text = format!(r#"(model: Service({graph}), run: (duration: "3s", drain: "5s"), {more})"#);
    let loaded = ValidScenario::parse("combination", &text, &[]).unwrap_or_else(|error| panic!("{error}"));
    run(&loaded, seed, &RunOptions::default())
}

fn marks(outcome: &Outcome, name: &str) -> u64 {
    outcome.record.marks.get(name).copied().unwrap_or(0)
}

#[test]
fn a_chain_grants_leases_although_its_tail_reads_and_its_head_writes() {
    let graph = r#"services: {"api": (workers: 8, steps: [Lease(lock: (to: "db", route: "row"), steps: [Effect])])},
        stores: {"db": (nodes: 4, model: Chain(length: 3), locks: {"row": (ttl: "1s")})}"#;
    let load = r#"load: {"api": (rate: "10/s", arrivals: Even, start: "1s")}"#;
    assert_eq!(marks(&outcome(graph, load, 1), "lock acquired"), 20);
    // A damaged call has no redirects left.
    let damage = r#"faults: [(when: At("1s"), target: All, fault: Corrupt("30%"), duration: "2s")]"#;
    assert!(outcome(graph, &format!("{load}, {damage}"), 1).as_expected);
}

#[test]
fn a_key_stays_in_its_partition_even_if_it_equals_the_id_of_its_request() {
    let graph = r#"services: {"api": (workers: 64, steps: [Publish((to: "orders"))]),
            "billing": (workers: 8, steps: [Work("1ms")])},
        topics: {"orders": (broker: PartitionedLog(partitions: 8, initial_rebalance_delay: "4s"),
            subscriptions: [(deliver: (to: "billing"), redelivery_delay: "1s")])}"#;
    let more = r#"load: {"api": (rate: "5/s", keys: 2)}, checks: [Consumed(after: "4s")]"#;
    for seed in 1..=8 {
        assert_eq!(outcome(graph, more, seed).verdict(), "pass", "seed {seed}");
    }
}

#[test]
fn users_can_publish_to_a_topic() {
    for broker in ["None", "TaskQueue()"] {
        let graph = format!(
            r#"services: {{"billing": (workers: 8, steps: [Effect])}},
            topics: {{"orders": (broker: {broker}, subscriptions: [(deliver: (to: "billing"), redelivery_delay: "1s")])}}"#
        );
        let load = r#"load: {"orders": (rate: "10/s", arrivals: Even, start: "1s")}"#;
        assert_eq!(marks(&outcome(&graph, load, 1), "effect"), 20, "{broker}");
    }
}

#[test]
fn a_cache_that_has_nothing_from_a_database_is_no_stale_read() {
    let graph = r#"services: {"api": (workers: 8, routes: {"warm": [Refresh([])]}, steps: [
            OneOf([(1, [Cached(cache: (capacity: 1), on_miss: [])]), (1, [Call((to: "db", route: "read"))])]),
            Call((to: "db"))])},
        stores: {"db": (nodes: 1, model: Solo(durable: true))}"#;
    let more = r#"checks: [ReadYourWrites],
        load: {"api": (pattern: Closed(think: "50ms"), keys: 1), "api/warm": (rate: "2/s", keys: 1)}"#;
    assert_eq!(outcome(graph, more, 1).verdict(), "pass");
}

#[test]
fn a_blue_green_rollout_switches_even_if_a_drain_has_evicted_the_old_pods() {
    let graph = r#"services: {"api": (workers: 8, steps: [Effect], lifecycle: (start: "500ms", pre_stop: "2s"),
        readiness: (check: OwnThread, period: "100ms"), rollout: (from: "100ms", strategy: BlueGreen()),
        drains: [("200ms", [0])], endpoint_delay: "0s")}"#;
    let load = r#"load: {"api": (rate: "10/s", arrivals: Even, start: "1s")}"#;
    assert_eq!(marks(&outcome(graph, load, 1), "effect"), 20);
}

#[test]
fn settings_that_would_hang_overflow_or_do_nothing_are_refused() {
    let many = "Repeat(times: 1, steps: []),".repeat(7_000);
    for (settings, subscription, entry, reason) in [
        (
            r#"jobs: {"j": (every: "1s", batch: 100000, steps: [Repeat(times: 100, steps: [])])}"#,
            "",
            "t",
            "at most 1000000",
        ),
        (&format!(r#"routes: {{"r": [{many}]}}"#), "", "t", "too many steps"),
        ("", r#"dead_letters: (to: "failed", probability: "50%")"#, "t", "every dead letter is published"),
        ("", "", "t/nonsense", "a topic has no routes"),
    ] {
        let text = format!(
            r#"(model: Service(
                services: {{"app": (workers: 1, steps: [], {settings})}},
                topics: {{
                    "t": (subscriptions: [(deliver: (to: "app"), attempts: 1, {subscription})]),
                    "failed": (subscriptions: [(deliver: (to: "app"))]),
                }},
            ), load: {{"{entry}": "1/s"}}, run: (duration: "1s"))"#
        );
        let error = scenarios::format::validated::ValidScenario::parse("test.ron", &text, &[])
            .expect_err(reason)
            .to_string();
        assert!(error.contains(reason), "{error:.300}");
    }
}
