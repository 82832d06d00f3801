//! A time-series line chart below the fault strip, shared by several plots.
//!
//! Each series has one (time, value) point per window. A line has a gap where its node reported nothing for several
//! windows. Only the series with the highest peaks are drawn; the legend counts the rest.

use sim_core::records::Record;

use crate::charts::frames::fault_strip::FaultStrip;
use crate::data::lanes::end_ns;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::heading::{heading, run_name};
use crate::draw::style::{LABEL, MARGIN, MUTED, SERIES, SLIDE_WIDTH, SMALL};
use crate::draw::text::fit;

/// X coordinate at which the time axis starts.
const LEFT: f64 = 156.0;
/// Maximum points per line. Denser data is downsampled, keeping each bin's maximum.
const POINTS_MAX: usize = 450;

/// One time series.
#[derive(Clone, Debug)]
pub struct Line {
    /// Name shown in the legend.
    pub name: String,
    /// Summary shown next to the name in the legend, such as the peak value.
    pub said: String,
    /// (time in nanoseconds, value) pairs, in time order.
    pub points: Vec<(u64, f64)>,
}

impl Line {
    /// Returns the peak value.
    #[must_use]
    pub fn greatest(&self) -> f64 {
        self.points.iter().map(|(_, value)| *value).fold(0.0, f64::max)
    }
}

/// Returns the line with the highest peak.
#[must_use]
pub fn highest(lines: &[Line]) -> Option<&Line> {
    // Reverse, so that the first line wins a tie.
    lines.iter().rev().max_by(|a, b| a.greatest().total_cmp(&b.greatest()))
}

/// Titles and layout options of a time-series chart.
#[derive(Clone, Copy, Debug)]
pub struct ChartOptions<'a> {
    /// Short chart name, also used as the prefix of SVG element IDs.
    pub picture: &'a str,
    /// Chart width in pixels.
    pub width: f64,
    /// Subtitle below the heading.
    pub story: &'a str,
    /// Title of the y axis, including its unit.
    pub axis: &'a str,
    /// The y axis extends to at least this value.
    pub at_least: f64,
    /// Y value of an optional horizontal reference line.
    pub level: Option<f64>,
}

/// Draws the lines with a linear y axis from zero. Returns `None` if there is no data.
#[must_use]
pub fn over_time(record: &Record, lines: Vec<Line>, options: ChartOptions<'_>) -> Option<String> {
    over_time_with_axis(record, lines, options, |greatest| Axis::from_zero(greatest, 5, options.axis))
}

/// Like `over_time`, but calls `axis` with the largest value shown to build the y axis.
#[must_use]
pub fn over_time_with_axis(
    record: &Record,
    mut lines: Vec<Line>,
    options: ChartOptions<'_>,
    axis: impl FnOnce(f64) -> Axis,
) -> Option<String> {
    lines.retain(|line| !line.points.is_empty());
    if lines.is_empty() {
        return None;
    }
    let mut order: Vec<usize> = (0..lines.len()).collect();
    order.sort_by(|a, b| lines[*b].greatest().total_cmp(&lines[*a].greatest()));
    let left_out = order.split_off(order.len().min(SERIES.len())).len();
    order.sort_unstable();
    let end = end_ns(record);
    let mut canvas = Canvas::new(options.picture, options.width);
    let mut y = heading(&mut canvas, options.picture, &run_name(record), options.story);
    let width = canvas.width() - LEFT - MARGIN;
    let strip = FaultStrip::new(&record.faults, end, width);
    let strip_top = y + 6.0;
    y += strip.height() + 12.0;
    let shown: Vec<&Line> = order.iter().map(|index| &lines[*index]).collect();
    y = legend(&mut canvas, &shown, left_out, y + 6.0);
    let greatest = shown.iter().map(|line| line.greatest()).fold(options.at_least, f64::max);
    let rect = Rect::new(LEFT, y + 8.0, width, 300.0);
    let chart = Chart { rect, x: Axis::time(end, 10), y: axis(greatest) };
    chart.shade_faults(&mut canvas, &strip.spans());
    chart.grid(&mut canvas);
    if let Some(level) = options.level {
        chart.horizontal_rule(&mut canvas, level, Paint::line(MUTED, 1.4).dashed("2 3"));
    }
    for (index, line) in shown.iter().enumerate() {
        let (color, dash) = SERIES[index];
        for piece in split_at_gaps(&line.points, end) {
            chart.series(&mut canvas, piece, Stroke { color, width: 2.2, dash });
        }
    }
    chart.y_axis(&mut canvas);
    strip.draw_background(&mut canvas, &chart, strip_top);
    strip.draw(&mut canvas, &chart, strip_top);
    let bottom = chart.x_axis(&mut canvas);
    let title = format!("{} of {}", options.picture, run_name(record));
    Some(canvas.finish(bottom + 14.0, &title, options.story))
}

/// Draws the legend: a line sample, name and summary for each series, in two columns if they fit. Returns the y
/// coordinate below it.
fn legend(canvas: &mut Canvas, shown: &[&Line], left_out: usize, top: f64) -> f64 {
    let (left, columns) = if canvas.width() <= SLIDE_WIDTH { (MARGIN, 1) } else { (LEFT, 2) };
    let column = (canvas.width() - left - MARGIN) / columns as f64;
    for (index, line) in shown.iter().enumerate() {
        let (color, dash) = SERIES[index];
        let (row, y) = (index / columns, top + 14.0);
        let (x, y) = (left + column * (index % columns) as f64, y + 23.0 * row as f64);
        canvas.line((x, y - 5.0), (x + 46.0, y - 5.0), &Paint::line(color, 2.6).dashed(dash));
        let summary = fit(&line.said, SMALL.size, false, column * 0.5);
        let name = fit(&line.name, LABEL.size, true, column - 80.0 - SMALL.width(&summary));
        canvas.text(x + 56.0, y, &name, &LABEL.bold());
        canvas.text(x + 66.0 + LABEL.bold().width(&name), y, &summary, &SMALL.color(MUTED));
    }
    let mut y = top + 23.0 * shown.len().div_ceil(columns) as f64;
    if left_out > 0 {
        canvas.text(left, y + 14.0, &format!("{left_out} more, no higher than these"), &SMALL.color(MUTED));
        y += 20.0;
    }
    y + 6.0
}

/// Splits a series at long gaps and downsamples each part.
fn split_at_gaps(points: &[(u64, f64)], end: u64) -> Vec<Vec<(f64, f64)>> {
    let step = points.windows(2).map(|pair| pair[1].0 - pair[0].0).min().unwrap_or(end).max(1);
    let hole = step.saturating_mul(4).max(end / 100);
    let bin = (end / POINTS_MAX as u64).max(1);
    let mut pieces: Vec<Vec<(f64, f64)>> = Vec::new();
    let mut last: Option<u64> = None;
    for (at, value) in points {
        match (last, pieces.last_mut()) {
            (Some(before), Some(piece)) if at - before <= hole => match piece.last_mut() {
                Some(point) if point.0 as u64 / bin == at / bin => point.1 = point.1.max(*value),
                _ => piece.push((*at as f64, *value)),
            },
            _ => pieces.push(vec![(*at as f64, *value)]),
        }
        last = Some(*at);
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::split_at_gaps;

    #[test]
    fn a_hole_ends_a_line() {
        let points = [(10, 1.0), (20, 2.0), (30, 1.0), (500, 4.0), (510, 5.0)];
        let lengths: Vec<usize> = split_at_gaps(&points, 1_000).iter().map(Vec::len).collect();
        assert_eq!(lengths, [3, 2]);
    }
}
