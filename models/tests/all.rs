//! All integration tests of this crate, in one binary.

mod chain;
mod common;
mod contention;
mod leases;
mod log;
mod paxos;
mod pbft;
mod policy_stack;
mod queue;
mod raft;
mod services;
mod transaction;
mod words;
mod zab;
