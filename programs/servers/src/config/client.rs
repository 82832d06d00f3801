//! The settings of the clients of real servers.

use serde::{Deserialize, Serialize};
use sim_core::Describe;

/// Protocol in which operations reach the servers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum ServerClient {
    /// HTTP/1.1. A request is `METHOD /path`, headers, an empty line and the body. A reply has `status`, `headers` and
    /// `body`, which is parsed if it is JSON.
    Http {
        /// TCP port of the server.
        port: u16,
        /// Template of the server's name or address. Default: the client's own node.
        #[serde(default)]
        host: Option<String>,
        /// Request for each function of the workload.
        requests: Exchanges,
    },
    /// Redis' protocol. A request has one command in each line. A reply has `replies`, `reply` (the last) and `error`.
    Redis {
        /// TCP port of the server, or with `sentinel` of Sentinel. Default: 6379, or 26379.
        #[serde(default)]
        port: Option<u16>,
        /// Template of the server's name or address. Default: the client's own node.
        #[serde(default)]
        host: Option<String>,
        /// Name of a master. Each new connection asks Sentinel for its address. Default: none.
        #[serde(default)]
        sentinel: Option<String>,
        /// Requests that replace the built-in ones. Default: none.
        #[serde(default)]
        requests: Exchanges,
    },
    /// PostgreSQL's protocol, without a password. A request is SQL. A reply has `results` (the rows of each statement
    /// that returns rows), `rows` (the last of them) and `error` (the SQLSTATE).
    Postgres {
        /// TCP port of the server. Default: 5432.
        #[serde(default)]
        port: Option<u16>,
        /// Template of the server's name or address. Default: the client's own node.
        #[serde(default)]
        host: Option<String>,
        /// Name of the user. Default: `postgres`.
        #[serde(default = "postgres")]
        user: String,
        /// Name of the database. Default: `postgres`.
        #[serde(default = "postgres")]
        database: String,
        /// Isolation level of all transactions, in SQL's words. Default: `serializable`.
        #[serde(default = "serializable")]
        isolation: String,
        /// Requests that replace the built-in ones. Default: none.
        #[serde(default)]
        requests: Exchanges,
    },
    /// Command of your own client. It reads one operation as a line of JSON, and answers with one. Each concurrent
    /// operation has a process of its own.
    Program(String),
    /// No client, for a scenario without `clients`.
    #[default]
    Absent,
    /// The protocol of MySQL and MariaDB, with an empty password. A request is SQL, and needs `BEGIN` and `COMMIT` to be
    /// one transaction. A reply has `results` (the rows of each statement that returns rows), `rows` (the last of
    /// them) and `error` (the error's number).
    Mysql {
        /// TCP port of the server. Default: 3306.
        #[serde(default)]
        port: Option<u16>,
        /// Template of the server's name or address. Default: the client's own node.
        #[serde(default)]
        host: Option<String>,
        /// Name of the user. Default: `root`.
        #[serde(default = "root")]
        user: String,
        /// Name of the database. Default: `mysql`.
        #[serde(default = "mysql")]
        database: String,
        /// Isolation level of all transactions, in SQL's words. Default: `serializable`.
        #[serde(default = "serializable")]
        isolation: String,
        /// Requests that replace the built-in ones. Default: none.
        #[serde(default)]
        requests: Exchanges,
    },
}

/// Requests for the functions of the workloads.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Exchanges {
    /// Prepares the data, and is repeated until it succeeds. For `Bank` it has `accounts` and `balance`. Default: none.
    pub init: Option<Exchange>,
    /// Returns the value of `key`, the elements of the set, or all balances. Default: none.
    pub read: Option<Exchange>,
    /// Sets `key` to `value`. Default: none.
    pub write: Option<Exchange>,
    /// Sets `key` to `value` if it is `old`, which may be none. Returns whether it did. Default: none.
    pub cas: Option<Exchange>,
    /// Adds `value` to the set. Default: none.
    pub add: Option<Exchange>,
    /// Runs `steps`, each with `f` (`r` or `append`), `key` and `value`. Returns one item for each step: for a read,
    /// its list. Default: none.
    pub txn: Option<Exchange>,
    /// Moves `amount` from account `source` to account `target`. Default: none.
    pub transfer: Option<Exchange>,
}

/// A request, and the meaning of its reply.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Exchange {
    /// Template of a request without effect that goes first on the same connection. Its reply is `before`. Default:
    /// none.
    #[serde(default)]
    pub before: Option<String>,
    /// Template of the request.
    pub send: String,
    /// Expression for the operation's result. Default: none.
    #[serde(default)]
    pub result: Option<String>,
    /// Expression that is true if the operation succeeded. Default: the reply is no error.
    #[serde(default)]
    pub ok: Option<String>,
    /// Expression that is true if an operation that did not succeed has no effect. Otherwise its outcome is unknown.
    /// Default: the protocol promises that for the error, and no earlier part of the request can have taken effect.
    #[serde(default)]
    pub failed: Option<String>,
}

impl ServerClient {
    pub(crate) fn is_absent(&self) -> bool {
        *self == ServerClient::Absent
    }

    /// Returns whether all requests are Squall's own.
    pub(crate) fn is_built_in(&self) -> bool {
        match self {
            ServerClient::Redis { requests, .. }
            | ServerClient::Postgres { requests, .. }
            | ServerClient::Mysql { requests, .. } => *requests == Exchanges::default(),
            ServerClient::Http { .. } | ServerClient::Program(_) | ServerClient::Absent => false,
        }
    }

    /// Returns the template of a built-in client's server, if the scenario has one.
    pub(crate) fn host(&self) -> Option<&str> {
        match self {
            ServerClient::Http { host, .. }
            | ServerClient::Redis { host, .. }
            | ServerClient::Postgres { host, .. }
            | ServerClient::Mysql { host, .. } => host.as_deref(),
            ServerClient::Program(_) | ServerClient::Absent => None,
        }
    }
}

fn postgres() -> String {
    "postgres".into()
}

fn root() -> String {
    "root".into()
}

fn mysql() -> String {
    "mysql".into()
}

fn serializable() -> String {
    "serializable".into()
}
