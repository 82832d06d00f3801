//! The library of a release, in the current folder: its scenario files, their results, and the names that files use.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::{fs, thread};

use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use xshell::{Shell, cmd};

const RECORD: &str = "offered.json";
const LISTS: [&str; 7] = ["checks", "comparisons", "faults", "fields", "metrics", "models", "scenarios"];

/// A quick check only loads a scenario that has at least this many events.
const QUICK_EVENTS_MAX: u64 = 200_000;

/// Today's outcome for the text of a scenario file. Most files are the same in several releases.
pub type Runs = BTreeMap<String, Outcome>;

#[derive(Deserialize, Serialize)]
struct Library {
    /// The names that `squall list` printed.
    lists: BTreeMap<String, BTreeSet<String>>,
    verdicts: BTreeMap<String, Outcome>,
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(untagged)]
pub enum Outcome {
    Ran(Run),
    /// A record has this for a scenario that requires `--allow-programs`.
    Refused {
        error: String,
    },
}

#[derive(Clone, Deserialize, Serialize)]
pub struct Run {
    exit: i32,
    verdict: String,
    as_expected: bool,
    checks: BTreeMap<String, String>,
    fingerprint: String,
    events: u64,
    hash: String,
    metrics: BTreeSet<String>,
}

/// Returns each difference from the record, and prints the changed fingerprints and hashes.
pub fn check(sh: &Shell, squall: &Path, quick: bool, runs: &mut Runs) -> Result<Vec<String>> {
    let library: Library = serde_json::from_str(&sh.read_file(RECORD)?)?;
    let mut differences = lost_names(sh, squall, &library)?;
    differences.extend(unreadable_files(sh, squall, &library)?);
    let mut selected = Vec::new();
    for (name, outcome) in &library.verdicts {
        if let Outcome::Ran(old) = outcome
            && (!quick || old.events < QUICK_EVENTS_MAX)
        {
            selected.push((name.as_str(), old));
        }
    }
    let outcomes = run_all(sh, squall, selected.iter().map(|(name, _)| *name), runs)?;
    let (mut fingerprints, mut hashes) = (Vec::new(), Vec::new());
    for ((name, old), outcome) in selected.iter().zip(outcomes) {
        match outcome {
            Outcome::Refused { error } => differences.push(format!("{name}: {error}")),
            Outcome::Ran(new) => {
                differences.extend(compare(old, &new).iter().map(|text| format!("{name}: {text}")));
                if old.fingerprint != new.fingerprint {
                    fingerprints.push(*name);
                }
                if old.hash != new.hash {
                    hashes.push(*name);
                }
            }
        }
    }
    for (what, names) in [("fingerprint", fingerprints), ("hash", hashes)] {
        if !names.is_empty() {
            let first = names[..names.len().min(5)].join(", ");
            println!(
                "NOTE the {what} changed in {} of {} scenarios, such as {first}",
                names.len(),
                selected.len()
            );
        }
    }
    Ok(differences)
}

/// Writes the files and the record.
pub fn record(sh: &Shell, squall: &Path) -> Result<()> {
    let mut lists = BTreeMap::new();
    for list in LISTS {
        lists.insert(list.to_string(), names(sh, squall, list)?);
    }
    for name in lists["scenarios"].iter().chain(&lists["comparisons"]) {
        sh.write_file(file(name), cmd!(sh, "{squall} show {name}").output()?.stdout)?;
    }
    let outcomes = run_all(sh, squall, lists["scenarios"].iter().map(String::as_str), &mut Runs::new())?;
    let verdicts = lists["scenarios"].iter().cloned().zip(outcomes).collect();
    Ok(sh.write_file(RECORD, serde_json::to_string_pretty(&Library { lists, verdicts })?)?)
}

/// Returns today's name of a check in a release's result. The changelog lists each.
fn current_name(check: &str) -> &str {
    match check {
        "fresh" => "no stale reads",
        "agrees" => "replicas converge",
        "updates" => "no lost updates",
        "steady" => "stable leader",
        other => other,
    }
}

fn compare(old: &Run, new: &Run) -> Vec<String> {
    let mut values = vec![
        ("exit", old.exit.to_string(), new.exit.to_string()),
        ("verdict", old.verdict.clone(), new.verdict.clone()),
        ("as_expected", old.as_expected.to_string(), new.as_expected.to_string()),
    ];
    for (check, verdict) in &old.checks {
        values.push((
            check,
            verdict.clone(),
            new.checks.get(current_name(check)).map_or("gone", String::as_str).into(),
        ));
    }
    values.retain(|(_, old, new)| old != new);
    let mut differences: Vec<String> =
        values.iter().map(|(name, old, new)| format!("{name} was {old}, is {new}")).collect();
    // Another run may have other metrics.
    let lost: Vec<&str> = old.metrics.difference(&new.metrics).map(String::as_str).collect();
    if old.fingerprint == new.fingerprint && !lost.is_empty() {
        differences.push(format!("metrics are gone: {}", lost.join(", ")));
    }
    differences
}

