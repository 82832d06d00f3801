//! Identifies the operations, keys, log entries and nodes that a violation involves.

use std::collections::{BTreeMap, BTreeSet};

use checks::verdict::{Verdict, Witness};
use sim_core::collections::FxIndexSet;
use sim_core::records::recording::Field;
use sim_core::{Answer, Call, Entry, Key, MicroOp, Outcome, Peer, Record, SimDuration, Time, Value};

use crate::format::run_checks::CheckResult;
use crate::format::schema::CheckSpec;
use crate::format::validated::ValidScenario;
use crate::runner::involved::involved;
use crate::runner::{self, panics};

/// Maximum number of operations in an explanation.
const OPERATIONS_MAX: usize = 4;

/// The category of a violation, which determines how it is explained.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A model invariant was violated.
    Invariant,
    Panic,
    /// Clients received inconsistent replies.
    Replies,
    /// Too many operations failed.
    Failures,
    /// Leaders changed too often.
    Leaders,
    /// A measurement was out of bounds.
    Measure,
    /// Replicas did not converge.
    Replicas,
}

/// The operations, keys, nodes and log entries that a violation involves.
#[derive(Clone, Debug)]
pub(super) struct Subject {
    pub(super) kind: Kind,
    /// Indexes of the relevant operations in the history.
    pub(super) operations: Vec<usize>,
    /// Keys that the relevant operations access.
    pub(super) keys: Vec<Option<Key>>,
    /// Nodes named in the violation's message.
    pub(super) nodes: Vec<String>,
    /// Indexes of the log entries named in the violation's message.
    pub(super) entries: Vec<u64>,
    /// Name, node, value and time of a representative out-of-bounds measurement.
    pub(super) measure: Option<(String, usize, i64, Time)>,
}

impl Subject {
    /// Determines the subject of a failed check.
    pub(super) fn of(loaded: &ValidScenario, outcome: &runner::Outcome, failed: &CheckResult) -> Subject {
        let (scenario, record) = (&loaded.scenario, &outcome.record);
        let spec = scenario.all_checks().find(|spec| spec.name() == failed.name);
        let witness = match &failed.verdict {
            Verdict::Fail(witness) => (**witness).clone(),
            _ => Witness::default(),
        };
        let mut subject = Subject {
            kind: Kind::Replies,
            operations: Vec::new(),
            keys: Vec::new(),
            nodes: Vec::new(),
            entries: Vec::new(),
            measure: None,
        };
        let not_ok = |from: Time, until: Time| {
            let entries = record.history.entries.iter().enumerate();
            let mut failed =
                entries.filter(move |(_, entry)| !entry.is_ok() && (from..until).contains(&entry.invoked));
            failed.next().map(|(index, _)| index)
        };
        match spec {
            None if failed.name == panics::CHECK => subject.kind = Kind::Panic,
            Some(CheckSpec::Invariants) => {
                subject.kind = Kind::Invariant;
                let involved = involved(loaded, outcome);
                subject.nodes = involved.nodes.iter().map(|node| record.name_of(*node)).collect();
                subject.entries = involved.entries;
            }
            Some(CheckSpec::Steady(_)) => subject.kind = Kind::Leaders,
            Some(CheckSpec::Agrees(_)) => {
                subject.kind = Kind::Replicas;
                subject.nodes = first_behind(record).map(|node| record.name_of(node)).into_iter().collect();
            }
            Some(CheckSpec::Share { from, until, .. }) => {
                subject.kind = Kind::Failures;
                subject.operations = not_ok(Time::ZERO + *from, Time::ZERO + *until).into_iter().collect();
            }
            Some(CheckSpec::Metric(name, _, max)) => subject.pick_measurement(record, name, *max),
            Some(spec) if spec.is_aggregate() => {
                subject.kind = Kind::Failures;
                subject.operations = witness.entries.first().copied().into_iter().collect();
            }
            _ => subject.operations = representative_ops(&record.history.entries, &witness.entries),
        }
        subject.add_origins(&record.history.entries);
        for entry in subject.operations.iter().filter_map(|index| record.history.entries.get(*index)) {
            for key in keys(entry) {
                if !subject.keys.contains(&key) {
                    subject.keys.push(key);
                }
            }
        }
        subject
    }

    /// For each value that the subject's reads returned, adds the operation that wrote it. If the only operation
    /// returned a list, does so for the first duplicate in that list.
    fn add_origins(&mut self, all: &[Entry]) {
        let reads =
            self.operations.iter().filter_map(|index| all.get(*index)).filter(|_| self.kind == Kind::Replies);
        let sought = |read: &Entry| match returned_value(read) {
            Some(Value::List(values)) if self.operations.len() == 1 => {
                let mut seen = FxIndexSet::default();
                values.iter().find(|value| !seen.insert(*value)).cloned()
            }
            Some(Value::List(_) | Value::Nil) | None => None,
            Some(value) if read.operation.call.is_read_only() => Some(value.clone()),
            Some(_) => None,
        };
        let sought: Vec<(Option<Key>, Value)> =
            reads.filter_map(|read| Some((read.operation.key, sought(read)?))).collect();
        let wrote = |(key, value): &(Option<Key>, Value)| {
            all.iter().position(|entry| entry.operation.key == *key && written_value(entry) == Some(value))
        };
        for index in sought.iter().filter_map(wrote) {
            if !self.operations.contains(&index) {
                self.operations.push(index);
            }
        }
        self.operations.sort();
    }

