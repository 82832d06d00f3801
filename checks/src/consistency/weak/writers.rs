//! Finds the write behind each read of a register.

use sim_core::{MicroOp, Value};

use super::sources::{AmbiguousRead, Pick, Scope, Source, SourceIndex};
use crate::consistency::transactions::{Log, TxnOutcome};
use crate::intern::Table;
use crate::verdict::{Verdict, Witness, WitnessEdge};

pub(super) const NONE: u32 = u32::MAX;
/// Sentinel write ID for a read of the initial value.
pub(super) const INITIAL_WRITE: u32 = u32::MAX - 1;
/// Sentinel write ID for a read that the relation omits.
pub(super) const SKIPPED: u32 = u32::MAX - 2;

/// An index of all writes by key and value. Write IDs follow step order.
pub(super) struct Writers<'l> {
    /// The ID of each transaction's first write.
    pub starts: Vec<u32>,
    /// The transaction that made each write, by write ID.
    pub txns: Vec<u32>,
    pub values: Vec<&'l Value>,
    last: Vec<bool>,
    /// Open-addressing hash table for writes of integers, so that a lookup touches one memory location.
    slots: Vec<Slot>,
    /// Writes of non-integer values.
    others: Table<(u32, &'l Value), u32>,
    /// Whether a key got the same value twice, or its initial value. The tables then hold the last such write.
    pub has_repeats: bool,
}

#[derive(Clone, Copy)]
struct Slot {
    value: i64,
    key: u32,
    write: u32,
}

