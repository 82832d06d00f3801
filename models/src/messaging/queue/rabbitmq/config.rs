//! Settings of the RabbitMQ preset, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::policy::backoff::Backoff;
use sim_core::{ConfigError, Describe, Distribution, Ratio, SimDuration};

use crate::messaging::queue::{Acknowledge, Promote, TaskQueue};
use crate::messaging::redelivery::Redelivery;

/// One durable queue of RabbitMQ 3.10.8, with its client libraries.
///
/// Modeled: classic, mirrored and quorum queues with persistent messages. Clients connect to any broker, whose channel
/// forwards to the queue's leader and resends after a leader change. A quorum queue elects a leader within 0.1 s of a
/// planned stop and 0.6 s of a kill, but needs one to two poll intervals after a freeze or a partition. A mirrored
/// queue waits for `net_ticktime` then. While the broker of a classic queue is down, the other brokers confirm messages
/// and drop them. Libraries reconnect, but never publish a message again: `retry` of a client group stands for the
/// application's own retries. The nodes are, in order: the brokers (`n0` leads at first), the workers, which consume,
/// a store for their results, and the publishers. Clients enqueue at the publishers, with `routing: LocalFrom(…)`.
///
/// Not modeled:
/// - Flow control, and memory and disk alarms. Optimistic: publishers never block.
/// - The time to boot, to synchronise a mirror and to update Mnesia. Optimistic: add the boot to a fault's `duration`.
/// - `cluster_partition_handling`. Both sides of a mirrored queue run on, and the smaller then discards its messages.
///   Either way: `ignore` stays split, `autoheal` favours the side with more clients, and `pause_minority` loses less.
/// - TCP's backoff, and `connectionTimeout`. Optimistic: clients recover sooner from a partition.
/// - Queues on only some brokers (`x-quorum-initial-group-size`, `ha-params`). Optimistic: all brokers are replicas.
/// - The ids by which a promoted mirror recognises an unconfirmed message. Pessimistic: it may store it twice.
/// - Exchanges, other queues, expiry and length limits. Optimistic: nothing competes with the queue or drops from it.
///
/// Sources: RabbitMQ 3.10.8 (`rabbit_fifo`, `rabbit_fifo_client`, `rabbit_channel`, `rabbit_heartbeat`,
/// `rabbit_amqqueue:on_node_down`, `rabbit_mirror_queue_master:terminate`), Ra 2.2.0 (`ra_server_proc`), aten 0.5.8,
/// the Java client 5.16.0 (`AMQConnection`, `AutorecoveringConnection`) and pika 1.2.0 (`HeartbeatChecker`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct RabbitMq {
    /// Number of brokers. Default: 3.
    #[describe(size)]
    pub brokers: u32,
    /// `x-queue-type`: the queue's type. Default: `Classic`.
    pub x_queue_type: QueueType,
    /// `ha-mode`: the brokers that mirror a classic queue. Default: `Off`.
    pub ha_mode: HaMode,
    /// `ha-sync-mode`: whether a new mirror receives the messages that are in the queue already. Default: `Manual`.
    pub ha_sync_mode: HaSyncMode,
    /// `ha-promote-on-failure`: the mirrors that may take over from a leader that failed. Default: `Always`.
    pub ha_promote_on_failure: Promote,
    /// `ha-promote-on-shutdown`: the mirrors that may take over at a planned stop. Default: `WhenSynced`.
    pub ha_promote_on_shutdown: Promote,
    /// `delivery-limit` (`x-delivery-limit`): number of redeliveries after which a quorum queue dead-letters a message.
    /// Default: none.
    pub delivery_limit: Option<u32>,
    /// `net_ticktime`, in seconds: a broker considers a silent broker down after 1 to 1.25 times this time. Default: 60.
    #[describe(seconds)]
    pub net_ticktime: u32,
    /// `aten.poll_interval`, in milliseconds: interval at which the failure detector of quorum queues looks for silent
    /// brokers. A follower then waits for another interval before it starts an election. Default: 5000.
    #[describe(milliseconds)]
    pub aten_poll_interval: u32,
    /// `heartbeat`, in seconds: a broker closes a silent client's connection after 2 to 3 times this time. 0: never.
    /// Default: 60.
    #[describe(seconds)]
    pub heartbeat: u32,
    /// `consumer_timeout`, in milliseconds: a broker closes a channel that leaves a delivery unacknowledged for longer.
    /// Default: 1800000.
    #[describe(milliseconds)]
    pub consumer_timeout: u32,
    /// `channel_tick_interval`, in milliseconds: interval at which a channel checks `consumer_timeout`. Default: 60000.
    #[describe(milliseconds)]
    pub channel_tick_interval: u32,
    /// The client library of publishers and workers. Default: `Java`.
    pub library: ClientLibrary,
    /// `networkRecoveryInterval`, in milliseconds: time before a client reconnects, and between its rounds over the
    /// brokers. With pika, the application's own delay. Default: 5000.
    #[serde(rename = "networkRecoveryInterval")]
    #[describe(milliseconds)]
    pub network_recovery_interval: u32,
    /// Number of publishers, each with one connection. Default: 1.
    #[describe(size)]
    pub publishers: u32,
    /// Indexes of the brokers that a publisher tries, in this order. Default: all, in random order.
    pub publisher_addresses: Vec<u32>,
    /// `confirm.select`: whether a publisher waits for publisher confirms. Otherwise a message counts as sent once it is
    /// written to the connection. Default: false.
    pub confirm_select: bool,
    /// `mandatory`: whether the broker returns a message that reaches no queue, so that a publisher that waits for
    /// confirms sees a failure. Default: false.
    pub mandatory: bool,
    /// Number of workers, each with one connection and one consumer. Default: 2.
    #[describe(size)]
    pub workers: u32,
    /// Indexes of the brokers that a worker tries, in this order. Default: all, in random order.
    pub worker_addresses: Vec<u32>,
    /// `prefetch_count` of `basic.qos`: maximum number of unacknowledged deliveries per worker. 0 means no limit, or
    /// 2000 with a quorum queue. Default: 0.
    pub prefetch_count: u16,
    /// `auto_ack` (`autoAck`): whether the queue deletes a message when it is delivered. Default: false.
    pub auto_ack: bool,
    /// Whether a worker consumes again, after `networkRecoveryInterval`, when the broker has cancelled its consumer or
    /// closed its channel. The libraries leave this to the application. Default: false.
    pub resubscribe: bool,
    /// Number of messages that a worker processes concurrently. Default: 1.
    #[describe(size)]
    pub concurrency: u32,
    /// Processing time of a message. Default: 10 ms.
    pub work: Distribution,
    /// Share of deliveries that fail at random, and that the worker requeues with `basic.nack`. Default: 0%.
    pub failure_rate: Ratio,
    /// Every n-th message fails on every delivery. Default: 0, none.
    pub poison: u32,
    /// Whether the store ignores duplicate results of the same message. Default: false.
    pub idempotent: bool,
}

