//! Finds ordering anomalies within one client: polls that skip or repeat offsets, and sends whose offsets do not
//! increase.

use std::collections::BTreeMap;

use super::Findings;
use super::log::{Key, Logs, Operation, Record};
use crate::histories::Method;

/// For each key, the last record that a client sent or polled, with the history index of the operation. Every stored
/// record has a known offset.
type Positions<'h> = BTreeMap<Key<'h>, (usize, Record<'h>)>;

#[derive(Default)]
struct Client<'h> {
    sent: Positions<'h>,
    polled: Positions<'h>,
}

/// Checks the order of each client's sends and polls.
pub(super) fn check(logs: &Logs<'_>, findings: &mut Findings<'_>) {
    let subscribes = logs.operations.iter().any(|operation| operation.method == Some(Method::Subscribe));
    let mut clients: BTreeMap<u32, Client<'_>> = BTreeMap::new();
    for (index, operation) in logs.operations.iter().enumerate() {
        let client = clients.entry(operation.entry.process).or_default();
        match operation.method {
            Some(method) if method.has_steps() => {
                if subscribes {
                    client.polled.clear();
                }
                check_polls(logs, index, &mut client.polled, findings);
                check_sends(logs, index, &mut client.sent, findings);
            }
            _ if operation.entry.is_failed() => {}
            Some(Method::Assign) => client.polled.retain(|key, _| operation.keys.contains(key)),
            Some(Method::Rewind | Method::Crash) => client.polled.clear(),
            _ => {}
        }
    }
}

fn check_polls<'h>(
    logs: &Logs<'h>,
    index: usize,
    positions: &mut Positions<'h>,
    findings: &mut Findings<'_>,
) {
    let Operation { entry, polled, keys: rebalanced, .. } = &logs.operations[index];
    let mut new_positions = Positions::new();
    for record in with_offsets(logs, polled).filter(|record| !rebalanced.contains(&record.key)) {
        let previous =
            new_positions.insert(record.key, (index, record)).or_else(|| positions.get(&record.key).copied());
        let Some((earlier, before)) = previous else { continue };
        let (Some(from), Some(to)) = (before.offset, record.offset) else { continue };
        let steps = || vec![(earlier, format!("polled {before}")), (index, format!("next polled {record}"))];
        if to <= from {
            let anomaly = if earlier == index { "int-nonmonotonic-poll" } else { "nonmonotonic-poll" };
            findings.add(anomaly, || {
                (format!("a consumer of {} polled offset {to} after offset {from}", record.key), steps())
            });
        } else if let Some((skipped, _)) = logs.keys[&record.key].offsets.range(from + 1..to).next() {
            let anomaly = if earlier == index { "int-poll-skip" } else { "poll-skip" };
            findings.add(anomaly, || {
                (format!("a consumer of {} skipped the record at offset {skipped}", record.key), steps())
            });
        }
    }
    // A transaction that did not commit does not advance the consumer's position.
    if entry.is_ok() {
        positions.extend(new_positions);
    }
}

fn check_sends<'h>(
    logs: &Logs<'h>,
    index: usize,
    positions: &mut Positions<'h>,
    findings: &mut Findings<'_>,
) {
    if !logs.is_committed(index) {
        return;
    }
    for record in with_offsets(logs, &logs.operations[index].sent) {
        let Some((earlier, before)) = positions.insert(record.key, (index, record)) else { continue };
        if record.offset <= before.offset {
            let anomaly = if earlier == index { "int-nonmonotonic-send" } else { "nonmonotonic-send" };
            findings.add(anomaly, || {
                let steps = vec![(earlier, format!("sent {before}")), (index, format!("next sent {record}"))];
                (format!("the offsets of a producer's records on {} did not increase", record.key), steps)
            });
        }
    }
}

/// Returns the records whose offset is known or can be inferred, with the offset filled in.
fn with_offsets<'a, 'h>(
    logs: &'a Logs<'h>,
    records: &'a [Record<'h>],
) -> impl Iterator<Item = Record<'h>> + 'a {
    records.iter().filter_map(|record| Some(Record { offset: Some(logs.offset(record)?), ..*record }))
}
