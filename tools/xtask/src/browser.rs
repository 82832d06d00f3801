//! Tests the player in headless Chromium, on pages that a binary writes.

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

/// Runs one file of `reports/player/tests`, or all.
pub fn run(sh: &Shell, squall: &Path, file: Option<&str>) -> Result<()> {
    ensure!(
        sh.path_exists("reports/player/node_modules/playwright-core"),
        "playwright-core is missing; run: npm install --prefix reports/player"
    );
    let mut tests = sh.read_dir("reports/player/tests")?;
    tests.retain(|test| {
        test.to_string_lossy().ends_with(".test.js") && file.is_none_or(|file| test.ends_with(file))
    });
    ensure!(!tests.is_empty(), "reports/player/tests has no {}", file.unwrap_or("tests"));
    Ok(cmd!(sh, "node --test --test-concurrency=2 {tests...}").env("SQUALL", squall).run()?)
}
