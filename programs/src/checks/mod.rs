//! The checks of Maelstrom's workloads. Most hand the run's history to the checkers of `squall check`.

mod final_reads;

use std::collections::BTreeMap;

use checks::__private::{Check, Finished, KeyNames, Method, Query, QueryArgs};
use checks::verdict::{self, DetailedVerdict, Verdict};
use checks::{Format, ParsedHistory};
use serde::{Deserialize, Serialize};
use sim_core::__private::{Record, counted};
use sim_core::{Call, Describe, Entry, MicroOp, Outcome, Reason, Value};

use crate::workload::kafka;
pub use final_reads::{FinalSum, RECOVERY, SetFull};

/// Every kind of request succeeds at least once, as Jepsen's `stats` requires. If not, the verdict is unknown.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Answered {}

/// Every reply to `echo` has the request's payload.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Echoes {}

/// No two `generate` requests get the same id.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct UniqueIds {}

/// The logs of the kafka workload lose, duplicate, skip and reorder no record.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct KafkaLogs {}

/// Transactions have no anomaly that the consistency models forbid.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Isolation {
    /// Consistency models, by Elle's names, such as `read-committed`. Default: `strict-serializable`.
    #[serde(default)]
    pub models: Vec<String>,
}

impl Check for Answered {
    const NAME: &'static str = "Answered";
    const SUMMARY: &'static str = "every kind of request succeeds at least once";
    const SAFETY: bool = false;

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let (names, entries) = (&run.record.methods, &run.record.history.entries);
        let mut kinds: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
        for entry in entries {
            let call = &entry.operation.call;
            let (ok, all) = kinds.entry(names.name_of(call).unwrap_or(call.name())).or_default();
            (*ok, *all) = (*ok + u64::from(entry.is_ok()), *all + 1);
        }
        // A client's own crash never succeeds.
        kinds.remove(kafka::Method::NAMES[kafka::Method::Crash as usize].0);
        let counts: Vec<String> =
            kinds.iter().map(|(kind, (ok, all))| format!("{kind} {ok} of {all}")).collect();
        match kinds.iter().find(|(_, (ok, _))| *ok == 0) {
            Some((kind, _)) => {
                verdict::unknown(format!("no {kind} succeeded: {}", first_failure(run.record, kind)))
            }
            None if kinds.is_empty() => verdict::unknown("there was no request"),
            None => verdict::pass(counts.join(", ")),
        }
    }
}

/// Says what became of the first request of a kind.
fn first_failure(record: &Record, kind: &str) -> String {
    let names = &record.methods;
    let is_of_kind = |call: &Call| names.name_of(call).unwrap_or(call.name()) == kind;
    let Some(entry) = record.history.entries.iter().find(|entry| is_of_kind(&entry.operation.call)) else {
        return String::new();
    };
    let fate = entry.answered_by.map_or_else(
        || match entry.outcome {
            Outcome::Failed(Reason::Rejected | Reason::Unreachable) => "was rejected".into(),
            _ => "got an error, or no reply in time".into(),
        },
        |node| format!("got an error or no result from {}", record.name_of(node)),
    );
    let (request, at) = (names.describe(&entry.operation), entry.invoked.as_secs_f64());
    format!("the first, {request} at {at:.3} s, {fate}; `replay` shows the program's log")
}

impl Check for Echoes {
    const NAME: &'static str = "Echoes";
    const SUMMARY: &'static str = "every reply to a program's `echo` has the request's payload";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let args = QueryArgs { model: "echo", ..QueryArgs::default() };
        let verdict =
            ask(run.record, &args, |entry| entry.operation.call = Method::Echo.call(payload(entry)));
        verdict::with_detail(verdict, "every reply has its request's payload")
    }
}

