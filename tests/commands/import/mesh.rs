//! An imported mesh behaves as Istio's documents and sources say.

use super::workbench::{CLIENT, Workbench, app, arrivals, has_note, istio};

const CRASH: &str =
    r#"faults=[(when: At(5s), target: Nodes(["api0"]), fault: Crash(KeepAll), duration: 10s)]"#;
const ERRORS: &str =
    r#"faults=[(when: At(2s), target: Nodes(["api0", "api1"]), fault: Errors(100%), duration: 15s)]"#;

/// Returns traces in which `api` takes 40 ms, and answers every `period`-th request with 503.
fn traced(name: &str, period: usize) -> Workbench {
    let mut bench = Workbench::new(name);
    for (index, at) in (1..).zip(arrivals(1_000, 50.0)) {
        bench.request(at, (at + 1.5, at + 41.5), |bench, _| {
            if index % period == 0 {
                bench.tag("http.response.status_code", "503");
                bench.fail();
            }
        });
    }
    bench
}

fn route(settings: &str) -> String {
    istio(
        "VirtualService",
        &format!("{{hosts: [api], http: [{{route: [{{destination: {{host: api}}}}], {settings}}}]}}"),
    )
}

fn policy(settings: &str) -> String {
    istio("DestinationRule", &format!("{{host: api, trafficPolicy: {{{settings}}}}}"))
}

fn availability(bench: &Workbench, rules: &str, overrides: &[&str]) -> f64 {
    bench.write("k8s.yaml", app("web", 1, "", "{name: web}") + &app("api", 3, "", "{name: api}") + rules);
    bench.import(&["traces.jsonl", "k8s.yaml"]);
    bench.metric("availability", overrides)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_mesh_retries_a_refused_connection_by_default_and_never_panics() {
    let bench = traced("defaults", usize::MAX);
    let unnoticed = [CRASH, "api.endpoint_delay=10s"];
    assert!(availability(&bench, &route("timeout: 2s"), &unnoticed) > 0.99);
    assert!(availability(&bench, &route("retries: {attempts: 0}"), &unnoticed) < 0.95);
    let ejection =
        policy("outlierDetection: {consecutive5xxErrors: 3, baseEjectionTime: 60s, maxEjectionPercent: 100}");
    assert!(availability(&bench, &ejection, &[ERRORS]) > 0.98);
}

#[test]
fn a_500_ejects_no_pod_as_a_gateway_error() {
    let bench = traced("gateway", usize::MAX);
    let rules = route("retries: {attempts: 0}")
        + &policy(
            "outlierDetection: {consecutiveGatewayErrors: 3, consecutive5xxErrors: 0, maxEjectionPercent: 100}",
        );
    // Two of three pods fail for three quarters of the time.
    assert!(availability(&bench, &rules, &[ERRORS]) < 0.8);
    assert!(availability(&bench, &rules, &[CRASH]) > 0.98);
}

#[test]
fn an_imported_graph_retransmits() {
    let bench = traced("loss", usize::MAX);
    assert!(availability(&bench, "", &["network.link.loss=5%"]) > 0.99);
}

#[test]
fn a_recorded_503_is_retried_as_a_gateway_error() {
    let bench = traced("unavailable", 10);
    assert!(availability(&bench, &route("retries: {attempts: 3, retryOn: gateway-error}"), &[]) > 0.995);
    assert!(availability(&bench, &route("retries: {attempts: 3, retryOn: connect-failure}"), &[]) < 0.93);
}

#[test]
fn an_overflow_of_the_pool_is_not_retried() {
    let (bench, pool) =
        (traced("overflow", usize::MAX), policy("connectionPool: {http: {http2MaxRequests: 2}}"));
    for attempts in [0, 5] {
        let rules = route(&format!("retries: {{attempts: {attempts}, retryOn: 5xx}}")) + &pool;
        // Erlang's B formula for 2 servers and an offered load of 2 gives a loss of 40%.
        assert!((availability(&bench, &rules, &[]) - 0.6).abs() < 0.05, "{attempts}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_rule_reaches_only_the_calls_that_istio_gives_it() {
    let (mut bench, short) = (traced("hosts", usize::MAX), route("timeout: 20ms"));
    assert_eq!(availability(&bench, &short, &[]), 0.0);
    for other in [
        short.replace("hosts: [api]", "hosts: [api], gateways: [public]"),
        short.replace("hosts: [api]", "hosts: [api.example]"),
        short.replace("timeout", "match: [{port: 9090}], timeout"),
    ] {
        assert_eq!(availability(&bench, &other, &[]), 1.0, "{other}");
    }
    for (index, at) in arrivals(1_000, 50.0).into_iter().enumerate() {
        bench.span(Some((3 * index + 1, 3 * index + 1)), "web", CLIENT, (at + 1.0, at + 42.0));
        bench.tag("server.address", "api.payments.example");
    }
    let found = bench
        .write("k8s.yaml", app("api", 7, "", "{name: api}") + &short)
        .import(&["traces.jsonl", "k8s.yaml"]);
    assert!(has_note(&found, "no timeout is visible"));
    assert_eq!(
        found["edges_without_timeout"],
        serde_json::json!(["users->web", "web->api.payments.example"])
    );
}

#[test]
fn a_mesh_validates_against_the_traces_of_its_applications() {
    let bench = traced("validation", usize::MAX);
    availability(&bench, &route("timeout: 2s"), &[]);
    let found = bench.json(&["validate", "model.yaml", "--against", "traces.jsonl", "--seeds", "1"]);
    assert!(found["agrees"] == true && found["routes"].as_array().unwrap().len() == 2, "{found}");
}

#[test]
fn the_mesh_retries_rejections_of_grpc_although_the_traces_show_none() {
    let mut bench = Workbench::new("grpc-retries");
    for at in arrivals(500, 50.0) {
        bench.request(at, (at + 1.5, at + 11.5), |bench, _| bench.tag("rpc.system", "grpc"));
    }
    let (rules, reject) = (route("timeout: 2s"), ["api.steps=[Reject(30%)]"]);
    assert!(availability(&bench, &rules, &reject) > 0.94);
    assert!(availability(&traced("http-retries", usize::MAX), &rules, &reject) < 0.76);
}

#[test]
fn the_sleep_of_a_pre_stop_hook_outlasts_the_delay_of_the_endpoints() {
    let bench = traced("pre-stop", usize::MAX);
    for (hook, sleeps, is_known) in [
        ("exec: {command: [/bin/sleep, 0.1m]}", true, true),
        ("exec: {command: [sh, -c, 'sleep 5 && nginx -s quit']}", true, false),
        ("httpGet: {path: /quit, port: 80}", false, false),
    ] {
        let container = format!("{{name: api, lifecycle: {{preStop: {{{hook}}}}}}}");
        let found =
            bench.write("k8s.yaml", app("api", 3, "", &container)).import(&["traces.jsonl", "k8s.yaml"]);
        assert_eq!(has_note(&found, "takes an unknown time"), !is_known, "{hook}");
        assert_eq!(bench.metric("availability", &["api.drains=[(2s, [0])]"]) == 1.0, sleeps, "{hook}");
    }
}
