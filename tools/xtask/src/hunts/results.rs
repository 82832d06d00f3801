//! Stores each measured hunt, and writes the book's tables from all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;

use anyhow::Result;
use serde_json::{Value, json};

use super::cases::Case;
use super::search::Searched;
use crate::project;

const ROWS: &str = "book/src/measured/hunts.jsonl";
const TABLE: &str = "book/src/measured/hunts.txt";
const HELD_OUT_TABLE: &str = "book/src/measured/hunts-held-out.txt";
const STRATEGY_TABLE: &str = "book/src/measured/hunts-strategies.txt";
/// The CPU seconds at which the tables count the finds.
const TIMES: [f64; 4] = [1.0, 10.0, 30.0, 120.0];

pub fn add(case: &Case, column: &str, seed: u32, result: &Searched) -> Result<()> {
    let path = project::root().join(ROWS);
    // Two measurements may run at once.
    let mut file = File::options().read(true).append(true).create(true).open(&path)?;
    file.lock()?;
    let stored = io::read_to_string(&mut file)?;
    let mut rows: Vec<Value> = stored.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    let new = json!({
        "bug": case.path(),
        "column": column,
        "seed": seed,
        "held_out": case.is_held_out,
        "found": result.failure.is_some(),
        "runs": result.runs,
        "strategy": result.strategy,
        "cpu_seconds": (result.cpu_seconds * 100.0).ceil() / 100.0,
    });
    let key = |row: &Value| ["bug", "column", "seed"].map(|field| row[field].to_string());
    rows.retain(|row| key(row) != key(&new));
    rows.push(new);
    rows.sort_by_key(key);
    fs::write(path, String::from_iter(rows.iter().map(|row| format!("{row}\n"))))?;
    for (path, is_held_out) in [(TABLE, false), (HELD_OUT_TABLE, true)] {
        fs::write(
            project::root().join(path),
            table(rows.iter().filter(|row| row["held_out"] == is_held_out)),
        )?;
    }
    Ok(fs::write(project::root().join(STRATEGY_TABLE), strategy_table(&rows))?)
}

fn kind(row: &Value) -> &str {
    row["bug"].as_str().and_then(|path| path.split('/').next()).unwrap_or_default()
}

/// Counts the finds of the default hunt by the strategy of their first failing run.
fn strategy_table(rows: &[Value]) -> String {
    let finds = rows.iter().filter(|row| row["column"] == "default");
    let finds = Vec::from_iter(finds.filter_map(|row| Some((kind(row), row["strategy"].as_str()?))));
    let (kinds, strategies): (BTreeSet<&str>, BTreeSet<&str>) = finds.iter().copied().unzip();
    let names = String::from_iter(strategies.iter().map(|name| format!(" `{name}` |")));
    let mut text = format!("| kind |{names}\n|---|{}\n", "---:|".repeat(strategies.len()));
    for kind in kinds {
        let count = |name| finds.iter().filter(|find| **find == (kind, name)).count();
        let counts = String::from_iter(strategies.iter().map(|name| format!(" {} |", count(*name))));
        text += &format!("| {kind} |{counts}\n");
    }
    text
}

/// Lists the share of hunts that have found their bug by each time. A cell is empty if a hunt has ended before it.
fn table<'a>(rows: impl Iterator<Item = &'a Value>) -> String {
    let mut groups: BTreeMap<(&str, &str), Vec<&Value>> = BTreeMap::new();
    for row in rows {
        groups.entry((kind(row), row["column"].as_str().unwrap_or_default())).or_default().push(row);
    }
    let times = TIMES.map(|time| format!(" found in {time} s |")).concat();
    let mut text =
        format!("| kind | search | hunts |{times}\n|---|---|---:|{}\n", "---:|".repeat(TIMES.len()));
    for ((kind, column), rows) in groups {
        let shares = TIMES.map(|time| share(&rows, time).map_or(" |".into(), |share| format!(" {share}% |")));
        text += &format!("| {kind} | {column} | {} |{}\n", rows.len(), shares.concat());
    }
    text
}

/// Returns the percentage of hunts with a find within `time`, unless a miss has had less time.
fn share(rows: &[&Value], time: f64) -> Option<usize> {
    let seconds = |row: &Value| row["cpu_seconds"].as_f64().unwrap_or_default();
    if rows.iter().any(|row| row["found"] == false && seconds(row) < time) {
        return None;
    }
    let finds = rows.iter().filter(|row| row["found"] == true && seconds(row) <= time).count();
    Some((100 * finds + rows.len() / 2) / rows.len())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn a_miss_says_nothing_about_the_time_after_its_end() {
        let row = |found, seconds| json!({ "bug": "async/a/b", "column": "c", "found": found, "cpu_seconds": seconds });
        let table = super::table([row(true, 0.5), row(true, 5.0), row(false, 30.0)].iter());
        assert_eq!(table.lines().last(), Some("| async | c | 3 | 33% | 67% | 67% | |"));
    }

    #[test]
    fn only_the_default_hunt_credits_a_strategy() {
        let row = |bug, column, by| json!({ "bug": bug, "column": column, "strategy": by });
        let table = super::strategy_table(&[
            row("machine/a/b", "default", Some("rough")),
            row("machine/a/c", "default", None),
            row("machine/a/b", "chaos", Some("chaos")),
            row("program/d/e", "default", Some("chaos")),
        ]);
        assert!(table.starts_with("| kind | `chaos` | `rough` |"), "{table}");
        assert!(table.ends_with("| machine | 0 | 1 |\n| program | 1 | 0 |\n"), "{table}");
    }
}
