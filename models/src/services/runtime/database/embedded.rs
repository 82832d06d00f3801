//! Databases in a service graph: nodes of other models, each embedded in a node of the graph.
//!
//! An embedded node sees node ids relative to its database, starting at 0.

use sim_core::nodes::Effect;
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Context, Node, Peer, Reply, Request, RequestId, SimDuration, SyncId, SyncResult, Time};

use crate::interface::capabilities::{StartUpWait, start_up_wait_of};
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{Contents, Model, NodeState, StateView};
use crate::kit::embedding::Embedding;
use crate::services::messages::store::{DbMessage, DbTimer};
use crate::services::messages::{Ctx, Message};
use crate::services::plan::database::{DbNodeConfig, EmbeddedDb};
use crate::services::runtime::timers::Timers;
use crate::services::settings::store::{Store, for_each_store};

macro_rules! nodes {
    ($($(#[$doc:meta])* $name:ident($model:ty)),+ $(,)?) => {
        /// An embedded database node.
        #[expect(clippy::large_enum_variant, reason = "a database node is boxed as a whole")]
        pub(crate) enum DbNode { $($name(<$model as Model>::Node)),+ }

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

        fn start_up_wait(store: &Store, timer: DbTimer) -> Option<StartUpWait> {
            match (store, timer) {
                $((Store::$name(model), DbTimer::$name(timer)) => start_up_wait_of(model, &timer),)+
                _ => None,
            }
        }
    };
}

for_each_store!(nodes);

/// The context of an embedded database node. Translates between database node ids and graph node ids.
pub(crate) struct DbContext<'c, 'w> {
    pub(crate) ctx: &'c mut Ctx<'w>,
    pub(crate) timers: &'c mut Timers,
    pub(crate) db: &'c EmbeddedDb,
    /// Graph index of the database's first node.
    pub(crate) first: u32,
    /// Client replies that the embedded node has produced.
    pub(crate) replies: Vec<(RequestId, Reply)>,
}

impl DbContext<'_, '_> {
    fn with_context<M, T: Copy, R>(
        &mut self,
        mail: fn(M) -> DbMessage,
        reminder: fn(T) -> DbTimer,
        act: impl FnOnce(&mut Context<'_, M, T>) -> R,
    ) -> R {
        let (first, mut inner) = (self.first, Embedding::default());
        let index = self.ctx.me().raw() - first;
        let result = inner.run_as(Peer::node(index), self.ctx, act);
        let sent = |message| Message::Mail(Box::new(mail(message)));
        inner.intercept(self.ctx, (sent, reminder), |effect, ctx| match effect {
            Effect::Reply { id, reply } => {
                self.replies.push((id, reply));
                None
            }
            Effect::Send { to, message } => {
                Some(Effect::Send { to: Peer::node(first + to.index() as u32), message })
            }
            Effect::Arm { timer, after } if self.db.start_up.is_in_progress(ctx.now()) => {
                let wait = start_up_wait(&self.db.spec.model, reminder(timer));
                let after =
                    wait.map_or(after, |wait| self.db.start_up.shorten(wait, after, index, ctx.now()));
                Some(Effect::Arm { timer, after })
            }
            other => Some(other),
        });
        result
    }
}
