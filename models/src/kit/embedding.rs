//! Runs one node inside another. The inner node's effects go to a buffer, and its host decides which of them take place.

use sim_core::nodes::Effect;
use sim_core::{Context, Peer};

/// The outer node's side of an [`Embedding`].
pub(crate) trait Host {
    type Message;
    type Timer;

    fn emit(&mut self, effect: Effect<Self::Message, Self::Timer>);
}

/// The effects that an inner node has emitted. Forward them after each handler. A host that keeps this value reuses its
/// buffer.
#[derive(Clone, Debug)]
pub(crate) struct Embedding<M, T>(Vec<Effect<M, T>>);

/// Runs a handler of an inner node that has its host's identity, and forwards all its effects.
pub(crate) fn embed<M, T, Inner, InnerTimer, R>(
    ctx: &mut Context<'_, M, T>,
    wrap: (impl Fn(Inner) -> M, impl Fn(InnerTimer) -> T),
    handler: impl FnOnce(&mut Context<'_, Inner, InnerTimer>) -> R,
) -> R {
    let mut inner = Embedding::default();
    let result = inner.run(ctx, handler);
    inner.forward(ctx, wrap);
    result
}

impl<M, T> Embedding<M, T> {
    /// Runs a handler of an inner node that has its host's identity and disk.
    #[inline]
    pub(crate) fn run<HostMessage, HostTimer, R>(
        &mut self,
        ctx: &mut Context<'_, HostMessage, HostTimer>,
        handler: impl FnOnce(&mut Context<'_, M, T>) -> R,
    ) -> R {
        self.run_as(ctx.me(), ctx, handler)
    }

    /// Runs a handler of an inner node that is `me` in a cluster of its own.
    #[inline]
    pub(crate) fn run_as<HostMessage, HostTimer, R>(
        &mut self,
        me: Peer,
        ctx: &mut Context<'_, HostMessage, HostTimer>,
        handler: impl FnOnce(&mut Context<'_, M, T>) -> R,
    ) -> R {
        debug_assert!(self.0.is_empty(), "the effects of the last handler were not forwarded");
        ctx.run_inner(me, &mut self.0, handler)
    }

    /// Like [`Embedding::run_as`], for an inner node with its own incarnation number and no disk.
    #[inline]
    pub(crate) fn run_process<HostMessage, HostTimer, R>(
        &mut self,
        (me, life): (Peer, u32),
        ctx: &mut Context<'_, HostMessage, HostTimer>,
        handler: impl FnOnce(&mut Context<'_, M, T>) -> R,
    ) -> R {
        ctx.run_inner_process((me, life), &mut self.0, handler)
    }

    /// Emits all effects through the host. `wrap` converts their messages and timers.
    #[inline(always)]
    pub(crate) fn forward<H: Host>(
        &mut self,
        host: &mut H,
        wrap: (impl Fn(M) -> H::Message, impl Fn(T) -> H::Timer),
    ) {
        self.intercept(host, wrap, |effect, _| Some(effect));
    }

    /// Offers each effect to `filter`, in order, and forwards those that it returns.
    // Out of line, this costs 4% of a task queue's instructions.
    #[inline(always)]
    pub(crate) fn intercept<H: Host>(
        &mut self,
        host: &mut H,
        (message, timer): (impl Fn(M) -> H::Message, impl Fn(T) -> H::Timer),
        mut filter: impl FnMut(Effect<M, T>, &mut H) -> Option<Effect<M, T>>,
    ) {
        if self.0.is_empty() {
            return;
        }
        self.0.drain(..).for_each(|effect| {
            if let Some(effect) = filter(effect, host) {
                host.emit(effect.map(&message, &timer));
            }
        });
    }
}

/// The `wrap` of a host whose filter keeps all messages or all timers.
pub(crate) fn never<From, To>(_: From) -> To {
    unreachable!("the host intercepts this effect")
}

impl<M, T> Default for Embedding<M, T> {
    fn default() -> Self {
        Embedding(Vec::new())
    }
}

impl<M, T> Host for Context<'_, M, T> {
    type Message = M;
    type Timer = T;

    #[inline]
    fn emit(&mut self, effect: Effect<M, T>) {
        Context::emit(self, effect);
    }
}
