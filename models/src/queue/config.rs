//! Settings of a task queue, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;
use sim_core::units::Ratio;

use crate::policy::Backoff;
use crate::policy::retry::RetryConfig;

/// A queue of tasks, as in RabbitMQ and Amazon SQS. Clients enqueue tasks at the brokers, workers carry them out, and write
/// the results to a store. A read returns the results in the store. The last node of the cluster is the store, the
/// workers are before it, and all others are brokers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct TaskQueue {
    /// Copies of the queue at the brokers. Default: `Quorum`.
    pub queue: Queue,
    /// Whether a publisher waits until the queue confirms that a task is safe (RabbitMQ's publisher confirms). Otherwise the
    /// broker replies as soon as it receives the task. Default: true.
    pub confirms: bool,
    /// Time for which the queue hides a new task from workers, SQS's `DelaySeconds`. Default: 0.
    pub delay: Span,
    /// Number of priorities. The key of a task determines its priority: key k has priority k modulo this number, and the
    /// greatest goes first. Default: 1.
    pub priorities: u32,
    /// Number of workers. Default: 3.
    #[describe(size)]
    pub workers: u32,
    /// Maximum number of deliveries that a worker has without an acknowledgement, RabbitMQ's `basic.qos`. 0 is no limit,
    /// RabbitMQ's own default. Default: 1.
    pub prefetch: u32,
    /// Number of tasks that a worker carries out at the same time. Default: 1.
    #[describe(size)]
    pub concurrency: u32,
    /// Time that a task takes. Default: 10 ms.
    pub work: Distribution,
    /// Share of deliveries that fail, at random. Default: 0%.
    #[serde(alias = "failure_rate")]
    #[describe(prefer_alias)]
    pub failures: Ratio,
    /// One task in this many always fails. Default: 0, none.
    pub poison: u32,
    /// Moment at which the queue forgets a task. Default: `Manual`.
    pub acknowledge: Acknowledge,
    /// Time after which the queue shows a task to others although its worker may still have it, as in SQS, whose own default
    /// is 30 s. Default: none; a task returns when the connection to its worker is gone, as in RabbitMQ.
    pub visibility_timeout: Option<Span>,
    /// Whether workers extend the visibility timeout of the tasks that they have, SQS's `ChangeMessageVisibility`. Default:
    /// false.
    #[serde(alias = "extend_visibility")]
    #[describe(prefer_alias)]
    pub extend: bool,
    /// Time without a message after which workers and brokers consider a connection gone. The machine of a process that
    /// ends closes its connections at once. Default: 60 s.
    pub heartbeat: Span,
    /// Time before the queue delivers a failed task again. Default: none.
    pub retry: Backoff,
    /// Maximum number of deliveries of a task, SQS's `maxReceiveCount`. Afterwards the task is a dead letter. 0 is no limit.
    /// Default: 21, as RabbitMQ's `delivery-limit` of 20 redeliveries.
    pub delivery_limit: u32,
    /// Whether the store ignores the result of a task if it has one already. Default: false.
    pub idempotent: bool,
    /// Time that the store takes to write a result. Default: 0.
    #[serde(alias = "store_write_time")]
    #[describe(prefer_alias)]
    pub store_write: Span,
    /// Number of results that the store writes at the same time. It rejects others, and their tasks fail. Default: 0, no
    /// limit.
    #[serde(alias = "store_concurrency")]
    #[describe(prefer_alias)]
    pub store_limit: u32,
}

/// Copies of the queue at the brokers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Queue {
    /// Quorum queue: a majority of the brokers agrees on each change, by Raft.
    #[default]
    Quorum,
    /// Classic queue. One broker leads, and the others are mirrors. A mirror that has restarted begins empty.
    Classic {
        /// Mirrors that may take over from the leader, RabbitMQ's `ha-promote-on-failure`. Default: `Always`.
        #[serde(default)]
        promote: Promote,
        /// Whether a new mirror receives the tasks that are in the queue already, as with RabbitMQ's `ha-sync-mode:
        /// automatic`. Default: false.
        #[serde(default)]
        synchronise: bool,
        /// Time without a message after which brokers consider another one down, RabbitMQ's `net_ticktime`. Default: 60 s.
        #[serde(default = "minute", alias = "net_ticktime")]
        #[describe(prefer_alias)]
        tick: Span,
    },
}

