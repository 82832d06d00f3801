//! Charts operations per second over time, below the fault strip.
//!
//! Failed and unknown operations get their own panel and scale, because 100 failures/s are invisible next to 10,000
//! successes/s. Counts are per time bin, without smoothing.

use checks::metric::availability::in_flight::outcomes;
use sim_core::records::Record;
use sim_core::types::number::counted;

use crate::charts::frames::fault_strip::FaultStrip;
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::data::operations::Bins;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::{Chart, Stroke};
use crate::draw::heading::{heading, run_name};
use crate::draw::number::{short, whole};
use crate::draw::style::{Color, LABEL, MARGIN, MUTED, OutcomeKind};

/// X coordinate at which the time axis starts.
const LEFT: f64 = 156.0;
/// Maximum number of time bins.
const BINS_MAX: usize = 150;
/// Fill color under the curve of successful operations.
const OK_AREA: Color = Color(0xbfe3d7);

/// Draws a run's throughput chart. Returns `None` if it has no operations.
#[must_use]
pub fn throughput(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    if record.history.entries.is_empty() {
        return None;
    }
    let end = end_ns(record);
    let bins = Bins::by_completion(record, end, BINS_MAX);
    let mut canvas = Canvas::new("throughput", run.width());
    let summary = subtitle(record, end);
    let mut y = heading(&mut canvas, "throughput", &run_name(record), &summary);
    let time = Axis::time(end, 10);
    let width = canvas.width() - LEFT - MARGIN;
    let strip = FaultStrip::new(&record.faults, end, width);
    let strip_top = y + 6.0;
    y += strip.height() + 12.0;
    let ok =
        panel(&mut canvas, &bins, &[OutcomeKind::Ok], Rect::new(LEFT, y + 24.0, width, 230.0), &time, &strip);
    strip.draw_background(&mut canvas, &ok, strip_top);
    strip.draw(&mut canvas, &ok, strip_top);
    y = ok.rect.bottom() + 16.0;
    let (_, failed, unknown) = outcomes(record);
    let last = if failed + unknown == 0 {
        canvas.text(LEFT, y + 14.0, "none failed, none unknown", &LABEL.color(MUTED));
        ok.x_axis_at(&mut canvas, y + 24.0)
    } else {
        let rect = Rect::new(LEFT, y + 24.0, width, 110.0);
        panel(&mut canvas, &bins, &[OutcomeKind::Failed, OutcomeKind::Unknown], rect, &time, &strip)
            .x_axis(&mut canvas)
    };
    Some(canvas.finish(last + 14.0, &format!("Throughput of {}", run_name(record)), &summary))
}

/// Draws one panel with the rates of the outcomes in `ends`, stacked.
fn panel(
    canvas: &mut Canvas,
    bins: &Bins,
    ends: &[OutcomeKind],
    rect: Rect,
    time: &Axis,
    strip: &FaultStrip<'_>,
) -> Chart {
    let sum = |counts: &[u64; 3]| ends.iter().map(|end| counts[*end as usize]).sum::<u64>();
    let greatest = bins.counts.iter().map(sum).max().unwrap_or(0);
    let y = Axis::from_zero(bins.per_second(greatest), if rect.h > 150.0 { 5 } else { 3 }, "per second");
    let chart = Chart { rect, x: time.clone(), y };
    chart.shade_faults(canvas, &strip.spans());
    chart.grid(canvas);
    let mut below = vec![0; bins.counts.len()];
    for end in ends {
        stack(canvas, &chart, bins, *end, &mut below);
    }
    chart.y_axis(canvas);
    chart.horizontal_rule(canvas, 0.0, Paint::line(crate::draw::style::INK, 1.2));
    let total = |end: &OutcomeKind| bins.counts.iter().map(|counts| counts[*end as usize]).sum::<u64>();
    let brief = |end: &OutcomeKind| format!("{}: {}", end.word(), whole(total(end)));
    let full = |end: &OutcomeKind| match total(end) {
        0 => brief(end),
        _ => format!("{}, at most {}/s", brief(end), short(bins.per_second(bins.greatest(*end)))),
    };
    let needed: f64 = ends.iter().map(|end| 58.0 + LABEL.bold().width(&full(end))).sum();
    let is_wide = rect.x + needed - 30.0 <= canvas.width();
    let mut x = rect.x;
    for end in ends {
        let look = LABEL.bold().color(end.color());
        let text = if is_wide { full(end) } else { brief(end) };
        let key = if *end == OutcomeKind::Ok {
            Paint::solid(OK_AREA).outlined(end.color(), 2.0)
        } else {
            end.paint()
        };
        canvas.rect(Rect::new(x, rect.y - 20.0, 22.0, 14.0), &key);
        canvas.text(x + 28.0, rect.y - 8.0, &text, &look);
        x += 28.0 + look.width(&text) + 30.0;
    }
    chart
}

/// Draws one outcome's counts on top of `below`, then adds them to `below`.
fn stack(canvas: &mut Canvas, chart: &Chart, bins: &Bins, end: OutcomeKind, below: &mut [u64]) {
    let mut upper: Vec<(f64, f64)> = Vec::new();
    let mut lower: Vec<(f64, f64)> = Vec::new();
    for (i, counts) in bins.counts.iter().enumerate() {
        let from = (i as u64 * bins.width_ns) as f64;
        let to = from + bins.width_ns as f64;
        let (low, high) = (below[i], below[i] + counts[end as usize]);
        upper.extend([(from, bins.per_second(high)), (to, bins.per_second(high))]);
        lower.extend([(from, bins.per_second(low)), (to, bins.per_second(low))]);
        below[i] = high;
    }
    if end == OutcomeKind::Ok {
        let mut area = upper.clone();
        area.push((chart.x.to, 0.0));
        area.push((0.0, 0.0));
        chart.area(canvas, area, OK_AREA);
        chart.series(canvas, upper, Stroke { color: end.color(), width: 2.0, dash: "" });
        return;
    }
    upper.extend(lower.into_iter().rev());
    chart.polygon(canvas, upper, end.paint());
}

fn subtitle(record: &Record, end: u64) -> String {
    let (ok, failed, unknown) = outcomes(record);
    let total_operations = record.history.entries.len() as u64;
    let bins = Bins::by_completion(record, end, BINS_MAX);
    let rate = short(ok as f64 * 1e9 / end as f64);
    format!(
        "{} in {}: {} ok ({rate}/s), {} failed, {} unknown · counted every {}, by their ends",
        counted(total_operations, "operation"),
        crate::draw::number::duration(end as f64),
        whole(ok),
        whole(failed),
        whole(unknown),
        crate::draw::number::duration(bins.width_ns as f64)
    )
}