/// Type of a RabbitMQ queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum QueueType {
    /// The queue lives on `n0`, and on mirrors if `ha_mode` is `All`.
    #[serde(alias = "classic")]
    Classic,
    /// A majority of the brokers agrees on each change, by Raft.
    #[serde(alias = "quorum")]
    Quorum,
}

/// Brokers that mirror a classic queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum HaMode {
    /// No policy sets `ha-mode`, so the queue has no mirrors.
    Off,
    /// All brokers.
    #[serde(alias = "all")]
    All,
}

/// Synchronisation of a new mirror.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum HaSyncMode {
    /// The mirror starts empty, and is synchronised once all older messages are consumed.
    #[serde(alias = "manual")]
    Manual,
    /// The mirror receives all messages when it joins.
    #[serde(alias = "automatic")]
    Automatic,
}

/// A client library of RabbitMQ. The libraries differ in how they treat a broker that is silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum ClientLibrary {
    /// The Java client: closes a connection after 2.25 times `heartbeat`, and waits 5 s for a handshake.
    Java,
    /// Python's pika: closes a connection after 1 to 2 times (`heartbeat` + 5 s), and waits 15 s for a handshake. It
    /// drops its prefetched messages with the connection.
    Pika,
}

impl Default for RabbitMq {
    fn default() -> RabbitMq {
        RabbitMq {
            brokers: 3,
            x_queue_type: QueueType::Classic,
            ha_mode: HaMode::Off,
            ha_sync_mode: HaSyncMode::Manual,
            ha_promote_on_failure: Promote::Always,
            ha_promote_on_shutdown: Promote::WhenSynced,
            delivery_limit: None,
            net_ticktime: 60,
            aten_poll_interval: 5000,
            heartbeat: 60,
            consumer_timeout: 1_800_000,
            channel_tick_interval: 60_000,
            library: ClientLibrary::Java,
            network_recovery_interval: 5000,
            publishers: 1,
            publisher_addresses: Vec::new(),
            confirm_select: false,
            mandatory: false,
            workers: 2,
            worker_addresses: Vec::new(),
            prefetch_count: 0,
            auto_ack: false,
            resubscribe: false,
            concurrency: 1,
            work: Distribution::Fixed(SimDuration::ms(10)),
            failure_rate: Ratio::default(),
            poison: 0,
            idempotent: false,
        }
    }
}

