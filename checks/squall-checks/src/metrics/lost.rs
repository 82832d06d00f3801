//! Stores and reads the acknowledged writes that the model finds in no log at the end of a run. Unlike sampling
//! replicas, a log also reveals a loss that a later write overwrote.

use sim_core::history::Entry;
use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::record::{Measure, Record};
use sim_core::sorted::SortedMap;
use sim_core::time::{Span, Time};

/// Name of the measure that stores lost writes. Its timestamp is the acknowledgement, and its value is the write's
/// latency.
pub(super) const KEPT: &str = "lost_write_ns";

/// A write as `((process, sequence number), invoked, completed)`.
pub type Write = ((u32, u32), Time, Time);

/// Returns the acknowledged writes of a history.
#[must_use]
pub fn acknowledged(entries: &[Entry]) -> Vec<Write> {
    let mut numbers: SortedMap<u32, u32> = SortedMap::new();
    let write = |entry: &Entry| {
        let number = numbers.entry(entry.process).or_default();
        *number += 1;
        let counts = entry.is_ok() && !entry.operation.call.is_read_only();
        counts.then_some(((entry.process, *number), entry.invoked, entry.completed))
    };
    entries.iter().filter_map(write).collect_vec()
}

/// Stores the lost writes in the record.
pub fn keep(record: &mut Record, lost: impl Iterator<Item = Write>) {
    let measure = |(_, asked, at): Write| {
        let value = i64::try_from(at.since(asked).0).unwrap_or(i64::MAX);
        Measure { at, node: Peer::ENGINE, value }
    };
    record.measures.insert(KEPT.to_string(), lost.map(measure).collect_vec());
}

/// Returns the invocation and acknowledgement time of each lost write, or `None` if the model does not report lost
/// writes.
pub(crate) fn kept(record: &Record) -> Option<Vec<(Time, Time)>> {
    let list = record.measures.get(KEPT)?;
    let times = |measure: &Measure| (measure.at - Span(measure.value.unsigned_abs()), measure.at);
    Some(list.iter().map(times).collect_vec())
}

#[cfg(test)]
mod tests {
    use super::{acknowledged, keep, kept};
    use crate::weak::durability::check_run;
    use sim_core::history::{Answer, Entry, Outcome, Reason};
    use sim_core::record::Record;
    use sim_core::time::{Span, Time};
    use sim_core::value::{Call, Operation, Value};

    #[test]
    fn operations_are_numbered_within_their_process() {
        let at = |ms: u64| Time::ZERO + Span::ms(ms);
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
        assert_eq!(kept(&record), None);
        keep(&mut record, all.into_iter().skip(1));
        assert_eq!(kept(&record), Some(vec![(at(30), at(35)), (at(31), at(36))]));
        assert!(check_run(&record, Span::secs(1)).is_fail(), "no look at replicas would show it");
        keep(&mut record, std::iter::empty());
        assert!(!check_run(&record, Span::secs(1)).is_fail());
    }
}
