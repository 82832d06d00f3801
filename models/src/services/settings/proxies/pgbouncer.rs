//! The settings of PgBouncer, from `doc/config.md`, `src/objects.c` and `src/janitor.c`.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Distribution, SimDuration};

use super::{Placement, Product, at_least_1_ms, at_least_one};
use crate::services::settings::connections::{check_open_time, check_pool_size};

/// PgBouncer, with its names and defaults, for one database and one user. A call is one transaction. A caller without
/// `connections` connects for each call. Not modelled: PgBouncer's own CPU, checks of idle connections, and the
/// third of a second between its checks of timeouts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct PgBouncer {
    /// Name of the database. Required.
    pub upstream: String,
    /// Number of PgBouncer processes, each with its own pool. Default: 1.
    #[describe(size)]
    pub instances: u32,
    /// Zones of the processes, assigned round-robin. Default: the cluster's zones.
    pub zones: Vec<String>,
    /// The moment at which a client gives its server connection back. Default: `session`.
    pub pool_mode: PoolMode,
    /// Maximum number of client connections; further ones are refused. Default: 100.
    pub max_client_conn: u32,
    /// Maximum number of server connections. Default: 20.
    #[describe(size)]
    pub default_pool_size: u32,
    /// Number of server connections that stay open. Default: 0.
    pub min_pool_size: u32,
    /// Number of further server connections for clients that have waited for `reserve_pool_timeout`. Once open, they
    /// serve everyone. Default: 0.
    pub reserve_pool_size: u32,
    /// Wait after which a client gets a connection of the reserve; 0 for never. Default: 5 s.
    #[describe(seconds)]
    pub reserve_pool_timeout: SimDuration,
    /// Maximum wait for a server connection, after which the client is disconnected; 0 for none. Default: 120 s.
    #[describe(seconds)]
    pub query_wait_timeout: SimDuration,
    /// Age from which an unused server connection is closed; with 0, after its first use. Two are closed at least
    /// `server_lifetime` / `default_pool_size` apart. Default: 1 h.
    #[describe(seconds)]
    pub server_lifetime: SimDuration,
    /// Idle time after which a server connection is closed; 0 for never. Default: 10 min.
    #[describe(seconds)]
    pub server_idle_timeout: SimDuration,
    /// Time after which an attempt to connect and log in fails. Default: 15 s.
    #[describe(seconds)]
    pub server_connect_timeout: SimDuration,
    /// Time from a failed attempt to connect until the next. Meanwhile, new queries fail at once if no server
    /// connection is open. Default: 15 s.
    #[describe(seconds)]
    pub server_login_retry: SimDuration,
    /// Further time to open a server connection, as for TLS and the login. It is no setting of PgBouncer. Default: 0.
    pub open_time: Distribution,
}

/// The moment at which a client of PgBouncer gives its server connection back.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum PoolMode {
    /// When it disconnects.
    #[serde(rename = "session")]
    Session,
    /// After each call.
    #[serde(rename = "transaction", alias = "statement")]
    Transaction,
}

impl Default for PgBouncer {
    fn default() -> PgBouncer {
        PgBouncer {
            upstream: String::new(),
            instances: 1,
            zones: Vec::new(),
            pool_mode: PoolMode::Session,
            max_client_conn: 100,
            default_pool_size: 20,
            min_pool_size: 0,
            reserve_pool_size: 0,
            reserve_pool_timeout: SimDuration::secs(5),
            query_wait_timeout: SimDuration::secs(120),
            server_lifetime: SimDuration::secs(3_600),
            server_idle_timeout: SimDuration::secs(600),
            server_connect_timeout: SimDuration::secs(15),
            server_login_retry: SimDuration::secs(15),
            open_time: Distribution::ZERO,
        }
    }
}

impl Product for PgBouncer {
    fn placement(&self) -> Placement<'_> {
        Placement { upstream: &self.upstream, instances: self.instances, zones: &self.zones }
    }

    fn validate(&self, _: u32) -> Result<(), ConfigError> {
        at_least_one("max_client_conn", self.max_client_conn)?;
        check_pool_size("default_pool_size", self.default_pool_size)?;
        check_pool_size("reserve_pool_size", self.reserve_pool_size.max(1))?;
        if self.min_pool_size > self.default_pool_size {
            return Err(ConfigError::new(
                "min_pool_size",
                format!("at most default_pool_size ({})", self.default_pool_size),
            ));
        }
        at_least_1_ms("server_connect_timeout", Some(self.server_connect_timeout))?;
        check_open_time(&self.open_time)
    }
}
