//! The simulation engine: nodes, network, clients and faults on one event queue, and the event loop.
//!
//! The loop pops the earliest event, ordered by (time, source, the source's sequence number), processes it, and records
//! its effects. The engine knows no protocol. Submodules cover the event queue, observers, configuration (`config`),
//! startup, event encoding, prefetching, node events, handlers and their effects, sending, clients (with replies, timeouts and policies),
//! fault injection, manual interventions, resource [`limits`], and the final record.
//!
//! A release build compiles the methods of `World` for each model, so they hold only the steps that need the model's
//! types. All other code belongs to `Core`, or uses the views in `erased`.

mod apply_intervention;
mod build;
mod causality;
mod clients;
mod config;
mod core;
mod effects;
mod erased;
mod event_encoding;
mod finish;
mod handlers;
mod injection;
mod layout;
pub mod limits;
pub mod nodes;
pub mod observer;
mod prefetch;
pub(crate) mod queue;
mod sending;
pub(crate) mod shared_config;
mod slots;
mod tcp;
mod timers;

use std::ops::ControlFlow;

use self::core::{Core, Kind};
use crate::collections::slab::Slab;
use crate::engine::nodes::any_node::AnyNode;
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::nodes::inbox::QueuedTask;
use crate::env::clock::Clock;
use crate::env::disk::Disk;
use crate::env::fingerprint::Fingerprint;
use crate::nodes::Effect;
use crate::records::{NodeInfo, Violation};
use crate::types::peer::Peer;
use crate::types::time::Time;
use erased::Adapter;
use event_encoding::{DecodedEntry, Event, MESSAGE, TIMER, expand_sync_id};
use handlers::{Handled, finished};
use observer::{CausalLink, Observer, SimEvent};
use slots::{ColdSlot, Slot};

pub use config::{ClockConfig, NodeGroup, Schedule, WorldConfig};

/// The state of a running simulation whose nodes have one type. It is `Send` if the nodes, their messages and their
/// settings are.
pub struct World<N: EngineNode> {
    core: Core,
    slots: Vec<Slot<N>>,
    /// The nodes' configuration, by group.
    configs: Vec<N::Config>,
    messages: Slab<N::Message>,
    tasks: Slab<QueuedTask<N>>,
    effects: Vec<Effect<N::Message, N::Timer>>,
    byzantine_nodes: Vec<injection::byzantine::ByzantineNode<N::Message>>,
}

/// A read-only view of all nodes at one instant.
pub struct States<'a, N: EngineNode>(Nodes<'a, N>, &'a [ColdSlot]);

/// The node slots, either with their concrete type, or type-erased together with a downcast function.
enum Nodes<'a, N: EngineNode> {
    Typed(&'a [Slot<N>]),
    Erased(&'a [Slot<AnyNode>], fn(&AnyNode) -> Option<&N>),
}

impl<N: EngineNode> Clone for Nodes<'_, N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: EngineNode> Copy for Nodes<'_, N> {}

impl<N: EngineNode> Clone for States<'_, N> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<N: EngineNode> Copy for States<'_, N> {}

impl<N: EngineNode> std::fmt::Debug for States<'_, N> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "States of {} nodes", self.len())
    }
}

impl<'a, N: EngineNode> States<'a, N> {
    /// Returns the number of nodes, up or down.
    #[must_use]
    pub fn len(&self) -> usize {
        self.1.len()
    }
    /// Returns whether there are no nodes. A valid run always has at least one.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.1.is_empty()
    }
    /// Returns a node's state, or `None` if its process is down.
    #[must_use]
    pub fn get(&self, node: Peer) -> Option<&'a N> {
        match self.0 {
            Nodes::Typed(slots) => slots.get(node.index())?.state.as_ref(),
            Nodes::Erased(slots, typed) => typed(slots.get(node.index())?.state.as_ref()?),
        }
    }
    /// Returns a node's disk, or `None` if the node has never written to it.
    #[must_use]
    pub fn disk(&self, node: Peer) -> Option<&'a Disk> {
        self.1.get(node.index())?.disk.as_deref()
    }
    /// Returns a node's clock.
    #[must_use]
    pub fn clock(&self, node: Peer) -> Clock {
        fn clock<N: EngineNode>(slots: &[Slot<N>], node: Peer) -> Option<Clock> {
            Some(slots.get(node.index())?.hardware()?.clock.clone())
        }
        let clock = match self.0 {
            Nodes::Typed(slots) => clock(slots, node),
            Nodes::Erased(slots, _) => clock(slots, node),
        };
        clock.unwrap_or_default()
    }
    /// Returns how many times a node has booted.
    #[must_use]
    pub fn boots(&self, node: Peer) -> u32 {
        self.1.get(node.index()).map_or(0, |rest| rest.boot)
    }
    /// Iterates over the nodes whose processes are up.
    pub fn live(&self) -> impl Iterator<Item = (Peer, &'a N)> + use<'a, N> {
        let all = *self;
        (0..self.len() as u32).map(Peer::node).filter_map(move |node| Some((node, all.get(node)?)))
    }
}

#[doc(hidden)]
impl<'a> States<'a, AnyNode> {
    /// Returns a view of these type-erased nodes as type `N`, using `typed` to downcast each one.
    #[must_use]
    pub fn typed<N: EngineNode>(self, typed: fn(&AnyNode) -> Option<&N>) -> States<'a, N> {
        match self.0 {
            Nodes::Typed(slots) => States(Nodes::Erased(slots, typed), self.1),
            Nodes::Erased(slots, _) => States(Nodes::Erased(slots, typed), self.1),
        }
    }
}

type Flow = ControlFlow<Violation>;

