//! Conversions between the `:f` and `:value` fields of history files and a [`Call`] with its result.

use sim_core::{Call, MicroOp, Value};

use super::method;
use super::method::Method;
use super::syntax::value::Datum;

/// The parsed `:value` field of an event.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum Payload {
    #[default]
    Absent,
    Plain(Datum),
    /// A list of two integers, as in most compare-and-sets. Avoids allocating a list.
    Pair(i64, i64),
    Steps(Vec<MicroOp>),
}

impl Payload {
    /// Converts the payload to a generic value. Returns `None` for transaction steps.
    pub(crate) fn into_datum(self) -> Option<Datum> {
        match self {
            Payload::Plain(datum) => Some(datum),
            Payload::Pair(first, second) => Some(Datum::List(vec![Datum::Int(first), Datum::Int(second)])),
            Payload::Absent => Some(Datum::Nil),
            Payload::Steps(_) => None,
        }
    }
}

/// The operation named by an event's `:f` field. Several names can map to one variant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Function {
    Read,
    Write,
    Cas,
    Delete,
    Append,
    Add,
    /// Adds the argument, or 1 if there is none.
    Increment,
    Decrement,
    Insert,
    Remove,
    Contains,
    Enqueue,
    Dequeue,
    Push,
    InsertAt,
    RemoveAt,
    Pop,
    Acquire,
    Release,
    Txn,
    Transfer,
    Invoke,
    Method(Method),
    /// An unknown operation name.
    Other(Box<str>),
}

impl Function {
    /// Parses a function name. An unknown name becomes `Other`.
    pub(crate) fn named(name: &str) -> Function {
        Function::known(name.as_bytes()).unwrap_or_else(|| Function::Other(name.into()))
    }

    /// Parses a function name, or returns `None` if it is unknown.
    #[inline]
    pub(crate) fn known(name: &[u8]) -> Option<Function> {
        Some(match name {
            b"read" | b"get" | b"r" => Function::Read,
            b"write" | b"put" | b"w" => Function::Write,
            b"cas" | b"compare-and-set" => Function::Cas,
            b"delete" => Function::Delete,
            b"append" => Function::Append,
            b"add" => Function::Add,
            b"inc" | b"increment" => Function::Increment,
            b"dec" | b"decrement" => Function::Decrement,
            b"insert" | b"broadcast" => Function::Insert,
            b"remove" => Function::Remove,
            b"contains" | b"contains?" => Function::Contains,
            b"enqueue" => Function::Enqueue,
            b"dequeue" => Function::Dequeue,
            b"push" => Function::Push,
            b"insert-at" => Function::InsertAt,
            b"remove-at" => Function::RemoveAt,
            b"pop" => Function::Pop,
            b"acquire" | b"lock" => Function::Acquire,
            b"release" | b"unlock" => Function::Release,
            b"txn" => Function::Txn,
            // Jepsen's bank workload. The accounts and amount do not affect the total that is checked.
            b"transfer" => Function::Transfer,
            b"invoke" => Function::Invoke,
            _ => Function::Method(Method::named(name)?),
        })
    }
}

