//! Consumer-group metrics: the time from publishing a record until a group has processed it, consumer lag, and
//! duplicate or unhandled records.

use sim_core::records::Record;
use sim_core::{Entry, Time};

use crate::consistency::workloads::consumed::{self, EffectsByAppend};
use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::messaging::progress::of_consumer_group;
use crate::metric::unfinished::Measured;

const DELIVERY: Quantity = Quantity::new(Kind::DeliveryTime, Unit::Milliseconds(Unended::AtAge));
const MEAN_LAG: Quantity = Quantity::new(Kind::Backlog, Unit::Ratio);
const LAG: Quantity = Quantity::new(Kind::Backlog, Unit::Count);
const AGE: Quantity = Quantity::new(Kind::Backlog, Unit::Milliseconds(Unended::AtAge));
const REPEATS: Quantity = Quantity::new(Kind::Waste, Unit::Count);

pub(crate) const METRICS: &[Declared] = &[
    DELIVERY.less(
        "done_ms_<group>_p50",
        "median time from publishing a record until a consumer group is done with it",
    ),
    DELIVERY.less(
        "done_ms_<group>_p99",
        "99th percentile of the time until a consumer group is done with a record",
    ),
    DELIVERY.less(
        "done_ms_<group>_max",
        "longest time until a consumer group was done with a record",
    ),
    MEAN_LAG.less(
        "lag_<group>_mean",
        "mean number of acknowledged records that a consumer group has not handled yet",
    ),
    LAG.less(
        "lag_<group>_max",
        "maximum number of acknowledged records that a consumer group has not handled yet",
    ),
    AGE.less(
        "queue_age_ms_<group>_max",
        "longest time that an acknowledged record waited for a consumer group",
    ),
    REPEATS.less(
        "repeats_<group>",
        "duplicate effects of records that a consumer group had already handled",
    ),
    LAG.less(
        "unhandled_<group>",
        "acknowledged records that a consumer group had not handled at the end of the run, its backlog included",
    ),
];

pub(crate) fn measure(record: &Record, stop: Time, measured: &mut Measured) {
    if !record.measures.contains_key("handled") {
        return;
    }
    let appends = consumed::appends(&record.history);
    let (groups, _) = consumed::groups(record, &appends);
    let acknowledged = || appends.values().copied().filter(|append| record.history.entries[*append].is_ok());
    for (group, fates) in groups {
        let progress = of_consumer_group(record, group, appends.values().copied(), &fates);
        progress.waits().put_subscription(group, stop, measured);
        let mut put = |name: &str, end: &str, value: f64| {
            measured.metrics.insert(format!("{name}_{group}{end}"), value);
        };
        let waits: Vec<(Time, Time)> =
            acknowledged().filter_map(|append| wait(record, &fates, append)).collect();
        let (mean, max) = lag(&waits, record.ended);
        put("lag", "_mean", mean);
        put("lag", "_max", max);
        let longest = waits.iter().map(|(from, until)| until.since(*from).as_ms_f64()).fold(0.0, f64::max);
        put("queue_age_ms", "_max", longest);
        put("repeats", "", fates.values().map(|fate| fate.times - 1).sum::<u64>() as f64);
        put("unhandled", "", acknowledged().filter(|append| !fates.contains_key(append)).count() as f64);
    }
}

/// Returns the interval in which an acknowledged record waited for a group, or `None` if the group finished before the
/// acknowledgement arrived.
fn wait(record: &Record, fates: &EffectsByAppend<'_>, append: usize) -> Option<(Time, Time)> {
    let Entry { completed, .. } = record.history.entries[append];
    let until = consumed::first_effect_time(fates, append).unwrap_or(record.ended);
    (until > completed).then_some((completed, until))
}

/// Returns the time-weighted mean and the maximum number of waiting records.
fn lag(waits: &[(Time, Time)], ended: Time) -> (f64, f64) {
    let mut changes: Vec<(Time, i64)> =
        waits.iter().flat_map(|(from, until)| [(*from, 1), (*until, -1)]).collect();
    changes.sort_unstable();
    let (mut waiting, mut max) = (0, 0);
    for (_, change) in changes {
        waiting += change;
        max = max.max(waiting);
    }
    let sum: f64 = waits.iter().map(|(from, until)| until.since(*from).as_secs_f64()).sum();
    (sum / ended.as_secs_f64().max(f64::MIN_POSITIVE), max as f64)
}
