//! Terminal tables: plain columns, two spaces apart, without borders.

use comfy_table::{CellAlignment, ColumnConstraint, Width, presets};
use scenarios::format::escape::visible;

/// Spaces between two columns.
const GAP: u16 = 2;
/// Maximum length of a cell in characters. Longer cells are truncated in the middle, because comfy-table counts widths
/// in 16 bits.
const CELL_CHARS_MAX: usize = 10_000;

/// A column's alignment and minimum width.
#[derive(Clone, Copy, Debug)]
pub enum Column {
    Left(u16),
    Right(u16),
}

/// A table under construction.
#[derive(Clone, Debug)]
pub struct Table {
    indent: u16,
    columns: Vec<Column>,
    head: Vec<String>,
    rows: Vec<Vec<String>>,
}

impl Table {
    /// Creates an empty table. Cells beyond the end of `columns` use the alignment and width of the last column.
    pub fn new(indent: u16, columns: &[Column]) -> Table {
        Table { indent, columns: columns.to_vec(), head: Vec::new(), rows: Vec::new() }
    }

    /// Names the columns. In the terminal, the names are an ordinary first row.
    pub fn head(&mut self, names: impl IntoIterator<Item = impl AsRef<str>>) {
        self.head = shown(names);
    }

    /// Appends a row. It may have fewer cells than other rows.
    pub fn row(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) {
        self.rows.push(shown(cells));
    }

    fn column(&self, index: usize) -> Column {
        self.columns.get(index).or(self.columns.last()).copied().unwrap_or(Column::Left(0))
    }

    /// The rows as lines without trailing spaces.
    pub fn render(&self) -> String {
        let mut cells = comfy_table::Table::new();
        cells.load_style(presets::NOTHING);
        cells.add_rows(Some(&self.head).filter(|head| !head.is_empty()).into_iter().chain(&self.rows));
        for (index, column) in cells.column_iter_mut().enumerate() {
            let (alignment, width) = match self.column(index) {
                Column::Right(width) => (CellAlignment::Right, width),
                Column::Left(width) => (CellAlignment::Left, width),
            };
            let padding = if index == 0 { self.indent } else { GAP };
            column.set_padding((padding, 0));
            column.set_constraint(ColumnConstraint::LowerBoundary(Width::Fixed(padding + width)));
            column.set_cell_alignment(alignment);
        }
        cells.lines().map(|line| format!("{}\n", line.trim_end())).collect()
    }

    pub fn for_page(&self) -> reports::pages::table::Table {
        let count = self.rows.iter().map(Vec::len).fold(self.head.len(), usize::max);
        let numbers = (0..count).filter(|index| matches!(self.column(*index), Column::Right(_))).collect();
        reports::pages::table::Table {
            title: String::new(),
            head: self.head.clone(),
            rows: self.rows.clone(),
            numbers,
        }
    }
}

/// `visible` also escapes the colour codes of verdicts, and `terminal::print` restores them. All verdicts' codes are
/// equally long, so columns stay aligned.
fn shown(cells: impl IntoIterator<Item = impl AsRef<str>>) -> Vec<String> {
    let shown = |cell: &str| visible(&files::truncate_middle(cell, CELL_CHARS_MAX)).into_owned();
    cells.into_iter().map(|cell| shown(cell.as_ref())).collect()
}

/// A table of two left-aligned columns.
pub fn pairs(indent: u16, rows: &[(String, String)]) -> String {
    let mut table = Table::new(indent, &[Column::Left(0)]);
    for (left, right) in rows {
        table.row([left, right]);
    }
    table.render()
}

#[cfg(test)]
mod tests {
    use super::Column::{Left, Right};
    use super::{Table, pairs};

    #[test]
    fn columns_line_up() {
        let mut table = Table::new(2, &[Left(0), Right(4)]);
        table.row(["a", "1", "2"]);
        table.row(["日本", "12345"]);
        table.row(["\u{7}", "", "3"]);
        assert_eq!(table.render(), "  a         1     2\n  日本  12345\n  ␇               3\n");
        assert_eq!(pairs(0, &[]), "");
    }

    #[test]
    fn a_huge_cell_is_abridged() {
        let text = pairs(0, &[("name".into(), "word ".repeat(100_000))]);
        assert!(text.starts_with("name  word") && text.contains("more characters"), "{text}");
        assert_eq!(text.lines().count(), 1);
    }
}
