//! Renders all charts of a run and names their files.

use crate::charts::{RUN_PLOTS, WITNESS_PLOTS};
use crate::data::Run;
use crate::data::violation_context::ViolationContext;

/// A chart's file name and SVG source.
pub type Picture = (String, String);

/// Maximum number of violations per run that get diagrams.
pub(crate) const WITNESSES_MAX: usize = 9;

/// Renders every chart for which the run has data.
#[must_use]
pub fn run_pictures(run: &Run<'_>) -> Vec<Picture> {
    [plots(run), witness_diagrams(run)].concat()
}

/// Renders the charts of the whole run.
pub(crate) fn plots(run: &Run<'_>) -> Vec<Picture> {
    RUN_PLOTS.iter().filter_map(|(name, plot)| plot(run).map(|svg| ((*name).to_string(), svg))).collect()
}

/// Renders the diagrams of the run's violations.
pub(crate) fn witness_diagrams(run: &Run<'_>) -> Vec<Picture> {
    let mut pictures = Vec::new();
    let mut case = ViolationContext::for_run(run.record);
    (case.width, case.id) = (run.width(), run.id);
    for (i, (check, witness)) in run.witnesses().take(WITNESSES_MAX).enumerate() {
        for (stem, plot) in WITNESS_PLOTS {
            if let Some(svg) = plot(check, witness, &case) {
                pictures.push((witness_file(stem, i), svg));
            }
        }
    }
    pictures
}

pub(crate) fn witness_file(stem: &str, index: usize) -> String {
    if index == 0 { format!("{stem}.svg") } else { format!("{stem}-{}.svg", index + 1) }
}
