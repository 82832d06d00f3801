//! Renders all charts of a run and names their files.

use sim_core::lists::CollectVec as _;

use crate::case::Case;
use crate::input::Run;
use crate::plots::{RUN_PLOTS, WITNESS_PLOTS};

/// A chart's file name and SVG source.
pub type Picture = (String, String);

/// Maximum number of violations per run that get diagrams.
pub(crate) const WITNESSES_MAX: usize = 9;

/// Renders every chart for which the run has data.
#[must_use]
pub fn run_pictures(run: &Run<'_>) -> Vec<Picture> {
    let mut pictures: Vec<Picture> = RUN_PLOTS
        .iter()
        .filter_map(|(name, plot)| plot(run).map(|svg| ((*name).to_string(), svg)))
        .collect_vec();
    let mut case = Case::of_run(run.record);
    case.width = run.width();
    for (i, (check, witness)) in run.witnesses().take(WITNESSES_MAX).enumerate() {
        for (stem, plot) in WITNESS_PLOTS {
            if let Some(svg) = plot(check, witness, &case) {
                pictures.push((witness_file(stem, i), svg));
            }
        }
    }
    pictures
}

pub(crate) fn witness_file(stem: &str, place: usize) -> String {
    if place == 0 { format!("{stem}.svg") } else { format!("{stem}-{}.svg", place + 1) }
}
