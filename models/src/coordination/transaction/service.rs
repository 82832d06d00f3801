//! A participant service: a small database with its part of each order, and the events that it publishes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;
use sim_core::collections::FxIndexMap;
use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::records::shared_list::SharedList;
use sim_core::{Call, Context, Key, Node, Peer, Reply, Request, RequestId, SyncId, SyncResult, Time, Value};

use super::NodeConfig;
use super::config::{InDoubt, Protocol, Publish, SERVICES};
use super::message::{Message, Order, Timer, Tx, TxAction};
use crate::kit::wal::Journal;
use crate::kit::wal::codec::{Reader, Writer};

/// A service that takes part in transactions.
#[derive(Debug)]
pub struct Service {
    pub(super) shared: Arc<NodeConfig>,
    /// Zero-based index among the services.
    index: u32,
    journal: Journal<AfterSync>,
    pub(super) database: Database,
    /// Keys locked by prepared transactions.
    locks: BTreeSet<Option<Key>>,
    /// Published events that have not been acknowledged.
    pub(super) events: Vec<Event>,
    /// Number of times that the resend timer has fired. With replicated coordinators, each round tries the next one.
    resend_rounds: u32,
    /// Transactions that this service has committed or aborted since the latest message arrived.
    ended: Vec<(Tx, State)>,
    /// The replies that the latest call of `release` sent.
    pub(super) replies: Vec<(Tx, TxAction, bool)>,
    /// The time of the first inquiry about each transaction whose decision has not arrived. Empty unless services guess.
    doubts: BTreeMap<Tx, Time>,
}

/// The contents of a service's database.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Database {
    /// Orders that this service has completed, oldest first.
    pub(super) done: Vec<(Tx, Value)>,
    /// The values of a beginning of `done`, which reads share.
    read: SharedList,
    /// The number of further times that each repeated transaction is in `done`.
    repeats: BTreeMap<Tx, usize>,
    /// The state of each transaction known to this service.
    pub(super) states: FxIndexMap<Tx, (State, Order)>,
    /// The transactions whose state is `Prepared`.
    pub(super) prepared: BTreeSet<Tx>,
}

/// State of a transaction at a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) enum State {
    /// The service has voted yes and awaits the decision.
    Prepared,
    /// The service has committed its part.
    Done,
    /// The service has refused, aborted or compensated its part.
    Undone,
}

/// An outgoing event of a choreographed saga.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Event {
    tx: Tx,
    pub(super) order: Order,
    act: TxAction,
}

