//! Rumor mongering: one update spreads through calls between random nodes (Demers et al., PODC'87, §1.4).
//!
//! Every variant in the paper is a setting: push or pull ([`Exchange`]), blind or with feedback ([`Feedback`]), the
//! stop rule ([`StopRule`]), the number of calls that a node accepts per cycle, and the number of retries after a
//! rejected call. Nodes call in synchronous cycles or at random intervals ([`CallSchedule`]).
//!
//! With cycles, nodes act on their state at the start of the cycle. A node that hears the rumor starts to spread it in
//! the next cycle, and counts as uninformed until then. Each node stores the cycle in which it heard the rumor, so the
//! order of events does not matter. This requires that a whole contact (call, reply and feedback) fits in one cycle.
//!
//! `config` contains the settings and `node` the protocol. Not modelled: multiple rumors (see
//! `epidemic::gossip::anti_entropy`) and membership. Every node can call every other node.

pub(crate) mod config;
pub(crate) mod node;

use std::sync::Arc;

use sim_core::records::progress::{Gap, Topic};
use sim_core::{Call, ConfigError, NodeGroup, Peer, SimDuration, Terminology};

use crate::interface::capabilities::{Probes, diskless};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::progress::{Observed, ProgressProbe, Promise, Scope};
use crate::interface::{Cluster, CommonQuantity, Model, NodeState, StateView, Vocabulary};
pub use config::{CallSchedule, Exchange, Feedback, Rumor, StopRule};
use node::{NodeConfig, RumorNode};

impl Model for Rumor {
    type Node = RumorNode;
    type Invariants = ();

    const NAME: &'static str = "Rumor";
    const SUMMARY: &'static str =
        "rumor mongering in all variants of Demers et al. (PODC'87): one rumor, random calls";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[(CommonQuantity::ConvergenceTime, "delay_ms_last")]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &[],
        marks: &["heard", "lost interest", "rumor sent", "turned away"],
        messages: &["call", "answer", "told", "busy"],
    });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        probes: Self::probes,
        check_network: Self::check_network,
        capabilities: diskless,
        ..built_in_hooks!(Rumor)
    };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        let interval = match &self.schedule {
            CallSchedule::Cycles(length) => *length,
            CallSchedule::Asynchronous(gap) => gap.mean().unwrap_or(SimDuration(1)),
        };
        cluster.alike(Arc::new(NodeConfig { settings: self.clone(), nodes: cluster.nodes, interval }))
    }

    fn terminology() -> Terminology {
        Terminology::new().label("answer", "reply").label("told", "feedback").label("busy", "rejection")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        node.glance(out);
    }
}

impl Rumor {
    fn probes(&self) -> Probes<'_, RumorNode> {
        Probes { progress: Some(self), ..Probes::default() }
    }
}

impl ProgressProbe<RumorNode> for Rumor {
    fn promise(&self) -> Promise {
        Promise::News
    }

    fn progress(&self, nodes: &[(Peer, &RumorNode)], _: &Scope<'_>) -> Observed {
        let uninformed = nodes.iter().filter(|(_, node)| !node.has_heard());
        let gap = |(node, _): &(Peer, _)| Gap { node: *node, topic: Topic::Named("the rumor"), version: 0 };
        let gaps: Vec<Gap> = uninformed.map(gap).collect();
        if gaps.len() == nodes.len() {
            Observed::NothingDue("no live member knows the rumor; raise `origins`")
        } else if !gaps.is_empty() && self.stop_rule != StopRule::Never {
            Observed::NothingDue(
                "some members lack the rumor, which a stop rule allows; bound the metric `residue` instead",
            )
        } else {
            Observed::of_gaps(gaps)
        }
    }
}
