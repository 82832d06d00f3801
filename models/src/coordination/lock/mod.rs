//! A model of a lock service with leases, workers that share the lock, and a storage node that checks fencing tokens.
//!
//! `config` contains the settings, `worker` uses the lock, `storage` checks the tokens, and `kit::lease`
//! implements the lock.
//!
//! Sources: Gray and Cheriton, "Leases", SOSP'89; Burrows, "The Chubby lock service", OSDI'06; Kleppmann, "How to do
//! distributed locking", 2016; etcd's documentation on leases; Redis's documentation on distributed locks (Redlock).

mod config;
pub(crate) mod message;
pub(crate) mod record;
mod storage;
mod worker;

use sim_core::clients::ClientConfig;
use sim_core::clients::workload::OperationKind;
use sim_core::observers::recording::StateSnapshot;
use sim_core::{ConfigError, Disk, Node, NodeGroup, Peer, RoleClass, Terminology};

use crate::interface::capabilities::{Capabilities, ClientRules, RoleWords, Sizing};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::{
    Cluster, CommonQuantity, CommonSetting, Contents, DiskView, Knob, Model, NodeCount, NodeState, StateView,
    Vocabulary,
};
use crate::kit::lease::{GrantConfig, Lock, Rule, Service, Token, decode_lock};
use crate::kit::wal::peek;
pub use config::{LockService, Purpose};
pub use message::{Message, Timer};
use storage::State;
pub use storage::Storage;
pub use worker::{Worker, WorkerConfig};

sim_core::node_kinds! {
    /// A node of the cluster: a worker, the storage or a lock server.
    pub enum Member {
        /// A node that serves clients while it holds the lock.
        Worker(Worker),
        /// The node that stores the records that the lock protects.
        Storage(Storage),
        /// A server that grants the lock.
        Locks(Service<Message, Timer>),
    }
    /// Boot configuration for each kind of node.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

/// Returns the display name of the lock holder. Workers are the first nodes, so the node index is also the worker
/// number.
fn holder_name(holder: Option<Peer>) -> String {
    holder.map_or_else(|| StateSnapshot::NOBODY.to_string(), |worker| format!("worker{}", worker.index()))
}

fn lock(lock: Lock) -> String {
    format!("  lock held by {}, latest token {}", holder_name(lock.holder), display_token(lock.token))
}

/// Returns the token for display, without the high bits in which a Redlock worker stores its boot count.
fn display_token(token: Token) -> Token {
    token & u64::from(u32::MAX)
}

fn records(state: &State) -> String {
    let mut text = format!("  latest token {}", state.token);
    for (key, record) in &state.records {
        let key = key.map_or_else(|| "the object".to_string(), |key| format!("x{key}"));
        text += &format!("\n  {key}: {}", record.value);
    }
    text
}

impl Model for LockService {
    type Node = Member;
    type Invariants = ();

    const NAME: &'static str = "LockService";
    const SUMMARY: &'static str =
        "a lock under a lease with fencing tokens, workers that share it, and a storage";

    fn quantities(&self) -> &'static [(CommonQuantity, &'static str)] {
        &[(CommonQuantity::LostWrites, "lost_writes")]
    }

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["leader", "follower", "holder", "waiting"],
        marks: &["disk failed", "fenced off", "lease expired", "lock acquired", "lock lost", "log refused"],
        messages: <Member as Node>::MESSAGE_KINDS,
    });
    const HOOKS: ModelHooks<Self> = ModelHooks {
        node_count: Some(NodeCount::new(
            "workers",
            "Number of workers, in place of `cluster.nodes`. Default: 2.",
            2,
        )),
        capabilities: Self::capabilities,
        ..built_in_hooks!(LockService)
    };

    const SETTINGS: &'static [CommonSetting] = &[
        CommonSetting::NoReplicas,
        CommonSetting::Below("refresh", "ttl"),
        CommonSetting::Below("clock_margin", "ttl"),
    ];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        const SHORTER: [f64; 2] = [0.03, 0.1];
        // Without fencing tokens, or when clients hold the lock, safety rests on the length of the lease.
        if !self.fencing || self.purpose == Purpose::Clients {
            return vec![Knob::scaled("refresh", self.refresh, SHORTER)];
        }
        vec![
            Knob::scaled("ttl", self.ttl, SHORTER)
                .with(Knob::scaled("refresh", self.refresh, SHORTER))
                .with(Knob::scaled("clock_margin", self.clock_margin, SHORTER)),
            Knob::scaled("work", self.work, [0.1, 10.0]),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let workers = cluster.nodes.saturating_sub(1 + self.servers);
        let storage = Peer::node(workers);
        let locks: Vec<_> = (workers + 1..cluster.nodes).map(Peer::node).collect();
        let rule = match self.compare_and_set {
            _ if self.servers > 1 => Rule::Independent,
            true => Rule::Compare,
            false => Rule::Put,
        };
        let config = WorkerConfig { settings: self.clone(), storage, locks };
        vec![
            cluster.group("worker", workers, MemberConfig::Worker(config)),
            cluster.group("storage", 1, MemberConfig::Storage(self.fencing)),
            cluster.group("locks", self.servers, MemberConfig::Locks(GrantConfig { ttl: self.ttl, rule })),
        ]
    }

    fn held<'n>(mut nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Contents> {
        nodes.find_map(|(_, member)| {
            let Member::Storage(storage) = member else { return None };
            let records = &storage.state().records;
            Some(records.iter().map(|(key, record)| (*key, vec![record.value.clone()])).collect::<Vec<_>>())
        })
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("leader", RoleClass::Leader)
            .role("follower", RoleClass::Follower)
            .role("holder", RoleClass::LockHolder)
            .role("waiting", RoleClass::Other)
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(node) => {
                node_fields(node, out);
                out.text(|| node_text(node));
                out.json(|| node_json(node));
            }
            NodeState::Down(_, disk) => out.stored(on_disk(disk)),
        }
    }
}

