//! Charts replica divergence over time. For each replica, one chart shows how many objects are stale, and another the
//! largest number of siblings (concurrent versions) of one object.
//!
//! Requires replica sampling, which the `ReplicasConverge` check enables.

use std::collections::BTreeMap;

use sim_core::Measure;
use sim_core::records::Record;
use sim_core::types::number::counted;

use crate::charts::frames::time_series::{ChartOptions, Line, highest, over_time};
use crate::data::Run;
use crate::draw::number::whole;

/// Draws the number of stale objects on each replica. Returns `None` if replicas were not sampled.
#[must_use]
pub fn replica_lag(run: &Run<'_>) -> Option<String> {
    let lines = lines(run.record, "replica_behind");
    let highest = highest(&lines)?;
    let last = |line: &Line| line.points.last().map_or(0.0, |(_, value)| *value);
    let end = match lines.iter().map(last).fold(0.0, f64::max) {
        0.0 => "in the end all replicas are alike".to_string(),
        max => format!("in the end still {}", whole(max as u64)),
    };
    let max = counted(highest.greatest() as u64, "object");
    let story = format!("{} is behind another replica on up to {max}; {end}", highest.name);
    let words = ChartOptions {
        picture: "replicas",
        width: run.width(),
        story: &story,
        axis: "objects behind",
        at_least: 1.0,
        level: None,
    };
    over_time(run.record, lines, words)
}

/// Draws each replica's maximum sibling count. Returns `None` if no object ever had more than one version.
#[must_use]
pub fn siblings(run: &Run<'_>) -> Option<String> {
    let lines = lines(run.record, "replica_versions");
    if lines.iter().all(|line| line.greatest() <= 1.0) {
        return None;
    }
    let highest = highest(&lines)?;
    let max = whole(highest.greatest() as u64);
    let story = format!("{} holds up to {max} versions of one object side by side", highest.name);
    let words = ChartOptions {
        picture: "siblings",
        width: run.width(),
        story: &story,
        axis: "versions of one object",
        at_least: 2.0,
        level: Some(1.0),
    };
    over_time(run.record, lines, words)
}

fn lines(record: &Record, name: &str) -> Vec<Line> {
    let mut nodes: BTreeMap<usize, Vec<&Measure>> = BTreeMap::new();
    for measure in record.measures.get(name).into_iter().flatten() {
        nodes.entry(measure.node.index()).or_default().push(measure);
    }
    let line = |(node, list): (usize, Vec<&Measure>)| {
        let max = list.iter().map(|item| item.value).max().unwrap_or(0).unsigned_abs();
        Line {
            name: record.nodes.get(node).map_or_else(|| format!("n{node}"), |item| item.name.clone()),
            said: format!("at most {}", whole(max)),
            points: list.iter().map(|item| (item.at.0, item.value as f64)).collect(),
        }
    };
    nodes.into_iter().map(line).collect()
}
