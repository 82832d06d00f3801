//! Exports a run in Prometheus text format 0.0.4: operation counts by outcome, a latency histogram in seconds, and all
//! metrics. This format has one sample per series, so `openmetrics` has the samples over time.

use std::io::{self, Write};

use checks::metric;
use sim_core::records::Record;
use sim_core::{Outcome, Time};

use super::Run;
use crate::format::limits::reached;
use crate::runner::verdicts::phases;

/// Upper bounds of the histogram's buckets, in seconds.
pub(super) const BOUNDS: [f64; 16] =
    [0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0];

pub(super) fn write(run: &mut Run<'_>, out: &mut dyn Write) -> io::Result<Record> {
    let record = run.record();
    let run_label = run_labels(run);
    let entries = run.operations(&record);
    let name = "squall_operations_total";
    writeln!(out, "# HELP {name} Operations of clients by how they ended.\n# TYPE {name} counter")?;
    for outcome in ["ok", "failed", "unknown"] {
        let is_it = |actual: &Outcome| match actual {
            Outcome::Ok(_) => outcome == "ok",
            Outcome::Failed(_) => outcome == "failed",
            Outcome::Unknown(_) => outcome == "unknown",
        };
        let count = entries.iter().filter(|entry| is_it(&entry.outcome)).count();
        writeln!(out, "{name}{{{run_label},outcome=\"{outcome}\"}} {count}")?;
    }
    let latencies = || {
        let succeeded = entries.iter().filter(|entry| entry.is_ok());
        succeeded.map(|entry| entry.completed.since(entry.invoked).as_secs_f64())
    };
    let name = "squall_operation_duration_seconds";
    writeln!(out, "# HELP {name} Latency of operations that succeeded.\n# TYPE {name} histogram")?;
    for bound in BOUNDS {
        let count = latencies().filter(|latency| *latency <= bound).count();
        writeln!(out, "{name}_bucket{{{run_label},le=\"{bound}\"}} {count}")?;
    }
    let (sum, count) = (latencies().fold(0.0, |sum, latency| sum + latency), latencies().count());
    writeln!(out, "{name}_bucket{{{run_label},le=\"+Inf\"}} {count}")?;
    writeln!(out, "{name}_sum{{{run_label}}} {sum}\n{name}_count{{{run_label}}} {count}")?;
    write_metrics(run, &record, "", out)?;
    Ok(record)
}

/// Returns the labels that every sample of a run has.
pub(super) fn run_labels(run: &Run<'_>) -> String {
    format!("scenario=\"{}\",seed=\"{}\"", escaped(&run.loaded.name), run.seed)
}

/// Writes the run's metrics as `squall_metric`. `suffix` follows each value.
pub(super) fn write_metrics(
    run: &mut Run<'_>,
    record: &Record,
    suffix: &str,
    out: &mut dyn Write,
) -> io::Result<()> {
    if run.from > Time::ZERO {
        run.notes.push("--from leaves out squall_metric, because metrics cover a run from its start".into());
    } else if reached(&run.loaded.scenario, record).is_none() {
        let (name, run_label) = ("squall_metric", run_labels(run));
        writeln!(out, "# HELP {name} Metrics of the run by the names of `squall list metrics`.")?;
        writeln!(out, "# TYPE {name} gauge")?;
        // End the load phase at the end of the window, so that rates and outages exclude the time after it.
        let mut phases = phases(&run.loaded.scenario);
        phases.stop_at = phases.stop_at.min(run.until);
        let mut metrics = metric::compute(record, &phases);
        metrics.retain(|metric, value| value.is_finite() && run.loaded.scenario.has_metric(metric));
        for (metric, value) in &metrics {
            writeln!(out, "{name}{{{run_label},name=\"{}\"}} {value}{suffix}", escaped(metric))?;
        }
    }
    Ok(())
}

fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}
