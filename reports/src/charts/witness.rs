//! Draws the witness of a violation (the operations that prove it) as a space-time diagram: a row per process, a bar
//! per operation, an arrow per dependency, and the explanation below.
//!
//! Time is in order but not to scale, so that a 1 ms operation and a 10 s gap both fit.

use checks::verdict::Witness;
use sim_core::Time;

use crate::data::lanes::outcome_kind;
use crate::data::violation_context::ViolationContext;
use crate::data::witness::{WitnessOperation, entry_details, witness_operations};
use crate::draw::arrow::{Arrow, edge_style};
use crate::draw::canvas::{Canvas, Fill, Paint, Rect};
use crate::draw::heading::{LegendEntry, draw_legend, heading, violation};
use crate::draw::labels::LabelLayout;
use crate::draw::style::{
    ALARM, Color, GRID, INK, LABEL, LANE_BG, MARGIN, MUTED, OutcomeKind, PAPER, PLUM, SLIDE_WIDTH, SMALL,
    VERMILLION,
};
use crate::draw::text::{fit, wrap};

/// X coordinate at which the time axis starts.
const LEFT: f64 = 128.0;
/// Height of an operation's bar, in pixels.
const BAR_HEIGHT: f64 = 32.0;
const ARROW_SPACE: f64 = 42.0;
/// Minimum horizontal gap between two events, in pixels.
const GAP: f64 = 26.0;

/// Start and end x coordinates of each operation.
type Spans = Vec<(f64, f64)>;

/// Draws the witness diagram. Returns `None` if the witness refers to no operation in the history.
#[must_use]
pub fn witness(check: &str, witness: &Witness, case: &ViolationContext<'_>) -> Option<String> {
    let (ops, more) = witness_operations(witness, case);
    if ops.is_empty() {
        return None;
    }
    let mut canvas = Canvas::new(&format!("witness {check}{}", case.id), case.width);
    let headline = violation(check, witness);
    let mut y = heading(&mut canvas, "witness", &case.title, &headline);
    y = draw_legend(&mut canvas, MARGIN, y, &legend(&ops)) + 4.0;
    let (spans, max_width) = lay_out(&ops, canvas.width());
    let processes = processes(&ops);
    let row_top = |process: u32| {
        let row = processes.iter().position(|p| *p == process).unwrap_or(0);
        y + ARROW_SPACE + row as f64 * (BAR_HEIGHT + ARROW_SPACE)
    };
    let bars: Vec<Rect> = ops
        .iter()
        .zip(&spans)
        .map(|(op, (from, to))| Rect::new(*from, row_top(op.entry.process), to - from, BAR_HEIGHT))
        .collect();
    let bottom = y + processes.len() as f64 * (BAR_HEIGHT + ARROW_SPACE) + 22.0;
    for process in &processes {
        let top = row_top(*process);
        canvas.rect(
            Rect::new(LEFT, top - 4.0, canvas.width() - LEFT - MARGIN, BAR_HEIGHT + 8.0),
            &Paint::solid(LANE_BG),
        );
        canvas.text(
            LEFT - 10.0,
            top + 21.0,
            &fit(&case.process_name(*process), LABEL.size, true, LEFT - 14.0),
            &LABEL.bold().end(),
        );
    }
    draw_time_axis(&mut canvas, &ops, &spans, y + 18.0, bottom, case);
    let named = arrows(&mut canvas, witness, &ops, &bars);
    for (number, (op, bar)) in ops.iter().zip(&bars).enumerate() {
        draw_bar(&mut canvas, op, *bar, number + 1, max_width);
    }
    edge_labels(&mut canvas, &named, &bars, y);
    let bottom = draw_explanation(&mut canvas, witness, &ops, more, case, bottom + 62.0);
    let description = format!("{headline} {}", witness.story.join(" "));
    Some(canvas.finish(bottom + 12.0, &format!("Witness of a violation in {}", case.title), &description))
}

