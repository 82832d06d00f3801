//! Replication for classic mirrored queues: one broker is the leader, and mirrors apply its changes. A single broker is
//! a queue without mirrors.
//!
//! Brokers periodically exchange the current leader and their eligibility to lead. If there is no leader, the most
//! eligible broker takes over. A broker that restarts, or a leader that learns of a newer leader, discards its tasks
//! and joins as an empty mirror. That mirror is synchronised once all tasks that predate it are done.
//!
//! Source: RabbitMQ 3.13's guide on mirroring. After a partition, one side discards its tasks, as with `autoheal`.

use std::cmp::Reverse;
use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::disk::{SyncId, SyncResult};
use sim_core::lists::CollectVec as _;
use sim_core::node::{Context, RequestId};
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;
use sim_core::time::{Span, Time};
use sim_core::value::Value;

use super::config::Promote;
use super::message::{Message, Standing, Timer, View};
use super::task::{Change, Tasks};
use crate::wal::Journal;

/// An action deferred until the journal is synced.
#[derive(Debug)]
enum Wait {
    /// Send a mirror's acknowledgement to the leader.
    Copied { to: Peer, epoch: u64, number: u64 },
    /// Mark the leader's change with this sequence number as durable.
    Own(u64),
}

/// Last heartbeat received from another broker.
#[derive(Clone, Copy, Debug)]
struct Other {
    at: Time,
    standing: Standing,
    epoch: u64,
}

/// A broker's replication state for a classic queue.
#[derive(Debug)]
pub struct Mirrors {
    me: Peer,
    life: u32,
    booted: Time,
    promote: Promote,
    synchronise: bool,
    tick: Span,
    brokers: u32,
    journal: Journal<Wait>,
    view: Arc<View>,
    standing: Standing,
    others: SortedMap<Peer, Other>,
    /// Sequence number of the last change.
    number: u64,
    /// Leader only: recent changes that some mirror has not yet acknowledged.
    log: VecDeque<Change>,
    /// Leader only: each mirror's acknowledged sequence number, as (current, at the previous tick).
    copied: SortedMap<Peer, (u64, u64)>,
    /// Leader only: sequence number of the last change synced to the local disk.
    durable: u64,
    /// Publish requests awaiting confirmation, with the sequence numbers of their changes.
    waiting: VecDeque<(u64, RequestId)>,
    /// `Some` while a `Join` request is pending; true if the request is for all existing tasks.
    joining: Option<bool>,
    /// Mirror only: ID of the oldest task that this mirror received.
    first: u64,
    /// Mirror only: changes that arrived out of order.
    early: SortedMap<u64, Change>,
}

type Ctx<'a> = Context<'a, Message, Timer>;

/// Settings of a classic queue.
pub(super) struct Terms {
    pub(super) promote: Promote,
    pub(super) synchronise: bool,
    pub(super) tick: Span,
    pub(super) brokers: u32,
}

impl Mirrors {
    /// Returns the sequence number of the last change.
    pub(super) fn progress(&self) -> u64 {
        self.number
    }

