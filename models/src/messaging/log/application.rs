//! An application that uses Kafka's client library. The application discovers partition leaders, serves reads, and
//! passes appends to its producer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Call, Context, Key, Node, Peer, Reply, Request, RequestId, SimDuration, Time, Value};

use super::NodeConfig;
use super::batch::Record;
use super::config::{PartitionedLog, Partitioner};
use super::connections::BrokenConnection;
use super::groups::message::GroupMessage;
use super::message::{Message, Timer};
use super::metadata::Metadata;
use super::options::Options;
use super::producer::PartitionQueue;
use super::projection::message::ProjectionMessage;
use super::projection::query::Query;
use crate::interface::Model;

/// Interval at which an application produces background records: extra load for which no client waits.
const BACKGROUND_INTERVAL: SimDuration = SimDuration::ms(5);

/// An application node with a Kafka producer and consumer.
#[derive(Debug)]
pub struct Application {
    pub(super) shared: Arc<NodeConfig>,
    pub(super) metadata: Arc<Metadata>,
    /// Producer ID, unique across applications and restarts.
    pub(super) producer: u64,
    /// ID of the latest request, unique across restarts.
    pub(super) requests: u64,
    /// Producer state for each partition.
    pub(super) lanes: Vec<PartitionQueue>,
    /// Number of records assigned to partitions in rotation so far.
    rotation: u64,
    reads: BTreeMap<u64, PendingRead>,
    /// Number of background records so far.
    background: u64,
    /// Pending queries to the projection (the read model), by request ID.
    pub(super) queries: BTreeMap<u64, Query>,
    /// Index of the broker that received the last metadata request. Requests rotate over all brokers.
    pub(super) metadata_broker: u32,
    /// The brokers whose connections are not ready.
    pub(super) broken: BTreeMap<Peer, BrokenConnection>,
    pub(super) options: Options,
    /// Whether a planned stop waits for the requests in progress.
    is_closing: bool,
}

/// A client read in progress, which consumes its partitions from start to end.
#[derive(Debug)]
struct PendingRead {
    id: RequestId,
    key: Option<Key>,
    since: Time,
    missing: BTreeSet<u32>,
    values: Vec<Value>,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

/// Returns how many background records one application should have produced by `now`.
fn background_until(settings: &PartitionedLog, now: Time) -> u64 {
    let rate = settings.background_rate.map_or(0.0, |rate| rate.get() / f64::from(settings.applications));
    (now.as_secs_f64() * rate) as u64
}

impl Node for Application {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Application {
        let mut application = Application {
            shared: shared.clone(),
            metadata: Arc::default(),
            producer: (ctx.me().index() as u64) << 32 | u64::from(ctx.life()),
            requests: u64::from(ctx.life() - 1) << 32,
            lanes: (0..shared.settings.partitions).map(|_| PartitionQueue::default()).collect(),
            rotation: 0,
            reads: BTreeMap::new(),
            background: background_until(&shared.settings, ctx.now()),
            queries: BTreeMap::new(),
            metadata_broker: ctx.me().index() as u32,
            broken: BTreeMap::new(),
            options: Options::of(&shared.settings),
            is_closing: false,
        };
        application.refresh_metadata(ctx);
        ctx.arm(Timer::Ask, shared.settings.retry_backoff);
        if shared.settings.background_rate.is_some() {
            ctx.arm(Timer::Background, BACKGROUND_INTERVAL);
        }
        application
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Metadata(metadata) => self.on_metadata(from, metadata, ctx),
            Message::Group(GroupMessage::Unreachable) => self.on_disconnect(from, ctx),
            Message::Produced { partition, number, outcome } => {
                self.on_produced(partition, number, outcome, ctx)
            }
            Message::Consumed { partition, number, values } => {
                self.on_consumed(partition, number, values, ctx)
            }
            Message::Projection(ProjectionMessage::Answer { number, state }) => {
                self.on_query_reply(number, state, ctx);
            }
            _ => {}
        }
        self.exit_if_flushed(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Send(partition) => self.send(partition, ctx),
            Timer::Background if !self.is_closing => {
                ctx.arm(Timer::Background, BACKGROUND_INTERVAL);
                self.produce_background(ctx);
            }
            Timer::Ask if self.metadata.version == 0 => {
                self.refresh_metadata(ctx);
                ctx.arm(Timer::Ask, self.shared.settings.retry_backoff);
            }
            Timer::Ask => {
                if let Some(age) = self.options.metadata_max_age {
                    self.refresh_metadata(ctx);
                    ctx.arm(Timer::Ask, age);
                }
            }
            Timer::Query(number) => self.retry_query(number, ctx),
            Timer::Read(number) => {
                self.refresh_metadata(ctx);
                self.consume(number, ctx);
            }
            _ => {}
        }
        self.exit_if_flushed(ctx);
    }

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        if peer.raw() < self.shared.brokers {
            self.close(peer, ctx);
        } else {
            self.retry_queries_to(peer, ctx);
        }
    }

    /// Closes the producer, which first completes its batches.
    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        self.is_closing = true;
        self.exit_if_flushed(ctx);
        Some(self.shared.settings.delivery_timeout)
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.is_closing || !self.shared.settings.offers(&request.operation.call) {
            return ctx.reply(request.id, Reply::Rejected);
        }
        if self.shared.settings.projection.is_some() && request.operation.call == Call::Read {
            return self.query(&request, ctx);
        }
        let Request { id, operation, .. } = request;
        let key = operation.key;
        match operation.call {
            Call::Append(value) | Call::Write(value) => {
                let partition = self.partition_of(key).unwrap_or_else(|| self.next_partition());
                self.produce(partition, id, Record { key, value }, ctx);
            }
            // A delete is a record without a value (Kafka's tombstone).
            Call::Delete => {
                let partition = self.partition_of(key).unwrap_or_else(|| self.next_partition());
                self.produce(partition, id, Record { key, value: Value::Nil }, ctx);
            }
            Call::Read => {
                self.requests += 1;
                let all = || (0..self.shared.settings.partitions).collect();
                let missing = self.partition_of(key).map_or_else(all, |partition| [partition].into());
                let reading = PendingRead { id, key, since: ctx.now(), missing, values: Vec::new() };
                self.reads.insert(self.requests, reading);
                self.consume(self.requests, ctx);
            }
            _ => ctx.reply(id, Reply::Rejected),
        }
    }
}

