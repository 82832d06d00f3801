//! The replicated key-value state machine, with client sessions (Raft dissertation §6.3) so that a retried write is
//! applied once.
//!
//! Each key can be a register, list, counter, set, queue or stack, and transactions can span keys. Locks and service
//! calls are rejected. Sessions never expire.

use sim_core::collections::int_map::IntMap;
use sim_core::{Answer, Call, Key, MicroOp, Operation, Value};

use super::Command;
use crate::kit::wal::codec::{Reader, Writer};

/// Sequence number and result of a client process's latest write.
#[derive(Clone, Debug, PartialEq)]
struct Session {
    serial: u32,
    answer: CompactAnswer,
}

/// Compact form of an `Answer`, small enough for functions to return in registers.
#[derive(Clone, Debug, PartialEq)]
enum CompactAnswer {
    Nil,
    Bool(bool),
    Int(i64),
    Other(Box<Answer>),
}

impl From<Answer> for CompactAnswer {
    #[inline]
    fn from(answer: Answer) -> CompactAnswer {
        match answer {
            Answer::Value(Value::Nil) => CompactAnswer::Nil,
            Answer::Value(Value::Bool(bool)) => CompactAnswer::Bool(bool),
            Answer::Value(Value::Int(int)) => CompactAnswer::Int(int),
            other => CompactAnswer::Other(Box::new(other)),
        }
    }
}

impl CompactAnswer {
    fn to_answer(&self) -> Answer {
        Answer::Value(match self {
            CompactAnswer::Nil => Value::Nil,
            CompactAnswer::Bool(bool) => Value::Bool(*bool),
            CompactAnswer::Int(int) => Value::Int(*int),
            CompactAnswer::Other(answer) => return (**answer).clone(),
        })
    }
}

/// A key-value store with client sessions.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct KvStore {
    /// Value used by operations that have no key.
    single: Value,
    map: IntMap<Value>,
    sessions: IntMap<Session>,
    /// Whether client sessions deduplicate retried writes.
    deduplicates: bool,
    /// Number of duplicate writes that were skipped.
    repeated: u64,
}

impl KvStore {
    /// An empty store.
    #[must_use]
    pub fn new(deduplicates: bool) -> KvStore {
        KvStore { deduplicates, ..KvStore::default() }
    }

    /// Returns whether the store supports this kind of operation.
    #[must_use]
    pub fn offers(call: &Call) -> bool {
        !matches!(call, Call::Acquire | Call::Release | Call::Invoke { .. })
    }

    /// Returns the cached result of write `serial` of `process`, or `None` unless that is the process's latest write.
    #[must_use]
    pub fn cached_result(&self, process: u32, serial: u32) -> Option<Answer> {
        let session = self.sessions.get(u64::from(process));
        session.filter(|session| session.serial == serial).map(|session| session.answer.to_answer())
    }

    /// Applies a command. Returns its result only if `asked` is set. Skips a write that is older than its session's
    /// latest write, and returns `None` for it, because the client has moved on.
    pub fn apply(&mut self, command: &Command, asked: bool) -> Option<Answer> {
        let operation = &command.operation;
        if operation.call.is_read_only() {
            return asked.then(|| self.read(operation));
        }
        if !self.deduplicates {
            let answer = self.write(operation).to_answer();
            return asked.then_some(answer);
        }
        let process = u64::from(command.process);
        if let Some(session) = self.sessions.get(process)
            && session.serial >= command.serial
        {
            self.repeated += 1;
            return (asked && session.serial == command.serial).then(|| session.answer.to_answer());
        }
        let answer = self.write(operation);
        let reply = asked.then(|| answer.to_answer());
        match self.sessions.get_mut(process) {
            Some(session) => (session.serial, session.answer) = (command.serial, answer),
            None => self.sessions.insert(process, Session { serial: command.serial, answer }),
        }
        reply
    }

    /// Returns the result of a read-only operation.
    #[must_use]
    pub fn read(&self, operation: &Operation) -> Answer {
        let value = self.get(operation.key);
        Answer::Value(match &operation.call {
            Call::Contains(item) => Value::Bool(items(value).contains(item)),
            Call::Txn(steps) => {
                let mut results = steps.clone();
                for step in &mut results {
                    if let MicroOp::Read(key, seen) = step {
                        *seen = Some(self.get(Some(*key)).clone());
                    }
                }
                return Answer::Txn(results);
            }
            _ => value.clone(),
        })
    }

    /// Returns all stored objects with their values.
    pub fn objects(&self) -> impl Iterator<Item = (Option<Key>, &Value)> {
        let single = (self.single != Value::Nil).then_some((None, &self.single));
        single.into_iter().chain(self.map.iter().map(|(key, value)| (Some(Key(*key)), value)))
    }

