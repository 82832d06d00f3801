//! Writes the charts and HTML reports of explorations, comparisons, sweeps and searches for a tipping point.

use std::path::Path;

use anyhow::Context;
use checks::metric::is_per_client;
use reports::data::answer::Answer;
use reports::data::comparison::{ComparedMetric, ComparedPolicy};
use reports::data::courses::{Course, Courses};
use reports::data::distributions::{Distributions, Failure, Histogram};
use reports::data::stability::TriggerThreshold;
use reports::pages::write_studies;
use scenarios::campaigns::{Candidate, RunKey};
use scenarios::catalog::main_metrics::MainMetrics;
use scenarios::explore::Exploration;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::RunOptions;
use studies::compare::all_days::review::Review;
use studies::compare::judged::{Judged, Regression};
use studies::compare::{Comparison, MetricComparison};
use studies::metastable::{Region, Threshold};
use studies::options::parameter::Values;
use studies::{compare, metastable, sweep};

use crate::cli::error::CliError;
use crate::commands::compare::phase_table;
use crate::commands::limits::metastable::region_name;
use crate::commands::sweep::points;

/// A page lists the failures of the first runs, and draws the infection curves of the first.
const FAILURES_MAX: usize = 100;
const CURVES_MAX: usize = 10_000;

/// Writes an exploration's charts and report to `dir`.
pub fn write_exploration(
    loaded: &ValidScenario,
    found: &Exploration,
    answer: &Answer,
    dir: &Path,
) -> Result<(), CliError> {
    let mut distributions = Distributions { scenario: found.scenario.clone(), ..Distributions::default() };
    for (index, run) in found.runs.iter().enumerate() {
        distributions.seeds.push(run.seed);
        if run.is_failure() {
            distributions.failed.push(index);
        } else if run.is_unknown() {
            distributions.undecided.push(index);
        }
        if distributions.failures.len() < FAILURES_MAX {
            distributions.failures.extend(run.failures().into_iter().map(|(check, detail)| Failure {
                seed: run.seed,
                check: check.into(),
                detail: detail.into(),
                replay: found.replay_command(run.seed),
            }));
        }
        if distributions.curves.len() < CURVES_MAX {
            distributions.curves.extend(run.result.iter().filter_map(|summary| summary.curve.clone()));
        }
    }
    let main = MainMetrics::of(loaded);
    let mut names: Vec<&String> = found.metrics.keys().filter(|name| !is_per_client(name)).collect();
    names.sort_by_key(|name| main.rank(name).unwrap_or(usize::MAX));
    let histogram = |name: &String| Histogram::of(name, found.runs.column(name), &distributions.failed);
    distributions.metrics = names.into_iter().filter_map(histogram).collect();
    write_studies::write_exploration(&distributions, answer, dir).context("cannot write the pictures")?;
    Ok(())
}

/// Writes a comparison's charts and report to `dir`, and also slides if `slides` is set.
pub fn write_comparison(
    findings: &compare::study::Findings,
    answer: &Answer,
    dir: &Path,
    slides: bool,
) -> Result<(), CliError> {
    let review = &findings.review;
    let found = &review.usual().found;
    let phases = phase_table::table(found);
    let metric = |(name, metric): (&String, &MetricComparison)| {
        let policy = |index_of: usize| {
            let (difference, stats) = (metric.differences[index_of], &metric.candidates[index_of]);
            ComparedPolicy {
                values: metric.values[index_of].clone(),
                mean: stats.mean,
                difference: difference.mean,
                ci95: difference.ci95,
                ci95_unpaired: difference.ci95_unpaired,
                smaller: difference.smaller,
                greater: difference.greater,
                p_adjusted: metric.p_adjusted[index_of],
            }
        };
        ComparedMetric {
            name: name.clone(),
            better: metric.better,
            policies: (0..found.labels.len()).map(policy).collect(),
        }
    };
    // A chart holds only the first metrics, so begin with those of the trade-off.
    let first = phases.as_ref().map(phase_table::metric_names).unwrap_or_else(|| findings.metrics.clone());
    let mut metrics: Vec<ComparedMetric> = found.metrics.iter().map(metric).collect();
    metrics.sort_by_key(|metric| first.iter().position(|name| *name == metric.name).unwrap_or(first.len()));
    let input = reports::data::comparison::Comparison {
        title: found.title.clone(),
        labels: found.labels.clone(),
        baseline: found.baseline,
        worlds: found.seeds.len() as u64,
        metrics,
        origin: origin(found),
        phases,
    };
    write_studies::write_comparison(&input, (&findings.curves, &courses(review)), answer, dir)
        .context("cannot write the pictures")?;
    if slides {
        let written = write_studies::write_comparison_slides(&input, &dir.join(crate::out_dir::SLIDES))
            .context("cannot write the slides")?;
        if written == 0 {
            say!(
                "squall: no slides: these candidates show no trade-off between consistency, availability and latency"
            );
        }
    }
    Ok(())
}

