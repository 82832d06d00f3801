//! The checks of eventually consistent sets and counters, which judge the reads after a time of recovery.
//!
//! A read is final by its time, not by a label, so that no shorter run or longer fault can turn a stale read into a bug.

use std::collections::{BTreeMap, BTreeSet};

use checks::properties::custom::{Check, Finished};
use checks::query::QueryArgs;
use checks::verdict::{self, DetailedVerdict, Verdict, Witness};
use serde::{Deserialize, Serialize};
use sim_core::records::Record;
use sim_core::types::number::counted;
use sim_core::{Call, Describe, Entry, Outcome, Reason, SimDuration, Time, Value};

/// The time that Maelstrom waits before the final reads.
pub const RECOVERY: SimDuration = SimDuration::secs(10);

/// A set loses and invents no element: every final read has each element that was acknowledged or read before.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct SetFull {
    /// Time after the last insertion and the last fault from which reads are final. Default: 10s.
    #[serde(default = "recovery")]
    pub after: SimDuration,
}

/// Every final read of a counter is the sum of the acknowledged additions and some of those with an unknown outcome.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct FinalSum {
    /// Time after the last addition and the last fault from which reads are final. Default: 10s.
    #[serde(default = "recovery")]
    pub after: SimDuration,
}

fn recovery() -> SimDuration {
    RECOVERY
}

/// Returns the time from which reads are final.
pub(super) fn final_from(record: &Record, after: SimDuration) -> Time {
    let updates = record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only());
    recovered_from(record, updates, after)
}

/// Returns the time that is `after` the last of `updates` and the last fault.
pub(super) fn recovered_from<'r>(
    record: &Record,
    updates: impl Iterator<Item = &'r Entry>,
    after: SimDuration,
) -> Time {
    // A fault without an end is a single event, unless the run ended before the faults healed.
    let end = |at| if record.healed.is_some() { at } else { record.ended };
    let faults = record.effective_faults().map(|fault| fault.end().unwrap_or(end(fault.at)));
    Time(updates.map(|entry| entry.invoked).chain(faults).max().unwrap_or_default().0.saturating_add(after.0))
}

fn no_final_read(after: SimDuration) -> DetailedVerdict {
    verdict::unknown(format!(
        "nothing to check: no read succeeded {after} after the last update and the last fault"
    ))
}

impl Check for FinalSum {
    const NAME: &'static str = "FinalSum";
    const SUMMARY: &'static str =
        "after a time of recovery, every read of a counter returns the sum of the additions";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let (from, mut reads) = (final_from(run.record, self.after), 0);
        let args = QueryArgs { model: "pn-counter", ..QueryArgs::default() };
        let verdict = super::ask(run.record, &args, |entry| match entry.operation.call {
            Call::Read if entry.invoked < from => entry.outcome = Outcome::Failed(Reason::Unstated),
            Call::Read => reads += u64::from(entry.is_ok()),
            _ => {}
        });
        let verdict = super::or_else(verdict, || impossible_sum(run.record));
        if reads == 0 && !verdict.is_fail() {
            return no_final_read(self.after);
        }
        verdict::told(verdict, &format!("the sum is right in {}", counted(reads, "final read")))
    }
}

/// Finds a read beyond all sums of the additions that had begun.
fn impossible_sum(record: &Record) -> Option<Witness> {
    let entries = &record.history.entries;
    // The lowest and the highest sum after each operation.
    let widen = |(low, high): &mut (i64, i64), entry: &Entry| {
        if let Call::Add(delta) = entry.operation.call {
            (*low, *high) = (low.saturating_add(delta.min(0)), high.saturating_add(delta.max(0)));
        }
        Some((*low, *high))
    };
    let bounds: Vec<(i64, i64)> = entries.iter().scan((0, 0), widen).collect();
    entries.iter().enumerate().find_map(|(index, read)| {
        let (Call::Read, Some(Value::Int(sum))) = (&read.operation.call, read.value()) else { return None };
        let (low, high) =
            bounds[entries.partition_point(|entry| entry.invoked_index < read.completed_index) - 1];
        (!(low..=high).contains(sum)).then(|| {
            let headline = format!(
                "{} returned {sum}, but the additions so far give {low} to {high}",
                server(record, index)
            );
            super::witness(record, "impossible count", headline, vec![index])
        })
    })
}

