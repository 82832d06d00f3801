//! Comparison files, which list the candidates, the metrics and the required precision of a comparison.
//!
//! The library includes several (`compare/jitter`, `cap/raft-vs-quorum`). `squall compare` accepts their names, or a
//! path, in place of a scenario. The `candidates` field distinguishes a comparison file from a scenario.

use std::path::Path;

use scenarios::format::check_name;
use scenarios::format::error::ScenarioError;
use scenarios::format::{input, library};
use scenarios::resolve::compared_scenarios;
use scenarios::syntax::Document;
use scenarios::teaching::Link;
use serde::Deserialize;
use sim_core::types::describe::Shape;
use sim_core::{Describe, Ratio};

use super::grid::Source;
use crate::options::goal::Requirement;
use crate::options::metric::Metric;
use crate::options::parameter::listed;

/// Schema of a comparison file.
pub const SHAPE: Shape = ComparisonFile::SHAPE;

/// A comparison: candidates, and the metrics that decide between them.
#[derive(Clone, Debug, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
struct ComparisonFile {
    /// One sentence that states the question the comparison answers.
    #[expect(dead_code, reason = "every file must say it; listings read it by itself")]
    #[serde(alias = "about")]
    description: String,
    /// Two or more candidates, or a single candidate combined with `vary`.
    candidates: Vec<CandidateLine>,
    /// Overrides for all candidates: `path=value`.
    #[serde(default)]
    set: Vec<String>,
    /// Fields to vary in all candidates: `path=v1,v2`.
    #[serde(default)]
    vary: Vec<String>,
    /// Metrics to compare. Prefix `least:` or `most:` if a metric has no built-in direction. Default: all.
    #[serde(default)]
    metrics: Vec<String>,
    /// Bounds that the recommended candidate must satisfy: `availability>=99%`.
    #[serde(default)]
    require: Vec<String>,
    /// Label of the baseline. Default: the first candidate.
    #[serde(default)]
    baseline: Option<String>,
    /// Target half-width of every confidence interval, as a fraction of the baseline's mean. Seeds are added to reach
    /// it.
    #[serde(default)]
    precision: Option<Ratio>,
    /// Fraction by which a smaller or cheaper candidate may trail the best and still be recommended. Default: 2%.
    #[serde(default)]
    margin: Option<Ratio>,
    /// Number of seeds. With `precision`, the number to start with. Default: 100.
    #[serde(default)]
    seeds: Option<u64>,
}

/// One candidate in a comparison file.
#[derive(Clone, Debug, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
struct CandidateLine {
    /// Name in the results. Default: the scenario's name.
    #[serde(default)]
    label: Option<String>,
    /// Name of a library scenario, or a path relative to this file.
    scenario: String,
    /// Overrides: `path=value`.
    #[serde(default)]
    set: Vec<String>,
}

/// The options of a comparison file, other than its candidates.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Settings {
    /// Metrics to compare.
    pub metrics: Vec<Metric>,
    /// Bounds that the recommended candidate must satisfy.
    pub bounds: Vec<Requirement>,
    /// Label of the baseline candidate.
    pub baseline: Option<String>,
    /// Target half-width of the confidence intervals, as a fraction of the baseline's mean.
    pub precision: Option<f64>,
    /// Fraction by which a smaller or cheaper candidate may trail the best.
    pub margin: Option<f64>,
    /// Number of seeds.
    pub seeds: Option<u64>,
}

/// Resolves names of scenarios and comparison files to candidate sources. If `names` is a single comparison file, also
/// returns that file's settings.
///
/// # Errors
/// Fails if a comparison file is unreadable or invalid.
pub fn sources(names: &[String]) -> Result<(Vec<Source>, Settings), ScenarioError> {
    let (mut all, mut settings) = (Vec::new(), Settings::default());
    for name in names {
        let Some(text) = comparison_text(name)? else {
            all.push(Source::named(name));
            continue;
        };
        let (sources, file_settings) = read(name, &text)?;
        all.extend(sources);
        if names.len() == 1 {
            settings = file_settings;
        }
    }
    Ok((all, settings))
}

/// Returns the contents of the comparison file `name`, or `None` if `name` is not a comparison.
fn comparison_text(name: &str) -> Result<Option<String>, ScenarioError> {
    if let Some(text) = library::comparison(name) {
        return Ok(Some(text.to_string()));
    }
    if library::text(name).is_some() || Link::of_argument(name).is_some() {
        return Ok(None);
    }
    match input::read(name) {
        Ok(text) => Ok(compared_scenarios(&text, name).is_some().then_some(text)),
        Err(reason) if reason.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(reason) => Err(ScenarioError::Unreadable { path: name.to_string(), why: reason }),
    }
}

