//! A member: Patroni and its PostgreSQL. This file has their state, the dispatch of events, and the REST API.
//!
//! Patroni's loop is sequential code that blocks on the network. [`Step`] says where it is blocked; the handlers are in
//! `cycle`, `synchronous` and `shutdown`.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Node, PayloadItem, Peer, Reply, Request, SimDuration, SyncId, SyncResult, Time};

use super::config::{Patroni, seconds};
use super::dcs::Keys;
use super::dcs_client::{DcsClient, Ended};
use super::message::{CallId, DcsRequest, MemberState, Message, Timer};
use super::postgres::Postgres;
use super::synchronous::StandbyNames;
use super::{Ctx, shutdown};
use crate::stores::primary_backup::database::NodeConfig;

/// Timeout of a call of another member's REST API.
const API_TIMEOUT: SimDuration = SimDuration::secs(2);

/// A node that runs Patroni and PostgreSQL.
#[derive(Debug)]
pub struct Agent {
    pub(super) settings: Patroni,
    pub(super) postgres: Postgres,
    pub(super) client: DcsClient,
    /// The keys in the DCS's last reply.
    pub(super) keys: Arc<Keys>,
    /// The members at the last time when the cluster had a leader.
    pub(super) old_members: Vec<Peer>,
    pub(super) step: Step,
    /// Scheduled start of the current cycle, or of the next one while the loop sleeps.
    pub(super) next_run: Time,
    /// An action that runs beside the loop, which meanwhile only refreshes its keys.
    pub(super) action: Option<Action>,
    pub(super) names: StandbyNames,
    /// The primary that last called `POST /failsafe`, and the time until which it counts as the leader.
    pub(super) failsafe_leader: Option<(Peer, Time)>,
    /// Start of the planned stop, if one is in progress.
    pub(super) stopping_since: Option<Time>,
    poll: Poll,
}

/// The thing that Patroni's main thread waits for.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Step {
    /// The next cycle.
    Sleep,
    /// The next cycle, or a change of the leader key.
    Watch,
    /// The keys, at the start of a cycle.
    Load,
    /// The other candidates' positions.
    Race,
    /// The keys, after a lost race.
    Reload,
    /// A write of the leader key.
    Claim,
    /// The other members' consent to stay primary without the DCS.
    Failsafe,
    /// The last write of a cycle before that of the member key.
    Finish,
    /// A write of the member key, which ends a cycle.
    Touch,
    Synchronous(super::synchronous::Step),
    Shutdown(shutdown::Step),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Action {
    /// PostgreSQL is being promoted in this epoch.
    Promote(u64),
    /// PostgreSQL writes its shutdown checkpoint.
    Checkpoint,
    /// PostgreSQL sends the rest of its log to the standbys before it stops.
    Drain,
    /// The promotion has ended, and Patroni has yet to notice it.
    Promoted,
}

/// Parallel calls of other members' REST APIs.
#[derive(Debug, Default)]
struct Poll {
    id: CallId,
    waiting: Vec<Peer>,
    states: BTreeMap<Peer, MemberState>,
    has_failure: bool,
}

