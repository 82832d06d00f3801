//! Tests that limits, breakers, budgets and sidecars exist once in each calling instance.

use sim_core::records::series::Series;

use super::yaml::{assert_near, error, marks, outcome};

/// `web` calls `api` from two places, 50 times a second each.
const GRAPH: &str = "
model:
  Service:
    window: 1s
    services:
      web: {workers: 1000, steps: [], routes: {a: [Call: {to: api}], b: [Call: {to: api}]}}
      api: {workers: 1000, steps: [Work: 98ms]}
network: {link: {latency: 1ms}}
load: {web/a: 50/s, web/b: 50/s}
run: {duration: 10s, drain: 2s}
";
const BUCKET: &str = "TokenBucket((rate: 20/s, burst: 5))";

fn served(set: &[&str]) -> f64 {
    outcome(GRAPH, set).metrics["operations_ok"]
}

#[test]
fn a_limit_on_an_edge_exists_once_in_each_instance() {
    for limit in [BUCKET, "Bulkhead((concurrency: 2, max_queued: 5))"] {
        for edge in [format!("web->api=[{limit}]"), format!("web->*+={limit}")] {
            assert_near(served(&[&edge]), 205.0, 5.0);
            assert_near(served(&[&edge, "web.instances=2"]), 410.0, 12.0);
        }
    }
}

#[test]
fn policies_of_single_calls_stay_apart_unless_they_share_a_name() {
    let single = [format!("web/a->api=[{BUCKET}]"), format!("web/b->api=[Timeout(1s), {BUCKET}]")];
    assert_near(served(&[&single[0], &single[1]]), 410.0, 12.0);
    assert_near(served(&[&single[0], &single[1], "web->api+=Timeout(2s)"]), 410.0, 12.0);
    assert_near(served(&[&single[0], &single[1], "web->api.shared.limiter=quota"]), 205.0, 5.0);
    assert_near(served(&[&format!("web->api=[{BUCKET}]"), &single[0]]), 410.0, 12.0);
    let differs =
        [single[0].clone(), single[1].replace("20/s", "30/s"), "web->api.shared.limiter=quota".into()];
    let error = scenarios::format::validated::ValidScenario::parse("a.yaml", GRAPH, &differs)
        .expect_err("two limiters");
    assert!(error.to_string().contains("different settings for the limiter"), "{error}");
}

#[test]
fn a_further_limit_changes_no_owner() {
    let loose = "TokenBucket((rate: 1000/s, burst: 500))";
    let single = [format!("web/a->api=[{BUCKET}]"), format!("web/b->api=[{BUCKET}]")];
    assert_near(served(&[&single[0], &single[1], &format!("web->api+={loose}")]), 410.0, 12.0);
    assert_near(served(&[&format!("web->api=[{BUCKET}]"), &format!("web/a->api+={loose}")]), 205.0, 5.0);
}