/// Builds the call for a function and its argument. Not called for payloads that were already parsed as transaction
/// steps.
#[inline]
pub(crate) fn call(function: &Function, argument: Payload) -> Result<Call, String> {
    match (function, &argument) {
        (Function::Read, _) => return Ok(Call::Read),
        (Function::Cas, Payload::Pair(from, to)) => {
            return Ok(Call::Cas { from: Value::Int(*from), to: Value::Int(*to) });
        }
        _ => {}
    }
    let argument = argument.into_datum().unwrap_or(Datum::Nil);
    Ok(match function {
        Function::Read => Call::Read,
        Function::Write => Call::Write(argument.into_value()),
        Function::Cas => match argument.into_pair() {
            Some((from, to)) => Call::Cas { from: from.into_value(), to: to.into_value() },
            None => return Err("expected a pair [from to] for a compare-and-set".to_owned()),
        },
        Function::Delete => Call::Delete,
        Function::Append => Call::Append(argument.into_value()),
        Function::Add | Function::Increment => match argument {
            Datum::Int(n) => Call::Add(n),
            Datum::Nil if *function != Function::Add => Call::Add(1),
            other => Call::Insert(other.into_value()),
        },
        Function::Decrement => match argument {
            Datum::Int(n) if n != i64::MIN => Call::Add(-n),
            Datum::Nil => Call::Add(-1),
            _ => return Err("expected a whole number to take off a counter".to_owned()),
        },
        Function::Insert => Call::Insert(argument.into_value()),
        Function::Remove => Call::Remove(argument.into_value()),
        Function::Contains => Call::Contains(argument.into_value()),
        Function::Enqueue => Call::Enqueue(argument.into_value()),
        Function::Dequeue => Call::Dequeue,
        Function::Push => Call::Push(argument.into_value()),
        Function::InsertAt | Function::RemoveAt => return positional_call(function, argument),
        Function::Pop => Call::Pop,
        Function::Acquire => Call::Acquire,
        Function::Release => Call::Release,
        Function::Txn => match argument {
            Datum::Nil => Call::Txn(Vec::new()),
            Datum::List(steps) if steps.is_empty() => Call::Txn(Vec::new()),
            steps if method::is_kafka_txn(&steps) => Method::Txn.call(method::steps(steps, None)?),
            _ => return Err("expected a transaction's steps, such as [[:append 3 1] [:r 4 nil]]".to_owned()),
        },
        Function::Transfer => Call::Invoke { method: 0, payload: argument.into_value() },
        Function::Invoke => match argument.into_pair() {
            Some((Datum::Int(method), payload)) if u32::try_from(method).is_ok() => {
                Call::Invoke { method: method as u32, payload: payload.into_value() }
            }
            _ => return Err("expected a pair [method payload]".to_owned()),
        },
        Function::Method(method) if method.has_steps() => method.call(method::steps(argument, None)?),
        Function::Method(method) => method.call(argument.into_value()),
        Function::Other(other) => return Err(format!("no operation is called :{other}")),
    })
}

/// Builds an `InsertAt` or `RemoveAt` call, which acts on a position in a list.
fn positional_call(function: &Function, argument: Datum) -> Result<Call, String> {
    if *function == Function::RemoveAt {
        return match argument {
            Datum::Int(position) if u16::try_from(position).is_ok() => {
                Ok(Call::RemoveAt { place: position as u16 })
            }
            _ => Err("expected a place in 65,536ths of the length".to_owned()),
        };
    }
    match argument.into_pair() {
        Some((Datum::Int(position), element)) if u16::try_from(position).is_ok() => {
            Ok(Call::InsertAt { place: position as u16, value: element.into_value() })
        }
        _ => Err("expected a pair [place element], the place in 65,536ths of the length".to_owned()),
    }
}

/// Returns whether a completion with this function can belong to this call.
#[inline]
pub(crate) fn matches_call(function: &Function, call: &Call) -> bool {
    match call {
        Call::Read => matches!(function, Function::Read),
        Call::Write(_) => matches!(function, Function::Write),
        Call::Cas { .. } => matches!(function, Function::Cas),
        Call::Delete => matches!(function, Function::Delete),
        Call::Append(_) => matches!(function, Function::Append),
        Call::Add(_) | Call::Insert(_) => {
            matches!(function, Function::Add | Function::Increment | Function::Decrement | Function::Insert)
        }
        Call::Remove(_) => matches!(function, Function::Remove),
        Call::Contains(_) => matches!(function, Function::Contains),
        Call::Enqueue(_) => matches!(function, Function::Enqueue),
        Call::Dequeue => matches!(function, Function::Dequeue),
        Call::Push(_) => matches!(function, Function::Push),
        Call::Pop => matches!(function, Function::Pop),
        Call::InsertAt { .. } => matches!(function, Function::InsertAt),
        Call::RemoveAt { .. } => matches!(function, Function::RemoveAt),
        Call::Acquire => matches!(function, Function::Acquire),
        Call::Release => matches!(function, Function::Release),
        Call::Invoke { .. } => match Method::of(call) {
            Some((method, _)) if Function::known(method.name().as_bytes()).as_ref() == Some(function) => true,
            Some(_) => *function == Function::Invoke,
            None => matches!(function, Function::Invoke | Function::Transfer),
        },
        // A transaction may have any function name, because its steps identify it.
        Call::Txn(_) => true,
    }
}

