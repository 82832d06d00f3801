//! SWIM: membership by random probing and piggybacked gossip (Das et al., DSN'02), with Lifeguard (Dadgar et al.,
//! DSN'18) as memberlist implements it.
//!
//! `node` has the protocol, `members` the member states and update queue, and `membership` the convergence check.
//! `liveness` has the progress that SWIM promises, `config` the settings,
//! [`formulas`] the papers' formulas, and `memberlist` a preset.
//!
//! Every node knows all members from the start. Not modelled: joins of unknown members, graceful leaves, and
//! encryption.

pub(crate) mod config;
pub mod formulas;
mod liveness;
mod memberlist;
pub(crate) mod members;
mod membership;
pub(crate) mod node;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use sim_core::{Call, ConfigError, NodeGroup, Peer, Terminology, Time};

use crate::interface::capabilities::{Probes, diskless};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Knob, Model, NodeState, Replicas, StateView, Vocabulary,
};
pub use config::Swim;
pub use memberlist::Memberlist;
use node::{NodeConfig, SwimNode};

impl Model for Swim {
    type Node = SwimNode;
    type Invariants = ();

    const NAME: &'static str = "Swim";
    const SUMMARY: &'static str =
        "SWIM membership with Lifeguard's additions by memberlist's formulas (DSN'02, DSN'18)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[(CommonQuantity::ConvergenceTime, "agreed_ms"), (CommonQuantity::DetectionTime, "detection_ms")]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &[],
        marks: &["declared dead", "refuted"],
        messages: &["ping", "ping-req", "ack", "nack", "gossip", "sync", "state"],
    });
    const HOOKS: ModelHooks<Self> =
        ModelHooks { probes: Self::probes, capabilities: diskless, ..built_in_hooks!(Swim) };

    const SETTINGS: &'static [CommonSetting] =
        &[CommonSetting::Timeout("timeout"), CommonSetting::Below("timeout", "period")];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster)
    }

    /// Estimates memory use: each node stores the status and the probe order of all members.
    fn memory(&self, cluster: &Cluster) -> u64 {
        cluster.squared(12)
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    /// SWIM converges only with a probability, which rests on all of its timers and counts.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![Knob::new("period_offset", ["Together", "Random"])]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        cluster.alike(Arc::new(NodeConfig::new(self.clone(), cluster.nodes)))
    }

    const REPLICATED: bool = true;

    fn replicas(nodes: &[(Peer, &SwimNode)], _: Time) -> Option<Replicas> {
        Some(membership::compare(nodes))
    }

    fn terminology() -> Terminology {
        Terminology::new().label("sync", "push-pull").label("state", "push-pull reply").reply("state", "sync")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
        if out.wants_facts() {
            out.show(&membership::beliefs(node));
        }
        if let Some(probe) = node.probe() {
            out.show(&probe);
        }
        out.text(|| membership::view(node));
    }
}

impl Swim {
    fn probes(&self) -> Probes<'_, SwimNode> {
        Probes { progress: Some(self), ..Probes::default() }
    }
}
