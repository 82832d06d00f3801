//! Runs the tests that the dev build ignores or shortens.

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

/// The gate's share. Only integration tests run, so no library compiles twice.
pub fn run(sh: &Shell) -> Result<()> {
    Ok(cmd!(
        sh,
        "cargo test --release --locked --no-fail-fast -p squall -p squall-models -p squall-scenarios"
    )
    .args(["--test", "all", "--", "--skip", "sweeps::", "--skip", "wasm::"])
    .env("SQUALL_GOLDEN_SEEDS", "1")
    .run()?)
}

pub fn sweeps(sh: &Shell) -> Result<()> {
    of_root(sh, "release", &["golden::"])?;
    of_root(sh, "release", &["sweeps::"])
}

pub fn figures(sh: &Shell) -> Result<()> {
    of_root(sh, "release", &["figures::", "--ignored"])
}

/// The tests that check more if the binary has the player's engine.
pub fn with_engine(sh: &Shell) -> Result<()> {
    of_root(sh, "release", &["wasm::"])?;
    of_root(sh, "release", &["commands::server::"])
}

/// Long simulations with the debug assertions and the shared event loop, which the release build lacks.
pub fn with_assertions(sh: &Shell) -> Result<()> {
    cmd!(sh, "cargo test --profile checked --locked -p squall-scenarios --tests").run()?;
    // The models have the assertions, so they ignore their long tests. The skipped ones take minutes in any build.
    cmd!(sh, "cargo test --profile checked --locked -p squall-models --test all")
        .args(["--", "--ignored", "--skip", "raft::bulk::", "--skip", "thousands_of_seeds"])
        .run()?;
    let _seeds = sh.push_env("SQUALL_GOLDEN_SEEDS", "1");
    of_root(sh, "checked", &["golden::"])?;
    of_root(sh, "checked", &["sweeps::sound::"])
}

/// Runs some of the root's tests. Cargo alone would succeed if the selection were empty.
fn of_root(sh: &Shell, profile: &str, selection: &[&str]) -> Result<()> {
    let tests = || cmd!(sh, "cargo test --profile {profile} --locked --test all -- {selection...}");
    let listed = tests().arg("--list").read()?;
    ensure!(listed.lines().any(|line| line.ends_with(": test")), "`{}` selects no test", tests());
    Ok(tests().run()?)
}