/// Mirrors that may take over from the leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Promote {
    /// The best one there is, even if it lacks tasks.
    #[default]
    Always,
    /// Only those that have every task. Without one, the queue waits for its leader.
    WhenSynced,
}

/// Moment at which the queue forgets a task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Acknowledge {
    /// When the worker acknowledges it, after its work.
    #[default]
    Manual,
    /// When the queue sends it to a worker.
    Automatic,
}

fn minute() -> Span {
    Span::secs(60)
}

impl Default for TaskQueue {
    /// The defaults that the fields document.
    fn default() -> TaskQueue {
        TaskQueue {
            queue: Queue::Quorum,
            confirms: true,
            delay: Span::ZERO,
            priorities: 1,
            workers: 3,
            prefetch: 1,
            concurrency: 1,
            work: Distribution::Fixed(Span::ms(10)),
            failures: Ratio::default(),
            poison: 0,
            acknowledge: Acknowledge::Manual,
            visibility_timeout: None,
            extend: false,
            heartbeat: minute(),
            retry: Backoff::None,
            delivery_limit: 21,
            idempotent: false,
            store_write: Span::ZERO,
            store_limit: 0,
        }
    }
}

/// Minimum of most lengths, which bounds the number of messages.
const SHORTEST: Span = Span::ms(10);

/// Longest interval at which workers and brokers tell each other what they have.
const REPORT: Span = Span::secs(1);

impl TaskQueue {
    /// Number of brokers in a cluster of this many nodes.
    #[must_use]
    pub fn brokers(&self, nodes: u32) -> u32 {
        nodes.saturating_sub(1).saturating_sub(self.workers)
    }

    /// Interval at which a worker tells its broker what it has.
    pub(super) fn report(&self) -> Span {
        let shortest = self.visibility_timeout.map_or(self.heartbeat, |timeout| timeout.min(self.heartbeat));
        Span(shortest.0 / 4).min(REPORT)
    }

    /// Interval at which brokers tell each other about mirrors.
    pub(super) fn gossip(&self) -> Span {
        if let Queue::Classic { tick, .. } = self.queue { Span(tick.0 / 4).min(REPORT) } else { REPORT }
    }

    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        let Some(most) = nodes.checked_sub(2).filter(|most| *most > 0) else {
            return fail(
                "workers",
                "the cluster needs 3 nodes at least: a broker, a worker and the store".into(),
            );
        };
        let counts = [
            ("workers", self.workers, most, "the nodes besides one broker and the store"),
            ("priorities", self.priorities, 255, "as in RabbitMQ"),
            ("concurrency", self.concurrency, 100_000, "the maximum"),
        ];
        for (field, found, most, what) in counts {
            if !(1..=most).contains(&found) {
                return fail(field, format!("1 to {most}, {what}, found {found}"));
            }
        }
        if let Err(why) = self.work.validate() {
            return fail("work", why);
        }
        if let Err(why) = (RetryConfig { attempts: 1, backoff: self.retry, budget: None }).validate() {
            return fail("retry", why);
        }
        let tick = if let Queue::Classic { tick, .. } = self.queue { tick } else { minute() };
        let timeout = self.visibility_timeout.unwrap_or(minute());
        for (field, length) in
            [("heartbeat", self.heartbeat), ("visibility_timeout", timeout), ("queue", tick)]
        {
            if length < SHORTEST {
                return fail(field, format!("{SHORTEST} at least, found {length}"));
            }
        }
        if self.extend && self.visibility_timeout.is_none() {
            return fail("extend", "requires visibility_timeout".into());
        }
        Ok(())
    }
}
