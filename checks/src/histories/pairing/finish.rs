//! The last stage of reading a history: normalizes keys, timestamps and event positions once all events are paired.

use sim_core::{Answer, Call, Entry, History, MicroOp, Outcome, Time, Value};

use super::{HistoryBuilder, order};
use crate::histories::clock::Clock;
use crate::histories::independent_keys::{self, Tuples};
use crate::histories::keys::{self, KeyNames, final_key};
use crate::histories::repairs::Repairs;
use crate::histories::syntax::scan::ParseError;

/// A parsed history with metadata about its file.
pub(crate) struct Assembled {
    pub(crate) history: History,
    pub(crate) names: KeyNames,
    /// Byte offset of each operation in the file, if the caller requested offsets.
    pub(crate) offsets: Vec<usize>,
    /// Byte offsets of the operations with `:final? true`.
    pub(crate) finals: Vec<usize>,
    pub(crate) repairs: Repairs,
    /// The unit of the file's timestamps. The history's times are converted to nanoseconds.
    pub(crate) clock: Clock,
    /// The names of clients that are identified by name. Their process numbers start at
    /// [`NAMED_FROM`](super::NAMED_FROM).
    pub(crate) clients: Vec<Box<str>>,
}

impl HistoryBuilder {
    /// Processes any buffered events and returns the finished history.
    pub(crate) fn finish(mut self) -> Result<Assembled, ParseError> {
        if let Some((by, events)) = self.sorting.take() {
            order::sorted(events, by).iter_mut().try_for_each(|event| self.next(event))?;
        }
        if let Tuples::Undecided(waiting) = &self.tuples {
            self.decide(independent_keys::decide_at_eof(waiting))?;
        }
        Ok(self.history())
    }

    /// Normalizes the paired entries into the final history.
    fn history(self) -> Assembled {
        let mut repairs = Repairs { orphans: self.orphans.len(), ..self.repairs };
        if matches!(self.tuples, Tuples::Yes) {
            repairs.keyless = self.entries.iter().filter(|entry| entry.operation.key.is_none()).count();
        }
        let (names, shift) = self.keys.finish();
        let early = self.orphans.len() as u64;
        let mut entries = self.entries;
        let (mut places, mut orphan_places) = self.offsets.unwrap_or_default();
        if early > 0 {
            for entry in &mut entries {
                entry.invoked_index = entry.invoked_index.saturating_add(early);
                entry.completed_index = entry.completed_index.saturating_add(early);
            }
            let mut orphans = self.orphans;
            for (index, orphan) in orphans.iter_mut().enumerate() {
                orphan.invoked_index = index as u64;
                orphan.completed_index = orphan.completed_index.saturating_add(early);
            }
            orphans.append(&mut entries);
            orphan_places.append(&mut places);
            (entries, places) = (orphans, orphan_places);
        }
        let clock = if self.dialect.is_native { Clock::Nanoseconds } else { self.order_check.clock() };
        repairs.has_some_times = !self.dialect.is_native && self.order_check.has_some_times();
        if repairs.has_some_times {
            entries.iter_mut().for_each(forget_times);
        } else if clock.unit() > 1 {
            entries.iter_mut().for_each(|entry| scale_to_ns(entry, clock.unit()));
        }
        if self.nameless.events > 2 && !self.dialect.by_node {
            (repairs.nameless, repairs.all_nameless) = (self.nameless.events, !self.nameless.has_others);
        }
        if self.dialect.is_native && !entries.is_sorted_by_key(|entry| entry.invoked_index) {
            let mut order: Vec<usize> = (0..places.len()).collect();
            order.sort_by_key(|&index| entries[index].invoked_index);
            places = order.into_iter().map(|index| places[index]).collect();
            entries.sort_by_key(|entry| entry.invoked_index);
        }
        if !names.is_empty() && shift > 0 {
            entries.iter_mut().for_each(|entry| renumber_keys(entry, shift));
        }
        if !self.dialect.is_native && reads_lists(&entries) {
            entries.iter_mut().for_each(as_set);
        }
        let clients: Vec<_> = self.named.into_keys().collect();
        Assembled {
            history: History { entries },
            names,
            offsets: places,
            finals: self.finals,
            repairs,
            clock,
            clients,
        }
    }
}

/// Replaces an entry's timestamps with its event positions.
fn forget_times(entry: &mut Entry) {
    entry.invoked = Time(entry.invoked_index);
    entry.completed = Time(entry.completed_index);
}

fn scale_to_ns(entry: &mut Entry, unit: u64) {
    for time in [&mut entry.invoked, &mut entry.completed] {
        *time = Time(time.0.saturating_mul(unit));
    }
}

fn renumber_keys(entry: &mut Entry, shift: u64) {
    let settle_steps = |steps: &mut Vec<MicroOp>| {
        for step in steps {
            match step {
                MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _) => {
                    *key = final_key(*key, shift)
                }
            }
        }
    };
    if let Some(key) = &mut entry.operation.key {
        *key = keys::final_key(*key, shift);
    }
    if let Call::Txn(steps) = &mut entry.operation.call {
        settle_steps(steps);
    }
    if let Outcome::Ok(Answer::Txn(steps)) = &mut entry.outcome {
        settle_steps(steps);
    }
}

/// Returns whether some read returned a list. If so, `:add` means insertion into a set instead of addition to a
/// counter.
fn reads_lists(entries: &[Entry]) -> bool {
    let adds = entries.iter().any(|entry| matches!(entry.operation.call, Call::Add(_)));
    adds && entries
        .iter()
        .any(|entry| entry.operation.call == Call::Read && matches!(entry.value(), Some(Value::List(_))))
}

fn as_set(entry: &mut Entry) {
    if let Call::Add(element) = entry.operation.call {
        entry.operation.call = Call::Insert(Value::Int(element));
    }
}
