//! `squall replay`: prints a run event by event, or reruns a folder's runs and compares them with the stored results.

mod changed_run;
#[cfg(feature = "programs")]
pub(crate) mod debug;

use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use bugs::verify::{VerifyResult, repeat};
use clap::{Args, ValueHint};
use scenarios::campaigns::Campaign;
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::manifest::{RUN_MANIFEST, RunManifest};
use scenarios::format::capsule::{CAPSULE, Capsule};
use scenarios::format::limits::CHECK;
use scenarios::runner::Outcome;
use scenarios::runner::replay::{ReplayOptions, TraceFormat, chain, command, json, write_trace};
use scenarios::runner::verdicts::CheckResult;
use scenarios::runner::verdicts::doubts::NEARBY;
use scenarios::traces::causal_history::past;
use sim_core::{SimDuration, Time};

use crate::cli::arguments::OverrideArgs;
use crate::cli::error::{CliError, cli_error, file_error};
use crate::cli::saved_failure;
use crate::cli::signals::on_ctrl_c;
use crate::out_dir;
use crate::out_dir::RECORD;
use crate::terminal::progress::ProgressMeter;
use crate::terminal::{self, dev_build, stdout_error};

/// Options of `replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// Scenario, capsule file, or directory written by --out. For a directory, squall replays its runs and prints any
    /// differences
    #[arg(value_name = "SCENARIO|CAPSULE|DIR", value_hint = ValueHint::FilePath)]
    pub scenario: String,
    /// The changes.
    #[command(flatten)]
    pub overrides: OverrideArgs,
    /// Seed [default: the capsule's or the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Print events from this time on, as in 2.5s
    #[arg(long, value_name = "TIME")]
    pub from: Option<String>,
    /// Stop at this time
    #[arg(long, value_name = "TIME")]
    pub until: Option<String>,
    /// Print only the state of each node at this time, in the terms of its protocol. For Raft: role, term, log and
    /// configuration
    #[arg(long, value_name = "TIME", conflicts_with_all = ["from", "until"])]
    pub at: Option<String>,
    /// Print only the causal chain of one event, starting at the root cause. LINE is the event's number in the whole
    /// trace, the `id` in --json. Without LINE: the operation that a failed check reports
    #[arg(long, value_name = "LINE", num_args = 0..=1, conflicts_with_all = ["from", "until", "at"])]
    pub why: Option<Option<u64>>,
    /// Print one JSON object per event; with --at, one JSON document
    #[arg(long)]
    pub json: bool,
}

