//! Command-line arguments shared by several commands.

use std::ops::Range;

#[cfg(feature = "programs")]
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, ValueHint};
use scenarios::catalog::typed_overrides::FAULT;
use sim_core::Bytes;

use crate::input::file_error::FileError;
use crate::input::override_files;

/// The scenario to run, with overrides and limits.
#[derive(Debug, Args)]
pub struct ScenarioArgs {
    /// A model such as raft, a library scenario such as raft/leader-crash, a file, a capsule or a link
    #[arg(value_name = "SCENARIO", value_hint = ValueHint::FilePath, add = crate::cli::complete::scenarios())]
    pub scenario: String,
    /// The changes.
    #[command(flatten)]
    pub overrides: OverrideArgs,
}

/// The options that change a scenario.
#[derive(Clone, Debug, Default, Args)]
pub struct OverrideArgs {
    /// Change a setting: nodes, replicas, clients, load, latency, loss, clock_skew, duration, timeout, retries, or any of
    /// the scenario's own, as in nodes=7 or cart.retries=2; or those in @FILE; repeatable
    #[arg(long = "set", value_name = "NAME=VALUE", display_order = 0, add = crate::cli::complete::fields())]
    pub set: Vec<String>,
    /// Add a fault, as in "crash leader at 5s for 2s", "partition minority" or "slow stock 3x"; repeatable.
    /// `squall list faults` has all verbs
    #[arg(long, value_name = "LINE", display_order = 0)]
    fault: Vec<String>,
    /// Stop a run after N events [default: no limit]
    #[arg(long, value_name = "N", display_order = 900)]
    max_events: Option<u64>,
    /// Stop a run when its record, pending events and disks take SIZE of memory [default: 2GB]
    #[arg(long, value_name = "SIZE", display_order = 900)]
    max_memory: Option<Bytes>,
}

impl OverrideArgs {
    /// Returns all options as overrides, so that printed commands include them.
    pub fn lines(&self) -> Vec<String> {
        let faults = self.fault.iter().map(|line| format!("{FAULT}={line}"));
        let events = self.max_events.map(|events| format!("run.limits.events={events}"));
        let memory = self.max_memory.map(|size| format!("run.limits.memory={size}"));
        self.set.iter().cloned().chain(faults).chain(events).chain(memory).collect()
    }

    /// Reads each `@FILE`, which is for `scenarios`, and moves all options into `set`.
    pub fn complete(&mut self, scenarios: &[String]) -> Result<(), FileError> {
        override_files::expand(&mut self.set, scenarios)?;
        *self = OverrideArgs { set: self.lines(), ..OverrideArgs::default() };
        Ok(())
    }
}

/// The options with which `run` and `explore` measure and check more.
#[derive(Clone, Debug, Default, Args)]
pub struct MeasureArgs {
    /// Metrics to show, as in write_p99,downtime,messages
    #[arg(long, value_name = "NAME", value_delimiter = ',', display_order = 1)]
    metric: Vec<String>,
    /// Bound or check that each run must meet, as in 'p99 < 200ms' or linearizable; repeatable
    #[arg(long, value_name = "METRIC<BOUND", display_order = 1)]
    require: Vec<String>,
}

impl MeasureArgs {
    /// Moves the options into `overrides`.
    pub fn move_to(&mut self, overrides: &mut OverrideArgs) {
        overrides.set.extend(self.metric.drain(..).map(|name| format!("metrics+={name}")));
        overrides.set.extend(self.require.drain(..).map(|bound| format!("checks+={bound}")));
    }
}

/// The form in which a command prints its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detail {
    Screen,
    All,
    Json,
}

impl Detail {
    /// Reads the flags `--json` and `--all`.
    pub fn of(json: bool, all: bool) -> Detail {
        match (json, all) {
            (true, _) => Detail::Json,
            (false, true) => Detail::All,
            (false, false) => Detail::Screen,
        }
    }
}

/// A half-open range of seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Seeds {
    /// First seed.
    pub from: u64,
    /// End of the range, exclusive.
    pub until: u64,
}

impl Seeds {
    pub fn range(self) -> Range<u64> {
        self.from..self.until
    }
}

/// Parses `N` (seeds 1 to N) or `A..B` (excluding B).
pub fn seeds(text: &str) -> Result<Seeds, String> {
    let number = |part: &str| {
        part.trim()
            .replace('_', "")
            .parse::<u64>()
            .map_err(|_| format!("\"{part}\" is not a seed; use a number from 0 to 2^64 - 1"))
    };
    let seeds = match text.split_once("..") {
        Some((from, until)) => Seeds { from: number(from)?, until: number(until)? },
        None => Seeds { from: 1, until: number(text)?.checked_add(1).ok_or("too many seeds")? },
    };
    if seeds.from >= seeds.until {
        Err(format!("\"{text}\" contains no seeds; use N from 1, or A..B with A < B"))
    } else {
        Ok(seeds)
    }
}

/// Parses one of the names in a table, and returns its value.
#[cfg(feature = "programs")]
pub fn one_of<T: Copy + Send + Sync>(
    names: &'static [(&'static str, T)],
) -> impl TypedValueParser<Value = T> {
    let value = move |name: String| names.iter().find(|(known, _)| *known == name).map(|(_, value)| *value);
    PossibleValuesParser::new(names.iter().map(|(name, _)| name))
        .try_map(move |name| value(name).ok_or("unknown"))
}

#[cfg(test)]
mod tests {
    use super::{Seeds, seeds};

    #[test]
    fn seeds_are_a_number_or_a_range() {
        assert_eq!(seeds("1_000"), Ok(Seeds { from: 1, until: 1001 }));
        assert_eq!(seeds("5..8"), Ok(Seeds { from: 5, until: 8 }));
        for wrong in ["0", "8..8", "9..3", "x", "1..", "-1", "18446744073709551615", "1...3"] {
            assert!(seeds(wrong).is_err(), "{wrong}");
        }
    }
}
