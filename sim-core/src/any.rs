//! Type-erased nodes, messages and timers, so the engine is compiled once instead of once per protocol.
//!
//! Messages and timers are boxed, so these runs allocate. Their events, random draws and fingerprint are identical to
//! those of a statically typed `World`.

use std::any::Any;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::ops::ControlFlow;
use std::rc::Rc;

use crate::carried::Carried;
use crate::fingerprint::{Fingerprint, content};
use crate::machine::{Machine, Manner};
use crate::node::{Context, Effect, Node, Work};
use crate::observer::{Erased, Happening, Involved, Link, Observer, Step, Watcher};
use crate::peer::Peer;
use crate::record::Violation;
use crate::time::Time;
use crate::world::{NodeGroup, World};

/// A type-erased node.
pub struct AnyNode(Box<dyn Living>);

/// A type-erased node configuration.
#[derive(Clone)]
pub struct AnyConfig(Rc<dyn Program>);

/// A type-erased message.
pub struct AnyMessage(Box<dyn Letter>);

/// A type-erased timer.
#[derive(Clone)]
pub struct AnyTimer(Rc<dyn Reminder>);

type AnyContext<'a> = Context<'a, AnyMessage, AnyTimer>;
type EffectOf<N> = Effect<<N as Machine>::Message, <N as Machine>::Timer>;

impl AnyNode {
    /// Downcasts to `N`. Returns `None` if the node has another type.
    #[must_use]
    pub fn get<N: Node + 'static>(&self) -> Option<&N> {
        self.0.node().downcast_ref()
    }
}

impl AnyMessage {
    /// See [`Node::carries`].
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        self.0.carries(tell);
    }
}

