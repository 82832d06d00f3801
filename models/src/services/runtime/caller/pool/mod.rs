//! The connections that a caller keeps. An attempt waits in a [`Lane`] until a connection is free.
//!
//! Events only change a lane and note it. `settle_pools` acts on the changed lanes at the end of the event.

mod choice;
mod lane;

use sim_core::__private::Series;
use sim_core::{Peer, SimDuration, Time};

use super::{Caller, OutgoingAttempt};
use crate::services::messages::address::{Port, Socket};
use crate::services::messages::ending::Ending;
use crate::services::messages::{Baggage, Ctx, Message};
use crate::services::plan::names::intern;
use crate::services::plan::pools::{PoolRules, Spread, WhileFailing};
use crate::services::plan::{Part, Plan};
use crate::services::policy::{Outcome, Token};
use crate::services::runtime::timers::{Timers, Wake};
use lane::{Connection, Lane, State, Step, Waiter};

/// The context that a pool receives with each event.
pub(in crate::services) struct Env<'a, 'w> {
    pub(in crate::services) plan: &'a Plan,
    pub(in crate::services) part: &'a Part,
    pub(in crate::services) timers: &'a mut Timers,
    pub(in crate::services) ctx: &'a mut Ctx<'w>,
}

/// Index of a pool, and of a lane in it.
pub(in crate::services) type LaneId = (u8, u16);

/// All pools of a node.
#[derive(Default)]
pub(super) struct Pools {
    list: Vec<Pool>,
    changed: Vec<LaneId>,
    /// Number of the process that owns the connections, if one runs.
    process: Option<u32>,
}

#[derive(Default)]
struct Pool {
    lanes: Vec<Lane>,
    /// With `Spread::InTurn`: the lane of the last call, the time of the last lookup, and whether a connection has
    /// ended or failed since.
    turn: usize,
    looked_up: Option<Time>,
    is_outdated: bool,
    /// Maxima of connections in use and of waiting calls, and the number of timeouts, in this metrics window.
    usage: [usize; 3],
}

impl<'a> Env<'a, '_> {
    fn rules(&self, pool: u8) -> &'a PoolRules {
        &self.part.pools[usize::from(pool)].rules
    }

    fn callee(&self, pool: u8) -> &'a Part {
        self.plan.callee_of_pool(self.part, pool)
    }

    fn send(&mut self, connection: &Connection, message: Message) {
        self.ctx.send(Peer::node(self.callee(connection.port.pool).first + connection.instance), message);
    }
}

impl Pools {
    pub(super) fn new(plan: &Plan, part: &Part) -> Pools {
        let pool = |index: usize| {
            let (spread, callee) = (part.pools[index].rules.spread, plan.callee_of_pool(part, index as u8));
            let count = if spread == Spread::PerConnection { 1 } else { callee.count };
            let lane = |_| Lane { is_unlisted: spread != Spread::PerConnection, ..Lane::default() };
            Pool { lanes: (0..count).map(lane).collect(), ..Pool::default() }
        };
        Pools { list: (0..part.pools.len()).map(pool).collect(), ..Pools::default() }
    }

    fn lane(&mut self, (pool, lane): LaneId) -> &mut Lane {
        &mut self.list[usize::from(pool)].lanes[usize::from(lane)]
    }

    /// Returns a lane, which the end of the event will settle.
    fn change(&mut self, id: LaneId) -> &mut Lane {
        if self.changed.last() != Some(&id) {
            self.changed.push(id);
        }
        self.lane(id)
    }

    /// Returns the lane of a connection that has not closed, and the connection's index in it.
    fn find(&mut self, port: Port) -> Option<(&mut Lane, usize)> {
        let index =
            self.list.get(usize::from(port.pool))?.lanes.get(usize::from(port.lane))?.position(port)?;
        Some((self.change((port.pool, port.lane)), index))
    }

