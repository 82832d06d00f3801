//! The broker node: joins its clients' channels to the queue's leader, wherever that is.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim_core::nodes::Connections;
use sim_core::nodes::hooks::NodeHooks;
use sim_core::{Node, PayloadItem, Peer, Request, SimDuration, SyncId, SyncResult, Time};

use super::channel::Channel;
use super::distribution::RemoteBroker;
use super::fifo::ChannelId;
use super::link::TICK;
use super::message::{Ctx, Frame, Message, Segment, Timer};
use super::replica::{Replica, Replication};
use super::{MESSAGES, NodeConfig};
use crate::consensus::raft::message::Timer as RaftTimer;
use crate::messaging::queue;

/// Time for which a restarted broker refuses clients, while it connects to the other brokers.
const JOIN_TIME: SimDuration = SimDuration::ms(300);

/// A RabbitMQ server.
#[derive(Debug)]
pub struct Broker {
    shared: Arc<NodeConfig>,
    pub(super) replica: Replica,
    others: BTreeMap<Peer, RemoteBroker>,
    pub(super) channels: BTreeMap<ChannelId, Channel>,
    /// Number of each client's latest connection.
    connections: BTreeMap<Peer, u64>,
    /// The leader to which channels send, its term, and the number of the connection to it.
    route: Option<(Peer, u64, u64)>,
    listens_from: Time,
    is_stopping: bool,
}

impl Node for Broker {
    type Config = Arc<NodeConfig>;
    type Message = Message;
    type Timer = Timer;
    const MESSAGE_KINDS: &'static [&'static str] = &MESSAGES;
    const HOOKS: NodeHooks<Self> = NodeHooks::over(Connections::PER_CALL);

    fn boot(shared: &Arc<NodeConfig>, ctx: &mut Ctx<'_>) -> Broker {
        let (me, settings) = (ctx.me(), &shared.settings);
        let peers = (0..settings.brokers).map(Peer::node).filter(|peer| *peer != me);
        let mut broker = Broker {
            shared: shared.clone(),
            others: peers.map(|peer| (peer, RemoteBroker::new(peer, settings.net_ticktime, ctx))).collect(),
            replica: Replica::boot(shared, ctx),
            channels: BTreeMap::new(),
            connections: BTreeMap::new(),
            route: None,
            listens_from: if ctx.life() == 1 { Time::ZERO } else { ctx.now() + JOIN_TIME },
            is_stopping: false,
        };
        ctx.arm(Timer::Tick, TICK);
        broker.advance(ctx);
        broker
    }

    fn on_message(&mut self, from: Peer, message: Message, ctx: &mut Ctx<'_>) {
        if self.is_stopping {
            return Broker::refusal(&message).into_iter().for_each(|reset| ctx.send(from, reset));
        }
        match (message, self.others.get(&from)) {
            (Message::Queue(message), Some(other)) if other.is_up => {
                self.replica.on_message(from, message, ctx)
            }
            (Message::Segment(segment), Some(_)) => self.on_broker_segment(from, segment, ctx),
            (Message::Reset(number), Some(other)) if number == other.link.number => {
                self.on_down(from, false, ctx)
            }
            (Message::Stopping(number), Some(other)) if number == other.link.number => {
                self.on_down(from, true, ctx)
            }
            (Message::Segment(segment), None) => self.on_client_segment(from, segment, ctx),
            (Message::Reset(connection), None) => {
                let id = ChannelId { broker: ctx.me(), life: ctx.life(), client: from, connection };
                self.channels.get_mut(&id).into_iter().for_each(Channel::close);
            }
            _ => {}
        }
        self.advance(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        let leader = self.replica.leader().and_then(|(leader, _)| self.others.get(&leader));
        match (timer, &mut self.replica.replication) {
            (Timer::Tick, _) if self.is_stopping => return ctx.exit(),
            _ if self.is_stopping => return,
            (Timer::Tick, _) => self.on_tick(ctx),
            (Timer::Poll, Replication::Quorum(member)) => {
                member.on_poll(leader.is_none_or(|leader| leader.is_suspected(ctx.now())), ctx);
            }
            (Timer::Election, Replication::Quorum(member)) => member.on_election_timer(ctx),
            // `Timer::Election` replaces Raft's own election timer.
            (Timer::Queue(queue::Timer::Raft(timer)), Replication::Quorum(member))
                if timer != RaftTimer::Election =>
            {
                member.raft.on_timer(timer, ctx);
            }
            _ => {}
        }
        self.advance(ctx);
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        self.shared.redirect(&request, ctx);
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if !self.is_stopping {
            self.replica.on_synced(sync, result, ctx);
            self.advance(ctx);
        }
    }

    /// Closes the clients' connections and stops the queue. The process exits a tick later, so that the other brokers
    /// see the queue stop before they lose the connection.
    fn on_stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        self.is_stopping = true;
        for link in std::mem::take(&mut self.channels).into_values().filter_map(|channel| channel.link) {
            ctx.send(link.peer, Message::Reset(link.number));
        }
        self.others.iter().for_each(|(peer, other)| ctx.send(*peer, Message::Stopping(other.link.number)));
        ctx.arm(Timer::Tick, TICK);
        Some(TICK + TICK)
    }

    fn progress(&self) -> u64 {
        self.replica.progress()
    }

    fn message_bytes(message: &Message) -> u32 {
        message.bytes()
    }

    fn message_kind(message: &Message) -> &'static str {
        message.kind()
    }

    fn carries(message: &Message, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        message.carries(emit);
    }

    /// Refuses only handshakes. An open connection to a machine that lost power stays silent.
    fn refusal(message: &Message) -> Option<Message> {
        let Message::Segment(segment) = message else { return None };
        matches!(segment.frames.first(), Some(Frame::Open)).then_some(Message::Reset(segment.connection))
    }

    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        let clients = self.channels.values().filter_map(|channel| channel.link.as_ref());
        let links = self.others.values().map(|other| &other.link).chain(clients);
        links.for_each(|link| send(link.peer, Message::Reset(link.number)));
    }
}

