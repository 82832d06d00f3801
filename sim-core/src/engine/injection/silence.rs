//! Silent machines: those from which a cluster manager would receive no heartbeats.
//!
//! A model that watches machines learns of them when a fault begins or ends, so it sends no heartbeats in between.

use crate::engine::Core;
use crate::engine::erased::AnyWorld;
use crate::faults::{Crash, Fault, PartitionShape};
use crate::types::peer::Peer;

use super::plan::ActiveFault;

impl dyn AnyWorld + '_ {
    /// Calls `NodeHooks::on_silence` on every running node, if the model watches machines.
    pub(super) fn report_silence(&mut self) {
        let injector = self.injector();
        let core = &*injector.core;
        if !core.node_traits.watches_machines {
            return;
        }
        let mut silent: Vec<Peer> =
            core.plan.active.iter().flat_map(|active| core.silenced(active)).collect();
        silent.sort();
        silent.dedup();
        let (running, stopped): (Vec<Peer>, Vec<Peer>) =
            core.nodes().partition(|node| injector.is_running(*node));
        for node in running {
            self.call_on_silence(node, &silent, &stopped);
        }
    }
}

impl Core {
    /// Returns the nodes that a fault stops with their machines, or cuts off completely.
    fn silenced(&self, active: &ActiveFault) -> Vec<Peer> {
        let shape = match &self.plan.lines[active.line].spec.fault {
            Fault::Crash(how) if *how != Crash::KeepAll => return active.targets.clone(),
            Fault::Pause => return active.targets.clone(),
            Fault::Loss(share) if share.get() >= 1.0 => return active.targets.clone(),
            Fault::Partition { shape, share, message_kind: None, .. } if share.get() >= 1.0 => shape,
            _ => return Vec::new(),
        };
        match shape {
            PartitionShape::Isolate
            | PartitionShape::Shatter
            | PartitionShape::Outbound
            | PartitionShape::Inbound => active.targets.clone(),
            // The cluster manager stays with the largest group.
            PartitionShape::Halves | PartitionShape::Minority | PartitionShape::Groups(_) => {
                let parted = self.record.parted.iter().rfind(|parted| parted.fault == active.injection);
                let mut groups = parted.map(|parted| parted.groups.clone()).unwrap_or_default();
                groups.sort_by_key(Vec::len);
                groups.pop();
                groups.concat()
            }
            PartitionShape::Bridge | PartitionShape::MajoritiesRing | PartitionShape::Clients => Vec::new(),
        }
    }
}