impl Node for Agent {
    type Config = (Patroni, Arc<NodeConfig>);
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = Message::KINDS;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::LASTING);

    fn boot((settings, database): &Self::Config, ctx: &mut Ctx<'_>) -> Agent {
        let dcs = Peer::node(database.databases);
        let mut agent = Agent {
            settings: settings.clone(),
            postgres: Postgres::boot(settings, database, ctx),
            client: DcsClient::new(dcs, seconds(settings.retry_timeout), ctx.life()),
            keys: Arc::default(),
            old_members: Vec::new(),
            step: Step::Sleep,
            next_run: ctx.now(),
            action: None,
            names: StandbyNames::default(),
            failsafe_leader: None,
            stopping_since: None,
            poll: Poll { id: (ctx.life(), 0), ..Poll::default() },
        };
        agent.wake(ctx);
        agent
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Accepted(id) => self.client.on_accepted(id, ctx),
            Message::DcsReply(id, keys) => {
                let ended = self.client.on_reply(id, keys, ctx);
                self.on_request_end(ended, ctx);
            }
            Message::Changed(revision) if self.step == Step::Watch && revision > self.keys.revision => {
                self.wake(ctx);
            }
            Message::Api { id, failsafe } => self.serve_api(from, id, failsafe, ctx),
            Message::ApiReply(id, state) if id == self.poll.id => self.on_api_reply(from, state, ctx),
            Message::Wal(_)
            | Message::Connect(_)
            | Message::Status
            | Message::Streaming
            | Message::Closed => {
                self.postgres.on_message(from, message, ctx);
            }
            _ => {}
        }
        self.finish_drain(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Database(timer) => self.postgres.run(ctx, |database, ctx| database.on_timer(timer, ctx)),
            Timer::Loop => self.resume(ctx),
            Timer::Dcs => {
                let ended = self.client.on_timer(ctx);
                self.on_request_end(ended, ctx);
            }
            Timer::Watch if self.step == Step::Watch => self.watch(ctx),
            Timer::Server => self.on_server_done(ctx),
            Timer::Wake => self.on_wake_timer(ctx),
            Timer::Receiver => self.postgres.on_receiver_timer(ctx),
            Timer::Sender(standby) => self.postgres.on_sender_timer(standby, ctx),
            Timer::Watch | Timer::Expiry => {}
        }
        self.finish_drain(ctx);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.postgres.is_stopping {
            return ctx.reply(request.id, Reply::Redirect(None));
        }
        self.postgres.run(ctx, |database, ctx| database.on_request(request, ctx));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.postgres.run(ctx, |database, ctx| database.on_synced(sync, result, ctx));
    }

    fn on_disconnect(&mut self, peer: Peer, ctx: &mut Ctx<'_>) {
        if peer != self.client.dcs {
            self.postgres.on_disconnect(peer, ctx);
            self.on_api_reply(peer, None, ctx);
            return self.finish_drain(ctx);
        }
        let ended = self.client.on_disconnect(ctx);
        self.on_request_end(ended, ctx);
        if self.step == Step::Watch {
            // The broken watch counts as one that has timed out.
            self.resume(ctx);
        }
    }

    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        self.begin_stop(ctx);
        Some(shutdown::GRACE)
    }

    fn refusal(message: &Message) -> Option<Message> {
        match *message {
            Message::Connect(_) | Message::Status => Some(Message::Closed),
            Message::Dcs(id, _) => Some(Message::DcsReply(id, None)),
            Message::Api { id, .. } => Some(Message::ApiReply(id, None)),
            _ => None,
        }
    }

    fn progress(&self) -> u64 {
        self.postgres.position()
    }

    fn message_bytes(message: &Message) -> u32 {
        if let Message::Wal(message) = message { message.bytes() } else { 128 }
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        if let Message::Wal(message) = message {
            message.carries(emit);
        }
    }
}

impl Agent {
    /// Blocks the loop in `step` until a DCS request ends.
    pub(super) fn ask_dcs(&mut self, step: Step, request: DcsRequest, ctx: &mut Ctx<'_>) {
        self.block(step, ctx);
        self.client.start(request, ctx);
    }

    /// Blocks the loop in `step` until `members` have answered or the calls have timed out.
    pub(super) fn ask_members(&mut self, step: Step, members: Vec<Peer>, ctx: &mut Ctx<'_>) {
        let (id, failsafe) = ((self.poll.id.0, self.poll.id.1 + 1), step == Step::Failsafe);
        let timeout = match members.len() {
            0 => SimDuration::ZERO,
            // Patroni repeats this call once.
            _ if failsafe => API_TIMEOUT + API_TIMEOUT,
            _ => API_TIMEOUT,
        };
        self.sleep(step, timeout, ctx);
        members.iter().for_each(|member| ctx.send(*member, Message::Api { id, failsafe }));
        self.poll = Poll { id, waiting: members, ..Poll::default() };
    }