    /// Selects a representative measurement or operation for an out-of-bounds metric.
    fn pick_measurement(&mut self, record: &Record, metric: &str, max: f64) {
        self.kind = Kind::Measure;
        let measures = |name: &str| record.measures.get(name).map_or(&[][..], Vec::as_slice);
        if metric.starts_with("task_ms") {
            let mut first_done: BTreeMap<i64, Time> = BTreeMap::new();
            for measure in measures("task_done") {
                first_done.entry(measure.value).or_insert(measure.at);
            }
            let done = |entry: &Entry| match &entry.operation.call {
                Call::Enqueue(Value::Int(task)) => first_done.get(task),
                _ => None,
            };
            let entries = record.history.entries.iter().enumerate();
            let took = entries.filter_map(|(index, entry)| Some((done(entry)?.since(entry.invoked), index)));
            self.operations = took.max().map(|(_, index)| index).into_iter().collect();
            return;
        }
        let name = match metric.strip_prefix("measure_").and_then(|name| name.rsplit_once('_')) {
            Some((name, _)) => name,
            None if metric.starts_with("false_positive") => "declared_dead",
            None => metric,
        };
        let targets = record.faults.iter().flat_map(|fault| &fault.targets);
        let faulty: BTreeSet<i64> =
            targets.filter(|peer| !peer.is_client()).map(|peer| peer.raw().into()).collect();
        let found = if name == "declared_dead" {
            measures(name).iter().find(|measure| !faulty.contains(&measure.value))
        } else {
            let beyond = measures(name).iter().find(|measure| measure.value as f64 > max);
            beyond.or_else(|| measures(name).iter().max_by_key(|measure| measure.value))
        };
        self.measure = found.map(|sample| (name.to_string(), sample.node.index(), sample.value, sample.at));
    }

    /// Returns the values that the subject's operations wrote or read.
    pub(super) fn values(&self, all: &[Entry]) -> Vec<Value> {
        let entries = self.operations.iter().filter_map(|index| all.get(*index));
        entries
            .flat_map(|entry| written_value(entry).into_iter().chain(returned_value(entry)))
            .cloned()
            .collect()
    }

    /// Returns whether a node's field is relevant to the violation.
    pub(super) fn is_relevant(&self, field: &Field) -> bool {
        match self.kind {
            Kind::Invariant => {
                field.item.is_empty() || field.index.is_some_and(|index| self.entries.contains(&index))
            }
            _ => field.index.is_none(),
        }
    }
}

/// Returns the lowest-numbered replica that is still behind the others at the end of the run.
fn first_behind(record: &Record) -> Option<Peer> {
    let end = record.measures.get("replicas_unsettled")?.last()?.at;
    let behind = record.measures.get("replica_behind")?.iter();
    behind.filter(|measure| measure.at == end && measure.value > 0).map(|measure| measure.node).min()
}

/// Picks representative operations from a violation that involves many: the last few to complete, plus the slowest of
/// the rest if it took over a second.
fn representative_ops(all: &[Entry], indexes: &[usize]) -> Vec<usize> {
    if indexes.len() <= OPERATIONS_MAX {
        return indexes.to_vec();
    }
    let mut last: Vec<usize> = indexes.iter().copied().filter(|index| all[*index].is_ok()).collect();
    last.sort_by_key(|index| all[*index].completed);
    let took = |index: &usize| all[*index].completed.since(all[*index].invoked);
    let mut picked = last.split_off(last.len().saturating_sub(OPERATIONS_MAX - 1));
    picked.extend(
        last.into_iter().max_by_key(|index| took(index)).filter(|index| took(index) > SimDuration::secs(1)),
    );
    picked.sort_by_key(|index| all[*index].invoked);
    picked
}

/// Returns the keys that an operation accesses.
fn keys(entry: &Entry) -> Vec<Option<Key>> {
    match &entry.operation.call {
        Call::Txn(steps) => steps
            .iter()
            .map(|step| match step {
                MicroOp::Append(key, _) | MicroOp::Write(key, _) | MicroOp::Read(key, _) => Some(*key),
            })
            .collect::<Vec<_>>(),
        _ => vec![entry.operation.key],
    }
}

/// Returns the value that an operation writes, if any.
pub(super) fn written_value(entry: &Entry) -> Option<&Value> {
    entry.operation.call.value()
}

/// Returns the value in an operation's successful reply, if any.
pub(super) fn returned_value(entry: &Entry) -> Option<&Value> {
    match &entry.outcome {
        Outcome::Ok(Answer::Value(value)) => Some(value),
        _ => None,
    }
}
