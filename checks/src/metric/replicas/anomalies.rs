//! Metrics that count session anomalies (reads older than what the session already saw) and lost acknowledged writes,
//! per run and per phase. They require registers. A repeated value counts as its newest possible version.
//!
//! An anomaly or loss counts only if the record proves it (`crate::consistency::weak::lost_writes`,
//! [`crate::consistency::weak::reported_losses`]). A metric is absent if there was nothing to check: no session touched a key twice, or no
//! replica was sampled after a write. `weak::sessions` and `weak::durability` produce the witnesses.

use std::collections::BTreeMap;

use sim_core::faults::FaultKind;
use sim_core::records::{Injection, Record};
use sim_core::{Call, Entry, Key, SimDuration, Time, Value};

use crate::consistency::weak::lost_writes::{Version, Writers, classify_writes, older, writers};
use crate::consistency::weak::reported_losses::{is_incomplete, stored};
use crate::intern::Table;
use crate::metric::availability::leadership::elections;
use crate::metric::declaration::{Kind, Quantity, Unended, Unit};
use crate::metric::descriptor::Declared;
use crate::metric::phases::fault_phases;
use crate::metric::unfinished::Measured;
use crate::metric::{Metrics, elections_won};

const WINDOW: Quantity = Quantity::new(Kind::Consistency, Unit::Milliseconds(Unended::Impossible));
const ANOMALIES: Quantity = Quantity::new(Kind::Consistency, Unit::Count);

pub(crate) const METRICS: &[Declared] = &[
    ANOMALIES.less(
        "session_anomalies",
        "reads that returned an older version than their session had read or written",
    ),
    ANOMALIES.less(
        "session_anomalies_<part>",
        "session anomalies by time of invocation: before, during and after the faults",
    ),
    ANOMALIES.less(
        "lost_writes",
        "acknowledged writes that were lost: no log has them, or every replica holds an older version",
    ),
    ANOMALIES
        .less("lost_writes_<part>", "lost writes by time of invocation: before, during and after the faults"),
    WINDOW.less(
        "recovery_point_ms",
        "longest window of writes lost in one failure or failover, from the first lost write to the last",
    ),
];

/// The invocation time of a checked read, and whether the read was an anomaly.
type CheckedRead = (Time, bool);

/// The version that an operation wrote, or the newest that it can have read.
struct Source {
    version: Version,
    /// False if the read may have returned an older version of the same value.
    is_certain: bool,
}

pub(crate) fn measure(record: &Record, measured: &mut Measured) {
    let (entries, metrics) = (&record.history.entries, &mut measured.metrics);
    let logged = stored(record).map(Lost::from_log);
    let mut calls = entries.iter().map(|entry| &entry.operation.call);
    // Any call other than a read, a write or a delete rules these metrics out, so the search ends there too.
    let has_reads = calls.find(|call| !matches!(call, Call::Write(_) | Call::Delete)) == Some(&Call::Read);
    let uses_samples = logged.is_none() && !record.agreed.is_empty();
    let writers = if has_reads || uses_samples { writers(entries) } else { None };
    let lost = logged.or_else(|| Lost::from_samples(record, writers.as_ref().filter(|_| uses_samples)?));
    if let Some(lost) =
        lost.as_ref().filter(|_| elections_won(record) > 0 || record.effective_faults().next().is_some())
    {
        metrics.insert("recovery_point_ms".into(), longest_loss(record, &lost.all).as_ms_f64());
    }
    if let Some(writers) = writers.as_ref().filter(|_| has_reads) {
        sessions(record, writers, metrics);
    }
    lost.iter().for_each(|lost| lost.count(record, measured));
}

/// Returns the invocation time of each write that the metric `lost_writes` counts, if the run shows them.
#[must_use]
pub fn invocations(record: &Record) -> Option<Vec<Time>> {
    let sampled = || Lost::from_samples(record, &writers(&record.history.entries)?);
    let lost = stored(record).map(Lost::from_log).or_else(sampled)?;
    Some(lost.all.into_iter().map(|(invoked, _)| invoked).collect())
}

