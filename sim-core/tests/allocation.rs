//! Tests with a counting allocator that events do not allocate in steady state, and that a node costs under 400 bytes
//! beyond its own state, including pending events. This is a single test because the allocator counts all threads.

use std::alloc::System;

use sim_core::engine::WorldConfig;
use sim_core::env::network::LinkRngScope;
use sim_core::{Context, Distribution, LinkConfig, Node, Peer, Ratio, SimDuration, Time, World};
use stats_alloc::{INSTRUMENTED_SYSTEM, Region, StatsAlloc};

#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

/// A node that forwards messages and has two timers, one of which it re-arms on every message.
struct Passer {
    nodes: u32,
}

impl Passer {
    fn pass(&self, ctx: &mut Context<'_, u64, bool>) {
        let to = ctx.rng().below(u64::from(self.nodes)) as u32;
        ctx.send(Peer::node(to), 7);
    }
}

impl Node for Passer {
    type Config = u32;
    type Message = u64;
    type Timer = bool;

    fn boot(nodes: &u32, ctx: &mut Context<'_, u64, bool>) -> Passer {
        let passer = Passer { nodes: *nodes };
        passer.pass(ctx);
        ctx.arm(false, SimDuration::ms(20));
        passer
    }
    fn on_message(&mut self, from: Peer, _: u64, ctx: &mut Context<'_, u64, bool>) {
        if from == ctx.me() {
            // A message to self has no latency, so forward to another node to avoid an endless loop.
            ctx.send(Peer::node((from.raw() + 1) % self.nodes), 8);
            return;
        }
        self.pass(ctx);
        if self.nodes < 1_000 {
            ctx.arm(true, SimDuration::ms(50));
        }
    }
    fn on_timer(&mut self, timer: bool, ctx: &mut Context<'_, u64, bool>) {
        ctx.arm(timer, SimDuration::ms(20));
    }
}

fn world(nodes: u32, draws: LinkRngScope, loss: bool) -> World<Passer> {
    let mut link =
        LinkConfig::with_latency(Distribution::Uniform { min: SimDuration::ms(1), max: SimDuration::ms(10) });
    if loss {
        // Too rare to occur, but still costs a random draw per message.
        (link.loss, link.duplicate) =
            (Ratio::new(1e-12).expect("a ratio"), Ratio::new(1e-12).expect("a ratio"));
    }
    let mut config = WorldConfig::new(1, nodes, nodes, link, Vec::new());
    config.network.draws = draws;
    World::create(config).expect("a sound configuration")
}

fn run(world: &mut World<Passer>, until_ms: u64) -> u64 {
    assert!(world.run(Time(until_ms * 1_000_000), &mut ()).is_continue());
    world.events()
}

#[test]
fn a_warm_world_allocates_nothing_and_a_node_takes_little() {
    for (nodes, draws, loss, [warm_ms, end_ms]) in [
        (5, LinkRngScope::PerLink, false, [20_000, 40_000]),
        (5, LinkRngScope::PerLink, true, [20_000, 40_000]),
        (300, LinkRngScope::PerLink, true, [8_000, 9_000]),
        (20_000, LinkRngScope::PerSender, true, [200, 220]),
    ] {
        let mut world = world(nodes, draws, loss);
        let before = run(&mut world, warm_ms);
        let region = Region::new(ALLOCATOR);
        let events = run(&mut world, end_ms) - before;
        let stats = region.change();
        let allocated = stats.allocations + stats.reallocations;
        assert!(events > 10_000, "{nodes} nodes: {events} events");
        println!("{nodes} nodes: {allocated} allocations in {events} events");
        // Allow a few allocations, because queue buckets can still grow to a new maximum.
        assert!(
            allocated * 1_000 <= events as usize,
            "{nodes} nodes: {allocated} allocations in {events} events"
        );
    }

    let region = Region::new(ALLOCATOR);
    let mut world = world(200_000, LinkRngScope::PerSender, true);
    run(&mut world, 100);
    let stats = region.change();
    let bytes = stats.bytes_allocated as i64 - stats.bytes_deallocated as i64;
    let each = bytes as usize / 200_000 - size_of::<Passer>();
    assert!(each < 400, "{each} bytes a node");
    println!("{each} bytes a node");
}
