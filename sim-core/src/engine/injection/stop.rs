//! The end of a process whose machine stays up: connection resets, and the planned stop of the fault `Restart`.
//!
//! A planned stop calls `Node::on_stop`, and waits until the node exits or its grace period ends. The fault's duration
//! begins when its last target is down.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use crate::engine::causality::SeqCheckpoint;
use crate::engine::erased::{AnyObserver, AnyWorld, Injector};
use crate::engine::event_encoding::{FaultEvent, MESSAGE};
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::{Core, Event, Flow, Kind, World};
use crate::env::fingerprint::content_hash;
use crate::env::in_progress::LATEST_TIME;
use crate::env::network::MessageDelivery;
use crate::faults::Crash;
use crate::nodes::Reply;
use crate::records::ProcessEvent;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// Size of a connection reset on the wire: an IP header and a TCP header.
const RESET_BYTES: u32 = 40;

/// A node that a `Restart` is stopping or keeps down.
pub(in crate::engine) struct PlannedStop {
    /// Id of the injection.
    id: u32,
    node: Peer,
    downtime: SimDuration,
    has_exited: bool,
}

impl dyn AnyWorld + '_ {
    /// Applies a `Restart` to one node.
    pub(super) fn restart(&mut self, id: u32, node: Peer, downtime: SimDuration) -> Flow {
        let grace = self.call_on_stop(node);
        let core = self.core();
        if grace.is_some() || (core.node_traits.stays_down && downtime > SimDuration::ZERO) {
            core.plan.stops.push(PlannedStop { id, node, downtime, has_exited: false });
        }
        if let Some(grace) = grace {
            core.schedule_engine(core.now + grace, FaultEvent::GraceEnds { id, node });
        }
        self.finish_stop(node, grace.is_some())?;
        if grace.is_none() {
            self.reset_connections(node)?;
            self.injector().crash(node, Crash::LoseUnsynced, ProcessEvent::Crashed)?;
            if self.core().cold_slots[node.index()].down == 0 {
                self.boot(node)?;
            }
        }
        ControlFlow::Continue(())
    }

    /// Kills a node that the injection is still waiting for.
    pub(super) fn end_grace(&mut self, id: u32, node: Peer) -> Flow {
        if self.core().plan.stops.iter().any(|stop| (stop.id, stop.node) == (id, node) && !stop.has_exited) {
            self.reset_connections(node)?;
            return self.injector().exit(node);
        }
        ControlFlow::Continue(())
    }

    /// Handles the arrival of a reset. A node that has restarted since its boot number `boot` had no connection.
    pub(super) fn disconnect(&mut self, tie: u64, node: Peer, boot: u32) -> Flow {
        let Injector { core, slots, .. } = self.injector();
        let from = core.source(tie);
        if core.network.blocks_arrival(from, node) {
            core.network.counts.blocked += 1;
        } else if !slots.is_up(node) || core.cold_slots[node.index()].boot != boot {
            core.network.counts.to_dead += 1;
        } else {
            core.network.counts.delivered += 1;
            core.hash_event(tie, Kind::Message, node, content_hash("reset"));
            return self.submit_disconnect(tie, node, from);
        }
        ControlFlow::Continue(())
    }
}

impl<N: EngineNode> World<N> {
    /// Resets the connections of a node whose process is about to die while its machine stays up. As on a TCP
    /// connection, a reset arrives after the messages in flight.
    #[inline(never)]
    pub(in crate::engine) fn reset_connections(
        &mut self,
        node: Peer,
        observer: &mut AnyObserver<'_>,
    ) -> Flow {
        let slot = &self.slots[node.index()];
        let Some(state) = &slot.state else { return ControlFlow::Continue(()) };
        let mut resets: Vec<(Peer, N::Message)> = Vec::new();
        state.reset(&mut |to, message| resets.push((to, message)));
        if let Some(machine) = &slot.machine {
            resets.extend(machine.inbox.refusals());
        }
        let before = self.core.seq_checkpoint(slot.seq);
        let last_arrivals = if resets.is_empty() { BTreeMap::new() } else { self.core.last_arrivals(node) };
        for (to, message) in resets {
            self.send(node, to, message, last_arrivals.get(&to.raw()).copied(), observer)?;
        }
        self.injector(observer).reset_other_connections(node, before);
        ControlFlow::Continue(())
    }
}

