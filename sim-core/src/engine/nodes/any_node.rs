//! Type-erased nodes, messages and timers, so the engine is compiled once instead of once per protocol.
//!
//! Messages and timers are boxed, so a type-erased run allocates for each. Its events, random draws and fingerprint are
//! identical to those of a statically typed `World`.

use std::any::Any;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::ops::ControlFlow;
use std::rc::Rc;

use crate::engine::nodes::dispatch::{EngineNode, NodeInput, NodeTraits};
use crate::engine::observer::{CausalLink, DynObserver, ErasedObserver, Observer, SimEvent, Step};
use crate::engine::{NodeGroup, World};
use crate::env::fingerprint::{Fingerprint, content_hash};
use crate::nodes::hooks::LastSamples;
use crate::nodes::payload::PayloadItem;
use crate::nodes::{Context, Effect, Node, Tcp, Transit};
use crate::records::Violation;
use crate::records::involved::Involved;
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};

/// A type-erased node.
pub struct AnyNode(Box<dyn DynRunningNode>);

/// A type-erased node configuration.
#[derive(Clone)]
pub struct AnyConfig(Rc<dyn DynConfig>);

/// A type-erased message.
pub struct AnyMessage(Box<dyn DynMessage>);

/// A type-erased timer.
#[derive(Clone)]
pub struct AnyTimer(Rc<dyn DynTimer>);

type AnyContext<'a> = Context<'a, AnyMessage, AnyTimer>;
type EffectOf<N> = Effect<<N as EngineNode>::Message, <N as EngineNode>::Timer>;

impl AnyNode {
    /// Downcasts to `N`. Returns `None` if the node has another type.
    #[must_use]
    pub fn get<N: Node + 'static>(&self) -> Option<&N> {
        self.0.node().downcast_ref()
    }
}

impl AnyTimer {
    /// Downcasts to a node's own type of timer.
    #[must_use]
    pub fn get<T: 'static>(&self) -> Option<&T> {
        (*self.0).as_any().downcast_ref()
    }
}

impl AnyMessage {
    /// Downcasts to a node's own type of message.
    #[must_use]
    pub fn get<M: 'static>(&self) -> Option<&M> {
        self.0.as_any().downcast_ref()
    }

    /// See [`Node::carries`].
    pub fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        self.0.carries(emit);
    }
}

impl AnyConfig {
    /// Erases the configuration type of each node group.
    #[must_use]
    pub fn groups<N: Node + 'static>(groups: Vec<NodeGroup<N::Config>>) -> Vec<NodeGroup<AnyConfig>> {
        let group = |NodeGroup { name, count, config, processor, disk, clock, places: zones }| {
            let config = AnyConfig(Rc::new(TypedConfig::<N>(config)));
            NodeGroup { name, count, config, processor, disk, clock, places: zones }
        };
        groups.into_iter().map(group).collect()
    }

    /// Returns a configuration that boots nodes with `self` before `at`, and with `next` from then on. Both must have
    /// the same node type.
    #[must_use]
    pub fn until(self, at: Time, next: AnyConfig) -> AnyConfig {
        AnyConfig(Rc::new(Upgraded { before: self, at, next }))
    }
}

impl EngineNode for AnyNode {
    type Config = AnyConfig;
    type Message = AnyMessage;
    type Timer = AnyTimer;

