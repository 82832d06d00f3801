//! Turns the command line of `compare` into a plan.

use scenarios::campaigns::Candidate;
use scenarios::campaigns::seeds::SeedShard;
use scenarios::resolve::load;
use studies::compare::dominance::MARGIN;
use studies::compare::file::sources;
use studies::compare::review::{has_unknowns, main_metrics};
use studies::compare::{Plan, Source, candidates, reject_duplicates};
use studies::options::metric::Metric;

use super::CompareArgs;
use crate::cli::error::{CliError, cli_error};
use crate::study::metric_names::add_checks;
use crate::study::saved_run::AFTER;

/// Builds the plan from the command line, with defaults from the comparison file.
pub(super) fn plan(args: &CompareArgs) -> Result<Plan, CliError> {
    let (mut sources, settings) = sources(&args.scenarios)?;
    for source in &mut sources {
        let bounded =
            args.require.iter().map(|own| &own.metric).chain(args.gate.iter().map(|own| &own.metric));
        add_checks(source, &args.set, args.metric.iter().chain(bounded));
    }
    let candidates = if args.change.is_empty() {
        candidates(&sources, &args.set, &args.vary)?
    } else {
        before_and_after(args, &sources)?
    };
    // Allow identical candidates with `--gate`: a CI job may test a change that does not affect the scenario.
    if args.gate.is_empty() {
        reject_duplicates(&candidates)?;
    }
    // `--gate` needs an explicit candidate, not the variants that the scenario's header comment suggests.
    let is_alone = sources.len() == 1 && args.vary.is_empty() && sources[0].vary.is_empty();
    if is_alone && args.change.is_empty() && !args.gate.is_empty() {
        return Err(cli_error(
            "--gate requires a baseline and a candidate: squall compare BASELINE CANDIDATE --gate …",
        ));
    }
    if candidates.len() < 2 {
        return Err(cli_error(
            "`compare` requires at least two candidates, and the comment of this scenario suggests no change; name two scenarios, or add --vary path=v1,v2",
        ));
    }
    let seeds = match (args.seeds, settings.seeds) {
        (Some(requested), _) => requested.from..requested.until,
        (None, count) => 1..count.unwrap_or(DEFAULT_SEEDS).saturating_add(1),
    };
    let mut metrics = if args.metric.is_empty() { settings.metrics } else { metrics(&args.metric)? };
    if metrics.is_empty() && args.bad_days {
        metrics = main_metrics();
    }
    for gate in &args.gate {
        if !metrics.iter().any(|metric| metric.name == gate.metric) {
            metrics.push(Metric::known(&gate.metric));
        }
    }
    let bounds = if args.require.is_empty() { settings.bounds } else { args.require.clone() };
    if !bounds.is_empty() && metrics.is_empty() {
        return Err(cli_error("--require requires --metric"));
    }
    let precision =
        args.precision.map(|share| share.get()).or(settings.precision).filter(|share| *share > 0.0);
    check_precision(args, precision, &metrics, seeds.end - seeds.start)?;
    let plan = Plan {
        baseline: baseline(&candidates, args.baseline.as_deref().or(settings.baseline.as_deref()))?,
        candidates,
        metrics,
        bounds,
        seeds,
        precision,
        seeds_max: args.seeds_max,
        part: args.shard.unwrap_or(SeedShard::WHOLE),
        margin: args.margin.map(|share| share.get()).or(settings.margin).unwrap_or(MARGIN),
    };
    if args.shard.is_some() {
        refuse_ranges(&plan)?;
    }
    Ok(plan)
}

/// The values to try in a range depend on the results, which no shard has.
pub(super) fn refuse_ranges(plan: &Plan) -> Result<(), CliError> {
    if has_unknowns(plan) {
        return Err(cli_error(
            "shards cannot try the ranges of unknown numbers; compare on one machine, or settle them with --set",
        ));
    }
    Ok(())
}

/// Default number of seeds.
const DEFAULT_SEEDS: u64 = 100;
/// With `--precision`, the minimum number of seeds to run before deciding how many more are needed.
const FIRST_STAGE_MIN: u64 = 40;

/// Parses the `--metric` arguments, rejecting empty and duplicate names.
fn metrics(requested: &[String]) -> Result<Vec<Metric>, CliError> {
    let mut list: Vec<Metric> = Vec::new();
    for text in requested {
        let metric: Metric = text.parse().unwrap_or_else(|never| match never {});
        if metric.name.is_empty() {
            return Err(cli_error("--metric has an empty name; use --metric NAME,NAME"));
        }
        if list.iter().any(|other| other.name == metric.name) {
            return Err(cli_error(format!("--metric names {} twice; remove one", metric.name)));
        }
        list.push(metric);
    }
    Ok(list)
}

fn baseline(candidates: &[Candidate], named: Option<&str>) -> Result<usize, CliError> {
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
            Err(cli_error(format!(
                "no candidate is called \"{name}\"; use one of \"{}\"",
                labels.join("\", \"")
            )))
        }
    }
}

/// Returns a scenario before and after `--change`.
fn before_and_after(args: &CompareArgs, sources: &[Source]) -> Result<Vec<Candidate>, CliError> {
    let [Source { scenario, overrides, vary, .. }] = sources else {
        return Err(cli_error("--change requires one scenario; to compare two, leave it out"));
    };
    if !vary.is_empty() {
        return Err(cli_error("--change requires a scenario, but this is a comparison"));
    }
    let candidate = |label: &str, change: &[String]| {
        Ok(Candidate {
            label: label.into(),
            loaded: load(scenario, &[overrides, &args.set, change].concat())?,
        })
    };
    [candidate("before", &[]), candidate(AFTER, &args.change)].into_iter().collect()
}

fn check_precision(
    args: &CompareArgs,
    precision: Option<f64>,
    metrics: &[Metric],
    seeds: u64,
) -> Result<(), CliError> {
    if precision.is_some() && metrics.is_empty() {
        return Err(cli_error("--precision requires --metric"));
    }
    if precision.is_some() && seeds < FIRST_STAGE_MIN {
        return Err(cli_error(format!(
            "--precision requires --seeds {FIRST_STAGE_MIN} or more; with fewer, the interval may cover less than 95%"
        )));
    }
    if precision.is_some() && args.seeds_max < seeds {
        return Err(cli_error(format!(
            "--seeds-max {} is below the number of --seeds; raise it",
            args.seeds_max
        )));
    }
    Ok(())
}
