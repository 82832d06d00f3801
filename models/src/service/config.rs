//! Settings of a graph of services in scenario files.
//!
//! Users call from outside. Services do work and call each other in any pattern, including cycles. Topics deliver
//! messages later. [`super::plan`] prepares the graph for a run, and `validate` checks it.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;
use sim_core::units::Ratio;

use super::bill::Price;
use super::pod::config::{ContainerProbe, Lifecycle};
use super::rollout::config::{DisruptionBudget, Rollout};
use super::scale::config::Autoscale;
use super::steps::Routes;
pub use super::steps::{Edge, Step};
use super::store::Store;
use crate::policy::dedup::DedupConfig;
use crate::policy::queue::Discipline;
use crate::policy::shed::ShedConfig;

/// A graph of services under load: users, services and topics.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Service {
    /// Users, which call from outside. Their nodes are the first of the cluster.
    pub users: Users,
    /// Services by name. Their nodes follow those of the users, in this order. The last nodes are those that start and stop
    /// instances: `api-autoscaler0` for the `autoscale` of `api`, and `api-controller0` for its `rollout` and `drains`.
    pub services: IndexMap<String, ServiceSpec>,
    /// Topics by name, one node each. Their nodes come last. Default: none.
    #[serde(default)]
    pub topics: IndexMap<String, TopicSpec>,
    /// Databases by name, each of several nodes. Their nodes follow those of the topics. Default: none.
    #[serde(default)]
    pub stores: IndexMap<String, StoreSpec>,
    /// Prices by the name of a service, topic or database, for the metric `cost`. Default: none.
    #[serde(default, skip_serializing_if = "IndexMap::is_empty")]
    pub prices: IndexMap<String, Price>,
    /// Interval at which every node reports its metrics, at least 1 ms. Default: never.
    #[serde(default)]
    pub window: Option<Span>,
    /// Sampling of traces: every n-th request leaves a trace. Default: none.
    #[serde(default)]
    pub trace_every: Option<u64>,
}

/// Users that call from outside. Each operation of a client becomes one call.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Users {
    /// Number of nodes on the users' side. Each has its own policies and balancer. Clients reach node i with the
    /// routing `Node(i)`, or each its own with `Own`. Default: 1.
    #[serde(default = "one")]
    #[describe(size)]
    pub nodes: u32,
    /// Zones of the nodes, assigned in turn. A fault of a whole zone strikes users there, too. Default: those of the cluster.
    #[serde(default, rename = "zones", alias = "places")]
    pub places: Vec<String>,
    /// Calls of the users. The operation `Invoke(i)` makes the i-th call, any other operation the first.
    pub calls: Vec<Edge>,
}

