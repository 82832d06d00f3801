//! Settings of transactions over several services, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, Ratio, SimDuration};

/// Shop orders that three services must carry out together, each with its own database. The first creates the order,
/// the second takes the payment, and the third takes the goods from stock. The last three nodes of the cluster are
/// these services; all others are coordinators. An append places an order at a coordinator. A read of key k returns the
/// orders in the database of service k, from 0 to 2.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Transactions {
    /// Protocol that keeps the services consistent. Default: `TwoPhase`.
    pub protocol: Protocol,
    /// Whether the coordinators replicate their records with Raft, so that one can take over from another. Otherwise
    /// each stores its records only on its own disk. Default: false.
    pub replicated: bool,
    /// Time after which a coordinator cancels an order that a service has not answered. Default: 5 s.
    pub timeout: SimDuration,
    /// Interval at which coordinators and services resend unanswered messages. Default: 200 ms.
    #[serde(alias = "repeat")]
    pub retry_interval: SimDuration,
    /// Share of orders that each service refuses, as with a declined card or goods out of stock. Default: 0%.
    #[serde(alias = "refusals")]
    pub refusal_rate: Ratio,
    /// Share of compensations that fail. A compensation undoes a service's step of a saga. Default: 0%.
    pub failing_compensations: Ratio,
    /// Maximum number of attempts at a compensation, after which it is abandoned. 0 means no limit. Default: 0.
    pub compensation_attempts: u32,
    /// Whether services ignore duplicates of events that they have already handled. Default: true.
    pub deduplicate: bool,
    /// Idempotency keys, by which a coordinator recognises a client's retry. Default: none.
    pub keys: Option<IdempotencyKeys>,
    /// Action of a service that has voted yes in a two-phase commit, and has asked for the decision in vain for
    /// `timeout`. Default: `Wait`.
    #[serde(skip_serializing_if = "InDoubt::waits")]
    pub in_doubt: InDoubt,
}

/// Action of a prepared service that cannot learn the decision. A guess that the coordinator later contradicts records the
/// mark `wrong guess`, unless the service has restarted in between.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Describe)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(deny_unknown_fields)]
pub enum InDoubt {
    /// Keep the lock and ask again, as two-phase commit requires.
    #[default]
    Wait,
    /// Guess, and abort. Breaks atomic commitment.
    Abort,
    /// Guess, and commit. Breaks atomic commitment.
    Commit,
}

impl InDoubt {
    pub(super) fn waits(&self) -> bool {
        *self == InDoubt::Wait
    }
}

/// Protocol that keeps the services consistent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Protocol {
    /// Two-phase commit with presumed abort. A service locks an order's key from its vote until the decision, and votes
    /// no on other orders with that key.
    #[default]
    TwoPhase,
    /// An orchestrated saga: the coordinator calls the services in turn. If one refuses, the coordinator tells all of
    /// them to compensate, that is, to undo their steps.
    Saga,
    /// A choreographed saga: each service does its part and publishes an event for the next. A service that refuses
    /// publishes an event for the earlier services.
    Events {
        /// Method by which a service publishes events. Default: `Outbox`.
        #[serde(default)]
        publish: Publish,
        /// Moment at which the client receives its reply. Default: `AtEnd`.
        #[serde(default)]
        reply: ReplyPoint,
    },
}

/// Method by which a service publishes an event about a change to its database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Publish {
    /// Transactional outbox: the event is stored in the same transaction as the change. The service sends the event
    /// once it is on disk, and resends it until it is acknowledged.
    #[default]
    Outbox,
    /// Dual write: the service writes to its database, and sends the event from memory. A crash can lose the write or
    /// the event.
    DualWrite,
}

/// Moment at which a client receives its reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum ReplyPoint {
    /// When all services have done their part, or one has refused.
    #[default]
    AtEnd,
    /// As soon as the first service has the order. Requires `refusal_rate: 0%`.
    AtOnce,
}

/// Idempotency keys: a client sends the same key with each attempt at an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct IdempotencyKeys {
    /// Time after which the coordinator forgets a key. Default: 24 h.
    #[serde(default = "day")]
    pub ttl: SimDuration,
    /// Moment at which the coordinator stores a key. Default: `WithWork`.
    #[serde(default)]
    pub stored: KeyWritePoint,
}

/// Moment at which a key is stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum KeyWritePoint {
    /// Atomically with its order. If the order fails, the key is released.
    #[default]
    WithWork,
    /// Before the order. If the order fails, the key remains, so a retry is mistaken for a duplicate of a completed
    /// order.
    BeforeWork,
}

fn day() -> SimDuration {
    SimDuration::secs(86_400)
}

impl Default for Transactions {
    /// Returns the defaults that are documented on the fields.
    fn default() -> Transactions {
        Transactions {
            protocol: Protocol::TwoPhase,
            replicated: false,
            timeout: SimDuration::secs(5),
            retry_interval: SimDuration::ms(200),
            refusal_rate: Ratio::default(),
            failing_compensations: Ratio::default(),
            compensation_attempts: 0,
            deduplicate: true,
            keys: None,
            in_doubt: InDoubt::Wait,
        }
    }
}

/// Number of services.
pub(super) const SERVICES: u32 = 3;

/// The group of each service. Its only node has the suffix 0.
pub(super) const GROUPS: [&str; SERVICES as usize] = ["orders", "payments", "stock"];

/// Minimum of `timeout` and `retry_interval`, which bounds the number of messages.
const MIN_DURATION: SimDuration = SimDuration::ms(10);

impl Transactions {
    /// Returns whether clients receive their replies before all services have done their part.
    pub(super) fn replies_early(&self) -> bool {
        matches!(self.protocol, Protocol::Events { reply: ReplyPoint::AtOnce, .. })
    }

    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// Returns the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        if nodes <= SERVICES {
            return fail(
                "protocol",
                format!(
                    "the cluster needs {} nodes at least: a coordinator and {SERVICES} services",
                    SERVICES + 1
                ),
            );
        }
        for (field, length) in [("timeout", self.timeout), ("retry_interval", self.retry_interval)] {
            if length < MIN_DURATION {
                return fail(field, format!("{MIN_DURATION} at least, found {length}"));
            }
        }
        if self.replies_early() && self.refusal_rate.get() > 0.0 {
            return fail(
                "refusal_rate",
                "0% with reply: AtOnce, because the client has its reply before a service refuses".into(),
            );
        }
        Ok(())
    }
}
