//! Type-erased views of a [`World`] and its observer. Clients, faults, interventions and set-up work through them, so
//! their code is compiled once instead of once for each model.

use std::hint::cold_path;
use std::marker::PhantomData;
use std::ops::ControlFlow;

use crate::engine::core::Core;
use crate::engine::injection::byzantine::{ByzantineNode, Liar};
use crate::engine::nodes::any_node::AnyNode;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::nodes::inbox::Task;
use crate::engine::observer::{CausalLink, Observer, SimEvent};
use crate::engine::slots::AnySlots;
use crate::engine::{Flow, World};
use crate::env::fingerprint::Fingerprint;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// An observer of any type, for all events but [`SimEvent::Work`]. Empty if the observer would ignore them.
pub(super) struct AnyObserver<'a>(Option<&'a mut dyn Listener>);

/// The state of a world of any node type, and its observer. Nothing here calls a node's handler.
pub(super) struct Injector<'a> {
    pub(super) core: &'a mut Core,
    pub(super) slots: &'a mut dyn AnySlots,
    pub(super) observer: AnyObserver<'a>,
}

/// A world of any node type, with its observer. The methods are the steps that need the types of nodes and messages.
pub(super) trait AnyWorld {
    fn core(&mut self) -> &mut Core;
    fn injector(&mut self) -> Injector<'_>;
    /// Starts or restarts a node's process.
    fn boot(&mut self, node: Peer) -> Flow;
    /// Calls a node's `on_stop`, and returns its grace period. [`AnyWorld::finish_stop`] must follow.
    fn call_on_stop(&mut self, node: Peer) -> Option<SimDuration>;
    /// Reports the call of `on_stop` and applies its effects, unless the node ignored it.
    fn finish_stop(&mut self, node: Peer, has_grace: bool) -> Flow;
    /// See [`World::reset_connections`].
    fn reset_connections(&mut self, node: Peer) -> Flow;
    /// Hands a node the reset of its connection to `from`.
    fn submit_disconnect(&mut self, tie: u64, node: Peer, from: Peer) -> Flow;
    /// Notifies a node of a change in its CPU's speed. A paused node is notified when it resumes.
    fn notify_speed_change(&mut self, node: Peer, change: SpeedChange) -> Flow;
    /// Starts queued tasks on idle workers.
    fn start_queued_tasks(&mut self, node: Peer) -> Flow;
    /// Calls a node's `on_silence`.
    fn call_on_silence(&mut self, node: Peer, silent: &[Peer], stopped: &[Peer]);
    /// Calls a node's `on_delegated_fault`.
    fn call_on_delegated_fault(&mut self, node: Peer);
    /// Calls a node's `keeps_connection` with the stored message in `slot`.
    fn keeps_connection(&self, node: Peer, slot: u32) -> bool;
    /// Calls the sender's `on_connection_lost` with the stored message in `slot`.
    fn call_on_connection_lost(&mut self, link: (Peer, Peer), slot: u32);
    fn free_message(&mut self, slot: u32);
    /// Begins a Byzantine fault at one node.
    fn add_liar(&mut self, liar: Liar);
    /// Ends the Byzantine fault with this id.
    fn remove_liars(&mut self, id: u32);
}

/// A change in the speed of a node's CPU.
#[derive(Clone, Copy)]
pub(super) enum SpeedChange {
    /// A slowdown has ended.
    Faster,
    /// A slowdown has begun, or the node was paused for this long.
    Slower(SimDuration),
}

/// The object-safe part of [`Observer`] behind an [`AnyObserver`].
trait Listener {
    fn before(&mut self, at: Time, fingerprint: Fingerprint, event: &SimEvent<'_, AnyNode>) -> Flow;
    fn link(&mut self, link: CausalLink);
}

/// Adapts an observer of node type `N` to [`Listener`].
pub(super) struct Adapter<'a, N, O>(&'a mut O, PhantomData<fn() -> N>);

/// The [`AnyWorld`] of a world and its observer.
struct Observed<'a, N: EngineNode, O> {
    world: &'a mut World<N>,
    adapter: Adapter<'a, N, O>,
}

impl AnyObserver<'_> {
    pub(super) fn none() -> Self {
        AnyObserver(None)
    }
}

impl Core {
    /// Notifies the observer of an event before the engine processes it.
    #[inline(always)]
    pub(super) fn notify_before(
        &self,
        observer: &mut AnyObserver<'_>,
        event: &SimEvent<'_, AnyNode>,
    ) -> Flow {
        let Some(listener) = &mut observer.0 else { return ControlFlow::Continue(()) };
        cold_path();
        listener.before(self.now, self.counts.fingerprint, event)
    }

    #[inline(always)]
    pub(super) fn link(&self, observer: &mut AnyObserver<'_>, link: CausalLink) {
        if self.reports_links
            && let Some(listener) = &mut observer.0
        {
            cold_path();
            listener.link(link);
        }
    }
}

impl<N: EngineNode> World<N> {
    pub(super) fn injector<'a>(&'a mut self, observer: &'a mut AnyObserver<'_>) -> Injector<'a> {
        let observer = AnyObserver(observer.0.as_deref_mut().map(|listener| listener as &mut dyn Listener));
        Injector { core: &mut self.core, slots: &mut self.slots, observer }
    }

    /// Calls `act` with this world and its observer as an [`AnyWorld`].
    #[inline(always)]
    pub(super) fn erased<O: Observer<N>>(
        &mut self,
        observer: &mut O,
        act: impl FnOnce(&mut dyn AnyWorld) -> Flow,
    ) -> Flow {
        act(&mut Observed { world: self, adapter: Adapter::new(observer) })
    }
}

