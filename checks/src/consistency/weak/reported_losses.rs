//! Stores and reads the lost writes that a model reports: acknowledged writes that are in no replica's log at the end
//! of a run. Unlike samples of replica states, logs reveal a lost write even if its key was written again later.

use std::collections::BTreeSet;

use sim_core::records::Record;
use sim_core::{Entry, Measure, Peer, SimDuration, Time};

use crate::intern::Table;

/// Name of the measure that stores lost writes. Its timestamp is the acknowledgement, and its value is the write's
/// latency.
pub(crate) const MEASURE: &str = "lost_write_ns";

/// Name of an empty measure that says that the run may have lost more writes than it lists.
pub(crate) const INCOMPLETE: &str = "lost_writes_incomplete";

/// A write as `((process, sequence number), invoked, completed)`.
pub type Write = ((u32, u32), Time, Time);

/// Returns the acknowledged writes of a history.
#[must_use]
pub fn acknowledged(entries: &[Entry]) -> Vec<Write> {
    let mut numbers: Table<u32, u32> = Table::default();
    let write = |entry: &Entry| {
        let number = numbers.entry(entry.process).or_default();
        *number += 1;
        let counts = entry.is_ok() && !entry.operation.call.is_read_only();
        counts.then_some(((entry.process, *number), entry.invoked, entry.completed))
    };
    entries.iter().filter_map(write).collect()
}

pub fn store(record: &mut Record, lost: impl Iterator<Item = Write>) {
    let measure = |(_, invoked, at): Write| {
        let value = i64::try_from(at.since(invoked).0).unwrap_or(i64::MAX);
        Measure { at, node: Peer::ENGINE, value }
    };
    record.measures.insert(MEASURE.to_string(), lost.map(measure).collect::<Vec<_>>());
}

/// Stores the acknowledged writes that are not among the survivors.
pub fn store_missing(record: &mut Record, acknowledged: Vec<Write>, survivors: &BTreeSet<(u32, u32)>) {
    store(record, acknowledged.into_iter().filter(|(write, ..)| !survivors.contains(write)));
}

/// Notes that the stored losses, if there are any, may not be all.
pub fn mark_incomplete(record: &mut Record) {
    if record.measures.get(MEASURE).is_some_and(|lost| !lost.is_empty()) {
        record.measures.insert(INCOMPLETE.to_string(), Vec::new());
    }
}

/// Returns whether the stored losses may not be all.
pub(crate) fn is_incomplete(record: &Record) -> bool {
    record.measures.contains_key(INCOMPLETE)
}

/// Returns the invocation and acknowledgement time of each lost write, or `None` if the model does not report lost
/// writes.
pub(crate) fn stored(record: &Record) -> Option<Vec<(Time, Time)>> {
    let list = record.measures.get(MEASURE)?;
    let times = |measure: &Measure| (measure.at - SimDuration(measure.value.unsigned_abs()), measure.at);
    Some(list.iter().map(times).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use sim_core::records::Record;
    use sim_core::{Answer, Call, Entry, Operation, Outcome, Reason, SimDuration, Time, Value};

    use super::{acknowledged, store, store_missing, stored};
    use crate::consistency::weak::durability::check_run;

    #[test]
    fn operations_are_numbered_within_their_process() {
        let at = |ms: u64| Time::ZERO + SimDuration::ms(ms);
        let entry = |process: u32, ms: u64, call: Call, ok: bool| Entry {
            process,
            operation: Operation { key: None, call },
            invoked: at(ms),
            invoked_index: 0,
            completed: at(ms + 5),
            completed_index: 0,
            outcome: if ok {
                Outcome::Ok(Answer::Value(Value::Nil))
            } else {
                Outcome::Failed(Reason::Rejected)
            },
            attempts: 1,
            answered_by: None,
        };
        let write = || Call::Write(1.into());
        let entries = [
            entry(3, 10, write(), true),
            entry(4, 11, write(), false),
            entry(3, 20, Call::Read, true),
            entry(3, 30, write(), true),
            entry(4, 31, write(), true),
        ];
        let all = acknowledged(&entries);
        assert_eq!(all.iter().map(|(id, ..)| *id).collect::<Vec<_>>(), [(3, 1), (3, 3), (4, 2)]);
        let mut record = Record::default();
        assert_eq!(stored(&record), None);
        store_missing(&mut record, all, &[(3, 1)].into());
        assert_eq!(stored(&record), Some(vec![(at(30), at(35)), (at(31), at(36))]));
        assert!(check_run(&record, SimDuration::secs(1)).is_fail(), "no look at replicas would show it");
        store(&mut record, std::iter::empty());
        assert!(!check_run(&record, SimDuration::secs(1)).is_fail());
    }
}
