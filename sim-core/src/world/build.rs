//! Construction and startup of a `World`: validates the configuration, draws clock errors, boots the nodes, and starts
//! clients and faults.

use std::ops::ControlFlow;

use crate::client::session::Clients;
use crate::clock::Clock;
use crate::fault::FaultSpec;
use crate::machine::Machine;
use crate::network::Network;
use crate::observer::{Link, Observer};
use crate::peer::Peer;
use crate::processor::Processor;
use crate::queue::Queue;
use crate::random::{Purpose, Streams};
use crate::slab::Slab;
use crate::time::{Span, Time};
use crate::world::config::{ClockConfig, ConfigError, WorldConfig};
use crate::world::plan::Plan;
use crate::world::timers::Timers;
use crate::world::{Body, Counts, Event, Flow, Group, Rest, Slot, World, ahead};

impl<N: Machine> World<N> {
    /// Creates a simulation that has not started. [`World::run`] starts it.
    ///
    /// # Errors
    /// Fails if [`WorldConfig::validate`] does, or if a fault names a role, mark or message kind that is missing from
    /// `Node::WORDS`.
    pub fn new(config: WorldConfig<N::Config>) -> Result<World<N>, ConfigError> {
        World::with_faults(config, &[])
    }

    /// The same as [`World::new`], with `faults` after those of the configuration.
    ///
    /// # Errors
    /// Those of [`World::new`].
    pub fn with_faults(
        config: WorldConfig<N::Config>,
        faults: &[FaultSpec],
    ) -> Result<World<N>, ConfigError> {
        let faults = config.fault_plan(faults);
        config.layout().validate(&faults)?;
        let manner = N::manner(&config.groups[0].config);
        if let Some(words) = manner.words {
            words.check_fault_specs(&faults).map_err(|unknown| unknown.error)?;
        }
        let streams = Streams::new(config.seed);
        let placement = config.placement()?;
        let names = config.names();
        let count = config.node_count();
        let record = config.layout().record(config.seed, &names);
        let mut slots = Vec::with_capacity(count as usize);
        let mut rests = Vec::with_capacity(count as usize);
        let mut groups = Vec::with_capacity(config.groups.len());
        for (g, group) in config.groups.into_iter().enumerate() {
            let free = group.processor.is_free();
            for _ in 0..group.count {
                let node = Peer::node(slots.len() as u32);
                let plain = free && group.clock.is_true();
                let body = (!plain).then(|| Box::new(body(&streams, node, &group.clock)));
                slots.push(Slot::new(streams.of(Purpose::Node, node), body));
                rests.push(Rest { group: g as u16, ..Rest::default() });
            }
            groups.push(Group { config: group.config, processor: group.processor, free, disk: group.disk });
        }
        let mut network = Network::new(config.network, placement, count);
        network.is_connected = manner.connected;
        Ok(World {
            now: Time::ZERO,
            end: Time::ZERO + config.schedule.end_at,
            turns_left: u64::MAX,
            queue: Queue::default(),
            events: Slab::default(),
            messages: Slab::default(),
            requests: Slab::default(),
            replies: Slab::default(),
            tasks: Slab::default(),
            tells_links: false,
            is_stopped: false,
            fetches_ahead: slots.len() >= ahead::LARGE,
            slots,
            rests,
            groups,
            network,
            clients: Clients::new(config.clients, config.schedule.stop_at, count, &streams),
            plan: Plan::new(faults, names, config.schedule.heal_at),
            streams,
            effects: Vec::new(),
            tie_break: config.tie_break,
            engine_seq: 0,
            record,
            counts: Counts::default(),
            watch: None,
            manner,
            liars: Vec::new(),
        })
    }

    /// Boots the nodes and starts the clients and the fault plan. Does nothing if already started.
    pub(super) fn start<O: Observer<N>>(&mut self, observer: &mut O) -> Flow {
        if self.engine_seq > 0 {
            return ControlFlow::Continue(());
        }
        let heal_at = Time::ZERO + self.plan.heal_at();
        self.schedule_engine(heal_at, Event::Heal);
        self.start_changes(observer)?;
        self.start_plan();
        for index in 0..self.slots.len() as u32 {
            // The first boot has no cause, so link it to an id that no event has.
            self.link(observer, Link::Arrives(u64::MAX));
            self.boot(Peer::node(index), observer)?;
        }
        self.start_clients();
        ControlFlow::Continue(())
    }
}

impl<N: Machine> Slot<N> {
    fn new(rng: crate::random::Rng, body: Option<Box<Body<N>>>) -> Slot<N> {
        Slot { state: None, rng, timers: Timers::One(None), body, seq: 0, armings: 0 }
    }
}

/// Creates a node's clock and CPU. The clock's offset and drift are drawn from the node's clock stream.
pub(super) fn body<N: Machine>(streams: &Streams, node: Peer, clock: &ClockConfig) -> Body<N> {
    let mut rng = streams.of(Purpose::Clock, node);
    let (offset, drift) = (2.0 * rng.unit() - 1.0, 2.0 * rng.unit() - 1.0);
    let offset_ns = (offset * clock.offset.0 as f64) as i64;
    let drift_ppb = (drift * clock.drift_ppm * 1000.0) as i64;
    let uncertainty: Span = clock.uncertainty;
    Body {
        clock: Clock::new(offset_ns, drift_ppb, uncertainty),
        processor: Processor::new(streams.of(Purpose::Processor, node)),
        odd: Vec::new(),
    }
}
