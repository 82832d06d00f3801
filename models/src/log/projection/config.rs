//! Settings of a projection, with their defaults and validation.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::random::distribution::Distribution;
use sim_core::time::Span;

/// A read model (CQRS). Clients write events to topic 0, and the nodes of the projection apply them one after another: the
/// latest event of a key is its state. Reads ask one of these nodes. Its nodes are called `view0`, `view1` and so on.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Projection {
    /// Number of nodes, each with the whole read model. A client stays with one while that answers. Default: 1.
    #[describe(size)]
    pub replicas: u32,
    /// Time that a node needs to apply an event. Default: 1 ms.
    pub apply: Distribution,
    /// State from which nodes answer. Default: `Present`.
    pub reads: Reads,
    /// Interval of snapshots. After a restart, a node continues with the latest one. Without snapshots, it replays all
    /// events. Default: none.
    pub snapshots: Option<Span>,
    /// A new version of the read model, for which nodes replay all events. Default: none.
    pub rebuild: Option<Rebuild>,
    /// Whether a node answers while it replays events after a restart or for a new version. Default: false.
    #[serde(alias = "serve_while_rebuilding")]
    #[describe(prefer_alias)]
    pub answers_early: bool,
}

/// State from which the nodes of a projection answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Reads {
    /// The present state. It may lack the client's own write.
    #[default]
    Present,
    /// A state with everything that the session has written and read of the key. Clients send the offset, and the node
    /// waits until it has applied that event.
    Session,
}

/// A new version of a read model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Rebuild {
    /// Time at which the first node begins.
    pub at: Span,
    /// Time after which each further node follows. Default: 0, all at once.
    #[serde(default, alias = "stagger")]
    #[describe(prefer_alias)]
    pub apart: Span,
}

impl Default for Projection {
    /// The defaults that the fields document.
    fn default() -> Projection {
        Projection {
            replicas: 1,
            apply: Distribution::Fixed(Span::ms(1)),
            reads: Reads::Present,
            snapshots: None,
            rebuild: None,
            answers_early: false,
        }
    }
}

impl Projection {
    /// Checks the settings.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub(in crate::log) fn check(&self) -> Result<(), (&'static str, String)> {
        if !(1..=1_000).contains(&self.replicas) {
            return Err(("replicas", format!("1 to 1000, found {}", self.replicas)));
        }
        if let Some(interval) = self.snapshots.filter(|interval| *interval < Span::ms(10)) {
            return Err(("snapshots", format!("10ms at least, found {interval}")));
        }
        self.apply.validate().map_err(|why| ("apply", why))
    }
}
