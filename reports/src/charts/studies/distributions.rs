//! Charts each metric's distribution over many seeds: a histogram with the median, the middle 95% of runs, and failed
//! runs marked.
//!
//! The heading gives the failure rate with its 95% binomial interval. Means are omitted because they hide the tails.

use checks::stats::proportion::Proportion;
use sim_core::types::number::counted;

use crate::data::distributions::{Distributions, Histogram};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::heading;
use crate::draw::number::{short, unit_suffix, whole};
use crate::draw::sheets::Sheets;
use crate::draw::style::{
    ALARM, BLUE, Color, GREEN, GRID, INK, LABEL, Layout, MARGIN, MUTED, PAPER, SMALL, VERMILLION,
};
use crate::draw::text::fit;

/// Number of panels per row.
const COLUMNS: usize = 3;
/// The height of a panel with its heading and axis.
const PANEL_HEIGHT: f64 = 228.0;
/// The gap between panels.
const GAP: f64 = 34.0;
/// Maximum number of metrics drawn.
const METRICS_MAX: usize = 30;

/// Draws the metric distributions of an exploration (one scenario run with many seeds).
#[must_use]
pub fn sheets(input: &Distributions, layout: Layout) -> Vec<String> {
    let scenario = if input.scenario.is_empty() { "unnamed scenario" } else { &input.scenario };
    let name = format!("{scenario} · {}", counted(input.seeds.len() as u64, "seed"));
    let summary_line = subtitle(input);
    let head = |canvas: &mut Canvas| {
        let top = heading(canvas, "distributions over seeds", &name, &summary_line) + 4.0;
        verdicts(canvas, input, top)
    };
    let mut sheets = Sheets::new("distributions", layout, &head);
    let shown = &input.metrics;
    let columns = if layout == Layout::Phone { 1 } else { COLUMNS };
    let width = (layout.width() - 2.0 * MARGIN - GAP * (columns - 1) as f64) / columns as f64;
    for row in shown[..shown.len().min(METRICS_MAX)].chunks(columns) {
        sheets.add(&|canvas, top| {
            for (column, metric) in row.iter().enumerate() {
                let x = MARGIN + column as f64 * (width + GAP);
                panel(canvas, input, metric, Rect::new(x, top, width, PANEL_HEIGHT - 20.0));
            }
            top + PANEL_HEIGHT
        });
    }
    if shown.len() > METRICS_MAX {
        sheets.note(&format!("and {} more metrics", shown.len() - METRICS_MAX));
    }
    sheets.finish(&format!("Distributions over seeds of {scenario}"), &summary_line)
}

/// Draws the bar of passed, undecided and failed runs. Returns the y coordinate below it.
fn verdicts(canvas: &mut Canvas, input: &Distributions, top: f64) -> f64 {
    let runs = input.seeds.len();
    if runs == 0 {
        return top;
    }
    let bad = &input.failed;
    let bar = Rect::new(MARGIN, top + 2.0, canvas.width() - 2.0 * MARGIN, 20.0);
    canvas.rect(bar, &Paint::solid(Color(0xbfe3d7)).outlined(GREEN, 1.0));
    // Draw each failure at its seed's position, so that clusters of failures are visible.
    let wide = (bar.w / runs as f64).max(2.0);
    for (indexes, color) in [(&input.undecided, GRID), (bad, VERMILLION)] {
        let mut last = f64::NEG_INFINITY;
        for x in indexes.iter().map(|run| bar.x + bar.w * *run as f64 / runs as f64) {
            // A nearer stripe would add nothing to the last one.
            if x - last >= 1.0 {
                canvas.rect(Rect::new(x.min(bar.right() - wide), bar.y, wide, bar.h), &Paint::solid(color));
                last = x;
            }
        }
    }
    let first = input.seeds.first().copied().unwrap_or(0);
    let last = input.seeds.last().copied().unwrap_or(0);
    let y = bar.bottom() + 18.0;
    canvas.text(bar.x, y, &format!("seed {first}"), &SMALL.color(MUTED));
    canvas.text(bar.right(), y, &format!("seed {last}"), &SMALL.color(MUTED).end());
    let text = if bad.is_empty() && input.undecided.is_empty() {
        "every run passed".to_string()
    } else if bad.is_empty() {
        format!("{} without a verdict (grey)", counted(input.undecided.len() as u64, "run"))
    } else {
        let first = bad.first().map_or(0, |run| input.seeds[*run]);
        format!("{} failed (stripes), the first at seed {first}", whole(bad.len() as u64))
    };
    let y = if canvas.is_phone() { y + 20.0 } else { y };
    canvas.text(canvas.width() / 2.0, y, &text, &SMALL.bold().middle());
    y + 22.0
}

