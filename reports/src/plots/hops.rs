//! Charts the maximum and mean hop count of each broadcast along a broadcast tree.

use checks::metrics::gossip::reaches;
use sim_core::lists::CollectVec as _;

use crate::input::Run;
use crate::plots::over_time::{Line, Words, over_time};

/// Draws the hop counts of a run's broadcasts. Returns `None` if no node reported any.
#[must_use]
pub fn hops(run: &Run<'_>) -> Option<String> {
    let reaches = reaches(run.record);
    let last = Line {
        name: "to the farthest node".into(),
        said: format!("at most {}", reaches.iter().map(|reach| reach.last).max().unwrap_or(0)),
        points: reaches.iter().map(|reach| (reach.start.0, reach.last as f64)).collect_vec(),
    };
    let mean = |sum: i64, nodes: u64| sum as f64 / nodes.max(1) as f64;
    let all = reaches.iter().fold((0, 0), |(sum, nodes), reach| (sum + reach.sum, nodes + reach.nodes));
    let average = Line {
        name: "mean over all nodes".into(),
        said: format!("{:.1} on average", mean(all.0, all.1)),
        points: reaches.iter().map(|reach| (reach.start.0, mean(reach.sum, reach.nodes))).collect_vec(),
    };
    let words = Words {
        picture: "hops",
        width: run.width(),
        story: "how far each broadcast went along the tree, by the time it began",
        axis: "hops",
        at_least: 1.0,
        level: None,
    };
    over_time(run.record, vec![last, average], words)
}