    /// Recovers from the journal. Returns the replication state and the recovered tasks.
    pub(super) fn boot(terms: &Terms, ctx: &mut Ctx<'_>) -> (Mirrors, Tasks) {
        let (mut tasks, mut led, mut epoch) = (Tasks::default(), false, 1);
        let journal = Journal::open(ctx, |record| {
            let value = crate::wal::bytes::Reader(record).value();
            match value {
                Some(Value::Int(number)) => {
                    (led, epoch) = (number > 0, number.unsigned_abs());
                }
                Some(value) => match (Change::decode(&value), Tasks::decode(&value)) {
                    (Some(change), _) => _ = tasks.apply(&change),
                    (None, Some(all)) => tasks = all,
                    (None, None) => {}
                },
                None => {}
            }
        });
        let (me, life) = (ctx.me(), ctx.life());
        let all = (0..terms.brokers).map(Peer::node);
        let mirrors = all.clone().skip(1).map(|peer| (peer, 1)).collect();
        let view = View { epoch, leader: if led { me } else { Peer::node(0) }, mirrors, oldest: 0 };
        let standing = match (life, me.index()) {
            (1, 0) => Standing::Leads,
            (1, _) => Standing::Whole,
            _ if terms.brokers == 1 => Standing::Leads,
            _ if led => Standing::Returned,
            _ => Standing::Restarted,
        };
        // On first boot all brokers start together, so assume that all are up.
        let at = |peer: Peer| Other {
            at: ctx.now(),
            standing: if peer.index() == 0 { Standing::Leads } else { Standing::Whole },
            epoch: 1,
        };
        let others = all.filter(|peer| life == 1 && *peer != me).map(|peer| (peer, at(peer))).collect();
        let mut mirrors = Mirrors {
            me,
            life,
            booted: ctx.now(),
            promote: terms.promote,
            synchronise: terms.synchronise,
            tick: terms.tick,
            brokers: terms.brokers,
            journal,
            copied: if standing == Standing::Leads {
                view.mirrors.keys().map(|peer| (*peer, (0, 0))).collect()
            } else {
                SortedMap::new()
            },
            view: Arc::new(view),
            standing,
            others,
            number: 0,
            log: VecDeque::new(),
            durable: 0,
            waiting: VecDeque::new(),
            joining: None,
            first: 0,
            early: SortedMap::new(),
        };
        if standing == Standing::Leads {
            mirrors.note(ctx);
        }
        (mirrors, tasks)
    }

    pub(super) fn leads(&self) -> bool {
        self.standing == Standing::Leads
    }

    /// Returns the leader known to this broker.
    pub(super) fn leader(&self) -> Option<Peer> {
        let other = self.others.get(&self.view.leader);
        (self.leads() || other.is_some_and(|other| other.standing == Standing::Leads))
            .then_some(self.view.leader)
    }

    /// Returns the epoch of the newest leader known to this broker.
    pub(super) fn epoch(&self) -> u64 {
        self.view.epoch
    }

    /// Journals the current epoch: positive if this broker is the leader, negative if it is a mirror.
    fn note(&mut self, ctx: &mut Ctx<'_>) {
        let epoch = i64::try_from(self.view.epoch).unwrap_or(i64::MAX);
        self.write(&Value::Int(if self.leads() { epoch } else { -epoch }), ctx);
    }

    fn write(&mut self, record: &Value, ctx: &mut Ctx<'_>) {
        self.journal.append(ctx, |out| crate::wal::bytes::Writer(out).value(record));
    }

    /// Leader only: journals a change and sends it to the mirrors. The publisher is confirmed once all mirrors
    /// acknowledge it.
    pub(super) fn record(&mut self, change: Change, publisher: Option<RequestId>, ctx: &mut Ctx<'_>) {
        assert!(self.leads());
        self.number += 1;
        self.write(&change.encode(), ctx);
        self.journal.wait(Wait::Own(self.number), ctx);
        for mirror in self.copied.keys() {
            let (epoch, changes) = (self.view.epoch, vec![change.clone()]);
            ctx.send(*mirror, Message::Copy { epoch, number: self.number, changes });
        }
        self.log.push_back(change);
        self.waiting.extend(publisher.map(|id| (self.number, id)));
    }

    /// Processes completed syncs, trims the log, and returns the publish requests whose tasks are on disk and at all
    /// mirrors.
    pub(super) fn confirmed(&mut self, ctx: &mut Ctx<'_>) -> Vec<RequestId> {
        while let Some(wait) = self.journal.released() {
            match wait {
                Wait::Copied { to, epoch, number } => ctx.send(to, Message::Copied { epoch, number }),
                Wait::Own(number) => self.durable = number,
            }
        }
        let least = self.copied.values().map(|(now, _)| *now).min().unwrap_or(u64::MAX);
        let kept = self.number - self.log.len() as u64;
        let unneeded = least.min(self.number).saturating_sub(kept) as usize;
        self.log.drain(..unneeded.min(self.log.len()));
        let done = self.waiting.partition_point(|(number, _)| *number <= least.min(self.durable));
        self.waiting.drain(..done).map(|(_, id)| id).collect_vec()
    }

