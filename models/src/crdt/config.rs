//! Scenario settings of the CRDT model.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;

use crate::gossip::anti_entropy::Compare;
use crate::gossip::plumtree::Tree;
use crate::gossip::rumor::Interest;

/// A key-value store of conflict-free replicated data types (CRDTs), with a full copy at every node. A node serves
/// clients from its own copy, and gossip spreads the changes. Each node deduplicates retries only locally, so an
/// addition or insertion that a client retries at another node counts twice.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Crdt {
    /// Data type of every object.
    pub kind: Kind,
    /// Whether nodes send whole states or deltas.
    #[serde(alias = "mode")]
    #[describe(prefer_alias)]
    pub sends: Sends,
    /// Protocol that spreads updates. Default: `Push`.
    #[serde(default, alias = "dissemination")]
    #[describe(prefer_alias)]
    pub via: Via,
    /// Interval between a node's gossip rounds.
    #[serde(alias = "interval")]
    #[describe(prefer_alias)]
    pub every: Span,
    /// Number of random peers that a node contacts in each round. Default: 1.
    #[serde(default = "one")]
    pub fanout: u32,
    /// Number of recent deltas that a node buffers for lagging peers. A peer that is further behind receives the whole
    /// state. Default: 1024.
    #[serde(default = "kept", alias = "delta_buffer")]
    #[describe(prefer_alias)]
    pub keep: u32,
}

/// Replicated data type.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Kind {
    /// Grow-only counter.
    GCounter,
    /// Counter with increments and decrements.
    PnCounter,
    /// Grow-only set.
    GSet,
    /// Two-phase set: a removed element can never be added again.
    TwoPhaseSet,
    /// Observed-remove set: an insertion wins over a concurrent removal.
    OrSet,
    /// Last-write-wins register: the write with the latest wall-clock time survives.
    LwwRegister,
    /// Multi-value register: stores the values of all concurrent writes.
    MvRegister,
    /// Replicated list (RGA).
    Rga,
}

/// Content of the messages between nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Sends {
    /// The whole state.
    States,
    /// Only the changes that the receiver has not acknowledged.
    Deltas,
}

/// Protocol that spreads updates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Via {
    /// Each node sends to random nodes until they have acknowledged the update.
    #[default]
    Push,
    /// Each delta spreads as a rumor, until a node has sent it to too many peers that already had it. Rumors can die
    /// out early, so nodes also compare their states periodically.
    Rumor {
        /// Condition under which a node stops spreading a rumor.
        #[serde(alias = "stop_rule")]
        #[describe(prefer_alias)]
        interest: Interest,
        /// Number of rounds between state comparisons with another node. 0: never.
        compare_every: u32,
    },
    /// Nodes compare their states with random nodes, and exchange the objects that differ.
    AntiEntropy(Compare),
    /// Each delta travels once along a broadcast tree. Nodes that are down or disconnected miss it, so nodes also
    /// compare their states periodically.
    Plumtree {
        /// Settings of the broadcast tree.
        tree: Tree,
        /// Number of rounds between state comparisons with another node. 0: never.
        compare_every: u32,
    },
}

fn one() -> u32 {
    1
}

fn kept() -> u32 {
    1024
}

impl Crdt {
    /// Validates the settings for a cluster of `nodes` nodes.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        if self.every == Span::ZERO {
            return fail("every", "must be longer than 0".into());
        }
        if self.fanout == 0 || (self.fanout >= nodes && nodes > 1) {
            return fail(
                "fanout",
                format!("1 to {}, the number of other nodes, found {}", nodes.max(2) - 1, self.fanout),
            );
        }
        if self.keep == 0 {
            return fail("keep", "1 at least".into());
        }
        match (self.via, self.sends) {
            (Via::Push, _) => {}
            (Via::Rumor { .. } | Via::Plumtree { .. }, Sends::States) => {
                return fail("via", "rumors and payloads are deltas: mode: Deltas".into());
            }
            (Via::Plumtree { tree, .. }, _) => {
                if nodes < 2 {
                    return fail("via", "a broadcast needs at least 2 nodes".into());
                }
                tree.check().map_err(|(path, why)| (format!("via.Plumtree.tree.{path}"), why))?;
            }
            (Via::Rumor { interest: Interest::Coin { k }, .. }, _) if !(k >= 1.0 && k.is_finite()) => {
                return fail("via", format!("k is a number of 1 or more, found {k}"));
            }
            (Via::Rumor { interest: Interest::Counter { k: 0, .. }, .. }, _) => {
                return fail("via", "k is 1 or more".into());
            }
            (Via::Rumor { .. }, _) => {}
            (Via::AntiEntropy(_), Sends::Deltas) => {
                return fail("via", "comparisons exchange states: mode: States".into());
            }
            (Via::AntiEntropy(compare), _) => compare.check().map_err(|why| ("via".to_string(), why))?,
        }
        Ok(())
    }
}
