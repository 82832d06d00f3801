//! Draws the fault strip above time charts: a row per fault kind and a labeled bar per injected fault.
//!
//! Overlapping faults of one kind use extra rows, up to a limit. The row label shows how many faults of that kind
//! occurred.

use std::collections::BTreeMap;

use sim_core::records::Injection;

use crate::draw::canvas::{Canvas, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::number::{instant, whole};
use crate::draw::style::{INK, LANE_BG, MUTED, SMALL, fault_fill};
use crate::draw::text::{fit, split_camel_case};

pub use crate::data::partitions::{IsolatedNodes, fault_end_ns, isolated_nodes};

/// Height of one row of bars, in pixels.
const ROW_HEIGHT: f64 = 22.0;
/// Vertical gap between fault kinds, in pixels.
const GAP: f64 = 4.0;
/// Maximum rows per fault kind. Further overlapping faults are drawn on the last row.
const ROWS_MAX: usize = 3;
/// Maximum number of fault kinds shown. Beyond this, the rarest kinds are merged into one.
const KINDS_MAX: usize = 7;
/// Fault kinds that are never merged with others, however rare.
const PROMINENT: [&str; 3] = ["Partition", "Crash", "Pause"];
/// Rows with more bars than this omit labels and outlines.
const LABELS_MAX: usize = 40;
/// Minimum bar width in pixels, so that short faults stay visible.
const BAR_MIN: f64 = 3.0;

/// The injections of one fault kind, arranged in rows.
#[derive(Clone, Debug)]
struct KindRows<'a> {
    name: String,
    rows: Vec<Vec<&'a Injection>>,
    count: usize,
    /// True if several fault kinds were merged into these rows.
    mixed: bool,
}

/// Layout of all of a run's faults as bars on a time axis.
#[derive(Clone, Debug)]
pub struct FaultStrip<'a> {
    kinds: Vec<KindRows<'a>>,
    end_ns: u64,
}