    fn lanes(&self) -> impl Iterator<Item = &Lane> {
        self.list.iter().flat_map(|pool| &pool.lanes)
    }

    /// Returns the number of attempts on connections.
    pub(super) fn calls(&self) -> usize {
        self.lanes().flat_map(|lane| &lane.connections).map(|connection| connection.calls as usize).sum()
    }

    /// Ends a call on a connection. `outcome` is `None` if the caller has given the call up.
    #[cold]
    pub(super) fn release(&mut self, port: Port, outcome: Option<Outcome>, rules: &PoolRules, now: Time) {
        let Some((lane, index)) = self.find(port) else { return };
        let mut connection = lane.connections.remove(index);
        connection.calls = connection.calls.checked_sub(1).expect("a connection counts each of its calls");
        connection.since = now;
        if outcome.is_some() {
            connection.hear(now);
        }
        let is_broken = outcome.map_or(rules.streams.is_none(), |outcome| outcome == Outcome::Refused);
        if is_broken {
            connection.state = State::Retired;
        }
        lane.connections.push(connection);
        self.list[usize::from(port.pool)].is_outdated |= is_broken;
    }

    /// Removes an attempt that waits for a connection.
    #[cold]
    pub(super) fn withdraw(&mut self, pool: u8, edge: u16, attempt: Token) {
        let is_own = |waiter: &Waiter| (waiter.sent.edge, waiter.sent.attempt) == (edge, attempt);
        let mut lanes = (0..).zip(&self.list[usize::from(pool)].lanes);
        if let Some((lane, index)) =
            lanes.find_map(|(id, lane)| Some((id, lane.waiters.iter().position(is_own)?)))
        {
            self.change((pool, lane)).waiters.remove(index);
        }
    }

    /// Emits a `Close` for each connection, because the process ends.
    pub(super) fn close_all(&self, plan: &Plan, part: &Part, send: &mut dyn FnMut(Peer, Message)) {
        for Connection { port, instance, .. } in self.lanes().flat_map(|lane| &lane.connections) {
            send(
                Peer::node(plan.callee_of_pool(part, port.pool).first + instance),
                Message::Close { port: *port },
            );
        }
    }

    /// Emits the use of each pool whose connections carry one call at a time.
    pub(super) fn emit_metrics(&mut self, part: &Part, ctx: &mut Ctx<'_>) {
        for (pool, plan) in
            self.list.iter_mut().zip(&part.pools).filter(|(_, plan)| plan.rules.streams.is_none())
        {
            let [held, waiting, timeouts] = std::mem::take(&mut pool.usage);
            let size = plan.rules.size as usize;
            for (series, value) in [
                (Series::Held, held),
                (Series::Size, size),
                (Series::Waiting, waiting),
                (Series::WaitTimeouts, timeouts),
            ] {
                ctx.measure(intern(&series.of(plan.name)), value as i64);
            }
            (0..pool.lanes.len()).for_each(|lane| pool.note_usage(lane));
        }
    }
}

impl Pool {
    fn note_usage(&mut self, lane: usize) {
        let (lane, [held, waiting, _]) = (&self.lanes[lane], &mut self.usage);
        *held = lane.connections.iter().filter(|connection| connection.is_in_use()).count().max(*held);
        *waiting = lane.waiters.len().max(*waiting);
    }
}

