//! The connections that are recovering from a loss, and their packets on the network.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use super::sender::{Held, Sender, State};
use crate::engine::erased::AnyWorld;
use crate::engine::event_encoding::{FaultEvent, MESSAGE};
use crate::engine::observer::CausalLink;
use crate::engine::queue::Entry;
use crate::engine::{Core, Event, Flow, Kind};
use crate::env::network::{ConnectionKey, DropReason, Route};
use crate::nodes::{Tcp, Transit};
use crate::types::peer::Peer;
use crate::types::time::Time;

/// The size and the kind of an acknowledgement.
const ACKNOWLEDGEMENT: (u32, &str) = (40, "tcp acknowledgement");

#[derive(Default)]
pub(in crate::engine) struct Recoveries {
    by_id: BTreeMap<u32, Recovery>,
    /// The recoveries that new messages join.
    ids: BTreeMap<ConnectionKey, u32>,
    count: u32,
    /// Sequence number of the last event. It counts down, apart from the engine's own.
    seq: u32,
}

/// One direction of a connection, from a loss until no message is missing.
struct Recovery {
    route: Route,
    tcp: Tcp,
    sender: Sender,
    /// The slot of a copy of the first message, by which the sending node knows the connection.
    sample: u32,
    /// Time of the pending event.
    armed: Time,
    /// Whether the sender's process has ended. Its kernel goes on.
    is_orphan: bool,
    /// Whether the receiver's process has ended, so that the next packet to arrive resets the connection.
    is_half_open: bool,
    /// Whether the next event only frees the messages.
    is_over: bool,
}

impl Recoveries {
    /// Ends the connections of a node's process.
    pub(in crate::engine) fn on_exit(&mut self, node: Peer) {
        self.ids.retain(|(from, to, _), _| node != *from && node != *to);
        for recovery in self.by_id.values_mut() {
            let (from, to) = recovery.route.link;
            recovery.is_half_open |= to == node;
            recovery.is_orphan |= from == node;
        }
    }

    /// Stops the kernel of a node whose process has ended.
    pub(in crate::engine) fn on_power_loss(&mut self, node: Peer) {
        for recovery in self.by_id.values_mut() {
            recovery.is_over |= recovery.route.link.0 == node;
        }
    }

    /// Notes that the sender's process had ended before the recovery began.
    pub(super) fn orphan(&mut self, id: u32, is_powerless: bool) {
        self.detach(id);
        let recovery = self.get(id);
        recovery.is_orphan = true;
        recovery.is_over |= is_powerless;
    }

    fn get(&mut self, id: u32) -> &mut Recovery {
        self.by_id.get_mut(&id).expect("only its last event removes a recovery")
    }

    fn end(&mut self, id: u32) {
        self.get(id).is_over = true;
        self.detach(id);
    }

    /// Lets no further message join a recovery.
    fn detach(&mut self, id: u32) {
        let recovery = self.get(id);
        let key = key(recovery.route.link, recovery.tcp);
        if self.ids.get(&key) == Some(&id) {
            self.ids.remove(&key);
        }
    }
}

fn key((from, to): (Peer, Peer), tcp: Tcp) -> ConnectionKey {
    (from, to, tcp.connection)
}

impl Core {
    pub(super) fn is_powerless(&self, node: Peer) -> bool {
        self.cold_slots[node.index()].is_powerless
    }

    /// Returns false if [`Core::must_wait`] is false for every message.
    #[inline]
    pub(in crate::engine) fn may_wait(&self) -> bool {
        !self.recoveries.ids.is_empty() || !self.network.cuts.is_empty()
    }

    /// Returns whether a new message must go through a recovery.
    pub(in crate::engine) fn must_wait(&mut self, link: (Peer, Peer), tcp: Tcp) -> bool {
        if !tcp.opens {
            return self.recoveries.ids.contains_key(&key(link, tcp)) || self.awaits_user_timeout(link, tcp);
        }
        for link in [link, (link.1, link.0)] {
            if let Some(&id) = self.recoveries.ids.get(&key(link, tcp)) {
                self.recoveries.end(id);
            }
        }
        false
    }

