//! Settings of replicated data types in scenario files.

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::Span;

use crate::gossip::anti_entropy::Compare;
use crate::gossip::plumtree::Tree;
use crate::gossip::rumor::Interest;

/// Conflict-free replicated data types (CRDTs) under keys, with a full copy at every node. A node replies to clients
/// from its own copy, and gossip carries the changes to the others. A node applies a retried update once. Another node
/// cannot recognise the retry, so an addition or insertion that reaches two nodes counts twice.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Crdt {
    /// Type of every object.
    pub kind: Kind,
    /// Content of the messages between nodes.
    #[serde(alias = "mode")]
    #[describe(prefer_alias)]
    pub sends: Sends,
    /// Route by which updates spread. Default: `Push`.
    #[serde(default, alias = "dissemination")]
    #[describe(prefer_alias)]
    pub via: Via,
    /// Interval at which each node sends to others.
    #[serde(alias = "interval")]
    #[describe(prefer_alias)]
    pub every: Span,
    /// Number of random nodes that receive each message, drawn anew each time. Default: 1.
    #[serde(default = "one")]
    pub fanout: u32,
    /// Number of deltas that a node keeps for nodes that lack them. A node that is further behind receives the whole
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
    /// Two-phase set: a removed element never returns.
    TwoPhaseSet,
    /// Observed-remove set: an insertion wins over a removal that did not know of it.
    OrSet,
    /// Last-write-wins register: the write with the latest wall-clock time survives.
    LwwRegister,
    /// Multi-value register: concurrent writes are all kept.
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

/// Route by which updates spread.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Via {
    /// Each node sends to random nodes until they have acknowledged the update.
    #[default]
    Push,
    /// Each delta spreads as a rumor, until a node has told it too often to nodes that knew it. Rumors can die out
    /// before all nodes know them, so nodes also compare their states from time to time.
    Rumor {
        /// Condition under which a node stops spreading a rumor.
        #[serde(alias = "stop_rule")]
        #[describe(prefer_alias)]
        interest: Interest,
        /// Number of intervals between comparisons with another node. 0: never.
        compare_every: u32,
    },
    /// Nodes compare their states with random nodes, and exchange the objects that differ.
    AntiEntropy(Compare),
    /// Each delta travels once along a broadcast tree. Nodes that are down or disconnected miss it, so nodes also
    /// compare their states from time to time.
    Plumtree {
        /// Broadcast tree.
        tree: Tree,
        /// Number of intervals between comparisons with another node. 0: never.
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
    /// Checks the settings against the number of nodes.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |field: &str, why: String| Err((field.to_string(), why));
        if self.every == Span::ZERO {
            return fail("every", "a length above 0".into());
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
