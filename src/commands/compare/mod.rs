//! `squall compare`: runs candidates on the same seeds and reports which is better, by how much, and with what
//! confidence.

mod advice;
pub(crate) mod findings;
mod junit;
mod markdown;
mod overview;
pub(crate) mod phase_table;
mod plan;
pub(crate) mod review;
mod summary;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;

use clap::{Args, ValueHint};
use output::{Kind, Target};
use scenarios::campaigns::Campaign;
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::WORLDS;
use scenarios::campaigns::seeds::SeedShard;
use scenarios::format::escape::quoted;
use serde_json::Value;
use sim_core::Ratio;
use studies::compare::Gate;
use studies::compare::all_days::days::Coverage;
use studies::compare::all_days::refutation::refute;
use studies::compare::file::sources;
use studies::compare::review::{Judged, has_unknowns};
use studies::options::goal::Requirement;
use studies::options::parameter::listed;
use studies::options::vary::Vary;

use crate::cli::arguments::{Detail, LimitArgs, Seeds, seeds};
use crate::cli::error::{CliError, cli_error};
use crate::cli::signals::{self, on_ctrl_c, quietly};
use crate::cli::{campaign, determinism_guard};
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{charts, deferred_errors, tables, target};
use crate::shards::Manifest;
use crate::study::answer::Answer;
use crate::study::metric_names;
use crate::terminal;
use crate::terminal::progress::ProgressMeter;
use findings::Findings;
use plan::{plan, refuse_ranges};
use review::Review;

/// Number of seeds on a bad day, unless `--seeds` sets it.
const BAD_DAY_SEEDS: u64 = 20;

/// Options of `compare`.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// Scenarios to compare, or one comparison such as compare/jitter: library names or files. A single scenario is
    /// compared with the variants that its header comment suggests
    #[arg(value_name = "SCENARIO", required = true, value_hint = ValueHint::FilePath, add = crate::cli::complete::comparisons())]
    pub scenarios: Vec<String>,
    /// Override a field in every candidate, as in cluster.nodes=7, or those in @FILE; repeatable
    #[arg(long = "set", value_name = "PATH=VALUE", add = crate::cli::complete::fields())]
    pub set: Vec<String>,
    /// Resource limits for each run.
    #[command(flatten)]
    pub limits: LimitArgs,
    /// Create a candidate for each value of a field, as in pre_vote=true,false or loss=0%..20%. Numbers give a curve;
    /// repeat for a grid over several fields
    #[arg(long, value_name = "PATH=V1,V2,…", value_parser = listed, add = crate::cli::complete::fields())]
    pub vary: Vec<Vary>,
    /// Compare the scenario before and after this override, or those in @FILE; repeatable. For a capsule,
    /// also says whether the change cures its run
    #[arg(long, value_name = "PATH=VALUE", conflicts_with_all = ["vary", "shard"], add = crate::cli::complete::fields())]
    pub change: Vec<String>,
    /// Search for a day on which the winner loses: crashes, hangs, slow nodes, errors, surges, rollouts, empty caches
    /// and packet loss. Gates apply there too
    #[arg(long, conflicts_with = "shard")]
    pub bad_days: bool,
    /// Write a short report for a pull request to FILE: verdict, before and after, causes, caveats
    #[arg(long, value_name = "FILE", conflicts_with = "shard", value_hint = ValueHint::FilePath)]
    pub markdown: Option<PathBuf>,
    /// Metrics to compare, or checks for their failure rates; write least:NAME (lower is better) or most:NAME (higher is
    /// better) if squall does not know which is better [default: the comparison's, else a summary of all]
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

