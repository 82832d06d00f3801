//! The engine's interface to nodes, independent of their protocol.
//!
//! Every [`Node`] implements `EngineNode`, so a `World` can be compiled for that node type.
//! [`AnyNode`](crate::engine::nodes::any_node::AnyNode) also implements `EngineNode`, so all protocols can instead
//! share one compiled `World`. Protocols implement [`Node`], never `EngineNode` directly.

use std::fmt::Debug;
use std::hash::Hash;

use crate::engine::limits::TypeSizes;
use crate::env::disk::{SyncId, SyncResult};
use crate::env::fingerprint::content_hash;
use crate::nodes::hooks::LastSamples;
use crate::nodes::{Connections, Context, Node, Request, Tcp, Transit, UserNodes};
use crate::types::peer::Peer;
use crate::types::time::{SimDuration, Time};
use crate::types::vocabulary::Vocabulary;

/// The interface through which the engine runs nodes.
pub trait EngineNode: Sized {
    /// The configuration that a node receives at every boot.
    type Config;
    /// The type of messages between nodes.
    type Message: Clone + Debug + Hash;
    /// The type that identifies a node's timers.
    type Timer: Clone + Eq + Debug + Hash;

    /// Returns the protocol's constants, given the configuration of any of its nodes.
    fn manner(config: &Self::Config) -> NodeTraits;
    /// Boots a node.
    fn start(config: &Self::Config, ctx: &mut Context<'_, Self::Message, Self::Timer>) -> Self;
    /// Dispatches an input to the matching handler. Boots and planned stops have their own methods.
    fn handle(&mut self, input: NodeInput<Self>, ctx: &mut Context<'_, Self::Message, Self::Timer>);
    /// See [`Node::on_message`].
    fn handle_message(
        &mut self,
        from: Peer,
        message: Self::Message,
        ctx: &mut Context<'_, Self::Message, Self::Timer>,
    ) {
        self.handle(NodeInput::Message { from, message }, ctx);
    }
    /// See [`Node::on_timer`].
    fn handle_timer(&mut self, timer: Self::Timer, ctx: &mut Context<'_, Self::Message, Self::Timer>) {
        self.handle(NodeInput::Timer(timer), ctx);
    }
    /// See [`Node::on_request`].
    fn handle_request(&mut self, request: Request, ctx: &mut Context<'_, Self::Message, Self::Timer>) {
        self.handle(NodeInput::Request(request), ctx);
    }
    /// See [`Node::on_synced`].
    fn handle_synced(
        &mut self,
        sync: SyncId,
        result: SyncResult,
        ctx: &mut Context<'_, Self::Message, Self::Timer>,
    ) {
        self.handle(NodeInput::Synced(sync, result), ctx);
    }
    /// See [`Node::on_stop`].
    fn handle_stop(&mut self, ctx: &mut Context<'_, Self::Message, Self::Timer>) -> Option<SimDuration> {
        let _ = ctx;
        None
    }
    /// See `NodeHooks::last_samples`.
    fn take_last_samples(&mut self, now: Time, is_run_end: bool) -> Option<LastSamples> {
        let _ = (now, is_run_end);
        None
    }
    /// See `NodeHooks::heap_bytes`.
    fn queued_bytes(&self) -> usize {
        0
    }
    /// See `NodeHooks::on_silence`.
    fn silence(
        &mut self,
        me: Peer,
        now: Time,
        silent: &[Peer],
        stopped: &[Peer],
    ) -> Option<(Self::Timer, SimDuration)> {
        let _ = (me, now, silent, stopped);
        None
    }
    /// See `NodeHooks::on_delegated_fault`.
    fn delegated_fault(&mut self) -> Option<Self::Timer> {
        None
    }
    /// See `NodeHooks::locate_clients`.
    fn note_client_zones(config: &Self::Config, zones: &[Option<&str>]) {
        let _ = (config, zones);
    }
    /// See `NodeHooks::transit`.
    fn way(config: &Self::Config, link: (Peer, Peer), message: &Self::Message) -> Transit {
        let _ = (config, link, message);
        Transit::default()
    }
    /// See `NodeHooks::tcp`.
    fn tcp_of(config: &Self::Config, link: (Peer, Peer), message: &Self::Message) -> Option<Tcp> {
        let _ = (config, link, message);
        None
    }
    /// See `NodeHooks::keeps_connection`.
    fn has_connection_of(&self, message: &Self::Message) -> bool {
        let _ = message;
        true
    }
    /// See `NodeHooks::on_connection_lost`.
    fn lose_connection(&mut self, to: Peer, message: &Self::Message) -> Option<Self::Timer> {
        let _ = (to, message);
        None
    }
    /// See [`Node::resets`].
    fn reset(&self, send: &mut dyn FnMut(Peer, Self::Message));
    /// See [`Node::progress`].
    fn progress(&self) -> u64;
    /// See [`Node::message_kind`].
    fn kind(message: &Self::Message) -> &'static str;
    /// See [`Node::message_bytes`].
    fn bytes(message: &Self::Message) -> u32;
    /// See [`Node::refusal`].
    fn refuse(message: &Self::Message) -> Option<Self::Message>;
    /// See [`Node::reply_while_paused`].
    fn paused_reply(message: &Self::Message) -> Option<Self::Message>;
    /// Hashes a message for the run's fingerprint.
    #[inline(always)]
    fn content(message: &Self::Message) -> u64 {
        content_hash(message)
    }
}

/// An input to a node, which the engine dispatches to the matching handler.
#[derive(Debug)]
#[non_exhaustive]
pub enum NodeInput<N: EngineNode> {
    Boot,
    /// A message from a node arrives.
    Message {
        /// The sender.
        from: Peer,
        /// The message's content.
        message: N::Message,
    },
    /// A timer fires.
    Timer(N::Timer),
    /// A client request arrives.
    Request(Request),
    /// A disk sync completes.
    Synced(SyncId, SyncResult),
    /// A CPU slowdown has ended.
    Faster,
    /// A CPU slowdown has begun, or the node resumes after a pause.
    Slower {
        /// Length of the pause. Zero for a slowdown.
        stood: SimDuration,
    },
    /// A planned stop begins. See [`Node::on_stop`].
    Stop,
    /// The connection to this node was reset. See [`Node::on_disconnect`].
    Disconnect(Peer),
}

/// The constants of a node type, available at run time.
#[derive(Clone, Copy, Debug)]
pub struct NodeTraits {
    /// See [`Node::MESSAGE_KINDS`].
    pub message_kinds: &'static [&'static str],
    /// See [`Node::WORDS`].
    pub words: Option<Vocabulary>,
    /// See [`Node::OWN_WORK`].
    pub own_work: bool,
    /// See [`Node::CONNECTED`].
    pub connected: bool,
    /// See [`Node::first_contact`].
    pub(crate) first_contact: u32,
    /// See `NodeHooks::managed_nodes`.
    pub(crate) managed_nodes: u32,
    /// See `NodeHooks::lasting_nodes`.
    pub(crate) lasting_nodes: u32,
    /// See `NodeHooks::user_nodes`.
    pub(crate) users: UserNodes,
    /// Whether the engine asks for `NodeHooks::transit`.
    pub(crate) has_transit: bool,
    /// See [`Node::CONNECTIONS`].
    pub(crate) connections: bool,
    /// Whether a node without a planned stop stays down for the duration of a `Restart`.
    pub(crate) stays_down: bool,
    /// See `NodeHooks::watches_machines`.
    pub(crate) watches_machines: bool,
    /// See `NodeHooks::has_machine`.
    pub(crate) has_machine: bool,
    /// See `NodeHooks::delays_loopback`.
    pub(crate) delays_loopback: bool,
    /// See [`Node::ONE_TOKEN`].
    pub(crate) one_token: bool,
    /// The sizes of the protocol's node and message types, used to limit a run's memory.
    pub(crate) sizes: TypeSizes,
}

impl<N: Node> EngineNode for N {
    type Config = <N as Node>::Config;
    type Message = <N as Node>::Message;
    type Timer = <N as Node>::Timer;

