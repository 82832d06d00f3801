//! Formats benchmark results as a table and as JSON.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::jobs::{Job, Sample, agreement};
use crate::outside::LeftOut;
use crate::plan::{CASES, Case, Engine};
use crate::worker::Measured;

/// The result of one engine on one workload and size.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    pub workload: &'static str,
    pub size: u32,
    pub engine: &'static str,
    /// Speed in the workload's unit, with single events for H and P: median, minimum and maximum over the rounds.
    pub rate: [f64; 3],
    /// Highest peak resident memory of any round, in KiB.
    pub peak_kib: u64,
    /// Number of rounds measured.
    pub rounds: usize,
    bare: bool,
    /// The answers over all rounds, if the workload is a job.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sample: Option<Sample>,
}

/// A measurement that failed.
#[derive(Clone, Debug, Serialize)]
pub struct Failed {
    pub workload: &'static str,
    pub size: u32,
    pub engine: &'static str,
    /// The error message.
    pub why: String,
}

/// The benchmark results, printed at the end and saved after each round.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The version of this format.
    pub schema: u32,
    /// One row per engine and case.
    pub rows: Vec<Row>,
    /// Squall's speed relative to the other engines.
    pub ratios: Vec<Ratio>,
    /// Simulators that could not be built.
    pub left_out: Vec<LeftOut>,
    /// Measurements that failed.
    pub failed: Vec<Failed>,
}

/// Everything measured so far.
#[derive(Debug, Default)]
pub struct Results {
    measured: BTreeMap<(usize, usize), Vec<Measured>>,
    /// Measurements that failed.
    pub failed: Vec<Failed>,
}

impl Results {
    /// Records a measurement.
    pub fn add(&mut self, case: usize, engine: usize, measured: Measured) {
        self.measured.entry((case, engine)).or_default().push(measured);
    }

    /// Builds the report from all measurements so far.
    #[must_use]
    pub fn report(&self, engines: &[Engine], left_out: &[LeftOut]) -> Report {
        let rows = self.rows(engines);
        let ratios = ratios(&rows);
        Report { schema: 2, rows, ratios, left_out: left_out.to_vec(), failed: self.failed.clone() }
    }

    /// Returns one row per engine and case.
    fn rows(&self, engines: &[Engine]) -> Vec<Row> {
        let row = |(&(case, engine), list): (&(usize, usize), &Vec<Measured>)| {
            let merged = |mut all: Sample, sample| {
                all.merge(sample);
                all
            };
            let Case { workload, size } = CASES[case];
            Row {
                workload,
                size,
                engine: engines[engine].name,
                rate: median_and_range(list.iter().map(Measured::rate)),
                peak_kib: list.iter().map(|measured| measured.peak_kib).max().unwrap_or(0),
                rounds: list.len(),
                bare: engines[engine].bare,
                sample: list.iter().filter_map(|measured| measured.sample).reduce(merged),
            }
        };
        self.measured.iter().map(row).collect()
    }
}

/// Returns the median, the minimum and the maximum of at least one value.
#[must_use]
pub fn median_and_range(values: impl Iterator<Item = f64>) -> [f64; 3] {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    let (middle, last) = (values.len() / 2, values.len() - 1);
    [f64::midpoint(values[middle], values[last - middle]), values[0], values[last]]
}

/// Returns the unit of a workload's rate.
fn unit(workload: &str) -> &'static str {
    match workload {
        "S" | "S*" => "worlds a second",
        "R" => "simulated seconds a second",
        "Q" | "storm" => "user requests a second",
        _ => "million events a second",
    }
}

/// Formats a rate in the workload's unit.
fn rate(workload: &str, rate: f64) -> String {
    if matches!(workload, "H" | "P" | "P-link") { format!("{:.3}", rate / 1e6) } else { format!("{rate:.0}") }
}

