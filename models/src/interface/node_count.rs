//! The setting from which Squall derives the size of a cluster with several kinds of nodes.

/// A setting of scenario files that counts a model's main kind of node, such as `brokers: 3`. It is no field of the
/// model's type: the model receives the total in [`Cluster::nodes`](super::Cluster::nodes).
#[derive(Clone, Copy, Debug)]
pub struct NodeCount {
    /// Name of the setting.
    pub name: &'static str,
    /// Documentation of the setting, with its default.
    pub text: &'static str,
    /// Value of the setting if a file states neither it nor `cluster.nodes`.
    pub default: u32,
}

impl NodeCount {
    /// The brokers of a log or a queue.
    pub const BROKERS: NodeCount =
        NodeCount::new("brokers", "Number of brokers, in place of `cluster.nodes`. Default: 3.", 3);

    /// The primary and the replicas of a database.
    pub const DATABASES: NodeCount = NodeCount::new(
        "databases",
        "Number of database nodes, including the primary, in place of `cluster.nodes`. Default: 3.",
        3,
    );

    /// The nodes that store data.
    pub const SERVERS: NodeCount = NodeCount::new(
        "servers",
        "Number of servers that store data, in place of `cluster.nodes`. Default: 3.",
        3,
    );

    /// Declares a setting.
    #[must_use]
    pub const fn new(name: &'static str, text: &'static str, default: u32) -> NodeCount {
        NodeCount { name, text, default }
    }
}
