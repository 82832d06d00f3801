//! The group of each node in a record.

use crate::records::{NodeInfo, Record};
use crate::types::peer::Peer;

impl Record {
    /// Returns the name of a node's [group](crate::NodeGroup) as configured: `db10` can be node 10 of `db` or node 0 of
    /// `db1`. Empty for a client, and in clusters so large that nodes have no names.
    #[must_use]
    pub fn group_of(&self, node: Peer) -> &str {
        group_of(&self.nodes, self.group_starts.as_deref(), node)
    }

    /// Stores `groups`, the group name of each node in index order. A node's name begins with its group's name.
    pub(crate) fn set_groups(&mut self, groups: &[String]) {
        let starts = (0..groups.len()).filter(|&index| index == 0 || groups[index] != groups[index - 1]);
        self.group_starts =
            Some(starts.map(|index| (Peer::node(index as u32), groups[index].len())).collect());
    }
}

/// Without `starts`, as in a record of the first release, this guesses the group from the nodes' names.
pub(crate) fn group_of<'a>(nodes: &'a [NodeInfo], starts: Option<&[(Peer, usize)]>, node: Peer) -> &'a str {
    let Some(info) = nodes.get(node.index()).filter(|_| !node.is_client()) else { return "" };
    let recorded = starts.and_then(|starts| {
        let (_, length) = starts[..starts.partition_point(|(first, _)| *first <= node)].last()?;
        info.name.get(..*length)
    });
    recorded.unwrap_or_else(|| guess_group(nodes, node.index()))
}

/// Guesses a node's group by removing the trailing number from its name. Each group numbers its nodes from 0, so `db10`
/// is in group `db` if `db0` exists, and otherwise in group `db1`.
fn guess_group(nodes: &[NodeInfo], index: usize) -> &str {
    let name = nodes[index].name.as_str();
    let letters = name.trim_end_matches(|c: char| c.is_ascii_digit()).len();
    let has_first = |group: &str| {
        let is_first = |info: &NodeInfo| info.name.strip_prefix(group) == Some("0");
        // A group's nodes are usually adjacent, so look for node 0 at its likely index before searching all nodes.
        let first = name[group.len()..].parse().ok().and_then(|number| index.checked_sub(number));
        first.is_some_and(|first| is_first(&nodes[first])) || nodes.iter().any(is_first)
    };
    let mut groups = (letters..name.len()).map(|end| &name[..end]);
    groups.find(|group| has_first(group)).unwrap_or(&name[..letters])
}
