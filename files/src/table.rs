//! The rows of a table as spreadsheets, scripts and people save them: what parts the columns, and where in the text a cell stands.

use std::fmt;

use crate::number;

/// A table that cannot be read, and the place where that shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Misread {
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
    /// What is wrong there, and what to write instead.
    pub reason: String,
}

impl fmt::Display for Misread {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}: {}", self.line, self.column, self.reason)
    }
}

/// One row with something in it.
pub(crate) struct Row {
    pub(crate) line: usize,
    pub(crate) cells: Vec<String>,
}

/// What parts the columns, and how many lines only say so: a spreadsheet's `sep=;`, or else what follows the first number.
pub(crate) fn separator(lines: &[&str]) -> (u8, usize) {
    const OTHERS: [char; 3] = [';', '\t', '|'];
    if let Some(&[separator]) = lines.first().and_then(|line| line.strip_prefix("sep=")).map(str::as_bytes) {
        return (separator, 1);
    }
    let begins = |line: &&&str| number::is_meant(line.trim_start().trim_start_matches('"'));
    let next = match lines.iter().find(begins).map(|line| line.trim_start()) {
        Some(line) if is_date(line) => behind_date(line),
        Some(line) => match line.strip_prefix('"').and_then(|line| line.split_once('"')) {
            Some((_, rest)) => rest.chars().next(),
            None => {
                line.trim_start_matches(|c: char| c.is_ascii_digit() || ".,eE+- ".contains(c)).chars().next()
            }
        },
        // Another column comes first.
        None => lines.iter().find_map(|line| line.chars().find(|c| OTHERS.contains(c) || *c == ',')),
    };
    (next.filter(|c| OTHERS.contains(c)).map_or(b',', |c| c as u8), 0)
}

/// Whether a line begins with a date whose year comes first.
fn is_date(line: &str) -> bool {
    let start = line.as_bytes().get(..5);
    start.is_some_and(|start| start[..4].iter().all(u8::is_ascii_digit) && matches!(start[4], b'-' | b'/'))
}

/// What follows a date and time at the start of a line. A comma may be a decimal sign: then the next separator counts.
fn behind_date(line: &str) -> Option<char> {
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
    // Text in memory can neither fail to be read nor be no UTF-8.
    let records = reader.records().flatten().skip(skipped);
    let rows = records.map(|record| Row {
        line: record.position().map_or(1, |position| position.line() as usize),
        cells: record.iter().map(clean).collect(),
    });
    rows.filter(|row| row.cells.iter().any(|cell| !cell.is_empty())).collect()
}

/// A cell as one types it: without the spaces and minus signs that typesetting programs put there.
fn clean(cell: &str) -> String {
    cell.replace('\u{a0}', " ").replace('\u{2212}', "-").trim().to_owned()
}

/// What is wrong with a cell, where it stands.
pub(crate) fn at(line: usize, cell: &str, lines: &[&str], reason: String) -> Misread {
    let text = lines.get(line - 1).copied().unwrap_or("");
    let column = text.find(cell).map_or(1, |before| text[..before].chars().count() + 1);
    Misread { line, column, reason }
}
