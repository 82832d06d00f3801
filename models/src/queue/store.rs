//! The store: workers write the results of their tasks to it, and clients read them.

use std::sync::Arc;

use sim_core::disk::{SyncId, SyncResult};
use sim_core::node::{Context, Node, Reply, Request, RequestId};
use sim_core::peer::Peer;
use sim_core::sorted::{SortedMap, SortedSet};
use sim_core::time::Span;
use sim_core::value::{Call, Value};

use super::Shared;
use super::message::{Delivery, Message, Timer};
use crate::wal::Journal;
use crate::wal::bytes::{Reader, Writer};

/// The node that stores task results.
#[derive(Debug)]
pub struct Store {
    shared: Arc<Shared>,
    journal: Journal<Wait>,
    /// Results in the order they were written.
    pub(super) results: Vec<Value>,
    known: SortedSet<Value>,
    /// Write requests already applied, used to ignore retransmissions.
    seen: SortedSet<Origin>,
    /// Writes in progress, by sequence number.
    writing: SortedMap<u64, (Origin, Value)>,
    /// Sequence number of the last write started.
    latest: u64,
}

/// Identifier of a write request: the worker, its incarnation number and the delivery.
type Origin = (Peer, u32, Delivery);

/// A reply deferred until the journal is synced.
#[derive(Debug)]
enum Wait {
    Worker(Peer, Delivery),
    Reader(RequestId),
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Store {
    type Config = Arc<Shared>;
    type Message = Message;
    type Timer = Timer;
    const CONNECTED: bool = true;

    fn boot(shared: &Arc<Shared>, ctx: &mut Ctx<'_>) -> Store {
        let (mut results, mut seen) = (Vec::new(), SortedSet::new());
        let journal = Journal::open(ctx, |record| {
            if let Some((origin, value)) = restore(record) {
                seen.insert(origin);
                results.extend(value);
            }
        });
        let known = results.iter().cloned().collect();
        Store { shared: shared.clone(), journal, results, known, seen, writing: SortedMap::new(), latest: 0 }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Write { life, delivery, value } = message else { return };
        let settings = &self.shared.settings;
        let origin = (from, life, delivery);
        if self.writing.values().any(|(own, _)| *own == origin) {
            return;
        }
        if self.seen.contains(&origin) {
            return self.answer(Wait::Worker(from, delivery), ctx);
        }
        if settings.store_limit > 0 && self.writing.len() >= settings.store_limit as usize {
            return ctx.send(from, Message::Written { delivery, taken: false });
        }
        self.latest += 1;
        self.writing.insert(self.latest, (origin, value));
        if settings.store_write == Span::ZERO {
            self.write(self.latest, ctx);
        } else {
            ctx.arm(Timer::Store(self.latest), ctx.slowed(settings.store_write));
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Timer::Store(number) = timer {
            self.write(number, ctx);
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        match request.operation.call {
            Call::Read => self.answer(Wait::Reader(request.id), ctx),
            _ => ctx.reply(request.id, Reply::Redirect(Some(Peer::node(0)))),
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.release(ctx);
        }
    }
}

impl Store {
    /// Completes the write with sequence number `number`: journals the result and replies to the worker.
    fn write(&mut self, number: u64, ctx: &mut Ctx<'_>) {
        let Some((origin, value)) = self.writing.remove(&number) else { return };
        let is_new = self.known.insert(value.clone());
        let counts = is_new || !self.shared.settings.idempotent;
        if !is_new {
            ctx.mark(if counts { "result repeated" } else { "repeated result ignored" });
        }
        self.journal.append(ctx, |out| save(&origin, counts.then_some(&value), out));
        self.seen.insert(origin);
        if counts {
            if let Value::Int(task) = value {
                ctx.measure("task_done", task);
            }
            self.results.push(value);
        }
        self.answer(Wait::Worker(origin.0, origin.2), ctx);
    }

    /// Sends a reply once all earlier journal records are durable.
    fn answer(&mut self, what: Wait, ctx: &mut Ctx<'_>) {
        self.journal.wait(what, ctx);
        self.release(ctx);
    }

    fn release(&mut self, ctx: &mut Ctx<'_>) {
        while let Some(wait) = self.journal.released() {
            match wait {
                Wait::Worker(to, delivery) => ctx.send(to, Message::Written { delivery, taken: true }),
                Wait::Reader(id) => ctx.reply(id, Reply::value(Value::List(self.results.clone()))),
            }
        }
    }
}

/// Encodes the journal record of a write. `value` is `None` for an ignored duplicate.
fn save((from, life, (task, delivery)): &Origin, value: Option<&Value>, out: &mut Vec<u8>) {
    let mut writer = Writer(out);
    [from.index() as u64, u64::from(*life), *task, *delivery]
        .into_iter()
        .for_each(|number| writer.number(number));
    if let Some(value) = value {
        writer.value(value);
    }
}

/// Decodes a record written by `save`. Returns `None` if the record is malformed.
fn restore(record: &[u8]) -> Option<(Origin, Option<Value>)> {
    let mut reader = Reader(record);
    let from = Peer::node(u32::try_from(reader.number()?).ok()?);
    let life = u32::try_from(reader.number()?).ok()?;
    let origin = (from, life, (reader.number()?, reader.number()?));
    let value = if reader.is_empty() { None } else { Some(reader.value()?) };
    Some((origin, value))
}

#[cfg(test)]
mod tests {
    use super::{restore, save};
    use sim_core::peer::Peer;
    use sim_core::value::Value;

    #[test]
    fn results_return_as_they_were_written() {
        let origin = (Peer::node(3), 2, (300, 1 << 33));
        for value in [None, Some(Value::Int(-5))] {
            let mut bytes = Vec::new();
            save(&origin, value.as_ref(), &mut bytes);
            assert_eq!(restore(&bytes), Some((origin, value)));
            assert_eq!(restore(&bytes[..3]), None);
        }
    }
}
