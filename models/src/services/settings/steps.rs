//! Scenario settings for the steps that a service executes and the calls that it makes.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use sim_core::policy::Layer;
use sim_core::policy::custom::settings::CustomPolicy;
use sim_core::{Describe, Distribution, FailureRules, Ratio, SimDuration};

use super::balancer::BalancerConfig;
use super::flow::{SagaStage, Times};
use super::proxies::Envoy;
use super::resources::LockMode;
use super::shared::Shared;
use crate::services::policy::cache::CacheConfig;

/// The steps of each method of a service, by method name.
pub(crate) type Routes = IndexMap<String, Vec<Step>>;

/// A step of a service's work.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Step {
    /// Work that occupies a worker for this long.
    Work(Distribution),
    /// A wait that uses no CPU, such as a sleep. Under `threads: Held`, the request keeps its worker.
    Wait(Distribution),
    /// Like `Wait`, but the fault `Slow` stretches it, as it does `Work`.
    Io(Distribution),
    /// A call; the step waits for the reply.
    Call(Edge),
    /// Several calls in parallel. The step continues when enough of them have succeeded.
    All {
        /// Calls to make.
        calls: Vec<Edge>,
        /// Number of calls that must succeed. Default: all.
        #[serde(default, alias = "need")]
        required: Option<u32>,
    },
    /// The same call several times in parallel, as a search queries its shards.
    Spread {
        /// Call to make.
        call: Edge,
        /// Number of copies, from 1 to 100,000.
        #[describe(size)]
        copies: u32,
        /// Number of copies that must succeed. Default: all.
        #[serde(default, alias = "need")]
        required: Option<u32>,
    },
    /// A message to a topic. The step waits until the topic has accepted it.
    Publish(Edge),
    /// Steps that run with this probability.
    Maybe(Ratio, Vec<Step>),
    /// Exclusive choice: exactly one of these lists of steps runs. Each is given as (weight, steps).
    OneOf(Vec<(f64, Vec<Step>)>),
    /// Steps that run several times in a row, like one query per item of a list.
    Repeat {
        /// Number of rounds, drawn for each request: `3`, `Uniform(min: 1, max: 10)`.
        times: Times,
        /// Steps of one round.
        steps: Vec<Step>,
    },
    /// Steps that run once for each of several keys in a row, in place of the request's key, as when a cache is filled.
    ForKeys {
        /// Number of keys. They are numbered from 0, like those of `load`.
        keys: u32,
        /// Number of keys to draw from them at random. Default: all keys, in order.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        sample: Option<u32>,
        /// Steps for one key.
        steps: Vec<Step>,
    },
    /// Steps whose failure does not fail the request, as when a read falls back from a replica to the primary.
    Try {
        /// Steps to run first.
        steps: Vec<Step>,
        /// Steps to run if those fail, with the mark `fell back`. Default: none.
        #[serde(default)]
        otherwise: Vec<Step>,
    },
    /// Branches that run in parallel, each a list of steps. The step ends when all have ended. If one fails, the others
    /// are cancelled and the request fails.
    Parallel(Vec<Vec<Step>>),
    /// Steps that nobody waits for. They queue for a worker of their own and have no deadline. They are lost if the
    /// process ends. If they fail, the run records the mark `async failed`.
    Async(Vec<Step>),
    /// Steps that run while the request holds one unit of a pool. A nested `Hold` takes another unit.
    Hold {
        /// Name of a pool in the service's `pools`.
        pool: String,
        /// Maximum wait for a unit. Default: the pool's `timeout`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        timeout: Option<SimDuration>,
        /// Steps that use the unit.
        steps: Vec<Step>,
    },
    /// Steps that run while the request holds a lock. A request never waits for itself, so a nested `Lock` may upgrade
    /// from `Shared` to `Exclusive`.
    Lock {
        /// Name of a lock in the service's `locks`.
        name: String,
        /// Whether other requests may hold the lock at the same time. Default: `Exclusive`.
        #[serde(default)]
        mode: LockMode,
        /// Maximum wait for the lock. Default: the lock's `timeout`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        timeout: Option<SimDuration>,
        /// Steps that the lock protects.
        steps: Vec<Step>,
    },
    /// Stages that run in order. If one fails or the request is cancelled, the stages so far are compensated in reverse
    /// order, and the request fails. The instance forgets the saga if its process ends.
    Saga(Vec<SagaStage>),
    /// Lookup of the call's key in a cache, with steps to run on a miss. Each instance has its own cache for each
    /// `Cached` step.
    Cached {
        /// Cache settings.
        cache: CacheConfig,
        /// Whether concurrent misses of the same key wait for the first of them. Default: false.
        #[serde(default)]
        coalesce: bool,
        /// Steps that compute the value on a miss.
        #[serde(alias = "miss")]
        on_miss: Vec<Step>,
    },
    /// Invalidation: the instance removes the key from its caches.
    Invalidate,
    /// Cache refresh: runs these steps to recompute the key's value, then stores the value in all of the instance's
    /// caches. Meanwhile, lookups return the old value.
    Refresh(Vec<Step>),
    /// Write-back: the step ends at once, and the instance runs the `write` steps later. Until then, the value is only
    /// in memory. If the process ends abruptly, the write is lost, and the run records the mark `write lost`.
    WriteBack {
        /// Time from the first change of a key until the `write` steps begin. Changes in this time are written
        /// together.
        after: SimDuration,
        /// Steps that write the value of a key. If they fail, the run records the mark `write failed`, and they are
        /// retried after the delay `after`.
        write: Vec<Step>,
    },
    /// Feature flag: a share of the users runs the `on` steps, and the others run the `off` steps. The share changes
    /// over time. The call's key selects the branch, so the choice is sticky per user. The seed selects the users.
    Flag {
        /// Rollout schedule, as pairs of (start time, share of users).
        shares: Vec<(SimDuration, Ratio)>,
        /// Steps with the feature.
        on: Vec<Step>,
        /// Steps without the feature. Default: none.
        #[serde(default)]
        off: Vec<Step>,
    },
    /// An abrupt exit of the process, as from a panic. All requests in the instance are reset, and the run records the
    /// mark `process crashed`.
    Crash {
        /// Query of death: only a call whose key is divisible by this number crashes the process. Default: every call.
        #[serde(default)]
        poison: Option<u64>,
        /// Time until the process is back, at least 1 ms. Not for a service with a kubelet, which restarts it with
        /// backoff. Default: 1 s.
        #[serde(default = "one_second")]
        restart_after: SimDuration,
    },
    /// Failure with this probability.
    Fail(Ratio),
    /// Failure with this probability, as HTTP's 503 or gRPC's `UNAVAILABLE`. Its kind is `Overloaded`, and not `Error`.
    Reject(Ratio),
    /// A side effect that must happen only once per idempotency key. If it happens again, the run records a mark.
    Effect,
    /// A named side effect of the request, such as a payment. It is durable at once, and `Undo` can reverse it.
    Apply {
        /// Name of the effect.
        effect: String,
        /// Whether the step does nothing if the request already has the effect. Default: false.
        #[serde(default)]
        idempotent: bool,
    },
    /// Compensation: reverses one `Apply` of the request, if there was one.
    Undo {
        /// Name of the effect.
        effect: String,
        /// Whether a later `Apply` of the request fails, because it arrives after its own compensation. Default: false.
        #[serde(default)]
        tombstone: bool,
    },
    /// A write to a database that also adds a row to its outbox, in one transaction. A periodic job with `outbox` takes
    /// the rows.
    Outbox(Edge),
    /// Steps that run under a distributed lock. The step fails if the lock is taken, unless the call's `Retry` waits.
    Lease {
        /// Call to the database that keeps the lock, with the lock's name as its route: `(to: "etcd", route: "billing")`.
        lock: Edge,
        /// Steps that the lock protects. Their calls to databases and their `Apply` and `Undo` carry the fencing token.
        steps: Vec<Step>,
    },
}

