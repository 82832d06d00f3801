//! A test model defined outside Squall, with selectable bugs that cause panics or nondeterminism.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "the mistakes under test")]

use std::cell::Cell;
use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};
use squall::prelude::{
    Cluster, Context, Describe, Model, Node, NodeGroup, Observer, Peer, Reply, Request, Value,
};

/// Nodes that notify each other of every request.
#[derive(Clone, Debug, Serialize, Deserialize, Describe)]
pub struct Faulty {
    /// The bug to enable.
    mistake: Mistake,
}

/// A deliberate bug in the nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
pub enum Mistake {
    /// No bug.
    Sound,
    /// Every restart panics. The message differs from node to node.
    Restart,
    /// The first boot panics.
    Boot,
    /// Even and odd nodes panic at a restart, on different lines.
    TwoLines,
    /// Messages go out in the order of a `HashSet`.
    HashOrder,
    /// Messages carry the wall clock.
    WallClock,
    /// Messages carry a stack address.
    Address,
    /// Messages carry a thread-local counter.
    ThreadLocal,
    /// After a restart, reads return a global counter. Runs without faults are deterministic.
    StaticAfterRestart,
    /// Only the first restart in the process panics.
    PanicOnce,
    /// Restarts panic only in the process that runs the hunt.
    OneProcess,
    /// After a restart, a node sends itself messages for ever.
    Livelock,
}

static COUNTER: AtomicU64 = AtomicU64::new(0);
thread_local!(static LOCAL: Cell<u64> = const { Cell::new(0) });

pub struct FaultyNode {
    mistake: Mistake,
    nodes: u32,
}

type Ctx<'a> = Context<'a, u64, ()>;

impl Node for FaultyNode {
    type Config = (Mistake, u32);
    type Message = u64;
    type Timer = ();

    fn boot(&(mistake, nodes): &(Mistake, u32), ctx: &mut Ctx<'_>) -> FaultyNode {
        let me = ctx.me();
        match (mistake, ctx.life() > 1) {
            (Mistake::Restart, _) => assert_eq!(ctx.life(), 1, "recovery of {me} is broken"),
            (Mistake::Boot, _) => panic!("no boot"),
            (Mistake::TwoLines, true) if me.index() % 2 == 0 => panic!("an even node"),
            (Mistake::TwoLines, true) => panic!("an odd node"),
            (Mistake::PanicOnce, true) => assert!(COUNTER.fetch_add(1, Ordering::Relaxed) > 0),
            (Mistake::OneProcess, true) => assert!(std::env::args().all(|word| word != "hunt")),
            (Mistake::Livelock, true) => ctx.send(me, 0),
            _ => {}
        }
        FaultyNode { mistake, nodes }
    }

    fn on_message(&mut self, from: Peer, _: u64, ctx: &mut Ctx<'_>) {
        if from == ctx.me() {
            ctx.send(from, 0);
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Ctx<'_>) {}

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        let mut peers: Vec<Peer> = (0..self.nodes).map(Peer::node).filter(|peer| *peer != ctx.me()).collect();
        if self.mistake == Mistake::HashOrder {
            peers = peers.into_iter().collect::<HashSet<Peer>>().into_iter().collect();
        }
        let message = match self.mistake {
            Mistake::WallClock => {
                SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |time| time.as_nanos() as u64)
            }
            Mistake::Address => std::ptr::from_ref(&request).addr() as u64,
            Mistake::ThreadLocal => LOCAL.replace(LOCAL.get() + 1),
            _ => 0,
        };
        peers.into_iter().for_each(|peer| ctx.send(peer, message));
        let value = match (self.mistake, ctx.life() > 1) {
            (Mistake::StaticAfterRestart, true) => Value::Int(COUNTER.fetch_add(1, Ordering::Relaxed) as i64),
            _ => Value::Nil,
        };
        ctx.reply(request.id, Reply::value(value));
    }
}

/// Gives a sound run a verdict, although the nodes store nothing.
#[derive(Default)]
pub struct NoRules;

impl Observer<FaultyNode> for NoRules {}

impl Model for Faulty {
    type Node = FaultyNode;
    type Invariants = NoRules;
    const NAME: &'static str = "Faulty";
    const SUMMARY: &'static str = "nodes with a chosen mistake";

    fn groups(&self, cluster: &Cluster) -> Vec<NodeGroup<(Mistake, u32)>> {
        cluster.alike((self.mistake, cluster.nodes))
    }
}
