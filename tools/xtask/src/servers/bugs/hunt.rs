//! Runs Squall on one bug, and decides whether a failure is that bug.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::catalog::{Bug, scenario_text};
use super::{Options, page};
use crate::hunts::meter;

/// Number of seeds in which a scenario must show its bug.
const AIMED_SEEDS: u32 = 40;
/// The limit of one hunt's runs, and so the distance to the seeds of the next hunt.
const RUNS_MAX: u64 = 1_000_000;
/// Each run takes the next seed, so measurements are this many hunts apart.
const HUNTS_MAX: u64 = 1000;

pub struct Bench<'a> {
    bug: &'a Bug,
    squall: PathBuf,
    folder: &'a Path,
    /// Has the cache of setups, so that each measurement pays for its own.
    scratch: TempDir,
}

impl<'a> Bench<'a> {
    pub fn new(bug: &'a Bug, squall: PathBuf, folder: &'a Path) -> Result<Bench<'a>> {
        Ok(Bench { bug, squall, folder, scratch: tempfile::tempdir()? })
    }

    pub fn first_aimed_seed(&self) -> Result<u32> {
        let file = copy(self.bug.scenario, self.scratch.path())?;
        for seed in 1..=AIMED_SEEDS {
            let run = [file.as_str(), "--seed", &seed.to_string()];
            let document = self.json(self.command("run").args(run))?;
            let Some(check) = items(&document["checks"]).find(|check| self.is_wanted(&check["witness"]))
            else {
                continue;
            };
            match self.objection(&run, &check["name"])? {
                None => return Ok(seed),
                Some(objection) => bail!("server/{}, seed {seed}: {objection}", self.bug.scenario),
            }
        }
        bail!("server/{} does not show its bug in {AIMED_SEEDS} seeds", self.bug.scenario)
    }

    /// Returns a row of the results. A hunt reports only one run of each anomaly, so after a run that is not the bug,
    /// a new hunt continues with other seeds.
    pub fn hunt(&self, options: &Options) -> Result<Value> {
        let budget = options.budget.unwrap_or(self.bug.budget_seconds);
        let (mut seconds, mut runs, mut found, mut others) = (0.0, 0, None, BTreeSet::new());
        let mut seed = u64::from(options.seed - 1) * RUNS_MAX * HUNTS_MAX + 1;
        while found.is_none() && seconds < f64::from(budget) {
            let out =
                self.folder.join(format!("server-bugs/{}-{}-{seed}", self.bug.scenario, column(options)));
            let (document, used) = self.hunt_once(options, seed, &out, f64::from(budget) - seconds)?;
            for failure in items(&document["failures"]) {
                let anomaly = text(&failure["anomaly"])?;
                if !self.is_wanted(failure) {
                    others.insert(anomaly.to_owned());
                } else if let Some(objection) =
                    self.objection(&[text(&failure["file"])?], &failure["check"])?
                {
                    others.insert(format!("{anomaly} ({objection})"));
                } else {
                    let first = runs + failure["first"].as_u64().context("a failure has no `first`")?;
                    found = Some(found.unwrap_or(first).min(first));
                }
            }
            seconds += used;
            runs += document["runs"].as_u64().context("the hunt has no `runs`")?;
            seed += RUNS_MAX;
        }
        Ok(json!({
            "bug": self.bug.scenario,
            "column": column(options),
            "seed": options.seed,
            "found_in_run": found,
            "runs": runs,
            "cpu_seconds": seconds.ceil() as u64,
            "other_failures": others,
            "machine": machine()?,
        }))
    }

    /// Hunts until the first of the bug's anomalies. Returns the hunt's document and its CPU seconds.
    fn hunt_once(&self, options: &Options, seed: u64, out: &Path, budget: f64) -> Result<(Value, f64)> {
        if out.exists() {
            fs::remove_dir_all(out)?;
        }
        fs::create_dir_all(out)?;
        let (stdout, stderr) = (out.join("hunt.json"), out.join("hunt.log"));
        let mut command = self.command("hunt");
        command
            .arg(copy(self.bug.hunted(), out)?)
            .args(["--set", "faults=[]", "--set", &self.bug.permission(), "--json", "--out"])
            .arg(out);
        command.args([
            format!("--seed={seed}"),
            format!("--runs={RUNS_MAX}"),
            format!("--jobs={}", options.jobs),
        ]);
        command.args(options.by.iter().map(|by| format!("--by={by}")));
        command.stdout(File::create(&stdout)?).stderr(File::create(&stderr)?);
        let capsule = |anomaly: &&str| out.join(capsule_name(anomaly));
        let has_find = || self.bug.anomalies.iter().map(capsule).any(|path| path.exists());
        let seconds = meter::run_until(&mut command, |seconds| seconds >= budget || has_find())?;
        let stdout = fs::read(stdout)?;
        // A hunt that is stopped within a long round has no result.
        if stdout.is_empty() && seconds >= budget && !has_find() {
            return Ok((json!({"runs": 0}), seconds));
        }
        let document = document(&stdout, &fs::read(stderr)?)?;
        let unjudged = document["unjudged"].as_object().into_iter().flatten();
        let unjudged: u64 = unjudged.filter_map(|(_, cause)| cause["runs"].as_u64()).sum();
        ensure!(
            unjudged == 0 || document["runs"] != unjudged,
            "no run has a verdict: {}",
            document["unjudged"]
        );
        Ok((document, seconds))
    }

    fn is_wanted(&self, failure: &Value) -> bool {
        self.bug.anomalies.iter().any(|anomaly| failure["anomaly"] == *anomaly)
    }

    /// Returns the reason why a run with one of the bug's anomalies is not the bug.
    fn objection(&self, run: &[&str], check: &Value) -> Result<Option<String>> {
        let trace = self.command("replay").args(run).output()?.stdout;
        let trace = String::from_utf8_lossy(&trace);
        if let Some(missing) = self.bug.evidence.iter().find(|text| !trace.contains(**text)) {
            return Ok(Some(format!("the trace lacks `{missing}`")));
        }
        let fix = self.bug.header()?.fix;
        if fix.is_empty() {
            return Ok(None);
        }
        let fixed =
            self.json(self.command("run").args(run).args(fix.iter().flat_map(|set| ["--set", set])))?;
        let passes =
            items(&fixed["checks"]).any(|other| other["name"] == *check && other["verdict"] == "pass");
        Ok((!passes).then(|| "it does not pass with the fix".into()))
    }

    /// `PATH` has only Debian's programs, so that a scenario gets the version that the page names.
    fn command(&self, verb: &str) -> Command {
        let mut command = Command::new(&self.squall);
        command.args([verb, "--allow-programs"]).current_dir(self.folder).stdin(Stdio::null());
        command.env("PATH", "/usr/bin:/bin").env("SQUALL_CACHE", self.scratch.path());
        command
    }

    fn json(&self, command: &mut Command) -> Result<Value> {
        let output = command.arg("--json").output()?;
        document(&output.stdout, &output.stderr)
    }
}