    /// Returns the value that [`KvStore::objects`] lists for a key, if any.
    pub(crate) fn object(&self, key: Option<Key>) -> Option<&Value> {
        key.map_or(Some(&self.single).filter(|single| **single != Value::Nil), |key| self.map.get(key.0))
    }

    /// Formats the first few objects on one line, such as `x0 = 3, x1 = 5 and 12 more`.
    #[must_use]
    pub fn summary(&self) -> String {
        const SHOWN: usize = 8;
        let name = |key: Option<Key>| key.map_or_else(|| "object".to_string(), |key| format!("x{key}"));
        let all: Vec<String> =
            self.objects().map(|(key, value)| format!("{} = {value}", name(key))).collect();
        match all.len().checked_sub(SHOWN) {
            Some(more @ 1..) => format!("{} and {more} more", all[..SHOWN].join(", ")),
            _ if all.is_empty() => "nothing".to_string(),
            _ => all.join(", "),
        }
    }

    pub(crate) fn get(&self, key: Option<Key>) -> &Value {
        match key {
            None => &self.single,
            Some(key) => self.map.get(key.0).unwrap_or(&Value::Nil),
        }
    }

    #[inline(always)]
    fn value_mut(&mut self, key: Option<Key>) -> &mut Value {
        match key {
            None => &mut self.single,
            Some(key) => self.map.get_or_default(key.0),
        }
    }

    #[inline]
    fn write(&mut self, operation: &Operation) -> CompactAnswer {
        if let Call::Txn(steps) = &operation.call {
            return self.transaction(steps).into();
        }
        if let (Call::Delete, Some(key)) = (&operation.call, operation.key) {
            self.map.swap_remove(key.0);
            return CompactAnswer::Nil;
        }
        let slot = self.value_mut(operation.key);
        let mut answer = CompactAnswer::Nil;
        match &operation.call {
            Call::Write(value) => slot.clone_from(value),
            Call::Delete => *slot = Value::Nil,
            Call::Cas { from, to } => {
                let equal = *slot == *from;
                if equal {
                    slot.clone_from(to);
                }
                answer = CompactAnswer::Bool(equal);
            }
            Call::Append(value) => append(slot, value),
            Call::Add(n) => {
                let sum = if let Value::Int(sum) = slot { sum.wrapping_add(*n) } else { *n };
                *slot = Value::Int(sum);
                answer = CompactAnswer::Int(sum);
            }
            Call::Insert(value) => {
                let fresh = !items(slot).contains(value);
                if fresh {
                    append(slot, value);
                }
                answer = CompactAnswer::Bool(fresh);
            }
            Call::Remove(value) => {
                let was = items(slot).iter().position(|item| item == value);
                if let (Some(i), Value::List(list)) = (was, slot) {
                    list.remove(i);
                }
                answer = CompactAnswer::Bool(was.is_some());
            }
            Call::Enqueue(value) | Call::Push(value) => append(slot, value),
            Call::Dequeue => {
                if let Value::List(list) = slot
                    && !list.is_empty()
                {
                    answer = Answer::Value(list.remove(0)).into();
                }
            }
            Call::Pop => {
                if let Value::List(list) = slot {
                    answer = Answer::Value(list.pop().unwrap_or_default()).into();
                }
            }
            _ => {}
        }
        answer
    }

    fn transaction(&mut self, steps: &[MicroOp]) -> Answer {
        let mut results = steps.to_vec();
        for step in &mut results {
            match step {
                MicroOp::Append(key, value) => append(self.value_mut(Some(*key)), value),
                MicroOp::Write(key, value) => self.value_mut(Some(*key)).clone_from(value),
                MicroOp::Read(key, seen) => *seen = Some(self.get(Some(*key)).clone()),
            }
        }
        Answer::Txn(results)
    }

    /// Returns the number of duplicate writes that were skipped.
    #[must_use]
    pub fn repeated(&self) -> u64 {
        self.repeated
    }

    /// Returns the number of stored keys.
    #[must_use]
    pub fn keys(&self) -> usize {
        self.map.len()
    }

    /// Serialises the whole state for a snapshot.
    pub fn save(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        writer.value(&self.single);
        writer.number(self.map.len() as u64);
        for (key, value) in self.map.iter() {
            writer.number(*key);
            writer.value(value);
        }
        writer.number(self.sessions.len() as u64);
        for (process, session) in self.sessions.iter() {
            writer.number(*process);
            writer.number(u64::from(session.serial));
            match &session.answer.to_answer() {
                Answer::Value(value) => {
                    writer.byte(0);
                    writer.value(value);
                }
                Answer::Txn(steps) => {
                    writer.byte(1);
                    writer.steps(steps);
                }
            }
        }
    }

