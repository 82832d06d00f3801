//! The last stage of reading a history: normalizes keys, timestamps and event positions once all events are paired.

use sim_core::history::{Answer, Entry, History, Outcome};
use sim_core::lists::{CollectVec as _, Order as _};
use sim_core::time::Time;
use sim_core::value::{Call, Micro, Value};

use super::assemble::Assembly;
use super::clock::Clock;
use super::keys::{self, KeyNames, settled};
use super::order;
use super::repairs::Repairs;
use super::scan::Fault;
use super::tuples::{self, Tuples};

/// A parsed history with metadata about its file.
pub(super) struct Assembled {
    pub(super) history: History,
    pub(super) names: KeyNames,
    /// Byte offset of each operation in the file, if the caller requested offsets.
    pub(super) places: Vec<usize>,
    /// Byte offsets of the operations with `:final? true`.
    pub(super) finals: Vec<usize>,
    pub(super) repairs: Repairs,
    /// The unit of the file's timestamps. The history's times are converted to nanoseconds.
    pub(super) clock: Clock,
    /// The names of clients that are identified by name. Their process numbers start at
    /// [`NAMED_FROM`](super::assemble::NAMED_FROM).
    pub(super) clients: Vec<Box<str>>,
}

impl Assembly {
    /// Processes any buffered events and returns the finished history.
    pub(super) fn finish(mut self) -> Result<Assembled, Fault> {
        if let Some((by, events)) = self.sorting.take() {
            order::sorted(events, by).iter_mut().try_for_each(|event| self.next(event))?;
        }
        if let Tuples::Perhaps(waiting) = &self.tuples {
            self.decide(tuples::at_the_end(waiting))?;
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
        let (mut places, mut orphan_places) = self.places.unwrap_or_default();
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
        let clock = if self.dialect.ours { Clock::Nanoseconds } else { self.watch.clock() };
        repairs.has_some_times = !self.dialect.ours && self.watch.has_some_times();
        if repairs.has_some_times {
            entries.iter_mut().for_each(forget_times);
        } else if clock.unit() > 1 {
            entries.iter_mut().for_each(|entry| count_nanoseconds(entry, clock.unit()));
        }
        if self.nameless.events > 2 && !self.dialect.by_node {
            (repairs.nameless, repairs.all_nameless) = (self.nameless.events, !self.nameless.has_others);
        }
        if self.dialect.ours && !entries.is_sorted_by_key(|entry| entry.invoked_index) {
            let mut order: Vec<usize> = (0..places.len()).collect_vec();
            order.order_by_key(|&index| entries[index].invoked_index);
            places = order.into_iter().map(|index| places[index]).collect_vec();
            entries.order_by_key(|entry| entry.invoked_index);
        }
        if !names.is_empty() && shift > 0 {
            entries.iter_mut().for_each(|entry| settle(entry, shift));
        }
        if !self.dialect.ours && reads_lists(&entries) {
            entries.iter_mut().for_each(as_set);
        }
        let clients = self.named.into_keys().collect_vec();
        Assembled {
            history: History { entries },
            names,
            places,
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

fn count_nanoseconds(entry: &mut Entry, unit: u64) {
    for time in [&mut entry.invoked, &mut entry.completed] {
        *time = Time(time.0.saturating_mul(unit));
    }
}

fn settle(entry: &mut Entry, shift: u64) {
    let settle_steps = |steps: &mut Vec<Micro>| {
        for step in steps {
            match step {
                Micro::Append(key, _) | Micro::Write(key, _) | Micro::Read(key, _) => {
                    *key = settled(*key, shift)
                }
            }
        }
    };
    if let Some(key) = &mut entry.operation.key {
        *key = keys::settled(*key, shift);
    }
    if let Call::Txn(steps) = &mut entry.operation.call {
        settle_steps(steps);
    }
    if let Outcome::Ok(Answer::Txn(steps)) = &mut entry.outcome {
        settle_steps(steps);
    }
}

/// Returns whether `:add` means set insertion, which is the case if some read returned a list.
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