impl Broker {
    fn on_client_segment(&mut self, client: Peer, segment: Segment, ctx: &mut Ctx<'_>) {
        let (connection, settings) = (segment.connection, &self.shared.settings);
        let id = ChannelId { broker: ctx.me(), life: ctx.life(), client, connection };
        let latest = self.connections.entry(client).or_default();
        if connection > *latest && segment.received == 0 && ctx.now() >= self.listens_from {
            *latest = connection;
            self.channels.insert(id, Channel::open(id, settings, ctx.now()));
        }
        // `rabbit_amqqueue:on_node_down` removes a queue without replicas from the routing table.
        let is_routable = self.route.is_some() || !settings.is_unreplicated();
        match self.channels.get_mut(&id) {
            Some(channel) => channel.on_segment(segment, is_routable, settings, ctx),
            None => ctx.send(client, Message::Reset(connection)),
        }
    }

    fn on_broker_segment(&mut self, from: Peer, segment: Segment, ctx: &mut Ctx<'_>) {
        if self.others[&from].is_ended_by(&segment) {
            self.on_down(from, false, ctx);
            self.advance(ctx);
        }
        for frame in self.others.get_mut(&from).map(|other| other.receive(segment, ctx)).unwrap_or_default() {
            match frame {
                Frame::Command(command) => self.replica.submit(command, ctx),
                Frame::Event(channel, event) => self.replica.events.push_back((channel, event)),
                _ => {}
            }
        }
    }

    /// Ends the connection to another broker, if there is one.
    fn on_down(&mut self, peer: Peer, is_planned: bool, ctx: &mut Ctx<'_>) {
        let Some(other) = self.others.get_mut(&peer).filter(|other| other.is_up) else { return };
        other.close(ctx);
        ctx.mark("node down");
        self.replica.on_broker_down(peer, is_planned, ctx);
        self.drop_lost_consumers(ctx);
    }

    fn on_tick(&mut self, ctx: &mut Ctx<'_>) {
        ctx.arm(Timer::Tick, TICK);
        let silent: Vec<Peer> =
            self.others.iter_mut().filter_map(|(peer, other)| other.on_tick(ctx).then_some(*peer)).collect();
        silent.into_iter().for_each(|peer| self.on_down(peer, false, ctx));
        self.channels.values_mut().for_each(|channel| channel.on_tick(&self.shared.settings, ctx));
        self.channels.retain(|_, channel| !channel.is_finished());
        self.replica.on_tick(ctx);
        self.drop_lost_consumers(ctx);
    }

    fn drop_lost_consumers(&mut self, ctx: &mut Ctx<'_>) {
        let life = ctx.life();
        let is_lost = |channel: &ChannelId| match self.others.get(&channel.broker) {
            Some(other) => !other.is_up || other.life != channel.life,
            None => channel.life != life,
        };
        self.replica.drop_consumers(is_lost, ctx);
    }

    /// Passes commands to the leader and events to their channels, until none are left.
    fn advance(&mut self, ctx: &mut Ctx<'_>) {
        let mut is_busy = true;
        while is_busy {
            self.replica.advance(ctx);
            self.update_route(ctx);
            while let Some((id, event)) = self.replica.events.pop_front() {
                if let Some(channel) = self.channels.get_mut(&id) {
                    channel.on_event(event, &self.shared.settings, ctx);
                } else if let Some(other) = self.others.get_mut(&id.broker).filter(|other| other.is_up) {
                    other.link.send(Frame::Event(id, event), ctx);
                }
            }
            let Some((leader, ..)) = self.route else { return };
            is_busy = false;
            for channel in self.channels.values_mut() {
                while let Some(command) = channel.next_unsent() {
                    if let Some(other) = self.others.get_mut(&leader) {
                        other.link.send(Frame::Command(command), ctx);
                    } else {
                        self.replica.submit(command, ctx);
                        is_busy = true;
                    }
                }
            }
        }
    }

    fn update_route(&mut self, ctx: &mut Ctx<'_>) {
        let route = self.replica.leader().and_then(|(leader, term)| match self.others.get(&leader) {
            Some(other) => other.is_up.then_some((leader, term, other.link.number)),
            None => Some((leader, term, 0)),
        });
        if std::mem::replace(&mut self.route, route) == route {
            return;
        }
        for channel in self.channels.values_mut() {
            if route.is_some() {
                channel.on_leader_change(&self.shared.settings);
            } else if self.shared.settings.is_unreplicated() {
                channel.on_queue_down(ctx);
            }
        }
    }
}
