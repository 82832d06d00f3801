//! Exports a run as OpenMetrics 1.0 text with a sample at the end of each interval, which
//! `promtool tsdb create-blocks-from openmetrics` backfills. It has the series of `prometheus`, and the curves of
//! `timeseries` as gauges.

use std::io::{self, Write};

use sim_core::SimDuration;
use sim_core::records::Record;

use super::Run;
use super::curves::operations::{OUTCOMES, outcome_counts};
use super::curves::{self, Grid};
use super::prometheus::{BOUNDS, run_labels, write_metrics};

/// Prometheus truncates timestamps to milliseconds, and rejects two samples with one timestamp.
pub(super) const STEP_MIN: SimDuration = SimDuration::ms(10);

pub(super) fn write(
    run: &mut Run<'_>,
    record: &Record,
    grid: &Grid,
    start_ms: u64,
    out: &mut dyn Write,
) -> io::Result<()> {
    let labels = run_labels(run);
    // The start of the first interval, then the end of each. The last interval counts as whole, so that all steps are
    // equal.
    let timestamp = |steps: usize| {
        let ms = start_ms.saturating_add(grid.after(steps).0 / 1_000_000);
        format!("{}.{:03}", ms / 1_000, ms % 1_000)
    };
    let times: Vec<String> = (0..=grid.count()).map(timestamp).collect();

    let name = "squall_operations";
    writeln!(out, "# HELP {name} Operations of clients by how they ended.\n# TYPE {name} counter")?;
    for (outcome, counts) in OUTCOMES.iter().zip(outcome_counts(record, grid)) {
        let mut total = 0;
        for (count, time) in [0].into_iter().chain(counts).zip(&times) {
            total += count;
            writeln!(out, "{name}_total{{{labels},outcome=\"{outcome}\"}} {total} {time}")?;
        }
    }
    write_histogram(record, grid, &labels, &times, out)?;

    let name = "squall_curve";
    writeln!(
        out,
        "# HELP {name} Curves of the run by the column names of timeseries.csv.\n# TYPE {name} gauge"
    )?;
    for curve in curves::of(record, grid) {
        for (value, time) in curve.values.iter().zip(&times[1..]) {
            let Some(value) = value else { continue };
            writeln!(out, "{name}{{{labels},name=\"{}\"}} {value} {time}", curve.name)?;
        }
    }
    write_metrics(run, record, &format!(" {}", times[grid.count()]), out)?;
    writeln!(out, "# EOF")
}

fn write_histogram(
    record: &Record,
    grid: &Grid,
    labels: &str,
    times: &[String],
    out: &mut dyn Write,
) -> io::Result<()> {
    let name = "squall_operation_duration_seconds";
    writeln!(out, "# HELP {name} Latency of operations that succeeded.\n# TYPE {name} histogram")?;
    writeln!(out, "# UNIT {name} seconds")?;
    let succeeded = record.history.entries.iter().filter(|entry| entry.is_ok());
    let latencies = grid
        .group(succeeded.map(|entry| (entry.completed, entry.completed.since(entry.invoked).as_secs_f64())));
    let (mut buckets, mut count, mut sum) = ([0; BOUNDS.len()], 0, 0.0);
    for (latencies, time) in [Vec::new()].into_iter().chain(latencies).zip(times) {
        for (bound, bucket) in BOUNDS.iter().zip(&mut buckets) {
            *bucket += latencies.iter().filter(|latency| *latency <= bound).count();
            // OpenMetrics writes a whole bound as `1.0`.
            writeln!(out, "{name}_bucket{{{labels},le=\"{bound:?}\"}} {bucket} {time}")?;
        }
        count += latencies.len();
        sum += latencies.iter().sum::<f64>();
        writeln!(out, "{name}_bucket{{{labels},le=\"+Inf\"}} {count} {time}")?;
        writeln!(out, "{name}_count{{{labels}}} {count} {time}\n{name}_sum{{{labels}}} {sum} {time}")?;
    }
    Ok(())
}
