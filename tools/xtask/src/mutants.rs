//! Mutation testing of Raft and the quorums, with the tests of their crate and the golden fingerprints of their
//! scenarios.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Args;
use serde_json::Value;
use xshell::{Shell, cmd};

use crate::project::MANUAL_MODEL_TESTS;

/// Each model's name in tests and scenarios, and the folder of its sources.
const MODELS: [(&str, &str); 2] =
    [("raft", "models/src/consensus/raft/"), ("quorum", "models/src/stores/quorum/")];

#[derive(Args)]
pub struct Options {
    /// The seed that selects the sample
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The size of the sample
    #[arg(long, default_value_t = 150)]
    count: usize,
    /// Change the files here instead of in a copy
    #[arg(long)]
    in_place: bool,
}

pub fn run(sh: &Shell, options: &Options) -> Result<()> {
    let sample = sample(sh, options)?;
    // The logs of cargo-mutants outlive the task.
    let work = tempfile::tempdir()?.keep();
    let mut outcomes: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (model, folder) in MODELS {
        let names: Vec<&String> = sample.iter().filter(|name| name.starts_with(folder)).collect();
        // Without a name, cargo-mutants would try every mutant.
        if names.is_empty() {
            continue;
        }
        let out = work.join(model);
        test_mutants(sh, (model, folder), &names, &out, options.in_place)?;
        for list in sh.read_dir(out.join("mutants.out"))? {
            if let Some(outcome) = list.file_name().and_then(|name| name.to_str()?.strip_suffix(".txt")) {
                outcomes
                    .entry(outcome.into())
                    .or_default()
                    .extend(sh.read_file(&list)?.lines().map(String::from));
            }
        }
    }
    let counts: Vec<String> =
        outcomes.iter().map(|(outcome, names)| format!("{} {outcome}", names.len())).collect();
    println!("{}", counts.join(", "));

    let table = sh.read_file("tests/mutants.tsv")?;
    let known: Vec<&str> = excused(&table).collect();
    let mut survivors = outcomes.remove("missed").unwrap_or_default();
    survivors.retain(|name| !known.contains(&without_position(name).as_str()));
    ensure!(survivors.is_empty(), "these survivors are not in tests/mutants.tsv:\n{}", survivors.join("\n"));
    Ok(())
}

fn excused(table: &str) -> impl Iterator<Item = &str> {
    table.lines().filter_map(|line| Some(line.split_once('\t')?.0))
}

/// The names of the mutants to try.
fn sample(sh: &Shell, options: &Options) -> Result<Vec<String>> {
    let files = MODELS.map(|(_, folder)| format!("--file={folder}**"));
    let listed: Vec<Value> =
        serde_json::from_str(&cmd!(sh, "cargo mutants --list --json --workspace {files...}").read()?)?;
    let names: Option<Vec<String>> =
        listed.iter().map(|mutant| mutant["name"].as_str().map(String::from)).collect();
    let names = names.context("cargo-mutants listed a mutant without a name")?;
    let table = sh.read_file("tests/mutants.tsv")?;
    let exists = |known: &&str| names.iter().any(|name| without_position(name) == *known);
    let unused: Vec<&str> = excused(&table).filter(|known| !exists(known)).collect();
    ensure!(unused.is_empty(), "tests/mutants.tsv excuses mutants that do not exist:\n{}", unused.join("\n"));
    println!("{} of {} mutants, by seed {}", options.count, names.len(), options.seed);
    // cargo-mutants tries these few whatever the filter says.
    let (mut sample, mut others): (Vec<_>, Vec<_>) =
        names.into_iter().partition(|name| name.contains("delete field"));
    fastrand::Rng::with_seed(options.seed).shuffle(&mut others);
    others.truncate(options.count.saturating_sub(sample.len()));
    sample.extend(others);
    Ok(sample)
}

fn test_mutants(
    sh: &Shell,
    (model, folder): (&str, &str),
    names: &[&String],
    out: &Path,
    in_place: bool,
) -> Result<()> {
    let patterns: Vec<String> = names.iter().map(|name| exact_pattern(name)).collect();
    let config = out.join("mutants.toml");
    sh.write_file(&config, format!("examine_re = {}\n", serde_json::to_string_pretty(&patterns)?))?;
    let manual = MANUAL_MODEL_TESTS.map(|name| format!(" & !test({name})")).concat();
    let tests =
        format!("(package(squall) & test(golden)) | (package(squall-models) & test({model}){manual})");
    let in_place = in_place.then_some("--in-place");
    let command = cmd!(
        sh,
        "cargo mutants --workspace --file {folder}** --config {config} --output {out} --test-tool nextest
            --test-package squall,squall-models --profile checked {in_place...} -- --run-ignored all -E {tests}"
    )
    .env("CARGO_INCREMENTAL", "1")
    .env("SQUALL_GOLDEN_SEEDS", "1")
    .env("SQUALL_GOLDEN", format!("{model}/"));
    let status = Command::from(command).status()?;
    // 0: all were caught; 2: some were missed; 3: some timed out. Any other code means that there is no result.
    ensure!(matches!(status.code(), Some(0 | 2 | 3)), "cargo mutants: {status}");
    Ok(())
}

/// A regular expression that matches only this name.
fn exact_pattern(name: &str) -> String {
    let escape = |c: char| if r"\.+*?()|[]{}^$#&-~".contains(c) { format!("\\{c}") } else { c.into() };
    format!("^{}$", name.chars().map(escape).collect::<String>())
}

/// Removes the line and column, which move with every change to a file.
fn without_position(name: &str) -> String {
    match name.splitn(4, ':').collect::<Vec<_>>()[..] {
        [file, _line, _column, change] => format!("{file}:{change}"),
        _ => name.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::{exact_pattern, without_position};

    #[test]
    fn names_become_patterns_and_table_keys() {
        let name = "a.rs:12:5: replace || with && in A::b";
        assert_eq!(exact_pattern(name), r"^a\.rs:12:5: replace \|\| with \&\& in A::b$");
        assert_eq!(without_position(name), "a.rs: replace || with && in A::b");
    }
}
