//! The settings of Envoy.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Ratio, SimDuration};

use super::{Placement, Product, at_least_1_ms, at_least_one, check_keywords};
use crate::services::settings::balancer::{BalancerConfig, Choice, HealthCheck, OutlierDetection};

const RETRY_CONDITIONS: &str = "5xx, gateway-error, reset, connect-failure, retriable-status-codes, retriable-4xx, \
                                refused-stream, envoy-ratelimited, cancelled, deadline-exceeded, internal, \
                                resource-exhausted, unavailable";

/// Upper bound on `host_selection_retry_max_attempts`.
const SELECTIONS_MAX: u32 = 1_000;

/// Envoy (API v3) with one route to one HTTP/1.1 cluster, as a part of a service graph:
/// `proxies: {"lb": Envoy(upstream: "api", retry_on: "5xx")}`. It was checked against the source, and not against a
/// running Envoy.
///
/// Modeled: the route's timeout and retry policy with its back-off, `previous_hosts`, the connection pool with its
/// circuit breakers and retry budget, outlier detection, the panic threshold, and HTTP and TCP health checks. By
/// default nothing is retried. With `retry_on`, at most 3 requests retry at a time, and Envoy also repeats a POST.
///
/// Not modeled:
/// - A failed connection also fails the other requests that wait for the host. Pessimistic: here each waits for its own
///   `connect_timeout`.
/// - HTTP/2 and gRPC upstreams, whose requests share connections. Either way: `max_connections` does not limit them,
///   but a partition hides behind the open connection.
/// - Several worker threads, each with its own pool and round robin. Either way: the order of hosts is less regular.
/// - Priorities, localities, weights and hedging. Either way: the load is spread differently.
/// - Envoy's own CPU time and overload manager. Optimistic: the proxy is never the bottleneck.
///
/// Sources: Envoy's `retry_state_impl.cc` (commit 00bd11e3), `router.cc` (001b1c0c), `resource_manager_impl.h`
/// (01c2c1fa), `conn_pool_base.cc` (00dcf3fb), `health_checker_base_impl.cc` (040783c8), `upstream_request.cc`
/// (`onPoolReady`), `load_balancer_impl.cc` (`chooseHost`) and `backoff_strategy.cc`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Envoy {
    /// Name of the service, database or proxy whose instances are the cluster's hosts. Required.
    pub upstream: String,
    /// Number of Envoy processes. Default: 1.
    #[describe(size)]
    pub instances: u32,
    /// Zones of the processes, assigned round-robin. Default: the cluster's zones.
    pub zones: Vec<String>,
    /// `lb_policy`: algorithm that chooses a host. Default: `ROUND_ROBIN`.
    pub lb_policy: LbPolicy,
    /// `connect_timeout`: time to open a connection. Default: 5 s.
    pub connect_timeout: SimDuration,
    /// `timeout` of the route: time for all attempts, after which a request gets a 504. 0: no limit. Default: 15 s.
    pub timeout: SimDuration,
    /// `retry_on`: failures that are retried, such as `"connect-failure,reset"`, `"gateway-error"` or `"5xx"`. All but
    /// the first include refused connections, resets and `per_try_timeout`. For gRPC's `unavailable`, use the status 503.
    /// Default: none.
    pub retry_on: String,
    /// `retriable_status_codes`: the statuses for the condition `retriable-status-codes`. Default: none.
    pub retriable_status_codes: Vec<u16>,
    /// `num_retries`: maximum number of further attempts. Default: 1.
    pub num_retries: u32,
    /// `per_try_timeout`: time that a connected attempt waits for its reply. Default: 0, which is no limit.
    pub per_try_timeout: SimDuration,
    /// `base_interval` of `retry_back_off`: the first retry waits for a random time below this. The bound doubles with
    /// each retry. Default: 25 ms.
    pub base_interval: SimDuration,
    /// `max_interval` of `retry_back_off`: the largest bound. Default: 10 times `base_interval`.
    pub max_interval: Option<SimDuration>,
    /// `previous_hosts` as `retry_host_predicate`: whether a retry chooses again if it draws a host that the request has
    /// tried. Default: false.
    pub previous_hosts: bool,
    /// `host_selection_retry_max_attempts`: how often a retry chooses again before it takes a tried host. Default: 1.
    pub host_selection_retry_max_attempts: u32,
    /// `max_connections` of `circuit_breakers`, to all hosts. A host without a connection may still get one. Default:
    /// 1024.
    pub max_connections: u32,
    /// `max_pending_requests` of `circuit_breakers`: number of requests that wait for a connection. Others get a 503.
    /// Default: 1024.
    pub max_pending_requests: u32,
    /// `max_requests` of `circuit_breakers`: number of requests that wait for a reply. Others get a 503. Default: 1024.
    pub max_requests: u32,
    /// `max_retries` of `circuit_breakers`: number of requests that retry at the same time. Default: 3.
    pub max_retries: u32,
    /// `retry_budget` of `circuit_breakers`, which replaces `max_retries`. Default: none.
    pub retry_budget: Option<EnvoyRetryBudget>,
    /// `outlier_detection`: ejection of hosts whose requests fail. Default: none.
    pub outlier_detection: Option<OutlierDetection>,
    /// `consecutive_gateway_failure` of `outlier_detection`, enforced: number of attempts in a row with 502, 503, 504 or
    /// no reply that ejects a host. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consecutive_gateway_failure: Option<u32>,
    /// `healthy_panic_threshold`: with a smaller share of healthy hosts, Envoy uses all hosts. Default: 50%.
    #[describe(percent)]
    pub healthy_panic_threshold: Ratio,
    /// `health_checks`: the active health check. Default: none.
    pub health_checks: Option<EnvoyHealthCheck>,
    /// Whether Squall made this proxy from the `sidecar` of a call.
    #[serde(skip)]
    pub(crate) is_sidecar: bool,
}

