//! Databases in a service graph: nodes of other models, each embedded in a node of the graph.
//!
//! An embedded node sees node ids relative to its database, starting at 0.

use std::fmt;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use serde::{Deserialize, Serialize};
use sim_core::__private::{Effect, StateSnapshot};
use sim_core::{
    ClockConfig, Context, Describe, DiskConfig, Node, PayloadItem, Peer, ProcessorConfig, Reply, Request,
    RequestId, SimDuration, SyncId, SyncResult, Terminology, Time,
};

use super::extensions::Extensions;
use crate::interface::capabilities::role_words_of;
use crate::interface::surviving_writes::{Acknowledged, SurvivingWrites};
use crate::interface::{Cluster, Contents, Model, NodeState, StateView, Vocabulary};
use crate::kit::embedding::Embedding;
use crate::services::caller::Ctx;
use crate::services::config::StoreSpec;
use crate::services::message::Message;

/// Generates the enums and dispatch code for the models that can serve as databases.
macro_rules! stores {
    ($($(#[$doc:meta])* $name:ident($model:ty)),+ $(,)?) => {
        /// A database that services can call, with its settings.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
        #[serde(deny_unknown_fields)]
        #[non_exhaustive]
        pub enum Store { $($(#[$doc])* $name($model)),+ }

        /// The boot configuration of an embedded database node.
        pub(crate) enum DbNodeConfig { $($name(<<$model as Model>::Node as Node>::Config)),+ }

        /// An embedded database node.
        #[expect(clippy::large_enum_variant, reason = "a database node is boxed as a whole")]
        pub(crate) enum DbNode { $($name(<$model as Model>::Node)),+ }

        /// A message between the nodes of an embedded database.
        #[derive(Clone, PartialEq, Hash)]
        #[non_exhaustive]
        pub enum DbMessage { $($(#[$doc])* $name(<<$model as Model>::Node as Node>::Message)),+ }

        /// An engine timer of a node in the service graph. It stands for either the node's own earliest timer or a
        /// timer of its embedded database.
        #[derive(Clone, Copy, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum DbTimer {
            /// The earliest timer in the heap of `super::timers`.
            Own,
            $($(#[$doc])* $name(<<$model as Model>::Node as Node>::Timer)),+
        }

        /// The names of the roles, marks and message kinds of the service graph, its brokers and each database model.
        pub(crate) const WORDS: &[Option<Vocabulary>] = &[Some(crate::services::vocabulary::GRAPH_VOCABULARY), Some(crate::services::broker::config::VOCABULARY), $(<$model as Model>::WORDS),+];

        /// The terminologies of all databases.
        pub(crate) fn terminologies() -> Vec<Terminology> {
            vec![$(<$model as Model>::terminology()),+]
        }

        impl Store {
            /// Returns the database's node groups as (number of nodes, configuration).
            fn groups(&self, cluster: &Cluster) -> Vec<(u32, DbNodeConfig)> {
                match self {
                    $(Store::$name(model) => {
                        let groups = model.groups(cluster).into_iter();
                        groups.map(|group| (group.count, DbNodeConfig::$name(group.config))).collect::<Vec<_>>()
                    })+
                }
            }

            /// Returns the number of nodes that the model needs beside its databases, such as sentinels.
            fn other_nodes(&self) -> u32 {
                match self { $(Store::$name(model) => model.capabilities().other_nodes()),+ }
            }

            /// See [`RoleWords`](crate::interface::capabilities::RoleWords).
            pub(crate) fn role_words(&self) -> Vec<(&'static str, &'static str)> {
                match self { $(Store::$name(model) => role_words_of(model)),+ }
            }

            pub(crate) fn has_connections(&self) -> bool {
                match self { $(Store::$name(_) => <$model as Model>::Node::CONNECTIONS),+ }
            }

            pub(crate) fn offers(&self, call: &sim_core::Call) -> bool {
                match self { $(Store::$name(model) => model.offers(call)),+ }
            }

            pub(crate) fn check(&self, cluster: &Cluster) -> Result<(), (String, String)> {
                match self { $(Store::$name(model) => model.validate(cluster)),+ }
            }
        }

        impl DbNode {
            /// Returns the name of the database's model.
            pub(crate) fn product(&self) -> &'static str {
                match self { $(DbNode::$name(_) => stringify!($name)),+ }
            }

            pub(crate) fn boot(settings: &DbNodeConfig, host: &mut DbContext<'_, '_>) -> DbNode {
                match settings {
                    $(DbNodeConfig::$name(config) => DbNode::$name(
                        host.with_context(DbMessage::$name, DbTimer::$name, |ctx| <$model as Model>::Node::boot(config, ctx))
                    )),+
                }
            }

            pub(crate) fn on_message(&mut self, from: Peer, mail: DbMessage, host: &mut DbContext<'_, '_>) {
                match (self, mail) {
                    $((DbNode::$name(node), DbMessage::$name(message)) => {
                        host.with_context(DbMessage::$name, DbTimer::$name, |ctx| node.on_message(from, message, ctx));
                    })+
                    // Unreachable: all nodes of a database belong to the same model.
                    _ => {}
                }
            }

            pub(crate) fn on_timer(&mut self, reminder: DbTimer, host: &mut DbContext<'_, '_>) {
                match (self, reminder) {
                    $((DbNode::$name(node), DbTimer::$name(timer)) => {
                        host.with_context(DbMessage::$name, DbTimer::$name, |ctx| node.on_timer(timer, ctx));
                    })+
                    _ => {}
                }
            }

            pub(crate) fn on_request(&mut self, request: Request, host: &mut DbContext<'_, '_>) {
                match self {
                    $(DbNode::$name(node) => {
                        host.with_context(DbMessage::$name, DbTimer::$name, |ctx| node.on_request(request, ctx));
                    })+
                }
            }

            pub(crate) fn on_synced(&mut self, sync: SyncId, result: SyncResult, host: &mut DbContext<'_, '_>) {
                match self {
                    $(DbNode::$name(node) => {
                        host.with_context(DbMessage::$name, DbTimer::$name, |ctx| node.on_synced(sync, result, ctx));
                    })+
                }
            }

            pub(crate) fn on_disconnect(&mut self, peer: Peer, host: &mut DbContext<'_, '_>) {
                match self {
                    $(DbNode::$name(node) => {
                        host.with_context(DbMessage::$name, DbTimer::$name, |ctx| Node::on_disconnect(node, peer, ctx));
                    })+
                }
            }

            pub(crate) fn on_stop(&mut self, host: &mut DbContext<'_, '_>) -> Option<SimDuration> {
                match self {
                    $(DbNode::$name(node) => host.with_context(DbMessage::$name, DbTimer::$name, |ctx| Node::on_stop(node, ctx))),+
                }
            }

            pub(crate) fn progress(&self) -> u64 {
                match self { $(DbNode::$name(node) => node.progress()),+ }
            }

            /// Returns the client writes that survive in the database's log.
            pub(crate) fn survivors(all: &[(Peer, &DbNode)], at: Time) -> Option<SurvivingWrites> {
                match all.first()?.1 {
                    $(DbNode::$name(_) => <$model as Model>::survivors(all.iter().filter_map(|(peer, guest)| match guest {
                            DbNode::$name(node) => Some((*peer, node)),
                            _ => None,
                        }), at)),+
                }
            }

            /// Returns the objects that the database's nodes store.
            pub(crate) fn held(all: &[(Peer, &DbNode)]) -> Option<Contents> {
                match all.first()?.1 {
                    $(DbNode::$name(_) => {
                        let nodes = all.iter().filter_map(|(peer, guest)| match guest {
                            DbNode::$name(node) => Some((*peer, node)),
                            _ => None,
                        });
                        <$model as Model>::held(nodes)
                    })+
                }
            }

            pub(crate) fn glance(&self, snapshot: &mut StateSnapshot) {
                match self { $(DbNode::$name(node) => <$model as Model>::inspect(NodeState::Up(node), &mut StateView::brief(snapshot))),+ }
            }
        }

        impl DbMessage {
            pub(crate) fn kind(&self) -> &'static str {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::message_kind(message)),+ }
            }

            pub(crate) fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::carries(message, emit)),+ }
            }

            pub(crate) fn refusal(&self) -> Option<DbMessage> {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::refusal(message).map(DbMessage::$name)),+ }
            }

            pub(crate) fn reply_while_paused(&self) -> Option<DbMessage> {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::reply_while_paused(message).map(DbMessage::$name)),+ }
            }

            pub(crate) fn bytes(&self) -> u32 {
                match self { $(DbMessage::$name(message) => <$model as Model>::Node::message_bytes(message)),+ }
            }
        }

        impl fmt::Debug for DbMessage {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self { $(DbMessage::$name(message) => message.fmt(f)),+ }
            }
        }

        impl fmt::Debug for DbTimer {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    DbTimer::Own => ().fmt(f),
                    $(DbTimer::$name(timer) => timer.fmt(f)),+
                }
            }
        }
    };
}

