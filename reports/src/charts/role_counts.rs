//! Stacked chart of the number of nodes in each role over time, for clusters too large to show a lane per node.

use sim_core::records::terminology::Roles;

use crate::charts::frames::fault_strip::IsolatedNodes;
use crate::charts::frames::lanes::{paused_swatch, role_key};
use crate::data::lanes::{Lanes, ProcessState};
use crate::draw::axis::Axis;
use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::style::{CUT_OFF, Color, INK, LABEL, MUTED, PAPER, SMALL};
use crate::draw::text::fit;

/// The width of a column in pixels.
const COLUMN: f64 = 2.0;

/// Draws the stacked chart in `rect`, with a title above it. `above` is a title suffix that says which nodes also have
/// their own lanes.
pub fn draw_role_counts(
    canvas: &mut Canvas,
    (lanes, roles): (&Lanes, &Roles),
    (faults, cuts): (&[(u64, u64)], &[IsolatedNodes]),
    rect: Rect,
    above: &str,
) {
    let columns = (rect.w / COLUMN) as usize;
    let stacks = stacks(lanes, columns);
    let nodes = lanes.lanes.len();
    let mut y = Axis::from_zero(nodes as f64, 3, "nodes");
    y.to = nodes as f64;
    y.ticks.retain(|(tick, _)| *tick <= nodes as f64);
    let chart = Chart { rect, x: Axis::time(lanes.end_ns, 10), y };
    let title = format!("all {} nodes by state{above}", crate::draw::number::whole(nodes as u64));
    canvas.text(rect.x, rect.y - 8.0, &crate::draw::text::fit(&title, LABEL.size, false, rect.w), &LABEL);
    canvas.rect(rect, &Paint::solid(PAPER));
    chart.shade_faults(canvas, faults);
    let column_ns = chart.x.to / columns as f64;
    let mut below = vec![0; columns];
    for (category, counts) in stacks.iter().enumerate() {
        if counts.iter().all(|count| *count == 0) {
            continue;
        }
        let mut upper = Vec::new();
        let mut lower = Vec::new();
        for (column, count) in counts.iter().enumerate() {
            let (x, right) = (column as f64 * column_ns, (column + 1) as f64 * column_ns);
            step(&mut upper, x, right, (below[column] + count) as f64);
            step(&mut lower, x, right, below[column] as f64);
            below[column] += count;
        }
        lower.reverse();
        upper.extend(lower);
        chart.polygon(canvas, upper, category_paint(lanes, roles, category));
    }
    let mut labels: Vec<(f64, f64)> = Vec::new();
    for cut in cuts.iter().filter(|cut| !cut.nodes.is_empty()) {
        labels.extend(draw_cut(canvas, lanes, &chart, cut, &labels));
    }
    chart.y_axis(canvas);
}

/// Draws a hatched band for the nodes that a partition isolates, and labels it. `labels` has the x ranges of earlier
/// labels; the new label goes below any that it overlaps. Returns the new label's x range, or `None` if it does not
/// fit.
fn draw_cut(
    canvas: &mut Canvas,
    lanes: &Lanes,
    chart: &Chart,
    cut: &IsolatedNodes,
    labels: &[(f64, f64)],
) -> Option<(f64, f64)> {
    let (x, right) = (chart.at_x(cut.span.0 as f64), chart.at_x(cut.span.1 as f64));
    let lower = chart.at_y(lanes.lanes.len().saturating_sub(cut.nodes.len()) as f64);
    let band = Rect::new(x, chart.rect.y, right - x, lower - chart.rect.y);
    let names = cut.nodes.iter().filter_map(|node| lanes.lanes.get(*node)).map(|lane| lane.name.as_str());
    let tooltip = format!("{} cut off: {}", cut.nodes.len(), names.collect::<Vec<_>>().join(" "));
    canvas.with_tooltip(&tooltip, |canvas| canvas.rect(band, &Paint::filled(CUT_OFF).outlined(MUTED, 0.8)));
    let label = fit(&tooltip, SMALL.size, false, band.w - 8.0);
    let end = x + SMALL.width(&label) + 8.0;
    let above = labels.iter().filter(|(from, to)| *from < end && x < *to).count() as f64;
    if band.h < 18.0 * (above + 1.0) || label.chars().count() <= 8 {
        return None;
    }
    let top = chart.rect.y + 18.0 * above;
    canvas.rect(Rect::new(x + 2.0, top + 2.0, end - x - 2.0, 16.0), &Paint::solid(PAPER));
    canvas.text(x + 5.0, top + 14.0, &label, &SMALL.color(INK));
    Some((x, end))
}

/// Appends a horizontal step, merging it with the previous step if they have the same height.
fn step(points: &mut Vec<(f64, f64)>, x: f64, right: f64, y: f64) {
    match points.last_mut() {
        Some(last) if last.1 == y => last.0 = right,
        _ => points.extend([(x, y), (right, y)]),
    }
}

/// Returns the node count at the start of each column, for each category: the roles, then paused, then down.
fn stacks(lanes: &Lanes, columns: usize) -> Vec<Vec<i64>> {
    let categories = lanes.roles.len() + 2;
    let mut changes = vec![vec![0i64; columns + 1]; categories];
    let column = |ns: u64| (u128::from(ns) * columns as u128).div_ceil(u128::from(lanes.end_ns)) as usize;
    for segment in lanes.lanes.iter().flat_map(|lane| &lane.segments) {
        let category = match segment.running {
            ProcessState::Up => segment.role,
            ProcessState::Paused => lanes.roles.len(),
            ProcessState::Down | ProcessState::Halted => lanes.roles.len() + 1,
        };
        changes[category][column(segment.from).min(columns)] += 1;
        changes[category][column(segment.to).min(columns)] -= 1;
    }
    let sum = |changes: Vec<i64>| {
        let mut now = 0;
        let sums = changes.into_iter().take(columns).map(|change| {
            now += change;
            now
        });
        sums.collect::<Vec<_>>()
    };
    changes.into_iter().map(sum).collect()
}

fn category_paint(lanes: &Lanes, roles: &Roles, category: usize) -> Paint {
    match category.checked_sub(lanes.roles.len()) {
        None => role_key(roles, &lanes.roles[category], category.saturating_sub(1)),
        Some(0) => paused_swatch(),
        Some(_) => down_swatch(),
    }
}

/// Returns the legend swatch for down nodes in the stacked chart.
#[must_use]
pub fn down_swatch() -> Paint {
    Paint::solid(Color(0x3f4650))
}
