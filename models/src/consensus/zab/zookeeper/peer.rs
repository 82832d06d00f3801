//! A ZooKeeper server: its cycle of election and role (`QuorumPeer.run`), and the embedded Zab server.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::nodes::hooks::NodeHooks;
use sim_core::nodes::{Connections, Effect};
use sim_core::{Context, Node, PayloadItem, Peer, Reply, Request, SyncId, SyncResult};

use super::config::ZooKeeper;
use super::connection::Connection;
use super::election::Election;
use super::message::{Message, Timer};
use crate::consensus::zab::message::Candidate;
use crate::consensus::zab::server::{self, Role};
use crate::consensus::zab::{self, NodeConfig, Server};
use crate::kit::embedding::{Embedding, never};
use crate::kit::replicated_log::Position;

/// The configuration that all servers share.
#[derive(Debug)]
pub struct PeerConfig {
    pub(super) settings: ZooKeeper,
    pub(super) server: Arc<NodeConfig>,
}

/// A ZooKeeper server.
#[derive(Debug)]
pub struct QuorumPeer {
    pub(super) shared: Arc<PeerConfig>,
    /// Its role is `Looking` in every stage but `Running`.
    pub(super) server: Server,
    pub(super) stage: Stage,
    /// The current election round, or the round that chose the leader.
    pub(super) round: u64,
    /// This server's vote in `round`.
    pub(super) vote: Candidate,
    pub(super) election: Election,
    /// A follower's connection to the leader, or the leader's connections to its followers.
    pub(super) connections: BTreeMap<Peer, Connection>,
    /// Number of connections that this process has opened.
    pub(super) opened: u32,
    /// Number of a follower's attempts to connect, or of a leader's pings, in the current role.
    pub(super) attempts: u64,
    effects: Embedding<zab::Message, zab::Timer>,
}

/// The stages through which a server cycles.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    Looking,
    /// The server sets up its role. A leader does not listen yet.
    Starting,
    Running,
    /// The server shuts down its role. It still reports the old leader to looking servers.
    Stopping,
}

pub(super) type Ctx<'a> = Context<'a, Message, Timer>;

impl Node for QuorumPeer {
    type Config = Arc<PeerConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;
    const ONE_TOKEN: bool = true;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::RESETS_ONLY);

    fn boot(shared: &Arc<PeerConfig>, ctx: &mut Ctx<'_>) -> QuorumPeer {
        let mut effects = Embedding::default();
        let server = effects.run(ctx, |ctx| Server::boot(&shared.server, ctx));
        let mut peer = QuorumPeer {
            shared: shared.clone(),
            vote: server.candidacy(),
            server,
            stage: Stage::Looking,
            round: 0,
            election: Election::default(),
            connections: BTreeMap::new(),
            opened: 0,
            attempts: 0,
            effects,
        };
        peer.pass_effects(ctx);
        peer.look_for_leader(ctx);
        peer
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Vote(notification) => self.on_notification(from, notification, ctx),
            Message::Segment { connection, ack, data } => self.on_segment(from, connection, ack, data, ctx),
            Message::Close { connection } => self.on_close(from, connection, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Poll => self.on_poll(ctx),
            Timer::RoleChange if self.stage == Stage::Starting => self.start_role(ctx),
            Timer::RoleChange => self.look_for_leader(ctx),
            Timer::Connect => self.connect(ctx),
            Timer::InitLimit => self.stop_role(ctx),
            Timer::Ping => self.ping(ctx),
            Timer::Silence(peer) => self.disconnect(peer, ctx),
            Timer::Retransmit(peer) | Timer::Ack(peer) => match self.connections.get_mut(&peer) {
                Some(connection) if timer == Timer::Ack(peer) => connection.acknowledge(ctx),
                Some(connection) => connection.retransmit(ctx),
                None => {}
            },
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let seen = request.token.as_deref().and_then(Position::from_token);
        if self.server.serves() && seen.is_some_and(|seen| seen > self.server.last_delivered()) {
            ctx.mark("client refused");
            return ctx.reply(request.id, Reply::Redirect(None));
        }
        self.drive(ctx, |server, ctx| server.on_request(request, ctx));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.drive(ctx, |server, ctx| server.on_synced(sync, result, ctx));
    }

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        self.disconnect(peer, ctx);
    }

    fn refusal(message: &Message) -> Option<Message> {
        match message {
            Message::Segment { connection, data: Some((_, zab::Message::CEpoch { .. })), .. } => {
                Some(Message::Close { connection: *connection })
            }
            _ => None,
        }
    }

    fn progress(&self) -> u64 {
        self.server.progress()
    }

    fn message_bytes(message: &Message) -> u32 {
        message.payload().map_or(48, zab::Message::bytes)
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        if let Some(payload) = message.payload() {
            payload.carries(emit);
        }
    }
}

impl QuorumPeer {
    /// Runs a handler of the embedded server, and reacts if it has advanced as a leader or given up its role.
    pub(super) fn drive(
        &mut self,
        ctx: &mut Ctx<'_>,
        handler: impl FnOnce(&mut Server, &mut server::Ctx<'_>),
    ) {
        let step = self.leader_step();
        self.effects.run(ctx, |ctx| handler(&mut self.server, ctx));
        self.pass_effects(ctx);
        if self.stage == Stage::Running && matches!(self.server.role, Role::Looking(_)) {
            self.shut_down(ctx);
        } else if self.leader_step() > step {
            self.on_leader_step(ctx);
        }
    }

    /// Emits the embedded server's effects, except for its votes and timers.
    fn pass_effects(&mut self, ctx: &mut Ctx<'_>) {
        self.effects.intercept(ctx, (never, never), |effect, ctx| {
            match effect {
                Effect::Send { message: zab::Message::Vote { .. }, .. }
                | Effect::Arm { .. }
                | Effect::Disarm { .. } => {}
                Effect::Send { to, message } => {
                    let connection = self.connections.get_mut(&to)?;
                    if let zab::Message::Propose { after, entries, .. } = &message {
                        connection.proposals.push_back((after + entries.len() as u64, ctx.now()));
                    }
                    connection.send(message, ctx);
                }
                other => return Some(other),
            }
            None
        });
    }

    /// Enters a stage that lasts `role_change_time`.
    pub(super) fn change_role(&mut self, stage: Stage, ctx: &mut Ctx<'_>) {
        self.stage = stage;
        let duration = self.shared.settings.role_change_time.sample(ctx.rng());
        ctx.arm(Timer::RoleChange, duration);
    }

    fn start_role(&mut self, ctx: &mut Ctx<'_>) {
        (self.stage, self.attempts) = (Stage::Running, 0);
        let leader = self.vote.server;
        if leader == self.server.me {
            return self.drive(ctx, Server::become_leader);
        }
        // The server has no connection yet, so `connect` sends its first message.
        self.drive(ctx, |server, ctx| server.become_follower(leader, ctx));
        self.connect(ctx);
    }

    /// Gives up the role of leader or follower.
    pub(super) fn stop_role(&mut self, ctx: &mut Ctx<'_>) {
        self.drive(ctx, Server::start_election);
    }

    /// Closes the connections to servers and clients.
    fn shut_down(&mut self, ctx: &mut Ctx<'_>) {
        std::mem::take(&mut self.connections).into_values().for_each(|connection| connection.close(ctx));
        for id in std::mem::take(&mut self.server.pending_requests).into_values() {
            ctx.reply(id, Reply::Reset);
        }
        [Timer::Connect, Timer::InitLimit, Timer::Ping].into_iter().for_each(|timer| ctx.disarm(timer));
        self.change_role(Stage::Stopping, ctx);
    }
}
