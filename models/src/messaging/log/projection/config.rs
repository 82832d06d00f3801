//! Settings of a projection, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::ConfigError;
use sim_core::{Describe, Distribution, SimDuration};

/// A read model (CQRS). Clients write events to topic 0, and the projection's nodes apply them in order. A key's state
/// is its latest event. Each read goes to one of these nodes, which are named `view0`, `view1` and so on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Projection {
    /// Number of nodes, each with the whole read model. A client uses the same node as long as that node responds.
    /// Default: 1.
    #[describe(size)]
    pub replicas: u32,
    /// Time that a node needs to apply an event. Default: 1 ms.
    pub apply: Distribution,
    /// Consistency of reads. Default: `Present`.
    pub reads: Reads,
    /// Interval between snapshots. A restarted node resumes from its latest snapshot, or replays all events if it has
    /// no snapshot. Default: none.
    pub snapshots: Option<SimDuration>,
    /// A scheduled rebuild of the read model, for which nodes replay all events. Default: none.
    pub rebuild: Option<Rebuild>,
    /// Whether a node serves reads while it replays events after a restart or during a rebuild. Default: false.
    #[serde(alias = "answers_early")]
    pub serve_while_rebuilding: bool,
}

/// Consistency of reads from a projection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// The node's current state, which may lack the client's own writes.
    #[default]
    Present,
    /// Session consistency: a read reflects the session's earlier writes and reads of the key. The client sends an
    /// offset, and the node waits until it has applied that event.
    Session,
}

/// A scheduled rebuild of the read model from the start of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Rebuild {
    /// Time at which the first node starts to rebuild.
    pub at: SimDuration,
    /// Delay between the rebuilds of consecutive nodes. Default: 0, all at once.
    #[serde(default, alias = "apart")]
    pub stagger: SimDuration,
}

impl Default for Projection {
    fn default() -> Projection {
        Projection {
            replicas: 1,
            apply: Distribution::Fixed(SimDuration::ms(1)),
            reads: Reads::Present,
            snapshots: None,
            rebuild: None,
            serve_while_rebuilding: false,
        }
    }
}

impl Projection {
    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub(in crate::messaging::log) fn check(&self) -> Result<(), ConfigError> {
        if !(1..=1_000).contains(&self.replicas) {
            return Err(ConfigError::new("replicas", format!("1 to 1000, found {}", self.replicas)));
        }
        if let Some(interval) = self.snapshots.filter(|interval| *interval < SimDuration::ms(10)) {
            return Err(ConfigError::new("snapshots", format!("10ms at least, found {interval}")));
        }
        self.apply.validate().map_err(|error| error.within("apply"))
    }
}
