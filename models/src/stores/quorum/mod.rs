//! Quorum replication after Dynamo (DeCandia et al., SOSP'07). Each key has N replicas on a consistent-hash ring; a
//! read needs R replies and a write W. Any node can coordinate a request.
//!
//! | file | content |
//! |---|---|
//! | `config` | the settings |
//! | `versions` | conflict resolution: timestamps, version numbers, vectors, dots; siblings, tombstones |
//! | `timestamps` | clocks for last-write-wins |
//! | `ring`, `membership` | replica placement before and after each change; quorum sizes |
//! | `reconfigure` | the membership-change protocol |
//! | `dedup` | deduplication of retried writes |
//! | `coordinator` | an operation's rounds, read repair, write-back (ABD), sloppy quorums |
//! | `replica`, `storage` | a node's data, hints, tombstone purging, the disk |
//! | `anti_entropy` | Merkle trees |
//! | `liveness` | heartbeats and failure detection |
//! | `pbs` | probe reads that measure write visibility |
//! | `convergence` | the convergence test used by a run's checks |
//! | `facts` | the state that the player's diagram shows |
//!
//! Not modelled: compare-and-set and transactions, which this kind of quorum cannot provide; membership gossip.

mod anti_entropy;
pub(crate) mod config;
mod convergence;
mod coordinator;
mod dedup;
mod display;
mod facts;
mod liveness;
pub(crate) mod membership;
pub(crate) mod message;
mod node;
mod pbs;
mod reconfigure;
mod replica;
pub(crate) mod ring;
mod storage;
mod timestamps;
pub(crate) mod versions;

use std::sync::Arc;

use sim_core::{
    Call, ConfigError, ConsistencyLevel, Key, Node, NodeGroup, Peer, SimDuration, Terminology, Time,
};

use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Knob, Model, NodeState, Replicas, StateView, Vocabulary,
};

pub use config::{
    Action, Admin, AntiEntropy, Contact, Context, Liveness, Persistence, Probe, Quorum, Reads, Sloppy,
};
pub use dedup::Attempt;
pub use membership::{PreferenceList, QuorumConfig};
pub use message::{Cause, Epoch, Message, Timer};
pub use node::QuorumNode;
pub use replica::{Hint, StoredKey};

/// Returns the region index of each of the cluster's zones, and the number of regions. Regions are numbered in order of
/// first appearance.
fn regions(cluster: &Cluster) -> (Vec<u16>, u32) {
    let mut names: Vec<&str> = Vec::new();
    let mut numbers = Vec::new();
    for zone in &cluster.places {
        let region = zone.split('/').next().unwrap_or(zone);
        let number = names.iter().position(|name| *name == region).unwrap_or_else(|| {
            names.push(region);
            names.len() - 1
        });
        numbers.push(number as u16);
    }
    (numbers, (names.len() as u32).max(1))
}

impl Model for Quorum {
    type Node = QuorumNode;
    type Invariants = ();

