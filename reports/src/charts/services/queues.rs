//! Charts queue length over time: for each service, the longest queue among its instances in each window.

use std::collections::BTreeMap;

use checks::metric::services::{measures_named, service_of};
use sim_core::types::number::counted;

use crate::charts::frames::time_series::{ChartOptions, Line, highest, over_time};
use crate::data::Run;
use crate::draw::number::whole;

/// Draws the queue chart. Returns `None` if no service reported a non-empty queue.
#[must_use]
pub fn queues(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    let mut services: BTreeMap<String, BTreeMap<u64, i64>> = BTreeMap::new();
    for (name, what) in [("queue", ""), ("lag", " (messages not yet delivered)")] {
        for measure in measures_named(record, name) {
            let line = services.entry(format!("{}{what}", service_of(record, measure.node))).or_default();
            let value = line.entry(measure.at.0).or_default();
            *value = (*value).max(measure.value);
        }
    }
    services.retain(|_, line| line.values().any(|value| *value > 0));
    let line = |(name, line): (String, BTreeMap<u64, i64>)| {
        let max = line.values().max().copied().unwrap_or(0).unsigned_abs();
        let points: Vec<_> = line.into_iter().map(|(at, value)| (at, value as f64)).collect();
        Line { name, said: format!("at most {}", whole(max)), points }
    };
    let lines: Vec<Line> = services.into_iter().map(line).collect();
    let highest = highest(&lines)?;
    let max = counted(highest.greatest() as u64, "request");
    let story = format!("up to {max} in a queue of {} · of each service the longest queue", highest.name);
    let words = ChartOptions {
        picture: "queues",
        width: run.width(),
        story: &story,
        axis: "waiting",
        at_least: 1.0,
        level: None,
    };
    over_time(record, lines, words)
}
