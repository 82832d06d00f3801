//! Charts goodput against offered load. Each point is a time window: x is the request rate, and y is the rate of those
//! requests that eventually succeeded. Points are joined in time order.
//!
//! On the diagonal, every request succeeds. A saturated system levels off, and a collapsing one falls. Later points are
//! darker, which shows whether the system recovers along the same path when the load drops.

use checks::metric::services::graph_stats;
use checks::tables::{Load, loads};

use crate::data::Run;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::heading::{heading, run_name};
use crate::draw::labels::LabelLayout;
use crate::draw::number::{instant, short};
use crate::draw::style::{Color, MARGIN, MUTED, PAPER, SMALL};

/// Draws the goodput chart. Returns `None` if the run has no services or no operations.
#[must_use]
pub fn goodput(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    graph_stats(record)?;
    let loads = loads(record);
    let max = |of: fn(&Load) -> f64| loads.iter().map(of).fold(0.0, f64::max);
    let (offered, goodput) = (max(|load| load.offered), max(|load| load.goodput));
    if loads.is_empty() || offered <= 0.0 {
        return None;
    }
    let best =
        loads.iter().fold(loads[0], |best, load| if load.goodput > best.goodput { *load } else { best });
    let subtitle = format!(
        "peak offered load {}/s, peak goodput {}/s · {} time windows, later ones darker",
        short(offered),
        short(best.goodput),
        loads.len()
    );
    let mut canvas = Canvas::new("goodput", run.width());
    let top = heading(&mut canvas, "goodput against offered load", &run_name(record), &subtitle) + 12.0;
    let rect = Rect::new(104.0, top, canvas.width() - 104.0 - MARGIN - 14.0, 420.0);
    let x = Axis::from_zero(offered, 8, "offered load (operations/s)");
    let y = Axis::from_zero(goodput.max(1e-3), 6, "goodput (successful operations/s)");
    let chart = Chart { rect, x, y };
    chart.grid(&mut canvas);
    let edge = chart.x.to.min(chart.y.to);
    let all = Stroke { color: MUTED, width: 1.6, dash: "6 4" };
    chart.series(&mut canvas, vec![(0.0, 0.0), (edge, edge)], all);
    let way: Vec<(f64, f64)> = loads.iter().map(|load| (load.offered, load.goodput)).collect();
    chart.series(&mut canvas, way, Stroke { color: Color(0xb6c6d4), width: 1.2, dash: "" });
    let end = record.ended.0;
    for (index, load) in loads.iter().enumerate() {
        let tip = format!(
            "from {}: {}/s asked, {}/s ok",
            instant(load.from.0, end),
            short(load.offered),
            short(load.goodput)
        );
        let paint = Paint::solid(shade(index, loads.len())).outlined(PAPER, 0.8);
        canvas.with_tooltip(&tip, |canvas| chart.dot(canvas, (load.offered, load.goodput), 5.5, paint));
    }
    label(&mut canvas, &chart, edge);
    let bottom = chart.x_axis(&mut canvas);
    chart.y_axis(&mut canvas);
    Some(canvas.finish(
        bottom + 14.0,
        &format!("Goodput against offered load of {}", run_name(record)),
        &subtitle,
    ))
}

/// Labels the diagonal without overlapping it, and draws the x axis line.
fn label(canvas: &mut Canvas, chart: &Chart, edge: f64) {
    let look = SMALL.color(MUTED).halo();
    let (x, y) = (chart.at_x(edge * 0.62), chart.at_y(edge * 0.62));
    let positions = [(x - 12.0, y - 8.0, look.end()), (x + 14.0, y + 18.0, look)];
    if let Some((x, y, look)) = LabelLayout::default().place("100% success", &positions, &chart.rect) {
        canvas.text(x, y, "100% success", &look);
    }
}

/// Returns a point's color: pale blue for the first, through dark blue for the last.
fn shade(index: usize, of: usize) -> Color {
    let share = index as f64 / of.saturating_sub(1).max(1) as f64;
    let mix = |pale: f64, dark: f64| (pale + (dark - pale) * share + 0.5) as u32;
    Color((mix(182.0, 0.0) << 16) | (mix(214.0, 56.0) << 8) | mix(236.0, 101.0))
}
