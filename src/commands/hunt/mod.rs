//! `squall hunt`: a search for rare failures.

mod budget;
mod capsules;
mod output;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};

use bugs::hunt::exhaustive::{self, Search};
use bugs::hunt::shard::{HUNTS, seeds_of};
use bugs::hunt::{Bug, Hunt, HuntOptions, Strategy, hunt};
use bugs::regressions::{Failing, Recheck, Regressions, Review};
use clap::builder::PossibleValue;
use clap::{Args, ValueEnum, ValueHint};
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log::Log;
use scenarios::campaigns::manifest::RunManifest;
use scenarios::campaigns::seeds::SeedShard;
use scenarios::format::schema::Expect;
use scenarios::format::validated::ValidScenario;
use scenarios::runner::replay::command;
use sim_core::types::number::counted;
use sim_core::{Fingerprint, SimDuration};

use crate::cli::arguments::{Detail, ScenarioArgs};
use crate::cli::error::{CliError, cli_error, file_error};
use crate::cli::signals::{self, on_ctrl_c};
use crate::cli::{campaign, determinism_guard};
use crate::findings::recheck_note;
use crate::out_dir::folder::{self, Contents};
use crate::out_dir::{deferred_errors, tables};
use crate::shards::{MANIFEST, Manifest};
use crate::terminal;
use budget::Budget;
use capsules::HuntOutput;
use output::{RegressionFile, Report, SearchScope, Stop};

/// Parses `--runs`. A seed range such as `1..100`, which other commands accept, gets a specific error message.
fn runs(text: &str) -> Result<u64, String> {
    let reason = if text.contains("..") {
        "this is a number of runs; --seed sets the first seed"
    } else {
        "not a whole number"
    };
    text.parse().map_err(|_| reason.into())
}

/// Options of `hunt`.
#[derive(Debug, Args)]
pub struct HuntArgs {
    /// The scenario to run.
    #[command(flatten)]
    pub scenario: ScenarioArgs,
    /// Number of runs, rounded up to whole rounds (batches of runs); 0 only replays the failures kept beside a scenario file
    /// [default: 10000]
    #[arg(long, alias = "seeds", value_name = "N", value_parser = runs)]
    pub runs: Option<u64>,
    /// Stop after this much wall-clock time, as in 60s
    #[arg(long = "max-time", value_name = "TIME")]
    pub time: Option<SimDuration>,
    /// First seed; the same seed and number of runs give the same result [default: the capsule's seed, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Use only this search strategy, instead of all in turn: seeds, chaos, order, guided, checklist, rough or outages
    #[arg(long, value_name = "STRATEGY", hide_possible_values = true)]
    pub by: Option<StrategyArg>,
    /// Only add faults: keep the scenario's load, length, network, cluster and model settings. Without this flag, only
    /// the settings given with --set stay
    #[arg(long)]
    pub keep_settings: bool,
    /// Try every run that differs from the run of --seed by at most N changes; a change is a restart, or a lost,
    /// delayed or duplicated message. Only for a few nodes and operations: each extra change multiplies the number of
    /// runs by several hundred
    #[arg(long, value_name = "N", conflicts_with_all = ["by", "runs", "shard"])]
    pub exhaustive: Option<u32>,
    /// Stop at the first failure
    #[arg(long)]
    pub first: bool,
    /// Write the shortest run of each failure to DIR, as capsules that every command accepts as scenarios,
    /// a picture of each failure to DIR/report.html, and a row for every run to DIR/runs.csv
    #[arg(long, value_name = "DIR", value_hint = ValueHint::DirPath)]
    pub out: Option<PathBuf>,
    /// Run shard I of N, counted from 0, as a separate hunt with its own seeds; `squall merge` combines the shards.
    /// Exits 0 even if it finds a failure
    #[arg(long, value_name = "I/N", requires = "out", conflicts_with = "first")]
    pub shard: Option<SeedShard>,
    /// Print every changed setting, added fault and caveat, instead of a summary of one screen
    #[arg(long)]
    pub all: bool,
    /// Print one JSON document
    #[arg(long)]
    pub json: bool,
    /// Number of parallel runs [default: number of processors]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    pub jobs: usize,
}

impl HuntArgs {
    fn runs(&self) -> u64 {
        self.runs.unwrap_or(10_000)
    }

