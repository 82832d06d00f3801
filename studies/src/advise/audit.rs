//! An independent cross-check of a run, computed only from the client history.
//!
//! The recommendation comes from the regular metrics and checkers. This module shares no code with them and never
//! inspects model state, so a bug on either side shows up as a disagreement. It supports only reads and writes of
//! registers with unique integer values.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::{Call, Entry, Key, SimDuration, Time, Value};

use super::requirements_file::Consistency;

/// Acknowledged writes that the final reads do not show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Loss {
    pub(super) writes: u64,
    /// The longest time from the invocation of a lost write to the failure that followed it.
    pub(super) age: SimDuration,
    /// Number of keys that have an acknowledged write but no final read with a recognizable value.
    pub(super) unread_keys: u64,
}

fn is_read(entry: &Entry) -> bool {
    entry.operation.call == Call::Read
}

/// The share of operations that succeeded.
pub(super) fn succeeded(entries: &[Entry]) -> f64 {
    entries.iter().filter(|entry| entry.is_ok()).count() as f64 / entries.len().max(1) as f64
}

/// The 99th percentile of the latency of successful reads or writes, by nearest rank.
pub(super) fn p99(entries: &[Entry], reads: bool) -> Option<SimDuration> {
    let served = entries.iter().filter(|entry| entry.is_ok() && is_read(entry) == reads);
    let mut latencies: Vec<SimDuration> = served.map(|entry| entry.completed.since(entry.invoked)).collect();
    latencies.sort();
    latencies.get((latencies.len() * 99).div_ceil(100).checked_sub(1)?).copied()
}

/// Returns the longest time from a failed or retried operation until the same client's next success of the same kind
/// (read or write). `end` is the time at which clients stop.
pub(super) fn longest_wait(entries: &[Entry], clients: u32, end: Time) -> SimDuration {
    let mut next_success: BTreeMap<(u32, bool), Time> = BTreeMap::new();
    let mut longest = SimDuration::ZERO;
    for entry in entries.iter().rev() {
        let next = next_success.entry((entry.process % clients, is_read(entry))).or_insert(end);
        if entry.is_ok() {
            *next = entry.completed.min(*next);
        }
        if !entry.is_ok() || entry.attempts > 1 {
            longest = longest.max(next.since(entry.invoked));
        }
    }
    longest
}

/// Returns the strongest consistency level that a history satisfies.
pub(super) fn consistency(entries: &[Entry]) -> Consistency {
    let registers = Registers::of(entries);
    if registers.is_linearizable() {
        Consistency::Linearizable
    } else if registers.is_session_consistent() {
        Consistency::Session
    } else {
        Consistency::Eventual
    }
}

/// The keys that clients tried to write.
pub(super) fn written_keys(entries: &[Entry]) -> BTreeSet<u64> {
    entries.iter().filter(|entry| !is_read(entry)).filter_map(|entry| Some(entry.operation.key?.0)).collect()
}

/// Compares the acknowledged writes with reads made after all writes had ended. `failures` are the sorted times at
/// which nodes crashed or partitions ended.
pub(super) fn loss(entries: &[Entry], final_reads: &[Entry], failures: &[Time], end: Time) -> Loss {
    let registers = Registers::of(entries);
    let version = |read: &Entry| Some((read.operation.key, registers.version(read)?));
    let held: BTreeMap<Option<Key>, Version> = final_reads.iter().filter_map(version).collect();
    let (mut loss, mut unread, mut by_failure) = (Loss::default(), BTreeSet::new(), BTreeMap::new());
    for write in entries.iter().filter(|entry| entry.is_ok() && !is_read(entry)) {
        match held.get(&write.operation.key) {
            None => drop(unread.insert(write.operation.key)),
            Some(version) if version.precedes(Version::of(write)) => {
                let failure = failures.iter().find(|at| **at >= write.invoked).unwrap_or(&end);
                let count = by_failure.entry(*failure).or_default();
                *count += 1;
                loss.writes = loss.writes.max(*count);
                loss.age = loss.age.max(failure.since(write.invoked));
            }
            Some(_) => {}
        }
    }
    Loss { unread_keys: unread.len() as u64, ..loss }
}

