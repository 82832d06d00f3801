//! Charts the latency distribution of successful operations by kind, with a table of percentiles.
//!
//! The y axis spaces 90%, 99% and 99.9% evenly, because systems differ in the tail. The time axis is logarithmic.
//! Failed and unknown operations are only counted: their latency reflects the client's timeout, not the system's speed.

use std::collections::BTreeMap;

use checks::metric::availability::in_flight::outcomes;
use sim_core::records::Record;
use sim_core::types::number::counted;

use crate::data::Run;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Anchor, Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::heading::{heading, run_name};
use crate::draw::labels::LabelLayout;
use crate::draw::number::{duration, whole};
use crate::draw::style::{GRID, INK, LABEL, MARGIN, MUTED, PAPER, SERIES, SLIDE_WIDTH, SMALL};
use crate::draw::text::fit;

/// Percentiles shown in the table.
const PERCENTILES: [(f64, &str); 4] = [(0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (0.999, "p99.9")];
/// Maximum number of operation kinds with a curve. Beyond this, the rarest kinds are merged.
const KINDS_MAX: usize = 4;
/// Maximum number of steps per curve.
const POINTS_MAX: usize = 400;

/// One curve: a name and sorted latencies in nanoseconds.
struct Series {
    name: String,
    sorted: Vec<u64>,
}

/// Draws a run's latency chart. Returns `None` if no operation succeeded.
#[must_use]
pub fn latency(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    let series = series(record);
    let all = series.first()?;
    let (min, greatest) = (*all.sorted.first()?, *all.sorted.last()?);
    let mut canvas = Canvas::new("latency", run.width());
    let summary = subtitle(record, all);
    let top = heading(&mut canvas, "latency", &run_name(record), &summary) + 12.0;
    let rect = Rect::new(104.0, top, canvas.width() - 104.0 - MARGIN - 14.0, 280.0);
    let x = Axis::log_durations(min as f64, greatest as f64, "latency from invocation to answer (log scale)");
    let y = Axis::nines(all.sorted.len(), "share answered within");
    let chart = Chart { rect, x, y };
    chart.grid(&mut canvas);
    let mut taken = LabelLayout::default();
    for (i, series) in series.iter().enumerate().rev() {
        let (color, dash) = SERIES[i % SERIES.len()];
        let points = points(series, &chart);
        let course: Vec<(f64, f64)> = points.iter().map(|(x, y)| (chart.at_x(*x), chart.at_y(*y))).collect();
        taken.add_line(&course);
        chart.series(&mut canvas, points, Stroke { color, width: stroke(i), dash });
    }
    mark_percentiles(&mut canvas, &chart, all, &mut taken);
    let bottom = chart.x_axis(&mut canvas);
    chart.y_axis(&mut canvas);
    let bottom = table(&mut canvas, &series, bottom + 14.0);
    Some(canvas.finish(bottom + 16.0, &format!("Latency of {}", run_name(record)), &summary))
}

fn stroke(i: usize) -> f64 {
    if i == 0 { 3.0 } else { 2.2 }
}

/// Returns a series for all operations, then one per kind (most frequent first) if there are several kinds.
fn series(record: &Record) -> Vec<Series> {
    let mut kinds: BTreeMap<&'static str, Vec<u64>> = BTreeMap::new();
    let mut all = Vec::new();
    for entry in record.history.entries.iter().filter(|entry| entry.is_ok()) {
        let took = entry.completed.since(entry.invoked).0;
        kinds.entry(entry.operation.call.name()).or_default().push(took);
        all.push(took);
    }
    if all.is_empty() {
        return Vec::new();
    }
    let mut by_count: Vec<(String, Vec<u64>)> =
        kinds.into_iter().map(|(name, took)| (name.to_string(), took)).collect();
    by_count.sort_by_key(|(name, took)| (std::cmp::Reverse(took.len()), name.clone()));
    if by_count.len() > KINDS_MAX {
        let rest = by_count.split_off(KINDS_MAX - 1);
        let name = format!("{} other kinds", rest.len());
        by_count.push((name, rest.into_iter().flat_map(|(_, took)| took).collect::<Vec<_>>()));
    }
    let mut series: Vec<Series> = Vec::new();
    if let [(name, _)] = by_count.as_slice() {
        series.push(Series { name: name.clone(), sorted: all });
    } else {
        series.push(Series { name: "all".into(), sorted: all });
        series.extend(by_count.into_iter().map(|(name, sorted)| Series { name, sorted }));
    }
    for series in &mut series {
        series.sorted.sort_unstable();
    }
    series
}

/// Returns the nearest-rank percentile, or `None` if there are too few samples to resolve it.
fn percentile(sorted: &[u64], share: f64) -> Option<u64> {
    let n = sorted.len() as f64;
    if n * (1.0 - share) < 0.999 && share > 0.5 {
        return None;
    }
    checks::stats::summary::percentile(sorted, share)
}

/// Returns the curve's points, downsampled to even steps on the percentile axis.
fn points(series: &Series, chart: &Chart) -> Vec<(f64, f64)> {
    let n = series.sorted.len();
    let mut points: Vec<(f64, f64)> = vec![(series.sorted[0] as f64, 0.0)];
    let mut last_seen = f64::MIN;
    for (i, took) in series.sorted.iter().enumerate() {
        let share = (i + 1) as f64 / n as f64;
        let seen = chart.y.position(share);
        let last = i + 1 == n;
        if last || (seen - last_seen) * POINTS_MAX as f64 >= 1.0 {
            let before = points.last().map_or(0.0, |(_, share)| *share);
            // Draw a step: horizontally to the next latency, then up.
            points.push((*took as f64, before));
            points.push((*took as f64, share.min(chart.y.to)));
            last_seen = seen;
        }
    }
    points
}

/// Marks and labels the percentiles on the curve of all operations.
fn mark_percentiles(canvas: &mut Canvas, chart: &Chart, all: &Series, taken: &mut LabelLayout) {
    for (share, name) in PERCENTILES {
        let Some(took) = percentile(&all.sorted, share) else { continue };
        let (x, y) = (chart.at_x(took as f64), chart.at_y(share));
        let text = format!("{name} {}", duration(took as f64));
        let style = SMALL.bold().halo();
        let mut candidates = Vec::new();
        for away in [0.0, 14.0, 30.0, 50.0] {
            candidates.push((x - 11.0 - away, y - 7.0, style.end()));
            candidates.push((x + 11.0 + away, y + 17.0, style));
            candidates.push((x - 11.0 - away, y + 17.0, style.end()));
            candidates.push((x + 11.0 + away, y - 7.0, style));
            candidates.push((x, y - 14.0 - away, style.middle()));
        }
        chart.dot(canvas, (took as f64, share), 5.5, Paint::solid(SERIES[0].0).outlined(PAPER, 1.5));
        if let Some((text_x, text_y, style)) = taken.place(&text, &candidates, &chart.rect) {
            if (text_x - x).abs() > 12.0 || (text_y - y).abs() > 18.0 {
                let end =
                    if style.anchor == Anchor::Middle { (x, text_y + 3.0) } else { (text_x, text_y - 5.0) };
                canvas.line((x, y), end, &Paint::line(MUTED, 1.0));
            }
            canvas.text(text_x, text_y, &text, &style);
        }
    }
}

/// Draws the percentile table, with a row and a line sample for each curve. Returns the y coordinate below it.
fn table(canvas: &mut Canvas, series: &[Series], top: f64) -> f64 {
    let columns = ["operations", "p50", "p90", "p99", "p99.9", "greatest"];
    // Only three columns fit on a slide.
    let (shown, wide): (&[usize], f64) =
        if canvas.width() <= SLIDE_WIDTH { (&[0, 1, 3], 108.0) } else { (&[0, 1, 2, 3, 4, 5], 128.0) };
    let last = canvas.width() - MARGIN - if shown.len() > 3 { 36.0 } else { 0.0 };
    let right = |index: usize| last - (shown.len() - 1 - index) as f64 * wide;
    let mut y = top + 16.0;
    for (index, column) in shown.iter().enumerate() {
        canvas.text(right(index), y, columns[*column], &LABEL.bold().end());
    }
    canvas.line((MARGIN, y + 8.0), (canvas.width() - MARGIN, y + 8.0), &Paint::line(INK, 1.2));
    for (i, series) in series.iter().enumerate() {
        y += 27.0;
        let (color, dash) = SERIES[i % SERIES.len()];
        let line = Paint::line(color, stroke(i)).dashed(dash);
        canvas.line((MARGIN, y - 5.0), (MARGIN + 46.0, y - 5.0), &line);
        let name = fit(&series.name, LABEL.size, false, 190.0);
        canvas.text(MARGIN + 58.0, y, &name, &LABEL);
        let n = series.sorted.len() as u64;
        let mut cells = vec![whole(n)];
        cells.extend(PERCENTILES.iter().map(|(share, _)| {
            percentile(&series.sorted, *share).map_or_else(|| "–".to_string(), |took| duration(took as f64))
        }));
        cells.push(series.sorted.last().map_or_else(String::new, |took| duration(*took as f64)));
        for (index, column) in shown.iter().enumerate() {
            canvas.text(right(index), y, &cells[*column], &LABEL.end());
        }
        canvas.line((MARGIN, y + 8.0), (canvas.width() - MARGIN, y + 8.0), &Paint::line(GRID, 1.0));
    }
    if series.iter().any(|series| series.sorted.len() < 1000) {
        y += 26.0;
        canvas.text(MARGIN, y, "–: too few operations to tell", &SMALL.color(MUTED));
    }
    y + 8.0
}

fn subtitle(record: &Record, all: &Series) -> String {
    let (ok, failed, unknown) = outcomes(record);
    let summary: Vec<String> = PERCENTILES
        .iter()
        .filter_map(|(share, name)| Some((name, percentile(&all.sorted, *share)?)))
        .map(|(name, took)| format!("{name} {}", duration(took as f64)))
        .collect();
    let left_out = if failed + unknown == 0 {
        String::new()
    } else {
        format!(" · {} failed and {} unknown left out", whole(failed), whole(unknown))
    };
    let summary = if summary.is_empty() { String::new() } else { format!(" · {}", summary.join(", ")) };
    format!("{} that ended ok{summary}{left_out}", counted(ok, "operation"))
}

#[cfg(test)]
mod tests {
    use super::percentile;

    #[test]
    fn percentiles_are_by_nearest_rank_and_honest() {
        let ten: Vec<u64> = (1..=10).collect();
        assert_eq!(percentile(&ten, 0.5), Some(5));
        assert_eq!(percentile(&ten, 0.9), Some(9));
        assert_eq!(percentile(&ten, 0.99), None);
        assert_eq!(percentile(&[7], 0.5), Some(7));
        assert_eq!(percentile(&[7], 0.9), None);
        assert_eq!(percentile(&[], 0.5), None);
        let thousand: Vec<u64> = (1..=1000).collect();
        assert_eq!(percentile(&thousand, 0.999), Some(999));
    }
}
