//! A broker: its partition replicas, its disk, and the dispatch of messages and timers.
//!
//! The replication logic is in `leader` and `follower`.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Context, Node, PayloadItem, Peer, Reply, Request, SimDuration, SyncId, SyncResult, Time};

use super::NodeConfig;
use super::batch::{Batch, Record};
use super::groups::message::GroupMessage;
use super::leader::LeaderState;
use super::message::{Message, Timer, WANTS_SHUTDOWN};
use super::metadata::Metadata;
use super::options::Options;
use super::replica::Log;
use super::shutdown::Shutdown;
use super::storage::{Change, RecoveredReplica};
use crate::kit::wal::Journal;

/// Interval at which a broker writes its high watermarks to disk (Kafka's
/// `replica.high.watermark.checkpoint.interval.ms`). The same sync also flushes all buffered log data.
const CHECKPOINT_INTERVAL: SimDuration = SimDuration::secs(5);

/// A node that stores partition replicas.
#[derive(Debug)]
pub struct Broker {
    pub(super) shared: Arc<NodeConfig>,
    pub(super) me: Peer,
    /// The on-disk log. Each waiting item is a (partition, end offset) that awaits a sync, or `None` for a checkpoint.
    pub(super) journal: Journal<Option<(u32, u64)>>,
    pub(super) metadata: Arc<Metadata>,
    pub(super) replicas: BTreeMap<u32, Replica>,
    pub(super) options: Options,
    pub(super) shutdown: Option<Shutdown>,
}

/// A broker's replica of one partition.
#[derive(Debug, Default)]
pub(super) struct Replica {
    pub(super) log: Log,
    /// Offset up to which the log counts as written. With the `flush` setting, records must be synced to count;
    /// otherwise appending is enough.
    pub(super) written: u64,
    pub(super) high_watermark: u64,
    /// The partition's leader, which may be this broker. `None` if there is no known leader.
    pub(super) leader: Option<Peer>,
    pub(super) epoch: u64,
    pub(super) leading: Option<LeaderState>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

/// Returns an empty recovery state for each partition that `broker` replicates.
pub(super) fn empty_replicas(shared: &NodeConfig, broker: Peer) -> BTreeMap<u32, RecoveredReplica> {
    let numbers = 0..shared.settings.all_partitions();
    let hosted = numbers.filter(|number| shared.replicas(*number).any(|replica| replica == broker));
    hosted.map(|number| (number, RecoveredReplica::default())).collect()
}

impl Node for Broker {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;
    // Only clients react to a reset. Brokers and the controller wait until the peer's session expires.
    const HOOKS: NodeHooks<Self> =
        NodeHooks { transport: Connections::LASTING, heap_bytes: Self::heap_bytes, ..NodeHooks::NONE };

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Broker {
        let mut restored = empty_replicas(shared, ctx.me());
        let journal =
            Journal::open(ctx, |record| RecoveredReplica::replay(record, |number| restored.get_mut(&number)));
        let replica = |(number, RecoveredReplica { log, high_watermark })| {
            (number, Replica { written: log.end(), log, high_watermark, ..Replica::default() })
        };
        ctx.status("follower", 0);
        ctx.send(shared.controller(), Message::Heartbeat { life: ctx.life() });
        ctx.arm(Timer::Heartbeat, shared.settings.heartbeat);
        ctx.arm(Timer::Checkpoint, CHECKPOINT_INTERVAL);
        if let Some(cleanup) = &shared.settings.cleanup {
            ctx.arm(Timer::Clean, cleanup.interval);
        }
        Broker {
            shared: shared.clone(),
            me: ctx.me(),
            journal,
            metadata: Arc::default(),
            replicas: restored.into_iter().map(replica).collect(),
            options: Options::of(&shared.settings),
            shutdown: None,
        }
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Metadata(metadata) => self.apply_metadata(metadata, ctx),
            Message::Ask if self.metadata.version > 0 => {
                ctx.send(from, Message::Metadata(self.metadata.clone()));
            }
            // A restarted broker opens its port once it has a session.
            Message::Ask if ctx.life() > 1 => ctx.send(from, Message::Group(GroupMessage::Unreachable)),
            Message::Fetch(fetch) => self.on_fetch(from, fetch, ctx),
            Message::Fetched { partition, epoch, offset, entries, high_watermark } => {
                self.on_fetched((partition, epoch), offset, entries, high_watermark, ctx);
            }
            Message::Diverged { fetch, common, end } => self.on_diverged(&fetch, common, end, ctx),
            Message::Expired { partition, epoch, start } => self.on_expired((partition, epoch), start, ctx),
            Message::Produce { partition, number, batch } => {
                self.on_produce(from, (partition, number), batch, ctx);
            }
            Message::Consume { partition, number, key } => {
                let values = self.read(partition, key);
                ctx.send(from, Message::Consumed { partition, number, values });
            }
            Message::Group(GroupMessage::Pull { partition, epoch, offset, is_late }) => {
                self.on_pull(from, (partition, offset), epoch, is_late, ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Heartbeat if self.shutdown == Some(Shutdown::Approved) => self.exit(ctx),
            Timer::Heartbeat => {
                self.send_heartbeat(ctx);
                self.maybe_shrink_isr(self.options.lag_check.is_none(), ctx);
            }
            Timer::Session => {
                self.arm_lag_check(ctx);
                self.maybe_shrink_isr(true, ctx);
            }
            Timer::Checkpoint => {
                ctx.arm(Timer::Checkpoint, CHECKPOINT_INTERVAL);
                self.write_high_watermarks(ctx);
                self.journal.wait(None, ctx);
            }
            Timer::Fetch(number) => self.fetch(number, true, ctx),
            Timer::Clean => self.clean(ctx),
            _ => {}
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        ctx.reply(request.id, Reply::Redirect(Some(self.shared.application_of(request.id.client))));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if !self.journal.synced(sync, result, ctx) {
            return;
        }
        while let Some(written) = self.journal.released() {
            if let Some((number, end)) = written {
                self.mark_written(number, end, ctx);
            }
        }
    }

    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        Some(self.begin_shutdown(ctx))
    }

    fn progress(&self) -> u64 {
        self.replicas.values().map(|replica| replica.log.end()).sum()
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.carries(visit);
    }

    fn refusal(message: &Message) -> Option<Message> {
        message.refusal()
    }
}

impl Broker {
    /// The replicas of a partition share their batches.
    fn heap_bytes(&self) -> usize {
        let records: u64 =
            self.replicas.values().map(|replica| replica.log.end() - replica.log.start()).sum();
        records as usize * size_of::<Record>() / self.shared.settings.replication_factor as usize
    }
}

impl Broker {
    /// Replaces the default options. Call it at boot.
    pub(super) fn set_options(&mut self, options: Options, ctx: &mut Ctx<'_>) {
        self.options = options;
        self.arm_lag_check(ctx);
    }

