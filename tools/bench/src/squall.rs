//! The workloads H, P and S on Squall, written against the engine's public API.

use std::hint::black_box;
use std::time::Instant;

use sim_core::engine::WorldConfig;
use sim_core::env::network::LinkRngScope;
use sim_core::{Context, Distribution, LinkConfig, Node, Peer, Ratio, SimDuration, Time, World};

use crate::worker::{Measured, Slices};

/// The node of workload H. It re-arms its only timer with an exponential delay.
#[derive(Debug)]
pub struct Holder;

const HOLD: Distribution = Distribution::Exponential { mean: SimDuration::secs(1) };

impl Node for Holder {
    type Config = ();
    type Message = ();
    type Timer = ();

    fn boot((): &(), ctx: &mut Context<'_, (), ()>) -> Holder {
        let after = HOLD.sample(ctx.rng());
        ctx.arm((), after);
        Holder
    }
    fn on_message(&mut self, _: Peer, (): (), _: &mut Context<'_, (), ()>) {}
    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, (), ()>) {
        let after = HOLD.sample(ctx.rng());
        ctx.arm((), after);
    }
}

/// The node of workloads P and S. It forwards each message to a random other node until the message runs out of hops.
#[derive(Debug)]
pub struct Passer {
    nodes: u32,
}

impl Passer {
    fn pass(&self, hops: u32, ctx: &mut Context<'_, u32, ()>) {
        let (me, others) = (ctx.me().index() as u32, u64::from(self.nodes - 1));
        let other = ctx.rng().below(others) as u32;
        ctx.send(Peer::node(if other >= me { other + 1 } else { other }), hops);
    }
}

/// Configuration of a [`Passer`].
#[derive(Clone, Copy, Debug)]
pub struct PasserConfig {
    /// Number of nodes.
    pub nodes: u32,
    /// Number of hops that each message makes.
    pub hops: u32,
}

impl Node for Passer {
    type Config = PasserConfig;
    type Message = u32;
    type Timer = ();

    fn boot(config: &PasserConfig, ctx: &mut Context<'_, u32, ()>) -> Passer {
        let passer = Passer { nodes: config.nodes };
        passer.pass(config.hops, ctx);
        passer
    }
    fn on_message(&mut self, _: Peer, hops: u32, ctx: &mut Context<'_, u32, ()>) {
        if hops > 1 {
            self.pass(hops - 1, ctx);
        }
    }
    fn on_timer(&mut self, (): (), _: &mut Context<'_, u32, ()>) {}
}

/// Returns the link settings for workloads P and S. Loss and duplication are so unlikely that they never occur in
/// practice, but each message still pays for the random draw.
#[must_use]
pub fn link() -> LinkConfig {
    let rare = Ratio::new(1e-12).expect("a ratio");
    let latency = Distribution::Uniform { min: SimDuration::ms(1), max: SimDuration::ms(10) };
    LinkConfig { loss: rare, duplicate: rare, ..LinkConfig::with_latency(latency) }
}

fn world_of<N: Node>(config: WorldConfig<N::Config>) -> World<N> {
    World::create(config).expect("a sound configuration")
}

/// Builds workload H with `pending` timers.
#[must_use]
pub fn hold_world(pending: u32) -> World<Holder> {
    let link = LinkConfig::with_latency(Distribution::ZERO);
    world_of(WorldConfig::new(1, pending, (), link, Vec::new()))
}

/// Builds workload P. Workload S uses the same setup with few nodes and hops.
#[must_use]
pub fn ping_world(seed: u64, nodes: u32, hops: u32, draws: LinkRngScope) -> World<Passer> {
    let mut config = WorldConfig::new(seed, nodes, PasserConfig { nodes, hops }, link(), Vec::new());
    config.network.draws = draws;
    world_of(config)
}

/// Node count from which workload P uses one random stream per sender, as [`LinkRngScope`] recommends.
const BY_SENDER: u32 = 1_000;

/// Advances simulated time by `span_ns` and returns the number of events handled.
pub fn advance<N: Node>(world: &mut World<N>, span_ns: u64) -> u64 {
    let before = world.events();
    assert!(world.run(Time(world.now().0 + span_ns), &mut ()).is_continue());
    world.events() - before
}

/// Measures workload H (hold: timers that re-arm themselves).
#[must_use]
pub fn hold(pending: u32, budget_s: f64) -> Measured {
    let mut world = hold_world(pending);
    Slices::hold(pending).measure(budget_s, |span_ns| advance(&mut world, span_ns))
}

/// Measures workload P (ping: nodes forward messages at random).
#[must_use]
pub fn ping(nodes: u32, budget_s: f64) -> Measured {
    let draws = if nodes >= BY_SENDER { LinkRngScope::PerSender } else { LinkRngScope::PerLink };
    ping_by(nodes, budget_s, draws)
}

/// Measures workload P with one random stream per link or per sender.
#[must_use]
pub fn ping_by(nodes: u32, budget_s: f64, draws: LinkRngScope) -> Measured {
    let mut world = ping_world(1, nodes, u32::MAX, draws);
    Slices::ping(nodes).measure(budget_s, |span_ns| advance(&mut world, span_ns))
}

/// Performs one run of workload S and returns the number of deliveries.
#[must_use]
pub fn seed(seed: u64) -> u64 {
    let mut world = ping_world(seed, 5, 1_000, LinkRngScope::PerLink);
    assert!(world.run(Time::NEVER, &mut ()).is_continue());
    let record = world.into_record();
    black_box(record.fingerprint);
    record.network.delivered
}

/// Measures workload S (many short five-node runs) on one core.
#[must_use]
pub fn seeds(budget_s: f64) -> Measured {
    crate::worker::worlds(budget_s, seed)
}

/// Measures workload S (many short five-node runs) on all cores.
#[must_use]
pub fn seeds_parallel(budget_s: f64) -> Measured {
    use rayon::iter::{IntoParallelIterator, ParallelIterator};
    let start = Instant::now();
    let (mut done, batch) = (0, 256);
    while done == 0 || start.elapsed().as_secs_f64() < budget_s {
        let deliveries: u64 = (done..done + batch).into_par_iter().map(seed).sum();
        assert_eq!(deliveries, batch * 5_000);
        done += batch;
    }
    Measured::new(done, start.elapsed().as_secs_f64())
}

/// Performs a run with one delivery per node, to measure setup and teardown.
#[must_use]
pub fn short_seed(seed: u64) -> u64 {
    let mut world = ping_world(seed, 5, 1, LinkRngScope::PerLink);
    assert!(world.run(Time::NEVER, &mut ()).is_continue());
    world.into_record().network.delivered
}
