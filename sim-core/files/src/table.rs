//! Splitting of CSV-like text into rows and cells, with delimiter detection and error positions.

use std::borrow::Cow;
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

/// The cells of a table, trimmed and unquoted. They share one string, because a table may have millions.
pub(crate) struct Table {
    text: String,
    /// The end of each cell in `text`.
    ends: Vec<usize>,
    /// The line number and the number of cells of each row.
    rows: Vec<(usize, usize)>,
}

/// A non-empty row.
pub(crate) struct Row<'a> {
    pub(crate) line: usize,
    pub(crate) cells: Cow<'a, [&'a str]>,
}

impl Table {
    /// Splits `text` into cells, after the first `skipped` rows.
    pub(crate) fn new(text: &str, separator: u8, skipped: usize) -> Table {
        let mut reader = csv::ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .delimiter(separator)
            .from_reader(text.as_bytes());
        let mut table = Table { text: String::with_capacity(text.len()), ends: Vec::new(), rows: Vec::new() };
        let mut record = csv::StringRecord::new();
        // Reading from a `&str` has no I/O or UTF-8 errors.
        let mut read = |record: &mut csv::StringRecord| reader.read_record(record).unwrap_or(false);
        for _ in 0..skipped {
            read(&mut record);
        }
        while read(&mut record) {
            record.iter().for_each(|cell| table.push(cell));
            table.rows.push((record.position().map_or(1, |position| position.line() as usize), record.len()));
        }
        table
    }

    /// Adds a trimmed cell, with no-break spaces and Unicode minus signs replaced by ASCII.
    fn push(&mut self, cell: &str) {
        let cell = cell.trim();
        if cell.is_ascii() {
            self.text.push_str(cell);
        } else {
            self.text.push_str(&cell.replace('\u{a0}', " ").replace('\u{2212}', "-"));
        }
        self.ends.push(self.text.len());
    }

    /// Returns all cells, row after row.
    pub(crate) fn cells(&self) -> Vec<&str> {
        let mut start = 0;
        self.ends.iter().map(|end| &self.text[std::mem::replace(&mut start, *end)..*end]).collect()
    }

    /// Divides [`Table::cells`] into rows, and returns those that are not empty.
    pub(crate) fn rows<'a>(&self, mut cells: &'a [&'a str]) -> Vec<Row<'a>> {
        let row = |&(line, count): &(usize, usize)| Row {
            line,
            cells: cells.split_off(..count).unwrap_or_default().into(),
        };
        let mut rows: Vec<Row<'a>> = self.rows.iter().map(row).collect();
        rows.retain(|row| row.cells.iter().any(|cell| !cell.is_empty()));
        rows
    }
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

/// Builds an error that points at `cell` in the given line.
pub(crate) fn error_at(line: usize, cell: &str, lines: &[&str], reason: String) -> TableError {
    let text = lines.get(line - 1).copied().unwrap_or("");
    let column = text.find(cell).map_or(1, |before| text[..before].chars().count() + 1);
    TableError { line, column, reason }
}