/// A value of a register, identified by the positions in the history at which its write began and ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Version {
    began: i128,
    ended: i128,
}

impl Version {
    /// The value of a key that nobody has written.
    const INITIAL: Version = Version { began: -2, ended: -1 };

    fn of(entry: &Entry) -> Version {
        let ended = if entry.is_ok() { entry.completed_index.into() } else { i128::MAX };
        Version { began: entry.invoked_index.into(), ended }
    }

    fn precedes(self, other: Version) -> bool {
        self.ended < other.began
    }
}

/// A history, with an index from each written value to its version.
struct Registers<'a> {
    entries: &'a [Entry],
    writes: BTreeMap<(Option<Key>, i64), Version>,
}

impl Registers<'_> {
    fn of(entries: &[Entry]) -> Registers<'_> {
        let write = |entry: &Entry| match entry.operation.call {
            Call::Write(Value::Int(value)) if !entry.is_failed() => {
                Some(((entry.operation.key, value), Version::of(entry)))
            }
            _ => None,
        };
        Registers { entries, writes: entries.iter().filter_map(write).collect() }
    }

    /// The version that a successful operation wrote or read; `None` if nobody wrote the value.
    fn version(&self, entry: &Entry) -> Option<Version> {
        if !is_read(entry) {
            return Some(Version::of(entry));
        }
        match entry.value()? {
            Value::Nil => Some(Version::INITIAL),
            Value::Int(value) => self.writes.get(&(entry.operation.key, *value)).copied(),
            _ => None,
        }
    }

    /// Returns true if no session reads a version older than one that it already wrote or read.
    fn is_session_consistent(&self) -> bool {
        let mut latest: BTreeMap<(u32, Option<Key>), Version> = BTreeMap::new();
        self.entries.iter().filter(|entry| entry.is_ok()).all(|entry| {
            let Some(version) = self.version(entry) else { return false };
            let latest = latest.entry((entry.process, entry.operation.key)).or_insert(version);
            *latest = version.max(*latest);
            !version.precedes(*latest)
        })
    }

    /// Runs the zone test of Gibbons and Korach. A value's zone is the interval between the earliest completion and the
    /// latest invocation among the operations that wrote or read it. If that completion comes first, the register must
    /// hold the value throughout the zone. Otherwise it must hold the value at some instant in the zone.
    fn is_linearizable(&self) -> bool {
        let mut zones: BTreeMap<Option<Key>, BTreeMap<Version, (i128, i128)>> = BTreeMap::new();
        for entry in self.entries.iter().filter(|entry| entry.is_ok()) {
            let interval = Version::of(entry);
            let Some(version) = self.version(entry).filter(|version| !interval.precedes(*version)) else {
                return false;
            };
            let of_key = zones.entry(entry.operation.key).or_default();
            let (completion, invocation) = of_key.entry(version).or_insert((version.ended, version.began));
            (*completion, *invocation) = (interval.ended.min(*completion), interval.began.max(*invocation));
        }
        zones.into_values().all(|of_key| {
            let (mut forward, backward): (Vec<_>, Vec<_>) =
                of_key.into_values().partition(|(completion, invocation)| completion < invocation);
            forward.sort_unstable();
            let is_covered = |(to, from): &(i128, i128)| {
                let before = &forward[..forward.partition_point(|(start, _)| start < from)];
                before.last().is_some_and(|(_, end)| to < end)
            };
            forward.windows(2).all(|pair| pair[0].1 < pair[1].0) && !backward.iter().any(is_covered)
        })
    }
}

#[cfg(test)]
mod tests {
    use checks::consistency::linearizability::{Model, Options, check};
    use sim_core::{
        Answer, Call, Entry, History, Key, Operation, Outcome, Reason, Rng, SimDuration, Time, Value,
    };

    use super::{Consistency, Loss, consistency, longest_wait, loss, p99};

    fn at(ms: u64) -> Time {
        Time::ZERO + SimDuration::ms(ms)
    }

