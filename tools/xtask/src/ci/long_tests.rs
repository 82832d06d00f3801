//! Runs the tests that the dev build ignores or shortens.

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::project::MANUAL_MODEL_TESTS;

/// The gate's share. Only integration tests run, so no library compiles twice.
pub fn run(sh: &Shell) -> Result<()> {
    Ok(cmd!(
        sh,
        "cargo test --release --locked --no-fail-fast -p squall -p squall-models -p squall-scenarios"
    )
    .args(["-p", "squall-bugs", "-p", "squall-studies"])
    .args(["--test", "all", "--", "--skip", "sweeps::", "--skip", "wasm::"])
    .env("SQUALL_GOLDEN_SEEDS", "1")
    .run()?)
}

pub fn sweeps(sh: &Shell) -> Result<()> {
    of_root(sh, "release", &["golden::"])?;
    of_root(sh, "release", &["sweeps::"])
}

pub fn figures(sh: &Shell) -> Result<()> {
    of_root(sh, "release", &["figures::", "manual::", "--ignored"])
}

/// The tests that check more if the binary has the player's engine.
pub fn with_engine(sh: &Shell) -> Result<()> {
    of_root(sh, "release", &["wasm::"])?;
    of_root(sh, "release", &["commands::server::"])
}

/// Long simulations with the debug assertions and the shared event loop, which the release build lacks.
pub fn with_assertions(sh: &Shell) -> Result<()> {
    cmd!(
        sh,
        "cargo test --profile checked --locked -p squall-scenarios -p squall-bugs -p squall-studies --tests"
    )
    .run()?;
    // The models have the assertions, so they ignore their long tests.
    cmd!(sh, "cargo test --profile checked --locked -p squall-models --test all -- --ignored")
        .args(MANUAL_MODEL_TESTS.map(|name| format!("--skip={name}")))
        .run()?;
    let _seeds = sh.push_env("SQUALL_GOLDEN_SEEDS", "1");
    [
        "golden::",
        "input::",
        "sweeps::museum::every_bug_is_cured",
        "sweeps::seeds::a_sample",
        "sweeps::sound::",
        "verdicts::",
    ]
    .iter()
    .try_for_each(|filter| of_root(sh, "checked", &[filter]))
}

/// Runs some of the root's tests. Cargo alone would succeed if the selection were empty.
fn of_root(sh: &Shell, profile: &str, selection: &[&str]) -> Result<()> {
    let tests = || cmd!(sh, "cargo test --profile {profile} --locked --test all -- {selection...}");
    let listed = tests().arg("--list").read()?;
    ensure!(listed.lines().any(|line| line.ends_with(": test")), "`{}` selects no test", tests());
    Ok(tests().run()?)
}
