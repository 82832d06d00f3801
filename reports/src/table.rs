//! A table of a study, as its page shows it.

/// A table of a study.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table {
    /// Its heading.
    pub title: String,
    /// The columns' names.
    pub head: Vec<String>,
    /// The rows, a cell a column.
    pub rows: Vec<Vec<String>>,
    /// Which columns, from 0, hold numbers.
    pub numbers: Vec<usize>,
}
