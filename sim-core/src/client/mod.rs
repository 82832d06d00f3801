//! The engine's clients invoke operations, retry them by their policies, and write the history. Models only reply, so
//! every model faces the same clients.
//!
//! An operation with an attempt that may have taken effect ends as unknown and stays concurrent until the end of the
//! run. Its process issues nothing more, and a new process takes over. A late reply to an earlier attempt still
//! completes the operation.
//!
//! [`workload`] defines the operations, [`load`] their arrival times, [`script`] both by hand, and [`retry`] the reaction to a missing reply.
//! `session` holds the state of each client, `operation` that of one operation, `route` chooses nodes, and `patience`
//! holds the timeouts.

mod curve;
pub(crate) mod layered;
pub mod level;
pub mod load;
pub(crate) mod operation;
pub(crate) mod patience;
pub mod policy;
pub mod retry;
pub(crate) mod route;
pub mod script;
pub(crate) mod session;
mod skew;
pub mod workload;

use serde::{Deserialize, Serialize};

use crate::client::level::Levels;
use crate::client::load::Load;
use crate::client::policy::Layer;
use crate::client::policy::layer::validate_for_clients;
use crate::client::retry::RetryConfig;
use crate::client::workload::Mix;
use crate::describe::Describe;
use crate::time::Span;

/// A group of equal clients.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct ClientConfig {
    /// Number of clients.
    pub count: u32,
    /// Arrival pattern of operations.
    pub load: Load,
    /// Workload: kinds of operations, keys and values.
    #[serde(rename = "workload", alias = "mix")]
    pub mix: Mix,
    /// Node that receives each request. Default: `Sticky`.
    #[serde(default)]
    pub routing: Routing,
    /// Consistency levels of operations, for models with replicas. Default: the levels in the model's settings.
    #[serde(default, skip_serializing_if = "Levels::is_empty", alias = "consistency")]
    #[describe(prefer_alias)]
    pub levels: Levels,
    /// Timeout, retries and backoff. Required unless `policies` is set.
    #[serde(default = "RetryConfig::absent", skip_serializing_if = "RetryConfig::is_absent")]
    pub retry: RetryConfig,
    /// Resilience policies as layers, outermost first, in place of `retry`. Calls between services use the same form.
    /// Each client has its own state. Without a `Timeout`, a client waits for a lost request until the run ends.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<Layer>,
    /// Zone of the clients, in a topology. Default: all zones in turn.
    #[serde(default, rename = "zone", alias = "place")]
    pub place: Option<String>,
    /// Time at which the clients start. Default: 0.
    #[serde(default)]
    pub start: Span,
    /// Time from which the clients issue no new operations. Default: the start of `run.drain`.
    #[serde(default)]
    pub stop: Option<Span>,
}

impl ClientConfig {
    /// Clients that stay with a node that answers, and wait one second for each reply without a retry.
    #[must_use]
    pub fn new(count: u32, load: Load, mix: Mix) -> ClientConfig {
        ClientConfig {
            count,
            load,
            mix,
            routing: Routing::Sticky,
            levels: Levels::default(),
            retry: RetryConfig::new(Span::secs(1), 1),
            policies: Vec::new(),
            place: None,
            start: Span::ZERO,
            stop: None,
        }
    }

    /// Approximate number of operations that the whole group issues by then, as far as [`Load::expected`] can tell.
    pub(crate) fn expected(&self, stop_at: Span) -> f64 {
        let asking = self.stop.map_or(stop_at, |stop| stop.min(stop_at)).0.saturating_sub(self.start.0);
        f64::from(self.count) * self.load.expected(Span(asking))
    }

    /// Checks that exactly one of `retry` and `policies` is set, and that it is valid.
    ///
    /// # Errors
    /// The first invalid field, and why it is invalid.
    pub fn validate_patience(&self) -> Result<(), (String, String)> {
        match (self.retry.is_absent(), self.policies.is_empty()) {
            (true, true) => {
                let why = "missing: how long an answer is waited for: `retry: (timeout: \"1s\", attempts: 3)`, or `policies: [Timeout(\"1s\"), …]`";
                Err(("retry".into(), why.into()))
            }
            (false, false) => {
                let why = "these stand in the place of `retry`; write one of the two";
                Err(("policies".into(), why.into()))
            }
            (false, true) => self.retry.validate().map_err(|why| ("retry".into(), why)),
            (true, false) => {
                let one_at_a_time = matches!(self.load, Load::Closed { .. });
                validate_for_clients(&self.policies, one_at_a_time)
                    .map_err(|(place, why)| (format!("policies[{place}]"), why))
            }
        }
    }
}

/// Node that receives a client's requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Routing {
    /// The node that last replied, or that a redirect named. After a failed attempt, another random node. An attempt
    /// fails by a timeout, a rejection or a reset connection. The client moves when it sends the retry or gives up.
    /// Concurrent operations share the client's node, and each of their retries moves it, possibly back to a failed node.
    #[default]
    Sticky,
    /// A random node for each attempt. A redirect applies only to its own operation.
    Random,
    /// All nodes in turn. Each attempt and each hedged copy takes a turn. A redirect applies only to its own operation.
    RoundRobin,
    /// Always this node, by index. A redirect counts as a rejection.
    Node(u32),
    /// A local replica: client i uses node i modulo the number of nodes. A redirect counts as a rejection.
    #[serde(alias = "Local")]
    #[describe(prefer_alias)]
    Own,
    /// As `Own`, among the nodes from this index on. Such nodes model a client library that coordinates on the client's
    /// own machine.
    #[serde(alias = "LocalFrom")]
    #[describe(prefer_alias)]
    OwnFrom(u32),
    /// As `Sticky`, but a client starts at its local replica: client i at node i modulo the number of nodes. Reads and
    /// updates stay with a node each, so that reads remain local where updates need a leader.
    #[serde(alias = "StickyLocal")]
    #[describe(prefer_alias)]
    Near,
    /// As `Sticky`, but all clients start at this node, by index.
    StickyFrom(u32),
}