/// Renders the results table, with Squall's speed relative to the fastest other engines. Then lists the simulators that
/// could not be built and the measurements that failed.
#[must_use]
pub fn table(report: &Report) -> String {
    let (rows, mut text) = (&report.rows, String::new());
    for case in CASES {
        let here: Vec<&Row> =
            rows.iter().filter(|row| row.workload == case.workload && row.size == case.size).collect();
        let Some(rounds) = here.iter().map(|row| row.rounds).max() else { continue };
        let unit = unit(case.workload);
        text +=
            &format!("\n{} {}: {unit}, median of {rounds} (least to greatest)\n", case.workload, case.size);
        for row in &here {
            let [median, least, greatest] = row.rate.map(|value| rate(row.workload, value));
            let mib = row.peak_kib as f64 / 1024.0;
            let only = if row.rounds < rounds { format!("  of {} only", row.rounds) } else { String::new() };
            text +=
                &format!("  {:<14} {median:>10}  ({least} to {greatest})  {mib:.1} MiB{only}\n", row.engine);
        }
        for ratio in here.iter().filter(|row| row.engine == "squall").flat_map(|row| ratios_of(row, rows)) {
            let aim = match (case.workload, ratio.beside) {
                ("Q" | "storm", "best peer") => "; the aim is 50",
                ("Q" | "storm", "best bare loop") => "; the aim is 0.5",
                _ => "",
            };
            text += &format!("  = {:.2} × the {} ({}){aim}\n", ratio.ratio, ratio.beside, ratio.engine);
        }
    }
    for LeftOut { engine, why } in &report.left_out {
        text += &format!("\n{engine} is left out, and may be the best peer: {why}\n");
    }
    for Failed { workload, size, engine, why } in &report.failed {
        text += &format!("\nno result of {engine} on {workload} {size}: {why}\n");
    }
    text
}

/// Renders the engines' answers to each job. Also returns whether all agree.
#[must_use]
pub fn answers(report: &Report) -> (String, bool) {
    let (mut text, mut all_agree) = (String::new(), true);
    for Case { workload, size } in CASES {
        let here = report.rows.iter().filter(|row| (row.workload, row.size) == (workload, size));
        let samples: Vec<_> = here.filter_map(|row| Some((row.engine, row.sample?))).collect();
        let Some(job) = Job::of(workload, size).filter(|_| !samples.is_empty()) else { continue };
        let (table, agree) = agreement::table(job, &samples);
        text += &format!("\n{workload} {size}: answers, ± the distance allowed from the reference\n{table}");
        all_agree &= agree;
    }
    (text, all_agree)
}

/// Squall's speed relative to another engine.
#[derive(Clone, Debug, Serialize)]
pub struct Ratio {
    pub workload: &'static str,
    pub size: u32,
    /// What Squall is compared with: `best peer` (the fastest other simulator), `best bare loop`, or
    /// `speed of one core` (Squall itself, for the all-cores workload).
    pub beside: &'static str,
    /// The baseline engine's name.
    pub engine: &'static str,
    /// Squall's median rate divided by the baseline's.
    pub ratio: f64,
}

fn ratios(rows: &[Row]) -> Vec<Ratio> {
    let squall = rows.iter().filter(|row| row.engine == "squall");
    squall.flat_map(|squall| ratios_of(squall, rows)).collect()
}

fn ratios_of(squall: &Row, rows: &[Row]) -> Vec<Ratio> {
    let best = |bare: bool| {
        let here = rows.iter().filter(|row| (row.workload, row.size) == (squall.workload, squall.size));
        let others = here.filter(|row| row.engine != "squall" && row.bare == bare);
        others.max_by(|a, b| a.rate[0].total_cmp(&b.rate[0]))
    };
    let one = rows.iter().find(|row| (row.workload, row.engine) == ("S", "squall"));
    let one = one.filter(|_| squall.workload == "S*");
    [("best peer", best(false)), ("best bare loop", best(true)), ("speed of one core", one)]
        .into_iter()
        .filter_map(|(beside, other)| {
            let (other, workload, size) = (other?, squall.workload, squall.size);
            Some(Ratio {
                workload,
                size,
                beside,
                engine: other.engine,
                ratio: squall.rate[0] / other.rate[0],
            })
        })
        .collect()
}
