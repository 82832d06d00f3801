//! The CI pipeline: runs its steps in order and times each.

use std::path::Path;
use std::time::Instant;

use anyhow::{Context, Result};
use clap::{Args, ValueEnum};
use xshell::{Shell, cmd};

use crate::project::{self, FIRST_COMMAND, root};
use crate::{browser, cluster, compat, engine, examples, packages, readers};

#[derive(Args)]
pub struct Options {
    /// Begin with this step
    #[arg(long, value_name = "STEP", conflicts_with = "only")]
    from: Option<Step>,
    /// Run only these steps, separated by commas
    #[arg(long, value_name = "STEP", value_delimiter = ',')]
    only: Vec<Step>,
}

#[derive(Clone, Copy, PartialEq, PartialOrd, ValueEnum)]
enum Step {
    /// Formatting
    Fmt,
    /// Lints
    Clippy,
    /// Builds with few features
    Features,
    /// The README's test command, which includes the golden fingerprints
    Test,
    /// Reproduction of published results, over many seeds
    Figures,
    /// Formatting, lints and tests of the benchmarks
    Bench,
    /// API documentation
    Doc,
    /// The player's engine
    Engine,
    /// The README's first command, which builds the binary for later steps
    Readme,
    /// Instructions and peak memory against their baseline, and the answers of the peers
    Speed,
    /// The player in a browser
    Browser,
    /// Exports in the parsers of other tools
    Readers,
    /// Jobs on a real Slurm that loses a node
    Cluster,
    /// Golden fingerprints in the release build
    Golden,
    /// Installation from packages, a git address and a wheel
    Packages,
    /// Protocols in crates of their own
    Examples,
    /// Programs, commands and stored data of the released commits
    Compat,
}

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    // CI builds everything once, and incremental state would take more disk than the rest.
    sh.set_var("CARGO_INCREMENTAL", "0");
    sh.set_var("CARGO_PROFILE_DEV_DEBUG", "0");
    let is_selected = |step: &&Step| {
        options.from.is_none_or(|first| **step >= first)
            && (options.only.is_empty() || options.only.contains(step))
    };
    let start = Instant::now();
    let mut times = String::new();
    for step in Step::value_variants().iter().filter(is_selected) {
        let value = step.to_possible_value().expect("no step is hidden");
        let (name, title) = (value.get_name(), value.get_help().cloned().unwrap_or_default());
        println!("\n== {name}: {title} (after {} s)", start.elapsed().as_secs());
        let step_start = Instant::now();
        let result = step.run(sh);
        let seconds = step_start.elapsed().as_secs();
        result.with_context(|| {
            format!("{name} failed after {seconds} s; resume with: cargo xtask ci --from {name}")
        })?;
        println!("== {name} took {seconds} s");
        times += &format!("{name:<10}{seconds:>5} s\n");
    }
    println!("\n== done\n{times}{:<10}{:>5} s", "total", start.elapsed().as_secs());
    Ok(())
}

impl Step {
    fn run(self, sh: &Shell) -> Result<()> {
        let squall = || project::binary(sh, None);
        // The last steps share one target folder, so that they compile Squall's dependencies once.
        let shared_target = || sh.push_env("CARGO_TARGET_DIR", root().join("target/packages"));
        match self {
            Step::Fmt => cmd!(sh, "cargo fmt --all --check").run()?,
            Step::Clippy => {
                cmd!(sh, "cargo clippy --workspace --all-targets --locked -- -D warnings").run()?
            }
            Step::Features => check_features(sh)?,
            Step::Test => project::bash(sh, &project::readme_command("cargo test")?).run()?,
            Step::Figures => {
                cmd!(sh, "cargo test --workspace --locked --test all -- --ignored _figures::").run()?
            }
            Step::Bench => check_benchmarks(sh)?,
            Step::Doc => cmd!(sh, "cargo doc --workspace --no-deps --locked")
                .env("RUSTDOCFLAGS", "-D warnings")
                .run()?,
            Step::Engine => engine::run(sh)?,
            Step::Readme => run_first_command(sh)?,
            Step::Speed => guard_speed(sh, &squall()?)?,
            Step::Browser => browser::run(sh, &squall()?, None)?,
            Step::Readers => readers::run(sh, &squall()?)?,
            Step::Cluster => cluster::run(sh, &squall()?)?,
            Step::Golden => cmd!(sh, "cargo test --release --locked --test golden").run()?,
            Step::Packages => packages::run(sh)?,
            Step::Examples => {
                let _target = shared_target();
                examples::run(sh, &[])?;
            }
            Step::Compat => {
                let options = compat::Options { squall: Some(squall()?), only: None, quick: false };
                let _target = shared_target();
                compat::run(sh, &options)?;
            }
        }
        Ok(())
    }
}

/// Lints the library without features, and with each one alone.
fn check_features(sh: &Shell) -> Result<()> {
    let features = "cli reports consensus stores epidemic messaging coordination services".split(' ');
    for feature in std::iter::once("").chain(features) {
        cmd!(sh, "cargo clippy --lib --locked --no-default-features --features={feature} -- -D warnings")
            .run()?;
    }
    Ok(())
}

fn check_benchmarks(sh: &Shell) -> Result<()> {
    let _folder = sh.push_dir("bench");
    cmd!(sh, "cargo fmt --check").run()?;
    cmd!(sh, "cargo clippy --all-targets --locked -- -D warnings").run()?;
    cmd!(sh, "cargo test --locked").run()?;
    sh.remove_path("target/debug")?;

    let work = tempfile::tempdir()?;
    let work = work.path();
    let programs = project::python_environment(sh, work, &["ruff==0.17.8", "mypy==2.5.0", "simpy"])?;
    let _python = sh.push_dir("peers/jobs");
    cmd!(sh, "{programs}/ruff format --no-cache --check").run()?;
    cmd!(sh, "{programs}/ruff check --no-cache").run()?;
    Ok(cmd!(sh, "{programs}/mypy --cache-dir {work}/mypy .").run()?)
}

/// Runs the guard, and the shortest measurement of the workloads whose answers must agree. Without the linked peers,
/// the benchmark compiles only the engine and itself.
fn guard_speed(sh: &Shell, squall: &Path) -> Result<()> {
    let _folder = sh.push_dir("bench");
    let bench = || cmd!(sh, "cargo run --release --locked --no-default-features --");
    bench().args(["count", "--squall"]).arg(squall).run()?;
    Ok(bench()
        .args(["--only", "Q,storm", "--rounds", "1", "--seconds", "0.1", "--squall"])
        .arg(squall)
        .run()?)
}

fn run_first_command(sh: &Shell) -> Result<()> {
    sh.remove_path("out")?;
    project::bash(sh, &project::readme_command(FIRST_COMMAND)?).run()?;
    ["timeline.svg", "latency.svg", "throughput.svg", "record.json", "report.html"]
        .iter()
        .try_for_each(|file| project::ensure_written(&root().join("out").join(file)))
}
