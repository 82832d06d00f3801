//! Scatter plot of a sweep over two metrics, with confidence intervals and the Pareto front.

use sim_core::types::number::counted;

use crate::data::sweep::Sweep;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::distinct::fit_distinct;
use crate::draw::heading::heading;
use crate::draw::labels::LabelLayout;
use crate::draw::number::unit_of;
use crate::draw::style::{BLUE, Color, GRID, INK, Layout, MARGIN, MUTED, ORANGE, PAPER, SMALL};

/// Draws the Pareto chart. Returns `None` if the sweep did not request one.
#[must_use]
pub fn pareto(input: &Sweep, layout: Layout) -> Option<String> {
    let [(a, a_less), (b, b_less)] = input.pareto?;
    let mut canvas = Canvas::new("pareto", layout.width());
    let better = |less| if less { "less" } else { "more" };
    let subtitle = format!(
        "{} on the front (filled): no other point is better in both · better: {} of {}, {} of {} · crosses: 95% intervals · pale: breaks a bound",
        counted(input.front.len() as u64, "point"),
        better(a_less),
        input.metrics[a],
        better(b_less),
        input.metrics[b]
    );
    let top = heading(&mut canvas, "Pareto front", &input.title, &subtitle) + 20.0;
    let rect = Rect::new(MARGIN + 90.0, top, canvas.width() - 2.0 * MARGIN - 110.0, 420.0);
    let (x, x_size) = axis(input, a);
    let (y, y_size) = axis(input, b);
    let chart = Chart { rect, x, y };
    chart.grid(&mut canvas);
    let at = |index: usize| {
        let means = &input.points[index].means;
        (means[a].0 / x_size, means[b].0 / y_size)
    };
    let mut steps = Vec::new();
    for index in &input.front {
        let (x, y) = at(*index);
        if let Some((_, before)) = steps.last().copied() {
            steps.push((x, before));
        }
        steps.push((x, y));
    }
    chart.series(&mut canvas, steps, Stroke { color: BLUE, width: 1.6, dash: "6 4" });
    let mut taken = LabelLayout::default();
    for (index, point) in input.points.iter().enumerate() {
        let (x, y) = at(index);
        if !(x.is_finite() && y.is_finite()) {
            continue;
        }
        let (px, py) = (chart.at_x(x), chart.at_y(y));
        let (dx, dy) = (point.means[a].1 / x_size, point.means[b].1 / y_size);
        let on_front = input.front.contains(&index);
        let color = if !point.keeps {
            GRID
        } else if on_front {
            BLUE
        } else {
            MUTED
        };
        let cross = Paint::line(color, 1.2);
        chart.x_error_bar(&mut canvas, [x - dx, x, x + dx], y, 6.0, cross);
        chart.y_error_bar(&mut canvas, x, [y - dy, y, y + dy], 6.0, cross);
        let paint = if on_front {
            Paint::solid(BLUE).outlined(PAPER, 1.5)
        } else {
            Paint::solid(PAPER).outlined(color, 2.0)
        };
        let radius = if on_front { 7.0 } else { 5.0 };
        canvas.with_tooltip(&point.label, |canvas| chart.dot(canvas, (x, y), radius, paint));
        if input.best == Some(index) {
            chart.dot(&mut canvas, (x, y), 11.0, Paint::line(ORANGE, 3.0));
        }
        taken.add(Rect::new(px - 8.0, py - 8.0, 16.0, 16.0));
    }
    labels(&mut canvas, input, &mut taken, |index| {
        let (x, y) = at(index);
        (chart.at_x(x), chart.at_y(y))
    });
    let bottom = chart.x_axis(&mut canvas);
    chart.y_axis(&mut canvas);
    Some(canvas.finish(bottom + 14.0, &format!("Front of {}", input.title), &subtitle))
}

/// Labels the points on the Pareto front, where the text fits.
fn labels(canvas: &mut Canvas, input: &Sweep, taken: &mut LabelLayout, at: impl Fn(usize) -> (f64, f64)) {
    let labels: Vec<String> = input.front.iter().map(|index| input.points[*index].label.clone()).collect();
    for (index, text) in
        input.front.iter().zip(fit_distinct(&labels, SMALL, (canvas.width() / 2.0).min(380.0)))
    {
        let (x, y) = at(*index);
        let look = SMALL.color(Color(INK.0)).halo();
        let spots =
            [(12.0, -10.0, look), (-12.0, -10.0, look.end()), (12.0, 20.0, look), (-12.0, 20.0, look.end())];
        for (dx, dy, look) in spots {
            let extent = look.extent(x + dx, y + dy, &text);
            if extent.x > MARGIN && extent.right() < canvas.width() - MARGIN && taken.claim(extent) {
                canvas.text(x + dx, y + dy, &text, &look);
                break;
            }
        }
    }
}

/// Returns a metric's axis and the divisor that converts values to the axis's unit.
fn axis(input: &Sweep, metric: usize) -> (Axis, f64) {
    let all = || input.points.iter().map(|p| p.means[metric]).filter(|(mean, _)| mean.is_finite());
    let min = all().map(|(mean, ci)| mean - ci).fold(f64::INFINITY, f64::min);
    let max = all().map(|(mean, ci)| mean + ci).fold(f64::NEG_INFINITY, f64::max);
    let (name, unit, size) = unit_of(&input.metrics[metric], min.abs().max(max.abs()));
    let title = if unit.is_empty() || unit == "/s" { name } else { format!("{name} ({unit})") };
    (Axis::spanning(min / size, max / size, 6, &title), size)
}
