//! Transactions across services that each have their own database: two-phase commit, sagas, events and idempotency
//! keys.
//!
//! | file | content |
//! |---|---|
//! | `config` | the settings |
//! | `message` | orders, transaction ids, messages |
//! | `coordinator`, `ledger` | client requests, idempotency keys, decisions, and the coordinator's durable log |
//! | `service` | votes, locks, compensations, events with or without an outbox |
//! | `invariants` | atomic commitment |
//! | `backlog` | orders that are unfinished at the end of a run |
//! | `view`, `facts` | a node's state as text and JSON, and for the player's diagram |
//!
//! Sources: Gray & Lamport, "Consensus on Transaction Commit" (2006), on two-phase commit and coordinators that block;
//! Garcia-Molina & Salem, "Sagas" (SIGMOD 1987); Richardson's patterns "Saga" and "Transactional outbox"
//! (microservices.io); Stripe's API reference on idempotent requests.

mod backlog;
mod config;
mod coordinator;
mod facts;
mod invariants;
mod ledger;
pub(crate) mod message;
mod service;
mod view;

use std::sync::Arc;

use sim_core::clients::ClientConfig;
use sim_core::nodes::node_enum;
use sim_core::{Call, ConfigError, NodeGroup, Peer, RequestId, Terminology};

use crate::consensus::raft::{self, RaftConfig};
use crate::interface::capabilities::{Capabilities, ClientRules, Sizing};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Knob, Model, NodeCount, NodeState, StateView, Vocabulary,
};
use config::{GROUPS, SERVICES};
pub use config::{IdempotencyKeys, KeyWritePoint, Protocol, Publish, ReplyPoint, Transactions};
pub use coordinator::Coordinator;
pub use invariants::Invariants;
pub use message::{Message, Timer};
pub use service::Service;

/// The configuration that all nodes share.
#[derive(Debug)]
pub struct NodeConfig {
    pub settings: Transactions,
    /// Number of coordinators, which are the first nodes of the cluster. The services follow them.
    pub coordinators: u32,
    /// Raft configuration for replicated coordinators.
    raft: Arc<RaftConfig>,
}

impl NodeConfig {
    pub(crate) fn new(settings: Transactions, cluster: &Cluster) -> NodeConfig {
        let coordinators = cluster.nodes - SERVICES;
        let raft = raft::embedded::config((0..coordinators).map(Peer::node).collect::<Vec<_>>());
        NodeConfig { settings, coordinators, raft }
    }

    fn service(&self, index: u32) -> Peer {
        Peer::node(self.coordinators + index)
    }

    /// Returns the coordinator to which a client's request is redirected. Each retry goes to the next coordinator.
    fn coordinator_of(&self, id: &RequestId) -> Peer {
        Peer::node((id.process + id.attempt) % self.coordinators)
    }

    /// Returns a node's service index, or `None` for a coordinator.
    fn service_index(&self, node: Peer) -> Option<u32> {
        (node.index() as u32).checked_sub(self.coordinators)
    }
}

sim_core::node_kinds! {
    /// A node of the cluster: a coordinator or a service.
    #[derive(Debug)]
    pub enum Member {
        Coordinator(Coordinator),
        Service(Service),
    }
    /// The boot configuration of a `Member`.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

/// The names of the roles, marks and message kinds of this model, and of the Raft servers in replicated coordinators.
const VOCABULARIES: &[Option<Vocabulary>] = &[
    Some(Vocabulary {
        roles: &[],
        marks: &[
            "compensation failed",
            "compensation given up",
            "decision guessed",
            "key expired",
            "order refused",
            "order locked out",
            "repeated event ignored",
            "retry recognised",
            "saga cancelled",
            "transaction aborted",
            "transaction resumed",
            "wrong guess",
        ],
        messages: Message::KINDS,
    }),
    Some(raft::WORDS),
];
const ROLES: [&str; node_enum::count(VOCABULARIES, 0)] = node_enum::join(VOCABULARIES, 0);
const MARKS: [&str; node_enum::count(VOCABULARIES, 1)] = node_enum::join(VOCABULARIES, 1);
const MESSAGES: [&str; node_enum::count(VOCABULARIES, 2)] = node_enum::join(VOCABULARIES, 2);

impl Model for Transactions {
    type Node = Member;
    type Invariants = Invariants;

    const NAME: &'static str = "Transactions";
    const SUMMARY: &'static str =
        "orders that several services carry out together: two-phase commit, sagas, outbox, idempotency keys";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary { roles: &ROLES, marks: &MARKS, messages: &MESSAGES });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        node_count: Some(NodeCount::new(
            "coordinators",
            "Number of coordinators, in place of `cluster.nodes`. Default: 1.",
            1,
        )),
        capabilities: Self::capabilities,
        ..built_in_hooks!(Transactions)
    };

    const SETTINGS: &'static [CommonSetting] = &[CommonSetting::NoReplicas];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        matches!(call, Call::Append(_) | Call::Read)
    }

    /// Timers only get shorter, because `Effects` has a deadline. Safety rests on the `ttl` of idempotency keys.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        vec![
            Knob::scaled("timeout", self.timeout, [0.05, 0.2]),
            Knob::scaled("retry_interval", self.retry_interval, [0.25]),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let shared = Arc::new(NodeConfig::new(self.clone(), cluster));
        groups(cluster, MemberConfig::Coordinator(shared.clone()), |index| {
            MemberConfig::Service((index, shared.clone()))
        })
    }

    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Vec<(Peer, i64)>> {
        Some(backlog::unfinished_orders(nodes))
    }

    fn terminology() -> Terminology {
        let own = Terminology::new()
            .label("prepare", "Prepare")
            .label("commit", "Commit")
            .label("abort", "Abort")
            .label("told", "reply")
            .label("inquire", "inquiry");
        raft::Raft::terminology().labels().fold(own, |own, (kind, label)| own.label(kind, label))
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        view::glance(node, out);
        if out.wants_facts() {
            facts::show(node, out);
        }
        out.text(|| view::text(node));
        out.json(|| view::object(node));
    }
}

impl Transactions {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities {
            sizing: Some(self),
            clients: Some(self),
            shares_lists: true,
            safe_defaults: &["protocol", "in_doubt"],
            ..Capabilities::default()
        }
    }
}

impl Sizing for Transactions {
    fn other_nodes(&self) -> u32 {
        SERVICES
    }
}

impl ClientRules for Transactions {
    /// Every node redirects the requests that it does not serve.
    fn check_clients(&self, _: &Cluster, _: &[ClientConfig]) -> Result<(), ConfigError> {
        Ok(())
    }

    fn key_served_by(&self, cluster: &Cluster, node: u32) -> Option<u64> {
        node.checked_sub(cluster.nodes - SERVICES).map(u64::from)
    }
}

/// Returns the group of the coordinators, and then that of each service.
pub(crate) fn groups<C>(cluster: &Cluster, coordinator: C, service: impl Fn(u32) -> C) -> Vec<NodeGroup<C>> {
    let services = (0..).zip(GROUPS).map(|(index, name)| cluster.group(name, 1, service(index)));
    [cluster.group("n", cluster.nodes - SERVICES, coordinator)].into_iter().chain(services).collect()
}
