//! A record in the storage: a value, and the operations that made it.
//!
//! A worker writes a whole record back, as a program writes back a file. So whoever writes too late also undoes what the
//! record said of others' operations.

use sim_core::node::RequestId;
use sim_core::sorted::SortedMap;
use sim_core::value::{Call, Value};

use crate::wal::bytes::{Reader, Writer};

/// A record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Record {
    /// The value of a register or counter.
    pub value: Value,
    /// Number and answer of each client process's latest write, so that a retried write takes effect once.
    done: SortedMap<u32, (u32, Value)>,
}

/// Whether workers offer a call.
pub(super) fn offers(call: &Call) -> bool {
    matches!(call, Call::Read | Call::Write(_) | Call::Cas { .. } | Call::Add(_))
}

impl Record {
    /// The answer to a request that needs no write: a read, or a write that took effect earlier. `None` for a write that is
    /// still to be done.
    pub(super) fn answer(&self, id: RequestId, call: &Call) -> Option<Value> {
        if *call == Call::Read {
            return Some(self.value.clone());
        }
        let (serial, answer) = self.done.get(&id.process)?;
        // A process has one operation at a time, so nobody waits for the answer to an earlier one.
        (*serial >= id.serial).then(|| answer.clone())
    }

    /// Carries out a write. Returns its answer.
    pub(super) fn write(&mut self, id: RequestId, call: &Call) -> Value {
        assert!(!matches!(call, Call::Read));
        let mut answer = Value::Nil;
        match call {
            Call::Write(value) => self.value = value.clone(),
            Call::Cas { from, to } => {
                let is_equal = self.value == *from;
                if is_equal {
                    self.value = to.clone();
                }
                answer = Value::Bool(is_equal);
            }
            Call::Add(n) => {
                let sum = if let Value::Int(sum) = self.value { sum.wrapping_add(*n) } else { *n };
                self.value = Value::Int(sum);
                answer = Value::Int(sum);
            }
            _ => {}
        }
        self.done.insert(id.process, (id.serial, answer.clone()));
        answer
    }

    /// Writes it to disk.
    pub(super) fn save(&self, writer: &mut Writer<'_>) {
        writer.value(&self.value);
        writer.number(self.done.len() as u64);
        for (process, (serial, answer)) in &self.done {
            writer.number(u64::from(*process));
            writer.number(u64::from(*serial));
            writer.value(answer);
        }
    }

    /// Reads it from disk.
    pub(super) fn load(reader: &mut Reader<'_>) -> Option<Record> {
        let mut record = Record { value: reader.value()?, done: SortedMap::new() };
        for _ in 0..reader.number()? {
            let process = u32::try_from(reader.number()?).ok()?;
            let serial = u32::try_from(reader.number()?).ok()?;
            record.done.insert(process, (serial, reader.value()?));
        }
        Some(record)
    }

    /// About how many bytes it takes in a message.
    pub(super) fn bytes(&self) -> u32 {
        16 + 16 * self.done.len() as u32
    }
}
