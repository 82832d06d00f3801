//! Finds anomalies of single records: conflicting offsets, polled records without a valid send, and sent records that
//! no consumer received.

use sim_core::Value;

use super::Findings;
use super::log::{Key, Logs, Record};

/// Checks that each offset has one value and each value has one offset.
pub(super) fn check_offsets<'h>(logs: &Logs<'h>, findings: &mut Findings<'_>) {
    let saw = |key: Key<'h>, offset: i64, (value, index): (&'h Value, usize)| {
        let is_writer = logs.keys[&key].writer_of.get(value) == Some(&index);
        let verb = if is_writer { "sent" } else { "polled" };
        (index, format!("{verb} {}", Record { key, offset: Some(offset), value }))
    };
    for (&key, log) in &logs.keys {
        for (&offset, values) in log.offsets.iter().filter(|(_, values)| values.len() > 1) {
            findings.add("inconsistent-offsets", || {
                let steps = values[..2].iter().map(|seen| saw(key, offset, *seen)).collect();
                (format!("offset {offset} of {key} holds {} different values", values.len()), steps)
            });
        }
        for (value, offsets) in log.offsets_of.iter().filter(|(_, offsets)| offsets.len() > 1) {
            findings.add("duplicate", || {
                let step = |offset: &i64| {
                    let seen = log.offsets[offset].iter().find(|(other, _)| other == value)?;
                    Some(saw(key, *offset, *seen))
                };
                let steps = offsets[..2].iter().filter_map(step).collect();
                (format!("{value} was sent once, and is at {} offsets of {key}", offsets.len()), steps)
            });
        }
    }
}

/// Checks that each polled record was sent, that the send did not fail, and that the polling transaction did not send
/// the record itself.
pub(super) fn check_reads(logs: &Logs<'_>, findings: &mut Findings<'_>) {
    for (index, operation) in logs.operations.iter().enumerate() {
        for record in &operation.polled {
            let polled = || (index, format!("polled {record}"));
            match logs.keys[&record.key].writer_of.get(record.value).copied() {
                None => findings.add("phantom record", || {
                    (format!("no operation sent {} to {}", record.value, record.key), vec![polled()])
                }),
                Some(writer) if writer == index => findings.add("precommitted-read", || {
                    ("a transaction polled its own record before it committed".to_owned(), vec![polled()])
                }),
                Some(writer) if operation.entry.is_ok() && logs.operations[writer].entry.is_failed() => {
                    findings.add("G1a", || {
                        let failed = (writer, format!("failed to send {}", record.value));
                        ("a poll returned the record of a failed send".to_owned(), vec![failed, polled()])
                    });
                }
                Some(_) => {}
            }
        }
    }
}

/// Checks that every committed record up to the highest polled offset was polled. Returns the number of other
/// acknowledged records that were never polled, which may be lost or just late.
pub(super) fn check_writes(logs: &Logs<'_>, findings: &mut Findings<'_>) -> usize {
    let mut unseen = 0;
    for (&key, log) in &logs.keys {
        let first_offset = |value: &Value| log.offsets_of.get(value)?.first().copied();
        let polled = log.reader_of.iter().filter_map(|(value, reader)| Some((first_offset(value)?, *reader)));
        let highest = polled.max();
        for (&value, &writer) in log.writer_of.iter().filter(|(value, _)| !log.reader_of.contains_key(*value))
        {
            let offset = log.offsets_of.get(value).and_then(|offsets| offsets.last().copied());
            let record = Record { key, offset, value };
            match offset.zip(highest) {
                Some((offset, (highest, reader))) if offset <= highest && logs.is_committed(writer) => {
                    findings.add("lost-write", || {
                        let later = (reader, format!("polled offset {highest} of {key}"));
                        let headline =
                            format!("no poll returned {record}, but polls reached offset {highest}");
                        (headline, vec![(writer, format!("sent {record}")), later])
                    });
                }
                _ => unseen += usize::from(logs.operations[writer].entry.is_ok()),
            }
        }
    }
    unseen
}
