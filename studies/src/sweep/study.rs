//! A whole sweep: from a request, through the runs of its points and the search for a threshold, to the findings.

use std::ops::Range;

use checks::metric::failure_rate::FailureRate;
use scenarios::campaigns::Campaign;
use scenarios::campaigns::seeds::SeedShard;
use scenarios::format::error::ScenarioError;
use scenarios::metrics::requirement::parts;

use super::onsets::Thresholds;
use super::threshold::ThresholdSearch;
use super::{Findings, Plan, Spec, Sweep, reproduction};
use crate::options::goal::{Objective, Requirement};
use crate::options::metric_names::{Completion, Resolver, TypedNames};
use crate::options::parameter::Parameter;
use crate::options::vacuous;
use crate::refuse;

const DEFAULT_SEEDS: u64 = 20;
const THRESHOLD_SEEDS: u64 = 100;
/// Minimum seeds for a confirmation. With fewer, even winning on every seed is not statistically significant.
const CONFIRM_MIN: u64 = 6;

/// The question of a sweep. Wherever it takes a metric, the name of a check stands for its failure rate.
#[derive(Clone, Debug)]
pub struct Request {
    /// Name or path of the scenario.
    pub scenario: String,
    pub overrides: Vec<String>,
    pub vary: Vec<Parameter>,
    /// Number of points in a Latin hypercube, or `None` for the full grid.
    pub latin: Option<usize>,
    pub design_seed: u64,
    /// Without `minimize` and `maximize`, the first metric with `least:` or `most:` is the objective.
    pub metrics: Vec<String>,
    pub threshold: Option<ThresholdRequest>,
    pub minimize: Option<String>,
    pub maximize: Option<String>,
    pub bounds: Vec<Requirement>,
    /// Two metrics, or none.
    pub pareto: Vec<String>,
    pub halving: bool,
    /// Number of new seeds on which to compare the best point with the runner-up.
    pub confirm: u64,
    pub seeds: Option<Range<u64>>,
    pub shard: Option<SeedShard>,
}

/// A search for the value of the first parameter at which a check begins to fail.
#[derive(Clone, Debug)]
pub struct ThresholdRequest {
    /// A check or a bound. Default: the check among the metrics, or else any.
    pub check: Option<String>,
    /// The relative precision.
    pub tolerance: f64,
}

/// A valid sweep, ready to run.
#[derive(Clone, Debug)]
pub struct Study {
    /// The request's overrides, and those that add the checks that it names.
    pub overrides: Vec<String>,
    /// The points before any search. A shard runs only this.
    pub plan: Plan,
    search: Option<ThresholdSearch>,
    command: String,
}

