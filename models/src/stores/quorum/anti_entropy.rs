//! Anti-entropy: two replicas compare Merkle trees to find the keys that differ, then exchange those keys (Dynamo
//! §4.7).
//!
//! A tree covers the keys that both nodes replicate. Trees are computed on demand: a simulation has few keys, and a
//! stored tree would need an update on every write.

use std::collections::BTreeMap;

use sim_core::Peer;
use xxhash_rust::xxh3::xxh3_64;

use super::message::{Message, Timer};
use super::node::{Ctx, QuorumNode};
use super::ring::ring_position;
use super::versions::{Cell, Object};

/// Number of tree levels that one message descends.
const LEVELS_PER_MESSAGE: u32 = 4;

/// Hashes the versions of a key, independently of their order.
fn hash(object: Object, cell: &Cell) -> u64 {
    cell.0.iter().fold(0, |sum, version| {
        let dot = version.stamp.dot;
        let words = [ring_position(object), version.stamp.at, u64::from(dot.node.raw()), dot.count];
        let mut bytes = [0; 32];
        for (part, word) in bytes.as_chunks_mut::<8>().0.iter_mut().zip(words) {
            part.copy_from_slice(&word.to_le_bytes());
        }
        sum ^ xxh3_64(&bytes)
    })
}

/// Returns the index of the tree node at `depth` that covers a key.
fn tree_index(object: Object, depth: u32) -> u64 {
    if depth == 0 { 0 } else { ring_position(object) >> (64 - depth) }
}

impl QuorumNode {
    fn shares_key_with(&self, object: Object, other: Peer) -> bool {
        let (ring, second) = self.shared.rings(self.epoch);
        let mut homes = self.shared.replicas_on(ring, object);
        if let Some(second) = second {
            homes.extend(self.shared.replicas_on(second, object));
        }
        homes.contains(&self.me) && homes.contains(&other)
    }

    /// Computes the Merkle tree hashes at `depth` over the keys shared with `other`. Empty tree nodes are omitted.
    fn merkle_level(&self, other: Peer, depth: u32) -> BTreeMap<u64, u64> {
        let mut nodes = BTreeMap::new();
        for (object, entry) in self.held.iter().filter(|(object, _)| self.shares_key_with(**object, other)) {
            *nodes.entry(tree_index(*object, depth)).or_default() ^= hash(*object, &entry.cell);
        }
        nodes
    }

    /// Starts an anti-entropy round by sending the root hash to a random ring member.
    pub(super) fn start_anti_entropy(&mut self, ctx: &mut Ctx<'_>) {
        let Some(settings) = self.shared.quorum.anti_entropy else { return };
        let members = self.shared.rings(self.epoch).0.members();
        let draw = ctx.rng().below(members.len() as u64) as usize;
        let other = members[draw];
        if other != self.me && members.contains(&self.me) {
            let root = self.merkle_level(other, 0).get(&0).copied().unwrap_or_default();
            let number = self.next_id();
            ctx.send(other, Message::Tree { number, depth: 0, nodes: vec![(0, root)] });
        }
        ctx.arm(Timer::AntiEntropy, settings.interval);
    }

    pub(super) fn on_tree(&mut self, from: Peer, depth: u32, nodes: &[(u64, u64)], ctx: &mut Ctx<'_>) {
        let Some(settings) = self.shared.quorum.anti_entropy else { return };
        let local_tree = self.merkle_level(from, depth);
        let differ: Vec<u64> = nodes
            .iter()
            .filter(|(node, hash)| local_tree.get(node).copied().unwrap_or_default() != *hash)
            .map(|(node, _)| *node)
            .collect();
        if differ.is_empty() {
            return;
        }
        if depth >= settings.depth {
            let (number, cells) = (self.next_id(), self.keys_under_leaves(&differ, from));
            return ctx.send(from, Message::Leaves { number, leaves: differ, cells, back: true });
        }
        let deeper = (depth + LEVELS_PER_MESSAGE).min(settings.depth);
        let local_tree = self.merkle_level(from, deeper);
        let width = deeper - depth;
        let children = differ.iter().flat_map(|node| (node << width)..((node + 1) << width));
        let nodes: Vec<_> =
            children.map(|child| (child, local_tree.get(&child).copied().unwrap_or_default())).collect();
        ctx.send(from, Message::Tree { number: self.next_id(), depth: deeper, nodes });
    }

    /// Returns the keys shared with `other` that fall under `leaves`, with their versions.
    fn keys_under_leaves(&self, leaves: &[u64], other: Peer) -> Vec<(Object, Cell)> {
        let depth = self.shared.quorum.anti_entropy.map_or(0, |settings| settings.depth);
        self.held
            .iter()
            .filter(|(object, _)| leaves.binary_search(&tree_index(**object, depth)).is_ok())
            .filter(|(object, _)| self.shares_key_with(**object, other))
            .map(|(object, entry)| (*object, entry.cell.clone()))
            .collect()
    }

    pub(super) fn on_leaves(
        &mut self,
        from: Peer,
        leaves: &[u64],
        cells: Vec<(Object, Cell)>,
        back: bool,
        ctx: &mut Ctx<'_>,
    ) {
        for (object, cell) in cells {
            if self.merge_versions(object, &cell, None, ctx) {
                ctx.mark("anti-entropy repaired");
            }
        }
        if back {
            let (number, cells) = (self.next_id(), self.keys_under_leaves(leaves, from));
            ctx.send(from, Message::Leaves { number, leaves: leaves.to_vec(), cells, back: false });
        }
    }
}
