//! The command line of the last release: its commands, flags, exit codes and JSON keys.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tempfile::TempDir;
use xshell::{Shell, cmd};

use super::commands::{self, Ran};

const RECORD: &str = "recorded.json";

/// The keys of these objects are the names of metrics, marks, candidates or anomalies, so `*` stands for them.
const MAPS: [&str; 6] = ["anomalies", "candidates", "marks", "metrics", "shares", "values"];

#[derive(Deserialize, Serialize)]
struct Interface {
    release: String,
    /// The flags in the help of each command.
    flags: BTreeMap<String, BTreeSet<String>>,
    /// The paths of the keys in the document that a line of `commands.txt` prints, by the line's arguments.
    keys: BTreeMap<String, BTreeSet<String>>,
}

/// Returns each difference from the record.
pub fn check(sh: &Shell, squall: &Path) -> Result<Vec<String>> {
    let copy = super::copy_of(sh, &super::folder().join("interface"))?;
    let _folder = sh.push_dir(copy.path());
    let mut recorded: Interface = serde_json::from_str(&sh.read_file(RECORD)?)?;
    let mut differences = Vec::new();
    for (command, old) in &recorded.flags {
        let Ok(shown) = flags(sh, squall, command) else {
            differences.push(format!("the command {command} is gone"));
            continue;
        };
        for flag in old.difference(&shown) {
            let said = cmd!(sh, "{squall} {command} {flag}").ignore_status().read_stderr()?;
            if said.contains("unexpected argument") {
                differences.push(format!("{command} {flag} is gone"));
            }
        }
    }
    for ran in commands::run(sh, squall)? {
        let old = recorded.keys.remove(&ran.arguments).unwrap_or_default();
        let lost: Vec<String> = old.difference(&keys(&ran)).cloned().collect();
        if let Some(failure) = ran.failure {
            differences.push(failure);
        } else if !lost.is_empty() {
            differences.push(format!("squall {}: keys are gone: {}", ran.arguments, lost.join(", ")));
        }
    }
    differences.extend(recorded.keys.keys().map(|line| format!("commands.txt lacks the recorded `{line}`")));
    Ok(differences)
}

/// Replaces the record, and returns the folder in which the commands ran.
pub fn record(sh: &Shell, squall: &Path, commit: &str) -> Result<TempDir> {
    let folder = super::folder().join("interface");
    let copy = super::copy_of(sh, &folder)?;
    let _folder = sh.push_dir(copy.path());
    let mut interface = Interface { release: commit.into(), flags: BTreeMap::new(), keys: BTreeMap::new() };
    let help = cmd!(sh, "{squall} --help").read()?;
    for command in command_names(&help).context("the help lists no commands")? {
        interface.flags.insert(command.into(), flags(sh, squall, command)?);
    }
    for ran in commands::run(sh, squall)? {
        let paths = keys(&ran);
        ensure!(ran.failure.is_none(), "{}", ran.failure.unwrap_or_default());
        if !paths.is_empty() {
            interface.keys.insert(ran.arguments, paths);
        }
    }
    sh.write_file(folder.join(RECORD), serde_json::to_string_pretty(&interface)? + "\n")?;
    Ok(copy)
}

fn command_names(help: &str) -> Option<Vec<&str>> {
    let (_, rest) = help.split_once("Commands:")?;
    let (list, _) = rest.split_once("Options:")?;
    let names = list.lines().filter_map(|line| Some(line.strip_prefix("  ")?.split_once("  ")?.0));
    Some(names.filter(|name| !name.is_empty() && *name != "help").collect())
}

fn flags(sh: &Shell, squall: &Path, command: &str) -> Result<BTreeSet<String>> {
    Ok(flags_in(&cmd!(sh, "{squall} {command} --help").ignore_stderr().read()?))
}

/// An option's line begins with `  -x, --name` or `      --name`.
fn flags_in(help: &str) -> BTreeSet<String> {
    let options = help.lines().filter(|line| line.starts_with("  -") || line.starts_with("      --"));
    let flags = options.filter_map(|line| line.split([' ', '[', '=']).find(|word| word.starts_with("--")));
    flags.map(|flag| flag.trim_end_matches('.').into()).collect()
}

/// Returns the paths of all keys, if a line with `--json` printed one document.
fn keys(ran: &Ran) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    if ran.arguments.contains("--json")
        && let Ok(document) = serde_json::from_slice(&ran.stdout)
    {
        add_keys(&document, "", &mut paths);
    }
    paths
}

fn add_keys(value: &Value, path: &str, paths: &mut BTreeSet<String>) {
    let is_map = path.rsplit('.').next().is_some_and(|name| MAPS.contains(&name));
    for (key, inner) in value.as_object().into_iter().flatten() {
        let path = format!("{path}.{}", if is_map { "*" } else { key });
        add_keys(inner, &path, paths);
        paths.insert(path);
    }
    for inner in value.as_array().into_iter().flatten() {
        add_keys(inner, &format!("{path}[]"), paths);
    }
}

#[cfg(test)]
mod tests {
    use super::{Ran, flags_in, keys};

    #[test]
    fn a_flag_counts_only_where_its_option_begins() {
        let help = "Options:\n  -o, --out <FILE>  Like --json\n      --first       Stop; see\n                    --runs\n";
        assert_eq!(Vec::from_iter(flags_in(help)), ["--first", "--out"]);
    }

    #[test]
    fn names_of_metrics_are_one_key() {
        let stdout = br#"{"runs": [{"metrics": {"a": {"mean": 1}, "b": {"max": 2}}}]}"#.to_vec();
        let paths = keys(&Ran { arguments: "run --json".into(), stdout, failure: None });
        let expected = [
            ".runs",
            ".runs[].metrics",
            ".runs[].metrics.*",
            ".runs[].metrics.*.max",
            ".runs[].metrics.*.mean",
        ];
        assert_eq!(Vec::from_iter(paths), expected);
    }
}