impl LockService {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { sizing: Some(self), clients: Some(self), roles: Some(self), ..Capabilities::default() }
    }
}

impl RoleWords for LockService {
    fn role_words(&self, _: Option<&str>) -> Vec<(&'static str, &'static str)> {
        let (holds, waits) =
            if self.purpose == Purpose::Leadership { ("leader", "follower") } else { ("holder", "waiting") };
        vec![("leader", holds), ("follower", waits), ("holder", holds), ("waiting", waits)]
    }
}

impl Sizing for LockService {
    fn other_nodes(&self) -> u32 {
        self.servers.saturating_add(1)
    }
}

impl ClientRules for LockService {
    fn check_clients(&self, _: &Cluster, clients: &[ClientConfig]) -> Result<(), ConfigError> {
        let (offered, reason): (&[OperationKind], _) = if self.purpose == Purpose::Clients {
            (
                &[OperationKind::Lock, OperationKind::Acquire, OperationKind::Release],
                "workers offer Lock, Acquire and Release",
            )
        } else {
            let offered = &[
                OperationKind::Read,
                OperationKind::Write,
                OperationKind::Cas,
                OperationKind::Increment,
                OperationKind::Decrement,
            ];
            (offered, "workers offer Read, Write, Cas, Increment and Decrement")
        };
        for (i, client) in clients.iter().enumerate() {
            if client.workload.operations.iter().any(|(ask, _)| !offered.contains(ask)) {
                return Err(ConfigError::new(format!("clients[{i}].workload.operations"), reason));
            }
            if self.purpose == Purpose::Clients && client.workload.keys > 0 {
                return Err(ConfigError::new(
                    format!("clients[{i}].workload.keys"),
                    "must be 0: there is one lock",
                ));
            }
        }
        Ok(())
    }
}

/// Describes a node's state in a few lines of text.
fn node_text(node: &Member) -> String {
    match node {
        Member::Locks(service) => lock(service.lock()),
        Member::Storage(storage) => records(storage.state()),
        Member::Worker(worker) => worker.view(),
    }
}

/// Describes a node's state as JSON.
fn node_json(node: &Member) -> serde_json::Value {
    match node {
        Member::Locks(service) => {
            let Lock { token, holder, .. } = service.lock();
            serde_json::json!({ "holder": holder.map(|holder| holder_name(Some(holder))), "token": token })
        }
        Member::Storage(storage) => {
            let State { token, records, .. } = storage.state();
            let name = |key: &Option<sim_core::Key>| key.map_or_else(String::new, |key| key.to_string());
            let values: serde_json::Map<_, _> =
                records.iter().map(|(key, record)| (name(key), record.value.to_string().into())).collect();
            serde_json::json!({ "token": token, "records": values })
        }
        Member::Worker(worker) => {
            let (holds, token) = (worker.lease.is_holder(), worker.lease.token());
            serde_json::json!({ "holds_lock": holds, "token": token, "queue": worker.queue.len() })
        }
    }
}

/// Adds the node's fields to the state shown after each step.
fn node_fields(node: &Member, snapshot: &mut StateSnapshot) {
    match node {
        Member::Locks(service) => {
            snapshot.headline("holder", holder_name(service.lock().holder));
            snapshot.put("token", display_token(service.lock().token));
        }
        Member::Storage(storage) => {
            let state = storage.state();
            snapshot.put("token", display_token(state.token));
            for key in snapshot.keys().to_vec() {
                snapshot.object(
                    key,
                    state.records.get(&key).map(|record| record.value.clone()).unwrap_or_default(),
                );
            }
        }
        Member::Worker(worker) => {
            snapshot.put("has the lock", if worker.lease.is_holder() { "yes" } else { "no" });
            snapshot.put("token", display_token(worker.lease.token()));
            snapshot.put("queue", worker.queue.len());
        }
    }
}

/// Describes the state that a node would recover from this disk.
fn on_disk(disk: &Disk) -> DiskView {
    let (mut state, mut latest) = (State::default(), None);
    let is_sound = peek(disk, |record| match decode_lock(record) {
        Some(lock) => latest = Some(lock),
        None => _ = state.restore(record),
    });
    let text = match latest {
        _ if !is_sound => "  on its disk: refused, something that was durable is damaged".to_string(),
        Some(latest) => lock(latest),
        None => records(&state),
    };
    let json =
        serde_json::json!({ "sound": is_sound, "token": latest.map_or(state.token, |lock| lock.token) });
    DiskView { text, json }
}
