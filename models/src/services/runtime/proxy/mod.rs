//! Reverse proxies.
//!
//! `relay` does what all proxies do: it opens connections, forwards requests and watches timeouts. It asks the
//! product's `rules` where a request goes and what follows a failure.

mod connections;
mod deadlines;
mod envoy;
mod haproxy;
mod health_checks;
mod nginx;
mod relay;
mod requests;
mod rules;
mod telemetry;

pub(in crate::services) use connections::handshake_reply;
pub(in crate::services) use relay::{Env, Relay};
