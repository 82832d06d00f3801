//! The evidence that each model needs for a pass.

use sim_core::{Answer, Call, Entry, History, Key, MicroOp, Outcome, Value};

use super::dispatch::{CheckTarget, Level};
use super::maelstrom::Checker;
use super::workload::{Bounds, Workload};
use crate::consistency::linearizability::Model;
use crate::consistency::vacuity::{freshness_vacuity, linearizability_vacuity, session_vacuity};
use crate::histories::key_names::NamedHistory;
use crate::histories::{Doubt, ParsedHistory};
use crate::intern::Table;

/// Returns why no checker should run, because the history has no results.
pub(super) fn without_results(subject: &CheckTarget, history: &History) -> Option<&'static str> {
    let looks = |entry: &&Entry| matches!(entry.operation.call, Call::Read | Call::Cas { .. });
    let is_register = matches!(subject, CheckTarget::Objects(Model::Register | Model::KeyValue, _));
    let mut looking = history.entries.iter().filter(looks).peekable();
    let is_read = |step: &MicroOp| matches!(step, MicroOp::Read(..));
    let reads =
        |entry: &&Entry| matches!(&entry.operation.call, Call::Txn(steps) if steps.iter().any(is_read));
    let mut reading = history.entries.iter().filter(reads).peekable();
    let is_result = |step: &MicroOp| matches!(step, MicroOp::Read(_, Some(_)));
    let has_result = |entry: &Entry| matches!(&entry.outcome, Outcome::Ok(Answer::Txn(steps)) if steps.iter().any(is_result));
    if history.entries.is_empty() {
        Some("there are no operations of clients")
    } else if !history.entries.iter().any(Entry::is_ok) {
        Some("no operation ended ok with a result to check")
    } else if is_register && looking.peek().is_some() && !looking.any(Entry::is_ok) {
        Some("no read ended ok with a result")
    } else if reading.peek().is_some() && !reading.any(has_result) {
        Some("no transaction that reads ended ok with a result")
    } else {
        None
    }
}

/// Returns the evidence that a pass of any model lacks. A system that stores nothing must not pass because its writes time out.
pub(super) fn of_changes(subject: &CheckTarget, history: &History, initial: &Value) -> Option<&'static str> {
    let is_empty = |value: &Value| {
        value == initial
            || matches!(value, Value::Nil | Value::Int(0) | Value::Bool(false))
            || *value == Value::List(Vec::new())
    };
    let shows_change = |entry: &Entry| match (&entry.operation.call, &entry.outcome) {
        (_, Outcome::Ok(Answer::Txn(steps))) => steps.iter().any(|step| match step {
            MicroOp::Read(_, value) => value.as_ref().is_some_and(|value| !is_empty(value)),
            MicroOp::Write(..) | MicroOp::Append(..) => true,
        }),
        (Call::Read | Call::Contains(_) | Call::Cas { .. } | Call::Dequeue | Call::Pop, _) => {
            entry.value().is_some_and(|value| !is_empty(value))
        }
        _ => entry.is_ok(),
    };
    let mut acquirers = history
        .entries
        .iter()
        .filter(|entry| entry.operation.call == Call::Acquire)
        .map(|entry| entry.process);
    if !history.entries.iter().any(shows_change) {
        Some("no write succeeded, and no read saw one; find out why the writes do not complete")
    } else if reads_only_nothing(history, &is_empty) {
        Some("no read saw any write; log what each read returned, and read where the clients write")
    } else if matches!(subject, CheckTarget::Objects(Model::Mutex, _))
        && acquirers.next().is_some_and(|first| acquirers.all(|other| other == first))
    {
        Some("only one process asked for the lock; add another")
    } else if matches!(subject, CheckTarget::SetFull(_)) && is_mostly_unread(history) {
        Some("no successful read followed most of the acknowledged adds; add a final read")
    } else {
        None
    }
}

