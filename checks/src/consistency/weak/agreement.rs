//! Checks that replicas converge, using the simulator's periodic samples of their state. In contrast,
//! [`super::convergence`] checks only reads. With overlapping read and write quorums (R + W > N), reads can agree even
//! if replicas are never repaired.

use sim_core::records::Record;
use sim_core::{Entry, Measure, SimDuration, Time};

use crate::verdict::{Verdict, Witness, nothing_to_check};

/// Returns the time from which replicas should converge: the end of the last write or the last fault, whichever is
/// later.
#[must_use]
pub fn quiet_from(record: &Record) -> Time {
    let writes = record.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only());
    writes.map(settled).max().unwrap_or(Time::ZERO).max(healed(record))
}

/// Returns the time at which the last fault ended.
pub(crate) fn healed(record: &Record) -> Time {
    record.faults.iter().map(|fault| fault.end().unwrap_or(record.ended)).max().unwrap_or(Time::ZERO)
}

/// Returns an operation's completion time, or its invocation time if it never completed.
pub(super) fn settled(entry: &Entry) -> Time {
    if entry.completed == Time::NEVER { entry.invoked } else { entry.completed }
}

/// Returns the time of the first sample after which all replicas stayed identical. Returns `None` if they differed or
/// were empty at the end, or were never sampled.
#[must_use]
pub fn agreed_from(record: &Record) -> Option<Time> {
    let samples = record.measures.get("replicas_unsettled")?;
    samples.last().filter(|last| any_replica_has_data(record, last))?;
    let converged = samples.iter().rev().take_while(|sample| sample.value == 0);
    converged.last().map(|sample| sample.at)
}

/// Returns true if any replica had data in the last sample. Empty replicas are trivially identical and prove nothing.
fn any_replica_has_data(record: &Record, last: &Measure) -> bool {
    last.value > 0 || record.agreed.iter().any(|agreed| agreed.until == last.at && !agreed.values.is_empty())
}

/// Checks that the replicas became identical at most `within` after the last write and the last fault.
#[must_use]
pub fn check(record: &Record, within: SimDuration) -> Verdict {
    let Some(last) = record.measures.get("replicas_unsettled").and_then(|samples| samples.last()) else {
        return Verdict::Unknown(nothing_to_check("this model does not report the state of replicas"));
    };
    if !any_replica_has_data(record, last) {
        return Verdict::Unknown(nothing_to_check("all replicas are empty at the end of the run"));
    }
    let quiet = quiet_from(record);
    if last.at < quiet + within {
        return Verdict::Unknown(format!(
            "the run ended {} after the last write and fault (required: {within}); lengthen run.drain",
            last.at.since(quiet)
        ));
    }
    match agreed_from(record) {
        Some(from) if from <= quiet + within => Verdict::Pass,
        Some(from) => diverged(record, format!("replicas converged only {} after", from.since(quiet)), None),
        None => {
            let headline = format!(
                "{} objects still differ between replicas, {} after",
                last.value,
                last.at.since(quiet)
            );
            diverged(record, headline, Some(last))
        }
    }
}

fn diverged(record: &Record, headline: String, at_end: Option<&Measure>) -> Verdict {
    let mut story = vec![format!("The last write and the last fault ended at {}.", quiet_from(record))];
    if let Some(end) = at_end {
        let behind = record.measures.get("replica_behind").into_iter().flatten();
        for measure in behind.filter(|measure| measure.at == end.at && measure.value > 0) {
            let name = record.name_of(measure.node);
            story.push(format!("{name} is behind on {} objects at the end of the run.", measure.value));
        }
    }
    Verdict::Fail(Box::new(Witness {
        anomaly: "divergence".to_string(),
        headline: format!("{headline} the last write and the last fault"),
        story,
        ..Witness::default()
    }))
}

#[cfg(test)]
mod tests {
    use sim_core::faults::FaultKind;
    use sim_core::records::{ConvergedInterval, Injection, Record};
    use sim_core::{Measure, Peer, SimDuration, Time, Value};

    use super::check;
    use crate::verdict::Verdict;

    /// Builds a record with a fault from 0 to 100 ms and a sample every 100 ms. `unsettled` gives the number of
    /// unconverged objects in each sample.
    fn record(unsettled: &[i64]) -> Record {
        let ms = |n: u64| Time::ZERO + SimDuration::ms(n);
        let samples = unsettled.iter().zip(1..);
        let samples =
            samples.map(|(value, i)| Measure { at: ms(100 * i), node: Peer::node(0), value: *value });
        let mut record = Record::default();
        record.ended = ms(1_000);
        record.measures.insert("replicas_unsettled".into(), samples.collect());
        let until = ms(100 * unsettled.len() as u64);
        record.agreed.push(ConvergedInterval {
            key: None,
            values: vec![Value::Int(1)],
            from: ms(100),
            until,
        });
        record.faults.push(Injection::new(FaultKind::Partition, ms(0), Some(ms(100)), Vec::new()));
        record
    }

    fn judge(unsettled: &[i64]) -> Verdict {
        check(&record(unsettled), SimDuration::ms(300))
    }

    #[test]
    fn alike_in_time_too_late_and_never() {
        assert_eq!(judge(&[3, 2, 1, 0, 0]), Verdict::Pass);
        let anomaly = |verdict| match verdict {
            Verdict::Fail(witness) => witness.headline,
            other => panic!("{other:?}"),
        };
        assert!(anomaly(judge(&[3, 2, 0, 1, 0])).contains("only 400ms after"));
        assert!(anomaly(judge(&[0, 0, 0, 0, 2])).contains("2 objects still differ between replicas"));
        assert!(matches!(judge(&[0, 0]), Verdict::Unknown(_)), "too short to tell");
        assert!(matches!(check(&Record::default(), SimDuration::ZERO), Verdict::Unknown(_)), "nobody looked");
        let mut empty = record(&[0, 0, 0, 0, 0]);
        empty.agreed[0].values.clear();
        assert!(
            matches!(check(&empty, SimDuration::ms(300)), Verdict::Unknown(reason) if reason.contains("nothing to check"))
        );
    }
}
