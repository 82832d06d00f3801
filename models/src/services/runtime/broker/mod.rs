//! The brokers and their clients at one node. Clients start and end with their instance's process.

pub(crate) mod host;
mod tasks;