/// Replaces the call's argument with the value in its `:ok` completion, which may differ from the invocation's.
pub(crate) fn amend(call: &mut Call, reported: &Payload) {
    match (call, reported) {
        (Call::Cas { from, to }, Payload::Pair(first, second)) => {
            (*from, *to) = (Value::Int(*first), Value::Int(*second));
        }
        (Call::Cas { from, to }, Payload::Plain(datum)) => {
            if let Some((first, second)) = datum.pair() {
                (*from, *to) = (first.clone().into_value(), second.clone().into_value());
            }
        }
        (Call::Write(written) | Call::Enqueue(written) | Call::Push(written), reported) => match reported {
            Payload::Pair(first, second) => *written = Value::List(vec![(*first).into(), (*second).into()]),
            Payload::Plain(datum) => *written = datum.clone().into_value(),
            Payload::Absent | Payload::Steps(_) => {}
        },
        _ => {}
    }
}

/// Returns whether a boolean `:value` in this call's completion means success or failure. It does only if the call has
/// no result of its own, and the boolean cannot be the call's argument repeated.
pub(crate) fn has_success_flag(call: &Call) -> bool {
    match call {
        Call::Cas { .. } | Call::Acquire | Call::Release => true,
        Call::Write(v) | Call::Append(v) | Call::Enqueue(v) | Call::Push(v) => {
            !matches!(v, Value::Bool(_) | Value::Nil)
        }
        _ => false,
    }
}

/// Returns a call's result, given the `:value` of its `:ok` completion.
pub(crate) fn answer(call: &Call, reported: Value) -> Value {
    match call {
        Call::Read | Call::Dequeue | Call::Pop => reported,
        Call::Invoke { .. } if matches!(Method::of(call), Some((Method::Echo | Method::Generate, _))) => {
            reported
        }
        Call::Cas { .. } => Value::Bool(true),
        Call::Contains(_) if matches!(reported, Value::Bool(_)) => reported,
        // If the element is itself a boolean, the `:value` just repeats the argument, as in Jepsen.
        Call::Insert(element) | Call::Remove(element)
            if matches!(reported, Value::Bool(_)) && !matches!(element, Value::Bool(_)) =>
        {
            reported
        }
        _ => Value::Nil,
    }
}

/// Returns the `:value` to write for a call's invocation.
pub(crate) fn argument(call: &Call) -> Value {
    match call {
        Call::Write(v) | Call::Append(v) | Call::Insert(v) | Call::Remove(v) | Call::Contains(v) => v.clone(),
        Call::Enqueue(v) | Call::Push(v) => v.clone(),
        Call::Cas { from, to } => Value::List(vec![from.clone(), to.clone()]),
        Call::InsertAt { place: position, value } => {
            Value::List(vec![Value::Int(i64::from(*position)), value.clone()])
        }
        Call::RemoveAt { place: position } => Value::Int(i64::from(*position)),
        Call::Add(n) => Value::Int(*n),
        Call::Invoke { method, payload } => {
            Value::List(vec![Value::Int(i64::from(*method)), payload.clone()])
        }
        Call::Read
        | Call::Delete
        | Call::Dequeue
        | Call::Pop
        | Call::Acquire
        | Call::Release
        | Call::Txn(_) => Value::Nil,
    }
}

/// Returns the `:value` to write for an `:ok` completion: the value read or removed, or else the argument, as in
/// Jepsen.
pub(crate) fn completion_value(call: &Call, answer: &Value) -> Value {
    match call {
        Call::Read | Call::Dequeue | Call::Pop => answer.clone(),
        _ => argument(call),
    }
}