/// A value of Envoy's `lb_policy`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum LbPolicy {
    /// Each host in turn.
    #[serde(rename = "ROUND_ROBIN")]
    RoundRobin,
    /// The host with fewer active requests of two random draws, which can be the same host.
    #[serde(rename = "LEAST_REQUEST")]
    LeastRequest,
    /// A random host.
    #[serde(rename = "RANDOM")]
    Random,
    /// The host that the request's key selects on a ring.
    #[serde(rename = "RING_HASH")]
    RingHash,
}

/// Envoy's limit on concurrent retries, relative to the load.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct EnvoyRetryBudget {
    /// `budget_percent`: the limit as a share of the active and pending requests. Default: 20%.
    #[describe(percent)]
    pub budget_percent: Ratio,
    /// `min_retry_concurrency`: the lowest limit. Default: 3.
    pub min_retry_concurrency: u32,
}

/// An active health check of Envoy, which has no defaults for its times and thresholds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct EnvoyHealthCheck {
    /// `interval`: time from the end of a check until the next.
    pub interval: SimDuration,
    /// `timeout`: time for a check.
    pub timeout: SimDuration,
    /// `unhealthy_threshold`: number of checks in a row without a reply that make a host unhealthy. One error reply
    /// is enough.
    pub unhealthy_threshold: u32,
    /// `healthy_threshold`: number of passed checks in a row that make a host healthy.
    pub healthy_threshold: u32,
    /// `tcp_health_check`: whether a check only connects. Default: false, which is `http_health_check`.
    #[serde(default)]
    pub tcp_health_check: bool,
}

impl EnvoyHealthCheck {
    /// Creates an HTTP health check.
    #[must_use]
    pub fn new(
        interval: SimDuration,
        timeout: SimDuration,
        unhealthy_threshold: u32,
        healthy_threshold: u32,
    ) -> Self {
        EnvoyHealthCheck {
            interval,
            timeout,
            unhealthy_threshold,
            healthy_threshold,
            tcp_health_check: false,
        }
    }
}

impl Default for EnvoyRetryBudget {
    fn default() -> EnvoyRetryBudget {
        EnvoyRetryBudget { budget_percent: Ratio::new(0.2).unwrap_or(Ratio::ZERO), min_retry_concurrency: 3 }
    }
}

