//! Computes fault end times and the nodes that each partition isolates.

use std::collections::BTreeSet;

use sim_core::Peer;
use sim_core::records::{Injection, PartitionGroups, Record};

/// Returns the fault's end time in nanoseconds, or `end_ns` if the fault never ended.
#[must_use]
pub fn fault_end_ns(injection: &Injection, end_ns: u64) -> u64 {
    injection.until.map_or(end_ns, |until| until.0).clamp(injection.at.0.min(end_ns), end_ns)
}

/// The nodes that a partition separates from its largest side.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IsolatedNodes {
    /// Index of the partition in the record's faults.
    pub fault: usize,
    /// Start and end time in nanoseconds.
    pub span: (u64, u64),
    /// Indexes of the isolated nodes.
    pub nodes: BTreeSet<usize>,
}

/// Returns the nodes outside the largest side of each partition in a run. If sides tie, the last counts as the largest.
#[must_use]
pub fn isolated_nodes(record: &Record, end_ns: u64) -> Vec<IsolatedNodes> {
    let of = |parted: &PartitionGroups| {
        let fault = record.faults.get(parted.fault).filter(|fault| fault.no_effect.is_none())?;
        let nodes = |group: &Vec<Peer>| -> BTreeSet<usize> {
            group.iter().filter(|peer| !peer.is_client()).map(|peer| peer.index()).collect()
        };
        let mut sides: Vec<BTreeSet<usize>> = parted.groups.iter().map(nodes).collect();
        let largest = (0..sides.len()).max_by_key(|side| sides[*side].len())?;
        sides.remove(largest);
        let span = (fault.at.0.min(end_ns), fault_end_ns(fault, end_ns));
        Some(IsolatedNodes { fault: parted.fault, span, nodes: sides.into_iter().flatten().collect() })
    };
    record.parted.iter().filter_map(of).collect()
}

#[cfg(test)]
mod tests {
    use sim_core::faults::FaultKind;
    use sim_core::records::{Injection, PartitionGroups, Record};
    use sim_core::{Peer, Time};

    use super::isolated_nodes;

    #[test]
    fn cut_off_is_who_is_not_on_the_largest_side() {
        let of = |groups: &[&[u32]], no_effect: Option<&str>| {
            let mut faults = vec![Injection::new(FaultKind::Partition, Time::ZERO, None, Vec::new())];
            faults[0].no_effect = no_effect.map(String::from);
            let groups = groups.iter().map(|group| group.iter().map(|node| Peer::node(*node)).collect());
            let parted = vec![PartitionGroups { fault: 0, groups: groups.collect() }];
            let mut record = Record::default();
            record.faults = faults;
            record.parted = parted;
            let found = isolated_nodes(&record, 9);
            found.first().map(|cut| cut.nodes.iter().copied().collect::<Vec<usize>>())
        };
        assert_eq!(of(&[&[0], &[1, 2]], None), Some(vec![0]));
        assert_eq!(
            of(&[&[3, 1], &[0, 2], &[4]], None),
            Some(vec![1, 3, 4]),
            "the last of equals is the largest"
        );
        assert_eq!(of(&[&[0, 1], &[]], Some("nobody is on the other side")), None);
    }
}
