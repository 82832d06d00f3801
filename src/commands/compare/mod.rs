//! `squall compare`: runs candidates on the same seeds and reports which is better, by how much, and with what
//! confidence.

mod answer;
mod day_table;
mod junit;
mod markdown;
mod overview;
pub(crate) mod phase_table;
mod summary;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, ValueHint};
use output::{Kind, Target};
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::WORLDS;
use scenarios::campaigns::seeds::SeedShard;
use studies::compare::judged::Judged;
use studies::compare::study::{Findings, Request, Study};
use studies::document::to_json;
use studies::options::metric_names::Completion;

use crate::cli::arguments::{Detail, OverrideArgs};
use crate::cli::error::{CliError, cli_error};
use crate::cli::signals::{self, on_ctrl_c, quietly};
use crate::cli::study_options::CompareOptions;
use crate::cli::{campaign, determinism_guard, notes};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, deferred_errors, tables, target};
use crate::shards::Manifest;
use crate::terminal;
use crate::terminal::progress::ProgressMeter;

/// Options of `compare`.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// Scenarios to compare, or one comparison such as compare/jitter: library names or files. A single scenario is
    /// compared with the variants that its header comment suggests
    #[arg(value_name = "SCENARIO", required = true, value_hint = ValueHint::FilePath, add = crate::cli::complete::comparisons())]
    pub scenarios: Vec<String>,
    /// The changes.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// The question.
    #[command(flatten)]
    pub options: CompareOptions,
    /// Write a short report for a pull request to FILE: verdict, before and after, causes, caveats
    #[arg(long, value_name = "FILE", conflicts_with = "shard", value_hint = ValueHint::FilePath)]
    pub markdown: Option<PathBuf>,
    /// Print a table for every metric, instead of a summary of one screen
    #[arg(long, conflicts_with = "metric")]
    pub all: bool,
    /// Write each --gate as a test case to FILE, in the JUnit format of CI systems
    #[arg(long, value_name = "FILE", requires = "gate", value_hint = ValueHint::FilePath)]
    pub junit: Option<PathBuf>,
    /// Run shard I of N, counted from 0; `squall merge` combines the shards. Exits 0 even if a check fails
    #[arg(long, value_name = "I/N", requires = "out", conflicts_with_all = ["change", "bad_days", "gate"])]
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
    let study = study(args, &notes::completion)?;
    let plan = &study.plan;
    let folder = folder::open(args.out.as_deref(), Contents::of_study("compare.json", args.shard.is_some()))?;
    folder::check_slides(args.out.as_deref(), args.slides)?;
    let (junit, markdown) = files_of(args)?;
    if let Some(code) =
        determinism_guard::check_sample(plan.candidates.iter().map(|item| &item.loaded), plan.seeds.start)
    {
        return Ok(code);
    }
    quietly(|| plan.check_metrics())?;
    let labels: Vec<&str> = plan.candidates.iter().map(|candidate| candidate.label.as_str()).collect();
    let until = match plan.precision {
        Some(share) => format!(" and more, until ±{}%", 100.0 * share),
        None if args.options.gate.is_empty() => String::new(),
        None => " and more, until the gates are decided".into(),
    };
    say!(
        "squall: {} candidates with seeds {} to {}{until}: {}",
        labels.len(),
        plan.seeds.start,
        plan.seeds.end - 1,
        labels.join(" | ")
    );
    let stopping = on_ctrl_c()?;
    let meter = ProgressMeter::new("runs");
    // The scenarios of bad days are not known in advance.
    let mine =
        |hash: &str| args.options.bad_days || plan.candidates.iter().any(|item| item.loaded.hash == hash);
    let mut campaign = campaign::open(folder.as_ref(), WORLDS, (args.options.jobs, &meter, stopping), mine)?;
    if let Some(folder) = folder.as_ref().filter(|_| plan.part != SeedShard::WHOLE) {
        let (found, _) = meter.follow(|| plan.run(&mut campaign));
        campaign.close()?;
        return campaign::end_shard(folder, &Manifest::of_comparison(&study), found.stopped);
    }
    let mut findings = match meter.follow(|| study.run(&mut campaign)) {
        Ok(findings) => findings,
        Err(error) => {
            campaign.close()?;
            return Err(error.into());
        }
    };
    findings.settle(&|loaded, outcome| drop(bugs::regressions::settle(loaded, outcome)));
    let written =
        campaign::finish(&mut campaign, folder.as_ref(), |item| write_result(item, &findings, args.slides));
    if let Some(file) = &junit {
        deferred_errors::defer(junit::write(file, &findings.review));
    }
    if let Some(file) = &markdown {
        deferred_errors::defer(file.write(&markdown::page(&findings, &study.change)));
    }
    print(&findings, written, Detail::of(args.json, args.all))?;
    Ok(exit_code(&findings))
}

