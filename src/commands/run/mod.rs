//! `squall run`: runs a scenario once, prints its verdict and metrics, and optionally writes a report.

mod attempt;
pub(crate) mod grade;
mod monitoring;
pub(crate) mod report;

use std::mem::ManuallyDrop;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{Args, ValueHint};
use output::{Kind, Target};
use reports::pages::folder::PAGE;
use scenarios::campaigns::folder::Folder;
use scenarios::format::escape::file_argument;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::objectives::{Objective, objectives};
use scenarios::runner::replay::{ReplayOptions, TraceFormat, write_trace};
use scenarios::runner::{Outcome, PartialRun, RunRequest, determinism};
use sim_core::SimDuration;

use crate::cli::arguments::ScenarioArgs;
use crate::cli::error::CliError;
use crate::cli::saved_failure;
use crate::cli::signals::{self, Waiting, on_ctrl_c_with};
use crate::cli::{determinism_guard, notes};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{self, Observations, deferred_errors, target};
use crate::terminal;
use crate::terminal::run_progress::{self, StopConditions};
use crate::terminal::summary::{SummaryOptions, summary};
use attempt::Grade;

/// Options of `run`.
#[derive(Debug, Args)]
pub struct RunArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Further metrics and checks.
    #[command(flatten)]
    pub measure: crate::cli::arguments::MeasureArgs,
    /// Seed [default: the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Verify a link against this puzzle, a library name or a file. The exit code is 0 only if the link solves it
    #[arg(long, value_name = "SCENARIO", value_hint = ValueHint::FilePath, add = crate::cli::complete::scenarios())]
    pub puzzle: Option<String>,
    /// Run the solution that the scenario's puzzle states, verify it, and print its link
    #[arg(long, conflicts_with = "puzzle")]
    pub solution: bool,
    /// Write every event to FILE, one JSON object per line
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub trace: Option<PathBuf>,
    /// Write the run's record, charts and HTML report to DIR
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Also write charts for slides to DIR/slides, with large text, in light and dark themes
    #[arg(long, requires = "out")]
    pub slides: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Print everything, instead of one screen: all checks, tables, metrics and marks
    #[arg(long = "all", alias = "metrics")]
    pub metrics: bool,
    /// Run twice and compare the runs event by event
    #[arg(long)]
    pub check_determinism: bool,
    /// Stop the run after this much wall-clock time, as in 10min; its verdict is then `unknown`. --out still writes the
    /// partial results
    #[arg(long, value_name = "TIME", conflicts_with = "trace")]
    pub max_time: Option<SimDuration>,
}

/// Runs a scenario once.
pub fn run(args: &RunArgs) -> Result<ExitCode, CliError> {
    let (loaded, attempt) = attempt::load(args)?;
    notes::readings([&loaded]);
    notes::requested(&loaded);
    notes::beside_caveats(&loaded, args.json);
    let seed = args.seed.unwrap_or_else(|| loaded.seed());
    say!("squall: {} with seed {seed}", loaded.name);
    let folder = folder::open(args.out.as_deref(), Contents::Run(&loaded, seed))?;
    folder::check_slides(args.out.as_deref(), args.slides)?;
    let trace = target::check(args.trace.as_deref(), Kind::Trace)?;
    if args.check_determinism
        && let Some(code) = determinism_guard::report(determinism::verify(&loaded, seed))
    {
        return Ok(code);
    }
    let out = folder.as_ref().map(Folder::path);
    #[expect(clippy::disallowed_methods, reason = "wall-clock figures go to standard error only")]
    let started = Instant::now();
    let stop = stop_conditions(args)?;
    let simulate = || simulate(args, (&loaded, seed), trace.as_ref(), stop);
    let has_tables = !args.json || out.is_some();
    let (mut outcome, part, observations) =
        if has_tables { monitoring::with_reports(&loaded, seed, simulate) } else { simulate() };
    let wall = started.elapsed().as_secs_f64();
    let simulated = outcome.record.ended.as_secs_f64();
    let pace = simulated / wall.max(1e-9);
    // A run stopped by `--max-time` has an event count of 0, because how far it got depends on the machine.
    if outcome.record.events > 0 {
        say!(
            "squall: {simulated:.1} s simulated in {wall:.3} s ({pace:.0} times real time), including checks"
        );
    }
    if let Some(part) = &part {
        say!("squall: {}", partial_run_note(part, out));
    }
    outcome.unapplied(&loaded).iter().for_each(|reason| say!("squall: {reason}"));
    saved_failure::settle(&loaded, &mut outcome)?;
    let grade = attempt.map(|attempt| attempt.grade(&loaded, &outcome));
    let is_success = grade.as_ref().and_then(Grade::is_success).unwrap_or(outcome.as_expected);
    let code = if is_success { ExitCode::SUCCESS } else { ExitCode::from(1) };
    let (document, text) = if args.json {
        (Some(document(&loaded, &outcome, grade.as_ref())), String::new())
    } else {
        let options = SummaryOptions { compared: args.check_determinism, all_metrics: args.metrics };
        (None, summary(&loaded, &outcome, &options) + &grade.map(|grade| grade.to_text()).unwrap_or_default())
    };
    // The process ends next, which frees a large record faster than dropping it.
    let outcome = ManuallyDrop::new(outcome);
    let write = |dir: &Path| {
        let (scenario, run) =
            part.as_ref().map_or((&loaded, &*outcome), |part| (&part.loaded, &part.outcome));
        let _waiting = keep_capsule(scenario, run, dir)?;
        let mut written = match part {
            Some(part) => out_dir::write_partial_run(part, dir)?,
            None => {
                out_dir::write_run(&loaded, (ManuallyDrop::into_inner(outcome), observations), None, dir)?
            }
        };
        if args.slides {
            written.extend(out_dir::write_slides(dir)?);
        }
        Ok::<_, CliError>(written)
    };
    let written = out.and_then(|dir| Some(pictures_line(&deferred_errors::defer(write(dir))?, dir)));
    match document {
        Some(document) => terminal::print_json(&document)?,
        None => terminal::print(&(text + &written.unwrap_or_default()))?,
    }
    Ok(code)
}

