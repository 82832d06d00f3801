//! Databases in a service graph: nodes of other models, each embedded in a node of the graph.
//!
//! An embedded node sees node ids relative to its database, starting at 0.

use std::fmt;
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};
use sim_core::carried::Carried;
use sim_core::describe::Describe;
use sim_core::disk::{DiskConfig, SyncId, SyncResult};
use sim_core::lists::CollectVec as _;
use sim_core::node::{Context, Effect, Node, Reply, Request, RequestId};
use sim_core::peer::Peer;
use sim_core::processor::ProcessorConfig;
use sim_core::recording::Glance;
use sim_core::terminology::Terminology;
use sim_core::time::Time;
use sim_core::world::ClockConfig;

use super::caller::Ctx;
use super::config::StoreSpec;
use super::message::Message;
use crate::model::{Cluster, Held, Model, NodeState, StateView, Words};
use crate::survivors::{Acknowledged, Survivors};

/// Generates the enums and dispatch code for the models that can serve as databases.
macro_rules! stores {
    ($($(#[$doc:meta])* $name:ident($model:ty)),+ $(,)?) => {
        /// A database that services can call, with its settings.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
        #[serde(deny_unknown_fields)]
        pub enum Store { $($(#[$doc])* $name($model)),+ }

        /// The boot configuration of an embedded database node.
        pub(super) enum Settings { $($name(<<$model as Model>::Node as Node>::Config)),+ }

        /// An embedded database node.
        pub(super) enum Guest { $($name(<$model as Model>::Node)),+ }

        /// A message between the nodes of an embedded database.
        #[derive(Clone, PartialEq, Hash)]
        pub enum Mail { $($(#[$doc])* $name(<<$model as Model>::Node as Node>::Message)),+ }

        /// An engine timer of a graph node: the node's timer heap, or a timer of its embedded database.
        #[derive(Clone, Copy, PartialEq, Eq, Hash)]
        pub enum Reminder {
            /// The earliest timer in the heap of `super::timers`.
            Own,
            $($(#[$doc])* $name(<<$model as Model>::Node as Node>::Timer)),+
        }

        /// The vocabularies of the service graph and of every database model.
        pub(super) const WORDS: &[Option<Words>] = &[Some(super::words::OWN), $(<$model as Model>::WORDS),+];

        /// The terminologies of all databases.
        pub(super) fn terminologies() -> Vec<Terminology> {
            vec![$(<$model as Model>::terminology()),+]
        }

        impl Store {
            /// Returns the database's node groups as (number of nodes, configuration).
            fn groups(&self, cluster: &Cluster) -> Vec<(u32, Settings)> {
                match self {
                    $(Store::$name(model) => {
                        let groups = model.groups(cluster).into_iter();
                        groups.map(|group| (group.count, Settings::$name(group.config))).collect_vec()
                    })+
                }
            }

            pub(super) fn check(&self, cluster: &Cluster) -> Result<(), (String, String)> {
                match self { $(Store::$name(model) => model.validate(cluster)),+ }
            }
        }

        impl Guest {
            pub(super) fn boot(settings: &Settings, host: &mut Host<'_, '_>) -> Guest {
                match settings {
                    $(Settings::$name(config) => Guest::$name(
                        host.within(Mail::$name, Reminder::$name, |ctx| <$model as Model>::Node::boot(config, ctx))
                    )),+
                }
            }

            pub(super) fn on_message(&mut self, from: Peer, mail: Mail, host: &mut Host<'_, '_>) {
                match (self, mail) {
                    $((Guest::$name(node), Mail::$name(message)) => {
                        host.within(Mail::$name, Reminder::$name, |ctx| node.on_message(from, message, ctx));
                    })+
                    // Unreachable: all nodes of a database belong to the same model.
                    _ => {}
                }
            }

            pub(super) fn on_timer(&mut self, reminder: Reminder, host: &mut Host<'_, '_>) {
                match (self, reminder) {
                    $((Guest::$name(node), Reminder::$name(timer)) => {
                        host.within(Mail::$name, Reminder::$name, |ctx| node.on_timer(timer, ctx));
                    })+
                    _ => {}
                }
            }

            pub(super) fn on_request(&mut self, request: Request, host: &mut Host<'_, '_>) {
                match self {
                    $(Guest::$name(node) => {
                        host.within(Mail::$name, Reminder::$name, |ctx| node.on_request(request, ctx));
                    })+
                }
            }

            pub(super) fn on_synced(&mut self, sync: SyncId, result: SyncResult, host: &mut Host<'_, '_>) {
                match self {
                    $(Guest::$name(node) => {
                        host.within(Mail::$name, Reminder::$name, |ctx| node.on_synced(sync, result, ctx));
                    })+
                }
            }

            pub(super) fn progress(&self) -> u64 {
                match self { $(Guest::$name(node) => node.progress()),+ }
            }

            /// Returns the client writes that survive in the database's log.
            pub(super) fn survivors(all: &[(Peer, &Guest)], at: Time) -> Option<Survivors> {
                match all.first()?.1 {
                    $(Guest::$name(_) => <$model as Model>::survivors(all.iter().filter_map(|(peer, guest)| match guest {
                            Guest::$name(node) => Some((*peer, node)),
                            _ => None,
                        }), at)),+
                }
            }

            /// Returns the objects that the database's nodes store.
            pub(super) fn held(all: &[(Peer, &Guest)]) -> Option<Held> {
                match all.first()?.1 {
                    $(Guest::$name(_) => {
                        let nodes = all.iter().filter_map(|(peer, guest)| match guest {
                            Guest::$name(node) => Some((*peer, node)),
                            _ => None,
                        });
                        <$model as Model>::held(nodes)
                    })+
                }
            }

            pub(super) fn glance(&self, glance: &mut Glance) {
                match self { $(Guest::$name(node) => <$model as Model>::inspect(NodeState::Up(node), &mut StateView::brief(glance))),+ }
            }
        }

        impl Mail {
            pub(super) fn kind(&self) -> &'static str {
                match self { $(Mail::$name(message) => <$model as Model>::Node::message_kind(message)),+ }
            }

            pub(super) fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
                match self { $(Mail::$name(message) => <$model as Model>::Node::carries(message, tell)),+ }
            }

            pub(super) fn bytes(&self) -> u32 {
                match self { $(Mail::$name(message) => <$model as Model>::Node::message_bytes(message)),+ }
            }
        }

        impl fmt::Debug for Mail {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self { $(Mail::$name(message) => message.fmt(f)),+ }
            }
        }

        impl fmt::Debug for Reminder {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    Reminder::Own => ().fmt(f),
                    $(Reminder::$name(timer) => timer.fmt(f)),+
                }
            }
        }
    };
}

stores! {
    /// A log replicated with Raft.
    Raft(crate::raft::Raft),
    /// Leaderless quorum replication.
    Quorum(crate::quorum::Quorum),
    /// A primary and its replicas. The last node is the lock service, which services do not call.
    Replication(crate::replication::Replication),
    /// Multi-Paxos.
    Paxos(crate::paxos::Paxos),
    /// Zab.
    Zab(crate::zab::Zab),
    /// Chain replication. The last node is the master, which services do not call.
    Chain(crate::chain::Chain),
    /// Byzantine agreement (PBFT). Services call the nodes listed after the replicas, which run the PBFT client.
    Pbft(crate::pbft::Pbft),
    /// A single server.
    Solo(crate::solo::Solo),
}

impl StoreSpec {
    /// Returns the database's nodes as a separate cluster. CPU, disk and clock are placeholders, because the graph's
    /// machines provide them.
    pub(super) fn machines(&self) -> Cluster {
        Cluster {
            nodes: self.nodes,
            processor: ProcessorConfig::default(),
            disk: DiskConfig::INSTANT,
            clock: ClockConfig::default(),
            places: self.places.clone(),
        }
    }
}

/// The runtime configuration and shared state of an embedded database.
pub struct Lodgings {
    groups: Vec<(u32, Settings)>,
    /// The nodes that services call.
    pub(super) doors: Range<u32>,
    /// The writes that the database has acknowledged to services.
    acknowledged: Mutex<Vec<Acknowledged>>,
}

impl fmt::Debug for Lodgings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Lodgings of {:?}", self.doors)
    }
}

impl Lodgings {
    pub(super) fn new(store: &Store, cluster: &Cluster) -> Lodgings {
        let groups = store.groups(cluster);
        let first = groups.first().map_or(0, |(count, _)| *count);
        let doors = if matches!(store, Store::Pbft(_)) { first..cluster.nodes } else { 0..first };
        Lodgings { groups, doors, acknowledged: Mutex::default() }
    }

    /// Returns the number of database nodes.
    pub(super) fn size(&self) -> usize {
        self.groups.iter().map(|(count, _)| *count as usize).sum()
    }

    /// Locks and returns the writes that the database has acknowledged to services.
    pub(super) fn acknowledged(&self) -> MutexGuard<'_, Vec<Acknowledged>> {
        self.acknowledged.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the boot configuration of the database node with this index.
    pub(super) fn settings(&self, node: u32) -> Option<&Settings> {
        let mut end = 0;
        let found = self.groups.iter().find(|(count, _)| {
            end += count;
            node < end
        });
        found.map(|(_, settings)| settings)
    }
}

/// The context of an embedded database node. Translates between database node ids and graph node ids.
pub(super) struct Host<'c, 'w> {
    pub(super) ctx: &'c mut Ctx<'w>,
    /// Graph index of the database's first node.
    pub(super) first: u32,
    /// Client replies that the embedded node has produced.
    pub(super) replies: Vec<(RequestId, Reply)>,
}

impl Host<'_, '_> {
    fn within<M, T, R>(
        &mut self,
        mail: fn(M) -> Mail,
        reminder: fn(T) -> Reminder,
        act: impl FnOnce(&mut Context<'_, M, T>) -> R,
    ) -> R {
        let (first, mut effects) = (self.first, Vec::new());
        let me = Peer::node(self.ctx.me().index() as u32 - first);
        let result = self.ctx.host(me, &mut effects, act);
        for effect in effects {
            let sent = |message| Message::Mail(Box::new(mail(message)));
            match effect {
                Effect::Reply { id, reply } => self.replies.push((id, reply)),
                Effect::Send { to, message } => {
                    self.ctx.send(Peer::node(first + to.index() as u32), sent(message))
                }
                other => self.ctx.pass(other.turn(sent, reminder)),
            }
        }
        result
    }
}
