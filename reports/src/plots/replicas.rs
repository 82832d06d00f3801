//! Replicas over time: of how many objects each lacks something, and how many versions (siblings) of one it holds at most.
//!
//! Not covered: runs whose replicas nobody looked at; the check `Agrees` has them looked at.

use sim_core::lists::CollectVec as _;
use sim_core::record::{Measure, Record};
use sim_core::sorted::SortedMap;

use crate::input::Run;
use crate::number::whole;
use crate::plots::over_time::{Line, Words, highest, over_time};
use crate::text::count;

/// Draws how far each replica is behind; `None` if nobody looked.
#[must_use]
pub fn behind(run: &Run<'_>) -> Option<String> {
    let lines = lines(run.record, "replica_behind");
    let highest = highest(&lines)?;
    let last = |line: &Line| line.points.last().map_or(0.0, |(_, value)| *value);
    let end = match lines.iter().map(last).fold(0.0, f64::max) {
        0.0 => "in the end all replicas are alike".to_string(),
        most => format!("in the end still {}", whole(most as u64)),
    };
    let most = count(highest.greatest() as u64, "object");
    let story = format!("{} lacks something of up to {most} that another replica has; {end}", highest.name);
    let words = Words {
        picture: "replicas",
        width: run.width(),
        story: &story,
        axis: "objects behind",
        at_least: 1.0,
        level: None,
    };
    over_time(run.record, lines, words)
}

/// Draws the siblings that each replica holds; `None` if none ever held any.
#[must_use]
pub fn siblings(run: &Run<'_>) -> Option<String> {
    let lines = lines(run.record, "replica_versions");
    if lines.iter().all(|line| line.greatest() <= 1.0) {
        return None;
    }
    let highest = highest(&lines)?;
    let most = whole(highest.greatest() as u64);
    let story = format!("{} holds up to {most} versions of one object side by side", highest.name);
    let words = Words {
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
    let mut nodes: SortedMap<usize, Vec<&Measure>> = SortedMap::new();
    for measure in record.measures.get(name).into_iter().flatten() {
        nodes.entry(measure.node.index()).or_default().push(measure);
    }
    let line = |(node, list): (usize, Vec<&Measure>)| {
        let most = list.iter().map(|own| own.value).max().unwrap_or(0).unsigned_abs();
        Line {
            name: record.nodes.get(node).map_or_else(|| format!("n{node}"), |own| own.name.clone()),
            said: format!("at most {}", whole(most)),
            points: list.iter().map(|own| (own.at.0, own.value as f64)).collect_vec(),
        }
    };
    nodes.into_iter().map(line).collect_vec()
}