/// Returns the processes in the order of their first operation.
fn processes(ops: &[WitnessOperation<'_>]) -> Vec<u32> {
    let mut order: Vec<(Time, u64, u32)> =
        ops.iter().map(|e| (e.entry.invoked, e.entry.invoked_index, e.entry.process)).collect();
    order.sort();
    let mut processes: Vec<u32> = Vec::new();
    for (.., process) in order {
        if !processes.contains(&process) {
            processes.push(process);
        }
    }
    processes
}

/// Assigns x coordinates to all invocations and completions in time order, leaving space for the bars' labels. Shortens
/// the labels until the layout fits `width`. Also returns the resulting maximum label width.
fn lay_out(ops: &[WitnessOperation<'_>], width: f64) -> (Spans, f64) {
    let mut events: Vec<(Time, u64, usize, bool)> = Vec::new();
    for (i, op) in ops.iter().enumerate() {
        events.push((op.entry.invoked, op.entry.invoked_index, i, false));
        if op.entry.completed != Time::NEVER {
            // In a history read from a file, an operation's completion time may be earlier than its invocation time.
            // Treat it as no earlier than the invocation.
            let (began, index) = (op.entry.invoked, op.entry.invoked_index);
            let ended = (op.entry.completed, op.entry.completed_index).max((began, index));
            events.push((ended.0, ended.1, i, true));
        }
    }
    events.sort();
    let (from, to) = (LEFT + 16.0, width - MARGIN - 24.0);
    for max_width in [420.0, 300.0, 220.0, 160.0, 110.0, 60.0, 0.0] {
        let gap = if max_width > 110.0 { GAP } else { GAP / 2.0 };
        let mut spans: Spans = vec![(0.0, f64::MAX); ops.len()];
        let mut steps: Vec<f64> = Vec::new();
        let mut x: f64 = 0.0;
        for (i, (_, _, op, ends)) in events.iter().enumerate() {
            let before = x;
            x += if i == 0 { 0.0 } else { gap };
            if *ends {
                x = x.max(spans[*op].0 + min_bar_width(&ops[*op], max_width));
                spans[*op].1 = x;
            } else {
                spans[*op].0 = x;
            }
            steps.push(x - before);
        }
        let open = ops.iter().zip(&spans).filter(|(_, (_, to))| *to == f64::MAX);
        let open_until =
            open.map(|(e, (from, _))| from + min_bar_width(e, max_width)).fold(x + gap, f64::max);
        let total = if spans.iter().any(|(_, to)| *to == f64::MAX) { open_until } else { x };
        if total > to - from && max_width > 0.0 {
            continue;
        }
        // Scale the layout uniformly to fill the available width.
        let stretch = if total > 0.0 { (to - from) / total } else { 1.0 };
        let to_x = |x: f64| if x == f64::MAX { to + 14.0 } else { from + x * stretch };
        return (spans.into_iter().map(|(a, b)| (to_x(a), to_x(b))).collect::<Vec<_>>(), max_width);
    }
    (Vec::new(), 0.0)
}

/// Returns the bar width needed for an operation's label, given a maximum label width.
fn min_bar_width(op: &WitnessOperation<'_>, max_width: f64) -> f64 {
    46.0 + SMALL.width(&op.words).min(max_width)
}

fn draw_bar(canvas: &mut Canvas, op: &WitnessOperation<'_>, bar: Rect, number: usize, max_width: f64) {
    let open = op.entry.completed == Time::NEVER;
    let paint = bar_paint(op);
    canvas.with_tooltip(&op.words, |canvas| canvas.rounded_rect(bar, 5.0, &paint));
    if open {
        let x = bar.right();
        let point = [(x - 1.0, bar.y), (x + 9.0, bar.y + bar.h / 2.0), (x - 1.0, bar.bottom())];
        canvas.polyline(&point, &Paint::solid(PLUM));
    }
    let middle = bar.y + bar.h / 2.0;
    canvas.circle((bar.x + 15.0, middle), 10.0, &Paint::solid(INK));
    let digit = SMALL.bold().color(PAPER).middle();
    canvas.text(bar.x + 15.0, middle + 5.0, &number.to_string(), &digit);
    if max_width > 0.0 {
        // If the label does not fit, show only its last word, the value. The list below has the full text.
        let is_whole = SMALL.width(&op.words) <= bar.w - 38.0;
        let value = op.words.rsplit(' ').next().filter(|_| !is_whole && bar.w < 120.0);
        let text = fit(value.unwrap_or(&op.words), SMALL.size, false, bar.w - 38.0);
        canvas.text(bar.x + 31.0, middle + 5.0, &text, &SMALL);
    }
}

fn bar_paint(op: &WitnessOperation<'_>) -> Paint {
    let reads = op.entry.operation.call.is_read_only();
    let color = if reads { READ } else { WRITE };
    match outcome_kind(op.entry) {
        OutcomeKind::Ok => Paint::solid(color).outlined(INK, 1.4),
        OutcomeKind::Failed => Paint::solid(PAPER).outlined(VERMILLION, 1.6).dashed("3 3"),
        OutcomeKind::Unknown => Paint::filled(Fill::Solid(PAPER)).outlined(PLUM, 1.6).dashed("7 4"),
    }
}

/// Fill color of read-only operations.
const READ: Color = Color(0xfbe3b4);
/// Fill color of operations that modify state.
const WRITE: Color = Color(0xc7ddee);

fn legend(ops: &[WitnessOperation<'_>]) -> Vec<LegendEntry> {
    let mut legend = Vec::new();
    let ok = |e: &WitnessOperation<'_>| outcome_kind(e.entry) == OutcomeKind::Ok;
    let mut add = |word: &str, wanted: &dyn Fn(&WitnessOperation<'_>) -> bool| {
        if let Some(op) = ops.iter().find(|e| wanted(e)) {
            legend.push(LegendEntry { paint: bar_paint(op), word: word.into() });
        }
    };
    add("changes", &|e| ok(e) && !e.entry.operation.call.is_read_only());
    add("only reads", &|e| ok(e) && e.entry.operation.call.is_read_only());
    add("failed", &|e| outcome_kind(e.entry) == OutcomeKind::Failed);
    add("end unknown", &|e| outcome_kind(e.entry) == OutcomeKind::Unknown);
    legend
}

/// Draws the time axis, with a vertical line at each invocation and completion, labeled where the text fits.
fn draw_time_axis(
    canvas: &mut Canvas,
    ops: &[WitnessOperation<'_>],
    spans: &Spans,
    top: f64,
    bottom: f64,
    case: &ViolationContext<'_>,
) {
    let mut at: Vec<(f64, Time)> = Vec::new();
    for (op, (from, to)) in ops.iter().zip(spans) {
        at.push((*from, op.entry.invoked));
        if op.entry.completed != Time::NEVER {
            at.push((*to, op.entry.completed));
        }
    }
    at.sort_by(|a, b| a.0.total_cmp(&b.0));
    canvas.line((LEFT, bottom), (canvas.width() - MARGIN, bottom), &Paint::line(INK, 1.2));
    let mut free_from = f64::MIN;
    for (x, time) in at {
        canvas.line((x, top), (x, bottom), &Paint::line(GRID, 1.0).dashed("2 3"));
        canvas.line((x, bottom), (x, bottom + 5.0), &Paint::line(INK, 1.2));
        let text = case.instant(time);
        let style = SMALL.middle();
        let half = style.width(&text) / 2.0;
        let x = x.min(canvas.width() - 8.0 - half);
        let extent = style.extent(x, bottom + 20.0, &text);
        if extent.x >= free_from {
            canvas.text(x, bottom + 20.0, &text, &style);
            free_from = extent.right() + 10.0;
        }
    }
    let middle = (LEFT + canvas.width() - MARGIN) / 2.0;
    canvas.text(middle, bottom + 40.0, "time, in order but not to scale", &SMALL.color(MUTED).middle());
}

/// Draws the witness's dependency arrows. Returns each arrow with its dependency kind.
fn arrows(
    canvas: &mut Canvas,
    witness: &Witness,
    ops: &[WitnessOperation<'_>],
    bars: &[Rect],
) -> Vec<(Arrow, String)> {
    let find = |position: usize| ops.iter().position(|e| e.position == position);
    let ends: Vec<(usize, usize, &str)> = witness
        .edges
        .iter()
        .filter_map(|edge| Some((find(edge.from)?, find(edge.to)?, edge.why.as_str())))
        .filter(|(from, to, _)| from != to)
        .collect();
    let mut router = Router { bars, columns: Vec::new(), width: canvas.width() };
    let mut drawn: Vec<(Arrow, String)> = Vec::new();
    for (i, (from, to, kind)) in ends.iter().enumerate() {
        let same = |(a, b, _): &&(usize, usize, &str)| (*a, *b) == (*from, *to) || (*b, *a) == (*from, *to);
        let (before, all) = (ends[..i].iter().filter(same).count(), ends.iter().filter(same).count());
        let fan = before as f64 - (all as f64 - 1.0) / 2.0;
        let starts = ends[..i].iter().filter(|(a, ..)| a == from).count() as f64;
        let lands = ends[..i].iter().filter(|(_, b, _)| b == to).count() as f64;
        let follows = ops[*from].entry.completed <= ops[*to].entry.invoked;
        let arrow = router.route(bars[*from], bars[*to], follows, (fan, starts, lands));
        let (color, dash, _) = edge_style(kind);
        arrow.draw(canvas, color, 2.2, dash);
        drawn.push((arrow, (*kind).to_string()));
    }
    drawn
}

/// Routes arrows between operation bars.
struct Router<'a> {
    bars: &'a [Rect],
    /// X coordinates already used by the vertical segments of long arrows.
    columns: Vec<f64>,
    /// Canvas width in pixels.
    width: f64,
}

impl Router<'_> {
    /// Routes an arrow from bar `a` to bar `b`. `follows` is true if `b` starts after `a` ends. Three offsets keep
    /// arrows apart: `fan` for arrows between the same two bars, `starts` for those from the same bar, and `lands` for
    /// those to the same bar.
    fn route(&mut self, a: Rect, b: Rect, follows: bool, (fan, starts, lands): (f64, f64, f64)) -> Arrow {
        let shared = (a.x.max(b.x), a.right().min(b.right()));
        let (x1, x2) = if follows || shared.0 > shared.1 {
            let leave = if a.x < b.x { a.right() - 8.0 - starts * 11.0 } else { a.x + 30.0 + starts * 11.0 };
            let land = if a.x < b.x { b.x + 34.0 + lands * 13.0 } else { b.right() - 8.0 - lands * 13.0 };
            (leave.min(a.right() - 4.0).max(a.x + 4.0), land.min(b.right() - 4.0).max(b.x + 4.0))
        } else {
            let x = ((shared.0 + shared.1) / 2.0 + fan * 64.0).min(shared.1).max(shared.0);
            (x, x)
        };
        let rows = (b.y - a.y) / (BAR_HEIGHT + ARROW_SPACE);
        if rows.abs() < 0.5 {
            let lift = a.y - ARROW_SPACE * 0.7;
            return Arrow::Curve([(x1, a.y), (x1, lift), (x2, lift), (x2, b.y)]);
        }
        let down = if rows > 0.0 { 1.0 } else { -1.0 };
        let (y1, y2) = if down > 0.0 { (a.bottom(), b.y) } else { (a.y, b.bottom()) };
        if rows.abs() > 1.5
            && let Some(column) = self.column(y1.min(y2), y1.max(y2), x1, x2)
        {
            self.columns.push(column);
            let spread = (self.columns.len() % 4) as f64 * 6.0;
            let (out, into) = (y1 + down * (10.0 + spread), y2 - down * (14.0 + spread));
            let below = (a.x + 4.0..a.right() - 4.0).contains(&column);
            let x1 = if below { column } else { x1 };
            let points = [(x1, y1), (x1, out), (column, out), (column, into), (x2, into), (x2, y2)];
            return Arrow::Bent(points.to_vec());
        }
        let bend = (y2 - y1) * 0.5;
        Arrow::Curve([(x1, y1), (x1, y1 + bend), (x2, y2 - bend), (x2, y2)])
    }

    /// Finds the x coordinate closest to `x1` and `x2` at which a vertical line from `top` to `bottom` avoids all bars
    /// and other arrows.
    fn column(&self, top: f64, bottom: f64, x1: f64, x2: f64) -> Option<f64> {
        let free = |x: &f64| {
            let way = Rect::new(x - 7.0, top + 1.0, 14.0, bottom - top - 2.0);
            !self.bars.iter().any(|bar| bar.overlaps(&way))
                && self.columns.iter().all(|taken| (taken - x).abs() >= 9.0)
        };
        let steps = ((self.width - MARGIN - LEFT) / 4.0) as usize;
        let candidates = (1..steps).map(|i| LEFT + 4.0 * i as f64).filter(free);
        candidates.min_by(|a, b| {
            let way = |x: f64| (x - x1).abs() + (x - x2).abs();
            way(*a).total_cmp(&way(*b))
        })
    }
}

fn edge_labels(canvas: &mut Canvas, arrows: &[(Arrow, String)], bars: &[Rect], top: f64) {
    let mut taken = LabelLayout::default();
    for bar in bars {
        taken.add(*bar);
    }
    let bounds = Rect::new(LEFT, top, canvas.width() - LEFT, 10_000.0);
    for (arrow, kind) in arrows {
        let (color, ..) = edge_style(kind);
        let style = SMALL.bold().color(color).halo();
        let positions: Vec<_> = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8]
            .iter()
            .flat_map(|t| {
                let (x, y) = arrow.at(*t);
                [(x, y + 5.0, style.middle()), (x + 8.0, y + 5.0, style), (x - 8.0, y + 5.0, style.end())]
            })
            .collect();
        let text = fit(kind, SMALL.size, true, 160.0);
        if let Some((x, y, style)) = taken.place(&text, &positions, &bounds) {
            canvas.text(x, y, &text, &style);
        }
    }
}

/// Writes the numbered list of operations and the explanation below the diagram. Returns the y coordinate below them.
fn draw_explanation(
    canvas: &mut Canvas,
    witness: &Witness,
    ops: &[WitnessOperation<'_>],
    more: usize,
    case: &ViolationContext<'_>,
    top: f64,
) -> f64 {
    let mut y = top + 10.0;
    let max_width = canvas.width() - 2.0 * MARGIN - 34.0;
    let widest = ops.iter().map(|e| SMALL.bold().width(&e.words)).fold(0.0, f64::max).min(max_width * 0.5);
    let x = MARGIN + 34.0 + widest + 14.0;
    for (number, op) in ops.iter().enumerate() {
        canvas.text(MARGIN + 24.0, y, &(number + 1).to_string(), &SMALL.bold().end());
        let what = fit(&op.words, SMALL.size, true, max_width * 0.5);
        canvas.text(MARGIN + 34.0, y, &what, &SMALL.bold());
        let rest = entry_details(op.entry, case);
        canvas.text(x, y, &fit(&rest, SMALL.size, false, canvas.width() - MARGIN - x), &SMALL.color(MUTED));
        y += 21.0;
    }
    if more > 0 {
        canvas.text(MARGIN + 34.0, y, &format!("and {more} more operations"), &SMALL.color(MUTED));
        y += 21.0;
    }
    let mut reasons: Vec<&str> = Vec::new();
    for edge in &witness.edges {
        let (.., meaning) = edge_style(&edge.why);
        if !meaning.is_empty() && !reasons.contains(&meaning) {
            reasons.push(meaning);
        }
    }
    y += 10.0;
    for line in wrap(&reasons.join(" · "), SMALL.size, false, max_width + 34.0, 3) {
        canvas.text(MARGIN, y, &line, &SMALL.color(MUTED));
        y += 21.0;
    }
    y += 6.0;
    // Slides omit the explanation and leave it to the presenter.
    let max = if canvas.width() <= SLIDE_WIDTH { 0 } else { 24 };
    for step in witness.story.iter().take(max) {
        canvas.rect(Rect::new(MARGIN + 12.0, y - 9.0, 7.0, 7.0), &Paint::solid(ALARM));
        for line in wrap(step, LABEL.size, false, max_width, 4) {
            canvas.text(MARGIN + 34.0, y, &line, &LABEL);
            y += 23.0;
        }
    }
    y
}
