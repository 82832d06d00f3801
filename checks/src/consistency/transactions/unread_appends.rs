//! Reduces the order of appends that no read saw to a question about registers.
//!
//! Snapshot isolation and its relatives allow some cycles. If two transactions in such a cycle append to one list, either
//! order of their appends may close a forbidden cycle, although the reads show neither.

use std::collections::BTreeSet;

use sim_core::{Answer, Call, Entry, History, MicroOp, Outcome, Reason, Value};

use super::log::elements;
use super::{Log, TxnOutcome};
use crate::intern::Table;
use crate::verdict::Witness;

/// Returns a history of registers with the same dependencies and the same indexes, if the reads leave the order of a list's
/// appends open. A value names its writer. An append that was seen reads its predecessor, which keeps the known order.
pub(super) fn as_registers(log: &Log<'_>) -> Option<History> {
    let lists = Lists::of(log);
    let mut last_unread = vec![None; log.keys.len()];
    let mut is_open = false;
    for (txn, _) in log.numbered().filter(|(txn, _)| lists.has_committed(*txn)) {
        for (key, _) in appends(log, txn).filter(|append| !lists.predecessors.contains_key(append)) {
            is_open |= last_unread[key as usize].replace(txn).is_some_and(|other| other != txn);
        }
    }
    is_open.then(|| {
        let mut entries: Vec<Entry> =
            log.history.entries.iter().map(|entry| with_steps(entry, None)).collect();
        for (txn, _) in log.numbered().filter(|(txn, _)| lists.has_committed(*txn)) {
            entries[log.entry(txn)] = with_steps(&entries[log.entry(txn)], Some(lists.register_steps(txn)));
        }
        History { entries }
    })
}

/// Tells a witness about the history of [`as_registers`] in the terms of the lists.
pub(super) fn retold(log: &Log<'_>, witness: Witness) -> Witness {
    let txn = |entry: &usize| log.txns.binary_search_by_key(entry, |txn| txn.entry as usize).ok();
    let txns = witness.entries.iter().filter_map(txn);
    let mut story: Vec<String> =
        (1..).zip(txns).map(|(number, txn)| format!("T{number} is {}.", log.describe(txn as u32))).collect();
    story
        .push("No read shows the order of some appends, but each order closes a forbidden cycle.".to_owned());
    let headline = "no order of the appends that no read saw explains these transactions".to_owned();
    Witness { headline, story, edges: Vec::new(), ..witness }
}

/// What the reads show of each list. Elements are pairs of a key ID and a value.
struct Lists<'l> {
    log: &'l Log<'l>,
    writers: Table<(u32, &'l Value), u32>,
    /// For each element that was read, the one before it.
    predecessors: Table<(u32, &'l Value), Option<&'l Value>>,
}

impl<'l> Lists<'l> {
    fn of(log: &'l Log<'l>) -> Lists<'l> {
        let mut lists = Lists { log, writers: Table::default(), predecessors: Table::default() };
        let mut longest: Vec<&[Value]> = vec![&[]; log.keys.len()];
        for (txn, it) in log.numbered().filter(|(_, it)| it.end != TxnOutcome::Failed) {
            lists.writers.extend(appends(log, txn).map(|append| (append, txn)));
            for (key, read) in reads(log, txn).filter(|_| it.end == TxnOutcome::Ok) {
                if read.len() > longest[key as usize].len() {
                    longest[key as usize] = read;
                }
            }
        }
        for (key, list) in (0..).zip(longest) {
            let before = std::iter::once(None).chain(list.iter().map(Some));
            lists.predecessors.extend(list.iter().map(|value| (key, value)).zip(before));
        }
        lists
    }

    fn has_committed(&self, txn: u32) -> bool {
        match self.log.txns[txn as usize].end {
            TxnOutcome::Ok => true,
            TxnOutcome::Unknown => {
                appends(self.log, txn).any(|append| self.predecessors.contains_key(&append))
            }
            TxnOutcome::Failed => false,
        }
    }

    fn register_steps(&self, txn: u32) -> Vec<MicroOp> {
        let is_ok = self.log.txns[txn as usize].end == TxnOutcome::Ok;
        let seen = reads(self.log, txn).filter(|_| is_ok).map(|(key, read)| (key, read.last()));
        let replaced =
            appends(self.log, txn).filter_map(|append| Some((append.0, *self.predecessors.get(&append)?)));
        let writer = |(key, last): (u32, Option<&Value>)| match last {
            Some(value) => self.writers.get(&(key, value)).map(|writer| (key, Some(*writer))),
            None => Some((key, None)),
        };
        let sources: BTreeSet<_> =
            seen.chain(replaced).filter_map(writer).filter(|(_, from)| *from != Some(txn)).collect();
        let written: BTreeSet<u32> = appends(self.log, txn).map(|(key, _)| key).collect();
        let (name, value) = (|key: u32| self.log.keys[key as usize], |writer: u32| Value::Int(writer.into()));
        let read =
            |(key, from): (u32, Option<u32>)| MicroOp::Read(name(key), Some(from.map_or(Value::Nil, value)));
        sources
            .into_iter()
            .map(read)
            .chain(written.into_iter().map(|key| MicroOp::Write(name(key), value(txn))))
            .collect()
    }
}

fn appends<'l>(log: &'l Log<'l>, txn: u32) -> impl Iterator<Item = (u32, &'l Value)> {
    log.steps(txn).filter_map(|(key, step)| match step {
        MicroOp::Append(_, value) => Some((key, value)),
        MicroOp::Read(..) | MicroOp::Write(..) => None,
    })
}

fn reads<'l>(log: &'l Log<'l>, txn: u32) -> impl Iterator<Item = (u32, &'l [Value])> {
    log.steps(txn).filter_map(|(key, step)| match step {
        MicroOp::Read(_, read) => Some((key, elements(read))),
        MicroOp::Append(..) | MicroOp::Write(..) => None,
    })
}

/// Returns the entry as a committed transaction with these steps, or else as one without effect.
fn with_steps(entry: &Entry, steps: Option<Vec<MicroOp>>) -> Entry {
    let mut entry = entry.clone();
    entry.operation.call = Call::Txn(Vec::new());
    entry.outcome = steps.map_or(Outcome::Failed(Reason::Rejected), |steps| Outcome::Ok(Answer::Txn(steps)));
    entry
}
