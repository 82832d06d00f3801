//! Draws client operations below the timeline, with one row for each outcome: ok, failed and unknown. A row with few
//! operations shows a marker for each; a row with many shows a histogram. A marker sits at the invocation time, with a
//! line to the completion if known.

use checks::metric::availability::in_flight::{InFlight, outcomes};
use sim_core::records::Record;

use crate::data::lanes::{completion_time, end_ns, outcome_kind};
use crate::data::operations::Bins;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::number::{short, whole};
use crate::draw::style::{LABEL, LANE_BG, MUTED, OutcomeKind, PAPER, SMALL};

/// Maximum number of operations per row drawn as individual markers.
const MARKS_MAX: usize = 120;
const ROW_HEIGHT: f64 = 40.0;
/// Operations longer than this many pixels get a line that shows their duration.
const DURATION_LINE_MIN: f64 = 6.0;
/// The width of a column in pixels.
const COLUMN: f64 = 4.0;

/// Draws the three rows along the chart's time axis, starting at y = `top`. Returns the y coordinate below them.
pub fn operation_strip(canvas: &mut Canvas, record: &Record, chart: &Chart, top: f64) -> f64 {
    let (ok, failed, unknown) = outcomes(record);
    let end = end_ns(record);
    let bins = Bins::by_invocation(record, end, (chart.rect.w / COLUMN) as usize);
    for (row, (kind, many)) in OutcomeKind::ALL.into_iter().zip([ok, failed, unknown]).enumerate() {
        let rect = Rect::new(chart.rect.x, top + row as f64 * ROW_HEIGHT, chart.rect.w, ROW_HEIGHT - 6.0);
        canvas.rect(rect, &Paint::solid(LANE_BG));
        let name = format!("{} {}", kind.word(), whole(many));
        canvas.text(rect.x - 8.0, rect.y + 14.0, &name, &LABEL.color(kind.color()).bold().end());
        if many == 0 {
            continue;
        }
        let at: Vec<f64> = times(record, chart, kind);
        let close = at.windows(2).filter(|pair| pair[1] - pair[0] < 5.0).count();
        if many <= MARKS_MAX as u64 && close <= at.len() / 4 {
            marks(canvas, record, chart, kind, rect);
        } else {
            columns(canvas, chart, &bins, kind, rect);
            let peak = format!("peak {}/s", short(bins.per_second(bins.greatest(kind))));
            canvas.text(rect.x - 8.0, rect.y + 30.0, &peak, &SMALL.color(MUTED).end());
        }
    }
    top + 3.0 * ROW_HEIGHT
}

/// Returns the sorted x coordinates of the invocations of the first `MARKS_MAX` operations with outcome `kind`.
fn times(record: &Record, chart: &Chart, kind: OutcomeKind) -> Vec<f64> {
    let entries = InFlight::of(record).others(record).filter(|entry| outcome_kind(entry) == kind);
    let mut at: Vec<f64> = entries.take(MARKS_MAX).map(|entry| chart.at_x(entry.invoked.0 as f64)).collect();
    at.sort_by(f64::total_cmp);
    at
}

fn marks(canvas: &mut Canvas, record: &Record, chart: &Chart, kind: OutcomeKind, rect: Rect) {
    let (middle, methods) = (rect.y + rect.h / 2.0, &record.methods);
    for entry in InFlight::of(record).others(record).filter(|entry| outcome_kind(entry) == kind) {
        let (x, end) = (chart.at_x(entry.invoked.0 as f64), chart.at_x(completion_time(entry).0 as f64));
        let tip = format!(
            "{} by process {}: {}",
            methods.describe(&entry.operation),
            entry.process,
            entry.outcome.word()
        );
        if end - x > DURATION_LINE_MIN {
            canvas.line((x, middle), (end, middle), &Paint::line(kind.color(), 1.0).faded(0.6));
        }
        canvas.with_tooltip(&tip, |canvas| match kind {
            OutcomeKind::Ok => {
                canvas.line((x, rect.y + 4.0), (x, rect.bottom() - 4.0), &Paint::line(kind.color(), 2.0));
            }
            OutcomeKind::Failed => {
                let paint = Paint::line(kind.color(), 2.0);
                canvas.line((x - 4.5, middle - 4.5), (x + 4.5, middle + 4.5), &paint);
                canvas.line((x - 4.5, middle + 4.5), (x + 4.5, middle - 4.5), &paint);
            }
            OutcomeKind::Unknown => {
                canvas.circle((x, middle), 4.5, &Paint::solid(PAPER).outlined(kind.color(), 2.0));
            }
        });
    }
}

fn columns(canvas: &mut Canvas, chart: &Chart, bins: &Bins, kind: OutcomeKind, rect: Rect) {
    let strip = chart.strip(rect.y + 2.0, rect.h - 2.0, bins.greatest(kind).max(1) as f64);
    let mut points = vec![(strip.x.from, 0.0)];
    for (i, counts) in bins.counts.iter().enumerate() {
        let count = counts[kind as usize] as f64;
        // Give non-empty bins a minimum height, so that they stay visible.
        let y = if count > 0.0 { count.max(1.5 * strip.pixel_size().1) } else { 0.0 };
        points.extend([i, i + 1].map(|edge| (edge as f64 * bins.width_ns as f64, y)));
    }
    points.push((strip.x.to, 0.0));
    strip.polygon(canvas, points, kind.paint());
}
