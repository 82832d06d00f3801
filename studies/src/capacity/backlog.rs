//! Tests a trial for a growing backlog. Its load is steady, so this test can be stricter than that of an ordinary run.

use std::collections::BTreeMap;
use std::ops::Range;

use checks::metric::availability::in_flight::is_open;
use scenarios::runner::caveats::Caveat;
use sim_core::records::Record;
use sim_core::{Call, Time};

/// The share of a trial in which the system fills.
const FILLING: f64 = 0.2;

/// Returns the share of `operations` arrivals that can stay behind by chance: two standard deviations of their number.
pub(super) fn chance(operations: f64) -> f64 {
    2.0 / operations.sqrt()
}

/// Reports a backlog of all operations, or of one method's, that grows by more than chance during `load`.
pub(super) fn growth(record: &Record, load: &Range<Time>) -> Option<Caveat> {
    // An operation that has timed out has no time of completion.
    let timed =
        record.history.entries.iter().filter(|entry| is_open(entry) || entry.completed != Time::NEVER);
    let mut classes: BTreeMap<Option<u32>, Vec<Range<Time>>> = BTreeMap::new();
    for entry in timed {
        let method = if let Call::Invoke { method, .. } = entry.operation.call { method } else { 0 };
        for class in [None, Some(method)] {
            classes.entry(class).or_default().push(entry.invoked..entry.completed.min(record.ended));
        }
    }
    let growing = classes.values().find(|operations| grows(operations, load))?;
    let mut waiting = growing.iter().filter(|operation| operation.contains(&load.end));
    Some(Caveat::UnfinishedWork {
        subscription: None,
        oldest_ns: load.end.since(waiting.next()?.start).0,
        open: 1 + waiting.count() as u64,
        total: record.history.entries.len() as u64,
        overload: true,
        drained: true,
    })
}

/// An overload by a share x leaves that share of the arrivals behind, and adds x seconds a second to the latency. Slow
/// operations without a queue also pile up for a while, but their latency stays level.
fn grows(operations: &[Range<Time>], load: &Range<Time>) -> bool {
    let (count, length) = (operations.len() as f64, load.end.since(load.start));
    let open = |at: Time| operations.iter().filter(|operation| operation.contains(&at)).count() as f64;
    let mean = |part: &[Range<Time>]| {
        part.iter().map(|one| one.end.since(one.start).as_secs_f64()).sum::<f64>() / part.len() as f64
    };
    let (early, late) = operations.split_at(operations.len() / 2);
    let least = (1.0 - FILLING) * chance(count);
    open(load.end) - open(load.start + length.times(FILLING)) > least * count
        && mean(late) - mean(early) > least * length.as_secs_f64() / 2.0
}

#[cfg(test)]
mod tests {
    use sim_core::Time;

    #[test]
    fn a_backlog_grows_under_a_small_overload_and_not_with_slow_operations() {
        let grows = |end: fn(u64) -> u64| {
            let operations = (0..10_000).map(|index| Time(100 * index)..Time(end(index)));
            super::grows(&Vec::from_iter(operations), &(Time::ZERO..Time(1_000_000)))
        };
        assert!(grows(|index| 103 * (index + 1)));
        assert!(!grows(|index| 100 * index + 99));
        assert!(!grows(|index| 100 * index + 600_000));
    }
}
