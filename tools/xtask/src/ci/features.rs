//! Checks the builds with few features.

use anyhow::{Result, ensure};
use xshell::{Cmd, Shell, cmd};

/// No set has two families, unless one requires the other. The first set is that of a new crate.
const FEATURE_SETS: [&str; 6] =
    ["cli,reports", "stores", "programs,epidemic", "messaging", "coordination", "services"];

/// Tests a binary with one family, and type-checks the library with few features. Lints it without features, and
/// squall-tokio with all of its own.
pub fn check(sh: &Shell) -> Result<()> {
    let few = ["--quiet", "--locked", "--no-default-features", "--features"];
    run_without_warnings(cmd!(sh, "cargo test {few...} cli,consensus --test few_features"))?;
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