    /// Returns the command that makes the same runs.
    fn command_to_repeat(&self, loaded: &ValidScenario, found: &Hunt) -> String {
        // The seed of a capsule need not be 1.
        let seed = Some(found.seed).filter(|seed| *seed != 1 || loaded.seed.is_some());
        let mut words = vec![command("hunt", &self.scenario.scenario, &self.scenario.overrides.set, seed)];
        words.push(match self.exhaustive {
            Some(changes) => format!("--exhaustive {changes}{}", if self.first { " --first" } else { "" }),
            None => format!("--runs {}", found.runs),
        });
        words.extend(self.by.map(|StrategyArg(strategy)| format!("--by {}", strategy.name_and_help().0)));
        words.extend(self.keep_settings.then(|| "--keep-settings".into()));
        words.join(" ")
    }

    fn options(&self, seed: u64) -> HuntOptions {
        let by = self.by.map(|StrategyArg(strategy)| strategy);
        HuntOptions { by, seed, keeps_settings: self.keep_settings, lists_runs: self.out.is_some() }
    }
}

/// A hunt strategy as a command-line value.
#[derive(Clone, Copy, Debug)]
pub struct StrategyArg(Strategy);

impl ValueEnum for StrategyArg {
    fn value_variants<'a>() -> &'a [StrategyArg] {
        static ALL: LazyLock<Vec<StrategyArg>> = LazyLock::new(|| Strategy::ALL.map(StrategyArg).into());
        &ALL
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        let (name, about) = self.0.name_and_help();
        Some(PossibleValue::new(name).help(about))
    }
}

/// Runs `squall hunt`.
pub fn run(args: &HuntArgs) -> Result<ExitCode, CliError> {
    let loaded = scenarios::resolve::load(&args.scenario.scenario, &args.scenario.overrides.set)?;
    let seed = args.seed.or(loaded.seed).unwrap_or(1);
    let contents = if args.shard.is_some() { Contents::Shard } else { Contents::Hunt };
    let folder = folder::open(args.out.as_deref(), contents)?;
    if let Some(code) = determinism_guard::check_sample([&loaded], seed) {
        return Ok(code);
    }
    if let (Some(part), Some(folder)) = (args.shard, &folder) {
        return shard(args, seed, part, folder, &loaded);
    }
    say!("squall: {} from seed {}", loaded.name, seed);
    let (stop, waiting) = (on_ctrl_c()?, signals::waiting());
    let mut budget = Budget::start(args, args.exhaustive.is_none().then_some(args.runs()));
    let mut regressions = Regressions::of_scenario(&loaded)?;
    crate::input::notes::print_dropped(regressions.iter().flat_map(Regressions::scenarios));
    let review = regressions
        .as_mut()
        .map(|regressions| rerun_regressions(regressions, &loaded, stop, &budget))
        .unwrap_or_default();
    let Review { failing, undecided, .. } = &review;
    let mut findings = Findings::open(args.out.as_deref());
    let is_enough = |found: &Hunt| args.first && found.bugs.len() + failing.len() > 0;
    let mut keep_going = |found: &Hunt| {
        if found.bugs.len() > findings.confirmed.len() {
            budget.pause();
            findings.update(&found.bugs);
        }
        budget.allows_more(found) && findings.nondeterminism.is_none() && !is_enough(found)
    };
    let (found, extent) = search(args, &loaded, seed, stop, &mut keep_going).map_err(cli_error)?;
    budget.pause();
    findings.update(&found.bugs);
    drop(waiting);
    if let Some(code) = findings.nondeterminism {
        return Ok(code);
    }
    let beside = regressions.as_mut().map(|regressions| {
        let names = save_regressions(regressions, &loaded, &found, failing);
        RegressionFile { path: regressions.path().display().to_string(), names, failing: failing.len() }
    });
    let is_whole = match extent {
        SearchScope::Sample => found.runs >= args.runs() || found.broken.is_some(),
        SearchScope::Near { is_complete, .. } => is_complete || !budget.is_late(),
    };
    let is_finished = undecided.is_empty() && (is_whole || is_enough(&found));
    let is_interrupted = stop.load(Ordering::Relaxed);
    let stopped = if is_interrupted { Some(Stop::Signal) } else { (!is_finished).then_some(Stop::Time) };
    let (name, files) = (&args.scenario.scenario, &findings.files());
    let report = Report {
        name,
        loaded: &loaded,
        found: &found,
        files,
        extent: &extent,
        stopped,
        kept: &review,
        regressions: beside.as_ref(),
        all: args.all,
    };
    findings.write_report(&report, args.command_to_repeat(&loaded, &found));
    print(args, seed, &report)?;
    Ok(ExitCode::from(u8::from(report.verdict() != "pass")))
}

