//! Checks a binary against `tests/stored`: the files of every release, and the command line of the last one.

mod commands;
mod interface;
mod library;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use tempfile::TempDir;
use xshell::{Shell, cmd};

use crate::project::root;

/// The archive in the folder of a release.
const ARCHIVE: &str = "archive.tar.gz";

/// Fails on each difference from a release, unless `tests/corrected.tsv` has its text.
pub fn check(sh: &Shell, squall: &Path, quick: bool) -> Result<()> {
    let table = sh.read_file(root().join("tests/corrected.tsv"))?;
    let corrected: BTreeSet<&str> = table.lines().filter_map(|line| Some(line.split_once('\t')?.0)).collect();
    let mut found = BTreeSet::new();
    let mut failures = 0;
    let mut report = |subject: &str, differences: Vec<String>| {
        let (excused, broken): (Vec<_>, Vec<_>) =
            differences.into_iter().partition(|text| corrected.contains(text.as_str()));
        for text in &broken {
            println!("FAIL {text}");
        }
        println!("{subject}: {} broken, {} corrected", broken.len(), excused.len());
        failures += broken.len();
        found.extend(excused);
    };
    let mut runs = library::Runs::default();
    for release in sh.read_dir(folder().join("releases"))? {
        let copy = copy_of(sh, &release)?;
        let _folder = sh.push_dir(copy.path());
        cmd!(sh, "tar -xzf {ARCHIVE} --no-same-owner").quiet().run()?;
        let mut differences = library::check(sh, squall, quick, &mut runs)?;
        differences.extend(commands::check(sh, squall)?);
        report(&release.file_name().unwrap_or_default().to_string_lossy(), differences);
    }
    report("the command line", interface::check(sh, squall)?);
    ensure!(failures == 0, "{failures} differences from the releases; see tests/stored/README.md");

    // A quick check skips scenarios, so only a full one shows that a line is unused.
    let is_about_scenario = |text: &str| text.split_once(':').is_some_and(|(name, _)| name.contains('/'));
    let unused: Vec<&str> =
        corrected.into_iter().filter(|text| is_about_scenario(text) && !found.contains(*text)).collect();
    ensure!(quick || unused.is_empty(), "remove these unused lines of tests/corrected.tsv: {unused:#?}");
    Ok(())
}

/// Records the command line of a release's binary, and writes the release's archive unless it exists.
pub fn record(sh: &Shell, squall: &Path, commit: &str) -> Result<()> {
    let work = interface::record(sh, squall, commit)?;
    let archive = sh.create_dir(folder().join("releases").join(commit))?.join(ARCHIVE);
    if archive.exists() {
        println!("{} exists, and stays as it is", archive.display());
        return Ok(());
    }
    let _folder = sh.push_dir(work.path());
    library::record(sh, squall)?;
    sh.write_file("needs.ron", cmd!(sh, "{squall} advise").output()?.stdout)?;
    Ok(cmd!(sh, "tar -czf {archive} --exclude report.html files kept needs.ron offered.json").run()?)
}

fn folder() -> PathBuf {
    root().join("tests/stored")
}

/// Commands write into their folder, so they run in a copy.
fn copy_of(sh: &Shell, folder: &Path) -> Result<TempDir> {
    let copy = tempfile::tempdir()?;
    let path = copy.path();
    cmd!(sh, "cp -r {folder}/. {path}").quiet().run()?;
    Ok(copy)
}
