//! Consensus protocols: Raft, Multi-Paxos, Zab and PBFT.

mod diagram;
mod knobs;
pub mod paxos;
pub mod pbft;
pub mod raft;
pub mod zab;
