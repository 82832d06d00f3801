//! Charts how strongly each metric depends on each sweep parameter. A bar shows the first-order effect: the share of
//! the metric's variance that the parameter explains alone. A diamond shows the standardized regression coefficient.
//!
//! Interactions are not shown. If a metric varies but all its bars are short, the parameters interact.

use super::rows::RowShape;
use crate::data::sweep::{Sensitivity, Sweep};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint};
use crate::draw::chart::Chart;
use crate::draw::distinct::fit_distinct;
use crate::draw::heading::heading;
use crate::draw::number::{fixed, unit_of};
use crate::draw::sheets::Sheets;
use crate::draw::style::{Color, INK, LABEL, Layout, MARGIN, MUTED, ORANGE, PAPER, SMALL};
use crate::draw::text::fit;

const ROW: RowShape = RowShape { labels: 330.0, numbers: 210.0, height: 30.0 };
const ROWS_HEIGHT_MAX: f64 = 440.0;

/// Draws the sensitivity chart, if there are estimates.
pub(crate) fn sheets(input: &Sweep, layout: Layout) -> Vec<String> {
    let shown: Vec<&Sensitivity> = input
        .sensitivity
        .iter()
        .filter(|entry| entry.parameters.iter().any(|(line, share)| line.is_some() || share.is_some()))
        .collect();
    if shown.is_empty() {
        return Vec::new();
    }
    let subtitle = "bar: share of the variance of all runs that the parameter explains alone (first-order effect) · diamond: standardized \
                regression coefficient, left of zero where the metric falls as the parameter rises";
    let head = |canvas: &mut Canvas| heading(canvas, "sensitivity", &input.title, subtitle) + 10.0;
    let mut sheets = Sheets::new("sensitivity", layout, &head);
    let paths: Vec<String> = input.parameters.iter().map(|parameter| parameter.path.clone()).collect();
    let labels = labels(&paths, ROW.label_width(layout));
    for entry in shown {
        sheets.add(&|canvas, top| panel(canvas, &labels, entry, top));
    }
    sheets.finish(&format!("Sensitivity of {}", input.title), subtitle)
}

fn panel(canvas: &mut Canvas, labels: &[String], entry: &Sensitivity, top: f64) -> f64 {
    let share_of = |share: f64| format!("{}%", fixed(100.0 * share, 1));
    let line =
        entry.r_squared.map_or("no regression line".into(), |r| format!("the line explains {}", share_of(r)));
    let right = canvas.width() - MARGIN;
    let name =
        fit(&unit_of(&entry.metric, 1.0).0, LABEL.size, true, right - MARGIN - SMALL.width(&line) - 12.0);
    canvas.text(MARGIN, top + 16.0, &name, &LABEL.bold());
    canvas.text(right, top + 16.0, &line, &SMALL.color(MUTED).end());
    let height = ROW.height.min(ROWS_HEIGHT_MAX / entry.parameters.len() as f64);
    let rows = RowShape { height, ..ROW }.rows(canvas, top + 26.0, entry.parameters.len());
    let chart = Chart { rect: rows.rect, x: Axis::spanning(-1.0, 1.0, 4, ""), y: Axis::unlabelled(1.0) };
    chart.grid(canvas);
    for (row, (label, (line, share))) in labels.iter().zip(&entry.parameters).enumerate() {
        let y = rows.middle(row);
        if let Some(share) = share {
            let corners = [(0.0, 0.0), (share.max(1.5 * chart.pixel_size().0), 1.0)];
            chart.strip(y - 8.0, 16.0, 1.0).bar(canvas, corners, Paint::solid(Color(0xa9d2ef)));
        }
        if let Some(line) = line {
            let x = chart.at_x(*line);
            let shape = [(x, y - 7.0), (x + 7.0, y), (x, y + 7.0), (x - 7.0, y)];
            canvas.polyline(&shape, &Paint::solid(ORANGE).outlined(PAPER, 1.2));
        }
        let numbers = format!(
            "{}, coefficient {}",
            share.map_or("–".into(), share_of),
            line.map_or("–".into(), |line| fixed(line, 2))
        );
        rows.write(canvas, row, (label, SMALL), (&numbers, SMALL), right);
    }
    chart.vertical_rule(canvas, 0.0, Paint::line(INK, 1.4));
    chart.x_axis(canvas) + 14.0
}

/// Returns the ends of the paths, or their differing parts if the ends are alike.
fn labels(paths: &[String], width: f64) -> Vec<String> {
    let ends: Vec<String> = paths.iter().map(|path| shorten_path(path, width)).collect();
    if (0..ends.len()).all(|index| !ends[..index].contains(&ends[index])) {
        return ends;
    }
    let spaced: Vec<String> = paths.iter().map(|path| path.replace('.', " ")).collect();
    fit_distinct(&spaced, SMALL, width)
}

/// Shortens a setting's path from the left to fit the given width, because paths differ mostly at the end.
fn shorten_path(path: &str, max_width: f64) -> String {
    let fits = |text: &str| fit(text, SMALL.size, false, max_width) == text;
    if fits(path) {
        return path.to_string();
    }
    let mut starts = path.match_indices('.').map(|(at, _)| format!("…{}", &path[at + 1..]));
    starts.find(|text| fits(text)).unwrap_or_else(|| fit(path, SMALL.size, false, max_width))
}
