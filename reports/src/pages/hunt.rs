//! The HTML report of a hunt: what the terminal says, and the picture of each kind of failure.

use std::path::{Path, PathBuf};

use maud::{Html, html};

use crate::charts::run_charts::{Picture, witness_diagrams};
use crate::charts::timeline::timeline;
use crate::data::Run;
use crate::data::answer::Answer;
use crate::draw::style::Layout;
use crate::pages::folder::{PAGE, ReportError, write_file};
use crate::pages::run::figures;
use crate::pages::study::study_page;

/// The shortest run of one kind of failure.
#[derive(Clone, Debug)]
pub struct FailureSection {
    title: String,
    command: String,
    wide: Vec<Picture>,
    narrow: Vec<Picture>,
}

impl FailureSection {
    /// `command` opens the run. Without a `run`, which has an [`Run::id`] of its own, there is no picture.
    #[must_use]
    pub fn new(title: String, command: String, run: Option<&Run<'_>>) -> FailureSection {
        let [wide, narrow] = [Layout::Page, Layout::Phone].map(|layout| {
            let Some(run) = run.map(|run| Run { layout, ..*run }) else { return Vec::new() };
            [witness_diagrams(&run), vec![("timeline.svg".into(), timeline(&run))]].concat()
        });
        FailureSection { title, command, wide, narrow }
    }

    fn html(&self) -> Html {
        html! {
            section {
                h2 { (self.title) }
                p { "Step through its shortest run, in this page's folder: " code { (self.command) } }
                @if self.wide.is_empty() { p.aside { "There is no picture, because Squall cannot repeat this run exactly." } }
                (figures(&self.wide, &self.narrow))
            }
        }
    }
}

/// Writes a hunt's `report.html`, and returns its path.
///
/// # Errors
/// Fails if the file cannot be written.
pub fn write_hunt(
    scenario: &str,
    answer: &Answer,
    failures: &[FailureSection],
    folder: &Path,
) -> Result<PathBuf, ReportError> {
    let sections = html! { @for failure in failures { (failure.html()) } };
    write_file(folder, PAGE, &study_page(&format!("{scenario} · hunt"), answer, &[], sections))
}
