//! A projection node, which applies each partition's events in order and serves queries.

use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::disk::{SyncId, SyncResult};
use sim_core::lists::CollectVec as _;
use sim_core::node::{Node, OwnWork, Reply, Request};
use sim_core::peer::Peer;
use sim_core::time::{Span, Time};
use sim_core::value::{Key, Value};

use super::super::Shared;
use super::super::application::Ctx;
use super::super::batch::Record;
use super::super::groups::config::OffsetReset;
use super::super::groups::fetcher::{Fetcher, Taken};
use super::super::groups::message::{Found, GroupMessage};
use super::super::message::{Message, Timer};
use super::config::Projection;
use super::message::ProjectionMessage;
use super::model::ReadModel;
use crate::wal::Journal;

/// Maximum number of events that a node takes from its fetcher at once.
const EVENTS: u32 = 500;

/// A node that builds the read model and serves queries from it.
#[derive(Debug)]
pub struct View {
    shared: Arc<Shared>,
    fetcher: Fetcher,
    model: ReadModel,
    /// Events that are fetched but not applied yet.
    taken: VecDeque<Taken>,
    /// The event being applied, with its partition, offset and processing progress.
    event: Option<(u32, u64, Record, OwnWork)>,
    /// Queries that wait until their minimum offset is applied.
    waiting: Vec<Query>,
    /// Start time of the current replay; `None` once the node has caught up.
    replays: Option<Time>,
    /// The on-disk log of snapshots.
    journal: Journal<()>,
}

/// A query received from an application.
#[derive(Clone, Copy, Debug)]
struct Query {
    from: Peer,
    number: u64,
    key: Option<Key>,
    partition: u32,
    at_least: u64,
}

impl Node for View {
    type Config = Arc<Shared>;
    type Message = Message;
    type Timer = Timer;
    const OWN_WORK: bool = true;
    const CONNECTED: bool = true;

    fn boot(shared: &Arc<Shared>, ctx: &mut Ctx<'_>) -> View {
        let mut model = ReadModel::default();
        let journal = Journal::open(ctx, |record| {
            if let Some(latest) = ReadModel::read(record) {
                model = latest;
            }
        });
        let mut view = View {
            fetcher: Fetcher::new(shared.clone(), OffsetReset::Earliest, ctx.me()),
            model,
            taken: VecDeque::new(),
            event: None,
            waiting: Vec::new(),
            replays: None,
            journal,
            shared: shared.clone(),
        };
        ctx.status("replaying", view.model.version);
        let settings = view.settings();
        if let Some(interval) = settings.snapshots {
            ctx.arm(Timer::Snapshot, interval);
        }
        if let Some(rebuild) = settings.rebuild.filter(|_| view.model.version == 0) {
            let place = ctx.me().index() as u32 - shared.first_view();
            let at = Time::ZERO + rebuild.at + rebuild.apart.times(f64::from(place));
            ctx.arm(Timer::Rebuild, at.since(ctx.now()));
        }
        view.fetcher.refresh(ctx);
        view.replay(ctx);
        view
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Metadata(metadata) => self.fetcher.on_metadata(metadata, ctx),
            Message::Group(GroupMessage::Pulled { partition, offset, found }) => {
                // A broker that lacks events already applied here is a stale leader. Look for the new leader instead of
                // resetting the offset.
                let lacks_some = matches!(found, Found::OutOfRange { start, .. } if start <= offset);
                let found = if lacks_some { Found::NotLeader } else { found };
                self.fetcher.on_pulled(partition, offset, found, ctx);
                if self.event.is_none() {
                    self.apply(ctx);
                }
            }
            Message::Projection(ProjectionMessage::Query { number, key, partition, at_least }) => {
                self.answer(Query { from, number, key, partition, at_least }, ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Pull(partition) => self.fetcher.pull(partition, ctx),
            Timer::Work => self.on_applied(ctx),
            Timer::Snapshot => {
                if let Some(interval) = self.settings().snapshots {
                    ctx.arm(Timer::Snapshot, interval);
                }
                self.journal.append(ctx, |out| self.model.write(out));
                self.journal.wait((), ctx);
            }
            Timer::Rebuild => {
                ctx.mark("read model discarded");
                self.model = ReadModel { version: self.model.version + 1, ..ReadModel::default() };
                ctx.status("replaying", self.model.version);
                ctx.disarm(Timer::Work);
                self.event = None;
                self.taken.clear();
                self.fetcher.retain(|_| false);
                self.replay(ctx);
            }
            _ => {}
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, Reply::Redirect(Some(self.shared.application_of(request.id.client))));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if self.journal.synced(sync, result, ctx) {
            while self.journal.released().is_some() {}
        }
    }

    fn on_faster(&mut self, ctx: &mut Ctx<'_>) {
        if let Some((.., own)) = &mut self.event
            && ctx.go_on(own)
        {
            ctx.arm(Timer::Work, own.done().since(ctx.now()));
        }
    }

    fn on_slower(&mut self, stood: Span, ctx: &mut Ctx<'_>) {
        if let Some((.., own)) = &mut self.event {
            ctx.fall_behind(own, stood);
            ctx.arm(Timer::Work, own.done().since(ctx.now()));
        }
    }
}

impl View {
    fn settings(&self) -> &Projection {
        self.shared.settings.projection.as_ref().expect("a projection")
    }

