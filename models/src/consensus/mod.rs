//! Consensus protocols: Raft, Multi-Paxos, Zab and PBFT.

pub mod paxos;
pub mod pbft;
pub mod raft;
pub mod zab;
