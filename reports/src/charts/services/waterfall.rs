//! Draws one request's trace as a waterfall, with each span below its parent.
//!
//! Picks the failed request with the most spans, which shows the retries, or the slowest request if none failed. Spans
//! on the critical path are filled. To their right is their self time: the time not spent waiting for child spans.

use std::collections::{BTreeMap, VecDeque};

use checks::metric::critical_path::{path, traces};
use sim_core::TraceSpan;
use sim_core::records::Record;
use sim_core::types::number::counted;

use crate::data::Run;
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::{heading, run_name};
use crate::draw::number::{duration, instant};
use crate::draw::style::{BLUE, Color, Layout, MARGIN, MUTED, SMALL, VERMILLION};
use crate::draw::text::fit;

/// X coordinate at which the time axis starts.
const LEFT: f64 = 300.0;
const ROW_HEIGHT: f64 = 24.0;
/// Maximum number of spans drawn. The deepest spans are dropped first.
const ROWS_MAX: usize = 40;

/// Draws the waterfall. Returns `None` for slides and phones, and if the run has no traces.
#[must_use]
pub fn waterfall(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    if run.layout != Layout::Page {
        // The waterfall has too much text for a narrow canvas.
        return None;
    }
    let all = traces(record);
    let root = |spans: &[&TraceSpan]| spans.iter().find(|span| span.parent == 0).map(|root| (**root).clone());
    let rank = |spans: &&Vec<&TraceSpan>| {
        let root = root(spans)?;
        let tried = if root.ok { 0 } else { spans.len() };
        Some((!root.ok, tried, root.end.since(root.begin)))
    };
    let spans = all.values().max_by_key(rank)?;
    let failed = all.values().filter_map(|spans| root(spans)).filter(|root| !root.ok).count();
    let root = root(spans)?;
    let (begin, whole) = (root.begin.0, root.end.since(root.begin).0.max(1));
    let self_time: BTreeMap<u64, u64> =
        path(spans).into_iter().map(|piece| (piece.span, piece.own.0)).collect();
    let rows = rows(spans);
    let cut = spans.len() - rows.len();
    let more = if cut > 0 { format!(" · {cut} further down are left out") } else { String::new() };
    let subtitle = format!(
        "trace {} asked at {}: of {}, {} of which ended badly, {}; it took {} · filled: on the critical path, red: \
         ended badly{more}",
        root.trace,
        instant(begin, record.ended.0),
        counted(all.len() as u64, "trace"),
        failed,
        if root.ok { "the slowest" } else { "the failed one with the most spans" },
        duration(whole as f64)
    );
    let mut canvas = Canvas::new("waterfall", run.width());
    let top = heading(&mut canvas, "a request's trace", &run_name(record), &subtitle) + 16.0;
    let rect = Rect::new(LEFT, top, canvas.width() - LEFT - MARGIN - 96.0, ROW_HEIGHT * rows.len() as f64);
    let x = Axis::titled_time(whole, 8, "time since the request started");
    let chart = Chart { rect, x, y: Axis::unlabelled(1.0) };
    chart.grid(&mut canvas);
    for (index, (depth, span)) in rows.iter().enumerate() {
        let y = top + ROW_HEIGHT * index as f64;
        row(&mut canvas, &chart, record, (begin, y), *depth, span, self_time.get(&span.span).copied());
    }
    let bottom = chart.x_axis(&mut canvas);
    Some(canvas.finish(bottom + 14.0, &format!("A request's trace of {}", run_name(record)), &subtitle))
}

/// Returns up to `ROWS_MAX` spans in depth-first order, each with its depth.
fn rows<'a>(spans: &[&'a TraceSpan]) -> Vec<(usize, &'a TraceSpan)> {
    // Select spans breadth-first, so that the parent of every selected span is also selected.
    let mut below: BTreeMap<u64, Vec<&TraceSpan>> = BTreeMap::new();
    for span in spans {
        below.entry(span.parent).or_default().push(span);
    }
    let mut level: VecDeque<&TraceSpan> = below.remove(&0).into_iter().flatten().take(1).collect();
    let mut children: BTreeMap<u64, Vec<&TraceSpan>> = BTreeMap::new();
    let mut shown = 0;
    while let Some(span) = level.pop_front().filter(|_| shown < ROWS_MAX) {
        shown += 1;
        children.entry(span.parent).or_default().push(span);
        let mut next = below.remove(&span.span).unwrap_or_default();
        next.sort_by_key(|span| (span.begin, span.span));
        level.extend(next);
    }
    for list in children.values_mut() {
        list.sort_by_key(|span| std::cmp::Reverse((span.begin, span.span)));
    }
    let mut open: Vec<(usize, &TraceSpan)> = Vec::new();
    open.extend(children.remove(&0).into_iter().flatten().map(|span| (0, span)));
    let mut rows = Vec::new();
    while let Some((depth, span)) = open.pop() {
        rows.push((depth, span));
        open.extend(children.remove(&span.span).into_iter().flatten().map(|child| (depth + 1, child)));
    }
    rows
}

fn row(
    canvas: &mut Canvas,
    chart: &Chart,
    record: &Record,
    (begin, y): (u64, f64),
    depth: usize,
    span: &TraceSpan,
    self_time: Option<u64>,
) {
    let node = record.nodes.get(span.node.index()).map_or("", |node| node.name.as_str());
    let indent = MARGIN + 12.0 * depth.min(10) as f64;
    let name = if span.name.contains('→') || span.name == "queue" {
        span.name.clone()
    } else {
        format!("{} ({node})", span.name)
    };
    canvas.text(indent, y + 16.0, &fit(&name, SMALL.size, false, LEFT - indent - 10.0), &SMALL);
    let (from, to) = (span.begin.0.saturating_sub(begin) as f64, span.end.0.saturating_sub(begin) as f64);
    // Work may go on after its request has ended. Such a span shows as a sliver at the right edge, with its end.
    let width_min = 2.0 * chart.pixel_size().0;
    let left = from.min(chart.x.to - width_min);
    let corners = [(left, 0.0), (to.max(left + width_min), 1.0)];
    let color = if span.ok { BLUE } else { VERMILLION };
    let paint = match self_time {
        Some(_) => Paint::solid(color),
        None => Paint::solid(Color(0xffffff)).outlined(color, 1.4),
    };
    let took = duration(to - from);
    let tip = format!("{name}: {took}{}", if span.ok { "" } else { ", ended badly" });
    canvas
        .with_tooltip(&tip, |canvas| chart.strip(y + 4.0, ROW_HEIGHT - 8.0, 1.0).bar(canvas, corners, paint));
    let note = match self_time.filter(|self_time| *self_time > 0) {
        Some(self_time) => duration(self_time as f64),
        None if to > chart.x.to => format!("to {}", duration(to)),
        None => return,
    };
    canvas.text(canvas.width() - MARGIN, y + 16.0, &note, &SMALL.color(MUTED).end());
}
