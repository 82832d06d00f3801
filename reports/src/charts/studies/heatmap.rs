//! Heat map of a metric over two sweep parameters: cells if the sweep is a full grid, dots if it is a Latin hypercube
//! sample. Darker means larger.
//!
//! Each cell also shows its value, so readers need not distinguish shades. With more than two parameters, a cell is the
//! mean over the remaining parameters. Points are not interpolated.

use crate::data::estimate::MetricUnit;
use crate::data::sweep::{Point, Sweep};
use crate::draw::axis::{Axis, Scale};
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::distinct::fit_distinct;
use crate::draw::heading::heading;
use crate::draw::labels::LabelLayout;
use crate::draw::number::{short, unit_suffix};
use crate::draw::sheets::Sheets;
use crate::draw::style::{Color, INK, LABEL, Layout, MARGIN, MUTED, ORANGE, PAPER, SMALL};
use crate::draw::text::fit;

const ROW: f64 = 36.0;
const ROWS_HEIGHT_MAX: f64 = 420.0;
const METRICS_MAX: usize = 6;
const LEVELS_MAX: usize = 24;

/// Draws a heat map of each metric over the first two parameters, if there are two.
pub(crate) fn sheets(input: &Sweep, layout: Layout) -> Vec<String> {
    let [x, y, ..] = input.parameters.as_slice() else { return Vec::new() };
    let best = if input.best.is_some() { " · outlined: the best point" } else { "" };
    let others = if input.parameters.len() > 2 { ", mean over the other parameters" } else { "" };
    let subtitle = format!("each metric over {} and {}{others}{best}", x.path, y.path);
    let head = |canvas: &mut Canvas| heading(canvas, "heatmap", &input.title, &subtitle) + 10.0;
    let mut sheets = Sheets::new("heatmap", layout, &head);
    let panel = if input.grid { cells } else { dots };
    for (index, name) in input.metrics.iter().enumerate().take(METRICS_MAX) {
        sheets.add(&|canvas, top| panel(canvas, input, index, name, top));
    }
    sheets.finish(&format!("Heatmap of {}", input.title), &subtitle)
}

/// Maps a fraction from 0 to 1 to a color from light to dark.
#[must_use]
pub fn shade(share: f64) -> Color {
    let share = share.clamp(0.0, 1.0);
    let mix =
        |from: u32, to: u32| (f64::from(from) + (f64::from(to) - f64::from(from)) * share).round() as u32;
    Color(mix(0xee, 0x0b) << 16 | mix(0xf4, 0x3c) << 8 | mix(0xfa, 0x73))
}

/// Returns the x coordinate at which a map begins.
fn left_edge(canvas: &Canvas) -> f64 {
    MARGIN + if canvas.is_phone() { 84.0 } else { 150.0 }
}

fn text_color(share: f64) -> Color {
    if share > 0.42 { PAPER } else { INK }
}

/// Returns a parameter's distinct values as (coordinate, label), in ascending order.
fn levels(points: &[Point], parameter: usize) -> Vec<(f64, String)> {
    let mut all: Vec<(f64, String)> =
        points.iter().map(|p| (p.coordinates[parameter], p.values[parameter].clone())).collect();
    all.sort_by(|a, b| a.0.total_cmp(&b.0));
    all.dedup_by(|a, b| a.1 == b.1);
    all.truncate(LEVELS_MAX);
    all
}

fn bounds(values: impl Iterator<Item = f64>) -> (f64, f64) {
    values
        .filter(|v| v.is_finite())
        .fold((f64::INFINITY, f64::NEG_INFINITY), |(a, b), v| (a.min(v), b.max(v)))
}

/// Draws the metric's name above its heat map. Returns the unit suffix and the divisor for values.
fn title(canvas: &mut Canvas, name: &str, greatest: f64, top: f64) -> (String, f64) {
    let unit = MetricUnit::of(name, greatest);
    canvas.text(MARGIN, top + 16.0, &unit.title(), &LABEL.bold());
    (unit_suffix(unit.symbol), unit.size)
}

