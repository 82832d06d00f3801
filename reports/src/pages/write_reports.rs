//! Functions that write the SVG charts and HTML report of a run to a folder.

use std::path::{Path, PathBuf};

use checks::verdict::Witness;

pub use crate::charts::run_charts::run_pictures;
use crate::charts::run_charts::{WITNESSES_MAX, plots, witness_diagrams, witness_file};
use crate::charts::{RUN_PLOTS, WITNESS_PLOTS};
use crate::data::Run;
use crate::data::violation_context::ViolationContext;
use crate::draw::paint::to_dark_theme;
use crate::draw::style::Layout;
use crate::pages::folder::{PAGE, ReportError, make_folder, remove_stale, write_file};
use crate::pages::player::Player;
use crate::pages::run::{Picture, page_with_player, run_page};
use crate::pages::write_studies::is_study_chart;

/// Writes a run's charts as slides, in light and dark themes (`timeline.svg`, `timeline-dark.svg`). Creates `folder` if
/// needed. Returns the paths.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_slides(run: &Run<'_>, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let mut paths = Vec::new();
    for (name, svg) in run_pictures(&Run { layout: Layout::Slide, ..*run }) {
        paths.push(write_file(folder, &name, &svg)?);
        paths.push(write_file(folder, &name.replace(".svg", "-dark.svg"), &to_dark_theme(&svg))?);
    }
    Ok(paths)
}

/// Returns true if `name` is the file name of a chart that Squall's reports can write.
#[must_use]
pub fn is_picture(name: &str) -> bool {
    let Some(stem) = name.strip_suffix(".svg") else { return false };
    let is_witness =
        |(known, _): &(&str, _)| (0..WITNESSES_MAX).any(|index| witness_file(known, index) == name);
    is_study_chart(stem)
        || RUN_PLOTS.iter().any(|(known, _)| *known == name)
        || WITNESS_PLOTS.iter().any(is_witness)
}

/// Writes a run's charts and `report.html`, and removes stale charts of an earlier report. Creates `folder` if needed.
/// Returns the paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_run(run: &Run<'_>, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    write(run, |pictures| run_page(run, pictures), folder)
}

/// Like [`write_run`], but embeds the interactive player for a recorded run.
///
/// # Errors
/// See [`write_run`].
pub fn write_player(run: &Run<'_>, player: &Player<'_>, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    write(run, |pictures| page_with_player(&player.head(), &player.section(run), run, pictures), folder)
}

fn write(
    run: &Run<'_>,
    page: impl Fn(&[Picture]) -> String,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let (plots, diagrams) = (plots(run), witness_diagrams(run));
    let html = page(&[diagrams.as_slice(), &plots].concat());
    let pictures = [plots, diagrams].concat();
    let plots = RUN_PLOTS.iter().map(|(name, _)| (*name).to_string());
    let witnesses =
        WITNESS_PLOTS.iter().flat_map(|(stem, _)| (0..WITNESSES_MAX).map(|index| witness_file(stem, index)));
    for name in plots.chain(witnesses) {
        if !pictures.iter().any(|(picture, _)| *picture == name) {
            remove_stale(folder, &name)?;
        }
    }
    let mut paths = vec![write_file(folder, PAGE, &html)?];
    for (name, svg) in &pictures {
        paths.push(write_file(folder, name, svg)?);
    }
    Ok(paths)
}

/// Writes the diagrams of one violation and returns their paths. `STEM-witness.svg` shows the operations over time.
/// `STEM-cycle.svg` shows the dependency cycle between transactions, if there is one.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_violation(
    case: &ViolationContext<'_>,
    witness: &Witness,
    folder: &Path,
    stem: &str,
) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let mut paths = Vec::new();
    for (kind, plot) in WITNESS_PLOTS {
        if let Some(svg) = plot("", witness, case) {
            paths.push(write_file(folder, &format!("{stem}-{kind}.svg"), &svg)?);
        }
    }
    Ok(paths)
}
