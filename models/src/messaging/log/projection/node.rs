//! A projection node, which applies each partition's events in order and serves queries.

use std::collections::VecDeque;
use std::sync::Arc;

use sim_core::nodes::hooks::NodeHooks;
use sim_core::nodes::{Connections, ScheduledWork};
use sim_core::{Key, Node, Peer, Reply, Request, SimDuration, SyncId, SyncResult, Time, Value};

use super::config::Projection;
use super::message::ProjectionMessage;
use super::model::ReadModel;
use crate::kit::wal::Journal;
use crate::messaging::log::NodeConfig;
use crate::messaging::log::application::Ctx;
use crate::messaging::log::batch::Record;
use crate::messaging::log::groups::config::OffsetReset;
use crate::messaging::log::groups::fetcher::{Fetcher, PolledRecords};
use crate::messaging::log::groups::message::{FetchResult, GroupMessage};
use crate::messaging::log::message::{Message, Timer};

/// Maximum number of events that a node takes from its fetcher at once.
const MAX_POLL_EVENTS: u32 = 500;

/// The measure with the value of each applied event. Its first sample only says that a read model exists.
const APPLIED: &str = "projected event";

/// A node that builds the read model and serves queries from it.
#[derive(Debug)]
pub struct ProjectionNode {
    shared: Arc<NodeConfig>,
    fetcher: Fetcher,
    model: ReadModel,
    /// Events that are fetched but not applied yet.
    polled: VecDeque<PolledRecords>,
    /// The event being applied, as (partition, offset, record, processing progress).
    event: Option<(u32, u64, Record, ScheduledWork)>,
    /// Queries that wait until this node has applied the events up to the offset that they require.
    waiting: Vec<Query>,
    /// Start time of the current replay; `None` once the node has caught up.
    replaying_since: Option<Time>,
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

impl Node for ProjectionNode {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const OWN_WORK: bool = true;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> ProjectionNode {
        let mut model = ReadModel::default();
        let journal = Journal::open(ctx, |record| {
            if let Some(latest) = ReadModel::read(record) {
                model = latest;
            }
        });
        let mut view = ProjectionNode {
            fetcher: Fetcher::new(shared.clone(), OffsetReset::Earliest, ctx.me()),
            model,
            polled: VecDeque::new(),
            event: None,
            waiting: Vec::new(),
            replaying_since: None,
            journal,
            shared: shared.clone(),
        };
        ctx.status("replaying", view.model.version);
        ctx.measure(APPLIED, i64::MIN);
        let settings = view.settings();
        if let Some(interval) = settings.snapshots {
            ctx.arm(Timer::Snapshot, interval);
        }
        if let Some(rebuild) = settings.rebuild.filter(|_| view.model.version == 0) {
            let index = ctx.me().index() as u32 - shared.first_view();
            let at = Time::ZERO + rebuild.at + rebuild.stagger.times(f64::from(index));
            ctx.arm(Timer::Rebuild, at.since(ctx.now()));
        }
        view.fetcher.refresh_metadata(ctx);
        view.replay(ctx);
        view
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Metadata(metadata) => self.fetcher.on_metadata(metadata, ctx),
            Message::Group(GroupMessage::Pulled { partition, offset, found }) => {
                // A broker that lacks events already applied here is a stale leader. Look for the new leader instead of
                // resetting the offset.
                let lacks_some = matches!(found, FetchResult::OutOfRange { start, .. } if start <= offset);
                let found = if lacks_some { FetchResult::NotLeader } else { found };
                self.fetcher.on_pulled(partition, offset, found, ctx);
                if self.event.is_none() {
                    self.apply_next(ctx);
                }
            }
            Message::Projection(ProjectionMessage::Query { number, key, partition, at_least }) => {
                self.serve_query(Query { from, number, key, partition, at_least }, ctx);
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
                self.polled.clear();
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

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        self.fetcher.on_disconnect(peer, ctx);
    }