/// A call from a node to a service or a topic.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Edge {
    /// Name of the service, proxy, database or topic.
    pub to: String,
    /// Method to call: a name from the service's `routes`, or for a database `read`, `write` or one of its
    /// `query_time`. Default: the service's
    /// `steps`, or `write`.
    #[serde(default)]
    pub route: Option<String>,
    /// Resilience policies of the caller, outermost first; at most 30. Default: none.
    #[serde(default)]
    pub policies: Vec<Layer>,
    /// Rules for the kinds of failure. Default: retries, breakers and ejection treat all kinds alike.
    #[serde(default, skip_serializing_if = "FailureRules::is_default")]
    pub failures: FailureRules,
    /// Load balancer that chooses the instance.
    #[serde(default)]
    pub balancer: BalancerConfig,
    /// Your own algorithm of the balancer, which sets a `score` for each available instance. The lowest wins. `squall
    /// explain inputs` lists what it can read. Default: `balancer.algorithm`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance_by: Option<Box<CustomPolicy>>,
    /// Names under which this call shares its limiter, bulkhead, breaker, budget or balancer with the caller's other
    /// calls. Default: none, so it has its own.
    #[serde(default, skip_serializing_if = "Shared::is_empty")]
    pub shared: Box<Shared>,
    /// Probability that the call is made. Default: 100%.
    #[serde(default = "always", alias = "chance")]
    pub probability: Ratio,
    /// Whether the caller succeeds even if this call fails. Default: false.
    #[serde(default)]
    pub optional: bool,
    /// Whether a caller that gives up on the call tells the callee to cancel it. Default: false.
    #[serde(default, alias = "cancels")]
    pub propagate_cancel: bool,
    /// Timeout for opening a connection. If set, the caller connects before its first call to an instance, and again
    /// whenever the connection is lost. Default: connections take no time.
    #[serde(default, alias = "connect")]
    pub connect_timeout: Option<SimDuration>,
    /// Idle time after which the caller discards a connection and opens a new one. Requires `connect_timeout`. Default:
    /// never.
    #[serde(default, alias = "idle")]
    pub idle_timeout: Option<SimDuration>,
    /// Time for which the caller caches the result of service discovery, at least 1 ms. Default: no caching.
    #[serde(default)]
    pub ttl: Option<SimDuration>,
    /// Extra delay before each attempt is sent, as from a sidecar or a distant link. It counts towards timeouts and uses
    /// no CPU. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub delay: Option<Distribution>,
    /// Envoy through which each instance of the caller sends the call, as in a mesh. It replaces `balancer`, and needs
    /// no `upstream`, `instances` or `zones`. A caller's calls to one callee share one if they differ only in timeouts
    /// and retries. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sidecar: Option<Box<Envoy>>,
    /// Priority class of the call; 0 is the most important. Default: the class of the caller's own work.
    #[serde(default)]
    pub priority: Option<u8>,
    /// Size of a request in bytes. Default: 200.
    #[serde(default = "small")]
    pub bytes: u32,
    /// Size of a reply in bytes. Default: 200.
    #[serde(default = "small")]
    pub reply_bytes: u32,
}

