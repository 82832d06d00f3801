//! `squall explore`: runs many seeds, and reports failures and metric distributions.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use checks::__private::is_per_client;
use clap::{Args, ValueHint};
use scenarios::__private::{
    CHECK, CheckSpec, Explored, Folder, Manifest, RUNS, SeedRun, SeedShard, ValidScenario,
    explore_with_caveats,
};
use scenarios::{Exploration, Seeds};
use sim_core::__private::number;

use crate::cli::arguments::{self, ScenarioArgs};
use crate::cli::error::CliError;
use crate::cli::signals::{self, on_ctrl_c};
use crate::cli::{campaign, determinism_guard};
use crate::out_dir::{charts, tables};
use crate::terminal::progress::ProgressMeter;
use crate::terminal::table::Column::{Left, Right};
use crate::terminal::table::Table;
use crate::terminal::{self, phrases};

/// Options of `explore`.
#[derive(Debug, Args)]
pub struct ExploreArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Number of seeds, starting at 1, or a range A..B that excludes B
    #[arg(long, value_name = "N|A..B", default_value = "100", value_parser = arguments::seeds)]
    pub seeds: arguments::Seeds,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Run shard I of N, counted from 0; `squall merge` combines the shards. Exits 0 even if a check fails
    #[arg(long, value_name = "I/N", requires = "out")]
    pub shard: Option<SeedShard>,
    /// Write the summary of each run (runs.csv) and the distributions to DIR
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs a scenario with many seeds.
pub fn explore(args: &ExploreArgs) -> Result<ExitCode, CliError> {
    let loaded = scenarios::__private::load(&args.scenario.scenario, &args.scenario.set)?;
    // `check_sample` prints those of programs.
    if loaded.scenario.model.external().is_none() {
        loaded.notes.iter().for_each(|note| say!("squall: {note}"));
    }
    let range = args.seeds.from..args.seeds.until;
    say!("squall: {} with seeds {} to {}", loaded.name, range.start, range.end - 1);
    if let Some(code) = determinism_guard::check_sample([&loaded], range.start) {
        return Ok(code);
    }
    let part = args.shard.unwrap_or(SeedShard::WHOLE);
    let seeds = Seeds::of(part, range.start, range.clone());
    let stopping = on_ctrl_c()?;
    let folder = campaign::folder_or_defer(args.out.as_deref(), args.shard)?;
    let meter = ProgressMeter::new("runs");
    let runner = (args.jobs, &meter, stopping);
    let mut campaign =
        campaign::open((folder.as_ref(), args.shard), RUNS, runner, |hash| hash == loaded.hash)?;
    let result = meter.follow(|| explore_with_caveats(&loaded, &seeds, &mut campaign));
    if let Some(code) = determinism_guard::confirm_exploration(&loaded, &result.found) {
        return Ok(code);
    }
    if let Some(folder) = folder.as_ref().filter(|_| part != SeedShard::WHOLE) {
        campaign.close()?;
        let manifest = Manifest::of_exploration(&args.scenario.scenario, &loaded, range, part);
        return campaign::end_shard(folder, &manifest, result.found.stopped);
    }
    let written =
        campaign::finish(&mut campaign, folder.as_ref(), |out_dir| write_result(out_dir, &loaded, &result));
    print(&loaded, &result, written, args.json)?;
    Ok(exit_code(&result.found))
}

/// Returns the exit code: 3 if a run panicked, 1 if the results are unexpected or incomplete.
pub fn exit_code(result: &Exploration) -> ExitCode {
    if result.runs.iter().any(|run| run.result.is_err()) {
        return ExitCode::from(3);
    }
    if result.stopped { signals::stopped_code() } else { ExitCode::from(u8::from(!result.as_expected)) }
}

/// Writes `explore.json`, `runs.csv` and the exploration's report to `folder`.
pub fn write_result(folder: &Folder, loaded: &ValidScenario, result: &Explored) -> Result<(), CliError> {
    folder.write("explore.json", format!("{:#}\n", result.to_json()).as_bytes())?;
    tables::write_exploration(folder.path(), &result.found);
    charts::write_exploration(loaded, result, folder.path())
}

/// Prints an exploration as text or JSON.
pub fn print(
    loaded: &ValidScenario,
    result: &Explored,
    out: Option<&Path>,
    json: bool,
) -> Result<(), CliError> {
    if json {
        terminal::print_json(&result.to_json())
    } else {
        terminal::print(&summary(loaded, result, out))
    }
}

/// Maximum number of failures listed. The rest are only counted.
const FAILURES_SHOWN: usize = 10;

/// Selects the failed runs to list, sorted by seed. Each check's first failure has priority, so that common failures do
/// not hide rare ones.
fn failures_to_list(result: &Exploration) -> Vec<&SeedRun> {
    let mut known: BTreeSet<&str> = BTreeSet::new();
    let (mut first, mut others) = (Vec::new(), Vec::new());
    for run in result.runs.iter().filter(|run| run.is_failure()) {
        let is_first = match &run.result {
            Err(_) => known.insert("panic"),
            Ok(summary) => {
                let failed = summary.failed.iter().filter(|check| check.is_fail());
                failed.map(|check| known.insert(&check.name)).max() == Some(true)
            }
        };
        if is_first { first.push(run) } else { others.push(run) }
    }
    let mut shown: Vec<&SeedRun> = first.into_iter().chain(others).take(FAILURES_SHOWN).collect();
    shown.sort_by_key(|run| run.seed);
    shown
}