pub fn read(name: &str, text: &str) -> Result<(Vec<Source>, Settings), ScenarioError> {
    let document = Document::parse(text, name, SHAPE, &[])?;
    let file: ComparisonFile = document.read()?;
    let mut vary = Vec::new();
    for (i, field) in file.vary.iter().enumerate() {
        let parsed = listed(field);
        vary.push(parsed.map_err(|reason| document.error_at(&format!("vary[{i}]"), &reason, &[]))?);
    }
    let mut bounds = Vec::new();
    for (i, bound) in file.require.iter().enumerate() {
        let parsed = bound.parse::<Requirement>();
        let bound = parsed.map_err(|reason| document.error_at(&format!("require[{i}]"), &reason, &[]))?;
        bounds.push(Requirement { metric: check_name::in_metric(&bound.metric), ..bound });
    }
    if file.seeds == Some(0) {
        return Err(document.error_at("seeds", "`seeds` must be at least 1", &[]).into());
    }
    if file.precision.is_some() && file.metrics.is_empty() {
        return Err(document.error_at("precision", "`precision` requires `metrics`", &[]).into());
    }
    let mut sources = Vec::new();
    for (i, policy) in file.candidates.into_iter().enumerate() {
        let scenario = resolve_path(name, &policy.scenario);
        if library::text(&scenario).is_none() && !Path::new(&scenario).is_file() {
            let names: Vec<String> = library::names().into_iter().map(str::to_string).collect();
            let message = format!("there is no scenario \"{}\"", policy.scenario);
            return Err(document.error_at(&format!("candidates[{i}].scenario"), &message, &names).into());
        }
        let overrides: Vec<_> = file.set.iter().cloned().chain(policy.set).collect();
        sources.push(Source { label: policy.label, scenario, overrides, vary: vary.clone() });
    }
    let settings = Settings {
        metrics: file
            .metrics
            .iter()
            .map(|text| text.parse::<Metric>().unwrap_or_else(|never| match never {}))
            .map(|metric| Metric { name: check_name::in_metric(&metric.name), ..metric })
            .collect(),
        bounds,
        baseline: file.baseline,
        precision: file.precision.map(Ratio::get),
        margin: file.margin.map(Ratio::get),
        seeds: file.seeds,
    };
    Ok((sources, settings))
}

/// Resolves a scenario path relative to the comparison file. Library names and absolute paths are unchanged.
fn resolve_path(comparison: &str, scenario: &str) -> String {
    let path = Path::new(scenario);
    if library::text(scenario).is_some() || library::comparison(comparison).is_some() || path.is_absolute() {
        return scenario.to_string();
    }
    let folder = Path::new(comparison).parent().unwrap_or(Path::new(""));
    folder.join(path).to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use scenarios::format::library;

    use super::{read, sources};
    use crate::compare::candidates;

    #[test]
    fn every_comparison_of_the_library_can_be_run() {
        for name in library::comparisons() {
            let (sources, settings) = sources(&[name.to_string()]).expect(name);
            let candidates = candidates(&sources, &[], &[]).expect(name);
            assert!(candidates.len() > 1, "{name}");
            let labels: Vec<&str> = candidates.iter().map(|candidate| candidate.label.as_str()).collect();
            let baseline = settings.baseline.unwrap_or(labels[0].to_string());
            assert!(labels.contains(&baseline.as_str()), "{name}: {baseline} is none of {labels:?}");
            assert!(library::text(name).is_none(), "{name} is a scenario too");
            assert!(library::about(name).is_some_and(|about| !about.is_empty()), "{name}");
        }
    }

    #[test]
    fn what_is_wrong_is_shown_in_place() {
        let two = "candidates: [(scenario: \"solo/restart\"), (label: \"b\", scenario: \"raft/healthy\")]";
        assert!(read("mine", &format!("(about: \"x\", {two})")).is_ok());
        for (text, part) in [
            (format!("(about: \"x\", {two}, metircs: [])"), "did you mean `metrics`"),
            (format!("(about: \"x\", {two}, precision: \"2%\")"), "requires `metrics`"),
            (format!("(about: \"x\", {two}, seeds: 0)"), "must be at least 1"),
            (format!("(about: \"x\", {two}, vary: [\"a=1,1\"])"), "given twice"),
            ("(about: \"x\", candidates: [(scenario: \"solo/restrat\")])".into(), "solo/restart"),
        ] {
            let reason = read("mine", &text).expect_err(part).to_string();
            assert!(reason.contains(part), "{part}: {reason}");
        }
    }
}
