//! Writes the SVG charts and the HTML report of a study to a folder. The chart that answers the study comes first.

use std::path::{Path, PathBuf};

use sim_core::types::number::counted;

use crate::charts::gossip::infection::infection;
use crate::charts::studies::capacity::capacity;
use crate::charts::studies::courses::courses;
use crate::charts::studies::curve::curves;
use crate::charts::studies::load_curve::load_curve;
use crate::charts::studies::pareto::pareto;
use crate::charts::studies::phases::slide;
use crate::charts::studies::stability::stability;
use crate::charts::studies::validation::validation;
use crate::charts::studies::{candidates, distributions, effect, heatmap, phases, sensitivity};
use crate::data::capacity::CapacityReport;
use crate::data::comparison::Comparison;
use crate::data::courses::Courses;
use crate::data::curve::{Curve, Curves};
use crate::data::phases::PhaseTable;
use crate::data::stability::Stability;
use crate::data::sweep::Sweep;
use crate::data::validation::ValidationReport;
use crate::data::{Distributions, Doubts};
use crate::draw::paint::to_dark_theme;
use crate::draw::sheets::{Paging, numbered, overview};
use crate::pages::folder::{PAGE, ReportError, make_folder, remove_stale, write_file};
use crate::pages::run::{Picture, exploration_page};
use crate::pages::study::{CampaignReport, campaign_page, write_campaign};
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

/// A chart of a study, which may take several sheets.
struct Chart {
    /// The start of its files' names.
    stem: &'static str,
    sheets: Vec<String>,
    /// Whether the sheets are parts of one chart. `effect.svg` then has the whole of `effect-1.svg` and the later ones.
    is_whole: bool,
    /// The replacement of the first sheet on a narrow screen.
    narrow: Option<String>,
}

impl Chart {
    fn new(stem: &'static str, sheets: Vec<String>) -> Chart {
        Chart { stem, sheets, is_whole: true, narrow: None }
    }

    /// Each curve is a chart of its own.
    fn of_curves(over_settings: &Curves) -> Chart {
        Chart { is_whole: false, ..Chart::new("curve", curves(over_settings)) }
    }
}

/// The sheets of some charts, and the paths of their files.
#[derive(Default)]
struct Written {
    pictures: Vec<Picture>,
    narrow: Vec<Picture>,
    paths: Vec<PathBuf>,
}

/// Writes each sheet to a file, and removes any further sheets of an earlier study.
fn write_charts(charts: Vec<Chart>, folder: &Path) -> Result<Written, ReportError> {
    make_folder(folder)?;
    let mut written = Written::default();
    for Chart { stem, sheets, is_whole, narrow } in charts {
        let file = |index| format!("{}.svg", numbered(stem, index));
        for stale in (sheets.len()..).map(file).take_while(|stale| folder.join(stale).exists()) {
            remove_stale(folder, &stale)?;
        }
        let mut first = format!("{stem}-1.svg");
        if sheets.len() > 1 && is_whole {
            written.paths.push(write_file(folder, &file(0), &overview(stem, &sheets))?);
        } else {
            if is_whole {
                remove_stale(folder, &first)?;
            }
            first = file(0);
        }
        written.narrow.extend(narrow.map(|svg| (first.clone(), svg)));
        for (file, svg) in [first].into_iter().chain((1..).map(file)).zip(sheets) {
            written.paths.push(write_file(folder, &file, &svg)?);
            written.pictures.push((file, svg));
        }
    }
    Ok(written)
}

/// Writes the page, and returns its path before those of the `charts`.
fn write_page(page: &str, charts: Vec<PathBuf>, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    Ok([vec![write_file(folder, PAGE, page)?], charts].concat())
}

/// Writes an exploration's `report.html`, `distributions.svg` and, if there are infection curves, `infection.svg`.
/// Creates `folder` if needed. Returns the paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_exploration(
    input: &Distributions,
    doubts: &Doubts,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let spread = Vec::from_iter(infection(input));
    let open = spread.len() + 1;
    let Written { pictures, paths, .. } = write_charts(
        vec![
            Chart::new("infection", spread),
            Chart::new("distributions", distributions::sheets(input, Paging::Slides)),
        ],
        folder,
    )?;
    let svgs: Vec<&str> = pictures.iter().map(|(_, svg)| svg.as_str()).collect();
    let page = exploration_page(input, doubts, &svgs[..open], &svgs[open..]);
    write_page(&page, paths, folder)
}

/// Writes a comparison's `report.html`, `effect.svg`, `candidates.svg`, `curve.svg` and `courses.svg`. Creates
/// `folder` if needed. Returns the paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_comparison(
    input: &Comparison,
    over_settings: &Curves,
    runs: &[Courses],
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let mut charts = vec![
        Chart::of_curves(over_settings),
        Chart {
            narrow: input.phases.as_ref().map(slide),
            ..Chart::new("phases", input.phases.iter().flat_map(phases::sheets).collect())
        },
        Chart::new("effect", effect::sheets(input, Paging::Slides)),
        Chart::new("candidates", candidates::sheets(input, Paging::Slides)),
    ];
    // The course of a bad day shows its regression best. Otherwise a single run only illustrates the means.
    let position = if runs.len() > 1 { 1 } else { 3 };
    charts.insert(
        position,
        Chart::new("courses", if runs.is_empty() { Vec::new() } else { courses(&input.title, runs) }),
    );
    let Written { pictures, narrow, paths } = write_charts(charts, folder)?;
    let study = CampaignReport {
        title: format!("{} · {} · {}", input.title, counted(input.worlds, "run"), input.origin),
        words: input.conclusions.clone(),
        replay: input.replay.clone(),
        pictures,
        narrow,
        tables: input.shown().map(|metric| input.table(metric)).collect(),
    };
    write_page(&campaign_page(&study), paths, folder)
}

