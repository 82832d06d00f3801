//! Accumulates samples of replicas: their differences, and the intervals in which they agreed on a value.

use sim_core::collections::{FxIndexMap, FxIndexSet};
use sim_core::records::{ConvergedInterval, Record};
use sim_core::{Key, Measure, Peer, Time};

use crate::interface::{Contents, Replicas};

/// The samples of one run.
#[derive(Default)]
pub struct Convergence {
    behind: Vec<Measure>,
    versions: Vec<Measure>,
    unsettled: Vec<Measure>,
    /// Samples that captured every object in the system, with their times.
    complete: Vec<(Time, Contents)>,
    open: FxIndexMap<Option<Key>, ConvergedInterval>,
    closed: Vec<ConvergedInterval>,
}

impl Convergence {
    /// Adds a sample that captured every object in the system.
    pub fn add_contents(&mut self, at: Time, contents: Contents) {
        self.complete.push((at, contents));
    }

    /// Adds a comparison of the replicas. `all_up` is true if no node was down.
    pub fn compare(&mut self, at: Time, all_up: bool, found: Replicas) {
        let number = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
        self.unsettled.push(Measure { at, node: Peer::node(0), value: number(found.unsettled) });
        for (node, state) in found.states {
            self.behind.push(Measure { at, node, value: number(state.behind) });
            self.versions.push(Measure { at, node, value: number(state.versions) });
        }
        let (open, mut agreed) = (&mut self.open, found.agreed);
        if found.unsettled == 0 && all_up && agreed.len() < open.len() {
            let there: FxIndexSet<Option<Key>> = agreed.iter().map(|(key, _)| *key).collect();
            agreed.extend(open.keys().filter(|key| !there.contains(*key)).map(|key| (*key, Vec::new())));
        }
        for (key, values) in agreed {
            match open.get_mut(&key) {
                Some(same) if same.values == values => same.until = at,
                _ => self
                    .closed
                    .extend(open.insert(key, ConvergedInterval { key, values, from: at, until: at })),
            }
        }
        self.closed
            .extend(open.extract_if(.., |_, interval| interval.until < at).map(|(_, interval)| interval));
    }

    /// Adds the samples that captured every object to the list of agreed values. A key that clients wrote but that no
    /// replica stored is recorded as empty.
    fn add_complete(&mut self, record: &Record) {
        if self.complete.is_empty() {
            return;
        }
        let mut written: FxIndexMap<Option<Key>, Time> = FxIndexMap::default();
        for entry in record.history.entries.iter().filter(|e| e.is_ok() && !e.operation.call.is_read_only()) {
            written.entry(entry.operation.key).or_insert(entry.completed);
        }
        for (at, held) in std::mem::take(&mut self.complete) {
            let mut held: FxIndexMap<_, _> = held.into_iter().collect();
            for (key, _) in written.iter().filter(|(_, since)| **since <= at) {
                held.entry(*key).or_default();
            }
            held.retain(|key, _| self.open.get(key).is_none_or(|agreed| agreed.from > at));
            self.closed.extend(held.into_iter().map(|(key, values)| ConvergedInterval {
                key,
                values,
                from: at,
                until: at,
            }));
        }
    }

    /// Writes the agreed values into the record, and the measures if the comparisons were periodic.
    pub fn write_to(mut self, record: &mut Record, is_periodic: bool) {
        self.add_complete(record);
        if is_periodic {
            let lists = [
                ("replica_behind", self.behind),
                ("replica_versions", self.versions),
                ("replicas_unsettled", self.unsettled),
            ];
            for (name, list) in lists.into_iter().filter(|(_, list)| !list.is_empty()) {
                record.measures.insert(name.to_string(), list);
            }
        }
        self.closed.extend(self.open.into_values());
        self.closed.sort_by_cached_key(|agreed| (agreed.from, agreed.key));
        record.agreed = self.closed;
    }
}
