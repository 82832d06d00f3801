//! `squall sweep`: runs one scenario at many points in its parameter space.

pub(crate) mod points;
mod text;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::WORLDS;
use scenarios::campaigns::seeds::SeedShard;
use studies::document::to_json;
use studies::options::metric_names::Completion;
use studies::sweep::Findings;
use studies::sweep::study::{Request, Study};

use crate::cli::arguments::{Detail, ScenarioArgs};
use crate::cli::error::CliError;
use crate::cli::signals::{self, on_ctrl_c, quietly};
use crate::cli::study_options::SweepOptions;
use crate::cli::{campaign, determinism_guard, notes};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, tables};
use crate::shards::Manifest;
use crate::terminal;
use crate::terminal::progress::ProgressMeter;

/// Options of `sweep`.
#[derive(Debug, Args)]
pub struct SweepArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// The question.
    #[command(flatten)]
    pub options: SweepOptions,
    /// Run shard I of N, counted from 0; `squall merge` combines the shards. Exits 0 even if a check fails
    #[arg(long, value_name = "I/N", requires = "out", conflicts_with_all = ["halving", "confirm", "threshold"])]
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

/// Runs `squall sweep`.
pub fn sweep(args: &SweepArgs) -> Result<ExitCode, CliError> {
    let study = study(args, &notes::completion)?;
    let plan = &study.plan;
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
    let searches = args.options.threshold.is_some();
    let mine = |hash: &str| searches || plan.candidates.iter().any(|item| item.loaded.hash == hash);
    let mut campaign = campaign::open(folder.as_ref(), WORLDS, (args.options.jobs, &meter, stopping), mine)?;
    if let Some(folder) = folder.as_ref().filter(|_| plan.part != SeedShard::WHOLE) {
        let (found, _) = meter.follow(|| plan.run(&mut campaign));
        campaign.close()?;
        return campaign::end_shard(folder, &Manifest::of_sweep(&study), found.stopped);
    }
    let mut findings = meter.follow(|| study.run(&mut campaign))?;
    findings.settle(&|loaded, outcome| drop(bugs::regressions::settle(loaded, outcome)));
    let written = campaign::finish(&mut campaign, folder.as_ref(), |item| write_result(item, &findings));
    print(&findings, written, Detail::of(args.json, args.all))?;
    Ok(exit_code(&findings))
}

pub(in crate::commands) fn study(
    args: &SweepArgs,
    on_completion: &dyn Fn(Completion<'_>),
) -> Result<Study, CliError> {
    let request = args.options.request(args.scenario.scenario.clone(), args.scenario.overrides.set.clone());
    Ok(Study::new(Request { shard: args.shard, ..request }, on_completion)?)
}

/// Returns the exit code: 3 if a run panicked, and 1 if runs are missing or the findings are not as expected.
pub fn exit_code(findings: &Findings) -> ExitCode {
    if let Some(code) = campaign::report_incomplete(&findings.plan.candidates, &findings.runs) {
        return code;
    }
    if findings.result.stopped {
        return signals::stopped_code();
    }
    ExitCode::from(u8::from(!findings.is_as_expected()))
}

/// Returns the sweep's total number of runs and the scenario hash of each point.
pub fn planned(args: &SweepArgs) -> Result<(u64, Vec<String>), CliError> {
    let plan = study(args, &notes::completion)?.plan;
    Ok(campaign::extent(&plan.candidates, &plan.seeds))
}

/// Writes `sweep.json`, `runs.csv` and the sweep's report to `folder`.
pub fn write_result(folder: &Folder, findings: &Findings) -> Result<(), CliError> {
    folder.write("sweep.json", format!("{:#}\n", to_json(&findings.document())).as_bytes())?;
    tables::write_candidates(
        folder.path(),
        &findings.plan.candidates,
        &findings.plan.metrics(),
        &findings.runs,
    );
    let answer = text::screen(findings, true, false).for_page(findings.command.clone());
    charts::write_sweep(findings, &answer, folder.path())
}

/// Prints a sweep. `out` is the folder that has its files.
pub fn print(findings: &Findings, out: Option<&Path>, detail: Detail) -> Result<(), CliError> {
    if detail == Detail::Json {
        return terminal::print_json(&to_json(&findings.document()));
    }
    terminal::print(&text::screen(findings, out.is_some(), detail == Detail::All).to_string())?;
    campaign::announce_report(out);
    Ok(())
}