/// Makes the random or the exhaustive search.
fn search(
    args: &HuntArgs,
    loaded: &ValidScenario,
    seed: u64,
    stop: &AtomicBool,
    keep_going: &mut dyn FnMut(&Hunt) -> bool,
) -> Result<(Hunt, SearchScope), String> {
    let options = args.options(seed);
    let Some(changes) = args.exhaustive else {
        return Ok((hunt(loaded, options, stop, keep_going)?, SearchScope::Sample));
    };
    let Search { found, orders, is_complete, never_restarted } =
        exhaustive::search(loaded, options, changes, stop, keep_going)?;
    Ok((found, SearchScope::Near { changes, orders, is_complete, never_restarted }))
}

fn print(args: &HuntArgs, seed: u64, report: &Report<'_>) -> Result<(), CliError> {
    let Report { loaded, found, .. } = report;
    let is_interrupted = matches!(report.stopped, Some(Stop::Signal));
    if args.json {
        terminal::print_json(&report.document())?;
    } else {
        let is_by_clock =
            args.exhaustive.is_none() && found.runs > 0 && (args.time.is_some() || is_interrupted);
        let again = is_by_clock.then(|| format!("again: --seed {seed} --runs {}\n", found.runs));
        terminal::print(
            &(report.summary(&(args.command_to_repeat(loaded, found) + " --out found"))
                + &again.unwrap_or_default()),
        )?;
    }
    if is_interrupted {
        say!(
            "squall: stopped early; the same command starts again from the first run, and --seed chooses other runs"
        );
    }
    Ok(())
}

/// The failures of a hunt in progress. Each is rerun to confirm it, then written to disk, then printed.
struct Findings<'a> {
    folder: Option<HuntOutput<'a>>,
    /// For each failure, the fingerprint of the run that was confirmed.
    confirmed: Vec<Option<Fingerprint>>,
    /// The exit code, set if a failure did not reproduce.
    nondeterminism: Option<ExitCode>,
}