/// Makes the run, with all that its output needs.
fn simulate(
    args: &RunArgs,
    (loaded, seed): (&ValidScenario, u64),
    trace: Option<&Target>,
    stop: StopConditions,
) -> (Outcome, Option<PartialRun>, Observations) {
    if let Some(outcome) = trace.and_then(|file| traced(loaded, seed, file)) {
        return (outcome, None, Observations::default());
    }
    run_progress::with_progress(loaded, stop, |pulse| {
        if args.out.is_some() {
            return Observations::for_files(loaded, seed, pulse);
        }
        let (outcome, part) = RunRequest::new(loaded, seed).pulse(pulse).summary_only().outcome_and_part();
        (outcome, part, Observations::default())
    })
}

/// Stores the capsule first, so that Ctrl-C need not wait for the large files.
fn keep_capsule(loaded: &ValidScenario, outcome: &Outcome, dir: &Path) -> Result<Waiting, CliError> {
    let capsule = out_dir::write_capsule(loaded, outcome, dir)?;
    let [capsule, dir] = [&capsule, dir].map(|path| file_argument(&path.to_string_lossy()));
    let command = format!("{} run {capsule} --out {dir}", scenarios::format::build_id::program());
    Ok(signals::waiting_with(format!("stopping now; this writes the remaining files: {command}")))
}

/// Runs the scenario and writes its trace. Returns `None` if a failed write ended the run.
fn traced(loaded: &ValidScenario, seed: u64, file: &Target) -> Option<Outcome> {
    let (options, mut outcome) = (ReplayOptions::whole(TraceFormat::JsonLines), None);
    deferred_errors::defer(file.write_with(|out| {
        outcome = Some(write_trace(loaded, seed, &options, out)?);
        Ok(())
    }));
    outcome
}

/// Returns the run's JSON document, with error budgets if the scenario has objectives, and the grade if it has a puzzle.
fn document(loaded: &ValidScenario, outcome: &Outcome, grade: Option<&Grade>) -> serde_json::Value {
    let mut document = outcome.to_json();
    let budgets = objectives(&loaded.scenario, &outcome.record);
    if !budgets.is_empty() {
        document["objectives"] = budgets.iter().map(Objective::to_json).collect();
    }
    if let Some(grade) = grade {
        document["puzzle"] = grade.to_json();
    }
    document
}

/// Returns the external conditions that stop the run early: `--max-time` and, if `--out` is set to store the partial
/// run, Ctrl-C.
fn stop_conditions(args: &RunArgs) -> Result<StopConditions, CliError> {
    let stop = match args.out {
        Some(_) => Some(on_ctrl_c_with("writing the run so far")?),
        None => None,
    };
    Ok(StopConditions { longest: args.max_time.map(|longest| Duration::from_nanos(longest.0)), stop })
}

/// Formats how far an interrupted run got, and where its partial results are stored.
fn partial_run_note(part: &PartialRun, out: Option<&Path>) -> String {
    let at = part.outcome.record.ended.as_secs_f64();
    let events = part.loaded.scenario.run.limits.events.unwrap_or(0);
    let kept = match out {
        Some(dir) => format!("{} has the run so far", dir.display()),
        None => "--out DIR keeps the run so far".into(),
    };
    format!("stopped after {at:.1} s simulated; {kept}, and --max-events {events} repeats it")
}

/// Formats the list of written files, with the report page last.
fn pictures_line(written: &[PathBuf], dir: &Path) -> String {
    let names: Vec<String> = written.iter().skip(1).map(|path| path.display().to_string()).collect();
    let page = dir.join(PAGE);
    format!("pictures     {}\n             report page: {}\n", names.join(", "), page.display())
}