impl<'a, N: EngineNode, O: Observer<N>> Adapter<'a, N, O> {
    #[inline(always)]
    pub(super) fn new(observer: &'a mut O) -> Self {
        Adapter(observer, PhantomData)
    }

    /// The result must not outlive the next call of a handler, after which the observer may begin to listen.
    #[inline(always)]
    pub(super) fn erased(&mut self) -> AnyObserver<'_> {
        AnyObserver(if self.0.is_listening() { Some(self) } else { None })
    }
}

impl<N: EngineNode, O: Observer<N>> Listener for Adapter<'_, N, O> {
    fn before(&mut self, at: Time, fingerprint: Fingerprint, event: &SimEvent<'_, AnyNode>) -> Flow {
        self.0.before(at, fingerprint, &event.with_node_type(|_| unreachable!("handlers have typed events")))
    }

    fn link(&mut self, link: CausalLink) {
        if O::WANTS_DETAILS {
            self.0.link(link);
        }
    }
}

impl<N: EngineNode, O: Observer<N>> AnyWorld for Observed<'_, N, O> {
    fn core(&mut self) -> &mut Core {
        &mut self.world.core
    }

    fn injector(&mut self) -> Injector<'_> {
        let World { core, slots, .. } = &mut *self.world;
        Injector { core, slots, observer: self.adapter.erased() }
    }

    fn boot(&mut self, node: Peer) -> Flow {
        self.world.boot(node, self.adapter.0)
    }

    fn call_on_stop(&mut self, node: Peer) -> Option<SimDuration> {
        self.world.call_on_stop(node)
    }

    fn finish_stop(&mut self, node: Peer, has_grace: bool) -> Flow {
        let (world, observer) = (&mut *self.world, &mut *self.adapter.0);
        if !has_grace && world.effects.is_empty() {
            return ControlFlow::Continue(());
        }
        match world.notify_before(observer, &SimEvent::Work { node, work: &NodeInput::Stop }) {
            ControlFlow::Break(violation) => world.apply_unobserved(node, violation),
            ControlFlow::Continue(()) => world.finish_rare_handler(node, observer),
        }
    }

    fn reset_connections(&mut self, node: Peer) -> Flow {
        self.world.reset_connections(node, &mut self.adapter.erased())
    }

    fn submit_disconnect(&mut self, tie: u64, node: Peer, from: Peer) -> Flow {
        self.world.submit_task(node, (tie, Task::Input(NodeInput::Disconnect(from))), self.adapter.0)
    }

    fn notify_speed_change(&mut self, node: Peer, change: SpeedChange) -> Flow {
        let slot = &mut self.world.slots[node.index()];
        if !self.world.core.node_traits.own_work || slot.state.is_none() {
            return ControlFlow::Continue(());
        }
        let input = match change {
            SpeedChange::Faster => NodeInput::Faster,
            SpeedChange::Slower(paused_for) => NodeInput::Slower { stood: paused_for },
        };
        let task = (0, Task::Input(input));
        if let Some(machine) = slot.machine.as_mut().filter(|machine| machine.hardware.processor.paused > 0) {
            machine.inbox.push(task);
            return ControlFlow::Continue(());
        }
        self.world.run_task(node, task, self.adapter.0)
    }

    fn start_queued_tasks(&mut self, node: Peer) -> Flow {
        self.world.start_queued_tasks(node, self.adapter.0)
    }

    fn call_on_silence(&mut self, node: Peer, silent: &[Peer], stopped: &[Peer]) {
        let (slot, now) = (&mut self.world.slots[node.index()], self.world.core.now);
        let now = slot.hardware().map_or(now, |hardware| hardware.clock.monotonic(now));
        if let Some((timer, after)) =
            slot.state.as_mut().and_then(|state| state.silence(node, now, silent, stopped))
        {
            self.world.arm(node, timer, after);
        }
    }

    fn call_on_delegated_fault(&mut self, node: Peer) {
        if let Some(timer) = self.world.slots[node.index()].state.as_mut().and_then(N::delegated_fault) {
            self.world.arm(node, timer, SimDuration::ZERO);
        }
    }

    fn keeps_connection(&self, node: Peer, slot: u32) -> bool {
        let state = self.world.slots.get(node.index()).and_then(|own| own.state.as_ref());
        state
            .zip(self.world.messages.get(slot))
            .is_none_or(|(state, message)| state.has_connection_of(message))
    }

    fn call_on_connection_lost(&mut self, (from, to): (Peer, Peer), slot: u32) {
        if let Some(state) = self.world.slots.get_mut(from.index()).and_then(|own| own.state.as_mut())
            && let Some(message) = self.world.messages.get(slot)
            && let Some(timer) = state.lose_connection(to, message)
        {
            self.world.arm(from, timer, SimDuration::ZERO);
        }
    }

    fn free_message(&mut self, slot: u32) {
        self.world.messages.take(slot);
    }

    fn add_liar(&mut self, liar: Liar) {
        self.world.byzantine_nodes.push(ByzantineNode::new(liar));
    }

    fn remove_liars(&mut self, id: u32) {
        self.world.byzantine_nodes.retain(|node| node.liar.id != id);
    }
}