/// Formats each check that was undecided in some runs, with a count and a reason.
fn undecided(result: &Exploration) -> String {
    let mut checks: BTreeMap<&str, (u64, &str)> = BTreeMap::new();
    for summary in result.runs.iter().filter_map(|run| run.result.as_ref().ok()) {
        // Skip the resource limit check, which is listed separately. Also skip `sometimes` checks, which need just one
        // of the runs to reach their mark.
        let open = summary.failed.iter().filter(|check| !check.is_fail());
        for check in
            open.filter(|check| check.name != CHECK && CheckSpec::sometimes_mark(&check.name).is_none())
        {
            checks.entry(&check.name).or_insert((0, &check.detail)).0 += 1;
        }
    }
    let runs = result.runs.len();
    let line = |(name, (count, reason)): (&str, (u64, &str))| {
        format!("  {name}: unknown in {count} of {runs} runs: {reason}\n")
    };
    checks.into_iter().map(line).collect()
}

/// Formats the number of runs that failed or are undecided, and lists the first of them.
pub fn verdicts(
    loaded: &ValidScenario,
    Explored { found: result, caveats, properties }: &Explored,
) -> String {
    let mut text = String::new();
    let expected = loaded.expectation(result.as_expected);
    let is_open = |run: &&SeedRun| {
        let failed = run.result.as_ref().map(|summary| summary.failed.as_slice()).unwrap_or_default();
        !failed.is_empty() && !failed.iter().any(|check| check.is_fail())
    };
    let open = match result.runs.iter().filter(is_open).count() {
        0 => String::new(),
        count => format!(", {count} undecided"),
    };
    // Writing to a string does not fail.
    let _ = writeln!(
        text,
        "{}: {} runs, {} failed{open} ({expected})",
        loaded.name,
        result.runs.len(),
        result.failed()
    );
    for reason in &result.unexpected {
        let _ = writeln!(text, "  {reason}");
    }
    if result.stopped {
        let _ = writeln!(text, "stopped early: the results cover only the finished runs");
    }
    for run in failures_to_list(result) {
        let reasons = match &run.result {
            Err(panic) => vec![format!("panic: {panic}")],
            Ok(summary) => {
                let failed = summary.failed.iter().filter(|check| check.is_fail());
                failed.map(|check| format!("{}: {}", check.name, check.detail)).collect::<Vec<_>>()
            }
        };
        let _ = writeln!(
            text,
            "  seed {}: {}\n    {}",
            run.seed,
            reasons.join("; "),
            result.replay_command(run.seed)
        );
    }
    text.push_str(&at_limits(result));
    if result.failed() > FAILURES_SHOWN as u64 {
        let _ = writeln!(
            text,
            "  … and {} more; use --json or --out for the full list",
            result.failed() - FAILURES_SHOWN as u64
        );
    }
    text + &undecided(result) + &properties.summary() + &terminal::caveats::lines(caveats.sentences())
}

/// Formats an exploration, with the failures last so that they stay on the screen. `out` is the folder that has its files.
pub fn summary(loaded: &ValidScenario, explored: &Explored, out: Option<&Path>) -> String {
    let result = &explored.found;
    let mut text = table(result);
    let plain = result.marks.iter().filter(|(name, _)| loaded.scenario.model.property(name).is_none());
    let marks: Vec<String> = plain.map(|(name, count)| format!("{name} {count}")).collect();
    if !marks.is_empty() {
        let (behaviours, chance) = result.behaviours();
        let _ = writeln!(text, "\nmarks  {}", marks.join(", "));
        let _ =
            writeln!(text, "{}", phrases::behaviours(behaviours, chance, result.runs.len() as u64, "seed"));
    }
    if let Some(dir) = out {
        let _ = writeln!(text, "\nWritten: {}", dir.display());
    }
    text + "\n" + &verdicts(loaded, explored)
}

/// Lists the seeds whose runs stopped at a resource limit.
fn at_limits(result: &Exploration) -> String {
    let ended = result.runs.iter().filter_map(|run| {
        let checks = &run.result.as_ref().ok()?.failed;
        checks.iter().find(|check| check.name == CHECK).map(|limit| (run.seed, &limit.detail))
    });
    let ended: Vec<_> = ended.collect();
    let line = |(seed, reason): &(u64, &String)| format!("  seed {seed}: UNKNOWN, {reason}\n");
    let more = ended.len().saturating_sub(FAILURES_SHOWN);
    let more = if more > 0 { format!("  … and {more} more stopped at a limit\n") } else { String::new() };
    ended.iter().take(FAILURES_SHOWN).map(line).collect::<String>() + &more
}

/// Formats the table of metric distributions, omitting per-client metrics and metrics that are always zero, except
/// availability.
fn table(result: &Exploration) -> String {
    let (zero, other): (Vec<_>, Vec<_>) = result
        .metrics
        .iter()
        .partition(|(name, s)| s.min == 0.0 && s.max == 0.0 && !name.starts_with("availability"));
    let (clients, shown): (Vec<_>, Vec<_>) = other.into_iter().partition(|(name, _)| is_per_client(name));
    let mut table = Table::new(0, &[Left(0), Right(12), Right(9), Right(11)]);
    table.row(["metric", "mean", "± 95%", "min", "p50", "p90", "p99", "max"]);
    for (name, s) in shown {
        let cells = [s.mean, s.ci95, s.min, s.p50, s.p90, s.p99, s.max].map(number);
        table.row([name].into_iter().chain(&cells));
    }
    format!("{}{}", table.render(), phrases::omitted_note(0, zero.len(), clients.len()))
}
