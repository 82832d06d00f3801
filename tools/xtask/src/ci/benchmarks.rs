//! Runs the guard of speed, and checks the benchmarks themselves.

use std::path::Path;

use anyhow::Result;
use xshell::{Cmd, Shell, cmd};

pub fn guard(sh: &Shell, squall: &Path) -> Result<()> {
    let _folder = sh.push_dir("tools/bench");
    Ok(bench(sh).args(["count", "--squall"]).arg(squall).run()?)
}

/// Includes the shortest measurement of the workloads whose answers must agree.
pub fn check(sh: &Shell, squall: &Path) -> Result<()> {
    let _folder = sh.push_dir("tools/bench");
    cmd!(sh, "cargo test --locked").run()?;
    bench(sh)
        .args(["--only", "Q,storm", "--rounds", "1", "--seconds", "0.1", "--squall"])
        .arg(squall)
        .run()?;
    let _folder = sh.push_dir("async");
    Ok(cmd!(sh, "cargo clippy --all-features --locked --target-dir ../target -- -D warnings").run()?)
}

/// Without the linked peers, the benchmark compiles only the engine and itself.
fn bench(sh: &Shell) -> Cmd<'_> {
    cmd!(sh, "cargo run --release --locked --no-default-features --")
}
