//! Charts a metric over a setting, with 95% intervals and a line for each value of the other settings.

use checks::metric::descriptor;
use checks::metric::failure_rate::FailureRate;
use sim_core::types::number::{counted, rounded_to};

use crate::data::curve::{Curve, CurvePoint, Curves, Line, Spacing};
use crate::data::estimate::Estimate;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::distinct::fit_distinct;
use crate::draw::heading::heading;
use crate::draw::sheets::{ASPECT, numbered};
use crate::draw::style::{ALARM, Color, LABEL, Layout, MARGIN, MUTED, ORANGE, PAPER, SERIES, SMALL};
use crate::draw::text::{fit, wrap};

/// Narrower than other charts, so that its text is larger on a slide.
const WIDTH: f64 = 960.0;
const HEIGHT: f64 = WIDTH * ASPECT;
/// The height of the plot and its axis on a phone.
const PHONE_HEIGHT: f64 = 360.0;
const LEGEND_TEXT_MAX: f64 = 200.0;
const NOTE_HEIGHT: f64 = 18.0;

/// Draws a chart for each curve, and further ones for a curve with many lines.
pub(crate) fn curves(study: &Curves, layout: Layout) -> Vec<String> {
    let sheets = study
        .all
        .iter()
        .flat_map(|curve| curve.lines.chunks(Curve::LINES_MAX).map(move |lines| (curve, lines)));
    sheets
        .enumerate()
        .map(|(index, (curve, lines))| sheet(study, curve, lines, &numbered("curve", index), layout))
        .collect()
}

fn sheet(study: &Curves, curve: &Curve, lines: &[Line], name: &str, layout: Layout) -> String {
    let mut canvas = Canvas::new(name, WIDTH.min(layout.width()));
    let title = match &curve.line_settings[..] {
        [second] => format!("{} by {} and {second}", curve.unit().words, curve.setting),
        _ => format!("{} by {}", curve.unit().words, curve.setting),
    };
    let (top, right) = head(&mut canvas, (&title, &study.scenario), curve, lines);
    let notes = notes(study, curve, &canvas);
    let notes_height = 10.0 + NOTE_HEIGHT * notes.len() as f64;
    let height = if canvas.is_phone() { top + PHONE_HEIGHT + notes_height } else { HEIGHT };
    let notes_top = height - notes_height;
    for (index, note) in notes.iter().enumerate() {
        canvas.text(MARGIN, notes_top + 13.0 + NOTE_HEIGHT * index as f64, note, &SMALL.color(MUTED));
    }
    let y = y_axis(curve);
    let left = MARGIN + 30.0 + y.ticks.iter().map(|(_, label)| SMALL.width(label)).fold(0.0, f64::max);
    let rect = Rect::new(left, top, right - left, notes_top - 58.0 - top);
    let chart = Chart { rect, x: x_axis(curve, rect.w), y };
    chart.grid(&mut canvas);
    let position = curve.positions();
    for ends in study.brackets.iter().filter(|_| curve.lines.len() == 1) {
        let [from, to] = ends.map(position);
        chart.bar(
            &mut canvas,
            [(from, chart.y.from), (to, chart.y.to)],
            Paint::solid(ORANGE).outlined(ORANGE, 2.0).faded(0.5),
        );
    }
    chart.x_axis(&mut canvas);
    chart.y_axis(&mut canvas);
    for level in curve.empty_levels() {
        canvas.text(
            chart.at_x(position(level.x)),
            top + 16.0,
            "no value",
            &SMALL.color(ALARM).middle().halo(),
        );
    }
    for (index, (line, (color, dash))) in lines.iter().zip(SERIES).enumerate() {
        // Lines stand a little apart, so that equal points do not hide each other.
        let shift = 5.0 * chart.pixel_size().0 * (index as f64 - (lines.len() - 1) as f64 / 2.0);
        let size = curve.unit().size;
        let at = |point: &CurvePoint| (position(point.level.x) + shift, point.estimate.mean() / size);
        if curve.spacing != Spacing::Names || lines.len() > 1 {
            chart.series(
                &mut canvas,
                line.points.iter().map(at).collect(),
                Stroke { color, width: 2.6, dash },
            );
        }
        for point in &line.points {
            marker(&mut canvas, &chart, curve, point, at(point), color);
        }
    }
    canvas.finish(height, &format!("{title} in {}", study.scenario), &curve.headline)
}

fn has_ring(point: &CurvePoint) -> bool {
    point.has_failures && matches!(point.estimate, Estimate::Mean { .. })
}

fn marker(
    canvas: &mut Canvas,
    chart: &Chart,
    curve: &Curve,
    point: &CurvePoint,
    (x, y): (f64, f64),
    color: Color,
) {
    let unit = curve.unit();
    let tip = format!("{}={}: {}", curve.setting, point.level.text, unit.estimate(point.estimate));
    canvas.with_tooltip(&tip, |canvas| {
        if let Some([low, high]) = point.estimate.interval() {
            chart.y_error_bar(
                canvas,
                x,
                [low / unit.size, y, high / unit.size],
                8.0,
                Paint::line(color, 1.5),
            );
        }
        chart.dot(
            canvas,
            (x, y),
            4.0,
            Paint::solid(if point.is_partial { PAPER } else { color }).outlined(color, 1.5),
        );
        if has_ring(point) {
            chart.dot(canvas, (x, y), 9.0, Paint::line(ALARM, 1.3));
        }
    });
}

