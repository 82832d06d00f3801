//! The guests of one node of the graph: their start and end, their events, and the calls that go to them.
//!
//! A call to a publisher or to a consumer's handler never leaves the instance. It passes through the policies of its
//! edge like any other call, but the host carries out the attempts.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use sim_core::observers::recording::StateSnapshot;
use sim_core::policy::{Outcome, Token};
use sim_core::{Key, Peer, Reply, Rng, SimDuration, SyncId, SyncResult, Time};

use super::tasks::Tasks;
use crate::messaging::hosted::{Position, Seat};
use crate::services::messages::ending::Ending;
use crate::services::messages::envelope::{Content, Envelope};
use crate::services::messages::{Baggage, Ctx, Message};
use crate::services::plan::broker::cluster::{HostedCluster, Published};
use crate::services::plan::broker::guest;
use crate::services::plan::broker::guest::{Guest, Input, Output};
use crate::services::plan::broker::state::TopicState;
use crate::services::plan::{Part, Plan};
use crate::services::runtime::caller::Caller;
use crate::services::runtime::timers::{Timers, Wake};

/// Longest time between a broker's event and its effect on the reported lag.
const LAG_INTERVAL: SimDuration = SimDuration::ms(100);

/// The parts of a node that its guests use.
pub(in crate::services) struct Env<'a, 'w> {
    pub(in crate::services) plan: &'a Plan,
    pub(in crate::services) part: &'a Part,
    pub(in crate::services) caller: &'a mut Caller,
    pub(in crate::services) timers: &'a mut Timers,
    pub(in crate::services) ctx: &'a mut Ctx<'w>,
}

/// The guests of a node.
pub(in crate::services) struct Host {
    pub(in crate::services) slots: Vec<Slot>,
    outputs: VecDeque<(usize, Output)>,
    /// The attempts that wait for a publisher, by (slot, message number).
    publications: BTreeMap<(usize, u32), (u16, Token)>,
    pub(in crate::services) tasks: Tasks,
    /// Time of the earliest `Wake::Guests`; `Time::NEVER` if there is none.
    armed: Time,
    /// Time of a broker's next report on lag; `Time::NEVER` if it has had no event since the last.
    report_at: Time,
    reported: Vec<Position>,
}

/// The messages that a consumer has yet to finish, although its broker has deleted them.
#[derive(Clone, Copy)]
pub(in crate::services) struct HeldMessages {
    /// The topic's index in `Plan::parts`.
    pub(in crate::services) part: u16,
    pub(in crate::services) subscription: u16,
    pub(in crate::services) count: u64,
}

/// A seat at this node.
pub(in crate::services) struct Slot {
    pub(in crate::services) topic: Arc<TopicState>,
    /// The guest's ID in its cluster.
    id: u32,
    pub(in crate::services) seat: Seat,
    guest: Option<Box<dyn Guest>>,
    /// Whether the guest has no planned stop of its own, and so ends after its last task.
    pub(in crate::services) is_draining: bool,
}

impl Slot {
    pub(in crate::services) fn cluster(&self) -> &HostedCluster {
        self.topic.cluster.as_ref().expect("a guest's topic has a broker")
    }

    fn is_consumer(&self) -> bool {
        matches!(self.seat, Seat::Consumer { .. })
    }

    /// Emits the messages that the end of the guest's process causes.
    fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        let Some(guest) = &self.guest else { return };
        guest.resets(&mut |to, message| self.send(to, Content::Protocol(message), send));
    }

    fn send(&self, to: u32, content: Content, send: &mut dyn FnMut(Peer, Message)) {
        if let Some(member) = self.cluster().member(to) {
            send(
                member.node,
                Envelope { topic: self.cluster().part, from: self.id, to, content }.into_message(),
            );
        }
    }
}

/// The start and end of guests.
impl Host {
    /// Returns the host of the node `me`, or `None` if no guest has a seat there.
    pub(in crate::services) fn new(plan: &Plan, me: Peer) -> Option<Box<Host>> {
        let mut slots = Vec::new();
        for topic in plan.parts.iter().filter_map(|part| part.topic.as_ref()) {
            let members = topic.cluster.iter().flat_map(HostedCluster::seated);
            slots.extend(members.filter(|(_, member)| member.node == me).map(|(id, member)| Slot {
                topic: Arc::clone(topic),
                id,
                seat: member.seat,
                guest: None,
                is_draining: false,
            }));
        }
        (!slots.is_empty()).then(|| {
            Box::new(Host {
                slots,
                outputs: VecDeque::new(),
                publications: BTreeMap::new(),
                tasks: Tasks::default(),
                armed: Time::NEVER,
                report_at: Time::NEVER,
                reported: Vec::new(),
            })
        })
    }

