//! Charts p50, p90 and p99 latency over time, for successful operations binned by invocation time.
//!
//! The y axis is logarithmic if the values span more than a factor of 20, because a linear axis would flatten all but
//! the peaks. `throughput.svg` shows the operations that did not succeed.

use checks::metric::services::graph_stats;

use crate::charts::frames::time_series::{ChartOptions, Line, over_time, over_time_with_axis};
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::draw::axis::Axis;
use crate::draw::number::duration;

const TIME_BINS: u64 = 120;
/// The y axis is logarithmic if max / min exceeds this ratio.
const LOG_SCALE_RATIO: f64 = 20.0;

/// Draws latency percentiles over time. Returns `None` if the run has no services or no successful operations.
#[must_use]
pub fn percentiles(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    graph_stats(record)?;
    let end = end_ns(record);
    let width = end / TIME_BINS + 1;
    let mut bins: Vec<Vec<u64>> = vec![Vec::new(); TIME_BINS as usize];
    for entry in record.history.entries.iter().filter(|entry| entry.is_ok()) {
        if let Some(bin) = bins.get_mut((entry.invoked.0 / width) as usize) {
            bin.push(entry.completed.since(entry.invoked).0);
        }
    }
    for bin in &mut bins {
        bin.sort_unstable();
    }
    let line = |name: &str, share: f64| {
        let mut points = Vec::new();
        for (index, bin) in bins.iter().enumerate().filter(|(_, bin)| !bin.is_empty()) {
            let rank = ((share * bin.len() as f64 - 1e-9).ceil().max(1.0) as usize).min(bin.len());
            points.push((index as u64 * width + width / 2, bin[rank - 1] as f64 / 1e6));
        }
        let max = points.iter().map(|(_, ms)| *ms).fold(0.0, f64::max);
        Line { name: name.to_string(), said: format!("at most {}", duration(max * 1e6)), points }
    };
    let mut lines = vec![line("p50", 0.5), line("p90", 0.9), line("p99", 0.99)];
    let values = || lines.iter().flat_map(|line| line.points.iter().map(|(_, ms)| *ms));
    let (min, greatest) = (values().fold(f64::INFINITY, f64::min), values().fold(0.0, f64::max));
    let words = |axis| ChartOptions {
        picture: "percentiles",
        width: run.width(),
        story: "latency of successful operations, by start time; gaps are windows without a success",
        axis,
        at_least: 0.001,
        level: None,
    };
    if greatest <= LOG_SCALE_RATIO * min {
        return over_time(record, lines, words("milliseconds"));
    }
    for point in lines.iter_mut().flat_map(|line| &mut line.points) {
        point.1 *= 1e6;
    }
    let words = words("latency, logarithmic");
    let axis = |greatest_ns| Axis::log_durations(min * 1e6, greatest_ns, words.axis);
    over_time_with_axis(record, lines, words, axis)
}
