//! A toy protocol that elects a leader and stores one value by majority. It gives the chart tests real records without
//! depending on a model.
//!
//! It is not correct: nodes forget their votes when they crash, and serve reads from memory.

use sim_core::clients::ClientConfig;
use sim_core::clients::load::Arrivals;
use sim_core::clients::retry::RetryConfig;
use sim_core::clients::workload::{KeyDistribution, OperationKind, Values};
use sim_core::engine::WorldConfig;
use sim_core::env::network::LinkRngScope;
use sim_core::faults::PlannedFault;
use sim_core::policy::backoff::Backoff;
use sim_core::records::Record;
use sim_core::{
    Call, ClockConfig, Context, DiskConfig, Distribution, LinkConfig, Load, NetworkConfig, Node, NodeGroup,
    Peer, ProcessorConfig, Rate, Ratio, Reply, Request, RequestId, Schedule, SimDuration, Time, Value,
    WorkloadConfig, World,
};

/// A node of the toy protocol.
#[derive(Debug)]
pub struct Toy {
    nodes: u32,
    unit: SimDuration,
    term: u64,
    leading: bool,
    leader: Option<Peer>,
    votes: u32,
    value: Value,
    pending: Vec<(u64, RequestId, Value, u32)>,
    serial: u64,
}

/// Messages of the toy protocol.
#[derive(Clone, Debug, Hash)]
pub enum Said {
    Stand(u64),
    Vote(u64),
    Beat(u64, Option<(u64, Value)>),
    Ack(u64),
}

/// Timers of the toy protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Wait {
    Election,
    Beat,
}

type Ctx<'a> = Context<'a, Said, Wait>;

impl Toy {
    fn wait(&self, ctx: &mut Ctx<'_>) {
        let spread = ctx.rng().below(self.unit.0 * 4);
        ctx.arm(Wait::Election, SimDuration(self.unit.0 * 4 + spread));
    }
    fn all(&self, ctx: &mut Ctx<'_>, message: &Said) {
        let me = ctx.me();
        for i in (0..self.nodes).filter(|i| Peer::node(*i) != me) {
            ctx.send(Peer::node(i), message.clone());
        }
    }
    fn follow(&mut self, term: u64, ctx: &mut Ctx<'_>) {
        self.term = term;
        self.leading = false;
        for (_, id, ..) in self.pending.drain(..) {
            ctx.reply(id, Reply::Failed(sim_core::Reason::Aborted));
        }
        ctx.disarm(Wait::Beat);
        ctx.status("follower", term);
        self.wait(ctx);
    }
    fn lead(&mut self, ctx: &mut Ctx<'_>) {
        self.leading = true;
        self.leader = Some(ctx.me());
        ctx.status("leader", self.term);
        ctx.mark("leader elected");
        ctx.disarm(Wait::Election);
        ctx.arm(Wait::Beat, self.unit);
        self.all(ctx, &Said::Beat(self.term, None));
    }
    fn majority(&self) -> u32 {
        self.nodes / 2 + 1
    }
}

impl Node for Toy {
    type Config = (u32, SimDuration);
    type Message = Said;
    type Timer = Wait;

    fn boot(config: &(u32, SimDuration), ctx: &mut Ctx<'_>) -> Toy {
        let (nodes, unit) = *config;
        let toy = Toy {
            nodes,
            unit,
            term: 0,
            leading: false,
            leader: None,
            votes: 0,
            value: Value::Nil,
            pending: Vec::new(),
            serial: 0,
        };
        ctx.status("follower", 0);
        toy.wait(ctx);
        toy
    }

