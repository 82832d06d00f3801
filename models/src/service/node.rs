//! The node type of a service graph. It dispatches events to its role (users, instance, topic, database, autoscaler or
//! controller) and to its outgoing calls.

use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::disk::{SyncId, SyncResult};
use sim_core::node::{Node, Reply, Request};
use sim_core::peer::{Peer, named};
use sim_core::recording::Glance;
use sim_core::time::{Span, Time};

use super::caller::{Caller, Ctx, Sending};
use super::database::Database;
use super::job::Origin;
use super::message::{Asked, Baggage, HEADER, Message, Route, Tie};
use super::plan::{NodePlan, Part, PartKind, Plan, Program, READ};
use super::rollout::controller::{Controller, Ruled};
use super::scale::formula::Load;
use super::scale::scaler::{Scaled, Scaler};
use super::server::{Env, Server};
use super::standstill::{Held, holds_message, holds_wake};
use super::store::{Host, Reminder};
use super::timers::{Timers, Wake};
use super::topic::Topic;
use super::users::Users;
use super::words::WORDS;
use crate::policy::{Act, Outcome, Token};

/// A node of a service graph, in any role.
pub struct ServiceNode {
    /// `None` while an event is being handled, so that the handler can borrow both the plan and the node.
    plan: Option<Arc<Plan>>,
    part: u16,
    caller: Caller,
    timers: Timers,
    role: Role,
    /// Messages and timers buffered while the process is paused.
    held: Vec<Held>,
}

enum Role {
    Users(Users),
    Server(Box<Server>),
    Topic(Topic),
    Store(Box<Database>),
    Scaler(Scaler),
    Controller(Controller),
}

