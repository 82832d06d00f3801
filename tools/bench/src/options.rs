//! Command-line options of the benchmark.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use clap::builder::PossibleValuesParser;
use clap::{Args, Parser, Subcommand};
use serde::Serialize;

use crate::against::rows::Row;
use crate::plan::{CASES, Case, ENGINES};

/// Benchmarks Squall, other simulators and a bare event loop on the same workloads, with one process per measurement.
#[derive(Debug, Parser)]
#[command(name = "squall-bench", version, args_conflicts_with_subcommands = true)]
pub struct Options {
    #[command(subcommand)]
    pub command: Option<Command>,
    #[command(flatten)]
    pub compare: Compare,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Measures code size, instructions per event and peak memory, and compares them with the committed baseline
    Count {
        /// Regenerates the baseline instead of comparing
        #[arg(long)]
        write: bool,
        /// The binary that runs the scenarios [default: builds target/release/squall]
        #[arg(long, value_name = "PATH")]
        squall: Option<PathBuf>,
    },
    /// Measures policies that are written as expressions, beside their built-in twins
    Policies {
        /// The binary that runs the scenarios [default: builds target/release/squall]
        #[arg(long, value_name = "PATH")]
        squall: Option<PathBuf>,
    },
    /// Measures a click in the sandbox with the dev build, at the start and after 50 simulated minutes
    Click,
    /// Measures the first build of a closure test, beside turmoil's
    FirstBuild,
    /// Takes one measurement and prints it as a line of JSON
    #[command(hide = true)]
    Worker {
        engine: String,
        workload: String,
        #[arg(value_parser = clap::value_parser!(u32).range(2..))]
        size: u32,
        #[arg(value_parser = seconds)]
        seconds: f64,
        #[arg(default_value_t = 1)]
        first_seed: u64,
    },
    /// Runs a workload for a fixed length; used by `count`
    #[command(hide = true)]
    Fixed {
        workload: String,
        #[arg(value_parser = clap::value_parser!(u32).range(2..))]
        size: u32,
        /// Simulated milliseconds, or the number of runs for workload S
        #[arg(value_parser = clap::value_parser!(u64).range(..=1_000_000))]
        amount: u64,
    },
}

#[derive(Args, Debug)]
pub struct Compare {
    /// Number of times to repeat each measurement
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..))]
    pub rounds: u32,
    /// Duration of each measurement, in seconds
    #[arg(long, default_value_t = 0.4, value_parser = seconds, allow_negative_numbers = true)]
    pub seconds: f64,
    /// Comma-separated workloads to measure, each with an optional size. Scenarios and `scaling` need --against
    #[arg(long, value_delimiter = ',', value_parser = PossibleValuesParser::new(cases()))]
    pub only: Vec<String>,
    /// Comma-separated engines to measure
    #[arg(long, value_delimiter = ',', value_parser = PossibleValuesParser::new(ENGINES))]
    pub engines: Vec<String>,
    /// Also measures the sizes at which other simulators need gigabytes of memory or minutes of time
    #[arg(long)]
    pub full: bool,
    /// Also writes the results as JSON after each round
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Compares Squall with this earlier commit instead of other simulators; may be repeated
    #[arg(long, value_name = "COMMIT", conflicts_with_all = ["engines", "full"])]
    pub against: Vec<String>,
    /// The binary that runs the scenarios [default: builds target/release/squall]
    #[arg(long, value_name = "PATH")]
    pub squall: Option<PathBuf>,
}

impl Compare {
    /// Returns whether `--engines` selects `engine`.
    #[must_use]
    pub fn wants(&self, engine: &str) -> bool {
        self.engines.is_empty() || self.engines.iter().any(|one| one == engine)
    }

    /// Returns whether `--only` selects `case`.
    #[must_use]
    pub fn asks(&self, case: Case) -> bool {
        self.only.is_empty() || self.only.iter().any(|one| one == case.workload || *one == case.name())
    }

    /// Returns whether `--only` selects a row of `--against`.
    #[must_use]
    pub fn asks_row(&self, row: Row) -> bool {
        match row {
            Row::Workload(case) => self.asks(case),
            _ => self.only.is_empty() || self.only.contains(&row.name()),
        }
    }

