//! The broker node: accepts tasks from publishers and, while it is the queue's leader, delivers them to workers.

use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::disk::{SyncId, SyncResult};
use sim_core::lists::CollectVec as _;
use sim_core::node::{Context, Node, Reply, Request, RequestId};
use sim_core::peer::Peer;
use sim_core::sorted::{SortedMap, SortedSet};
use sim_core::time::{Span, Time};
use sim_core::value::{Call, Key};

use super::config::{Acknowledge, Queue, TaskQueue};
use super::dispatch::{Dispatch, Hidden};
use super::message::{Delivery, Message, Timer};
use super::mirror::{Mirrors, Terms};
use super::task::{Change, Task, Tasks};
use super::{MESSAGES, Shared};
use crate::raft::hosted::{Hosted, Place};

/// A node that stores a replica of the queue.
#[derive(Debug)]
pub struct Broker {
    shared: Arc<Shared>,
    pub(super) tasks: Tasks,
    copies: Copies,
    /// Delivery state. `Some` only while this broker is the leader.
    pub(super) dispatch: Option<Dispatch>,
    /// Deadline of the pending `Timer::Due`, which makes hidden tasks visible again.
    armed: Option<Time>,
}

/// Mechanism that replicates the queue across brokers.
#[derive(Debug)]
enum Copies {
    /// Raft replication. The map lists the publish requests that are waiting for their log position to commit.
    Quorum(Box<Hosted>, SortedMap<Place, RequestId>),
    /// Mirrors apply the changes of the leader.
    Classic(Box<Mirrors>),
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

/// Maximum interval between a leader's checks for queue depth and unresponsive workers.
const TICK: Span = Span::secs(1);

impl Node for Broker {
    type Config = Arc<Shared>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = &MESSAGES;
    const CONNECTED: bool = true;

