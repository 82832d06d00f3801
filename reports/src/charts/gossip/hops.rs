//! Charts the maximum and mean hop count of each broadcast along a broadcast tree.

use checks::metric::gossip::broadcast_hops;

use crate::charts::frames::time_series::{ChartOptions, Line, over_time};
use crate::data::Run;

/// Draws the hop counts of a run's broadcasts. Returns `None` if no node reported any.
#[must_use]
pub fn hops(run: &Run<'_>) -> Option<String> {
    let reaches = broadcast_hops(run.record);
    let last = Line {
        name: "to the farthest node".into(),
        said: format!("at most {}", reaches.iter().map(|reach| reach.last).max().unwrap_or(0)),
        points: reaches.iter().map(|reach| (reach.start.0, reach.last as f64)).collect(),
    };
    let mean = |sum: i64, nodes: u64| sum as f64 / nodes.max(1) as f64;
    let all = reaches.iter().fold((0, 0), |(sum, nodes), reach| (sum + reach.sum, nodes + reach.nodes));
    let average = Line {
        name: "mean over all nodes".into(),
        said: format!("{:.1} on average", mean(all.0, all.1)),
        points: reaches.iter().map(|reach| (reach.start.0, mean(reach.sum, reach.nodes))).collect(),
    };
    let words = ChartOptions {
        picture: "hops",
        width: run.width(),
        story: "how far each broadcast went along the tree, by the time it began",
        axis: "hops",
        at_least: 1.0,
        level: None,
    };
    over_time(run.record, vec![last, average], words)
}
