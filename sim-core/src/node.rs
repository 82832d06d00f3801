//! What a node is to the engine: a state machine that is booted, told things, and answers with effects.
//!
//! A handler does no I/O, returns no `Result` and sees no true time: it reads its own clock, draws from its own
//! stream, and writes effects into the [`Context`]. Booting and restarting are one function of the configuration and
//! of what the disk had synced. Not covered: threads, wakers, futures; a node that waits arms a timer.

use std::fmt::Debug;
use std::hash::Hash;

use crate::carried::Carried;
pub use crate::context::{Context, Effect, OwnWork, Status};
use crate::disk::{SyncId, SyncResult};
use crate::machine::Machine;
use crate::peer::Peer;
pub use crate::request::{Reply, Request, RequestId, Token};
use crate::time::Span;

/// A node's protocol. A cluster of several kinds is an enum of nodes: see [`crate::node_kinds`].
///
/// # Determinism
///
/// Two runs of one seed are equal only if a node is a function of what it receives. These break the rule:
///
/// | source of difference | replacement |
/// |---|---|
/// | iterating over a `HashMap` or `HashSet` | `BTreeMap`, `BTreeSet`, or an `IndexMap` that only grows |
/// | `Instant::now`, `SystemTime::now` | [`Context::now`], [`Context::wall`] |
/// | `rand::rng()` and other random numbers of one's own | [`Context::rng`] |
/// | addresses of values: `{:p}`, hashes or orders of pointers | an index or a counter in the node |
/// | `static` and `thread_local!` values that change | a field of the node |
/// | threads, channels, files, the environment | messages, timers, [`Context::append`], `Node::Config` |
///
/// `squall run SCENARIO --check-determinism` runs a seed twice and prints the first event that differs.
pub trait Node: Sized {
    /// What a node is given at every boot; equal ones are shared between nodes.
    type Config;
    /// What nodes send each other. Its content enters the fingerprint.
    type Message: Clone + Debug + Hash;
    /// What a node can be reminded of. Arming a timer equal to an armed one replaces that one.
    type Timer: Copy + Eq + Debug + Hash;

    /// All names that [`Node::message_kind`] gives.
    const MESSAGE_KINDS: &'static [&'static str] = &["message"];

    /// The roles, marks and kinds of messages of this protocol, so that a fault that names another one is refused before
    /// the run. `None`: not all are known beforehand, and a name that no node uses never strikes.
    const WORDS: Option<Words> = None;

    /// The first start and every restart: memory is gone, [`Context::read`] tells what was synced.
    fn boot(config: &Self::Config, ctx: &mut Context<'_, Self::Message, Self::Timer>) -> Self;

    /// A message from another node. It may be late, repeated, or from a sender long dead.
    fn on_message(
        &mut self,
        from: Peer,
        message: Self::Message,
        ctx: &mut Context<'_, Self::Message, Self::Timer>,
    );

    /// A timer that this life of the node armed, and has not disarmed or armed anew since, is due.
    fn on_timer(&mut self, timer: Self::Timer, ctx: &mut Context<'_, Self::Message, Self::Timer>);

    /// A client's request. Unless it is overridden, every request is rejected.
    fn on_request(&mut self, request: Request, ctx: &mut Context<'_, Self::Message, Self::Timer>) {
        ctx.reply(request.id, Reply::Rejected);
    }

    /// Everything written before the call of [`Context::sync`] that answered this number is durable, or the disk
    /// reported that it could not be made so.
    fn on_synced(
        &mut self,
        sync: SyncId,
        result: SyncResult,
        ctx: &mut Context<'_, Self::Message, Self::Timer>,
    ) {
        let _ = (sync, result, ctx);
    }

    /// A fault that slowed this node's processor has ended: work that the node schedules itself can go on faster, see
    /// [`Context::begin`].
    fn on_faster(&mut self, ctx: &mut Context<'_, Self::Message, Self::Timer>) {
        let _ = ctx;
    }

    /// A fault has slowed this node's processor while work that the node schedules itself was under way, or the process stood still
    /// for so long and goes on: see [`Context::begin`] and [`Context::fall_behind`].
    fn on_slower(&mut self, stood: Span, ctx: &mut Context<'_, Self::Message, Self::Timer>) {
        let _ = (stood, ctx);
    }

    /// Whether nodes schedule work themselves, by [`Context::begin`], so that a slow processor concerns them although
    /// handling costs nothing.
    const OWN_WORK: bool = false;

    /// Whether messages travel over connections, as calls between services do: a copy that the network makes is dropped
    /// before a handler sees it. Requests of clients and replies to them always do.
    const CONNECTED: bool = false;

    /// The size of a message on the wire, for bandwidth, MTU and the byte counts.
    fn message_bytes(message: &Self::Message) -> u32 {
        let _ = message;
        size_of::<Self::Message>() as u32
    }

    /// What a sender gets back when its message reaches a machine whose process is down, as an operating system refuses
    /// a connection; `None` for silence.
    fn refusal(message: &Self::Message) -> Option<Self::Message> {
        let _ = message;
        None
    }

    /// What others get when this process dies while its machine stays up: the operating system resets its connections, so
    /// those who wait for an answer learn it at once. Nothing by default.
    fn resets(&self, send: &mut dyn FnMut(Peer, Self::Message)) {
        let _ = send;
    }

    /// How far this node's copy of the data is: the greatest number is the latest copy, for faults that strike whoever has it.
    /// Zero where that means nothing.
    fn progress(&self) -> u64 {
        0
    }

    /// The name of a message's kind, for partitions by message type, traces and counts.
    fn message_kind(message: &Self::Message) -> &'static str {
        let _ = message;
        "message"
    }

    /// What a message carries of clients' values, so that `diagnose` can follow them.
    fn carries(message: &Self::Message, tell: &mut dyn FnMut(Carried<'_>)) {
        let _ = (message, tell);
    }
}

/// The words that nodes use of themselves.
#[derive(Clone, Copy, Debug)]
pub struct Words {
    /// The roles they say they have.
    pub roles: &'static [&'static str],
    /// The marks they make, the reasons for which they stop themselves included.
    pub marks: &'static [&'static str],
    /// The kinds of their messages.
    pub messages: &'static [&'static str],
}

/// What a node is about to do or has just done.
#[derive(Debug)]
pub enum Work<N: Machine> {
    /// It starts.
    Boot,
    /// A message.
    Message {
        /// Who sent it.
        from: Peer,
        /// What it says.
        message: N::Message,
    },
    /// A timer.
    Timer(N::Timer),
    /// A client's request.
    Request(Request),
    /// A sync ended.
    Synced(SyncId, SyncResult),
    /// Its processor is slowed no more, or less.
    Faster,
    /// Its processor is slowed, or it goes on after it stood still.
    Slower {
        /// For how long it stood still; zero if it did not.
        stood: Span,
    },
}
