//! The rows of a comparison with an earlier commit, and how each is measured on both sides.

use std::path::{Path, PathBuf};
use std::thread;

use super::waits;
use crate::binary::{Binary, Scenario};
use crate::plan::{CASES, Case};
use crate::worker;

/// The library scenarios that `explore` runs.
const EXPLORED: [&str; 11] = [
    "raft/healthy",
    "quorum/strict",
    "swim/crash-detection",
    "paxos/stable-leader",
    "zab/leader-crash",
    "pbft/view-change",
    "replication/semi-sync",
    "log/idempotent-producer",
    "queue/prefetch",
    "tx/outbox",
    "service/shop",
];

/// The library scenarios that `run` runs.
const RUN: [&str; 3] = ["service/m-m-1", "service/retry-storm", "gossip/million"];

/// The library scenarios whose reports `run --out` writes.
const REPORTED: [&str; 2] = ["raft/minority-partition", "service/shop"];

/// A row of the table.
#[derive(Clone, Copy, Debug)]
pub enum Row {
    /// A workload of the benchmark.
    Workload(Case),
    /// `explore` with one job, on a library scenario.
    Explore(&'static str),
    /// `run` on a library scenario.
    Run(&'static str),
    /// `run --out` on a library scenario.
    Report(&'static str),
    /// The README's hunt, and then `shrink`.
    Hunt,
    /// The speed of `explore raft/healthy` with two jobs over that with one, by the wall clock.
    Scaling,
}

/// A row that is ready to measure. Arrays have today's program first, and the earlier commit's second.
#[derive(Debug)]
pub enum Prepared {
    Engine { workers: [PathBuf; 2], case: Case, seconds: f64 },
    Scenario { row: Row, binaries: [Binary; 2], scenario: Scenario, seeds: u64 },
}

/// One measurement of one side.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    /// In the unit of the row. More is better.
    pub speed: f64,
    pub peak_kib: u64,
}

impl Row {
    /// Returns all rows, in table order.
    pub fn all() -> impl Iterator<Item = Row> {
        let workloads = CASES.into_iter().map(Row::Workload);
        let runs = workloads.chain(EXPLORED.map(Row::Explore)).chain(RUN.map(Row::Run));
        runs.chain(REPORTED.map(Row::Report)).chain([Row::Hunt, Row::Scaling])
    }

    /// Returns the name for `--only`.
    #[must_use]
    pub fn name(self) -> String {
        match self {
            Row::Workload(case) => case.name(),
            Row::Explore(name) | Row::Run(name) => name.into(),
            Row::Report(name) => format!("report:{name}"),
            Row::Hunt => "hunt".into(),
            Row::Scaling => "scaling".into(),
        }
    }

    /// Returns the row's scenario in `tree`, or `None` for a workload of the engine.
    #[must_use]
    pub fn scenario(self, tree: &Path) -> Option<Scenario> {
        match self {
            Row::Workload(case) => Scenario::of_workload(tree, case.workload, case.size),
            Row::Explore(name) | Row::Run(name) | Row::Report(name) => Some(Scenario::library(tree, name)),
            Row::Hunt => {
                Some(Scenario { settings: waits::PLANTED_BUG, ..Scenario::library(tree, "raft/healthy") })
            }
            Row::Scaling => Some(Scenario::library(tree, "raft/healthy")),
        }
    }

    /// Returns the unit of the row's speed.
    #[must_use]
    pub fn unit(self) -> &'static str {
        match self {
            Row::Workload(Case { workload: "H" | "P" | "P-link", .. }) => "events/s",
            Row::Hunt => "hunts/s",
            Row::Scaling => "2 jobs/1",
            _ => "runs/s",
        }
    }
}

impl Prepared {
    /// Chooses the seeds, which are the same for both sides. Also returns each side's number of events with seed 1.
    ///
    /// # Errors
    /// Fails if a side cannot run the scenario.
    pub fn scenario(
        row: Row,
        binaries: [Binary; 2],
        scenario: Scenario,
        seconds: f64,
    ) -> Result<(Prepared, [u64; 2]), String> {
        let (today, earlier) = (binaries[0].run(&scenario, 1)?, binaries[1].run(&scenario, 1)?);
        let seeds = match row {
            Row::Run(_) => (seconds / today.1.cpu_s).ceil() as u64,
            Row::Report(_) | Row::Hunt => 1,
            // A longer measurement hides the time in which one job waits for the other's last run.
            Row::Scaling => binaries[0].seeds_in(&scenario, 5.0 * seconds)?.next_multiple_of(2),
            _ => binaries[0].seeds_in(&scenario, seconds)?,
        };
        Ok((Prepared::Scenario { row, binaries, scenario, seeds }, [today.0.events, earlier.0.events]))
    }

