//! Turns the request for a comparison into a plan.

use std::path::Path;

use checks::metric::failure_rate::FailureRate;
use scenarios::campaigns::Candidate;
use scenarios::campaigns::seeds::SeedShard;
use scenarios::catalog::typed_overrides::longer_run;
use scenarios::format::error::ScenarioError;
use scenarios::format::library;
use scenarios::resolve::load;
use sim_core::Load;
use sim_core::clients::ClientConfig;

use super::Request;
use crate::compare::dominance::MARGIN;
use crate::compare::file::{Settings, sources};
use crate::compare::judged::{has_unknowns, main_metrics};
use crate::compare::{Gate, Plan, Source, candidates, reject_duplicates};
use crate::findings::saved_run::AFTER;
use crate::looks::{BOUND_SEEDS_MIN, GATE_SEEDS_MIN, Looks};
use crate::options::goal::Requirement;
use crate::options::metric::Metric;
use crate::options::metric_names::{self, Completion, Resolver, TypedNames};
use crate::options::vacuous;
use crate::options::vary::Vary;
use crate::refuse;

pub(super) const DEFAULT_SEEDS: u64 = 100;
/// With a precision, the most seeds by default.
const PRECISION_SEEDS_MAX: u64 = 100_000;
/// With a precision, the minimum number of seeds to run before deciding how many more are needed.
const FIRST_STAGE_MIN: u64 = 40;