/// The events of pools.
impl Caller {
    /// Queues an attempt. `origin` is the incoming connection of the call that has caused it.
    pub(in crate::services) fn wait_for_connection(
        &mut self,
        sent: OutgoingAttempt,
        baggage: Baggage,
        origin: Option<Socket>,
        env: &mut Env<'_, '_>,
    ) {
        let pool = env.part.edges[usize::from(sent.edge)].pool.expect("the edge has a pool");
        let (rules, now) = (env.rules(pool), env.ctx.now());
        self.edges[usize::from(sent.edge)].counters.attempts += 1;
        let [session, client] =
            [rules.has_sessions, rules.disconnects_clients].map(|is| origin.filter(|_| is));
        let waiter = Waiter { sent, baggage, since: now, session, client };
        let Some(lane) = self.choose_lane(pool, &waiter, env) else {
            return self.fail_unsent(sent, Ending::of_reply(Outcome::NoInstance), env.ctx);
        };
        let own = self.pools.change((pool, lane));
        if own.has_session(waiter.session) {
            return own.waiters.push_front(waiter);
        }
        if rules.while_failing != WhileFailing::Wait && own.is_failing(rules, now) {
            return self.give_up((pool, lane), &waiter, Outcome::Refused, env);
        }
        if !own.has_room(rules) {
            env.ctx.mark("pool wait");
        }
        own.waiters.push_back(waiter);
    }

    /// Handles the callee's answer to `Open`.
    pub(in crate::services) fn on_opened(&mut self, from: Peer, port: Port, ok: bool, env: &mut Env<'_, '_>) {
        let Some((lane, index)) = self.pools.find(port) else {
            return ok
                .then_some(Message::Close { port })
                .into_iter()
                .for_each(|close| env.ctx.send(from, close));
        };
        let connection = &mut lane.connections[index];
        match connection.state {
            State::Connecting if ok => {
                let until = env.ctx.now() + env.rules(port.pool).open_time.sample(env.ctx.rng());
                // A database passes the login on to the node that serves.
                (connection.state, connection.instance) =
                    (State::Preparing(until), from.raw() - env.callee(port.pool).first);
            }
            State::Connecting => self.fail_connection((port.pool, port.lane), index, env),
            _ => {}
        }
    }

    /// Handles the callee's notice that a connection takes no more calls.
    pub(in crate::services) fn on_go_away(&mut self, port: Port, env: &mut Env<'_, '_>) {
        let Some((lane, index)) = self.pools.find(port) else { return };
        match lane.connections[index].state {
            State::Connecting | State::Preparing(_) => {
                self.fail_connection((port.pool, port.lane), index, env)
            }
            State::Open | State::Retired => lane.connections[index].state = State::Retired,
        }
        self.pools.list[usize::from(port.pool)].is_outdated = true;
    }

    pub(in crate::services) fn on_pong(&mut self, port: Port, now: Time) {
        self.pools.find(port).into_iter().for_each(|(lane, index)| lane.connections[index].hear(now));
    }

    pub(in crate::services) fn on_pool_timer(&mut self, lane: LaneId, now: Time) {
        self.pools.change(lane).armed.take_if(|armed| *armed <= now);
    }

    /// Frees the connection that an incoming connection had for its session.
    pub(in crate::services) fn end_session(&mut self, socket: Socket) {
        // Only PgBouncer has sessions, and it has one pool with one lane.
        let lane = self.pools.change((0, 0));
        let of_waiters = lane.waiters.iter_mut().map(|waiter| &mut waiter.session);
        for session in lane.connections.iter_mut().map(|connection| &mut connection.session).chain(of_waiters)
        {
            session.take_if(|own| *own == socket);
        }
    }

    /// Acts on the lanes that have changed. `process` is the number of the instance's process, if one runs.
    pub(in crate::services) fn settle_pools(&mut self, process: Option<u32>, env: &mut Env<'_, '_>) {
        if self.pools.process != process {
            self.restart_pools(process, env);
        }
        while let Some(id) = self.pools.changed.pop() {
            if process.is_some() {
                self.settle_lane(id, env);
            }
        }
    }

    /// Closes the connections of the old process, and lets the new one fill its pools.
    fn restart_pools(&mut self, process: Option<u32>, env: &mut Env<'_, '_>) {
        self.pools.close_all(env.plan, env.part, &mut |to, close| env.ctx.send(to, close));
        let has_ended = std::mem::replace(&mut self.pools.process, process).is_some();
        for (index, pool) in (0..).zip(&mut self.pools.list) {
            if has_ended {
                pool.looked_up = None;
                for lane in &mut pool.lanes {
                    lane.connections.clear();
                    lane.refusers.clear();
                    (lane.failures, lane.next_open) = (0, Time::ZERO);
                    lane.is_unlisted = env.rules(index).spread != Spread::PerConnection;
                }
            }
            self.pools.changed.extend((0..pool.lanes.len() as u16).map(|lane| (index, lane)));
        }
    }

