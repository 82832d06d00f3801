//! Simulated clients, which invoke operations, retry them and record the history. Models only reply to requests, so all
//! models are tested with the same clients.
//!
//! If an attempt gets no reply but may have taken effect, the operation's outcome is unknown. Checkers then treat the
//! operation as still in progress until the run ends. Each operation belongs to a process, a logical thread of a
//! client. As in Jepsen, a process is replaced after an unknown outcome. A late reply to an earlier attempt is
//! discarded, unless the group's `late_replies` accepts it.
//!
//! [`workload`] defines the operations, [`load`] their arrival times, [`script`] hand-written sequences, and [`retry`]
//! timeouts and retries. `session` has the state of a client, `operation` the state of an operation, `route` chooses
//! nodes, and `timeouts` tracks timeouts.

pub(crate) mod failures;
mod hot_key;
pub mod load;
pub(crate) mod middleware;
pub(crate) mod operation;
mod rate_curve;
pub mod retry;
pub(crate) mod route;
pub mod script;
pub(crate) mod session;
mod text;
pub(crate) mod timeouts;
mod unique_values;
pub mod workload;

use serde::{Deserialize, Serialize};

pub use crate::nodes::consistency_level::ConsistencyLevels;
use crate::policy::Layer;
use crate::policy::failures::FailureRules;
use crate::policy::layer::validate_for_clients;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::time::SimDuration;
use load::Load;
use retry::RetryConfig;
pub use session::refine::Refiner;
use workload::WorkloadConfig;

/// A group of identically configured clients.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(from = "text::GroupText", into = "text::GroupText")]
pub struct ClientConfig {
    /// Number of clients.
    pub count: u32,
    /// Arrival pattern of operations.
    pub load: Load,
    /// Workload: kinds of operations, keys and values.
    #[serde(alias = "mix")]
    pub workload: WorkloadConfig,
    /// Policy that picks the node for each request. Default: `Sticky`.
    #[serde(default)]
    pub routing: Routing,
    /// Consistency levels of operations, for models with replicas. Default: the levels in the model's settings.
    #[serde(default, alias = "levels")]
    pub consistency: ConsistencyLevels,
    /// Timeout, retries and backoff. Default in a scenario file without `policies`: one attempt with a timeout of 1 s.
    #[serde(default)]
    pub retry: RetryConfig,
    /// Resilience policies such as timeouts and retries, outermost first. Replaces `retry`. Calls between services use
    /// the same syntax. Each client has its own policy state. Without a `Timeout`, a client waits for a lost request
    /// until the run ends.
    #[serde(default)]
    pub policies: Vec<Layer>,
    /// Topology zone of the clients. Default: spread over all zones, round-robin; in a service graph, where their user
    /// node is.
    #[serde(default, alias = "place")]
    pub zone: Option<String>,
    /// Time at which the clients start. Default: 0.
    #[serde(default)]
    pub start: SimDuration,
    /// Time from which the clients issue no new operations. Default: the start of `run.drain`.
    #[serde(default)]
    pub stop: Option<SimDuration>,
    /// Rules for the kinds of failure, and for late replies. Default: all kinds are treated alike.
    #[serde(default)]
    pub failures: FailureRules,
}

impl ClientConfig {
    /// Creates a client group with sticky routing, a 1 s timeout and no retries.
    #[must_use]
    pub fn new(count: u32, load: Load, workload: WorkloadConfig) -> ClientConfig {
        ClientConfig {
            count,
            load,
            workload,
            routing: Routing::Sticky,
            consistency: ConsistencyLevels::default(),
            retry: RetryConfig::new(SimDuration::secs(1), 1),
            policies: Vec::new(),
            zone: None,
            start: SimDuration::ZERO,
            stop: None,
            failures: FailureRules::default(),
        }
    }

    /// Estimates how many operations the group issues by `stop_at`. See [`Load::expected_operations`] for the loads
    /// that count as 0.
    pub(crate) fn expected_operations(&self, stop_at: SimDuration) -> f64 {
        let active_ns = self.stop.map_or(stop_at, |stop| stop.min(stop_at)).0.saturating_sub(self.start.0);
        f64::from(self.count) * self.load.expected_operations(SimDuration(active_ns))
    }

    /// Checks that exactly one of `retry` and `policies` is set, and that it is valid.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate_retry(&self) -> Result<(), ConfigError> {
        match (self.retry.is_absent(), self.policies.is_empty()) {
            (true, true) => {
                let reason = "clients need a timeout; add `retry: (timeout: \"1s\", attempts: 3)`, or `policies: [Timeout(\"1s\"), …]`";
                Err(ConfigError::new("retry", reason))
            }
            (false, false) => {
                let reason = "`policies` replaces `retry`; set only one of them";
                Err(ConfigError::new("policies", reason))
            }
            (false, true) => self.retry.validate().map_err(|error| error.within("retry")),
            (true, false) => {
                let one_at_a_time = matches!(self.load, Load::Closed { .. });
                validate_for_clients(&self.policies, one_at_a_time)
            }
        }
    }
}

/// Policy that picks the node for each of a client's requests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Routing {
    /// Stay with the node that last replied or that a redirect named. After a timeout, rejection or connection reset,
    /// switch to another random node, whether the operation is retried or abandoned. A client's concurrent operations
    /// share its current node. If one of them has already switched, the retries of the others go to the new node.
    #[default]
    Sticky,
    /// A random node for each attempt. A redirect applies only to its own operation.
    Random,
    /// Rotate through all nodes, advancing with each attempt and each hedged request. A redirect applies only to its
    /// own operation.
    RoundRobin,
    /// Always the node with this index. A redirect counts as a rejection.
    Node(u32),
    /// A local replica: client i uses node i modulo the number of nodes. A redirect counts as a rejection.
    #[serde(alias = "Own")]
    Local,
    /// Like `Local`, but only among the nodes from this index on. Use it when those nodes model a client library that
    /// runs on the client's machine.
    #[serde(alias = "OwnFrom")]
    LocalFrom(u32),
    /// Like `Sticky`, but client i starts at its local replica, node i modulo the number of nodes. Reads and updates
    /// track their nodes separately, so reads stay local while updates go to a leader.
    #[serde(alias = "Near")]
    StickyLocal,
    /// Like `Sticky`, but all clients start at the node with this index.
    StickyFrom(u32),
}
