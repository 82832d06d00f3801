//! Checks durability: finds acknowledged writes that disappeared and old versions that reappeared. Supports sets (see
//! `elements.rs`) and registers. A read of a repeated value counts as reading its newest possible write.
//!
//! A key's last acknowledged write is lost if no read ever saw it, and reads after the settling time return an older
//! version (lost update) or none (lost write). An old version is resurrected if the key returns to it at the end, after
//! a newer one was read. A history cannot show the loss of a version that was later overwritten. For reads that are
//! only temporarily out of date, see [`super::staleness`].

use sim_core::records::Record;
use sim_core::{Call, Entry, MicroOp, SimDuration, Time, Value};

use super::{elements, lost_writes};
use crate::consistency::anomalies::LATE_WRITE;
use crate::consistency::transactions::{Log, TxnOutcome, register};
use crate::consistency::weak::reported_losses::stored as kept_by_log;
use crate::histories::KeyNames;
use crate::histories::key_names::{NamedHistory, begun_at, ended_at};
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, WitnessEdge, nothing_to_check};

/// A transaction and the value that it wrote to, or read from, one key.
#[derive(Clone, Copy)]
struct Write<'l> {
    txn: u32,
    value: &'l Value,
}

/// Checks a run's durability using its history and, if available, the final state of its replicas and logs.
#[must_use]
pub fn check_run(record: &Record, settle: SimDuration) -> Verdict {
    let names = KeyNames::of_run(record.clients.len());
    let by_reads = check(NamedHistory::new(&record.history, &names), settle, &Value::Nil);
    let by_reads = match by_reads {
        Verdict::Fail(witness) if witness.edges.first().is_some_and(|edge| is_stored(record, edge.from)) => {
            let lost = lost_writes::check(record, settle)
                .filter(Verdict::is_fail)
                .or_else(|| overwritten_losses(record));
            return lost.unwrap_or_else(|| late_write(*witness, settle));
        }
        other => other,
    };
    let seen = match lost_writes::check(record, settle) {
        Some(by_replicas) if !by_reads.is_fail() => by_replicas,
        _ => by_reads,
    };
    if seen.is_fail() { seen } else { overwritten_losses(record).unwrap_or(seen) }
}

/// Returns true if the system is known to store this acknowledged write, or a newer one, at the end of the run.
fn is_stored(record: &Record, write: usize) -> bool {
    let entry = &record.history.entries[write];
    let Some(writers) =
        lost_writes::writers(&record.history.entries).filter(|_| !entry.operation.call.is_read_only())
    else {
        return false;
    };
    match kept_by_log(record) {
        Some(lost) => !lost.contains(&(entry.invoked, entry.completed)),
        None => lost_writes::classify_writes(record, &writers, |held| held.until == record.ended)
            .contains(&(write, false)),
    }
}

/// Relabels a witness as a "late write": reads missed the write, but a replica still has it.
fn late_write(witness: Witness, settle: SimDuration) -> Verdict {
    let headline =
        format!("reads still miss an acknowledged write after {settle}, though a replica holds it");
    Verdict::Fail(Box::new(Witness { anomaly: LATE_WRITE.to_string(), headline, ..witness }))
}

/// Reports acknowledged writes that are missing from every node's log. Reads cannot show such a loss if a later write
/// overwrote the value.
fn overwritten_losses(record: &Record) -> Option<Verdict> {
    let lost = kept_by_log(record)?;
    let (invoked, at) = lost.last()?;
    let entry = |entry: &Entry| entry.invoked == *invoked && entry.completed == *at;
    let headline = format!(
        "acknowledged writes are missing from every log, although no read shows it ({} in total)",
        lost.len()
    );
    Some(Verdict::Fail(Box::new(Witness {
        anomaly: "lost write".to_string(),
        headline,
        entries: record.history.entries.iter().position(entry).into_iter().collect(),
        ..Witness::default()
    })))
}

/// Checks a history's durability using reads that began at least `settle` after their key's last write ended. The
/// verdict is unknown if there are no such reads.
#[must_use]
pub fn check<'h>(history: impl Into<NamedHistory<'h>>, settle: SimDuration, initial: &Value) -> Verdict {
    judge(history.into(), settle, initial)
}