    fn manner(config: &AnyConfig) -> NodeTraits {
        config.0.manner()
    }
    fn note_client_zones(config: &AnyConfig, zones: &[Option<&str>]) {
        config.0.locate_clients(zones);
    }
    fn way(config: &AnyConfig, link: (Peer, Peer), message: &AnyMessage) -> Transit {
        config.0.transit(link, message)
    }
    fn tcp_of(config: &AnyConfig, link: (Peer, Peer), message: &AnyMessage) -> Option<Tcp> {
        config.0.tcp(link, message)
    }
    fn has_connection_of(&self, message: &AnyMessage) -> bool {
        self.0.keeps_connection(message)
    }
    fn lose_connection(&mut self, to: Peer, message: &AnyMessage) -> Option<AnyTimer> {
        self.0.lose_connection(to, message)
    }
    fn start(config: &AnyConfig, ctx: &mut AnyContext<'_>) -> AnyNode {
        config.0.boot(ctx)
    }
    fn handle(&mut self, work: NodeInput<AnyNode>, ctx: &mut AnyContext<'_>) {
        self.0.work(work, ctx);
    }
    fn handle_stop(&mut self, ctx: &mut AnyContext<'_>) -> Option<SimDuration> {
        self.0.stop(ctx)
    }
    fn silence(
        &mut self,
        me: Peer,
        now: Time,
        silent: &[Peer],
        stopped: &[Peer],
    ) -> Option<(AnyTimer, SimDuration)> {
        self.0.silence(me, now, silent, stopped)
    }
    fn delegated_fault(&mut self) -> Option<AnyTimer> {
        self.0.delegated_fault()
    }
    fn reset(&self, send: &mut dyn FnMut(Peer, AnyMessage)) {
        self.0.reset(send);
    }
    fn progress(&self) -> u64 {
        self.0.progress()
    }
    fn take_last_samples(&mut self, now: Time, is_run_end: bool) -> Option<LastSamples> {
        self.0.take_last_samples(now, is_run_end)
    }
    fn queued_bytes(&self) -> usize {
        self.0.queued_bytes()
    }
    fn kind(message: &AnyMessage) -> &'static str {
        message.0.kind()
    }
    fn bytes(message: &AnyMessage) -> u32 {
        message.0.bytes()
    }
    fn refuse(message: &AnyMessage) -> Option<AnyMessage> {
        message.0.refuse()
    }
    fn paused_reply(message: &AnyMessage) -> Option<AnyMessage> {
        message.0.paused_reply()
    }
    fn content(message: &AnyMessage) -> u64 {
        message.0.content()
    }
}