/// An element of a set. Operations are indexes into the history.
struct Element {
    added_by: usize,
    /// The first successful operation that adds or reads it.
    shown_by: Option<usize>,
}

impl Check for SetFull {
    const NAME: &'static str = "SetFull";
    const SUMMARY: &'static str =
        "after a time of recovery, every read of a set has all its elements, and no others";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let (record, from) = (run.record, final_from(run.record, self.after));
        let entries = &record.history.entries;
        let mut elements: BTreeMap<&Value, Element> = BTreeMap::new();
        for (index, entry) in entries.iter().enumerate().filter(|(_, entry)| !entry.is_failed()) {
            if let Call::Insert(value) = &entry.operation.call {
                elements
                    .entry(value)
                    .or_insert(Element { added_by: index, shown_by: entry.is_ok().then_some(index) });
            }
        }
        let reads = || entries.iter().enumerate().filter_map(|(index, entry)| Some((index, items(entry)?)));
        for (index, items) in reads() {
            for item in items {
                let Some(element) = elements.get_mut(item).filter(|element| {
                    entries[element.added_by].invoked_index < entries[index].completed_index
                }) else {
                    let headline =
                        format!("{} returned {item}, which nobody had added", server(record, index));
                    return verdict::told(verdict::fail("phantom element", headline, vec![index]).0, "");
                };
                element.shown_by.get_or_insert(index);
            }
        }
        let mut final_reads = 0;
        for (index, items) in reads().filter(|(index, _)| entries[*index].invoked >= from) {
            let present: BTreeSet<&Value> = items.iter().collect();
            let is_known = |shown_by: usize| entries[shown_by].completed < entries[index].invoked;
            let mut lost: Vec<_> = elements.iter().filter(|(value, _)| !present.contains(*value)).collect();
            lost.retain(|(_, element)| element.shown_by.is_some_and(is_known));
            if let Some((value, element)) = lost.iter().min_by_key(|(_, element)| element.added_by) {
                return verdict::told(lost_element(record, value, element, index, lost.len()), "");
            }
            final_reads += 1;
        }
        match elements.values().filter(|element| element.shown_by.is_some()).count() as u64 {
            _ if final_reads == 0 => no_final_read(self.after),
            0 => verdict::unknown("nothing to check: no element was added"),
            known => verdict::pass(format!(
                "{} in {}",
                counted(known, "element"),
                counted(final_reads, "final read")
            )),
        }
    }
}

/// Returns the elements of a successful read.
fn items(entry: &Entry) -> Option<&[Value]> {
    match (&entry.operation.call, entry.value()) {
        (Call::Read, Some(Value::List(items))) => Some(items),
        _ => None,
    }
}

pub(super) fn server(record: &Record, index: usize) -> String {
    record.history.entries[index].answered_by.map_or_else(|| "a node".into(), |node| record.name_of(node))
}

/// Returns the verdict on a final read that lacks `count` elements, of which `value` is the oldest.
fn lost_element(record: &Record, value: &Value, element: &Element, read: usize, count: usize) -> Verdict {
    let time = |index: usize| format!("{:.3} s", record.history.entries[index].invoked.as_secs_f64());
    let shown_by = element.shown_by.unwrap_or(element.added_by);
    let did = if shown_by == element.added_by { "acknowledged" } else { "returned" };
    let others =
        if count > 1 { format!(" and {}", counted(count as u64 - 1, "other")) } else { String::new() };
    let mut entries = vec![element.added_by, shown_by, read];
    entries.dedup();
    Verdict::Fail(Box::new(Witness {
        anomaly: "lost element".into(),
        headline: format!("the final read from {} lacks the element {value}{others}", server(record, read)),
        story: vec![
            format!("At {}, {} {did} {value}.", time(shown_by), server(record, shown_by)),
            format!(
                "At {}, long after the last update and fault, {} does not have it.",
                time(read),
                server(record, read)
            ),
        ],
        entries,
        edges: Vec::new(),
    }))
}

