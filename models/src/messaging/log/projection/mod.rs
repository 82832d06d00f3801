//! A projection: a read model that is built from the events in a log and serves queries (event sourcing with CQRS).
//!
//! | module | contents |
//! |---|---|
//! | `config` | settings |
//! | `node` | a projection node, which applies events and serves queries |
//! | `model` | the read model and its snapshots |
//! | `query` | the application side of queries |
//!
//! A node lags behind the log by the time that it needs to fetch and apply events. While it replays events, it rejects
//! queries unless `serve_while_rebuilding` is set. An application whose query is rejected tries another node.

pub(crate) mod config;
pub(crate) mod message;
mod model;
pub(crate) mod node;
pub(crate) mod query;
