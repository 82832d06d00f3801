//! Charts a healthy system's latency and availability over its load.

use crate::data::capacity::CapacityReport;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::{LegendEntry, draw_legend, heading};
use crate::draw::sheets::Sheets;
use crate::draw::style::{BLUE, GREEN, INK, Layout, MARGIN, ORANGE, VERMILLION};

const LEFT: f64 = 104.0;
const LATENCY_HEIGHT: f64 = 240.0;
const AVAILABILITY_HEIGHT: f64 = 130.0;

#[must_use]
pub(crate) fn load_curve(report: &CapacityReport, layout: Layout) -> Vec<String> {
    let summary = "One trial of the healthy system at each load.";
    let keys = [(ORANGE, "p99"), (BLUE, "median"), (INK, "capacity")].into_iter();
    let keys: Vec<LegendEntry> = keys
        .chain(report.after_stall.map(|_| (VERMILLION, "capacity through a stall")))
        .map(|(color, word)| LegendEntry { paint: Paint::solid(color), word: word.into() })
        .collect();
    let head = |canvas: &mut Canvas| {
        let top = heading(canvas, "latency over load", &report.scenario, summary) + 8.0;
        draw_legend(canvas, LEFT, top, &keys) + 16.0
    };
    let mut sheets = Sheets::new("load", layout, &head);
    sheets.add(&|canvas, top| panels(canvas, report, top));
    sheets.finish(&format!("Latency of {} over its load", report.scenario), summary)
}

fn panels(canvas: &mut Canvas, report: &CapacityReport, top: f64) -> f64 {
    let samples = || report.curve.iter();
    let latencies_ns = |index: usize| -> Vec<(f64, f64)> {
        samples()
            .filter_map(|sample| Some((sample.load, (1e6 * sample.latency_ms[index]?).max(1e3))))
            .collect()
    };
    let [medians, tails] = [0, 1].map(latencies_ns);
    let most = tails.iter().map(|(_, time)| *time).fold(1e3, f64::max);
    let least = medians.iter().map(|(_, time)| *time).fold(most, f64::min);
    let upper =
        frame(canvas, report, top, LATENCY_HEIGHT, Axis::log_durations(least, most, "latency of replies"));
    let percent = Axis::from_zero(100.0, 2, "availability, %");
    let lower = frame(canvas, report, top + LATENCY_HEIGHT + 28.0, AVAILABILITY_HEIGHT, percent);
    let shares = samples().map(|sample| (sample.load, 100.0 * sample.availability)).collect();
    for (chart, points, color) in [(&upper, medians, BLUE), (&upper, tails, ORANGE), (&lower, shares, GREEN)]
    {
        chart.line(canvas, points.clone(), Paint::line(color, 2.2));
        points.into_iter().for_each(|point| chart.dot(canvas, point, 4.0, Paint::solid(color)));
    }
    lower.x_axis(canvas)
}

/// Draws a panel's grid, its axis and the capacities.
fn frame(canvas: &mut Canvas, report: &CapacityReport, top: f64, height: f64, y: Axis) -> Chart {
    let x = Axis::from_zero(report.curve.last().map_or(1.0, |last| last.load), 8, "operations per second");
    let chart = Chart { rect: Rect::new(LEFT, top, canvas.width() - LEFT - MARGIN - 14.0, height), x, y };
    chart.grid(canvas);
    chart.y_axis(canvas);
    for (load, color) in
        [(report.bars.first().map(|healthy| healthy.certain), INK), (report.after_stall, VERMILLION)]
    {
        if let Some(load) = load {
            chart.line(canvas, [(load, chart.y.from), (load, chart.y.to)], Paint::line(color, 1.6));
        }
    }
    chart
}