#[cfg(test)]
mod tests {
    use checks::metric::{Metrics, Phases};
    use checks::properties::custom::{Check, Finished};
    use sim_core::faults::FaultKind;
    use sim_core::records::{Injection, Record};
    use sim_core::{Answer, Call, Entry, Operation, Outcome, Reason, Time, Value};

    use super::{FinalSum, RECOVERY, SetFull};

    const SECOND: u64 = 1_000_000_000;

    /// Judges operations that are (second, call, result), with a fault that ends at `healed`.
    fn judge(check: &impl Check, operations: &[(u64, Call, Option<Value>)], healed: u64) -> String {
        let mut record = Record::default();
        for (number, (second, call, result)) in (0..).zip(operations.iter().cloned()) {
            record.history.entries.push(Entry {
                process: number as u32,
                operation: Operation { key: None, call },
                invoked: Time(second * SECOND),
                invoked_index: 2 * number,
                completed: result.as_ref().map_or(Time::NEVER, |_| Time(second * SECOND + 1)),
                completed_index: result.as_ref().map_or(u64::MAX, |_| 2 * number + 1),
                outcome: result
                    .map_or(Outcome::Unknown(Reason::Timeout), |value| Outcome::Ok(Answer::Value(value))),
                attempts: 1,
                answered_by: None,
            });
        }
        let (at, until, fault) = (Time::ZERO, Some(Time(healed * SECOND)), FaultKind::Partition);
        record.faults.push(Injection::new(fault, at, until, Vec::new()));
        let phases = Phases { heal_at: at, calm_from: at, stop_at: at };
        let (verdict, detail) = check.judge(&Finished::new(&record, &Metrics::new(), phases));
        format!("{}: {detail}", verdict.word())
    }

    #[test]
    fn every_final_read_of_a_set_counts_and_no_earlier_one() {
        let insert =
            |element, is_ok: bool| (1, Call::Insert(Value::Int(element)), is_ok.then_some(Value::Nil));
        let read = |at, items: &[i64]| {
            (at, Call::Read, Some(Value::List(items.iter().map(|n| Value::Int(*n)).collect())))
        };
        for (history, healed, expected) in [
            (vec![insert(1, true), insert(2, false), read(5, &[]), read(11, &[1])], 0, "pass"),
            (vec![insert(1, true), read(11, &[]), read(12, &[1])], 0, "fail: lost element"),
            (vec![insert(1, false), read(2, &[1]), read(11, &[])], 0, "fail: lost element"),
            (vec![insert(1, true), read(2, &[7]), read(11, &[1])], 0, "fail: phantom element"),
            (vec![insert(1, true), read(11, &[])], 2, "unknown"),
        ] {
            let verdict = judge(&SetFull { after: RECOVERY }, &history, healed);
            assert!(verdict.starts_with(expected), "{history:?}: {verdict}");
        }
    }

    #[test]
    fn a_final_sum_may_include_unknown_additions() {
        let verdict = |at, sum| {
            let history = [
                (1, Call::Add(3), Some(Value::Nil)),
                (1, Call::Add(2), None),
                (at, Call::Read, Some(Value::Int(sum))),
            ];
            judge(&FinalSum { after: RECOVERY }, &history, 0)[..4].to_string()
        };
        assert_eq!(
            [verdict(11, 3), verdict(11, 5), verdict(11, 2), verdict(10, 2)],
            ["pass", "pass", "fail", "unkn"]
        );
    }
}
