//! The laws of counts, on graphs whose true counts follow from their settings. `tests/sweeps/counts.rs` applies them to
//! the library.

use checks::metric::services::graph_stats;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::Outcome;

use super::outcome;

/// Users call `web` 10 times a second for 10 s, and `web` calls `api`.
const GRAPH: &str = r#"(about: "counts",
    model: Service(users: (calls: [(to: "web")]), services: {
        "web": (workers: 50, steps: [Call((to: "api"))]), "api": (workers: 50, steps: [Work("5ms")])}),
    network: (link: (latency: "10ms")),
    clients: [(count: 1, load: Open(rate: "10/s", arrivals: Even), routing: Node(0), start: "50ms",
        workload: (operations: [(Invoke(0), 1)], keys: 1000000), retry: (timeout: "5s", attempts: 1))],
    run: (duration: "10s", drain: "1s"), checks: [])"#;

fn graph(set: &[&str]) -> Outcome {
    let set: Vec<String> = set.iter().map(|line| line.to_string()).collect();
    outcome(&ValidScenario::parse("counts", GRAPH, &set).unwrap_or_else(|reason| panic!("{reason}")), 1)
}

#[test]
fn a_total_does_not_depend_on_the_window() {
    let retries = r#"web.steps=[Call((to: "api", policies: [Retry((attempts: 5))]))]"#;
    let faults = r#"faults=[(when: At("7s"), target: Group("api"), fault: Errors("100%"), duration: "3500ms"),
        (when: At("8500ms"), target: Group("web"), fault: Crash(KeepAll), duration: "1ms")]"#;
    let totals = ["1s", "6s", "11s", "1h"].map(|window| {
        let found = graph(&[retries, faults, &format!("model.Service.window={window}")]);
        let stats = graph_stats(&found.record).expect("a graph");
        let edge = stats.edges.iter().find(|edge| edge.to == "api").expect("an edge");
        let requests: Vec<i64> = stats.services.iter().map(|service| service.requests).collect();
        assert_eq!(requests[0] as f64, found.metrics["operations"], "{window}");
        (edge.calls, edge.attempts, edge.failures, requests, found.metrics["amplification_web→api"])
    });
    assert!(totals.iter().all(|found| *found == totals[0]), "{totals:?}");
    // The 30 calls from 7 s on make five attempts each, except the few that the crash cuts short.
    assert!((2.1..=2.2).contains(&totals[0].4), "{totals:?}");
}

#[test]
fn attempts_include_the_retries_and_hedges_of_users() {
    for (policies, attempts) in [
        (r#"Retry((attempts: 3)), Timeout("1ms")"#, 3.0),
        (r#"Hedge((after: Fixed("1ms")))"#, 2.0),
        (r#"Retry((attempts: 3)), Timeout("1s")"#, 1.0),
    ] {
        let policies = format!("model.Service.users.calls[0].policies=[{policies}]");
        for window in ["model.Service.window=None", "model.Service.window=3s"] {
            assert_eq!(graph(&[&policies, window]).metrics["attempts_per_operation"], attempts, "{policies}");
        }
    }
}

#[test]
fn a_write_is_lost_only_if_its_caller_saw_it_acknowledged() {
    let wipe = r#"faults=[(when: At("9990ms"), target: Group("db"), fault: Crash(Wipe), duration: "1ms")]"#;
    let with = |timeout: &str| {
        let steps =
            format!(r#"web.steps=[Call((to: "api")), Call((to: "db", policies: [Timeout("{timeout}")]))]"#);
        graph(&[
            r#"model.Service.stores={"db": (nodes: 1, model: Solo(durable: true))}"#,
            &steps,
            wipe,
            "run.recovery=1s",
        ])
    };
    // A round trip takes 20 ms.
    let (unseen, seen) = (with("5ms"), with("1s"));
    assert_eq!((unseen.metrics["operations_ok"], unseen.metrics["lost_writes"]), (0.0, 0.0));
    assert!(!unseen.upper_bounds.contains_key("lost_writes"));
    assert!(
        seen.metrics["lost_writes"] > 90.0 && seen.metrics["lost_writes"] <= seen.metrics["operations_ok"]
    );
    assert_eq!(seen.upper_bounds["lost_writes"], f64::INFINITY, "this database lists no log");
}

#[test]
fn an_error_is_definite_only_if_nothing_took_effect() {
    let parts = [
        r#"model.Service.stores={"db": (nodes: 1, model: Solo(durable: true))}"#,
        r#"model.Service.topics={"jobs": (subscriptions: [(deliver: (to: "api"))])}"#,
    ];
    for (steps, is_definite) in [
        (r#"Apply(effect: "pay"), Fail("100%")"#, false),
        (r#"Effect, Reject("100%")"#, false),
        (r#"Call((to: "db")), Fail("100%")"#, false),
        (r#"Call((to: "db", policies: [Timeout("5ms")]))"#, false),
        (r#"Publish((to: "jobs")), Fail("100%")"#, false),
        (r#"Fail("100%"), Apply(effect: "pay")"#, true),
        (r#"Call((to: "db", route: "read")), Fail("100%")"#, true),
        (r#"Apply(effect: "pay"), Undo(effect: "pay"), Fail("100%")"#, true),
    ] {
        let found = graph(&[parts[0], parts[1], &format!("web.steps=[{steps}]")]).metrics;
        let name = if is_definite { "operations_failed" } else { "operations_unknown" };
        assert_eq!((found[name], found["availability"]), (found["operations"], 0.0), "{steps}");
    }
}

#[test]
fn an_error_is_not_definite_while_an_earlier_attempt_is_in_doubt() {
    // The first attempt times out at the client. The bulkhead then rejects the second at once.
    let slow = r#"api.steps=[Work("400ms")]"#;
    let one_at_a_time = "model.Service.users.calls[0].policies=[Bulkhead((concurrency: 1))]";
    let client = |own: &str| {
        format!(
            r#"clients=[(count: 1, load: Open(rate: "1/s", arrivals: Even), routing: Node(0),
            workload: (operations: [(Invoke(0), 1)], keys: 1), {own})]"#
        )
    };
    for own in
        [r#"retry: (timeout: "100ms", attempts: 2)"#, r#"policies: [Retry((attempts: 2)), Timeout("100ms")]"#]
    {
        let found = graph(&[slow, one_at_a_time, &client(own)]).metrics;
        assert_eq!(
            (found["operations_unknown"], found["operations_failed"]),
            (found["operations"], 0.0),
            "{own}"
        );
    }
}
