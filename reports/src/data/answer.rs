//! What the terminal says about many runs, in the form that their page shows.

use crate::pages::table::Table;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// `pass`, `fail` or `unknown`, if the answer is a verdict.
    pub verdict: Option<&'static str>,
    /// The answer itself comes first.
    pub lines: Vec<String>,
    pub evidence: Vec<Evidence>,
    pub caveats: Vec<String>,
    /// The command that gives this answer again.
    pub replay: String,
    /// Purposes, each with a command or an option.
    pub next: Vec<(&'static str, String)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Evidence {
    Text(String),
    Command(String),
    Table(Table),
    /// The place of the first chart.
    Chart,
}