    /// Boots the guests that do not run.
    pub(in crate::services) fn start(&mut self, ctx: &mut Ctx<'_>) {
        (0..self.slots.len()).for_each(|slot| self.boot(slot, ctx));
    }

    fn boot(&mut self, slot: usize, ctx: &mut Ctx<'_>) {
        self.with_slot(slot, ctx, |guest, env| {
            if let (None, Some(member)) = (&guest, env.cluster.member(env.id)) {
                *guest = Some(member.blueprint.boot(member.next_life(), env));
            }
        });
    }

    /// Begins the planned stop of a broker, or closes the consumers. Publishers run until the process ends, because
    /// the remaining jobs may need them. Returns the longest time that the guests need.
    pub(in crate::services) fn stop(&mut self, ctx: &mut Ctx<'_>) -> Option<SimDuration> {
        let mut longest = None;
        for slot in 0..self.slots.len() {
            if matches!(self.slots[slot].seat, Seat::Publisher(_)) {
                continue;
            }
            let grace = self.with_slot(slot, ctx, |guest, env| guest.as_mut()?.stop(env));
            self.slots[slot].is_draining = grace.is_none() && self.slots[slot].is_consumer();
            longest = longest.max(grace);
        }
        longest
    }

    /// Ends all guests, because their process has ended.
    pub(in crate::services) fn kill(&mut self, env: &mut Env<'_, '_>) {
        (0..self.slots.len()).for_each(|slot| self.remove(slot, env));
    }

    /// Ends a client on a machine that keeps running, and resets its connections to the brokers.
    fn remove(&mut self, index: usize, env: &mut Env<'_, '_>) {
        let slot = &mut self.slots[index];
        let send = &mut |to, message| env.ctx.send(to, message);
        slot.resets(send);
        slot.is_draining = false;
        if slot.guest.take().is_some() && slot.cluster().has_connections {
            let brokers =
                slot.cluster().seated().filter(|(_, member)| matches!(member.seat, Seat::Broker(_)));
            brokers.for_each(|(broker, _)| slot.send(broker, Content::Reset, send));
        }
        self.outputs.retain(|(of, _)| *of != index);
        for (_, (edge, attempt)) in self.publications.extract_if((index, 0)..=(index, u32::MAX), |_, _| true)
        {
            env.caller.end_local(env.part, edge, attempt, Ending::of_reply(Outcome::Reset), env.ctx);
        }
        self.tasks.forget(index, env);
    }

    /// Returns whether a consumer runs, for which a process that stops must wait.
    pub(in crate::services) fn has_consumers(&self) -> bool {
        self.slots.iter().any(|slot| slot.is_consumer() && slot.guest.is_some())
    }

    /// Emits the messages that the end of the whole node causes.
    pub(in crate::services) fn resets(&self, send: &mut dyn FnMut(Peer, Message)) {
        self.slots.iter().for_each(|slot| slot.resets(send));
    }
}

/// The events of guests.
impl Host {
    fn with_slot<R>(
        &mut self,
        slot: usize,
        ctx: &mut Ctx<'_>,
        act: impl FnOnce(&mut Option<Box<dyn Guest>>, &mut guest::Env<'_, '_>) -> R,
    ) -> R {
        let Slot { topic, id, seat, guest, .. } = &mut self.slots[slot];
        if matches!(seat, Seat::Broker(_)) {
            self.report_at = self.report_at.min(ctx.now() + LAG_INTERVAL);
        }
        let cluster = topic.cluster.as_ref().expect("a guest's topic has a broker");
        act(guest, &mut guest::Env { cluster, id: *id, seat: *seat, slot, outputs: &mut self.outputs, ctx })
    }

    /// Passes an event to a guest, if it runs.
    pub(in crate::services) fn handle(&mut self, slot: usize, input: Input, ctx: &mut Ctx<'_>) {
        self.with_slot(slot, ctx, |guest, env| guest.as_mut().map(|guest| guest.handle(input, env)));
    }

