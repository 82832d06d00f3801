//! `squall sweep`: runs one scenario at many points in its parameter space.

mod report;
mod text;
mod thresholds;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;

use checks::metric::failure_rate::FailureRate;
use clap::builder::ArgPredicate;
use clap::{Args, ValueHint};
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::WORLDS;
use scenarios::campaigns::seeds::SeedShard;
use scenarios::campaigns::{Campaign, RunTable};
use sim_core::Ratio;
use studies::options::goal::{Objective, Requirement};
use studies::options::parameter::Parameter;
use studies::sweep::threshold::ThresholdSearch;
use studies::sweep::{Plan, Spec, Sweep};

use crate::cli::arguments::{Detail, ScenarioArgs, Seeds, seeds};
use crate::cli::error::{CliError, cli_error};
use crate::cli::signals::{self, on_ctrl_c, quietly};
use crate::cli::{campaign, determinism_guard};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, tables};
use crate::shards::Manifest;
use crate::study::answer::Answer;
use crate::study::metric_names;
use crate::terminal;
use crate::terminal::progress::ProgressMeter;
pub use report::Report;
use thresholds::Thresholds;

/// Options of `sweep`.
#[derive(Debug, Args)]
#[command(after_long_help = include_str!("examples.txt"))]
pub struct SweepArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Setting to vary, by its path or an unambiguous name, as in loss=0%..20% or r=1,2,3. A range has five values;
    /// append :7 for seven, or :log for a logarithmic scale. A second --vary draws a line for each of its values
    #[arg(long, value_name = "PATH=LOW..HIGH|V1,V2,…", required = true, add = crate::cli::complete::fields())]
    pub vary: Vec<Parameter>,
    /// Number of points in a Latin hypercube [default: the full grid]
    #[arg(long, value_name = "POINTS", value_parser = clap::value_parser!(u32).range(2..=1000))]
    pub latin: Option<u32>,
    /// Random seed for sampling the Latin hypercube
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub design_seed: u64,
    /// Metrics to draw; the name of a check gives its failure rate. Without --minimize or --maximize, least:NAME also
    /// minimizes that metric and most:NAME maximizes it
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub metric: Vec<String>,
    /// Search for the value of the first --vary at which CHECK begins to fail [default: the check in --metric, else any]
    #[arg(long, value_name = "CHECK", conflicts_with_all = ["latin", "halving", "confirm", "shard"])]
    pub threshold: Option<Option<String>>,
    /// Relative precision of --threshold
    #[arg(long, value_name = "SHARE", default_value = "5%", requires = "threshold")]
    pub tolerance: Ratio,
    /// Metric to minimize
    #[arg(long, value_name = "NAME", conflicts_with = "maximize")]
    pub minimize: Option<String>,
    /// Metric to maximize
    #[arg(long, value_name = "NAME")]
    pub maximize: Option<String>,
    /// Bound that the mean of a metric must meet, as in latency_ms_p99<200 or availability>=99.9%; repeatable
    #[arg(long = "require", value_name = "METRIC<BOUND", add = crate::cli::complete::metrics())]
    pub require: Vec<Requirement>,
    /// Two metrics for a Pareto front; write least:NAME (lower is better) or most:NAME (higher is better) if squall
    /// does not know which is better
    #[arg(long, value_name = "NAME,NAME", value_delimiter = ',', num_args = 1)]
    pub pareto: Vec<String>,
    /// After each round, drop the worse half of the points and double the seeds, until one point is left
    #[arg(long)]
    pub halving: bool,
    /// Compare the best point with the runner-up on N new seeds, at least 6
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub confirm: u64,
    /// Number of seeds per point, starting at 1, or a range A..B that excludes B. With --halving: the seeds of the
    /// first round [default: 20, or 100 with --threshold]
    #[arg(long, value_name = "N|A..B", default_value = "20", hide_default_value = true)]
    #[arg(default_value_if("threshold", ArgPredicate::IsPresent, "100"), value_parser = seeds)]
    pub seeds: Seeds,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Run shard I of N, counted from 0; `squall merge` combines the shards. Exits 0 even if a check fails
    #[arg(long, value_name = "I/N", requires = "out", conflicts_with_all = ["halving", "confirm"])]
    pub shard: Option<SeedShard>,
    /// Store finished runs, their table (runs.csv), the result and the charts in DIR; an interrupted sweep resumes from there
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print every point, and the sensitivity to each setting
    #[arg(long)]
    pub all: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