    /// Blocks the loop in `step` for a time.
    pub(super) fn sleep(&mut self, step: Step, time: SimDuration, ctx: &mut Ctx<'_>) {
        self.block(step, ctx);
        ctx.arm(Timer::Loop, time);
    }

    /// Blocks the loop in `step`, and abandons its previous wait.
    pub(super) fn block(&mut self, step: Step, ctx: &mut Ctx<'_>) {
        self.step = step;
        self.client.cancel();
        self.poll.waiting.clear();
        ctx.disarm(Timer::Loop);
    }

    /// Returns the states that members reported in the last calls of their REST APIs.
    pub(super) fn member_states(&self) -> &BTreeMap<Peer, MemberState> {
        &self.poll.states
    }

    /// Continues the loop after a sleep, or after calls of other members.
    fn resume(&mut self, ctx: &mut Ctx<'_>) {
        match self.step {
            Step::Sleep | Step::Watch => self.ask_dcs(Step::Load, DcsRequest::Read, ctx),
            Step::Race => self.finish_race(ctx),
            Step::Failsafe if self.poll.waiting.is_empty() && !self.poll.has_failure => {
                ctx.mark("kept by failsafe");
                self.schedule(ctx);
            }
            Step::Failsafe => self.demote_offline(ctx),
            Step::Synchronous(step) => self.continue_synchronous(step, ctx),
            Step::Shutdown(step) => self.continue_stop(step, true, ctx),
            Step::Load | Step::Reload | Step::Claim | Step::Finish | Step::Touch => {}
        }
    }

    /// Continues the loop if a DCS request has ended.
    fn on_request_end(&mut self, ended: Option<Ended>, ctx: &mut Ctx<'_>) {
        let Some(Ended(keys)) = ended else { return };
        let is_answered = keys.is_some();
        // The loop watches the leader key from the revision that it has acted on, and a write of the member key reads
        // nothing.
        if let Some(keys) = keys.filter(|_| self.step != Step::Touch) {
            self.keys = keys;
        }
        match self.step {
            Step::Shutdown(step) => self.continue_stop(step, is_answered, ctx),
            Step::Touch => self.schedule(ctx),
            Step::Finish | Step::Synchronous(_) if !is_answered => self.touch(ctx),
            _ if !is_answered => self.on_dcs_error(ctx),
            Step::Load => self.decide(ctx),
            Step::Reload => self.follow_leader(ctx),
            Step::Claim => self.on_claimed(ctx),
            Step::Synchronous(step) => self.continue_synchronous(step, ctx),
            _ => self.touch(ctx),
        }
    }

    fn serve_api(&mut self, from: Peer, id: CallId, failsafe: bool, ctx: &mut Ctx<'_>) {
        if self.stopping_since.is_some() {
            // Patroni stops serving first, and its port stays open until it exits.
            return;
        }
        let state =
            MemberState { is_primary: self.postgres.is_primary(), position: self.postgres.position() };
        let fails = ctx.fails() || if failsafe { state.is_primary } else { self.postgres.is_stopping };
        if failsafe && !fails {
            self.failsafe_leader = Some((from, ctx.now() + seconds(self.settings.ttl)));
        }
        ctx.send(from, Message::ApiReply(id, (!fails).then_some(state)));
    }

    fn on_api_reply(&mut self, from: Peer, state: Option<MemberState>, ctx: &mut Ctx<'_>) {
        if !self.poll.waiting.contains(&from) {
            return;
        }
        self.poll.waiting.retain(|member| *member != from);
        self.poll.has_failure |= state.is_none();
        self.poll.states.extend(state.map(|state| (from, state)));
        if self.poll.waiting.is_empty() {
            self.resume(ctx);
        }
    }
}
