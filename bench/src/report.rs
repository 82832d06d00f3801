//! Formats benchmark results as a table and as JSON.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::outside::LeftOut;
use crate::plan::{CASES, Case, Engine};
use crate::worker::Measured;

/// The result of one engine on one workload and size.
#[derive(Clone, Debug, Serialize)]
pub struct Row {
    pub workload: &'static str,
    pub size: u32,
    pub engine: &'static str,
    /// Events per second (runs per second for workload S): median, minimum and maximum over the rounds.
    pub rate: [f64; 3],
    /// Highest peak resident memory of any round, in KiB.
    pub peak_kib: u64,
    /// Number of rounds measured.
    pub rounds: usize,
    bare: bool,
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
            let mut rates: Vec<f64> = list.iter().map(Measured::rate).collect();
            rates.sort_by(f64::total_cmp);
            let (middle, last) = (rates.len() / 2, rates.len() - 1);
            let median = (rates[middle] + rates[last - middle]) / 2.0;
            let Case { workload, size } = CASES[case];
            Row {
                workload,
                size,
                engine: engines[engine].name,
                rate: [median, rates[0], rates[last]],
                peak_kib: list.iter().map(|measured| measured.peak_kib).max().unwrap_or(0),
                rounds: rates.len(),
                bare: engines[engine].bare,
            }
        };
        self.measured.iter().map(row).collect()
    }
}

/// Returns the unit of a workload's rate.
fn unit(workload: &str) -> &'static str {
    match workload {
        "S" | "S*" => "worlds a second",
        "R" => "simulated seconds a second",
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
            text += &format!("  = {:.2} × the {} ({})\n", ratio.ratio, ratio.beside, ratio.engine);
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