/// Copies a scenario, so that any binary can run it, and a hunt keeps no failures beside the library's file.
fn copy(name: &str, folder: &Path) -> Result<String> {
    let path = folder.join(format!("{name}.ron"));
    fs::write(&path, scenario_text(name)?)?;
    Ok(path.display().to_string())
}

/// Returns the name of the file that `hunt --out` writes for an anomaly.
fn capsule_name(anomaly: &str) -> String {
    anomaly.to_lowercase().replace(|letter: char| !letter.is_ascii_alphanumeric(), "-") + ".capsule"
}

fn column(options: &Options) -> &str {
    options.column.as_deref().or(options.by.as_deref()).unwrap_or(page::DEFAULT_COLUMN)
}

fn document(stdout: &[u8], stderr: &[u8]) -> Result<Value> {
    let document =
        serde_json::from_slice::<Value>(stdout).ok().filter(|document| document["error"].is_null());
    let shown = String::from_utf8_lossy;
    document.with_context(|| format!("Squall has no result:\n{}{}", shown(stdout), shown(stderr)))
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> Result<&str> {
    value.as_str().with_context(|| format!("Squall's result has {value} in place of a text"))
}

fn machine() -> Result<String> {
    let info = fs::read_to_string("/proc/cpuinfo")?;
    let models: Vec<_> =
        info.lines().filter_map(|line| line.strip_prefix("model name")?.split_once(": ")).collect();
    let (_, model) = models.first().context("/proc/cpuinfo names no CPU")?;
    Ok(format!("{model}, {} cores", models.len()))
}
