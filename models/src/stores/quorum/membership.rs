//! Replica placement and quorum sizes, for the ring before, during and after each membership change.
//!
//! A change has four steps. First, writes start to need a quorum of both the old and the new replicas. Data is then
//! streamed to the new replicas. Next, reads switch to the new replicas; writes still need both sets, because some
//! coordinators may still read from the old replicas. Finally the old replicas are dropped.

use sim_core::{ConfigError, ConsistencyLevel, Peer};

use super::config::{Action, Quorum};
use super::message::Epoch;
use super::ring::{Peers, Ring};
use super::versions::Object;

/// Configuration shared by all nodes of the cluster.
#[derive(Clone, Debug, PartialEq)]
pub struct QuorumConfig {
    /// Quorum settings from the scenario.
    pub quorum: Quorum,
    /// The ring at the start, and after each change.
    rings: Vec<Ring>,
    /// Total number of nodes, including those outside the ring.
    pub nodes: u32,
    /// The region of each node.
    regions: Vec<u16>,
}

/// The replicas of a key in one epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PreferenceList {
    /// Replicas that serve reads and writes.
    pub now: Vec<Peer>,
    /// Second replica set that writes must also reach during a membership change.
    pub also: Option<Vec<Peer>>,
}

impl QuorumConfig {
    /// Creates the configuration for nodes in `regions`. An empty list puts all nodes in one region.
    #[must_use]
    pub fn new(quorum: &Quorum, nodes: u32, regions: Vec<u16>) -> QuorumConfig {
        let mut members: Vec<Peer> = (0..quorum.members.unwrap_or(nodes)).map(Peer::node).collect();
        let ring =
            |members: &[Peer]| Ring::new(members, quorum.virtual_nodes).placed(quorum.placement, quorum.n);
        let mut rings = vec![ring(&members)];
        for command in &quorum.admin {
            match command.action {
                Action::Join(node) => members.push(Peer::node(node)),
                Action::Leave(node) | Action::Remove(node) => {
                    members.retain(|member| *member != Peer::node(node));
                }
            }
            rings.push(ring(&members));
        }
        QuorumConfig { quorum: quorum.clone(), rings, nodes, regions }
    }

