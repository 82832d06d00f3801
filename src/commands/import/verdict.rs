//! The result of `validate` as text, as JSON, and as the input of its report.

use std::fmt::Write as _;

use import::validation::{Curve, Figure, Row, Tolerance};
use reports::data::validation::{RouteCurves, ValidationReport};
use scenarios::campaigns::caveat_tally::CaveatTally;
use serde_json::{Value, json};
use sim_core::types::number::{counted, duration, percent_trimmed, short, trimmed, whole};

use crate::terminal::block::Block;
use crate::terminal::screen::Screen;
use crate::terminal::table::{Column, Table};

const HEAD: [&str; 7] = ["route", "", "observed", "interval", "predicted", "error", ""];
const BAR_WIDTH: f64 = 56.0;

type Format = fn(f64) -> String;

pub(super) struct Validation {
    pub(super) scenario: String,
    pub(super) runs: u64,
    /// Length of each run.
    pub(super) seconds: f64,
    pub(super) tolerance: Tolerance,
    pub(super) rows: Vec<Row>,
    /// Remarks on the result, with the sentences of `caveats`.
    pub(super) notes: Vec<String>,
    pub(super) caveats: CaveatTally,
}

impl Validation {
    pub(super) fn agrees(&self) -> bool {
        self.rows.iter().all(|row| row.agrees)
    }

    pub(super) fn document(&self) -> Value {
        json!({
            "agrees": self.agrees(),
            "scenario": self.scenario,
            "runs": self.runs,
            "seconds": self.seconds,
            "tolerance": self.tolerance,
            "routes": self.rows,
            "notes": self.notes,
            "caveats": self.caveats.to_json(),
        })
    }

    fn sentence(&self) -> String {
        let Tolerance { usual, p99, accepts_interval } = self.tolerance;
        let mut limit = percent_trimmed(usual, 2);
        if p99 != usual {
            let _ = write!(limit, ", {} for p99", percent_trimmed(p99, 2));
        }
        let limit = if accepts_interval { limit + ", or the observation's interval" } else { limit };
        let (all, off) =
            (counted(self.rows.len() as u64, "route"), self.rows.iter().filter(|row| !row.agrees).count());
        match off {
            0 => format!("The prediction is within the tolerance ({limit}) on {all}."),
            _ => format!("The prediction is beyond the tolerance ({limit}) on {off} of {all}."),
        }
    }

    fn cells(&self) -> Vec<Vec<String>> {
        let time: Format = |ms| duration(ms * 1e6);
        let lines = |row: &Row| {
            let figures: [(&str, Option<Figure>, Format); 4] = [
                ("rate", row.rate, |rate| format!("{}/s", short(rate))),
                ("errors", row.errors, |share| percent_trimmed(share, 2)),
                ("p50", Some(row.p50_ms), time),
                ("p99", Some(row.p99_ms), time),
            ];
            let view = if row.seen_by_caller { ", as callers saw them" } else { "" };
            let labels = [
                files::truncate_middle(&row.route, 60).into_owned(),
                format!("  {}{view}", counted(row.requests, "request")),
            ];
            let known =
                figures.into_iter().filter_map(|(name, figure, format)| Some((name, figure?, format)));
            let line = |(index, (name, figure, format)): (usize, (&str, Figure, Format))| {
                vec![
                    labels.get(index).cloned().unwrap_or_default(),
                    name.into(),
                    format(figure.observed),
                    format!("{} to {}", format(figure.low), figure.high.map_or("?".into(), format)),
                    figure.predicted.map_or("–".into(), format),
                    figure.error.map_or(String::new(), |error| format!("{:+.1}%", 100.0 * error)),
                    if figure.agrees || row.agrees { String::new() } else { "beyond".into() },
                ]
            };
            known.enumerate().map(line).collect::<Vec<_>>()
        };
        self.rows.iter().flat_map(lines).collect()
    }

    fn method(&self) -> String {
        format!(
            "{}: {} of {} s. Intervals are 95%, or a histogram's bucket.",
            self.scenario,
            counted(self.runs, "run"),
            whole(self.seconds.round() as u64)
        )
    }

    pub(super) fn screen(&self) -> Screen {
        let (left, right) = (Column::Left(0), Column::Right(0));
        let mut table = Table::new(2, &[left, left, right, right, right, right, left]);
        table.head(HEAD);
        self.cells().into_iter().for_each(|cells| table.row(cells));
        let notes = self.notes.iter().map(|note| Block::paragraph("- ", note)).collect();
        Screen {
            answer: vec![self.sentence()],
            evidence: vec![self.method().into(), table.into(), Block::plot(bars(&self.rows[0])), notes],
            ..Screen::default()
        }
    }

    pub(super) fn report(&self) -> ValidationReport {
        let curves = |row: &Row| {
            let [observed, predicted] = row.curves.clone();
            RouteCurves { route: row.route.clone(), requests: row.requests, observed, predicted }
        };
        ValidationReport {
            scenario: self.scenario.clone(),
            headline: self.sentence(),
            routes: self.rows.iter().map(curves).collect(),
        }
    }
}

/// Draws both distributions of a route as bars: at each percentile, the observed time above the predicted one.
fn bars(row: &Row) -> String {
    let [observed, predicted] = &row.curves;
    let at = |curve: &Curve, share: f64| curve.iter().find(|(_, reached)| *reached >= share - 1e-9).copied();
    let mut points: Vec<(f64, [f64; 2])> = Vec::new();
    for (seen, share) in [0.1, 0.5, 0.9, 0.99].into_iter().filter_map(|share| at(observed, share)) {
        points.extend(at(predicted, share.min(0.999)).map(|(simulated, _)| (share, [seen, simulated])));
    }
    points.dedup_by_key(|(share, _)| *share);
    let longest = points.iter().flat_map(|(_, times)| *times).fold(1.0, f64::max);
    let mut table = Table::new(2, &[Column::Left(0), Column::Right(0), Column::Left(0)]);
    for (share, times) in &points {
        for (label, (time, block)) in [format!("p{}", trimmed(100.0 * share, 1)), String::new()]
            .into_iter()
            .zip(times.iter().zip(["█", "░"]))
        {
            table.row([label, duration(*time), block.repeat((time / longest * BAR_WIDTH).ceil() as usize)]);
        }
    }
    if points.is_empty() {
        String::new()
    } else {
        format!("{}: █ observed, ░ predicted\n{}\n", row.route, table.render())
    }
}
