//! Consensus protocols: Raft, Multi-Paxos, Zab and PBFT.

mod diagram;
mod knobs;
pub(crate) mod paxos;
pub(crate) mod pbft;
pub(crate) mod raft;
pub(crate) mod zab;
