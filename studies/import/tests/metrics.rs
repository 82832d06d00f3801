//! Tests that metrics count once, and for the right service.

use std::fmt::Write as _;

use import::{Basis, Imported};
use serde_json::json;

use crate::common::{Traces, has_note, import, service, summary};
use crate::manifests::traces;

/// Imports traces of 10 requests a second with two scrapes. A series has a counter's rate, or a gauge's value.
fn with(series: &[(&str, f64)]) -> Imported {
    beside(&traces(), series, 0.0)
}

/// The first scrape is `delay` seconds after the start of `sample`.
fn beside(traces: &str, series: &[(&str, f64)], delay: f64) -> Imported {
    let scrape = |seconds: f64| {
        let mut text = String::new();
        for (name, value) in series {
            let is_counter = name.contains("_total") || name.contains("_count");
            let value = if is_counter { value * seconds } else { *value };
            _ = writeln!(text, "{} {value} {}", name.replace('\'', "\""), 1e12 + 1e3 * seconds);
        }
        text
    };
    import(&[traces, &scrape(delay), &scrape(delay + 100.0)]).unwrap()
}

#[track_caller]
fn check_rate(series: &[(&str, f64)], expected: u32) {
    let imported = with(series);
    assert_eq!(summary(&imported, "front").rate.unwrap().round() as u32, expected, "{:?}", imported.notes);
}

#[test]
fn the_labels_of_collectors_and_operators_hide_no_requests() {
    check_rate(&[("http_requests_total{job='shop/front'}", 50.0)], 50);
    check_rate(&[("http_requests_total{job='otel',exported_job='front'}", 50.0)], 50);
    check_rate(&[("http_requests_total{job='front',namespace='shop',endpoint='metrics'}", 50.0)], 50);
}

#[test]
fn only_the_requests_that_a_service_receives_are_its_load() {
    for other in [
        "cache_requests_total{job='front'}",
        "http_server_requests_seconds_count{job='front',uri='/actuator/health'}",
        "istio_requests_total{app='front',reporter='source',destination_service_name='PassthroughCluster'}",
    ] {
        check_rate(&[(other, 900.0), ("front_requests_total{job='front'}", 50.0)], 50);
    }
}

#[test]
fn a_process_that_two_servers_scrape_counts_once() {
    let series = [("a", 0), ("a", 1), ("b", 1)].map(|(instance, server)| {
        format!("http_requests_total{{job='front',instance='{instance}',prometheus_replica='{server}'}}")
    });
    check_rate(&series.each_ref().map(|name| (name.as_str(), 25.0)), 50);
}

/// A tenth of 100 requests a second, which two pods handle in 40 ms.
fn sample() -> String {
    let mut traces = Traces::default();
    for index in 0..1000 {
        let start = 1e12 - 1e9 + 100.0 * index as f64;
        traces.root("api", (start, start + 40.0));
        traces.spans[index]["tags"] = json!({ "k8s.pod.name": format!("api-{}", index % 2) });
    }
    traces.text()
}

#[test]
fn a_second_environment_is_ignored_or_named() {
    for (own, other, rate, note) in [
        ("namespace='prod'", "namespace='blue'", 100, "ignored its metrics from blue"),
        ("namespace='shop'", "namespace='shop-staging'", 100, "ignored its metrics from shop-staging"),
        ("namespace='qa',pod='api-0'", "namespace='prod'", 200, "ignored its metrics from prod"),
        ("namespace='blue'", "namespace='green'", 130, "blue and green, and are added up"),
    ] {
        let [own, other] = [own, other].map(|labels| format!("http_requests_total{{job='api',{labels}}}"));
        let imported = beside(&sample(), &[(&own, 100.0), (&other, 30.0)], 0.0);
        assert_eq!(summary(&imported, "api").rate.unwrap().round() as u32, rate, "{own}");
        assert!(has_note(&imported, note), "{:?}", imported.notes);
    }
}