/// Object-safe interface to a node configuration.
trait DynConfig {
    fn manner(&self) -> NodeTraits;
    fn locate_clients(&self, zones: &[Option<&str>]);
    fn transit(&self, link: (Peer, Peer), message: &AnyMessage) -> Transit;
    fn tcp(&self, link: (Peer, Peer), message: &AnyMessage) -> Option<Tcp>;
    fn boot(&self, ctx: &mut AnyContext<'_>) -> AnyNode;
}

/// Object-safe interface to a running node.
trait DynRunningNode {
    fn work(&mut self, work: NodeInput<AnyNode>, ctx: &mut AnyContext<'_>);
    fn stop(&mut self, ctx: &mut AnyContext<'_>) -> Option<SimDuration>;
    fn silence(
        &mut self,
        me: Peer,
        now: Time,
        silent: &[Peer],
        stopped: &[Peer],
    ) -> Option<(AnyTimer, SimDuration)>;
    fn delegated_fault(&mut self) -> Option<AnyTimer>;
    fn keeps_connection(&self, message: &AnyMessage) -> bool;
    fn lose_connection(&mut self, to: Peer, message: &AnyMessage) -> Option<AnyTimer>;
    fn reset(&self, send: &mut dyn FnMut(Peer, AnyMessage));
    fn progress(&self) -> u64;
    fn take_last_samples(&mut self, now: Time, is_run_end: bool) -> Option<LastSamples>;
    fn queued_bytes(&self) -> usize;
    fn node(&self) -> &dyn Any;
}

/// Object-safe interface to a message.
trait DynMessage {
    fn kind(&self) -> &'static str;
    fn bytes(&self) -> u32;
    fn refuse(&self) -> Option<AnyMessage>;
    fn paused_reply(&self) -> Option<AnyMessage>;
    fn content(&self) -> u64;
    fn clone_boxed(&self) -> AnyMessage;
    fn fmt_debug(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result;
    fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>));
    fn as_any(&self) -> &dyn Any;
    fn into_any(self: Box<Self>) -> Box<dyn Any>;
}

/// Object-safe interface to a timer.
trait DynTimer: fmt::Debug {
    fn dyn_eq(&self, other: &dyn Any) -> bool;
    fn dyn_hash(&self, state: &mut dyn Hasher);
    fn as_any(&self) -> &dyn Any;
}

/// Adapts the configuration of node type `N` to `DynConfig`.
struct TypedConfig<N: Node>(N::Config);

impl<N: Node + 'static> DynConfig for TypedConfig<N> {
    fn manner(&self) -> NodeTraits {
        N::manner(&self.0)
    }
    fn locate_clients(&self, zones: &[Option<&str>]) {
        (N::HOOKS.locate_clients)(&self.0, zones);
    }
    fn transit(&self, link: (Peer, Peer), message: &AnyMessage) -> Transit {
        (const { N::HOOKS.transit })(&self.0, link, message.0.as_any().downcast_ref().expect(ONE_TYPE))
    }
    fn tcp(&self, link: (Peer, Peer), message: &AnyMessage) -> Option<Tcp> {
        (N::HOOKS.tcp)(&self.0, link, message.get()?)
    }
    fn boot(&self, ctx: &mut AnyContext<'_>) -> AnyNode {
        let mut effects = Vec::new();
        let node = with_typed_context::<N, _>(ctx, &mut effects, |ctx| N::boot(&self.0, ctx));
        AnyNode(Box::new(RunningNode { node, effects }))
    }
}

/// A configuration that switches from `before` to `next` for boots at or after `at`.
struct Upgraded {
    before: AnyConfig,
    at: Time,
    next: AnyConfig,
}

impl DynConfig for Upgraded {
    fn manner(&self) -> NodeTraits {
        self.before.0.manner()
    }
    fn locate_clients(&self, zones: &[Option<&str>]) {
        [&self.before, &self.next].iter().for_each(|version| version.0.locate_clients(zones));
    }
    fn transit(&self, link: (Peer, Peer), message: &AnyMessage) -> Transit {
        self.before.0.transit(link, message)
    }
    fn tcp(&self, link: (Peer, Peer), message: &AnyMessage) -> Option<Tcp> {
        self.before.0.tcp(link, message)
    }
    fn boot(&self, ctx: &mut AnyContext<'_>) -> AnyNode {
        let version = if ctx.now() < self.at { &self.before } else { &self.next };
        version.0.boot(ctx)
    }
}

/// A running node and a reusable buffer for the effects of its handlers.
struct RunningNode<N: Node> {
    node: N,
    effects: Vec<EffectOf<N>>,
}

impl<N: Node + 'static> DynRunningNode for RunningNode<N> {
    fn work(&mut self, work: NodeInput<AnyNode>, ctx: &mut AnyContext<'_>) {
        let work = match work {
            NodeInput::Message { from, message } => {
                NodeInput::Message { from, message: downcast::<N>(message) }
            }
            work => downcast_input::<N>(&work),
        };
        with_typed_context::<N, _>(ctx, &mut self.effects, |ctx| self.node.handle(work, ctx));
    }
    fn stop(&mut self, ctx: &mut AnyContext<'_>) -> Option<SimDuration> {
        with_typed_context::<N, _>(ctx, &mut self.effects, |ctx| self.node.on_stop(ctx))
    }
    fn silence(
        &mut self,
        me: Peer,
        now: Time,
        silent: &[Peer],
        stopped: &[Peer],
    ) -> Option<(AnyTimer, SimDuration)> {
        let (timer, after) = (N::HOOKS.on_silence)(&mut self.node, me, now, silent, stopped)?;
        Some((AnyTimer(Rc::new(timer)), after))
    }
    fn delegated_fault(&mut self) -> Option<AnyTimer> {
        Some(AnyTimer(Rc::new((N::HOOKS.on_delegated_fault)(&mut self.node)?)))
    }
    fn keeps_connection(&self, message: &AnyMessage) -> bool {
        message.get().is_none_or(|message| (N::HOOKS.keeps_connection)(&self.node, message))
    }
    fn lose_connection(&mut self, to: Peer, message: &AnyMessage) -> Option<AnyTimer> {
        Some(AnyTimer(Rc::new((N::HOOKS.on_connection_lost)(&mut self.node, to, message.get()?)?)))
    }
    fn reset(&self, send: &mut dyn FnMut(Peer, AnyMessage)) {
        self.node.resets(&mut |to, message| send(to, erase::<N>(message)));
    }
    fn progress(&self) -> u64 {
        Node::progress(&self.node)
    }
    fn take_last_samples(&mut self, now: Time, is_run_end: bool) -> Option<LastSamples> {
        (N::HOOKS.last_samples)(&mut self.node, now, is_run_end)
    }
    fn queued_bytes(&self) -> usize {
        (N::HOOKS.heap_bytes)(&self.node)
    }
    fn node(&self) -> &dyn Any {
        &self.node
    }
}