    fn arm_lag_check(&self, ctx: &mut Ctx<'_>) {
        if let Some(interval) = self.options.lag_check {
            ctx.arm(Timer::Session, interval);
        }
    }

    pub(super) fn send_heartbeat(&self, ctx: &mut Ctx<'_>) {
        let life = ctx.life() | self.shutdown.map_or(0, |_| WANTS_SHUTDOWN);
        ctx.send(self.shared.controller(), Message::Heartbeat { life });
        ctx.arm(Timer::Heartbeat, self.shared.settings.heartbeat);
    }

    pub(super) fn write_high_watermarks(&mut self, ctx: &mut Ctx<'_>) {
        for (number, replica) in &self.replicas {
            let change = Change::HighWatermark(replica.high_watermark);
            self.journal.append(ctx, |out| change.write(*number, out));
        }
    }

    /// Applies new metadata from the controller, and becomes leader or follower of each partition whose epoch changed.
    fn apply_metadata(&mut self, metadata: Arc<Metadata>, ctx: &mut Ctx<'_>) {
        if metadata.version <= self.metadata.version {
            return;
        }
        if !metadata.is_up(self.me, ctx.life()) {
            if self.shutdown != Some(Shutdown::Requested) {
                return;
            }
            self.on_shutdown_approved(ctx);
        }
        self.metadata = metadata.clone();
        for number in self.replicas.keys().copied().collect::<Vec<_>>() {
            let (Some(replica), Some(state)) =
                (self.replicas.get_mut(&number), metadata.partitions.get(number as usize))
            else {
                continue;
            };
            if state.epoch == replica.epoch {
                self.advance_watermark(number, ctx);
                continue;
            }
            (replica.epoch, replica.leader) = (state.epoch, state.leader);
            self.resign(number, ctx);
            if state.leader == Some(self.me) {
                self.become_leader(number, ctx);
            } else {
                self.become_follower(number, ctx);
            }
        }
        let led =
            self.replicas.values().filter(|replica| replica.leading.is_some()).map(|replica| replica.epoch);
        match led.max() {
            Some(epoch) => ctx.status("leader", epoch),
            None => ctx.status("follower", self.replicas.values().map(|own| own.epoch).max().unwrap_or(0)),
        }
    }

    /// Appends batches, given as (epoch, append time, batch), to a replica's log and to the disk. With the `flush`
    /// setting, they count as written only after a sync.
    pub(super) fn append(&mut self, number: u32, batches: Vec<(u64, Time, Arc<Batch>)>, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        for (epoch, at, batch) in batches {
            let change = Change::Append(replica.log.append_at(epoch, at, batch).clone());
            self.journal.append(ctx, |out| change.write(number, out));
        }
        let end = replica.log.end();
        if self.shared.settings.flush {
            self.journal.wait(Some((number, end)), ctx);
        } else {
            self.mark_written(number, end, ctx);
        }
    }

    /// Marks a replica's log as written up to offset `end`, and continues replication.
    fn mark_written(&mut self, number: u32, end: u64, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        replica.written = replica.written.max(end);
        if replica.leading.is_some() {
            self.advance_watermark(number, ctx);
            self.serve_followers(number, ctx);
        } else {
            self.fetch(number, false, ctx);
        }
    }

    /// Discards a replica's records from offset `end` onward.
    pub(super) fn truncate(&mut self, number: u32, end: u64, ctx: &mut Ctx<'_>) {
        let Some(replica) = self.replicas.get_mut(&number) else { return };
        let records = replica.log.truncate(end);
        if records == 0 {
            return;
        }
        ctx.mark("log truncated");
        ctx.measure("records truncated", i64::try_from(records).unwrap_or(i64::MAX));
        let end = replica.log.end();
        replica.written = replica.written.min(end);
        replica.high_watermark = replica.high_watermark.min(end);
        self.journal.append(ctx, |out| Change::Truncate(end).write(number, out));
        for (_, waiting) in self.journal.waiting().flatten().filter(|(other, _)| *other == number) {
            *waiting = end.min(*waiting);
        }
    }
}
