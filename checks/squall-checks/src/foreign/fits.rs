//! Checks that a model supports every operation of a history. An unsupported operation would be skipped or make the
//! verdict meaningless.

use sim_core::history::{Answer, Entry, Outcome};
use sim_core::value::{Call, Micro};

use super::maelstrom::Checker;
use super::workload::Workload as Invariant;
use super::{Level, Subject};
use crate::format::{Foreign, Method, as_written};
use crate::linearizability::Model;
use crate::transactions::Workload;

/// An operation that the chosen model does not support.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Misfit {
    /// Index of the operation in the history. [`crate::format::operation_line`] maps it to a line of the file.
    pub operation: usize,
    /// An error message that lists the supported operations.
    pub reason: String,
}

impl super::Question {
    /// Returns the first operation that the model does not support, or `None` if it supports all of them.
    #[must_use]
    pub fn misfit(&self, foreign: &Foreign) -> Option<Misfit> {
        self.misfit_called(foreign, |_| None)
    }

    /// Like `misfit`, but the message uses the file's name for the operation. `word` looks that name up by operation
    /// index.
    #[must_use]
    pub fn misfit_called(
        &self,
        foreign: &Foreign,
        word: impl FnOnce(usize) -> Option<String>,
    ) -> Option<Misfit> {
        let (name, has) = match &self.subject {
            Subject::Objects(_, levels) if levels.iter().any(|level| level.is_of_registers()) => {
                ("a register", "read, write, cas, delete, append, txn")
            }
            Subject::Objects(model, _) => operations(*model),
            Subject::Transactions(options, _) if options.workload == Workload::ListAppend => {
                ("list-append", "transactions of appends and reads, append, read")
            }
            Subject::Transactions(..) => {
                ("rw-register", "transactions of writes and reads, write, read, cas, delete")
            }
            Subject::SetFull(_) => ("set-full", "add, read"),
            Subject::Invariant(invariant, _) => (invariant.name(), invariant.operations()),
            Subject::Maelstrom(checker) => checker.operations(),
        };
        let entries = foreign.history.entries.iter();
        let (operation, entry) = entries.enumerate().find(|(_, entry)| !self.has(entry))?;
        let reason = match &entry.operation.call {
            Call::Txn(_) if matches!(self.subject, Subject::Transactions(..)) => {
                format!("{name} has no such step in a transaction; it has {has}")
            }
            Call::Insert(value) if self.is_of_counters() => {
                format!("{name} adds whole numbers, and this operation adds {}", as_written(value))
            }
            call => {
                let name_of_call = || Method::of(call).map_or(call.name(), |(method, _)| method.name());
                let called = word(operation).unwrap_or_else(|| name_of_call().to_string());
                format!("{name} has no operation \"{called}\"; it has {has}")
            }
        };
        Some(Misfit { operation, reason })
    }

    fn is_of_counters(&self) -> bool {
        matches!(
            self.subject,
            Subject::Objects(Model::Counter, _)
                | Subject::Invariant(Invariant::CounterBounds, _)
                | Subject::Maelstrom(Checker::FinalSum)
        )
    }

    fn has(&self, entry: &Entry) -> bool {
        let call = &entry.operation.call;
        match &self.subject {
            Subject::Maelstrom(checker) => checker.accepts(call),
            _ if Method::of(call).is_some() => false,
            Subject::Objects(_, levels) if levels.iter().any(|level| Level::is_of_registers(*level)) => {
                matches!(
                    call,
                    Call::Read
                        | Call::Write(_)
                        | Call::Cas { .. }
                        | Call::Delete
                        | Call::Append(_)
                        | Call::Txn(_)
                )
            }
            Subject::Objects(model, _) => object_has(*model, call),
            Subject::Transactions(options, _) => transactions_have(options.workload, entry),
            Subject::SetFull(_) => matches!(call, Call::Insert(_) | Call::Add(_) | Call::Read),
            Subject::Invariant(invariant, _) => invariant.understands(call),
        }
    }
}

/// Returns a model's display name and its supported operations, for error messages.
fn operations(model: Model) -> (&'static str, &'static str) {
    match model {
        Model::Register | Model::KeyValue => ("a register", "read, write, cas, delete, append"),
        Model::MultiRegister => ("a multi-register", "txn"),
        Model::Set => ("a set", "insert (or add), remove, contains, read"),
        Model::Queue => ("a queue", "enqueue, dequeue"),
        Model::Stack => ("a stack", "push, pop"),
        Model::PriorityQueue => ("a priority queue", "enqueue, dequeue"),
        Model::Counter => ("a counter", "add, read"),
        Model::Mutex => ("a mutex", "acquire, release, read"),
        Model::Log => ("a log", "append, read"),
    }
}

fn object_has(model: Model, call: &Call) -> bool {
    match model {
        Model::Register | Model::KeyValue => {
            matches!(call, Call::Read | Call::Write(_) | Call::Cas { .. } | Call::Delete | Call::Append(_))
        }
        Model::MultiRegister => matches!(call, Call::Txn(_)),
        Model::Set => {
            matches!(call, Call::Insert(_) | Call::Add(_) | Call::Remove(_) | Call::Contains(_) | Call::Read)
        }
        Model::Queue | Model::PriorityQueue => matches!(call, Call::Enqueue(_) | Call::Dequeue),
        Model::Stack => matches!(call, Call::Push(_) | Call::Pop),
        Model::Counter => matches!(call, Call::Add(_) | Call::Read),
        Model::Mutex => matches!(call, Call::Acquire | Call::Release | Call::Read),
        Model::Log => matches!(call, Call::Append(_) | Call::Read),
    }
}

fn transactions_have(workload: Workload, entry: &Entry) -> bool {
    let foreign = |step: &Micro| match step {
        Micro::Append(..) => workload == Workload::RwRegister,
        Micro::Write(..) => workload == Workload::ListAppend,
        Micro::Read(..) => false,
    };
    let steps = match (&entry.operation.call, &entry.outcome) {
        (Call::Txn(_), Outcome::Ok(Answer::Txn(told))) => told,
        (Call::Txn(asked), _) => asked,
        (Call::Read, _) => return true,
        (Call::Append(_), _) => return workload == Workload::ListAppend,
        (Call::Write(_) | Call::Cas { .. } | Call::Delete, _) => return workload == Workload::RwRegister,
        _ => return false,
    };
    !steps.iter().any(foreign)
}
