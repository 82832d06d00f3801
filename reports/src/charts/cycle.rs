//! Draws a violation's dependency cycle: transactions in a ring, with the reason why each must precede the next.
//!
//! Used for transaction anomalies, where the evidence is a dependency cycle, not the timing of operations.

use checks::verdict::Witness;
use sim_core::Call;

use crate::data::violation_context::ViolationContext;
use crate::data::witness::{format_transaction, shortest_cycle, time_and_outcome};
use crate::draw::arrow::{Arrow, border_point, edge_style};
use crate::draw::canvas::{Canvas, Paint, Rect, Type};
use crate::draw::heading::{heading, violation};
use crate::draw::style::{Color, INK, LABEL, MARGIN, MUTED, PAPER, SMALL, WIDTH};
use crate::draw::text::{fit, wrap};

/// Width and height of a transaction's box, in pixels.
const BOX: (f64, f64) = (300.0, 108.0);
/// Maximum number of transactions in a drawn cycle. Longer cycles are described only in text.
const CYCLE_MAX: usize = 8;

/// Draws the dependency cycle in `witness`, the evidence of a violation. Returns `None` if there is no cycle of
/// transactions, or if the cycle is too long.
#[must_use]
pub fn cycle_graph(check: &str, witness: &Witness, case: &ViolationContext<'_>) -> Option<String> {
    let edges = shortest_cycle(witness)?;
    let entries = &case.history.entries;
    let ring: Vec<usize> = edges.iter().map(|edge| witness.edges[*edge].from).collect();
    let known = ring.iter().all(|position| *position < entries.len());
    if ring.len() < 2 || ring.len() > CYCLE_MAX || !known {
        return None;
    }
    if !ring.iter().all(|position| matches!(entries[*position].operation.call, Call::Txn(_))) {
        return None;
    }
    let mut canvas = Canvas::new(&format!("cycle {check}{}", case.id), WIDTH);
    let headline = violation(check, witness);
    let top = heading(&mut canvas, "cycle", &case.title, &headline);
    let boxes = ring_layout(ring.len(), top);
    let bottom = boxes.iter().map(Rect::bottom).fold(top, f64::max);
    for (i, edge) in edges.iter().enumerate() {
        let next = (i + 1) % ring.len();
        arrow(&mut canvas, &boxes[i], &boxes[next], &witness.edges[*edge].why, ring.len() == 2);
    }
    for (i, position) in ring.iter().enumerate() {
        let entry = &entries[*position];
        let rect = boxes[i];
        canvas.rounded_rect(rect, 8.0, &Paint::solid(Color(0xeaf2f9)).outlined(INK, 1.6));
        let name = format!("T{} · {}", i + 1, case.process_name(entry.process));
        canvas.text(rect.x + 12.0, rect.y + 22.0, &name, &LABEL.bold());
        let steps = format_transaction(entry, case);
        for (line, text) in wrap(&steps, SMALL.size, false, BOX.0 - 24.0, 3).iter().enumerate() {
            canvas.text(rect.x + 12.0, rect.y + 43.0 + 18.0 * line as f64, text, &SMALL);
        }
        let when = time_and_outcome(entry, case);
        let style = SMALL.color(MUTED);
        canvas.text(rect.x + 12.0, rect.bottom() - 9.0, &fit(&when, SMALL.size, false, BOX.0 - 24.0), &style);
    }
    let mut y = bottom + 40.0;
    let mut explained: Vec<&str> = Vec::new();
    for edge in &edges {
        let (.., meaning) = edge_style(&witness.edges[*edge].why);
        if !meaning.is_empty() && !explained.contains(&meaning) {
            explained.push(meaning);
            canvas.text(MARGIN, y, meaning, &LABEL.color(MUTED));
            y += 23.0;
        }
    }
    let title = format!("Cycle of dependencies in {}", case.title);
    Some(canvas.finish(y, &title, &format!("{headline} {}", witness.story.join(" "))))
}

/// Returns the positions of `count` boxes, arranged clockwise in a ring.
fn ring_layout(count: usize, top: f64) -> Vec<Rect> {
    let (w, h) = BOX;
    let at = |x: f64, y: f64| Rect::new(x - w / 2.0, y, w, h);
    let (left, middle, right) = (MARGIN + 40.0 + w / 2.0, WIDTH / 2.0, WIDTH - MARGIN - 40.0 - w / 2.0);
    let row = |i: usize| top + 24.0 + i as f64 * (h + 92.0);
    match count {
        2 => vec![at(left, row(0) + 30.0), at(right, row(0) + 30.0)],
        3 => vec![at(left, row(0)), at(right, row(0)), at(middle, row(1))],
        _ => {
            // Place the first half of the boxes down the right column, and the rest up the left column.
            let down = count.div_ceil(2);
            let right_side = (0..down).map(|i| at(right, row(i)));
            let left_side = (0..count - down).rev().map(|i| at(left, row(i)));
            right_side.chain(left_side).collect::<Vec<_>>()
        }
    }
}

fn arrow(canvas: &mut Canvas, from: &Rect, to: &Rect, kind: &str, pair: bool) {
    let middle = |rect: &Rect| (rect.x + rect.w / 2.0, rect.y + rect.h / 2.0);
    // In a cycle of two, offset the arrows so that they do not overlap.
    let aside = if !pair {
        0.0
    } else if from.x < to.x {
        -26.0
    } else {
        26.0
    };
    let (a, b) = (middle(from), middle(to));
    let shift = |(x, y): (f64, f64)| (x, y + aside);
    let start = shift(border_point(from, b));
    let end = shift(border_point(to, a));
    let (color, dash, _) = edge_style(kind);
    let arrow = Arrow::straight(start, end);
    arrow.draw(canvas, color, 3.0, dash);
    let (x, y) = arrow.at(0.5);
    let style = Type { size: 18.0, ..LABEL }.bold().color(color).middle();
    let extent = style.extent(x, y + 6.0, kind);
    let paper = Rect::new(extent.x - 6.0, extent.y - 3.0, extent.w + 12.0, extent.h + 6.0);
    canvas.rounded_rect(paper, 4.0, &Paint::solid(PAPER));
    canvas.text(x, y + 6.0, kind, &style);
}