impl<'a> Findings<'a> {
    fn open(out: Option<&'a Path>) -> Findings<'a> {
        let folder = out.map(HuntOutput::new);
        Findings { folder, confirmed: Vec::new(), nondeterminism: None }
    }

    fn update(&mut self, bugs: &[Bug]) {
        let is_new =
            |(index, bug): &(usize, &Bug)| self.confirmed.get(*index) != Some(&bug.capsule.fingerprint);
        let new = bugs.iter().enumerate().filter(is_new).map(|(_, bug)| &bug.capsule);
        self.nondeterminism = self.nondeterminism.or_else(|| determinism_guard::confirm(new));
        if self.nondeterminism.is_some() {
            return;
        }
        self.write(bugs);
        for bug in &bugs[self.confirmed.len()..] {
            let Bug { check, anomaly, first, detail, .. } = bug;
            say!("squall: {check}, {anomaly}: first in run {first}; shortest run: {detail}");
        }
        self.confirmed = bugs.iter().map(|bug| bug.capsule.fingerprint).collect();
    }

    fn write(&mut self, bugs: &[Bug]) {
        self.folder.take_if(|folder| deferred_errors::defer(folder.save(bugs)).is_none());
    }

    /// Writes the table of the runs and the page.
    fn write_report(&self, report: &Report<'_>, replay: String) {
        let Some(folder) = &self.folder else { return };
        tables::write_hunt(folder.dir, report.loaded, report.found);
        let is_written = deferred_errors::defer(folder.write_page(report, replay)).is_some();
        campaign::announce_report((is_written && cfg!(feature = "reports")).then_some(folder.dir));
    }

    fn files(&self) -> Vec<String> {
        self.folder.as_ref().map(HuntOutput::names).unwrap_or_default()
    }
}

/// Reruns the scenario's saved regression runs, and prints their results.
fn rerun_regressions(
    regressions: &mut Regressions,
    loaded: &ValidScenario,
    stop: &AtomicBool,
    budget: &Budget,
) -> Review {
    let (review, written) = regressions.review_until(stop, &|| budget.is_late());
    let Review { failing, passing, others, .. } = &review;
    let path = regressions.path().display();
    deferred_errors::defer(
        written.map_err(|reason| cli_error(format!("{path}: cannot keep the failures: {reason}"))),
    );
    if *passing > 0 {
        let changed = regressions.changes_from(loaded);
        let under =
            if changed.is_empty() { String::new() } else { format!(", with other settings ({changed})") };
        say!("squall: {path}: kept runs that pass{under}: {passing}");
    }
    let moved = others.iter().filter(|(_, state)| !matches!(state, Recheck::Stale(_)));
    moved.filter_map(|(name, state)| recheck_note(name, state)).for_each(|note| say!("squall: {note}"));
    for run in failing {
        let how = run.result().map_or("fails".into(), |check| format!("{}: {}", check.name, check.detail));
        say!("squall: {}: {how}", run.name);
    }
    review
}

/// Runs one shard of a hunt and stores its results for `squall merge`.
fn shard(
    args: &HuntArgs,
    seed: u64,
    part: SeedShard,
    folder: &Folder,
    loaded: &ValidScenario,
) -> Result<ExitCode, CliError> {
    let whole = seed..seed.saturating_add(args.runs());
    let seeds = seeds_of(part, &whole);
    say!("squall: {} from seed {}", loaded.name, seeds.start);
    let stop = on_ctrl_c()?;
    let (dir, mut log) = (folder.path(), Log::open(folder, HUNTS)?);
    log.staleness().inspect(|reason| say!("squall: the hunt in {} must run again: {reason}", dir.display()));
    let mut recipe = RunManifest::read(folder)?;
    recipe.insert(loaded);
    recipe.write(folder)?;
    let options = args.options(seeds.start);
    if let Some(stored) = log.found().get::<Hunt>(&loaded.hash, seeds.start) {
        if let Some(flags) = stored.options().difference(&options) {
            let reason = format!("its hunt and this one differ in --by or --keep-settings: {flags}");
            return Err(file_error(dir, format!("{reason}; choose another --out")));
        }
        say!("squall: reusing the hunt of {} already in {}", counted(stored.runs, "run"), dir.display());
    } else {
        let _waiting = signals::waiting();
        let mut budget = Budget::start(args, Some(seeds.end - seeds.start));
        let found = hunt(loaded, options, stop, &mut |found| budget.allows_more(found)).map_err(cli_error)?;
        budget.pause();
        if stop.load(Ordering::Relaxed) {
            say!("squall: stopped early; the same command repeats this shard");
            return Ok(ExitCode::FAILURE);
        }
        if let Some(code) = determinism_guard::confirm(found.bugs.iter().map(|bug| &bug.capsule)) {
            return Ok(code);
        }
        log.add(&loaded.hash, seeds.start, &found);
    }
    log.close()?;
    folder.write(
        MANIFEST,
        Manifest::of_hunt(&args.scenario.scenario, loaded, whole, part).to_text().as_bytes(),
    )?;
    Ok(ExitCode::SUCCESS)
}

/// Prints the merged result of a sharded hunt, and writes its failures to `out`.
pub fn print_merged(
    loaded: &ValidScenario,
    found: &Hunt,
    out: Option<&Path>,
    detail: Detail,
) -> Result<(), CliError> {
    let mut findings = Findings::open(out);
    findings.write(&found.bugs);
    let report = Report {
        name: &loaded.name,
        loaded,
        found,
        files: &findings.files(),
        extent: &SearchScope::Sample,
        stopped: None,
        kept: &Review::default(),
        regressions: None,
        all: detail == Detail::All,
    };
    findings.write_report(&report, campaign::canonical_command());
    if detail == Detail::Json {
        terminal::print_json(&report.document())
    } else {
        terminal::print(&report.summary("add --out DIR"))
    }
}

pub fn exit_code(loaded: &ValidScenario, found: &Hunt) -> ExitCode {
    ExitCode::from(u8::from(found.verdict(&loaded.scenario) != "pass"))
}

/// Saves new, unexpected failures as regression runs. Returns the saved name of each failure, or `None` if it was
/// skipped.
fn save_regressions(
    regressions: &mut Regressions,
    loaded: &ValidScenario,
    found: &Hunt,
    failing: &[Failing],
) -> Vec<Option<String>> {
    let expected = match &loaded.scenario.expect {
        Expect::Violates { check, .. } => Some(check),
        Expect::Holds => None,
    };
    let is_known = |bug: &Bug| failing.iter().any(|run| run.has(&bug.id()));
    let mut names = Vec::new();
    for bug in &found.bugs {
        if Some(&bug.check) == expected {
            say!(
                "squall: {}, {}: not kept, because the file expects \"{}\" to fail",
                bug.check,
                bug.anomaly,
                bug.check
            );
        }
        if is_known(bug) || Some(&bug.check) == expected {
            names.push(None);
            continue;
        }
        match regressions.add(bug.capsule.clone()) {
            Ok(name) => names.push(Some(name)),
            Err(reason) => {
                let path = regressions.path().display();
                deferred_errors::defer::<()>(Err(cli_error(format!(
                    "{path}: cannot keep the failures: {reason}"
                ))));
                break;
            }
        }
    }
    names
}
