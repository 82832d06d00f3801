//! The store: workers write the results of their tasks to it, and clients read them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::records::shared_list::SharedList;
use sim_core::{
    Call, Context, Node, Peer, Reply, Request, RequestId, SimDuration, SyncId, SyncResult, Value,
};

use super::NodeConfig;
use super::message::{Delivery, Message, Timer};
use crate::kit::wal::Journal;
use crate::kit::wal::codec::{Reader, Writer};

/// The node that stores task results.
#[derive(Debug)]
pub struct Store {
    shared: Arc<NodeConfig>,
    journal: Journal<PendingReply>,
    /// Results in the order they were written.
    pub(super) results: Vec<Value>,
    /// The results that reads have returned.
    read: SharedList,
    known: BTreeSet<Value>,
    /// Write requests already applied, used to ignore retransmissions.
    seen: BTreeSet<WriteId>,
    /// Writes in progress, by sequence number.
    writing: BTreeMap<u64, (WriteId, Value)>,
    /// Sequence number of the last write started.
    last_write: u64,
}

/// Identifier of a write request: the worker, its incarnation number and the delivery.
type WriteId = (Peer, u32, Delivery);

/// A reply deferred until the journal is synced.
#[derive(Debug)]
enum PendingReply {
    Worker(Peer, Delivery),
    Reader(RequestId),
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Store {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Store {
        let (mut results, mut seen) = (Vec::new(), BTreeSet::new());
        let journal = Journal::open(ctx, |record| {
            if let Some((origin, value)) = decode_record(record) {
                seen.insert(origin);
                results.extend(value);
            }
        });
        let known = results.iter().cloned().collect();
        Store {
            shared: shared.clone(),
            journal,
            results,
            read: SharedList::default(),
            known,
            seen,
            writing: BTreeMap::new(),
            last_write: 0,
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Write { life, delivery, value } = message else { return };
        let settings = &self.shared.settings;
        let origin = (from, life, delivery);
        if self.writing.values().any(|(pending, _)| *pending == origin) {
            return;
        }
        if self.seen.contains(&origin) {
            return self.reply_after_sync(PendingReply::Worker(from, delivery), ctx);
        }
        if settings.store_concurrency > 0 && self.writing.len() >= settings.store_concurrency as usize {
            return ctx.send(from, Message::Written { delivery, taken: false });
        }
        self.last_write += 1;
        self.writing.insert(self.last_write, (origin, value));
        if settings.store_write_time == SimDuration::ZERO {
            self.write(self.last_write, ctx);
        } else {
            ctx.arm(Timer::Store(self.last_write), ctx.slowed(settings.store_write_time));
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Timer::Store(number) = timer {
            self.write(number, ctx);
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        match request.operation.call {
            Call::Read => self.reply_after_sync(PendingReply::Reader(request.id), ctx),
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
        self.journal.append(ctx, |out| encode_record(&origin, counts.then_some(&value), out));
        self.seen.insert(origin);
        if counts {
            if let Value::Int(task) = value {
                ctx.measure("task_done", task);
            }
            self.results.push(value);
        }
        self.reply_after_sync(PendingReply::Worker(origin.0, origin.2), ctx);
    }

    /// Sends a reply once all earlier journal records are durable.
    fn reply_after_sync(&mut self, reply: PendingReply, ctx: &mut Ctx<'_>) {
        self.journal.wait(reply, ctx);
        self.release(ctx);
    }

    fn release(&mut self, ctx: &mut Ctx<'_>) {
        while let Some(wait) = self.journal.released() {
            match wait {
                PendingReply::Worker(to, delivery) => {
                    ctx.send(to, Message::Written { delivery, taken: true })
                }
                PendingReply::Reader(id) => ctx.reply_list(id, &self.results, |value| value, &mut self.read),
            }
        }
    }
}

/// Encodes the journal record of a write. `value` is `None` for an ignored duplicate.
fn encode_record((from, life, (task, delivery)): &WriteId, value: Option<&Value>, out: &mut Vec<u8>) {
    let mut writer = Writer(out);
    [from.index() as u64, u64::from(*life), *task, *delivery]
        .into_iter()
        .for_each(|number| writer.number(number));
    if let Some(value) = value {
        writer.value(value);
    }
}

/// Decodes a record written by `encode_record`. Returns `None` if the record is malformed.
fn decode_record(record: &[u8]) -> Option<(WriteId, Option<Value>)> {
    let mut reader = Reader(record);
    let from = Peer::node(u32::try_from(reader.number()?).ok()?);
    let life = u32::try_from(reader.number()?).ok()?;
    let origin = (from, life, (reader.number()?, reader.number()?));
    let value = if reader.is_empty() { None } else { Some(reader.value()?) };
    Some((origin, value))
}

#[cfg(test)]
mod tests {
    use sim_core::{Peer, Value};

    use super::{decode_record, encode_record};

    #[test]
    fn results_return_as_they_were_written() {
        let origin = (Peer::node(3), 2, (300, 1 << 33));
        for value in [None, Some(Value::Int(-5))] {
            let mut bytes = Vec::new();
            encode_record(&origin, value.as_ref(), &mut bytes);
            assert_eq!(decode_record(&bytes), Some((origin, value)));
            assert_eq!(decode_record(&bytes[..3]), None);
        }
    }
}
