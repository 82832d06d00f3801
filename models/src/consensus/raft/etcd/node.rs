//! An etcd member: its state, its boot, and the dispatch of its inputs.

use std::sync::Arc;

use sim_core::nodes::hooks::NodeHooks;
use sim_core::nodes::{Connections, Effect};
use sim_core::{Context, Node, PayloadItem, Peer, Reply, Request, SimDuration, SyncId, SyncResult, Time};

use super::backend::Backend;
use super::config::Etcd;
use super::message::{Ctx, Message, RaftMessage, Timer};
use super::reads::Reads;
use super::ready::ReadyLoop;
use super::stop::Stop;
use super::ticks::Ticks;
use super::writes::Writes;
use crate::consensus::raft::message::Timer as RaftTimer;
use crate::consensus::raft::types::{Index, Term};
use crate::consensus::raft::{RaftConfig, RaftNode, Role, WORDS};
use crate::kit::KvStore;
use crate::kit::embedding::Embedding;

/// Configuration shared by all members of a cluster.
#[derive(Clone, Debug)]
pub struct MemberConfig {
    pub(super) etcd: Etcd,
    pub(super) raft: Arc<RaftConfig>,
}

/// One etcd member.
#[derive(Debug)]
pub struct Member {
    pub(super) etcd: Etcd,
    pub(super) raft: RaftNode,
    pub(super) ticks: Ticks,
    pub(super) ready: ReadyLoop,
    pub(super) backend: Backend,
    pub(super) writes: Writes,
    pub(super) reads: Reads,
    pub(super) stop: Option<Stop>,
    /// For each node, the time since which it has been connected.
    pub(super) connected_since: Vec<Option<Time>>,
    /// Requests that arrived before the member had caught up with a leader. `None` from then on.
    pub(super) early_requests: Option<Vec<Request>>,
    /// The highest commit index in any append, with the append's term.
    leader_commit: (Term, Index),
    effects: Embedding<RaftMessage, RaftTimer>,
}

impl Node for Member {
    type Config = MemberConfig;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] =
        &super::joined::<{ WORDS.messages.len() + 2 }>(WORDS.messages, &["proposal", "connect"]);
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::LASTING);

    fn boot(config: &MemberConfig, ctx: &mut Ctx<'_>) -> Member {
        let mut effects = Embedding::default();
        let mut raft = effects.run(ctx, |ctx| RaftNode::boot(&config.raft, ctx));
        raft.storage.omit_marks();
        let members = &config.raft.members;
        let mut member = Member {
            etcd: config.etcd.clone(),
            raft,
            ticks: Ticks::start(&config.etcd, ctx),
            ready: ReadyLoop::default(),
            backend: Backend::new(ctx.now()),
            writes: Writes::new(members.len(), ctx),
            reads: Reads::new(ctx.life()),
            stop: None,
            connected_since: vec![None; members.len()],
            early_requests: Some(Vec::new()),
            leader_commit: (0, 0),
            effects,
        };
        member.pass_effects(ctx);
        for &peer in members.iter().filter(|peer| **peer != member.raft.me) {
            ctx.send(peer, Message::Connect);
        }
        member.begin_ticks(ctx);
        member.begin_read_batch(ctx);
        member.finish_input(ctx);
        member
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        // Only a forged message has this sender. A member that followed itself would forward writes forever.
        if from == self.raft.me {
            return;
        }
        if let Some(since) = self.connected_since.get_mut(from.index())
            && (since.is_none() || matches!(message, Message::Connect))
        {
            *since = Some(ctx.now());
        }
        match message {
            Message::Raft(message) => self.on_raft_message(from, message, ctx),
            Message::Proposal(command) => self.writes.add_forwarded(*command),
            Message::Connect => ctx.send(from, Message::Connected),
            Message::Connected => {}
        }
        self.finish_input(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Tick => self.on_ticker(ctx),
            Timer::Advance(checks_left) => self.advance_ticks(checks_left, ctx),
            Timer::Write => self.writes.expire(ctx),
            Timer::ReadIndex => self.retry_read_index(ctx),
            Timer::Backend => self.on_backend_timer(ctx),
            Timer::Stop => self.on_stop_timer(ctx),
        }
        self.finish_input(ctx);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.stop.is_some() || !KvStore::offers(&request.operation.call) {
            return ctx.reply(request.id, Reply::Rejected);
        }
        self.accept(request, ctx);
        self.finish_input(ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.finish_save(sync, result, ctx);
        if result != SyncResult::Failed {
            self.finish_input(ctx);
        }
    }

    /// Only notes the lost connection. Followers still wait for their election timeouts.
    fn on_disconnect(&mut self, peer: Peer, _: &mut Ctx<'_>) {
        if let Some(since) = self.connected_since.get_mut(peer.index()) {
            *since = None;
        }
    }

    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        let grace = self.begin_stop(ctx);
        self.finish_input(ctx);
        Some(grace)
    }

    fn message_bytes(message: &Message) -> u32 {
        if let Message::Raft(message) = message { message.bytes() } else { 64 }
    }

    fn progress(&self) -> u64 {
        self.raft.progress()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        match message {
            Message::Raft(message) => message.carries(emit),
            Message::Proposal(command) => command.carries(emit),
            Message::Connect | Message::Connected => {}
        }
    }
}