/// Writes a light and a dark slide for each measure in the comparison's phase table. Creates `folder` if needed.
/// Returns the number of measures, or 0 if there is no phase table.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write_comparison_slides(input: &Comparison, folder: &Path) -> Result<usize, ReportError> {
    let Some(table) = &input.phases else { return Ok(0) };
    make_folder(folder)?;
    for (index, measure) in table.measures.iter().enumerate() {
        let svg = slide(&PhaseTable { measures: vec![measure.clone()], ..table.clone() });
        write_file(folder, &format!("phases-{}.svg", index + 1), &svg)?;
        write_file(folder, &format!("phases-{}-dark.svg", index + 1), &to_dark_theme(&svg))?;
    }
    Ok(table.measures.len())
}

/// Writes a sweep's `report.html` and, where there is data for them, `curve.svg`, `heatmap.svg`, `pareto.svg` and
/// `sensitivity.svg`. Creates `folder` if needed. Returns the paths, `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_sweep(
    input: &Sweep,
    over_settings: &Curves,
    points: Table,
    folder: &Path,
) -> Result<Vec<PathBuf>, ReportError> {
    let mut charts = vec![
        Chart::new("pareto", Vec::from_iter(pareto(input))),
        Chart::of_curves(over_settings),
        Chart::new("heatmap", heatmap::sheets(input, Paging::Slides)),
    ];
    if over_settings.all.iter().any(|curve| curve.lines.len() > Curve::LINES_MAX) {
        charts.swap(1, 2);
    }
    let Written { pictures, paths, .. } = write_charts(charts, folder)?;
    let mut study = CampaignReport {
        narrow: Vec::new(),
        title: format!("{} · {}", input.title, counted(input.points.len() as u64, "point")),
        words: input.conclusions.clone(),
        replay: String::new(),
        pictures,
        tables: vec![points],
    };
    // With one parameter there is nothing to rank, so that chart is only a file.
    let Written { pictures: ranking, paths: more_paths, .. } =
        write_charts(vec![Chart::new("sensitivity", sensitivity::sheets(input, Paging::Slides))], folder)?;
    if input.parameters.len() > 1 {
        study.pictures.extend(ranking);
        study.tables.extend(input.sensitivity.iter().map(|entry| input.sensitivity_table(entry)));
    }
    write_page(&campaign_page(&study), [paths, more_paths].concat(), folder)
}

/// Writes a threshold search's `report.html` and `stability.svg`. Creates `folder` if needed. Returns the paths,
/// `report.html` first.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_stability(input: &Stability, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    let study = CampaignReport {
        narrow: Vec::new(),
        title: format!("{} · tipping points", input.title),
        words: input.conclusions.clone(),
        replay: String::new(),
        pictures: vec![("stability.svg".into(), stability(input))],
        tables: vec![input.table()],
    };
    write_campaign(&study, folder)
}

/// Writes a validation's `report.html` and `validation.svg`. Creates `folder` if needed.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_validation(input: &ValidationReport, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    let (head, rows) = (input.head.clone(), input.cells.clone());
    let Written { pictures, paths, .. } =
        write_charts(vec![Chart::new("validation", validation(input))], folder)?;
    let study = CampaignReport {
        narrow: Vec::new(),
        title: format!("{} · validation", input.scenario),
        words: input.sentences.clone(),
        replay: String::new(),
        pictures,
        tables: vec![Table { title: "Observed and predicted".into(), head, rows, numbers: vec![2, 3, 4, 5] }],
    };
    write_page(&campaign_page(&study), paths, folder)
}

/// Writes the `report.html` and the charts of a study of capacity. Creates `folder` if needed.
///
/// # Errors
/// Fails if a file cannot be written. Each file is written atomically.
pub fn write_capacity(input: &CapacityReport, folder: &Path) -> Result<Vec<PathBuf>, ReportError> {
    let (head, rows) = (input.head.clone(), input.cells.clone());
    let mut charts = vec![Chart::new("capacity", capacity(input))];
    if !input.curve.is_empty() {
        charts.push(Chart::new("load", load_curve(input)));
    }
    let Written { pictures, paths, .. } = write_charts(charts, folder)?;
    let study = CampaignReport {
        title: format!("{} · capacity", input.scenario),
        words: input.sentences.clone(),
        pictures,
        tables: vec![Table { title: "Capacity".into(), head, rows, numbers: vec![1, 2] }],
        ..CampaignReport::default()
    };
    write_page(&campaign_page(&study), paths, folder)
}