fn cells(canvas: &mut Canvas, input: &Sweep, index: usize, name: &str, top: f64) -> f64 {
    let (columns, rows) = (levels(&input.points, 0), levels(&input.points, 1));
    let mean = |column: &str, row: &str| {
        let inside = input.points.iter().filter(|p| p.values[0] == column && p.values[1] == row);
        let values: Vec<f64> = inside.map(|p| p.means[index].0).filter(|v| v.is_finite()).collect();
        values.iter().sum::<f64>() / values.len() as f64
    };
    let table: Vec<Vec<f64>> = rows
        .iter()
        .map(|(_, row)| columns.iter().map(|(_, column)| mean(column, row)).collect::<Vec<_>>())
        .collect();
    let (min, max) = bounds(table.iter().flatten().copied());
    let (unit, size) = title(canvas, name, min.abs().max(max.abs()), top);
    let (left, up) = (left_edge(canvas), top + 28.0);
    let wide = ((canvas.width() - MARGIN - left) / columns.len().max(1) as f64).min(150.0);
    let bottom = up + ROWS_HEIGHT_MAX.min(ROW * rows.len() as f64);
    let axis = |levels: &[(f64, String)], padding: f64| {
        let labels: Vec<String> = levels.iter().map(|(_, level)| level.clone()).collect();
        Axis::categories(fit_distinct(&labels, SMALL, padding).into_iter())
    };
    let rect = Rect::new(left, up, wide * columns.len() as f64, bottom - up);
    let chart = Chart { rect, x: axis(&columns, wide - 9.0), y: axis(&rows, left - MARGIN - 30.0) };
    let (x_pixel, y_pixel) = chart.pixel_size();
    let best = input.best.map(|best| &input.points[best].values);
    for (r, (_, row)) in rows.iter().enumerate() {
        for (c, (_, column)) in columns.iter().enumerate() {
            let (value, x, y) = (table[r][c], c as f64 + 0.5, r as f64 + 0.5);
            let cell = |inset: f64| {
                [-1.0, 1.0]
                    .map(|side| (x + side * (0.5 - inset * x_pixel), y + side * (0.5 - inset * y_pixel)))
            };
            let share = if max > min { (value - min) / (max - min) } else { 0.0 };
            let paint = if value.is_finite() { Paint::solid(shade(share)) } else { Paint::line(MUTED, 1.0) };
            canvas.with_tooltip(&format!("{column}, {row}: {}{unit}", short(value / size)), |canvas| {
                chart.bar(canvas, cell(1.0), paint)
            });
            // A part of a number would mislead.
            let text =
                Some(short(value / size)).filter(|text| SMALL.width(text) < wide - 4.0).unwrap_or_default();
            canvas.text(chart.at_x(x), chart.at_y(y) + 5.0, &text, &SMALL.middle().color(text_color(share)));
            if best.is_some_and(|values| values[0] == *column && values[1] == *row) {
                chart.bar(canvas, cell(2.5), Paint::line(ORANGE, 3.5));
            }
        }
    }
    chart.x_axis(canvas);
    chart.y_axis(canvas);
    axis_titles(canvas, input, (left, wide * columns.len() as f64), (up, bottom));
    bottom + 60.0
}

/// Labels the axes with the two parameter names.
fn axis_titles(canvas: &mut Canvas, input: &Sweep, (left, wide): (f64, f64), (up, bottom): (f64, f64)) {
    let muted = LABEL.color(MUTED);
    let x = fit(&input.parameters[0].path, LABEL.size, false, canvas.width() - left - MARGIN);
    canvas.text((left + wide / 2.0).max(left + muted.width(&x) / 2.0), bottom + 40.0, &x, &muted.middle());
    let last = input.parameters[1].path.rsplit('.').next().unwrap_or_default();
    canvas.text_upwards(
        MARGIN + 10.0,
        (up + bottom) / 2.0,
        &fit(last, SMALL.size, false, (bottom - up).max(60.0)),
        &SMALL.color(MUTED),
    );
}

fn axis(points: &[Point], parameter: usize, log: bool) -> Axis {
    let (min, max) = bounds(points.iter().map(|p| p.coordinates[parameter]));
    let mut all = levels(points, parameter);
    let text = |near: f64| {
        let (mut best, mut distance) = (String::new(), f64::INFINITY);
        for (value, text) in &all {
            if (value - near).abs() < distance {
                (best, distance) = (text.clone(), (value - near).abs());
            }
        }
        best
    };
    // Tick labels are actual sampled values, in the parameter's own unit.
    let (first, last) = (text(min), text(max));
    all.clear();
    let padding = if log { 1.0 } else { (max - min) * 0.03 };
    let (scale, from, to) = if log {
        (Scale::Log, min * 0.95, max * 1.05)
    } else {
        (Scale::Linear, min - padding, max + padding)
    };
    Axis { scale, from, to, ticks: vec![(min, first), (max, last)], title: String::new() }
}

fn dots(canvas: &mut Canvas, input: &Sweep, index: usize, name: &str, top: f64) -> f64 {
    let (min, max) = bounds(input.points.iter().map(|p| p.means[index].0));
    let (unit, size) = title(canvas, name, min.abs().max(max.abs()), top);
    let left = left_edge(canvas);
    let rect = Rect::new(left, top + 40.0, canvas.width() - MARGIN - left - 20.0, 300.0);
    let chart = Chart {
        rect,
        x: axis(&input.points, 0, input.parameters[0].log),
        y: axis(&input.points, 1, input.parameters[1].log),
    };
    chart.grid(canvas);
    let mut taken = LabelLayout::default();
    for (i, point) in input.points.iter().enumerate() {
        let value = point.means[index].0;
        if !value.is_finite() {
            continue;
        }
        let share = if max > min { (value - min) / (max - min) } else { 0.0 };
        let at = (point.coordinates[0], point.coordinates[1]);
        canvas.with_tooltip(&format!("{}: {}{unit}", point.label, short(value / size)), |canvas| {
            let edge = if input.best == Some(i) { (ORANGE, 4.0) } else { (INK, 1.0) };
            chart.dot(canvas, at, 9.0, Paint::solid(shade(share)).outlined(edge.0, edge.1));
        });
        let (x, y, text, look) =
            (chart.at_x(at.0), chart.at_y(at.1) - 12.0, short(value / size), SMALL.middle().halo());
        if taken.claim(look.extent(x, y, &text)) {
            canvas.text(x, y, &text, &look);
        }
    }
    chart.x_axis(canvas);
    chart.y_axis(canvas);
    axis_titles(canvas, input, (rect.x, rect.w), (rect.y, rect.bottom()));
    rect.bottom() + 62.0
}