    /// Returns whether the sender will give up even if its packets arrive, because no acknowledgement does.
    fn awaits_user_timeout(&mut self, (from, to): (Peer, Peer), tcp: Tcp) -> bool {
        tcp.user_timeout.is_some() && self.network.blocks_arrival(to, from)
    }

    /// Returns the id of a connection's recovery. A new one calls `store_sample`.
    pub(super) fn recovery(
        &mut self,
        (link, transit): ((Peer, Peer), Transit),
        tcp: Tcp,
        store_sample: &mut dyn FnMut() -> u32,
    ) -> u32 {
        if let Some(id) = self.recoveries.ids.get(&key(link, tcp)) {
            return *id;
        }
        let route = self.route_of(link, transit);
        let recovery = Recovery {
            route,
            tcp,
            sender: Sender::new(self.network.round_trip(&self.streams, route), tcp.user_timeout, self.now),
            sample: store_sample(),
            armed: Time::NEVER,
            is_orphan: false,
            is_half_open: self.is_powerless(link.1),
            is_over: false,
        };
        let id = self.recoveries.count;
        self.recoveries.count = id.wrapping_add(1);
        self.recoveries.by_id.insert(id, recovery);
        self.recoveries.ids.insert(key(link, tcp), id);
        id
    }

    pub(super) fn add_lost(&mut self, id: u32, held: Held) {
        self.recoveries.get(id).sender.add_lost(held, self.now);
        self.arm_recovery(id);
    }

    pub(super) fn add_unsent(&mut self, id: u32, held: Held) {
        let recovery = self.recoveries.get(id);
        self.network.number_message(recovery.route.link, held.kind);
        recovery.sender.write(held, self.network.mtu(&self.streams, recovery.route), self.now);
        self.send_packets(id);
    }

    /// Ends a link fault, and with it the waits that its delay has caused.
    pub(in crate::engine) fn end_link_fault(&mut self, fault: u32) {
        let is_delayed = |route: Route| self.network.delaying_faults(route.link).any(|id| id == fault);
        let recoveries = self.recoveries.by_id.iter();
        let delayed: Vec<u32> =
            recoveries.filter(|(_, own)| is_delayed(own.route)).map(|(id, _)| *id).collect();
        let moves = self.network.end_fault(fault, self.now);
        self.reschedule_events(moves);
        for id in delayed {
            let recovery = self.recoveries.get(id);
            recovery.sender.hasten(self.network.round_trip(&self.streams, recovery.route), self.now);
            self.arm_recovery(id);
        }
    }

    /// Forgets the order of a connection. If it has messages in flight, returns the arrivals on its link, the latest first.
    pub(super) fn recall(&mut self, (from, to): (Peer, Peer), tcp: Tcp) -> Vec<Entry> {
        if !self.network.recall(key((from, to), tcp), self.now) {
            return Vec::new();
        }
        let is_on_link = |entry: &&Entry| {
            entry.slot >> 30 == MESSAGE >> 30 && entry.target == to.raw() && self.source(entry.tie) == from
        };
        let mut entries: Vec<Entry> = self.queue.iter().filter(is_on_link).copied().collect();
        entries.sort_unstable();
        entries.reverse();
        entries
    }

    /// Sends the packets that may go, and schedules the arrivals of the messages that no gap holds back.
    fn send_packets(&mut self, id: u32) {
        while let Some(index) = self.recoveries.get(id).sender.next_packet() {
            self.send_packet(id, index);
        }
        let Recovery { route, tcp, is_half_open, ref mut sender, .. } = *self.recoveries.get(id);
        let link = route.link;
        while !is_half_open && let Some((arrives, messages)) = sender.release() {
            for Held { tie, slot, .. } in messages {
                let at =
                    self.network.unpack(&self.streams, (route, tcp.connection), (tie, arrives), self.now);
                self.queue.push_shared(Entry { at, tie, slot: MESSAGE | slot, target: link.1.raw() });
            }
        }
        if sender.packets.is_empty() || !sender.holds_messages() && !self.awaits_user_timeout(link, tcp) {
            self.recoveries.end(id);
        }
        self.arm_recovery(id);
    }