stores! {
    /// A log replicated with Raft.
    Raft(crate::consensus::raft::Raft),
    /// Leaderless quorum replication.
    Quorum(crate::stores::quorum::Quorum),
    /// A primary and its replicas. The last node is the lock service, which services do not call.
    Replication(crate::stores::primary_backup::Replication),
    /// Multi-Paxos.
    Paxos(crate::consensus::paxos::Paxos),
    /// Zab.
    Zab(crate::consensus::zab::Zab),
    /// Chain replication. The last node is the master, which services do not call.
    Chain(crate::stores::chain::Chain),
    /// Byzantine agreement (PBFT). Services call the nodes listed after the replicas, which run the PBFT client.
    Pbft(crate::consensus::pbft::Pbft),
    /// A single server.
    Solo(crate::stores::solo::Solo),
    /// PostgreSQL under Patroni. One more node is its DCS.
    Patroni(crate::Patroni),
    /// Redis with Sentinel. The sentinels are further nodes. Services ask them for the primary.
    Sentinel(crate::Sentinel),
    /// etcd.
    Etcd(crate::Etcd),
    /// ZooKeeper.
    ZooKeeper(crate::ZooKeeper),
}

impl Store {
    /// Returns whether the model is the preset of a product, with planned stops and connections to its callers.
    pub(crate) fn is_preset(&self) -> bool {
        matches!(self, Store::Patroni(_) | Store::Sentinel(_) | Store::Etcd(_) | Store::ZooKeeper(_))
    }
}

