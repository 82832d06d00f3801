//! Functions that write the SVG charts and HTML report of a run or campaign to a folder.

use std::path::{Path, PathBuf};

use checks::verdict::Witness;
use sim_core::lists::CollectVec as _;

use crate::case::Case;
use crate::comparison::Comparison;
pub use crate::frozen::player::{write_live, write_played};
use crate::input::{Distributions, Run};
use crate::page::{Picture, below, exploration_page, run_page};
use crate::paint::dark;
pub use crate::pictures::run_pictures;
use crate::pictures::{WITNESSES_MAX, witness_file};
use crate::play::Player;
use crate::plots::candidates::candidates;
use crate::plots::distributions::distributions;
use crate::plots::effect::effect;
use crate::plots::heatmap::heatmap;
use crate::plots::infection::infection;
use crate::plots::pareto::pareto;
use crate::plots::phases::{PhaseTable, phases, slide};
use crate::plots::sensitivity::sensitivity;
use crate::plots::stability::stability;
use crate::plots::{RUN_PLOTS, WITNESS_PLOTS};
use crate::stability::Stability;
use crate::study::{Study, write_study};
use crate::sweep::Sweep;
use crate::text::count;
use crate::write::{PAGE, ReportError, make_folder, remove_stale, write_file};

/// Writes a run's charts as slides, in light and dark themes (`timeline.svg`, `timeline-dark.svg`). Creates `folder` if
/// needed. Returns the paths.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_slides(run: &Run<'_>, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let mut paths = Vec::new();
    for (name, svg) in run_pictures(&Run { is_slide: true, ..*run }) {
        paths.push(write_file(folder, &name, &svg)?);
        paths.push(write_file(folder, &name.replace(".svg", "-dark.svg"), &dark(&svg))?);
    }
    Ok(paths)
}

/// File stems of the charts in multi-run reports.
const STUDY_PLOTS: [&str; 9] = [
    "candidates",
    "distributions",
    "effect",
    "heatmap",
    "infection",
    "pareto",
    "phases",
    "sensitivity",
    "stability",
];

/// Returns true if `name` is the file name of a chart that Squall's reports can write.
#[must_use]
pub fn is_picture(name: &str) -> bool {
    let Some(stem) = name.strip_suffix(".svg") else { return false };
    let is_witness = |(own, _): &(&str, _)| (0..WITNESSES_MAX).any(|place| witness_file(own, place) == name);
    STUDY_PLOTS.contains(&stem)
        || RUN_PLOTS.iter().any(|(own, _)| *own == name)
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
    write(run, |pictures| below(&player.section(run), run, pictures), folder)
}

fn write(
    run: &Run<'_>,
    page: impl Fn(&[Picture]) -> String,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let pictures = run_pictures(run);
    let plots = RUN_PLOTS.iter().map(|(name, _)| (*name).to_string());
    let witnesses =
        WITNESS_PLOTS.iter().flat_map(|(stem, _)| (0..WITNESSES_MAX).map(|place| witness_file(stem, place)));
    for name in plots.chain(witnesses) {
        if !pictures.iter().any(|(picture, _)| *picture == name) {
            remove_stale(folder, &name)?;
        }
    }
    let mut paths = vec![write_file(folder, PAGE, &page(&pictures))?];
    for (name, svg) in &pictures {
        paths.push(write_file(folder, name, svg)?);
    }
    Ok(paths)
}

/// Writes an exploration's `report.html`, `distributions.svg` and, if there are infection curves, `infection.svg`.
/// Creates `folder` if needed. Returns the paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_exploration(input: &Distributions, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let mut pictures = vec![("distributions.svg", distributions(input))];
    match infection(input) {
        Some(picture) => pictures.insert(0, ("infection.svg", picture)),
        None => remove_stale(folder, "infection.svg")?,
    }
    let svgs: Vec<&str> = pictures.iter().map(|(_, svg)| svg.as_str()).collect_vec();
    let mut paths = vec![write_file(folder, PAGE, &exploration_page(input, &svgs))?];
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
    case: &Case<'_>,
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

/// Writes a comparison's `report.html`, `effect.svg` and `candidates.svg`. Creates `folder` if needed. Returns the
/// paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_comparison(input: &Comparison, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    let mut pictures: Vec<Picture> =
        input.phases.iter().map(|table| ("phases.svg".into(), phases(table))).collect_vec();
    pictures.extend([("effect.svg".into(), effect(input)), ("candidates.svg".into(), candidates(input))]);
    let study = Study {
        title: format!("{} · {} · {}", input.title, count(input.worlds, "run"), input.origin),
        words: input.conclusions.clone(),
        replay: input.replay.clone(),
        pictures,
        narrow: input.phases.iter().map(|table| ("phases.svg".into(), slide(table))).collect_vec(),
        tables: input.shown().map(|metric| input.table(metric)).collect_vec(),
    };
    write_study(&study, folder)
}

/// Writes a light and a dark slide for each measure in the comparison's phase table. Creates `folder` if needed.
/// Returns the number of measures, or 0 if there is no phase table.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_comparison_slides(input: &Comparison, folder: &Path) -> Result<usize, ReportError> {
    let Some(table) = &input.phases else { return Ok(0) };
    make_folder(folder)?;
    for (place, measure) in table.measures.iter().enumerate() {
        let svg = slide(&PhaseTable { measures: vec![measure.clone()], ..table.clone() });
        write_file(folder, &format!("phases-{}.svg", place + 1), &svg)?;
        write_file(folder, &format!("phases-{}-dark.svg", place + 1), &dark(&svg))?;
    }
    Ok(table.measures.len())
}

/// Writes a sweep's `report.html` and, where there is data for them, `heatmap.svg`, `pareto.svg` and `sensitivity.svg`.
/// Creates `folder` if needed. Returns the paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_sweep(input: &Sweep, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    let all = [
        ("pareto.svg", pareto(input)),
        ("heatmap.svg", heatmap(input)),
        ("sensitivity.svg", sensitivity(input)),
    ];
    let mut pictures = Vec::new();
    for (name, svg) in all {
        match svg {
            Some(svg) => pictures.push((name.to_string(), svg)),
            None => remove_stale(folder, name)?,
        }
    }
    let mut tables = vec![input.table()];
    tables.extend(input.sensitivity.iter().map(|own| input.sensitivity_table(own)));
    let study = Study {
        narrow: Vec::new(),
        title: format!("{} · {}", input.title, count(input.points.len() as u64, "point")),
        words: input.conclusions.clone(),
        replay: String::new(),
        pictures,
        tables,
    };
    write_study(&study, folder)
}

/// Writes a threshold search's `report.html` and `stability.svg`. Creates `folder` if needed. Returns the paths,
/// `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_stability(input: &Stability, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    let study = Study {
        narrow: Vec::new(),
        title: format!("{} · tipping points", input.title),
        words: input.conclusions.clone(),
        replay: String::new(),
        pictures: vec![("stability.svg".into(), stability(input))],
        tables: vec![input.table()],
    };
    write_study(&study, folder)
}
