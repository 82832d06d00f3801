//! Charts queue length over time: for each service, the longest queue among its instances in each window.

use checks::services::{service_of, told};
use sim_core::lists::CollectVec as _;
use sim_core::sorted::SortedMap;

use crate::input::Run;
use crate::number::whole;
use crate::plots::over_time::{Line, Words, highest, over_time};
use crate::text::count;

/// Draws the queue chart. Returns `None` if no service reported a non-empty queue.
#[must_use]
pub fn queues(run: &Run<'_>) -> Option<String> {
    let record = run.record;
    let mut services: SortedMap<String, SortedMap<u64, i64>> = SortedMap::new();
    for (name, what) in [("queue", ""), ("lag", " (messages not yet delivered)")] {
        for measure in told(record, name) {
            let line = services.entry(format!("{}{what}", service_of(record, measure.node))).or_default();
            let value = line.entry(measure.at.0).or_default();
            *value = (*value).max(measure.value);
        }
    }
    services.retain(|_, line| line.values().any(|value| *value > 0));
    let line = |(name, line): (String, SortedMap<u64, i64>)| {
        let most = line.values().max().copied().unwrap_or(0).unsigned_abs();
        let points = line.into_iter().map(|(at, value)| (at, value as f64)).collect_vec();
        Line { name, said: format!("at most {}", whole(most)), points }
    };
    let lines: Vec<Line> = services.into_iter().map(line).collect_vec();
    let highest = highest(&lines)?;
    let most = count(highest.greatest() as u64, "request");
    let story = format!("up to {most} in a queue of {} · of each service the longest queue", highest.name);
    let words = Words {
        picture: "queues",
        width: run.width(),
        story: &story,
        axis: "waiting",
        at_least: 1.0,
        level: None,
    };
    over_time(record, lines, words)
}