/// Runs a handler with a context of `N`'s types, then erases its effects and forwards them to `ctx`.
fn with_typed_context<N: Node + 'static, R>(
    ctx: &mut AnyContext<'_>,
    effects: &mut Vec<EffectOf<N>>,
    act: impl FnOnce(&mut Context<'_, N::Message, N::Timer>) -> R,
) -> R {
    let result = ctx.run_inner(ctx.me, effects, act);
    let timer = |timer| AnyTimer(Rc::new(timer));
    effects.drain(..).for_each(|effect| ctx.emit(effect.map(erase::<N>, timer)));
    result
}

/// Adapts a message of node type `N` to `DynMessage`.
struct TypedMessage<N: Node>(N::Message);

fn erase<N: Node + 'static>(message: N::Message) -> AnyMessage {
    AnyMessage(Box::new(TypedMessage::<N>(message)))
}

fn downcast<N: Node + 'static>(message: AnyMessage) -> N::Message {
    message.0.into_any().downcast::<TypedMessage<N>>().expect(ONE_TYPE).0
}

fn downcast_cloned<N: Node + 'static>(message: &AnyMessage) -> N::Message {
    message.0.as_any().downcast_ref::<N::Message>().expect(ONE_TYPE).clone()
}

fn downcast_timer<N: Node + 'static>(timer: &AnyTimer) -> N::Timer {
    *timer.0.as_any().downcast_ref().expect(ONE_TYPE)
}

/// Downcasts a type-erased input to node type `N`, cloning its contents.
fn downcast_input<N: Node + 'static>(work: &NodeInput<AnyNode>) -> NodeInput<N> {
    match work {
        NodeInput::Boot => NodeInput::Boot,
        NodeInput::Message { from, message } => {
            NodeInput::Message { from: *from, message: downcast_cloned::<N>(message) }
        }
        NodeInput::Timer(timer) => NodeInput::Timer(downcast_timer::<N>(timer)),
        NodeInput::Request(request) => NodeInput::Request(request.clone()),
        NodeInput::Synced(sync, result) => NodeInput::Synced(*sync, *result),
        NodeInput::Faster => NodeInput::Faster,
        NodeInput::Slower { stood: paused_for } => NodeInput::Slower { stood: *paused_for },
        NodeInput::Stop => NodeInput::Stop,
        NodeInput::Disconnect(peer) => NodeInput::Disconnect(*peer),
    }
}

/// Panic message for a failed downcast of a message or timer.
const ONE_TYPE: &str = "all nodes of a world have one type";

