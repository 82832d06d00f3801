//! The storage node that the lock protects. It is unaware of leases. With fencing, it rejects tokens older than the
//! newest it has seen (Kleppmann, "How to do distributed locking", 2016).

use std::collections::BTreeMap;

use sim_core::{Context, Key, Node, Peer, Reply, Request, SyncId, SyncResult};

use super::message::{Message, MessageSeq, Timer};
use super::record::Record;
use crate::kit::lease::Token;
use crate::kit::wal::Journal;
use crate::kit::wal::codec::{Reader, Writer};

/// The node that stores the records and checks fencing tokens.
#[derive(Debug)]
pub struct Storage {
    fencing: bool,
    state: State,
    /// The on-disk log, with the replies that wait for it to be durable.
    journal: Journal<(Peer, Message)>,
}

/// The durable state of the storage node.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct State {
    /// The highest fencing token seen.
    pub(super) token: Token,
    pub(super) records: BTreeMap<Option<Key>, Record>,
    /// Sequence number of the latest message from each worker.
    last_seq: BTreeMap<Peer, MessageSeq>,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Storage {
    /// Whether the storage checks fencing tokens.
    type Config = bool;
    type Message = Message;
    type Timer = Timer;

    fn boot(fencing: &bool, ctx: &mut Ctx<'_>) -> Storage {
        let mut state = State::default();
        let journal = Journal::open(ctx, |record| _ = state.restore(record));
        Storage { fencing: *fencing, state, journal }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        let (Message::Read { token, order, .. } | Message::Write { token, order, .. }) = message else {
            return;
        };
        if self.state.last_seq.get(&from).is_some_and(|latest| *latest >= order) {
            return;
        }
        self.state.last_seq.insert(from, order);
        if self.fencing && token < self.state.token {
            ctx.mark("fenced off");
            return ctx.send(from, Message::Refused { order });
        }
        if self.fencing && token > self.state.token {
            // Persist the token before replying. Otherwise the storage could forget it in a restart and accept an
            // earlier lock holder.
            self.state.token = token;
            self.journal.append(ctx, |out| Writer(out).number(token));
        }
        let answer = match message {
            Message::Write { key, record, .. } => {
                self.journal.append(ctx, |out| save(key, from, order, &record, out));
                self.state.records.insert(key, record);
                Message::Written { order }
            }
            Message::Read { key, .. } => {
                Message::Found { order, record: self.state.records.get(&key).cloned().unwrap_or_default() }
            }
            _ => return,
        };
        self.journal.wait((from, answer), ctx);
        self.send_released(ctx);
    }

    fn progress(&self) -> u64 {
        self.state.records.len() as u64
    }

    fn on_timer(&mut self, _: Timer, _: &mut Ctx<'_>) {}

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, Reply::Redirect(Some(Peer::node(0))));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.send_released(ctx);
        }
    }
}

impl Storage {
    fn send_released(&mut self, ctx: &mut Ctx<'_>) {
        while let Some((to, answer)) = self.journal.released() {
            ctx.send(to, answer);
        }
    }

    /// Returns the stored records and the highest token.
    pub(super) fn state(&self) -> &State {
        &self.state
    }
}

/// Encodes a worker's write as a log record.
fn save(key: Option<Key>, from: Peer, order: MessageSeq, record: &Record, out: &mut Vec<u8>) {
    let mut writer = Writer(out);
    for number in [key.map_or(0, |key| key.0 + 1), from.index() as u64, u64::from(order.0), order.1] {
        writer.number(number);
    }
    record.save(&mut writer);
}

impl State {
    /// Replays one log record: a token or a worker's write. Returns `None` for any other record.
    pub(super) fn restore(&mut self, record: &[u8]) -> Option<()> {
        let mut reader = Reader(record);
        let first = reader.number()?;
        if reader.is_empty() {
            self.token = first;
            return Some(());
        }
        let from = Peer::node(u32::try_from(reader.number()?).ok()?);
        let order = (u32::try_from(reader.number()?).ok()?, reader.number()?);
        let record = Record::load(&mut reader)?;
        self.last_seq.insert(from, order);
        self.records.insert(first.checked_sub(1).map(Key), record);
        Some(())
    }
}
