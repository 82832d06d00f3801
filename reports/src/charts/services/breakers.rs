//! Charts circuit breakers over time: for each pair of calling and called service, the fraction of callers whose
//! breaker was open at the end of each time window. Half-open counts as 0.5.

use std::collections::BTreeMap;

use checks::metric::services::{edges, measures_named};
use sim_core::records::series::Series;

use crate::charts::frames::time_series::{ChartOptions, Line, over_time};
use crate::data::Run;
use crate::draw::number::percent;

/// Draws the circuit breaker chart. Returns `None` if the run has no breakers.
#[must_use]
pub fn breakers(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    let mut lines = Vec::new();
    for (edge, _, _) in edges(record) {
        let mut windows: BTreeMap<u64, (f64, f64)> = BTreeMap::new();
        for measure in measures_named(record, &Series::Breaker.of(edge)) {
            let window = windows.entry(measure.at.0).or_default();
            window.0 += measure.value as f64 / 2.0;
            window.1 += 1.0;
        }
        let points: Vec<(u64, f64)> =
            windows.into_iter().map(|(at, (open, all))| (at, 100.0 * open / all)).collect();
        let mean = points.iter().map(|(_, open)| open).sum::<f64>() / (points.len() as f64).max(1.0);
        let summary = format!("open {} of the time", percent(mean / 100.0));
        lines.push(Line { name: edge.to_string(), said: summary, points });
    }
    let words = ChartOptions {
        picture: "breakers",
        width: run.width(),
        story: "callers whose circuit breaker was open at the end of each window; half-open counts half",
        axis: "open (%)",
        at_least: 100.0,
        level: None,
    };
    over_time(record, lines, words)
}