    const NAME: &'static str = "Quorum";
    const SUMMARY: &'static str =
        "a key-value store with N replicas, R of which answer a read and W a write (Dynamo, SOSP'07)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        const ALL: &[(CommonQuantity, &str)] = &[
            (CommonQuantity::StaleReads, "stale_share"),
            (CommonQuantity::LostWrites, "lost_writes"),
            (CommonQuantity::ConvergenceTime, "replica_convergence_ms"),
            (CommonQuantity::DetectionTime, "first_suspicion_ms"),
        ];
        if self.liveness.is_some() { ALL } else { &ALL[..3] }
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &[],
        marks: &[
            "anti-entropy repaired",
            "disk failed",
            "earlier attempt ignored",
            "hint handed off",
            "hint kept",
            "key moved",
            "log refused",
            "measuring read",
            "membership changed",
            "membership changing",
            "not visible in time",
            "quorum not reached",
            "read repaired",
            "read written back",
            "siblings",
            "sloppy write",
            "suspected",
            "tombstone purged",
            "too few thought up",
            "trusted again",
        ],
        messages: <QuorumNode as Node>::MESSAGE_KINDS,
    });

    const LEVELS: bool = true;
    const REPLICATED: bool = true;
    const HOOKS: ModelHooks<Self> =
        ModelHooks { writes: Some(convergence::writes), ..built_in_hooks!(Quorum) };

    const SETTINGS: &'static [CommonSetting] = &[
        CommonSetting::Replicas("n"),
        CommonSetting::InnerTimeout("timeout"),
        CommonSetting::AtMost("r.Replicas", "n"),
        CommonSetting::AtMost("w.Replicas", "n"),
        CommonSetting::AtMost("n", "members"),
        CommonSetting::AtMost("members", CommonSetting::NODES),
        CommonSetting::AtMost("n", CommonSetting::NODES),
    ];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        if let config::Placement::Copysets { scatter: scatter @ 10_001.. } = self.placement {
            return Err(ConfigError::new("placement.scatter", format!("at most 10000, found {scatter}")));
        }
        let perfect_clocks = cluster.clock.offset == SimDuration::ZERO && cluster.clock.drift_ppm == 0.0;
        let (numbers, count) = regions(cluster);
        self.check(cluster.nodes, count, perfect_clocks)?;
        QuorumConfig::new(self, cluster.nodes, numbers).check_regions()
    }

    /// Estimates memory use: one shared ring, plus a failure detector per pair of nodes if `liveness` is set.
    fn memory(&self, cluster: &Cluster) -> u64 {
        let watches = if self.liveness.is_some() { cluster.squared(128) } else { 0 };
        watches.saturating_add(u64::from(cluster.nodes) * u64::from(self.virtual_nodes) * 16)
    }

    fn validate_level(&self, cluster: &Cluster, level: ConsistencyLevel) -> Result<(), String> {
        self.check_level(level, regions(cluster).1)
    }

    fn offers(&self, call: &Call) -> bool {
        matches!(call, Call::Read | Call::Write(_) | Call::Delete)
    }

    /// `stores/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, cluster: &Cluster) -> Vec<Knob> {
        // Further nodes would be stand-ins in a sloppy quorum. Commands and zones depend on the nodes that there are.
        let is_plain = self.sloppy.is_none()
            && self.members.is_none()
            && self.admin.is_empty()
            && self.per_region.is_none()
            && cluster.places.is_empty()
            && self.n >= 3;
        let mut knobs = vec![
            Knob::nodes([self.n, self.n.saturating_add(2)].into_iter().filter(|_| is_plain)),
            Knob::scaled("timeout", self.timeout, [0.25]),
        ];
        knobs.extend(is_plain.then(|| Knob::new("virtual_nodes", [1, 4])));
        if !self.admin.is_empty() {
            knobs.push(Knob::scaled("stream_retry_interval", self.stream_retry_interval, [0.25]));
        }
        if let Some(sloppy) = &self.sloppy {
            knobs.push(Knob::scaled("sloppy.handoff_interval", sloppy.handoff_interval, [0.25]));
        }
        if let Some(anti_entropy) = &self.anti_entropy {
            knobs.push(Knob::scaled("anti_entropy.interval", anti_entropy.interval, [0.25]));
            knobs.push(Knob::new(
                "anti_entropy.depth",
                [1, 3].into_iter().filter(|depth| *depth < anti_entropy.depth),
            ));
        }
        knobs
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<<QuorumNode as Node>::Config>> {
        cluster.alike(Arc::new(QuorumConfig::new(self, cluster.nodes, regions(cluster).0)))
    }

    fn replicas(nodes: &[(Peer, &QuorumNode)], _: Time) -> Option<Replicas> {
        Some(convergence::compare(nodes))
    }

    fn held<'n>(nodes: impl Iterator<Item = (Peer, &'n QuorumNode)>) -> Option<crate::interface::Contents> {
        Some(convergence::converged_values(&nodes.collect::<Vec<_>>()))
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .label("write", "Write")
            .label("ack", "Ack")
            .label("read", "Read")
            .label("response", "Response")
            .label("repair", "Read repair")
            .label("handoff", "Hinted handoff")
            .label("transfer", "Transfer")
            .label("tree", "Merkle tree")
            .label("leaves", "Merkle leaves")
            .label("heartbeat", "Heartbeat")
            .label("ring", "Ring change")
            .label("measure", "Measure")
            .label("late", "Late")
            .reply("ack", "write")
            .reply("response", "read")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
        node.show_facts(out);
        out.text(|| {
            let name =
                |key: &Option<Key>| key.map_or_else(|| "the object".to_string(), |key| format!("x{key}"));
            let held =
                node.all_held().iter().map(|(key, held)| format!("{}: {}", name(key), held.cell.answer()));
            let hints = node
                .kept_for_others()
                .iter()
                .map(|((home, key), hint)| format!("{} for {home}: {}", name(key), hint.cell.answer()));
            held.chain(hints).collect::<Vec<_>>().join("\n")
        });
    }
}
