//! The checks of Maelstrom's workloads. Most hand the run's history to the checkers of `squall check`.

mod answered;
mod final_reads;
pub mod lapses;
#[cfg(test)]
mod laws;
mod links;
mod majority;
#[cfg(test)]
mod majority_laws;
mod offsets;
mod transactions;

use checks::histories::{Format, KeyNames, Method, ParsedHistory};
use checks::properties::custom::{Check, Finished};
use checks::query::{Query, QueryArgs};
use checks::verdict::{self, DetailedVerdict, Verdict, Witness};
use serde::{Deserialize, Serialize};
use sim_core::records::Record;
use sim_core::types::number::counted;
use sim_core::{Answer, Call, Describe, Entry, MicroOp, Outcome, Value};

use crate::workload::kafka;
pub use answered::{Answered, node_of, slow_start};
pub use final_reads::{FinalSum, RECOVERY, SetFull};
pub use lapses::{Challenge, Lapse, lapses, refused_calls};
pub use majority::{MajorityDecides, MajorityServes, expects_refusals};

/// Every reply to `echo` has the request's payload.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Echoes {}

/// No two `generate` requests get the same id.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct UniqueIds {}

/// The logs of the kafka workload lose, duplicate, skip and reorder no record, and list the offsets that were
/// committed.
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

impl Check for Echoes {
    const NAME: &'static str = "Echoes";
    const SUMMARY: &'static str = "every reply to a program's `echo` has the request's payload";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let args = QueryArgs { model: "echo", ..QueryArgs::default() };
        let verdict =
            ask(run.record, &args, |entry| entry.operation.call = Method::Echo.call(payload(entry)));
        verdict::told(verdict, "every reply has its request's payload")
    }
}

impl Check for UniqueIds {
    const NAME: &'static str = "UniqueIds";
    const SUMMARY: &'static str = "no two requests get the same id from a program's `generate`";

    fn judge(&self, run: &Finished<'_>) -> DetailedVerdict {
        let args = QueryArgs { model: "unique-ids", ..QueryArgs::default() };
        let verdict =
            ask(run.record, &args, |entry| entry.operation.call = Method::Generate.call(Value::Nil));
        verdict::told(verdict, &format!("{}, all different", counted(successes(run.record), "id")))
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
        let verdict = or_else(verdict, || {
            offsets::wrong_commit(run.record).or_else(|| offsets::unseen_record(run.record, true))
        });
        verdict::told(verdict, "no record lost, duplicated, skipped or reordered")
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
        let more =
            || transactions::garbage_read(run.record).or_else(|| transactions::dirty_write(run.record));
        verdict::told(or_else(ask(run.record, &args, |_| {}), more), &passed)
    }
}

/// Judges the run's history with a model of `squall check`, after `restate` has put each entry in that model's terms.
pub fn ask(record: &Record, args: &QueryArgs<'_>, restate: impl FnMut(&mut Entry)) -> Verdict {
    let mut history = record.history.clone();
    history.entries.iter_mut().for_each(restate);
    let keys = KeyNames::of_run(record.clients.len());
    let parsed = ParsedHistory {
        history,
        format: Format::JepsenEdn,
        keys,
        ours: true,
        blank: false,
        doubts: Vec::new(),
    };
    Query::new(args).map_or_else(Verdict::Unknown, |query| query.ask(&parsed).answer().verdict)
}

/// Looks for another anomaly, unless the verdict has one.
fn or_else(verdict: Verdict, find: impl FnOnce() -> Option<Witness>) -> Verdict {
    if verdict.is_fail() { verdict } else { find().map(Box::new).map_or(verdict, Verdict::Fail) }
}

/// Returns a witness whose story is its operations.
fn witness(record: &Record, anomaly: &str, headline: String, entries: Vec<usize>) -> Witness {
    let line = |index: &usize| {
        let (entry, node) = (&record.history.entries[*index], final_reads::server(record, *index));
        let mut operation = entry.operation.clone();
        if let Outcome::Ok(Answer::Txn(steps)) = &entry.outcome {
            operation.call = Call::Txn(steps.clone());
        }
        let result = entry
            .value()
            .map(|value| format!(": {}", files::shortened(&value.to_string(), 200)))
            .unwrap_or_default();
        format!(
            "At {:.4} s, {node} served {}{result}.",
            entry.invoked.as_secs_f64(),
            record.methods.describe(&operation)
        )
    };
    Witness {
        anomaly: anomaly.into(),
        headline,
        story: entries.iter().map(line).collect(),
        entries,
        edges: Vec::new(),
    }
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