#[test]
fn a_counter_of_some_pods_is_scaled_and_one_of_another_period_is_named() {
    let series = [("http_requests_total{pod='api-0'}", 50.0)];
    let imported = beside(&sample(), &series, 0.0);
    assert_eq!(summary(&imported, "api").rate.unwrap().round() as u32, 100);
    assert!(has_note(&imported, "handled 50%") && !has_note(&imported, "another period"));
    assert!(has_note(&beside(&sample(), &series, 5e4), "cover another period"));
}

#[test]
fn the_size_of_an_idle_pool_is_only_an_upper_bound() {
    for (size, basis, range) in
        [(3.0, Basis::Measured, None), (10.0, Basis::Guessed, None), (200.0, Basis::Guessed, Some((3, 200)))]
    {
        let series = [
            ("http_requests_total{job='api'}", 100.0),
            ("process_cpu_seconds_total{job='api'}", 0.1),
            ("go_sched_gomaxprocs_threads{job='api'}", 4.0),
            ("tomcat_threads_config_max_threads{job='api'}", size),
        ];
        let imported = beside(&sample(), &series, 0.0);
        let api = summary(&imported, "api");
        assert_eq!((api.capacity, api.ranges.workers), (basis, range), "{size}");
    }
}

#[test]
fn the_total_of_a_pod_adds_no_cpu_time() {
    let series = [
        ("container_cpu_usage_seconds_total{pod='api-0',container='api'}", 0.03),
        ("container_cpu_usage_seconds_total{pod='api-0'}", 0.04),
    ];
    assert_eq!(service(&with(&series), "api")["cpu_share"], "30%");
}

#[test]
fn two_scrapes_of_a_gauge_are_one_instance() {
    assert_eq!(summary(&with(&[("puma_max_threads{pod='api-0'}", 8.0)]), "api").instances, 1);
}

#[test]
fn a_limit_of_a_library_or_the_kernel_is_no_pool_of_workers() {
    for (name, workers) in [
        ("worker_pool_size", 8),
        ("api_pool_size", 8),
        ("mongodb_driver_pool_size", 1000),
        ("httpcomponents_httpclient_pool_route_max_default", 1000),
        ("worker_batch_size", 1000),
        ("container_threads_max", 1000),
        ("node_processes_max_threads", 1000),
    ] {
        assert_eq!(
            service(&with(&[(&format!("{name}{{job='api'}}"), 8.0)]), "api")["workers"],
            workers,
            "{name}"
        );
    }
}

fn reply(series: &serde_json::Value, warnings: &[&str]) -> String {
    json!({ "status": "success", "data": { "resultType": "matrix", "result": [series] }, "warnings": warnings }).to_string()
}

#[test]
fn a_native_histogram_counts_requests() {
    let sample = |at: f64, count: &str| json!([1e9 + at, { "count": count, "buckets": [[0, "0.0625", "0.125", count]] }]);
    let series = json!({
        "metric": { "__name__": "http_server_request_duration_seconds", "job": "front" },
        "histograms": [sample(0.0, "100"), sample(10.0, "1100")],
    });
    let imported = import(&[&traces(), &reply(&series, &[])]).unwrap();
    assert_eq!(summary(&imported, "front").rate.unwrap().round(), 100.0, "{:?}", imported.notes);
}

#[test]
fn a_name_in_quotes_is_a_name() {
    check_rate(&[("process_open_fds", 9.0), ("{'http.requests_total','service.name'='front'}", 50.0)], 50);
}

#[test]
fn what_a_reply_has_besides_samples_is_named() {
    let series =
        json!({ "metric": { "__name__": "http_requests_total", "job": "front" }, "summaries": [[0, "1"]] });
    let imported = import(&[&traces(), &reply(&series, &["partial response"])]).unwrap();
    for part in [
        "ignored the fields `summaries`",
        "without a number of http_requests_total",
        "warns: partial response",
    ] {
        assert!(has_note(&imported, part), "{part}: {:?}", imported.notes);
    }
}
