//! The settings that a hunt may vary, as a model declares them.

use std::fmt::Display;

use sim_core::SimDuration;

/// A setting that a hunt may vary, with the values to try besides the scenario's own. See
/// [`Model::knobs`](super::Model::knobs).
///
/// A path starts below the model's settings: `heartbeat`, `snapshots.every_entries`, `groups[0].members`.
///
/// ```
/// use models::interface::Knob;
/// use sim_core::SimDuration;
///
/// let knobs = vec![
///     Knob::new("batch_max", [1, 2, 8]),
///     Knob::switch("pre_vote"),
///     Knob::scaled("heartbeat", SimDuration::ms(50), [0.2, 2.0]),
///     Knob::new("ttl", ["3s", "9s"]).with(Knob::new("refresh", ["1s", "3s"])),
///     Knob::nodes([3, 5]),
/// ];
/// assert_eq!(knobs[2], Knob::new("heartbeat", ["10ms", "100ms"]));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Knob {
    /// The settings that move together, each with its values. There is at least one.
    settings: Vec<(String, Vec<String>)>,
}

impl Knob {
    /// The path of the number of nodes.
    #[doc(hidden)]
    pub const NODES: &str = "cluster.nodes";

    /// Declares values for the setting at `path`. Each must print as a scenario file writes it. Numbers, booleans and
    /// durations do; give any other value as text, such as `"Some(3)"`.
    pub fn new(path: impl Into<String>, values: impl IntoIterator<Item = impl Display>) -> Knob {
        Knob { settings: vec![(path.into(), values.into_iter().map(|value| value.to_string()).collect())] }
    }

    /// Declares that a boolean setting may be on or off.
    pub fn switch(path: impl Into<String>) -> Knob {
        Knob::new(path, [false, true])
    }

    /// Declares multiples of a duration, usually of the setting's own value.
    pub fn scaled(
        path: impl Into<String>,
        duration: SimDuration,
        factors: impl IntoIterator<Item = f64>,
    ) -> Knob {
        Knob::new(path, factors.into_iter().map(|factor| duration.times(factor)))
    }

    /// Declares sizes of the cluster. With no sizes, a hunt keeps the scenario's. Without this knob, a hunt may shrink
    /// the cluster to as few as three nodes.
    pub fn nodes(sizes: impl IntoIterator<Item = u32>) -> Knob {
        Knob::new(Knob::NODES, sizes)
    }

    /// Ties another setting to this one: a hunt gives both their first values, or both their second, and so on. Both
    /// need the same number of values.
    #[must_use]
    pub fn with(mut self, other: Knob) -> Knob {
        self.settings.extend(other.settings);
        self
    }

    /// Returns the path and the values of each setting.
    #[doc(hidden)]
    #[must_use]
    pub fn settings(&self) -> &[(String, Vec<String>)] {
        &self.settings
    }
}
