//! Writes the SVG charts and the HTML report of a study to a folder. The chart that answers the study comes first.
//!
//! Each function creates the folder if needed, writes every file atomically, and returns the paths, `report.html` first.

use std::path::{Path, PathBuf};

use maud::Html;
use sim_core::types::number::counted;

use crate::charts::gossip::infection::infection;
use crate::charts::studies::capacity::capacity;
use crate::charts::studies::courses::courses;
use crate::charts::studies::curve::curves;
use crate::charts::studies::load_curve::load_curve;
use crate::charts::studies::pareto::pareto;
use crate::charts::studies::stability::stability;
use crate::charts::studies::validation::validation;
use crate::charts::studies::{candidates, distributions, effect, heatmap, phases, sensitivity};
use crate::data::answer::Answer;
use crate::data::capacity::CapacityReport;
use crate::data::comparison::Comparison;
use crate::data::courses::Courses;
use crate::data::curve::{Curve, Curves};
use crate::data::distributions::{Distributions, Failure};
use crate::data::phases::PhaseTable;
use crate::data::stability::Stability;
use crate::data::sweep::Sweep;
use crate::data::validation::ValidationReport;
use crate::draw::paint::to_dark_theme;
use crate::draw::sheets::{numbered, overview};
use crate::draw::style::Layout;
use crate::pages::folder::{PAGE, ReportError, make_folder, remove_stale, write_file};
use crate::pages::study::{Figure, folded, study_page};
use crate::pages::table::Table;

const CHARTS: [&str; 14] = [
    "candidates",
    "capacity",
    "load",
    "courses",
    "curve",
    "distributions",
    "effect",
    "heatmap",
    "infection",
    "pareto",
    "phases",
    "sensitivity",
    "stability",
    "validation",
];

/// Returns whether a study can write a chart with this file stem, such as `effect` or `effect-2`.
#[must_use]
pub fn is_study_chart(stem: &str) -> bool {
    let sheet =
        stem.split_once('-').filter(|(_, number)| number.parse::<usize>().is_ok_and(|number| number > 0));
    CHARTS.contains(&sheet.map_or(stem, |(name, _)| name))
}

/// A chart of a study, which may take several sheets or none.
struct Chart {
    /// The start of its files' names.
    stem: &'static str,
    figure: Figure,
    /// Whether the sheets are parts of one chart. `effect.svg` then has the whole of `effect-1.svg` and the later ones.
    is_whole: bool,
}

impl Chart {
    fn new<Sheets: IntoIterator<Item = String>>(
        stem: &'static str,
        draw: impl Fn(Layout) -> Sheets,
    ) -> Chart {
        let [wide, narrow] = [Layout::Page, Layout::Phone].map(|layout| Vec::from_iter(draw(layout)));
        Chart { stem, figure: Figure { wide, narrow, is_folded: false }, is_whole: true }
    }

    /// Each curve is a chart of its own.
    fn of_curves(over_settings: &Curves) -> Chart {
        Chart { is_whole: false, ..Chart::new("curve", |layout| curves(over_settings, layout)) }
    }

    /// Writes each sheet to a file, and removes any further sheets of an earlier study.
    fn write(&self, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
        let Chart { stem, figure: Figure { wide: sheets, .. }, is_whole } = self;
        let file = |index| format!("{}.svg", numbered(stem, index));
        for stale in (sheets.len()..).map(file).take_while(|stale| folder.join(stale).exists()) {
            remove_stale(folder, &stale)?;
        }
        let (mut first, mut paths) = (format!("{stem}-1.svg"), Vec::new());
        if sheets.len() > 1 && *is_whole {
            paths.push(write_file(folder, &file(0), &overview(stem, sheets))?);
        } else {
            if *is_whole {
                remove_stale(folder, &first)?;
            }
            first = file(0);
        }
        for (file, svg) in [first].into_iter().chain((1..).map(file)).zip(sheets) {
            paths.push(write_file(folder, &file, svg)?);
        }
        Ok(paths)
    }
}

/// Writes the charts and their page, which ends with `more`.
fn write(
    title: &str,
    answer: &Answer,
    charts: Vec<Chart>,
    more: Html,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    make_folder(folder)?;
    let paths = charts.iter().map(|chart| chart.write(folder)).collect::<Result<Vec<_>, _>>()?;
    let figures: Vec<Figure> =
        charts.into_iter().map(|chart| chart.figure).filter(|own| !own.wide.is_empty()).collect();
    let page = write_file(folder, PAGE, &study_page(title, answer, &figures, more))?;
    Ok([vec![page], paths.concat()].concat())
}