/// The acknowledged writes that a run lost.
struct Lost {
    /// Invocation and completion time of each lost write.
    all: Vec<(Time, Time)>,
    /// For each acknowledged write, its invocation time and whether the sampled replica states show if it was lost.
    /// `None` if the losses come from a log, which covers all writes.
    judged: Option<Vec<(Time, bool)>>,
}

impl Lost {
    /// Wraps the writes that are missing from a log.
    fn from_log(all: Vec<(Time, Time)>) -> Lost {
        Lost { all, judged: None }
    }

    /// Finds the writes that no replica had when its state was sampled. Returns `None` if the samples do not show for
    /// any write whether it was lost.
    fn from_samples(record: &Record, writers: &Writers<'_>) -> Option<Lost> {
        let fates = classify_writes(record, writers, |_| true);
        let entry = |write: usize| &record.history.entries[write];
        let lost = fates.iter().filter(|(_, lost)| *lost).map(|(write, _)| entry(*write));
        let all: Vec<_> = lost.map(|entry| (entry.invoked, entry.completed)).collect();
        let mut is_judged = vec![false; record.history.entries.len()];
        fates.iter().for_each(|(write, _)| is_judged[*write] = true);
        let acknowledged = (0..is_judged.len()).filter(|write| {
            let write = entry(*write);
            matches!(write.operation.call, Call::Write(_)) && write.is_ok() && write.completed < record.ended
        });
        let judged = acknowledged.map(|write| (entry(write).invoked, is_judged[write])).collect();
        (!fates.is_empty()).then_some(Lost { all, judged: Some(judged) })
    }

    /// Records the counts. Without a log, a later write of the same key hides a loss, so a count is a lower bound.
    fn count(&self, record: &Record, measured: &mut Measured) {
        let is_exact = self.judged.is_none() && !is_incomplete(record);
        let mut put = |name: String, from: Time, to: Time| {
            let is_in = |at: &Time| (from..to).contains(at);
            let lost = self.all.iter().filter(|(invoked, _)| is_in(invoked)).count();
            // Report 0 only if there were writes and all were checked, because 0 claims that nothing was lost.
            let is_complete = |writes: &Vec<(Time, bool)>| {
                let mut writes = writes.iter().filter(|(invoked, _)| is_in(invoked)).peekable();
                writes.peek().is_some() && writes.all(|(_, is_judged)| *is_judged)
            };
            if lost > 0 || self.judged.as_ref().is_none_or(is_complete) {
                measured.put(&name, lost as f64, is_exact || lost == 0);
            }
        };
        put("lost_writes".into(), Time::ZERO, Time::NEVER);
        for (part, from, to) in fault_phases(record) {
            put(format!("lost_writes_{part}"), from, to);
        }
    }
}

/// Records the `session_anomalies` metrics: reads older than what their session already saw.
fn sessions(record: &Record, writers: &Writers<'_>, metrics: &mut Metrics) {
    let entries = &record.history.entries;
    // A read that returns several concurrent values (siblings) counts as reading the one whose write completed last.
    let source = |entry: &Entry| -> Option<Source> {
        let of = |value: &Value| {
            let stored = (entry.operation.key, value);
            let version = writers.version(stored, entry.completed)?;
            Some(Source { version, is_certain: !writers.is_repeated(stored) })
        };
        match entry.value()? {
            Value::List(siblings) => {
                let sources = siblings.iter().map(of).collect::<Option<Vec<Source>>>()?;
                let ended = |source: &Source| source.version.map(|write| entries[write].completed);
                sources.into_iter().max_by_key(ended).or_else(|| of(&Value::Nil))
            }
            value => of(value),
        }
    };
    let seen = check_session_reads(entries, &source);
    let mut put = |name: String, from: Time, to: Time| {
        let mut reads = seen.iter().filter(|(at, _)| (from..to).contains(at)).peekable();
        if reads.peek().is_some() {
            metrics.insert(name, reads.filter(|(_, anomaly)| *anomaly).count() as f64);
        }
    };
    put("session_anomalies".into(), Time::ZERO, Time::NEVER);
    for (part, from, to) in fault_phases(record) {
        put(format!("session_anomalies_{part}"), from, to);
    }
}

