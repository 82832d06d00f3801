//! Scenario settings of Plumtree: the tree (partial views, pruning, repair, optimisation) and the broadcasts.
//!
//! Other models that spread updates over a tree embed the same [`Tree`] in their settings.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sim_core::{Bytes, ConfigError, Describe, SimDuration, Time};

use super::node::NodeConfig;
use crate::kit::detector::Detector;

/// Plumtree: broadcast over a spanning tree that gossip repairs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Plumtree {
    /// Settings of the broadcast tree.
    pub tree: Tree,
    /// Number of nodes that broadcast, counted from node 0.
    pub origins: u32,
    /// Interval between the broadcasts of a node.
    #[serde(alias = "every")]
    pub interval: SimDuration,
    /// Time at which broadcasts start. Each node's first broadcast follows after a random delay of up to one broadcast
    /// interval.
    pub from: SimDuration,
    /// Time after which nodes stop broadcasting. Default: never.
    #[serde(default)]
    pub until: Option<SimDuration>,
    /// Size of a payload, at most 1 GiB.
    pub payload: Bytes,
}

impl Plumtree {
    /// Returns settings that maintain `tree` but originate no broadcasts.
    fn without_broadcasts(tree: Tree) -> Plumtree {
        Plumtree {
            tree,
            origins: 0,
            interval: SimDuration::secs(1),
            from: SimDuration::ZERO,
            until: None,
            payload: Bytes(0),
        }
    }

    pub(super) fn broadcasts_at(&self, at: Time) -> bool {
        self.until.is_none_or(|until| at <= Time::ZERO + until)
    }

    /// Validates the settings for a cluster of `nodes` nodes.
    pub(super) fn check(&self, nodes: u32) -> Result<(), ConfigError> {
        let fail = |path: &str, reason: &str| Err(ConfigError::new(path, reason));
        if nodes < 2 {
            return fail("", "a broadcast needs at least 2 nodes");
        }
        self.tree.check().map_err(|error: ConfigError| error.within("tree"))?;
        if self.interval == SimDuration::ZERO {
            return fail("interval", "more than 0");
        }
        if self.origins > nodes {
            return fail("origins", "must not exceed the number of nodes");
        }
        if self.until.is_some_and(|until| until < self.from) {
            return fail("until", "not before `from`");
        }
        if self.payload.0 > 1 << 30 {
            return fail("payload", "at most 1GiB");
        }
        Ok(())
    }
}

/// Broadcast tree over the partial views of HyParView.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Tree {
    /// Size of the active view: the neighbours with which a node exchanges broadcasts. At least 1.
    pub active: u32,
    /// Size of the passive view: the backup peers that can replace failed neighbours.
    pub passive: u32,
    /// Length of a new node's random walk (active random walk length, ARWL).
    pub walk_active: u8,
    /// Number of steps left in a new node's random walk at which the visited node adds the new node to its passive view
    /// (passive random walk length, PRWL). At most `walk_active`.
    pub walk_passive: u8,
    /// Interval between shuffles, in which two nodes exchange samples of their peers to refresh their passive views.
    #[serde(alias = "shuffle")]
    pub shuffle_interval: SimDuration,
    /// Number of peers that a node sends in a shuffle: (from its active view, from its passive view).
    #[serde(alias = "shuffled")]
    pub shuffle_size: (u32, u32),
    /// Delay between the joins of consecutive nodes, which join in index order.
    pub join_gap: SimDuration,
    /// Interval between keep-alives to neighbours.
    pub keepalive: SimDuration,
    /// Failure detector that evaluates the keep-alives. A node drops a neighbour that it suspects.
    pub detector: Detector,
    /// Time to wait for an announced payload before a node fetches it.
    #[serde(alias = "missing")]
    pub graft_timeout: SimDuration,
    /// Time to wait for a requested payload before a node tries the next announcer.
    #[serde(alias = "refetch")]
    pub graft_retry_timeout: SimDuration,
    /// Whether a node stops receiving payloads over links that deliver duplicates, which prunes the links to a tree. If
    /// false, every node forwards each payload to all its neighbours. Default: true.
    #[serde(default = "yes")]
    pub prune: bool,
    /// Minimum number of hops that an announced route must save to replace the current tree link (§3.8). Default: none,
    /// so links are never replaced.
    #[serde(default)]
    pub threshold: Option<u16>,
}

fn yes() -> bool {
    true
}

impl Tree {
    /// Returns the Plumtree node configuration for another model that spreads its updates over this tree.
    #[must_use]
    pub fn shared(&self) -> Arc<NodeConfig> {
        Arc::new(NodeConfig { settings: Plumtree::without_broadcasts(*self) })
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the name of the invalid field and the reason.
    pub fn check(&self) -> Result<(), ConfigError> {
        let fail = |path: &str, reason: &str| Err(ConfigError::new(path, reason));
        if self.active == 0 {
            return fail("active", "at least 1");
        }
        if self.walk_passive > self.walk_active {
            return fail("walk_passive", "at most walk_active");
        }
        for (path, span) in [
            ("shuffle_interval", self.shuffle_interval),
            ("keepalive", self.keepalive),
            ("graft_timeout", self.graft_timeout),
            ("graft_retry_timeout", self.graft_retry_timeout),
        ] {
            if span == SimDuration::ZERO {
                return fail(path, "more than 0");
            }
        }
        if self.threshold == Some(0) {
            return fail("threshold", "at least 1; leave it out to keep links as they are");
        }
        if self.threshold.is_some() && !self.prune {
            return fail("threshold", "without `prune` there are no announcements to compare");
        }
        let under = |error: ConfigError| error.within("detector");
        self.detector.validate(self.keepalive).map_err(under)?;
        match self.detector {
            Detector::NfdS { .. } => {
                let reason = "keep-alives begin at a random instant at each node, and NFD-S must know when they are sent; \
                           NfdE estimates it";
                fail("detector", reason)
            }
            Detector::Timeout(silence) if silence <= self.keepalive => {
                fail("detector.Timeout", "longer than the time between keep-alives")
            }
            _ => Ok(()),
        }
    }
}