#[test]
fn routes_with_their_own_timeouts_share_the_limits_of_a_sidecar() {
    let limit = "web->api.sidecar=(max_requests: 2)";
    assert_eq!(served(&[limit, "web/a->api.sidecar.timeout=3s"]), served(&[limit]));
    let three_calls = ["web->api.sidecar=()", "load.web/a=Replay([1s])", "load.web/b=Replay([1s, 2s])"];
    assert_eq!(served(&[&three_calls[..], &["web/a->api.sidecar.timeout=50ms"]].concat()), 2.0);
    assert_eq!(served(&[&three_calls[..], &["web/b->api.sidecar.per_try_timeout=50ms"]].concat()), 1.0);
    let retries =
        ["api.steps=[Effect, Fail(100%)]", r#"web/b->api.sidecar=(retry_on: "5xx", num_retries: 2)"#];
    assert_eq!(marks(&outcome(GRAPH, &[&three_calls[..], &retries].concat()), "effect repeated"), 4.0);
    assert!(error(GRAPH, &[limit, "web/b->api.sidecar.retry_on=6xx"]).contains("5xx"));
}

#[test]
fn calls_that_time_out_in_a_shared_bulkhead_free_their_places() {
    let bulkhead = "web->api+=Bulkhead((concurrency: 1, max_queued: 1000))";
    let late_calls = "load.web/b=Replay([9s, 9s, 9s])";
    let run = outcome(GRAPH, &["web/a->api=[Timeout(50ms)]", "load.web/a.stop=8s", late_calls, bulkhead]);
    assert_eq!(run.metrics["operations_ok"], 3.0);
    assert_near(run.metrics["latency_ms_max"], 302.0, 0.001);
}

#[test]
fn an_edge_has_one_breaker_one_budget_and_one_balancer() {
    let failing = |set: &[&str]| outcome(GRAPH, &[&["api.steps=[Fail(100%)]"], set].concat());
    assert_eq!(marks(&failing(&["web->api=[Resilience4j()]"]), "breaker opened"), 1.0);

    let retry = "web->api=[Retry((attempts: 2, backoff: Fixed(1s)))]";
    let run = failing(&[retry, "web->api.failures.concurrent_retries=(min: 1)"]);
    assert_near((run.metrics["amplification_web→api"] - 1.0) * run.metrics["operations"], 10.0, 1.0);

    let ejection =
        "web->api.balancer.outliers=(consecutive_failures: 5, base_ejection_time: 1min, max_share: 50%)";
    let errors = r#"faults=[(when: At(1s), target: Nodes(["api0"]), fault: Errors(100%), duration: 9s)]"#;
    assert_eq!(
        outcome(GRAPH, &["api.instances=2", "api.steps=[]", ejection, errors]).metrics["operations_failed"],
        5.0
    );
}

#[test]
fn the_table_of_edges_counts_all_places_and_abandoned_calls() {
    let first_of_two = r#"web.routes.a=[Spread(call: (to: "api"), copies: 2, need: 1)]"#;
    let run = outcome(GRAPH, &[first_of_two, "load.web/a=Replay([1s, 2s, 3s])", "load.web/b=Replay([1s])"]);
    assert_eq!(run.record.measures[&Series::Abandoned.of("web→api")].len(), 3);
    let csv = checks::tables::edge_windows(&run.record);
    assert!(csv.contains("2.000000000,web0,web,api,3,3,0,,,,1\n"), "{csv}");
}

#[test]
fn a_sidecar_shares_the_machine_of_its_pod() {
    let meshed = |set: &[&str]| outcome(GRAPH, &[&["web->api.sidecar=()", "web.instances=2"], set].concat());
    assert_near(meshed(&[]).metrics["latency_ms_p50"], 102.0, 0.001);
    let fault = |target: &str, fault: &str| {
        meshed(&[&format!("faults=[(when: At(2s), target: {target}, fault: {fault}, duration: 8s)]")])
    };
    let hit = |target: &str, kind: &str| {
        let record = fault(target, kind).record;
        record.faults[0]
            .targets
            .iter()
            .map(|node| record.nodes[node.index()].name.clone())
            .collect::<Vec<_>>()
    };
    assert_eq!(hit(r#"Nodes(["web1"])"#, "Crash(LoseUnsynced)"), ["web1", "web-api-sidecar1"]);
    assert_eq!(hit("All", "Crash(KeepAll)"), ["web0", "web1", "api0"]);
    // Each of the four hops to and from a pod is delayed once.
    assert_near(fault(r#"Group("web")"#, "Delay(10ms)").metrics["latency_ms_p50"], 142.0, 0.001);
    let cut = fault("All", r#"Partition(shape: Groups([["web0", "web1"], ["api0"]]))"#);
    assert!(cut.metrics["latency_ms_max"] > 5_000.0);
}

#[test]
fn only_gateway_failures_count_for_their_limit() {
    let sidecar = "web->api.sidecar=(consecutive_gateway_failure: 3, \
                   outlier_detection: (consecutive_5xx: 100000, max_ejection_percent: 50%))";
    let failed = |fault: &str| {
        let fault =
            format!(r#"faults=[(when: At(0s), target: Nodes(["api0"]), fault: {fault}, duration: 10s)]"#);
        outcome(GRAPH, &["api.instances=2", sidecar, &fault]).metrics["operations_failed"]
    };
    assert!(failed("Errors(100%)") > 400.0);
    assert_eq!(failed("Crash(KeepAll)"), 3.0);
}

#[test]
fn a_new_process_has_new_limits() {
    let restart = "web.deploy=(from: 5s, gap: 1s, linger: 0s, grace: 200ms, down: 100ms)";
    for edge in ["web->api", "web/a->api"] {
        let limit = format!("{edge}=[TokenBucket((rate: 0.001/s, burst: 30))]");
        assert_eq!(served(&["load={\"web/a\": 50/s}", &limit, restart]), 60.0, "{edge}");
    }
}
