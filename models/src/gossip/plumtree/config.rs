//! Settings of Plumtree in scenario files: the tree (partial views, pruning, repair, optimisation) and the broadcasts.
//!
//! Other models that spread updates along a tree use the same [`Tree`] in their own settings.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sim_core::describe::Describe;
use sim_core::time::{Span, Time};
use sim_core::units::Bytes;

use super::node::Shared;
use crate::detector::Detector;

/// Broadcasts along a tree that gossip repairs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Plumtree {
    /// Broadcast tree.
    pub tree: Tree,
    /// Number of nodes that broadcast, the first by index.
    pub origins: u32,
    /// Interval between the broadcasts of a node.
    #[serde(alias = "interval")]
    #[describe(prefer_alias)]
    pub every: Span,
    /// Time of the first broadcasts.
    pub from: Span,
    /// Start of the broadcasts. Each node's first comes at a random instant of the first interval.
    #[serde(default)]
    pub until: Option<Span>,
    /// Size of a payload, at most 1 GiB.
    pub payload: Bytes,
}

impl Plumtree {
    /// A tree without broadcasts of its own.
    fn silent(tree: Tree) -> Plumtree {
        Plumtree { tree, origins: 0, every: Span::secs(1), from: Span::ZERO, until: None, payload: Bytes(0) }
    }

    pub(super) fn broadcasts_at(&self, at: Time) -> bool {
        self.until.is_none_or(|until| at <= Time::ZERO + until)
    }

    /// Checks the settings against the number of nodes.
    pub(super) fn check(&self, nodes: u32) -> Result<(), (String, String)> {
        let fail = |path: &str, why: &str| Err((path.to_string(), why.to_string()));
        if nodes < 2 {
            return fail("", "a broadcast needs at least 2 nodes");
        }
        self.tree.check().map_err(|(path, why)| (format!("tree.{path}"), why))?;
        if self.every == Span::ZERO {
            return fail("every", "more than 0");
        }
        if self.origins > nodes {
            return fail("origins", "at most as many as there are nodes");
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
    /// Size of the active view, at least 1.
    pub active: u32,
    /// Size of the passive view.
    pub passive: u32,
    /// Length of a new node's random walk (active random walk length, ARWL).
    pub walk_active: u8,
    /// Steps left at which the walk adds the new node to a passive view (passive random walk length, PRWL). At most
    /// `walk_active`.
    pub walk_passive: u8,
    /// Interval between shuffles of the passive views.
    #[serde(alias = "shuffle_interval")]
    #[describe(prefer_alias)]
    pub shuffle: Span,
    /// Number of peers in a shuffle: (active, passive).
    #[serde(alias = "shuffle_size")]
    #[describe(prefer_alias)]
    pub shuffled: (u32, u32),
    /// Time between the joins of two nodes, in the order of their indexes.
    pub join_gap: Span,
    /// Interval between keep-alives to neighbours.
    pub keepalive: Span,
    /// Failure detector that evaluates the keep-alives. A node drops a neighbour that it suspects.
    pub detector: Detector,
    /// Time to wait for an announced payload before a node fetches it.
    #[serde(alias = "graft_timeout")]
    #[describe(prefer_alias)]
    pub missing: Span,
    /// Time to wait for a fetched payload before a node asks the next announcer.
    #[serde(alias = "graft_retry_timeout")]
    #[describe(prefer_alias)]
    pub refetch: Span,
    /// Whether the tree is pruned. Without pruning, payloads flood the active views. Default: true.
    #[serde(default = "yes")]
    pub prune: bool,
    /// Minimum number of hops that an announced route must save to replace the link by which the payload came (§3.8).
    /// Default: none, so links stay.
    #[serde(default)]
    pub threshold: Option<u16>,
}

fn yes() -> bool {
    true
}

impl Tree {
    /// Settings that the nodes of another model share to spread updates along this tree.
    #[must_use]
    pub fn shared(&self) -> Arc<Shared> {
        Arc::new(Shared { settings: Plumtree::silent(*self) })
    }

    /// Checks the settings.
    ///
    /// # Errors
    /// The invalid field, and why it is invalid.
    pub fn check(&self) -> Result<(), (String, String)> {
        let fail = |path: &str, why: &str| Err((path.to_string(), why.to_string()));
        if self.active == 0 {
            return fail("active", "at least 1");
        }
        if self.walk_passive > self.walk_active {
            return fail("walk_passive", "at most walk_active");
        }
        for (path, span) in [
            ("shuffle", self.shuffle),
            ("keepalive", self.keepalive),
            ("missing", self.missing),
            ("refetch", self.refetch),
        ] {
            if span == Span::ZERO {
                return fail(path, "more than 0");
            }
        }
        if self.threshold == Some(0) {
            return fail("threshold", "at least 1; leave it out to keep links as they are");
        }
        if self.threshold.is_some() && !self.prune {
            return fail("threshold", "without `prune` there are no announcements to compare");
        }
        let under = |(path, why): (String, String)| (format!("detector.{path}"), why);
        self.detector.validate(self.keepalive).map_err(under)?;
        match self.detector {
            Detector::NfdS { .. } => {
                let why = "keep-alives begin at a random instant at each node, and NFD-S must know when they are sent; \
                           NfdE estimates it";
                fail("detector", why)
            }
            Detector::Timeout(silence) if silence <= self.keepalive => {
                fail("detector.Timeout", "longer than the time between keep-alives")
            }
            _ => Ok(()),
        }
    }
}
