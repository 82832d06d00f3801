//! The settings of a gRPC channel, from `channel_arg_names.h`, `subchannel.cc`, `wait-for-ready.md`, `keepalive.md` and gRFC A62.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Distribution};

use super::check_open_time;
use crate::services::settings::proxies::at_least_one;

/// A gRPC channel, with the names and defaults of its arguments. Each wait to reconnect is 1.6 times the last, give or
/// take 20%. The server's `max_connection_age` is a setting of the service. Not modelled: the server's limit on
/// pings, and the idle timeout.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Grpc {
    /// Load balancing policy. Default: `pick_first`.
    pub lb_policy_name: GrpcPolicy,
    /// Whether calls wait while the channel cannot connect. Default: false, so they fail at once.
    pub wait_for_ready: bool,
    /// Time from the first failed attempt to connect until the next (`BaseDelay` in Go). Default: 1000.
    #[describe(milliseconds)]
    pub initial_reconnect_backoff_ms: u32,
    /// Longest time between two attempts to connect (`MaxDelay` in Go). Default: 120000.
    #[describe(milliseconds)]
    pub max_reconnect_backoff_ms: u32,
    /// Despite its name, the least time that an attempt to connect gets (`MinConnectTimeout` in Go). Default: 20000.
    #[describe(milliseconds)]
    pub min_reconnect_backoff_ms: u32,
    /// Least time between two lookups of the instances, for `round_robin`. Default: 30000.
    #[describe(milliseconds)]
    pub dns_min_time_between_resolutions_ms: u32,
    /// Time without a reply after which a connection with calls is checked by a ping. Default: 2147483647.
    #[describe(milliseconds)]
    pub keepalive_time_ms: u32,
    /// Wait for the reply to a ping, after which the connection and its calls fail. With `keepalive_time_ms`, it also
    /// limits the wait for TCP's acknowledgements (gRFC A18). Default: 20000.
    #[describe(milliseconds)]
    pub keepalive_timeout_ms: u32,
    /// The server's limit on the calls in progress on one connection; further ones wait. Default: unlimited.
    pub max_concurrent_streams: Option<u32>,
    /// Further time to open a connection, as for TLS. It is no setting of gRPC. Default: 0.
    pub open_time: Distribution,
}

/// Load balancing policy of a gRPC channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum GrpcPolicy {
    /// One connection for all calls. The call's `balancer` chooses its instance, as for `Http2`.
    #[serde(rename = "pick_first")]
    PickFirst,
    /// A connection to each instance, used in turn. The channel learns of new instances only after a connection has
    /// ended or failed, or with the call's `ttl`.
    #[serde(rename = "round_robin")]
    RoundRobin,
}

impl Default for Grpc {
    fn default() -> Grpc {
        Grpc {
            lb_policy_name: GrpcPolicy::PickFirst,
            wait_for_ready: false,
            initial_reconnect_backoff_ms: 1_000,
            max_reconnect_backoff_ms: 120_000,
            min_reconnect_backoff_ms: 20_000,
            dns_min_time_between_resolutions_ms: 30_000,
            keepalive_time_ms: i32::MAX as u32,
            keepalive_timeout_ms: 20_000,
            max_concurrent_streams: None,
            open_time: Distribution::ZERO,
        }
    }
}

impl Grpc {
    pub(super) fn validate(&self) -> Result<(), ConfigError> {
        let initial = self.initial_reconnect_backoff_ms;
        at_least_one("initial_reconnect_backoff_ms", initial)?;
        at_least_one("min_reconnect_backoff_ms", self.min_reconnect_backoff_ms)?;
        at_least_one("keepalive_time_ms", self.keepalive_time_ms)?;
        at_least_one("keepalive_timeout_ms", self.keepalive_timeout_ms)?;
        at_least_one("max_concurrent_streams", self.max_concurrent_streams.unwrap_or(1))?;
        if self.max_reconnect_backoff_ms < initial {
            return Err(ConfigError::new(
                "max_reconnect_backoff_ms",
                format!("at least initial_reconnect_backoff_ms ({initial})"),
            ));
        }
        check_open_time(&self.open_time)
    }
}
