//! Charts how strongly each metric depends on each sweep parameter. A bar shows the first-order effect: the share of
//! the metric's variance that the parameter explains alone. A diamond shows the standardized regression coefficient.
//!
//! Interactions are not shown. If a metric varies but all its bars are short, the parameters interact.

use crate::data::sweep::{Sensitivity, Sweep};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::distinct::fit_distinct;
use crate::draw::heading::heading;
use crate::draw::number::{fixed, unit_of};
use crate::draw::sheets::{Paging, Sheets};
use crate::draw::style::{Color, INK, LABEL, MARGIN, MUTED, ORANGE, PAPER, SMALL, WIDTH};
use crate::draw::text::fit;

const ROW: f64 = 30.0;
const ROWS_HEIGHT_MAX: f64 = 440.0;
const LABELS: f64 = 330.0;
const NUMBERS: f64 = 210.0;

/// Draws the sensitivity chart, if there are estimates.
pub(crate) fn sheets(input: &Sweep, paging: Paging) -> Vec<String> {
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
    let mut sheets = Sheets::new("sensitivity", WIDTH, paging, &head);
    for entry in shown {
        sheets.add(&|canvas, top| panel(canvas, input, entry, top));
    }
    sheets.finish(&format!("Sensitivity of {}", input.title), subtitle)
}

fn panel(canvas: &mut Canvas, input: &Sweep, entry: &Sensitivity, top: f64) -> f64 {
    canvas.text(MARGIN, top + 16.0, &unit_of(&entry.metric, 1.0).0, &LABEL.bold());
    let share_of = |share: f64| format!("{}%", fixed(100.0 * share, 1));
    let line =
        entry.r_squared.map_or("no regression line".into(), |r| format!("the line explains {}", share_of(r)));
    canvas.text(WIDTH - MARGIN, top + 16.0, &line, &SMALL.color(MUTED).end());
    let row_height = ROW.min(ROWS_HEIGHT_MAX / entry.parameters.len() as f64);
    let rect = Rect::new(
        MARGIN + LABELS,
        top + 26.0,
        WIDTH - 2.0 * MARGIN - LABELS - NUMBERS,
        row_height * entry.parameters.len() as f64,
    );
    let chart = Chart { rect, x: Axis::spanning(-1.0, 1.0, 4, ""), y: Axis::unlabelled(1.0) };
    chart.grid(canvas);
    let paths: Vec<String> = input.parameters.iter().map(|parameter| parameter.path.clone()).collect();
    for (row, (label, (line, share))) in labels(&paths).iter().zip(&entry.parameters).enumerate() {
        let y = rect.y + row_height * (row as f64 + 0.5);
        canvas.text(MARGIN, y + 5.0, label, &SMALL);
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
        canvas.text(rect.right() + 14.0, y + 5.0, &fit(&numbers, SMALL.size, false, NUMBERS - 14.0), &SMALL);
    }
    chart.vertical_rule(canvas, 0.0, Paint::line(INK, 1.4));
    chart.x_axis(canvas) + 14.0
}

/// Returns the ends of the paths, or their differing parts if the ends are alike.
fn labels(paths: &[String]) -> Vec<String> {
    let ends: Vec<String> = paths.iter().map(|path| shorten_path(path, LABELS - 12.0)).collect();
    if (0..ends.len()).all(|index| !ends[..index].contains(&ends[index])) {
        return ends;
    }
    let spaced: Vec<String> = paths.iter().map(|path| path.replace('.', " ")).collect();
    fit_distinct(&spaced, SMALL, LABELS - 12.0)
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
