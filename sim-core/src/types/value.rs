//! The operations that clients invoke and the values that they return, modeled on Jepsen's histories.
//!
//! All models use these types, so they share workloads, clients and checkers, and two models can run exactly the same
//! operations. A model rejects operations that it does not support.

use std::hash::{Hash, Hasher};
use std::{fmt, mem};

use serde::{Deserialize, Serialize};

use crate::types::describe::Describe;

/// A value that an operation writes or reads. Values are totally ordered, so collections of them can be sorted.
#[derive(Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Describe)]
pub enum Value {
    /// No value, as for an absent key or an empty queue.
    #[default]
    Nil,
    /// A boolean, such as the result of `Contains`.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// A string, as in a key-value store with append.
    Text(Box<str>),
    /// The elements of a list or a set, in order.
    List(Vec<Value>),
}

impl Clone for Value {
    /// Written by hand so that the common integer case is inlined.
    #[inline]
    fn clone(&self) -> Value {
        match self {
            Value::Nil => Value::Nil,
            Value::Bool(bool) => Value::Bool(*bool),
            Value::Int(int) => Value::Int(*int),
            Value::Text(text) => clone_text(text),
            Value::List(list) => clone_list(list),
        }
    }

    /// Skips the drop code unless the old value owns heap memory.
    #[inline]
    fn clone_from(&mut self, source: &Value) {
        let value = source.clone();
        if self.owns_memory() {
            *self = value;
        } else {
            mem::forget(mem::replace(self, value));
        }
    }
}

#[cold]
#[inline(never)]
fn clone_text(text: &str) -> Value {
    Value::Text(text.into())
}

#[cold]
#[inline(never)]
fn clone_list(list: &[Value]) -> Value {
    Value::List(list.to_vec())
}

impl Hash for Value {
    /// Produces the same hash as a derived impl, with the common cases inlined.
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Value::Int(int) => {
                2isize.hash(state);
                int.hash(state);
            }
            Value::Nil => 0isize.hash(state),
            _ => self.hash_rest(state),
        }
    }
}

impl Value {
    /// Returns the integer if this is an `Int`.
    #[must_use]
    pub fn as_int(&self) -> Option<i64> {
        if let Value::Int(number) = self { Some(*number) } else { None }
    }

    /// Summarizes a list by its length and whether it contains `sought`, as in `30 values, with 361`. Returns `None` if
    /// this is not a list.
    #[must_use]
    pub fn summary(&self, sought: &Value) -> Option<String> {
        let Value::List(all) = self else { return None };
        let has = match all.iter().filter(|item| *item == sought).count() {
            0 => format!("without {sought}"),
            1 => format!("with {sought}"),
            2 => format!("with {sought} twice"),
            count => format!("with {sought} {count} times"),
        };
        Some(format!("{} values, {has}", all.len()))
    }

    #[inline]
    fn owns_memory(&self) -> bool {
        matches!(self, Value::Text(_) | Value::List(_))
    }

    #[inline(never)]
    fn hash_rest<H: Hasher>(&self, state: &mut H) {
        match self {
            Value::Bool(bool) => {
                1isize.hash(state);
                bool.hash(state);
            }
            Value::Nil | Value::Int(_) => {}
            Value::Text(text) => {
                3isize.hash(state);
                text.hash(state);
            }
            Value::List(list) => {
                4isize.hash(state);
                list.hash(state);
            }
        }
    }
}

/// The key of a register, row or other object. Textual keys of imported histories are mapped to numbers.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Describe,
)]
#[serde(transparent)]
pub struct Key(pub u64);