    fn handle_all(&mut self, input: impl Fn() -> Input, ctx: &mut Ctx<'_>) {
        (0..self.slots.len()).for_each(|slot| self.handle(slot, input(), ctx));
    }

    pub(in crate::services) fn on_envelope(&mut self, from: Peer, envelope: Envelope, ctx: &mut Ctx<'_>) {
        let is_receiver = |slot: &Slot| slot.id == envelope.to && slot.cluster().part == envelope.topic;
        // A Byzantine node can replay a message to another node.
        let Some(slot) = self.slots.iter().position(is_receiver) else { return };
        if self.slots[slot].guest.is_none() {
            return envelope.refused().into_iter().for_each(|refusal| ctx.send(from, refusal));
        }
        match envelope.content {
            Content::Protocol(message) => self.handle(slot, Input::Message(envelope.from, message), ctx),
            Content::Reply(number, reply) => self.outputs.push_back((slot, Output::Published(number, reply))),
            Content::Reset => self.handle(slot, Input::Disconnect(envelope.from), ctx),
        }
    }

    /// Returns the resets that this node's guests receive because the process of the node `peer` has ended.
    pub(in crate::services) fn resets_from(&self, peer: Peer) -> Vec<Message> {
        let mut resets = Vec::new();
        for slot in self.slots.iter().filter(|slot| slot.guest.is_some() && slot.cluster().has_connections) {
            let (topic, is_broker) = (slot.cluster().part, matches!(slot.seat, Seat::Broker(_)));
            // Clients have no connections to each other.
            let peers = slot.cluster().seated().filter(|(_, member)| {
                member.node == peer && (is_broker || matches!(member.seat, Seat::Broker(_)))
            });
            let reset =
                |(from, _)| Envelope { topic, from, to: slot.id, content: Content::Reset }.into_message();
            resets.extend(peers.map(reset));
        }
        resets
    }

    /// Fires the expired timers of all guests, and reports a broker's lag if that is due.
    pub(in crate::services) fn on_timer(&mut self, ctx: &mut Ctx<'_>) {
        let now = ctx.now();
        if self.armed <= now {
            self.armed = Time::NEVER;
        }
        for slot in 0..self.slots.len() {
            // One timer at a time: the guest may end, or need its host, before the next.
            if self.slots[slot].guest.as_ref().is_some_and(|guest| guest.next_timer() <= now) {
                self.handle(slot, Input::Timer, ctx);
            }
        }
        if self.report_at <= now {
            self.report_at = Time::NEVER;
            self.report_lag();
        }
    }

    pub(in crate::services) fn heap_bytes(&self) -> usize {
        self.slots.iter().filter_map(|slot| Some(slot.guest.as_ref()?.heap_bytes())).sum()
    }

    /// Iterates over the consumers at this node that hold messages.
    pub(in crate::services) fn held_messages(&self) -> impl Iterator<Item = HeldMessages> {
        self.slots.iter().filter_map(|slot| {
            let Seat::Consumer { subscription, .. } = slot.seat else { return None };
            let count = slot.guest.as_ref()?.held() as u64;
            (count > 0).then(|| HeldMessages { part: slot.cluster().part, subscription, count })
        })
    }

    /// Reports only the positions that have changed, so that a deposed leader does not overwrite those of its successor.
    fn report_lag(&mut self) {
        let slot = &self.slots[0];
        let positions = slot.guest.as_ref().map(|guest| guest.positions()).unwrap_or_default();
        let changed =
            positions.iter().enumerate().filter(|(index, new)| self.reported.get(*index) != Some(new));
        for (subscription, lag) in changed.filter_map(|(_, position)| slot.cluster().set_position(*position))
        {
            slot.topic.set_lag(subscription, lag);
        }
        self.reported = positions;
    }