impl Member {
    /// Runs `act` on the Raft server. The server's messages wait for the ready loop.
    pub(super) fn step<R>(
        &mut self,
        ctx: &mut Ctx<'_>,
        act: impl FnOnce(&mut RaftNode, &mut Context<'_, RaftMessage, RaftTimer>) -> R,
    ) -> R {
        let before = (self.raft.term, self.raft.role);
        let result = self.effects.run(ctx, |ctx| act(&mut self.raft, ctx));
        self.pass_effects(ctx);
        if before != (self.raft.term, self.raft.role) {
            self.on_new_role(ctx);
        }
        result
    }

    fn pass_effects(&mut self, ctx: &mut Ctx<'_>) {
        self.effects.intercept(ctx, (Message::Raft, |_| Timer::Tick), |effect, _| {
            match effect {
                Effect::Send { to, message: RaftMessage::ReadIndexReply { number, index } }
                    if to == self.raft.me =>
                {
                    self.reads.note_reply(number, index);
                }
                Effect::Send { to, message } => self.ready.outbox.push((to, Message::Raft(message))),
                // Ticks replace the server's timers.
                Effect::Arm { .. } | Effect::Disarm { .. } | Effect::Mark("early election") => {}
                other => return Some(other),
            }
            None
        });
    }

    fn on_raft_message(&mut self, from: Peer, mut message: RaftMessage, ctx: &mut Ctx<'_>) {
        match &mut message {
            RaftMessage::Vote { .. } | RaftMessage::VoteReply { .. } => {
                return self.on_election_message(from, message, ctx);
            }
            RaftMessage::ReadIndex { number } => return self.answer_read_index(from, *number, ctx),
            RaftMessage::ReadIndexReply { number, index } => return self.reads.note_reply(*number, *index),
            RaftMessage::Append { term, commit, .. } if *term >= self.raft.term => {
                self.ticks.note_leader(*term);
                // TCP keeps the order. If a later append has overtaken this one, its commit index applies here too.
                self.leader_commit = self.leader_commit.max((*term, *commit));
                *commit = self.leader_commit.1;
            }
            _ => {}
        }
        self.step(ctx, |raft, ctx| raft.on_message(from, message, ctx));
    }

    /// Starts to serve a request, or holds it until the member has caught up.
    pub(super) fn accept(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if let Some(early) = &mut self.early_requests {
            early.push(request);
        } else if !request.operation.call.is_read_only() {
            self.writes.add(request, self.etcd.request_timeout(), ctx);
        } else if self.etcd.serializable {
            self.backend.read(request, ctx);
        } else {
            self.add_read(request, ctx);
        }
    }

    pub(super) fn is_leader(&self) -> bool {
        self.raft.role == Role::Leader
    }
}
