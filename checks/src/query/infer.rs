//! Infers the model to check from the operations in a history.

use sim_core::{Answer, Call, Entry, MicroOp, Outcome, Value};

use super::maelstrom::Checker;
use crate::histories::{FileDetails, Format, Method, ParsedHistory};

/// The models that fit the operations of a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inference {
    /// The model that such operations are usually checked with; `None` if several are equally usual, or none fits.
    pub model: Option<&'static str>,
    /// Other models with the same operations and a different guarantee.
    pub alternatives: Vec<&'static str>,
}

/// Infers the model of a history. `spelling` reads the file again for details such as final-read markers, and is called
/// only if the operations alone do not determine the model.
#[must_use]
pub fn infer(foreign: &ParsedHistory, spelling: impl FnOnce() -> FileDetails) -> Inference {
    let entries = &foreign.history.entries;
    let any = |test: &dyn Fn(&Call) -> bool| entries.iter().any(|entry| test(&entry.operation.call));
    let uses = |checker: Checker| any(&|call| Method::of(call).is_some() && checker.accepts(call));
    let (model, alternatives): (_, &[&str]) = match foreign.format {
        Format::PorcupineEtcd => (Some("register"), &[]),
        Format::PorcupineKv => (Some("key-value"), &[]),
        _ if uses(Checker::Echo) => (Some("echo"), &[]),
        _ if uses(Checker::UniqueIds) => (Some("unique-ids"), &[]),
        _ if any(&|call| Method::of(call).is_some_and(|(method, _)| method.has_steps())) => {
            (Some("kafka"), &[])
        }
        // Method 0 is Jepsen's `:transfer`, except in histories that Squall wrote, where it is a call to a service.
        _ if !foreign.ours && any(&|call| matches!(call, Call::Invoke { method: 0, .. })) => {
            (Some("bank"), &[])
        }
        _ if any(&|call| matches!(call, Call::Txn(_))) => transactions(entries, spelling),
        _ if any(&|call| matches!(call, Call::Enqueue(_) | Call::Dequeue)) => {
            (Some("queue"), &["priority-queue"])
        }
        _ if any(&|call| matches!(call, Call::Push(_) | Call::Pop)) => (Some("stack"), &[]),
        _ if any(&|call| matches!(call, Call::Acquire | Call::Release)) => (Some("mutex"), &[]),
        _ if any(&|call| matches!(call, Call::Remove(_) | Call::Contains(_))) => (Some("set"), &[]),
        _ if any(&|call| matches!(call, Call::Insert(_))) => match spelling().function.as_deref() {
            Some("broadcast") => (Some("broadcast"), &[]),
            Some("add") => (Some("set-full"), &["set"]),
            _ => (Some("set"), &["set-full"]),
        },
        _ if any(&|call| matches!(call, Call::Add(_))) => counter(entries, &spelling()),
        _ if any(&|call| matches!(call, Call::Write(_) | Call::Cas { .. } | Call::Delete)) => {
            (registers(entries), &[])
        }
        _ if any(&|call| matches!(call, Call::Append(_))) => match reads_lists(entries) {
            true => (Some("log"), &["delivery", "list-append"]),
            false if entries.iter().any(is_ok_read) => (registers(entries), &[]),
            false => (None, &["log", "key-value"]),
        },
        _ if any(&|call| *call == Call::Read) => (None, &["register", "set", "counter", "log"]),
        _ => (None, &[]),
    };
    Inference { model, alternatives: alternatives.to_vec() }
}

type Choice = (Option<&'static str>, &'static [&'static str]);

fn registers(entries: &[Entry]) -> Option<&'static str> {
    Some(if entries.iter().any(|entry| entry.operation.key.is_some()) { "key-value" } else { "register" })
}

/// Chooses among the counter models of Jepsen, Knossos and Maelstrom, whose guarantees differ. Only Maelstrom marks its
/// final reads.
fn counter(entries: &[Entry], spelling: &FileDetails) -> Choice {
    let decrements = entries.iter().any(|entry| matches!(entry.operation.call, Call::Add(..0)));
    match (spelling.final_reads.is_empty(), decrements) {
        (false, false) => (Some("g-counter"), &["counter", "counter-bounds"]),
        (false, true) => (Some("pn-counter"), &["counter", "counter-bounds"]),
        _ if !entries.iter().any(is_ok_read) => {
            (None, &["counter", "counter-bounds", "pn-counter", "set-full"])
        }
        (true, false) => (None, &["counter", "counter-bounds", "g-counter"]),
        (true, true) => (None, &["counter", "counter-bounds", "pn-counter"]),
    }
}

fn transactions(entries: &[Entry], spelling: impl FnOnce() -> FileDetails) -> Choice {
    let steps = || {
        entries.iter().flat_map(|entry| match (&entry.outcome, &entry.operation.call) {
            (Outcome::Ok(Answer::Txn(steps)), _) | (_, Call::Txn(steps)) => steps.as_slice(),
            _ => &[],
        })
    };
    if steps().any(|step| matches!(step, MicroOp::Append(..))) {
        (Some("list-append"), &[])
    } else if spelling().has_knossos_steps {
        (Some("multi-register"), &["rw-register"])
    } else if steps().any(|step| matches!(step, MicroOp::Write(..))) {
        (Some("rw-register"), &["multi-register", "bank"])
    } else if steps().any(|step| matches!(step, MicroOp::Read(_, Some(Value::List(_))))) {
        (Some("list-append"), &[])
    } else if steps().any(|step| matches!(step, MicroOp::Read(_, Some(value)) if *value != Value::Nil)) {
        (Some("rw-register"), &["multi-register"])
    } else {
        (None, &["list-append", "rw-register", "multi-register"])
    }
}

fn is_ok_read(entry: &Entry) -> bool {
    entry.operation.call == Call::Read && entry.is_ok()
}

fn reads_lists(entries: &[Entry]) -> bool {
    entries.iter().any(|entry| is_ok_read(entry) && matches!(entry.value(), Some(Value::List(_))))
}
