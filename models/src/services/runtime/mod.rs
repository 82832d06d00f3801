//! The state and behaviour of each role that a node can have, and of the calls that it makes.

pub(crate) mod broker;
pub mod caller;
mod cpu_shares;
pub(crate) mod database;
pub(crate) mod listener;
pub(super) mod metrics;
pub(crate) mod platform;
pub(crate) mod proxy;
pub(crate) mod server;
pub(crate) mod timers;
pub(crate) mod topic;
pub(crate) mod users;