pub(in crate::commands) fn study(
    args: &CompareArgs,
    on_completion: &dyn Fn(Completion<'_>),
) -> Result<Study, CliError> {
    let request = args.options.request(args.scenarios.clone(), args.overrides.set.clone())?;
    let request = Request { shard: args.shard, is_for_review: args.markdown.is_some(), ..request };
    Ok(Study::new(request, on_completion)?)
}

/// Checks the files of `--junit` and `--markdown`.
fn files_of(args: &CompareArgs) -> Result<(Option<Target>, Option<Target>), CliError> {
    let junit = target::check(args.junit.as_deref(), Kind::Junit)?;
    let both = junit.as_ref().filter(|file| !file.is_appended()).zip(args.markdown.as_deref());
    if both.is_some_and(|(junit, markdown)| output::is_same_file(junit.path(), markdown)) {
        return Err(cli_error("--junit and --markdown name the same file; give each its own"));
    }
    Ok((junit, target::check(args.markdown.as_deref(), Kind::Markdown)?))
}

/// Returns the exit code: 3 if a run panicked, and 1 if runs are missing or the findings are not as expected.
pub fn exit_code(findings: &Findings) -> ExitCode {
    let review = &findings.review;
    if let Some(code) =
        review.days.iter().find_map(|day| campaign::report_incomplete(&day.plan.candidates, &day.runs))
    {
        return code;
    }
    if review.is_stopped() {
        return signals::stopped_code();
    }
    ExitCode::from(u8::from(!findings.is_as_expected()))
}

/// Returns the total number of runs (`None` with `--precision`, which adds runs as needed) and the candidates' scenario
/// hashes.
pub fn planned(args: &CompareArgs) -> Result<(Option<u64>, Vec<String>), CliError> {
    let plan = study(args, &notes::completion)?.plan;
    let (runs, hashes) = campaign::extent(&plan.candidates, &plan.seeds);
    Ok((plan.precision.is_none().then_some(runs), hashes))
}

/// Writes `compare.json`, `runs.csv` and the comparison's report to `folder`.
pub fn write_result(folder: &Folder, findings: &Findings, slides: bool) -> Result<(), CliError> {
    let Judged { plan, runs, .. } = findings.review.usual();
    folder.write("compare.json", format!("{:#}\n", to_json(&findings.document())).as_bytes())?;
    let asked: Vec<String> = plan.all_metrics().into_iter().map(|metric| metric.name).collect();
    tables::write_candidates(folder.path(), &plan.candidates, &asked, runs);
    charts::write_comparison(findings, &summary::for_page(findings), folder.path(), slides)
}

/// Prints a comparison. `out` is the folder that has its files.
pub fn print(findings: &Findings, out: Option<&Path>, detail: Detail) -> Result<(), CliError> {
    if detail == Detail::Json {
        return terminal::print_json(&to_json(&findings.document()));
    }
    campaign::announce_report(out);
    terminal::print(&summary::summary(findings, out.is_some(), detail == Detail::All))
}