    fn on_message(&mut self, from: Peer, message: Said, ctx: &mut Ctx<'_>) {
        match message {
            Said::Stand(term) if term > self.term => {
                self.follow(term, ctx);
                ctx.send(from, Said::Vote(term));
            }
            Said::Vote(term) if term == self.term && !self.leading => {
                self.votes += 1;
                if self.votes == self.majority() {
                    self.lead(ctx);
                }
            }
            Said::Beat(term, store) if term >= self.term => {
                self.leader = Some(from);
                if term > self.term || self.leading {
                    self.follow(term, ctx);
                }
                ctx.status("follower", term);
                self.wait(ctx);
                if let Some((serial, value)) = store {
                    self.value = value;
                    ctx.send(from, Said::Ack(serial));
                }
            }
            Said::Ack(serial) => {
                let majority = self.majority();
                if let Some(i) = self.pending.iter().position(|(s, ..)| *s == serial) {
                    self.pending[i].3 += 1;
                    if self.pending[i].3 == majority {
                        let (_, id, value, _) = self.pending.remove(i);
                        self.value = value;
                        ctx.reply(id, Reply::done());
                    }
                }
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Wait, ctx: &mut Ctx<'_>) {
        match timer {
            Wait::Election => {
                self.term += 1;
                self.votes = 1;
                ctx.status("candidate", self.term);
                self.all(ctx, &Said::Stand(self.term));
                self.wait(ctx);
                if self.majority() == 1 {
                    self.lead(ctx);
                }
            }
            Wait::Beat => {
                self.all(ctx, &Said::Beat(self.term, None));
                ctx.arm(Wait::Beat, self.unit);
            }
        }
    }

    fn on_request(&mut self, request: Request, ctx: &mut Ctx<'_>) {
        if !self.leading {
            return ctx.reply(request.id, Reply::Redirect(self.leader));
        }
        match request.operation.call {
            Call::Read => ctx.reply(request.id, Reply::value(self.value.clone())),
            Call::Write(value) if self.nodes == 1 => {
                self.value = value;
                ctx.reply(request.id, Reply::done());
            }
            Call::Write(value) => {
                self.serial += 1;
                self.pending.push((self.serial, request.id, value.clone(), 1));
                self.all(ctx, &Said::Beat(self.term, Some((self.serial, value))));
            }
            _ => ctx.reply(request.id, Reply::Rejected),
        }
    }
}

/// Settings for a run of the toy protocol.
pub struct Setting {
    /// The scenario's name.
    pub name: &'static str,
    pub seed: u64,
    /// Number of nodes.
    pub nodes: u32,
    /// Duration of the run.
    pub end: SimDuration,
    /// Operations per second for each of five clients, or 0 for no clients.
    pub rate: f64,
    /// Faults to inject.
    pub faults: Vec<PlannedFault>,
}

/// Runs the toy protocol and returns the record.
pub fn run(setting: Setting) -> Record {
    let unit = SimDuration((setting.end.0 / 100).min(50_000_000));
    let rate = Rate::per_second(setting.rate.max(0.001)).expect("a rate");
    let mut clients = ClientConfig::new(
        5,
        Load::Open { rate, arrivals: Arrivals::Poisson },
        WorkloadConfig {
            operations: vec![(OperationKind::Read, 1.0), (OperationKind::Write, 1.0)],
            keys: 1,
            key_distribution: KeyDistribution::Uniform,
            values: Values::Unique,
            value_bytes: 8,
        },
    );
    clients.retry = RetryConfig {
        timeout: unit.times(6.0),
        attempts: 3,
        backoff: Backoff::Fixed(unit),
        guards: Vec::new(),
    };
    let config = WorldConfig {
        seed: setting.seed,
        groups: vec![NodeGroup {
            name: "n".into(),
            count: setting.nodes,
            config: (setting.nodes, unit),
            processor: ProcessorConfig::default(),
            disk: DiskConfig::INSTANT,
            clock: ClockConfig::default(),
            places: Vec::new(),
        }],
        network: NetworkConfig {
            link: LinkConfig {
                latency: Distribution::LogNormal { median: SimDuration(unit.0 / 20), sigma: 0.5 },
                loss: Ratio::ZERO,
                burst: None,
                duplicate: Ratio::ZERO,
                reorder: Ratio::ZERO,
                reorder_by: SimDuration::ZERO,
                corrupt: Ratio::ZERO,
                bandwidth: None,
                queue: None,
                mtu: None,
                in_order: false,
                latency_by_kind: Vec::new(),
            },
            topology: None,
            draws: LinkRngScope::PerLink,
        },
        clients: if setting.rate > 0.0 { vec![clients] } else { Vec::new() },
        faults: setting.faults,
        schedule: Schedule {
            heal_at: setting.end.times(0.85),
            stop_at: setting.end.times(0.97),
            end_at: setting.end,
        },
        tie_break: None,
        has_plain_names: false,
        hosting: Default::default(),
    };
    let mut world: World<Toy> = World::create(config).expect("a valid world");
    let _ = world.run(Time::ZERO + setting.end, &mut ());
    let mut record = world.into_record();
    record.scenario = setting.name.into();
    record
}