    /// Builds a write of `value` to key 0. Without `to`, its outcome is unknown.
    fn write(process: u32, value: i64, from: u64, to: Option<u64>) -> Entry {
        Entry {
            process,
            operation: Operation { key: Some(Key(0)), call: Call::Write(Value::Int(value)) },
            invoked: at(from),
            invoked_index: from,
            completed: to.map_or(Time::NEVER, at),
            completed_index: to.unwrap_or(u64::MAX),
            outcome: to.map_or(Outcome::Unknown(Reason::Timeout), |_| Outcome::Ok(Answer::Value(Value::Nil))),
            attempts: 1,
            answered_by: None,
        }
    }

    /// Builds a read of key 0. A `value` of 0 means nil.
    fn read(process: u32, value: i64, from: u64, to: u64) -> Entry {
        let value = if value == 0 { Value::Nil } else { Value::Int(value) };
        let operation = Operation { key: Some(Key(0)), call: Call::Read };
        Entry { operation, outcome: Outcome::Ok(Answer::Value(value)), ..write(process, 0, from, Some(to)) }
    }

    #[test]
    fn linearizability_agrees_with_the_checker() {
        let (mut rng, mut linearizable) = (Rng::from_key(7), 0);
        for _ in 0..3_000 {
            let entry = |i: u64| {
                let (from, to) = (20 * i, 20 * (i + rng.below(4)) + 1 + i);
                match (i % 2, rng.below(5)) {
                    (0, end) => write(i as u32, 1 + i as i64 / 2, from, (end > 0).then_some(to)),
                    _ => read(i as u32, rng.below(4) as i64, from, to),
                }
            };
            let history = History { entries: (0..6).map(entry).collect() };
            let expected = !check(&history, Model::Register, &Options::default()).is_fail();
            assert_eq!(consistency(&history.entries) == Consistency::Linearizable, expected, "{history:#?}");
            linearizable += u32::from(expected);
        }
        assert!((300..2_700).contains(&linearizable), "{linearizable}");
    }

    #[test]
    fn a_stale_read_breaks_only_the_session_that_knows_better() {
        let history = |reader| [write(0, 1, 0, Some(1)), write(0, 2, 2, Some(3)), read(reader, 1, 4, 5)];
        assert_eq!(consistency(&history(1)), Consistency::Session);
        assert_eq!(consistency(&history(0)), Consistency::Eventual);
    }

    #[test]
    fn a_wait_ends_with_a_success_of_the_same_client_and_kind() {
        let mut history = vec![write(0, 1, 100, None), read(2, 0, 200, 210), write(1, 2, 300, Some(310))];
        assert_eq!(longest_wait(&history, 2, at(9_000)), SimDuration::ms(8_900));
        history.push(write(2, 3, 5_000, Some(5_010)));
        assert_eq!(longest_wait(&history, 2, at(9_000)), SimDuration::ms(4_910));
        assert_eq!(longest_wait(&history[1..], 2, at(9_000)), SimDuration::ZERO);
    }

    #[test]
    fn writes_after_the_final_version_are_lost() {
        let history = [write(0, 1, 0, Some(1)), write(0, 2, 500, Some(501)), write(0, 3, 600, None)];
        let found = |last: &[Entry]| loss(&history, last, &[at(100), at(2_000)], at(9_000));
        assert_eq!(
            found(&[read(1, 1, 9_001, 9_002)]),
            Loss { writes: 1, age: SimDuration::ms(1_500), unread_keys: 0 }
        );
        let first = [read(1, 0, 9_001, 9_002)];
        assert_eq!(found(&first).writes, 1, "each of two failures loses one");
        assert_eq!(loss(&history, &first, &[at(2_000)], at(9_000)).writes, 2);
        assert_eq!(found(&[read(1, 3, 9_001, 9_002)]), Loss::default());
        assert_eq!(found(&[]).unread_keys, 1);
    }

    #[test]
    fn the_percentile_ignores_the_slowest_hundredth() {
        let reads: Vec<Entry> = (1..=200).map(|ms| read(0, 0, 0, ms)).collect();
        assert_eq!((p99(&reads, true), p99(&reads, false)), (Some(SimDuration::ms(198)), None));
    }
}
