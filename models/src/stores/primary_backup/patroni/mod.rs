//! The preset [`Patroni`]: PostgreSQL under Patroni, with Patroni's setting names and defaults.
//!
//! | module | contents |
//! |---|---|
//! | `config` | the settings, and the list of what is modeled |
//! | `dcs`, `dcs_client` | etcd with Patroni's keys; requests to it, with their retries |
//! | `postgres` | a database with replication connections |
//! | `agent` | the state of a member; its REST API |
//! | `cycle` | Patroni's loop: the leader race, promotion, demotion and failsafe mode |
//! | `synchronous` | the choice of synchronous standbys |
//! | `shutdown` | fast shutdown and the planned stop |

mod agent;
mod config;
mod cycle;
mod dcs;
mod dcs_client;
mod message;
mod postgres;
mod shutdown;
mod synchronous;

use std::sync::Arc;

use sim_core::nodes::Hosting;
use sim_core::{
    Call, ConfigError, Context, EpochName, NodeGroup, Peer, RoleClass, SimDuration, Terminology, Time,
};

use super::config::{Commit, Fencing, Replication};
use super::database::{Database, NodeConfig};
use super::view;
use crate::interface::capabilities::{
    Capabilities, Infrastructure, RoleWords, Sizing, StartUpWait, own_names,
};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::ignored::{IgnoredSetting, Ignores};
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{Cluster, Knob, Model, NodeCount, NodeState, Replicas, StateView, Vocabulary};
use agent::Agent;
pub use config::Patroni;
use dcs::{Dcs, Keys};
use message::{Message, Timer};

const SECOND: SimDuration = SimDuration::secs(1);

type Ctx<'a> = Context<'a, Message, Timer>;

sim_core::node_kinds! {
    /// A node of a Patroni cluster.
    pub enum PatroniNode {
        /// Patroni and PostgreSQL.
        Member(Agent),
        /// The etcd cluster.
        Dcs(Dcs),
    }
    /// Boot configuration for each kind of `PatroniNode`.
    pub enum PatroniNodeConfig;
    messages Message, timers Timer;
}

impl PatroniNode {
    fn database(&self) -> Option<&Database> {
        if let PatroniNode::Member(agent) = self { Some(&agent.postgres.database) } else { None }
    }
}

impl Model for Patroni {
    type Node = PatroniNode;
    type Invariants = ();

    const NAME: &'static str = "Patroni";
    const SUMMARY: &'static str = "PostgreSQL under Patroni 3.0 with etcd, with Patroni's names and defaults";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["primary", "replica"],
        marks: &[
            "DCS request failed",
            "demoted",
            "disk failed",
            "handed over",
            "kept by failsafe",
            "lags too far to promote",
            "leader key expired",
            "log refused",
            "log rewound",
            "no synchronous standby",
            "not allowed to promote",
            "promoted",
            "replication timed out",
            "synchronous standby chosen",
        ],
        messages: Message::KINDS,
    });

    const REPLICATED: bool = true;
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|node| node.database().map(|database| database.log.end())),
        node_count: Some(NodeCount::DATABASES),
        capabilities: Self::capabilities,
        start_up_wait: Self::start_up_wait,
        ..built_in_hooks!(Patroni)
    };

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn doubtful(&self) -> Option<(&'static str, String)> {
        self.warning()
    }

    fn memory(&self, cluster: &Cluster) -> u64 {
        // Each member keeps a copy of all member keys.
        cluster.squared(64)
    }

    fn offers(&self, call: &Call) -> bool {
        crate::kit::KvStore::offers(call)
    }

    /// `stores/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        // `ttl` stays: without a watchdog, it must outlast a primary's demotion.
        vec![
            Knob::new("loop_wait", [self.loop_wait.div_ceil(5)]),
            Knob::new("retry_timeout", [self.retry_timeout.div_ceil(3)]),
            Knob::new("wal_retrieve_retry_interval", [self.wal_retrieve_retry_interval.div_ceil(10)]),
        ]
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<PatroniNodeConfig>> {
        let databases = cluster.nodes.saturating_sub(1);
        // `commit` applies only while strict mode has no standby to name.
        let commit = Commit::Synchronous { replicas: 1 };
        let settings = Replication { commit, fencing: Fencing::None, ..Replication::default() };
        let member = PatroniNodeConfig::Member((self.clone(), Arc::new(NodeConfig { settings, databases })));
        let dcs = PatroniNodeConfig::Dcs(config::seconds(self.ttl));
        vec![cluster.group("n", databases, member), super::last_node(cluster, "dcs", dcs)]
    }

    fn replicas(nodes: &[(Peer, &PatroniNode)], _: Time) -> Option<Replicas> {
        let databases = nodes.iter().filter_map(|(peer, node)| Some((*peer, node.database()?)));
        Some(view::compare(&databases.collect::<Vec<_>>()))
    }

    fn survivors<'n>(
        nodes: impl Iterator<Item = (Peer, &'n PatroniNode)>,
        _: Time,
    ) -> Option<SurvivingWrites> {
        view::survivors(nodes.filter_map(|(_, node)| node.database()))
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("primary", RoleClass::Leader)
            .role("replica", RoleClass::Follower)
            .epoch(EpochName::View)
            .election_marks(&["promoted"])
            .label("append", "WAL records")
            .label("confirm", "Confirm")
            .label("missing", "WAL request")
            .label("connection", "Replication connection")
            .label("dcs", "DCS")
            .label("api", "REST API")
            .reply("confirm", "append")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(PatroniNode::Member(agent)) => view::show_database(&agent.postgres.database, out),
            NodeState::Up(PatroniNode::Dcs(dcs)) => {
                view::show_lock(dcs.visible.lock(), out);
                for standby in dcs.visible.standbys() {
                    out.item("sync key", standby, "standby");
                }
            }
            NodeState::Down(_, disk) => out.stored(match Keys::on_disk(disk) {
                Some(keys) => view::stored_lock(keys.lock()),
                None => view::on_disk(disk),
            }),
        }
    }
}

impl Patroni {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities {
            sizing: Some(self),
            roles: Some(self),
            infrastructure: Some(self),
            ignores: Some(self),
            is_on_tcp: true,
            ..Capabilities::default()
        }
    }

    fn start_up_wait(&self, timer: &Timer) -> Option<StartUpWait> {
        matches!(timer, Timer::Server).then_some(StartUpWait::Pause)
    }
}

impl Ignores for Patroni {
    fn ignored_settings(&self) -> Vec<IgnoredSetting> {
        let problem = "the strict mode has no effect without the synchronous mode";
        let strict = IgnoredSetting::new("synchronous_mode_strict", problem, "add `synchronous_mode: true`");
        Vec::from_iter((self.synchronous_mode_strict && !self.synchronous_mode).then(|| strict.lapsing()))
    }
}

impl RoleWords for Patroni {
    fn role_words(&self, _: Option<&str>) -> Vec<(&'static str, &'static str)> {
        [
            own_names(Patroni::WORDS),
            vec![("leader", "primary"), ("master", "primary"), ("standby", "replica")],
        ]
        .concat()
    }
}

impl Infrastructure for Patroni {
    fn hosting(&self, cluster: &Cluster) -> Hosting {
        let dcs = vec![Peer::node(cluster.nodes - 1)];
        if cluster.places.len() >= cluster.nodes as usize {
            Hosting { placed: dcs, ..Hosting::default() }
        } else {
            Hosting { replicated: dcs, ..Hosting::default() }
        }
    }
}

impl Sizing for Patroni {
    fn other_nodes(&self) -> u32 {
        1
    }
}
