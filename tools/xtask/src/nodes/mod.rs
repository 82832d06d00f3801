//! Tests `squall test` with the programs in `programs/starter` and `programs/nodes`.

mod bench;
mod bugs;
pub mod build;
mod cases;
mod determinism;
mod lab;
pub mod lint;
mod runtimes;
mod stops;
pub mod stories;

use std::path::Path;

use anyhow::Result;
use clap::{Args, ValueEnum};
use xshell::Shell;

use crate::testbed::Testbed;

/// The name of each runtime, and its broadcast node that gossips every 100 ms, as a path in the testbed.
const GOSSIP: [(&str, &str); 7] = [
    ("Python, threads", "nodes/python/gossip_threads.py"),
    ("Python, asyncio", "nodes/python/gossip_asyncio.py"),
    ("Node", "nodes/javascript/gossip.mjs"),
    ("Rust, threads", "nodes/rust/gossip-threads"),
    ("Rust, tokio", "nodes/rust/gossip-tokio"),
    ("Go", "nodes/go/bin/gossip"),
    ("C", "nodes/c/gossip"),
];

#[derive(Args, Default)]
pub struct Options {
    /// Run only these parts, separated by commas
    #[arg(long, value_name = "PART", value_delimiter = ',')]
    only: Vec<Part>,
    /// Run only the programs whose path contains this text, such as python or kafka
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    program: String,
    /// Run the release check's sample
    #[arg(long)]
    quick: bool,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Part {
    /// One fingerprint in 20 runs of each runtime, with 1 and 2 jobs, idle and beside a busy loop
    Determinism,
    /// Planted bugs are found within 100 seeds, and shrunk to at most 10 requests within two minutes
    Bugs,
    /// The planted bugs that Squall finds, beside Maelstrom's verdicts
    Score,
    /// A node of each runtime passes 20 seeds twice with one fingerprint, and passes on the wall clock under load
    Runtimes,
    /// The stops of programs and the supervisor's own system calls stay within their limits
    Stops,
    /// The correct programs pass 200 seeds of the same tests
    Correct,
    /// Correct designs of Raft earn all points of the lab, and each planted mistake loses some in its stage
    Lab,
    /// Simulated seconds per CPU second of each runtime, and the supervisor's share
    Bench,
}

impl Options {
    /// The release check's sample of all parts.
    pub fn quick() -> Options {
        Options { quick: true, ..Options::default() }
    }

    fn includes(&self, part: Part) -> bool {
        self.only.is_empty() || self.only.contains(&part)
    }

    /// Returns the items whose program is selected.
    fn select<'a, T>(&self, items: &'a [T], program: impl Fn(&T) -> &str) -> Vec<&'a T> {
        items.iter().filter(|item| program(item).contains(&self.program)).collect()
    }
}

/// The gate's sample: the nodes in Python and Go repeat, the correct ones pass, and a planted bug is found and shrunk.
pub fn run_sample(sh: &Shell, squall: &Path) -> Result<()> {
    for program in ["/python/", "/go/"] {
        let only = vec![Part::Determinism, Part::Bugs, Part::Correct];
        run(sh, squall, &Options { only, program: program.into(), quick: true })?;
    }
    Ok(())
}

pub fn run(sh: &Shell, squall: &Path, options: &Options) -> Result<()> {
    let _environment = build::compiler_environment(sh);
    let (gossip, cases) =
        (options.select(&GOSSIP, |(_, program)| program), options.select(cases::CASES, |case| case.program));
    let mut large = Vec::new();
    let testbed = Testbed::new(sh, squall, |work| {
        build::run(sh, work, if options.quick { "dev" } else { "release" })?;
        if options.includes(Part::Runtimes) || options.includes(Part::Bench) {
            large = runtimes::build(sh, work, &options.program)?;
        }
        Ok(())
    })?;
    let all: Vec<_> = gossip.iter().copied().chain(&large).collect();
    anyhow::ensure!(all.len() + cases.len() > 0, "no program's path contains {:?}", options.program);
    if options.includes(Part::Determinism) {
        determinism::run(&testbed, &gossip, options.quick)?;
    }
    if options.includes(Part::Bugs) {
        bugs::find_all(&testbed, &cases, options.quick)?;
    }
    if options.includes(Part::Score) {
        bugs::score(&testbed, &cases, options.quick)?;
    }
    if options.includes(Part::Runtimes) {
        runtimes::run(&testbed, &all, options.quick)?;
    }
    if options.includes(Part::Stops) {
        stops::guard(&testbed)?;
    }
    if options.includes(Part::Correct) {
        bugs::pass_all(&testbed, &cases, options.quick)?;
    }
    if options.includes(Part::Lab) {
        lab::run(&testbed, options.quick)?;
    }
    if options.includes(Part::Bench) {
        bench::run(&testbed, if options.quick { &gossip } else { &all }, options.quick)?;
    }
    Ok(())
}
