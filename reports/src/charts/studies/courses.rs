//! Charts the candidates' latency and availability over time.

use crate::data::courses::Courses;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::heading::{LegendEntry, draw_legend, heading};
use crate::draw::sheets::Sheets;
use crate::draw::style::{LABEL, Layout, MARGIN, SERIES};
use crate::draw::text::fit;

const LEFT: f64 = 104.0;
const HEIGHT: f64 = 170.0;

type Lines = Vec<Vec<(f64, Option<f64>)>>;

#[must_use]
pub(crate) fn courses(title: &str, all: &[Courses], layout: Layout) -> Vec<String> {
    let Some(Courses { runs, .. }) = all.first() else { return Vec::new() };
    let summary = "One run of each candidate, by the time at which operations began. Faults are shaded.";
    let keys: Vec<LegendEntry> = runs
        .iter()
        .zip(SERIES)
        .map(|(run, (color, _))| LegendEntry { paint: Paint::solid(color), word: run.label.clone() })
        .collect();
    let head = |canvas: &mut Canvas| {
        let top = heading(canvas, "latency and availability over time", title, summary) + 8.0;
        draw_legend(canvas, MARGIN, top, &keys)
    };
    let mut sheets = Sheets::new("courses", layout, &head);
    for courses in all {
        sheets.add(&|canvas, top| day(canvas, courses, top));
    }
    sheets.finish(&format!("Latency and availability of {title} over time"), summary)
}

fn day(canvas: &mut Canvas, courses: &Courses, top: f64) -> f64 {
    canvas.text(
        LEFT,
        top + 28.0,
        &fit(&courses.title, LABEL.size, true, canvas.width() - LEFT - MARGIN),
        &LABEL.bold(),
    );
    let latencies: Lines = courses.runs.iter().map(|run| run.latency.clone()).collect();
    let times = || latencies.iter().flatten().filter_map(|(_, time)| *time);
    let most = times().fold(1e3, f64::max);
    let y = Axis::log_durations(times().fold(most, f64::min), most, "p99 of successes");
    panel(canvas, courses, top + 42.0, y, &latencies);
    let shares: Lines = courses
        .runs
        .iter()
        .map(|run| run.availability.iter().map(|(at, share)| (*at, Some(100.0 * share))).collect())
        .collect();
    let chart =
        panel(canvas, courses, top + 66.0 + HEIGHT, Axis::from_zero(100.0, 4, "availability, %"), &shares);
    chart.x_axis(canvas)
}

fn panel(canvas: &mut Canvas, courses: &Courses, top: f64, y: Axis, lines: &Lines) -> Chart {
    let end = courses.runs.iter().map(|run| run.end).max().unwrap_or(1);
    let chart = Chart {
        rect: Rect::new(LEFT, top, canvas.width() - LEFT - MARGIN - 14.0, HEIGHT),
        x: Axis::time(end, 8),
        y,
    };
    chart.shade_faults(canvas, courses.runs.first().map_or(&[], |run| &run.faults));
    chart.grid(canvas);
    for (line, (color, dash)) in lines.iter().zip(SERIES) {
        for stretch in line.split(|(_, value)| value.is_none()) {
            match stretch.iter().filter_map(|(at, value)| Some((*at, (*value)?))).collect::<Vec<_>>()[..] {
                [] => {}
                [point] => chart.dot(canvas, point, 3.0, Paint::solid(color)),
                ref points => chart.series(canvas, points.to_vec(), Stroke { color, width: 2.2, dash }),
            }
        }
    }
    chart.y_axis(canvas);
    chart
}
