//! The benchmark matrix: engines, workloads, sizes and worker commands.

use std::path::{Path, PathBuf};

/// A workload at a size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Case {
    /// The workload's name: `H` (timers), `P` (messages), `P-link` (P with one random stream per link), `S` (many short
    /// runs), `S*` (S on all cores) or `R` (Raft).
    pub workload: &'static str,
    /// Pending timers for H, nodes for P and S, keys for R.
    pub size: u32,
}

impl Case {
    /// Returns the workload and size as one word, such as `H100`.
    #[must_use]
    pub fn name(&self) -> String {
        format!("{}{}", self.workload, self.size)
    }
}

/// Names of all engines from [`inside`] and [`outside`].
pub const ENGINES: [&str; 10] = [
    "squall",
    "bare-heap",
    "bare-radix",
    "bare-calendar",
    "nexosim",
    "turmoil",
    "madsim",
    "simpy",
    "ns-3",
    "SimGrid",
];

/// All cases, in table order. Only Squall runs the Raft workload R.
pub const CASES: [Case; 12] = [
    Case { workload: "H", size: 100 },
    Case { workload: "H", size: 10_000 },
    Case { workload: "H", size: 1_000_000 },
    Case { workload: "P", size: 10 },
    Case { workload: "P", size: 1_000 },
    Case { workload: "P-link", size: 1_000 },
    Case { workload: "P", size: 100_000 },
    Case { workload: "P", size: 1_000_000 },
    Case { workload: "S", size: 5 },
    Case { workload: "S*", size: 5 },
    Case { workload: "R", size: 100 },
    Case { workload: "R", size: 1_000 },
];

/// A simulator or bare event loop to measure.
#[derive(Clone, Debug)]
pub struct Engine {
    /// Name in the results table.
    pub name: &'static str,
    /// The worker command. The workload, size and time budget are appended.
    pub command: Vec<String>,
    /// Supported workloads, as (name, maximum size by default, maximum size with `--full`).
    pub workloads: &'static [(&'static str, u32, u32)],
    /// True for a bare event loop, which marks the speed limit and is not a competitor.
    pub bare: bool,
}

impl Engine {
    /// Returns whether this engine runs `case`.
    #[must_use]
    pub fn takes(&self, case: Case, full: bool) -> bool {
        let within = |&(workload, usual, most): &(&str, u32, u32)| {
            workload == case.workload && case.size <= if full { most } else { usual }
        };
        self.workloads.iter().any(within)
    }
}

const ALL: u32 = u32::MAX;

/// Returns the engines linked into this program: Squall, the bare loops and the other Rust simulators.
#[must_use]
pub fn inside(program: &Path) -> Vec<Engine> {
    let engine = |name: &'static str, workloads, bare| Engine {
        name,
        command: vec![program.display().to_string(), "worker".into(), name.into()],
        workloads,
        bare,
    };
    const BARE: &[(&str, u32, u32)] = &[("H", ALL, ALL), ("P", ALL, ALL), ("S", ALL, ALL)];
    vec![
        engine(
            "squall",
            &[
                ("H", ALL, ALL),
                ("P", ALL, ALL),
                ("P-link", ALL, ALL),
                ("S", ALL, ALL),
                ("S*", ALL, ALL),
                ("R", ALL, ALL),
            ],
            false,
        ),
        engine("bare-heap", BARE, true),
        engine("bare-radix", BARE, true),
        engine("bare-calendar", BARE, true),
        engine("nexosim", &[("H", ALL, ALL), ("P", 100_000, ALL), ("S", ALL, ALL)], false),
        engine("turmoil", &[("H", 1_000_000, ALL), ("P", 10, 1_000), ("S", ALL, ALL)], false),
    ]
}

/// Returns the engines for the external programs that were built.
#[must_use]
pub fn outside(programs: Vec<(&'static str, Vec<PathBuf>)>) -> Vec<Engine> {
    let workloads = |name: &str| -> &'static [(&'static str, u32, u32)] {
        match name {
            "madsim" => &[("H", ALL, ALL), ("P", 1_000, ALL), ("S", ALL, ALL)],
            "simpy" => &[("H", 10_000, ALL), ("P", 10_000, ALL), ("S", ALL, ALL)],
            "ns-3" => &[("H", ALL, ALL)],
            // SimGrid needs an explicit route for every pair of nodes, which limits the size.
            _ => &[("H", ALL, ALL), ("P", 1_000, 1_000)],
        }
    };
    let engine = |(name, command): (&'static str, Vec<PathBuf>)| Engine {
        name,
        command: command.iter().map(|part| part.display().to_string()).collect(),
        workloads: workloads(name),
        bare: false,
    };
    programs.into_iter().map(engine).collect()
}
