//! `squall compare`: runs candidates on the same seeds and reports which is better, by how much, and with what
//! confidence.

mod junit;
mod overview;
pub(crate) mod phase_table;

use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

use checks::__private::metric::is_latency;
use clap::{Args, ValueHint};
use scenarios::__private::compare::Plan;
use scenarios::__private::{
    Candidate, Comparison, Folder, Gate, MARGIN, Manifest, Metric, Requirement, RunTable, SeedShard, Vary,
    WORLDS, candidates, direction_name, reject_duplicates, sources,
};
use serde_json::Value;
use sim_core::__private::{mean_with_interval, number, percent_trimmed};
use sim_core::Ratio;

use crate::cli::arguments::{LimitArgs, Seeds, seeds};
use crate::cli::error::{CliError, cli_error};
use crate::cli::signals::{self, on_ctrl_c, quietly};
use crate::cli::{campaign, determinism_guard};
use crate::out_dir::{charts, deferred_errors, tables};
use crate::terminal::progress::ProgressMeter;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;
use crate::terminal::{self, phrases};

/// Options of `compare`.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// Scenarios to compare, or one comparison such as compare/jitter: library names or files. A single scenario is
    /// compared with the variants that its header comment suggests
    #[arg(value_name = "SCENARIO", required = true, value_hint = ValueHint::FilePath, add = crate::cli::complete::comparisons())]
    pub scenarios: Vec<String>,
    /// Override a field in every candidate, as in cluster.nodes=7; repeatable
    #[arg(long = "set", value_name = "PATH=VALUE", add = crate::cli::complete::fields())]
    pub set: Vec<String>,
    /// Resource limits for each run.
    #[command(flatten)]
    pub limits: LimitArgs,
    /// Create a candidate for each value of a field; repeat for a grid over several fields
    #[arg(long, value_name = "PATH=V1,V2,…", add = crate::cli::complete::fields())]
    pub vary: Vec<Vary>,
    /// Metrics to compare; write least:NAME (lower is better) or most:NAME (higher is better) if squall does not know
    /// which is better [default: the comparison's, else a summary of all]
    #[arg(long, value_name = "NAME", value_delimiter = ',', add = crate::cli::complete::metrics())]
    pub metric: Vec<String>,
    /// Print a table for every metric, instead of a summary of one screen
    #[arg(long, conflicts_with = "metric")]
    pub all: bool,
    /// Bound that the recommended candidate must meet, as in availability>=99.9%; repeatable. The first --metric ranks
    /// the candidates that meet every bound
    #[arg(long = "require", value_name = "METRIC<BOUND", add = crate::cli::complete::metrics())]
    pub require: Vec<Requirement>,
    /// Largest regression allowed from the baseline, as in latency_ms_p99<=+5% or availability>=-0.001; repeatable.
    /// Exits 1 if a candidate regresses by more, else 0
    #[arg(long = "gate", value_name = "METRIC<=+BOUND", conflicts_with = "shard", add = crate::cli::complete::metrics())]
    pub gate: Vec<Gate>,
    /// Write each --gate as a test case to FILE, in the JUnit format of CI systems
    #[arg(long, value_name = "FILE", requires = "gate", value_hint = ValueHint::FilePath)]
    pub junit: Option<PathBuf>,
    /// Baseline candidate, by its label or its position from 1 [default: the comparison's, else the first]
    #[arg(long, value_name = "LABEL|N")]
    pub baseline: Option<String>,
    /// Number of seeds, starting at 1, or a range A..B that excludes B. With --precision: the seeds to run before more
    /// are added [default: the comparison's, else 100]
    #[arg(long, value_name = "N|A..B", value_parser = seeds)]
    pub seeds: Option<Seeds>,
    /// Add seeds until every confidence interval is at most ±SHARE of the baseline's mean, as in 2%; 0% adds none
    /// [default: the comparison's, else 0%]
    #[arg(long, value_name = "SHARE")]
    pub precision: Option<Ratio>,
    /// Recommend a smaller or cheaper candidate if it is worse than the best by at most SHARE [default: the
    /// comparison's, else 2%]
    #[arg(long, value_name = "SHARE")]
    pub margin: Option<Ratio>,
    /// Maximum number of seeds with --precision
    #[arg(long, value_name = "N", default_value_t = 100_000)]
    pub seeds_max: u64,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Run shard I of N, counted from 0; `squall merge` combines the shards. Exits 0 even if a check fails
    #[arg(long, value_name = "I/N", requires = "out")]
    pub shard: Option<SeedShard>,
    /// Store finished runs, their table (runs.csv), the result and the charts in DIR; an interrupted comparison resumes from there
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Also write trade-off charts for slides to DIR/slides, with large text, in light and dark themes
    #[arg(long, requires = "out", conflicts_with = "shard")]
    pub slides: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs `squall compare`.
