//! Writes charts and HTML reports. `no_charts.rs` replaces this module in a build without the feature `reports`.

mod hunt;
mod studies;

use std::path::{Path, PathBuf};

use anyhow::Context;
use checks::verdict::Witness;
use reports::data::Run;
use reports::data::answer::Answer;
use reports::data::violation_context::ViolationContext;
use reports::pages::player::Player;
pub use reports::pages::write_reports::is_picture;
pub use reports::pages::write_studies::is_study_chart;
use reports::pages::{write_reports, write_studies};

pub use self::hunt::write_hunt;
pub use self::studies::{write_comparison, write_exploration, write_metastable, write_sweep};
use crate::cli::error::CliError;

/// Writes the chart and the report of a validation.
#[cfg(feature = "services")]
pub fn write_validation(
    report: &reports::data::validation::ValidationReport,
    answer: &Answer,
    dir: &Path,
) -> Result<(), CliError> {
    Ok(write_studies::write_validation(report, answer, dir).map(drop).context("cannot write the report")?)
}

/// Writes the chart and the report of a study of capacity.
pub fn write_capacity(
    report: &reports::data::capacity::CapacityReport,
    answer: &Answer,
    dir: &Path,
) -> Result<(), CliError> {
    Ok(write_studies::write_capacity(report, answer, dir).map(drop).context("cannot write the report")?)
}

/// Writes a run's charts and report. Returns the paths, `report.html` first.
pub fn write_run(run: &Run<'_>, player: Option<&Player<'_>>, dir: &Path) -> Result<Vec<PathBuf>, CliError> {
    let written = match player {
        Some(player) => write_reports::write_player(run, player, dir),
        None => reports::pages::write_reports::write_run(run, dir),
    };
    Ok(written.context("cannot write the pictures")?)
}

pub fn write_slides(run: &Run<'_>, dir: &Path) -> Result<Vec<PathBuf>, CliError> {
    Ok(write_reports::write_slides(run, dir).context("cannot write the slides")?)
}

/// Writes the diagrams of a violation to files whose names begin with `stem`.
pub fn write_witness(
    context: &ViolationContext<'_>,
    witness: &Witness,
    dir: &Path,
    stem: &str,
) -> Result<Vec<PathBuf>, CliError> {
    Ok(write_reports::write_violation(context, witness, dir, stem).context("cannot write the pictures")?)
}
