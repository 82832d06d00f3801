//! Finds the service to which a node belongs.

use sim_core::Peer;
use sim_core::records::Record;

/// The service that a node is an instance of. Each service is one node group.
#[must_use]
pub fn service_of(record: &Record, node: Peer) -> &str {
    record.group_of(node)
}