impl SweepArgs {
    /// Replaces the names of checks by those of their failure rates. That of `--threshold` becomes the first metric.
    pub fn resolve_checks(&mut self) -> Result<(), CliError> {
        let goals = self.minimize.iter_mut().chain(&mut self.maximize).chain(&mut self.pareto);
        let bounds = self.require.iter_mut().map(|bound| &mut bound.text);
        let names =
            self.metric.iter_mut().chain(goals).chain(bounds).chain(self.threshold.iter_mut().flatten());
        metric_names::resolve(std::slice::from_ref(&self.scenario.scenario), &mut self.scenario.set, names)?;
        if let Some(named) = &mut self.threshold {
            let listed = self.metric.iter().find(|name| FailureRate::of_metric(name).is_some());
            let rate = named
                .get_or_insert_with(|| listed.cloned().unwrap_or_else(|| FailureRate::AnyCheck.metric()));
            self.metric.insert(0, rate.clone());
        }
        Ok(())
    }

    fn search(&self, plan: &Plan) -> Result<Option<ThresholdSearch<'_>>, CliError> {
        let Some(Some(name)) = &self.threshold else { return Ok(None) };
        let known: Vec<String> =
            plan.candidates[0].loaded.scenario.checks.iter().map(|check| check.name()).collect();
        let Some(checks) = FailureRate::of_metric(name).filter(|_| !known.is_empty()) else {
            let known =
                if known.is_empty() { "none".into() } else { format!("\"{}\"", known.join("\", \"")) };
            return Err(cli_error(format!(
                "--threshold requires one of the scenario's checks, and it has {known}; to bound a metric, add one: \
                 --set 'checks+=Metric(\"NAME\",MIN,MAX)'"
            )));
        };
        Ok(Some(ThresholdSearch::new(plan, &self.scenario.set, checks, self.tolerance.get())?))
    }
}

/// Runs `squall sweep`.
pub fn sweep(args: &SweepArgs) -> Result<ExitCode, CliError> {
    let mut plan = plan(args)?;
    let search = args.search(&plan)?;
    let folder = folder::open(args.out.as_deref(), Contents::of_study("sweep.json", args.shard.is_some()))?;
    if let Some(code) =
        determinism_guard::check_sample(plan.candidates.iter().map(|item| &item.loaded), plan.seeds.start)
    {
        return Ok(code);
    }
    quietly(|| plan.check_metrics())?;
    say!(
        "squall: {} at {} points with seeds {} to {}",
        plan.scenario,
        plan.points.len(),
        plan.seeds.start,
        plan.seeds.end - 1
    );
    let stopping = on_ctrl_c()?;
    let meter = ProgressMeter::new("runs");
    // The points of a search are not known in advance.
    let mine = |hash: &str| search.is_some() || plan.candidates.iter().any(|item| item.loaded.hash == hash);
    let mut campaign = campaign::open(folder.as_ref(), WORLDS, (args.jobs, &meter, stopping), mine)?;
    let (result, worlds, thresholds) = meter.follow(|| execute(&mut plan, search.as_ref(), &mut campaign))?;
    if let Some(folder) = folder.as_ref().filter(|_| plan.part != SeedShard::WHOLE) {
        campaign.close()?;
        return campaign::end_shard(folder, &Manifest::of_sweep(&args.scenario.set, &plan), result.stopped);
    }
    let report = Report::new(&plan, &result, &worlds, thresholds);
    let written = campaign::finish(&mut campaign, folder.as_ref(), |item| write_result(item, &report));
    print(&report, written, Detail::of(args.json, args.all))?;
    Ok(exit_code(&plan, &result, &worlds))
}

/// Runs a sweep without output.
pub fn answer(args: &SweepArgs, stop: &AtomicBool) -> Result<Answer, CliError> {
    let mut plan = plan(args)?;
    let search = args.search(&plan)?;
    let scenarios = Vec::from_iter(plan.candidates.iter().map(|item| &item.loaded));
    determinism_guard::sample(&scenarios, plan.seeds.start).map_err(cli_error)?;
    plan.check_metrics()?;
    let (result, runs, thresholds) =
        execute(&mut plan, search.as_ref(), &mut Campaign::new(args.jobs, &(), stop))?;
    let report = Report::new(&plan, &result, &runs, thresholds);
    Ok(Answer {
        document: report.document(),
        caveats: report.caveats.sentences(),
        is_expected: is_expected(&plan, &result) && !campaign::has_error(&runs),
    })
}

/// Runs the plan's points, and then those that the search adds to it.
fn execute<'a>(
    plan: &mut Plan,
    search: Option<&ThresholdSearch<'a>>,
    campaign: &mut Campaign<'_>,
) -> Result<(Sweep, RunTable, Option<Thresholds<'a>>), CliError> {
    let (result, mut runs) = plan.run(campaign);
    let Some(search) = search.filter(|_| !result.stopped) else { return Ok((result, runs, None)) };
    let onsets = search.run(plan, &mut runs, campaign)?;
    let stopped = campaign.is_stopped();
    let thresholds = (!stopped).then(|| Thresholds::new(search.checks, onsets, plan, &runs));
    Ok((Sweep { stopped, ..plan.judge(&runs) }, runs, thresholds))
}