    fn boot(shared: &Arc<Shared>, ctx: &mut Ctx<'_>) -> Broker {
        let (copies, tasks) = match shared.settings.queue {
            Queue::Quorum => {
                let hosted = Hosted::boot(&shared.raft, ctx);
                (Copies::Quorum(Box::new(hosted), SortedMap::new()), Tasks::default())
            }
            Queue::Classic { promote, synchronise, tick } => {
                let terms = Terms { promote, synchronise, tick, brokers: shared.brokers };
                let (mirrors, tasks) = Mirrors::boot(&terms, ctx);
                ctx.status(if mirrors.leads() { "leader" } else { "follower" }, mirrors.epoch());
                (Copies::Classic(Box::new(mirrors)), tasks)
            }
        };
        ctx.arm(Timer::Tick, shared.settings.gossip());
        let mut broker = Broker { shared: shared.clone(), tasks, copies, dispatch: None, armed: None };
        broker.settle(ctx);
        broker
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match (message, &mut self.copies) {
            (Message::Raft(message), Copies::Quorum(hosted, _)) => hosted.on_message(from, message, ctx),
            (Message::Consume { life, held, ended }, _) => self.on_consume(from, life, &held, &ended, ctx),
            (Message::Closed { life }, _) if from.index() >= self.shared.brokers as usize => {
                self.on_closed(from, life, ctx);
            }
            (Message::Closed { .. }, Copies::Classic(mirrors)) => mirrors.on_closed(from),
            (Message::Tick { life, view, standing }, Copies::Classic(mirrors)) => {
                mirrors.on_heard(from, life, (view, standing), &mut self.tasks, ctx);
            }
            (Message::Join { life, whole }, Copies::Classic(mirrors)) => {
                mirrors.on_join(from, life, whole, &self.tasks, ctx);
            }
            (Message::Welcome { epoch, number, tasks }, Copies::Classic(mirrors)) => {
                mirrors.on_welcome((epoch, number), &tasks, &mut self.tasks, ctx);
            }
            (Message::Copy { epoch, number, changes }, Copies::Classic(mirrors)) => {
                mirrors.on_copy(from, (epoch, number), changes, &mut self.tasks, ctx);
            }
            (Message::Copied { epoch, number }, Copies::Classic(mirrors)) => {
                mirrors.on_copied(from, epoch, number)
            }
            _ => {}
        }
        self.settle(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match (timer, &mut self.copies) {
            (Timer::Raft(timer), Copies::Quorum(hosted, _)) => hosted.on_timer(timer, ctx),
            (Timer::Due, _) => {
                self.armed = None;
                self.show(ctx);
            }
            (Timer::Tick, copies) => {
                if let Copies::Classic(mirrors) = copies {
                    mirrors.on_tick(&self.tasks, ctx);
                }
                ctx.arm(Timer::Tick, self.shared.settings.gossip().min(TICK));
                self.look(ctx);
            }
            _ => {}
        }
        self.settle(ctx);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let Request { id, operation, .. } = request;
        let Call::Enqueue(value) = operation.call else {
            return ctx.reply(id, Reply::Redirect(Some(self.shared.store())));
        };
        if self.dispatch.is_none() {
            let leader = self.leader().filter(|leader| *leader != ctx.me());
            return ctx.reply(id, Reply::Redirect(leader));
        }
        let priorities = u64::from(self.shared.settings.priorities);
        let priority = operation.key.map_or(0, |Key(key)| (key % priorities) as u32);
        let task = Task { value, priority, since: ctx.now(), returns: 0 };
        let waits = self.shared.settings.confirms;
        if !waits {
            ctx.reply(id, Reply::done());
        }
        self.record(Change::Enqueue(task), waits.then_some(id), ctx);
        self.settle(ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        match &mut self.copies {
            Copies::Quorum(hosted, _) => hosted.on_synced(sync, result, ctx),
            Copies::Classic(mirrors) => {
                if !mirrors.synced(sync, result, ctx) {
                    return;
                }
            }
        }
        self.settle(ctx);
    }

    fn progress(&self) -> u64 {
        match &self.copies {
            Copies::Quorum(raft, _) => raft.progress(),
            Copies::Classic(mirrors) => mirrors.progress(),
        }
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, tell: &mut dyn FnMut(Carried<'_>)) {
        message.carries(tell);
    }

    fn refusal(message: &Message) -> Option<Message> {
        message.refusal()
    }

    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        if let Copies::Classic(mirrors) = &self.copies {
            mirrors.peers().for_each(|peer| send(peer, Message::Closed { life: 0 }));
        }
        if self.dispatch.is_some() {
            self.shared.workers().for_each(|worker| send(worker, Message::Elsewhere(None)));
        }
    }
}

impl Broker {
    fn settings(&self) -> &TaskQueue {
        &self.shared.settings
    }

    /// Returns the leader known to this broker.
    pub(super) fn leader(&self) -> Option<Peer> {
        match &self.copies {
            Copies::Quorum(hosted, _) => hosted.leader(),
            Copies::Classic(mirrors) => mirrors.leader(),
        }
    }

    /// Replicates a change. If `publisher` is set, confirms that request once the change is replicated.
    fn record(&mut self, change: Change, publisher: Option<RequestId>, ctx: &mut Ctx<'_>) {
        assert!(self.dispatch.is_some(), "only the leader changes the queue");
        match &mut self.copies {
            Copies::Quorum(hosted, waiting) => match (hosted.propose(change.encode(), ctx), publisher) {
                (Some(place), Some(id)) => _ = waiting.insert(place, id),
                (None, Some(id)) => ctx.reply(id, Reply::Redirect(None)),
                _ => {}
            },
            Copies::Classic(mirrors) => {
                mirrors.record(change.clone(), publisher, ctx);
                self.apply(&change, ctx);
            }
        }
    }

    /// Applies a change to the local tasks and, on the leader, to the delivery state.
    fn apply(&mut self, change: &Change, ctx: &mut Ctx<'_>) {
        let id = self.tasks.apply(change);
        let delay = self.settings().delay;
        let Some(dispatch) = &mut self.dispatch else { return };
        match (change, id) {
            (Change::Enqueue(task), Some(id)) => {
                let shown = (delay > Span::ZERO).then(|| ctx.now() + delay);
                dispatch.show(id, task.priority, shown);
            }
            (Change::Remove(id), _) => dispatch.forget(*id),
            _ => {}
        }
    }

    /// Applies committed changes, replies to publishers, handles leadership changes and delivers tasks to workers.
    fn settle(&mut self, ctx: &mut Ctx<'_>) {
        while let Copies::Quorum(hosted, waiting) = &mut self.copies {
            let Some((place, record)) = hosted.next() else { break };
            if let Some(id) = waiting.remove(&place) {
                ctx.reply(id, Reply::done());
            }
            if let Some(change) = Change::decode(&record) {
                self.apply(&change, ctx);
            }
        }
        let (leads, epoch) = match &mut self.copies {
            Copies::Quorum(hosted, waiting) => {
                // After a loss of leadership, uncommitted log entries may be overwritten.
                if !hosted.leads() && !waiting.is_empty() && hosted.leader() != Some(ctx.me()) {
                    let lost = std::mem::take(waiting);
                    lost.into_values().for_each(|id| ctx.reply(id, Reply::Reset));
                }
                (hosted.leads(), hosted.term())
            }
            Copies::Classic(mirrors) => {
                mirrors.confirmed(ctx).into_iter().for_each(|id| ctx.reply(id, Reply::done()));
                mirrors.abandoned().into_iter().for_each(|id| ctx.reply(id, Reply::Reset));
                (mirrors.leads(), mirrors.epoch())
            }
        };
        if leads != self.dispatch.is_some() {
            self.dispatch = leads.then(|| Dispatch::new(&self.tasks, epoch));
            if let Copies::Classic(_) = self.copies {
                ctx.status(if leads { "leader" } else { "follower" }, epoch);
            }
        }
        self.deliver(ctx);
    }

    /// Delivers ready tasks to workers that are below their prefetch limit.
    fn deliver(&mut self, ctx: &mut Ctx<'_>) {
        let TaskQueue { acknowledge, prefetch, visibility_timeout, .. } = *self.settings();
        let is_automatic = acknowledge == Acknowledge::Automatic;
        let now = ctx.now();
        // Prefetch does not apply with automatic acknowledgement: no delivery is ever outstanding.
        let prefetch = if is_automatic { 0 } else { prefetch };
        while let Some(dispatch) = &mut self.dispatch {
            let until = visibility_timeout.map(|timeout| now + timeout);
            let Some((worker, delivery)) = dispatch.assign(prefetch, now, until) else { break };
            let Some(task) = self.tasks.all.get(&delivery.0) else { continue };
            ctx.send(worker, Message::Deliver { delivery, value: task.value.clone() });
            if is_automatic {
                self.on_end(delivery, true, ctx);
            }
        }
        let due = self.dispatch.as_ref().and_then(Dispatch::due);
        if let Some(due) = due.filter(|due| self.armed.is_none_or(|armed| *due < armed)) {
            self.armed = Some(due);
            ctx.arm(Timer::Due, due.since(now).max(Span(1)));
        }
    }

    /// Handles a worker's report of its outstanding (`held`) and finished (`ended`) deliveries.
    fn on_consume(
        &mut self,
        from: Peer,
        life: u32,
        held: &[Delivery],
        ended: &[(Delivery, bool)],
        ctx: &mut Ctx<'_>,
    ) {
        let leader = self.leader().filter(|leader| *leader != ctx.me());
        let (now, report) = (ctx.now(), self.settings().report());
        let until = self.settings().visibility_timeout.filter(|_| self.settings().extend);
        let Some(dispatch) = &mut self.dispatch else { return ctx.send(from, Message::Elsewhere(leader)) };
        let lost = dispatch.hear(from, life, now);
        if !dispatch.is_life(from, life) {
            return;
        }
        if let Some(timeout) = until {
            held.iter().for_each(|delivery| dispatch.extend(*delivery, now + timeout));
        }
        let has: SortedSet<Delivery> =
            held.iter().copied().chain(ended.iter().map(|(own, _)| *own)).collect();
        // A delivery sent a full report interval ago that the worker does not list was lost.
        for delivery in dispatch.missing(from, &has, Time(now.0.saturating_sub(report.0))) {
            if dispatch.repeats(delivery, now)
                && let Some(task) = self.tasks.all.get(&delivery.0)
            {
                ctx.send(from, Message::Deliver { delivery, value: task.value.clone() });
            }
        }
        lost.into_iter().for_each(|id| self.put_back(id, false, ctx));
        ended.iter().for_each(|(delivery, well)| self.on_end(*delivery, *well, ctx));
        ctx.send(from, Message::Heard(ended.iter().map(|(delivery, _)| *delivery).collect_vec()));
    }

    /// Removes the task of a successful delivery, or requeues the task of a failed delivery.
    fn on_end(&mut self, delivery: Delivery, well: bool, ctx: &mut Ctx<'_>) {
        let Some(dispatch) = &mut self.dispatch else { return };
        if !self.tasks.all.contains_key(&delivery.0) || !dispatch.end(delivery, well) {
            return;
        }
        if well {
            dispatch.ends(delivery.0);
            self.record(Change::Remove(delivery.0), None, ctx);
        } else {
            self.put_back(delivery.0, true, ctx);
        }
    }

    /// Requeues a task, or dead-letters it at the delivery limit. A failed task is hidden for the retry backoff first.
    fn put_back(&mut self, id: u64, has_failed: bool, ctx: &mut Ctx<'_>) {
        let TaskQueue { retry, delivery_limit, .. } = *self.settings();
        let (Some(task), Some(dispatch)) = (self.tasks.all.get(&id), &mut self.dispatch) else { return };
        let deliveries = task.returns + 1;
        if delivery_limit > 0 && deliveries >= delivery_limit {
            ctx.mark("dead letter");
            dispatch.ends(id);
            return self.record(Change::Remove(id), None, ctx);
        }
        ctx.mark("returned");
        let mut shown = None;
        if has_failed {
            let last = dispatch.wait(id);
            *last = retry.wait(deliveries, *last, ctx.rng());
            shown = (*last > Span::ZERO).then(|| ctx.now() + *last);
        }
        dispatch.show(id, task.priority, shown);
        self.record(Change::Return(id), None, ctx);
    }

    /// Makes hidden tasks visible once their delay or visibility timeout has expired.
    fn show(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        while let Some((id, why)) = self.dispatch.as_mut().and_then(|dispatch| dispatch.next_due(now)) {
            if why == Hidden::Delivered {
                ctx.mark("visibility timeout");
                self.put_back(id, false, ctx);
            } else if let (Some(task), Some(dispatch)) = (self.tasks.all.get(&id), &mut self.dispatch) {
                dispatch.show(id, task.priority, None);
            }
        }
    }

    /// Handles a closed worker connection by requeueing the worker's tasks.
    fn on_closed(&mut self, from: Peer, life: u32, ctx: &mut Ctx<'_>) {
        if let Some(dispatch) = self.dispatch.as_mut().filter(|dispatch| dispatch.is_life(from, life)) {
            let lost = dispatch.lose(from);
            lost.into_iter().for_each(|id| self.put_back(id, false, ctx));
        }
    }

    /// Drops workers that missed the heartbeat timeout, and records the queue's depth and age.
    fn look(&mut self, ctx: &mut Ctx<'_>) {
        let (now, patience) = (ctx.now(), self.settings().heartbeat);
        let Some(dispatch) = &mut self.dispatch else { return };
        let mut lost = Vec::new();
        for worker in dispatch.silent(patience, now) {
            ctx.mark("worker gone");
            lost.extend(dispatch.lose(worker));
        }
        lost.into_iter().for_each(|id| self.put_back(id, false, ctx));
        let oldest = self.tasks.all.values().next().map_or(now, |task| task.since);
        ctx.measure("queue_depth", i64::try_from(self.tasks.all.len()).unwrap_or(i64::MAX));
        ctx.measure("queue_age_ns", i64::try_from(now.since(oldest).0).unwrap_or(i64::MAX));
    }
}
