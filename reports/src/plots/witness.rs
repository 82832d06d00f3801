//! Draws the witness of a violation as a space-time diagram: a row per process, a bar per operation, an arrow per
//! dependency, and the explanation below.
//!
//! Time is in order but not to scale, so that a 1 ms operation and a 10 s gap both fit.

use checks::verdict::Witness;
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::time::Time;

use crate::arrow::{Arrow, reason};
use crate::canvas::{Canvas, Fill, Paint, Rect};
use crate::case::Case;
use crate::evidence::{Exhibit, circumstances, exhibits};
use crate::heading::{Key, heading, keys, violation};
use crate::labels::Taken;
use crate::lanes::end_of;
use crate::style::{
    ALARM, Color, End, GRID, GROUND, INK, LABEL, MARGIN, MUTED, PAPER, PLUM, SLIDE, SMALL, VERMILLION,
};
use crate::text::{fit, wrap};

/// X coordinate at which the time axis starts.
const LEFT: f64 = 128.0;
/// Heights in pixels of an operation's bar (`BAR`) and of the space above it for arrows (`ROOM`).
const BAR: f64 = 32.0;
const ROOM: f64 = 42.0;
/// Minimum horizontal gap between two events, in pixels.
const GAP: f64 = 26.0;

/// Start and end x coordinates of each operation.
type Spans = Vec<(f64, f64)>;

/// Draws the witness diagram. Returns `None` if the witness refers to no operation in the history.
#[must_use]
pub fn witness(check: &str, witness: &Witness, case: &Case<'_>) -> Option<String> {
    let (exhibits, more) = exhibits(witness, case);
    if exhibits.is_empty() {
        return None;
    }
    let mut canvas = Canvas::new(&format!("witness {check}"), case.width);
    let headline = violation(check, witness);
    let mut y = heading(&mut canvas, "witness", &case.title, &headline);
    y = keys(&mut canvas, MARGIN, y, &legend(&exhibits)) + 4.0;
    let (spans, room) = lay_out(&exhibits, canvas.width());
    let processes = processes(&exhibits);
    let row_top = |process: u32| {
        let row = processes.iter().position(|p| *p == process).unwrap_or(0);
        y + ROOM + row as f64 * (BAR + ROOM)
    };
    let bars: Vec<Rect> = exhibits
        .iter()
        .zip(&spans)
        .map(|(exhibit, (from, to))| Rect::new(*from, row_top(exhibit.entry.process), to - from, BAR))
        .collect_vec();
    let bottom = y + processes.len() as f64 * (BAR + ROOM) + 22.0;
    for process in &processes {
        let top = row_top(*process);
        canvas.rect(
            Rect::new(LEFT, top - 4.0, canvas.width() - LEFT - MARGIN, BAR + 8.0),
            &Paint::solid(GROUND),
        );
        canvas.text(
            LEFT - 10.0,
            top + 21.0,
            &fit(&case.who(*process), LABEL.size, true, LEFT - 14.0),
            &LABEL.bold().end(),
        );
    }
    instants(&mut canvas, &exhibits, &spans, y + 18.0, bottom, case);
    let named = arrows(&mut canvas, witness, &exhibits, &bars);
    for (number, (exhibit, bar)) in exhibits.iter().zip(&bars).enumerate() {
        draw_bar(&mut canvas, exhibit, *bar, number + 1, room);
    }
    edge_labels(&mut canvas, &named, &bars, y);
    let bottom = words(&mut canvas, witness, &exhibits, more, case, bottom + 62.0);
    let told = format!("{headline} {}", witness.story.join(" "));
    Some(canvas.finish(bottom + 12.0, &format!("Witness of a violation in {}", case.title), &told))
}