impl<N: Node + 'static> DynMessage for TypedMessage<N> {
    fn kind(&self) -> &'static str {
        N::message_kind(&self.0)
    }
    fn bytes(&self) -> u32 {
        N::message_bytes(&self.0)
    }
    fn refuse(&self) -> Option<AnyMessage> {
        N::refusal(&self.0).map(erase::<N>)
    }
    fn paused_reply(&self) -> Option<AnyMessage> {
        N::reply_while_paused(&self.0).map(erase::<N>)
    }
    fn content(&self) -> u64 {
        content_hash(&self.0)
    }
    fn clone_boxed(&self) -> AnyMessage {
        erase::<N>(self.0.clone())
    }
    fn fmt_debug(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
    fn carries(&self, emit: &mut dyn FnMut(PayloadItem<'_>)) {
        N::carries(&self.0, emit);
    }
    fn as_any(&self) -> &dyn Any {
        &self.0
    }
    fn into_any(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

impl<T: Copy + Eq + fmt::Debug + Hash + 'static> DynTimer for T {
    fn dyn_eq(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }
    fn dyn_hash(&self, mut state: &mut dyn Hasher) {
        self.hash(&mut state);
    }
    fn as_any(&self) -> &dyn Any {
        self
    }
}

impl Clone for AnyMessage {
    fn clone(&self) -> AnyMessage {
        self.0.clone_boxed()
    }
}

impl Hash for AnyMessage {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.0.content());
    }
}

impl fmt::Debug for AnyMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt_debug(f)
    }
}

impl PartialEq for AnyTimer {
    fn eq(&self, other: &AnyTimer) -> bool {
        self.0.dyn_eq(other.0.as_any())
    }
}

impl Eq for AnyTimer {}

impl Hash for AnyTimer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.dyn_hash(state);
    }
}

impl fmt::Debug for AnyTimer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for AnyNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AnyNode")
    }
}

impl fmt::Debug for AnyConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("AnyConfig")
    }
}

impl World<AnyNode> {
    /// Non-generic [`World::run`], compiled once in this crate instead of in every caller.
    ///
    /// # Errors
    /// Breaks with the violation that the observer reported.
    pub fn run_erased(
        &mut self,
        until: Time,
        observer: Option<&mut dyn DynObserver<AnyNode>>,
    ) -> ControlFlow<Violation> {
        match observer {
            Some(observer) => self.run(until, &mut ErasedObserver(observer)),
            None => self.run(until, &mut ()),
        }
    }
}

/// Adapts an observer of node type `N` to a `World` of type-erased nodes.
#[derive(Debug)]
pub struct TypedObserver<N, O>(O, PhantomData<fn() -> N>);

impl<N: Node + 'static, O: Observer<N>> TypedObserver<N, O> {
    /// Wraps `observer`.
    pub fn new(observer: O) -> TypedObserver<N, O> {
        TypedObserver(observer, PhantomData)
    }
}

impl<N: Node + 'static, O: Observer<N>> Observer<AnyNode> for TypedObserver<N, O> {
    const ACTIVE: bool = O::ACTIVE;
    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &SimEvent<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if O::NODES_ONLY {
            return ControlFlow::Continue(());
        }
        let mut work = None;
        self.0.before(at, fingerprint, &happening.with_node_type(|any| work.insert(downcast_input::<N>(any))))
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        let timer = |timer| downcast_timer::<N>(&timer);
        let seen = if O::NODES_ONLY { &[] } else { step.effects };
        let effects = seen.iter().map(|effect| effect.clone().map(downcast::<N>, timer));
        let effects: Vec<EffectOf<N>> = effects.collect();
        let states = step.states.typed(AnyNode::get::<N>);
        self.0.after(&Step { at: step.at, node: step.node, effects: &effects, states })
    }

    fn involved(&self) -> Option<Involved> {
        self.0.involved()
    }

    fn has_stopped(&self) -> bool {
        self.0.has_stopped()
    }

    fn link(&mut self, link: CausalLink) {
        self.0.link(link);
    }
}
