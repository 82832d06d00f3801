//! Facts for the Paxos diagram, which single-decree Paxos and Multi-Paxos share. A single decree is instance 1.

use serde::Serialize;
use sim_core::Peer;
use sim_core::env::fingerprint::content_hash;

use super::message::{Ballot, Instance};
use crate::interface::facts::Fact;
use crate::kit::Voters;

/// Number of consecutive instances that a node shows.
pub(super) const INSTANCES_SHOWN: u64 = 8;

/// A proposal in one instance.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Proposal {
    pub(super) instance: Instance,
    pub(super) number: Ballot,
    pub(super) value: String,
}

/// An acceptor's promise. It selects the diagram.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Acceptor {
    pub(super) promised: Ballot,
    pub(super) refusal: Option<Refusal>,
}

/// The latest request that an acceptor refused, because it knew the number `higher`.
#[derive(Clone, Copy, Debug, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Refusal {
    pub(super) request: Request,
    pub(super) number: Ballot,
    pub(super) higher: Ballot,
}

/// A kind of message that an acceptor can refuse.
#[derive(Clone, Copy, Debug, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) enum Request {
    Prepare,
    Accept,
    Heartbeat,
}

/// The latest proposal that an acceptor has accepted in an instance. It counts towards a majority once it is durable.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Accepted {
    pub(super) proposal: Proposal,
    pub(super) is_durable: bool,
}

/// A proposal for which a proposer collects acceptances.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Issued(pub(super) Proposal);

/// A proposer's current attempt.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Proposer {
    pub(super) phase: Phase,
    pub(super) number: Ballot,
    pub(super) highest_seen: Ballot,
    /// The nodes whose promises the proposer has counted.
    pub(super) promises: Vec<u32>,
    /// Accepted proposals that the promises reported.
    pub(super) reported: Vec<Proposal>,
    /// The proposer's own value for a single decree; `None` if clients supply the values.
    pub(super) own_value: Option<String>,
}

/// The progress of a proposer's attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) enum Phase {
    Idle,
    Preparing,
    Proposing,
    Done,
}

/// A learner knows the chosen values of the instances up to `through`. The last of them is `value`.
#[derive(Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub(super) struct Learner {
    pub(super) through: Instance,
    pub(super) value: Option<String>,
}

/// Lists the indexes of `voters`, which are among the first `nodes` nodes.
pub(super) fn indexes(voters: &Voters, nodes: u32) -> Vec<u32> {
    (0..nodes).filter(|node| voters.contains(Peer::node(*node))).collect()
}

impl Proposal {
    /// Keys are reused, so that a long run has no more of them than a short one.
    fn key(&self) -> String {
        (self.instance % INSTANCES_SHOWN).to_string()
    }
}

impl Fact for Acceptor {
    const KIND: &'static str = "acceptor";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Accepted {
    const KIND: &'static str = "accepted proposal";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.proposal.key()
    }
}

impl Fact for Issued {
    const KIND: &'static str = "issued proposal";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.0.key()
    }
}

impl Fact for Proposer {
    const KIND: &'static str = "proposer";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Learner {
    const KIND: &'static str = "learner";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

#[cfg(test)]
crate::interface::facts::test_typescript!("paxos.ts": Acceptor, Accepted, Issued, Proposer, Learner);
