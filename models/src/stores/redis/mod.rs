//! Redis with Sentinel, with the settings, timers and rules of Redis 7.0.15. [`Sentinel`] lists the sources and limits.
//!
//! | module | contents |
//! |---|---|
//! | `config` | the settings |
//! | `server`, `replication` | a Redis server, and the links between servers |
//! | `monitor`, `instance` | a sentinel, and its record of each other node |
//! | `failover` | the sentinels' election, and the promotion of a replica |
//! | `tcp` | retransmissions after a partition |

mod config;
mod failover;
mod instance;
mod message;
mod monitor;
mod replication;
mod server;
mod tcp;

use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{
    Call, ConfigError, EpochName, Node, NodeGroup, PayloadItem, Peer, Request, RoleClass, SimDuration,
    SyncId, SyncResult, Terminology, Time,
};

use super::copies::{compare_copies, show_copies};
use crate::interface::capabilities::{Capabilities, RoleWords, Sizing, own_names};
use crate::interface::hooks::{ModelHooks, built_in_hooks};
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{
    Cluster, CommonSetting, Delays, Knob, Model, NodeCount, NodeState, Replicas, StateView, Vocabulary,
};
use crate::kit::KvStore;
use crate::kit::replicated_log::Position;
use config::NodeConfig;
pub use config::{AppendFsync, Sentinel};
use instance::Instance;
use message::{Ctx, Message, Timer};
use monitor::Monitor;
use server::Server;

/// A node of the cluster.
#[derive(Debug)]
pub enum Member {
    Server(Box<Server>),
    Sentinel(Box<Monitor>),
}

impl Member {
    fn server(&self) -> Option<&Server> {
        if let Member::Server(server) = self { Some(server) } else { None }
    }
}

impl Node for Member {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;

    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::LASTING);

    fn boot(config: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Member {
        if config.is_server(ctx.me()) {
            Member::Server(Box::new(Server::boot(config, ctx)))
        } else {
            Member::Sentinel(Box::new(Monitor::boot(config, ctx)))
        }
    }

    fn first_contact(config: &Arc<NodeConfig>) -> u32 {
        config.servers
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match self {
            Member::Server(server) => server.on_message(from, message, ctx),
            Member::Sentinel(monitor) => monitor.on_message(from, message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match self {
            Member::Server(server) => server.on_timer(timer, ctx),
            Member::Sentinel(monitor) => monitor.tick(ctx),
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        match self {
            Member::Server(server) => server.on_request(request, ctx),
            Member::Sentinel(monitor) => ctx.reply(request.id, monitor.locate_primary()),
        }
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        match self {
            Member::Server(server) => server.on_synced(sync, result, ctx),
            Member::Sentinel(monitor) => monitor.on_synced(sync, result, ctx),
        }
    }

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        self.on_message(peer, Message::Closed, ctx);
    }

    fn refusal(message: &Message) -> Option<Message> {
        matches!(message, Message::Ping).then_some(Message::Closed)
    }

    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        Some(if let Member::Server(server) = self { server.on_stop(ctx) } else { SimDuration::ZERO })
    }

    fn progress(&self) -> u64 {
        self.server().map_or(0, |server| server.log.end())
    }

    fn message_bytes(message: &Message) -> u32 {
        message.entries().iter().fold(48, |sum, entry| sum.saturating_add(entry.bytes()))
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        let commands = message.entries().iter().filter_map(|entry| entry.command.as_ref());
        commands.for_each(|command| command.carries(emit));
    }
}

/// Returns the server whose data the cluster keeps: the primary of the latest failover, or else its best replica.
fn authority<'n>(nodes: impl Iterator<Item = &'n Member>) -> Option<&'n Server> {
    let rank = |server: &&Server| (server.epoch, server.upstream.is_none(), server.log.end());
    nodes.filter_map(Member::server).max_by_key(rank)
}

impl Model for Sentinel {
    type Node = Member;
    type Invariants = ();

    const NAME: &'static str = "Sentinel";
    const SUMMARY: &'static str = "Redis with Sentinel: failover by votes, with Redis's names and defaults";

    const WORDS: Option<Vocabulary> = Some(Vocabulary {
        roles: &["primary", "replica", "sentinel"],
        marks: &[
            "demoted",
            "disk failed",
            "failover attempted",
            "failover ended",
            "full resync",
            "leader elected",
            "log refused",
            "no good replica",
            "not elected",
            "objectively down",
            "promoted",
            "promotion timed out",
            "subjectively down",
            "tilt",
            "too few replicas",
            "writes discarded",
        ],
        messages: Message::KINDS,
    });