/// Returns whether several reads began after a write had completed, and no read found anything. Without real time, all
/// of them could come first.
fn reads_only_nothing(history: &History, is_empty: &dyn Fn(&Value) -> bool) -> bool {
    /// Fewer reads often miss a write by design, as in the examples of papers.
    const READS_MIN: usize = 5;
    let successes = || history.entries.iter().filter(|entry| entry.is_ok());
    let writes = successes().filter(|entry| !entry.operation.call.is_read_only());
    let Some(written) = writes.map(|entry| entry.completed_index).min() else { return false };
    let mut late = 0;
    for entry in successes() {
        let (plain, steps) = match (&entry.operation.call, &entry.outcome) {
            (_, Outcome::Ok(Answer::Txn(steps))) => (None, steps.as_slice()),
            (Call::Read, _) => (entry.value(), &[][..]),
            (Call::Write(_), _) => continue,
            // The replies to other calls show the state in their own ways.
            _ => return false,
        };
        let of_steps = steps.iter().filter_map(|step| match step {
            MicroOp::Read(_, value) => value.as_ref(),
            MicroOp::Write(..) | MicroOp::Append(..) => None,
        });
        for value in of_steps.chain(plain) {
            if !is_empty(value) {
                return false;
            }
            late += usize::from(entry.invoked_index > written);
        }
    }
    late >= READS_MIN
}

/// Returns whether most acknowledged additions ended after the last successful read of their set began.
fn is_mostly_unread(history: &History) -> bool {
    let successes = || history.entries.iter().filter(|entry| entry.is_ok());
    let mut last_reads: Table<Option<Key>, u64> = Table::default();
    for read in successes().filter(|entry| entry.operation.call == Call::Read) {
        let last = last_reads.entry(read.operation.key).or_default();
        *last = read.invoked_index.max(*last);
    }
    let adds = || successes().filter(|entry| !entry.operation.call.is_read_only());
    let unread = adds()
        .filter(|add| last_reads.get(&add.operation.key).is_none_or(|last| *last < add.completed_index))
        .count();
    2 * unread > adds().count()
}

/// Returns the evidence that a pass of linearizable registers lacks if another tool logged all invocations first.
pub(super) fn of_real_time(subject: &CheckTarget, foreign: &ParsedHistory) -> Option<&'static str> {
    /// Fewer operations often overlap by design, as in the examples of papers.
    const OPERATIONS_MIN: usize = 4;
    let CheckTarget::Objects(Model::Register | Model::KeyValue, levels) = subject else { return None };
    let entries = &foreign.history.entries;
    // Operations without an invocation all overlap, and have a rule of their own.
    let lacks_invocations =
        foreign.doubts.iter().any(|doubt| matches!(doubt, Doubt::MissingInvocations { .. }));
    if foreign.ours
        || lacks_invocations
        || entries.len() < OPERATIONS_MIN
        || !levels.contains(&Level::Linearizable)
    {
        return None;
    }
    let last_invoked = entries.iter().map(|entry| entry.invoked_index).max()?;
    entries.iter().all(|entry| !entry.is_ok() || last_invoked < entry.completed_index).then_some(
        "all operations overlap, so no read began after a write had completed; log each event when it happens",
    )
}

/// Returns the evidence that a pass of `level` lacks.
pub(super) fn of_level(level: Level, named: NamedHistory<'_>) -> Option<&'static str> {
    match level {
        // A refused attempt to take a lock has no result, but tests the lock.
        Level::Linearizable
            if named.history.entries.iter().any(|entry| entry.operation.call == Call::Acquire) =>
        {
            linearizability_vacuity(named.history)
        }
        Level::Linearizable => linearizability_vacuity(named.history).or_else(|| named.order_vacuity()),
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
        Workload::Staleness => freshness_vacuity(named.history).or_else(|| {
            let writes = named.history.entries.iter().filter(|entry| !entry.operation.call.is_read_only());
            let allows_all = bounds.age.is_none() && bounds.versions > Some(writes.count() as u64);
            allows_all.then_some("--versions exceeds the number of writes; lower it, or write more")
        }),
        Workload::Bank if is_idle(named.history) => {
            let has_transfers =
                named.history.entries.iter().any(|entry| !entry.operation.call.is_read_only());
            Some(if has_transfers {
                "no money moved; find out why no transfer succeeds"
            } else {
                "no money moved; add transfers to the workload"
            })
        }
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

/// Returns whether a history has no successful update, and all its reads have the same result.
fn is_idle(history: &History) -> bool {
    let successes = || history.entries.iter().filter(|entry| entry.is_ok());
    let mut results = successes().map(|entry| &entry.outcome);
    successes().all(|entry| entry.operation.call.is_read_only())
        && results.next().is_some_and(|first| results.all(|other| other == first))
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
