//! Player functions that take no `Annotations`. They build default annotations with `Annotations::conventional`, from
//! the names and texts in the run.

#[cfg(feature = "pictures")]
use std::path::{Path, PathBuf};

use sim_core::__private::Annotations;
use sim_core::__private::compat::Frozen;

use super::released::Run;
#[cfg(feature = "pictures")]
use crate::ReportError;
use crate::data;
use crate::pages::player::{Player, PlayerData, Source};
#[cfg(feature = "pictures")]
use crate::pages::run::{Picture, page_with_player};
#[cfg(feature = "pictures")]
use crate::pages::write_reports::write_player;

fn with_player<T>(
    run: &Run<'_>,
    played: &PlayerData<'_>,
    source: Option<&Source<'_>>,
    show: impl FnOnce(&Player<'_>, &data::Run<'_>) -> T,
) -> T {
    let record = run.record.thaw();
    let annotations = Annotations::conventional(&record, played.recording);
    let player = Player::new(*played, &annotations);
    show(&source.map_or(player, |source| player.live(source)), &run.with(&record))
}

/// Returns the player's data as JSON.
#[must_use]
pub fn document(run: &Run<'_>, played: &PlayerData<'_>) -> String {
    with_player(run, played, None, |player, run| player.document(run))
}

/// Renders the player for a run as an HTML section.
#[must_use]
pub fn section(run: &Run<'_>, played: &PlayerData<'_>) -> String {
    with_player(run, played, None, |player, run| player.section(run))
}

/// Like `section`, but also embeds the scenario so that the player can modify and rerun it.
#[must_use]
pub fn live_section(run: &Run<'_>, played: &PlayerData<'_>, source: &Source<'_>) -> String {
    with_player(run, played, Some(source), |player, run| player.section(run))
}

/// Writes the charts of a recorded run, and its HTML report with the player.
///
/// # Errors
/// Returns the errors of `write_player`.
#[cfg(feature = "pictures")]
pub fn write_played(
    run: &Run<'_>,
    played: &PlayerData<'_>,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    with_player(run, played, None, |player, run| write_player(run, player, folder))
}

/// Writes the charts of a recorded run, and its HTML report with a player that can modify and rerun the scenario.
///
/// # Errors
/// Returns the errors of `write_player`.
#[cfg(feature = "pictures")]
pub fn write_live(
    run: &Run<'_>,
    played: &PlayerData<'_>,
    source: &Source<'_>,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    with_player(run, played, Some(source), |player, run| write_player(run, player, folder))
}

/// Renders a run's HTML report with a player that can modify and rerun the scenario.
#[must_use]
#[cfg(feature = "pictures")]
pub fn live_page(
    run: &Run<'_>,
    played: &PlayerData<'_>,
    source: &Source<'_>,
    pictures: &[Picture],
) -> String {
    page_with_player(
        &crate::pages::player::head(),
        &live_section(run, played, source),
        &run.with(&run.record.thaw()),
        pictures,
    )
}

/// Renders a run's HTML report with the player above the charts.
#[must_use]
#[cfg(feature = "pictures")]
pub fn played_page(run: &Run<'_>, played: &PlayerData<'_>, pictures: &[Picture]) -> String {
    page_with_player(
        &crate::pages::player::head(),
        &section(run, played),
        &run.with(&run.record.thaw()),
        pictures,
    )
}