    /// Measures both sides at the same time on one core. They then take turns every few milliseconds, so a change in
    /// the machine's speed affects both alike. The sides of a row that needs every core run one after the other.
    ///
    /// # Errors
    /// Fails if a program gives no result.
    pub fn measure_both(&self) -> Result<[Reading; 2], String> {
        if let Prepared::Scenario { row: Row::Scaling, .. }
        | Prepared::Engine { case: Case { workload: "S*", .. }, .. } = self
        {
            return Ok([self.measure(0)?, self.measure(1)?]);
        }
        let core = core_affinity::get_core_ids().and_then(|mut cores| cores.pop());
        let on_core = |side| {
            // A program inherits the core of the thread that starts it.
            if !core.is_some_and(core_affinity::set_for_current) {
                eprintln!("  cannot choose a core; the result is less precise");
            }
            self.measure(side)
        };
        let [today, earlier] = thread::scope(|scope| {
            let sides = [0, 1].map(|side| scope.spawn(move || on_core(side)));
            sides.map(|side| side.join().expect("a measurement does not panic"))
        });
        Ok([today?, earlier?])
    }

    /// Measures side 0 (today) or side 1 (the earlier commit).
    fn measure(&self, side: usize) -> Result<Reading, String> {
        match self {
            Prepared::Engine { workers, case, seconds } => {
                let command = [workers[side].clone(), "worker".into(), "squall".into()];
                let measured = worker::start(&command, *case, *seconds, None)?;
                Ok(Reading { speed: measured.rate(), peak_kib: measured.peak_kib })
            }
            Prepared::Scenario { row, binaries, scenario, seeds } => {
                let folder = crate::home().join(format!("target/out-{side}"));
                measure_scenario(*row, &binaries[side], scenario, *seeds, &folder)
            }
        }
    }
}

fn measure_scenario(
    row: Row,
    squall: &Binary,
    scenario: &Scenario,
    seeds: u64,
    folder: &Path,
) -> Result<Reading, String> {
    let explore = |jobs| squall.explore(scenario, 1..1 + seeds, jobs).map(|(_, usage)| usage);
    match row {
        Row::Workload(_) | Row::Explore(_) => {
            let usage = explore(1)?;
            Ok(Reading { speed: seeds as f64 / usage.cpu_s, peak_kib: usage.peak_kib })
        }
        Row::Run(_) => {
            let (mut cpu_s, mut peak_kib) = (0.0, 0);
            for seed in 1..=seeds {
                let (_, usage) = squall.run(scenario, seed)?;
                cpu_s += usage.cpu_s;
                peak_kib = peak_kib.max(usage.peak_kib);
            }
            Ok(Reading { speed: seeds as f64 / cpu_s, peak_kib })
        }
        Row::Report(_) => waits::report(squall, scenario, folder),
        Row::Hunt => waits::hunt_and_shrink(squall, scenario, folder),
        Row::Scaling => {
            let (one, two) = (explore(1)?, explore(2)?);
            Ok(Reading { speed: one.wall_s / two.wall_s, peak_kib: two.peak_kib })
        }
    }
}