/// Writes an exploration's `report.html`, `distributions.svg` and, if there are infection curves, `infection.svg`.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_exploration(
    input: &Distributions,
    answer: &Answer,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let mut metrics = Chart::new("distributions", |layout| distributions::sheets(input, layout));
    metrics.figure.is_folded = true;
    let charts = vec![Chart::new("infection", |layout| infection(input, layout)), metrics];
    let row = |failure: &Failure| {
        vec![failure.seed.to_string(), failure.check.clone(), failure.detail.clone(), failure.replay.clone()]
    };
    let head = ["seed", "check", "why", "replay"].map(String::from).into();
    let failures =
        Table { head, rows: input.failures.iter().map(row).collect(), numbers: vec![0], ..Table::default() };
    let title = format!("{} · {}", input.scenario, counted(input.seeds.len() as u64, "seed"));
    let last_failed = input.failed.last().and_then(|run| input.seeds.get(*run));
    let has_all = input.failures.last().map(|failure| &failure.seed) == last_failed;
    let heading = if has_all { "All failures" } else { "The first failures; explore.json has all" };
    write(&title, answer, charts, folded(heading, &[failures]), folder)
}

/// Writes a comparison's `report.html`, `effect.svg`, `candidates.svg`, `curve.svg` and `courses.svg`.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_comparison(
    input: &Comparison,
    (over_settings, runs): (&Curves, &[Courses]),
    answer: &Answer,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let mut charts = vec![
        Chart::of_curves(over_settings),
        Chart::new("phases", |layout| {
            input.phases.iter().flat_map(move |table| phases::sheets(table, layout))
        }),
        Chart::new("effect", |layout| effect::sheets(input, layout)),
        Chart::new("candidates", |layout| candidates::sheets(input, layout)),
    ];
    // The course of a bad day shows its regression best. Otherwise a single run only illustrates the means.
    let position = if runs.len() > 1 { 1 } else { 3 };
    charts.insert(position, Chart::new("courses", |layout| courses(&input.title, runs, layout)));
    let tables: Vec<Table> = input.shown().map(|metric| input.table(metric)).collect();
    let title =
        format!("{} · {} · {}", input.title, counted(input.labels.len() as u64, "candidate"), input.origin);
    write(&title, answer, charts, folded("Statistics of each metric", &tables), folder)
}

/// Writes a light and a dark slide for each measure in the comparison's phase table. Returns the number of measures,
/// or 0 if there is no phase table.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_comparison_slides(input: &Comparison, folder: &Path) -> Result<usize, ReportError> {
    let Some(table) = &input.phases else { return Ok(0) };
    make_folder(folder)?;
    for (index, measure) in table.measures.iter().enumerate() {
        let alone = PhaseTable { measures: vec![measure.clone()], ..table.clone() };
        let svg = phases::sheets(&alone, Layout::Slide).remove(0);
        write_file(folder, &format!("phases-{}.svg", index + 1), &svg)?;
        write_file(folder, &format!("phases-{}-dark.svg", index + 1), &to_dark_theme(&svg))?;
    }
    Ok(table.measures.len())
}

/// Writes a sweep's `report.html` and, where there is data for them, `curve.svg`, `heatmap.svg`, `pareto.svg` and
/// `sensitivity.svg`. `points` has every point.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_sweep(
    input: &Sweep,
    (over_settings, points): (&Curves, Table),
    answer: &Answer,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let mut charts = vec![
        Chart::new("pareto", |layout| pareto(input, layout)),
        Chart::of_curves(over_settings),
        Chart::new("heatmap", |layout| heatmap::sheets(input, layout)),
    ];
    if over_settings.all.iter().any(|curve| curve.lines.len() > Curve::LINES_MAX) {
        charts.swap(1, 2);
    }
    let (mut tables, mut paths) = (vec![points], Vec::new());
    let ranking = Chart::new("sensitivity", |layout| sensitivity::sheets(input, layout));
    if input.parameters.len() > 1 {
        charts.push(ranking);
        tables.extend(input.sensitivity.iter().map(|entry| input.sensitivity_table(entry)));
    } else {
        // With one parameter there is nothing to rank, so that chart is only a file.
        make_folder(folder)?;
        paths = ranking.write(folder)?;
    }
    let title = format!("{} · {}", input.title, counted(input.points.len() as u64, "point"));
    Ok([write(&title, answer, charts, folded("All figures", &tables), folder)?, paths].concat())
}

/// Writes a threshold search's `report.html` and `stability.svg`.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_stability(
    input: &Stability,
    answer: &Answer,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let charts = vec![Chart::new("stability", |layout| [stability(input, layout)])];
    write(&format!("{} · tipping points", input.title), answer, charts, Html::default(), folder)
}

/// Writes a validation's `report.html` and `validation.svg`.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_validation(
    input: &ValidationReport,
    answer: &Answer,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let charts = vec![Chart::new("validation", |layout| validation(input, layout))];
    write(&format!("{} · validation", input.scenario), answer, charts, Html::default(), folder)
}

/// Writes the `report.html` and the charts of a study of capacity.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_capacity(
    input: &CapacityReport,
    answer: &Answer,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let mut charts = vec![Chart::new("capacity", |layout| capacity(input, layout))];
    if !input.curve.is_empty() {
        charts.push(Chart::new("load", |layout| load_curve(input, layout)));
    }
    write(&format!("{} · capacity", input.scenario), answer, charts, Html::default(), folder)
}
