//! Splitting of CSV-like text into rows and cells, with delimiter detection and error positions.

use std::fmt;

use crate::number;

/// A table parse error and its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableError {
    /// Line number, starting at 1.
    pub line: usize,
    /// Column in characters, starting at 1.
    pub column: usize,
    /// Description of the problem and how to fix it.
    pub reason: String,
}

impl fmt::Display for TableError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}: {}", self.line, self.column, self.reason)
    }
}

/// A non-empty row.
pub(crate) struct Row {
    pub(crate) line: usize,
    pub(crate) cells: Vec<String>,
}

/// Returns the column delimiter and the number of lines to skip. Uses a spreadsheet's `sep=;` line if present, or else
/// the character after the first number.
pub(crate) fn separator(lines: &[&str]) -> (u8, usize) {
    const OTHERS: [char; 3] = [';', '\t', '|'];
    if let Some(&[separator]) = lines.first().and_then(|line| line.strip_prefix("sep=")).map(str::as_bytes) {
        return (separator, 1);
    }
    let begins = |line: &&&str| number::looks_numeric(line.trim_start().trim_start_matches('"'));
    let next = match lines.iter().find(begins).map(|line| line.trim_start()) {
        Some(line) if is_date(line) => char_after_date(line),
        Some(line) => match line.strip_prefix('"').and_then(|line| line.split_once('"')) {
            Some((_, rest)) => rest.chars().next(),
            None => {
                line.trim_start_matches(|c: char| c.is_ascii_digit() || ".,eE+- ".contains(c)).chars().next()
            }
        },
        // No line starts with a number, so take the first delimiter found.
        None => lines.iter().find_map(|line| line.chars().find(|c| OTHERS.contains(c) || *c == ',')),
    };
    (next.filter(|c| OTHERS.contains(c)).map_or(b',', |c| c as u8), 0)
}

/// Returns true if `line` starts with a year-first date.
fn is_date(line: &str) -> bool {
    let start = line.as_bytes().get(..5);
    start.is_some_and(|start| start[..4].iter().all(u8::is_ascii_digit) && matches!(start[4], b'-' | b'/'))
}

/// Returns the character after the timestamp that starts `line`. A comma followed by digits and another delimiter
/// counts as part of the timestamp (its fractional seconds).
fn char_after_date(line: &str) -> Option<char> {
    let rest = line.trim_start_matches(|c: char| c.is_ascii_digit() || "-/: TtZz.+UGMC".contains(c));
    let decimals = rest.strip_prefix(',').map(|rest| rest.trim_start_matches(|c: char| c.is_ascii_digit()));
    let behind = decimals.and_then(|rest| rest.chars().next()).filter(|c| [';', '\t', '|'].contains(c));
    behind.or(rest.chars().next())
}

pub(crate) fn rows(text: &str, separator: u8, skipped: usize) -> Vec<Row> {
    let mut reader = csv::ReaderBuilder::new()
        .has_headers(false)
        .flexible(true)
        .delimiter(separator)
        .trim(csv::Trim::All)
        .from_reader(text.as_bytes());
    // Reading from a `&str` has no I/O or UTF-8 errors.
    let records = reader.records().flatten().skip(skipped);
    let rows = records.map(|record| Row {
        line: record.position().map_or(1, |position| position.line() as usize),
        cells: record.iter().map(clean).collect(),
    });
    rows.filter(|row| row.cells.iter().any(|cell| !cell.is_empty())).collect()
}

/// Trims a cell and replaces no-break spaces and Unicode minus signs with ASCII.
fn clean(cell: &str) -> String {
    cell.replace('\u{a0}', " ").replace('\u{2212}', "-").trim().to_owned()
}

/// Builds an error that points at `cell` in the given line.
pub(crate) fn error_at(line: usize, cell: &str, lines: &[&str], reason: String) -> TableError {
    let text = lines.get(line - 1).copied().unwrap_or("");
    let column = text.find(cell).map_or(1, |before| text[..before].chars().count() + 1);
    TableError { line, column, reason }
}
