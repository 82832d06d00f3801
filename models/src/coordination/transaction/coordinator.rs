//! The coordinator, which accepts orders from clients and drives each transaction across the services.
//!
//! Its durable log, the ledger, stores the state that must survive a crash. A two-phase transaction is logged only when
//! it commits; one without a record is presumed aborted. A saga is logged when it begins.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;
use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{
    Call, Context, Key, Node, PayloadItem, Peer, Reply, Request, RequestId, SyncId, SyncResult, Time, Value,
};

use super::config::{IdempotencyKeys, KeyWritePoint, Protocol, SERVICES};
use super::ledger::{IdempotencyKey, Ledger, Record};
use super::message::{Message, Order, Timer, Tx, TxAction};
use super::{MESSAGES, NodeConfig};

/// A node that coordinates two-phase commits and sagas.
#[derive(Debug)]
pub struct Coordinator {
    pub(super) shared: Arc<NodeConfig>,
    pub(super) ledger: Ledger,
    /// Transactions in the ledger that have no `End` record.
    pub(super) open: BTreeMap<Tx, (Order, TxStatus)>,
    /// For each idempotency key, the time at which the key was stored and the transaction that it belongs to, if any.
    keys: BTreeMap<IdempotencyKey, (Time, Option<Tx>)>,
    /// Transactions that this coordinator is driving as the leader.
    pub(super) active: BTreeMap<Tx, ActiveTx>,
    pub(super) is_leader: bool,
    /// Sequence number of the latest transaction.
    pub(super) latest: u32,
}

/// The state of a transaction according to the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) enum TxStatus {
    Begun,
    Committed,
    Cancelled,
}

/// The in-memory state of a transaction in progress.
#[derive(Debug)]
pub(super) struct ActiveTx {
    pub(super) order: Order,
    /// The request ID of the client's latest attempt; `None` after the reply.
    request: Option<RequestId>,
    /// The operation's idempotency key, if it has one; `None` after the reply.
    operation: Option<IdempotencyKey>,
    since: Time,
    /// The request currently sent to services; `None` while waiting for the ledger or for events.
    pub(super) act: Option<TxAction>,
    /// Services that have not replied to `act`.
    pub(super) missing: BTreeSet<u32>,
    /// Number of compensations that failed.
    failures: u32,
}

