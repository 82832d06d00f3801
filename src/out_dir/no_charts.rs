//! Replaces `charts/` in a build without the feature `reports`. A writer returns an error that names the feature.

use std::path::{Path, PathBuf};

use reports::pages::player::Player;

use crate::cli::error::{CliError, cli_error};

pub fn unavailable<T>() -> Result<T, CliError> {
    Err(cli_error("charts and reports require the feature `reports`; add it to `squall` in Cargo.toml"))
}

pub fn is_picture(_: &str) -> bool {
    false
}

pub fn is_study_chart(_: &str) -> bool {
    false
}

pub fn write_run<R>(_: R, _: Option<&Player<'_>>, _: &Path) -> Result<Vec<PathBuf>, CliError> {
    unavailable()
}

pub fn write_slides<R>(_: R, _: &Path) -> Result<Vec<PathBuf>, CliError> {
    unavailable()
}

pub fn write_witness<C, W>(_: C, _: W, _: &Path, _: &str) -> Result<Vec<PathBuf>, CliError> {
    unavailable()
}

pub fn write_exploration<S, E, A>(_: S, _: E, _: A, _: &Path) -> Result<(), CliError> {
    unavailable()
}

/// A hunt's result is its capsules, so it needs no page.
pub fn write_hunt<A, F>(_: &str, _: A, _: F, _: &Path) -> Result<(), CliError> {
    Ok(())
}

pub fn write_capacity<C, A>(_: C, _: A, _: &Path) -> Result<(), CliError> {
    unavailable()
}

pub fn write_comparison<R, A>(_: R, _: A, _: &Path, _: bool) -> Result<(), CliError> {
    unavailable()
}

pub fn write_sweep<R, A>(_: R, _: A, _: &Path) -> Result<(), CliError> {
    unavailable()
}

pub fn write_metastable<F, A>(_: F, _: A, _: &Path) -> Result<(), CliError> {
    unavailable()
}

#[cfg(feature = "services")]
pub fn write_validation<V, A>(_: V, _: A, _: &Path) -> Result<(), CliError> {
    unavailable()
}
