//! The settings of nginx.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, SimDuration};

use super::{Placement, Product, at_least_1_ms, at_least_one, check_backup};

/// nginx 1.22 as a reverse proxy in a service graph: `proxies: {"lb": Nginx(upstream: "api")}`.
///
/// Modeled: weighted round robin and `least_conn`, backup servers, `max_conns`, `keepalive`, connect and read timeouts,
/// `proxy_next_upstream` with its limits, and `max_fails` with `fail_timeout`. A request tries each server at most
/// once. With "no live upstreams" it gets a 502. A caller that gives up first ends the attempt, and nginx then counts
/// no failure. So a frozen server stays in use if callers time out before `proxy_read_timeout`.
///
/// Not modeled:
/// - Several worker processes without `zone`, which each count failures alone. Optimistic: each must find a bad server.
/// - The listen backlog of a frozen server. Either way: once it is full, real connections time out before they open.
/// - `hash`, `ip_hash` and `random`. Either way: the load is spread differently.
/// - Caching, rate limits, `worker_connections` and nginx's own CPU time. Optimistic: the proxy is never the bottleneck.
///
/// Sources: nginx 1.22.1, `ngx_http_upstream.c` (`ngx_http_upstream_next`, `ngx_http_upstream_test_next`),
/// `ngx_http_upstream_round_robin.c` and `ngx_http_upstream_least_conn_module.c`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Nginx {
    /// `upstream`: name of the service, database or proxy whose instances are the servers. Required.
    pub upstream: String,
    /// Number of nginx machines. Default: 1.
    #[describe(size)]
    pub instances: u32,
    /// Zones of the machines, assigned round-robin. Default: the cluster's zones.
    pub zones: Vec<String>,
    /// `least_conn`: whether to prefer the server with the fewest connections for its weight. Default: false, which is
    /// round robin.
    pub least_conn: bool,
    /// `weight` of each server, in order. Default: 1 for each.
    pub weight: Vec<u32>,
    /// `backup`: indexes of the servers that get a request only if no other server can. Default: none.
    pub backup: Vec<u32>,
    /// `max_conns`: maximum number of active connections to a server. Default: 0, which is no limit.
    pub max_conns: u32,
    /// `max_fails`: number of failed attempts after which nginx leaves a server out. Errors and timeouts always count,
    /// and a status only if nginx goes on to the next server. A sole server is never left out. 0: never. Default: 1.
    pub max_fails: u32,
    /// `fail_timeout`: time for which nginx leaves a server out, in whole seconds. One request then tests the server.
    /// A success clears the failures only after this time without one. Default: 10 s.
    #[describe(seconds)]
    pub fail_timeout: SimDuration,
    /// `keepalive`: maximum number of idle connections that nginx keeps for reuse. Default: 0.
    pub keepalive: u32,
    /// `proxy_connect_timeout`: time to open a connection. Default: 60 s.
    #[describe(seconds)]
    pub proxy_connect_timeout: SimDuration,
    /// `proxy_read_timeout`: time to wait for a reply. Default: 60 s.
    #[describe(seconds)]
    pub proxy_read_timeout: SimDuration,
    /// `proxy_next_upstream`: failures after which a request goes to the next server. Default: `[error, timeout]`.
    #[describe(words)]
    pub proxy_next_upstream: Vec<NextUpstream>,
    /// `proxy_next_upstream_tries`: maximum number of attempts. Default: 0, which is one for each server.
    pub proxy_next_upstream_tries: u32,
    /// `proxy_next_upstream_timeout`: age from which a request gets no further attempt. Default: 0, which is no limit.
    #[describe(seconds)]
    pub proxy_next_upstream_timeout: SimDuration,
    /// `proxy_ignore_client_abort`: whether a request goes on after its caller has left. Default: false.
    #[describe(on_off)]
    pub proxy_ignore_client_abort: bool,
}

/// A condition of nginx's `proxy_next_upstream`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum NextUpstream {
    /// The connection was refused or reset.
    #[serde(rename = "error")]
    Error,
    /// Connecting or waiting for the reply timed out.
    #[serde(rename = "timeout")]
    Timeout,
    /// Has no effect, since no service sends an invalid reply.
    #[serde(rename = "invalid_header")]
    InvalidHeader,
    /// The server replied with an error.
    #[serde(rename = "http_500")]
    Http500,
    /// Has no effect, since a 502 from another proxy counts as a 500.
    #[serde(rename = "http_502")]
    Http502,
    /// The server rejected the request.
    #[serde(rename = "http_503")]
    Http503,
    /// The server replied that it had timed out.
    #[serde(rename = "http_504")]
    Http504,
    /// Also repeats a request that is not idempotent and was already sent.
    #[serde(rename = "non_idempotent")]
    NonIdempotent,
    /// No request goes to the next server.
    #[serde(rename = "off")]
    Off,
}

impl Default for Nginx {
    fn default() -> Nginx {
        Nginx {
            upstream: String::new(),
            instances: 1,
            zones: Vec::new(),
            least_conn: false,
            weight: Vec::new(),
            backup: Vec::new(),
            max_conns: 0,
            max_fails: 1,
            fail_timeout: SimDuration::secs(10),
            keepalive: 0,
            proxy_connect_timeout: SimDuration::secs(60),
            proxy_read_timeout: SimDuration::secs(60),
            proxy_next_upstream: vec![NextUpstream::Error, NextUpstream::Timeout],
            proxy_next_upstream_tries: 0,
            proxy_next_upstream_timeout: SimDuration::ZERO,
            proxy_ignore_client_abort: false,
        }
    }
}

impl Product for Nginx {
    fn placement(&self) -> Placement<'_> {
        Placement { upstream: &self.upstream, instances: self.instances, zones: &self.zones }
    }

    fn validate(&self, servers: u32) -> Result<(), ConfigError> {
        if self.weight.len() > servers as usize {
            return Err(ConfigError::new(
                "weight",
                format!("at most {servers} values, one for each instance"),
            ));
        }
        self.weight.iter().try_for_each(|weight| at_least_one("weight", *weight))?;
        check_backup(&self.backup, servers)?;
        let (timeout, second) = (self.fail_timeout.0, SimDuration::secs(1).0);
        if !timeout.is_multiple_of(second) {
            return Err(ConfigError::new(
                "fail_timeout",
                format!("whole seconds, such as \"{}s\"", timeout.div_ceil(second)),
            ));
        }
        at_least_1_ms("proxy_connect_timeout", Some(self.proxy_connect_timeout))?;
        at_least_1_ms("proxy_read_timeout", Some(self.proxy_read_timeout))
    }
}
