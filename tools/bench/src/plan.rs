//! The benchmark matrix: engines, workloads, sizes and worker commands.

use std::path::{Path, PathBuf};

use crate::binary::Binary;

/// A workload at a size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Case {
    /// The workload's name: `H` (timers), `P` (messages), `P-link` (P with one random stream per link), `S` (many short
    /// runs), `S*` (S on all cores), `R` (Raft), `Q` (a queue) or `storm` (a retry storm).
    pub workload: &'static str,
    /// Pending timers for H, nodes for P and S, keys for R, servers for Q and storm.
    pub size: u32,
}

impl Case {
    /// Returns the workload and size as one word, such as `H100`.
    #[must_use]
    pub fn name(&self) -> String {
        format!("{}{}", self.workload, self.size)
    }
}

/// Names of all engines.
pub const ENGINES: [&str; 11] = [
    "squall",
    "bare-heap",
    "bare-radix",
    "bare-calendar",
    "nexosim",
    "turmoil",
    "madsim",
    "simpy",
    "ciw",
    "ns-3",
    "SimGrid",
];

/// The engines that need the feature `peers`.
pub const LINKED_PEERS: [&str; 2] = ["nexosim", "turmoil"];

/// All cases, in table order. Only Squall runs the Raft workload R.
pub const CASES: [Case; 14] = [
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
    Case { workload: "Q", size: 10 },
    Case { workload: "storm", size: 10 },
];

/// Supported workloads, as (name, maximum size by default, maximum size with `--full`).
pub type Workloads = &'static [(&'static str, u32, u32)];

/// No limit on the size.
pub const ALL: u32 = u32::MAX;

/// The workloads that Squall runs with its binary.
pub const SCENARIOS: Workloads = &[("R", ALL, ALL), ("Q", ALL, ALL), ("storm", ALL, ALL)];

/// A simulator or bare event loop to measure. A simulator with several programs is one engine for each.
#[derive(Clone, Debug)]
pub struct Engine {
    /// Name in the results table.
    pub name: &'static str,
    pub program: Program,
    pub workloads: Workloads,
    /// True for a bare event loop, which marks the speed limit and is not a competitor.
    pub bare: bool,
}

/// What runs an engine's workloads.
#[derive(Clone, Debug)]
pub enum Program {
    /// The command of a worker, which measures itself. The workload, size and time budget are appended.
    Worker(Vec<PathBuf>),
    /// `squall explore`, which is measured from outside.
    Squall(Binary),
}

impl Engine {
    /// Returns whether this engine runs `case`.
    #[must_use]
    pub fn takes(&self, case: Case, full: bool) -> bool {
        covers(self.workloads, case, full)
    }
}

/// Returns whether `workloads` include `case`.
#[must_use]
pub fn covers(workloads: Workloads, case: Case, full: bool) -> bool {
    let within = |&(workload, usual, most): &(&str, u32, u32)| {
        workload == case.workload && case.size <= if full { most } else { usual }
    };
    workloads.iter().any(within)
}

/// Returns the engines linked into this program: Squall's engine, the bare loops and the other Rust simulators.
#[must_use]
pub fn inside(program: &Path) -> Vec<Engine> {
    let engine = |name: &'static str, workloads, bare| Engine {
        name,
        program: Program::Worker(vec![program.into(), "worker".into(), name.into()]),
        workloads,
        bare,
    };
    const SQUALL: Workloads =
        &[("H", ALL, ALL), ("P", ALL, ALL), ("P-link", ALL, ALL), ("S", ALL, ALL), ("S*", ALL, ALL)];
    const BARE: Workloads =
        &[("H", ALL, ALL), ("P", ALL, ALL), ("S", ALL, ALL), ("Q", ALL, ALL), ("storm", ALL, ALL)];
    vec![
        engine("squall", SQUALL, false),
        engine("bare-heap", BARE, true),
        engine("bare-radix", BARE, true),
        engine("bare-calendar", BARE, true),
        engine("nexosim", &[("H", ALL, ALL), ("P", 100_000, ALL), ("S", ALL, ALL)], false),
        engine("turmoil", &[("H", 1_000_000, ALL), ("P", 10, 1_000), ("S", ALL, ALL)], false),
    ]
}