/// A service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct ServiceSpec {
    /// Number of instances; with `autoscale`, the number at the start. Default: 1.
    #[serde(default = "one")]
    #[describe(size)]
    pub instances: u32,
    /// Number of workers of each instance, and so of tasks it runs in parallel.
    #[describe(size)]
    pub workers: u32,
    /// Processor cores that the workers of an instance share. Default: a core for each worker.
    #[serde(default)]
    pub cores: Option<Cores>,
    /// Queue discipline for work that waits for a worker. Default: `Fifo`.
    #[serde(default)]
    pub queue: Discipline,
    /// Maximum queue length; the instance rejects any work beyond it. Default: unlimited.
    #[serde(default, rename = "queue_capacity", alias = "room")]
    pub room: Option<u32>,
    /// Load shedding: conditions under which an instance rejects work on arrival. Default: none.
    #[serde(default)]
    pub shed: Vec<ShedConfig>,
    /// Whether work keeps its worker while it waits for a reply. Default: `Held`.
    #[serde(default)]
    pub threads: Threads,
    /// Treatment of work whose caller has left. Default: `GoesOn`.
    #[serde(default, alias = "on_cancel")]
    #[describe(prefer_alias)]
    pub abandoned: Abandoned,
    /// Time after which an instance closes an idle connection. A call that is on its way then is refused. The callers need
    /// `connect`. Default: never.
    #[serde(default)]
    pub keep_alive: Option<Span>,
    /// Steps of the work for each call.
    pub steps: Vec<Step>,
    /// Steps of further methods, by name. Methods share the instances, workers and caches. Default: none.
    #[serde(default)]
    pub routes: IndexMap<String, Vec<Step>>,
    /// Deduplication: stored replies by idempotency key. Default: none.
    #[serde(default)]
    pub dedup: Option<DedupConfig>,
    /// Poison messages: every call whose key is divisible by this number fails on each attempt. Default: none.
    #[serde(default)]
    pub poison: Option<u64>,
    /// Load-dependent slowdown: work takes longer the more of it an instance holds. Default: none.
    #[serde(default, rename = "slowdown", alias = "strain")]
    pub strain: Option<Strain>,
    /// Scalability limit: work takes longer the more instances there are. Default: none.
    #[serde(default)]
    pub scaling: Option<Scaling>,
    /// Random pauses of every instance, as from garbage collection. Default: none.
    #[serde(default)]
    pub pauses: Option<Pauses>,
    /// Handling of the callers' health checks. Default: `Liveness`.
    #[serde(default)]
    pub probe: Probe,
    /// Liveness probe: an instance that fails it starts again. Default: none.
    #[serde(default)]
    pub liveness: Option<ContainerProbe>,
    /// Readiness probe: service discovery knows only the instances that pass it. Default: none.
    #[serde(default)]
    pub readiness: Option<ContainerProbe>,
    /// Startup probe: the other probes wait for its success, and an instance that fails it starts again. Default: none.
    #[serde(default)]
    pub startup: Option<ContainerProbe>,
    /// Start and end of an instance's process. Default: it starts at once, and has 30 s to end.
    #[serde(default)]
    pub lifecycle: Option<Lifecycle>,
    /// Rolling deployment at fixed times: instances are replaced one after another. Default: none.
    #[serde(default)]
    pub deploy: Option<Deploy>,
    /// Rollouts of new versions, as Kubernetes carries them out. Default: none.
    #[serde(default)]
    pub rollout: Option<Rollout>,
    /// Machines that are drained, as (time, their instances): these instances must leave, and others start elsewhere. Default: none.
    #[serde(default)]
    pub drains: Vec<(Span, Vec<u32>)>,
    /// Number of instances that `drains` must leave. Default: none, so all instances leave at once.
    #[serde(default)]
    pub disruption_budget: Option<DisruptionBudget>,
    /// Autoscaling: the number of instances follows the load. Default: it is constant.
    #[serde(default)]
    pub autoscale: Option<Autoscale>,
    /// Service discovery: the registered instances from each time on, as (time, instances). Default: all instances.
    #[serde(default, alias = "discovery")]
    #[describe(prefer_alias)]
    pub registered: Vec<(Span, Vec<u32>)>,
    /// Zones of the instances, assigned in turn. Default: those of the cluster.
    #[serde(default, rename = "zones", alias = "places")]
    pub places: Vec<String>,
}

impl ServiceSpec {
    /// Number of nodes that the instances take.
    #[must_use]
    pub fn nodes(&self) -> u32 {
        match &self.autoscale {
            Some(autoscale) => autoscale.max,
            None if self.has_controller() => self.instances.saturating_mul(2),
            None => self.instances,
        }
    }

    /// Whether a node of its own replaces the instances.
    #[must_use]
    pub fn has_controller(&self) -> bool {
        self.rollout.is_some() || !self.drains.is_empty()
    }

    /// The steps and methods of the version that rollouts bring, if it is another one.
    pub(super) fn changed(&self) -> Option<(Vec<Step>, Routes)> {
        let version = self.rollout.as_ref()?.version.as_ref()?;
        let mut routes = self.routes.clone();
        routes.extend(version.routes.clone());
        Some((version.steps.clone().unwrap_or_else(|| self.steps.clone()), routes))
    }

    /// Whether a kubelet looks after the instances.
    #[must_use]
    pub fn has_kubelet(&self) -> bool {
        let probes = [&self.liveness, &self.readiness, &self.startup];
        self.has_controller() || self.lifecycle.is_some() || probes.into_iter().any(Option::is_some)
    }

    /// Whether a node of its own scales the service.
    #[must_use]
    pub fn has_scaler(&self) -> bool {
        self.autoscale.as_ref().is_some_and(|autoscale| !autoscale.is_on_demand())
    }
}

/// Whether work keeps its worker while it waits for a reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Threads {
    /// It does: one thread per request.
    #[default]
    Held,
    /// It does not: an event loop.
    Released,
}

/// Treatment of work whose caller has cancelled it, or whose deadline has passed. After its deadline, work makes no
/// further calls in any case.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Abandoned {
    /// The instance completes the work.
    #[default]
    #[serde(alias = "Continue")]
    #[describe(prefer_alias)]
    GoesOn,
    /// The instance drops the work if it still waits.
    #[serde(alias = "DropQueued")]
    #[describe(prefer_alias)]
    DropsWaiting,
    /// The instance cancels the work at any point, and also the calls that the work has made.
    #[serde(alias = "Abort")]
    #[describe(prefer_alias)]
    Stops,
}

