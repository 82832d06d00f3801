//! Nodes that stand for the users' own machines, and the facts that the network needs of their messages.

/// The first nodes of a cluster, which run on the clients' machines, like a library that they call.
///
/// Requests and replies between such a node and a client cross no network. Only a fault that names the node hits it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UserNodes {
    /// Number of the nodes.
    pub count: u32,
    /// Meaning of the zones of their group.
    pub location: UserLocation,
}

/// The relation of users to the zones of a topology.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum UserLocation {
    /// They are in no zone, and as far from each as two zones of one region are from each other.
    #[default]
    Nowhere,
    /// They have the latencies of their zone, but not its faults.
    Near,
    /// They have the latencies and the faults of their zone.
    Inside,
}

/// The way of one message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Transit {
    /// The connection that carries the message, among those from its sender to its receiver. The message does not
    /// overtake an earlier one on that connection.
    pub connection: Option<u64>,
    /// The client process for which the message travels. If one end is a user node and the client states a zone, that
    /// end is in the client's zone.
    pub process: Option<u32>,
}
