//! Searches one case until its first failure, or the end of the budget.

use std::fmt;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use super::Options;
use super::cases::{Case, Witness};
use super::meter;

/// The limit of one hunt's runs, and so the distance to the seeds of the next.
const RUNS_MAX: u64 = 100_000_000;

pub struct Search<'a> {
    pub squall: PathBuf,
    pub built: PathBuf,
    pub options: &'a Options,
}

pub struct Searched {
    pub failure: Option<String>,
    /// Up to the failure. An async test does not say.
    pub runs: Option<u64>,
    /// That of the failing run. An async test does not say.
    pub strategy: Option<String>,
    pub cpu_seconds: f64,
}

impl Search<'_> {
    pub fn run(&self, case: &Case, seed: u32) -> Result<Searched> {
        // A hunt keeps its failures beside its scenario.
        let copy = tempfile::tempdir()?;
        ensure!(
            Command::new("cp").arg("-r").arg(case.folder.join(".")).arg(copy.path()).status()?.success(),
            "cp failed"
        );
        let seed = u64::from(seed - 1) * RUNS_MAX + 1;
        match (case.kind.as_str(), self.options.by.as_deref()) {
            ("async", None) => self.test(case, Some(seed), RUNS_MAX),
            ("async", Some(by)) => {
                ensure!(by == "seeds", "an async test has no strategy {by}");
                // `Test::run` makes all its runs before it reports, and always from seed 1.
                let mut runs = 200;
                loop {
                    let result = self.test(case, None, runs)?;
                    if result.failure.is_some() || result.cpu_seconds >= self.options.budget {
                        return Ok(result);
                    }
                    runs = (runs as f64 * (1.05 * self.options.budget / result.cpu_seconds).min(8.0)) as u64;
                }
            }
            _ => self.hunt(case, seed, copy.path()),
        }
    }

    pub fn check_witness(&self, case: &Case) -> Result<()> {
        let witness = case.witness.as_ref().context("a fixed twin has no witness")?;
        ensure!(self.fails(case, witness)?, "{} passes its witness", case.path());
        ensure!(!self.fails(&case.twin(), witness)?, "the twin of {} fails its witness", case.path());
        println!("{:<60} fails, and its twin passes", case.path());
        Ok(())
    }

    fn fails(&self, case: &Case, witness: &Witness) -> Result<bool> {
        if case.kind == "async" {
            let mut command = self.test_command("run", case, Some(witness.seed), 1);
            let (_, stderr, _) = metered(command.args(&witness.set), |_, stderr| panic_in(stderr).is_some())?;
            return Ok(failure_of_test(&stderr)?.is_some());
        }
        let mut command = self.command("run", case, witness.seed);
        command.arg("--json").args(witness.set.iter().flat_map(|line| ["--set", line]));
        let output = command.current_dir(&case.folder).output()?;
        let document: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        match document["verdict"].as_str() {
            Some("fail") => Ok(true),
            Some("pass") => Ok(false),
            _ => bail!("{} has no verdict: {document}", case.path()),
        }
    }

    /// Returns a command of Squall for a case with a scenario.
    fn command(&self, verb: &str, case: &Case, seed: u64) -> Command {
        let is_machine = case.kind == "machine";
        let mut command =
            Command::new(if is_machine { self.built.join(&case.system) } else { self.squall.clone() });
        command.args([verb, &case.scenario, &format!("--seed={seed}")]).env("PATH", "/usr/bin:/bin");
        command.args((!is_machine).then_some("--allow-programs"));
        command.args(case.set.iter().flat_map(|line| ["--set", line]));
        command
    }

    fn test_command(&self, verb: &str, case: &Case, seed: Option<u64>, runs: u64) -> Command {
        let mut command = Command::new(self.built.join(&case.system));
        command.args([verb, &case.bug, &runs.to_string()]);
        command.env("RAYON_NUM_THREADS", "1").envs(seed.map(|seed| ("SQUALL_SEED", seed.to_string())));
        command
    }

    fn hunt(&self, case: &Case, seed: u64, folder: &Path) -> Result<Searched> {
        let mut command = self.command("hunt", case, seed);
        command.args(["--first", "--json", "--jobs=1", &format!("--runs={RUNS_MAX}")]);
        let out = tempfile::tempdir()?;
        command.arg("--out").arg(out.path());
        command.args(self.options.by.iter().map(|by| format!("--by={by}")));
        command.current_dir(folder).env("SQUALL_PROGRESS", "json");
        let (stdout, stderr, cpu_seconds) = metered(&mut command, |seconds, stderr| {
            let done = |line| serde_json::from_str::<Value>(line).ok()?["progress"]["done"].as_u64();
            seconds >= self.options.budget && stderr.lines().rev().find_map(done) >= Some(self.options.runs)
        })?;
        let document: Value = serde_json::from_str(&stdout).unwrap_or_default();
        let runs = document["runs"].as_u64().with_context(|| format!("the hunt has no result:\n{stderr}"))?;
        let first = &document["failures"][0];
        Ok(Searched {
            failure: first["anomaly"].as_str().map(String::from),
            runs: first["first"].as_u64().or(Some(runs)),
            strategy: failing_strategy(&fs::read_to_string(out.path().join("runs.csv"))?),
            cpu_seconds,
        })
    }

    /// Hunts from `seed`, or runs plain seeds without one. Stops before the test shrinks its failure.
    fn test(&self, case: &Case, seed: Option<u64>, runs: u64) -> Result<Searched> {
        let mut command = self.test_command(if seed.is_some() { "hunt" } else { "run" }, case, seed, runs);
        let (_, stderr, cpu_seconds) = metered(&mut command, |seconds, stderr| {
            seed.is_some() && seconds >= self.options.budget || panic_in(stderr).is_some()
        })?;
        Ok(Searched { failure: failure_of_test(&stderr)?, runs: None, strategy: None, cpu_seconds })
    }
}

