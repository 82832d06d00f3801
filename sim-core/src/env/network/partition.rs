//! Active network partitions, and the checks that block messages across them.

use crate::env::random::Rng;
use crate::types::peer::Peer;

/// A set of nodes and clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PeerSet {
    /// All nodes and clients.
    Everyone,
    Clients,
    /// An explicit list of peers, sorted.
    These(Vec<Peer>),
}

impl PeerSet {
    /// Creates a set from a list of peers.
    #[must_use]
    pub fn of(mut peers: Vec<Peer>) -> PeerSet {
        peers.sort_unstable();
        peers.dedup();
        PeerSet::These(peers)
    }

    /// Returns whether the set contains any node, and whether it contains any client. `clients` is the number of
    /// clients in the run.
    fn members(&self, clients: u32) -> [bool; 2] {
        match self {
            PeerSet::Everyone => [true, clients > 0],
            PeerSet::Clients => [false, clients > 0],
            PeerSet::These(peers) => [false, true].map(|kind| peers.iter().any(|p| p.is_client() == kind)),
        }
    }

    /// Returns true if the set contains `peer`.
    #[inline]
    #[must_use]
    pub fn contains(&self, peer: Peer) -> bool {
        match self {
            PeerSet::Everyone => true,
            PeerSet::Clients => peer.is_client(),
            PeerSet::These(peers) => peers.binary_search(&peer).is_ok(),
        }
    }
}

/// One direction of a partition, which blocks messages from `from` to `to`.
#[derive(Clone, Debug)]
pub(crate) struct PartitionRule {
    pub(crate) id: u32,
    pub(crate) from: PeerSet,
    pub(crate) to: PeerSet,
    /// If set, only messages of this kind are blocked.
    pub(crate) kind: Option<String>,
    /// Share of messages blocked.
    pub(crate) share: f64,
    /// True once this rule has blocked a message.
    pub(crate) has_blocked: bool,
}

/// The blocking rules of all active partitions.
#[derive(Clone, Debug, Default)]
pub(crate) struct PartitionRules(Vec<PartitionRule>);

impl PartitionRules {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
    pub(crate) fn add(&mut self, cut: PartitionRule) {
        self.0.push(cut);
    }
    pub(crate) fn remove(&mut self, id: u32) {
        self.0.retain(|cut| cut.id != id);
    }
    /// Returns true if fault `id` blocks any link that exists. There are no links between clients.
    pub(crate) fn blocks_any_link(&self, id: u32, clients: u32) -> bool {
        let parts = |cut: &PartitionRule| {
            let ([from_nodes, from_clients], [to_nodes, to_clients]) =
                (cut.from.members(clients), cut.to.members(clients));
            from_nodes && (to_nodes || to_clients) || from_clients && to_nodes
        };
        self.0.iter().any(|cut| cut.id == id && parts(cut))
    }
    /// Returns true if the active fault `id` has blocked a message.
    pub(crate) fn has_blocked(&self, id: u32) -> bool {
        self.0.iter().any(|cut| cut.id == id && cut.has_blocked)
    }
    /// Returns true if a partition blocks this message. `chance` returns the message's random draw. A message from a node to
    /// itself is never blocked.
    pub(crate) fn blocks(&mut self, from: Peer, to: Peer, kind: &str, chance: impl Fn() -> u64) -> bool {
        self.block(from, to, |cut| {
            let hit = cut.share >= 1.0 || Rng::from_key(chance() ^ u64::from(cut.id)).chance(cut.share);
            hit && cut.kind.as_deref().is_none_or(|only| only == kind)
        })
    }
    /// Returns true if a message already in flight is blocked on arrival. A partition that blocks only a share or one
    /// kind of messages does not affect messages in flight.
    pub(crate) fn blocks_arrival(&mut self, from: Peer, to: Peer) -> bool {
        self.block(from, to, |cut| cut.share >= 1.0 && cut.kind.is_none())
    }
    /// Returns true if any rule on this link satisfies `applies`, and sets `has_blocked` on each rule that does.
    fn block(&mut self, from: Peer, to: Peer, applies: impl Fn(&PartitionRule) -> bool) -> bool {
        let mut is_blocked = false;
        for cut in &mut self.0 {
            if from != to && cut.from.contains(from) && cut.to.contains(to) && applies(cut) {
                (cut.has_blocked, is_blocked) = (true, true);
            }
        }
        is_blocked
    }
}
