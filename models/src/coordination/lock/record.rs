//! A record in the storage: a value, and each client's latest write for deduplication.
//!
//! A worker writes back the whole record, as a program rewrites a file. A late write therefore also overwrites the
//! deduplication state of other clients.

use std::collections::BTreeMap;

use sim_core::{Call, RequestId, Value};

use crate::kit::wal::codec::{Reader, Writer};

/// A stored value with its deduplication state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Record {
    /// The value of a register or counter.
    pub value: Value,
    /// Serial number and result of each client process's latest write, so that a retried write takes effect once.
    last_writes: BTreeMap<u32, (u32, Value)>,
}

/// Returns whether workers support this call.
pub(super) fn offers(call: &Call) -> bool {
    matches!(call, Call::Read | Call::Write(_) | Call::Cas { .. } | Call::Add(_))
}

impl Record {
    /// Returns the result of a request that needs no write: a read, or a retry of a write already applied. Returns
    /// `None` for a new write.
    pub(super) fn result_without_write(&self, id: RequestId, call: &Call) -> Option<Value> {
        if *call == Call::Read {
            return Some(self.value.clone());
        }
        let (serial, answer) = self.last_writes.get(&id.process)?;
        // A client process has one operation in flight, so an older serial number is stale and its result is never
        // used.
        (*serial >= id.serial).then(|| answer.clone())
    }

    /// Applies a write and returns its result.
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
        self.last_writes.insert(id.process, (id.serial, answer.clone()));
        answer
    }

    /// Encodes the record for the disk.
    pub(super) fn save(&self, writer: &mut Writer<'_>) {
        writer.value(&self.value);
        writer.number(self.last_writes.len() as u64);
        for (process, (serial, answer)) in &self.last_writes {
            writer.number(u64::from(*process));
            writer.number(u64::from(*serial));
            writer.value(answer);
        }
    }

    /// Decodes a record from the disk.
    pub(super) fn load(reader: &mut Reader<'_>) -> Option<Record> {
        let mut record = Record { value: reader.value()?, last_writes: BTreeMap::new() };
        for _ in 0..reader.number()? {
            let process = u32::try_from(reader.number()?).ok()?;
            let serial = u32::try_from(reader.number()?).ok()?;
            record.last_writes.insert(process, (serial, reader.value()?));
        }
        Some(record)
    }

    /// Returns the approximate size of the record in a message, in bytes.
    pub(super) fn bytes(&self) -> u32 {
        16 + 16 * self.last_writes.len() as u32
    }
}
