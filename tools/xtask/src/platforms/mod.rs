//! Checks Squall for other platforms: its types, and its behaviour in emulators.

mod guest;
pub mod runner;
mod same_bytes;
mod supervisor;
pub mod target;

use std::path::PathBuf;

use anyhow::{Context, Result};
use clap::{Args, ValueEnum};
use xshell::{Shell, cmd};

use crate::project;
use runner::{Runner, relay};
use target::Target;

#[derive(Args)]
pub struct Options {
    check: Check,
    /// The binary for that platform, as from an archive [default: a build with the profile `checked`]
    squall: Option<PathBuf>,
    /// Number of scenarios from each folder of the library, the shortest first
    #[arg(long, default_value_t = 3)]
    sample: usize,
    /// Debian's package of the kernel for `arm-supervisor`
    #[arg(long, default_value = "linux-image-6.12-arm64")]
    kernel: String,
    /// Run this shell command in the machine of `arm-supervisor`, instead of its checks
    #[arg(long)]
    run: Option<String>,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Check {
    /// Golden fingerprints and output files on ARM Linux, in qemu-user
    Arm,
    /// The same for Windows in Wine, and the tests of tests/outside/windows
    Windows,
    /// Programs, Redis and the supervisor's tests on ARM Linux, in a whole emulated machine
    ArmSupervisor,
}

/// Lints the crates that have code for one platform. The families of models have none.
pub fn lint(sh: &Shell, targets: &[Target]) -> Result<()> {
    let folder = project::target_dir(sh, "target").join("platforms");
    for target in targets {
        let (sh, tuple) = (target.shell(sh)?, target.tuple());
        let packages = ["-psquall", "-psquall-servers", "-psquall-supervisor", "-psquall-tokio"];
        cmd!(sh, "cargo clippy --locked --target {tuple} --target-dir {folder} --no-deps {packages...}")
            .args(["--no-default-features", "--features", "squall/programs", "--", "-D", "warnings"])
            .run()?;
    }
    Ok(())
}

pub fn emulate(sh: &Shell, options: &Options) -> Result<()> {
    let target = if options.check == Check::Windows { Target::Windows } else { Target::LinuxArm };
    let squall = || match &options.squall {
        Some(given) => given.canonicalize().with_context(|| format!("cannot read {}", given.display())),
        None => build(sh, target, &["--bin", "squall"]),
    };
    if options.check == Check::ArmSupervisor {
        let tests = build(sh, target, &["--package", "squall-supervisor", "--test", "all"])?;
        let mut guest = supervisor::boot(sh, &options.kernel, &squall()?, &tests)?;
        return match &options.run {
            Some(line) => guest.run(line),
            None => supervisor::check(&mut guest),
        };
    }
    let (runner, squall) = (Runner::new(sh, target)?, squall()?);
    if let (Target::Windows, Some(python)) = (target, &runner.python) {
        relay(runner.command(python).arg("tests/outside/windows/test_windows.py").env("SQUALL", &squall))?;
    }
    same_bytes::check_fingerprints(&runner, &squall, options.sample)?;
    same_bytes::check_outputs(&runner, &squall, &project::given_or_built_binary(sh)?)
}

/// Compiles one program with Debian's cross linker.
fn build(sh: &Shell, target: Target, selection: &[&str]) -> Result<PathBuf> {
    if target == Target::LinuxArm {
        project::require(supervisor::COMPILER, "gcc-aarch64-linux-gnu libc6-dev-arm64-cross")?;
    }
    let (sh, tuple, folder) =
        (target.shell(sh)?, target.tuple(), project::target_dir(sh, "target").join("emulated"));
    let build = cmd!(
        sh,
        "cargo build --locked --profile checked --target {tuple} --target-dir {folder} {selection...}"
    )
    .args(["--config", "profile.checked.package.squall-supervisor.opt-level=2"])
    .env("CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER", supervisor::COMPILER);
    project::artifacts(build)?
        .into_iter()
        .find_map(|artifact| artifact.program)
        .context("Cargo built no program")
}