impl Check for UniqueIds {
    const NAME: &'static str = "UniqueIds";
    const SUMMARY: &'static str = "no two requests get the same id from a program's `generate`";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let args = QueryArgs { model: "unique-ids", ..QueryArgs::default() };
        let verdict =
            ask(run.record, &args, |entry| entry.operation.call = Method::Generate.call(Value::Nil));
        verdict::with_detail(verdict, &format!("{}, all different", counted(successes(run.record), "id")))
    }
}

impl Check for KafkaLogs {
    const NAME: &'static str = "KafkaLogs";
    const SUMMARY: &'static str = "a program's kafka logs lose, duplicate, skip and reorder no record";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let args = QueryArgs { model: "kafka", ..QueryArgs::default() };
        let verdict = ask(run.record, &args, |entry| {
            entry.operation.call = jepsen_call(entry);
            entry.operation.key = None;
        });
        verdict::with_detail(verdict, "no record lost, duplicated, skipped or reordered")
    }
}

impl Check for Isolation {
    const NAME: &'static str = "Isolation";
    const SUMMARY: &'static str =
        "transactions on lists or registers satisfy consistency models, as Elle judges them";

    fn validate(&self) -> Result<(), String> {
        Query::new(&QueryArgs { model: "list-append", consistency: &self.models, ..QueryArgs::default() })
            .map(drop)
    }

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let uses_registers = |entry: &Entry| matches!(&entry.operation.call, Call::Txn(steps) if steps.iter().any(|step| matches!(step, MicroOp::Write(..))));
        let strict = ["strict-serializable".to_string()];
        let models = if self.models.is_empty() { &strict } else { self.models.as_slice() };
        let mut args = QueryArgs { model: "list-append", consistency: models, ..QueryArgs::default() };
        // Maelstrom infers the order of a register's versions in this way.
        let assume = ["writes-follow-reads-keys".to_string()];
        if run.record.history.entries.iter().any(uses_registers) {
            (args.model, args.assume) = ("rw-register", &assume);
        }
        let passed = format!("{}: {}", counted(successes(run.record), "transaction"), models.join(", "));
        verdict::with_detail(ask(run.record, &args, |_| {}), &passed)
    }
}

/// Judges the run's history with a model of `squall check`, after `restate` has put each entry in that model's terms.
pub fn ask(record: &Record, args: &QueryArgs<'_>, restate: impl FnMut(&mut Entry)) -> Verdict {
    let mut history = record.history.clone();
    history.entries.iter_mut().for_each(restate);
    let keys = KeyNames::of_run(record.clients.len());
    let parsed = ParsedHistory { history, format: Format::JepsenEdn, keys, ours: true, blank: false };
    Query::new(args).map_or_else(Verdict::Unknown, |query| query.ask(&parsed).answer().verdict)
}

fn successes(record: &Record) -> u64 {
    record.history.entries.iter().filter(|entry| entry.is_ok()).count() as u64
}

fn payload(entry: &Entry) -> Value {
    if let Call::Invoke { payload, .. } = &entry.operation.call { payload.clone() } else { Value::Nil }
}

/// Returns a kafka operation as Jepsen records it: with its result among its steps.
fn jepsen_call(entry: &Entry) -> Call {
    let step = |parts: Vec<Value>| Value::List(vec![Value::List(parts)]);
    let (payload, result) = (payload(entry), entry.value().cloned());
    match kafka::Method::of(&entry.operation.call).map(|(method, _)| method) {
        Some(kafka::Method::Send) => {
            let key = Value::Int(entry.operation.key.unwrap_or_default().0 as i64);
            let record = result.map_or(payload.clone(), |offset| Value::List(vec![offset, payload]));
            Method::Send.call(step(vec!["send".into(), key, record]))
        }
        Some(kafka::Method::Poll) => {
            Method::Poll.call(step(["poll".into()].into_iter().chain(result).collect()))
        }
        Some(kafka::Method::Assign) => Method::Assign.call(payload),
        Some(kafka::Method::Rewind) => Method::Rewind.call(payload),
        Some(kafka::Method::Crash) | None => Method::Crash.call(Value::Nil),
    }
}
