//! The steps of the gate, and their order.

mod cache;

use std::path::Path;

use anyhow::{Result, ensure};
use clap::{Args, ValueEnum};
use xshell::{Cmd, Shell, cmd};

use crate::lanes::{self, Job};
use crate::outside::packages;
use crate::platforms::{self, target::Target};
use crate::project::{self, RUN_COMMAND, root};
use crate::release::{self, wheel};
use crate::{browser, cluster, compat, editor, engine, nodes, outside, readers, scripts, servers};

#[derive(Args)]
pub struct Options {
    /// Run only these steps, separated by commas
    #[arg(long, value_name = "STEP", value_delimiter = ',')]
    only: Vec<Step>,
    /// Check an ordinary change: formatting, lints and the tests, in the same build as your own `cargo test`
    #[arg(long)]
    quick: bool,
}

/// The steps of `--quick`. They need no tool but Rust.
const QUICK: [Step; 3] = [Step::Fmt, Step::Clippy, Step::Test];

/// The steps, in the order in which they start when several are ready. Long chains of steps come first. Steps that
/// wait for other programs run beside the tests, and the last ones keep both cores busy.
#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Step {
    /// The player's engine
    Engine,
    /// The README's installation, which builds the binary for later steps
    Install,
    /// Formatting
    Fmt,
    /// Types, lints and the bundle of the player's scripts
    Scripts,
    /// Lints
    Clippy,
    /// Builds with few features
    Features,
    /// API documentation
    Doc,
    /// The README's first commands, in the dev build
    Readme,
    /// The README's test command, which includes the golden fingerprints
    Test,
    /// Lints of the Python package, and its tests and example notebook from an installed wheel
    Wheel,
    /// Jobs on a real Slurm that loses a node
    Cluster,
    /// Exports in the parsers of other tools
    Readers,
    /// The library as YAML and JSON, completion and hover, in the language server of editors
    Editor,
    /// Lints of the validation suite, and predictions against its recordings of real products
    Products,
    /// Lints of the starter nodes and the test programs, and a sample of their runs under the supervisor
    Nodes,
    /// A sample of the scenarios of etcd and Redis
    Servers,
    /// The claims in the stories of a sample of failing runs
    Stories,
    /// The player in a browser
    Browser,
    /// Commands and stored data of the released commits, with a sample of their scenarios
    Commands,
    /// Packages, examples, new crates, released programs and paths, and a dependency by git
    Outside,
    /// Types and lints for ARM Linux and Windows, and lints of the release workflow and the container
    Platforms,
    /// Formatting, lints and tests of the benchmarks
    Bench,
    /// Code size, instructions and peak memory against their baseline, and the answers of the peers
    Speed,
    /// The root's tests in the release build, with all golden fingerprints, the whole library and the long tests
    Golden,
    /// Reproduction of published results, over many seeds
    Figures,
}

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    if let [step] = options.only[..] {
        if !options.quick {
            // The whole gate builds everything once, and incremental state would take more disk than the rest.
            sh.set_var("CARGO_INCREMENTAL", "0");
            sh.set_var("CARGO_PROFILE_DEV_DEBUG", "0");
        }
        // With huge pages, the compiler's allocator causes fewer page faults.
        if cfg!(target_os = "linux") {
            sh.set_var("MALLOC_CONF", "thp:always,metadata_thp:always");
        }
        return step.run(sh);
    }
    let only = if options.only.is_empty() && options.quick { &QUICK[..] } else { &options.only };
    let is_selected = |step: &&Step| only.is_empty() || only.contains(step);
    let selected = || Step::value_variants().iter().filter(is_selected);
    let job = |step: &Step| {
        let after = selected().filter(|other| step.follows(**other)).filter_map(Step::to_possible_value);
        Some(Job { step: step.to_possible_value()?, after: after.collect() })
    };
    let kept = cache::folder(sh);
    kept.iter().try_for_each(|folder| cache::restore(sh, folder))?;
    let result = lanes::run(
        &Vec::from_iter(selected().filter_map(job)),
        if options.quick { &["--quick"] } else { &[] },
    );
    if let Some(Err(error)) = kept.map(|folder| cache::save(sh, &folder)) {
        println!("the compiled crates were not kept: {error}");
    }
    result
}

