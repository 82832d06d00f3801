//! Finds the longest period in which clients send requests but almost none succeed, such as a partition or a collapse
//! that outlasts its cause.

use sim_core::records::Record;
use sim_core::{Entry, SimDuration, Time};

use crate::metric::availability::in_flight::is_open;

/// Number of equal time buckets into which a run is divided.
const BUCKETS: usize = 100;
/// Minimum number of consecutive failing buckets that count as an outage.
const BUCKETS_MIN: usize = 5;
/// A bucket is failing if at most this share of the operations invoked in it succeed.
const SHARE_MAX: f64 = 0.05;

/// A period in which almost no operation succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outage {
    /// Invocation time of the first failed operation in the outage.
    pub from: Time,
    /// Time from the first to the last failed invocation.
    pub lasts: SimDuration,
    /// True if the outage lasts until the end of the run.
    pub is_open: bool,
}

/// Returns the longest outage of a run. Operations count at their invocation time.
#[must_use]
pub fn longest(record: &Record) -> Option<Outage> {
    // Ignore operations that were still open when the run ended.
    let is_known = |entry: &&Entry| !is_open(entry);
    let invoked = || record.history.entries.iter().filter(is_known);
    if invoked().all(Entry::is_ok) {
        return None;
    }
    let part = |at: Time| {
        let index = u128::from(at.0) * BUCKETS as u128 / u128::from(record.ended.0.max(1));
        usize::try_from(index).unwrap_or(BUCKETS).min(BUCKETS - 1)
    };
    let mut counts = [(0u32, 0u32); BUCKETS];
    for entry in invoked() {
        let (all, ok) = &mut counts[part(entry.invoked)];
        (*all, *ok) = (*all + 1, *ok + u32::from(entry.is_ok()));
    }
    let last = counts.iter().rposition(|(all, _)| *all > 0)?;
    let (mut best, mut since) = (0..0, None);
    for (index, (all, ok)) in counts.iter().enumerate().take(last + 1) {
        let is_down = *all > 0 && f64::from(*ok) <= SHARE_MAX * f64::from(*all);
        // A bucket without requests does not end an outage.
        since = if is_down || *all == 0 { since.or(is_down.then_some(index)) } else { None };
        if let Some(from) = since.filter(|from| is_down && index + 1 - from > best.len()) {
            best = from..index + 1;
        }
    }
    if best.len() < BUCKETS_MIN {
        return None;
    }
    let failed = |entry: &&Entry| best.contains(&part(entry.invoked)) && !entry.is_ok();
    let (first, end) = (invoked().find(failed)?, invoked().rfind(failed)?);
    let lasts = end.invoked.since(first.invoked);
    Some(Outage { from: first.invoked, lasts, is_open: best.end == last + 1 })
}

/// Returns, for each client, the longest time from an invocation by that client to the client's next success, or
/// else to the end of the run's last operation.
#[must_use]
pub fn longest_per_client(record: &Record) -> Vec<SimDuration> {
    let mut invoked: Vec<(Vec<Time>, Vec<Time>)> = vec![Default::default(); record.clients.len()];
    for entry in &record.history.entries {
        let Some(index) = (entry.process as usize).checked_rem(invoked.len()) else { break };
        invoked[index].0.push(entry.invoked);
        invoked[index].1.extend(entry.is_ok().then_some(entry.completed));
    }
    let last = record.history.entries.iter().map(|entry| entry.completed.min(record.ended)).max();
    let longest = |(invoked, mut served): (Vec<Time>, Vec<Time>)| {
        served.sort_unstable();
        let next = |at: &Time| served.get(served.partition_point(|served_at| served_at < at)).copied();
        invoked
            .iter()
            .map(|at| next(at).or(last).unwrap_or(record.ended).since(*at))
            .max()
            .unwrap_or_default()
    };
    invoked.into_iter().map(longest).collect()
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Answer, Call, Entry, Operation, Outcome, Reason, SimDuration, Time, Value};

    use super::{longest, longest_per_client};

    /// Builds a 10 s record with an operation every 10 ms. Operations fail in each 100 ms slot for which `down` returns
    /// true.
    fn record(down: impl Fn(u64) -> bool) -> Record {
        let mut record = Record::default();
        record.ended = Time(10_000_000_000);
        for number in 0..1000 {
            let at = Time(number * 10_000_000);
            let outcome = if down(number / 10) {
                Outcome::Failed(Reason::Timeout)
            } else {
                Outcome::Ok(Answer::Value(Value::Nil))
            };
            record.history.entries.push(Entry {
                process: 0,
                operation: Operation { key: None, call: Call::Read },
                invoked: at,
                invoked_index: 2 * number,
                completed: at,
                completed_index: 2 * number + 1,
                outcome,
                attempts: 1,
                answered_by: None,
            });
        }
        record
    }

    #[test]
    fn the_longest_time_without_success_is_found() {
        let found = longest(&record(|part| (20..30).contains(&part) || part >= 60)).expect("an outage");
        assert_eq!((found.from, found.is_open), (Time(6_000_000_000), true));
        assert_eq!(found.lasts, SimDuration::ms(3_990));
        let healed = longest(&record(|part| (20..30).contains(&part))).expect("an outage");
        assert!(!healed.is_open);
    }

    #[test]
    fn only_clients_without_success_wait() {
        let mut record = record(|_| false);
        record.clients = vec!["c0".into(), "c1".into()];
        for (number, entry) in record.history.entries.iter_mut().enumerate() {
            entry.process = number as u32 % 2;
            if entry.process == 1 && (300..500).contains(&number) {
                entry.outcome = Outcome::Failed(Reason::Timeout);
            }
        }
        assert_eq!(longest_per_client(&record), [SimDuration::ZERO, SimDuration::secs(2)]);
        // A client whose last operation fails does not wait through the drain.
        record.history.entries[999].outcome = Outcome::Failed(Reason::Timeout);
        record.ended = Time(60_000_000_000);
        assert_eq!(longest_per_client(&record)[1], SimDuration::secs(2));
    }

    #[test]
    fn a_few_failures_are_no_outage() {
        assert_eq!(longest(&record(|part| part % 10 == 3)), None);
        assert_eq!(longest(&Record::default()), None);
    }
}
