//! Which nodes can reach each other, in each period between two changes of a run's faults.

use sim_core::faults::{Fault, FaultKind};
use sim_core::records::{Injection, Record};
use sim_core::{Peer, Ratio, Time};

/// A time in which no fault begins or ends.
pub(super) struct Period {
    pub(super) from: Time,
    pub(super) until: Time,
    /// For each pair of nodes, whether a partition stops all messages between them.
    is_cut: Vec<Vec<bool>>,
    is_running: Vec<bool>,
    /// Whether a fault delays or loses some messages, or disturbs a node that keeps running.
    is_disturbed: bool,
}

/// Divides a run into periods.
pub(super) fn periods(record: &Record) -> Vec<Period> {
    let changes = record.faults.iter().flat_map(|fault| [Some(fault.at), fault.end()]).flatten();
    let mut bounds: Vec<Time> = changes.filter(|at| *at < record.ended).collect();
    bounds.extend([Time::ZERO, record.ended]);
    bounds.sort_unstable();
    bounds.dedup();
    bounds.windows(2).map(|pair| Period::new(record, pair[0], pair[1])).collect()
}

impl Period {
    fn new(record: &Record, from: Time, until: Time) -> Period {
        let size = record.own_nodes() as usize;
        let is_cut = vec![vec![false; size]; size];
        let mut period = Period { from, until, is_cut, is_running: vec![true; size], is_disturbed: false };
        for (index, fault) in record.faults.iter().enumerate() {
            if fault.at > from || fault.end().is_some_and(|end| end <= from) {
                continue;
            }
            if let Some(groups) = whole_partition(record, index, fault) {
                period.cut(groups);
            } else if matches!(fault.fault, FaultKind::Crash | FaultKind::Pause) {
                let nodes = fault.targets.iter().filter(|peer| is_among(**peer, size));
                nodes.for_each(|node| period.is_running[node.index()] = false);
            } else if fault.fault != FaultKind::Duplicate {
                period.is_disturbed = true;
            }
        }
        period
    }

    fn cut(&mut self, groups: &[Vec<Peer>]) {
        let group_of = |node: usize| groups.iter().position(|group| group.contains(&Peer::node(node as u32)));
        for (one, row) in self.is_cut.iter_mut().enumerate() {
            for (other, is_cut) in row.iter_mut().enumerate() {
                if let (Some(first), Some(second)) = (group_of(one), group_of(other)) {
                    *is_cut |= first != second;
                }
            }
        }
    }

    /// Returns the nodes that partitions let `node` reach, directly or through others, and the node itself.
    pub(super) fn side_of(&self, node: Peer) -> Vec<Peer> {
        let size = self.is_cut.len();
        let mut side = vec![node];
        let mut next = 0;
        while let Some(member) = side.get(next).copied().filter(|member| is_among(*member, size)) {
            for other in (0..size as u32).map(Peer::node) {
                if !self.is_cut[member.index()][other.index()] && !side.contains(&other) {
                    side.push(other);
                }
            }
            next += 1;
        }
        side.sort_unstable();
        side
    }

    pub(super) fn is_majority(&self, nodes: &[Peer]) -> bool {
        2 * nodes.len() > self.is_cut.len()
    }

    /// Returns the majority that must make progress: its nodes run, all reach each other, and hear nobody else.
    pub(super) fn calm_majority(&self) -> Option<Vec<Peer>> {
        if self.is_disturbed {
            return None;
        }
        let running = |node: Peer| -> Vec<Peer> {
            self.side_of(node).into_iter().filter(|member| self.is_running[member.index()]).collect()
        };
        let mut sides = (0..self.is_cut.len() as u32).map(Peer::node).map(running);
        let side = sides.find(|side| self.is_majority(side))?;
        let reaches_all = |one: &Peer| side.iter().all(|other| !self.is_cut[one.index()][other.index()]);
        side.iter().all(reaches_all).then_some(side)
    }
}

fn is_among(peer: Peer, size: usize) -> bool {
    !peer.is_client() && peer.index() < size
}

/// Returns the groups of a partition that stops all messages between them, and none of clients.
fn whole_partition<'r>(record: &'r Record, index: usize, fault: &Injection) -> Option<&'r [Vec<Peer>]> {
    let Some(Fault::Partition { share: Ratio::ONE, message_kind: None, clients: false, .. }) =
        fault.planned()
    else {
        return None;
    };
    let groups = &record.parted.iter().rfind(|parted| parted.fault == index)?.groups;
    groups.iter().flatten().all(|peer| !peer.is_client()).then_some(groups)
}

/// Lists nodes for a sentence, as in "n0, n1 and n2".
pub(super) fn listed(record: &Record, nodes: &[Peer]) -> String {
    let names: Vec<String> = nodes.iter().map(|node| record.name_of(*node)).collect();
    match names.split_last() {
        Some((last, [])) => last.clone(),
        Some((last, others)) => format!("{} and {last}", others.join(", ")),
        None => String::new(),
    }
}
