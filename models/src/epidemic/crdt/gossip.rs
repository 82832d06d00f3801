//! Rumor mongering and Merkle tree anti-entropy for CRDT objects. The stop rules and the tree traversal come from
//! [`crate::epidemic::gossip`]. This module supplies the deltas and objects that nodes exchange.

use std::collections::BTreeMap;

use sim_core::Peer;
use sim_core::env::fingerprint::content_hash;

use super::config::Dissemination;
use super::lattice::Lattice;
use super::message::Message;
use super::node::{CrdtNode, Ctx, Outgoing};
use super::state::Objects;
use crate::epidemic::gossip::anti_entropy::Compare;
use crate::epidemic::gossip::merkle;

/// The rumors that a node is still spreading.
#[derive(Clone, Debug)]
pub struct Rumors {
    next: u64,
    /// Active rumors by ID: each one's delta, and the counter that the stop rule uses to decide when to stop spreading
    /// it.
    hot: BTreeMap<u64, (Objects, u16)>,
}

impl Rumors {
    /// Creates an empty set whose rumor IDs start at `first`.
    #[must_use]
    pub fn new(first: u64) -> Rumors {
        Rumors { next: first, hot: BTreeMap::new() }
    }

    /// Starts spreading a delta as a rumor.
    pub fn begin(&mut self, delta: Objects) {
        self.hot.insert(self.next, (delta, 0));
        self.next += 1;
    }
}

impl CrdtNode {
    /// Sends all active rumors to `other`.
    pub(super) fn send_rumors(&mut self, other: Peer, ctx: &mut Ctx<'_>) {
        let mut objects = Objects::default();
        for (delta, _) in self.rumors.hot.values() {
            objects.join(delta);
        }
        if !self.rumors.hot.is_empty() {
            ctx.mark("rumors told");
            let numbers: Vec<_> = self.rumors.hot.keys().copied().collect();
            self.send_when_durable(Outgoing::Send(other, Message::Rumor { objects, numbers }), ctx);
        }
    }

    pub(super) fn on_rumor(&mut self, from: Peer, objects: Objects, numbers: Vec<u64>, ctx: &mut Ctx<'_>) {
        let is_new = self.merge_delta(objects, Some(from), ctx);
        if is_new {
            ctx.mark("merged");
        }
        self.send_when_durable(Outgoing::Send(from, Message::Told { numbers, knew: !is_new }), ctx);
    }

    /// Handles a peer's feedback on whether it already knew these rumors, and applies the stop rule.
    pub(super) fn on_rumor_feedback(&mut self, numbers: &[u64], knew: bool, ctx: &mut Ctx<'_>) {
        let Dissemination::Rumor { stop_rule, .. } = self.crdt.dissemination else { return };
        for number in numbers {
            let Some((_, count)) = self.rumors.hot.get_mut(number) else { continue };
            if !knew {
                stop_rule.on_useful_contact(count);
            } else if stop_rule.should_stop(count, ctx.rng()) {
                self.rumors.hot.remove(number);
                ctx.mark("lost interest");
            }
        }
    }

    /// Returns the method by which nodes compare their states: the configured one for `AntiEntropy`, and a single
    /// checksum for all other protocols.
    fn comparison(&self) -> Compare {
        if let Dissemination::AntiEntropy(compare) = self.crdt.dissemination {
            compare
        } else {
            Compare::Checksum
        }
    }

    /// Returns each object's position in the Merkle tree and its hash.
    fn hashes(&self) -> Vec<(u64, u64)> {
        self.objects().states.iter().map(|object| (content_hash(object.0), content_hash(&object))).collect()
    }

    fn objects_in_leaves(&self, leaves: &[u32]) -> Objects {
        let inside = |position: u64| leaves.iter().any(|leaf| merkle::in_subtree(position, *leaf));
        let states = self.objects().states.iter().filter(|(key, _)| inside(content_hash(key)));
        Objects { states: states.map(|(key, state)| (*key, state.clone())).collect() }
    }

    pub(super) fn begin_comparison(&mut self, other: Peer, ctx: &mut Ctx<'_>) {
        let number = self.number();
        let message = match self.comparison() {
            Compare::Full => {
                Message::Leaves { number, objects: self.objects_in_leaves(&[1]), leaves: vec![1], asks: true }
            }
            Compare::Checksum | Compare::Merkle { .. } => {
                Message::Hashes(number, vec![(1, merkle::hash(self.hashes().into_iter(), 1))])
            }
        };
        self.send_when_durable(Outgoing::Send(other, message), ctx);
    }

    pub(super) fn on_hashes(&mut self, from: Peer, hashes: &[(u32, u64)], ctx: &mut Ctx<'_>) {
        let local = self.hashes();
        let local = |subtree| merkle::hash(local.iter().copied(), subtree);
        let found = merkle::walk(hashes, self.comparison().depth(), local);
        if !found.deeper.is_empty() {
            let number = self.number();
            self.send_when_durable(Outgoing::Send(from, Message::Hashes(number, found.deeper)), ctx);
        }
        if !found.leaves.is_empty() {
            let (number, objects) = (self.number(), self.objects_in_leaves(&found.leaves));
            let message = Message::Leaves { number, objects, leaves: found.leaves, asks: true };
            self.send_when_durable(Outgoing::Send(from, message), ctx);
        }
    }

    /// Merges a peer's objects for the given Merkle leaves. Replies with the local objects if the peer requested them
    /// and is missing an update that they contain.
    pub(super) fn on_leaves(
        &mut self,
        from: Peer,
        theirs: Objects,
        leaves: Vec<u32>,
        asks: bool,
        ctx: &mut Ctx<'_>,
    ) {
        if asks {
            let mut both = theirs.clone();
            if both.join(&self.objects_in_leaves(&leaves)) {
                let (number, objects) = (self.number(), self.objects_in_leaves(&leaves));
                let message = Message::Leaves { number, objects, leaves, asks: false };
                self.send_when_durable(Outgoing::Send(from, message), ctx);
            }
        }
        if self.merge_delta(theirs, Some(from), ctx) {
            ctx.mark("merged");
        }
    }
}
