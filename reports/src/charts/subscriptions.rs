//! Charts each subscription of a topic, a log or a task queue over time: its lag, and the time from publish to done.

use checks::metric::messaging::progress::{Progress, percentile, subscriptions};
use sim_core::types::number::counted;

use crate::charts::frames::time_series::{ChartOptions, Line, highest, over_time};
use crate::data::Run;
use crate::data::lanes::end_ns;
use crate::draw::number::{duration, instant, whole};

/// Number of intervals into which the chart of the time from publish to done divides a run.
const BINS: u64 = 120;

/// Draws the lag. Returns `None` if no message ever waited.
#[must_use]
pub fn lag(run: &Run<'_>) -> Option<String> {
    let line = |progress: Progress| {
        let last = progress.lag.last().map_or(0, |(_, lag)| *lag);
        let said = format!("at most {}, {} at the end", whole(progress.lag_max()), whole(last));
        let points = progress.lag.iter().map(|(at, lag)| (at.0, *lag as f64)).collect();
        Line { name: progress.name, said, points }
    };
    let lines: Vec<Line> = subscriptions(run.record).into_iter().map(line).collect();
    let worst = highest(&lines).filter(|line| line.greatest() > 0.0)?;
    let (at, max) = worst.points.iter().find(|(_, lag)| *lag == worst.greatest())?;
    let (max, at) = (counted(*max as u64, "message"), instant(*at, end_ns(run.record)));
    let story = format!("{} is {max} behind at {at}", worst.name);
    let axis = "unfinished messages";
    let options =
        ChartOptions { picture: "lag", width: run.width(), story: &story, axis, at_least: 1.0, level: None };
    over_time(run.record, lines, options)
}

/// Draws the 99th percentile of the time from publish to done, by the time of completion. Returns `None` if no message
/// is done.
#[must_use]
pub fn publish_to_done(run: &Run<'_>) -> Option<String> {
    let all = subscriptions(run.record);
    let slowest = all.iter().rev().max_by_key(|progress| progress.done_within(100))?;
    let longest = slowest.done_within(100)?.0;
    let (axis, unit_ns) = if longest >= 2_000_000_000 { ("p99, s", 1e9) } else { ("p99, ms", 1e6) };
    let bin = end_ns(run.record).div_ceil(BINS).max(1);
    let line = |progress: &Progress| {
        let bins = progress.done.chunk_by(|(a, _), (b, _)| a.0 / bin == b.0 / bin);
        let points = bins.filter_map(|done| {
            Some((done[0].0.0 / bin * bin + bin / 2, percentile(done, 99)?.0 as f64 / unit_ns))
        });
        let [median, tail] =
            [50, 99].map(|percent| progress.done_within(percent).map(|took| duration(took.0 as f64)));
        Some(Line {
            name: progress.name.clone(),
            said: format!("p50 {}, p99 {}", median?, tail?),
            points: points.collect(),
        })
    };
    let story = format!(
        "{} finishes a message up to {} after its publication",
        slowest.name,
        duration(longest as f64)
    );
    let options = ChartOptions {
        picture: "publish to done",
        width: run.width(),
        story: &story,
        axis,
        at_least: 0.001,
        level: None,
    };
    over_time(run.record, all.iter().filter_map(line).collect(), options)
}
