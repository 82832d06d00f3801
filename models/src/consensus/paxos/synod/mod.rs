//! Single-decree Paxos, as in §2 of "Paxos Made Simple": separate proposers, acceptors and learners choose one value.

mod acceptor;
mod config;
mod learner;
mod message;
mod node;
mod proposer;

use std::sync::Arc;

use sim_core::{Call, ConfigError, Node, NodeGroup, RoleClass, Terminology};

use crate::interface::capabilities::Capabilities;
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{Cluster, CommonQuantity, CommonSetting, Model, NodeState, StateView, Vocabulary};
pub use config::Synod;
use learner::Invariants;
use node::Agent;

impl Model for Synod {
    type Node = Agent;
    type Invariants = Invariants;

    const NAME: &'static str = "Synod";
    const SUMMARY: &'static str =
        "single-decree Paxos: proposers, acceptors and learners choose one value (Lamport 1998, 2001)";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["proposer", "acceptor", "learner"],
        marks: &["disk failed", "log refused", "outbid", "value adopted", "value learned", "value replaced"],
        messages: <Agent as Node>::MESSAGE_KINDS,
    });

    // A run has a few dozen events, so the shared event loop is fast enough.
    const HOOKS: ModelHooks<Self> =
        ModelHooks { has_typed_loop: false, capabilities: Self::capabilities, ..built_in_hooks!(Synod) };

    const SETTINGS: &'static [CommonSetting] = &[
        CommonSetting::Nodes("acceptors"),
        CommonSetting::Timeout("timeout"),
        CommonSetting::Items("proposers", |index| format!("(value: \"v{index}\")")),
    ];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn validate_versions(&self) -> Result<(), ConfigError> {
        Err(ConfigError::new("proposers", "all nodes must share the settings, which assign their roles"))
    }

    fn size(&self) -> Option<u32> {
        Some(self.learner_nodes().end)
    }

    fn offers(&self, _: &Call) -> bool {
        false
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<Synod>>> {
        let settings = Arc::new(self.clone());
        let roles = [("p", self.proposers.len() as u32), ("a", self.acceptors), ("learner", self.learners)];
        roles.into_iter().map(|(name, count)| cluster.group(name, count, settings.clone())).collect()
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("proposer", RoleClass::Other)
            .role("acceptor", RoleClass::Other)
            .role("learner", RoleClass::Other)
            .label("prepare", "Prepare")
            .label("promise", "Promise")
            .label("accept", "Accept")
            .label("accepted", "Accepted")
            .label("refused", "Nack")
            .reply("promise", "prepare")
            .reply("accepted", "accept")
    }

    fn inspect(state: NodeState<'_, Self>, view: &mut StateView<'_>) {
        if let NodeState::Up(agent) = state {
            agent.show(view);
        }
    }
}

impl Synod {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { safe_defaults: &["bug"], ..Capabilities::default() }
    }
}
