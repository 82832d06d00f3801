//! Whole commands that write files, for which a user waits.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::rows::Reading;
use crate::binary::{self, Binary, Scenario};
use crate::child::{self, Usage};
use crate::report::median_and_range;

/// The settings of the README's hunt.
pub const PLANTED_BUG: &[&str] = &["model.Raft.bug=CommitsOldTerms"];

/// A hunt tries consecutive seeds, so these are far apart.
const HUNT_SEEDS: [u64; 10] = [1, 1_001, 2_001, 3_001, 4_001, 5_001, 6_001, 7_001, 8_001, 9_001];

/// Measures `run --out` with the scenario's own seed.
///
/// # Errors
/// Fails if the binary prints no result.
pub fn report(squall: &Binary, scenario: &Scenario, folder: &Path) -> Result<Reading, String> {
    let mut command = squall.command("run", scenario);
    let (_, usage): (binary::Run, _) = binary::document(command.arg("--out").arg(emptied(folder)?))?;
    Ok(Reading { speed: 1.0 / usage.cpu_s, peak_kib: usage.peak_kib })
}

/// Measures a hunt for the first failure and the shrinking of its capsule, as the median of ten seeds.
///
/// # Errors
/// Fails if a hunt finds nothing, or a command fails.
pub fn hunt_and_shrink(squall: &Binary, scenario: &Scenario, folder: &Path) -> Result<Reading, String> {
    let (mut times, mut peak_kib) = (Vec::new(), 0);
    for seed in HUNT_SEEDS {
        let mut hunt = squall.command("hunt", scenario);
        hunt.args(["--first", "--jobs", "1", "--seed", &seed.to_string(), "--out"]).arg(emptied(folder)?);
        let hunted = usage(&mut hunt)?;
        let shrunk = usage(Command::new(&squall.0).args(["shrink", "--jobs", "1"]).arg(capsule(folder)?))?;
        times.push(hunted.cpu_s + shrunk.cpu_s);
        peak_kib = peak_kib.max(hunted.peak_kib).max(shrunk.peak_kib);
    }
    Ok(Reading { speed: 1.0 / median_and_range(times.into_iter())[0], peak_kib })
}

fn usage(command: &mut Command) -> Result<Usage, String> {
    let finished = child::run(command)?;
    if matches!(finished.status.code(), Some(0 | 1)) { Ok(finished.usage) } else { Err(finished.complaint()) }
}

fn emptied(folder: &Path) -> Result<&Path, String> {
    if folder.exists() {
        fs::remove_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    }
    Ok(folder)
}

fn capsule(folder: &Path) -> Result<PathBuf, String> {
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let capsules = files.filter(|path| path.extension().is_some_and(|ending| ending == "capsule"));
    capsules.min().ok_or_else(|| "the hunt found no failure".into())
}