pub fn compare(args: &CompareArgs) -> Result<ExitCode, CliError> {
    let plan = plan(args)?;
    if let Some(code) =
        determinism_guard::check_sample(plan.candidates.iter().map(|item| &item.loaded), plan.seeds.start)
    {
        return Ok(code);
    }
    quietly(|| plan.check_metrics())?;
    let labels: Vec<&str> = plan.candidates.iter().map(|candidate| candidate.label.as_str()).collect();
    let until = plan.precision.map_or(String::new(), |share| format!(" and more, until ±{}%", 100.0 * share));
    say!(
        "squall: {} candidates with seeds {} to {}{until}: {}",
        labels.len(),
        plan.seeds.start,
        plan.seeds.end - 1,
        labels.join(" | ")
    );
    let stopping = on_ctrl_c()?;
    let folder = campaign::folder_or_defer(args.out.as_deref(), args.shard)?;
    let meter = ProgressMeter::new("runs");
    let mine = |hash: &str| plan.candidates.iter().any(|item| item.loaded.hash == hash);
    let mut campaign =
        campaign::open((folder.as_ref(), args.shard), WORLDS, (args.jobs, &meter, stopping), mine)?;
    let (result, worlds) = meter.follow(|| plan.run(&mut campaign));
    let manifest = Manifest::of_comparison(&args.scenarios, &args.set, &args.vary, &plan);
    let result = manifest.name_comparison(&plan, result).gated(&args.gate, &worlds);
    if let Some(folder) = folder.as_ref().filter(|_| plan.part != SeedShard::WHOLE) {
        campaign.close()?;
        return campaign::end_shard(folder, &manifest, result.stopped);
    }
    campaign::finish(&mut campaign, folder.as_ref(), |item| {
        write_result(item, &plan, &result, &worlds, args.slides)
    });
    if let Some(path) = &args.junit {
        deferred_errors::defer(junit::write(path, &result));
    }
    print(&plan, &result, &worlds, args.json, args.all)?;
    Ok(exit_code(&plan, &result, &worlds))
}

/// Returns the exit code: 3 if a run panicked, 1 if runs are missing or a candidate fails a gate. Without gates, also 1
/// if a result is unexpected or no candidate meets the bounds.
pub fn exit_code(plan: &Plan, result: &Comparison, worlds: &RunTable) -> ExitCode {
    if let Some(code) = campaign::report_incomplete(&plan.candidates, worlds) {
        return code;
    }
    if result.stopped {
        return signals::stopped_code();
    }
    let is_well = match result.passages.as_slice() {
        [] => result.is_as_expected() && !result.breaks_bounds(),
        passages => passages.iter().all(|gate| gate.passes),
    };
    ExitCode::from(u8::from(!is_well))
}

/// Returns the total number of runs (`None` with `--precision`, which adds runs as needed) and the candidates' scenario
/// hashes.
pub fn planned(args: &CompareArgs) -> Result<(Option<u64>, Vec<String>), CliError> {
    let plan = plan(args)?;
    let (runs, hashes) = campaign::extent(&plan.candidates, &plan.seeds);
    Ok((plan.precision.is_none().then_some(runs), hashes))
}

