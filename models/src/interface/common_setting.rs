//! The table in which a model declares what the common settings, such as `nodes` and `timeout`, mean for it.

/// A row of [`Model::SETTINGS`](super::Model::SETTINGS). A field is a path below the model's settings. In the rows about
/// dependent settings, [`CommonSetting::NODES`] stands for the number of the protocol's own servers.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum CommonSetting {
    /// `nodes` sets this field. Default: `cluster.nodes`.
    Nodes(&'static str),
    /// `replicas` sets this field. Default: that of `nodes`.
    Replicas(&'static str),
    /// The model keeps no copies, so `replicas` is an error.
    NoReplicas,
    /// `timeout` sets this field, and not the timeout of the clients.
    Timeout(&'static str),
    /// `timeout` sets this field too, because it ends the clients' attempts earlier.
    InnerTimeout(&'static str),
    /// `retries` sets this field, and not the attempts of the clients.
    Retries(&'static str),
    /// Like `Retries`, for a field that also counts the first attempt.
    Attempts(&'static str),
    /// A number in place of this list stands for that many items. The function writes the item with an index.
    Items(&'static str, fn(u32) -> String),
    /// The first number is at most the second. If a command changes one past the other, the other follows.
    AtMost(&'static str, &'static str),
    /// The first time is below the second. If a command changes one past the other, the other keeps their ratio.
    Below(&'static str, &'static str),
    /// The first time is a part of the second. If a command shortens the second, the first keeps its share.
    PartOf(&'static str, &'static str),
    /// If a command changes `nodes`, this field gets the function's value, from its old value and the old and new `nodes`.
    FollowsNodes(&'static str, fn(u32, [u32; 2]) -> u32),
}

impl CommonSetting {
    /// The name of the common setting `nodes`.
    pub const NODES: &'static str = "nodes";
}
