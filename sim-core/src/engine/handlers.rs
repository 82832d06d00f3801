//! Calls to a node's handlers: builds the context, and reports the call and its result to the observer.

use std::hint::cold_path;
use std::ops::ControlFlow;

use crate::collections::slab::Slab;
use crate::engine::effects::Interruption;
use crate::engine::nodes::dispatch::{EngineNode, NodeInput};
use crate::engine::observer::{Observer, SimEvent, Step};
use crate::engine::slots::Hardware;
use crate::engine::{Flow, World};
use crate::nodes::context::Conditions;
use crate::nodes::{Context, Request};
use crate::records::Violation;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

type ContextOf<'a, N> = Context<'a, <N as EngineNode>::Message, <N as EngineNode>::Timer>;

/// The places from which a handler's input comes.
struct Stores<'a, N: EngineNode> {
    configs: &'a [N::Config],
    messages: &'a mut Slab<N::Message>,
    requests: &'a mut Slab<Request>,
}

/// The result of an event. `Some` names a node whose handler has run, and still needs [`World::finish_handler`]. The
/// frequent events leave that to the event loop, which has the only inlined copy.
pub(super) type Handled = ControlFlow<Violation, Option<Peer>>;

/// Converts the result of an event that needs nothing more.
#[inline(always)]
pub(super) fn finished(flow: Flow) -> Handled {
    flow.map_continue(|()| None)
}

/// Returns whether the observer needs each input as a `NodeInput`.
#[inline(always)]
fn sees_inputs<N: EngineNode, O: Observer<N>>(observer: &O) -> bool {
    if !O::WANTS_DETAILS && observer.is_listening() {
        cold_path();
        return true;
    }
    O::WANTS_DETAILS
}

impl<N: EngineNode> World<N> {
    /// Notifies the observer of any input, runs its handler at once, without CPU queueing, and finishes it.
    #[inline(never)]
    pub(super) fn deliver<O: Observer<N>>(
        &mut self,
        node: Peer,
        work: NodeInput<N>,
        observer: &mut O,
    ) -> Flow {
        self.notify_before(observer, &SimEvent::Work { node, work: &work })?;
        match work {
            NodeInput::Boot => {
                let group = usize::from(self.core.cold_slots[node.index()].group);
                self.call_handler(node, |state, stores, ctx| {
                    *state = Some(N::start(&stores.configs[group], ctx))
                });
            }
            NodeInput::Request(request) => {
                let prepare = self.request_preparation(&request);
                self.call_if_up(node, request, |state, mut request, ctx| {
                    prepare(&mut request, ctx);
                    state.handle_request(request, ctx);
                });
            }
            work => self.call_if_up(node, work, N::handle),
        }
        self.finish_rare_handler(node, observer)
    }

    /// Calls [`World::finish_handler`] outside the event loop.
    #[inline(always)]
    pub(super) fn finish_rare_handler<O: Observer<N>>(&mut self, node: Peer, observer: &mut O) -> Flow {
        self.finish_handler(node, observer, World::apply_down_to)
    }