impl Application {
    fn exit_if_flushed(&self, ctx: &mut Ctx<'_>) {
        if self.is_closing
            && self.reads.is_empty()
            && self.queries.is_empty()
            && self.lanes.iter().all(PartitionQueue::is_empty)
        {
            ctx.exit();
        }
    }

    /// Produces the background records that are due.
    fn produce_background(&mut self, ctx: &mut Ctx<'_>) {
        let settings = &self.shared.settings;
        let (first, each) = (self.background, u64::from(settings.partitions));
        self.background = background_until(settings, ctx.now()).max(first);
        for partition in 0..each {
            // A record goes to the partition whose index is the record's number modulo the partition count. `before`
            // counts this partition's records below a number.
            let before = |number: u64| (number + each - 1 - partition) / each;
            let numbers = (before(first)..before(self.background)).map(|turn| turn * each + partition);
            let records: Vec<_> =
                numbers.map(|number| Record { key: Some(Key(number)), value: Value::Nil }).collect();
            self.produce_many(partition as u32, records, ctx);
        }
    }

    /// Returns the partition of a key, or `None` if its records may be in any partition.
    pub(super) fn partition_of(&self, key: Option<Key>) -> Option<u32> {
        let key = key.filter(|_| self.shared.settings.partitioner == Partitioner::Key)?;
        // Keys are consecutive integers, so they spread evenly without hashing.
        u32::try_from(key.0 % u64::from(self.shared.settings.partitions)).ok()
    }

    /// Picks the partition for a record that may go anywhere. Except with `RoundRobin`, it stays on one partition until
    /// a batch is full, as Kafka's producer does.
    fn next_partition(&mut self) -> u32 {
        let PartitionedLog { partitioner, batch_size, partitions, .. } = self.shared.settings;
        let stays = if partitioner == Partitioner::RoundRobin { 1 } else { u64::from(batch_size) };
        self.rotation += 1;
        ((self.rotation - 1) / stays % u64::from(partitions)) as u32
    }

    /// Schedules a retry of the reads that wait for a partition.
    pub(super) fn retry_reads(&self, partition: u32, after: SimDuration, ctx: &mut Ctx<'_>) {
        let waiting = self.reads.iter().filter(|(_, reading)| reading.missing.contains(&partition));
        waiting.for_each(|(number, _)| ctx.arm(Timer::Read(*number), after));
    }

    /// For each partition that a read still lacks, requests the records from the partition's leader. Rejects the read
    /// after `delivery_timeout`.
    fn consume(&mut self, number: u64, ctx: &mut Ctx<'_>) {
        let settings = &self.shared.settings;
        let Some(reading) = self.reads.get(&number) else { return };
        if reading.since + settings.delivery_timeout <= ctx.now() {
            ctx.reply(reading.id, Reply::Rejected);
            self.reads.remove(&number);
            return;
        }
        let mut wait = settings.request_timeout;
        for partition in &reading.missing {
            match self.metadata.leader(*partition) {
                Some(leader) => {
                    ctx.send(leader, Message::Consume { partition: *partition, number, key: reading.key });
                }
                None => wait = settings.retry_backoff,
            }
        }
        ctx.arm(Timer::Read(number), wait);
    }

    /// Appends a partition's records to a read, and replies to the client once all partitions have arrived.
    fn on_consumed(&mut self, partition: u32, number: u64, values: Option<Vec<Value>>, ctx: &mut Ctx<'_>) {
        let Some(reading) = self.reads.get_mut(&number) else { return };
        let Some(values) = values else {
            return ctx.arm(Timer::Read(number), self.shared.settings.retry_backoff);
        };
        if !reading.missing.remove(&partition) {
            return;
        }
        reading.values.extend(values);
        if reading.missing.is_empty()
            && let Some(PendingRead { id, values, .. }) = self.reads.remove(&number)
        {
            ctx.disarm(Timer::Read(number));
            ctx.reply(id, Reply::value(if values.is_empty() { Value::Nil } else { Value::List(values) }));
        }
    }
}
