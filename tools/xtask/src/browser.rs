//! Tests the player in headless browsers, on pages that a binary writes.

use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

/// The files that run again in Firefox. The others need a touch screen or Chromium's own protocol, or only add time.
const IN_FIREFOX: [&str; 5] = ["state", "state-property", "editor", "download", "reach"];

/// Runs one file of `reports/player/tests`, or all. Some of all then run in Firefox.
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
    let node =
        |tests: &[PathBuf]| cmd!(sh, "node --test --test-concurrency=2 {tests...}").env("SQUALL", squall);
    node(&tests).run()?;
    if file.is_none() {
        tests.retain(|test| IN_FIREFOX.iter().any(|name| test.ends_with(format!("{name}.test.js"))));
        node(&tests).env("SQUALL_BROWSER", "firefox").run()?;
    }
    Ok(())
}
