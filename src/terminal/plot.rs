//! Draws a curve with characters.

use reports::data::curve::{Curve, Spacing};

const COLUMNS: usize = 61;
const ROWS: usize = 9;
const MARKERS: [char; Curve::LINES_MAX] = ['●', 'o', 'x', '+', '#', '@'];
/// Stands for the points of several lines in one cell.
const OVERLAP: char = '*';

/// Returns the plot, or nothing if the curve has too many lines to read.
pub fn plot(curve: &Curve) -> String {
    if curve.lines.len() > Curve::LINES_MAX {
        return String::new();
    }
    let extent = curve.extent();
    let unit = curve.unit();
    let step = (extent.high - extent.low) / 2.0;
    let top = unit.value(extent.high, step);
    let bottom = unit.value(extent.low, step.min(extent.low.abs()));
    let margin = 2 + top.chars().count().max(bottom.chars().count());
    let cells = cells(curve);
    let mut keys: Vec<String> =
        curve.lines.iter().zip(MARKERS).map(|(line, marker)| format!("{marker} {}", line.label)).collect();
    keys.extend(cells.concat().contains(&OVERLAP).then(|| format!("{OVERLAP} several")));
    let mut lines = vec![format!("  {}{}", unit.words, if extent.is_log { " (log scale)" } else { "" })];
    for (index, row) in cells.iter().rev().enumerate() {
        let (label, edge) = match index {
            0 => (top.as_str(), '┤'),
            _ if index == ROWS - 1 => (bottom.as_str(), '┤'),
            _ => ("", '│'),
        };
        let key = keys.get(index).filter(|_| keys.len() > 1).map_or("", String::as_str);
        lines.push(format!("{label:>margin$} {edge} {}   {key}", String::from_iter(row)));
    }
    let column = columns(curve);
    let mut axis = ['─'; COLUMNS];
    let mut labels = String::new();
    for level in curve.ticks(|label| (label.chars().count() + 3) as f64 / COLUMNS as f64) {
        let column = column(level.x);
        axis[column] = '┬';
        let start = (margin + 3 + column).saturating_sub(level.text.chars().count() / 2);
        labels += &" ".repeat(start.saturating_sub(labels.chars().count()).max(1));
        labels += &level.text;
    }
    let scale = if curve.spacing == Spacing::Log { " (log scale)" } else { "" };
    lines.push(format!("{:margin$} └─{}─  {}{scale}", "", String::from_iter(axis), curve.setting));
    lines.push(labels);
    lines.iter().map(|line| format!("{}\n", line.trim_end())).collect()
}

/// Returns a function that finds the column of a value.
fn columns(curve: &Curve) -> impl Fn(f64) -> usize {
    let position = curve.positions();
    move |x| (position(x) * (COLUMNS - 1) as f64).round() as usize
}

/// Returns the rows from the bottom up: dotted lines, the intervals of a single line, and the points.
fn cells(curve: &Curve) -> [[char; COLUMNS]; ROWS] {
    let (extent, column) = (curve.extent(), columns(curve));
    let row = |position: f64| (position * (ROWS - 1) as f64).round() as usize;
    let mut cells = [[' '; COLUMNS]; ROWS];
    for pair in
        curve.lines.iter().flat_map(|line| line.points.windows(2)).filter(|_| curve.spacing != Spacing::Names)
    {
        let [from, to] = [0, 1].map(|end| column(pair[end].level.x));
        let [start, end] = [0, 1].map(|end| extent.position(pair[end].estimate.mean()));
        for step in (0..to - from).step_by(2) {
            cells[row(start + (end - start) * step as f64 / (to - from) as f64)][from + step] = '·';
        }
    }
    for point in curve.points().filter(|_| curve.lines.len() == 1) {
        let Some(ends) = point.estimate.interval() else { continue };
        let [low, high] = ends.map(|end| row(extent.position(end)));
        for row in &mut cells[low..=high] {
            row[column(point.level.x)] = '│';
        }
    }
    for (line, marker) in curve.lines.iter().zip(MARKERS) {
        for point in &line.points {
            let cell = &mut cells[row(extent.position(point.estimate.mean()))][column(point.level.x)];
            *cell = if [' ', '·', '│', marker].contains(cell) { marker } else { OVERLAP };
        }
    }
    cells
}
