//! Tests the example crates and the crate that `squall new --crate` writes, and finds the planted bug of each.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{PushEnv, Shell, cmd};

use crate::project::{self, root};

/// A setting that makes some seeds of an example's scenario fail.
pub struct PlantedBug {
    pub example: &'static str,
    pub scenario: &'static str,
    pub setting: &'static str,
    pub seeds: &'static str,
}

const BUGS: [PlantedBug; 4] = [
    PlantedBug {
        example: "store",
        scenario: "failover.ron",
        setting: "model.Store.late_lease=true",
        seeds: "100",
    },
    PlantedBug {
        example: "commit",
        scenario: "crash.ron",
        setting: "model.Commit.early_announcement=true",
        seeds: "100",
    },
    PlantedBug { example: "lock", scenario: "pause.ron", setting: "model.Lock.unfenced=true", seeds: "20" },
    PlantedBug {
        example: "tickets",
        scenario: "pause.ron",
        setting: "model.Tickets.patience=50ms",
        seeds: "100",
    },
];

/// The head of a manifest's dependencies, for a crate that must find Squall compiled in [`target_dir`]. The `raft` crate
/// turns on this feature of one of the engine's dependencies. Without it, Cargo would compile all of Squall again.
pub const DEPENDENCIES: &str =
    "[dependencies]\nppv-lite86 = { version = \"0.2\", default-features = false, features = [\"std\"] }\n";

pub fn run(sh: &Shell, cargo_args: &[String]) -> Result<()> {
    let (examples, target) = (root().join("examples"), target_dir(sh));
    let _environment = environment(sh);
    let _folder = sh.push_dir(&examples);
    cmd!(sh, "cargo fmt --all --check").run()?;
    cmd!(sh, "cargo test --quiet --locked {cargo_args...}").run()?;
    cmd!(sh, "cargo build --quiet --locked {cargo_args...}").run()?;
    for bug in &BUGS {
        bug.find(sh, &examples.join(bug.example))?;
    }

    let work = tempfile::tempdir()?;
    let new_crate = work.path().join("my-protocol");
    cmd!(sh, "{target}/debug/store new --crate {new_crate}").run()?;
    sh.copy_file("Cargo.lock", &new_crate)?;
    let _folder = sh.push_dir(&new_crate);
    // Cargo must accept the crate's profile. With the profile of the examples, the crate finds Squall compiled.
    cmd!(sh, "cargo metadata --format-version 1 --no-deps").ignore_stdout().run()?;
    let own = project::dev_profile(&new_crate.join("Cargo.toml"))?;
    let shared = project::dev_profile(&examples.join("Cargo.toml"))?;
    let manifest = sh.read_file("Cargo.toml")?.replace(&own, &shared);
    sh.write_file("Cargo.toml", manifest.replace("[dependencies]\n", DEPENDENCIES))?;
    cmd!(sh, "cargo test --quiet {cargo_args...}").run()?;
    PlantedBug { example: "my-protocol", ..BUGS[0] }.find(sh, &new_crate)
}

/// Tests `examples/async` and the crate that `squall new --crate --async` writes. Their compiler flag and their features
/// of shared crates differ from those of the other examples, so they have a target folder of their own.
pub fn run_async(sh: &Shell, cargo_args: &[String]) -> Result<()> {
    let (examples, target) = (root().join("examples/async"), project::target_dir(sh, "target/async"));
    let _environment = [sh.push_env("CARGO_TARGET_DIR", &target), sh.push_env("CARGO_INCREMENTAL", "0")];
    let _folder = sh.push_dir(&examples);
    cmd!(sh, "cargo fmt --all --check").run()?;
    cmd!(sh, "cargo clippy --quiet --locked --all-targets {cargo_args...} -- -D warnings").run()?;
    cmd!(sh, "cargo test --quiet --locked {cargo_args...}").run()?;

    // The new crate's code is that of `notes`, so it remains to check its manifest and its flag.
    let work = tempfile::tempdir()?;
    let new_crate = work.path().join("my-service");
    cmd!(sh, "{target}/debug/notes new --crate {new_crate} --async").run()?;
    sh.copy_file("Cargo.lock", &new_crate)?;
    let _folder = sh.push_dir(&new_crate);
    Ok(cmd!(sh, "cargo check --quiet --all-targets {cargo_args...}").run()?)
}

/// Makes Cargo reuse the build in [`target_dir`]. Without `RUSTFLAGS`, crates inside and outside the repository would
/// get different flags.
pub fn environment(sh: &Shell) -> [PushEnv<'_>; 3] {
    let target = sh.push_env("CARGO_TARGET_DIR", target_dir(sh));
    [target, sh.push_env("CARGO_INCREMENTAL", "0"), sh.push_env("RUSTFLAGS", "--cfg tokio_unstable")]
}

/// The target folder of all crates that use Squall from outside its workspace.
pub fn target_dir(sh: &Shell) -> PathBuf {
    project::target_dir(sh, "target/examples")
}

impl PlantedBug {
    /// Fails unless the example's binary, run in `folder`, finds the bug.
    pub fn find(&self, sh: &Shell, folder: &Path) -> Result<()> {
        let PlantedBug { example, scenario, setting, seeds } = self;
        let program = target_dir(sh).join("debug").join(example);
        let _folder = sh.push_dir(folder);
        let output = cmd!(sh, "{program} explore {scenario} --set {setting} --seeds {seeds}")
            .ignore_status()
            .output()?;
        let (status, found) = (output.status, String::from_utf8_lossy(&output.stdout));
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(
            status.code() == Some(1),
            "{example}: explore --set {setting}: {status}, not 1\n{found}{errors}"
        );
        println!("{}", found.lines().next().unwrap_or_default());
        Ok(())
    }
}