impl Study {
    /// # Errors
    /// Fails if a point gives an invalid scenario, or the options contradict each other.
    pub fn new(mut request: Request, on_completion: &dyn Fn(Completion<'_>)) -> Result<Study, ScenarioError> {
        let typed_names = resolve_names(&mut request, on_completion)?;
        let plan = Plan { typed_names, ..plan(&request)? };
        let search = search(&request, &plan)?;
        let threshold =
            request.threshold.as_ref().map(|own| (own.check.as_deref().unwrap_or_default(), own.tolerance));
        let command = reproduction::command(&plan, &request.overrides, threshold);
        Ok(Study { overrides: request.overrides, plan, search, command })
    }

    /// Runs the plan's points, and then those that the search adds. If the campaign is interrupted, the findings cover
    /// the finished runs.
    ///
    /// # Errors
    /// Fails if a value between two points gives an invalid scenario.
    pub fn run(&self, campaign: &mut Campaign<'_>) -> Result<Findings, ScenarioError> {
        let mut plan = self.plan.clone();
        let (result, mut runs) = plan.run(campaign);
        let Some(search) = self.search.as_ref().filter(|_| !result.stopped) else {
            return Ok(Findings::new(plan, result, runs, None, self.command.clone()));
        };
        let onsets = search.run(&mut plan, &mut runs, campaign)?;
        let stopped = campaign.is_stopped();
        let thresholds = (!stopped).then(|| Thresholds::new(search.checks(), onsets, &plan, &runs));
        let result = Sweep { stopped, ..plan.judge(&runs) };
        Ok(Findings::new(plan, result, runs, thresholds, self.command.clone()))
    }
}

/// Gives all metrics their full names. The failure rate of the threshold's check becomes the first metric.
fn resolve_names(
    request: &mut Request,
    on_completion: &dyn Fn(Completion<'_>),
) -> Result<TypedNames, ScenarioError> {
    let mut resolver =
        Resolver::new([(request.scenario.as_str(), &[][..])], &mut request.overrides, on_completion);
    resolver.fit_duration(request.vary.iter().flat_map(Parameter::extremes));
    let goals = request.minimize.iter_mut().chain(&mut request.maximize).chain(&mut request.pareto);
    request.metrics.iter_mut().chain(goals).try_for_each(|text| resolver.metric_or_check(text))?;
    request.bounds.iter_mut().try_for_each(|bound| resolver.bound(bound))?;
    match request.threshold.as_mut().and_then(|threshold| threshold.check.as_mut()) {
        Some(text) if parts(text).is_some() => *text = resolver.bound_as_check(text)?,
        Some(text) => _ = resolver.check(text)?,
        None => {}
    }
    if let Some(threshold) = &mut request.threshold {
        let listed = request.metrics.iter().find(|name| FailureRate::of_metric(name).is_some());
        let default = listed.cloned().unwrap_or_else(|| FailureRate::AnyCheck.metric());
        request.metrics.insert(0, threshold.check.get_or_insert(default).clone());
    }
    Ok(resolver.typed)
}

fn search(request: &Request, plan: &Plan) -> Result<Option<ThresholdSearch>, ScenarioError> {
    let Some(ThresholdRequest { check: Some(name), tolerance }) = &request.threshold else { return Ok(None) };
    let known: Vec<String> =
        plan.candidates[0].loaded.scenario.checks.iter().map(|check| check.name()).collect();
    let Some(checks) = FailureRate::of_metric(name).filter(|_| !known.is_empty()) else {
        let known = if known.is_empty() { "none".into() } else { format!("\"{}\"", known.join("\", \"")) };
        return refuse(format!(
            "--threshold requires a bound such as 'p99 < 80ms', or one of the scenario's checks, and it has {known}"
        ));
    };
    ThresholdSearch::new(plan, &request.overrides, checks, *tolerance).map(Some)
}

fn plan(request: &Request) -> Result<Plan, ScenarioError> {
    let pareto = match request.pareto.as_slice() {
        [] => None,
        [a, b] if a == b => {
            return refuse(format!("--pareto requires two different metrics, not {a} twice"));
        }
        [a, b] => Some((a.clone(), b.clone())),
        _ => return refuse("--pareto requires two metrics, as in --pareto p99,messages"),
    };
    let spec = Spec {
        parameters: request.vary.iter().map(|parameter| parameter.text.clone()).collect(),
        latin: request.latin,
        design_seed: request.design_seed,
        metrics: request.metrics.iter().map(|text| split_direction(text).0.to_string()).collect(),
        objective: objective(request)?,
        requirements: request.bounds.iter().map(|requirement| requirement.text.clone()).collect(),
        pareto,
    };
    if let Some(Objective { metric, minimize: false }) = &spec.objective
        && FailureRate::of_metric(metric).is_some()
    {
        return refuse(format!("{metric} counts failures; for the safest point, use --minimize"));
    }
    if (request.halving || request.confirm > 0) && spec.objective.is_none() {
        return refuse("--halving and --confirm require --minimize or --maximize");
    }
    if (1..CONFIRM_MIN).contains(&request.confirm) {
        return refuse(format!("--confirm requires at least {CONFIRM_MIN} seeds: --confirm {CONFIRM_MIN}"));
    }
    let default_seeds = if request.threshold.is_some() { THRESHOLD_SEEDS } else { DEFAULT_SEEDS };
    let seeds = request.seeds.clone().unwrap_or(1..default_seeds + 1);
    let plan = Plan::new(&request.scenario, &request.overrides, spec, seeds)?;
    vacuous::check(&plan.requirements)?;
    if request.shard.is_some() {
        vacuous::check_shards(&plan.requirements, plan.seeds.end - plan.seeds.start)?;
    }
    Ok(Plan {
        halving: request.halving,
        confirm: request.confirm,
        part: request.shard.unwrap_or(SeedShard::WHOLE),
        ..plan
    })
}

/// Splits `least:NAME` or `most:NAME` into the name and whether to minimize. The flag is `None` without a prefix.
fn split_direction(text: &str) -> (&str, Option<bool>) {
    let min = text.strip_prefix("least:").map(|name| (name, Some(true)));
    min.or(text.strip_prefix("most:").map(|name| (name, Some(false)))).unwrap_or((text, None))
}

/// Returns the sweep's objective, from `--minimize`, `--maximize`, or the first `--metric` with a `least:` or `most:`
/// prefix.
fn objective(request: &Request) -> Result<Option<Objective>, ScenarioError> {
    let of = |metric: &str, minimize| Some(Objective { metric: metric.to_string(), minimize });
    for (option, text, minimize) in
        [("--minimize", &request.minimize, true), ("--maximize", &request.maximize, false)]
    {
        let Some((metric, direction)) = text.as_deref().map(split_direction) else { continue };
        if direction.is_some_and(|direction| direction != minimize) {
            let text = text.as_deref().unwrap_or_default();
            return refuse(format!(
                "{option} {text} asks for both; write --minimize {metric} or --maximize {metric}"
            ));
        }
        return Ok(of(metric, minimize));
    }
    let mut all = request.metrics.iter().map(|text| split_direction(text));
    Ok(all.find_map(|(metric, direction)| of(metric, direction?)))
}
