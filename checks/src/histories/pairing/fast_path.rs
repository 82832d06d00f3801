//! Fast path that adds plain register events to a history, with the same result as [`HistoryBuilder::event`].

use sim_core::{Answer, Call, Entry, Operation, Outcome, Reason, Time, Value};

use super::{HistoryBuilder, pending_entry};
use crate::histories::Format;
use crate::histories::event::Kind;
use crate::histories::independent_keys::Tuples;
use crate::histories::syntax::edn_fast_path::{RegisterEvent, RegisterOp, RegisterValue};

impl HistoryBuilder {
    /// Adds a register event directly. Applies only to EDN files that Squall did not write and that have no
    /// `[key value]` pairs. Returns `false` if the event must go through [`HistoryBuilder::event`] instead.
    #[inline]
    pub(crate) fn try_fast_path(&mut self, event: RegisterEvent) -> bool {
        if !matches!(self.tuples, Tuples::No)
            || self.dialect.is_native
            || self.dialect.format != Format::JepsenEdn
        {
            return false;
        }
        self.order_check.observe_unordered();
        self.nameless.has_others = true;
        if event.kind == Kind::Invoke { self.fast_invocation(event) } else { self.fast_completion(event) }
    }

    #[inline]
    fn fast_invocation(&mut self, event: RegisterEvent) -> bool {
        let call = match (event.op, event.value) {
            (RegisterOp::Read, _) => Call::Read,
            (RegisterOp::Write, RegisterValue::Int(written)) => Call::Write(Value::Int(written)),
            (RegisterOp::Cas, RegisterValue::Pair(from, to)) => {
                Call::Cas { from: Value::Int(from), to: Value::Int(to) }
            }
            _ => return false,
        };
        let open = self.clients.of(event.process);
        open.clear();
        open.push(self.entries.len());
        self.entries.push(Entry {
            invoked: Time(self.position),
            invoked_index: self.position,
            ..pending_entry(event.process, Operation { key: None, call })
        });
        self.position += 1;
        if let Some((offsets, _)) = &mut self.offsets {
            offsets.push(event.at);
        }
        true
    }

    #[inline]
    fn fast_completion(&mut self, event: RegisterEvent) -> bool {
        let open = self.clients.of(event.process);
        let Some(index) = open.first().filter(|_| !open.is_several()) else { return false };
        let entry = &mut self.entries[index];
        let same_function = match event.op {
            RegisterOp::Read => matches!(entry.operation.call, Call::Read),
            RegisterOp::Write => matches!(entry.operation.call, Call::Write(_)),
            RegisterOp::Cas => matches!(entry.operation.call, Call::Cas { .. }),
        };
        if !same_function {
            return false;
        }
        let answer = match (event.kind, event.op, event.value, &mut entry.operation.call) {
            (Kind::Fail, ..) => None,
            (Kind::Info, ..) => {
                entry.outcome = Outcome::Unknown(Reason::Unstated);
                open.clear();
                return true;
            }
            (_, RegisterOp::Read, RegisterValue::Int(seen), Call::Read) => Some(Value::Int(seen)),
            (_, RegisterOp::Write, RegisterValue::Int(written), Call::Write(value)) => {
                *value = Value::Int(written);
                Some(Value::Nil)
            }
            (_, RegisterOp::Cas, RegisterValue::Pair(first, second), Call::Cas { from, to }) => {
                (*from, *to) = (Value::Int(first), Value::Int(second));
                Some(Value::Bool(true))
            }
            _ => return false,
        };
        entry.outcome = match answer {
            Some(answer) => Outcome::Ok(Answer::Value(answer)),
            None => Outcome::Failed(Reason::Unstated),
        };
        (entry.completed, entry.completed_index) = (Time(self.position), self.position);
        self.position += 1;
        open.clear();
        true
    }
}
