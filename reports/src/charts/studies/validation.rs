//! Charts the observed and the predicted latency distribution of each route, one panel below another.

use crate::data::validation::{RouteCurves, ValidationReport};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::heading::{LegendEntry, draw_legend, heading};
use crate::draw::sheets::Sheets;
use crate::draw::style::{LABEL, Layout, MARGIN, SERIES};
use crate::draw::text::fit;

const PANELS_MAX: usize = 24;
const LEFT: f64 = 104.0;

#[must_use]
pub(crate) fn validation(report: &ValidationReport, layout: Layout) -> Vec<String> {
    let summary = &report.headline;
    let key =
        |(word, (color, _)): (&str, (_, &str))| LegendEntry { paint: Paint::solid(color), word: word.into() };
    let keys: Vec<LegendEntry> = ["observed", "predicted"].into_iter().zip(SERIES).map(key).collect();
    let head = |canvas: &mut Canvas| {
        let top = heading(canvas, "observed and predicted latency", &report.scenario, summary) + 8.0;
        draw_legend(canvas, LEFT, top, &keys)
    };
    let mut sheets = Sheets::new("validation", layout, &head);
    for route in report.routes.iter().filter(|route| !route.observed.is_empty()).take(PANELS_MAX) {
        sheets.add(&|canvas, top| panel(canvas, route, top));
    }
    sheets.finish(&format!("Validation of {}", report.scenario), summary)
}

/// Draws one route below `top`, and returns the y coordinate below it.
fn panel(canvas: &mut Canvas, route: &RouteCurves, top: f64) -> f64 {
    let width = canvas.width() - LEFT - MARGIN - 14.0;
    canvas.text(LEFT, top + 28.0, &fit(&route.route, LABEL.size, true, width), &LABEL.bold());
    let y = Axis::nines(route.requests.min(10_000) as usize, "share within");
    let shown = |curve: &[(f64, f64)]| -> Vec<(f64, f64)> {
        curve
            .iter()
            .map(|(time, share)| (time.max(1e3), share.min(y.to)))
            .take(1 + curve.partition_point(|(_, share)| *share < y.to))
            .collect()
    };
    let curves = [shown(&route.observed), shown(&route.predicted)];
    let times = || curves.iter().flatten().map(|(time, _)| *time);
    let x = Axis::log_durations(
        times().fold(f64::MAX, f64::min),
        times().fold(0.0, f64::max),
        "latency (log scale)",
    );
    let chart = Chart { rect: Rect::new(LEFT, top + 42.0, width, 154.0), x, y };
    chart.grid(canvas);
    for (points, (color, dash)) in curves.into_iter().zip(SERIES) {
        if let [point] = points[..] {
            chart.dot(canvas, point, 5.0, Paint::solid(color));
        }
        chart.series(canvas, points, Stroke { color, width: 2.6, dash });
    }
    chart.y_axis(canvas);
    chart.x_axis(canvas)
}
