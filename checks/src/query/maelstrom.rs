//! Support for Maelstrom's workloads: some have dedicated checkers, and the rest are aliases of other models.

use sim_core::{Call, History, Value};

use super::QueryResult;
use crate::consistency::workloads::{final_sum, kafka, replies, set_full};
use crate::histories::Method;
use crate::verdict::Verdict;

/// The workloads of Maelstrom, each with its guarantee. `--model` takes these names and those of [`super::CATALOGUE`].
pub const MAELSTROM_WORKLOADS: &[(&str, &str)] = &[
    ("echo", "Every reply contains the payload of its request"),
    ("unique-ids", "No two operations receive the same ID"),
    ("broadcast", "No broadcast message is lost: set-full, but a read may repeat a message"),
    ("g-set", "No element of a grow-only set is lost: set-full, but a read may repeat an element"),
    ("g-counter", "Every final read of a counter returns the sum of the additions"),
    ("pn-counter", "The same as g-counter, with negative additions too"),
    ("lin-kv", "Linearizability of read, write and compare-and-set by key: key-value, starting at nil"),
    ("kafka", "Logs with offsets: no record is lost, duplicated, skipped or reordered"),
    ("txn-list-append", "Another name of list-append"),
    ("txn-rw-register", "Another name of rw-register"),
];

/// Returns the model that checks a Maelstrom workload. Returns any other name unchanged.
pub(super) fn model_of(name: &str) -> &str {
    match name {
        "broadcast" | "g-set" => "set-full",
        "lin-kv" => "key-value",
        "txn-list-append" => "list-append",
        "txn-rw-register" => "rw-register",
        other => other,
    }
}

/// Runs the set-full check as Maelstrom does, allowing a read to repeat an element.
pub(super) fn grow_only_set(history: &History) -> QueryResult {
    let (elements, verdict) = set_full::check(history, false);
    if elements.duplicated == 0 || elements.lost > 0 || elements.phantom > 0 {
        return verdict.into();
    }
    let note =
        format!("elements that a read repeated: {}; --model set-full rejects them", elements.duplicated);
    QueryResult { notes: vec![note], ..Verdict::Pass.into() }
}

/// A checker that only Maelstrom's workloads use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Checker {
    Echo,
    UniqueIds,
    FinalSum,
    Kafka,
}

impl Checker {
    pub(super) fn named(name: &str) -> Option<Checker> {
        match name {
            "echo" => Some(Checker::Echo),
            "unique-ids" => Some(Checker::UniqueIds),
            "g-counter" | "pn-counter" => Some(Checker::FinalSum),
            "kafka" => Some(Checker::Kafka),
            _ => None,
        }
    }

    /// Returns the checker's display name and its supported operations, for error messages.
    pub(super) fn operations(self) -> (&'static str, &'static str) {
        match self {
            Checker::Echo => ("echo", "echo"),
            Checker::UniqueIds => ("unique-ids", "generate"),
            Checker::FinalSum => ("a counter", "add, read"),
            Checker::Kafka => ("kafka", "send, poll, transactions of both, assign, subscribe, crash"),
        }
    }

    pub(super) fn accepts(self, call: &Call) -> bool {
        let method = Method::of(call).map(|(method, _)| method);
        match self {
            Checker::Echo => method == Some(Method::Echo),
            Checker::UniqueIds => method == Some(Method::Generate),
            Checker::FinalSum => matches!(call, Call::Add(_) | Call::Read),
            Checker::Kafka => method.is_some_and(Method::is_kafka) || *call == Call::Txn(Vec::new()),
        }
    }

    pub(super) fn check(self, history: &History, final_reads: &[usize], initial: &Value) -> QueryResult {
        match self {
            Checker::Echo => replies::echo(history).into(),
            Checker::UniqueIds => replies::unique_ids(history).into(),
            Checker::FinalSum => {
                final_sum::check(history, final_reads, if let Value::Int(n) = initial { *n } else { 0 })
                    .into()
            }
            Checker::Kafka => kafka::check(history),
        }
    }
}
