//! Stores each measured hunt, and writes the book's table from all of them.

use std::collections::BTreeMap;
use std::fs;

use anyhow::Result;
use serde_json::{Value, json};

use super::cases::Case;
use super::search::Searched;
use crate::project;

const ROWS: &str = "book/src/measured/hunts.jsonl";
const TABLE: &str = "book/src/measured/hunts.txt";
/// The CPU seconds at which the table counts the finds.
const TIMES: [f64; 3] = [1.0, 10.0, 30.0];

pub fn add(case: &Case, column: &str, seed: u32, result: &Searched) -> Result<()> {
    let path = project::root().join(ROWS);
    let stored = if path.exists() { fs::read_to_string(&path)? } else { String::new() };
    let mut rows: Vec<Value> = stored.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    let new = json!({
        "bug": case.path(),
        "column": column,
        "seed": seed,
        "found": result.failure.is_some(),
        "runs": result.runs,
        "cpu_seconds": (result.cpu_seconds * 100.0).ceil() / 100.0,
    });
    let key = |row: &Value| ["bug", "column", "seed"].map(|field| row[field].to_string());
    rows.retain(|row| key(row) != key(&new));
    rows.push(new);
    rows.sort_by_key(key);
    fs::write(path, String::from_iter(rows.iter().map(|row| format!("{row}\n"))))?;
    Ok(fs::write(project::root().join(TABLE), table(&rows))?)
}

fn table(rows: &[Value]) -> String {
    let mut groups: BTreeMap<(&str, &str), Vec<&Value>> = BTreeMap::new();
    for row in rows {
        let kind = row["bug"].as_str().and_then(|path| path.split('/').next());
        groups
            .entry((kind.unwrap_or_default(), row["column"].as_str().unwrap_or_default()))
            .or_default()
            .push(row);
    }
    let times = TIMES.map(|time| format!("found in {time} s | ")).concat();
    let mut text = format!(
        "| kind | search | hunts | {times}found in all | shortest miss |\n|---|---|{}\n",
        "---:|".repeat(TIMES.len() + 3)
    );
    for ((kind, column), rows) in groups {
        let seconds = |is_found: bool| {
            rows.iter()
                .filter(move |row| row["found"] == is_found)
                .filter_map(|row| row["cpu_seconds"].as_f64())
        };
        let finds =
            TIMES.map(|time| format!("{} | ", seconds(true).filter(|own| *own <= time).count())).concat();
        let miss =
            seconds(false).min_by(f64::total_cmp).map_or(String::new(), |least| format!("{least:.0} s"));
        text +=
            &format!("| {kind} | {column} | {} | {finds}{} | {miss} |\n", rows.len(), seconds(true).count());
    }
    text
}