    /// Returns the number of rebuilds, and the next offset to apply in each partition.
    pub(in crate::log) fn state(&self) -> (u64, impl Iterator<Item = (u32, u64)>) {
        let positions = self.model.positions.iter().map(|(partition, position)| (*partition, *position));
        (self.model.version, positions)
    }

    /// Starts replaying all events that the read model lacks.
    fn replay(&mut self, ctx: &mut Ctx<'_>) {
        self.replays = Some(ctx.now());
        for partition in 0..self.shared.settings.partitions {
            self.fetcher.add(partition, Some(self.model.position(partition)), ctx);
        }
    }

    /// Starts applying the next event. Ends the replay if the node has caught up.
    fn apply(&mut self, ctx: &mut Ctx<'_>) {
        loop {
            let Some(taken) = self.taken.front_mut() else {
                self.taken = self.fetcher.take(EVENTS, ctx);
                if self.taken.is_empty() {
                    break;
                }
                continue;
            };
            let partition = taken.partition;
            if let Some(record) = taken.next() {
                let offset = taken.offset() - 1;
                let cost = self.settings().apply.sample(ctx.rng());
                let own = ctx.begin(cost);
                ctx.arm(Timer::Work, own.done().since(ctx.now()));
                self.event = Some((partition, offset, record, own));
                return;
            }
            let next = taken.offset();
            self.taken.pop_front();
            self.reach(partition, next, ctx);
        }
        if let Some(since) = self.replays.filter(|_| self.fetcher.is_at_end()) {
            self.replays = None;
            ctx.status("view", self.model.version);
            ctx.measure("replay_ns", i64::try_from(ctx.now().since(since).0).unwrap_or(i64::MAX));
        }
    }

    fn on_applied(&mut self, ctx: &mut Ctx<'_>) {
        let Some((partition, offset, record, _)) = self.event.take() else { return };
        if record.value == Value::Nil {
            self.model.values.remove(&record.key);
        } else {
            self.model.values.insert(record.key, record.value);
        }
        self.reach(partition, offset + 1, ctx);
        self.apply(ctx);
    }

    /// Advances a partition's applied offset to `next`, and serves the queries that were waiting for it.
    fn reach(&mut self, partition: u32, next: u64, ctx: &mut Ctx<'_>) {
        self.model.positions.insert(partition, next);
        let is_due = |query: &mut Query| query.partition == partition && query.at_least <= next;
        for query in self.waiting.extract_if(.., is_due).collect_vec() {
            self.answer(query, ctx);
        }
    }

    /// Replies to a query, or parks it until its minimum offset is applied. Replies "not ready" during a replay, unless
    /// `answers_early` is set.
    fn answer(&mut self, query: Query, ctx: &mut Ctx<'_>) {
        let Query { from, number, key, partition, at_least } = query;
        let position = self.model.position(partition);
        let is_ready = self.replays.is_none() || self.settings().answers_early;
        if is_ready && position < at_least {
            return self.waiting.push(query);
        }
        let value = self.model.values.get(&key).cloned().unwrap_or(Value::Nil);
        let state = is_ready.then_some((value, position));
        ctx.send(from, Message::Projection(ProjectionMessage::Answer { number, state }));
    }
}