impl<'l> Writers<'l> {
    pub fn new(log: &'l Log<'_>) -> Result<Writers<'l>, Verdict> {
        let expected = log.step_keys.len() / 2;
        let empty = Slot { value: 0, key: 0, write: NONE };
        let mut writers = Writers {
            starts: Vec::with_capacity(log.txns.len()),
            txns: Vec::with_capacity(expected),
            values: Vec::with_capacity(expected),
            last: Vec::new(),
            slots: vec![empty; (2 * expected + 8).next_power_of_two()],
            others: Table::default(),
            has_repeats: false,
        };
        let mut latest = vec![NONE; log.keys.len()];
        for (i, _) in log.numbered() {
            let first = writers.txns.len() as u32;
            writers.starts.push(first);
            for (key, step) in log.steps(i) {
                let value = match step {
                    MicroOp::Write(_, value) => value,
                    MicroOp::Append(..) if log.txns[i as usize].end != TxnOutcome::Failed => {
                        return Err(Verdict::Unknown(format!(
                            "{} appends; this check requires writes of whole values",
                            log.describe(i)
                        )));
                    }
                    MicroOp::Append(..) | MicroOp::Read(..) => continue,
                };
                let write = writers.txns.len() as u32;
                writers.txns.push(i);
                writers.values.push(value);
                writers.last.push(true);
                let before = std::mem::replace(&mut latest[key as usize], write);
                if before != NONE && before >= first {
                    writers.last[before as usize] = false;
                }
                writers.has_repeats |= writers.insert(key, value, write).is_some();
            }
        }
        Ok(writers)
    }

    /// Returns the slot that contains (key, value), or the empty slot where it belongs.
    #[inline]
    fn slot(&self, key: u32, value: i64) -> usize {
        let mask = self.slots.len() - 1;
        let word = (value as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ u64::from(key);
        let word = word.wrapping_mul(0xd6e8_feb8_6659_fd93);
        let mut at = (word >> 32) as usize & mask;
        loop {
            let slot = &self.slots[at];
            if slot.write == NONE || slot.value == value && slot.key == key {
                return at;
            }
            at = (at + 1) & mask;
        }
    }

    /// Indexes a write. Returns the earlier write of the same key and value, if any.
    fn insert(&mut self, key: u32, value: &'l Value, write: u32) -> Option<u32> {
        let Value::Int(value) = value else { return self.others.insert((key, value), write) };
        if 2 * self.txns.len() > self.slots.len() {
            self.grow();
        }
        let at = self.slot(key, *value);
        let slot = Slot { value: *value, key, write };
        let before = std::mem::replace(&mut self.slots[at], slot);
        (before.write != NONE).then_some(before.write)
    }

    fn grow(&mut self) {
        let empty = Slot { value: 0, key: 0, write: NONE };
        let fresh = vec![empty; self.slots.len() * 2];
        for slot in std::mem::replace(&mut self.slots, fresh) {
            if slot.write != NONE {
                let at = self.slot(slot.key, slot.value);
                self.slots[at] = slot;
            }
        }
    }

    #[inline]
    fn get(&self, key: u32, value: &Value) -> u32 {
        match value {
            Value::Int(value) => self.slots[self.slot(key, *value)].write,
            other => self.others.get(&(key, other)).copied().unwrap_or(NONE),
        }
    }

    /// Returns the write that completed last among a list of siblings. Returns `NONE` if `value` is not a list or some
    /// sibling was never written.
    fn newest_sibling(&self, log: &Log<'_>, key: u32, value: &Value) -> u32 {
        let Value::List(siblings) = value else { return NONE };
        let writes: Vec<u32> = siblings.iter().map(|sibling| self.get(key, sibling)).collect();
        if writes.contains(&NONE) {
            return NONE;
        }
        let ended = |write: &u32| log.txns[self.txns[*write as usize] as usize].completed;
        writes.into_iter().max_by_key(ended).unwrap_or(NONE)
    }

    /// Returns, for each read step, the ID of the write that it saw. The entry is meaningless if the read's result is
    /// unknown.
    pub fn of_reads(&mut self, log: &Log<'_>, initial: &Value) -> Vec<u32> {
        let mut found = vec![NONE; log.step_keys.len()];
        for (i, txn) in log.numbered() {
            for (at, (key, step)) in (txn.first as usize..).zip(log.steps(i)) {
                let MicroOp::Read(_, Some(value)) = step else { continue };
                let write = match self.get(key, value) {
                    NONE => self.newest_sibling(log, key, value),
                    write => write,
                };
                self.has_repeats |= value == initial && write != NONE;
                found[at] = if value == initial && write == NONE { INITIAL_WRITE } else { write };
            }
        }
        found
    }

    /// Corrects `found` for a history with repeated values, and returns its ambiguous reads.
    pub fn resolve(
        &self,
        log: &'l Log<'_>,
        initial: &Value,
        (scope, pick): (Scope, &dyn Fn(usize) -> Pick),
        found: &mut [u32],
    ) -> Vec<AmbiguousRead> {
        let mut index = SourceIndex::default();
        for (i, _) in log.numbered().filter(|(_, txn)| txn.end != TxnOutcome::Failed) {
            let keys = log.steps(i).filter(|(_, step)| matches!(step, MicroOp::Write(..)));
            for (write, (key, _)) in (self.starts[i as usize]..).zip(keys) {
                if self.last[write as usize] {
                    index.add(log, (key, self.values[write as usize]), write, i);
                }
            }
        }
        let (mut ambiguous, mut last_writer) = (Vec::new(), vec![NONE; log.keys.len()]);
        for (i, txn) in log.numbered().filter(|(_, txn)| txn.end != TxnOutcome::Failed) {
            for (at, (key, step)) in (txn.first as usize..).zip(log.steps(i)) {
                let MicroOp::Read(_, read) = step else {
                    last_writer[key as usize] = i;
                    continue;
                };
                let Some(value) = read.as_ref().filter(|_| txn.end == TxnOutcome::Ok || txn.is_cas) else {
                    continue;
                };
                let sources = index.of(log, i, (key, value), value == initial, scope);
                let has_several = |sibling| index.of(log, i, (key, sibling), false, Scope::All).count() > 1;
                let chosen = match sources.count() {
                    _ if last_writer[key as usize] == i => Pick::Skip,
                    // Only a pick may make this operation count as committed, so its read proves nothing.
                    _ if txn.end != TxnOutcome::Ok && scope == Scope::Begun => Pick::Skip,
                    0 if matches!(value, Value::List(all) if all.iter().any(has_several)) => Pick::Skip,
                    0 => continue,
                    1 => Pick::Nth(0),
                    sources => {
                        ambiguous.push(AmbiguousRead { entry: log.entry(i), key, sources });
                        pick(ambiguous.len() - 1)
                    }
                };
                found[at] = match sources.pick(log, chosen) {
                    None => SKIPPED,
                    Some(Source::Initial) => INITIAL_WRITE,
                    Some(Source::Write(write)) => write,
                };
            }
        }
        ambiguous
    }

    /// Fails on an aborted read (G1a), an intermediate read (G1b), or a read of the reader's later write.
    pub fn check(&self, log: &Log<'_>, reader: u32, step: &MicroOp, write: u32) -> Result<(), Verdict> {
        let writer = self.txns[write as usize];
        let (anomaly, reason) = match log.txns[writer as usize].end {
            _ if writer == reader => ("future-read", "that the same transaction writes only later"),
            TxnOutcome::Failed => ("G1a", "that an aborted transaction wrote"),
            _ if !self.last[write as usize] => ("G1b", "that its writer overwrote in the same transaction"),
            _ => return Ok(()),
        };
        let (from, to) = (log.entry(writer), log.entry(reader));
        let step_text = log.step(step);
        Err(Verdict::Fail(Box::new(Witness {
            anomaly: anomaly.to_string(),
            headline: format!("{step_text} read a value {reason}"),
            story: vec![
                format!("T1 is {}.", log.describe(writer)),
                format!("T2 is {}.", log.describe(reader)),
                format!("T2's step {step_text} read T1's write, a value {reason}."),
            ],
            entries: vec![from, to],
            edges: vec![WitnessEdge { from, to, why: "wr".to_string() }],
        })))
    }
}