/// A name may leave its list if `explain` or `show` still knows it.
fn lost_names(sh: &Shell, squall: &Path, library: &Library) -> Result<Vec<String>> {
    let mut lost = Vec::new();
    for (list, old) in &library.lists {
        for name in old.difference(&names(sh, squall, list)?) {
            let knows = |command: &str| cmd!(sh, "{squall} {command} {name}").output().is_ok();
            if !knows("explain") && !knows("show") {
                lost.push(format!("list {list}: {name} is gone"));
            }
        }
    }
    Ok(lost)
}

/// Loads every scenario, and starts every comparison.
fn unreadable_files(sh: &Shell, squall: &Path, library: &Library) -> Result<Vec<String>> {
    let mut errors = Vec::new();
    let scenarios = library.verdicts.keys().map(|name| file(name));
    let lint = cmd!(sh, "{squall} lint {scenarios...}").ignore_status().output()?;
    if !lint.status.success() {
        errors.push(format!("lint: {}\n{}", lint.status, String::from_utf8_lossy(&lint.stderr)));
    }
    for name in library.lists.get("comparisons").context("the record lists no comparisons")? {
        let file = file(name);
        let start = cmd!(sh, "{squall} compare {file} --seeds 1 --precision 0% --max-events 1000");
        let output = start.ignore_status().output()?;
        if !matches!(output.status.code(), Some(0 | 1)) {
            errors.push(format!("{name}: {}\n{}", output.status, String::from_utf8_lossy(&output.stderr)));
        }
    }
    Ok(errors)
}

/// Returns the outcome of each named file. The files that `runs` lacks run in parallel.
fn run_all<'a>(
    sh: &Shell,
    squall: &Path,
    names: impl Iterator<Item = &'a str>,
    runs: &mut Runs,
) -> Result<Vec<Outcome>> {
    let folder = sh.current_dir();
    let mut files = Vec::new();
    for name in names {
        files.push((name, fs::read_to_string(folder.join(file(name)))?));
    }
    let waiting: Vec<_> = files.iter().filter(|(_, text)| !runs.contains_key(text)).collect();
    let waiting = Mutex::new(waiting.into_iter());
    let next = || waiting.lock().ok()?.next();
    let work = || -> Result<Runs> {
        std::iter::from_fn(next).map(|(name, text)| Ok((text.clone(), run(squall, &folder, name)?))).collect()
    };
    let jobs = thread::available_parallelism()?.get();
    thread::scope(|scope| -> Result<()> {
        let workers: Vec<_> = (0..jobs).map(|_| scope.spawn(work)).collect();
        for worker in workers {
            runs.extend(worker.join().ok().context("a thread panicked")??);
        }
        Ok(())
    })?;
    Ok(files.iter().map(|(_, text)| runs[text].clone()).collect())
}

fn run(squall: &Path, folder: &Path, name: &str) -> Result<Outcome> {
    let output = Command::new(squall).args(["run", &file(name), "--json"]).current_dir(folder).output()?;
    let Some(exit @ (0 | 1)) = output.status.code() else {
        let error = format!("{}\n{}", output.status, String::from_utf8_lossy(&output.stderr));
        return Ok(Outcome::Refused { error });
    };
    let document: Value = serde_json::from_slice(&output.stdout)?;
    let text = |value: &Value| value.as_str().map(String::from);
    let read = || {
        let checks = document["checks"].as_array()?.iter();
        let checks = checks.map(|check| Some((text(&check["name"])?, text(&check["verdict"])?)));
        Some(Run {
            exit,
            verdict: text(&document["verdict"])?,
            as_expected: document["as_expected"].as_bool()?,
            checks: checks.collect::<Option<_>>()?,
            fingerprint: text(&document["fingerprint"])?,
            events: document["events"].as_u64()?,
            hash: text(&document["scenario_hash"])?,
            metrics: document["metrics"].as_object()?.keys().cloned().collect(),
        })
    };
    read().map(Outcome::Ran).with_context(|| format!("the result of {name} lacks a key"))
}

fn names(sh: &Shell, squall: &Path, list: &str) -> Result<BTreeSet<String>> {
    let document: Value = serde_json::from_str(&cmd!(sh, "{squall} list {list} --json").read()?)?;
    let items = document["items"].as_array().with_context(|| format!("list {list} has no items"))?;
    Ok(items.iter().filter_map(|item| item["name"].as_str()).map(String::from).collect())
}

fn file(name: &str) -> String {
    format!("files/{}.ron", name.replace('/', "__"))
}