/// Returns the strategy of the first failing run in a hunt's `runs.csv`. No cell before it has a comma.
fn failing_strategy(table: &str) -> Option<String> {
    let mut rows = table.lines().map(|line| Vec::from_iter(line.split(',')));
    let header = rows.next()?;
    let column = |name| header.iter().position(|cell| *cell == name);
    let (verdict, strategy) = (column("verdict")?, column("strategy")?);
    Some(rows.find(|row| row.get(verdict) == Some(&"fail"))?.get(strategy)?.to_string())
}

fn panic_in(stderr: &str) -> Option<&str> {
    stderr.lines().find_map(|line| line.trim().strip_prefix("panic: "))
}

/// Returns the panic of a simulated task. Any other panic is an error.
fn failure_of_test(stderr: &str) -> Result<Option<String>> {
    let failure = panic_in(stderr).map(String::from);
    ensure!(failure.is_some() || !stderr.contains("panicked"), "the test has no result:\n{stderr}");
    Ok(failure)
}

/// Runs a command until `is_enough` is true of its CPU seconds and its standard error. Returns both streams and the seconds.
fn metered(command: &mut Command, is_enough: impl Fn(f64, &str) -> bool) -> Result<(String, String, f64)> {
    let folder = tempfile::tempdir()?;
    let [stdout, stderr] = ["stdout", "stderr"].map(|name| folder.path().join(name));
    command.stdin(Stdio::null()).stdout(File::create(&stdout)?).stderr(File::create(&stderr)?);
    let seconds = meter::run_until(command, |seconds| {
        is_enough(seconds, &fs::read_to_string(&stderr).unwrap_or_default())
    })?;
    Ok((fs::read_to_string(stdout)?, fs::read_to_string(stderr)?, seconds))
}

impl fmt::Display for Searched {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = self.runs.map_or(String::new(), |runs| format!(", {runs} runs"));
        let by = self.strategy.as_ref().map_or(String::new(), |strategy| format!(", by {strategy}"));
        write!(f, "{:.1} s{runs}{by}: {}", self.cpu_seconds, self.failure.as_deref().unwrap_or("no failure"))
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_first_failing_run_names_the_strategy() {
        let table = "verdict,run,strategy\npass,1,seeds\nfail,2,rough\nfail,3,chaos\n";
        assert_eq!(super::failing_strategy(table).as_deref(), Some("rough"));
        assert_eq!(super::failing_strategy("verdict,run,strategy\npass,1,seeds\n"), None);
    }
}
