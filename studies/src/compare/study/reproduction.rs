//! The title of a comparison, and the command that reproduces it.

use scenarios::format::build_id::program;
use scenarios::format::escape::{file_argument, quoted};
use sim_core::types::number::percent_trimmed;

use super::Study;
use super::plan::DEFAULT_SEEDS;
use crate::compare::Metric;
use crate::compare::dominance::MARGIN;
use crate::compare::file::sources;
use crate::looks::SEEDS_MAX;
use crate::options::goal::Requirement;

/// Returns the name that the user gave, if there is only one, or else the names of the compared scenarios.
pub(super) fn title(study: &Study) -> String {
    if let [only] = study.scenarios.as_slice() {
        return only.clone();
    }
    let mut names: Vec<&str> =
        study.plan.candidates.iter().map(|candidate| candidate.loaded.name.as_str()).collect();
    names.dedup();
    names.join(" and ")
}

/// Returns the command that reruns the comparison on one machine. Omits options that the comparison file already sets.
pub(super) fn command(study: &Study) -> String {
    let plan = &study.plan;
    let defaults = sources(&study.scenarios).map(|(_, settings)| settings).unwrap_or_default();
    let mut words = vec![program().to_string(), "compare".into()];
    words.extend(study.scenarios.iter().map(|name| file_argument(name)));
    let mut option = |name: &str, value: &str| words.extend([name.to_string(), quoted(value)]);
    for line in &study.overrides {
        option("--set", line);
    }
    for field in &study.vary {
        option("--vary", &format!("{}={}", field.path, field.values.join(",")));
    }
    let metrics = |all: &[Metric]| Vec::from_iter(all.iter().map(|metric| metric.text.clone()));
    if metrics(&plan.metrics) != metrics(&defaults.metrics) {
        option("--metric", &metrics(&plan.metrics).join(","));
    }
    let bounds = |all: &[Requirement]| Vec::from_iter(all.iter().map(|bound| bound.text.clone()));
    if bounds(&plan.bounds) != bounds(&defaults.bounds) {
        plan.bounds.iter().for_each(|bound| option("--require", &bound.text));
    }
    let baseline = &plan.candidates[plan.baseline].label;
    if baseline != defaults.baseline.as_ref().unwrap_or(&plan.candidates[0].label) {
        option("--baseline", baseline);
    }
    if plan.precision != defaults.precision {
        option("--precision", &percent_trimmed(plan.precision.unwrap_or(0.0), 9));
    }
    if plan.margin != defaults.margin.unwrap_or(MARGIN) {
        option("--margin", &percent_trimmed(plan.margin, 9));
    }
    if plan.seeds != (1..defaults.seeds.unwrap_or(DEFAULT_SEEDS).saturating_add(1)) {
        option("--seeds", &format!("{}..{}", plan.seeds.start, plan.seeds.end));
    }
    let is_limited = !study.gates.is_empty() || !plan.bounds.is_empty();
    if is_limited && plan.looks.seeds_max != SEEDS_MAX {
        option("--seeds-max", &plan.looks.seeds_max.to_string());
    }
    for line in &study.change {
        option("--change", line);
    }
    study.gates.iter().for_each(|gate| option("--gate", &gate.text));
    if study.bad_day_seeds.is_some() {
        words.push("--bad-days".into());
    }
    words.join(" ")
}