impl Node for ServiceNode {
    type Config = NodePlan;
    type Message = Message;
    type Timer = Reminder;
    const MESSAGE_KINDS: &'static [&'static str] = WORDS.messages;

    fn boot(config: &NodePlan, ctx: &mut Ctx<'_>) -> ServiceNode {
        let plan = Arc::clone(&config.plan);
        let part = &plan.parts[usize::from(config.part)];
        let role = match &part.kind {
            PartKind::Users => Role::Users(Users::default()),
            PartKind::Service(spec, program) => Role::Server(Box::new(Server::new(spec, program))),
            PartKind::Topic(spec) => Role::Topic(Topic::new(spec)),
            PartKind::Store(lodgings) => {
                let mut host = Host { ctx, first: part.first, replies: Vec::new() };
                let number = host.ctx.me().index() as u32 - part.first;
                // The part has exactly as many nodes as the database, so the fallback is never used.
                Database::boot(lodgings, number, &mut host)
                    .map_or(Role::Users(Users::default()), |database| Role::Store(Box::new(database)))
            }
            // Placeholder: the real role is set below, once the timers exist.
            PartKind::Scaler(_) | PartKind::Controller(_) => Role::Users(Users::default()),
        };
        let (caller, timers) = (Caller::new(&plan, part, ctx.me()), Timers::default());
        let (plan, part) = (Some(Arc::clone(&config.plan)), config.part);
        let mut node = ServiceNode { plan, part, caller, timers, role, held: Vec::new() };
        node.with(ctx, |node, plan, part, ctx| {
            node.server(part, ctx, |server, _| server.red.silent = plan.window.is_none());
            if let Role::Users(users) = &mut node.role {
                users.red.silent = plan.window.is_none();
            }
            node.caller.start(part, &mut node.timers, ctx);
            for edge in 0..part.edges.len() as u16 {
                node.caller.lookup(plan, part, edge, &mut Timers::default(), ctx);
            }
            if let Some(window) = plan.window {
                let next = (ctx.now().0 / window.0 + 1) * window.0;
                node.timers.at(Time(next), Wake::Window);
            }
            node.server(part, ctx, Server::start);
            if let (Role::Topic(topic), PartKind::Topic(spec)) = (&node.role, &part.kind) {
                topic.start(spec, &mut node.timers, ctx.now());
            }
            if let Some(of) = scaled(plan, part) {
                node.role = Role::Scaler(Scaler::boot(of, &mut node.timers, ctx));
            }
            if let Some(of) = ruled(plan, part) {
                node.role = Role::Controller(Controller::boot(of, &mut node.timers, ctx));
            }
        });
        node
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        self.with(ctx, |node, plan, part, ctx| {
            if !super::stray::is_plausible(plan, part, from, &message) {
                return;
            }
            let now = ctx.now();
            match &part.kind {
                PartKind::Service(spec, _) if node.stands_still() && holds_message(&message, spec.probe) => {
                    node.held.push(Held::Message(now, from, message));
                }
                _ => node.receive(now, from, message, plan, part, ctx),
            }
        });
    }

    fn on_timer(&mut self, reminder: Reminder, ctx: &mut Ctx<'_>) {
        if reminder != Reminder::Own {
            return self.with(ctx, |node, _, part, ctx| {
                node.store(part, ctx, |database, host| database.guest.on_timer(reminder, host));
            });
        }
        self.timers.fired();
        self.with(ctx, |node, plan, part, ctx| {
            while let Some(wake) = node.timers.due(ctx.now()) {
                if node.stands_still() && holds_wake(&wake) {
                    node.held.push(Held::Wake(wake));
                    continue;
                }
                node.wake(wake, plan, part, ctx);
                node.pump(plan, part, ctx);
            }
        });
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        self.with(ctx, |node, plan, part, ctx| match &mut node.role {
            Role::Users(users) => users.ask(plan, part, request, &mut node.caller, ctx),
            _ => ctx.reply(request.id, Reply::Rejected),
        });
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.with(ctx, |node, _, part, ctx| {
            node.store(part, ctx, |database, host| database.guest.on_synced(sync, result, host));
        });
    }

    const OWN_WORK: bool = true;
    const CONNECTED: bool = true;

    fn on_faster(&mut self, ctx: &mut Ctx<'_>) {
        self.with(ctx, |node, _, part, ctx| node.server(part, ctx, Server::faster));
    }

    fn on_slower(&mut self, stood: Span, ctx: &mut Ctx<'_>) {
        self.with(ctx, |node, _, part, ctx| {
            node.server(part, ctx, |server, env| server.slower(stood, env));
        });
    }

    fn progress(&self) -> u64 {
        if let Role::Store(database) = &self.role { database.guest.progress() } else { 0 }
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, tell: &mut dyn FnMut(Carried<'_>)) {
        message.carries(tell);
    }

    fn refusal(message: &Message) -> Option<Message> {
        message.refused()
    }

    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        let Some(plan) = &self.plan else { return };
        if let Role::Server(server) = &self.role {
            server.resets(send);
            server.is_killed(plan.parts[usize::from(self.part)].endpoints.as_ref());
        }
        for held in &self.held {
            if let Held::Message(_, from, message) = held
                && let Some(refusal) = message.refused()
            {
                send(*from, refusal);
            }
        }
        self.caller.resets(plan, &plan.parts[usize::from(self.part)], send);
    }
}

impl ServiceNode {
    /// Returns the whole graph's cost up to `at`, if it has prices.
    pub(super) fn cost(&self, at: Time) -> Option<f64> {
        self.plan.as_ref()?.cost(at)
    }

    /// For a database node, returns its part index, its ID within the database, and the node.
    pub(super) fn database(&self, me: Peer) -> Option<(u16, Peer, &Database)> {
        let Role::Store(database) = &self.role else { return None };
        let first = self.plan.as_ref()?.parts[usize::from(self.part)].first;
        Some((self.part, Peer::node(me.index() as u32 - first), database))
    }

    /// Returns the number of acknowledged messages or writes not yet delivered, or `None` if this node never defers
    /// any.
    pub(super) fn backlog(&self) -> Option<u64> {
        match (&self.role, &self.plan.as_ref()?.parts[usize::from(self.part)].kind) {
            (Role::Topic(topic), _) => Some(topic.lag()),
            (Role::Server(server), PartKind::Service(_, program)) if !program.write_backs.is_empty() => {
                Some(server.unwritten_keys())
            }
            _ => None,
        }
    }