impl Step {
    /// Returns the calls that this step makes itself.
    pub(crate) fn edges(&self) -> &[Edge] {
        match self {
            Step::Call(edge) | Step::Publish(edge) | Step::Spread { call: edge, .. } => {
                std::slice::from_ref(edge)
            }
            Step::All { calls, .. } => calls,
            _ => &[],
        }
    }

    /// Returns the lists of steps directly within this step, each with its path below the step.
    pub(crate) fn nested(&self) -> Vec<(String, &[Step])> {
        match self {
            Step::Refresh(steps) | Step::Async(steps) => vec![(String::new(), steps)],
            Step::Maybe(_, steps) => vec![("[1]".into(), steps)],
            Step::Lease { steps, .. }
            | Step::Repeat { steps, .. }
            | Step::ForKeys { steps, .. }
            | Step::Hold { steps, .. }
            | Step::Lock { steps, .. } => {
                vec![(".steps".into(), steps)]
            }
            Step::Try { steps, otherwise } => {
                vec![(".steps".into(), steps), (".otherwise".into(), otherwise)]
            }
            Step::Cached { on_miss, .. } => vec![(".on_miss".into(), on_miss)],
            Step::WriteBack { write, .. } => vec![(".write".into(), write)],
            Step::Flag { on, off, .. } => vec![(".on".into(), on), (".off".into(), off)],
            Step::OneOf(choices) => {
                (0..).zip(choices).map(|(i, (_, steps))| (format!("[{i}][1]"), &steps[..])).collect()
            }
            Step::Parallel(branches) => {
                (0..).zip(branches).map(|(i, steps)| (format!("[{i}]"), &steps[..])).collect()
            }
            Step::Saga(stages) => {
                let mut lists: Vec<(String, &[Step])> = Vec::new();
                for (i, stage) in stages.iter().enumerate() {
                    lists.push((format!("[{i}].steps"), &stage.steps));
                    lists.push((format!("[{i}].compensate"), &stage.compensate));
                }
                lists
            }
            _ => Vec::new(),
        }
    }
}

pub(super) fn one_second() -> SimDuration {
    SimDuration::secs(1)
}

fn always() -> Ratio {
    Ratio::ONE
}

pub(crate) fn small() -> u32 {
    200
}