/// Builds the plan from the command line, with defaults from the comparison file.
fn plan(args: &CompareArgs) -> Result<Plan, CliError> {
    let (sources, settings) = sources(&args.scenarios)?;
    let candidates = candidates(&sources, &args.set, &args.vary)?;
    // Allow identical candidates with `--gate`: a CI job may test a change that does not affect the scenario.
    if args.gate.is_empty() {
        reject_duplicates(&candidates)?;
    }
    // `--gate` needs an explicit candidate, not the variants that the scenario's header comment suggests.
    let is_alone = sources.len() == 1 && args.vary.is_empty() && sources[0].vary.is_empty();
    if is_alone && !args.gate.is_empty() {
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
    if precision.is_some() && metrics.is_empty() {
        return Err(cli_error("--precision requires --metric"));
    }
    if precision.is_some() && seeds.end - seeds.start < FIRST_STAGE_MIN {
        return Err(cli_error(format!(
            "--precision requires --seeds {FIRST_STAGE_MIN} or more; with fewer, the interval may cover less than 95%"
        )));
    }
    if precision.is_some() && args.seeds_max < seeds.end - seeds.start {
        return Err(cli_error(format!(
            "--seeds-max {} is below the number of --seeds; raise it",
            args.seeds_max
        )));
    }
    Ok(Plan {
        baseline: baseline(&candidates, args.baseline.as_deref().or(settings.baseline.as_deref()))?,
        candidates,
        metrics,
        bounds,
        seeds,
        precision,
        seeds_max: args.seeds_max,
        part: args.shard.unwrap_or(SeedShard::WHOLE),
        margin: args.margin.map(|share| share.get()).or(settings.margin).unwrap_or(MARGIN),
    })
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

/// Writes `compare.json`, `runs.csv` and the comparison's report to `folder`.
pub fn write_result(
    folder: &Folder,
    plan: &Plan,
    result: &Comparison,
    worlds: &RunTable,
    slides: bool,
) -> Result<(), CliError> {
    folder.write("compare.json", format!("{:#}\n", document(plan, result, worlds)).as_bytes())?;
    let asked: Vec<String> = plan.all_metrics().into_iter().map(|metric| metric.name).collect();
    tables::write_candidates(folder.path(), &plan.candidates, &asked, worlds);
    charts::write_comparison(result, &campaign::caveats(&plan.candidates, worlds), folder.path(), slides)
}

/// Prints a comparison as text or JSON. With `all`, the text has a table for each of its metrics.
pub fn print(
    plan: &Plan,
    result: &Comparison,
    runs: &RunTable,
    json: bool,
    all: bool,
) -> Result<(), CliError> {
    if json {
        terminal::print_json(&document(plan, result, runs))
    } else {
        terminal::print(&summary(plan, result, runs, all))
    }
}

fn document(plan: &Plan, result: &Comparison, runs: &RunTable) -> Value {
    let mut document = campaign::with_caveats(result.to_json(), &campaign::caveats(&plan.candidates, runs));
    for candidate in 0..result.labels.len() {
        document["candidates"][candidate]["error_rate"] = error_rate(result, runs, candidate).into();
    }
    document
}

/// Returns the mean share of a candidate's operations that did not succeed.
fn error_rate(result: &Comparison, runs: &RunTable, candidate: usize) -> Option<f64> {
    let rates = runs.values(&result.seeds, candidate, "error_rate").filter(|rates| !rates.is_empty())?;
    Some(rates.iter().sum::<f64>() / rates.len() as f64)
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

/// Formats a comparison: in detail with selected metrics or `all`, and otherwise as a summary.
fn summary(plan: &Plan, result: &Comparison, runs: &RunTable, all: bool) -> String {
    let caveats = terminal::caveats::lines(campaign::caveats(&plan.candidates, runs).sentences());
    let mut text = String::new();
    // Writing to a string does not fail.
    let _ =
        writeln!(text, "{} seeds, each run with all {} candidates", result.seeds.len(), result.labels.len());
    if result.stopped {
        let _ =
            writeln!(text, "stopped early: the results cover only the seeds before the first unfinished one");
    }
    if let Some(table) = phase_table::table(result).filter(|_| !all) {
        let sentence = phrases::wrapped(&phase_table::trade_off(&table), "");
        let (words, count) = (phase_table::format_table(&table), result.metrics.len());
        let _ = write!(
            text,
            "\n{words}\n{sentence}\n{caveats}\n{count} metrics in detail: add --metric NAME, or --json\n"
        );
        return text;
    }
    text.push_str(&if plan.metrics.is_empty() && !all {
        overview::overview(plan, result, &caveats)
    } else {
        details(result, runs, &caveats)
    });
    if let Some(command) = result.metastable_command() {
        let _ = writeln!(text, "With more load or longer faults: {command}");
    }
    text
}

/// Formats a table for each metric, and the conclusions.
fn details(result: &Comparison, runs: &RunTable, caveats: &str) -> String {
    let mut text = String::new();
    let error_rates: Vec<f64> =
        (0..result.labels.len()).map(|c| error_rate(result, runs, c).unwrap_or(0.0)).collect();
    for (name, metric) in &result.metrics {
        let better = match direction_name(metric.better) {
            "unknown" => String::new(),
            way => format!(" ({way} is better)"),
        };
        let _ = writeln!(text, "\n{name}{better}");
        let mut table = Table::new(2, &[Left(0), Right(11), Right(10), Right(10), Right(0)]);
        // A latency leaves out the operations that failed.
        let shows_failures = is_latency(name) && error_rates.iter().any(|rate| *rate > 0.0);
        let head = ["candidate", "mean", "p50", "p99", "difference from baseline", "less / more"];
        table.row(head.into_iter().chain(shows_failures.then_some("failed")));
        for (c, label) in result.labels.iter().enumerate() {
            let stats = &metric.candidates[c];
            let [mean, p50, p99] = [stats.mean, stats.p50, stats.p99].map(number);
            let (difference, worlds) = if c == result.baseline {
                ("baseline".to_string(), String::new())
            } else {
                let d = &metric.differences[c];
                let sign = if d.mean > 0.0 { "+" } else { "" };
                (
                    format!("{sign}{}", mean_with_interval(d.mean, d.ci95, d.worlds, number)),
                    format!("{} / {}", d.smaller, d.greater),
                )
            };
            let failed = shows_failures.then(|| percent_trimmed(error_rates[c], 3));
            table.row([label, &mean, &p50, &p99, &difference, &worlds].into_iter().chain(&failed));
        }
        text.push_str(&table.render());
    }
    let _ = write!(text, "\n{caveats}");
    for sentence in &result.conclusions {
        let _ = writeln!(text, "{sentence}");
    }
    text
}
