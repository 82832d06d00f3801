//! Primary-replica replication with lease-based failover, modelled on PostgreSQL with Patroni. MySQL's semi-synchronous
//! replication is an option.
//!
//! | module | contents |
//! |---|---|
//! | `config` | the settings |
//! | `kit::replicated_log` | the log, its epochs, and the point where two logs diverge |
//! | `database` | the state of a database; client requests |
//! | `primary` | log streaming, confirmations, replies |
//! | `replica` | copying, replay, rewinding |
//! | `failover` | electing a new primary; the lock itself is in `kit::lease` |
//! | `sentinel` | failover by voting, as in Redis Sentinel |
//! | `patroni` | the preset with Patroni's own settings and loop |
//! | `view` | node state as text and JSON |
//!
//! Sources: Patroni's documentation (dynamic configuration, replication modes, watchdog); PostgreSQL's on
//! `synchronous_standby_names` and `synchronous_commit`; MySQL's on semi-synchronous replication and WL#6355.
//!
//! The log is never compacted, so a replica that lost its disk copies the whole log.

pub(crate) mod config;
mod database;
mod failover;
mod message;
pub mod patroni;
mod primary;
mod replica;
mod sentinel;
mod view;

use std::sync::Arc;

use sim_core::{Call, ConfigError, EpochName, Node, NodeGroup, Peer, RoleClass, Terminology, Time};

use crate::interface::capabilities::{Capabilities, FaultWarnings, Sizing};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{
    Cluster, CommonSetting, Knob, Model, NodeCount, NodeState, Replicas, StateView, Vocabulary,
};
use crate::kit::lease::{GrantConfig, Rule, Service};
use crate::stores::knobs::SOONER;
pub use config::{Commit, Confirm, Fencing, Reads, Replication, WaitPoint};
pub use database::{Database, NodeConfig};
pub use message::{Message, Timer};
pub use sentinel::Sentinel;

sim_core::node_kinds! {
    /// A node of the cluster.
    pub enum Member {
        /// The primary or a replica.
        Database(Database),
        /// The lock service.
        Locks(Service<Message, Timer>),
        /// A sentinel, which monitors the databases and votes on failovers.
        Sentinel(Sentinel),
    }
    /// Boot configuration for each kind of `Member`.
    pub enum MemberConfig;
    messages Message, timers Timer;
}

impl Member {
    fn database(&self) -> Option<&Database> {
        if let Member::Database(database) = self { Some(database) } else { None }
    }
}

/// Returns a group of only the cluster's last node. Zones are assigned round-robin over all nodes, so it gets the zone
/// after that of the node before it.
fn last_node<C>(cluster: &Cluster, name: &str, config: C) -> NodeGroup<C> {
    let mut group = cluster.group(name, 1, config);
    let turn = cluster.nodes.saturating_sub(1) as usize % group.places.len().max(1);
    group.places.rotate_left(turn);
    group
}

impl Model for Replication {
    type Node = Member;
    type Invariants = ();

    const NAME: &'static str = "Replication";
    const SUMMARY: &'static str =
        "a primary database with replicas, and failover by a lease (PostgreSQL under Patroni, MySQL)";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["primary", "replica"],
        marks: &[
            "demoted",
            "disk failed",
            "failover voted",
            "gave up waiting for replicas",
            "handed over",
            "lease expired",
            "log refused",
            "log rewound",
            "promoted",
            "stopped by watchdog",
            "too few replicas",
            "waits for replicas again",
        ],
        messages: <Member as Node>::MESSAGE_KINDS,
    });

    const SETTINGS: &'static [CommonSetting] = &[
        CommonSetting::PartOf("loop_wait", "ttl"),
        CommonSetting::PartOf("retry_timeout", "ttl"),
        CommonSetting::PartOf("safety_margin", "ttl"),
    ];
    const REPLICATED: bool = true;
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|node| node.database().map(|database| database.log.end())),
        node_count: Some(NodeCount::DATABASES),
        capabilities: Self::capabilities,
        ..built_in_hooks!(Replication)
    };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    /// `stores/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        // These two kinds of fencing assume that a pause or a partition is short beside the lease.
        if matches!(self.fencing, Fencing::Loop | Fencing::Replicas { .. }) {
            return Vec::new();
        }
        // The margin keeps its share of the lease, so the watchdog tolerates the same drift.
        vec![
            Knob::scaled("ttl", self.ttl, SOONER)
                .with(Knob::scaled("loop_wait", self.loop_wait, SOONER))
                .with(Knob::scaled("retry_timeout", self.retry_timeout, SOONER))
                .with(Knob::scaled("safety_margin", self.safety_margin, SOONER)),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<MemberConfig>> {
        let databases = cluster.nodes.saturating_sub(self.sentinels.max(1));
        let shared = Arc::new(NodeConfig { settings: self.clone(), databases });
        if self.sentinels > 0 {
            let sentinels = cluster.group("sentinel", self.sentinels, MemberConfig::Sentinel(shared.clone()));
            return vec![cluster.group("n", databases, MemberConfig::Database(shared)), sentinels];
        }
        let locks = MemberConfig::Locks(GrantConfig { ttl: self.ttl, rule: Rule::Compare });
        vec![
            cluster.group("n", databases, MemberConfig::Database(shared)),
            last_node(cluster, "locks", locks),
        ]
    }

    fn replicas(nodes: &[(Peer, &Member)], _: Time) -> Option<Replicas> {
        let databases = nodes.iter().filter_map(|(peer, node)| Some((*peer, node.database()?)));
        Some(view::compare(&databases.collect::<Vec<_>>()))
    }

    fn survivors<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>, _: Time) -> Option<SurvivingWrites> {
        view::survivors(nodes.filter_map(|(_, node)| node.database()))
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("primary", RoleClass::Leader)
            .role("replica", RoleClass::Follower)
            .epoch(EpochName::View)
            .election_marks(&["promoted"])
            .label("append", "Log records")
            .label("confirm", "Confirm")
            .label("missing", "Start replication")
            .label("lease", "Lease")
            .label("poll", "Position request")
            .label("polled", "Position")
            .label("vote", "Vote request")
            .label("voted", "Vote granted")
            .reply("confirm", "append")
            .reply("polled", "poll")
            .reply("voted", "vote")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(Member::Database(database)) => view::show_database(database, out),
            NodeState::Up(Member::Locks(service)) => view::show_lock(service.lock(), out),
            NodeState::Up(Member::Sentinel(sentinel)) => view::show_lock(sentinel.lock(), out),
            NodeState::Down(_, disk) => out.stored(view::on_disk(disk)),
        }
    }
}

impl Replication {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { sizing: Some(self), faults: Some(self), ..Capabilities::default() }
    }
}

impl Sizing for Replication {
    fn other_nodes(&self) -> u32 {
        self.sentinels.max(1)
    }
}

impl FaultWarnings for Replication {
    fn warning(&self, cluster: &Cluster, fault: &sim_core::faults::Fault) -> Option<String> {
        let Commit::Synchronous { replicas } = self.commit else { return None };
        // The primary and the lease service are no replicas.
        let has_spare = cluster.nodes > replicas.saturating_add(2);
        (!has_spare && matches!(fault, sim_core::faults::Fault::Crash(_))).then(|| {
            "writes block while a replica is down, as in Patroni's strict mode. In its plain mode, the primary goes on \
             alone: use `model: Patroni(synchronous_mode: true)`"
                .into()
        })
    }
}
