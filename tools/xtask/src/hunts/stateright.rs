//! Finds the same planted bugs with Squall and with stateright's Raft example, and compares the CPU time.
//!
//! The example's servers forget their votes when they recover from a crash. Each other bug is one changed line of the
//! example, without crashes. In Squall each bug is a setting of Raft. stateright searches breadth-first, as its example
//! does. Squall hunts 25 times with different seeds, and the median counts. Both use all cores.

use std::path::Path;
use std::process::Command;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use xshell::{Cmd, Shell, cmd};

use crate::project;

/// A piece of the example's source, and its replacement.
type Change = (&'static str, &'static str);

const NO_CRASHES: Change = (".max_crashes((self.server_count - 1) / 2)", "");

const STOP_AT_FIRST_FAILURE: Change = (
    ".target_max_depth(depth)",
    ".target_max_depth(depth).finish_when(stateright::HasDiscoveries::AnyFailures)",
);

/// Squall's name of each bug, its scenario, and the changes that plant it in the example.
const BUGS: [(&str, &str, &[Change]); 4] = [
    ("ForgetsVotes", "raft/two-operations", &[]),
    (
        "IgnoresLogs",
        "raft/two-operations",
        &[NO_CRASHES, ("&& log_ok\n                    && (state.voted_for", "&& (state.voted_for")],
    ),
    (
        "SkipsPrevious",
        "raft/two-operations",
        &[NO_CRASHES, ("args.term == state.current_term && log_ok", "args.term == state.current_term")],
    ),
    (
        "CommitsOldTerms",
        "raft/figure-8-bug",
        &[
            NO_CRASHES,
            ("ready_max > 0 && state.log[ready_max - 1].term == state.current_term", "ready_max > 0"),
        ],
    ),
];

pub fn run(sh: &Shell, limit_seconds: f64) -> Result<()> {
    let limit = Duration::try_from_secs_f64(limit_seconds).context("--limit requires a number of seconds")?;
    let squall = project::binary(sh, project::variable(sh, "SQUALL").as_deref())?;
    let _folder = sh.push_dir("tools/bench/peers/stateright");
    let example = read_example(sh)?;
    println!("| bug | Squall, CPU s | runs | stateright, CPU s | ratio |\n|---|---:|---:|---:|---:|");
    for (bug, scenario, changes) in BUGS {
        let (own, runs) = median_hunt(sh, &squall, bug, scenario)?;
        let (peer, is_found) = search_with_peer(sh, &example, changes, limit)?;
        let runs = runs.map_or("not found".into(), |runs| runs.to_string());
        let ratio = if peer > 0.0 { format!("{:.3}", (own / peer).max(0.001)) } else { "–".into() };
        if is_found {
            println!("| {bug} | {own:.2} | {runs} | {peer:.2} | {ratio} |");
        } else {
            println!("| {bug} | {own:.2} | {runs} | not within {peer:.0} | < {ratio} |");
        }
    }
    Ok(())
}

/// The source of the example, from Cargo's copy of stateright.
fn read_example(sh: &Shell) -> Result<String> {
    // Cargo fetches nothing for a package without a program.
    sh.write_file("src/main.rs", "")?;
    cmd!(sh, "cargo fetch --locked").quiet().run()?;
    let metadata: Value =
        serde_json::from_str(&cmd!(sh, "cargo metadata --format-version 1 --locked").read()?)?;
    let package =
        metadata["packages"].as_array().into_iter().flatten().find(|one| one["name"] == "stateright");
    let manifest =
        package.and_then(|one| one["manifest_path"].as_str()).context("Cargo did not fetch stateright")?;
    Ok(sh.read_file(Path::new(manifest).with_file_name("examples/raft.rs"))?)
}

/// The CPU seconds of stateright's search, and whether it found a violation within the limit.
fn search_with_peer(sh: &Shell, example: &str, changes: &[Change], limit: Duration) -> Result<(f64, bool)> {
    let mut source = format!("#![allow(warnings)]\n{example}");
    for (old, new) in changes.iter().chain([&STOP_AT_FIRST_FAILURE]) {
        ensure!(source.contains(old), "stateright's example does not contain {old:?}");
        source = source.replacen(old, new, 1);
    }
    sh.write_file("src/main.rs", source)?;
    cmd!(sh, "cargo build --release --locked --quiet").quiet().run()?;
    let program = sh.current_dir().join("target/release/raft-with-a-bug");
    let (seconds, output) = measure(cmd!(sh, "{program} check 3 1000"), limit)?;
    Ok((seconds, output.is_some_and(|output| output.contains("counterexample"))))
}

/// The CPU seconds of the median hunt, and its number of runs if it found a violation.
fn median_hunt(sh: &Shell, squall: &Path, bug: &str, scenario: &str) -> Result<(f64, Option<u64>)> {
    let mut hunts = Vec::new();
    for seed in (1..250_000).step_by(10_000).map(|seed: u32| seed.to_string()) {
        let hunt = cmd!(
            sh,
            "{squall} hunt {scenario} --first --json --seed {seed}
                --set model.Raft.bug=Some({bug}) --set faults=[] --set checks=[Invariants]"
        );
        let (seconds, output) = measure(hunt, Duration::MAX)?;
        let document: Value =
            serde_json::from_str(&output.unwrap_or_default()).context("the hunt printed no JSON")?;
        hunts.push((seconds, document["failures"][0]["first"].as_u64()));
    }
    hunts.sort_by(|a, b| a.0.total_cmp(&b.0));
    Ok(hunts[hunts.len() / 2])
}

/// The CPU seconds of a command, and its output unless it was killed at the limit.
fn measure(command: Cmd<'_>, limit: Duration) -> Result<(f64, Option<String>)> {
    let output = tempfile::NamedTempFile::new()?;
    let (start, before) = (Instant::now(), project::cpu_seconds_of_children()?);
    let mut child =
        Command::from(command).stdout(output.reopen()?).stderr(std::process::Stdio::null()).spawn()?;
    while child.try_wait()?.is_none() {
        if start.elapsed() > limit {
            child.kill()?;
            child.wait()?;
            return Ok((project::cpu_seconds_of_children()? - before, None));
        }
        thread::sleep(Duration::from_millis(10));
    }
    Ok((project::cpu_seconds_of_children()? - before, Some(std::fs::read_to_string(output.path())?)))
}
