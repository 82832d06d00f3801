//! A table of text cells for campaign reports.

/// A table in a campaign report. It may lack a title and column names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table {
    pub title: String,
    /// Column names.
    pub head: Vec<String>,
    /// Rows, each with one cell per column.
    pub rows: Vec<Vec<String>>,
    /// Zero-based indexes of the numeric columns.
    pub numbers: Vec<usize>,
}