impl Default for Envoy {
    fn default() -> Envoy {
        Envoy {
            upstream: String::new(),
            instances: 1,
            zones: Vec::new(),
            lb_policy: LbPolicy::RoundRobin,
            connect_timeout: SimDuration::secs(5),
            timeout: SimDuration::secs(15),
            retry_on: String::new(),
            retriable_status_codes: Vec::new(),
            num_retries: 1,
            per_try_timeout: SimDuration::ZERO,
            base_interval: SimDuration::ms(25),
            max_interval: None,
            previous_hosts: false,
            host_selection_retry_max_attempts: 1,
            max_connections: 1024,
            max_pending_requests: 1024,
            max_requests: 1024,
            max_retries: 3,
            retry_budget: None,
            outlier_detection: None,
            consecutive_gateway_failure: None,
            healthy_panic_threshold: Ratio::HALF,
            health_checks: None,
            is_sidecar: false,
        }
    }
}

impl Envoy {
    /// Returns these settings with the timeouts and the retry policy of another route to the cluster.
    pub(super) fn with_route(&self, route: &Envoy) -> Envoy {
        Envoy {
            timeout: route.timeout,
            retry_on: route.retry_on.clone(),
            retriable_status_codes: route.retriable_status_codes.clone(),
            num_retries: route.num_retries,
            per_try_timeout: route.per_try_timeout,
            base_interval: route.base_interval,
            max_interval: route.max_interval,
            previous_hosts: route.previous_hosts,
            host_selection_retry_max_attempts: route.host_selection_retry_max_attempts,
            ..self.clone()
        }
    }

    pub(in crate::services) fn balancer(&self) -> BalancerConfig {
        // The router applies the thresholds, and tells the balancer each change.
        let second = SimDuration::secs(1);
        let health =
            HealthCheck { interval: second, timeout: second, unhealthy_threshold: 1, healthy_threshold: 1 };
        BalancerConfig {
            algorithm: match self.lb_policy {
                LbPolicy::RoundRobin => Choice::RoundRobin,
                LbPolicy::LeastRequest | LbPolicy::Random => Choice::Random,
                LbPolicy::RingHash => Choice::ConsistentHash { virtual_nodes: 100, bound: None },
            },
            outlier_detection: self.outlier_detection,
            panic_threshold: self.healthy_panic_threshold,
            health: self.health_checks.map(|_| health),
            ..BalancerConfig::default()
        }
    }
}

impl Product for Envoy {
    fn placement(&self) -> Placement<'_> {
        Placement { upstream: &self.upstream, instances: self.instances, zones: &self.zones }
    }

    fn validate(&self, servers: u32) -> Result<(), ConfigError> {
        at_least_one("consecutive_gateway_failure", self.consecutive_gateway_failure.unwrap_or(1))?;
        if self.consecutive_gateway_failure.is_some() && self.outlier_detection.is_none() {
            return Err(ConfigError::new("consecutive_gateway_failure", "requires `outlier_detection`"));
        }
        check_keywords("retry_on", &self.retry_on, RETRY_CONDITIONS)?;
        at_least_1_ms("connect_timeout", Some(self.connect_timeout))?;
        at_least_1_ms("base_interval", Some(self.base_interval))?;
        if self.max_interval.is_some_and(|max| max < self.base_interval) {
            return Err(ConfigError::new(
                "max_interval",
                format!("at least base_interval ({})", self.base_interval),
            ));
        }
        if self.host_selection_retry_max_attempts > SELECTIONS_MAX {
            return Err(ConfigError::new(
                "host_selection_retry_max_attempts",
                format!("at most {SELECTIONS_MAX}"),
            ));
        }
        if let Some(check) = self.health_checks {
            at_least_1_ms("health_checks.interval", Some(check.interval))?;
            at_least_1_ms("health_checks.timeout", Some(check.timeout))?;
            at_least_one("health_checks.unhealthy_threshold", check.unhealthy_threshold)?;
            at_least_one("health_checks.healthy_threshold", check.healthy_threshold)?;
        }
        self.balancer().validate(servers)
    }
}