impl AnyConfig {
    /// Erases the configuration type of each node group.
    #[must_use]
    pub fn groups<N: Node + 'static>(groups: Vec<NodeGroup<N::Config>>) -> Vec<NodeGroup<AnyConfig>> {
        let group = |NodeGroup { name, count, config, processor, disk, clock, places }| {
            let config = AnyConfig(Rc::new(Of::<N>(config)));
            NodeGroup { name, count, config, processor, disk, clock, places }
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

impl Machine for AnyNode {
    type Config = AnyConfig;
    type Message = AnyMessage;
    type Timer = AnyTimer;

    fn manner(config: &AnyConfig) -> Manner {
        config.0.manner()
    }
    fn start(config: &AnyConfig, ctx: &mut AnyContext<'_>) -> AnyNode {
        config.0.boot(ctx)
    }
    fn work(&mut self, work: Work<AnyNode>, ctx: &mut AnyContext<'_>) {
        self.0.work(work, ctx);
    }
    fn reset(&self, send: &mut dyn FnMut(Peer, AnyMessage)) {
        self.0.reset(send);
    }
    fn progress(&self) -> u64 {
        self.0.progress()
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
    fn content(message: &AnyMessage) -> u64 {
        message.0.content()
    }
}

/// Object-safe interface to a node configuration.
trait Program {
    fn manner(&self) -> Manner;
    fn boot(&self, ctx: &mut AnyContext<'_>) -> AnyNode;
}

/// Object-safe interface to a running node.
trait Living {
    fn work(&mut self, work: Work<AnyNode>, ctx: &mut AnyContext<'_>);
    fn reset(&self, send: &mut dyn FnMut(Peer, AnyMessage));
    fn progress(&self) -> u64;
    fn node(&self) -> &dyn Any;
}

/// Object-safe interface to a message.
trait Letter {
    fn kind(&self) -> &'static str;
    fn bytes(&self) -> u32;
    fn refuse(&self) -> Option<AnyMessage>;
    fn content(&self) -> u64;
    fn copy(&self) -> AnyMessage;
    fn tell(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result;
    fn carries(&self, tell: &mut dyn FnMut(Carried<'_>));
    fn read(&self) -> &dyn Any;
    fn open(self: Box<Self>) -> Box<dyn Any>;
}

/// Object-safe interface to a timer.
trait Reminder: fmt::Debug {
    fn is(&self, other: &dyn Any) -> bool;
    fn feed(&self, state: &mut dyn Hasher);
    fn read(&self) -> &dyn Any;
}

/// Adapts the configuration of node type `N` to `Program`.
struct Of<N: Node>(N::Config);

impl<N: Node + 'static> Program for Of<N> {
    fn manner(&self) -> Manner {
        N::manner(&self.0)
    }
    fn boot(&self, ctx: &mut AnyContext<'_>) -> AnyNode {
        let mut effects = Vec::new();
        let node = within::<N, _>(ctx, &mut effects, |ctx| N::boot(&self.0, ctx));
        AnyNode(Box::new(Life { node, effects }))
    }
}

/// A configuration that switches from `before` to `next` for boots at or after `at`.
struct Upgraded {
    before: AnyConfig,
    at: Time,
    next: AnyConfig,
}

impl Program for Upgraded {
    fn manner(&self) -> Manner {
        self.before.0.manner()
    }
    fn boot(&self, ctx: &mut AnyContext<'_>) -> AnyNode {
        let version = if ctx.now() < self.at { &self.before } else { &self.next };
        version.0.boot(ctx)
    }
}

/// A running node and a reusable buffer for the effects of its handlers.
struct Life<N: Node> {
    node: N,
    effects: Vec<EffectOf<N>>,
}

impl<N: Node + 'static> Living for Life<N> {
    fn work(&mut self, work: Work<AnyNode>, ctx: &mut AnyContext<'_>) {
        let work = match work {
            Work::Message { from, message } => Work::Message { from, message: opened::<N>(message) },
            work => told::<N>(&work),
        };
        within::<N, _>(ctx, &mut self.effects, |ctx| self.node.work(work, ctx));
    }
    fn reset(&self, send: &mut dyn FnMut(Peer, AnyMessage)) {
        self.node.resets(&mut |to, message| send(to, sealed::<N>(message)));
    }
    fn progress(&self) -> u64 {
        Node::progress(&self.node)
    }
    fn node(&self) -> &dyn Any {
        &self.node
    }
}

/// Runs a handler with a context of `N`'s types, then erases its effects and forwards them to `ctx`.
fn within<N: Node + 'static, R>(
    ctx: &mut AnyContext<'_>,
    effects: &mut Vec<EffectOf<N>>,
    act: impl FnOnce(&mut Context<'_, N::Message, N::Timer>) -> R,
) -> R {
    let result = ctx.host(ctx.me, effects, act);
    let timer = |timer| AnyTimer(Rc::new(timer));
    effects.drain(..).for_each(|effect| ctx.pass(effect.turn(sealed::<N>, timer)));
    result
}

/// Adapts a message of node type `N` to `Letter`.
struct Sealed<N: Node>(N::Message);

fn sealed<N: Node + 'static>(message: N::Message) -> AnyMessage {
    AnyMessage(Box::new(Sealed::<N>(message)))
}

fn opened<N: Node + 'static>(message: AnyMessage) -> N::Message {
    message.0.open().downcast::<Sealed<N>>().expect(ONE_TYPE).0
}

fn read<N: Node + 'static>(message: &AnyMessage) -> N::Message {
    message.0.read().downcast_ref::<N::Message>().expect(ONE_TYPE).clone()
}

fn timer_of<N: Node + 'static>(timer: &AnyTimer) -> N::Timer {
    *timer.0.read().downcast_ref().expect(ONE_TYPE)
}

/// Downcasts a type-erased input to node type `N`, cloning its contents.
fn told<N: Node + 'static>(work: &Work<AnyNode>) -> Work<N> {
    match work {
        Work::Boot => Work::Boot,
        Work::Message { from, message } => Work::Message { from: *from, message: read::<N>(message) },
        Work::Timer(timer) => Work::Timer(timer_of::<N>(timer)),
        Work::Request(request) => Work::Request(request.clone()),
        Work::Synced(sync, result) => Work::Synced(*sync, *result),
        Work::Faster => Work::Faster,
        Work::Slower { stood } => Work::Slower { stood: *stood },
    }
}

/// Panic message for a failed downcast of a message or timer.
const ONE_TYPE: &str = "all nodes of a world have one type";

impl<N: Node + 'static> Letter for Sealed<N> {
    fn kind(&self) -> &'static str {
        N::message_kind(&self.0)
    }
    fn bytes(&self) -> u32 {
        N::message_bytes(&self.0)
    }
    fn refuse(&self) -> Option<AnyMessage> {
        N::refusal(&self.0).map(sealed::<N>)
    }
    fn content(&self) -> u64 {
        content(&self.0)
    }
    fn copy(&self) -> AnyMessage {
        sealed::<N>(self.0.clone())
    }
    fn tell(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
    fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        N::carries(&self.0, tell);
    }
    fn read(&self) -> &dyn Any {
        &self.0
    }
    fn open(self: Box<Self>) -> Box<dyn Any> {
        self
    }
}

