//! `squall capacity`: finds the highest load that meets an objective, healthy and after each single failure.

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::Log;
use studies::capacity::wording::amount;
use studies::capacity::{Control, DayCapacity, Study};
use studies::document::to_json;
use studies::options::metric_names::Completion;

use super::capacity_text::{report, screen, text};
use crate::cli::arguments::ScenarioArgs;
use crate::cli::error::CliError;
use crate::cli::signals::on_ctrl_c;
use crate::cli::study_options::CapacityOptions;
use crate::cli::{campaign, determinism_guard};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, deferred_errors};
use crate::terminal;
use crate::terminal::progress::ProgressMeter;

/// File name of the log of finished trials.
const LOG: &str = "capacity.jsonl";

/// Options of `capacity`.
#[derive(Debug, Args)]
pub struct CapacityArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// The question.
    #[command(flatten)]
    pub options: CapacityOptions,
    /// Write report.html, the charts capacity.svg and load.svg, and capacity.json to DIR; an interrupted study resumes from there
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
}

pub(in crate::commands) fn study(
    args: &CapacityArgs,
    on_completion: &dyn Fn(Completion<'_>),
) -> Result<Study, CliError> {
    Ok(Study::new(
        args.options.request(args.scenario.scenario.clone(), args.scenario.overrides.set.clone()),
        on_completion,
    )?)
}

/// Runs `squall capacity`. Exits with 1 if no load meets the objective without a failure, or that capacity is unknown.
pub fn capacity(args: &CapacityArgs) -> Result<ExitCode, CliError> {
    let study = study(args, &crate::cli::notes::completion)?;
    let folder = folder::open(args.out.as_deref(), Contents::Study("capacity.json"))?;
    let mut log = folder.as_ref().map(|folder| Log::open(folder, LOG)).transpose()?;
    log.iter().zip(&folder).for_each(|(log, folder)| campaign::announce_stored(log, folder, &|_| true));
    if let Some(code) = determinism_guard::check_sample([&study.loaded], study.seeds.start) {
        return Ok(code);
    }
    let (stop, meter) = (on_ctrl_c()?, ProgressMeter::new("searches"));
    let on_row = &|day: &DayCapacity| meter.announce(&format!("{}: {}", day.name, amount(day)));
    let control = Control { jobs: args.options.jobs, progress: &meter, on_row, stop, log: log.as_ref() };
    let found = meter.follow(|| study.run(control))?;
    deferred_errors::defer(log.iter_mut().try_for_each(Log::close));
    if found.days.is_empty() {
        say!("squall: stopped before the first result");
        return Ok(ExitCode::FAILURE);
    }
    let document = to_json(&found.document());
    let write = |folder: &Folder| {
        folder.write("capacity.json", format!("{document:#}\n").as_bytes())?;
        charts::write_capacity(
            &report(&found),
            &screen(&found).for_page(campaign::canonical_command()),
            folder.path(),
        )
    };
    let written = folder.as_ref().filter(|folder| deferred_errors::defer(write(folder)).is_some());
    if args.json {
        terminal::print_json(&document)
    } else {
        terminal::print(&text(&found, written.map(Folder::path)))
    }?;
    Ok(ExitCode::from(u8::from(!found.is_as_expected())))
}