/// An output that is deferred until the log is synced.
#[derive(Debug)]
enum AfterSync {
    Answer(Peer, Tx, TxAction, bool),
    /// A state that the service chose alone. The invariant judges it once a crash can no longer take it back.
    Outcome(Tx, State),
    Event(Event),
    Reader(RequestId),
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Service {
    type Config = (u32, Arc<NodeConfig>);
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot((place, shared): &(u32, Arc<NodeConfig>), ctx: &mut Ctx<'_>) -> Service {
        let (mut database, mut events) = (Database::default(), Vec::new());
        let journal = Journal::open(ctx, |record| _ = restore(record, &mut database, &mut events));
        let prepared = database.states.values().filter(|(state, _)| *state == State::Prepared);
        let locks = prepared.map(|(_, order)| order.key).collect();
        ctx.arm(Timer::Repeat, shared.settings.retry_interval);
        Service {
            shared: shared.clone(),
            index: *place,
            journal,
            database,
            locks,
            events,
            resend_rounds: 0,
            ended: Vec::new(),
            replies: Vec::new(),
            doubts: BTreeMap::new(),
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.ended.clear();
        match message {
            Message::Ask { tx, order, act } => match act {
                TxAction::Prepare => self.prepare(from, tx, order, ctx),
                TxAction::Commit | TxAction::Abort => self.on_decision(from, tx, act, order, ctx),
                TxAction::Do | TxAction::Undo => self.on_saga_step(from, tx, act, order, ctx),
                TxAction::Forward | TxAction::Back => self.on_event(from, tx, act, order, ctx),
                TxAction::Finished(_) => {}
            },
            Message::Told { tx, act, .. } => self.on_event_ack(tx, act, ctx),
            _ => {}
        }
        self.release(ctx);
    }

    fn progress(&self) -> u64 {
        self.database.states.len() as u64
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if timer != Timer::Repeat {
            return;
        }
        ctx.arm(Timer::Repeat, self.shared.settings.retry_interval);
        self.resend_rounds += 1;
        for event in &self.events {
            ctx.send(self.receiver(event), event.message());
        }
        if !self.shared.settings.in_doubt.waits() {
            self.guess(ctx);
        }
        for tx in &self.database.prepared {
            ctx.send(self.coordinator(*tx), Message::Inquire { tx: *tx });
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let owner = self.shared.service_for_read(request.operation.key);
        match request.operation.call {
            Call::Read if owner == ctx.me() => {
                self.journal.wait(AfterSync::Reader(request.id), ctx);
                self.release(ctx);
            }
            Call::Read => ctx.reply(request.id, Reply::Redirect(Some(owner))),
            _ => ctx.reply(request.id, Reply::Redirect(Some(self.shared.coordinator_of(&request.id)))),
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            self.release(ctx);
        }
    }
}

impl Service {
    /// Returns the transactions that this service has committed or aborted since the latest message arrived. Empty
    /// unless the protocol is two-phase commit.
    pub(super) fn decided(&self) -> &[(Tx, State)] {
        if self.shared.settings.protocol == Protocol::TwoPhase { &self.ended } else { &[] }
    }

    fn publish(&self) -> Option<Publish> {
        if let Protocol::Events { publish, .. } = self.shared.settings.protocol {
            Some(publish)
        } else {
            None
        }
    }

    /// Stores a transaction's new state and publishes `event`. With an outbox, both go into one log record.
    fn write(&mut self, tx: Tx, state: State, order: &Order, event: Option<Event>, ctx: &mut Ctx<'_>) {
        let is_outbox = self.publish() == Some(Publish::Outbox);
        let recorded = event.as_ref().filter(|_| is_outbox);
        self.journal.append(ctx, |out| encode_state(tx, state, order, recorded, out));
        self.database.apply(tx, state, order.clone());
        if let Some(value) = order.value.as_int() {
            ctx.measure("effect", value);
        }
        let Some(event) = event else { return };
        if is_outbox {
            self.journal.wait(AfterSync::Event(event), ctx);
        } else {
            // Dual write: send the event before the database has synced.
            ctx.send(self.receiver(&event), event.message());
            self.events.push(event);
        }
    }

    /// Sends a reply once all earlier writes are on disk.
    fn reply_when_durable(&mut self, to: Peer, tx: Tx, act: TxAction, ok: bool, ctx: &mut Ctx<'_>) {
        self.journal.wait(AfterSync::Answer(to, tx, act, ok), ctx);
    }

    fn release(&mut self, ctx: &mut Ctx<'_>) {
        self.replies.clear();
        while let Some(wait) = self.journal.released() {
            match wait {
                AfterSync::Answer(to, tx, act, ok) => {
                    ctx.send(to, Message::Told { tx, act, ok });
                    self.replies.push((tx, act, ok));
                }
                AfterSync::Outcome(tx, state) => self.ended.push((tx, state)),
                AfterSync::Event(event) => {
                    ctx.send(self.receiver(&event), event.message());
                    self.events.push(event);
                }
                AfterSync::Reader(id) => {
                    ctx.reply_list(id, &self.database.done, |(_, value)| value, &mut self.database.read);
                }
            }
        }
    }

    /// Decides at random whether to refuse an order. Draws a random number even if the refusal rate is 0.
    fn refuses(&self, ctx: &mut Ctx<'_>) -> bool {
        let refuses = ctx.rng().chance(self.shared.settings.refusal_rate.get());
        if refuses {
            ctx.mark("order refused");
        }
        refuses
    }

    /// Votes on a two-phase commit. Votes no if another transaction has locked the key.
    fn prepare(&mut self, from: Peer, tx: Tx, order: Order, ctx: &mut Ctx<'_>) {
        if let Some((state, _)) = self.database.states.get(&tx) {
            return self.reply_when_durable(from, tx, TxAction::Prepare, *state != State::Undone, ctx);
        }
        if self.locks.contains(&order.key) {
            ctx.mark("order locked out");
            return self.reply_when_durable(from, tx, TxAction::Prepare, false, ctx);
        }
        let refuses = self.refuses(ctx);
        if refuses {
            self.settle(tx, State::Undone, &order, ctx);
        } else {
            self.locks.insert(order.key);
            self.write(tx, State::Prepared, &order, None, ctx);
        }
        self.reply_when_durable(from, tx, TxAction::Prepare, !refuses, ctx);
    }

    /// Commits or aborts the prepared transactions whose inquiries have had no answer for `timeout`.
    #[cold]
    fn guess(&mut self, ctx: &mut Ctx<'_>) {
        let state =
            if self.shared.settings.in_doubt == InDoubt::Commit { State::Done } else { State::Undone };
        for tx in self.database.prepared.clone() {
            let since = *self.doubts.entry(tx).or_insert(ctx.now());
            if ctx.now().since(since) >= self.shared.settings.timeout {
                ctx.mark("decision guessed");
                let order = self.database.states[&tx].1.clone();
                self.locks.remove(&order.key);
                self.settle(tx, state, &order, ctx);
            }
        }
        self.release(ctx);
    }

    /// Stores a guess, or the abort of a transaction that was never prepared, which only a guess can contradict.
    fn settle(&mut self, tx: Tx, state: State, order: &Order, ctx: &mut Ctx<'_>) {
        self.write(tx, state, order, None, ctx);
        if !self.shared.settings.in_doubt.waits() {
            self.journal.wait(AfterSync::Outcome(tx, state), ctx);
        }
    }

    /// Applies the coordinator's commit or abort decision.
    fn on_decision(&mut self, from: Peer, tx: Tx, act: TxAction, order: Order, ctx: &mut Ctx<'_>) {
        assert!(matches!(act, TxAction::Commit | TxAction::Abort));
        let state = if act == TxAction::Commit { State::Done } else { State::Undone };
        let was_in_doubt = self.doubts.remove(&tx).is_some();
        match self.database.states.get(&tx).cloned() {
            Some((State::Prepared, prepared)) => {
                self.write(tx, state, &prepared, None, ctx);
                self.ended.push((tx, state));
                self.locks.remove(&prepared.key);
            }
            Some((guess, _)) if was_in_doubt && guess != state => ctx.mark("wrong guess"),
            // Record the abort, so that a delayed `Prepare` gets a no vote.
            None if act == TxAction::Abort => self.settle(tx, state, &order, ctx),
            _ => {}
        }
        self.reply_when_durable(from, tx, act, true, ctx);
    }

    /// Executes or compensates this service's step of an orchestrated saga.
    fn on_saga_step(&mut self, from: Peer, tx: Tx, act: TxAction, order: Order, ctx: &mut Ctx<'_>) {
        assert!(matches!(act, TxAction::Do | TxAction::Undo));
        let state = self.database.states.get(&tx).map(|(state, _)| *state);
        let ok = match (act, state) {
            (TxAction::Do, None) => {
                let refuses = self.refuses(ctx);
                self.write(tx, if refuses { State::Undone } else { State::Done }, &order, None, ctx);
                !refuses
            }
            (TxAction::Do, known) => known == Some(State::Done),
            (_, Some(State::Undone)) => true,
            _ => self.compensate(tx, state, &order, None, ctx),
        };
        self.reply_when_durable(from, tx, act, ok, ctx);
    }

    /// Compensates this service's step. Returns `false` if the compensation fails.
    fn compensate(
        &mut self,
        tx: Tx,
        state: Option<State>,
        order: &Order,
        event: Option<Event>,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let fails = ctx.rng().chance(self.shared.settings.failing_compensations.get());
        if fails && state == Some(State::Done) {
            ctx.mark("compensation failed");
            return false;
        }
        self.write(tx, State::Undone, order, event, ctx);
        true
    }

    /// Handles an event, and publishes the next one.
    fn on_event(&mut self, from: Peer, tx: Tx, act: TxAction, order: Order, ctx: &mut Ctx<'_>) {
        assert!(matches!(act, TxAction::Forward | TxAction::Back));
        let state = self.database.states.get(&tx).map(|(state, _)| *state);
        let is_known = match act {
            TxAction::Forward => state.is_some(),
            _ => state == Some(State::Undone),
        };
        if is_known && self.shared.settings.deduplicate {
            ctx.mark("repeated event ignored");
        } else if act == TxAction::Forward {
            let refuses = self.refuses(ctx);
            let next = match (refuses, self.index) {
                (true, 0) => Some(TxAction::Finished(false)),
                (true, _) => Some(TxAction::Back),
                (false, index) if index + 1 < SERVICES => Some(TxAction::Forward),
                // Notify the coordinator only if the client is still waiting for its reply.
                _ => (!self.shared.settings.replies_early()).then_some(TxAction::Finished(true)),
            };
            let event = next.map(|act| Event { tx, order: order.clone(), act });
            self.write(tx, if refuses { State::Undone } else { State::Done }, &order, event, ctx);
        } else {
            let next = if self.index == 0 { TxAction::Finished(false) } else { TxAction::Back };
            let event = Event { tx, order: order.clone(), act: next };
            if !self.compensate(tx, state, &order, Some(event), ctx) {
                // Do not acknowledge the event, so that the sender resends it.
                return;
            }
        }
        self.reply_when_durable(from, tx, act, true, ctx);
    }

    /// Stops resending an event that the receiver has acknowledged.
    fn on_event_ack(&mut self, tx: Tx, act: TxAction, ctx: &mut Ctx<'_>) {
        let before = self.events.len();
        self.events.retain(|event| (event.tx, event.act) != (tx, act));
        if self.events.len() < before && self.publish() == Some(Publish::Outbox) {
            self.journal.append(ctx, |out| encode_event_ack(tx, act, out));
        }
    }

    /// Returns the destination of an event.
    fn receiver(&self, event: &Event) -> Peer {
        match event.act {
            TxAction::Forward => self.shared.service(self.index + 1),
            TxAction::Back => self.shared.service(self.index.saturating_sub(1)),
            _ => self.coordinator(event.tx),
        }
    }

    /// Returns the coordinator to contact about a transaction. Rotates through the coordinators if they are replicated.
    fn coordinator(&self, tx: Tx) -> Peer {
        if self.shared.settings.replicated {
            Peer::node((tx.coordinator().index() as u32 + self.resend_rounds) % self.shared.coordinators)
        } else {
            tx.coordinator()
        }
    }
}

impl Event {
    fn message(&self) -> Message {
        Message::Ask { tx: self.tx, order: self.order.clone(), act: self.act }
    }
}

impl Database {
    /// Applies a transaction's new state.
    fn apply(&mut self, tx: Tx, state: State, order: Order) {
        let value = order.value.clone();
        let before = self.states.insert(tx, (state, order)).map(|(state, _)| state);
        match state {
            State::Done => {
                self.done.push((tx, value));
                if before == Some(State::Done) {
                    *self.repeats.entry(tx).or_default() += 1;
                }
            }
            State::Undone if before == Some(State::Done) => self.take_back(tx),
            State::Undone => {}
            State::Prepared => _ = self.prepared.insert(tx),
        }
        if before == Some(State::Prepared) && state != State::Prepared {
            self.prepared.remove(&tx);
        }
    }

    /// Removes a transaction from `done`. It is usually recent, so the search begins at the end.
    fn take_back(&mut self, tx: Tx) {
        let repeats = self.repeats.remove(&tx).unwrap_or(0);
        let mut positions = (0..self.done.len()).filter(|position| self.done[*position].0 == tx);
        let first = positions.nth_back(repeats).unwrap_or(0);
        self.done.extract_if(first.., |(other, _)| *other == tx).for_each(drop);
        self.read.truncate(first);
    }
}

/// Events that can be in an outbox.
const EVENTS: [TxAction; 4] =
    [TxAction::Forward, TxAction::Back, TxAction::Finished(false), TxAction::Finished(true)];

/// Encodes the log record of a transaction's new state, with an optional outbox event.
fn encode_state(tx: Tx, state: State, order: &Order, event: Option<&Event>, out: &mut Vec<u8>) {
    let mut writer = Writer(out);
    writer.byte(match state {
        State::Prepared => 0,
        State::Done => 1,
        State::Undone => 2,
    });
    writer.number(tx.0);
    writer.number(event.map_or(0, |event| event_code(event.act)));
    order.write(&mut writer);
}

/// Encodes the log record that removes an acknowledged event from the outbox.
fn encode_event_ack(tx: Tx, act: TxAction, out: &mut Vec<u8>) {
    let mut writer = Writer(out);
    writer.byte(3);
    writer.number(tx.0);
    writer.number(event_code(act));
}

/// Returns the code of an event in log records, starting at 1.
fn event_code(act: TxAction) -> u64 {
    EVENTS.iter().position(|event| *event == act).map_or(0, |index| index as u64 + 1)
}

/// Replays one log record. Returns `None` if the record is malformed.
fn restore(record: &[u8], database: &mut Database, events: &mut Vec<Event>) -> Option<()> {
    let mut reader = Reader(record);
    let (kind, tx) = (reader.byte()?, Tx(reader.number()?));
    let state = match kind {
        0 => State::Prepared,
        1 => State::Done,
        2 => State::Undone,
        _ => {
            let act = reader.number()?;
            events.retain(|event| (event.tx, event_code(event.act)) != (tx, act));
            return Some(());
        }
    };
    let act = reader.number()?.checked_sub(1).and_then(|act| EVENTS.get(act as usize));
    let order = Order::read(&mut reader)?;
    events.extend(act.map(|act| Event { tx, order: order.clone(), act: *act }));
    database.apply(tx, state, order);
    Some(())
}

#[cfg(test)]
mod tests {
    use super::{Database, Event, Order, State, Tx, TxAction, encode_event_ack, encode_state, restore};

    #[test]
    fn a_database_and_its_outbox_return_as_they_were_written() {
        let (order, tx) = (Order { key: None, value: 7.into() }, Tx(1 << 48));
        let event = Event { tx, order: order.clone(), act: TxAction::Forward };
        let (mut database, mut events) = (Database::default(), Vec::new());
        let mut write = |write: &dyn Fn(&mut Vec<u8>)| {
            let mut bytes = Vec::new();
            write(&mut bytes);
            restore(&bytes, &mut database, &mut events).expect("a record");
            (database.done.len(), events.clone())
        };
        assert_eq!(
            write(&|out| encode_state(tx, State::Done, &order, Some(&event), out)),
            (1, vec![event.clone()])
        );
        assert_eq!(write(&|out| encode_event_ack(tx, TxAction::Forward, out)), (1, vec![]));
        assert_eq!(write(&|out| encode_state(tx, State::Undone, &order, None, out)), (0, vec![]));
        assert_eq!(database.states[&tx].0, State::Undone);
    }

    #[test]
    fn a_compensation_takes_back_every_repeat() {
        let mut database = Database::default();
        let mut apply = |tx: u64, state| database.apply(Tx(tx), state, Order { key: None, value: 7.into() });
        [1, 2, 3, 2, 4, 2, 3].into_iter().for_each(|tx| apply(tx, State::Done));
        apply(2, State::Undone);
        assert_eq!(Vec::from_iter(database.done.iter().map(|(tx, _)| tx.0)), [1, 3, 4, 3]);
    }
}