/// Runs one seed of the first candidates again, as written and on the day of the worst regression. Programs and servers
/// are not started for a chart.
fn courses(review: &Review) -> Vec<Courses> {
    const LINES_MAX: usize = 6;
    let usual = review.usual();
    let worst = review.regressions().into_iter().next();
    let has_day = |(day, _): &&(&Judged, Regression)| day.is_bad_day();
    let usual_seed =
        worst.as_ref().filter(|worst| !has_day(worst)).map(|(_, regression)| regression.loss.seed);
    let shown = usual_seed.or(usual.found.seeds.first().copied()).map(|seed| (usual, seed)).into_iter();
    let courses = |(day, seed): (&Judged, u64)| {
        let all = day.plan.candidates.iter().enumerate();
        let first =
            all.filter(|(index, _)| *index < LINES_MAX - 1 || *index == day.plan.baseline.max(LINES_MAX - 1));
        let course = |(index, Candidate { label, loaded }): (usize, &Candidate)| {
            let run = day.runs.get(RunKey { seed, candidate: index })?;
            let has_operations = run.value("operations").is_some_and(|count| count > 0.0);
            (has_operations && loaded.scenario.model.external().is_none()).then_some(())?;
            Course::of(label, &scenarios::runner::run(loaded, seed, &RunOptions { unchecked: true }).record)
        };
        let title = format!("{}, seed {seed}", day.name());
        Some(Courses { title, runs: first.map(course).collect::<Option<_>>()? })
    };
    let shown =
        shown.chain(worst.as_ref().filter(has_day).map(|(day, regression)| (*day, regression.loss.seed)));
    shown.filter(|_| !review.is_stopped()).filter_map(courses).collect()
}

/// Formats a comparison's provenance: the seed range and squall's version.
fn origin(found: &Comparison) -> String {
    let seeds = found.seeds.first().zip(found.seeds.last());
    let seeds = seeds.map_or(String::new(), |(first, last)| format!("seeds {first} to {last} · "));
    format!("{seeds}squall {}", env!("CARGO_PKG_VERSION"))
}

/// Writes a sweep's charts and report to `dir`.
pub fn write_sweep(findings: &sweep::Findings, answer: &Answer, dir: &Path) -> Result<(), CliError> {
    let sweep::Findings { plan, result: found, metrics, .. } = findings;
    let point = |item: &sweep::analyze::PointResult| reports::data::sweep::Point {
        label: item.label.clone(),
        values: item.values.clone(),
        coordinates: item.coordinates.clone(),
        means: metrics
            .iter()
            .map(|name| item.metrics.get(name).map_or((f64::NAN, f64::NAN), |m| (m.mean, m.ci95)))
            .collect(),
        keeps: item.breaks.is_empty(),
        worlds: item.worlds,
    };
    let index_of = |name: &String| metrics.iter().position(|item| item == name).unwrap_or(0);
    let input = reports::data::sweep::Sweep {
        title: plan.scenario.clone(),
        parameters: plan
            .parameters
            .iter()
            .map(|parameter| reports::data::sweep::Parameter {
                path: parameter.path.clone(),
                log: matches!(&parameter.values, Values::Range(range) if range.log),
            })
            .collect(),
        grid: plan.spec.latin.is_none() && findings.thresholds.is_none(),
        points: found.points.iter().map(point).collect(),
        best: found.best,
        pareto: plan
            .pareto
            .as_ref()
            .map(|(a, b)| [(index_of(&a.metric), a.minimize), (index_of(&b.metric), b.minimize)]),
        front: found.front.clone(),
        sensitivity: found
            .sensitivity
            .iter()
            .map(|(metric, item)| reports::data::sweep::Sensitivity {
                metric: metric.clone(),
                r_squared: item.r_squared,
                parameters: item.coefficients.iter().copied().zip(item.first_order.iter().copied()).collect(),
            })
            .collect(),
        metrics: metrics.to_vec(),
    };
    let table = points::table(findings, &points::order(findings));
    write_studies::write_sweep(&input, (&findings.curves, table), answer, dir)
        .context("cannot write the pictures")?;
    Ok(())
}

/// Writes a metastability search's stability map and report to `dir`.
pub fn write_metastable(
    findings: &metastable::Findings,
    answer: &Answer,
    dir: &Path,
) -> Result<(), CliError> {
    let metastable::Findings { setup, map: found, .. } = findings;
    let name = |value: &Option<(f64, String)>| {
        value.as_ref().map_or("unchanged".to_string(), |(_, text)| text.clone())
    };
    let tipping = |threshold: &Threshold| match *threshold {
        Threshold::Overloaded => TriggerThreshold::Overloaded,
        Threshold::Unknown => TriggerThreshold::Unknown,
        Threshold::Never => TriggerThreshold::Never,
        Threshold::Shortest { stuck_ns, .. } => TriggerThreshold::Shortest { stuck: stuck_ns },
        Threshold::Between { recovers_ns, stuck_ns, .. } => {
            TriggerThreshold::Between { recovers: recovers_ns, stuck: stuck_ns }
        }
    };
    let load = |(load, region): &(Option<(f64, String)>, Region)| reports::data::stability::LoadPoint {
        label: name(load),
        region: region_name(*region).to_string(),
        sizes: found
            .columns
            .iter()
            .filter(|column| column.load == *load)
            .map(|column| tipping(&column.threshold))
            .collect(),
    };
    let sizes = setup
        .size
        .as_ref()
        .map(|(_, values)| values.iter().map(|(_, text)| text.clone()).collect::<Vec<_>>());
    let size = setup
        .size
        .as_ref()
        .map_or(String::new(), |(path, _)| format!(", size {path} (left to right in each column)"));
    let input = reports::data::stability::Stability {
        title: setup.scenario.clone(),
        trigger: format!("trigger {}{size}", scenarios::catalog::field_paths::standard(&setup.duration_path)),
        recovered: setup.recovered.text.clone(),
        load: setup.load.as_ref().map_or("load unchanged".to_string(), |(path, _)| path.clone()),
        shortest_ns: setup.duration.low,
        longest_ns: setup.duration.high,
        sizes: sizes.unwrap_or_default(),
        loads: found.regions.iter().map(load).collect(),
    };
    write_studies::write_stability(&input, answer, dir).context("cannot write the pictures")?;
    Ok(())
}
