//! Converts a completion event into an operation's outcome, by the conventions of the file's format.

use sim_core::{Answer, Call, Entry, MicroOp, Outcome, Reason, Time, Value};

use crate::histories::Format;
use crate::histories::calls::{self, Payload};
use crate::histories::dialect::Dialect;
use crate::histories::event::{ErrorCause, Event, Kind};
use crate::histories::method::{self, Method};
use crate::histories::syntax::value::Datum;

/// Applies a completion event to an entry, setting its outcome and completion time.
#[inline]
pub(crate) fn apply_completion(
    entry: &mut Entry,
    event: &mut Event,
    kind: Kind,
    position: u64,
    dialect: Dialect,
) -> Result<(), String> {
    entry.attempts = event.attempts;
    entry.answered_by = event.node;
    if let Some((method, _)) = Method::of(&entry.operation.call).filter(|_| !dialect.is_native)
        && method.has_steps()
    {
        // Even a transaction that did not commit reports the offsets that it saw.
        match std::mem::take(&mut event.payload).into_datum() {
            Some(Datum::Nil) if kind != Kind::Ok => {}
            steps => {
                let steps = method::steps(steps.unwrap_or(Datum::Nil), event.rebalance_log.as_deref())?;
                entry.operation.call = method.call(steps);
            }
        }
    }
    let reason = event.reason();
    let time = Time(event.time.unwrap_or(position));
    entry.outcome = match kind {
        Kind::Info | Kind::Invoke => Outcome::Unknown(reason),
        Kind::Fail if dialect.format == Format::PorcupineEtcd => {
            etcd_failure(&entry.operation.call, reason, event.error.is_some())
        }
        Kind::Fail if dialect.is_native && event.error == Some(ErrorCause::Mismatch) => {
            Outcome::Ok(Answer::Value(Value::Bool(false)))
        }
        Kind::Fail => Outcome::Failed(reason),
        Kind::Ok if !dialect.is_native && matches!(entry.operation.call, Call::Contains(_)) => {
            membership(event, dialect)?
        }
        Kind::Ok => ok_outcome(entry, event, dialect),
    };
    if !matches!(entry.outcome, Outcome::Unknown(_)) {
        entry.completed = time;
        entry.completed_index = position;
    }
    Ok(())
}

/// Returns whether an event is the success of a call that returns a value, but has none. A program that omits empty fields
/// writes that for nil, and so does one that logs results under another name.
#[inline]
pub(crate) fn lacks_result(call: &Call, event: &Event) -> bool {
    event.payload == Payload::Absent
        && event.kind == Some(Kind::Ok)
        && event.answer.is_none()
        && matches!(call, Call::Read | Call::Contains(_) | Call::Dequeue | Call::Pop)
}

/// Interprets `:fail` in Porcupine's etcd logs. A compare-and-set without an error saw a different value. Timeouts and
/// failed reads have unknown outcomes.
fn etcd_failure(call: &Call, reason: Reason, has_error: bool) -> Outcome {
    match call {
        _ if reason == Reason::Timeout => Outcome::Unknown(reason),
        Call::Cas { .. } if !has_error => Outcome::Ok(Answer::Value(Value::Bool(false))),
        Call::Read => Outcome::Unknown(reason),
        _ => Outcome::Failed(reason),
    }
}

/// Returns the outcome of a successful `contains`. Some programs write 1 for true, and 0 or nil for false.
fn membership(event: &mut Event, dialect: Dialect) -> Result<Outcome, String> {
    if let Some(answer) = event.answer.take() {
        return Ok(Outcome::Ok(Answer::Value(answer.into_value())));
    }
    let is_unknown =
        dialect.nil_is_anything || dialect.missing_is_anything && event.payload == Payload::Absent;
    let reported = std::mem::take(&mut event.payload).into_datum().map_or(Value::Nil, Datum::into_value);
    let is_member = match reported {
        Value::Nil if is_unknown => return Ok(Outcome::Unknown(Reason::Unstated)),
        Value::Nil | Value::Int(0) | Value::Bool(false) => false,
        Value::Int(1) | Value::Bool(true) => true,
        other => return Err(format!("`contains` returned {other}; write true or false as its value")),
    };
    Ok(Outcome::Ok(Answer::Value(Value::Bool(is_member))))
}

/// Returns the outcome of a successful transaction that does not repeat its steps. It has made its writes. Its reads have
/// unknown results, so they are removed: the checkers of transactions would take them for reads of empty keys.
fn without_reads(steps: &mut Vec<MicroOp>) -> Outcome {
    let is_read = |step: &MicroOp| matches!(step, MicroOp::Read(..));
    if !steps.is_empty() && steps.iter().all(is_read) {
        return Outcome::Unknown(Reason::Unstated);
    }
    steps.retain(|step| !is_read(step));
    Outcome::Ok(Answer::Txn(steps.clone()))
}

#[inline]
fn ok_outcome(entry: &mut Entry, event: &mut Event, dialect: Dialect) -> Outcome {
    if let Some(answer) = event.answer.take() {
        return Outcome::Ok(Answer::Value(answer.into_value()));
    }
    let call = &mut entry.operation.call;
    if dialect.missing_is_anything && lacks_result(call, event) {
        return Outcome::Unknown(Reason::Unstated);
    }
    if !dialect.is_native
        && let Payload::Plain(Datum::Bool(is_done)) = event.payload
        && calls::has_success_flag(call)
    {
        return match is_done {
            true => Outcome::Ok(Answer::Value(calls::answer(call, Value::Nil))),
            false => Outcome::Failed(Reason::Rejected),
        };
    }
    let reported = match std::mem::take(&mut event.payload) {
        Payload::Steps(mut steps) => {
            if !dialect.is_native && !dialect.nil_is_anything {
                steps.iter_mut().for_each(found_nothing);
            }
            return Outcome::Ok(Answer::Txn(steps));
        }
        Payload::Absent | Payload::Plain(Datum::Nil) if let Call::Txn(steps) = call => {
            return without_reads(steps);
        }
        Payload::Absent | Payload::Plain(Datum::Nil) => Value::Nil,
        reported => {
            if dialect.format == Format::JepsenEdn && !dialect.is_native {
                // If the completion's argument differs from the invocation's, use the completion's, as Knossos does.
                calls::amend(call, &reported);
            }
            match reported {
                Payload::Pair(..) if matches!(call, Call::Cas { .. }) => Value::Nil,
                reported => reported.into_datum().map_or(Value::Nil, Datum::into_value),
            }
        }
    };
    if matches!(call, Call::Txn(_)) {
        return Outcome::Ok(Answer::Txn(Vec::new()));
    }
    if dialect.nil_is_anything && reported == Value::Nil && *call == Call::Read {
        return Outcome::Unknown(Reason::Unstated);
    }
    Outcome::Ok(Answer::Value(calls::answer(call, reported)))
}

/// Makes a `:read` step of nil, which the parsers leave without a result, a read of an empty key.
fn found_nothing(step: &mut MicroOp) {
    if let MicroOp::Read(_, result @ None) = step {
        *result = Some(Value::Nil);
    }
}