    fn manner(config: &Self::Config) -> NodeTraits {
        let Connections { drops_duplicates, reports_resets, stays_down, keeps_order } =
            (N::HOOKS.connections)(config);
        NodeTraits {
            message_kinds: N::MESSAGE_KINDS,
            words: N::WORDS,
            own_work: N::OWN_WORK,
            connected: drops_duplicates,
            first_contact: N::first_contact(config),
            managed_nodes: (N::HOOKS.managed_nodes)(config),
            lasting_nodes: (N::HOOKS.lasting_nodes)(config),
            users: (N::HOOKS.user_nodes)(config),
            has_transit: keeps_order,
            connections: reports_resets,
            stays_down: stays_down || reports_resets,
            watches_machines: (N::HOOKS.watches_machines)(config),
            has_machine: N::HOOKS.has_machine,
            delays_loopback: N::HOOKS.delays_loopback,
            one_token: N::ONE_TOKEN,
            sizes: TypeSizes::of::<N>(),
        }
    }
    #[inline(always)]
    fn start(config: &Self::Config, ctx: &mut Context<'_, Self::Message, Self::Timer>) -> N {
        N::boot(config, ctx)
    }
    #[inline(always)]
    fn handle(&mut self, work: NodeInput<N>, ctx: &mut Context<'_, Self::Message, Self::Timer>) {
        match work {
            NodeInput::Boot | NodeInput::Stop => {}
            NodeInput::Message { from, message } => self.on_message(from, message, ctx),
            NodeInput::Timer(timer) => self.on_timer(timer, ctx),
            NodeInput::Request(request) => self.on_request(request, ctx),
            NodeInput::Synced(sync, result) => self.on_synced(sync, result, ctx),
            NodeInput::Faster => self.on_faster(ctx),
            NodeInput::Slower { stood: paused_for } => self.on_slower(paused_for, ctx),
            NodeInput::Disconnect(peer) => self.on_disconnect(peer, ctx),
        }
    }
    #[inline(always)]
    fn handle_message(
        &mut self,
        from: Peer,
        message: Self::Message,
        ctx: &mut Context<'_, Self::Message, Self::Timer>,
    ) {
        self.on_message(from, message, ctx);
    }
    #[inline(always)]
    fn handle_timer(&mut self, timer: Self::Timer, ctx: &mut Context<'_, Self::Message, Self::Timer>) {
        self.on_timer(timer, ctx);
    }
    #[inline(always)]
    fn handle_request(&mut self, request: Request, ctx: &mut Context<'_, Self::Message, Self::Timer>) {
        self.on_request(request, ctx);
    }
    #[inline(always)]
    fn handle_synced(
        &mut self,
        sync: SyncId,
        result: SyncResult,
        ctx: &mut Context<'_, Self::Message, Self::Timer>,
    ) {
        self.on_synced(sync, result, ctx);
    }
    fn handle_stop(&mut self, ctx: &mut Context<'_, Self::Message, Self::Timer>) -> Option<SimDuration> {
        self.on_stop(ctx)
    }
    fn take_last_samples(&mut self, now: Time, is_run_end: bool) -> Option<LastSamples> {
        (N::HOOKS.last_samples)(self, now, is_run_end)
    }
    fn queued_bytes(&self) -> usize {
        (N::HOOKS.heap_bytes)(self)
    }
    fn silence(
        &mut self,
        me: Peer,
        now: Time,
        silent: &[Peer],
        stopped: &[Peer],
    ) -> Option<(Self::Timer, SimDuration)> {
        (N::HOOKS.on_silence)(self, me, now, silent, stopped)
    }
    fn delegated_fault(&mut self) -> Option<Self::Timer> {
        (N::HOOKS.on_delegated_fault)(self)
    }
    fn note_client_zones(config: &Self::Config, zones: &[Option<&str>]) {
        (N::HOOKS.locate_clients)(config, zones);
    }
    #[inline(always)]
    fn way(config: &Self::Config, link: (Peer, Peer), message: &Self::Message) -> Transit {
        (const { N::HOOKS.transit })(config, link, message)
    }
    #[inline]
    fn tcp_of(config: &Self::Config, link: (Peer, Peer), message: &Self::Message) -> Option<Tcp> {
        (N::HOOKS.tcp)(config, link, message)
    }
    fn has_connection_of(&self, message: &Self::Message) -> bool {
        (N::HOOKS.keeps_connection)(self, message)
    }
    fn lose_connection(&mut self, to: Peer, message: &Self::Message) -> Option<Self::Timer> {
        (N::HOOKS.on_connection_lost)(self, to, message)
    }
    fn reset(&self, send: &mut dyn FnMut(Peer, Self::Message)) {
        self.resets(send);
    }
    fn progress(&self) -> u64 {
        Node::progress(self)
    }
    #[inline(always)]
    fn kind(message: &Self::Message) -> &'static str {
        N::message_kind(message)
    }
    #[inline(always)]
    fn bytes(message: &Self::Message) -> u32 {
        N::message_bytes(message)
    }
    fn refuse(message: &Self::Message) -> Option<Self::Message> {
        N::refusal(message)
    }
    fn paused_reply(message: &Self::Message) -> Option<Self::Message> {
        N::reply_while_paused(message)
    }
}
