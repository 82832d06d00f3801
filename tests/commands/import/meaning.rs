//! Spans and metrics mean what their specifications say.

use super::workbench::{CLIENT, SERVER, Workbench, app, arrivals, draws, has_note, istio, service};
use crate::common::code;

#[test]
fn only_some_codes_of_grpc_are_errors_of_the_server() {
    for (code, availability) in [("5", 1.0), ("14", 0.8)] {
        let mut bench = Workbench::new("grpc");
        for (index, at) in arrivals(500, 20.0).into_iter().enumerate() {
            bench.request(at, (at + 1.5, at + 11.5), |bench, depth| {
                bench.tag("rpc.system", "grpc");
                bench.tag(
                    "rpc.grpc.status_code",
                    if index % 5 == 0 && (depth > 0 || code == "14") { code } else { "0" },
                );
                if index % 5 == 0 && (depth == 1 || code == "14") {
                    bench.fail();
                }
            });
        }
        bench.import(&["traces.jsonl"]);
        assert!((bench.metric("availability", &[]) - availability).abs() < 0.05, "{code}");
    }
}

#[test]
fn a_consumer_keeps_its_untraced_load_and_a_poll_publishes_nothing() {
    let mut bench = Workbench::new("messages");
    let of_topic = |bench: &mut Workbench, operation: &str| {
        for (key, value) in [("system", "kafka"), ("destination.name", "jobs"), ("operation.type", operation)]
        {
            bench.tag(&format!("messaging.{key}"), value);
        }
    };
    for (index, at) in arrivals(2_000, 50.0).into_iter().enumerate() {
        if index % 10 == 0 {
            let top = bench.span(None, "web", SERVER, (at, at + 3.0));
            bench.span(Some(top), "web", 4, (at + 1.0, at + 2.0));
            of_topic(&mut bench, "send");
        }
        let poll = bench.span(None, "worker", CLIENT, (at + 5.0, at + 6.0));
        of_topic(&mut bench, "receive");
        bench.span(Some(poll), "worker", 5, (at + 6.0, at + 16.0));
        of_topic(&mut bench, "process");
    }
    bench.import(&["traces.jsonl"]);
    let found = bench.json(&[
        "validate",
        "model.yaml",
        "--against",
        "traces.jsonl",
        "--route",
        "worker",
        "--seeds",
        "1",
    ]);
    let rate = found["routes"][0]["rate"]["predicted"].as_f64().unwrap();
    assert!((45.0..55.0).contains(&rate), "{rate}");
}

