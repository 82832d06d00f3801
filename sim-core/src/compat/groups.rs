//! Guessing of a node's group from its name, for records that do not store groups: those of earlier releases, and those
//! built by hand.

use crate::records::NodeInfo;

/// Guesses a node's group by removing the trailing number from its name. Each group numbers its nodes from 0, so `db10`
/// is in group `db` if `db0` exists, and otherwise in group `db1`.
pub(crate) fn guess_group(nodes: &[NodeInfo], index: usize) -> &str {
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
