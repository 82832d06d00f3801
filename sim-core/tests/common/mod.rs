//! A shared test node that sends heartbeats, serves requests, writes to disk and records what it sees.

// Each test file uses only some of these helpers.

use std::ops::ControlFlow;

use sim_core::clients::ClientConfig;
use sim_core::clients::retry::RetryConfig;
use sim_core::clients::workload::{KeyDistribution, OperationKind, Values};
use sim_core::engine::WorldConfig;
use sim_core::policy::backoff::Backoff;
use sim_core::records::Record;
use sim_core::{
    Context, Distribution, LinkConfig, Load, Node, Peer, Rate, Reply, Request, SimDuration, SyncId,
    SyncResult, Time, Value, WorkloadConfig, World,
};

#[derive(Clone, Debug)]
pub struct Config {
    pub nodes: u32,
    /// Interval at which each node sends heartbeats to all others. Zero disables them.
    pub beat: SimDuration,
    /// Whether node 0 reports the role "leader" at boot.
    pub leader: bool,
    /// Whether nodes reply immediately, without writing to disk.
    pub direct: bool,
    /// Whether a node halts when a sync fails.
    pub halts: bool,
}

#[derive(Clone, Debug, Hash)]
pub struct Beat {
    pub sent: u64,
    pub number: u64,
}

pub struct Beater {
    pub config: Config,
    pub number: u64,
    /// Received heartbeats as (sender, number, local arrival time).
    pub seen: Vec<(Peer, u64, Time)>,
    pub draws: Vec<u64>,
    pub fired: Vec<(Time, Time)>,
    pub found_on_disk: Vec<u8>,
    pub waiting: Vec<(SyncId, Request)>,
}

type Ctx<'a> = Context<'a, Beat, ()>;

impl Node for Beater {
    type Config = Config;
    type Message = Beat;
    type Timer = ();

    fn boot(config: &Config, ctx: &mut Ctx<'_>) -> Beater {
        if config.beat > SimDuration::ZERO {
            ctx.arm((), config.beat);
        }
        if config.leader && ctx.me() == Peer::node(0) {
            ctx.status("leader", 1);
        }
        Beater {
            config: config.clone(),
            number: 0,
            seen: Vec::new(),
            draws: Vec::new(),
            fired: Vec::new(),
            found_on_disk: ctx.read(0).to_vec(),
            waiting: Vec::new(),
        }
    }

    fn on_message(&mut self, from: Peer, beat: Beat, ctx: &mut Ctx<'_>) {
        self.seen.push((from, beat.number, ctx.now()));
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        self.number += 1;
        self.fired.push((ctx.now(), ctx.wall()));
        self.draws.push(ctx.rng().bits());
        if ctx.unusual("silent beat") {
            return ctx.arm((), self.config.beat);
        }
        let me = ctx.me();
        for other in (0..self.config.nodes).map(Peer::node).filter(|other| *other != me) {
            ctx.send(other, Beat { sent: ctx.now().0, number: self.number });
        }
        ctx.arm((), self.config.beat);
        if self.number == 3 {
            ctx.mark("third beat");
        }
    }

    /// Writes one byte and replies once it is durable.
    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if self.config.direct {
            return ctx.reply(request.id, Reply::done());
        }
        ctx.append(0, &[request.id.serial as u8]);
        let sync = ctx.sync();
        self.waiting.push((sync, request));
    }

    fn on_synced(&mut self, sync: SyncId, result: SyncResult, ctx: &mut Ctx<'_>) {
        if result == SyncResult::Failed && self.config.halts {
            return ctx.halt("disk failed");
        }
        assert_eq!(result, SyncResult::Durable);
        let done =
            self.waiting.iter().position(|(of, _)| *of == sync).expect("a request waits for each sync");
        let (_, request) = self.waiting.remove(done);
        ctx.reply(request.id, Reply::value(Value::Int(i64::from(request.id.serial))));
    }
}

pub fn config(nodes: u32, beat: SimDuration) -> WorldConfig<Config> {
    let link =
        LinkConfig::with_latency(Distribution::Uniform { min: SimDuration::ms(1), max: SimDuration::ms(9) });
    WorldConfig::new(
        7,
        nodes,
        Config { nodes, beat, leader: false, direct: false, halts: false },
        link,
        Vec::new(),
    )
}

pub fn clients(count: u32, rate: f64, timeout: SimDuration, attempts: u32) -> ClientConfig {
    let mut group = ClientConfig::new(
        count,
        Load::Open { rate: Rate::per_second(rate).expect("a rate"), arrivals: Default::default() },
        WorkloadConfig {
            operations: vec![(OperationKind::Write, 1.0)],
            keys: 1,
            key_distribution: KeyDistribution::Uniform,
            values: Values::Unique,
            value_bytes: 0,
        },
    );
    group.retry = RetryConfig { timeout, attempts, backoff: Backoff::None, guards: Vec::new() };
    group
}

pub fn at(seconds: u64) -> Time {
    Time(seconds * 1_000_000_000)
}

/// Builds a simulation and runs it to the end of its schedule.
pub fn world(config: WorldConfig<Config>) -> World<Beater> {
    let end = Time::ZERO + config.schedule.end_at;
    let mut world = World::create(config).expect("a sound configuration");
    assert_eq!(world.run(end, &mut ()), ControlFlow::Continue(()));
    world
}

pub fn record(config: WorldConfig<Config>) -> Record {
    world(config).into_record()
}
