//! Runs whole scenarios with a `squall` binary, as a user does. The commands and JSON keys used here are the same in
//! every commit since 5f8d821.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::child::{self, Usage};

/// A `squall` binary.
#[derive(Clone, Debug)]
pub struct Binary(pub PathBuf);

/// A scenario file, and settings for `--set`.
#[derive(Clone, Debug)]
pub struct Scenario {
    pub file: PathBuf,
    pub settings: &'static [&'static str],
}

/// The part of the document of `squall run` that the benchmark reads.
#[derive(Debug, Deserialize)]
pub struct Run {
    pub events: u64,
    pub simulated_ns: u64,
    pub verdict: String,
}

/// The part of the document of `squall explore` that the benchmark reads.
#[derive(Debug, Deserialize)]
pub struct Exploration {
    pub as_expected: bool,
    metrics: BTreeMap<String, Metric>,
}

#[derive(Debug, Deserialize)]
struct Metric {
    mean: Option<f64>,
}

impl Binary {
    /// Returns the binary that `--squall` names, or else builds today's.
    ///
    /// # Errors
    /// Fails if the file is missing or the build fails.
    pub fn given_or_built(given: Option<&Path>) -> Result<Binary, String> {
        let Some(path) = given else { return Binary::build(crate::repository()) };
        let found = path.canonicalize().map_err(|error| format!("{}: {error}", path.display()))?;
        if found.is_file() { Ok(Binary(found)) } else { Err(format!("{}: not a file", path.display())) }
    }

    /// Runs `cargo build --release` in `tree`.
    ///
    /// # Errors
    /// Fails if the build fails.
    pub fn build(tree: &Path) -> Result<Binary, String> {
        eprintln!("building squall in {} …", tree.display());
        child::build_step(cargo_build(tree).args(["--bin", "squall"]))?;
        Ok(Binary::in_tree(tree))
    }

    /// Returns the binary that [`Binary::build`] makes in `tree`.
    #[must_use]
    pub fn in_tree(tree: &Path) -> Binary {
        Binary(tree.join("target/release/squall"))
    }

    /// Runs one seed with `squall run`.
    ///
    /// # Errors
    /// Fails if the binary prints no result.
    pub fn run(&self, scenario: &Scenario, seed: u64) -> Result<(Run, Usage), String> {
        document(self.command("run", scenario).args(["--seed", &seed.to_string()]))
    }

    /// Runs `seeds` with `squall explore`, `jobs` at a time.
    ///
    /// # Errors
    /// Fails if the binary prints no result.
    pub fn explore(
        &self,
        scenario: &Scenario,
        seeds: Range<u64>,
        jobs: u32,
    ) -> Result<(Exploration, Usage), String> {
        document(&mut self.explore_command(scenario, seeds, jobs))
    }

    /// Returns the command of [`Binary::explore`].
    #[must_use]
    pub fn explore_command(&self, scenario: &Scenario, seeds: Range<u64>, jobs: u32) -> Command {
        let mut command = self.command("explore", scenario);
        command.args(["--seeds", &format!("{seeds:?}"), "--jobs", &jobs.to_string()]);
        command
    }

    /// Returns the number of seeds that `explore` runs in about `seconds` of CPU time.
    ///
    /// # Errors
    /// Fails if the binary prints no result.
    pub fn seeds_in(&self, scenario: &Scenario, seconds: f64) -> Result<u64, String> {
        let mut seeds = 1;
        loop {
            let (_, usage) = self.explore(scenario, 1..1 + seeds, 1)?;
            if usage.cpu_s >= (seconds / 4.0).min(0.1) {
                return Ok((seeds as f64 * seconds / usage.cpu_s).ceil() as u64);
            }
            seeds *= 4;
        }
    }

    /// Returns a command that prints JSON about a scenario.
    #[must_use]
    pub fn command(&self, name: &str, scenario: &Scenario) -> Command {
        let mut command = Command::new(&self.0);
        command.arg(name).arg(&scenario.file).arg("--json");
        command.args(scenario.settings.iter().flat_map(|setting| ["--set", setting]));
        command
    }
}

impl Scenario {
    /// Returns a scenario of the library in `tree`.
    #[must_use]
    pub fn library(tree: &Path, name: &str) -> Scenario {
        Scenario { file: tree.join(format!("scenarios/library/{name}.ron")), settings: &[] }
    }

    /// Returns the scenario in `tree` of the workload R, Q or storm, or `None` for another workload.
    #[must_use]
    pub fn of_workload(tree: &Path, workload: &str, size: u32) -> Option<Scenario> {
        // Fifty clients share the same total rate. `mix` is the name of `workload` that every commit knows.
        const LARGE_RAFT: &[&str] =
            &["clients[0].mix.keys=1000", "clients[0].count=50", "clients[0].load.rate=20/s"];
        let own = |name| Scenario { file: crate::home_in(tree).join("scenarios").join(name), settings: &[] };
        match (workload, size) {
            ("R", 100) => Some(Scenario::library(tree, "raft/healthy")),
            ("R", 1_000) => {
                Some(Scenario { settings: LARGE_RAFT, ..Scenario::library(tree, "raft/healthy") })
            }
            ("Q", _) => Some(own("queue.ron")),
            ("storm", _) => Some(own("storm.ron")),
            _ => None,
        }
    }
}

impl Exploration {
    /// Returns the mean of a metric over the runs.
    ///
    /// # Errors
    /// Fails if the runs do not have the metric.
    pub fn mean(&self, metric: &str) -> Result<f64, String> {
        self.metrics.get(metric).and_then(|found| found.mean).ok_or_else(|| format!("no metric {metric}"))
    }
}

/// Returns the command for a release build of the workspace in `folder`, into its own `target`.
#[must_use]
pub fn cargo_build(folder: &Path) -> Command {
    let mut command = Command::new("cargo");
    command.args(["build", "--release", "--quiet", "--target-dir", "target"]).current_dir(folder);
    command
}

/// Runs a command of `squall` and parses its document. Exit code 1 is a result too: a check did not go as expected.
///
/// # Errors
/// Fails at another exit code, or without a document.
pub fn document<T: DeserializeOwned>(command: &mut Command) -> Result<(T, Usage), String> {
    let finished = child::run(command)?;
    if !matches!(finished.status.code(), Some(0 | 1)) {
        return Err(finished.complaint());
    }
    let parsed = serde_json::from_str(&finished.stdout);
    Ok((parsed.map_err(|error| format!("{error}: {}", finished.complaint()))?, finished.usage))
}
