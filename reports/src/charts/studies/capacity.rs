//! Charts the capacity of each state of a system as a bar, beside the hand calculation and the scenario's load.

use crate::data::capacity::{CapacityBar, CapacityReport};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::{LegendEntry, draw_legend, heading};
use crate::draw::sheets::Sheets;
use crate::draw::style::{BLUE, INK, LABEL, Layout, MARGIN, ORANGE, VERMILLION};
use crate::draw::text::fit;

/// Most rows that fit a slide.
const ROWS_MAX: usize = 9;
const ROW: f64 = 47.0;

#[must_use]
pub(crate) fn capacity(report: &CapacityReport, layout: Layout) -> Vec<String> {
    let summary = &report.headline;
    let keys = [
        (BLUE, "meets the objective"),
        (INK, "interval"),
        (ORANGE, "by hand"),
        (VERMILLION, "the scenario's load"),
    ];
    let keys = keys.map(|(color, word)| LegendEntry { paint: Paint::solid(color), word: word.into() });
    let head = |canvas: &mut Canvas| {
        let top = heading(canvas, "capacity", &report.scenario, summary) + 8.0;
        draw_legend(canvas, MARGIN, top, &keys) + 12.0
    };
    let mut sheets = Sheets::new("capacity", layout, &head);
    for bars in report.bars.chunks(ROWS_MAX) {
        sheets.add(&|canvas, top| panel(canvas, report, bars, top));
    }
    sheets.finish(&format!("Capacity of {}", report.scenario), summary)
}

fn panel(canvas: &mut Canvas, report: &CapacityReport, bars: &[CapacityBar], top: f64) -> f64 {
    let rows = bars.len() as f64;
    let width = canvas.width() - 2.0 * MARGIN - 28.0;
    // A capacity that rests on an unknown number may lie far beyond the others.
    let most = 1.3 * report.bars.iter().map(|bar| bar.certain).fold(report.load, f64::max);
    let x = Axis::from_zero(most, 8, "operations per second");
    let chart = Chart { rect: Rect::new(MARGIN + 8.0, top, width, rows * ROW), x, y: Axis::unlabelled(rows) };
    for (index, bar) in bars.iter().enumerate() {
        let y = rows - index as f64 - 0.72;
        let text = fit(&format!("{}: {}", bar.name, bar.label), LABEL.size, false, width);
        canvas.text(chart.at_x(0.0), chart.at_y(y + 0.28), &text, &LABEL);
        chart.bar(canvas, [(0.0, y - 0.15), (bar.certain, y + 0.15)], Paint::solid(BLUE));
        if let Some(interval) = bar.interval.filter(|[.., high]| *high <= chart.x.to) {
            chart.x_error_bar(canvas, interval, y, 8.0, Paint::line(INK, 1.6));
        }
        if let Some(rate) = bar.by_hand.filter(|rate| *rate <= chart.x.to) {
            chart.triangle(canvas, (rate, y), 7.0, Paint::solid(ORANGE));
        }
        chart.line(canvas, [(report.load, y - 0.24), (report.load, y + 0.22)], Paint::line(VERMILLION, 2.6));
    }
    chart.x_axis(canvas)
}
