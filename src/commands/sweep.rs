//! `squall sweep`: runs one scenario at many points in its parameter space.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::__private::goal::Objective;
use scenarios::__private::sweep::Plan;
use scenarios::__private::{
    Folder, Manifest, Parameter, Requirement, RunTable, SeedShard, Spec, Sweep, WORLDS,
};
use sim_core::__private::{mean_with_interval, number};

use crate::cli::arguments::{ScenarioArgs, Seeds, seeds};
use crate::cli::error::{CliError, cli_error};
use crate::cli::signals::{self, on_ctrl_c, quietly};
use crate::cli::{campaign, determinism_guard};
use crate::out_dir::{charts, tables};
use crate::terminal;
use crate::terminal::progress::ProgressMeter;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;

/// Options of `sweep`.
#[derive(Debug, Args)]
pub struct SweepArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Field to vary, with a range, as in path=5ms..50ms, or a list of values. Append :7 to a range for seven values,
    /// or :log for a logarithmic scale
    #[arg(long, value_name = "PATH=LOW..HIGH|V1,V2,…", required = true, add = crate::cli::complete::fields())]
    pub vary: Vec<Parameter>,
    /// Number of points in a Latin hypercube [default: the full grid]
    #[arg(long, value_name = "POINTS", value_parser = clap::value_parser!(u32).range(2..=1000))]
    pub latin: Option<u32>,
    /// Random seed for sampling the Latin hypercube
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub design_seed: u64,
    /// Additional metrics to report. Without --minimize or --maximize, least:NAME also minimizes that metric and
    /// most:NAME maximizes it
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub metric: Vec<String>,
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
    /// first round
    #[arg(long, value_name = "N|A..B", default_value = "20", value_parser = seeds)]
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
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs `squall sweep`.
pub fn sweep(args: &SweepArgs) -> Result<ExitCode, CliError> {
    let plan = plan(args)?;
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
    let folder = campaign::folder_or_defer(args.out.as_deref(), args.shard)?;
    let meter = ProgressMeter::new("runs");
    let mine = |hash: &str| plan.candidates.iter().any(|item| item.loaded.hash == hash);
    let mut campaign =
        campaign::open((folder.as_ref(), args.shard), WORLDS, (args.jobs, &meter, stopping), mine)?;
    let (result, worlds) = meter.follow(|| plan.run(&mut campaign));
    if let Some(folder) = folder.as_ref().filter(|_| plan.part != SeedShard::WHOLE) {
        campaign.close()?;
        return campaign::end_shard(folder, &Manifest::of_sweep(&args.scenario.set, &plan), result.stopped);
    }
    campaign::finish(&mut campaign, folder.as_ref(), |item| write_result(item, &plan, &result, &worlds));
    print(&plan, &result, &worlds, args.json)?;
    Ok(exit_code(&plan, &result, &worlds))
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
    let unsound = result.best.is_some_and(|best| result.points[best].unexpected > 0);
    ExitCode::from(u8::from(result.is_infeasible(plan) || unsound))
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
pub fn write_result(folder: &Folder, plan: &Plan, result: &Sweep, worlds: &RunTable) -> Result<(), CliError> {
    let caveats = campaign::caveats(&plan.candidates, worlds);
    folder.write(
        "sweep.json",
        format!("{:#}\n", campaign::with_caveats(result.document(plan), &caveats)).as_bytes(),
    )?;
    tables::write_candidates(folder.path(), &plan.candidates, &plan.metrics(), worlds);
    charts::write_sweep(plan, result, (&plan.listed_metrics(worlds), &caveats), folder.path())
}

/// Prints a sweep as text or JSON.
pub fn print(plan: &Plan, result: &Sweep, runs: &RunTable, json: bool) -> Result<(), CliError> {
    let caveats = campaign::caveats(&plan.candidates, runs);
    if json {
        terminal::print_json(&campaign::with_caveats(result.document(plan), &caveats))
    } else {
        terminal::print(&(summary(plan, result, runs) + &terminal::caveats::lines(caveats.sentences())))
    }
}

/// Maximum number of points listed. The rest are only counted.
const POINTS_SHOWN: usize = 40;

/// Formats a table of the first `POINTS_SHOWN` points, with each point's runs, metrics and remarks.
fn point_table(metrics: &[String], result: &Sweep) -> String {
    let columns = [vec![Left(0), Right(7)], vec![Right(26); metrics.len()], vec![Left(0)]].concat();
    let mut table = Table::new(0, &columns);
    table.row(["point", "runs"].into_iter().chain(metrics.iter().map(String::as_str)));
    for (index, point) in result.points.iter().enumerate().take(POINTS_SHOWN) {
        let mut row = vec![point.label.clone(), point.worlds.to_string()];
        row.extend(metrics.iter().map(|metric| match point.metrics.get(metric) {
            Some(value) => mean_with_interval(value.mean, value.ci95, value.runs, number),
            None => "–".into(),
        }));
        let remarks = [
            (result.best == Some(index)).then(|| "best".to_string()),
            result.front.contains(&index).then(|| "Pareto front".to_string()),
            (!point.breaks.is_empty()).then(|| format!("misses {}", point.breaks.join(", "))),
            (point.unexpected > 0).then(|| format!("{} unexpected results", point.unexpected)),
        ];
        row.push(remarks.into_iter().flatten().collect::<Vec<String>>().join("  "));
        table.row(row);
    }
    table.render()
}

fn summary(plan: &Plan, result: &Sweep, runs: &RunTable) -> String {
    let mut text = point_table(&plan.listed_metrics(runs), result);
    // Writing to a string does not fail.
    if result.points.len() > POINTS_SHOWN {
        let _ = writeln!(
            text,
            "… and {} more points; use --json or --out for the full list",
            result.points.len() - POINTS_SHOWN
        );
    }
    for (metric, effects) in &result.sensitivity {
        let _ = writeln!(
            text,
            "\n{metric} by parameter: standardized regression coefficient, first-order effect{}",
            effects.r_squared.map_or(String::new(), |r| format!(
                " (the linear fit explains {:.0}% of the variance)",
                100.0 * r
            ))
        );
        let mut table = Table::new(2, &[Left(0), Right(8), Right(6)]);
        for (parameter, (coefficient, share)) in
            plan.parameters.iter().zip(effects.coefficients.iter().zip(&effects.first_order))
        {
            let coefficient = coefficient.map_or("–".to_string(), |value| format!("{value:+.3}"));
            let share = share.map_or("–".to_string(), |share| format!("{share:.3}"));
            table.row([&parameter.path, &coefficient, &share]);
        }
        text.push_str(&table.render());
    }
    if result.stopped {
        text.push_str("\nstopped early: too few runs for a conclusion\n");
    }
    text.push('\n');
    for sentence in &result.conclusions {
        let _ = writeln!(text, "{sentence}");
    }
    text
}
