//! Rumor mongering and Merkle tree anti-entropy for CRDT objects. The stop rules and the tree traversal come from
//! [`crate::gossip`]. This module supplies the deltas and objects that nodes exchange.

use sim_core::fingerprint::content;
use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::SortedMap;

use super::config::Via;
use super::lattice::Lattice;
use super::message::Message;
use super::node::{CrdtNode, Ctx, Out};
use super::state::Objects;
use crate::gossip::anti_entropy::Compare;
use crate::gossip::tree;

/// The rumors that a node is still spreading.
#[derive(Clone, Debug)]
pub struct Rumors {
    next: u64,
    /// Active rumors by ID, each with its count towards the stop rule.
    hot: SortedMap<u64, (Objects, u16)>,
}

impl Rumors {
    /// Creates an empty set whose rumor IDs start at `first`.
    #[must_use]
    pub fn new(first: u64) -> Rumors {
        Rumors { next: first, hot: SortedMap::new() }
    }

    /// Starts spreading a delta as a rumor.
    pub fn begin(&mut self, delta: Objects) {
        self.hot.insert(self.next, (delta, 0));
        self.next += 1;
    }
}

impl CrdtNode {
    /// Sends all active rumors to `other`.
    pub(super) fn gossip(&mut self, other: Peer, ctx: &mut Ctx<'_>) {
        let mut objects = Objects::default();
        for (delta, _) in self.rumors.hot.values() {
            objects.join(delta);
        }
        if !self.rumors.hot.is_empty() {
            ctx.mark("rumors told");
            let numbers = self.rumors.hot.keys().copied().collect_vec();
            self.leave(Out::Send(other, Message::Rumor { objects, numbers }), ctx);
        }
    }

    pub(super) fn hear(&mut self, from: Peer, objects: Objects, numbers: Vec<u64>, ctx: &mut Ctx<'_>) {
        let news = self.change(objects, Some(from), ctx);
        if news {
            ctx.mark("merged");
        }
        self.leave(Out::Send(from, Message::Told { numbers, knew: !news }), ctx);
    }

    /// Handles a peer's feedback on whether it already knew these rumors, and applies the stop rule.
    pub(super) fn told(&mut self, numbers: &[u64], knew: bool, ctx: &mut Ctx<'_>) {
        let Via::Rumor { interest, .. } = self.crdt.via else { return };
        for number in numbers {
            let Some((_, count)) = self.rumors.hot.get_mut(number) else { continue };
            if !knew {
                interest.renews(count);
            } else if interest.ends(count, ctx.rng()) {
                self.rumors.hot.remove(number);
                ctx.mark("lost interest");
            }
        }
    }

    /// Returns the anti-entropy method. A single checksum suffices when anti-entropy only backs up another protocol.
    fn comparison(&self) -> Compare {
        if let Via::AntiEntropy(compare) = self.crdt.via { compare } else { Compare::Checksum }
    }

    /// Returns each object's position in the Merkle tree and its hash.
    fn hashes(&self) -> Vec<(u64, u64)> {
        self.objects().states.iter().map(|object| (content(object.0), content(&object))).collect_vec()
    }

    fn below(&self, leaves: &[u32]) -> Objects {
        let inside = |place: u64| leaves.iter().any(|leaf| tree::below(place, *leaf));
        let states = self.objects().states.iter().filter(|(key, _)| inside(content(key)));
        Objects { states: states.map(|(key, state)| (*key, state.clone())).collect() }
    }

    pub(super) fn begin_comparison(&mut self, other: Peer, ctx: &mut Ctx<'_>) {
        let number = self.number();
        let message = match self.comparison() {
            Compare::Full => {
                Message::Leaves { number, objects: self.below(&[1]), leaves: vec![1], asks: true }
            }
            Compare::Checksum | Compare::Merkle { .. } => {
                Message::Hashes(number, vec![(1, tree::hash(self.hashes().into_iter(), 1))])
            }
        };
        self.leave(Out::Send(other, message), ctx);
    }

    pub(super) fn compare(&mut self, from: Peer, hashes: &[(u32, u64)], ctx: &mut Ctx<'_>) {
        let own = self.hashes();
        let own = |subtree| tree::hash(own.iter().copied(), subtree);
        let found = tree::walk(hashes, self.comparison().depth(), own);
        if !found.deeper.is_empty() {
            let number = self.number();
            self.leave(Out::Send(from, Message::Hashes(number, found.deeper)), ctx);
        }
        if !found.leaves.is_empty() {
            let (number, objects) = (self.number(), self.below(&found.leaves));
            let message = Message::Leaves { number, objects, leaves: found.leaves, asks: true };
            self.leave(Out::Send(from, message), ctx);
        }
    }

    /// Merges a peer's objects for the given leaves. Replies with the local objects if the peer requested them and
    /// lacks any of their updates.
    pub(super) fn exchange(
        &mut self,
        from: Peer,
        theirs: Objects,
        leaves: Vec<u32>,
        asks: bool,
        ctx: &mut Ctx<'_>,
    ) {
        if asks {
            let mut both = theirs.clone();
            if both.join(&self.below(&leaves)) {
                let (number, objects) = (self.number(), self.below(&leaves));
                let message = Message::Leaves { number, objects, leaves, asks: false };
                self.leave(Out::Send(from, message), ctx);
            }
        }
        if self.change(theirs, Some(from), ctx) {
            ctx.mark("merged");
        }
    }
}
