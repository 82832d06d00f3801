//! Requires that another platform's build has the golden fingerprints, and writes the same bytes as this machine's.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use xshell::{Shell, cmd};

use super::runner::Runner;
use crate::project::root;

/// Longer runs take minutes in an emulator.
const EVENTS_MAX: u64 = 500_000;

/// A fingerprint covers no metric, statistic, chart or page.
const COMMANDS: [&str; 7] = [
    "run raft/minority-partition --out run",
    "run service/cold-starts --json --out service",
    "explore quorum/siblings --seeds 4 --json --out explore",
    "compare raft/disruptive-server --vary model.Raft.pre_vote=true,false --metric leader_changes --seeds 2 --out compare",
    "shrink lesson/quorum-sloppy --out shrink",
    "diagnose lesson/quorum-sloppy",
    "show raft/healthy --format yaml",
];

/// A line of a file in `tests/golden`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Golden {
    events: u64,
    scenario: String,
    line: String,
}

pub fn check_fingerprints(runner: &Runner, squall: &Path, per_folder: usize) -> Result<()> {
    let (sample, mut differences) = (sample(&runner.sh, per_folder)?, BTreeSet::new());
    for Golden { scenario, line, .. } in &sample {
        let run = runner.command(squall).args(["run", scenario, "--seed", "1", "--json"]);
        let output = run.ignore_status().output()?;
        let document: Value = serde_json::from_slice(&output.stdout).with_context(|| {
            format!("{scenario}: {}\n{}", output.status, String::from_utf8_lossy(&output.stderr))
        })?;
        let found = ["seed", "fingerprint", "events", "verdict"].map(|key| document[key].to_string());
        let found = found.join(" ").replace('"', "");
        differences.extend((found != *line).then(|| format!("{scenario}: {found}, but golden is {line}")));
    }
    println!(
        "{} of {} scenarios have their golden fingerprint",
        sample.len() - differences.len(),
        sample.len()
    );
    ensure!(differences.is_empty(), "{differences:#?}");
    Ok(())
}

/// Returns the first seed of the shortest scenarios of each folder, and at least one.
fn sample(sh: &Shell, per_folder: usize) -> Result<Vec<Golden>> {
    let (goldens, mut sample) = (root().join("tests/golden"), Vec::new());
    for folder in sh.read_dir(&goldens)? {
        let mut all = BTreeSet::new();
        for file in sh.read_dir(folder)? {
            let line = sh.read_file(&file)?.lines().next().unwrap_or_default().to_owned();
            let events = line.split(' ').nth(2).unwrap_or_default().parse()?;
            let scenario = file.strip_prefix(&goldens)?.with_extension("").display().to_string();
            all.insert(Golden { events, scenario, line });
        }
        let count = all.iter().filter(|golden| golden.events <= EVENTS_MAX).count().min(per_folder);
        sample.extend(all.into_iter().take(count.max(1)));
    }
    Ok(sample)
}

pub fn check_outputs(runner: &Runner, squall: &Path, native: &Path) -> Result<()> {
    let (sh, native) = (&runner.sh, std::path::absolute(native)?);
    let work = crate::project::target_dir(sh, "target").join("emulated/outputs").join(runner.target.tuple());
    sh.remove_path(&work)?;
    for side in ["native", "emulated"] {
        let _folder = sh.push_dir(sh.create_dir(work.join(side))?);
        for (index, line) in COMMANDS.iter().enumerate() {
            let program = if side == "native" { sh.cmd(&native) } else { runner.command(squall) };
            let output = program.args(line.split(' ')).ignore_status().output()?;
            let errors = String::from_utf8_lossy(&output.stderr);
            ensure!(matches!(output.status.code(), Some(0 | 1)), "{side} squall {line}: {errors}");
            // Printed paths have the separator of their platform.
            let text = String::from_utf8(output.stdout)?.replace('\\', "/");
            sh.write_file(format!("{index}.txt"), format!("{text}{}", output.status))?;
        }
    }
    cmd!(sh, "diff --recursive --brief {work}/native {work}/emulated")
        .run()
        .context("are both builds of the same sources?")?;
    println!("{} commands print and write the same bytes as on this machine", COMMANDS.len());
    Ok(())
}