    /// Checks that the selected rows can be measured, and that the `--json` path is writable, without touching an
    /// existing file.
    ///
    /// # Errors
    /// Fails if a row needs `--against`, the path is not a regular file or its directory is not writable.
    pub fn check(&self) -> Result<(), String> {
        let needs_commit = |row: &Row| !matches!(row, Row::Workload(_)) && self.only.contains(&row.name());
        if let Some(row) = Row::all().find(needs_commit).filter(|_| self.against.is_empty()) {
            return Err(format!("--only {} needs --against COMMIT", row.name()));
        }
        let Some(path) = &self.json else { return Ok(()) };
        if path.exists() && !path.is_file() {
            return Err(format!("{}: not a file", path.display()));
        }
        let beside = beside(path);
        let tried = std::fs::write(&beside, "").and_then(|()| std::fs::remove_file(&beside));
        tried.map_err(|error| format!("{}: {error}", path.display()))
    }

    /// Writes the results so far atomically, so an interrupted benchmark keeps its completed rounds.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn write(&self, report: &impl Serialize) -> Result<(), String> {
        let Some(path) = &self.json else { return Ok(()) };
        let text = serde_json::to_string_pretty(report).map_err(|error| error.to_string())?;
        let beside = beside(path);
        let done = std::fs::write(&beside, text + "\n").and_then(|()| std::fs::rename(&beside, path));
        done.map_err(|error| format!("{}: {error}", path.display()))
    }
}

/// Returns the temporary path that is written and then renamed to `path`.
fn beside(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".part");
    name.into()
}

/// Returns the valid values of `--only`.
fn cases() -> BTreeSet<String> {
    CASES.iter().map(|case| case.workload.to_string()).chain(Row::all().map(Row::name)).collect()
}

fn seconds(text: &str) -> Result<f64, String> {
    let seconds = text.parse::<f64>().ok().filter(|seconds| (0.01..=3600.0).contains(seconds));
    seconds.ok_or_else(|| "seconds are a number from 0.01 to 3600".into())
}

#[cfg(test)]
mod tests {
    use super::{Options, Row};
    use clap::{CommandFactory, Parser};

    fn why(words: &str) -> String {
        let words = ["squall-bench"].into_iter().chain(words.split_whitespace());
        Options::try_parse_from(words).expect_err("bad input").to_string()
    }

    #[test]
    fn what_is_not_there_is_refused() {
        Options::command().debug_assert();
        assert!(why("--only P1000001").contains("'P100000'"));
        assert!(why("--engines nexo").contains("'nexosim'"));
        for words in [
            "--rounds 0",
            "--seconds -1",
            "--seconds nan",
            "--seconds 0",
            "--seconds 1e-9",
            "--rounds x",
            "cuont",
            "--against HEAD --engines simpy",
        ] {
            assert!(why(words).contains("error:"), "{words}");
        }
    }

    #[test]
    fn a_workload_is_asked_for_by_its_name_or_with_a_size() {
        let words = ["squall-bench", "--only", "P,H100", "--engines", "squall,ns-3"];
        let options = Options::try_parse_from(words).expect("sound").compare;
        let asked = crate::plan::CASES.into_iter().filter(|case| options.asks(*case)).map(|case| case.name());
        assert_eq!(asked.collect::<Vec<_>>(), ["H100", "P10", "P1000", "P100000", "P1000000"]);
        assert!(options.wants("ns-3") && !options.wants("simpy"));
    }

    #[test]
    fn a_scenario_is_a_row_only_against_a_commit() {
        let parse = |words: &str| Options::try_parse_from(words.split(' ')).expect("sound").compare;
        let options = parse("squall-bench --only scaling,R,tx/outbox --against a --against b");
        let asked: Vec<_> = Row::all().filter(|row| options.asks_row(*row)).map(Row::name).collect();
        assert_eq!(asked, ["R100", "R1000", "tx/outbox", "scaling"]);
        assert_eq!((options.check(), options.against.len()), (Ok(()), 2));
        assert!(parse("squall-bench --only tx/outbox").check().is_err());
    }
}
