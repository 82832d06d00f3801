//! Tracking of intact replicas, so that disk faults can respect `keep_up`. A replica is intact if no fault has
//! destroyed its data, or if it has caught up since.

use crate::machine::Machine;
use crate::peer::Peer;
use crate::world::World;

/// A record that a fault destroyed data on a node's disk.
pub(super) struct Harm {
    node: Peer,
    /// The node's boot count at the time of the damage. The damage takes effect at the next boot.
    boots: u32,
    /// The highest progress of any node at that time. The node must reach it to count as intact again.
    progress: u64,
}

impl<N: Machine> World<N> {
    fn progress(&self, node: Peer) -> u64 {
        self.slots[node.index()].state.as_ref().map_or(0, Machine::progress)
    }

    /// Records that a fault destroyed data on the disks of `targets`.
    pub(super) fn harm(&mut self, targets: &[Peer]) {
        let nodes = (0..self.slots.len() as u32).map(Peer::node);
        let progress = nodes.map(|node| self.progress(node)).max().unwrap_or_default();
        let harms = &mut self.plan.harms;
        harms.retain(|harm| !targets.contains(&harm.node));
        let boots = |node: &Peer| self.rests[node.index()].boot;
        harms.extend(targets.iter().map(|node| Harm { node: *node, boots: boots(node), progress }));
    }

    fn is_whole(&self, node: Peer) -> bool {
        self.plan
            .harms
            .iter()
            .filter(|harm| harm.node == node)
            .all(|harm| self.rests[node.index()].boot > harm.boots && self.progress(node) >= harm.progress)
    }

    /// Removes nodes from `targets` as needed to leave `keep` intact replicas.
    pub(super) fn spare_copies(&self, targets: &mut Vec<Peer>, keep: u32) {
        let nodes = (0..self.slots.len() as u32).map(Peer::node);
        let mut spent = nodes.filter(|node| self.is_whole(*node)).count().saturating_sub(keep as usize);
        targets.retain(|node| {
            let is_whole = self.is_whole(*node);
            let may_go = !is_whole || spent > 0;
            spent -= usize::from(is_whole && may_go);
            may_go
        });
    }
}
