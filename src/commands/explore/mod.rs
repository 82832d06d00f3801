//! `squall explore`: runs many seeds, and reports failures and metric distributions.

pub(crate) mod text;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use bugs::hunt::is_hunted;
use clap::{Args, ValueHint};
use reports::data::answer::Answer;
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::RUNS;
use scenarios::campaigns::seeds::{SeedShard, Seeds};
use scenarios::explore::Exploration;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::replay::command;

use crate::cli::arguments::{self, Detail, ScenarioArgs};
use crate::cli::error::CliError;
use crate::cli::signals::{self, on_ctrl_c};
use crate::cli::{campaign, determinism_guard, notes};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, tables};
use crate::shards::Manifest;
use crate::terminal;
use crate::terminal::progress::ProgressMeter;
use crate::terminal::screen::Screen;
use text::summary;

/// Options of `explore`.
#[derive(Debug, Args)]
pub struct ExploreArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Further metrics and checks.
    #[command(flatten)]
    pub measure: crate::cli::arguments::MeasureArgs,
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
    /// Print every metric, mark and failure, instead of a summary of one screen
    #[arg(long)]
    pub all: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs a scenario with many seeds.
pub fn explore(args: &ExploreArgs) -> Result<ExitCode, CliError> {
    let loaded = scenarios::resolve::load(&args.scenario.scenario, &args.scenario.overrides.set)?;
    notes::requested(&loaded);
    // `check_sample` prints those of programs.
    if loaded.scenario.model.external().is_none() {
        notes::beside_caveats(&loaded, args.json);
    }
    let folder = folder::open(args.out.as_deref(), Contents::of_study("explore.json", args.shard.is_some()))?;
    let range = args.seeds.from..args.seeds.until;
    say!("squall: {} with seeds {} to {}", loaded.name, range.start, range.end - 1);
    if let Some(code) = determinism_guard::check_sample([&loaded], range.start) {
        return Ok(code);
    }
    let part = args.shard.unwrap_or(SeedShard::WHOLE);
    let seeds = Seeds::of(part, range.start, range.clone());
    let stopping = on_ctrl_c()?;
    let meter = ProgressMeter::new("runs");
    let runner = (args.jobs, &meter, stopping);
    let mut campaign = campaign::open(folder.as_ref(), RUNS, runner, |hash| hash == loaded.hash)?;
    let mut result = meter.follow(|| scenarios::explore::explore(&loaded, &seeds, &mut campaign));
    if let Some(code) = determinism_guard::confirm_exploration(&loaded, &result) {
        return Ok(code);
    }
    if let Some(folder) = folder.as_ref().filter(|_| part != SeedShard::WHOLE) {
        campaign.close()?;
        let manifest = Manifest::of_exploration(&args.scenario.scenario, &loaded, range, part);
        return campaign::end_shard(folder, &manifest, result.stopped);
    }
    result.look_behind(&loaded, args.jobs, stopping);
    bugs::regressions::settle_exploration(&loaded, &mut result);
    let written =
        campaign::finish(&mut campaign, folder.as_ref(), |out_dir| write_result(out_dir, &loaded, &result));
    print(&loaded, &result, written, Detail::of(args.json, args.all))?;
    Ok(exit_code(&result))
}

/// Returns the exit code: 3 if a run panicked, 1 if the results are unexpected or incomplete.
pub fn exit_code(result: &Exploration) -> ExitCode {
    if result.tally.panics > 0 {
        return ExitCode::from(3);
    }
    if result.stopped { signals::stopped_code() } else { ExitCode::from(u8::from(!result.as_expected)) }
}

/// Writes `explore.json`, `runs.csv` and the exploration's report to `folder`.
pub fn write_result(folder: &Folder, loaded: &ValidScenario, result: &Exploration) -> Result<(), CliError> {
    folder.write_with("explore.json", |out| terminal::write_json(out, &result.document()))?;
    tables::write_exploration(folder.path(), result);
    let seeds = result.runs.seeds();
    let seeds =
        seeds.map_or_else(String::new, |seeds| format!(" --seeds {}..{}", seeds.start(), seeds.end() + 1));
    let mut screen = screen(loaded, result, false);
    screen.caveats.extend(loaded.scenario.model.caveat().map(String::from));
    let answer = screen.for_page(command("explore", &loaded.name, &loaded.overrides, None) + &seeds);
    charts::write_exploration(
        loaded,
        result,
        &Answer { verdict: Some(result.verdict()), ..answer },
        folder.path(),
    )
}

/// Prints an exploration as text or JSON.
pub fn print(
    loaded: &ValidScenario,
    result: &Exploration,
    out: Option<&Path>,
    detail: Detail,
) -> Result<(), CliError> {
    if detail == Detail::Json {
        return terminal::print_json(&result.document());
    }
    let mut screen = screen(loaded, result, detail == Detail::All);
    if detail == Detail::Screen {
        screen.suggest("details", "add --all for every metric, or --out DIR for charts");
    }
    let written = out.map_or(String::new(), |dir| format!("Written: {}\n", dir.display()));
    terminal::print(&(screen.to_string() + &written))
}

/// Returns the summary, and the command that looks deeper.
fn screen(loaded: &ValidScenario, result: &Exploration, all: bool) -> Screen {
    let mut screen = summary(loaded, result, all);
    match result.tally.first_of_kind.first() {
        Some(run) => screen.suggest_run("why it fails", "diagnose", loaded, run.seed),
        None if loaded.scenario.checks.iter().any(is_hunted) => {
            screen.suggest("rarer bugs", command("hunt", &loaded.name, &loaded.overrides, None));
        }
        None => {}
    }
    screen
}
