//! Finds the planted bugs of the examples and the new crate with their binaries.

use std::path::Path;

use anyhow::{Context, Result, ensure};
use xshell::{Shell, cmd};

use super::workspace::Member;

/// A crate, its scenario, a setting that makes some seeds fail, and a number of seeds.
const BUGS: [[&str; 4]; 5] = [
    ["store", "failover.ron", "model.Store.late_lease=true", "100"],
    ["my-protocol", "failover.ron", "model.Store.late_lease=true", "100"],
    ["commit", "crash.ron", "model.Commit.early_announcement=true", "100"],
    ["lock", "pause.ron", "model.Lock.unfenced=true", "20"],
    ["tickets", "pause.ron", "model.Tickets.patience=50ms", "100"],
];

/// Fails unless every binary in `programs` finds its bug.
pub fn find_all(sh: &Shell, members: &[Member], programs: &Path) -> Result<()> {
    for [name, scenario, setting, seeds] in BUGS {
        let member = members.iter().find(|member| member.name == name);
        let member = member.with_context(|| format!("the workspace has no crate {name}"))?;
        let _folder = sh.push_dir(&member.folder);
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
    Ok(())
}