/// Gives all metrics their full names, and returns the options of a comparison file with such names too.
fn resolve_names(
    request: &mut Request,
    (sources, mut settings): (&[Source], Settings),
    on_completion: &dyn Fn(Completion<'_>),
) -> Result<(Settings, TypedNames), ScenarioError> {
    let scenarios = sources.iter().map(|source| (source.scenario.as_str(), source.overrides.as_slice()));
    let mut resolver = Resolver::new(scenarios, &mut request.overrides, on_completion);
    resolver
        .fit_duration(request.vary.iter().flat_map(Vary::overrides).chain(request.change.iter().cloned()));
    request.metrics.iter_mut().try_for_each(|text| resolver.metric_or_check(text))?;
    request.bounds.iter_mut().try_for_each(|bound| resolver.bound(bound))?;
    for gate in &mut request.gates {
        resolver.metric_or_check(&mut gate.text)?;
        *gate = gate.text.parse().or_else(refuse)?;
    }
    // A file's failure rates already have the current names of their checks.
    let is_open = |name: &str| FailureRate::of_metric(name).is_none();
    for metric in settings.metrics.iter_mut().filter(|own| request.metrics.is_empty() && is_open(&own.name)) {
        resolver.metric_or_check(&mut metric.text)?;
        let Ok(resolved) = metric.text.parse();
        *metric = resolved;
    }
    for bound in settings.bounds.iter_mut().filter(|own| request.bounds.is_empty() && is_open(&own.metric)) {
        resolver.bound(bound)?;
    }
    Ok((settings, resolver.typed))
}

/// Gives several models, if the request has only their names, the same clients, load and length, unless the request sets those.
fn equalize_work(request: &mut Request, on_completion: &dyn Fn(Completion<'_>)) {
    let healthy = |name: &String| {
        let loaded = load(name, &[]).ok().filter(|loaded| !loaded.scenario.clients.is_empty())?;
        (!name.contains('/') && library::healthy(loaded.scenario.model.name()) == Some(&loaded.name))
            .then_some(loaded.scenario)
    };
    let Some(all) =
        request.scenarios.iter().map(healthy).collect::<Option<Vec<_>>>().filter(|all| all.len() > 1)
    else {
        return;
    };
    let rate = |group: &ClientConfig| {
        if let Load::Open { rate, .. } = group.load { rate.get() * f64::from(group.count) } else { 10.0 }
    };
    let load = all.iter().map(|own| own.clients.iter().map(rate).sum::<f64>()).fold(f64::INFINITY, f64::min);
    let clients =
        all.iter().map(|own| own.clients.iter().map(|group| group.count).sum::<u32>()).max().unwrap_or(1);
    let longest = all.iter().max_by_key(|own| own.run.duration).expect("there are several");
    let typed = Vec::from_iter(
        request.overrides.iter().cloned().chain(request.vary.iter().flat_map(Vary::overrides)),
    );
    let lines = [
        format!("clients={clients}"),
        format!("load={load}/s"),
        format!("duration={}", longer_run(longest, &typed).unwrap_or(longest.run.duration)),
        "run.quiet_period=0".into(),
    ];
    let is_stated = |line: &String| {
        let name = line.split('=').next();
        request.overrides.iter().any(|own| own.split('=').next() == name)
            || request.vary.iter().any(|own| Some(&*own.path) == name)
    };
    let lines: Vec<String> = lines.into_iter().filter(|line| !is_stated(line)).collect();
    on_completion(Completion::SameWork { overrides: &lines });
    request.overrides.splice(..0, lines);
}

/// Builds the plan, with defaults from the comparison file.
pub(super) fn plan(
    request: &mut Request,
    on_completion: &dyn Fn(Completion<'_>),
) -> Result<Plan, ScenarioError> {
    let (mut sources, settings) = sources(&request.scenarios)?;
    equalize_work(request, on_completion);
    let (settings, typed_names) = resolve_names(request, (&sources, settings), on_completion)?;
    for source in &mut sources {
        add_checks(request, source, on_completion);
    }
    let candidates = if request.change.is_empty() {
        candidates(&sources, &request.overrides, &request.vary)?
    } else {
        before_and_after(request, &sources)?
    };
    // Allow identical candidates with `--gate`: a CI job may test a change that does not affect the scenario.
    if request.gates.is_empty() {
        reject_duplicates(&candidates)?;
    } else {
        check_sources(&sources, &request.overrides)?;
    }
    // `--gate` needs an explicit candidate, not the variants that the scenario's header comment suggests.
    let is_alone = sources.len() == 1 && request.vary.is_empty() && sources[0].vary.is_empty();
    if is_alone && request.change.is_empty() && !request.gates.is_empty() {
        return refuse(
            "--gate requires a baseline and a candidate: squall compare BASELINE CANDIDATE --gate …",
        );
    }
    if candidates.len() < 2 {
        return refuse(
            "`compare` requires at least two candidates, and the comment of this scenario suggests no change; name two scenarios, or add --vary path=v1,v2",
        );
    }
    let default_seeds = 1..settings.seeds.unwrap_or(DEFAULT_SEEDS).saturating_add(1);
    let seeds = request.seeds.clone().unwrap_or(default_seeds);
    let bounds = if request.bounds.is_empty() { settings.bounds } else { request.bounds.clone() };
    let metrics = compared(request, settings.metrics, &bounds)?;
    let precision = request.precision.or(settings.precision).filter(|share| *share > 0.0);
    check_precision(request, precision, &metrics, seeds.end - seeds.start)?;
    check_bounds(request, &bounds, precision.is_some(), seeds.end - seeds.start)?;
    let plan = Plan {
        baseline: baseline(&candidates, request.baseline.as_deref().or(settings.baseline.as_deref()))?,
        candidates,
        metrics,
        bounds,
        seeds,
        precision,
        seeds_max: request.seeds_max.unwrap_or(PRECISION_SEEDS_MAX),
        looks: request.seeds_max.map_or_else(Looks::default, Looks::up_to),
        part: request.shard.unwrap_or(SeedShard::WHOLE),
        margin: request.margin.or(settings.margin).unwrap_or(MARGIN),
        typed_names,
    };
    if !request.gates.is_empty() {
        check_pairs(&plan, !request.change.is_empty())?;
    }
    // The values to try in a range depend on the results, which no shard has.
    if request.shard.is_some() && has_unknowns(&plan) {
        return refuse(
            "shards cannot try the ranges of unknown numbers; compare on one machine, or settle them with --set",
        );
    }
    Ok(plan)
}

/// Returns the metrics to compare: the request's, else the file's, else those of the bounds. Each gate adds its own.
fn compared(
    request: &Request,
    of_file: Vec<Metric>,
    bounds: &[Requirement],
) -> Result<Vec<Metric>, ScenarioError> {
    let mut all = if request.metrics.is_empty() { of_file } else { metrics(&request.metrics)? };
    if all.is_empty() && request.bad_days {
        all = main_metrics();
    }
    let is_open = all.is_empty();
    let gated = request.gates.iter().map(|gate| Metric::known(&gate.metric));
    for metric in gated.chain(bounds.iter().filter(|_| is_open).map(Metric::bounded)) {
        if all.iter().all(|other| other.name != metric.name) {
            all.push(metric);
        }
    }
    Ok(all)
}

/// Rejects a change that would pass a gate without a test.
fn check_pairs(plan: &Plan, is_change: bool) -> Result<(), ScenarioError> {
    let (candidates, before) = (&plan.candidates, &plan.candidates[plan.baseline]);
    if is_change && candidates.iter().all(|own| own.loaded.hash == before.loaded.hash) {
        return refuse("--change changes nothing, so no gate can fail; give the setting another value");
    }
    let faults = |own: &Candidate| own.loaded.scenario.faults.len();
    if let Some(after) = candidates.iter().find(|own| faults(own) < faults(before)) {
        let (before, after) = (&before.label, &after.label);
        return refuse(format!(
            "{after} has fewer faults than {before}, so a gate would favour it; give both the same faults"
        ));
    }
    Ok(())
}

/// Rejects sources that a gate could not tell apart, whatever their files contain.
fn check_sources(sources: &[Source], overrides: &[String]) -> Result<(), ScenarioError> {
    let hash = |source: &Source, overrides: &[String]| {
        load(&source.scenario, &[source.overrides.as_slice(), overrides].concat())
            .ok()
            .map(|loaded| loaded.hash)
    };
    for (index, source) in sources.iter().enumerate() {
        for earlier in sources[..index].iter().filter(|earlier| earlier.vary == source.vary) {
            let (first, second) = (&earlier.scenario, &source.scenario);
            if earlier.overrides == source.overrides
                && output::is_same_file(Path::new(first), Path::new(second))
            {
                return refuse(format!(
                    "{first} and {second} are the same file, so no gate can fail; name the old and the new version"
                ));
            }
            let are_equal =
                |overrides: &[String]| Some(hash(earlier, overrides)? == hash(source, overrides)?);
            if !overrides.is_empty() && are_equal(overrides) == Some(true) && are_equal(&[]) == Some(false) {
                return refuse(format!(
                    "--set overrides every difference between {first} and {second}, so no gate can fail; \
                     remove it for those fields"
                ));
            }
        }
    }
    Ok(())
}

/// Gives a source the checks among the metrics, bounds and gates that it still lacks.
fn add_checks(request: &Request, source: &mut Source, on_completion: &dyn Fn(Completion<'_>)) {
    let bounds = request.bounds.iter().map(|own| &own.metric);
    let gates = request.gates.iter().map(|own| &own.metric);
    for text in request.metrics.iter().chain(bounds).chain(gates) {
        let overrides = [source.overrides.as_slice(), &request.overrides].concat();
        if let Some(addition) = metric_names::missing_check(&source.scenario, &overrides, text) {
            on_completion(Completion::Check { addition: &addition, scenario: Some(&source.scenario) });
            source.overrides.push(addition);
        }
    }
}

/// Parses the `--metric` arguments, rejecting empty and duplicate names.
fn metrics(requested: &[String]) -> Result<Vec<Metric>, ScenarioError> {
    let mut list: Vec<Metric> = Vec::new();
    for text in requested {
        let metric: Metric = text.parse().unwrap_or_else(|never| match never {});
        if metric.name.is_empty() {
            return refuse("--metric has an empty name; use --metric NAME,NAME");
        }
        if list.iter().any(|other| other.name == metric.name) {
            return refuse(format!("--metric names {} twice; remove one", metric.name));
        }
        list.push(metric);
    }
    Ok(list)
}

fn baseline(candidates: &[Candidate], named: Option<&str>) -> Result<usize, ScenarioError> {
    let Some(name) = named else { return Ok(0) };
    if let Some(index) = candidates.iter().position(|candidate| candidate.label == name) {
        return Ok(index);
    }
    // If `--vary` split the named baseline into variants, use its first variant.
    let begins = |label: &str| label.strip_prefix(name).is_some_and(|rest| rest.starts_with(' '));
    if let Some(index) = candidates.iter().position(|candidate| begins(&candidate.label)) {
        return Ok(index);
    }
    match name.parse::<usize>() {
        Ok(index) if (1..=candidates.len()).contains(&index) => Ok(index - 1),
        _ => {
            let labels: Vec<&str> = candidates.iter().map(|candidate| candidate.label.as_str()).collect();
            refuse(format!("no candidate is called \"{name}\"; use one of \"{}\"", labels.join("\", \"")))
        }
    }
}

/// Returns a scenario before and after `--change`.
fn before_and_after(request: &Request, sources: &[Source]) -> Result<Vec<Candidate>, ScenarioError> {
    let [Source { scenario, overrides, vary, .. }] = sources else {
        return refuse("--change requires one scenario; to compare two, leave it out");
    };
    if !vary.is_empty() {
        return refuse("--change requires a scenario, but this is a comparison");
    }
    let candidate = |label: &str, change: &[String]| {
        Ok(Candidate {
            label: label.into(),
            loaded: load(scenario, &[overrides, &request.overrides, change].concat())?,
        })
    };
    [candidate("before", &[]), candidate(AFTER, &request.change)].into_iter().collect()
}

fn check_precision(
    request: &Request,
    precision: Option<f64>,
    metrics: &[Metric],
    seeds: u64,
) -> Result<(), ScenarioError> {
    if precision.is_some() && metrics.is_empty() {
        return refuse("--precision requires --metric");
    }
    if precision.is_some() && seeds < FIRST_STAGE_MIN {
        return refuse(format!(
            "--precision requires --seeds {FIRST_STAGE_MIN} or more; with fewer, the interval may cover less than 95%"
        ));
    }
    if precision.is_some() && request.seeds_max.is_none() && seeds > PRECISION_SEEDS_MAX {
        return refuse(format!("--precision adds no seeds beyond {PRECISION_SEEDS_MAX}; raise --seeds-max"));
    }
    Ok(())
}

/// Checks that the gates and the bounds can pass and can fail, within `--seeds-max`.
fn check_bounds(
    request: &Request,
    bounds: &[Requirement],
    has_precision: bool,
    seeds: u64,
) -> Result<(), ScenarioError> {
    vacuous::check(bounds)?;
    if request.shard.is_some() {
        vacuous::check_shards(bounds, seeds)?;
    }
    if let Some(reason) = request.gates.iter().find_map(Gate::vacuity) {
        return refuse(reason);
    }
    let Some(seeds_max) = request.seeds_max else { return Ok(()) };
    if seeds_max < seeds {
        refuse(format!("--seeds-max {seeds_max} is below the number of --seeds; raise it"))
    } else if !request.gates.is_empty() && seeds_max < GATE_SEEDS_MIN {
        refuse(format!(
            "a gate needs {GATE_SEEDS_MIN} seeds to pass; use --seeds-max {GATE_SEEDS_MIN} or more"
        ))
    } else if !bounds.is_empty() && seeds_max < BOUND_SEEDS_MIN {
        refuse(format!(
            "a bound needs {BOUND_SEEDS_MIN} seeds to hold; use --seeds-max {BOUND_SEEDS_MIN} or more"
        ))
    } else if request.gates.is_empty() && bounds.is_empty() && !has_precision {
        refuse("--seeds-max requires --gate, --require or --precision; to set the seeds, use --seeds")
    } else {
        Ok(())
    }
}
