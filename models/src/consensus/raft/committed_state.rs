//! Reads the cluster's committed state from a leader that has applied its whole log. By leader completeness, that
//! leader has every committed write (Raft §5.4.3).

use super::node::{RaftNode, Role};
use crate::interface::Contents;

/// Returns all objects and their values, or `None` unless the current leader has applied its whole log.
pub(super) fn committed_state(nodes: &[&RaftNode]) -> Option<Contents> {
    let leader = nodes.iter().filter(|node| node.role() == Role::Leader).max_by_key(|node| node.term())?;
    let is_deposed = nodes.iter().any(|node| node.term() > leader.term());
    if is_deposed || leader.applied() < leader.log().last_index() {
        return None;
    }
    let machine = leader.machine();
    Some(machine.objects().map(|(key, value)| (key, vec![value.clone()])).collect::<Vec<_>>())
}
