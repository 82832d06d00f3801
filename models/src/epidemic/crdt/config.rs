//! Scenario settings of the CRDT model.

use serde::{Deserialize, Serialize};
use sim_core::{ConfigError, Describe, SimDuration};

use crate::epidemic::gossip::anti_entropy::Compare;
use crate::epidemic::gossip::plumtree::Tree;
use crate::epidemic::gossip::rumor::StopRule;

/// A key-value store of conflict-free replicated data types (CRDTs), with a full copy at every node. A node serves
/// clients from its own copy, and gossip spreads the changes. Each node deduplicates retries only locally, so an
/// addition or insertion that a client retries at another node counts twice.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Crdt {
    /// Data type of every object.
    pub kind: Kind,
    /// What nodes send: whole states or deltas.
    #[serde(alias = "sends")]
    pub mode: DeltaMode,
    /// Protocol that spreads updates. Default: `Push`.
    #[serde(default, alias = "via")]
    pub dissemination: Dissemination,
    /// Interval between a node's gossip rounds.
    #[serde(alias = "every")]
    pub interval: SimDuration,
    /// Number of random peers that a node contacts in each round. Default: 1.
    #[serde(default = "one")]
    pub fanout: u32,
    /// Number of recent deltas that a node buffers for lagging peers. A peer that is further behind receives the whole
    /// state. Default: 1024.
    #[serde(default = "kept", alias = "keep")]
    pub delta_buffer: u32,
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
pub enum DeltaMode {
    /// The whole state.
    States,
    /// Only the changes that the receiver has not acknowledged.
    Deltas,
}

/// Protocol that spreads updates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Dissemination {
    /// Each node sends to random nodes until they have acknowledged the update.
    #[default]
    Push,
    /// Each delta spreads as a rumor: a node passes it on until too many peers reply that they already had it. Rumors
    /// can die out early, so nodes also compare their states periodically.
    Rumor {
        /// Condition under which a node stops spreading a rumor.
        #[serde(alias = "interest")]
        stop_rule: StopRule,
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
    pub fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |field: &str, reason: String| Err(ConfigError::new(field, reason));
        if self.interval == SimDuration::ZERO {
            return fail("interval", "must be longer than 0".into());
        }
        if self.fanout == 0 || (self.fanout >= nodes && nodes > 1) {
            return fail(
                "fanout",
                format!("1 to {}, the number of other nodes, found {}", nodes.max(2) - 1, self.fanout),
            );
        }
        if self.delta_buffer == 0 {
            return fail("delta_buffer", "1 at least".into());
        }
        match (self.dissemination, self.mode) {
            (Dissemination::Push, _) => {}
            (Dissemination::Rumor { .. } | Dissemination::Plumtree { .. }, DeltaMode::States) => {
                return fail("dissemination", "Rumor and Plumtree spread deltas; set `mode: Deltas`".into());
            }
            (Dissemination::Plumtree { tree, .. }, _) => {
                if nodes < 2 {
                    return fail("dissemination", "a broadcast needs at least 2 nodes".into());
                }
                tree.check().map_err(|error: ConfigError| error.within("dissemination.Plumtree.tree"))?;
            }
            (Dissemination::Rumor { stop_rule: StopRule::Coin { k }, .. }, _)
                if !(k >= 1.0 && k.is_finite()) =>
            {
                return fail("dissemination", format!("k is a number of 1 or more, found {k}"));
            }
            (Dissemination::Rumor { stop_rule: StopRule::Counter { k: 0, .. }, .. }, _) => {
                return fail("dissemination", "k is 1 or more".into());
            }
            (Dissemination::Rumor { .. }, _) => {}
            (Dissemination::AntiEntropy(_), DeltaMode::Deltas) => {
                return fail(
                    "dissemination",
                    "AntiEntropy exchanges whole states; set `mode: States`".into(),
                );
            }
            (Dissemination::AntiEntropy(compare), _) => {
                compare.check().map_err(|error| error.within("dissemination"))?
            }
        }
        Ok(())
    }
}
