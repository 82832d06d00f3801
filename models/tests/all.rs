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
mod raft_bulk;
mod raft_mistakes;
mod raft_random;
mod raft_scripts;
mod service_deadlines;
mod service_pauses;
mod service_probes;
mod service_queues;
mod service_recovery;
mod service_retries;
mod service_rollouts;
mod service_scaling;
mod service_tails;
mod services;
mod transaction;
mod words;
mod zab;
