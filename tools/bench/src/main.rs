//! Benchmarks Squall against other simulators ("peers") on the same workloads.
//!
//! `cargo run --release` builds the peers and runs every workload on every engine for several rounds, with one process
//! per measurement. It prints medians, ranges, ratios and peak memory; `--json FILE` also saves them.
//! `--against COMMIT` compares Squall with an earlier commit instead, and `count` is the gate's guard of code size,
//! instructions and memory.

mod against;
mod bare;
mod binary;
mod child;
mod click;
mod count;
mod first_build;
mod jobs;
mod options;
mod outside;
#[cfg(feature = "peers")]
mod peers;
mod plan;
mod policies;
mod random;
mod report;
mod side_by_side;
mod squall;
mod worker;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Parser;
use sim_core::env::network::LinkRngScope;

use bare::queues::{Calendar, Heap, Radix};
use binary::Binary;
use jobs::Job;
use options::{Command, Options};

fn main() -> ExitCode {
    match run(Options::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("error: {why}");
            ExitCode::FAILURE
        }
    }
}

fn run(options: Options) -> Result<(), String> {
    let Options { command, compare } = options;
    compare.check()?;
    match command {
        None if compare.against.is_empty() => side_by_side::compare(home(), &compare),
        None => against::compare(home(), &compare),
        Some(Command::Count { write, squall }) => {
            let squall = Binary::given_or_built(squall.as_deref())?;
            if write { count::write(home(), &squall) } else { count::compare(home(), &squall) }
        }
        Some(Command::Policies { squall }) => {
            policies::compare(home(), &Binary::given_or_built(squall.as_deref())?)
        }
        Some(Command::Click) => click::compare(repository()),
        Some(Command::FirstBuild) => first_build::compare(home()),
        Some(Command::Worker { engine, workload, size, seconds, first_seed }) => {
            work(&engine, &workload, size, seconds, first_seed)
        }
        Some(Command::Fixed { workload, size, amount }) => {
            count::instructions::fixed(&workload, size, amount)
        }
    }
}

/// Returns the benchmark crate's directory.
fn home() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the benchmark's directory in a checkout. The released commits have it at the top level.
fn home_in(tree: &Path) -> PathBuf {
    Some(tree.join("tools/bench")).filter(|folder| folder.is_dir()).unwrap_or_else(|| tree.join("bench"))
}

/// Returns the root of the repository.
fn repository() -> &'static Path {
    home().ancestors().nth(2).expect("the benchmark is in the repository")
}

fn print(text: &str) -> Result<(), String> {
    writeln!(std::io::stdout(), "{text}").map_err(|error| format!("standard output: {error}"))
}

/// Worker entry point: takes one measurement and prints it as a line of JSON.
fn work(engine: &str, workload: &str, size: u32, budget: f64, first_seed: u64) -> Result<(), String> {
    let job = || Job::of(workload, size).expect("the workload is a job");
    let measured = match (engine, workload) {
        ("squall", "H") => squall::hold(size, budget),
        ("squall", "P") => squall::ping(size, budget),
        ("squall", "P-link") => squall::ping_by(size, budget, LinkRngScope::PerLink),
        ("squall", "S") => squall::seeds(budget),
        ("squall", "S*") => squall::seeds_parallel(budget),
        ("bare-heap", "H") => bare::hold::<Heap>(size, budget),
        ("bare-heap", "P") => bare::ping::<Heap>(size, budget),
        ("bare-heap", "S") => bare::seeds::<Heap>(budget),
        ("bare-heap", "Q" | "storm") => bare::jobs::measure::<Heap>(job(), budget, first_seed),
        ("bare-radix", "H") => bare::hold::<Radix>(size, budget),
        ("bare-radix", "P") => bare::ping::<Radix>(size, budget),
        ("bare-radix", "S") => bare::seeds::<Radix>(budget),
        ("bare-radix", "Q" | "storm") => bare::jobs::measure::<Radix>(job(), budget, first_seed),
        ("bare-calendar", "H") => bare::hold::<Calendar>(size, budget),
        ("bare-calendar", "P") => bare::ping::<Calendar>(size, budget),
        ("bare-calendar", "S") => bare::seeds::<Calendar>(budget),
        ("bare-calendar", "Q" | "storm") => bare::jobs::measure::<Calendar>(job(), budget, first_seed),
        #[cfg(feature = "peers")]
        (_, _) if let Some(measured) = peers::measure(engine, workload, size, budget) => measured,
        _ => return Err(format!("{engine} has no workload {workload}")),
    };
    print(&serde_json::to_string(&measured).map_err(|error| error.to_string())?)
}