impl Step {
    /// The steps that must end first, because this one uses their result or their target folder.
    fn needs(self) -> &'static [Step] {
        match self {
            Step::Engine | Step::Fmt | Step::Scripts | Step::Clippy | Step::Platforms | Step::Bench => &[],
            Step::Features => &[Step::Clippy],
            Step::Doc => &[Step::Features],
            Step::Readme => &[Step::Engine, Step::Doc],
            Step::Test => &[Step::Readme],
            Step::Install | Step::Outside => &[Step::Engine],
            Step::Wheel => &[Step::Install],
            // The tests of both builds write to the same folders in `target/tmp`.
            Step::Golden => &[Step::Wheel, Step::Test],
            // All others run the release binary, which maturin moves while it packs the wheel.
            _ => &[Step::Wheel],
        }
    }

    /// Whether this step waits for `other`, directly or through a third.
    fn follows(self, other: Step) -> bool {
        self.needs().iter().any(|&need| need == other || need.follows(other))
    }

    fn run(self, sh: &Shell) -> Result<()> {
        let squall = || project::binary(sh, None);
        match self {
            Step::Fmt => cmd!(sh, "cargo fmt --all --check").run()?,
            Step::Clippy => {
                cmd!(sh, "cargo clippy --workspace --all-targets --locked -- -D warnings").run()?
            }
            Step::Scripts => scripts::run(sh)?,
            Step::Features => check_features(sh)?,
            Step::Test => project::bash(sh, &project::readme_command("cargo test")?).run()?,
            Step::Figures => {
                cmd!(sh, "cargo test --release --locked --test all figures:: -- --ignored").run()?
            }
            Step::Platforms => {
                release::lint(sh)?;
                platforms::lint(sh, &[Target::LinuxArm, Target::Windows])?;
            }
            Step::Bench => check_benchmarks(sh)?,
            Step::Doc => cmd!(sh, "cargo doc --workspace --no-deps --locked")
                .env("RUSTDOCFLAGS", "-D warnings")
                .run()?,
            Step::Engine => match cache::folder(sh) {
                Some(folder) => cache::engine::build(sh, &folder)?,
                None => engine::run(sh)?,
            },
            Step::Install => install(sh)?,
            Step::Readme => run_first_commands(sh)?,
            Step::Speed => guard_speed(sh, &squall()?)?,
            Step::Browser => browser::run(sh, &squall()?, None)?,
            Step::Readers => readers::run(sh, &squall()?)?,
            Step::Editor => editor::run(sh, &squall()?)?,
            Step::Cluster => cluster::run(sh, &squall()?)?,
            Step::Golden => cmd!(sh, "cargo test --release --locked --test all").run()?,
            Step::Products => check_products(sh, &squall()?)?,
            Step::Nodes => nodes::run(sh, &squall()?, &nodes::Options::quick())?,
            Step::Servers => {
                servers::run(sh, &squall()?, &servers::Options::quick())?;
                servers::antithesis::run(sh, &squall()?)?;
            }
            Step::Stories => nodes::stories::run(sh, &squall()?, nodes::stories::SAMPLE)?,
            Step::Wheel => check_python(sh)?,
            Step::Commands => compat::check_commands(sh, &squall()?, true)?,
            Step::Outside => outside::run(sh)?,
        }
        Ok(())
    }
}

/// No set has two families, unless one requires the other. The first set is that of a new crate.
const FEATURE_SETS: [&str; 6] =
    ["cli,reports", "stores", "programs,epidemic", "messaging", "coordination", "services"];

/// Tests a binary with one family, and type-checks the library with few features. Lints it without features, and
/// squall-tokio with all of its own.
fn check_features(sh: &Shell) -> Result<()> {
    let few = ["--quiet", "--locked", "--no-default-features", "--features"];
    run_without_warnings(cmd!(sh, "cargo test {few...} cli,consensus --profile dev --test few_features"))?;
    cmd!(sh, "cargo clippy --lib --locked --no-default-features -- -D warnings").run()?;
    for features in FEATURE_SETS {
        run_without_warnings(cmd!(sh, "cargo check {few...} {features} --lib"))?;
    }
    Ok(cmd!(sh, "cargo clippy --package squall-tokio --all-features --no-deps --locked -- -D warnings")
        .run()?)
}