    /// Adds the node's role-specific state and its circuit breakers to a state snapshot.
    pub(super) fn glance(&self, glance: &mut Glance) {
        let Some(plan) = &self.plan else { return };
        let part = &plan.parts[usize::from(self.part)];
        glance.put("service", part.name);
        match &self.role {
            Role::Users(_) => {}
            Role::Server(server) => server.glance(glance),
            Role::Topic(topic) => glance.put("not delivered", topic.lag()),
            Role::Store(database) => named(part.name, || database.guest.glance(glance)),
            Role::Scaler(_) => scaled(plan, part).iter().for_each(|of| Scaler::glance(of.fleet, glance)),
            Role::Controller(_) => ruled(plan, part).iter().for_each(|of| Controller::glance(*of, glance)),
        }
        self.caller.glance(part, glance);
    }

    /// Runs an event handler, processes the resulting policy actions, and re-arms the node's timer.
    fn with(&mut self, ctx: &mut Ctx<'_>, what: impl FnOnce(&mut ServiceNode, &Plan, &Part, &mut Ctx<'_>)) {
        let Some(shared) = self.plan.take() else { return };
        let (plan, part) = (&*shared, &shared.parts[usize::from(self.part)]);
        what(self, plan, part, ctx);
        self.pump(plan, part, ctx);
        let caller = &self.caller;
        let dead =
            |wake: &Wake| matches!(wake, Wake::Policy { edge, token } if caller.is_dead(*edge, *token));
        if let Some(at) = self.timers.next(dead) {
            ctx.arm(Reminder::Own, at.since(ctx.now()));
        }
        self.plan = Some(shared);
    }

    /// Runs `what` on the server if this node is a service instance.
    fn server(&mut self, part: &Part, ctx: &mut Ctx<'_>, what: impl FnOnce(&mut Server, &mut Env<'_, '_>)) {
        if let (Role::Server(server), PartKind::Service(spec, program)) = (&mut self.role, &part.kind) {
            let (caller, timers) = (&mut self.caller, &mut self.timers);
            let (instance, name) = (ctx.me().index() as u32 - part.first, part.name);
            let (fleet, endpoints) = (part.fleet.as_ref(), part.endpoints.as_ref());
            let (ledger, program) = (&program.ledger, program.of(server.is_changed));
            let mut env =
                Env { spec, program, ledger, name, instance, fleet, endpoints, caller, timers, ctx };
            what(server, &mut env);
        }
    }

    /// Returns the program that this node runs, if it is a service instance.
    fn program<'a>(&self, part: &'a Part) -> Option<&'a Program> {
        match (&self.role, &part.kind) {
            (Role::Server(server), PartKind::Service(_, program)) => Some(program.of(server.is_changed)),
            _ => None,
        }
    }

    /// Runs `what` on the controller if this node is a controller.
    fn control(
        &mut self,
        plan: &Plan,
        part: &Part,
        ctx: &mut Ctx<'_>,
        what: impl FnOnce(&mut Controller, Ruled<'_>, &mut Timers, &mut Ctx<'_>),
    ) {
        if let (Role::Controller(controller), Some(of)) = (&mut self.role, ruled(plan, part)) {
            what(controller, of, &mut self.timers, ctx);
        }
    }

    /// Runs `what` on the database if this node is a database node, then routes its replies.
    fn store(&mut self, part: &Part, ctx: &mut Ctx<'_>, what: impl FnOnce(&mut Database, &mut Host<'_, '_>)) {
        if let Role::Store(database) = &mut self.role {
            let mut host = Host { ctx, first: part.first, replies: Vec::new() };
            what(database, &mut host);
            database.answer(&mut host);
        }
    }

    fn stands_still(&self) -> bool {
        matches!(&self.role, Role::Server(server) if server.paused)
    }

    /// Processes the messages and timers buffered during a pause, in arrival order.
    fn go_on(&mut self, plan: &Plan, part: &Part, ctx: &mut Ctx<'_>) {
        for held in std::mem::take(&mut self.held) {
            match held {
                Held::Message(at, from, message) => self.receive(at, from, message, plan, part, ctx),
                Held::Wake(wake) => self.wake(wake, plan, part, ctx),
            }
            self.pump(plan, part, ctx);
        }
    }

    /// Dispatches a message that arrived at time `came`.
    fn receive(
        &mut self,
        came: Time,
        from: Peer,
        message: Message,
        plan: &Plan,
        part: &Part,
        ctx: &mut Ctx<'_>,
    ) {
        let instance = |edge: u16| {
            let to = &plan.parts[usize::from(part.edges[usize::from(edge)].to)];
            from.index() as u32 - to.first
        };
        match message {
            Message::Call { .. } => self.asked(came, from, &message, part, ctx),
            Message::Return { attempt, edge, outcome, .. } => {
                let attempt = Token::from_raw(attempt);
                if let Some(tag) = self.caller.returned_now(plan, part, edge, attempt, outcome, ctx) {
                    self.caller.forget(edge, tag, outcome);
                    self.done(edge, tag, outcome, part, ctx);
                }
            }
            Message::Cancel { attempt, edge } => {
                self.server(part, ctx, |server, env| server.cancel(from, edge, attempt, env));
            }
            Message::Connect { edge } => {
                if matches!(self.role, Role::Server(_)) {
                    self.server(part, ctx, |server, env| server.connect(from, edge, env));
                } else {
                    ctx.send(from, Message::Connected { edge, ok: true });
                }
            }
            Message::Connected { edge, ok } => {
                let outcome = if ok { Outcome::Ok } else { Outcome::Refused };
                self.caller.connected(plan, part, edge, instance(edge), outcome, ctx);
            }
            Message::Closed { edge } => self.caller.closed(edge, instance(edge)),
            Message::Probe { edge, round } => {
                if matches!(self.role, Role::Server(_)) {
                    self.server(part, ctx, |server, env| server.probe(came, from, edge, round, env));
                } else {
                    ctx.send(from, Message::Health { edge, round, ok: true });
                }
            }
            Message::Health { edge, round, ok } => self.caller.probed(edge, instance(edge), round, ok, ctx),
            Message::Twin { edge, attempt, node, other } => {
                self.server(part, ctx, |server, env| {
                    server.tied((from, edge, attempt), Tie::To(node, other), env);
                });
            }
            Message::Begun { caller, edge, attempt } if caller == ctx.me() => {
                self.caller.begun(edge, Token::from_raw(attempt));
            }
            Message::Begun { caller, edge, attempt } => {
                self.server(part, ctx, |server, env| server.called_off((caller, edge, attempt), env));
            }
            Message::Ask(asked) => self.store(part, ctx, |database, host| database.ask(asked, host)),
            Message::Told { process, serial, outcome } => {
                self.store(part, ctx, |database, host| database.told(process, serial, outcome, host));
            }
            Message::Mail(mail) => {
                let from = Peer::node((from.index() as u32).saturating_sub(part.first));
                self.store(part, ctx, |database, host| database.guest.on_message(from, *mail, host));
            }
            Message::Report { life, load } => self.reported(from, life, load, plan, part, ctx),
            Message::Scale { .. } => self.server(part, ctx, Server::heed),
            Message::Status => self.control(plan, part, ctx, Controller::look),
        }
    }

    /// Passes an instance's load report to the autoscaler.
    fn reported(&mut self, from: Peer, life: u32, load: Load, plan: &Plan, part: &Part, ctx: &mut Ctx<'_>) {
        if let (Role::Scaler(scaler), Some(of)) = (&mut self.role, scaled(plan, part)) {
            scaler.hear(of, from, life, load, ctx.now());
        }
    }

    /// Handles a call to an instance, a topic or a database.
    fn asked(&mut self, came: Time, from: Peer, call: &Message, part: &Part, ctx: &mut Ctx<'_>) {
        let Message::Call { attempt, edge, baggage, left, bytes: _, reply_bytes, tie, route } = *call else {
            return;
        };
        part.bill.iter().for_each(|bill| bill.request(ctx.now()));
        let deadline = left.map_or(Time::NEVER, |left| came + left);
        if let (Role::Topic(topic), PartKind::Topic(spec)) = (&mut self.role, &part.kind) {
            let taken = topic.publish(spec, baggage, &mut self.caller, ctx);
            let outcome = if taken { Outcome::Ok } else { Outcome::Rejected };
            return ctx.send(from, Message::Return { attempt, edge, outcome, bytes: HEADER });
        }
        if let PartKind::Store(_) = part.kind {
            let Baggage { key, request, .. } = baggage;
            let writes = route != Route(Some(READ));
            let asked = Asked { caller: from, attempt, edge, reply_bytes, key, request, writes, hops: 0 };
            return self.store(part, ctx, |database, host| database.ask(asked, host));
        }
        let Some(program) = self.program(part) else { return };
        let Some(entry) = program.entry(route) else {
            // This instance runs a version that lacks the method.
            return ctx.send(from, Message::Return { attempt, edge, outcome: Outcome::Fatal, bytes: HEADER });
        };
        let origin =
            Origin { from, came, attempt, edge, reply_bytes, baggage, deadline, probe: None, tie, entry };
        self.server(part, ctx, |server, env| server.arrive(&origin, env));
    }

    fn wake(&mut self, wake: Wake, plan: &Plan, part: &Part, ctx: &mut Ctx<'_>) {
        match wake {
            Wake::Policy { edge, token } => self.caller.wake(edge, token, ctx),
            Wake::Work { job, epoch } => {
                self.server(part, ctx, |server, env| server.worked(job, epoch, env));
            }
            Wake::Cores { round } => self.server(part, ctx, |server, env| server.shared(round, env)),
            Wake::Overdue { job } => self.server(part, ctx, |server, env| server.overdue(job, env)),
            Wake::Window => self.tell(plan, part, ctx),
            Wake::Probe { edge } => self.caller.probe(plan, part, edge, &mut self.timers, ctx),
            Wake::ProbeLate { edge, round } => self.caller.probe_late(edge, round, ctx),
            Wake::Lookup { edge } => self.caller.lookup(plan, part, edge, &mut self.timers, ctx),
            Wake::ConnectLate { edge, instance, round } => {
                if self.caller.still_connecting(edge, instance, round) {
                    ctx.mark("connect timeout");
                    self.caller.connected(plan, part, edge, instance, Outcome::Timeout, ctx);
                }
            }
            Wake::Idle { caller, edge } => {
                self.server(part, ctx, |server, env| server.idle((caller, edge), env));
            }
            Wake::Deploy { stage } => self.server(part, ctx, |server, env| server.deploy(stage, env)),
            Wake::Stage { round } => self.server(part, ctx, |server, env| server.stage_ends(round, env)),
            Wake::Unused => self.server(part, ctx, Server::unused),
            Wake::Report { life } => self.server(part, ctx, |server, env| server.report(life, env)),
            Wake::Decide => {
                if let (Role::Scaler(scaler), Some(of)) = (&mut self.role, scaled(plan, part)) {
                    scaler.decide(of, &mut self.timers, ctx);
                }
            }
            Wake::Open { subscription } => {
                if let (Role::Topic(topic), PartKind::Topic(spec)) = (&mut self.role, &part.kind) {
                    topic.open(spec, subscription, &mut self.caller, &mut self.timers, ctx);
                }
            }
            Wake::WriteBack { number, key } => {
                self.server(part, ctx, |server, env| server.write(number, key, env));
            }
            Wake::Look { at } => self.control(plan, part, ctx, |controller, of, timers, ctx| {
                controller.due(at, of, timers, ctx);
            }),
            Wake::Drain => self.control(plan, part, ctx, Controller::drain),
            Wake::Pause => {
                self.server(part, ctx, |server, env| server.pause(env));
                if !self.stands_still() {
                    self.go_on(plan, part, ctx);
                }
            }
            Wake::Kubelet { life, duty } => {
                let stood = self.stands_still();
                self.server(part, ctx, |server, env| server.on_duty(life, duty, env));
                if stood && !self.stands_still() {
                    self.go_on(plan, part, ctx);
                }
            }
            Wake::Redeliver { subscription, message } => {
                if let Role::Topic(topic) = &mut self.role {
                    topic.again(subscription, message, &mut self.caller, ctx);
                }
            }
        }
    }

    /// Executes the actions queued by policies until none are left.
    fn pump(&mut self, plan: &Plan, part: &Part, ctx: &mut Ctx<'_>) {
        while let Some((edge, act)) = self.caller.next_act() {
            match act {
                Act::Send { attempt, tag, deadline, twin, .. } => {
                    let baggage = match &self.role {
                        Role::Users(users) => users.baggage(tag),
                        Role::Server(server) => Some(server.jobs.get(tag as u32).baggage),
                        Role::Topic(topic) => topic.baggage(edge, tag),
                        // These roles make no calls.
                        Role::Store(_) | Role::Scaler(_) | Role::Controller(_) => None,
                    };
                    let (baggage, timers) = (baggage.unwrap_or_default(), &mut self.timers);
                    let sent = Sending { edge, attempt, tag, deadline, twin };
                    self.caller.send(plan, part, sent, baggage, timers, ctx);
                }
                Act::Cancel { attempt, why } => self.caller.cancelled(plan, part, edge, attempt, why, ctx),
                Act::Wake { at, token } => self.timers.at(at, Wake::Policy { edge, token }),
                Act::Done { tag, outcome } => {
                    self.caller.forget(edge, tag, outcome);
                    self.done(edge, tag, outcome, part, ctx);
                }
                Act::Mark(mark) => ctx.mark(mark),
            }
        }
    }

    fn done(&mut self, edge: u16, tag: u64, outcome: Outcome, part: &Part, ctx: &mut Ctx<'_>) {
        match (&mut self.role, &part.kind) {
            (Role::Users(users), _) => users.done(part, tag, outcome, ctx),
            (Role::Topic(topic), PartKind::Topic(spec)) => {
                topic.done(spec, edge, tag, outcome, &mut self.caller, &mut self.timers, ctx);
            }
            _ => {
                let optional = part.edges[usize::from(edge)].spec.optional;
                self.server(part, ctx, |server, env| server.called(tag, outcome, optional, env));
            }
        }
    }

    /// Emits the metrics of the current window and schedules the next window.
    fn tell(&mut self, plan: &Plan, part: &Part, ctx: &mut Ctx<'_>) {
        let Some(window) = plan.window else { return };
        let now = ctx.now();
        match (&mut self.role, &part.kind) {
            (Role::Users(users), _) => users.red.tell(|name, value| ctx.measure(name, value)),
            // An instance that the autoscaler has not started emits no metrics.
            (Role::Server(server), _) if server.is_off() => {}
            (Role::Server(server), PartKind::Service(spec, _)) => {
                server.red.tell(|name, value| ctx.measure(name, value));
                let waiting = server.queue.len();
                server.usage.tell(spec.workers, waiting, now, |name, value| ctx.measure(name, value));
            }
            (Role::Topic(topic), _) => ctx.measure("lag", topic.lag() as i64),
            _ => {}
        }
        self.caller.tell(part, ctx);
        self.timers.at(now + window, Wake::Window);
    }
}

/// Returns the service that `part` scales, if `part` is an autoscaler.
fn scaled<'a>(plan: &'a Plan, part: &Part) -> Option<Scaled<'a>> {
    let PartKind::Scaler(of) = part.kind else { return None };
    let of = &plan.parts[usize::from(of)];
    let PartKind::Service(spec, _) = &of.kind else { return None };
    Some(Scaled { config: spec.autoscale.as_ref()?, fleet: of.fleet.as_ref()?, first: of.first })
}

/// Returns the service that `part` manages, if `part` is a controller.
fn ruled<'a>(plan: &'a Plan, part: &Part) -> Option<Ruled<'a>> {
    let PartKind::Controller(of) = part.kind else { return None };
    let of = &plan.parts[usize::from(of)];
    let PartKind::Service(spec, _) = &of.kind else { return None };
    Some(Ruled { spec, endpoints: of.endpoints.as_ref()?, first: of.first })
}