    fn settle_lane(&mut self, id: LaneId, env: &mut Env<'_, '_>) {
        let (rules, now) = (env.rules(id.0), env.ctx.now());
        while let Some(step) = self.pools.lane(id).next_step(rules, now) {
            match step {
                Step::Open => self.open_connection(id, env),
                Step::Ready(index) => self.finish_opening(id, index, env),
                Step::Fail(index) => {
                    env.ctx.mark("connect timeout");
                    let connection = &self.pools.lane(id).connections[index];
                    env.send(connection, Message::Close { port: connection.port });
                    self.fail_connection(id, index, env);
                }
                Step::Close(index) => {
                    let connection = self.pools.lane(id).connections.remove(index);
                    env.ctx.mark("connection closed");
                    env.send(&connection, Message::Close { port: connection.port });
                }
                Step::Ping(index) => {
                    let connection = &mut self.pools.lane(id).connections[index];
                    connection.pinged = Some(now);
                    env.send(connection, Message::Ping { port: connection.port });
                }
                Step::Abort(index) => self.abort_connection(id, index, env),
                Step::Send(waiter, index) => {
                    let connection = &mut self.pools.lane(id).connections[index];
                    connection.calls += 1;
                    (connection.has_served, connection.session) = (true, waiter.session);
                    let (instance, port) = (connection.instance, connection.port);
                    self.launch_on(&waiter, instance, port, env);
                }
                Step::TimeOut(waiter) => {
                    env.ctx.mark("pool timeout");
                    self.pools.list[usize::from(id.0)].usage[2] += 1;
                    self.give_up(id, &waiter, Outcome::Timeout, env);
                }
                Step::Refuse(waiter) => self.give_up(id, &waiter, Outcome::Refused, env),
            }
        }
        let lane = self.pools.lane(id);
        if lane.is_unlisted && !lane.waiters.is_empty() && !lane.is_connected() && now >= lane.next_open {
            self.reassign_waiters(id.0, env);
        }
        self.pools.list[usize::from(id.0)].note_usage(id.1.into());
        let lane = self.pools.lane(id);
        let next = lane.next_time(rules, now);
        if next < lane.armed.unwrap_or(Time::NEVER) {
            lane.armed = Some(next);
            env.timers.at(next, Wake::Pool { pool: id.0, lane: id.1 });
        }
    }

    fn launch_on(&mut self, waiter: &Waiter, instance: u32, port: Port, env: &mut Env<'_, '_>) {
        self.edges[usize::from(waiter.sent.edge)].balancer.assign(Some(instance), env.ctx.rng());
        let way = super::Way { instance, port: Some(port), began: waiter.since };
        self.launch((env.plan, env.part), waiter.sent, waiter.baggage, way, env.timers, env.ctx);
    }

    /// Fails an attempt that got no connection. If its balancer has chosen the instance, that counts against it.
    fn give_up(&mut self, (pool, lane): LaneId, waiter: &Waiter, outcome: Outcome, env: &mut Env<'_, '_>) {
        if env.rules(pool).spread == Spread::PerCall {
            let (balancer, now) = (&mut self.edges[usize::from(waiter.sent.edge)].balancer, env.ctx.now());
            balancer.assign(Some(lane.into()), env.ctx.rng());
            balancer.end_call(lane.into(), Some(outcome), now.since(waiter.since), now);
        }
        if let Some((client, port)) = waiter.client {
            env.ctx.send(client, Message::GoAway { port });
        }
        self.fail_unsent(waiter.sent, Ending::unconnected(outcome), env.ctx);
    }