impl<N: EngineNode> World<N> {
    /// Returns the current simulated time, free of any node's clock error.
    #[must_use]
    pub fn now(&self) -> Time {
        self.core.now
    }

    /// Returns the bytes that nodes and clients have sent across regions.
    #[must_use]
    pub fn bytes_between_regions(&self) -> u64 {
        self.core.network.bytes_between_regions
    }

    /// Returns a view of the current state of all nodes.
    #[must_use]
    pub fn states(&self) -> States<'_, N> {
        States(Nodes::Typed(&self.slots), &self.core.cold_slots)
    }

    /// Returns the hash of all events so far.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        self.core.counts.fingerprint
    }

    /// Returns the clients whose custom policies have a state, each with its values.
    #[must_use]
    pub fn client_policies(&self) -> Vec<(Peer, Vec<(String, f64)>)> {
        self.core.clients.policy_states()
    }

    /// Returns the number of events so far.
    #[must_use]
    pub fn events(&self) -> u64 {
        self.core.counts.events
    }

    /// Returns the node descriptions of the record. Empty for very large clusters, whose nodes are not listed
    /// individually.
    #[must_use]
    pub fn nodes(&self) -> &[NodeInfo] {
        &self.core.record.nodes
    }

    /// Processes all events due at or before `until`. Call it again with a later time to continue.
    ///
    /// # Errors
    /// Returns `Break` with the violation that an observer reported. The simulation stops in that state, and the record
    /// includes the violation. Also returns `Break` after a normal `observer::stop`, but then the record has no
    /// violation.
    pub fn run<O: Observer<N>>(&mut self, until: Time, observer: &mut O) -> Flow {
        if let Some(violation) = &self.core.record.violation {
            return ControlFlow::Break(violation.clone());
        }
        if self.core.is_stopped {
            return observer::stop(self.core.now);
        }
        let mut flow = ControlFlow::Continue(());
        if !self.core.has_started() {
            flow = self.erased(observer, |world| world.start());
        }
        if flow.is_continue() {
            flow = self.run_inner(until, observer);
        }
        match &flow {
            ControlFlow::Break(_) if observer.has_stopped() => self.core.is_stopped = true,
            ControlFlow::Break(violation) => self.core.record.violation = Some(violation.clone()),
            ControlFlow::Continue(()) => self.core.now = self.core.now.max(until),
        }
        flow
    }

    fn run_inner<O: Observer<N>>(&mut self, until: Time, observer: &mut O) -> Flow {
        loop {
            let Some(entry) = self.core.queue.pop_soon(until) else {
                if !self.core.queue.advance(until) {
                    return ControlFlow::Continue(());
                }
                self.prefetch_first();
                continue;
            };
            self.prefetch_next();
            self.core.now = entry.at;
            self.core.until_limit_check = self.core.until_limit_check.wrapping_sub(1);
            if self.core.until_limit_check == 0 {
                self.check_limits()?;
            }
            let (tie, slot) = (entry.tie, entry.slot);
            self.link(observer, CausalLink::Arrives(tie));
            self.link(observer, CausalLink::Reached(entry.at));
            let handled = if slot >> 30 == MESSAGE >> 30 {
                self.arrive(tie, slot & !MESSAGE, Peer::from_raw(entry.target), observer)?
            } else if slot >> 30 == TIMER >> 30 {
                self.timer_due(tie, Peer::from_raw(entry.target), slot & !TIMER, observer)?
            } else {
                self.dispatch_other(tie, slot, entry.target, observer)?
            };
            if let Some(node) = handled {
                self.finish_handler(node, observer, |world, rest, node| {
                    world.apply_down_to_inlined(rest, node)
                })?;
            }
        }
    }

    /// Dispatches a queue entry that is neither a message nor a timer.
    #[inline(never)]
    fn dispatch_other<O: Observer<N>>(
        &mut self,
        tie: u64,
        slot: u32,
        target: u32,
        observer: &mut O,
    ) -> Handled {
        let (tie, to, slot) = match DecodedEntry::decode(slot) {
            DecodedEntry::Sync { low, result } => return self.synced(tie, target, low, result, observer),
            DecodedEntry::Request(slot) => (tie, Peer::from_raw(target), slot),
            DecodedEntry::Reply(slot) => {
                return finished(self.core.deliver_reply(tie, slot, &mut Adapter::new(observer).erased()));
            }
            DecodedEntry::Event(slot) => {
                self.dispatch_event(tie, slot, observer)?;
                let Some((tie, to, slot)) = self.core.local_request.take() else {
                    return ControlFlow::Continue(None);
                };
                self.link(observer, CausalLink::Arrives(tie));
                self.link(observer, CausalLink::Reached(self.core.now));
                (tie, to, slot)
            }
        };
        self.request_arrives(tie, to, slot, observer)
    }

    #[inline]
    fn dispatch_event<O: Observer<N>>(&mut self, tie: u64, slot: u32, observer: &mut O) -> Flow {
        match self.core.events.take(slot) {
            Event::Done { node, boot, slot } => self.finish_task(node, boot, slot, observer),
            Event::Client(due) => self.core.run_client_action(tie, due, &mut Adapter::new(observer).erased()),
            Event::Fault(event) => self.erased(observer, |world| world.dispatch_fault(tie, event)),
        }
    }

    /// Notifies the observer of an event before the engine processes it.
    #[inline(always)]
    fn notify_before<O: Observer<N>>(&self, observer: &mut O, happening: &SimEvent<'_, N>) -> Flow {
        if observer.is_listening() {
            observer.before(self.core.now, self.core.counts.fingerprint, happening)
        } else {
            ControlFlow::Continue(())
        }
    }
}