/// Returns the processes in the order of their first operation.
fn processes(exhibits: &[Exhibit<'_>]) -> Vec<u32> {
    let mut order: Vec<(Time, u64, u32)> =
        exhibits.iter().map(|e| (e.entry.invoked, e.entry.invoked_index, e.entry.process)).collect_vec();
    order.order();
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
fn lay_out(exhibits: &[Exhibit<'_>], width: f64) -> (Spans, f64) {
    let mut events: Vec<(Time, u64, usize, bool)> = Vec::new();
    for (i, exhibit) in exhibits.iter().enumerate() {
        events.push((exhibit.entry.invoked, exhibit.entry.invoked_index, i, false));
        if exhibit.entry.completed != Time::NEVER {
            // In an external history an operation may complete before its invocation, so clamp the completion.
            let (began, index) = (exhibit.entry.invoked, exhibit.entry.invoked_index);
            let ended = (exhibit.entry.completed, exhibit.entry.completed_index).max((began, index));
            events.push((ended.0, ended.1, i, true));
        }
    }
    events.order();
    let (from, to) = (LEFT + 16.0, width - MARGIN - 24.0);
    for room in [420.0, 300.0, 220.0, 160.0, 110.0, 60.0, 0.0] {
        let gap = if room > 110.0 { GAP } else { GAP / 2.0 };
        let mut spans: Spans = vec![(0.0, f64::MAX); exhibits.len()];
        let mut steps: Vec<f64> = Vec::new();
        let mut x: f64 = 0.0;
        for (i, (_, _, exhibit, ends)) in events.iter().enumerate() {
            let before = x;
            x += if i == 0 { 0.0 } else { gap };
            if *ends {
                x = x.max(spans[*exhibit].0 + wanted(&exhibits[*exhibit], room));
                spans[*exhibit].1 = x;
            } else {
                spans[*exhibit].0 = x;
            }
            steps.push(x - before);
        }
        let open = exhibits.iter().zip(&spans).filter(|(_, (_, to))| *to == f64::MAX);
        let open_until = open.map(|(e, (from, _))| from + wanted(e, room)).fold(x + gap, f64::max);
        let total = if spans.iter().any(|(_, to)| *to == f64::MAX) { open_until } else { x };
        if total > to - from && room > 0.0 {
            continue;
        }
        // Scale the layout uniformly to fill the available width.
        let stretch = if total > 0.0 { (to - from) / total } else { 1.0 };
        let place = |x: f64| if x == f64::MAX { to + 14.0 } else { from + x * stretch };
        return (spans.into_iter().map(|(a, b)| (place(a), place(b))).collect_vec(), room);
    }
    (Vec::new(), 0.0)
}

/// Returns the bar width needed for an operation's label, given a maximum label width.
fn wanted(exhibit: &Exhibit<'_>, room: f64) -> f64 {
    46.0 + SMALL.width(&exhibit.words).min(room)
}

fn draw_bar(canvas: &mut Canvas, exhibit: &Exhibit<'_>, bar: Rect, number: usize, room: f64) {
    let open = exhibit.entry.completed == Time::NEVER;
    let paint = bar_paint(exhibit);
    canvas.told(&exhibit.words, |canvas| canvas.rounded(bar, 5.0, &paint));
    if open {
        let x = bar.right();
        let point = [(x - 1.0, bar.y), (x + 9.0, bar.y + bar.h / 2.0), (x - 1.0, bar.bottom())];
        canvas.polyline(&point, &Paint::solid(PLUM));
    }
    let middle = bar.y + bar.h / 2.0;
    canvas.circle((bar.x + 15.0, middle), 10.0, &Paint::solid(INK));
    let digit = SMALL.bold().color(PAPER).middle();
    canvas.text(bar.x + 15.0, middle + 5.0, &number.to_string(), &digit);
    if room > 0.0 {
        // If the label does not fit, show only its last word, the value. The list below has the full text.
        let is_whole = SMALL.width(&exhibit.words) <= bar.w - 38.0;
        let value = exhibit.words.rsplit(' ').next().filter(|_| !is_whole && bar.w < 120.0);
        let text = fit(value.unwrap_or(&exhibit.words), SMALL.size, false, bar.w - 38.0);
        canvas.text(bar.x + 31.0, middle + 5.0, &text, &SMALL);
    }
}

fn bar_paint(exhibit: &Exhibit<'_>) -> Paint {
    let reads = exhibit.entry.operation.call.is_read_only();
    let color = if reads { READ } else { WRITE };
    match end_of(exhibit.entry) {
        End::Ok => Paint::solid(color).outlined(INK, 1.4),
        End::Failed => Paint::solid(PAPER).outlined(VERMILLION, 1.6).dashed("3 3"),
        End::Unknown => Paint::filled(Fill::Solid(PAPER)).outlined(PLUM, 1.6).dashed("7 4"),
    }
}

/// Fill color of read-only operations.
const READ: Color = Color(0xfbe3b4);
/// Fill color of operations that modify state.
const WRITE: Color = Color(0xc7ddee);

fn legend(exhibits: &[Exhibit<'_>]) -> Vec<Key> {
    let mut legend = Vec::new();
    let ok = |e: &Exhibit<'_>| end_of(e.entry) == End::Ok;
    let mut add = |word: &str, wanted: &dyn Fn(&Exhibit<'_>) -> bool| {
        if let Some(exhibit) = exhibits.iter().find(|e| wanted(e)) {
            legend.push(Key { paint: bar_paint(exhibit), word: word.into() });
        }
    };
    add("changes", &|e| ok(e) && !e.entry.operation.call.is_read_only());
    add("only reads", &|e| ok(e) && e.entry.operation.call.is_read_only());
    add("failed", &|e| end_of(e.entry) == End::Failed);
    add("end unknown", &|e| end_of(e.entry) == End::Unknown);
    legend
}

/// Draws the time axis, with a vertical line at each invocation and completion, labeled where the text fits.
fn instants(
    canvas: &mut Canvas,
    exhibits: &[Exhibit<'_>],
    spans: &Spans,
    top: f64,
    bottom: f64,
    case: &Case<'_>,
) {
    let mut at: Vec<(f64, Time)> = Vec::new();
    for (exhibit, (from, to)) in exhibits.iter().zip(spans) {
        at.push((*from, exhibit.entry.invoked));
        if exhibit.entry.completed != Time::NEVER {
            at.push((*to, exhibit.entry.completed));
        }
    }
    at.order_by(|a, b| a.0.total_cmp(&b.0));
    canvas.line((LEFT, bottom), (canvas.width() - MARGIN, bottom), &Paint::line(INK, 1.2));
    let mut free_from = f64::MIN;
    for (x, time) in at {
        canvas.line((x, top), (x, bottom), &Paint::line(GRID, 1.0).dashed("2 3"));
        canvas.line((x, bottom), (x, bottom + 5.0), &Paint::line(INK, 1.2));
        let text = case.instant(time);
        let look = SMALL.middle();
        let half = look.width(&text) / 2.0;
        let x = x.min(canvas.width() - 8.0 - half);
        let extent = look.extent(x, bottom + 20.0, &text);
        if extent.x >= free_from {
            canvas.text(x, bottom + 20.0, &text, &look);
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
    exhibits: &[Exhibit<'_>],
    bars: &[Rect],
) -> Vec<(Arrow, String)> {
    let find = |position: usize| exhibits.iter().position(|e| e.position == position);
    let ends: Vec<(usize, usize, &str)> = witness
        .edges
        .iter()
        .filter_map(|edge| Some((find(edge.from)?, find(edge.to)?, edge.why.as_str())))
        .filter(|(from, to, _)| from != to)
        .collect_vec();
    let mut router = Router { bars, columns: Vec::new(), width: canvas.width() };
    let mut drawn: Vec<(Arrow, String)> = Vec::new();
    for (i, (from, to, why)) in ends.iter().enumerate() {
        let same = |(a, b, _): &&(usize, usize, &str)| (*a, *b) == (*from, *to) || (*b, *a) == (*from, *to);
        let (before, all) = (ends[..i].iter().filter(same).count(), ends.iter().filter(same).count());
        let fan = before as f64 - (all as f64 - 1.0) / 2.0;
        let starts = ends[..i].iter().filter(|(a, ..)| a == from).count() as f64;
        let lands = ends[..i].iter().filter(|(_, b, _)| b == to).count() as f64;
        let follows = exhibits[*from].entry.completed <= exhibits[*to].entry.invoked;
        let arrow = router.route(bars[*from], bars[*to], follows, (fan, starts, lands));
        let (color, dash, _) = reason(why);
        arrow.draw(canvas, color, 2.2, dash);
        drawn.push((arrow, (*why).to_string()));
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
    /// Routes an arrow from bar `a` to bar `b`. `follows` is true if `b` starts after `a` ends. `fan`, `starts` and
    /// `lands` offset arrows that share both bars, the source or the target.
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
        let rows = (b.y - a.y) / (BAR + ROOM);
        if rows.abs() < 0.5 {
            let lift = a.y - ROOM * 0.7;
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
    let mut taken = Taken::default();
    for bar in bars {
        taken.add(*bar);
    }
    let bounds = Rect::new(LEFT, top, canvas.width() - LEFT, 10_000.0);
    for (arrow, why) in arrows {
        let (color, ..) = reason(why);
        let look = SMALL.bold().color(color).halo();
        let places: Vec<_> = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8]
            .iter()
            .flat_map(|t| {
                let (x, y) = arrow.at(*t);
                [(x, y + 5.0, look.middle()), (x + 8.0, y + 5.0, look), (x - 8.0, y + 5.0, look.end())]
            })
            .collect_vec();
        let text = fit(why, SMALL.size, true, 160.0);
        if let Some((x, y, look)) = taken.place(&text, &places, &bounds) {
            canvas.text(x, y, &text, &look);
        }
    }
}

/// Writes the numbered list of operations and the explanation below the diagram. Returns the y coordinate below them.
fn words(
    canvas: &mut Canvas,
    witness: &Witness,
    exhibits: &[Exhibit<'_>],
    more: usize,
    case: &Case<'_>,
    top: f64,
) -> f64 {
    let mut y = top + 10.0;
    let room = canvas.width() - 2.0 * MARGIN - 34.0;
    let widest = exhibits.iter().map(|e| SMALL.bold().width(&e.words)).fold(0.0, f64::max).min(room * 0.5);
    let x = MARGIN + 34.0 + widest + 14.0;
    for (number, exhibit) in exhibits.iter().enumerate() {
        canvas.text(MARGIN + 24.0, y, &(number + 1).to_string(), &SMALL.bold().end());
        let what = fit(&exhibit.words, SMALL.size, true, room * 0.5);
        canvas.text(MARGIN + 34.0, y, &what, &SMALL.bold());
        let rest = circumstances(exhibit.entry, case);
        canvas.text(x, y, &fit(&rest, SMALL.size, false, canvas.width() - MARGIN - x), &SMALL.color(MUTED));
        y += 21.0;
    }
    if more > 0 {
        canvas.text(MARGIN + 34.0, y, &format!("and {more} more operations"), &SMALL.color(MUTED));
        y += 21.0;
    }
    let mut reasons: Vec<&str> = Vec::new();
    for edge in &witness.edges {
        let (.., meaning) = reason(&edge.why);
        if !meaning.is_empty() && !reasons.contains(&meaning) {
            reasons.push(meaning);
        }
    }
    y += 10.0;
    for line in wrap(&reasons.join(" · "), SMALL.size, false, room + 34.0, 3) {
        canvas.text(MARGIN, y, &line, &SMALL.color(MUTED));
        y += 21.0;
    }
    y += 6.0;
    // Slides omit the explanation and leave it to the presenter.
    let most = if canvas.width() <= SLIDE { 0 } else { 24 };
    for step in witness.story.iter().take(most) {
        canvas.rect(Rect::new(MARGIN + 12.0, y - 9.0, 7.0, 7.0), &Paint::solid(ALARM));
        for line in wrap(step, LABEL.size, false, room, 4) {
            canvas.text(MARGIN + 34.0, y, &line, &LABEL);
            y += 23.0;
        }
    }
    y
}
