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
//! | `view` | a node's state as text and JSON |
//!
//! Sources: Gray & Lamport, "Consensus on Transaction Commit" (2006), on two-phase commit and coordinators that block;
//! Garcia-Molina & Salem, "Sagas" (SIGMOD 1987); Richardson's patterns "Saga" and "Transactional outbox"
//! (microservices.io); Stripe's API reference on idempotent requests.

mod backlog;
pub mod config;
mod coordinator;
pub mod invariants;
mod ledger;
pub mod message;
mod service;
mod view;

use std::sync::Arc;

use sim_core::kinds;
use sim_core::lists::CollectVec as _;
use sim_core::node::RequestId;
use sim_core::peer::Peer;
use sim_core::value::Call;
use sim_core::world::NodeGroup;

use self::config::SERVICES;
pub use self::config::{Answers, IdempotencyKeys, Protocol, Publish, Stored, Transactions};
pub use self::coordinator::Coordinator;
pub use self::invariants::Invariants;
pub use self::message::{Message, Timer};
pub use self::service::Service;
use crate::model::{Cluster, Model, NodeState, StateView, Words};
use crate::raft::{self, RaftConfig};

/// The configuration that all nodes share.
#[derive(Debug)]
pub struct Shared {
    pub settings: Transactions,
    /// Number of coordinators, which are the first nodes of the cluster. The services follow them.
    pub coordinators: u32,
    /// Raft configuration for replicated coordinators.
    raft: Arc<RaftConfig>,
}

impl Shared {
    /// Returns the node of the service with this index.
    fn service(&self, place: u32) -> Peer {
        Peer::node(self.coordinators + place)
    }

    /// Returns the coordinator to redirect a client's attempt to. Successive attempts rotate through the coordinators.
    fn coordinator_of(&self, id: &RequestId) -> Peer {
        Peer::node((id.process + id.attempt) % self.coordinators)
    }

    /// Returns a node's service index, or `None` for a coordinator.
    fn place(&self, node: Peer) -> Option<u32> {
        (node.index() as u32).checked_sub(self.coordinators)
    }
}

sim_core::node_kinds! {
    /// A node of the cluster: a coordinator or a service.
    pub enum Member {
        Coordinator(Coordinator),
        Service(Service),
    }
    /// The boot configuration of a `Member`.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

/// The vocabularies of this model and of the Raft servers in replicated coordinators.
const KINDS: &[Option<Words>] = &[
    Some(Words {
        roles: &[],
        marks: &[
            "compensation failed",
            "compensation given up",
            "key expired",
            "order refused",
            "order locked out",
            "repeated event ignored",
            "retry recognised",
            "saga cancelled",
            "transaction aborted",
            "transaction resumed",
        ],
        messages: Message::KINDS,
    }),
    Some(raft::WORDS),
];
const ROLES: [&str; kinds::count(KINDS, 0)] = kinds::join(KINDS, 0);
const MARKS: [&str; kinds::count(KINDS, 1)] = kinds::join(KINDS, 1);
const MESSAGES: [&str; kinds::count(KINDS, 2)] = kinds::join(KINDS, 2);

impl Model for Transactions {
    type Node = Member;
    type Invariants = Invariants;

    const NAME: &'static str = "Transactions";
    const SUMMARY: &'static str =
        "orders that several services carry out together: two-phase commit, sagas, outbox, idempotency keys";

    const WORDS: Option<Words> = Some(Words { roles: &ROLES, marks: &MARKS, messages: &MESSAGES });

    fn validate(&self, cluster: &Cluster) -> Result<(), (String, String)> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        matches!(call, Call::Append(_) | Call::Read)
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let coordinators = cluster.nodes - SERVICES;
        let raft = raft::hosted::config((0..coordinators).map(Peer::node).collect_vec());
        let shared = Arc::new(Shared { settings: self.clone(), coordinators, raft });
        let service = |(place, name): (u32, &str)| {
            cluster.group(name, 1, MemberConfig::Service((place, shared.clone())))
        };
        let services = (0..).zip(["orders", "payments", "stock"]).map(service);
        let first = cluster.group("n", coordinators, MemberConfig::Coordinator(shared.clone()));
        [first].into_iter().chain(services).collect_vec()
    }

    fn backlog<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Vec<(Peer, i64)>> {
        Some(backlog::of(nodes))
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        let NodeState::Up(node) = state else { return };
        view::glance(node, out);
        out.text(|| view::text(node));
        out.json(|| view::object(node));
    }

    crate::frozen::views::deprecated_views!();
}