/// The action that an operation performs on its object.
#[derive(Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Describe)]
pub enum Call {
    /// Register, map, counter, set, log: return the current value.
    Read,
    /// Register, map: replace the value.
    Write(Value),
    /// Register, map: replace the value if it equals `from`. Returns a `Bool` that says whether it did. A failed
    /// operation has no effect.
    Cas {
        /// The expected value.
        from: Value,
        /// The new value.
        to: Value,
    },
    /// Map: remove the key.
    Delete,
    /// Map of strings: concatenate. Map of lists, log: add one element at the end. A log returns the element's
    /// position.
    Append(Value),
    /// Counter: add this amount, which may be negative. Some models return the new value.
    Add(i64),
    /// Set: insert the element. Some models return whether it was new.
    Insert(Value),
    /// Set: remove the element. Some models return whether it was present.
    Remove(Value),
    /// Set: return whether the element is present.
    Contains(Value),
    /// Queue: add at the tail. Priority queue: add.
    Enqueue(Value),
    /// Queue: remove and return the head, or `Nil` if empty. Priority queue: remove and return the smallest element.
    Dequeue,
    /// Stack: add on top.
    Push(Value),
    /// Stack: remove and return the top element, or `Nil` if empty.
    Pop,
    /// Mutex: acquire the lock.
    Acquire,
    /// Mutex: release the lock.
    Release,
    /// A transaction of several micro-operations. Returns the same list with the values of the reads filled in.
    Txn(Vec<MicroOp>),
    /// A call of a service's method.
    Invoke {
        /// Index of the method in the service graph.
        method: u32,
        /// The request's payload.
        payload: Value,
    },
    /// List: insert an element at a relative position.
    InsertAt {
        /// Position as a fraction of the list's length, in units of 1/65,536. 0 is the head. It is relative because
        /// only the serving node knows the length.
        place: u16,
        /// The element to insert.
        value: Value,
    },
    /// List: remove the element at a relative position.
    RemoveAt {
        /// Position as a fraction of the list's length, as in `InsertAt`.
        place: u16,
    },
}

impl Clone for Call {
    /// Written by hand so that the common variants are inlined.
    #[inline(always)]
    fn clone(&self) -> Call {
        match self {
            Call::Read => Call::Read,
            Call::Write(value) => Call::Write(value.clone()),
            Call::Cas { from, to } => Call::Cas { from: from.clone(), to: to.clone() },
            Call::Invoke { method, payload } => Call::Invoke { method: *method, payload: payload.clone() },
            rarer => rarer.clone_slow(),
        }
    }
}

/// One step of a transaction: a micro-operation, as in Jepsen's Elle.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Describe)]
pub enum MicroOp {
    /// `[:append k v]`: add an element at the end of the list.
    Append(Key, Value),
    /// `[:w k v]`: replace the register's value.
    Write(Key, Value),
    /// `[:r k v]`: read a key. The value is `None` before the transaction has run, or if it failed.
    Read(Key, Option<Value>),
}

/// A client operation: a call and the key that it applies to.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, Describe)]
pub struct Operation {
    /// The object's key. `None` if the model has a single object, and for a transaction, whose steps have their own
    /// keys.
    pub key: Option<Key>,
    /// The action to perform.
    pub call: Call,
}