/// Returns the longest time from the invocation of a lost write to the completion of another, with no failover between
/// them.
fn longest_loss(record: &Record, lost: &[(Time, Time)]) -> SimDuration {
    let mut takeovers = elections(record);
    if takeovers.is_empty() {
        // Without elections, faults take the place of failovers. A crash ends a group of lost writes when it is
        // injected, and any other fault does so when it ends.
        let end = |fault: &Injection| {
            if fault.fault == FaultKind::Crash { fault.at } else { fault.until.unwrap_or(record.ended) }
        };
        takeovers = record.effective_faults().map(end).collect();
        takeovers.sort_unstable();
    }
    let mut stretches: BTreeMap<usize, (Time, Time)> = BTreeMap::new();
    for (invoked, ended) in lost {
        let before = takeovers.partition_point(|at| at <= ended);
        let (from, to) = stretches.entry(before).or_insert((*invoked, *ended));
        (*from, *to) = (*invoked.min(from), *ended.max(to));
    }
    stretches.values().map(|(from, to)| to.since(*from)).max().unwrap_or_default()
}

/// Returns each read of a key that the same session had already read or written. A read is flagged if it returned an
/// older version than the session had seen.
fn check_session_reads(entries: &[Entry], source: &impl Fn(&Entry) -> Option<Source>) -> Vec<CheckedRead> {
    let mut newest: Table<(u32, Option<Key>), Version> = Table::default();
    let mut seen = Vec::new();
    for (i, entry) in entries.iter().enumerate().filter(|(_, entry)| entry.is_ok()) {
        let session = (entry.process, entry.operation.key);
        let is_read = matches!(entry.operation.call, Call::Read);
        let touched =
            if is_read { source(entry) } else { Some(Source { version: Some(i), is_certain: true }) };
        let Some(Source { version: touched, is_certain }) = touched else { continue };
        match newest.get_mut(&session) {
            None => drop(newest.insert(session, touched.filter(|_| is_certain))),
            Some(known) => {
                let is_back = older(entries, touched, *known);
                if is_read {
                    seen.push((entry.invoked, is_back));
                }
                if !is_back && is_certain {
                    *known = touched;
                }
            }
        }
    }
    seen
}

#[cfg(test)]
mod tests {
    use sim_core::records::{ConvergedInterval, Record};
    use sim_core::{
        Answer, Call, Entry, Key, Operation, Outcome, Peer, SimDuration, StatusChange, Time, Value,
    };

    use super::{longest_loss, measure};
    use crate::metric::unfinished::Measured;

    /// Counts anomalies. An operation is (process, start, end, call): `w5` writes, `d` deletes, `r5` reads, `r-` reads nothing.
    /// `held` lists intervals in which all replicas had the given values.
    fn count(
        operations: &[(u32, u64, u64, &str)],
        held: &[(u64, u64, &[i64])],
    ) -> (Option<f64>, Option<f64>) {
        let mut record = Record::default();
        record.ended = Time::ZERO + SimDuration::ms(100);
        for (process, from, to, what) in operations {
            let value = what[1..].parse().map_or(Value::Nil, Value::Int);
            let (call, answer) = match what.as_bytes()[0] {
                b'w' => (Call::Write(value), Value::Nil),
                b'd' => (Call::Delete, Value::Nil),
                _ => (Call::Read, value),
            };
            record.history.entries.push(Entry {
                process: *process,
                operation: Operation { key: Some(Key(0)), call },
                invoked: Time::ZERO + SimDuration::ms(*from),
                invoked_index: 0,
                completed: Time::ZERO + SimDuration::ms(*to),
                completed_index: 0,
                outcome: Outcome::Ok(Answer::Value(answer)),
                attempts: 1,
                answered_by: None,
            });
        }
        for (from, until, values) in held {
            record.agreed.push(ConvergedInterval {
                key: Some(Key(0)),
                values: values.iter().map(|value| Value::Int(*value)).collect(),
                from: Time::ZERO + SimDuration::ms(*from),
                until: Time::ZERO + SimDuration::ms(*until),
            });
        }
        let mut measured = Measured::default();
        measure(&record, &mut measured);
        let Measured { metrics, upper_bounds, .. } = measured;
        assert_eq!(upper_bounds.contains_key("lost_writes"), metrics.get("lost_writes") > Some(&0.0));
        (metrics.get("session_anomalies").copied(), metrics.get("lost_writes").copied())
    }

