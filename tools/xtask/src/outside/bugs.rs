//! Finds the planted bugs of today's and the released programs with their binaries.

use std::path::Path;

use anyhow::{Result, ensure};
use xshell::{Shell, cmd};

use super::workspace::Member;

/// A crate, its scenario, a setting that makes some seeds fail, and a number of seeds. Each line applies to today's
/// crate and to its released copies.
const BUGS: [[&str; 4]; 5] = [
    ["store", "failover.ron", "model.Store.late_lease=true", "100"],
    ["my-protocol", "failover.ron", "model.Store.late_lease=true", "100"],
    ["commit", "crash.ron", "model.Commit.early_announcement=true", "100"],
    ["lock", "pause.ron", "model.Lock.unfenced=true", "20"],
    ["tickets", "pause.ron", "model.Tickets.patience=50ms", "100"],
];

/// The programs of 5f8d821 have their own command line: a binary, its variant, and a number of seeds.
const FIRST_PROGRAMS: [[&str; 3]; 4] = [
    ["bugs-5f8d821", "right", "300"],
    ["bugs-5f8d821", "buggy", "3000"],
    ["txn", "buggy", "200"],
    ["lease-lock", "buggy", "50"],
];

/// Fails unless every binary in `programs` finds its bug.
pub fn find_all(sh: &Shell, members: &[Member], programs: &Path) -> Result<()> {
    for [original, scenario, setting, seeds] in BUGS {
        let copies = Vec::from_iter(members.iter().filter(|member| member.original == original));
        ensure!(!copies.is_empty(), "the workspace has no crate {original}");
        for Member { name, folder, .. } in copies {
            let _folder = sh.push_dir(folder);
            let explore = cmd!(sh, "{programs}/{name} explore {scenario} --set {setting} --seeds {seeds}");
            let output = explore.ignore_status().output()?;
            let (status, found) = (output.status, String::from_utf8_lossy(&output.stdout));
            let errors = String::from_utf8_lossy(&output.stderr);
            ensure!(
                status.code() == Some(1),
                "{name}: explore --set {setting}: {status}, not 1\n{found}{errors}"
            );
            println!("{name}: {}", found.lines().next().unwrap_or_default());
        }
    }
    for [program, variant, seeds] in FIRST_PROGRAMS {
        let output = cmd!(sh, "{programs}/{program} {variant} explore {seeds}").read()?;
        let some_seed_fails = !output.lines().any(|line| line.starts_with("0 of"));
        let summary = format!("{program} {variant}: {}", output.lines().next().unwrap_or_default());
        ensure!(some_seed_fails == (variant == "buggy"), "{summary}");
        println!("{summary}");
    }
    Ok(())
}
