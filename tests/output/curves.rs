//! Tests that `timeseries.csv` and the OpenMetrics export agree with the run's metrics. `cargo xtask readers` gives both
//! to the real parsers.

use serde_json::Value;

use super::table::Table;
use crate::common::{code, err, folder, json, out, squall};

fn exported(arguments: &[&str]) -> String {
    let output = squall(&[&["export"], arguments].concat());
    assert_eq!(code(&output), 0, "{}", err(&output));
    out(&output)
}

/// Returns the curves and the metrics of a run.
fn curves(scenario: &[&str]) -> (Table, Value) {
    let table = Table::parse(&exported(&[scenario, &["--format", "timeseries"]].concat()));
    (table, json(&squall(&[&["run", "--json"], scenario].concat()))["metrics"].take())
}

fn highest(table: &Table, name: &str) -> Option<f64> {
    table.numbers(name).into_iter().reduce(f64::max)
}

/// Integrates a rate over the run.
fn total(table: &Table, name: &str) -> Option<f64> {
    let ends = table.numbers("time_s");
    let lengths = ends.iter().zip([0.0].iter().chain(&ends)).map(|(end, start)| end - start);
    let counts = table.numbers(name).into_iter().zip(lengths).map(|(rate, length)| rate * length);
    Some(counts.filter(|count| !count.is_nan()).sum::<f64>().round())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn out_has_the_exported_curves_with_outcomes_and_roles() {
    let dir = folder("curves-out");
    let run = squall(&["run", "raft/leader-crash", "--json", "--out", dir.to_str().expect("a path")]);
    let text = std::fs::read_to_string(dir.join("timeseries.csv")).expect("the table");
    assert_eq!(text, exported(&["raft/leader-crash", "--format", "timeseries"]));
    let (table, metrics) = (Table::parse(&text), &json(&run)["metrics"]);
    for outcome in ["ok", "failed", "unknown"] {
        assert_eq!(
            total(&table, &format!("{outcome}_per_s")),
            metrics[format!("operations_{outcome}")].as_f64(),
            "{outcome}"
        );
    }
    assert_eq!(highest(&table, "latency_ms_max"), metrics["latency_ms_max"].as_f64());
    let crash = table.numbers("nodes_down").iter().position(|down| *down == 1.0).expect("a crash");
    assert_eq!(table.numbers("faults_injected")[crash], 1.0);
    assert_eq!(table.numbers("role_follower")[crash - 1..=crash], [4.0, 3.0]);
    assert_eq!(table.numbers("nodes_up")[crash - 1..=crash], [5.0, 4.0]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn logs_and_queues_have_their_lag() {
    let (table, metrics) = curves(&["log/consumers-too-slow"]);
    assert_eq!(highest(&table, "lag_readers"), metrics["lag_readers_max"].as_f64());
    let (table, metrics) = curves(&["queue/prefetch"]);
    assert_eq!(highest(&table, "lag_workers"), metrics["queue_depth_max"].as_f64());
    assert_eq!(total(&table, "done_workers_per_s"), metrics["tasks_done"].as_f64());
    assert_eq!(highest(&table, "measure_queue_age_ms_max"), metrics["queue_age_ms_max"].as_f64());
}

#[test]
#[cfg_attr(debug_assertions, ignore = "long; runs with --release")]
fn services_replicas_and_rumors_have_their_curves() {
    let (table, metrics) = curves(&["service/slow-consumer", "--set", "run.duration=20s"]);
    assert_eq!(highest(&table, "service_slow_queue_max"), metrics["measure_queue_max"].as_f64());
    assert_eq!(total(&table, "service_front_requests_per_s"), metrics["operations"].as_f64());
    let (table, metrics) = curves(&["crdt/counter-under-partition"]);
    assert_eq!(highest(&table, "replica_behind_max"), metrics["measure_replica_behind_max"].as_f64());
    let (table, _) = curves(&["gossip/partition-heals"]);
    assert!(highest(&table, "deliveries_pending") > Some(0.0));
    let (table, _) = curves(&["gossip/lossy"]);
    let heard = table.numbers("nodes_heard");
    assert!(heard.is_sorted() && heard[0] < heard[heard.len() - 1], "{heard:?}");
}

#[test]
fn a_window_and_a_step_select_the_rows() {
    let arguments = ["raft/healthy", "--format", "timeseries", "--until", "2s", "--step", "250ms"];
    let whole = Table::parse(&exported(&arguments));
    let part = Table::parse(&exported(&[&arguments[..], &["--from", "1.5s"]].concat()));
    assert_eq!(part.texts("time_s"), ["1.75", "2"]);
    for name in ["ok_per_s", "latency_ms_p99", "role_follower"] {
        assert_eq!(part.texts(name), whole.texts(name)[6..], "{name}");
    }
}

#[test]
fn openmetrics_has_timestamps_and_ends_with_the_totals() {
    let run = ["raft/healthy", "--until", "2s", "--format"];
    let text =
        exported(&[&run[..], &["openmetrics", "--step", "1s", "--start", "2001-09-09T01:46:40Z"]].concat());
    assert_eq!(
        text,
        exported(&[&run[..], &["prometheus", "--step", "1s", "--start", "1000000000"]].concat())
    );
    assert!(text.ends_with("\n# EOF\n"));
    let times = text
        .lines()
        .filter(|line| line.contains("outcome=\"ok\""))
        .filter_map(|line| line.rsplit(' ').next());
    assert_eq!(times.collect::<Vec<_>>(), ["1000000000.000", "1000000001.000", "1000000002.000"]);
    let totals = exported(&[&run[..], &["prometheus"]].concat());
    let parts = ["outcome=\"ok\"", "le=\"0.005\"", "_count{", "name=\"availability\""];
    for part in parts {
        let total = totals.lines().find(|line| line.contains(part)).expect(part);
        assert!(text.contains(&format!("\n{total} 1000000002.000\n")), "{total}");
    }
}

#[test]
fn a_wrong_step_or_start_is_refused_with_a_remedy() {
    for (arguments, remedy) in [
        (&["timeseries", "--step", "1us"][..], "100000 intervals; use --step 20us or longer"),
        (&["openmetrics", "--step", "0s"], "use --step 10ms or longer"),
        (&["csv", "--step", "1s"], "--step requires --format timeseries"),
        (&["timeseries", "--start", "now"], "--start requires --format openmetrics"),
        (&["openmetrics", "--start", "2026-02-30"], "such as 2026-03-01T12:00:00Z"),
        (&["openmetrics", "--start", "now-99years"], "now-4h"),
    ] {
        let output = squall(&[&["export", "raft/healthy", "--until", "2s", "--format"], arguments].concat());
        assert!(code(&output) == 2 && err(&output).contains(remedy), "{arguments:?}: {}", err(&output));
    }
}
