//! Squall's models: protocols and services, written as state machines that run on the engine. Each has its own folder.
//!
//! A model depends only on the engine, never on scenarios, checkers or files.

pub mod agreement;
pub mod chain;
pub mod contention;
pub mod crdt;
pub mod detector;
mod frozen;
pub mod gossip;
mod hash;
pub mod kit;
pub mod lease;
mod life;
pub mod lock;
pub mod log;
pub mod model;
pub mod paxos;
pub mod pbft;
pub mod policy;
pub mod queue;
pub mod quorum;
pub mod raft;
pub mod replication;
pub mod service;
pub mod solo;
pub mod spans;
mod state_view;
pub mod survivors;
pub mod swim;
pub mod transaction;
pub mod wal;
pub mod zab;