/// Runs `squall replay`.
pub fn replay(args: &ReplayArgs) -> Result<ExitCode, CliError> {
    let dir = Some(Path::new(&args.scenario)).filter(|path| path.is_dir());
    let is_run = dir.is_some_and(|dir| dir.join(CAPSULE).exists() || dir.join(RECORD).exists());
    let is_part = args.at.is_some() || args.from.is_some() || args.until.is_some() || args.why.is_some();
    let is_one = args.seed.is_some() || is_part;
    let has_campaign = dir.is_some_and(|dir| dir.join(RUN_MANIFEST).exists());
    if let Some(dir) = dir.filter(|_| !is_run && !is_one) {
        return verify_folder(args, dir).map(ExitCode::from);
    }
    let asks_for_run = is_run && (!has_campaign || args.overrides.set.is_empty());
    let stored = dir.filter(|_| asks_for_run).map(|dir| stored_run(dir, &args.overrides.set)).transpose()?;
    // A folder can hold both a single run and a campaign (the many runs of a command such as `explore`). If `--seed` is
    // not the single run's seed, replay from the campaign.
    let is_kept = |own: &Capsule| !has_campaign || args.seed.is_none_or(|seed| seed == own.seed);
    let stored = stored.filter(is_kept);
    let is_run = stored.is_some();
    let capsule = match (stored, dir, args.seed) {
        (Some(stored), ..) => stored,
        (None, Some(dir), Some(seed)) => {
            bugs::verify::capsule(&Folder::to_read(dir), seed, &args.overrides.set)?
        }
        (None, Some(dir), None) => {
            return Err(cli_error(format!(
                "{}: this directory contains many runs; choose one with --seed N",
                dir.display()
            )));
        }
        (None, None, _) => open(&args.scenario, &args.overrides.set)?,
    };
    let seed = args.seed.unwrap_or(capsule.seed);
    say!("squall: {} with seed {seed}", capsule.loaded.name);
    crate::input::notes::print_dropped([&capsule.loaded]);
    crate::cli::determinism_guard::warn_of_binaries(&capsule.loaded);
    capsule.loaded.scenario.model.caveat().inspect(|caveat| say!("squall: {caveat}"));
    if let Some(line) = args.why {
        let lines = past(&capsule.loaded, seed, line).map_err(cli_error)?;
        let text =
            if args.json { lines.iter().map(|line| json(line) + "\n").collect() } else { chain(&lines) };
        terminal::print(&text)?;
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(at) = &args.at {
        let seen = scenarios::traces::inspect::inspect(&capsule.loaded, seed, parse_time(at)?);
        if args.json {
            crate::terminal::print_json(&seen.json())?;
        } else {
            crate::terminal::print(&seen.to_string())?;
        }
        return Ok(ExitCode::SUCCESS);
    }
    let mut out = std::io::BufWriter::new(terminal::stdout());
    let options = ReplayOptions {
        form: if args.json { TraceFormat::JsonLines } else { TraceFormat::Text },
        from: args.from.as_deref().map_or(Ok(Time::ZERO), parse_time)?,
        until: args.until.as_deref().map_or(Ok(Time::NEVER), parse_time)?,
    };
    let mut outcome = write_trace(&capsule.loaded, seed, &options, &mut out).map_err(stdout_error)?;
    out.flush().map_err(stdout_error)?;
    if args.until.is_some() {
        return Ok(ExitCode::SUCCESS);
    }
    outcome.unapplied(&capsule.loaded).iter().for_each(|reason| say!("squall: {reason}"));
    let code = judge(&capsule, &mut outcome, dir.filter(|_| is_run))?;
    match dir.filter(|_| has_campaign && !is_one && !args.json) {
        Some(dir) => Ok(ExitCode::from(code.max(verify_folder(args, dir)?))),
        None => Ok(ExitCode::from(code)),
    }
}

/// Prints the result of a run, and compares it with the stored one if that has its seed. Returns the exit code.
fn judge(capsule: &Capsule, outcome: &mut Outcome, dir: Option<&Path>) -> Result<u8, CliError> {
    let is_stored = outcome.record.seed == capsule.seed;
    if is_stored && changed_run::applies(capsule, outcome) {
        let code = changed_run::judge(capsule, outcome, dir)?;
        print_checks(capsule, outcome);
        return Ok(code);
    }
    saved_failure::settle(&capsule.loaded, outcome)?;
    print_checks(capsule, outcome);
    if is_stored && !matches_stored(capsule, outcome, dir)? {
        return Ok(3);
    }
    Ok(u8::from(!outcome.as_expected))
}

/// Prints the checks that decide the exit code, and the caveats.
fn print_checks(capsule: &Capsule, outcome: &Outcome) {
    let is_open = !outcome.as_expected;
    let has_limit = outcome.checks.iter().any(|check| check.name == CHECK);
    for CheckResult { name, verdict, detail } in &outcome.checks {
        if verdict.is_fail() || name == CHECK || name == NEARBY {
            say!("squall: {name}: {detail}");
        } else if verdict.is_unknown() && is_open && !has_limit && outcome.verdict() != "fail" {
            say!("squall: {name} has no verdict: {detail}");
        } else if Some(name) == capsule.check.as_ref() {
            say!("squall: {name} does not fail in this run: {detail}");
        }
    }
    let caveats = if is_open && has_limit {
        outcome.caveats.iter().map(ToString::to_string).collect()
    } else {
        outcome.caveat_sentences(&capsule.loaded.scenario)
    };
    caveats.iter().for_each(|caveat| say!("squall: caveat: {caveat}"));
}

/// Compares a run with its stored fingerprint and results, and prints any differences. Returns true if everything
/// matches. Also returns true if another build stored the run and only verdicts or metrics differ, not the fingerprint.
fn matches_stored(capsule: &Capsule, outcome: &Outcome, dir: Option<&Path>) -> Result<bool, CliError> {
    let Some(expected) = capsule.fingerprint else { return Ok(true) };
    let got = outcome.record.fingerprint;
    let mut different = match dir {
        Some(dir) if dir.join(RECORD).exists() => out_dir::differences(dir, outcome)?,
        _ => Vec::new(),
    };
    if expected != got {
        different.insert(0, format!("fingerprint was {expected}, is {got}"));
    }
    if different.is_empty() {
        say!("squall: this run matches the stored one, fingerprint {got}");
        return Ok(true);
    }
    if !scenarios::runner::determinism::is_repeatable(&capsule.loaded.scenario) {
        say!("squall: this run differs from the stored one, because no run repeats on the wall clock");
        return Ok(false);
    }
    match &capsule.build {
        Some(build) => say!("squall: another build stored this run: squall {build}"),
        None if dir.is_none() => {
            say!("squall: if you have changed the capsule, remove its line `fingerprint`");
        }
        None => {}
    }
    // Another build may have corrected a metric or verdict. Equal fingerprints mean that the run itself is unchanged.
    let is_remeasured = expected == got && capsule.build.is_some();
    let how = if is_remeasured {
        "has the stored events, and other results"
    } else {
        "differs from the stored one"
    };
    say!("squall: this run {how}: {}", different[0]);
    different.iter().skip(1).take(DIFFERENCES_SHOWN).for_each(|line| say!("  {line}"));
    Ok(is_remeasured)
}

/// Maximum number of differences listed.
const DIFFERENCES_SHOWN: usize = 10;

/// Loads the capsule of the run stored in `dir`.
fn stored_run(dir: &Path, set: &[String]) -> Result<Capsule, CliError> {
    let path = dir.join(CAPSULE);
    if !set.is_empty() {
        return Err(cli_error("--set cannot change a stored run; remove it, or replay the scenario file"));
    }
    if !path.exists() {
        let (dir, command) = (dir.display(), out_dir::replay_command(dir)?);
        return Err(cli_error(format!(
            "{dir} has no {CAPSULE}: an earlier version of squall wrote it. With the scenario file of that time, run: {command}"
        )));
    }
    let text = files::read(&path).map_err(|reason| file_error(&path, reason))?;
    Ok(Capsule::parse(&text, &path.display().to_string())?)
}

/// Reruns all runs of a campaign folder and compares them with the stored results. Returns the exit code.
fn verify_folder(args: &ReplayArgs, dir: &Path) -> Result<u8, CliError> {
    if !args.overrides.set.is_empty() {
        return Err(cli_error("--set requires --seed: together they select one run of the directory"));
    }
    let (meter, stopping) = (ProgressMeter::new("runs"), on_ctrl_c()?);
    let mut campaign = Campaign::new(0, &meter, stopping);
    let found = meter.follow(|| dev_build::with_hint(|| repeat(&Folder::to_read(dir), &mut campaign)));
    let (found, remeasured) = found?;
    crate::cli::notes::dropped_in(&RunManifest::read(&Folder::to_read(dir))?);
    if let Some(first) = remeasured.first() {
        let (count, build) = (remeasured.len(), first.build.as_deref().unwrap_or_default());
        say!("squall: {count} runs have the stored events, but squall {build} measured them differently");
        say!("  seed {}: {}", first.seed, first.what);
    }
    if args.json {
        let mut document = found.to_json();
        document["remeasured"] = remeasured.len().into();
        terminal::print_json(&document)?;
    } else if found.differences.is_empty() && !remeasured.is_empty() {
        terminal::print(&format!("{} runs replayed: all have the stored events\n", found.runs))?;
    } else {
        terminal::print(&summary(&found))?;
    }
    if !found.differences.is_empty() {
        return Ok(3);
    }
    found.unexpected.iter().for_each(|message| say!("squall: {message}"));
    Ok(u8::from(campaign.is_stopped() || !found.unexpected.is_empty()))
}

fn summary(found: &VerifyResult) -> String {
    let mut text = match found.differences.len() {
        0 => format!("{} runs replayed: all match the stored ones\n", found.runs),
        count => format!("{count} of {} runs differ from the stored ones\n", found.runs),
    };
    for diff in found.differences.iter().take(DIFFERENCES_SHOWN) {
        let by = diff.build.as_ref().map_or(String::new(), |build| format!(" (stored by squall {build})"));
        let replay = command("replay", &diff.scenario, &diff.overrides, diff.seed);
        text.push_str(&format!("  {}{by}\n    {replay}\n", diff.what));
    }
    if found.differences.len() > DIFFERENCES_SHOWN {
        text.push_str(&format!("  … and {} more\n", found.differences.len() - DIFFERENCES_SHOWN));
    }
    if found.lost > 0 {
        text.push_str(&format!("{} more runs have no stored scenario\n", found.lost));
    }
    text
}

/// Loads a single run as a capsule, from a run folder, a capsule file or a scenario.
pub fn load_run(scenario: &str, set: &[String]) -> Result<Capsule, CliError> {
    let dir = Path::new(scenario);
    let capsule = if dir.is_dir() { stored_run(dir, set) } else { open(scenario, set) }?;
    crate::input::notes::print_dropped([&capsule.loaded]);
    Ok(capsule)
}

/// Loads a capsule file, or wraps a scenario in a capsule.
fn open(scenario: &str, set: &[String]) -> Result<Capsule, CliError> {
    if let Ok(text) = scenarios::format::input::read(scenario)
        && Capsule::is_capsule(&text)
        && set.is_empty()
    {
        return Ok(Capsule::parse(&text, scenario)?);
    }
    let loaded = scenarios::resolve::load(scenario, set)?;
    crate::cli::notes::readings([&loaded]);
    Ok(Capsule { seed: loaded.seed(), loaded, fingerprint: None, check: None, build: None })
}

/// Parses a simulated time from the command line, such as `2.5s`.
pub fn parse_time(text: &str) -> Result<Time, CliError> {
    let span: SimDuration = text.parse().map_err(cli_error)?;
    Ok(Time::ZERO + span)
}