/// Upper bound on the times that are set in seconds. AMQP sends `heartbeat` in 16 bits.
const SECONDS_MAX: u32 = 65_535;

impl RabbitMq {
    pub(super) fn is_quorum(&self) -> bool {
        self.x_queue_type == QueueType::Quorum
    }

    /// Returns true if the queue exists only on `n0`.
    pub(super) fn is_unreplicated(&self) -> bool {
        !self.is_quorum() && self.ha_mode == HaMode::Off
    }

    /// Returns the index of the first publisher.
    pub(super) fn first_publisher(&self) -> u32 {
        self.brokers.saturating_add(self.workers).saturating_add(1)
    }

    pub(super) fn nodes(&self) -> u32 {
        self.first_publisher().saturating_add(self.publishers)
    }

    /// Returns the maximum number of unacknowledged deliveries per consumer (`rabbit_quorum_queue:consume`).
    pub(super) fn credit(&self) -> usize {
        match self.prefetch_count {
            count if count > 0 && !self.auto_ack => count.into(),
            _ if self.is_quorum() => 2000,
            _ => usize::MAX,
        }
    }

    /// Returns the queue's rule for returned messages. `delivery_limit` does not count the first delivery.
    pub(super) fn redelivery(&self) -> Redelivery {
        Redelivery {
            attempts: self.delivery_limit.map(|limit| limit.saturating_add(1)),
            backoff: Backoff::None,
        }
    }

    /// Returns the settings of the embedded workers and store.
    pub(super) fn task_queue(&self) -> TaskQueue {
        TaskQueue {
            workers: self.workers,
            concurrency: self.concurrency,
            work: self.work.clone(),
            failure_rate: self.failure_rate,
            poison: self.poison,
            acknowledge: if self.auto_ack { Acknowledge::Automatic } else { Acknowledge::Manual },
            idempotent: self.idempotent,
            ..TaskQueue::default()
        }
    }

    /// Checks the settings against the number of nodes, and returns the invalid field and the reason.
    pub(super) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        let ranges = [
            ("brokers", self.brokers, 1, 99),
            ("workers", self.workers, 1, 10_000),
            ("publishers", self.publishers, 1, 10_000),
            ("net_ticktime", self.net_ticktime, 1, SECONDS_MAX),
            ("heartbeat", self.heartbeat, 0, SECONDS_MAX),
            ("aten_poll_interval", self.aten_poll_interval, 10, u32::MAX),
            ("channel_tick_interval", self.channel_tick_interval, 1, u32::MAX),
            ("networkRecoveryInterval", self.network_recovery_interval, 1, u32::MAX),
        ];
        for (field, found, min, max) in ranges {
            if !(min..=max).contains(&found) {
                let bound = if found < min { "least" } else { "most" };
                return fail(field, format!("must be at {bound} {}, found {found}", found.clamp(min, max)));
            }
        }
        let lists = [
            ("publisher_addresses", &self.publisher_addresses),
            ("worker_addresses", &self.worker_addresses),
        ];
        for (field, addresses) in lists {
            if let Some(found) = addresses.iter().find(|index| **index >= self.brokers) {
                return fail(
                    field,
                    format!("the last broker has the index {}, found {found}", self.brokers - 1),
                );
            }
        }
        if self.is_quorum() && self.ha_mode != HaMode::Off {
            return fail("ha_mode", "a quorum queue has no mirrors; use Off".into());
        }
        if !self.is_quorum() && self.delivery_limit.is_some() {
            return fail("delivery_limit", "requires x_queue_type: Quorum".into());
        }
        if nodes != self.nodes() {
            let needed = self.nodes();
            let reason =
                format!("brokers, workers, the store and publishers are {needed} nodes, found {nodes}");
            return fail("cluster.nodes", reason);
        }
        self.task_queue().check(self.first_publisher())
    }
}
