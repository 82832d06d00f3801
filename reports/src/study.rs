//! The page of a study of many worlds (a comparison, a sweep, a search for a tipping point): words first, then
//! pictures, then tables, in one HTML file; and the files of such a study.

use std::path::{Path, PathBuf};

use maud::html;

use crate::page::Picture;
use crate::page::{figures, page, replay_command, table};
pub use crate::table::Table;
use crate::write::{PAGE, ReportError, make_folder, write_file};

/// A study, ready to be shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Study {
    /// What was studied.
    pub title: String,
    /// What follows from it, a paragraph each; the first stands out.
    pub words: Vec<String>,
    /// The command that does it again; empty if there is none.
    pub replay: String,
    /// The pictures: file name and SVG.
    pub pictures: Vec<Picture>,
    /// Those of them that have another form for narrow screens, under the same names.
    pub narrow: Vec<Picture>,
    /// The tables below them.
    pub tables: Vec<Table>,
}

/// More tables than this are folded.
const TABLES_OPEN: usize = 6;

/// The page, with the pictures inside.
#[must_use]
pub fn study_page(study: &Study) -> String {
    let tables = html! {
        @for own in &study.tables {
            @let head: Vec<&str> = own.head.iter().map(String::as_str).collect();
            (table(&own.title, &head, &own.rows, &own.numbers))
        }
    };
    let body = html! {
        h1 { (study.title) }
        @for (index, paragraph) in study.words.iter().enumerate() {
            p class=[(index == 0).then_some("verdict")] { (paragraph) }
        }
        (replay_command(&study.replay))
        (figures(&study.pictures, &study.narrow))
        @if study.tables.len() > TABLES_OPEN {
            details { summary { "All " (study.tables.len()) " tables" } (tables) }
        } @else {
            (tables)
        }
    };
    page(&study.title, body)
}

/// Writes `report.html` and the pictures of a study into a folder, which is made if it is not there; answers the
/// paths, the page first.
///
/// # Errors
/// What could not be written. Each file is written whole or not at all.
pub fn write_study(study: &Study, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let mut paths = vec![write_file(folder, PAGE, &study_page(study))?];
    for (name, svg) in &study.pictures {
        paths.push(write_file(folder, name, svg)?);
    }
    Ok(paths)
}

#[cfg(test)]
mod tests {
    use super::{Study, Table, study_page};

    #[test]
    fn a_page_holds_its_words_pictures_and_tables_and_nothing_foreign() {
        let study = Study {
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
        let page = study_page(&study);
        for part in ["<h1>a &lt; b</h1>", "choose a", "<svg></svg>", "<td class=\"n\">1</td>"] {
            assert!(page.contains(part), "{part}");
        }
        assert!(!page.contains("http") && !page.contains("<script"));
    }
}
