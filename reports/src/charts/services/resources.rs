//! Charts the requests that wait for each pool and lock over time.

use checks::metric::services::resources::{ResourceUse, resources};
use sim_core::types::number::counted;

use crate::charts::frames::time_series::{ChartOptions, Line, highest, over_time};
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::draw::number::{instant, whole};

/// Draws the chart. Returns `None` if no request waited.
#[must_use]
pub fn pools_and_locks(run: &Run<'_>) -> Option<String> {
    let mut all = resources(run.record);
    all.retain(|resource| resource.waiting_max() > 0);
    let line = |resource: &ResourceUse| {
        let kind = resource.size.map_or_else(|| "lock".into(), |size| format!("pool of {}", whole(size)));
        let said = format!("{kind}, at most {}", whole(resource.waiting_max()));
        let points = resource.waiting.iter().map(|(at, waiting)| (at.0, *waiting as f64)).collect();
        Line { name: resource.name.clone(), said, points }
    };
    let lines: Vec<Line> = all.iter().map(line).collect();
    let worst = highest(&lines)?;
    let mut story =
        format!("up to {} waiting for {}", counted(worst.greatest() as u64, "request"), worst.name);
    if let Some((at, name)) = all.iter().filter_map(|own| Some((own.deadlocked_at?, &own.name))).min() {
        story += &format!(" · deadlock at {} in {name}", instant(at.0, end_ns(run.record)));
    }
    let picture = "pools and locks";
    let options = ChartOptions {
        picture,
        width: run.width(),
        story: &story,
        axis: "waiting",
        at_least: 1.0,
        level: None,
    };
    over_time(run.record, lines, options)
}
