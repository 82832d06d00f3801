//! Hunts every sound scenario with new seeds for a given time, to find bugs in Squall's own models.
//!
//! A sound scenario expects its checks to hold. Where the real system cannot keep a check under all faults,
//! `tests/known-limits.tsv` has the settings that lift the limit, and the hunt runs with those. So no find is excused.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;
use std::process::{Command, Output};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use serde_json::Value;
use xshell::{Shell, cmd};

use crate::project::root;

const LIMITS: &str = "tests/known-limits.tsv";
const ORDINARY: &str = "tools/devtools/src/scoreboard/ordinary";
/// The longest time of one hunt. A guided hunt needs some rounds to get deep.
const TURN_MAX: Duration = Duration::from_secs(30);
/// The distance between the first seeds of two hunts.
const SEEDS_PER_HUNT: u64 = 1_000_000;

#[derive(Args)]
pub struct Options {
    /// Wall-clock time of the hunts, which use all cores
    #[arg(long, default_value_t = 10.0)]
    minutes: f64,
    /// First seed [default: from the clock]
    #[arg(long)]
    seed: Option<u64>,
    /// Hunt only the scenarios whose names contain this text
    #[arg(long, default_value = "")]
    only: String,
}

/// A line of [`LIMITS`]: the hunt of `scenario` from `seed` finds `anomaly` within `runs` runs.
struct Limit<'a> {
    scenario: &'a str,
    check: &'a str,
    anomaly: &'a str,
    seed: &'a str,
    runs: &'a str,
    /// `--set` values, separated by spaces.
    lifted_by: &'a str,
}

#[derive(Default)]
struct Totals {
    runs: u64,
    unjudged: u64,
    finds: Vec<String>,
}

pub fn run(sh: &Shell, squall: &Path, options: &Options) -> Result<()> {
    let table = sh.read_file(LIMITS)?;
    let mut limits = parse(&table)?;
    limits.retain(|limit| limit.scenario.contains(&options.only));
    limits.iter().try_for_each(|limit| confirm(squall, limit))?;
    println!("the {} known limits still show", limits.len());
    let time = Duration::try_from_secs_f64(options.minutes * 60.0).context("--minutes requires a time")?;
    if time.is_zero() {
        return Ok(());
    }
    let mut names = sound_scenarios(sh, squall)?;
    names.retain(|name| name.contains(&options.only));
    ensure!(!names.is_empty(), "no sound scenario has \"{}\" in its name", options.only);
    let seed = options.seed.unwrap_or(SystemTime::UNIX_EPOCH.elapsed()?.as_secs() * SEEDS_PER_HUNT);
    println!("{} scenarios, from seed {seed}", names.len());
    let totals = hunt_all(squall, &names, &limits, seed, time)?;
    println!("| scenario | runs | without a verdict | finds |\n|---|---:|---:|---:|");
    for (name, Totals { runs, unjudged, finds }) in &totals {
        println!("| {name} | {runs} | {unjudged} | {} |", finds.len());
    }
    println!("{} runs in all", totals.values().map(|total| total.runs).sum::<u64>());
    let finds: Vec<String> = totals.into_values().flat_map(|total| total.finds).collect();
    ensure!(
        finds.is_empty(),
        "fix these, or add a limit of the real system to {LIMITS}:\n{}",
        finds.join("\n")
    );
    Ok(())
}

fn parse(table: &str) -> Result<Vec<Limit<'_>>> {
    let lines = table.lines().filter(|line| !line.starts_with('#'));
    lines
        .map(|line| match line.split('\t').collect::<Vec<_>>()[..] {
            [scenario, check, anomaly, seed, runs, lifted_by, _reason] => {
                Ok(Limit { scenario, check, anomaly, seed, runs, lifted_by })
            }
            _ => bail!("{LIMITS}: a line needs seven columns: {line}"),
        })
        .collect()
}

fn confirm(squall: &Path, &Limit { scenario, check, anomaly, seed, runs, .. }: &Limit) -> Result<()> {
    let found = hunt(squall, scenario, &["--seed", seed, "--runs", runs])?;
    let shows = failures(&found).any(|failure| failure["check"] == check && failure["anomaly"] == anomaly);
    ensure!(
        shows,
        "{LIMITS}: {scenario} no longer shows {check}, {anomaly}; remove the line, or name another seed"
    );
    Ok(())
}