impl<'a> FaultStrip<'a> {
    /// Lays out the record's faults for a chart `width` pixels wide.
    #[must_use]
    pub fn new(faults: &'a [Injection], end_ns: u64, width: f64) -> FaultStrip<'a> {
        let mut by_name: BTreeMap<&str, Vec<&Injection>> = BTreeMap::new();
        for fault in faults {
            by_name.entry(fault.fault.name()).or_default().push(fault);
        }
        let mut kinds: Vec<(String, Vec<&Injection>)> =
            by_name.into_iter().map(|(name, faults)| (split_camel_case(name), faults)).collect();
        if kinds.len() > KINDS_MAX {
            let weight = |name: &str| u8::from(!PROMINENT.contains(&name));
            kinds.sort_by_key(|(name, faults)| (weight(name), std::cmp::Reverse(faults.len()), name.clone()));
            let rest = kinds.split_off(KINDS_MAX - 1);
            let many = rest.len();
            let mut faults: Vec<&Injection> = rest.into_iter().flat_map(|(_, faults)| faults).collect();
            faults.sort_by_key(|fault| fault.at);
            kinds.push((format!("{many} other kinds"), faults));
        }
        kinds.sort_by_key(|(name, faults)| (faults.first().map(|fault| fault.at), name.clone()));
        let ns_per_pixel = end_ns as f64 / width.max(1.0);
        let lay = |(name, faults): (String, Vec<&'a Injection>)| {
            let count = faults.len();
            let mixed = faults.windows(2).any(|pair| pair[0].fault != pair[1].fault);
            KindRows { name, rows: rows(faults, end_ns, ns_per_pixel), count, mixed }
        };
        FaultStrip { kinds: kinds.into_iter().map(lay).collect(), end_ns }
    }

    /// Returns the height in pixels; zero if there are no faults.
    #[must_use]
    pub fn height(&self) -> f64 {
        self.kinds.iter().map(|kind| kind.rows.len() as f64 * ROW_HEIGHT + GAP).sum()
    }

    /// Returns the merged time intervals in which any fault was active, in nanoseconds.
    #[must_use]
    pub fn spans(&self) -> Vec<(u64, u64)> {
        let faults = self.kinds.iter().flat_map(|kind| kind.rows.iter().flatten());
        let faults = faults.filter(|fault| fault.no_effect.is_none());
        let mut spans: Vec<(u64, u64)> =
            faults.map(|fault| (fault.at.0.min(self.end_ns), fault_end_ns(fault, self.end_ns))).collect();
        spans.sort();
        let mut merged: Vec<(u64, u64)> = Vec::new();
        for (from, to) in spans {
            match merged.last_mut() {
                Some(last) if from <= last.1 => last.1 = last.1.max(to),
                _ => merged.push((from, to)),
            }
        }
        merged
    }

    /// Draws the row backgrounds. This is a separate step so that lines can be drawn between the background and the
    /// bars.
    pub fn draw_background(&self, canvas: &mut Canvas, chart: &Chart, top: f64) {
        let mut y = top;
        for kind in &self.kinds {
            for _ in &kind.rows {
                let track = Rect::new(chart.rect.x, y + 1.0, chart.rect.w, ROW_HEIGHT - 2.0);
                canvas.rect(track, &Paint::solid(LANE_BG));
                y += ROW_HEIGHT;
            }
            y += GAP;
        }
    }

    /// Draws the bars along the chart's time axis, starting at y = `top`, with row labels on the left.
    pub fn draw(&self, canvas: &mut Canvas, chart: &Chart, top: f64) {
        let mut y = top;
        for kind in &self.kinds {
            let many =
                if kind.count > 1 { format!(" ×{}", whole(kind.count as u64)) } else { String::new() };
            let max_width = chart.rect.x - 18.0 - SMALL.width(&many);
            let name = format!("{}{many}", fit(&kind.name, SMALL.size, false, max_width));
            canvas.text(chart.rect.x - 8.0, y + 16.0, &name, &SMALL.end());
            for row in &kind.rows {
                self.draw_row(canvas, chart, y, row, kind.mixed);
                y += ROW_HEIGHT;
            }
            y += GAP;
        }
    }

    fn draw_row(&self, canvas: &mut Canvas, chart: &Chart, y: f64, row: &[&Injection], mixed: bool) {
        let bars: Vec<(f64, f64)> = row.iter().map(|fault| self.bar(chart, fault)).collect();
        let mut drawn_to = f64::MIN;
        for (i, fault) in row.iter().enumerate() {
            let (x, right) = bars[i];
            let next = bars.get(i + 1).map_or(chart.rect.right(), |(x, _)| *x);
            if row.len() > LABELS_MAX && right < drawn_to + 1.0 {
                continue;
            }
            drawn_to = right;
            let rect = Rect::new(x, y + 2.0, right - x, ROW_HEIGHT - 4.0);
            let idle = fault.no_effect.is_some();
            let paint = if idle { Paint::solid(LANE_BG) } else { Paint::filled(fault_fill(&fault.fault)) };
            let paint = if row.len() > LABELS_MAX { paint } else { paint.outlined(MUTED, 0.8) };
            canvas.with_tooltip(&self.tip(fault), |canvas| canvas.rect(rect, &paint));
            if row.len() > LABELS_MAX {
                continue;
            }
            let label = if mixed {
                format!("{}: {}", split_camel_case(fault.fault.name()), fault.caption())
            } else {
                fault.caption().into_owned()
            };
            // Bars overlap in the last row.
            let inside = fit(&label, SMALL.size, false, rect.w.min(next - x) - 8.0);
            let beside = fit(&label, SMALL.size, false, next - right - 10.0);
            if inside == label || inside.chars().count() >= beside.chars().count() {
                canvas.text(x + 4.0, y + 16.0, &inside, &SMALL.color(INK));
            } else {
                canvas.text(right + 4.0, y + 16.0, &beside, &SMALL.color(INK));
            }
        }
    }

    fn bar(&self, chart: &Chart, fault: &Injection) -> (f64, f64) {
        let x = chart.at_x(fault.at.0 as f64).min(chart.rect.right() - BAR_MIN);
        (x, chart.at_x(fault_end_ns(fault, self.end_ns) as f64).max(x + BAR_MIN))
    }

    fn tip(&self, fault: &Injection) -> String {
        let (from, to) = (instant(fault.at.0, self.end_ns), fault_end_ns(fault, self.end_ns));
        let lasted =
            if to > fault.at.0 { format!(" to {}", instant(to, self.end_ns)) } else { String::new() };
        format!("{} {} at {from}{lasted}", split_camel_case(fault.fault.name()), fault.caption())
    }
}

/// Assigns each fault to the first free row. Once `ROWS_MAX` rows exist, the overflow goes to the last row.
fn rows(faults: Vec<&Injection>, end_ns: u64, ns_per_pixel: f64) -> Vec<Vec<&Injection>> {
    let min_ns = (BAR_MIN * ns_per_pixel) as u64;
    let mut rows: Vec<(u64, Vec<&Injection>)> = Vec::new();
    for fault in faults {
        let ends = fault_end_ns(fault, end_ns).max(fault.at.0.saturating_add(min_ns));
        let free = rows.iter().position(|(taken_until, _)| *taken_until <= fault.at.0);
        match free {
            Some(row) => {
                rows[row].0 = ends;
                rows[row].1.push(fault);
            }
            None if rows.len() < ROWS_MAX => rows.push((ends, vec![fault])),
            None => {
                let last = rows.len() - 1;
                rows[last].0 = rows[last].0.max(ends);
                rows[last].1.push(fault);
            }
        }
    }
    rows.into_iter().map(|(_, row)| row).collect()
}
