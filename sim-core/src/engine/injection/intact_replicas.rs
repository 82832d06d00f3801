//! Tracking of intact replicas, so that disk faults can respect `min_running`. A replica is intact if no fault has
//! destroyed its data, or if it has caught up since.

use crate::engine::erased::Injector;
use crate::types::peer::Peer;

/// A record that a fault destroyed data on a node's disk.
pub(in crate::engine) struct DataLoss {
    node: Peer,
    /// The node's boot count at the time of the damage. The damage takes effect at the next boot.
    boots: u32,
    /// The highest `Node::progress` of any node at the time of the damage. The damaged node must reach it to count as
    /// intact again.
    progress: u64,
}

impl Injector<'_> {
    /// Records that a fault destroyed data on the disks of `targets`.
    pub(in crate::engine) fn record_data_loss(&mut self, targets: &[Peer]) {
        let nodes = self.core.nodes();
        let progress = nodes.map(|node| self.slots.progress(node)).max().unwrap_or_default();
        let losses = &mut self.core.plan.harms;
        losses.retain(|loss| !targets.contains(&loss.node));
        let boots = |node: &Peer| self.core.cold_slots[node.index()].boot;
        losses.extend(targets.iter().map(|node| DataLoss { node: *node, boots: boots(node), progress }));
    }

    fn is_intact(&self, node: Peer) -> bool {
        self.core.plan.harms.iter().filter(|loss| loss.node == node).all(|loss| {
            self.core.cold_slots[node.index()].boot > loss.boots && self.slots.progress(node) >= loss.progress
        })
    }

    /// Removes nodes from `targets` as needed to leave `keep` intact replicas.
    pub(in crate::engine) fn spare_intact_replicas(&self, targets: &mut Vec<Peer>, keep: u32) {
        let nodes = self.core.nodes().filter(|node| !self.core.is_user(*node));
        let mut expendable = nodes.filter(|node| self.is_intact(*node)).count().saturating_sub(keep as usize);
        targets.retain(|node| {
            let is_intact = self.is_intact(*node);
            let may_go = !is_intact || expendable > 0;
            expendable -= usize::from(is_intact && may_go);
            may_go
        });
    }
}