impl Injector<'_> {
    /// Ends a process with its writes flushed. The caller has reset its connections.
    pub(in crate::engine) fn exit(&mut self, node: Peer) -> Flow {
        let life = if self.core.is_stopping(node) { ProcessEvent::Crashed } else { ProcessEvent::Halted };
        self.crash(node, Crash::KeepAll, life)
    }

    /// Sends the resets that are no messages of the model, and links all resets since `before`.
    fn reset_other_connections(&mut self, node: Peer, before: SeqCheckpoint) {
        for attempt in self.core.clients.waiting_for(node) {
            self.core.send_reply((node, self.slots.seq(node)), attempt, Reply::Reset);
        }
        if self.core.node_traits.connections {
            self.send_disconnects(node);
        }
        self.core.link_since((node, *self.slots.seq(node)), before, &mut self.observer);
    }

    /// Sends a reset to every other node that is up.
    fn send_disconnects(&mut self, from: Peer) {
        let last_arrivals = self.core.last_arrivals(from);
        for to in self.core.nodes() {
            if to == from || !self.slots.is_up(to) {
                continue;
            }
            let fate = self.core.network.decide_delivery(
                &self.core.streams,
                from,
                to,
                RESET_BYTES,
                "reset",
                self.core.now,
            );
            let (MessageDelivery::Deliver(after)
            | MessageDelivery::Twice(after, _)
            | MessageDelivery::Late(after, _)) = fate
            else {
                continue;
            };
            let last = last_arrivals.get(&to.raw()).copied().unwrap_or(Time::ZERO);
            let at = (self.core.now + after).max(last).min(LATEST_TIME);
            let boot = self.core.cold_slots[to.index()].boot;
            let seq = self.slots.seq(from).advance();
            self.core.schedule(at, from, seq, || Event::Fault(FaultEvent::Disconnect { node: to, boot }));
            if let MessageDelivery::Late(..) = fate {
                self.core.network.enqueued(self.core.tie_key(from, seq), at);
            }
        }
    }
}

impl Core {
    /// Returns the arrival time of the last message in flight from a node, by receiver.
    fn last_arrivals(&self, from: Peer) -> BTreeMap<u32, Time> {
        let mut last_arrivals = BTreeMap::new();
        for entry in self.queue.iter() {
            if entry.slot >> 30 == MESSAGE >> 30 && self.source(entry.tie) == from {
                let last = last_arrivals.entry(entry.target).or_insert(entry.at);
                *last = entry.at.max(*last);
            }
        }
        last_arrivals
    }

    /// Returns true if a planned stop of the node has begun, and the node has not exited.
    pub(super) fn is_stopping(&self, node: Peer) -> bool {
        self.plan.stops.iter().any(|stop| stop.node == node && !stop.has_exited)
    }

    /// Returns true if the injection is stopping a node or keeps one down.
    pub(super) fn has_stops(&self, id: u32) -> bool {
        self.plan.stops.iter().any(|stop| stop.id == id)
    }

    /// Notes that a node's process has ended, for whatever reason. A planned stop then keeps the node down.
    pub(in crate::engine) fn note_exit(&mut self, node: Peer) {
        if let Some(stop) = self.plan.stops.iter_mut().find(|stop| stop.node == node && !stop.has_exited) {
            stop.has_exited = true;
            self.cold_slots[node.index()].down += 1;
            let id = stop.id;
            self.begin_downtime(id);
        }
    }

    /// Schedules the end of an active `Restart` if all its targets are down.
    pub(super) fn begin_downtime(&mut self, id: u32) {
        let mut stops = self.plan.stops.iter().filter(|stop| stop.id == id);
        if self.plan.active.iter().any(|active| active.id == id)
            && stops.clone().all(|stop| stop.has_exited)
            && let Some(downtime) = stops.next().map(|stop| stop.downtime)
        {
            self.schedule_engine(self.now + downtime, FaultEvent::EndFault { id });
        }
    }

    /// Ends a `Restart` at one node. Returns true if the fault kept the node down.
    pub(super) fn end_stop(&mut self, id: u32, node: Peer) -> bool {
        let position = self.plan.stops.iter().position(|stop| (stop.id, stop.node) == (id, node));
        position.is_some_and(|position| self.plan.stops.remove(position).has_exited)
    }
}