impl<T: Copy + Eq + fmt::Debug + Hash + 'static> Reminder for T {
    fn is(&self, other: &dyn Any) -> bool {
        other.downcast_ref() == Some(self)
    }
    fn feed(&self, mut state: &mut dyn Hasher) {
        self.hash(&mut state);
    }
    fn read(&self) -> &dyn Any {
        self
    }
}

impl Clone for AnyMessage {
    fn clone(&self) -> AnyMessage {
        self.0.copy()
    }
}

impl Hash for AnyMessage {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.0.content());
    }
}

impl fmt::Debug for AnyMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.tell(f)
    }
}

impl PartialEq for AnyTimer {
    fn eq(&self, other: &AnyTimer) -> bool {
        self.0.is(other.0.read())
    }
}

impl Eq for AnyTimer {}

impl Hash for AnyTimer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.feed(state);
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
    pub fn go_on(
        &mut self,
        until: Time,
        observer: Option<&mut dyn Watcher<AnyNode>>,
    ) -> ControlFlow<Violation> {
        match observer {
            Some(observer) => self.run(until, &mut Erased(observer)),
            None => self.run(until, &mut ()),
        }
    }
}

/// Adapts an observer of node type `N` to a `World` of type-erased nodes.
#[derive(Debug)]
pub struct Typed<N, O>(O, PhantomData<fn() -> N>);

impl<N: Node + 'static, O: Observer<N>> Typed<N, O> {
    /// Wraps `observer`.
    pub fn new(observer: O) -> Typed<N, O> {
        Typed(observer, PhantomData)
    }
}

impl<N: Node + 'static, O: Observer<N>> Observer<AnyNode> for Typed<N, O> {
    const ACTIVE: bool = O::ACTIVE;

    fn before(
        &mut self,
        at: Time,
        fingerprint: Fingerprint,
        happening: &Happening<'_, AnyNode>,
    ) -> ControlFlow<Violation> {
        if O::NODES_ONLY {
            return ControlFlow::Continue(());
        }
        let work;
        let happening = match *happening {
            Happening::Work { node, work: any } => {
                work = told::<N>(any);
                Happening::Work { node, work: &work }
            }
            Happening::Dropped { from, to, kind, why } => Happening::Dropped { from, to, kind, why },
            Happening::Invoked(entry) => Happening::Invoked(entry),
            Happening::Attempt { id, to } => Happening::Attempt { id, to },
            Happening::Completed(entry) => Happening::Completed(entry),
            Happening::Injected(fault) => Happening::Injected(fault),
            Happening::Ended(fault) => Happening::Ended(fault),
            Happening::Life { node, life } => Happening::Life { node, life },
        };
        self.0.before(at, fingerprint, &happening)
    }

    fn after(&mut self, step: &Step<'_, AnyNode>) -> ControlFlow<Violation> {
        let timer = |timer| timer_of::<N>(&timer);
        let seen = if O::NODES_ONLY { &[] } else { step.effects };
        let effects = seen.iter().map(|effect| effect.clone().turn(opened::<N>, timer));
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

    fn link(&mut self, link: Link) {
        self.0.link(link);
    }
}
