//! Key-value stores without a consensus log: Dynamo-style quorums, primary-backup, chain replication and a single
//! server.

pub mod chain;
mod copies;
mod knobs;
pub mod primary_backup;
pub mod quorum;
pub mod redis;
pub mod solo;
