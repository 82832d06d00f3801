//! Tests of what users see of a service graph: names in stories, tables, charts, and the summary of a comparison.

use crate::common::{err, folder, json, out, squall};

/// A pool of 2 and a consumer that finishes 50 messages a second, under 100 requests a second.
const GRAPH: &str = r#"(
    model: Service(
        services: {
            "api": (workers: 32, pools: {"db": (size: 2)}, steps: [Work("1ms")], routes: {
                "checkout": [Hold(pool: "db", steps: [Wait("15ms")]), Publish((to: "orders"))],
            }),
            "billing": (workers: 1, steps: [Work("20ms")]),
        },
        topics: {"orders": (subscriptions: [(deliver: (to: "billing"), attempts: 3)])},
        window: "200ms",
    ),
    load: {"api/checkout": "100/s"},
    run: (duration: "2s"),
)"#;

fn graph(test: &str) -> (String, std::path::PathBuf) {
    let dir = folder(&format!("service-output/{test}"));
    std::fs::write(dir.join("graph.ron"), GRAPH).expect("a file");
    (dir.join("graph.ron").display().to_string(), dir)
}

/// Returns the cells of the table row that begins with `name`.
fn row<'a>(text: &'a str, name: &str) -> Vec<&'a str> {
    let line = text.lines().find(|line| line.trim_start().starts_with(name));
    let cells = line.unwrap_or_else(|| panic!("no row {name}: {text}")).split("  ");
    cells.map(str::trim).filter(|cell| !cell.is_empty()).collect()
}

#[test]
fn stories_name_routes_and_services() {
    let trace = out(&squall(&["replay", &graph("stories").0, "--until", "100ms"]));
    assert!(trace.contains("api/checkout request 1") && trace.contains(" of checkout"), "{trace}");
    let story = out(&squall(&["diagnose", "lesson/retry-storm", "--all", "--brief"]));
    assert!(story.contains("c0 sends \"shop request "), "{story}");
    assert!(!trace.contains("invoke m") && !story.contains("invoke m"), "{trace}{story}");
}

#[test]
fn a_deadlock_is_a_key_moment_and_its_diagnosis_says_who_waits() {
    let steps = r#"[Hold(pool: "db", steps: [Wait("20ms"), Hold(pool: "db", steps: [Wait("1ms")])])]"#;
    let (file, twice) = (graph("deadlock").0, format!("model.Service.services.api.routes.checkout={steps}"));
    let text = out(&squall(&["run", &file, "--set", &twice, "--all"]));
    assert!(text.contains("the requests that wait for api/db are in a deadlock"), "{text}");
    assert!(row(&text, "api/db")[5].starts_with("at "), "{text}");
    let story = out(&squall(&["diagnose", &file, "--set", &twice]));
    assert!(story.contains("2 requests on api0 hold a unit of pool \"db\""), "{story}");
}

#[test]
fn a_run_lists_and_charts_subscriptions_and_pools() {
    let (file, dir) = graph("tables");
    let dir = dir.join("out");
    let run = squall(&["run", &file, "--all", "--out", dir.to_str().expect("a path")]);
    let text = out(&run) + &err(&run);
    assert_eq!(row(&text, "api/db")[1..3], ["2", "2"], "the pool has 2 units, and both were in use");
    let lag: u64 = row(&text, "orders/billing")[5].parse().expect("the highest lag");
    assert!((60..140).contains(&lag), "the consumer falls behind by 50 messages a second: {text}");
    let read = |name: &str| std::fs::read_to_string(dir.join(name)).expect(name);
    assert!(read("lag.svg").contains(&format!("orders/billing is {lag} messages behind")));
    assert!(read("publish-to-done.svg").contains("orders/billing finishes a message up to"));
    assert!(read("pools-and-locks.svg").contains("waiting for api/db"));
    assert!(read("report.html").contains("<h2>Pools and locks"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn the_lag_chart_of_a_log_or_a_queue_agrees_with_its_metric() {
    for (scenario, group) in [("log/committed-before-work", "billing"), ("queue/mirrored-loses", "workers")] {
        let dir = folder(&format!("service-output/{scenario}"));
        let run = json(&squall(&["run", scenario, "--json", "--out", dir.to_str().expect("a path")]));
        let lag = run["metrics"][format!("lag_{group}_max")].as_f64().expect("the metric") as u64;
        let chart = std::fs::read_to_string(dir.join("lag.svg")).expect("a chart").replace(',', "");
        assert!(chart.contains(&format!("{group} is {lag} messages behind")), "{scenario}: {lag}");
        assert!(dir.join("publish-to-done.svg").exists(), "{scenario}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn a_comparison_without_metrics_fits_one_screen() {
    let compare =
        |more: &[&str]| squall(&[&["compare", "lesson/retry-storm", "--seeds", "14"], more].concat());
    let text = out(&compare(&[]));
    assert!(text.lines().count() <= 35, "{text}");
    let availability = row(&text, "availability");
    assert!(!availability[2].ends_with('*') && availability[3].ends_with('*'), "{text}");
    assert!(text.contains("lesson/retry-storm: an outage in 14 of 14 runs"), "{text}");
    assert!(!text.contains("\n  crashes"), "a metric that is the same in all runs has no row: {text}");
    let count = json(&compare(&["--json"]))["metrics"].as_object().expect("metrics").len();
    assert!(text.contains(&format!("For all {count} metrics: --all")), "{text}");
    assert_eq!(out(&compare(&["--all"])).matches("difference from baseline").count(), count);
}

#[test]
fn many_candidates_have_a_row_each() {
    let vary = "model.Service.services.billing.workers=1,2,3,4,5,6,7";
    let concurrent = "model.Service.topics.orders.subscriptions[0].concurrency=8";
    let text =
        out(&squall(&["compare", &graph("rows").0, "--set", concurrent, "--vary", vary, "--seeds", "2"]));
    assert_eq!(row(&text, "workers=7").len(), row(&text, "candidate").len(), "{text}");
    assert!(text.lines().count() <= 21, "{text}");
}