type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for Coordinator {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = &MESSAGES;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Coordinator {
        let (mut open, mut keys) = (BTreeMap::new(), BTreeMap::new());
        let replicated = shared.settings.replicated.then_some(&shared.raft);
        let ledger = Ledger::open(replicated, |record| apply_record(&record, &mut open, &mut keys), ctx);
        ctx.arm(Timer::Repeat, shared.settings.retry_interval);
        let runs = BTreeMap::new();
        let mut coordinator = Coordinator {
            shared: shared.clone(),
            ledger,
            open,
            keys,
            active: runs,
            is_leader: false,
            latest: 0,
        };
        coordinator.poll_ledger(ctx);
        coordinator
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Raft(message) => {
                if let Ledger::Replicated(hosted) = &mut self.ledger {
                    hosted.on_message(from, message, ctx);
                }
            }
            Message::Told { tx, act, ok } => self.on_reply(from, tx, act, ok, ctx),
            Message::Ask { tx, act: TxAction::Finished(ok), .. } if self.is_leader => {
                self.on_finished(from, tx, ok, ctx)
            }
            Message::Inquire { tx } if self.is_leader => self.on_inquire(tx, ctx),
            _ => {}
        }
        self.poll_ledger(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match (timer, &mut self.ledger) {
            (Timer::Raft(timer), Ledger::Replicated(hosted)) => hosted.on_timer(timer, ctx),
            (Timer::Repeat, _) => {
                ctx.arm(Timer::Repeat, self.shared.settings.retry_interval);
                self.on_retry_timer(ctx);
            }
            _ => {}
        }
        self.poll_ledger(ctx);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let (id, key) = (request.id, request.operation.key);
        match request.operation.call {
            Call::Append(value) if self.is_leader => self.place_order(id, Order { key, value }, ctx),
            Call::Append(_) => {
                let leader = self.ledger.leader(ctx.me()).filter(|leader| *leader != ctx.me());
                ctx.reply(id, Reply::Redirect(leader));
            }
            _ => ctx.reply(id, Reply::Redirect(Some(self.shared.service_for_read(key)))),
        }
        self.poll_ledger(ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.ledger.synced(sync, result, ctx) {
            self.poll_ledger(ctx);
        }
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.carries(emit);
    }
}

/// Applies a ledger record to the open transactions and idempotency keys.
fn apply_record(
    record: &Record,
    open: &mut BTreeMap<Tx, (Order, TxStatus)>,
    keys: &mut BTreeMap<IdempotencyKey, (Time, Option<Tx>)>,
) {
    match record {
        Record::Begin(tx, order, operation, at) | Record::Commit(tx, order, operation, at) => {
            let status =
                if matches!(record, Record::Begin(..)) { TxStatus::Begun } else { TxStatus::Committed };
            open.insert(*tx, (order.clone(), status));
            keys.extend(operation.map(|item| (item, (*at, Some(*tx)))));
        }
        Record::Cancel(tx) => {
            if let Some((_, status)) = open.get_mut(tx) {
                *status = TxStatus::Cancelled;
            }
            // Release the idempotency key, so that the client can retry.
            keys.retain(|_, (_, item)| *item != Some(*tx));
        }
        Record::End(tx) => _ = open.remove(tx),
        Record::Key(operation, at) => _ = keys.insert(*operation, (*at, None)),
    }
}

impl Coordinator {
    /// Applies newly durable ledger records, and handles gaining or losing leadership.
    fn poll_ledger(&mut self, ctx: &mut Ctx<'_>) {
        while let Some(record) = self.ledger.next() {
            apply_record(&record, &mut self.open, &mut self.keys);
            if self.is_leader {
                self.on_durable(&record, ctx);
            }
        }
        let leads = self.ledger.is_leader();
        if leads && !self.is_leader {
            self.resume(ctx);
        } else if !leads && self.is_leader {
            let runs = std::mem::take(&mut self.active);
            // The next leader resumes the transactions that are in the ledger.
            runs.into_values().filter_map(|run| run.request).for_each(|id| ctx.reply(id, Reply::Reset));
        }
        self.is_leader = leads;
    }

    /// Resumes the ledger's open transactions after becoming the leader.
    fn resume(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.active.is_empty(), "a coordinator drops its transactions when it steps down");
        for (tx, (order, status)) in self.open.clone() {
            ctx.mark("transaction resumed");
            // The client may already have a success reply, so this transaction must never time out.
            let since = Time::NEVER;
            let run = ActiveTx {
                order,
                request: None,
                operation: None,
                since,
                act: None,
                missing: BTreeSet::new(),
                failures: 0,
            };
            self.active.insert(tx, run);
            match status {
                TxStatus::Begun => self.step(tx, 0, ctx),
                TxStatus::Committed => self.request_all(tx, TxAction::Commit, ctx),
                TxStatus::Cancelled => self.request_all(tx, TxAction::Undo, ctx),
            }
        }
    }

    /// Starts a transaction for a client's order, unless the idempotency key shows that it is a retry.
    fn place_order(&mut self, id: RequestId, order: Order, ctx: &mut Ctx<'_>) {
        assert!(self.is_leader);
        let keys = self.shared.settings.keys;
        let operation = keys.map(|_| (id.process, id.serial));
        if let Some(IdempotencyKeys { ttl, stored }) = keys {
            let dedup_key = (id.process, id.serial);
            if let Some(run) = self.active.values_mut().find(|run| run.operation == operation) {
                run.request = Some(id);
                return;
            }
            match self.keys.get(&dedup_key).copied() {
                Some((at, tx)) if ctx.now().since(at) < ttl => {
                    ctx.mark("retry recognised");
                    // A saga stores its key when it begins, so the saga may still be running.
                    let begun = tx
                        .filter(|tx| self.open.get(tx).is_some_and(|(_, status)| *status == TxStatus::Begun));
                    return match begun.and_then(|tx| self.active.get_mut(&tx)) {
                        Some(run) => run.request = Some(id),
                        None => ctx.reply(id, Reply::done()),
                    };
                }
                Some(_) => {
                    ctx.mark("key expired");
                    self.keys.remove(&dedup_key);
                }
                None => {}
            }
            if stored == KeyWritePoint::BeforeWork {
                self.ledger.write(Record::Key(dedup_key, ctx.now()), ctx);
            }
        }
        self.latest += 1;
        let (tx, since) = (Tx::new(ctx.me(), ctx.life(), self.latest), ctx.now());
        let run = ActiveTx {
            order,
            request: Some(id),
            operation,
            since,
            act: None,
            missing: BTreeSet::new(),
            failures: 0,
        };
        let begin = Record::Begin(tx, run.order.clone(), self.key_of(&run), since);
        self.active.insert(tx, run);
        if self.shared.settings.protocol == Protocol::TwoPhase {
            self.request_all(tx, TxAction::Prepare, ctx);
        } else {
            self.ledger.write(begin, ctx);
        }
    }

    /// Returns the idempotency key to store atomically with the order, if any.
    fn key_of(&self, run: &ActiveTx) -> Option<IdempotencyKey> {
        let with_work = self.shared.settings.keys.is_some_and(|keys| keys.stored == KeyWritePoint::WithWork);
        run.operation.filter(|_| with_work)
    }

    /// Advances a transaction after one of its ledger records has become durable.
    fn on_durable(&mut self, record: &Record, ctx: &mut Ctx<'_>) {
        match record {
            Record::Begin(tx, ..) if self.active.contains_key(tx) => self.step(*tx, 0, ctx),
            Record::Commit(tx, ..) if self.active.contains_key(tx) => {
                self.reply(*tx, Reply::done(), ctx);
                self.request_all(*tx, TxAction::Commit, ctx);
            }
            Record::Cancel(tx) if self.active.contains_key(tx) => {
                self.reply(*tx, Reply::Rejected, ctx);
                if self.shared.settings.protocol == Protocol::Saga {
                    self.request_all(*tx, TxAction::Undo, ctx);
                } else {
                    // In a choreographed saga, the services have already compensated through events.
                    self.end(*tx, ctx);
                }
            }
            Record::Cancel(tx) if self.shared.settings.protocol == Protocol::TwoPhase => {
                let (tx, order) = (*tx, Order { key: None, value: Value::Nil });
                for service in 0..SERVICES {
                    let order = order.clone();
                    ctx.send(self.shared.service(service), Message::Ask { tx, order, act: TxAction::Abort });
                }
            }
            _ => {}
        }
    }

    fn reply(&mut self, tx: Tx, reply: Reply, ctx: &mut Ctx<'_>) {
        let Some(run) = self.active.get_mut(&tx) else { return };
        run.operation = None;
        if let Some(id) = run.request.take() {
            ctx.reply(id, reply);
        }
    }

    /// Sends a request to all services.
    fn request_all(&mut self, tx: Tx, act: TxAction, ctx: &mut Ctx<'_>) {
        self.send_request(tx, act, 0..SERVICES, ctx);
    }

    /// Requests one service's step of a saga. In a choreographed saga, only the first service gets a request.
    fn step(&mut self, tx: Tx, service: u32, ctx: &mut Ctx<'_>) {
        assert!(service < SERVICES);
        let act =
            if self.shared.settings.protocol == Protocol::Saga { TxAction::Do } else { TxAction::Forward };
        self.send_request(tx, act, service..service + 1, ctx);
    }

    fn send_request(&mut self, tx: Tx, act: TxAction, services: std::ops::Range<u32>, ctx: &mut Ctx<'_>) {
        let Some(run) = self.active.get_mut(&tx) else { return };
        (run.act, run.missing) = (Some(act), services.collect());
        for service in &run.missing {
            let order = run.order.clone();
            ctx.send(self.shared.service(*service), Message::Ask { tx, order, act });
        }
    }

    /// Handles a service's reply.
    fn on_reply(&mut self, from: Peer, tx: Tx, act: TxAction, ok: bool, ctx: &mut Ctx<'_>) {
        let Some(service) = self.shared.service_index(from) else { return };
        let limit = self.shared.settings.compensation_attempts;
        let Some(run) = self.active.get_mut(&tx).filter(|run| run.act == Some(act)) else { return };
        if !run.missing.contains(&service) {
            return;
        }
        if act == TxAction::Undo && !ok {
            run.failures += 1;
            if limit == 0 || run.failures < limit {
                return;
            }
            ctx.mark("compensation given up");
        }
        run.missing.remove(&service);
        let is_last = run.missing.is_empty();
        match act {
            TxAction::Prepare if !ok => self.abort(tx, ctx),
            TxAction::Prepare if is_last => {
                run.act = None;
                let (order, since) = (run.order.clone(), ctx.now());
                let key = self.active.get(&tx).and_then(|run| self.key_of(run));
                self.ledger.write(Record::Commit(tx, order, key, since), ctx);
            }
            TxAction::Do if !ok => self.cancel(tx, ctx),
            TxAction::Do if service + 1 < SERVICES => self.step(tx, service + 1, ctx),
            TxAction::Do => {
                self.reply(tx, Reply::done(), ctx);
                self.end(tx, ctx);
            }
            TxAction::Forward if self.shared.settings.replies_early() => {
                self.reply(tx, Reply::done(), ctx);
                self.end(tx, ctx);
            }
            // Wait for the services' `Finished` event.
            TxAction::Forward => run.act = None,
            TxAction::Abort if is_last => _ = self.active.remove(&tx),
            TxAction::Commit | TxAction::Undo if is_last => self.end(tx, ctx),
            _ => {}
        }
    }

    /// Handles the `Finished` event of a choreographed saga.
    fn on_finished(&mut self, from: Peer, tx: Tx, ok: bool, ctx: &mut Ctx<'_>) {
        if self.active.contains_key(&tx) {
            if ok {
                self.reply(tx, Reply::done(), ctx);
                self.end(tx, ctx);
            } else {
                self.ledger.write(Record::Cancel(tx), ctx);
            }
        } else if !self.open.contains_key(&tx) {
            // The ledger has recorded the end, so the event can be acknowledged.
            ctx.send(from, Message::Told { tx, act: TxAction::Finished(ok), ok: true });
        }
    }

    /// Aborts an undecided two-phase commit. Presumed abort needs no ledger record.
    fn abort(&mut self, tx: Tx, ctx: &mut Ctx<'_>) {
        assert_eq!(self.shared.settings.protocol, Protocol::TwoPhase);
        ctx.mark("transaction aborted");
        self.reply(tx, Reply::Rejected, ctx);
        self.request_all(tx, TxAction::Abort, ctx);
    }

    /// Cancels a saga. Compensation starts once the cancellation is durable in the ledger.
    fn cancel(&mut self, tx: Tx, ctx: &mut Ctx<'_>) {
        assert_eq!(self.shared.settings.protocol, Protocol::Saga);
        ctx.mark("saga cancelled");
        if let Some(run) = self.active.get_mut(&tx) {
            run.act = None;
        }
        self.ledger.write(Record::Cancel(tx), ctx);
    }

    fn end(&mut self, tx: Tx, ctx: &mut Ctx<'_>) {
        self.active.remove(&tx);
        self.ledger.write(Record::End(tx), ctx);
    }

    /// Handles a prepared service's request for the decision. A transaction without a record is presumed aborted.
    ///
    /// The abort is written to the ledger before it is sent. This node may be a deposed leader, which does not know the
    /// transactions of the new leader.
    fn on_inquire(&mut self, tx: Tx, ctx: &mut Ctx<'_>) {
        // A delayed inquiry must not release the idempotency key of a completed order.
        let has_key = self.keys.values().any(|(_, owner)| *owner == Some(tx));
        if !self.open.contains_key(&tx) && !self.active.contains_key(&tx) && !has_key {
            self.ledger.write(Record::Cancel(tx), ctx);
        }
    }

    /// Aborts or cancels transactions that have timed out, and resends unanswered requests.
    fn on_retry_timer(&mut self, ctx: &mut Ctx<'_>) {
        let (now, timeout) = (ctx.now(), self.shared.settings.timeout);
        let late = |run: &ActiveTx| now.since(run.since) >= timeout;
        let late: Vec<(Tx, TxAction)> = self
            .active
            .iter()
            .filter(|(_, run)| late(run))
            .filter_map(|(tx, run)| Some((*tx, run.act?)))
            .collect();
        for (tx, act) in late {
            match act {
                TxAction::Prepare => self.abort(tx, ctx),
                TxAction::Do => self.cancel(tx, ctx),
                _ => {}
            }
        }
        for (tx, run) in &self.active {
            let Some(act) = run.act else { continue };
            for service in &run.missing {
                let order = run.order.clone();
                ctx.send(self.shared.service(*service), Message::Ask { tx: *tx, order, act });
            }
        }
    }
}

impl NodeConfig {
    /// Returns the service that serves reads of this key.
    pub(super) fn service_for_read(&self, key: Option<Key>) -> Peer {
        self.service(key.map_or(0, |Key(key)| (key % u64::from(SERVICES)) as u32))
    }
}