fn judge(history: NamedHistory<'_>, settle: SimDuration, initial: &Value) -> Verdict {
    let log = Log::new(history);
    let mut judged = match elements::check(log.history, settle) {
        Err(witness) => return Verdict::Fail(witness),
        Ok(judged) => judged,
    };
    let keys = log.keys.len();
    let (mut writes, mut reads): (Vec<Vec<Write<'_>>>, Vec<Vec<Write<'_>>>) =
        (vec![Vec::new(); keys], vec![Vec::new(); keys]);
    let known = written(&log);
    for (i, txn) in log.numbered() {
        for (key, step) in log.steps(i) {
            match step {
                MicroOp::Write(_, value) if txn.end != TxnOutcome::Failed => {
                    writes[key as usize].push(Write { txn: i, value })
                }
                MicroOp::Read(_, read) if txn.end == TxnOutcome::Ok => {
                    let seen = versions_read(&known, key, register(read)).iter();
                    reads[key as usize].extend(seen.map(|value| Write { txn: i, value }));
                }
                _ => {}
            }
        }
    }
    if let Some(verdict) = thin_air(&log, &known, initial) {
        return verdict;
    }
    for key in 0..keys {
        let Some(last) = final_read(&log, &writes[key], &reads[key], settle) else { continue };
        judged = true;
        let name = log.key_label(key as u32);
        if let Some(witness) = vanished(&log, &name, &writes[key], &reads[key], last, initial) {
            return Verdict::Fail(Box::new(witness));
        }
    }
    match judged {
        true => Verdict::Pass,
        false if !has_checkable_write(&log) => {
            Verdict::Unknown(nothing_to_check("no write of a register and no change of a set succeeded"))
        }
        false => Verdict::Unknown(nothing_to_check(&format!(
            "no read began {settle} after the last write of its key; keep reading for longer, or shorten the deadline"
        ))),
    }
}

/// Returns true if some register write or set change succeeded. Counter updates are not supported.
fn has_checkable_write(log: &Log<'_>) -> bool {
    let mut acknowledged = log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok);
    acknowledged.any(|(i, _)| log.steps(i).any(|(_, step)| matches!(step, MicroOp::Write(..))))
        || log.history.entries.iter().any(|entry| entry.is_ok() && elements::changed(entry).is_some())
}

/// Returns the last read of a key, if it began at least `settle` after all writes ended.
fn final_read<'l>(
    log: &Log<'_>,
    writes: &[Write<'l>],
    reads: &[Write<'l>],
    settle: SimDuration,
) -> Option<Write<'l>> {
    let entry = |txn: u32| -> &Entry { &log.history.entries[log.entry(txn)] };
    let ends = writes.iter().map(|w| entry(w.txn).completed).filter(|at| *at != Time::NEVER);
    let quiet = ends.max()? + settle;
    let last = reads.iter().max_by_key(|r| log.txns[r.txn as usize].invoked)?;
    (entry(last.txn).invoked >= quiet).then_some(*last)
}

/// Returns all (key, value) pairs that operations tried to write, including failed writes.
fn written<'l>(log: &'l Log<'_>) -> Table<(u32, &'l Value), ()> {
    let mut known: Table<(u32, &Value), ()> = Table::default();
    for (i, _) in log.numbered() {
        let steps = log.steps(i).filter_map(|(key, step)| match step {
            MicroOp::Write(_, value) => Some(((key, value), ())),
            _ => None,
        });
        known.extend(steps);
    }
    known
}

/// Returns the versions that a read saw. If the read returned a list that was never written as one value, each item is
/// a separate, concurrent version (a sibling).
fn versions_read<'l>(known: &Table<(u32, &Value), ()>, key: u32, value: &'l Value) -> &'l [Value] {
    match value {
        Value::List(siblings) if !siblings.is_empty() && !known.contains_key(&(key, value)) => siblings,
        value => std::slice::from_ref(value),
    }
}