impl CompareArgs {
    /// Replaces the names of checks by those of their failure rates.
    pub fn resolve_checks(&mut self) -> Result<(), CliError> {
        let sources = sources(&self.scenarios).map(|(all, _)| all).unwrap_or_default();
        let scenarios: Vec<String> = sources.into_iter().map(|source| source.scenario).collect();
        let bounds = self.require.iter_mut().flat_map(|bound| [&mut bound.metric, &mut bound.text]);
        let gates = self.gate.iter_mut().flat_map(|gate| [&mut gate.metric, &mut gate.text]);
        metric_names::resolve(&scenarios, &mut self.set, self.metric.iter_mut().chain(bounds).chain(gates))
    }
}

/// Runs `squall compare`.
pub fn compare(args: &CompareArgs) -> Result<ExitCode, CliError> {
    let plan = plan(args)?;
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
    let until = plan.precision.map_or(String::new(), |share| format!(" and more, until ±{}%", 100.0 * share));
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
    let mine = |hash: &str| args.bad_days || plan.candidates.iter().any(|item| item.loaded.hash == hash);
    let mut campaign = campaign::open(folder.as_ref(), WORLDS, (args.jobs, &meter, stopping), mine)?;
    let manifest = Manifest::of_comparison(&args.scenarios, &args.set, &args.vary, &plan);
    let review = meter.follow(|| {
        let (found, runs) = plan.run(&mut campaign);
        let usual = Judged::plain(plan.clone(), manifest.name_comparison(&plan, found), runs);
        review(args, usual, &mut campaign)
    });
    let Some(review) = review.as_ref().ok().filter(|_| plan.part == SeedShard::WHOLE) else {
        campaign.close()?;
        let stopped = review?.is_stopped();
        return folder
            .map_or(Ok(ExitCode::SUCCESS), |folder| campaign::end_shard(&folder, &manifest, stopped));
    };
    let findings = Findings::of(review);
    let written =
        campaign::finish(&mut campaign, folder.as_ref(), |item| write_result(item, &findings, args.slides));
    if let Some(file) = &junit {
        deferred_errors::defer(junit::write(file, review));
    }
    if let Some(file) = &markdown {
        deferred_errors::defer(file.write(&markdown::page(&findings, &args.change)));
    }
    print(&findings, written, Detail::of(args.json, args.all))?;
    Ok(exit_code(review))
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

/// Runs a comparison without output.
pub fn answer(args: &CompareArgs, stop: &AtomicBool) -> Result<Answer, CliError> {
    let plan = plan(args)?;
    let scenarios = Vec::from_iter(plan.candidates.iter().map(|item| &item.loaded));
    determinism_guard::sample(&scenarios, plan.seeds.start).map_err(cli_error)?;
    plan.check_metrics()?;
    let mut campaign = Campaign::new(args.jobs, &(), stop);
    let (found, runs) = plan.run(&mut campaign);
    let found =
        Manifest::of_comparison(&args.scenarios, &args.set, &args.vary, &plan).name_comparison(&plan, found);
    let review = review(args, Judged::plain(plan, found, runs), &mut campaign)?;
    let mut caveats = review.caveats().sentences();
    caveats.extend(review.coverage.iter().flat_map(|own| own.caveats.clone()));
    Ok(Answer {
        document: document(&Findings::of(&review)),
        caveats,
        is_expected: is_expected(&review) && !review.days.iter().any(|day| campaign::has_error(&day.runs)),
    })
}

/// Evaluates the gates, and tries the ranges and the bad days.
fn review(args: &CompareArgs, mut usual: Judged, campaign: &mut Campaign<'_>) -> Result<Review, CliError> {
    usual.found.command.extend(args.change.iter().map(|line| format!(" --change {}", quoted(line))));
    if args.markdown.is_some() {
        usual.found.command.extend(args.gate.iter().map(|gate| format!(" --gate {}", quoted(&gate.text))));
    }
    usual.found.command.extend(args.bad_days.then_some(" --bad-days"));
    if has_unknowns(&usual.plan) {
        usual = usual.gated(&args.gate, campaign)?;
    } else {
        usual.found = usual.found.gated(&args.gate, &usual.runs);
    }
    let mut days = vec![usual];
    let mut coverage = args.bad_days.then(Coverage::default);
    if args.bad_days && !campaign.is_stopped() {
        let seeds = args.seeds.map_or(BAD_DAY_SEEDS, |seeds| seeds.until - seeds.from);
        coverage = Some(refute(&mut days, &args.gate, seeds, campaign)?);
    }
    days[0].found.stopped |= args.bad_days && campaign.is_stopped();
    let mut review = Review::of_days(days, coverage);
    if args.bad_days || args.markdown.is_some() {
        review.explain(campaign)?;
    }
    Ok(review)
}

/// Returns the exit code: 3 if a run panicked, 1 if runs are missing or a candidate fails a gate on any day, or a day is skipped. Without
/// gates, also 1 if a result as written is unexpected or no candidate meets the bounds.
pub fn exit_code(review: &Review) -> ExitCode {
    if let Some(code) =
        review.days.iter().find_map(|day| campaign::report_incomplete(&day.plan.candidates, &day.runs))
    {
        return code;
    }
    if review.is_stopped() {
        return signals::stopped_code();
    }
    ExitCode::from(u8::from(!is_expected(review)))
}

fn is_expected(review: &Review) -> bool {
    let result = &review.usual().found;
    match result.passages.as_slice() {
        [] => result.is_as_expected() && !result.breaks_bounds(),
        _ => {
            review.skipped().is_empty()
                && review.days.iter().flat_map(|day| &day.found.passages).all(|gate| gate.passes)
        }
    }
}

/// Returns the total number of runs (`None` with `--precision`, which adds runs as needed) and the candidates' scenario
/// hashes.
pub fn planned(args: &CompareArgs) -> Result<(Option<u64>, Vec<String>), CliError> {
    let plan = plan(args)?;
    refuse_ranges(&plan)?;
    let (runs, hashes) = campaign::extent(&plan.candidates, &plan.seeds);
    Ok((plan.precision.is_none().then_some(runs), hashes))
}

/// Writes `compare.json`, `runs.csv` and the comparison's report to `folder`.
pub fn write_result(folder: &Folder, findings: &Findings<'_>, slides: bool) -> Result<(), CliError> {
    let Judged { plan, runs, .. } = findings.review.usual();
    folder.write("compare.json", format!("{:#}\n", document(findings)).as_bytes())?;
    let asked: Vec<String> = plan.all_metrics().into_iter().map(|metric| metric.name).collect();
    tables::write_candidates(folder.path(), &plan.candidates, &asked, runs);
    charts::write_comparison(findings, folder.path(), slides)
}

/// Prints a comparison. `out` is the folder that has its files.
pub fn print(findings: &Findings<'_>, out: Option<&Path>, detail: Detail) -> Result<(), CliError> {
    if detail == Detail::Json {
        return terminal::print_json(&document(findings));
    }
    campaign::announce_report(out);
    terminal::print(&summary::summary(findings, out.is_some(), detail == Detail::All))
}

fn document(findings: &Findings<'_>) -> Value {
    let review = findings.review;
    let of_day = |day: &Judged| {
        let mut document = campaign::with_caveats(day.found.to_json(), &review::caveats(day));
        for candidate in 0..day.found.labels.len() {
            document["candidates"][candidate]["error_rate"] =
                summary::error_rate(&day.found, &day.runs, candidate).into();
        }
        if day.reservations.are_tried() {
            document["unknowns"] = day.reservations.to_json(&day.found);
        }
        if day.is_bad_day() {
            document["day"] = day.name().into();
        }
        document
    };
    let mut document = of_day(review.usual());
    findings.add_to(&mut document);
    if review.has_bad_days() {
        document["bad_days"] = review.days[1..].iter().map(of_day).collect();
        document["advice"] = review.advice_json();
        (document["regressions"], document["conclusions"]) =
            (review.regressions_json(), review.conclusions().into());
    }
    document
}