#[test]
fn a_canary_keeps_its_own_times() {
    let mut bench = Workbench::new("canary");
    for (index, at) in arrivals(500, 20.0).into_iter().enumerate() {
        let (version, time) = if index % 10 == 0 { ("v2", 100.0) } else { ("v1", 10.0) };
        bench.request(at, (at + 1.5, at + 1.5 + time), |_, _| {});
        bench.resource("service.version", version);
    }
    let target = |subset: &str, weight: u32| {
        format!("{{destination: {{host: api, subset: {subset}}}, weight: {weight}}}")
    };
    let rule = format!("{{hosts: [api], http: [{{route: [{}, {}]}}]}}", target("v1", 1), target("v2", 99));
    bench.write("mesh.yaml", istio("VirtualService", &rule)).import(&["traces.jsonl", "mesh.yaml"]);
    assert!((100.0..110.0).contains(&bench.metric("latency_ms_p50", &[])));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_processes_of_a_pod_share_its_requests() {
    for (place, replicas, workers) in [("k8s.pod.name", 2, 4), ("host.name", 2, 4), ("host.name", 8, 1)] {
        let (mut bench, mut free) = (Workbench::new("processes"), [0.0_f64; 8]);
        for (index, (at, work)) in arrivals(3_000, 100.0).into_iter().zip(draws(50.0, 2)).enumerate() {
            let start = free[index % 8].max(at + 1.5);
            free[index % 8] = start + work;
            bench.request(at, (start, start + work), |_, _| {});
            bench.resource(place, &format!("api-{}", index % 8 / 4));
            bench.resource("service.instance.id", &format!("process-{}", index % 8));
        }
        let found = bench
            .write("k8s.yaml", app("api", replicas, "", "{name: api}"))
            .import(&["traces.jsonl", "k8s.yaml"]);
        let api = service(&found, "api");
        assert!(api["instances"] == replicas && api["concurrency"] == workers, "{place}: {api}");
    }
}

#[test]
fn metrics_give_the_rate_the_pool_and_the_cpu_time_of_a_sample() {
    let mut bench = Workbench::new("metrics");
    arrivals(400, 4.0).into_iter().for_each(|at| bench.request(at, (at + 1.5, at + 51.5), |_, _| {}));
    let scrape = |at: u32, pods: &[&str]| -> String {
        let values = [
            ("http_requests_total", 40 * at),
            ("process_cpu_seconds_total", 2 * at / 5),
            ("tomcat_threads_config_max_threads", 8),
        ];
        let line =
            |pod: &str, (name, value)| format!("{name}{{pod=\"{pod}\"}} {value} {}000\n", 1_700_000_000 + at);
        pods.iter().flat_map(|pod| values.map(|value| line(pod, value))).collect()
    };
    let pods = ["api-7d9f8b6c5d-x2x4z", "api-db-0"];
    let found =
        bench.write("all.prom", scrape(0, &pods) + &scrape(100, &pods)).import(&["traces.jsonl", "all.prom"]);
    let api = service(&found, "api");
    assert!((api["rate"].as_f64().unwrap() - 40.0).abs() < 0.5 && api["concurrency"] == 8, "{api}");
    assert!(api["ranges"]["workers"].is_null() && bench.read("model.yaml").contains("cpu_share: 20%"));
    // One scraped pod of three neither lowers the load nor has to carry all of it.
    bench.write("k8s.yaml", app("api", 3, "", "{name: api}"));
    let found = bench.import(&["traces.jsonl", "all.prom", "k8s.yaml", "--sampling=2%"]);
    let api = service(&found, "api");
    assert!(api["rate"].as_f64().unwrap() > 180.0 && api["work_ms"].as_f64().unwrap() > 48.0, "{api}");
    assert!(has_note(&found, "1 of 3 replicas"), "{found}");
}

#[test]
fn two_scrapes_count_their_difference_and_grpc_has_its_own_status() {
    let bench = Workbench::new("scrapes");
    bench.write("model.yaml", "model: {Service: {services: {api: {workers: 99, steps: [{Work: 20ms}]}}}}\nload: {api: 20/s}\nrun: {duration: 9s}");
    for (name, counts) in [("before.prom", [5_000, 0]), ("after.prom", [5_700, 300])] {
        let line = |status: u32, bound: &str, count: u32| {
            format!(
                "istio_request_duration_milliseconds_bucket{{service=\"api\",instance=\"a\",response_code=\"200\",grpc_response_status=\"{status}\",le=\"{bound}\"}} {count}\n"
            )
        };
        let series = |(status, count)| {
            line(status, "10", 0) + &line(status, "25", count) + &line(status, "+Inf", count)
        };
        bench.write(name, [0, 14].into_iter().zip(counts).map(series).collect::<String>());
    }
    let arguments = ["validate", "model.yaml", "--against", "before.prom", "after.prom", "--seeds", "1"];
    let route = bench.json(&arguments)["routes"][0].take();
    assert!(route["requests"] == 1_000 && route["errors"]["observed"] == 0.3, "{route}");
    assert_eq!(code(&bench.squall(&arguments)), 1);
}

const ANSWERS_IN_200_MS: &str = "model: {Service: {services: {api: {workers: 99, steps: [{Work: 200ms}]}}}}\nload: {api: 20/s}\nrun: {duration: 9s}";

#[test]
fn only_the_spans_of_servers_are_requests() {
    let mut scrape = String::new();
    for (kind, name, count, ms) in [("SERVER", "GET /", 1_000, 200.0), ("CLIENT", "SELECT", 5_000, 2.0)] {
        for bound in [5.0, 100.0, 250.0, f64::INFINITY] {
            let labels = format!(
                "service_name=\"api\",span_name=\"{name}\",span_kind=\"SPAN_KIND_{kind}\",le=\"{bound}\""
            );
            let count = if ms <= bound { count } else { 0 };
            scrape
                .push_str(&format!("traces_span_metrics_duration_milliseconds_bucket{{{labels}}} {count}\n"));
        }
    }
    let bench = Workbench::new("span-metrics");
    bench.write("model.yaml", ANSWERS_IN_200_MS).write("scrape.prom", scrape);
    let routes =
        bench.json(&["validate", "model.yaml", "--against", "scrape.prom", "--seeds", "1"])["routes"].take();
    assert!(routes[0]["requests"] == 1_000 && routes[0]["agrees"] == true && routes[1].is_null(), "{routes}");
}

#[test]
fn a_native_histogram_gives_the_percentiles_of_its_period() {
    let (fast, slow) =
        (serde_json::json!([0, "0.001", "0.002", "9000"]), serde_json::json!([0, "0.19", "0.21", "500"]));
    let coarser = serde_json::json!([0, "0.001", "0.004", "9000"]);
    let reply = serde_json::json!({ "data": { "resultType": "matrix", "result": [{
        "metric": { "__name__": "http_server_request_duration_seconds", "job": "api" },
        "histograms": [[0, { "count": "9000", "buckets": [fast] }], [30, { "count": "9500", "buckets": [coarser, slow] }]],
    }] } });
    let bench = Workbench::new("native");
    bench.write("model.yaml", ANSWERS_IN_200_MS).write("reply.json", reply.to_string());
    let route = bench.json(&["validate", "model.yaml", "--against", "reply.json", "--seeds", "1"])["routes"]
        [0]
    .take();
    assert!(route["requests"] == 500 && route["agrees"] == true, "{route}");
    assert!((route["p50_ms"]["observed"].as_f64().unwrap() - 200.0).abs() < 0.1, "{route}");
}
