//! `squall capacity`: finds the highest load that meets an objective, healthy and after each single failure.

use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;

use clap::{Args, ValueHint};
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::Log;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::parallel::with_jobs;
use serde_json::{Value, json};
use studies::capacity::{Capacity, CapacityPlan, DayCapacity};
use studies::compare::reservations::unknown_json;
use studies::options::goal::Requirement;

use super::capacity_method::{doubts, method};
use super::capacity_table::amount;
use super::capacity_text::{caveats, conclusions, report, text};
use crate::cli::arguments::{ScenarioArgs, Seeds, seeds};
use crate::cli::error::{CliError, cli_error};
use crate::cli::signals::on_ctrl_c;
use crate::cli::{campaign, determinism_guard};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, deferred_errors};
use crate::study::answer::Answer;
use crate::terminal;
use crate::terminal::progress::ProgressMeter;

const SEEDS_MAX: u64 = 1_000;

/// File name of the log of finished trials.
const LOG: &str = "capacity.jsonl";

/// Options of `capacity`.
#[derive(Debug, Args)]
pub struct CapacityArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// The objective, as in latency_ms_p99<=300ms or availability>=99.9%; repeatable [default: the scenario's checks
    /// Objective, Available and Latency]
    #[arg(long, value_name = "METRIC<BOUND", add = crate::cli::complete::metrics())]
    pub require: Vec<Requirement>,
    /// Try no failures
    #[arg(long)]
    pub healthy: bool,
    /// Most seeds for a row, starting at 1, or a range A..B that excludes B. A 95% interval requires 6
    #[arg(long, value_name = "N|A..B", default_value = "6", value_parser = seeds)]
    pub seeds: Seeds,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
    /// Write report.html, the charts capacity.svg and load.svg, and capacity.json to DIR; an interrupted study resumes from there
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs `squall capacity`. Exits with 1 if no load meets the objective, even without a failure.
pub fn capacity(args: &CapacityArgs) -> Result<ExitCode, CliError> {
    let loaded = load(args)?;
    let folder = folder::open(args.out.as_deref(), Contents::Study("capacity.json"))?;
    let log = folder.as_ref().map(|folder| Log::open(folder, LOG)).transpose()?;
    log.iter().zip(&folder).for_each(|(log, folder)| campaign::announce_stored(log, folder, &|_| true));
    if let Some(code) = determinism_guard::check_sample([&loaded], args.seeds.from) {
        return Ok(code);
    }
    let (stop, meter) = (on_ctrl_c()?, ProgressMeter::new("searches"));
    let on_row = &|day: &DayCapacity| meter.announce(&format!("{}: {}", day.name, amount(day)));
    let plan = CapacityPlan { progress: &meter, on_row, log: log.as_ref(), ..plan(args, &loaded, stop) };
    let found = meter.follow(|| with_jobs(args.jobs, || plan.run()))?;
    deferred_errors::defer(log.iter().try_for_each(Log::close));
    let Some(healthy) = found.days.first() else {
        say!("squall: stopped before the first result");
        return Ok(ExitCode::FAILURE);
    };
    let document = document(&found);
    let write = |folder: &Folder| {
        folder.write("capacity.json", format!("{document:#}\n").as_bytes())?;
        charts::write_capacity(&report(&found), folder.path())
    };
    let written = folder.as_ref().filter(|folder| deferred_errors::defer(write(folder)).is_some());
    if args.json {
        terminal::print_json(&document)
    } else {
        terminal::print(&text(&found, written.map(Folder::path)))
    }?;
    Ok(ExitCode::from(u8::from(found.stopped || healthy.capacity.is_none())))
}

/// Finds the capacity without output.
pub fn answer(args: &CapacityArgs, stop: &AtomicBool) -> Result<Answer, CliError> {
    let loaded = load(args)?;
    determinism_guard::sample(&[&loaded], args.seeds.from).map_err(cli_error)?;
    let found = with_jobs(args.jobs, || plan(args, &loaded, stop).run())?;
    Ok(Answer {
        document: document(&found),
        caveats: caveats(&found).sentences().into_iter().chain(doubts(&found)).collect(),
        is_expected: found.days.first().is_some_and(|healthy| healthy.capacity.is_some()),
    })
}

fn load(args: &CapacityArgs) -> Result<ValidScenario, CliError> {
    if args.seeds.until - args.seeds.from > SEEDS_MAX {
        return Err(cli_error(format!(
            "each seed is a search of many runs; use at most --seeds {SEEDS_MAX}"
        )));
    }
    Ok(scenarios::resolve::load(&args.scenario.scenario, &args.scenario.set)?)
}

fn plan<'a>(args: &'a CapacityArgs, loaded: &'a ValidScenario, stop: &'a AtomicBool) -> CapacityPlan<'a> {
    CapacityPlan {
        loaded,
        bounds: &args.require,
        seeds: args.seeds.from..args.seeds.until,
        only_healthy: args.healthy,
        progress: &(),
        on_row: &|_| {},
        stop,
        log: None,
    }
}

fn document(found: &Capacity) -> Value {
    json!({
        "schema": 1,
        "scenario": found.scenario,
        "objective": found.objective,
        "load": found.load,
        "seeds": found.seeds,
        "days": found.days,
        "stall": found.stall,
        "curve": found.curve,
        "untried": found.untried,
        "unknowns": found.unknowns.iter().map(unknown_json).collect::<Vec<_>>(),
        "conclusions": conclusions(found),
        "method": method(found),
        "caveats": caveats(found).to_json(),
        "stopped": found.stopped,
    })
}