    /// Does what [`World::deliver`] does, for an input of one kind. Unless the observer wants to see the input, this
    /// calls `handler` without building a `NodeInput`, which would copy the input twice.
    #[inline(always)]
    pub(super) fn deliver_as<O: Observer<N>, I>(
        &mut self,
        node: Peer,
        input: I,
        observer: &mut O,
        to_work: impl FnOnce(I) -> NodeInput<N>,
        handler: impl FnOnce(&mut N, I, &mut ContextOf<'_, N>),
    ) -> Handled {
        if sees_inputs(observer) {
            return finished(self.deliver(node, to_work(input), observer));
        }
        self.call_if_up(node, input, handler);
        ControlFlow::Continue(Some(node))
    }

    /// Does what [`World::deliver_as`] does, for a stored message, which moves straight from its slot to the handler.
    #[inline(always)]
    pub(super) fn deliver_message<O: Observer<N>>(
        &mut self,
        from: Peer,
        to: Peer,
        stored: u32,
        observer: &mut O,
    ) -> Handled {
        if sees_inputs(observer) {
            let message = self.messages.take(stored);
            return finished(self.deliver(to, NodeInput::Message { from, message }, observer));
        }
        self.call_handler(to, |state, stores, ctx| {
            let state = state.as_mut().expect("a message arrives only at a node that is up");
            state.handle_message(from, stores.messages.take(stored), ctx);
        });
        ControlFlow::Continue(Some(to))
    }

    /// Does what [`World::deliver_message`] does, for a stored request.
    #[inline(always)]
    pub(super) fn deliver_request<O: Observer<N>>(
        &mut self,
        to: Peer,
        stored: u32,
        observer: &mut O,
    ) -> Handled {
        if sees_inputs(observer) {
            let request = self.core.requests.take(stored);
            return finished(self.deliver(to, NodeInput::Request(request), observer));
        }
        let prepare = self.request_preparation(&self.core.requests[stored]);
        self.call_handler(to, |state, stores, ctx| {
            let state = state.as_mut().expect("a request arrives only at a node that is up");
            prepare(&mut stores.requests[stored], ctx);
            state.handle_request(stores.requests.take(stored), ctx);
        });
        ControlFlow::Continue(Some(to))
    }

    /// Returns a function that tells the node whether the request may be a duplicate, and converts the
    /// deadline to the node's clock.
    #[inline(always)]
    fn request_preparation(
        &self,
        request: &Request,
    ) -> impl FnOnce(&mut Request, &mut ContextOf<'_, N>) + use<N> {
        let (true_time, may_repeat) = (self.core.now, self.core.clients.may_be_duplicate(&request.id));
        move |request, ctx| {
            if let Some(deadline) = &mut request.deadline {
                *deadline = ctx.now + deadline.since(true_time);
            }
            ctx.may_repeat = may_repeat;
        }
    }

    /// Notifies the observer that a node's handler has run, and applies the handler's effects with `apply`.
    #[inline(always)]
    pub(super) fn finish_handler<O: Observer<N>>(
        &mut self,
        node: Peer,
        observer: &mut O,
        apply: impl FnOnce(&mut World<N>, usize, Peer) -> Option<Interruption>,
    ) -> Flow {
        if O::ACTIVE {
            let step = Step { at: self.core.now, node, effects: &self.effects, states: self.states() };
            if let ControlFlow::Break(violation) = observer.after(&step) {
                return self.apply_unobserved(node, violation);
            }
        }
        self.apply_effects(node, observer, apply)
    }

    /// Calls a node's `on_stop`, and leaves its effects in the buffer.
    pub(super) fn call_on_stop(&mut self, node: Peer) -> Option<SimDuration> {
        let mut grace = None;
        self.call_if_up(node, (), |state, (), ctx| grace = state.handle_stop(ctx));
        grace
    }

    #[inline(always)]
    fn call_if_up<I>(
        &mut self,
        node: Peer,
        input: I,
        handler: impl FnOnce(&mut N, I, &mut ContextOf<'_, N>),
    ) {
        self.call_handler(node, |state, _, ctx| {
            if let Some(state) = state {
                handler(state, input, ctx);
            }
        });
    }

    /// Calls `handler` with a node's state, the stores of its input, and the node's context.
    #[inline(always)]
    fn call_handler(
        &mut self,
        node: Peer,
        handler: impl FnOnce(&mut Option<N>, Stores<'_, N>, &mut ContextOf<'_, N>),
    ) {
        let (slot, rest) = (&mut self.slots[node.index()], &mut self.core.cold_slots[node.index()]);
        let conditions;
        let (now, conditions) = match &slot.machine {
            None => (self.core.now, None),
            Some(machine) => {
                cold_path();
                conditions = machine.hardware.conditions(self.core.now);
                (machine.hardware.clock.monotonic(self.core.now), Some(&conditions))
            }
        };
        let mut context = Context {
            me: node,
            life: &rest.boot,
            now,
            may_repeat: false,
            long_lists: self.core.long_lists,
            conditions,
            rng: &mut slot.rng,
            disk: &mut rest.disk,
            effects: &mut self.effects,
        };
        let stores = Stores {
            configs: &self.configs,
            messages: &mut self.messages,
            requests: &mut self.core.requests,
        };
        handler(&mut slot.state, stores, &mut context);
    }
}

impl Hardware {
    #[inline(never)]
    fn conditions(&self, now: Time) -> Conditions<'_> {
        Conditions {
            wall: self.clock.wall(now),
            uncertainty: self.clock.uncertainty(),
            slow: &self.processor.slow,
            chances: &self.chances,
            usage: self.processor.usage.as_deref(),
        }
    }
}
