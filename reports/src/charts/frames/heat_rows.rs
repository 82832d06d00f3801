//! Heat map with a row per node and time on the x axis, shared by the rumor and suspicion charts. Darker cells mean a
//! larger fraction.

use sim_core::records::Record;

use crate::charts::studies::heatmap::shade;
use crate::draw::canvas::{Canvas, Fill, Hatch, Paint, Rect};
use crate::draw::chart::Chart;
use crate::draw::heading::{LegendEntry, draw_legend};
use crate::draw::style::{LABEL, LANE_BG, MARGIN, MUTED, PAPER, SMALL};
use crate::draw::text::fit;

/// X coordinate at which the time axis starts.
pub const LEFT: f64 = 156.0;
/// Number of cells per row.
pub const COLUMNS: usize = 188;
/// Maximum number of rows. In larger clusters, several nodes share a row.
pub const ROWS_MAX: usize = 50;
/// Number of shades between 0% and 100%.
const SHADES: f64 = 7.0;

/// The value of one heat map cell.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Cell {
    /// A fraction from 0 to 1.
    Share(f64),
    /// No data; drawn blank.
    Nothing,
    /// The node is down.
    Down,
}

#[derive(Clone, Debug)]
pub struct Row {
    pub label: String,
    /// Exactly [`COLUMNS`] cells.
    pub cells: Vec<Cell>,
}

/// Assignment of consecutive nodes to heat map rows.
#[derive(Clone, Copy, Debug)]
pub struct Groups {
    /// Total number of nodes.
    pub nodes: usize,
    /// Nodes per row.
    pub size: usize,
}

impl Groups {
    /// Divides `nodes` nodes into at most `ROWS_MAX` rows.
    #[must_use]
    pub fn of(nodes: usize) -> Groups {
        Groups { nodes, size: nodes.div_ceil(ROWS_MAX).max(1) }
    }

    /// Returns the number of rows.
    #[must_use]
    pub fn rows(self) -> usize {
        self.nodes.div_ceil(self.size)
    }

    /// Returns the number of nodes in `row`. The last row may have fewer than the others.
    #[must_use]
    pub fn in_row(self, row: usize) -> usize {
        self.size.min(self.nodes - row * self.size)
    }

    /// Returns a row's label: the name of its first node, plus "…" if rows are shared.
    #[must_use]
    pub fn label(self, record: &Record, row: usize) -> String {
        let name = name(record, row * self.size);
        if self.size > 1 { format!("{name} …") } else { name }
    }
}

/// Returns a node's name, or `n<index>` if the record has none.
#[must_use]
pub fn name(record: &Record, node: usize) -> String {
    record.nodes.get(node).map_or_else(|| format!("n{node}"), |info| info.name.clone())
}

/// Returns the height of each row in a heat map of `rows` rows.
fn row_height(rows: usize) -> f64 {
    (480.0 / rows.max(1) as f64).clamp(8.0, 24.0)
}

/// Returns the total height of `rows` rows.
#[must_use]
pub fn height(rows: usize) -> f64 {
    row_height(rows) * rows as f64
}

/// Draws the rows along the chart's time axis, starting at y = `top`.
pub fn draw(canvas: &mut Canvas, chart: &Chart, rows: &[Row], top: f64) {
    let h = row_height(rows.len());
    let wide = chart.rect.w / COLUMNS as f64;
    let mut free_from = f64::MIN;
    for (index, row) in rows.iter().enumerate() {
        let y = top + h * index as f64;
        let middle = y + h / 2.0;
        if middle >= free_from {
            let label = fit(&row.label, SMALL.size, false, LEFT - MARGIN - 12.0);
            canvas.text(chart.rect.x - 8.0, middle + 5.0, &label, &SMALL.end());
            free_from = middle + SMALL.size * 1.25;
        }
        let gap = if h > 10.0 { 1.0 } else { 0.0 };
        let mut from = 0;
        while from < row.cells.len() {
            let paint = cell_paint(row.cells[from]);
            let same = row.cells[from..].iter().take_while(|cell| cell_paint(**cell) == paint).count();
            let x = chart.rect.x + wide * from as f64;
            canvas.rect(Rect::new(x, y, wide * same as f64 + 0.2, h - gap), &paint);
            from += same;
        }
    }
}

fn cell_paint(cell: Cell) -> Paint {
    match cell {
        Cell::Share(share) if share <= 0.0 => Paint::solid(LANE_BG),
        Cell::Share(share) if share >= 1.0 => Paint::solid(shade(1.0)),
        Cell::Share(share) => Paint::solid(shade(0.12 + 0.7 * (share * SHADES).floor() / (SHADES - 1.0))),
        Cell::Nothing => Paint::solid(PAPER),
        Cell::Down => down(),
    }
}

fn down() -> Paint {
    Paint::filled(Fill::Hatched(Hatch::Falling, MUTED, LANE_BG))
}

/// Draws the legend for the shades. Returns the y coordinate below it.
pub fn legend(canvas: &mut Canvas, top: f64, [none, half, all]: [&str; 3], downs: bool) -> f64 {
    let entry =
        |cell, word: &str| LegendEntry { paint: cell_paint(cell).outlined(MUTED, 0.6), word: word.into() };
    let mut list =
        vec![entry(Cell::Share(0.0), none), entry(Cell::Share(0.5), half), entry(Cell::Share(1.0), all)];
    if downs {
        list.push(LegendEntry { paint: down(), word: "down".into() });
    }
    draw_legend(canvas, MARGIN, top, &list)
}

/// Draws a title above a block of rows.
pub fn title(canvas: &mut Canvas, x: f64, y: f64, text: &str) {
    canvas.text(x, y, text, &LABEL.bold());
}

/// Returns true if any cell shows a down node.
#[must_use]
pub fn has_down(rows: &[Row]) -> bool {
    rows.iter().any(|row| row.cells.contains(&Cell::Down))
}

/// Returns the time at the center of a column, in nanoseconds.
#[must_use]
pub fn middle_ns(column: usize, end: u64) -> u64 {
    ((2 * column as u128 + 1) * u128::from(end) / (2 * COLUMNS as u128)) as u64
}

/// Returns the first column whose center is at or after time `at`.
#[must_use]
pub fn column_from(at: u64, end: u64) -> usize {
    let columns = COLUMNS as u128;
    let twice = (2 * u128::from(at) * columns).div_ceil(u128::from(end.max(1)));
    (twice.saturating_sub(1).div_ceil(2)).min(columns) as usize
}

#[cfg(test)]
mod tests {
    use super::{COLUMNS, column_from, middle_ns};

    #[test]
    fn columns_are_found_by_their_middles() {
        let end = 1_000_000;
        for column in [0, 1, 57, COLUMNS - 1] {
            let middle = middle_ns(column, end);
            assert_eq!(column_from(middle + 1, end), column + 1, "just after the middle of {column}");
            assert!(column_from(middle.saturating_sub(3), end) <= column);
        }
        assert_eq!((column_from(0, end), column_from(end, end)), (0, COLUMNS));
    }
}
