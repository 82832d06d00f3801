//! Tests of each model's library scenarios.

mod consensus;
mod cores;
mod databases;
mod detection;
mod failover;
mod gossip;
mod leaderless;
mod liveness;
mod logs;
mod raft_mistakes;
mod raft_recovers;
mod replicas;
mod synod;
mod tasks;
mod theory;
