//! The client history: every operation with its times and its outcome (Jepsen's ok, fail or info).
//!
//! The checkers in `checks` read the history and produce the verdicts. Histories imported from other tools use the same
//! types.

use serde::{Deserialize, Serialize};

use crate::types::peer::Peer;
use crate::types::time::Time;
use crate::types::value::{MicroOp, Operation, Value};

/// The outcome of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The operation took effect and returned this result. Jepsen's `:ok`.
    Ok(Answer),
    /// The operation definitely did not take effect. Jepsen's `:fail`.
    Failed(Reason),
    /// The operation may have taken effect, or may still do so. Checkers treat it as concurrent with every later
    /// operation. Jepsen's `:info`.
    Unknown(Reason),
}

/// The result of a successful operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// The result of a non-transactional call: the value read, `Bool` for a compare-and-set, or `Nil` if there is no
    /// result.
    Value(Value),
    /// A transaction's steps, including the values that its reads returned.
    Txn(Vec<MicroOp>),
}

/// The text value that marks a degraded reply, such as a default or stale value.
pub const DEGRADED: &str = "degraded";

/// The reason why an operation failed or has an unknown outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Reason {
    /// No reply arrived in time.
    Timeout,
    /// The run ended before the operation completed.
    EndOfRun,
    /// The node rejected the request, for example because it is not the leader, is overloaded or is shutting down.
    Rejected,
    /// The node was unreachable, and the client learned that at once (connection refused).
    Unreachable,
    /// The system aborted the operation, for example on a transaction conflict.
    Aborted,
    /// An imported history gave no reason.
    Unstated,
}

/// One operation in the history, from invocation to completion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The logical process that invoked the operation. A process runs one operation at a time, and stops after an
    /// unknown outcome.
    pub process: u32,
    /// The call and its key.
    pub operation: Operation,
    /// Time of the invocation.
    pub invoked: Time,
    /// Position of the invocation among all invocations and completions in the history. Orders events that have the
    /// same time.
    pub invoked_index: u64,
    /// Time of the completion. [`Time::NEVER`] if the operation is pending or its outcome is unknown, unless a
    /// service graph replied with an error to an operation that took effect.
    pub completed: Time,
    /// Position of the completion, counted like `invoked_index`. `u64::MAX` if there is none.
    pub completed_index: u64,
    /// The operation's result if it succeeded, or the reason why it failed or has an unknown outcome.
    pub outcome: Outcome,
    /// Number of attempts sent. 0 in an imported history.
    pub attempts: u32,
    /// The node that replied, if known.
    pub answered_by: Option<Peer>,
}

/// All operations of a run, in the order of their invocation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// The operations, sorted by `invoked_index`.
    pub entries: Vec<Entry>,
}

impl Outcome {
    /// Returns Jepsen's name for the outcome: `ok`, `fail` or `info`.
    #[must_use]
    pub fn word(&self) -> &'static str {
        match self {
            Outcome::Ok(_) => "ok",
            Outcome::Failed(_) => "fail",
            Outcome::Unknown(_) => "info",
        }
    }
}

impl Entry {
    /// Creates the entry of a pending operation.
    #[inline(always)]
    pub(crate) fn pending(process: u32, operation: Operation, invoked: Time, invoked_index: u64) -> Entry {
        Entry {
            process,
            operation,
            invoked,
            invoked_index,
            completed: Time::NEVER,
            completed_index: u64::MAX,
            outcome: Outcome::Unknown(Reason::EndOfRun),
            attempts: 0,
            answered_by: None,
        }
    }

    /// Returns the result value if the operation succeeded and was not a transaction.
    #[must_use]
    pub fn value(&self) -> Option<&Value> {
        match &self.outcome {
            Outcome::Ok(Answer::Value(value)) => Some(value),
            _ => None,
        }
    }
    /// Returns true if the operation succeeded with a degraded reply.
    #[must_use]
    pub fn is_degraded(&self) -> bool {
        matches!(&self.outcome, Outcome::Ok(Answer::Value(Value::Text(text))) if **text == *DEGRADED)
    }
    /// Returns true if the operation succeeded.
    #[must_use]
    #[inline]
    pub fn is_ok(&self) -> bool {
        matches!(self.outcome, Outcome::Ok(_))
    }
    /// Returns true if the operation definitely did not take effect.
    #[must_use]
    #[inline]
    pub fn is_failed(&self) -> bool {
        matches!(self.outcome, Outcome::Failed(_))
    }
}

impl History {
    /// Counts the operations by outcome: (ok, failed, unknown).
    #[must_use]
    pub fn counts(&self) -> (u64, u64, u64) {
        self.entries.iter().fold((0, 0, 0), |(ok, failed, unknown), entry| match entry.outcome {
            Outcome::Ok(_) => (ok + 1, failed, unknown),
            Outcome::Failed(_) => (ok, failed + 1, unknown),
            Outcome::Unknown(_) => (ok, failed, unknown + 1),
        })
    }
}
