//! Renders the HTML report of many runs: what the terminal says about them, then their charts and further tables.

use maud::{Html, html};

use crate::data::answer::{Answer, Evidence};
use crate::pages::run::{figure, page, replay_command, table};
use crate::pages::table::Table;

/// The sheets of a chart.
pub(crate) struct Figure {
    pub wide: Vec<String>,
    /// Their replacement on a phone.
    pub narrow: Vec<String>,
    /// Whether the page shows only the first sheet until the reader opens the others.
    pub is_folded: bool,
}

impl Figure {
    fn html(&self) -> Html {
        let [(wide, more_wide), (narrow, more_narrow)] =
            [&self.wide, &self.narrow].map(|all| all.split_at(if self.is_folded { 1 } else { all.len() }));
        html! {
            (figure(wide, narrow))
            @if more_wide.len() + more_narrow.len() > 0 { details { summary { "More metrics" } (figure(more_wide, more_narrow)) } }
        }
    }
}

/// Renders the report. `more` follows the charts.
pub(crate) fn study_page(title: &str, answer: &Answer, charts: &[Figure], more: Html) -> String {
    let placed = usize::from(answer.evidence.contains(&Evidence::Chart));
    let body = html! {
        h1 { (title) }
        @if let Some((first, others)) = answer.lines.split_first() {
            p class={ "verdict " (answer.verdict.unwrap_or_default()) } { (first) }
            @for line in others { p.text { (line) } }
        }
        @for caveat in &answer.caveats { p { "Caveat: " (caveat) } }
        @for part in &answer.evidence {
            @match part {
                Evidence::Text(text) => p.text { (text) },
                Evidence::Command(command) => p.command { code { (command) } },
                Evidence::Table(cells) => (table_html(cells)),
                Evidence::Chart => { @if let Some(chart) = charts.first() { (chart.html()) } }
            }
        }
        (replay_command(&answer.replay))
        @for (purpose, text) in &answer.next { p.aside { (purpose) ": " code { (text) } } }
        @for chart in charts.iter().skip(placed) { (chart.html()) }
        (more)
    };
    page(title, body)
}

/// Renders tables that the reader can open.
pub(crate) fn folded(title: &str, tables: &[Table]) -> Html {
    html! {
        @if tables.iter().any(|cells| !cells.rows.is_empty()) {
            details { summary { (title) } @for cells in tables { (table_html(cells)) } }
        }
    }
}

fn table_html(cells: &Table) -> Html {
    let head: Vec<&str> = cells.head.iter().map(String::as_str).collect();
    table(&cells.title, &head, &cells.rows, &cells.numbers)
}