/// Reports a read of a value that nobody wrote. Applies only if all updates write whole register values.
fn thin_air(log: &Log<'_>, known: &Table<(u32, &Value), ()>, initial: &Value) -> Option<Verdict> {
    let plain = |call: &Call| match call {
        Call::Read | Call::Write(_) | Call::Cas { .. } | Call::Delete => true,
        Call::Txn(steps) => !steps.iter().any(|step| matches!(step, MicroOp::Append(..))),
        _ => false,
    };
    if !log.history.entries.iter().all(|entry| plain(&entry.operation.call)) {
        return None;
    }
    for (i, _) in log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok) {
        for (key, step) in log.steps(i) {
            let MicroOp::Read(_, Some(value)) = step else { continue };
            let fits = |one: &Value| one == initial || known.contains_key(&(key, one));
            if *value != Value::Nil && value != initial && !versions_read(known, key, value).iter().all(fits)
            {
                return Some(super::reads_from::thin_air(log, i, step));
            }
        }
    }
    None
}

/// Returns a witness if the last read of a key saw a version older than an acknowledged write.
fn vanished(
    log: &Log<'_>,
    key: &str,
    writes: &[Write<'_>],
    reads: &[Write<'_>],
    last: Write<'_>,
    initial: &Value,
) -> Option<Witness> {
    let entry = |txn: u32| -> &Entry { &log.history.entries[log.entry(txn)] };
    let ended = |w: &Write<'_>| log.txns[w.txn as usize].completed;
    let mut sources = Vec::new();
    for seen in reads.iter().filter(|r| r.txn == last.txn) {
        let has_begun = |w: &Write<'_>| log.txns[w.txn as usize].invoked <= ended(seen);
        match writes.iter().filter(|w| w.value == seen.value && has_begun(w)).max_by_key(|w| ended(w)) {
            Some(source) => sources.push(source),
            None if seen.value == initial => {}
            None => return None,
        }
    }
    // A read that returns siblings counts as its newest sibling.
    let source = sources.into_iter().max_by_key(|w| ended(w));
    // A write is certainly newer if it began after the observed version's write ended.
    let newer = |w: &Write<'_>| source.is_none_or(|s| ended(s) < log.txns[w.txn as usize].invoked);
    let gone = writes
        .iter()
        .filter(|w| log.txns[w.txn as usize].end == TxnOutcome::Ok && newer(w))
        .max_by_key(|w| ended(w))?;
    let saw = reads.iter().find(|r| r.value == gone.value && log.txns[gone.txn as usize].invoked <= ended(r));
    let (anomaly, headline) = match saw {
        Some(_) => (
            "resurrected write",
            format!("key {key} went back to an older version after a newer one had been read"),
        ),
        // The key has an older version, whose writer cannot have seen the lost one.
        None if source.is_some() => (
            "lost update",
            format!("an acknowledged write of key {key} was never read: the key holds an older version"),
        ),
        None => ("lost write", format!("an acknowledged write of key {key} was never read")),
    };
    let mut story = vec![
        format!("T1 is {}. It was acknowledged at {}.", log.describe(gone.txn), ended_at(entry(gone.txn))),
        format!(
            "T2 is {}. It is the last read and began at {}.",
            log.describe(last.txn),
            begun_at(entry(last.txn))
        ),
    ];
    story.extend(saw.map(|r| format!("T1's version had been read by {}.", log.describe(r.txn))));
    story.push(match source {
        Some(s) => {
            format!("T2 read the version of {}, which had ended before T1 began.", log.describe(s.txn))
        }
        None => "T2 read the initial state.".to_string(),
    });
    let involved =
        source.into_iter().map(|s| s.txn).chain([gone.txn]).chain(saw.map(|r| r.txn)).chain([last.txn]);
    let (from, to) = (log.entry(gone.txn), log.entry(last.txn));
    Some(Witness {
        anomaly: anomaly.to_string(),
        headline,
        story,
        entries: involved.map(|txn| log.entry(txn)).collect(),
        edges: vec![WitnessEdge { from, to, why: "realtime".to_string() }],
    })
}