    fn send_packet(&mut self, id: u32, index: usize) {
        let route = self.recoveries.get(id).route;
        let has_receiver = !self.is_powerless(route.link.1);
        let sender = &mut self.recoveries.get(id).sender;
        let packet = &sender.packets[index];
        let is_repeat = packet.state == State::Lost;
        let mut cross = |route, packet| self.network.decide_packet(&self.streams, route, packet, self.now);
        let arrives = cross(route, (packet.bytes, packet.kind))
            .filter(|_| has_receiver)
            .map(|latency| self.now + latency);
        let acknowledged = arrives.and_then(|at| Some(at + cross(route.reversed(), ACKNOWLEDGEMENT)?));
        sender.on_sent(index, arrives.unwrap_or(Time::NEVER), acknowledged.unwrap_or(Time::NEVER));
        if arrives.is_some() && std::mem::take(&mut sender.is_bulk) {
            self.mark(route.link.0, Tcp::BULK_LOSS);
        }
        if is_repeat {
            self.mark(route.link.0, Tcp::RETRANSMITTED);
        }
    }

    fn arm_recovery(&mut self, id: u32) {
        let recovery = self.recoveries.get(id);
        let at = recovery.sender.next_time();
        if at < recovery.armed {
            recovery.armed = at;
            self.recoveries.seq = self.recoveries.seq.wrapping_sub(1);
            self.schedule(at, Peer::ENGINE, self.recoveries.seq, || {
                Event::Fault(FaultEvent::Recovery { id })
            });
        }
    }
}

impl dyn AnyWorld + '_ {
    /// Handles an acknowledgement or a timeout of a recovery.
    pub(in crate::engine) fn recover(&mut self, tie: u64, id: u32) -> Flow {
        let now = self.core().now;
        let Some(recovery) = self.core().recoveries.by_id.get_mut(&id).filter(|own| own.armed <= now) else {
            return ControlFlow::Continue(());
        };
        recovery.armed = Time::NEVER;
        let Recovery { route: Route { link, .. }, sample, is_orphan, is_half_open, is_over, .. } = *recovery;
        if is_over || !is_orphan && !self.keeps_connection(link.0, sample) {
            return self.discard_recovery(id);
        }
        let core = self.core();
        core.hash_event(tie, Kind::Timer, link.0, id.into());
        let sender = &mut core.recoveries.get(id).sender;
        let is_reset = is_half_open && sender.next_acknowledgement() <= now;
        if !is_reset && sender.advance(now) {
            core.send_packets(id);
            return ControlFlow::Continue(());
        }
        if !is_orphan {
            self.call_on_connection_lost(link, sample);
        }
        self.discard_recovery(id)
    }

    /// Removes a recovery, and drops the messages that it still holds.
    fn discard_recovery(&mut self, id: u32) -> Flow {
        let core = self.core();
        core.recoveries.end(id);
        let recovery = core.recoveries.by_id.remove(&id).expect("a recovery is removed once");
        let (from, to) = recovery.route.link;
        let is_blocked = recovery.sender.holds_messages() && core.network.blocks_arrival(from, to);
        let reason = if is_blocked { DropReason::Blocked } else { DropReason::Lost };
        self.free_message(recovery.sample);
        for held in recovery.sender.into_held() {
            self.free_message(held.slot);
            let mut injector = self.injector();
            injector.core.link(&mut injector.observer, CausalLink::Arrives(held.tie));
            injector.core.record_drop(held.tie, from, to, held.kind, Some(reason), &mut injector.observer)?;
        }
        ControlFlow::Continue(())
    }
}