/// A topic. It delivers each published message to all subscriptions, later. It keeps messages in memory: a crash of its process
/// loses them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct TopicSpec {
    /// Subscriptions that receive each message.
    pub subscriptions: Vec<Subscription>,
    /// Zone of its node, as a list of one. Default: the first of the cluster.
    #[serde(default, rename = "zones", alias = "places")]
    pub places: Vec<String>,
    /// Maximum number of messages in a subscription; beyond it, the topic rejects new ones. Default: unlimited.
    #[serde(default, rename = "queue_capacity", alias = "room")]
    pub room: Option<u32>,
}

/// A database that services call. A call writes under the key of the request, or reads with `route: Some("read")`. A node that is
/// not responsible passes the call on to the one that is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct StoreSpec {
    /// Number of nodes.
    #[describe(size)]
    pub nodes: u32,
    /// Model of the database, with its settings: `Raft()`, `Replication(commit: Synchronous())`.
    pub model: Store,
    /// Zones of the nodes, assigned in turn. Default: those of the cluster.
    #[serde(default, rename = "zones", alias = "places")]
    pub places: Vec<String>,
}

/// A subscription to a topic.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Subscription {
    /// Call that delivers a message.
    pub deliver: Edge,
    /// Number of messages delivered in parallel. 1 preserves their order.
    #[describe(size)]
    #[serde(alias = "concurrency")]
    #[describe(prefer_alias)]
    pub at_once: u32,
    /// Maximum number of deliveries of a message; then it becomes a dead letter. Default: unlimited.
    #[serde(default)]
    pub attempts: Option<u32>,
    /// Hours in which messages are delivered, as (from, until) within a day; until then, they wait. Days begin with the run.
    /// Default: always.
    #[serde(default, alias = "delivery_window")]
    #[describe(prefer_alias)]
    pub hours: Option<(Span, Span)>,
    /// Delay before a message is delivered again. At least 1 ms if `attempts` is unlimited. Default: 0.
    #[serde(default, alias = "redelivery_delay")]
    #[describe(prefer_alias)]
    pub again_after: Span,
}

/// Processor sharing: if more workers have work than there are cores, each gets an equal part of them.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Cores {
    /// Number of cores, at least 1.
    #[describe(size)]
    pub count: u32,
    /// Cost of switching between workers: with n busy workers for each core, work takes 1 + switching·(n−1) times as much of a
    /// core. Default: 0.
    #[serde(default, alias = "context_switch_cost")]
    #[describe(prefer_alias)]
    pub switching: Ratio,
    /// Processor quota in cores, such as 0.5: the `limits.cpu` of Kubernetes. Once an instance has used its part of a period of 100
    /// ms, it stands still until the next one (the mark `throttled`). Default: none.
    #[serde(default)]
    #[describe(size)]
    pub quota: Option<f64>,
}

/// Load-dependent slowdown, as of a heap that fills up. With n requests in the instance, work takes 1 / (1 − n/full) times
/// as long, but at most 50 times.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Strain {
    /// Number of requests in an instance at which it is full, at least 1.
    #[serde(alias = "saturation")]
    #[describe(prefer_alias)]
    pub full: u32,
}

/// Gunther's universal scalability law: n instances do n / (1 + contention·(n−1) + coherence·n·(n−1)) times the work of
/// one.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Scaling {
    /// Cost of waiting for shared resources.
    pub contention: f64,
    /// Cost of keeping the instances consistent.
    pub coherence: f64,
}

/// Random pauses of an instance. While paused, it receives messages but does no work. It still accepts connections, and
/// so passes liveness checks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Pauses {
    /// Time between pauses.
    #[serde(alias = "interval")]
    #[describe(prefer_alias)]
    pub every: Distribution,
    /// Length of a pause.
    #[serde(alias = "duration")]
    #[describe(prefer_alias)]
    pub lasts: Distribution,
}

/// Handling of health checks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Probe {
    /// Immediate reply by whatever accepts connections. It shows that the process lives, even if it is paused or cannot
    /// work.
    #[default]
    Liveness,
    /// Reply through the queue and a worker, like a call. It shows that the instance can work.
    Readiness,
}

/// Rolling deployment at fixed times: instances are replaced one after another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Deploy {
    /// Time at which the first instance is replaced.
    pub from: Span,
    /// Time between the replacements of two instances.
    pub gap: Span,
    /// Time for which an instance still accepts work after it starts to fail health checks. Then it refuses new work.
    pub linger: Span,
    /// Time that the instance then has to complete its work. With 0, it drops the work at once.
    pub grace: Span,
    /// Time for which the instance is down.
    #[serde(alias = "downtime")]
    #[describe(prefer_alias)]
    pub down: Span,
}

fn one() -> u32 {
    1
}