    /// Restores a state written by `save`. Returns `None` if the bytes are malformed.
    #[must_use]
    pub fn load(deduplicates: bool, bytes: &[u8]) -> Option<KvStore> {
        let mut reader = Reader(bytes);
        let mut store = KvStore::new(deduplicates);
        store.single = reader.value()?;
        for _ in 0..reader.count()? {
            let key = reader.number()?;
            store.map.insert(key, reader.value()?);
        }
        for _ in 0..reader.count()? {
            let process = u64::from(u32::try_from(reader.number()?).ok()?);
            let serial = u32::try_from(reader.number()?).ok()?;
            let answer = match reader.byte()? {
                0 => Answer::Value(reader.value()?),
                1 => Answer::Txn(reader.steps()?),
                _ => return None,
            };
            store.sessions.insert(process, Session { serial, answer: answer.into() });
        }
        reader.is_empty().then_some(store)
    }
}

/// Returns the elements of a list, or an empty slice for any other value.
fn items(value: &Value) -> &[Value] {
    if let Value::List(items) = value { items } else { &[] }
}

/// Appends text to text, or an element to a list. Any other existing value is first turned into a list.
fn append(slot: &mut Value, value: &Value) {
    match (&mut *slot, value) {
        (Value::Text(text), Value::Text(more)) => *slot = Value::Text(format!("{text}{more}").into()),
        (Value::Nil, Value::Text(_)) => slot.clone_from(value),
        (Value::List(list), _) => list.push(value.clone()),
        (Value::Nil, _) => *slot = Value::List(vec![value.clone()]),
        (other, _) => *slot = Value::List(vec![std::mem::take(other), value.clone()]),
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Answer, Call, Key, MicroOp, Operation, Value};

    use super::KvStore;
    use crate::kit::Command;

    fn apply(store: &mut KvStore, serial: u32, call: Call) -> Option<Answer> {
        let operation = Operation { key: Some(Key(1)), call };
        store.apply(&Command { process: 7, serial, operation }, true)
    }

    fn value(value: impl Into<Value>) -> Option<Answer> {
        Some(Answer::Value(value.into()))
    }

    #[test]
    fn a_repeated_write_is_applied_once() {
        let mut store = KvStore::new(true);
        assert_eq!(apply(&mut store, 1, Call::Add(5)), value(5));
        assert_eq!(apply(&mut store, 1, Call::Add(5)), value(5));
        assert_eq!(apply(&mut store, 2, Call::Add(1)), value(6));
        assert_eq!(apply(&mut store, 1, Call::Add(5)), None);
        assert_eq!((apply(&mut store, 3, Call::Read), store.repeated()), (value(6), 2));
        let mut careless = KvStore::new(false);
        apply(&mut careless, 1, Call::Add(5));
        assert_eq!(apply(&mut careless, 1, Call::Add(5)), value(10));
    }

    #[test]
    fn objects_of_every_kind_and_back_from_a_snapshot() {
        let mut store = KvStore::new(true);
        let list = |items: &[i64]| Value::List(items.iter().map(|n| Value::Int(*n)).collect());
        let script = [
            (Call::Write(1.into()), Value::Nil),
            (Call::Cas { from: 1.into(), to: 2.into() }, Value::Bool(true)),
            (Call::Cas { from: 1.into(), to: 3.into() }, Value::Bool(false)),
            (Call::Append(9.into()), Value::Nil),
            (Call::Read, list(&[2, 9])),
            (Call::Contains(9.into()), Value::Bool(true)),
            (Call::Insert(9.into()), Value::Bool(false)),
            (Call::Enqueue(5.into()), Value::Nil),
            (Call::Dequeue, 2.into()),
            (Call::Pop, 5.into()),
            (Call::Remove(9.into()), Value::Bool(true)),
            (Call::Dequeue, Value::Nil),
            (Call::Delete, Value::Nil),
            (Call::Append("a".into()), Value::Nil),
            (Call::Append("b".into()), Value::Nil),
            (Call::Read, "ab".into()),
        ];
        for (serial, (call, expected)) in (1..).zip(script) {
            assert_eq!(apply(&mut store, serial, call.clone()), value(expected), "{call:?}");
        }
        let steps = vec![MicroOp::Append(Key(2), 1.into()), MicroOp::Read(Key(2), None)];
        let answer = apply(&mut store, 99, Call::Txn(steps));
        let expected = vec![MicroOp::Append(Key(2), 1.into()), MicroOp::Read(Key(2), Some(list(&[1])))];
        assert_eq!(answer, Some(Answer::Txn(expected)));
        let mut bytes = Vec::new();
        store.save(&mut bytes);
        let loaded = KvStore::load(true, &bytes).expect("what was saved");
        assert_eq!((&loaded.map, &loaded.sessions), (&store.map, &store.sessions));
        assert!(KvStore::load(true, &bytes[..bytes.len() - 1]).is_none());
    }
}