    pub(in crate::services) fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        self.handle_all(|| Input::Synced(sync, result), ctx);
    }

    pub(in crate::services) fn on_faster(&mut self, ctx: &mut Ctx<'_>) {
        self.handle_all(|| Input::Faster, ctx);
    }

    pub(in crate::services) fn on_slower(&mut self, paused_for: SimDuration, ctx: &mut Ctx<'_>) {
        self.handle_all(|| Input::Slower(paused_for), ctx);
    }

    /// Carries out one request of a guest. Returns false if there is none.
    pub(in crate::services) fn run_output(&mut self, env: &mut Env<'_, '_>) -> bool {
        let is_drained = |slot: &usize| self.slots[*slot].is_draining && !self.tasks.has_any(*slot);
        let drained = || (0..self.slots.len()).find(is_drained).map(|slot| (slot, Output::Exit));
        let Some((slot, output)) = self.outputs.pop_front().or_else(drained) else { return false };
        match output {
            Output::Published(number, reply) => self.on_published(slot, number, &reply, env),
            // The broker takes such a task back when the connection closes.
            Output::Start(_) if self.slots[slot].is_draining => {}
            Output::Start(task) => self.start_task(slot, task, env),
            Output::Exit => self.remove(slot, env),
        }
        true
    }

    /// Sets the node's timer for the earliest timer of a guest.
    pub(in crate::services) fn arm(&mut self, timers: &mut Timers) {
        let guests = self.slots.iter().filter_map(|slot| slot.guest.as_ref());
        let earliest = guests.map(|guest| guest.next_timer()).fold(self.report_at, Time::min);
        if earliest < self.armed {
            self.armed = earliest;
            timers.at(earliest, Wake::Guests);
        }
    }

    pub(in crate::services) fn is_first_broker(&self) -> bool {
        self.slots[0].seat == Seat::Broker(0)
    }

    /// Returns how up to date a broker's data is.
    pub(in crate::services) fn progress(&self) -> u64 {
        self.slots.iter().filter_map(|slot| slot.guest.as_ref()).map(|guest| guest.progress()).sum()
    }

    pub(in crate::services) fn glance(&self, snapshot: &mut StateSnapshot) {
        self.slots.iter().filter_map(|slot| slot.guest.as_ref()).for_each(|guest| guest.glance(snapshot));
    }
}

/// Publishing.
impl Host {
    /// Returns the slot of the publisher for the topic at this index in `Plan::parts`, if the topic has a broker.
    pub(in crate::services) fn publisher(&self, topic: u16) -> Option<usize> {
        self.slots
            .iter()
            .position(|slot| matches!(slot.seat, Seat::Publisher(_)) && slot.cluster().part == topic)
    }

    /// Gives the message of an attempt to a publisher. A retry of the edge's policies publishes another message.
    pub(in crate::services) fn publish(
        &mut self,
        slot: usize,
        (edge, attempt): (u16, Token),
        baggage: Baggage,
        env: &mut Env<'_, '_>,
    ) {
        let baggage = env.caller.begin_local(env.part, edge, attempt, baggage, None, env.ctx);
        let number = self.slots[slot].cluster().add_message(Published {
            baggage,
            at: env.ctx.now(),
            is_confirmed: false,
        });
        self.publications.insert((slot, number), (edge, attempt));
        let topic = &env.plan.parts[usize::from(self.slots[slot].cluster().part)];
        topic.topic.iter().for_each(|topic| topic.publishers().push(baggage.request));
        // A log partitions by the key's hash: without `keys`, the key is the request's ID, whose low bits need not be
        // spread evenly.
        let key = if self.slots[slot].cluster().retries_in_place {
            Rng::from_key(baggage.key).bits() >> 32
        } else {
            baggage.key
        };
        // A process may publish before it has finished starting.
        self.boot(slot, env.ctx);
        self.handle(slot, Input::Publish(number, Key(key)), env.ctx);
    }

    fn on_published(&mut self, slot: usize, number: u32, reply: &Reply, env: &mut Env<'_, '_>) {
        let Some((edge, attempt)) = self.publications.remove(&(slot, number)) else { return };
        let outcome = match reply {
            Reply::Done(_) | Reply::Told(..) => Outcome::Ok,
            Reply::Redirect(_) | Reply::Rejected => Outcome::Rejected,
            Reply::Failed(_) => Outcome::Failed,
            Reply::Reset => Outcome::Reset,
        };
        let cluster = self.slots[slot].cluster();
        if let Some(message) = cluster.message(number.into()).filter(|_| outcome == Outcome::Ok) {
            cluster.confirm(number);
            let topic = &env.plan.parts[usize::from(cluster.part)];
            topic.audit.published(message.baggage.request, env.ctx);
            topic.bill.iter().for_each(|bill| bill.request(env.ctx.now()));
        }
        env.caller.end_local(env.part, edge, attempt, Ending::of_reply(outcome), env.ctx);
    }
}