    #[test]
    fn what_a_takeover_loses_is_one_stretch() {
        let at = |ms: u64| Time::ZERO + SimDuration::ms(ms);
        let mut record = Record::default();
        for (ms, node, epoch) in [(0, 0, 1), (100, 1, 2)] {
            let node = Peer::node(node);
            record.statuses.push(StatusChange { at: at(ms), node, role: "primary".into(), epoch });
        }
        let lost = [(20, 30), (50, 60), (150, 160)].map(|(from, to)| (at(from), at(to)));
        assert_eq!(longest_loss(&record, &lost), SimDuration::ms(40));
        assert_eq!(longest_loss(&record, &[]), SimDuration::ZERO);
    }

    #[test]
    fn only_what_is_certain_is_counted() {
        let writes = [(0, 0, 10, "w1"), (0, 20, 30, "w2")];
        let with = |reads: &[(u32, u64, u64, &'static str)]| {
            let mut all: Vec<(u32, u64, u64, &str)> = writes.to_vec();
            all.extend_from_slice(reads);
            count(&all, &[]).0
        };
        assert_eq!(with(&[(1, 40, 50, "r1"), (1, 60, 70, "r2")]), Some(0.0), "stale, but forwards");
        assert_eq!(with(&[(1, 40, 50, "r2"), (1, 60, 70, "r1"), (2, 80, 90, "r2")]), Some(1.0), "back");
        assert_eq!(with(&[(0, 40, 50, "r1"), (2, 80, 90, "r2")]), Some(1.0), "its own write is gone");
        assert_eq!(with(&[]), None, "nobody read");
        let delete = (2, 32, 35, "d");
        assert_eq!(with(&[delete, (0, 40, 50, "r-")]), Some(0.0), "the delete explains nil");
        assert_eq!(with(&[delete, (0, 40, 50, "r1")]), Some(1.0), "but not an old value");
        assert_eq!(with(&[delete, (1, 40, 50, "r-"), (1, 60, 70, "r1")]), Some(0.0), "nil may be initial");
        assert_eq!(with(&[(0, 40, 50, "r-"), (2, 60, 70, "d")]), Some(1.0), "the delete came later");
    }

    #[test]
    fn a_write_is_lost_where_all_replicas_hold_an_older_one() {
        let writes = [(0, 0, 10, "w1"), (0, 20, 30, "w2"), (0, 60, 70, "w3")];
        let lost = |held: &[(u64, u64, &[i64])]| count(&writes, held).1;
        assert_eq!(lost(&[(12, 15, &[1]), (35, 55, &[2]), (80, 90, &[3])]), Some(0.0));
        // A stale read of the old value does not count as a lost write.
        let read = (1, 75, 78, "r1");
        assert_eq!(count(&[writes[0], writes[1], writes[2], read], &[(80, 90, &[3])]).1, Some(0.0));
        assert_eq!(
            lost(&[(12, 40, &[1]), (80, 90, &[3])]),
            Some(1.0),
            "the second was gone before the third came"
        );
        assert_eq!(lost(&[(80, 90, &[1])]), Some(2.0), "both later ones are gone");
        assert_eq!(lost(&[(80, 90, &[1, 3])]), Some(0.0), "a sibling is no older");
        assert_eq!(lost(&[(12, 25, &[1])]), None, "no look followed the second");
        let deleted = [writes[0], (0, 20, 30, "d"), writes[2]];
        assert_eq!(count(&deleted, &[(35, 55, &[]), (80, 90, &[3])]).1, Some(0.0));
        assert_eq!(count(&deleted, &[(80, 90, &[])]).1, Some(1.0), "the delete explains only the first");
    }
}
