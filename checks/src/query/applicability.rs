//! Checks that a model supports every operation of a history. An unsupported operation would be skipped or make the
//! verdict meaningless.

use sim_core::{Answer, Call, Entry, MicroOp, Outcome};

use super::maelstrom::Checker;
use super::workload::Workload as Invariant;
use super::{CheckTarget, Level};
use crate::consistency::linearizability::Model;
use crate::consistency::transactions::Workload;
use crate::consistency::weak::elements::elements_of;
use crate::histories::{Method, ParsedHistory, as_written};

/// An operation that the chosen model does not support.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnsupportedOperation {
    /// Index of the operation in the history. [`crate::histories::operation_line`] maps it to a line of the file.
    pub operation: usize,
    /// An error message that lists the supported operations.
    pub reason: String,
}

impl super::Query {
    /// Returns the first operation that the model does not support, or `None` if it supports all of them.
    #[must_use]
    pub fn misfit(&self, foreign: &ParsedHistory) -> Option<UnsupportedOperation> {
        self.misfit_called(foreign, |_| None)
    }

    /// Like `misfit`, but the message calls the operation by the name that it has in the history file. `word` returns
    /// that name for an operation index.
    #[must_use]
    pub fn misfit_called(
        &self,
        foreign: &ParsedHistory,
        word: impl FnOnce(usize) -> Option<String>,
    ) -> Option<UnsupportedOperation> {
        let (name, has) = match &self.subject {
            CheckTarget::Objects(_, levels) if levels.iter().any(|level| level.needs_registers()) => {
                ("a register", "read, write, cas, delete, append, txn")
            }
            CheckTarget::Objects(model, _) => operations(*model),
            CheckTarget::Transactions(options) if options.workload == Workload::ListAppend => {
                ("list-append", "transactions of appends and reads, append, read")
            }
            CheckTarget::Transactions(..) => {
                ("rw-register", "transactions of writes and reads, write, read, cas, delete")
            }
            CheckTarget::SetFull(_) => ("set-full", "add, read"),
            CheckTarget::Invariant(invariant, _) => (invariant.name(), invariant.operations()),
            CheckTarget::Maelstrom(checker) => checker.operations(),
        };
        let (entries, is_of_sets) = (foreign.history.entries.iter(), self.is_of_sets(foreign));
        let is_no_set = |entry: &Entry| {
            is_of_sets
                && entry.operation.call == Call::Read
                && entry.value().is_some_and(|read| elements_of(read).is_none())
        };
        let (operation, entry) =
            entries.enumerate().find(|(_, entry)| !self.supports(entry) || is_no_set(entry))?;
        let reason = match &entry.operation.call {
            Call::Txn(_) if matches!(self.subject, CheckTarget::Transactions(..)) => {
                format!("{name} has no such step in a transaction; it has {has}")
            }
            Call::Read if let Some(value) = entry.value().filter(|_| is_of_sets) => {
                format!("a read of a set returns a list, and this one returns {}", as_written(value))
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
        Some(UnsupportedOperation { operation, reason })
    }

    /// Returns whether the checker judges elements, and would skip a read that returns no list.
    fn is_of_sets(&self, foreign: &ParsedHistory) -> bool {
        let inserts = |entry: &Entry| matches!(entry.operation.call, Call::Insert(_));
        matches!(self.subject, CheckTarget::SetFull(_) | CheckTarget::Invariant(Invariant::Durability, _))
            && foreign.history.entries.iter().any(inserts)
    }

    fn is_of_counters(&self) -> bool {
        matches!(
            self.subject,
            CheckTarget::Objects(Model::Counter, _)
                | CheckTarget::Invariant(Invariant::CounterBounds, _)
                | CheckTarget::Maelstrom(Checker::FinalSum)
        )
    }

    fn supports(&self, entry: &Entry) -> bool {
        let call = &entry.operation.call;
        match &self.subject {
            CheckTarget::Maelstrom(checker) => checker.accepts(call),
            _ if Method::of(call).is_some() => false,
            CheckTarget::Objects(_, levels) if levels.iter().any(|level| Level::needs_registers(*level)) => {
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
            CheckTarget::Objects(model, _) => object_supports(*model, call),
            CheckTarget::Transactions(options) => workload_supports(options.workload, entry),
            CheckTarget::SetFull(_) => matches!(call, Call::Insert(_) | Call::Add(_) | Call::Read),
            CheckTarget::Invariant(invariant, _) => invariant.supports(call),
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

fn object_supports(model: Model, call: &Call) -> bool {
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

fn workload_supports(workload: Workload, entry: &Entry) -> bool {
    let foreign = |step: &MicroOp| match step {
        MicroOp::Append(..) => workload == Workload::RwRegister,
        MicroOp::Write(..) => workload == Workload::ListAppend,
        MicroOp::Read(..) => false,
    };
    let steps = match (&entry.operation.call, &entry.outcome) {
        (Call::Txn(_), Outcome::Ok(Answer::Txn(completed_steps))) => completed_steps,
        (Call::Txn(invoked_steps), _) => invoked_steps,
        (Call::Read, _) => return true,
        (Call::Append(_), _) => return workload == Workload::ListAppend,
        (Call::Write(_) | Call::Cas { .. } | Call::Delete, _) => return workload == Workload::RwRegister,
        _ => return false,
    };
    !steps.iter().any(foreign)
}