impl Call {
    /// Returns the call's name as written in histories, such as `read`, `write` or `cas`.
    #[must_use]
    #[inline]
    pub fn name(&self) -> &'static str {
        match self {
            Call::Read => "read",
            Call::Write(_) => "write",
            Call::Cas { .. } => "cas",
            Call::Delete => "delete",
            Call::Append(_) => "append",
            Call::Add(_) => "add",
            Call::Insert(_) => "insert",
            Call::Remove(_) => "remove",
            Call::Contains(_) => "contains",
            Call::Enqueue(_) => "enqueue",
            Call::Dequeue => "dequeue",
            Call::Push(_) => "push",
            Call::InsertAt { .. } => "insert-at",
            Call::RemoveAt { .. } => "remove-at",
            Call::Pop => "pop",
            Call::Acquire => "acquire",
            Call::Release => "release",
            Call::Txn(_) => "txn",
            Call::Invoke { .. } => "invoke",
        }
    }

    /// Returns the value that the call writes, appends, inserts, enqueues or pushes. `None` for other calls, including
    /// `InsertAt` and transactions.
    #[must_use]
    pub fn value(&self) -> Option<&Value> {
        match self {
            Call::Write(value)
            | Call::Append(value)
            | Call::Insert(value)
            | Call::Enqueue(value)
            | Call::Push(value)
            | Call::Cas { to: value, .. } => Some(value),
            _ => None,
        }
    }

    #[inline(never)]
    fn clone_slow(&self) -> Call {
        match self {
            Call::Read | Call::Write(_) | Call::Cas { .. } | Call::Invoke { .. } => self.clone(),
            Call::Delete => Call::Delete,
            Call::Append(value) => Call::Append(value.clone()),
            Call::Add(n) => Call::Add(*n),
            Call::Insert(value) => Call::Insert(value.clone()),
            Call::Remove(value) => Call::Remove(value.clone()),
            Call::Contains(value) => Call::Contains(value.clone()),
            Call::Enqueue(value) => Call::Enqueue(value.clone()),
            Call::Dequeue => Call::Dequeue,
            Call::Push(value) => Call::Push(value.clone()),
            Call::Pop => Call::Pop,
            Call::Acquire => Call::Acquire,
            Call::Release => Call::Release,
            Call::Txn(steps) => Call::Txn(steps.clone()),
            Call::InsertAt { place: position, value } => {
                Call::InsertAt { place: *position, value: value.clone() }
            }
            Call::RemoveAt { place: position } => Call::RemoveAt { place: *position },
        }
    }

    /// Returns true if the call changes nothing, so an attempt whose reply was lost cannot have had an effect.
    #[must_use]
    #[inline]
    pub fn is_read_only(&self) -> bool {
        match self {
            Call::Read | Call::Contains(_) => true,
            Call::Txn(steps) => steps.iter().all(|step| matches!(step, MicroOp::Read(..))),
            _ => false,
        }
    }
}

impl From<i64> for Value {
    fn from(n: i64) -> Value {
        Value::Int(n)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Value {
        Value::Text(text.into())
    }
}

impl fmt::Display for Value {
    /// Formats as EDN, like Jepsen: `nil`, `true`, `5`, `"text"`, `[1 2 3]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Nil => f.write_str("nil"),
            Value::Bool(b) => write!(f, "{b}"),
            Value::Int(n) => write!(f, "{n}"),
            Value::Text(text) => write!(f, "{text:?}"),
            Value::List(items) => {
                f.write_str("[")?;
                for (i, item) in items.iter().enumerate() {
                    let gap = if i == 0 { "" } else { " " };
                    write!(f, "{gap}{item}")?;
                }
                f.write_str("]")
            }
        }
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Display for MicroOp {
    /// Formats in Elle's notation: `[:append 3 1]`, `[:r 3 [1]]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MicroOp::Append(key, value) => write!(f, "[:append {key} {value}]"),
            MicroOp::Write(key, value) => write!(f, "[:w {key} {value}]"),
            MicroOp::Read(key, Some(value)) => write!(f, "[:r {key} {value}]"),
            MicroOp::Read(key, None) => write!(f, "[:r {key} _]"),
        }
    }
}

impl fmt::Display for Operation {
    /// Formats as, for example, `read x3`, `write x3 5` or `cas x3 1→2`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.call.name())?;
        if let Some(key) = self.key {
            write!(f, " x{key}")?;
        }
        Arguments(&self.call).fmt(f)
    }
}

/// Formats the arguments of a call, each after a space.
pub struct Arguments<'a>(pub &'a Call);

impl fmt::Display for Arguments<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Call::Read | Call::Delete | Call::Dequeue | Call::Pop | Call::Acquire | Call::Release => Ok(()),
            Call::Write(v) | Call::Append(v) | Call::Insert(v) | Call::Remove(v) | Call::Contains(v) => {
                write!(f, " {v}")
            }
            Call::Enqueue(v) | Call::Push(v) => write!(f, " {v}"),
            Call::Cas { from, to } => write!(f, " {from}→{to}"),
            Call::InsertAt { place: position, value } => write!(f, " {value} at {position}/65536"),
            Call::RemoveAt { place: position } => write!(f, " {position}/65536"),
            Call::Add(n) => write!(f, " {n}"),
            Call::Txn(steps) => steps.iter().try_for_each(|step| write!(f, " {step}")),
            Call::Invoke { method, payload } => write!(f, " m{method} {payload}"),
        }
    }
}
