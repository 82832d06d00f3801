//! Formats `runs.csv`: one row per run, with its candidate's settings, its verdict and its metrics.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::{self, Write};

use checks::tables::cell;
use indexmap::IndexSet;
use scenarios::campaigns::{MARK_PREFIX, RunKey, RunSummary, RunTable};
use scenarios::explore::{Exploration, PANIC, SeedRun};
use scenarios::exports::{ColumnNames, snake_case};
use studies::varied::Setting;

use super::settings;

/// The columns that follow the settings in every `runs.csv`.
pub const VERDICT_COLUMNS: &str = "seed,verdict,failed_checks,fingerprint";

/// The candidates of a campaign.
pub struct Candidates {
    pub labels: Vec<String>,
    pub settings: Vec<Setting>,
}

/// The cells of a run that are no metrics.
struct RowHead<'a> {
    key: RunKey,
    verdict: &'a str,
    failed_checks: String,
    fingerprint: String,
    as_expected: bool,
}

/// A run as a campaign stores it.
trait Row {
    fn head(&self) -> RowHead<'_>;
    fn value(&self, metric: &str) -> Option<f64>;
}

/// Writes the table of a study's runs.
pub fn write_table(
    candidates: &Candidates,
    asked: &[String],
    table: &RunTable,
    out: &mut dyn Write,
) -> io::Result<()> {
    let names = table.iter().flat_map(|(_, summary, _)| summary.metrics.keys());
    let mut found = BTreeSet::new();
    found.extend(names);
    let rows = table.iter().map(|(key, summary, failed)| TableRow { table, key, summary, failed });
    write(candidates, asked, &found, rows, out)
}

pub fn write_exploration(result: &Exploration, out: &mut dyn Write) -> io::Result<()> {
    let candidates = Candidates { labels: vec![result.scenario.clone()], settings: Vec::new() };
    let marks = Vec::from_iter(result.marks.keys().map(|name| format!("{MARK_PREFIX}{name}")));
    write(&candidates, &[], &result.runs.metric_names().chain(&marks).collect(), result.runs.iter(), out)
}

/// The metrics in `asked` come first, then the others of `found` by name, then the marks.
fn write(
    candidates: &Candidates,
    asked: &[String],
    found: &BTreeSet<&String>,
    rows: impl Iterator<Item: Row>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let (marks, others): (Vec<&String>, Vec<&String>) =
        found.iter().copied().partition(|name| name.starts_with(MARK_PREFIX));
    let metrics: IndexSet<&String> = asked.iter().chain(others).chain(marks).collect();

    let fixed = format!("{VERDICT_COLUMNS},as_expected");
    let mut names = ColumnNames::default();
    let mut header = vec![names.add("candidate")];
    // Name the settings last, so that a metric's column is the same in every table.
    let after: Vec<String> = fixed
        .split(',')
        .chain(metrics.iter().map(|name| name.as_str()))
        .map(|name| names.add(name))
        .collect();
    let mut starts: Vec<String> = candidates.labels.iter().map(|label| text_cell(label)).collect();
    for setting in &candidates.settings {
        let (name, cells) = settings::column(setting);
        let name = if after.contains(&snake_case(&name)) { format!("{name} setting") } else { name };
        header.push(names.add(&name));
        starts.iter_mut().zip(cells).for_each(|(start, cell)| *start = format!("{start},{cell}"));
    }
    writeln!(out, "{},{}", header.join(","), after.join(","))?;

    for row in rows {
        let RowHead { key, verdict, failed_checks, fingerprint, as_expected } = row.head();
        write!(
            out,
            "{},{},{verdict},{failed_checks},{fingerprint},{as_expected}",
            starts[key.candidate], key.seed
        )?;
        for metric in &metrics {
            match row.value(metric) {
                Some(value) => write!(out, ",{value}"),
                None => write!(out, ","),
            }?;
        }
        writeln!(out)?;
    }
    Ok(())
}

/// Escapes text as a cell. Writes `None` in lower case, because pandas reads `None` as a missing value.
pub fn text_cell(text: &str) -> String {
    cell(if text == "None" { "none" } else { text })
}

/// Joins names with `;` in one cell.
pub fn list_cell<'a>(names: impl Iterator<Item = &'a str>) -> String {
    cell(&names.collect::<Vec<_>>().join(";"))
}

/// A run of a table.
struct TableRow<'a> {
    table: &'a RunTable,
    key: RunKey,
    summary: &'a RunSummary,
    failed: &'a [String],
}

impl Row for TableRow<'_> {
    fn head(&self) -> RowHead<'_> {
        let TableRow { key, summary, failed, .. } = *self;
        RowHead {
            key,
            verdict: &summary.verdict,
            failed_checks: list_cell(failed.iter().map(String::as_str)),
            fingerprint: summary.fingerprint.clone(),
            as_expected: summary.as_expected,
        }
    }

    fn value(&self, metric: &str) -> Option<f64> {
        self.summary.value(metric).or_else(|| self.table.value(self.key, metric))
    }
}

impl Row for Cow<'_, SeedRun> {
    fn head(&self) -> RowHead<'_> {
        let summary = self.result.as_ref().ok();
        let failed = summary.iter().flat_map(|summary| &summary.failed).filter(|check| check.is_fail());
        RowHead {
            key: RunKey { seed: self.seed, candidate: 0 },
            verdict: summary.map_or(PANIC, |summary| summary.verdict.as_str()),
            failed_checks: list_cell(failed.map(|check| check.name.as_str())),
            fingerprint: summary.map(|summary| summary.fingerprint.to_string()).unwrap_or_default(),
            as_expected: summary.is_some_and(|summary| summary.as_expected),
        }
    }

    fn value(&self, metric: &str) -> Option<f64> {
        let summary = self.result.as_ref().ok()?;
        let count = |mark: &str| summary.marks.get(mark).map_or(0.0, |count| *count as f64);
        summary.metrics.get(metric).copied().or_else(|| metric.strip_prefix(MARK_PREFIX).map(count))
    }
}