/// Returns the exit code: 3 if a run panicked. 1 if runs are missing, no point meets the bounds, or the best point had
/// unexpected results.
pub fn exit_code(plan: &Plan, result: &Sweep, worlds: &RunTable) -> ExitCode {
    if let Some(code) = campaign::report_incomplete(&plan.candidates, worlds) {
        return code;
    }
    if result.stopped {
        return signals::stopped_code();
    }
    ExitCode::from(u8::from(!is_expected(plan, result)))
}

fn is_expected(plan: &Plan, result: &Sweep) -> bool {
    !result.is_infeasible(plan) && result.best.is_none_or(|best| result.points[best].unexpected == 0)
}

/// Minimum seeds for `--confirm`. With fewer, even winning on every seed is not statistically significant.
const CONFIRM_MIN: u64 = 6;

/// Splits `least:NAME` or `most:NAME` into the name and whether to minimize. The flag is `None` without a prefix.
fn split_direction(text: &str) -> (&str, Option<bool>) {
    let min = text.strip_prefix("least:").map(|name| (name, Some(true)));
    min.or(text.strip_prefix("most:").map(|name| (name, Some(false)))).unwrap_or((text, None))
}

/// Returns the sweep's objective, from `--minimize`, `--maximize`, or the first `--metric` with a `least:` or `most:`
/// prefix.
fn objective(args: &SweepArgs) -> Result<Option<Objective>, CliError> {
    let of = |metric: &str, minimize| Some(Objective { metric: metric.to_string(), minimize });
    for (option, text, minimize) in
        [("--minimize", &args.minimize, true), ("--maximize", &args.maximize, false)]
    {
        let Some((metric, direction)) = text.as_deref().map(split_direction) else { continue };
        if direction.is_some_and(|direction| direction != minimize) {
            let text = text.as_deref().unwrap_or_default();
            return Err(cli_error(format!(
                "{option} {text} asks for both; write --minimize {metric} or --maximize {metric}"
            )));
        }
        return Ok(of(metric, minimize));
    }
    let mut all = args.metric.iter().map(|text| split_direction(text));
    Ok(all.find_map(|(metric, direction)| of(metric, direction?)))
}

/// Returns the sweep's total number of runs and the scenario hash of each point.
pub fn planned(args: &SweepArgs) -> Result<(u64, Vec<String>), CliError> {
    let plan = plan(args)?;
    Ok(campaign::extent(&plan.candidates, &plan.seeds))
}

fn plan(args: &SweepArgs) -> Result<Plan, CliError> {
    let pareto = match args.pareto.as_slice() {
        [] => None,
        [a, b] if a == b => {
            return Err(cli_error(format!("--pareto requires two different metrics, not {a} twice")));
        }
        [a, b] => Some((a.clone(), b.clone())),
        _ => return Err(cli_error("--pareto requires two metrics, as in --pareto latency_ms_p99,messages")),
    };
    let spec = Spec {
        parameters: args.vary.iter().map(|parameter| parameter.text.clone()).collect(),
        latin: args.latin.map(|count| count as usize),
        design_seed: args.design_seed,
        metrics: args.metric.iter().map(|text| split_direction(text).0.to_string()).collect(),
        objective: objective(args)?,
        requirements: args.require.iter().map(|requirement| requirement.text.clone()).collect(),
        pareto,
    };
    if let Some(Objective { metric, minimize: false }) = &spec.objective
        && FailureRate::of_metric(metric).is_some()
    {
        return Err(cli_error(format!("{metric} counts failures; for the safest point, use --minimize")));
    }
    if (args.halving || args.confirm > 0) && spec.objective.is_none() {
        return Err(cli_error("--halving and --confirm require --minimize or --maximize"));
    }
    if (1..CONFIRM_MIN).contains(&args.confirm) {
        return Err(cli_error(format!(
            "--confirm requires at least {CONFIRM_MIN} seeds: --confirm {CONFIRM_MIN}"
        )));
    }
    let mut plan =
        Plan::new(&args.scenario.scenario, &args.scenario.set, spec, args.seeds.from..args.seeds.until)?;
    plan.halving = args.halving;
    plan.confirm = args.confirm;
    plan.part = args.shard.unwrap_or(SeedShard::WHOLE);
    Ok(plan)
}

/// Writes `sweep.json`, `runs.csv` and the sweep's report to `folder`.
pub fn write_result(folder: &Folder, report: &Report<'_>) -> Result<(), CliError> {
    folder.write("sweep.json", format!("{:#}\n", report.document()).as_bytes())?;
    tables::write_candidates(folder.path(), &report.plan.candidates, &report.plan.metrics(), report.runs);
    charts::write_sweep(report, folder.path())
}

/// Prints a sweep. `out` is the folder that has its files.
pub fn print(report: &Report<'_>, out: Option<&Path>, detail: Detail) -> Result<(), CliError> {
    if detail == Detail::Json {
        return terminal::print_json(&report.document());
    }
    terminal::print(&text::screen(report, out.is_some(), detail == Detail::All).to_string())?;
    campaign::announce_report(out);
    Ok(())
}
