//! Runs cargo-semver-checks on each published crate, against a released commit.

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use crate::project;

pub fn run(sh: &Shell, baseline: &str) -> Result<()> {
    ensure!(
        cmd!(sh, "cargo semver-checks --version").ignore_stderr().read().is_ok(),
        "cargo-semver-checks is missing; run: cargo install --locked cargo-semver-checks"
    );
    let temporary = tempfile::tempdir()?;
    project::export_commit(sh, baseline, temporary.path())?;
    let released = project::libraries(sh, temporary.path())?;
    let mut failed = Vec::new();
    // The tool cannot check procedural macros.
    for library in released.iter().filter(|library| library.is_published && !library.is_macro) {
        let (package, folder) = (&library.package, &library.folder);
        // A minor release may add to the API but not break it, whatever the version numbers say.
        let check =
            cmd!(sh, "cargo semver-checks --package {package} --baseline-root {folder} --release-type minor");
        if check.run().is_err() {
            failed.push(package.as_str());
        }
    }
    ensure!(failed.is_empty(), "cargo-semver-checks failed for {}", failed.join(", "));
    Ok(())
}
