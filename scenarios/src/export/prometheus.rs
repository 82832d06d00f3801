//! Prometheus' text format 0.0.4: how operations ended, a histogram of their latencies in seconds, and all metrics of the run.

use std::fmt::Write as _;

use sim_core::history::Outcome;
use sim_core::lists::CollectVec as _;

use super::Run;

/// Upper bounds of the histogram, in seconds.
const BOUNDS: [f64; 16] =
    [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0];

pub(super) fn write(run: &Run<'_>) -> String {
    let mut text = String::new();
    let run_label = format!("scenario=\"{}\",seed=\"{}\"", escaped(&run.loaded.name), run.seed);
    let entries = || run.record().history.entries.iter().filter(|entry| entry.invoked <= run.until);
    // Writing to a string does not fail.
    let _ = writeln!(
        text,
        "# HELP squall_operations_total Operations of clients by how they ended.\n# TYPE squall_operations_total counter"
    );
    for outcome in ["ok", "failed", "unknown"] {
        let is_it = |own: &Outcome| match own {
            Outcome::Ok(_) => outcome == "ok",
            Outcome::Failed(_) => outcome == "failed",
            Outcome::Unknown(_) => outcome == "unknown",
        };
        let count = entries().filter(|entry| is_it(&entry.outcome)).count();
        let _ = writeln!(text, "squall_operations_total{{{run_label},outcome=\"{outcome}\"}} {count}");
    }
    let latencies: Vec<f64> = entries()
        .filter(|entry| entry.is_ok())
        .map(|entry| entry.completed.since(entry.invoked).as_secs_f64())
        .collect_vec();
    let name = "squall_operation_duration_seconds";
    let _ = writeln!(text, "# HELP {name} Latency of operations that succeeded.\n# TYPE {name} histogram");
    for bound in BOUNDS {
        let count = latencies.iter().filter(|latency| **latency <= bound).count();
        let _ = writeln!(text, "{name}_bucket{{{run_label},le=\"{bound}\"}} {count}");
    }
    let (sum, count) = (latencies.iter().sum::<f64>(), latencies.len());
    let _ = writeln!(text, "{name}_bucket{{{run_label},le=\"+Inf\"}} {count}");
    let _ = writeln!(text, "{name}_sum{{{run_label}}} {sum}\n{name}_count{{{run_label}}} {count}");
    let _ = writeln!(
        text,
        "# HELP squall_metric Metrics of the run by the names of `squall list metrics`.\n# TYPE squall_metric gauge"
    );
    for (metric, value) in run.outcome.metrics.iter().filter(|(_, value)| value.is_finite()) {
        let _ = writeln!(text, "squall_metric{{{run_label},name=\"{}\"}} {value}", escaped(metric));
    }
    text
}

fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}
