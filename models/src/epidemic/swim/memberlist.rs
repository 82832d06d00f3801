//! A SWIM preset with the setting names and LAN defaults of HashiCorp's memberlist, which Consul, Nomad and Serf use.
//!
//! The sources are `config.go` (`DefaultLANConfig`), `state.go` and `util.go`. [`Memberlist::swim`] derives the
//! settings of [`Swim`] for a cluster's size. A TCP ping has the same losses and delays as all other messages on its
//! link.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sim_core::{Call, ConfigError, Describe, NodeGroup, Peer, SimDuration, Terminology, Time};

use crate::epidemic::swim::config::{Choice, Gossip, Lifeguard, Phases, Suspicion, Swim};
use crate::epidemic::swim::formulas;
use crate::epidemic::swim::node::{NodeConfig, SwimNode};
use crate::interface::capabilities::{Probes, diskless};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Model, NodeState, Replicas, StateView, Vocabulary,
};

/// Number of updates that fit into one packet of 1,400 bytes.
const PIGGYBACK: u32 = 20;

/// SWIM membership with memberlist's names and defaults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields, default)]
pub struct Memberlist {
    /// Interval between a node's probes. Default: 1 s.
    pub probe_interval: SimDuration,
    /// Time to wait for a direct reply before a node sends indirect probes. Default: 500 ms.
    pub probe_timeout: SimDuration,
    /// Number of members that probe on a node's behalf. Default: 3.
    pub indirect_checks: u32,
    /// Number of times that a node sends each update, as a multiple of ⌈log10(n+1)⌉. Default: 4.
    pub retransmit_mult: u32,
    /// Minimum length of a suspicion, as a multiple of max(1, log10 n) probe intervals. Default: 4.
    pub suspicion_mult: u32,
    /// Maximum length of a suspicion, as a multiple of the minimum. Default: 6.
    pub suspicion_max_timeout_mult: u32,
    /// Interval between full state exchanges with a random member; longer with more than 32 nodes. 0: never. Default:
    /// 30 s.
    pub push_pull_interval: SimDuration,
    /// Interval between messages that carry only updates. 0: never. Default: 200 ms.
    pub gossip_interval: SimDuration,
    /// Number of members that receive each gossip message. 0: none. Default: 3.
    pub gossip_nodes: u32,
    /// Maximum factor by which a node stretches its probe interval when it detects its own slowness. Default: 8.
    pub awareness_max_multiplier: u32,
    /// Whether to omit the TCP ping that follows an unanswered probe. Default: false.
    pub disable_tcp_pings: bool,
}

impl Default for Memberlist {
    fn default() -> Memberlist {
        Memberlist {
            probe_interval: SimDuration::secs(1),
            probe_timeout: SimDuration::ms(500),
            indirect_checks: 3,
            retransmit_mult: 4,
            suspicion_mult: 4,
            suspicion_max_timeout_mult: 6,
            push_pull_interval: SimDuration::secs(30),
            gossip_interval: SimDuration::ms(200),
            gossip_nodes: 3,
            awareness_max_multiplier: 8,
            disable_tcp_pings: false,
        }
    }
}

impl Memberlist {
    /// Returns the SWIM settings that memberlist derives for a cluster of `nodes` members.
    #[must_use]
    pub fn swim(&self, nodes: u32) -> Swim {
        let some = |span: SimDuration| Some(span).filter(|span| *span != SimDuration::ZERO);
        let fanout = self.gossip_nodes.min(nodes.saturating_sub(1));
        Swim {
            period: self.probe_interval,
            timeout: self.probe_timeout,
            indirect: self.indirect_checks,
            period_offset: Phases::Random,
            probe_order: Choice::RoundRobin,
            suspicion: Suspicion::Scaled {
                multiplier: self.suspicion_mult,
                max: f64::from(self.suspicion_max_timeout_mult),
            },
            transmissions: self.retransmit_mult,
            tcp_ping: !self.disable_tcp_pings,
            piggyback: PIGGYBACK,
            gossip: some(self.gossip_interval)
                .filter(|_| fanout > 0)
                .map(|interval| Gossip { interval, fanout }),
            sync: some(self.push_pull_interval).map(|interval| formulas::push_pull(interval, nodes)),
            join: 0,
            lifeguard: Some(Lifeguard {
                probe: true,
                awareness_max: self.awareness_max_multiplier,
                suspicion: true,
                buddy: true,
            }),
        }
    }
}

/// Maps the field paths in validation errors of [`Swim`] to memberlist's names.
const FIELD_NAMES: [(&str, &str); 7] = [
    ("period", "probe_interval"),
    ("timeout", "probe_timeout"),
    ("transmissions", "retransmit_mult"),
    ("suspicion.Scaled.multiplier", "suspicion_mult"),
    ("suspicion.Scaled.max", "suspicion_max_timeout_mult"),
    ("gossip.fanout", "gossip_nodes"),
    ("lifeguard.awareness_max", "awareness_max_multiplier"),
];

impl Model for Memberlist {
    type Node = SwimNode;
    type Invariants = ();

    const NAME: &'static str = "Memberlist";
    const SUMMARY: &'static str =
        "SWIM membership as HashiCorp's memberlist has it, with its names and defaults";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[(CommonQuantity::ConvergenceTime, "agreed_ms"), (CommonQuantity::DetectionTime, "detection_ms")]
    }

    const WORDS: Option<Vocabulary> = Swim::WORDS;
    const HOOKS: ModelHooks<Self> =
        ModelHooks { probes: Self::probes, capabilities: diskless, ..built_in_hooks!(Memberlist) };

    const SETTINGS: &'static [CommonSetting] =
        &[CommonSetting::Timeout("probe_timeout"), CommonSetting::Below("probe_timeout", "probe_interval")];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.swim(cluster.nodes).check(cluster).map_err(|ConfigError { path, message }| {
            let renamed =
                FIELD_NAMES.iter().find(|(swim, _)| *swim == path).map(|(_, renamed)| (*renamed).to_string());
            ConfigError { path: renamed.unwrap_or(path), message }
        })
    }

    fn memory(&self, cluster: &Cluster) -> u64 {
        self.swim(cluster.nodes).memory(cluster)
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        self.swim(cluster.nodes).groups(cluster)
    }

    const REPLICATED: bool = Swim::REPLICATED;

    fn replicas(nodes: &[(Peer, &SwimNode)], at: Time) -> Option<Replicas> {
        Swim::replicas(nodes, at)
    }

    fn terminology() -> Terminology {
        Swim::terminology()
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        if let NodeState::Up(node) = state {
            Swim::inspect(NodeState::Up(node), out);
        }
    }
}

impl Memberlist {
    fn probes(&self) -> Probes<'_, SwimNode> {
        Probes { progress: Some(self), ..Probes::default() }
    }
}

impl ProgressProbe<SwimNode> for Memberlist {
    fn promise(&self) -> Promise {
        Promise::News
    }

    fn progress(&self, nodes: &[(Peer, &SwimNode)], scope: &Scope<'_>) -> Observed {
        self.swim(scope.connected.len() as u32).progress(nodes, scope)
    }
}