/// Draws the heading and the legend: at the right, or on a phone at the top. Returns the upper and the right edge of
/// the space that remains.
fn head(canvas: &mut Canvas, (title, scenario): (&str, &str), curve: &Curve, lines: &[Line]) -> (f64, f64) {
    let (scenario, right) = (fit(scenario, LABEL.size, false, 300.0), canvas.width() - MARGIN);
    let (name, room) =
        if canvas.is_phone() { (title, right - MARGIN - 38.0) } else { (&*scenario, LEGEND_TEXT_MAX) };
    let top = heading(canvas, name, title, &curve.headline) + 16.0;
    let labels: Vec<String> = lines.iter().map(|line| line.label.clone()).collect();
    let labels = fit_distinct(&labels, SMALL, room);
    let widest = labels.iter().map(|label| SMALL.width(label)).fold(0.0, f64::max);
    if widest == 0.0 {
        return (top, right - 10.0);
    }
    let left = if canvas.is_phone() { MARGIN + 38.0 } else { right - widest };
    for (index, (label, (color, dash))) in labels.iter().zip(SERIES).enumerate() {
        let y = top + 10.0 + 26.0 * index as f64;
        canvas.line((left - 38.0, y), (left - 8.0, y), &Paint::line(color, 2.6).dashed(dash));
        canvas.text(left, y + 5.0, label, &SMALL);
    }
    if canvas.is_phone() {
        (top + 26.0 * labels.len() as f64 + 14.0, right - 10.0)
    } else {
        (top, left - 56.0)
    }
}

/// Returns the lines below the chart: the meaning of its metric and its marks, the overrides, and the first caveat.
fn notes(study: &Curves, curve: &Curve, canvas: &Canvas) -> Vec<String> {
    let most = curve.points().map(|point| point.estimate.runs()).max().unwrap_or(0);
    let up_to = if curve.points().any(|point| point.estimate.runs() < most) { "up to " } else { "" };
    let mut parts = vec![format!("{up_to}{} a point", counted(most, "seed"))];
    let ring = match &study.failed_checks[..] {
        [only] => format!("ring: some runs fail \"{only}\""),
        _ => "ring: some runs fail a check".into(),
    };
    let marks = [
        (curve.points().any(|point| point.estimate.interval().is_some()), "bars: 95% intervals"),
        (curve.points().any(has_ring), &ring),
        (curve.points().any(|point| point.is_partial), "hollow: some runs lack the metric"),
        (!study.brackets.is_empty() && curve.lines.len() == 1, "band: the first failures"),
    ];
    parts.extend(marks.iter().filter(|(is_drawn, _)| *is_drawn).map(|(_, text)| (*text).to_string()));
    parts.extend(study.overrides.iter().cloned());
    let lines_max = if canvas.is_phone() { 5 } else { 2 };
    let lines = |text: &str| wrap(text, SMALL.size, false, canvas.width() - 2.0 * MARGIN, lines_max);
    let caveat = match &study.caveats[..] {
        [] => String::new(),
        [only] => format!("Caveat: {only}"),
        [first, ..] => format!("First of {} caveats: {first}", study.caveats.len()),
    };
    let described = descriptor(&curve.metric).filter(|_| FailureRate::of_metric(&curve.metric).is_none());
    let meaning = described.map_or(String::new(), |own| format!("{}: {}", curve.metric, own.text));
    [lines(&meaning), lines(&parts.join(" · ")), lines(&caveat)].concat()
}

/// Returns an axis of positions, with the setting's own values as its ticks.
fn x_axis(curve: &Curve, width: f64) -> Axis {
    let names = curve.levels.len() as f64;
    let (levels, room, padding) = match curve.spacing {
        Spacing::Names => (curve.levels.iter().collect(), width / names - 10.0, 0.5 / (names - 1.0).max(1.0)),
        _ => (curve.ticks(|label| (SMALL.width(label) + 30.0) / width), width, 0.04),
    };
    let labels: Vec<String> = levels.iter().map(|level| level.text.clone()).collect();
    let position = curve.positions();
    let ticks =
        levels.iter().map(|level| position(level.x)).zip(fit_distinct(&labels, SMALL, room)).collect();
    let title = Some(curve.x_title()).filter(|title| LABEL.width(title) <= width);
    let title = title.unwrap_or_else(|| Curve { path: curve.setting.clone(), ..curve.clone() }.x_title());
    Axis { from: -padding, ticks, title, ..Axis::unlabelled(1.0 + padding) }
}

fn y_axis(curve: &Curve) -> Axis {
    let unit = curve.unit();
    let extent = curve.extent();
    let [low, high] = [extent.low, extent.high].map(|end| end / unit.size);
    if extent.is_log {
        Axis::log(low, high, &format!("{}, log scale", unit.title()), |tick| rounded_to(tick, 0.0))
    } else {
        Axis::spanning(low, high, 7, &unit.title())
    }
}
