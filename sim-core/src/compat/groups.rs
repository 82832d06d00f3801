//! Node groups in records that lack them: those of earlier releases, and those built by hand.

use crate::records::NodeInfo;

/// The name of a node without its number. Numbers count from 0, so `db10` belongs to `db1` if there is no `db0`.
pub(crate) fn guess_group(nodes: &[NodeInfo], index: usize) -> &str {
    let name = nodes[index].name.as_str();
    let letters = name.trim_end_matches(|c: char| c.is_ascii_digit()).len();
    let has_first = |group: &str| {
        let is_first = |info: &NodeInfo| info.name.strip_prefix(group) == Some("0");
        // The nodes of a group are usually adjacent, which spares the search.
        let first = name[group.len()..].parse().ok().and_then(|number| index.checked_sub(number));
        first.is_some_and(|first| is_first(&nodes[first])) || nodes.iter().any(is_first)
    };
    let mut groups = (letters..name.len()).map(|end| &name[..end]);
    groups.find(|group| has_first(group)).unwrap_or(&name[..letters])
}
