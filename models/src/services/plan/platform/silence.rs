//! What the node monitor knows of silent machines.

use std::collections::BTreeMap;

use sim_core::Time;

/// The node monitor's state for the machines of one service.
#[derive(Debug, Default)]
pub(in crate::services) struct NodeMonitor {
    /// The silent machines, by instance.
    pub(in crate::services) silent: BTreeMap<u32, Silence>,
    /// Earliest time of the next taint, by zone.
    pub(in crate::services) next_taint: BTreeMap<u16, Time>,
    /// Whether an evicted pod has yet to end, or its replacement to start.
    pub(in crate::services) is_replacing: bool,
}

#[derive(Clone, Copy, Debug)]
pub(in crate::services) struct Silence {
    /// Time at which the machine's pod becomes unready.
    pub(in crate::services) noticed: Time,
    /// Time of the pod's eviction, once the machine has its taint.
    pub(in crate::services) eviction: Option<Time>,
}
