//! A block of a command's evidence. It keeps its tables and commands apart from its text, so that a page can show it too.

use std::ops::Add;

use reports::data::answer::Evidence;

use super::phrases::wrapped;
use super::table::Table;

#[derive(Clone, Debug, Default)]
pub struct Block(Vec<Part>);

#[derive(Clone, Debug)]
enum Part {
    Text(String),
    /// A mark such as `- `, and a text that the terminal wraps.
    Paragraph(&'static str, String),
    Command(String),
    Table(Table),
    /// A drawing of characters, in whose place a page has a chart.
    Plot(String),
}

impl Block {
    pub fn paragraph(mark: &'static str, text: &str) -> Block {
        Block(vec![Part::Paragraph(mark, text.into())])
    }

    /// A command below the line that it belongs to.
    pub fn command(command: String) -> Block {
        Block(vec![Part::Command(command)])
    }

    pub fn plot(lines: String) -> Block {
        Block(vec![Part::Plot(lines)])
    }

    /// Returns the lines for the terminal.
    pub fn render(&self) -> String {
        let text = |part: &Part| match part {
            Part::Text(text) | Part::Plot(text) => text.clone(),
            Part::Paragraph(mark, text) => {
                format!("{mark}{}\n", wrapped(text, &" ".repeat(mark.len())).trim_start())
            }
            Part::Command(command) => format!("    {command}\n"),
            Part::Table(table) => table.render(),
        };
        self.0.iter().map(text).collect()
    }

    pub fn for_page(&self) -> impl Iterator<Item = Evidence> {
        self.0.iter().filter_map(|part| match part {
            Part::Text(text) | Part::Plot(text) if text.trim().is_empty() => None,
            Part::Text(text) => Some(Evidence::Text(text.trim_matches('\n').into())),
            Part::Paragraph(_, text) => Some(Evidence::Text(text.clone())),
            Part::Command(command) => Some(Evidence::Command(command.clone())),
            Part::Table(table) => Some(Evidence::Table(table.for_page())),
            Part::Plot(_) => Some(Evidence::Chart),
        })
    }
}

impl From<String> for Block {
    fn from(text: String) -> Block {
        Block(vec![Part::Text(text)])
    }
}

impl From<Table> for Block {
    fn from(table: Table) -> Block {
        Block(vec![Part::Table(table)])
    }
}

impl<Next: Into<Block>> Add<Next> for Block {
    type Output = Block;

    fn add(mut self, next: Next) -> Block {
        self.0.extend(next.into().0);
        self
    }
}

impl FromIterator<Block> for Block {
    fn from_iter<Blocks: IntoIterator<Item = Block>>(blocks: Blocks) -> Block {
        blocks.into_iter().fold(Block::default(), Add::add)
    }
}