    fn open_connection(&mut self, id: LaneId, env: &mut Env<'_, '_>) {
        let (rules, now) = (env.rules(id.0), env.ctx.now());
        let instance = if rules.spread == Spread::PerConnection {
            self.choose_for_connection(id, env)
        } else {
            Some(id.1.into())
        };
        let lane = self.pools.lane(id);
        let backoff = rules.draw_backoff(lane.failures, env.ctx.rng());
        let Some(instance) = instance else {
            lane.refusers.clear();
            (lane.failures, lane.next_open) = (lane.failures.saturating_add(1), now + backoff);
            return env.ctx.mark("connection failed");
        };
        let timeout = rules.connect_timeout.max(if rules.connects_during_backoff {
            backoff
        } else {
            SimDuration::ZERO
        });
        let connection = Connection {
            port: lane.next_port(id.0, id.1, env.ctx.life()),
            instance,
            state: State::Connecting,
            since: now,
            backoff,
            expires: now + timeout,
            heard: now,
            pinged: None,
            calls: 0,
            has_served: false,
            session: None,
        };
        env.send(&connection, Message::Open { port: connection.port });
        lane.connections.push(connection);
    }

    fn finish_opening(&mut self, id: LaneId, index: usize, env: &mut Env<'_, '_>) {
        let (rules, now, lane) = (env.rules(id.0), env.ctx.now(), self.pools.lane(id));
        let connection = &mut lane.connections[index];
        (connection.state, connection.since, connection.heard) = (State::Open, now, now);
        connection.expires = now + rules.draw_lifetime(env.ctx.rng());
        lane.refusers.clear();
        (lane.failures, lane.next_open) = (0, now + rules.open_pause.unwrap_or_default());
        env.ctx.mark("connection opened");
        self.reassign_waiters(id.0, env);
    }

    /// Gives up a connection whose ping has no reply, and fails its calls.
    fn abort_connection(&mut self, id: LaneId, index: usize, env: &mut Env<'_, '_>) {
        env.ctx.mark("ping timeout");
        let connection = &mut self.pools.lane(id).connections[index];
        (connection.state, connection.pinged) = (State::Retired, None);
        let port = Some(connection.port);
        self.pools.list[usize::from(id.0)].is_outdated = true;
        for edge in 0..self.edges.len() {
            let flights = self.edges[edge].flights.iter().flatten().filter(|flight| flight.port == port);
            for attempt in flights.map(|flight| flight.attempt).collect::<Vec<_>>() {
                self.on_reply(
                    env.plan,
                    env.part,
                    edge as u16,
                    attempt,
                    Ending::of_reply(Outcome::Reset),
                    env.ctx,
                );
            }
        }
    }

    /// Ends an attempt to connect. The backoff begins once every instance has refused.
    fn fail_connection(&mut self, id: LaneId, index: usize, env: &mut Env<'_, '_>) {
        let (rules, now) = (env.rules(id.0), env.ctx.now());
        let Connection { instance, since, backoff, .. } = self.pools.lane(id).connections.remove(index);
        env.ctx.mark("connection failed");
        self.pools.lane(id).refusers.push(instance);
        if rules.spread != Spread::PerConnection || self.untried(id, env).is_empty() {
            let lane = self.pools.lane(id);
            lane.refusers.clear();
            lane.next_open = if rules.reconnects_by_itself { since } else { now } + backoff;
            lane.failures = lane.failures.saturating_add(1);
            let is_for_a_call = rules.while_failing == WhileFailing::RefuseAll && rules.streams.is_none();
            if let Some(waiter) = lane.waiters.pop_front_if(|_| is_for_a_call) {
                self.give_up(id, &waiter, Outcome::Refused, env);
            }
        }
        self.pools.list[usize::from(id.0)].is_outdated = true;
        self.reassign_waiters(id.0, env);
    }
}