    const REPLICATED: bool = true;
    const HOOKS: ModelHooks<Self> = ModelHooks {
        position: Some(|node| node.server().map(|server| server.log.end())),
        node_count: Some(NodeCount::SERVERS),
        capabilities: Self::capabilities,
        ..built_in_hooks!(Sentinel)
    };

    const SETTINGS: &'static [CommonSetting] = &[CommonSetting::AtMost("quorum", "sentinels")];

    fn check_settings(&self, cluster: &Cluster) -> Result<(), ConfigError> {
        self.check(cluster.nodes)
    }

    fn memory(&self, cluster: &Cluster) -> u64 {
        u64::from(self.sentinels) * u64::from(cluster.nodes) * size_of::<Instance>() as u64
    }

    fn time_passes(&self, _: &Delays) -> bool {
        false
    }

    fn offers(&self, call: &Call) -> bool {
        KvStore::offers(call)
    }

    /// `stores/knobs.rs` says which settings are left out, and why.
    fn knobs(&self, _: &Cluster) -> Vec<Knob> {
        let mut knobs = vec![Knob::new("parallel_syncs", [1, 5]), Knob::new("repl_diskless_sync_delay", [0])];
        // With `min-replicas-to-write`, safety rests on the primary stopping before the sentinels replace it.
        if self.min_replicas_to_write == 0 {
            knobs.push(
                Knob::new("down_after_milliseconds", [self.down_after_milliseconds.div_ceil(4)])
                    .with(Knob::new("failover_timeout", [self.failover_timeout.div_ceil(4)])),
            );
        }
        knobs
    }

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<Arc<NodeConfig>>> {
        let servers = cluster.nodes.saturating_sub(self.sentinels);
        let config = Arc::new(NodeConfig { settings: self.clone(), servers });
        vec![cluster.group("n", servers, config.clone()), cluster.group("sentinel", self.sentinels, config)]
    }

    fn replicas(nodes: &[(Peer, &Member)], _: Time) -> Option<Replicas> {
        let Some(newest) = authority(nodes.iter().map(|(_, node)| *node)) else {
            return Some(Replicas::default());
        };
        let stores: Vec<_> =
            nodes.iter().filter_map(|(peer, node)| Some((*peer, &node.server()?.store))).collect();
        Some(compare_copies(&newest.store, &stores, newest.config.servers))
    }

    fn survivors<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>, _: Time) -> Option<SurvivingWrites> {
        let writes = authority(nodes.map(|(_, node)| node))?.log.writes().collect();
        Some(SurvivingWrites { writes, acknowledged: None })
    }

    fn terminology() -> Terminology {
        Terminology::new()
            .role("primary", RoleClass::Leader)
            .role("replica", RoleClass::Follower)
            .role("sentinel", RoleClass::Other)
            .epoch(EpochName::Epoch)
            .election_marks(&["promoted"])
            .label("is down", "Is the primary down?")
            .label("report", "INFO reply")
            .reply("pong", "ping")
            .reply("report", "info")
            .reply("opinion", "is down")
            .reply("ok", "replicaof")
            .reply("resync", "psync")
    }

    fn inspect(state: NodeState<'_, Self>, out: &mut StateView<'_>) {
        match state {
            NodeState::Up(Member::Server(server)) => {
                out.put("role", server.role());
                out.put("offset", server.log.end());
                if let Some(upstream) = &server.upstream {
                    out.put("follows", upstream.primary);
                    out.put("link", if upstream.is_up() { "up" } else { "down" });
                }
                for key in out.keys().to_vec() {
                    out.object(key, server.store.get(key));
                }
                show_copies(
                    &server.store,
                    Some(Position { epoch: server.epoch, index: server.log.end() }),
                    out,
                );
            }
            NodeState::Up(Member::Sentinel(monitor)) => {
                out.headline("primary", monitor.announced_primary());
                out.put("epoch", monitor.current_epoch);
                out.put("state", monitor.activity());
            }
            NodeState::Down(..) => {}
        }
    }
}

impl Sentinel {
    fn capabilities(&self) -> Capabilities<'_> {
        Capabilities { sizing: Some(self), roles: Some(self), is_on_tcp: true, ..Capabilities::default() }
    }
}

impl RoleWords for Sentinel {
    fn role_words(&self, _: Option<&str>) -> Vec<(&'static str, &'static str)> {
        [own_names(Sentinel::WORDS), vec![("master", "primary"), ("slave", "replica")]].concat()
    }
}

impl Sizing for Sentinel {
    fn other_nodes(&self) -> u32 {
        self.sentinels
    }
}