/// Draws one metric's histogram panel.
fn panel(canvas: &mut Canvas, input: &Distributions, metric: &Histogram, rect: Rect) {
    let Histogram { name, unit, runs, quantiles: (low, median, high), axis, bins, failed_bins, failed } =
        metric.clone();
    let heading = if unit.is_empty() || unit == "/s" { name } else { format!("{name} ({unit})") };
    canvas.text(rect.x, rect.y + 14.0, &fit(&heading, LABEL.size, true, rect.w), &LABEL.bold());
    let unit = unit_suffix(unit);
    let mut summary = format!("median {}{unit}, 95% in {} – {}", short(median), short(low), short(high));
    if runs < input.seeds.len() {
        summary.push_str(&format!(", {} runs", whole(runs as u64)));
    }
    canvas.text(rect.x, rect.y + 33.0, &fit(&summary, SMALL.size, false, rect.w), &SMALL.color(MUTED));
    let max_count = bins.iter().copied().max().unwrap_or(0);
    let plot = Rect::new(rect.x + 54.0, rect.y + 60.0, rect.w - 62.0, rect.h - 94.0);
    let mut y = Axis::from_zero(max_count as f64, 2, "runs");
    y.to = max_count as f64 * 1.04;
    y.ticks.retain(|(tick, _)| tick.fract() == 0.0 && *tick <= y.to);
    for (tick, text) in &mut y.ticks {
        *text = crate::draw::number::fixed(*tick, 0);
    }
    let chart = Chart { rect: plot, x: axis, y };
    chart.histogram(canvas, &bins, Paint::solid(Color(0xa9d2ef)));
    chart.histogram(canvas, &failed_bins, Paint::solid(VERMILLION));
    marks(canvas, &chart, (low, median, high), failed);
    chart.x_axis(canvas);
    chart.y_axis(canvas);
}

/// Draws the median, the 95% bracket above the histogram, and a triangle below it for each failed run.
fn marks(canvas: &mut Canvas, chart: &Chart, (low, median, high): (f64, f64, f64), mut failed: Vec<f64>) {
    chart.vertical_rule(canvas, median, Paint::line(INK, 2.0).dashed("5 3"));
    let above = chart.strip(chart.rect.y - 8.0, 0.0, 1.0);
    above.x_error_bar(canvas, [low, median, high], 0.0, 8.0, Paint::solid(BLUE).outlined(BLUE, 2.4));
    failed.dedup_by(|a, b| (*a - *b).abs() < 3.0 * chart.pixel_size().0);
    let below = chart.strip(chart.rect.bottom() + 5.0, 0.0, 1.0);
    for value in failed {
        below.triangle(canvas, (value, 0.0), 6.0, Paint::solid(ALARM).outlined(PAPER, 0.8));
    }
}

fn subtitle(input: &Distributions) -> String {
    let runs = input.seeds.len();
    if runs == 0 {
        return "no runs".into();
    }
    let bad = input.failed.len();
    let counts = format!("{} of {} failed", whole(bad as u64), counted(runs as u64, "run"));
    let interval = Proportion { hits: bad as u64, runs: runs as u64 }.bounds();
    let triangles = if bad == 0 { "" } else { " · triangles: failed runs" };
    format!("{counts} ({interval}, with 95% confidence) · dot: median · bracket: middle 95%{triangles}")
}
