//! The values of register transactions that Elle's method cannot handle: those without a writer, and repeated ones.

use sim_core::{Answer, Call, History, MicroOp, Outcome, Value};

use super::{Log, TxnOutcome};
use crate::intern::Table;
use crate::verdict::Witness;

/// The written values of a history.
pub(crate) struct Values<'l> {
    log: &'l Log<'l>,
    initial: &'l Value,
    /// The first and the last write of each value of a key, as `(transaction, step)`.
    writes: Table<(u32, &'l Value), [(u32, usize); 2]>,
}

impl<'l> Values<'l> {
    pub fn new(log: &'l Log<'l>, initial: &'l Value) -> Values<'l> {
        let mut writes: Table<_, [(u32, usize); 2]> = Table::default();
        for (txn, _) in log.numbered() {
            for (at, (key, step)) in log.steps(txn).enumerate() {
                if let MicroOp::Write(_, value) = step {
                    writes.entry((key, value)).or_insert([(txn, at); 2])[1] = (txn, at);
                }
            }
        }
        Values { log, initial, writes }
    }

    /// Returns a witness for each read of a value that nobody wrote, or that only a later step of the reader wrote.
    pub fn garbage_reads(&self) -> impl Iterator<Item = Witness> {
        let readers = self.log.numbered().filter(|(_, txn)| txn.end == TxnOutcome::Ok);
        readers.flat_map(move |(txn, _)| {
            self.log.steps(txn).enumerate().filter_map(move |(at, (key, step))| {
                let MicroOp::Read(_, Some(value)) = step else { return None };
                let is_written = |[first, last]: &[(u32, usize); 2]| *first < (txn, at) || last.0 != txn;
                if value == self.initial || self.writes.get(&(key, value)).is_some_and(is_written) {
                    return None;
                }
                let (key, initial) = (self.log.key_label(key), self.initial);
                Some(Witness {
                    anomaly: "garbage-read".to_owned(),
                    headline: format!("{value} was read from key {key}, where nobody had written it"),
                    story: vec![
                        format!("T1 is {}.", self.log.describe(txn)),
                        format!("No operation had written {value}, and the registers start at {initial}."),
                    ],
                    entries: vec![self.log.entry(txn)],
                    edges: Vec::new(),
                })
            })
        })
    }

    /// Returns the history without the steps whose values do not identify their writer, or `None` if it has no such
    /// steps. The inference would draw wrong dependencies from them.
    pub fn unique_part(&self) -> Option<History> {
        if *self.initial == Value::Nil && self.writes.keys().all(|(key, value)| self.is_unique(*key, value)) {
            return None;
        }
        let mut history = self.log.history.clone();
        for (index, txn) in self.log.numbered() {
            let kept = |(key, step): (u32, &MicroOp)| match step {
                MicroOp::Read(name, Some(value)) if self.is_initial(key, value) => {
                    Some(MicroOp::Read(*name, Some(Value::Nil)))
                }
                MicroOp::Write(_, value) | MicroOp::Read(_, Some(value)) => {
                    self.is_unique(key, value).then(|| step.clone())
                }
                MicroOp::Read(_, None) => None,
                MicroOp::Append(..) => Some(step.clone()),
            };
            let steps: Vec<MicroOp> = self.log.steps(index).filter_map(kept).collect();
            let entry = &mut history.entries[txn.entry as usize];
            if entry.is_ok() {
                entry.outcome = Outcome::Ok(Answer::Txn(steps.clone()));
            }
            entry.operation.call = Call::Txn(steps);
        }
        Some(history)
    }

    /// Returns whether a value can only be the initial one, which the inference knows as nil.
    fn is_initial(&self, key: u32, value: &Value) -> bool {
        value == self.initial && !self.writes.contains_key(&(key, value))
    }

    /// Returns whether the inference finds the right source of a value. It takes nil for the initial state.
    fn is_unique(&self, key: u32, value: &Value) -> bool {
        let is_nil = *value == Value::Nil;
        match self.writes.get(&(key, value)) {
            Some([first, last]) => first == last && !is_nil && value != self.initial,
            None => is_nil && value == self.initial,
        }
    }
}
