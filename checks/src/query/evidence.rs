//! The evidence that each model needs for a pass.

use sim_core::{Call, Entry, History, MicroOp, Value};

use super::dispatch::{CheckTarget, Level};
use super::maelstrom::Checker;
use super::workload::{Bounds, Workload};
use crate::consistency::linearizability::Model;
use crate::consistency::vacuity::{freshness_vacuity, linearizability_vacuity, session_vacuity};
use crate::histories::key_names::NamedHistory;
use crate::verdict::Verdict;

/// Returns why no checker should run, because the history has no results.
pub(super) fn without_results(subject: &CheckTarget, history: &History) -> Option<&'static str> {
    let looks = |entry: &&Entry| matches!(entry.operation.call, Call::Read | Call::Cas { .. });
    let is_register = matches!(subject, CheckTarget::Objects(Model::Register | Model::KeyValue, _));
    let mut looking = history.entries.iter().filter(looks).peekable();
    let is_read = |step: &MicroOp| matches!(step, MicroOp::Read(..));
    let reads =
        |entry: &&Entry| matches!(&entry.operation.call, Call::Txn(steps) if steps.iter().any(is_read));
    let mut reading = history.entries.iter().filter(reads).peekable();
    if history.entries.is_empty() {
        Some("there are no operations of clients")
    } else if !history.entries.iter().any(Entry::is_ok) {
        Some("no operation ended ok with a result to check")
    } else if is_register && looking.peek().is_some() && !looking.any(Entry::is_ok) {
        Some("no read says what it saw; --strict takes nil for an empty register")
    } else if reading.peek().is_some() && !reading.any(Entry::is_ok) {
        Some("no transaction that reads ended ok")
    } else {
        None
    }
}

/// Returns a note for a pass of a history in which nothing changed the state.
pub(super) fn idle_note(verdict: &Verdict, history: &History) -> Option<String> {
    let is_idle = |entry: &Entry| match &entry.operation.call {
        Call::Dequeue | Call::Pop => entry.value().is_none_or(|value| *value == Value::Nil),
        call => call.is_read_only() || entry.is_failed(),
    };
    (*verdict == Verdict::Pass && history.entries.iter().all(is_idle))
        .then(|| "no writes, so all reads show the initial state".to_owned())
}

/// Returns the evidence that a pass of `level` lacks. Linearizability also judges reads of the initial state.
pub(super) fn of_level(level: Level, named: NamedHistory<'_>) -> Option<&'static str> {
    match level {
        Level::Linearizable => linearizability_vacuity(named.history),
        Level::Session(guarantee) => session_vacuity(named.history, guarantee),
        Level::Sequential | Level::CausalMemory | Level::Isolation(_) | Level::Unordered(..) => {
            named.order_vacuity()
        }
    }
}

/// Returns the evidence that a pass of a workload lacks, unless its checker asks for that itself.
pub(super) fn of_workload(
    workload: Workload,
    bounds: &Bounds,
    named: NamedHistory<'_>,
) -> Option<&'static str> {
    match workload {
        Workload::CounterBounds | Workload::LongFork | Workload::WriteSkew => named.order_vacuity(),
        Workload::Staleness => freshness_vacuity(named.history),
        Workload::Bank if bounds.total.is_none() => {
            let reads =
                |entry: &&Entry| entry.is_ok() && !matches!(entry.operation.call, Call::Invoke { .. });
            let second = named.history.entries.iter().filter(reads).nth(1);
            second.is_none().then_some("the only read defines the total; read again, or pass --total")
        }
        Workload::Bank
        | Workload::Convergence
        | Workload::Durability
        | Workload::Updates
        | Workload::Delivery
        | Workload::Effects => None,
    }
}

/// Like [`of_workload`], for the checkers of Maelstrom's workloads.
pub(super) fn of_maelstrom(checker: Checker, named: NamedHistory<'_>) -> Option<&'static str> {
    match checker {
        Checker::UniqueIds => {
            let second = named.history.entries.iter().filter(|entry| entry.is_ok()).nth(1);
            second.is_none().then_some("only one operation received an ID; generate more")
        }
        Checker::FinalSum => named.order_vacuity(),
        Checker::Echo | Checker::Kafka => None,
    }
}