/// Runs a quiet command of Cargo. A flag that denies warnings would make it compile all dependencies again.
fn run_without_warnings(cargo: Cmd) -> Result<()> {
    println!("$ {cargo}");
    let output = cargo.ignore_status().output()?;
    let warnings = String::from_utf8_lossy(&output.stderr);
    print!("{}{warnings}", String::from_utf8_lossy(&output.stdout));
    ensure!(output.status.success() && warnings.is_empty(), "the command failed or printed a warning");
    Ok(())
}

fn check_benchmarks(sh: &Shell) -> Result<()> {
    let _folder = sh.push_dir("tools/bench");
    cmd!(sh, "cargo fmt --check").run()?;
    cmd!(sh, "cargo clippy --all-targets --locked -- -D warnings").run()?;
    cmd!(sh, "cargo test --locked").run()?;
    cmd!(sh, "cargo fmt --check --manifest-path async/Cargo.toml").run()?;
    {
        let _folder = sh.push_dir("async");
        cmd!(sh, "cargo clippy --all-features --locked --target-dir ../target -- -D warnings").run()?;
    }
    project::lint_python(sh, &["peers/jobs"], &["simpy"])
}

fn check_products(sh: &Shell, squall: &Path) -> Result<()> {
    project::lint_python(
        sh,
        &["tools/validation"],
        &["flask==3.1.3", "prometheus-client==0.27.0", "urllib3==2.8.1"],
    )?;
    Ok(cmd!(sh, "python3 -B tools/validation/validate.py check").env("SQUALL", squall).run()?)
}

fn check_python(sh: &Shell) -> Result<()> {
    project::lint_python(sh, &["python"], &["pandas-stubs==3.1.2.261202"])?;
    wheel::check(sh)
}

/// Runs the guard, and the shortest measurement of the workloads whose answers must agree. Without the linked peers,
/// the benchmark compiles only the engine and itself.
fn guard_speed(sh: &Shell, squall: &Path) -> Result<()> {
    let _folder = sh.push_dir("tools/bench");
    let bench = || cmd!(sh, "cargo run --release --locked --no-default-features --");
    bench().args(["count", "--squall"]).arg(squall).run()?;
    Ok(bench()
        .args(["--only", "Q,storm", "--rounds", "1", "--seconds", "0.1", "--squall"])
        .arg(squall)
        .run()?)
}

/// Installs into an empty folder. Cargo leaves its build in `target/release`.
fn install(sh: &Shell) -> Result<()> {
    let work = tempfile::tempdir()?;
    project::bash(sh, &project::readme_command("cargo install")?)
        .env("CARGO_INSTALL_ROOT", work.path())
        .run()?;
    packages::run_first_scenario(sh, &work.path().join("bin/squall"), work.path(), "installation")
}

fn run_first_commands(sh: &Shell) -> Result<()> {
    // Without a terminal, `play` writes its page and prints the path.
    let play = project::bash(sh, &project::readme_command("cargo run -- play")?);
    project::ensure_written(Path::new(&play.env_remove("DISPLAY").env_remove("WAYLAND_DISPLAY").read()?))?;
    sh.remove_path("out")?;
    project::bash(sh, &project::readme_command(RUN_COMMAND)?).run()?;
    ["timeline.svg", "latency.svg", "throughput.svg", "record.json", "report.html"]
        .iter()
        .try_for_each(|file| project::ensure_written(&root().join("out").join(file)))
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::Step;

    #[test]
    fn a_step_waits_only_for_earlier_ones() {
        let steps = Step::value_variants();
        for (position, step) in steps.iter().enumerate() {
            assert!(steps[position..].iter().all(|later| !step.follows(*later)), "step {position}");
        }
    }
}