    /// Returns every node that is on the ring at some point, sorted by index.
    #[must_use]
    pub fn holders(&self) -> Vec<Peer> {
        let mut all: Vec<Peer> = self.rings.iter().flat_map(|ring| ring.members().iter().copied()).collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Checks that each region has at least `per_region` nodes on the ring, before and after each change.
    pub(super) fn check_regions(&self) -> Result<(), ConfigError> {
        let Some(each) = self.quorum.per_region else { return Ok(()) };
        let regions = self.regions.iter().copied().max().unwrap_or_default();
        for (changes, ring) in self.rings.iter().enumerate() {
            for region in 0..=regions {
                let there = ring.members().iter().filter(|node| self.region(**node) == region).count();
                if there < each as usize {
                    let first = (0..self.nodes).map(Peer::node).find(|node| self.region(*node) == region);
                    let one = first
                        .map_or_else(|| "one".into(), |node| format!("the region of node {}", node.index()));
                    let when =
                        if changes == 0 { String::new() } else { format!(" after admin[{}]", changes - 1) };
                    let reason = format!(
                        "{each} replicas in each region, but {one} has too few nodes on the ring: {there}{when}"
                    );
                    return Err(ConfigError::new("per_region", reason));
                }
            }
        }
        Ok(())
    }

    /// Returns the index of a node's region.
    #[must_use]
    pub fn region(&self, node: Peer) -> u16 {
        if self.regions.is_empty() { 0 } else { self.regions[node.index() % self.regions.len()] }
    }

    /// Returns the ring used for reads and writes in `epoch` and, during a change, the second ring that writes must
    /// also reach.
    #[must_use]
    pub fn rings(&self, epoch: Epoch) -> (&Ring, Option<&Ring>) {
        let (before, after) = (epoch.change(), epoch.change() + 1);
        match (epoch.is_settled(), epoch.reads_switched()) {
            (true, _) => (&self.rings[before], None),
            (false, false) => (&self.rings[before], Some(&self.rings[after])),
            (false, true) => (&self.rings[after], Some(&self.rings[before])),
        }
    }

    /// Returns the preference list of a key on a ring (Dynamo §4.3).
    #[must_use]
    pub fn preference(&self, ring: &Ring, object: Object) -> Vec<Peer> {
        self.replicas_on(ring, object).into_vec()
    }

    /// Returns the preference list of a key on a ring, without an allocation if the list is short.
    pub(super) fn replicas_on(&self, ring: &Ring, object: Object) -> Peers {
        let n = self.quorum.n as usize;
        let Some(each) = self.quorum.per_region else { return ring.preferred(object, n) };
        let mut list = Peers::new();
        for node in ring.walk(object) {
            let region = self.region(node);
            if list.iter().filter(|home| self.region(**home) == region).count() < each as usize {
                list.push(node);
            }
            if list.len() == n {
                break;
            }
        }
        list
    }

    /// Returns a key's replicas in `epoch`.
    #[must_use]
    pub fn homes(&self, object: Object, epoch: Epoch) -> PreferenceList {
        let (ring, other) = self.rings(epoch);
        PreferenceList {
            now: self.preference(ring, object),
            also: other.map(|other| self.preference(other, object)),
        }
    }

    /// Returns the nodes that may store a write begun in `epoch` or earlier: all past and current replicas of the key,
    /// except permanently removed nodes.
    #[must_use]
    pub fn possible_replicas(&self, object: Object, epoch: Epoch) -> Vec<Peer> {
        let begun = epoch.begun();
        let rings = self.rings.iter().take(begun + 1);
        let mut all: Vec<Peer> = rings.flat_map(|ring| self.replicas_on(ring, object)).collect();
        all.sort_unstable();
        all.dedup();
        all.retain(|node| !self.is_removed(*node, begun));
        all
    }

    /// Returns whether any of the first `begun` membership changes permanently removes `node`.
    pub(super) fn is_removed(&self, node: Peer, begun: usize) -> bool {
        let removed = Action::Remove(node.index() as u32);
        self.quorum.admin.iter().take(begun).any(|command| command.action == removed)
    }

    /// Returns whether `answers` satisfy `level` for the replica set `homes` and a coordinator in `region`.
    #[must_use]
    pub fn enough(&self, level: ConsistencyLevel, answers: &[Peer], homes: &[Peer], region: u16) -> bool {
        self.satisfies(level, answers.iter(), homes, region)
    }

    /// Like [`QuorumConfig::enough`], for any sequence of answers.
    pub(super) fn satisfies<'a>(
        &self,
        level: ConsistencyLevel,
        answers: impl Iterator<Item = &'a Peer> + Clone,
        homes: &[Peer],
        region: u16,
    ) -> bool {
        let answers_in = |region: u16| answers.clone().filter(|node| self.region(**node) == region).count();
        let homes_in = |region: u16| homes.iter().filter(|node| self.region(**node) == region).count();
        let majority = |region: u16| answers_in(region) > homes_in(region) / 2;
        match level {
            ConsistencyLevel::LocalOne => answers_in(region) > 0,
            ConsistencyLevel::LocalQuorum => majority(region),
            ConsistencyLevel::EachQuorum => homes.iter().all(|home| majority(self.region(*home))),
            _ => answers.count() >= self.needed(level).expect("a number for all but levels by region"),
        }
    }

    /// Returns the number of replies that `level` requires, or `None` for the per-region levels.
    #[must_use]
    pub fn needed(&self, level: ConsistencyLevel) -> Option<usize> {
        let n = self.quorum.n as usize;
        match level {
            ConsistencyLevel::One => Some(1),
            ConsistencyLevel::Replicas(k) => Some(k as usize),
            ConsistencyLevel::Quorum => Some(n / 2 + 1),
            ConsistencyLevel::All => Some(n),
            ConsistencyLevel::LocalOne | ConsistencyLevel::LocalQuorum | ConsistencyLevel::EachQuorum => None,
        }
    }

    /// Returns the node that leads a membership change: the joining or leaving node or, for a removal, the first
    /// remaining member.
    #[must_use]
    pub fn leader(&self, change: usize) -> Peer {
        match self.quorum.admin[change].action {
            Action::Join(node) | Action::Leave(node) => Peer::node(node),
            Action::Remove(_) => self.rings[change + 1].members()[0],
        }
    }

    /// Returns the nodes that must acknowledge `epoch`: all except permanently removed nodes.
    #[must_use]
    pub fn followers(&self, epoch: Epoch) -> Vec<Peer> {
        let stays = |node: &Peer| !self.is_removed(*node, epoch.change() + 1);
        (0..self.nodes).map(Peer::node).filter(stays).collect()
    }

    /// Returns the new replicas to which `me` must stream a key during a membership change.
    /// The sender is the outgoing replica, or the first replica if none is outgoing. After a permanent removal, all
    /// remaining replicas send.
    #[must_use]
    pub fn stream_targets(&self, change: usize, object: Object, me: Peer) -> Vec<Peer> {
        let before = self.replicas_on(&self.rings[change], object);
        let after = self.replicas_on(&self.rings[change + 1], object);
        let sends = if matches!(self.quorum.admin[change].action, Action::Remove(_)) {
            before.contains(&me) && after.contains(&me)
        } else {
            before.iter().find(|home| !after.contains(home)).or(before.first()) == Some(&me)
        };
        if !sends {
            return Vec::new();
        }
        after.into_iter().filter(|home| !before.contains(home)).collect()
    }
}
