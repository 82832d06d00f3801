//! Renders and writes the HTML report of a campaign of many runs (a comparison, sweep or threshold search):
//! the answer and its chart, the other conclusions, the other charts, and tables.

use std::path::{Path, PathBuf};

use maud::html;

use crate::pages::folder::{PAGE, ReportError, make_folder, write_file};
use crate::pages::run::{Picture, figures, page, replay_command, table};
pub use crate::pages::table::Table;

/// Contents of a report on many runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CampaignReport {
    pub title: String,
    /// Conclusions, one paragraph each. The first is highlighted.
    pub words: Vec<String>,
    /// Command that repeats the campaign; may be empty.
    pub replay: String,
    /// Charts, as (file name, SVG).
    pub pictures: Vec<Picture>,
    /// Narrow-screen versions of some charts, under the same file names.
    pub narrow: Vec<Picture>,
    /// Tables shown below the charts.
    pub tables: Vec<Table>,
}

/// With more tables than this, all tables are collapsed.
const TABLES_OPEN: usize = 6;

/// Renders the report as HTML with inline charts.
#[must_use]
pub fn campaign_page(study: &CampaignReport) -> String {
    let tables = html! {
        @for data in &study.tables {
            @let head: Vec<&str> = data.head.iter().map(String::as_str).collect();
            (table(&data.title, &head, &data.rows, &data.numbers))
        }
    };
    let body = html! {
        h1 { (study.title) }
        @if let Some(answer) = study.words.first() { p class="verdict" { (answer) } }
        (figures(study.pictures.iter().take(1), &study.narrow))
        @for paragraph in study.words.iter().skip(1) { p { (paragraph) } }
        (replay_command(&study.replay))
        (figures(study.pictures.iter().skip(1), &study.narrow))
        @if study.tables.len() > TABLES_OPEN {
            details { summary { "All " (study.tables.len()) " tables" } (tables) }
        } @else {
            (tables)
        }
    };
    page(&study.title, body)
}

/// Writes a campaign's `report.html` and charts. Creates `folder` if needed. Returns the paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_campaign(study: &CampaignReport, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let mut paths = vec![write_file(folder, PAGE, &campaign_page(study))?];
    for (name, svg) in &study.pictures {
        paths.push(write_file(folder, name, svg)?);
    }
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::{CampaignReport, Table, campaign_page};

    #[test]
    fn a_page_holds_its_words_pictures_and_tables_and_nothing_foreign() {
        let study = CampaignReport {
            title: "a < b".into(),
            words: vec!["choose a".into()],
            replay: "squall compare".into(),
            pictures: vec![("effect.svg".into(), "<svg></svg>".into())],
            narrow: Vec::new(),
            tables: vec![Table {
                title: "Numbers".into(),
                head: vec!["policy".into(), "mean".into()],
                rows: vec![vec!["a".into(), "1".into()]],
                numbers: vec![1],
            }],
        };
        let page = campaign_page(&study);
        for part in ["<h1>a &lt; b</h1>", "choose a", "<svg></svg>", "<td class=\"n\">1</td>"] {
            assert!(page.contains(part), "{part}");
        }
        assert!(!page.contains("http") && !page.contains("<script"));
    }
}
