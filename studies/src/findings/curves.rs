//! Arranges the candidates of a study as curves: one setting along the axis, and a line for each value of the others.

use checks::metric::failure_rate::FailureRate;
use checks::stats::summary::Summary;
use indexmap::{IndexMap, IndexSet};
use reports::data::curve::{Curve, CurvePoint, Curves, Level, Line, Spacing};
use reports::data::estimate::Estimate;
use scenarios::campaigns::failures::Failures;
use scenarios::campaigns::{Candidate, RunTable};
use scenarios::catalog::field_paths::standard;
use serde::Serialize;

use super::trend;
use crate::varied::{self, Setting};

/// The place of each candidate on the curves.
pub(crate) struct Layout<'a> {
    candidates: &'a [Candidate],
    pub path: String,
    name: String,
    other_names: Vec<String>,
    pub spacing: Spacing,
    /// Each candidate's value of the setting.
    pub levels: Vec<Level>,
    /// The candidates of each line, by ascending value.
    lines: IndexMap<String, Vec<usize>>,
}

impl<'a> Layout<'a> {
    /// Puts the first setting with numbers on the axis, or else the first one. Returns `None` unless every line has
    /// several points.
    pub fn of(candidates: &'a [Candidate]) -> Option<Layout<'a>> {
        let typed: Vec<Vec<String>> = candidates.iter().map(|own| varied::as_typed(&own.loaded)).collect();
        let overrides: Vec<&[String]> = typed.iter().map(Vec::as_slice).collect();
        let mut settings = varied::all(&overrides);
        settings.retain(|setting| setting.values.windows(2).any(|pair| pair[0] != pair[1]));
        // A `--set` of the same path comes before all of `--vary`, whose order counts.
        let paths: Vec<String> = overrides
            .first()?
            .iter()
            .filter_map(|line| Some(standard(line.split_once('=')?.0.trim())))
            .collect();
        settings
            .sort_by_cached_key(|setting| paths.iter().rposition(|path| *path == standard(&setting.path)));
        let common = || settings.iter().filter(|setting| setting.values.iter().all(Option::is_some));
        let axis = common().find(|setting| setting.numbers().is_some()).or(common().next())?;
        let texts: Vec<&str> = (0..candidates.len()).filter_map(|index| axis.value(index)).collect();
        let distinct: IndexSet<&str> = texts.iter().copied().collect();
        let numbers = axis.numbers();
        let level = |(index, text): (usize, &&str)| {
            let position = distinct.get_index_of(text).unwrap_or(0) as f64;
            Level { x: numbers.as_ref().map_or(position, |all| all[index]), text: (*text).to_string() }
        };
        let levels: Vec<Level> = texts.iter().enumerate().map(level).collect();
        let has_scenarios = candidates.iter().any(|own| own.loaded.name != candidates[0].loaded.name);
        let mut lines: IndexMap<String, Vec<usize>> = IndexMap::new();
        for (index, candidate) in candidates.iter().enumerate() {
            let others = settings.iter().filter(|other| other.path != axis.path);
            let values = others
                .filter_map(|other| Some(format!("{}={}", name(other, &settings), other.value(index)?)));
            let words: Vec<String> =
                has_scenarios.then(|| candidate.loaded.name.clone()).into_iter().chain(values).collect();
            lines.entry(words.join(" ")).or_default().push(index);
        }
        for line in lines.values_mut() {
            line.sort_by(|a, b| levels[*a].x.total_cmp(&levels[*b].x));
        }
        let spacing = if numbers.is_some() { Spacing::of(&distinct_levels(&levels)) } else { Spacing::Names };
        let layout = Layout {
            candidates,
            path: axis.path.clone(),
            name: name(axis, &settings),
            other_names: settings
                .iter()
                .filter(|other| other.path != axis.path)
                .map(|other| name(other, &settings))
                .collect(),
            spacing,
            levels,
            lines,
        };
        layout.lines.values().all(|line| line.len() > 1).then_some(layout)
    }

    /// Returns a curve for each metric that some candidate has. `summary` gives a candidate's summary of a metric.
    pub fn curves(
        &self,
        metrics: &[String],
        runs: &RunTable,
        summary: &dyn Fn(usize, &str) -> Option<Summary>,
    ) -> Curves {
        let failures = Failures::of(runs, FailureRate::AnyCheck, self.candidates.len());
        let curve = |metric: &String| {
            let lacking = runs.iter().filter(|(key, ..)| runs.value(*key, metric).is_none());
            let lacking: IndexSet<usize> = lacking.map(|(key, ..)| key.candidate).collect();
            let point = |&candidate: &usize| {
                Some(CurvePoint {
                    candidate,
                    level: self.levels[candidate].clone(),
                    estimate: estimate(metric, &summary(candidate, metric)?),
                    has_failures: failures[candidate].rate.hits > 0,
                    is_partial: lacking.contains(&candidate),
                })
            };
            let line = |(label, own): (&String, &Vec<usize>)| Line {
                label: label.clone(),
                points: own.iter().filter_map(point).collect(),
            };
            let curve = Curve {
                metric: metric.clone(),
                path: self.path.clone(),
                setting: self.name.clone(),
                levels: distinct_levels(&self.levels),
                spacing: self.spacing,
                line_settings: self.other_names.clone(),
                lines: self.lines.iter().map(line).collect(),
                headline: String::new(),
            };
            curve.points().next()?;
            Some(Curve { headline: trend::headline(&curve, runs), ..curve })
        };
        let scenarios: IndexSet<&str> = self.candidates.iter().map(|own| own.loaded.name.as_str()).collect();
        let mut overrides = self.candidates[0].loaded.overrides.clone();
        overrides.retain(|line| self.candidates.iter().all(|own| own.loaded.overrides.contains(line)));
        let all = metrics.iter().filter_map(curve).collect();
        let failed_checks =
            Failures::by_check(runs, self.candidates.len()).into_iter().map(|(name, _)| name).collect();
        Curves {
            scenario: Vec::from_iter(scenarios).join(", "),
            overrides,
            failed_checks,
            all,
            ..Curves::default()
        }
    }
}

pub fn estimate(metric: &str, summary: &Summary) -> Estimate {
    Estimate::of(metric, summary.mean, summary.ci95, summary.runs)
}

fn distinct_levels(all: &[Level]) -> Vec<Level> {
    let by_text: IndexMap<&String, &Level> = all.iter().map(|level| (&level.text, level)).collect();
    by_text.into_values().cloned().collect()
}

/// Returns the end of a setting's path, with the step that tells it from another setting.
fn name(setting: &Setting, all: &[Setting]) -> String {
    if setting.path.starts_with("fault.") {
        return setting.path.clone();
    }
    let steps: Vec<&str> = setting.path.split('.').filter(|step| !["Fixed", "Some"].contains(step)).collect();
    let Some((last, above)) = steps.split_last() else { return setting.path.clone() };
    let is_rival = |other: &&Setting| {
        other.path != setting.path && other.path.trim_end_matches(".Fixed").rsplit('.').next() == Some(last)
    };
    let rivals: Vec<&Setting> = all.iter().filter(is_rival).collect();
    // These are parameters of a distribution, which say nothing alone.
    if rivals.is_empty() && !["mean", "median", "min", "max"].contains(last) {
        return (*last).to_string();
    }
    let is_own = |step: &&&str| {
        !step.starts_with(char::is_uppercase)
            && rivals.iter().all(|other| other.path.split('.').all(|own| own != **step))
    };
    above.iter().rfind(is_own).map_or_else(|| setting.path.clone(), |step| format!("{step}.{last}"))
}

/// A curve in a document.
#[derive(Clone, Debug, Serialize)]
pub struct CurveEntry {
    pub metric: String,
    pub setting: String,
    pub log: bool,
    pub headline: String,
    pub lines: Vec<LineEntry>,
}

#[derive(Clone, Debug, Serialize)]
pub struct LineEntry {
    pub label: String,
    pub points: Vec<CurvePointEntry>,
}

#[derive(Clone, Debug, Serialize)]
pub struct CurvePointEntry {
    pub value: String,
    pub x: f64,
    pub mean: f64,
    pub interval: Option<[f64; 2]>,
    pub runs: u64,
}

impl CurveEntry {
    pub(crate) fn of(curve: &Curve) -> CurveEntry {
        let point = |CurvePoint { level, estimate, .. }: &CurvePoint| CurvePointEntry {
            value: level.text.clone(),
            x: level.x,
            mean: estimate.mean(),
            interval: estimate.interval(),
            runs: estimate.runs(),
        };
        let line = |line: &Line| LineEntry {
            label: line.label.clone(),
            points: line.points.iter().map(point).collect(),
        };
        CurveEntry {
            metric: curve.metric.clone(),
            setting: curve.path.clone(),
            log: curve.spacing == Spacing::Log,
            headline: curve.headline.clone(),
            lines: curve.lines.iter().map(line).collect(),
        }
    }
}
