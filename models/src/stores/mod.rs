//! Key-value stores without a consensus log: Dynamo-style quorums, primary-backup, chain replication and a single
//! server.

pub(crate) mod chain;
mod copies;
mod knobs;
pub(crate) mod primary_backup;
pub(crate) mod quorum;
pub(crate) mod redis;
pub(crate) mod solo;
