//! Marks violations, and the time at which all faults healed, as vertical lines on the timeline with non-overlapping
//! labels.

use sim_core::Time;

use crate::data::Run;
use crate::data::lanes::{completion_time, end_ns};
use crate::draw::canvas::{Anchor, Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::number::instant;
use crate::draw::style::{ALARM, INK, MARGIN, SMALL};
use crate::draw::text::fit;

/// The height of a row of labels.
const ROW: f64 = 22.0;
/// Maximum number of violation labels. The last label counts any further violations.
const MARKERS_MAX: usize = 4;

/// A labeled vertical line on the timeline, for a violation or for the end of all faults.
#[derive(Clone, Debug, PartialEq)]
pub struct Marker {
    x: f64,
    row: usize,
    text: String,
    anchor: Anchor,
    alarm: bool,
}

impl Marker {
    /// Returns the x coordinate of the line.
    #[must_use]
    pub fn x(&self) -> f64 {
        self.x
    }
    /// Returns the total height of the label rows.
    #[must_use]
    pub fn height(markers: &[Marker]) -> f64 {
        markers.iter().map(|marker| marker.row + 1).max().map_or(0.0, |rows| rows as f64 * ROW + 6.0)
    }
}

/// Lays out markers on the chart's time axis for the run's violations and for the time at which all faults healed.
#[must_use]
pub fn layout_markers(run: &Run<'_>, chart: &Chart) -> Vec<Marker> {
    let record = run.record;
    let end = end_ns(record);
    let mut found: Vec<(u64, bool, String)> = Vec::new();
    if let Some(violation) = &record.violation {
        let name = record.nodes.get(violation.node.index()).map(|node| node.name.clone());
        let at = if violation.node.is_client() { None } else { name };
        let at = at.map_or_else(String::new, |name| format!(" at {name}"));
        found.push((violation.at.0, true, format!("violated{at}: {}", violation.property)));
    }
    // Skip a failed check that only repeats the property violation added above.
    let is_duplicate =
        |anomaly: &str| record.violation.as_ref().is_some_and(|broken| broken.property == anomaly);
    for (check, witness) in run.witnesses().filter(|(_, witness)| !is_duplicate(&witness.anomaly)) {
        let entries = witness.entries.iter().filter_map(|entry| record.history.entries.get(*entry));
        let at = entries.map(|entry| completion_time(entry).0).max().unwrap_or(end);
        found.push((at, true, format!("{check} fails: {}", witness.anomaly)));
    }
    found.sort();
    if found.len() > MARKERS_MAX {
        let more = found.len() - MARKERS_MAX;
        found.truncate(MARKERS_MAX);
        found[MARKERS_MAX - 1].2.push_str(&format!(" (and {more} more)"));
    }
    let is_open = |at: Time| record.faults.iter().any(|fault| fault.until.is_none_or(|until| until >= at));
    if let Some(healed) = record.healed.filter(|at| at.0 < end && is_open(*at)) {
        found.push((healed.0, false, "all healed".into()));
    }
    let mut taken: Vec<(usize, f64, f64)> = Vec::new();
    let to_marker = |(at, alarm, text): (u64, bool, String)| {
        let text = format!("{text}, {}", instant(at, end));
        let x = chart.at_x(at as f64);
        let left = x - chart.rect.x > chart.rect.right() - x;
        let room = if left { x } else { chart.rect.right() + MARGIN - x };
        let text = fit(&text, SMALL.size, true, room - 20.0);
        let wide = SMALL.bold().width(&text) + 14.0;
        let anchor = if left { Anchor::End } else { Anchor::Start };
        let (from, to) = if left { (x - wide, x + 8.0) } else { (x - 8.0, x + wide) };
        let free = |row: usize| taken.iter().all(|(r, a, b)| *r != row || to < *a || *b < from);
        let row = (0..).find(|row| free(*row)).unwrap_or(0);
        taken.push((row, from, to));
        Marker { x, row, text, anchor, alarm }
    };
    found.into_iter().map(to_marker).collect()
}

/// Draws each marker's vertical line, from its label down to `bottom`.
pub fn draw_lines(canvas: &mut Canvas, markers: &[Marker], top: f64, bottom: f64) {
    for marker in markers {
        let y = top + marker.row as f64 * ROW;
        let paint = if marker.alarm { Paint::line(ALARM, 2.2) } else { Paint::line(INK, 1.4).dashed("8 4") };
        canvas.line((marker.x, y + 16.0), (marker.x, bottom), &paint);
    }
}

/// Draws the markers' labels in rows, starting at y = `top`.
pub fn draw_labels(canvas: &mut Canvas, markers: &[Marker], top: f64) {
    for marker in markers {
        let y = top + marker.row as f64 * ROW;
        let corners = [(marker.x - 6.0, y + 6.0), (marker.x + 6.0, y + 6.0), (marker.x, y + 17.0)];
        let look = if marker.alarm { SMALL.bold().color(ALARM) } else { SMALL };
        let (x, look) = match marker.anchor {
            Anchor::End => (marker.x - 11.0, look.end()),
            _ => (marker.x + 11.0, look),
        };
        let extent = look.extent(x, y + 16.0, &marker.text);
        canvas.rect(
            Rect::new(extent.x - 2.0, y, extent.w + 4.0, ROW - 2.0),
            &Paint::solid(crate::draw::style::PAPER),
        );
        canvas.polyline(&corners, &Paint::solid(look.color));
        canvas.text(x, y + 16.0, &marker.text, &look);
    }
}
