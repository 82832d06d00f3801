//! Collects the abstract cluster states that a run visits: each node's role, and how the nodes rank by term and by log
//! progress.
//!
//! ModelFuzz (Gulcan et al., 2024) guides random tests by the TLA+ states that they reach. This module uses each node's
//! status and progress in place of TLA+ states. States use ranks and omit node ids, so runs that differ only in
//! absolute numbers reach the same states.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use sim_core::nodes::Effect;
use sim_core::nodes::dispatch::EngineNode;
use sim_core::nodes::erased::AnyNode;
use sim_core::records::fingerprint::content_hash;
use sim_core::{Observer, Step, Violation};

use super::coverage::Feature;

/// States with more live nodes than this are skipped, because each snapshot takes time linear in the node count.
const NODES_MAX: usize = 15;

/// An observer that collects a run's abstract states, for coverage.
#[derive(Debug, Default)]
pub(super) struct StateCoverage {
    /// Role and epoch of each node.
    statuses: Vec<(&'static str, u64)>,
    pub(super) seen: BTreeSet<Feature>,
    /// The kinds of messages that nodes sent.
    pub(super) kinds: BTreeSet<&'static str>,
}

impl Observer<AnyNode> for StateCoverage {
    /// Records a state only when a node changes status or emits a mark, which is when protocols take their important
    /// steps.
    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        let mut mark = None;
        for effect in step.effects {
            match effect {
                Effect::Mark(name) => mark = Some(*name),
                Effect::Send { message, .. } => drop(self.kinds.insert(AnyNode::kind(message))),
                Effect::Status(status) => {
                    let index = step.node.index();
                    if self.statuses.len() <= index {
                        self.statuses.resize(index + 1, ("", 0));
                    }
                    self.statuses[index] = (status.role, status.epoch);
                    mark = Some("");
                }
                _ => {}
            }
        }
        if let Some(mark) = mark {
            let live = step.states.live().take(NODES_MAX + 1);
            let nodes: Vec<(&str, u64, u64)> = live
                .map(|(node, state)| {
                    let (role, epoch) = self.statuses.get(node.index()).copied().unwrap_or_default();
                    (role, epoch, state.progress())
                })
                .collect();
            if nodes.len() <= NODES_MAX {
                let actor = self.statuses.get(step.node.index());
                self.seen.insert(content_hash(&(
                    "state",
                    mark,
                    actor.map(|status| status.0),
                    abstracted(&nodes),
                )));
            }
        }
        ControlFlow::Continue(())
    }
}

/// Returns each node's role, epoch rank and progress rank, sorted so that node identity does not matter.
fn abstracted<'a>(nodes: &[(&'a str, u64, u64)]) -> Vec<(&'a str, usize, usize)> {
    let ranks = |of: fn(&(&str, u64, u64)) -> u64| {
        let all: BTreeSet<u64> = nodes.iter().map(of).collect();
        nodes.iter().map(|node| all.range(..of(node)).count()).collect::<Vec<_>>()
    };
    let (epochs, data) = (ranks(|node| node.1), ranks(|node| node.2));
    let mut all: Vec<_> =
        nodes.iter().zip(epochs).zip(data).map(|((node, epoch), data)| (node.0, epoch, data)).collect();
    all.sort();
    all
}

#[cfg(test)]
mod tests {
    use super::abstracted;

    #[test]
    fn only_ranks_count_and_no_names() {
        let one = abstracted(&[("leader", 7, 90), ("follower", 7, 90), ("follower", 5, 80)]);
        assert_eq!(one, abstracted(&[("follower", 1, 2), ("leader", 2, 3), ("follower", 2, 3)]));
        assert_ne!(one, abstracted(&[("follower", 1, 3), ("leader", 2, 2), ("follower", 2, 3)]));
    }
}
