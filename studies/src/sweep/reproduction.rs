//! The command that repeats a sweep.

use scenarios::format::escape::quoted;
use scenarios::runner::replay;
use sim_core::types::number::percent_trimmed;

use super::{Plan, Spec};

/// Returns the command for one machine, with the full names of metrics and the seeds. `threshold` has the check and
/// the tolerance of a search.
pub(super) fn command(plan: &Plan, overrides: &[String], threshold: Option<(&str, f64)>) -> String {
    let Spec { parameters, latin, design_seed, metrics, objective, requirements, pareto } = &plan.spec;
    let mut words = vec![replay::command("sweep", &plan.scenario, overrides, None)];
    let mut option = |name: &str, value: &str| words.extend([name.to_string(), quoted(value)]);
    parameters.iter().for_each(|text| option("--vary", text));
    if let Some(points) = latin {
        option("--latin", &points.to_string());
        option("--design-seed", &design_seed.to_string());
    }
    // A search has put the failure rate of its check first.
    let metrics = &metrics[usize::from(threshold.is_some())..];
    if !metrics.is_empty() {
        option("--metric", &metrics.join(","));
    }
    if let Some((check, tolerance)) = threshold {
        option("--threshold", check);
        option("--tolerance", &percent_trimmed(tolerance, 9));
    }
    if let Some(objective) = objective {
        option(if objective.minimize { "--minimize" } else { "--maximize" }, &objective.metric);
    }
    requirements.iter().for_each(|bound| option("--require", bound));
    if let Some((a, b)) = pareto {
        option("--pareto", &format!("{a},{b}"));
    }
    if plan.confirm > 0 {
        option("--confirm", &plan.confirm.to_string());
    }
    option("--seeds", &format!("{}..{}", plan.seeds.start, plan.seeds.end));
    words.extend(plan.halving.then(|| "--halving".into()));
    words.join(" ")
}
