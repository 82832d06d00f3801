//! `squall replay`: prints a run event by event, or reruns a folder's runs and compares them with the stored results.

use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use clap::{Args, ValueHint};
use scenarios::campaign::Campaign;
use scenarios::campaign::folder::Folder;
use scenarios::campaign::recipe::RECIPE;
use scenarios::capsule::{CAPSULE, Capsule};
use scenarios::limits::CHECK;
use scenarios::past::past;
use scenarios::repeat::{Repeated, repeat_across_builds};
use scenarios::replay::{Form, TellOptions, chain, command, json, tell};
use scenarios::run::{CheckResult, Outcome};
use scenarios::time::{Span, Time};

use crate::arguments::LimitArgs;
use crate::output::{self, Out, trouble_of};
use crate::own::RECORD;
use crate::pictures;
use crate::progress::Meter;
use crate::stop::on_ctrl_c;
use crate::trouble::{Trouble, cannot};

/// Options of `replay`.
#[derive(Debug, Args)]
pub struct ReplayArgs {
    /// Scenario, capsule file, or directory written by --out. For a directory, squall replays its runs and prints any differences
    #[arg(value_name = "SCENARIO|CAPSULE|DIR", value_hint = ValueHint::FilePath)]
    pub scenario: String,
    /// Override a field, as in cluster.nodes=7; repeatable
    #[arg(long = "set", value_name = "PATH=VALUE", add = crate::complete::fields())]
    pub set: Vec<String>,
    /// Resource limits for the run.
    #[command(flatten)]
    pub limits: LimitArgs,
    /// Seed [default: the capsule's or the scenario's, else 1]
    #[arg(long, value_name = "N")]
    pub seed: Option<u64>,
    /// Print events from this time on, as in 2.5s
    #[arg(long, value_name = "TIME")]
    pub from: Option<String>,
    /// Stop at this time
    #[arg(long, value_name = "TIME")]
    pub until: Option<String>,
    /// Print only the state of each node at this time, in the terms of its protocol. For Raft: role, term, log and configuration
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
pub fn replay(args: &ReplayArgs) -> Result<ExitCode, Trouble> {
    let dir = Some(Path::new(&args.scenario)).filter(|path| path.is_dir());
    let is_run = dir.is_some_and(|dir| dir.join(CAPSULE).exists() || dir.join(RECORD).exists());
    let is_part = args.at.is_some() || args.from.is_some() || args.until.is_some() || args.why.is_some();
    let is_one = args.seed.is_some() || is_part;
    let has_campaign = dir.is_some_and(|dir| dir.join(RECIPE).exists());
    if let Some(dir) = dir.filter(|_| !is_run && !is_one) {
        return repeat(args, dir).map(ExitCode::from);
    }
    let asks_for_run = is_run && (!has_campaign || args.set.is_empty());
    let kept = dir.filter(|_| asks_for_run).map(|dir| kept_run(dir, &args.set)).transpose()?;
    // A folder may hold both a single run and a campaign. Any seed other than the single run's refers to the campaign.
    let is_kept = |own: &Capsule| !has_campaign || args.seed.is_none_or(|seed| seed == own.seed);
    let kept = kept.filter(is_kept);
    let is_run = kept.is_some();
    let capsule = match (kept, dir, args.seed) {
        (Some(kept), ..) => kept,
        (None, Some(dir), Some(seed)) => scenarios::repeat::capsule(&Folder::to_read(dir), seed, &args.set)?,
        (None, Some(dir), None) => {
            return Err(cannot(format!(
                "{}: this directory contains many runs; choose one with --seed N",
                dir.display()
            )));
        }
        (None, None, _) => open(&args.scenario, &args.set)?,
    };
    let seed = args.seed.unwrap_or(capsule.seed);
    say!("squall: {} with seed {seed}", capsule.loaded.name);
    if let Some(line) = args.why {
        let lines = past(&capsule.loaded, seed, line).map_err(cannot)?;
        let text =
            if args.json { lines.iter().map(|line| json(line) + "\n").collect() } else { chain(&lines) };
        output::print(&text)?;
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(at) = &args.at {
        let seen = scenarios::inspect::inspect(&capsule.loaded, seed, instant(at)?);
        if args.json {
            crate::output::print_json(&seen.json())?;
        } else {
            crate::output::print(&seen.to_string())?;
        }
        return Ok(ExitCode::SUCCESS);
    }
    let mut out = std::io::BufWriter::new(Out(std::io::stdout().lock()));
    let options = TellOptions {
        form: if args.json { Form::JsonLines } else { Form::Text },
        from: args.from.as_deref().map_or(Ok(Time::ZERO), instant)?,
        until: args.until.as_deref().map_or(Ok(Time::NEVER), instant)?,
    };
    let outcome = tell(&capsule.loaded, seed, &options, &mut out).map_err(trouble_of)?;
    out.flush().map_err(trouble_of)?;
    if args.until.is_some() {
        return Ok(ExitCode::SUCCESS);
    }
    outcome.unapplied(&capsule.loaded).iter().for_each(|why| say!("squall: {why}"));
    say_checks(&capsule, &outcome);
    let differs = seed == capsule.seed && !is_as_kept(&capsule, &outcome, dir.filter(|_| is_run))?;
    let code = if differs { 3 } else { u8::from(!outcome.as_expected) };
    match dir.filter(|_| has_campaign && !is_one && !args.json) {
        Some(dir) => Ok(ExitCode::from(code.max(repeat(args, dir)?))),
        None => Ok(ExitCode::from(code)),
    }
}

/// Prints the failed checks, and a notice if the capsule's own check passes in this run.
fn say_checks(capsule: &Capsule, outcome: &Outcome) {
    let ended = |check: &&CheckResult| check.verdict.is_fail() || check.name == CHECK;
    for check in outcome.checks.iter().filter(ended) {
        say!("squall: {}: {}", check.name, check.detail);
    }
    // The user may have edited the capsule to see whether it still fails.
    let kept =
        capsule.check.as_ref().and_then(|name| outcome.checks.iter().find(|check| check.name == *name));
    if let Some(check) = kept.filter(|check| !check.verdict.is_fail()) {
        say!("squall: {} does not fail in this run: {}", check.name, check.detail);
    }
}

/// Compares a run with its stored fingerprint and results, and prints any differences. Returns true if they match, or
/// if only another build's measurements differ.
fn is_as_kept(capsule: &Capsule, outcome: &Outcome, dir: Option<&Path>) -> Result<bool, Trouble> {
    let Some(expected) = capsule.fingerprint else { return Ok(true) };
    let got = outcome.record.fingerprint;
    let mut different = match dir {
        Some(dir) if dir.join(RECORD).exists() => pictures::differences(dir, outcome)?,
        _ => Vec::new(),
    };
    if expected != got {
        different.insert(0, format!("fingerprint was {expected}, is {got}"));
    }
    if different.is_empty() {
        say!("squall: this run matches the stored one, fingerprint {got}");
        return Ok(true);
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
    different.iter().skip(1).take(SHOWN).for_each(|line| say!("  {line}"));
    Ok(is_remeasured)
}

/// Maximum number of differences listed.
const SHOWN: usize = 10;

/// Loads the capsule of the run stored in `dir`.
fn kept_run(dir: &Path, set: &[String]) -> Result<Capsule, Trouble> {
    let path = dir.join(CAPSULE);
    if !set.is_empty() {
        return Err(cannot("--set cannot change a stored run; remove it, or replay the scenario file"));
    }
    if !path.exists() {
        let (dir, command) = (dir.display(), pictures::replay_command(dir)?);
        return Err(cannot(format!(
            "{dir} has no {CAPSULE}: an earlier version of squall wrote it. With the scenario file of that time, run: {command}"
        )));
    }
    let text = files::read(&path).map_err(|why| cannot(format!("{}: {why}", path.display())))?;
    Ok(Capsule::parse(&text, &path.display().to_string())?)
}

/// Reruns all runs of a campaign folder and compares them with the stored results. Returns the exit code.
fn repeat(args: &ReplayArgs, dir: &Path) -> Result<u8, Trouble> {
    if !args.set.is_empty() {
        return Err(cannot("--set requires --seed: together they select one run of the directory"));
    }
    let (meter, stopping) = (Meter::new("runs"), on_ctrl_c()?);
    let mut campaign = Campaign::new(0, &meter, stopping);
    let found = meter.follow(|| repeat_across_builds(&Folder::to_read(dir), &mut campaign));
    let (found, remeasured) = found?;
    if let Some(first) = remeasured.first() {
        let (count, build) = (remeasured.len(), first.build.as_deref().unwrap_or_default());
        say!("squall: {count} runs have the stored events, but squall {build} measured them differently");
        say!("  seed {}: {}", first.seed, first.what);
    }
    if args.json {
        let mut document = found.to_json();
        document["remeasured"] = remeasured.len().into();
        output::print_json(&document)?;
    } else if found.differences.is_empty() && !remeasured.is_empty() {
        output::print(&format!("{} runs replayed: all have the stored events\n", found.runs))?;
    } else {
        output::print(&summary(&found))?;
    }
    if !found.differences.is_empty() {
        return Ok(3);
    }
    Ok(u8::from(campaign.is_stopped()))
}

fn summary(found: &Repeated) -> String {
    let mut text = match found.differences.len() {
        0 => format!("{} runs replayed: all match the stored ones\n", found.runs),
        count => format!("{count} of {} runs differ from the stored ones\n", found.runs),
    };
    for own in found.differences.iter().take(SHOWN) {
        let by = own.build.as_ref().map_or(String::new(), |build| format!(" (stored by squall {build})"));
        let replay = command("replay", &own.scenario, &own.overrides, own.seed);
        text.push_str(&format!("  {}{by}\n    {replay}\n", own.what));
    }
    if found.differences.len() > SHOWN {
        text.push_str(&format!("  … and {} more\n", found.differences.len() - SHOWN));
    }
    if found.lost > 0 {
        text.push_str(&format!("{} more runs have no stored scenario\n", found.lost));
    }
    text
}

/// Loads a single run as a capsule, from a run folder, a capsule file or a scenario.
pub fn one(scenario: &str, set: &[String]) -> Result<Capsule, Trouble> {
    let dir = Path::new(scenario);
    if dir.is_dir() { kept_run(dir, set) } else { open(scenario, set) }
}

/// Loads a capsule file, or wraps a scenario in a capsule.
fn open(scenario: &str, set: &[String]) -> Result<Capsule, Trouble> {
    if let Ok(text) = files::read(Path::new(scenario))
        && Capsule::is_capsule(&text)
        && set.is_empty()
    {
        return Ok(Capsule::parse(&text, scenario)?);
    }
    let loaded = scenarios::load(scenario, set)?;
    Ok(Capsule { seed: loaded.seed(), loaded, fingerprint: None, check: None, build: None })
}

/// Parses a simulated time from the command line, such as `2.5s`.
pub fn instant(text: &str) -> Result<Time, Trouble> {
    let span: Span = text.parse().map_err(cannot)?;
    Ok(Time::ZERO + span)
}
