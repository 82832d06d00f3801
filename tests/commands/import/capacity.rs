//! `squall capacity` against the formulas of queues.

use serde_json::Value;

use super::workbench::Workbench;
use crate::common::{code, err};

const PLATFORM: &str = "
model:
  Service:
    services:
      web: {instances: 2, autoscale: {min: 6, max: 6, rule: {Target: [{Cpu: 60%}]}}, workers: 1, threads: Released, steps: [{Work: 40ms}, {Call: {to: db}}]}
    stores:
      db: {nodes: 3, model: {Raft: {}}, cores: {count: 1}, query_time: {write: 5ms}}
cluster: {zones: [a, b, c]}
load: {web: 10/s}
run: {duration: 20s}
checks: [Invariants]
";

fn day<'a>(found: &'a Value, name: &str) -> &'a Value {
    found["days"]
        .as_array()
        .unwrap()
        .iter()
        .find(|day| day["name"] == name)
        .unwrap_or_else(|| panic!("{name}: {found}"))
}

fn assert_near(value: &Value, expected: f64, tolerance: f64) {
    assert!((value.as_f64().unwrap() / expected - 1.0).abs() <= tolerance, "{value} for {expected}");
}

fn graph(name: &str, services: &str, more: &str) -> Workbench {
    let bench = Workbench::new(name);
    bench.write("model.yaml", format!("model: {{Service: {{services: {{{services}}}}}}}\nload: {{web: 10/s}}\nrun: {{duration: 20s}}\n{more}"));
    bench
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn one_server_has_the_capacity_of_its_formula() {
    let bench = graph(
        "one-server",
        "web: {workers: 1, steps: [{Work: {Exponential: {mean: 10ms}}}]}",
        "network: {link: {latency: 0s}}",
    );
    // In an M/M/1 queue, the time of a request is exponential with the rate μ − λ.
    let found = bench.json(&["capacity", "model.yaml", "--require=latency_ms_p90<=100ms", "--out=report"]);
    let (healthy, expected) = (day(&found, "healthy"), 100.0 - libm::log(10.0) / 0.1);
    assert_near(&healthy["capacity"], expected, 0.04);
    assert!(
        healthy["low"].as_f64() <= Some(expected) && Some(expected) <= healthy["high"].as_f64(),
        "{healthy}"
    );
    assert_near(&healthy["bottleneck"]["rate"], 100.0, 1e-9);
    assert!(day(&found, "an instance of web down")["capacity"].is_null());
    assert!(bench.read("report/capacity.svg").contains("an instance of web down: none"));
    assert_near(&bench.json(&["capacity", "model.yaml", "--healthy"])["days"][0]["capacity"], 100.0, 0.06);
    assert_eq!(
        code(&bench.squall(&["capacity", "model.yaml", "--require=latency_ms_p90<=1ms", "--seeds=1"])),
        1
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn each_failure_has_its_own_bottleneck() {
    let services = "web: {instances: 2, workers: 500, threads: Released, cores: {count: 1}, steps: [{Work: 8ms}, {Call: {to: db}}]}, \
                    db: {instances: 4, workers: 2, steps: [{Work: 20ms}]}";
    let found = graph("failures", services, "").json(&[
        "capacity",
        "model.yaml",
        "--seeds=2",
        "--require=latency_ms_p99<=1s",
    ]);
    for (name, rate, of) in [
        ("healthy", 250.0, "web"),
        ("db half as fast", 200.0, "db"),
        ("an instance of web down, and out of service", 125.0, "web"),
    ] {
        assert_near(&day(&found, name)["capacity"], 0.96 * rate, 0.04);
        assert_near(&day(&found, name)["bottleneck"]["rate"], rate, 1e-6);
        assert_eq!(day(&found, name)["bottleneck"]["of"], of);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn an_unknown_number_makes_the_capacity_a_range() {
    let web = "web: {workers: 10, cores: {count: 1}, ranges: {workers: [2, 10], cpu_share: [0%, 100%]}, steps: [{Work: 20ms}]}";
    let found = graph("range", web, "").json(&["capacity", "model.yaml", "--seeds=1", "--healthy"]);
    assert_near(&found["days"][0]["least"], 50.0, 0.06);
    assert_near(&found["days"][0]["most"], 500.0, 0.06);
    let sentences = found["conclusions"].to_string();
    assert!(
        sentences.contains("the capacity is unknown") && sentences.contains("To measure web.cpu_share"),
        "{sentences}"
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_cluster_of_peers_is_limited_by_its_leader() {
    let arguments = [
        "capacity",
        "raft/healthy",
        "--seeds=1",
        "--set=cluster.processor=(request: 5ms)",
        "--require=latency_ms_p99<=200ms",
    ];
    let found = Workbench::new("peers").json(&arguments);
    assert_near(&day(&found, "healthy")["bottleneck"]["rate"], 200.0, 0.05);
    for (name, share) in [("failover of the leader", 1.0), ("the leader half as fast", 0.5)] {
        assert_near(
            &day(&found, name)["capacity"],
            share * day(&found, "healthy")["capacity"].as_f64().unwrap(),
            0.2,
        );
    }
}

/// Each limit allows 4 calls of 40 ms at a time, or 100 calls a second.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_limit_on_calls_is_a_bottleneck() {
    let services = "web: {workers: 50, steps: [{Call: {to: db}}]}, db: {instances: 2, workers: 50, steps: [{Work: 40ms}]}";
    let bench = graph("limits", services, "network: {link: {latency: 0s}}");
    let proxy = |settings: &str| format!("web->db.to=lb\nmodel.proxies={{\"lb\": {settings}}}");
    for (lines, of, resource) in [
        (r#"web.connections={"db": Pool(size: 4)}"#, "web", "db connections"),
        (r#"web.connections={"db": Pool(size: 2, per_instance: true)}"#, "web", "db connections"),
        (r#"web.connections={"db": HikariCP(maximumPoolSize: 4)}"#, "web", "db connections"),
        (r#"web.connections={"db": Http2(max_concurrent_streams: 4)}"#, "web", "db streams"),
        (r#"model.users.connections={"web": Grpc(max_concurrent_streams: 4)}"#, "users", "web streams"),
        ("web->db=[Bulkhead((concurrency: 4, max_queued: 99))]", "web", "db bulkhead slots"),
        ("web->db=[TokenBucket((rate: 100/s, burst: 99))]", "web", "db rate-limit tokens"),
        ("web->db.sidecar=(max_connections: 4)", "web-db-sidecar", "db connections"),
        (&proxy(r#"Haproxy(upstream: "db", maxconn: 2)"#), "lb", "db connections"),
        (
            &proxy(r#"PgBouncer(upstream: "db", default_pool_size: 4, pool_mode: transaction)"#),
            "lb",
            "db connections",
        ),
    ] {
        bench.write("set.txt", lines);
        let found = bench.json(&["capacity", "model.yaml", "--set=@set.txt", "--healthy", "--seeds=1"]);
        let bottleneck = &found["days"][0]["bottleneck"];
        assert!(bottleneck["of"] == of && bottleneck["resource"] == resource, "{lines}: {found}");
        assert_near(&bottleneck["rate"], 100.0, 1e-6);
        assert_near(&found["days"][0]["capacity"], 100.0, 0.06);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn chance_confirms_no_bottleneck() {
    // A request's own failures decide this objective at any load, and the workers are idle.
    let bench = graph("chance", "web: {workers: 100000, steps: [{Work: 1ms}, {Fail: 2%}]}", "");
    for seeds in ["--seeds=1..2", "--seeds=2..3", "--seeds=3..4", "--seeds=4..5"] {
        let found =
            bench.json(&["capacity", "model.yaml", "--healthy", seeds, "--require=availability>=98%"]);
        assert!(found["days"][0]["bottleneck"].is_null(), "{found}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn zones_autoscalers_and_stores_have_their_capacities() {
    let bench = Workbench::new("platform");
    bench.write("model.yaml", PLATFORM);
    let found = bench.json(&["capacity", "model.yaml", "--seeds=1", "--require=latency_ms_p99<=1s"]);
    for (name, rate, of) in [
        ("healthy", 150.0, "web"),
        ("an instance of web down", 125.0, "web"),
        ("zone b down, with health checks", 100.0, "web"),
        ("failover of db, with health checks", 150.0, "web"),
        ("db half as fast", 100.0, "db"),
    ] {
        assert_near(&day(&found, name)["capacity"], rate, 0.08);
        assert_near(&day(&found, name)["bottleneck"]["rate"], rate, 1e-6);
        assert_eq!(day(&found, name)["bottleneck"]["of"], of);
    }
    assert!(day(&found, "failover of db")["capacity"].is_null());
    let method = found["method"].to_string();
    assert!(method.contains("autoscaler") && method.contains("loads: invariants"), "{method}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_capacity_is_sustainable_at_any_scale_and_with_a_warm_cache() {
    let cached = "{Cached: {cache: {capacity: 4000}, on_miss: [{Work: 100ms}]}}";
    // The cache has four fifths of the keys, which are equally popular.
    for (step, load, rate) in
        [("{Work: 5ms}", "10/s", 2000.0), ("{Work: 1000s}", "1/h", 0.01), (cached, "10/s", 500.0)]
    {
        let bench = graph("scales", &format!("web: {{workers: 10, steps: [{step}]}}"), "");
        let load = format!("--set=load.web=(rate: {load}, keys: 5000)");
        let found = bench.json(&["capacity", "model.yaml", "--healthy", &load]);
        let healthy = day(&found, "healthy");
        assert_near(&healthy["capacity"], 0.965 * rate, 0.045);
        assert_near(&healthy["bottleneck"]["rate"], rate, 0.04);
        assert!(healthy["low"].as_f64() <= Some(rate) && Some(rate) <= healthy["high"].as_f64(), "{healthy}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_limit_of_the_runs_leaves_the_capacity_open() {
    let bench = graph("cut", "web: {workers: 100, steps: [{Work: 1ms}]}", "");
    let found = bench.json(&["capacity", "model.yaml", "--healthy", "--seeds=2", "--max-events=400000"]);
    let healthy = day(&found, "healthy");
    assert!(healthy["high"].is_null() && healthy["bottleneck"].is_null(), "{healthy}");
    assert!((4e3..2e4).contains(&healthy["capacity"].as_f64().unwrap()), "{healthy}");
    assert!(found["conclusions"].to_string().contains("--max-events"), "{found}");
}

/// Ten pods have a core each, and a request needs one for 40 ms. Their queues grow unevenly.
#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn many_queues_hide_no_overload() {
    let found = Workbench::new("many").json(&[
        "capacity",
        "operations/too-many-connections",
        "--set=services.api.autoscale.min=10",
        "--healthy",
        "--seeds=1",
    ]);
    assert_near(&found["days"][0]["capacity"], 245.0, 0.025);
}

#[test]
fn a_question_without_a_load_or_a_metric_is_refused() {
    let bench = graph("refusals", "web: {workers: 1, steps: [{Work: 10ms}]}", "");
    for (option, says) in [
        ("--require=latncy_p98<=1s", "did you mean \"latency_p98"),
        ("--set=clients=[]", "has no load"),
        ("--require=availability>=99.9", "99.9%"),
    ] {
        let output = bench.squall(&["capacity", "model.yaml", option]);
        assert!(code(&output) == 2 && err(&output).contains(says), "{}", err(&output));
    }
}
