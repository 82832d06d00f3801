//! The gate, which every change must pass. It compiles Squall twice: in the dev and in the release build.

use std::collections::BTreeSet;
use std::num::NonZeroU32;
use std::time::Instant;

use anyhow::{Result, ensure};
use clap::Args;
use xshell::Shell;

use super::budget::{self, GATE, RELEASE_BUILD};
use super::steps::Step;
use super::{lanes, names, release_check, tools};
use crate::project;

#[derive(Args)]
pub struct Options {
    /// Run only these steps of the gate or the release check, separated by commas
    #[arg(long, value_name = "STEP", value_delimiter = ',')]
    only: Vec<Step>,
    /// Check an ordinary change: formatting, lints and the tests
    #[arg(long, conflicts_with = "only")]
    quick: bool,
    /// Install missing tools, and fail a test that skips for one
    #[arg(long)]
    install: bool,
    /// CPU time of a cold release build of 8519bfd7 here [default: derived from the step `install`, if that is cold]
    #[arg(long, value_name = "SECONDS")]
    unit: Option<NonZeroU32>,
}

/// The steps of `--quick`. They need no tool but Rust.
const QUICK: [Step; 3] = [Step::Fmt, Step::Test, Step::Clippy];

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    let start = Instant::now();
    let steps: BTreeSet<Step> = match &options.only[..] {
        [] if options.quick => QUICK.into(),
        [] => GATE.map(|(step, _)| step).into(),
        only => only.iter().copied().collect(),
    };
    if options.install {
        tools::provide(sh, steps.iter().flat_map(|step| step.tools()).copied().collect())?;
    }
    let is_cold = !project::target_dir(sh, "target").join("release").exists();
    let ended = lanes::run(sh, &steps)?;

    let cold_build = ended.iter().find(|one| is_cold && one.step == Step::Install && one.has_passed);
    let derived_unit = cold_build.and_then(|build| Some(build.cpu? / RELEASE_BUILD));
    let unit = options.unit.map(|seconds| f64::from(seconds.get())).or(derived_unit);
    let cpu = project::cpu_seconds_of_children().ok();
    println!("\n== times\n{}", budget::table(&ended, start.elapsed().as_secs(), cpu, unit));
    match unit {
        Some(unit) => println!("A unit is a cold release build: {unit:.0} CPU seconds."),
        None => println!("A unit is a cold release build. This run had none; --unit gives its CPU time."),
    }
    release_check::print_due(sh);

    let mut left = Vec::from_iter(steps.into_iter().filter(|step| !lanes::has_passed(&ended, *step)));
    // A fix must reach the binary that the remaining steps run.
    if left.iter().any(|step| step.follows(Step::Install)) && !left.contains(&Step::Install) {
        left.insert(0, Step::Install);
    }
    let gate = if options.install { ".ci/run" } else { "cargo xtask ci" };
    ensure!(left.is_empty(), "the gate failed; resume with: {gate} --only {}", names(&left, ","));
    Ok(())
}