/// Lists the scenarios that expect to pass and have a check for a hunt. Puzzles are made to be broken.
fn sound_scenarios(sh: &Shell, squall: &Path) -> Result<Vec<String>> {
    let listed: Value = serde_json::from_str(&cmd!(sh, "{squall} list --json").quiet().read()?)?;
    let library = listed["items"].as_array().into_iter().flatten().filter_map(|item| item["name"].as_str());
    let mut names: Vec<String> =
        library.filter(|name| !name.starts_with("puzzle/")).map(String::from).collect();
    for file in sh.read_dir(ORDINARY)? {
        names.push(format!("{ORDINARY}/{}", file.file_name().unwrap_or_default().display()));
    }
    let mut sound = Vec::new();
    for name in names {
        let shown: Value = serde_json::from_str(&cmd!(sh, "{squall} show {name} --json").quiet().read()?)?;
        if shown["expect"]["Violates"].is_null() && start(squall, &name, &["--runs", "0"])?.status.success() {
            sound.push(name);
        }
    }
    Ok(sound)
}

/// Gives the scenarios equal turns, one on each core, until the time is over.
fn hunt_all(
    squall: &Path,
    names: &[String],
    limits: &[Limit],
    seed: u64,
    time: Duration,
) -> Result<BTreeMap<String, Totals>> {
    let cores = thread::available_parallelism()?.get();
    let turn =
        format!("{}ms", time.mul_f64(cores as f64 / names.len() as f64).min(TURN_MAX).as_millis().max(1));
    let (started, next) = (Instant::now(), AtomicUsize::new(0));
    let totals = Mutex::new(BTreeMap::<String, Totals>::new());
    let work = || -> Result<()> {
        loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            if number >= names.len() && started.elapsed() >= time {
                return Ok(());
            }
            let name = &names[number % names.len()];
            let seed = seed.wrapping_add(number as u64 * SEEDS_PER_HUNT).to_string();
            let (out, runs) = (format!("target/soak/{seed}"), SEEDS_PER_HUNT.to_string());
            let mut words = vec!["--seed", &seed, "--jobs", "1", "--out", &out];
            let lifts = limits.iter().filter(|limit| limit.scenario == name);
            words.extend(lifts.flat_map(|limit| limit.lifted_by.split(' ')).flat_map(|set| ["--set", set]));
            let hunt_with = |limit: &[&str]| hunt(squall, name, &[&words, limit].concat());
            let mut found = hunt_with(&["--runs", &runs, "--max-time", &turn])?;
            // Even a slow scenario gets one round.
            if found["runs"] == 0 {
                found = hunt_with(&["--runs", "1"])?;
            }
            totals.lock().expect("no hunt panics").entry(name.clone()).or_default().add(name, &found);
            if failures(&found).next().is_none() {
                std::fs::remove_dir_all(root().join(out))?;
            }
        }
    };
    thread::scope(|scope| {
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers.into_iter().try_for_each(|worker| worker.join().expect("no hunt panics"))
    })?;
    Ok(totals.into_inner()?)
}

impl Totals {
    fn add(&mut self, name: &str, found: &Value) {
        self.runs += found["runs"].as_u64().unwrap_or_default();
        let causes = found["unjudged"].as_object().into_iter().flat_map(|causes| causes.values());
        self.unjudged += causes.filter_map(|cause| cause["runs"].as_u64()).sum::<u64>();
        for failure in failures(found) {
            let [check, anomaly, file] =
                ["check", "anomaly", "file"].map(|key| failure[key].as_str().unwrap_or("?"));
            let find = format!("{name}: {check}, {anomaly}, in {} runs: {file}", failure["runs"]);
            println!("{find}");
            self.finds.push(find);
        }
    }
}

/// Runs `squall hunt`. A file goes in by standard input, so that the hunt keeps no runs beside it.
fn start(squall: &Path, scenario: &str, options: &[&str]) -> Result<Output> {
    let mut command = Command::new(squall);
    command.current_dir(root()).args(["hunt", "--json"]).args(options);
    if scenario.starts_with(ORDINARY) {
        command.arg("-").stdin(File::open(root().join(scenario))?);
    } else {
        command.arg(scenario);
    }
    Ok(command.output()?)
}

fn hunt(squall: &Path, scenario: &str, options: &[&str]) -> Result<Value> {
    let output = start(squall, scenario, options)?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(
        matches!(output.status.code(), Some(0 | 1)),
        "hunt {scenario} {}: {}\n{said}",
        options.join(" "),
        output.status
    );
    Ok(serde_json::from_slice(&output.stdout)?)
}

fn failures(found: &Value) -> impl Iterator<Item = &Value> {
    found["failures"].as_array().into_iter().flatten()
}
