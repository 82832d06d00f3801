//! Marks violations, and the time at which all faults healed, as vertical lines on the timeline with non-overlapping
//! labels.

use crate::canvas::{Anchor, Canvas, Paint, Rect};
use crate::chart::Chart;
use crate::input::Run;
use crate::lanes::{end_ns, ended};
use crate::number::instant;
use crate::style::{ALARM, INK, SMALL};
use crate::text::fit;
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::time::Time;

/// The height of a row of labels.
const ROW: f64 = 22.0;
/// Maximum number of violation labels. The last label counts any further violations.
const NOTICES_MAX: usize = 4;

/// A labeled vertical line on the timeline, for a violation or for the end of all faults.
#[derive(Clone, Debug, PartialEq)]
pub struct Notice {
    x: f64,
    row: usize,
    text: String,
    anchor: Anchor,
    alarm: bool,
}

impl Notice {
    /// Returns the x coordinate of the line.
    #[must_use]
    pub fn x(&self) -> f64 {
        self.x
    }
    /// Returns the total height of the label rows.
    #[must_use]
    pub fn height(notices: &[Notice]) -> f64 {
        notices.iter().map(|notice| notice.row + 1).max().map_or(0.0, |rows| rows as f64 * ROW + 6.0)
    }
}

/// Lays out markers on the chart's time axis for the run's violations and for the time at which all faults healed.
#[must_use]
pub fn notices(run: &Run<'_>, chart: &Chart) -> Vec<Notice> {
    let record = run.record;
    let end = end_ns(record);
    let mut found: Vec<(u64, bool, String)> = Vec::new();
    if let Some(violation) = &record.violation {
        let name = record.nodes.get(violation.node.index()).map(|node| node.name.clone());
        let at = if violation.node.is_client() { None } else { name };
        let at = at.map_or_else(String::new, |name| format!(" at {name}"));
        found.push((violation.at.0, true, format!("violated{at}: {}", violation.property)));
    }
    // Skip a witness that duplicates the property violation added above.
    let told = |anomaly: &str| record.violation.as_ref().is_some_and(|broken| broken.property == anomaly);
    for (check, witness) in run.witnesses().filter(|(_, witness)| !told(&witness.anomaly)) {
        let entries = witness.entries.iter().filter_map(|entry| record.history.entries.get(*entry));
        let at = entries.map(|entry| ended(entry).0).max().unwrap_or(end);
        found.push((at, true, format!("not {check}: {}", witness.anomaly)));
    }
    found.order();
    if found.len() > NOTICES_MAX {
        let more = found.len() - NOTICES_MAX;
        found.truncate(NOTICES_MAX);
        found[NOTICES_MAX - 1].2.push_str(&format!(" (and {more} more)"));
    }
    let is_open = |at: Time| record.faults.iter().any(|fault| fault.until.is_none_or(|until| until >= at));
    if let Some(healed) = record.healed.filter(|at| at.0 < end && is_open(*at)) {
        found.push((healed.0, false, "all healed".into()));
    }
    let mut taken: Vec<(usize, f64, f64)> = Vec::new();
    let place = |(at, alarm, text): (u64, bool, String)| {
        let text = format!("{text}, {}", instant(at, end));
        let x = chart.at_x(at as f64);
        let text = fit(&text, SMALL.size, true, chart.rect.w - 20.0);
        let wide = SMALL.bold().width(&text) + 14.0;
        let left = x - chart.rect.x > chart.rect.right() - x;
        let anchor = if left { Anchor::End } else { Anchor::Start };
        let (from, to) = if left { (x - wide, x + 8.0) } else { (x - 8.0, x + wide) };
        let free = |row: usize| taken.iter().all(|(r, a, b)| *r != row || to < *a || *b < from);
        let row = (0..).find(|row| free(*row)).unwrap_or(0);
        taken.push((row, from, to));
        Notice { x, row, text, anchor, alarm }
    };
    found.into_iter().map(place).collect_vec()
}

/// Draws each marker's vertical line, from its label down to `bottom`.
pub fn draw_lines(canvas: &mut Canvas, notices: &[Notice], top: f64, bottom: f64) {
    for notice in notices {
        let y = top + notice.row as f64 * ROW;
        let paint = if notice.alarm { Paint::line(ALARM, 2.2) } else { Paint::line(INK, 1.4).dashed("8 4") };
        canvas.line((notice.x, y + 16.0), (notice.x, bottom), &paint);
    }
}

/// Draws the markers' labels in rows, starting at y = `top`.
pub fn draw_labels(canvas: &mut Canvas, notices: &[Notice], top: f64) {
    for notice in notices {
        let y = top + notice.row as f64 * ROW;
        let corners = [(notice.x - 6.0, y + 6.0), (notice.x + 6.0, y + 6.0), (notice.x, y + 17.0)];
        let look = if notice.alarm { SMALL.bold().color(ALARM) } else { SMALL };
        let (x, look) = match notice.anchor {
            Anchor::End => (notice.x - 11.0, look.end()),
            _ => (notice.x + 11.0, look),
        };
        let extent = look.extent(x, y + 16.0, &notice.text);
        canvas.rect(
            Rect::new(extent.x - 2.0, y, extent.w + 4.0, ROW - 2.0),
            &Paint::solid(crate::style::PAPER),
        );
        canvas.polyline(&corners, &Paint::solid(look.color));
        canvas.text(x, y + 16.0, &notice.text, &look);
    }
}
