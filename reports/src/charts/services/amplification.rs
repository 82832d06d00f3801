//! Charts retry amplification over time: attempts per call for each pair of calling and called service (an edge). The
//! value is 1 without retries or hedging; anything above 1 is extra load.

use std::collections::BTreeMap;

use checks::metric::services::{edges, measures_named};
use sim_core::records::series::Series;

use crate::charts::frames::time_series::{ChartOptions, Line, highest, over_time};
use crate::data::Run;
use crate::draw::number::fixed;

/// Draws the amplification of each edge. Returns `None` if there are no services, or if no call was retried or hedged.
#[must_use]
pub fn amplification(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    let windows = |name: &str| {
        let mut sums: BTreeMap<u64, i64> = BTreeMap::new();
        for measure in measures_named(record, name) {
            *sums.entry(measure.at.0).or_default() += measure.value;
        }
        sums
    };
    let mut lines = Vec::new();
    for (edge, _, _) in edges(record) {
        let (calls, attempts) = (windows(&Series::Calls.of(edge)), windows(&Series::Attempts.of(edge)));
        let (all, tried) = (calls.values().sum::<i64>(), attempts.values().sum::<i64>());
        if tried <= all {
            continue;
        }
        // Smooth over each window and its two neighbors. Retries of calls from the previous window make small windows
        // noisy.
        let at: Vec<u64> = calls.keys().copied().collect();
        let mut points = Vec::new();
        for (index, now) in at.iter().enumerate() {
            let near = &at[index.saturating_sub(1)..(index + 2).min(at.len())];
            let sum = |of: &BTreeMap<u64, i64>| near.iter().filter_map(|at| of.get(at)).sum::<i64>();
            if sum(&calls) > 0 {
                points.push((*now, sum(&attempts) as f64 / sum(&calls) as f64));
            }
        }
        let summary = format!("{} over the whole run", fixed(tried as f64 / all.max(1) as f64, 2));
        lines.push(Line { name: edge.to_string(), said: summary, points });
    }
    let highest = highest(&lines)?;
    let max = fixed(highest.greatest(), 1);
    let story =
        format!("up to {max} attempts for each call over {} · smoothed over three windows", highest.name);
    let words = ChartOptions {
        picture: "amplification",
        width: run.width(),
        story: &story,
        axis: "attempts a call",
        at_least: 2.0,
        level: Some(1.0),
    };
    over_time(record, lines, words)
}