    /// Removes and returns all unconfirmed publish requests if this broker has lost leadership.
    pub(super) fn abandoned(&mut self) -> Vec<RequestId> {
        if self.leads() { Vec::new() } else { self.waiting.drain(..).map(|(_, id)| id).collect_vec() }
    }

    /// Handles the end of a sync. Returns false if the disk failed.
    pub(super) fn synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) -> bool {
        self.journal.synced(sync, result, ctx)
    }

    /// Returns the other brokers.
    pub(super) fn peers(&self) -> impl Iterator<Item = Peer> + use<> {
        let me = self.me;
        (0..self.brokers).map(Peer::node).filter(move |peer| *peer != me)
    }

    fn fitness(&self) -> Standing {
        match self.standing {
            Standing::Whole if self.view.oldest < self.first => match self.promote {
                Promote::Always => Standing::Partial,
                Promote::WhenSynced => Standing::Unfit,
            },
            other => other,
        }
    }

    /// Expires silent brokers, retransmits changes or takes over as leader, and sends heartbeats.
    pub(super) fn on_tick(&mut self, tasks: &Tasks, ctx: &mut Ctx<'_>) {
        let (now, tick) = (ctx.now(), self.tick);
        self.others.retain(|_, other| now.since(other.at) < tick);
        if self.leads() {
            let others = &self.others;
            self.copied.retain(|peer, _| others.contains_key(peer));
            let mirrors =
                self.view.mirrors.clone().into_iter().filter(|(peer, _)| self.copied.contains_key(peer));
            let oldest = tasks.all.keys().next().copied().unwrap_or(tasks.next);
            self.view = Arc::new(View { mirrors: mirrors.collect(), oldest, ..(*self.view).clone() });
            self.repeat(ctx);
        } else if self.is_heir(now) {
            ctx.mark("mirror promoted");
            if self.fitness() == Standing::Partial {
                ctx.mark("unsynchronised mirror promoted");
            }
            let epoch =
                self.others.values().map(|other| other.epoch).max().unwrap_or(0).max(self.view.epoch) + 1;
            self.view = Arc::new(View { epoch, leader: self.me, mirrors: SortedMap::new(), oldest: 0 });
            self.standing = Standing::Leads;
            self.joining = None;
            (self.number, self.durable) = (0, 0);
            self.log.clear();
            self.early.clear();
            self.note(ctx);
        }
        for peer in self.peers() {
            let (life, view, standing) = (self.life, self.view.clone(), self.fitness());
            ctx.send(peer, Message::Tick { life, view, standing });
        }
    }

    /// Returns whether this broker should take over: there is no leader and no more eligible broker.
    fn is_heir(&self, now: Time) -> bool {
        let own = (self.fitness(), self.view.epoch, Reverse(self.me));
        let fitter = |(peer, other): (&Peer, &Other)| (other.standing, other.epoch, Reverse(*peer)) > own;
        let is_old = self.standing >= Standing::Partial || now.since(self.booted) >= self.tick;
        let knows_all = is_old || self.others.len() + 1 == self.brokers as usize;
        own.0 > Standing::Unfit && knows_all && !self.others.iter().any(fitter)
    }

    /// Retransmits changes to lagging mirrors that made no progress since the previous tick.
    fn repeat(&mut self, ctx: &mut Ctx<'_>) {
        assert!(self.leads());
        let kept = self.number - self.log.len() as u64;
        for (mirror, (now, before)) in &mut self.copied {
            if now == before && *now < self.number {
                let changes = self.log.iter().skip(now.saturating_sub(kept) as usize).cloned().collect_vec();
                let number = (*now).max(kept) + 1;
                ctx.send(*mirror, Message::Copy { epoch: self.view.epoch, number, changes });
            }
            *before = *now;
        }
    }

    /// Marks a broker as down because its connection closed.
    pub(super) fn on_closed(&mut self, from: Peer) {
        self.others.remove(&from);
    }

    /// Handles a heartbeat from another broker, and joins the sender if it is a new leader.
    pub(super) fn on_heard(
        &mut self,
        from: Peer,
        life: u32,
        (view, standing): (Arc<View>, Standing),
        tasks: &mut Tasks,
        ctx: &mut Ctx<'_>,
    ) {
        self.others.insert(from, Other { at: ctx.now(), standing, epoch: view.epoch });
        if self.leads() && self.view.mirrors.get(&from).is_some_and(|own| *own != life) {
            // The mirror restarted and lost everything that it had acknowledged.
            self.copied.remove(&from);
        }
        if standing != Standing::Leads || (view.epoch, view.leader) < (self.view.epoch, self.view.leader) {
            return;
        }
        let is_new = (view.epoch, view.leader) > (self.view.epoch, self.view.leader);
        let is_known = view.mirrors.get(&self.me) == Some(&self.life);
        self.view = view;
        if is_new || !is_known {
            // A mirror of the previous leader receives the new leader's tasks. All other brokers start empty.
            let whole = self.standing == Standing::Whole && is_new;
            if self.leads() {
                ctx.mark("leader deposed");
            }
            if !whole {
                self.standing = Standing::Restarted;
                discard(tasks, ctx);
            }
            self.joining = Some(whole);
        }
        if let Some(whole) = self.joining {
            ctx.send(from, Message::Join { life: self.life, whole });
        }
    }

    /// Leader only: adds a mirror and sends its initial tasks.
    pub(super) fn on_join(&mut self, from: Peer, life: u32, whole: bool, tasks: &Tasks, ctx: &mut Ctx<'_>) {
        if !self.leads() {
            return;
        }
        let mut view = (*self.view).clone();
        view.mirrors.insert(from, life);
        self.view = Arc::new(view);
        self.copied.insert(from, (self.number, self.number));
        let tasks = if whole || self.synchronise {
            tasks.clone()
        } else {
            Tasks { next: tasks.next, all: SortedMap::new() }
        };
        let (epoch, number) = (self.view.epoch, self.number);
        ctx.send(from, Message::Welcome { epoch, number, tasks: Arc::new(tasks) });
    }

    /// Mirror only: replaces the local tasks with the leader's initial tasks, `begin`.
    pub(super) fn on_welcome(
        &mut self,
        (epoch, number): (u64, u64),
        begin: &Arc<Tasks>,
        tasks: &mut Tasks,
        ctx: &mut Ctx<'_>,
    ) {
        if epoch != self.view.epoch || self.joining.take().is_none() {
            return;
        }
        *tasks = (**begin).clone();
        self.standing = Standing::Whole;
        (self.number, self.first) = (number, tasks.all.keys().next().copied().unwrap_or(tasks.next));
        self.early.clear();
        self.note(ctx);
        self.write(&tasks.encode(), ctx);
    }

    /// Mirror only: applies changes in sequence order and acknowledges them after a sync.
    pub(super) fn on_copy(
        &mut self,
        from: Peer,
        (epoch, number): (u64, u64),
        changes: Vec<Change>,
        tasks: &mut Tasks,
        ctx: &mut Ctx<'_>,
    ) {
        if epoch != self.view.epoch || from != self.view.leader || self.joining.is_some() {
            return;
        }
        self.early.extend((number..).zip(changes));
        while let Some(change) = self.early.remove(&(self.number + 1)) {
            self.number += 1;
            tasks.apply(&change);
            self.write(&change.encode(), ctx);
        }
        let next = self.number + 1;
        self.early.retain(|number, _| *number > next);
        self.journal.wait(Wait::Copied { to: from, epoch, number: self.number }, ctx);
    }

    /// Leader only: records a mirror's acknowledgement.
    pub(super) fn on_copied(&mut self, from: Peer, epoch: u64, number: u64) {
        if self.leads()
            && epoch == self.view.epoch
            && let Some((now, _)) = self.copied.get_mut(&from)
        {
            *now = number.max(*now);
        }
    }
}

/// Discards all local tasks and records how many were dropped.
fn discard(tasks: &mut Tasks, ctx: &mut Ctx<'_>) {
    if !tasks.all.is_empty() {
        ctx.mark("tasks discarded");
        ctx.measure("tasks discarded", i64::try_from(tasks.all.len()).unwrap_or(i64::MAX));
    }
    *tasks = Tasks::default();
}