    fn on_faster(&mut self, ctx: &mut Ctx<'_>) {
        if let Some((.., work)) = &mut self.event
            && ctx.speed_up_work(work)
        {
            ctx.arm(Timer::Work, work.done().since(ctx.now()));
        }
    }

    fn on_slower(&mut self, paused_for: SimDuration, ctx: &mut Ctx<'_>) {
        if let Some((.., work)) = &mut self.event {
            ctx.delay_work(work, paused_for);
            ctx.arm(Timer::Work, work.done().since(ctx.now()));
        }
    }
}

impl ProjectionNode {
    fn settings(&self) -> &Projection {
        self.shared.settings.projection.as_ref().expect("a projection")
    }

    /// Returns the number of rebuilds, and the next offset to apply in each partition.
    pub(in crate::messaging::log) fn state(&self) -> (u64, impl Iterator<Item = (u32, u64)>) {
        let positions = self.model.positions.iter().map(|(partition, position)| (*partition, *position));
        (self.model.version, positions)
    }

    /// Starts replaying all events that the read model lacks.
    fn replay(&mut self, ctx: &mut Ctx<'_>) {
        self.replaying_since = Some(ctx.now());
        for partition in 0..self.shared.settings.partitions {
            self.fetcher.add(partition, Some(self.model.position(partition)), ctx);
        }
    }

    /// Starts applying the next event. Ends the replay if the node has caught up.
    fn apply_next(&mut self, ctx: &mut Ctx<'_>) {
        loop {
            let Some(taken) = self.polled.front_mut() else {
                self.polled = self.fetcher.take(MAX_POLL_EVENTS, ctx);
                if self.polled.is_empty() {
                    break;
                }
                continue;
            };
            let partition = taken.partition;
            if let Some(record) = taken.next() {
                let offset = taken.offset() - 1;
                let cost = self.settings().apply.sample(ctx.rng());
                let work = ctx.begin(cost);
                ctx.arm(Timer::Work, work.done().since(ctx.now()));
                self.event = Some((partition, offset, record, work));
                return;
            }
            let next = taken.offset();
            self.polled.pop_front();
            self.advance_position(partition, next, ctx);
        }
        if let Some(since) = self.replaying_since.filter(|_| self.fetcher.is_at_end()) {
            self.replaying_since = None;
            ctx.status("view", self.model.version);
            ctx.measure("replay_ns", i64::try_from(ctx.now().since(since).0).unwrap_or(i64::MAX));
        }
    }

    fn on_applied(&mut self, ctx: &mut Ctx<'_>) {
        let Some((partition, offset, record, _)) = self.event.take() else { return };
        record.value.as_int().inspect(|value| ctx.measure(APPLIED, *value));
        if record.value == Value::Nil {
            self.model.values.remove(&record.key);
        } else {
            self.model.values.insert(record.key, record.value);
        }
        self.advance_position(partition, offset + 1, ctx);
        self.apply_next(ctx);
    }

    /// Advances a partition's applied offset to `next`, and serves the queries that were waiting for it.
    fn advance_position(&mut self, partition: u32, next: u64, ctx: &mut Ctx<'_>) {
        self.model.positions.insert(partition, next);
        let is_due = |query: &mut Query| query.partition == partition && query.at_least <= next;
        for query in self.waiting.extract_if(.., is_due).collect::<Vec<_>>() {
            self.serve_query(query, ctx);
        }
    }

    /// Replies to a query, or holds it until this node has applied the events up to the offset that the query requires.
    /// Replies "not ready" during a replay, unless `serve_while_rebuilding` is set.
    fn serve_query(&mut self, query: Query, ctx: &mut Ctx<'_>) {
        let Query { from, number, key, partition, at_least } = query;
        let position = self.model.position(partition);
        let is_ready = self.replaying_since.is_none() || self.settings().serve_while_rebuilding;
        if is_ready && position < at_least {
            return self.waiting.push(query);
        }
        let value = self.model.values.get(&key).cloned().unwrap_or(Value::Nil);
        let state = is_ready.then_some((value, position));
        ctx.send(from, Message::Projection(ProjectionMessage::Answer { number, state }));
    }
}