impl StoreSpec {
    /// Returns the number of nodes, with those that a preset adds to its databases.
    pub(crate) fn node_count(&self) -> u32 {
        self.nodes.saturating_add(if self.model.is_preset() { self.model.other_nodes() } else { 0 })
    }

    /// Returns the database's nodes as a separate cluster. CPU, disk and clock are placeholders, because the graph's
    /// machines provide them.
    pub(crate) fn machines(&self) -> Cluster {
        Cluster {
            nodes: self.node_count(),
            processor: ProcessorConfig::default(),
            disk: DiskConfig::INSTANT,
            clock: ClockConfig::default(),
            places: self.places.clone(),
        }
    }
}

/// The runtime configuration and shared state of an embedded database.
pub struct EmbeddedDb {
    groups: Vec<(u32, DbNodeConfig)>,
    /// The nodes that services call.
    pub(crate) entry_nodes: Range<u32>,
    /// Whether the database's nodes react to connection resets.
    pub(crate) has_connections: bool,
    /// See [`Store::is_preset`].
    pub(crate) is_preset: bool,
    /// The writes that the database has acknowledged to services.
    acknowledged: Mutex<Vec<Acknowledged>>,
    /// Set when the graph is compiled, if any call needs them.
    pub(in crate::services) extensions: OnceLock<Extensions>,
}

impl fmt::Debug for EmbeddedDb {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Lodgings of {:?}", self.entry_nodes)
    }
}

impl EmbeddedDb {
    pub(crate) fn new(store: &Store, cluster: &Cluster) -> EmbeddedDb {
        let groups = store.groups(cluster);
        let first = groups.first().map_or(0, |(count, _)| *count);
        let calls_last_nodes = matches!(store, Store::Pbft(_) | Store::Sentinel(_));
        let doors = if calls_last_nodes { first..cluster.nodes } else { 0..first };
        let has_connections = store.has_connections();
        EmbeddedDb {
            groups,
            entry_nodes: doors,
            has_connections,
            is_preset: store.is_preset(),
            acknowledged: Mutex::default(),
            extensions: OnceLock::new(),
        }
    }

    /// Returns the number of database nodes.
    pub(crate) fn size(&self) -> usize {
        self.groups.iter().map(|(count, _)| *count as usize).sum()
    }

    /// Locks and returns the writes that the database has acknowledged to services.
    pub(crate) fn acknowledged(&self) -> MutexGuard<'_, Vec<Acknowledged>> {
        self.acknowledged.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the boot configuration of the database node with this index.
    pub(crate) fn settings(&self, node: u32) -> Option<&DbNodeConfig> {
        let mut end = 0;
        let found = self.groups.iter().find(|(count, _)| {
            end += count;
            node < end
        });
        found.map(|(_, settings)| settings)
    }
}

/// The context of an embedded database node. Translates between database node ids and graph node ids.
pub(crate) struct DbContext<'c, 'w> {
    pub(crate) ctx: &'c mut Ctx<'w>,
    /// Graph index of the database's first node.
    pub(crate) first: u32,
    /// Client replies that the embedded node has produced.
    pub(crate) replies: Vec<(RequestId, Reply)>,
}

impl DbContext<'_, '_> {
    fn with_context<M, T, R>(
        &mut self,
        mail: fn(M) -> DbMessage,
        reminder: fn(T) -> DbTimer,
        act: impl FnOnce(&mut Context<'_, M, T>) -> R,
    ) -> R {
        let (first, mut inner) = (self.first, Embedding::default());
        let result = inner.run_as(Peer::node(self.ctx.me().index() as u32 - first), self.ctx, act);
        let sent = |message| Message::Mail(Box::new(mail(message)));
        inner.intercept(self.ctx, (sent, reminder), |effect, _| match effect {
            Effect::Reply { id, reply } => {
                self.replies.push((id, reply));
                None
            }
            Effect::Send { to, message } => {
                Some(Effect::Send { to: Peer::node(first + to.index() as u32), message })
            }
            other => Some(other),
        });
        result
    }
}
