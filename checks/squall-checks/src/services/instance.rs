//! The service of a node, derived from its name.

use sim_core::peer::Peer;
use sim_core::record::{NodeInfo, Record};

/// The service that a node is an instance of: its name without the number. Instances count from 0, so a service whose own name
/// ends in a digit is known by the first of them: `db10` is `db1` if there is no `db0`.
#[must_use]
pub fn service_of(record: &Record, node: Peer) -> &str {
    let name = record.nodes.get(node.index()).map_or("", |node| node.name.as_str());
    let letters = name.trim_end_matches(|c: char| c.is_ascii_digit()).len();
    let has_first = |service: &str| {
        let is_first = |info: &NodeInfo| info.name.strip_prefix(service) == Some("0");
        // The instances of a service mostly stand side by side.
        let number = name[service.len()..].parse().ok();
        let first = number.and_then(|number| node.index().checked_sub(number));
        first.and_then(|first| record.nodes.get(first)).is_some_and(is_first)
            || record.nodes.iter().any(is_first)
    };
    let mut services = (letters..name.len()).map(|end| &name[..end]);
    services.find(|service| has_first(service)).unwrap_or(&name[..letters])
}
