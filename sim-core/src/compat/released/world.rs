//! The released `WorldConfig`, and the functions that build and finish a `World` with the released types.

use super::clients::ClientConfig;
use super::fault_line::FaultLine;
use super::fault_plan::FaultSpec;
use super::frozen::Frozen;
use super::record::Record;
use crate::engine::nodes::dispatch::EngineNode;
use crate::engine::{self as living, NodeGroup, Schedule, World};
use crate::env::network::NetworkConfig;
use crate::env::network::link::LinkConfig;
use crate::env::random::distribution::Distribution;
use crate::faults::target::Names;
use crate::types::config_error::ConfigError;
use crate::types::time::SimDuration;

/// Configuration of a run. `C` is the configuration type of the model's nodes.
#[derive(Clone, Debug)]
pub struct WorldConfig<C> {
    /// Seed of all random streams.
    pub seed: u64,
    /// Node groups; at least one node in total.
    pub groups: Vec<NodeGroup<C>>,
    /// Network between nodes and clients.
    pub network: NetworkConfig,
    /// Client groups that generate the load; can be empty.
    pub clients: Vec<ClientConfig>,
    /// Faults to inject. [`World::with_faults`](crate::World::with_faults) adds faults with more settings.
    pub faults: Vec<FaultLine>,
    /// Times at which faults heal, clients stop and the run ends.
    pub schedule: Schedule,
    /// Seed that shuffles the order of simultaneous events. With `None`, they are ordered by the node or client that
    /// scheduled them.
    pub tie_break: Option<u64>,
}

impl WorldConfig<u32> {
    /// Creates a simple ten-second run with identical links. Each node's configuration is the number of nodes. Each
    /// client increments a counter every 200 ms on average.
    #[must_use]
    pub fn simple(seed: u64, nodes: u32, clients: u32, latency: Distribution) -> WorldConfig<u32> {
        WorldConfig::without_faults(living::WorldConfig::simple(seed, nodes, clients, latency))
    }
}

impl<C> WorldConfig<C> {
    /// Creates a ten-second run with identical nodes and links, perfect clocks, and CPUs and disks that take no time.
    #[must_use]
    pub fn new(
        seed: u64,
        nodes: u32,
        config: C,
        link: LinkConfig,
        clients: Vec<ClientConfig>,
    ) -> WorldConfig<C> {
        WorldConfig::without_faults(living::WorldConfig::new(seed, nodes, config, link, clients.thaw()))
    }

    /// Sets the length of the run. Faults can be injected in the first three quarters; the rest is for recovery.
    pub fn run_for(&mut self, span: SimDuration) {
        let mut living = self.thaw(&[]);
        living.run_for(span);
        self.schedule = living.schedule;
    }

    /// Returns the total number of nodes.
    #[must_use]
    pub fn node_count(&self) -> u32 {
        self.thaw(&[]).node_count()
    }

    /// Returns the total number of clients.
    #[must_use]
    pub fn client_count(&self) -> u32 {
        self.thaw(&[]).client_count()
    }

    /// Returns the names that faults can refer to. Clusters of more than 100,000 nodes have no node names.
    #[must_use]
    pub fn names(&self) -> Names {
        self.thaw(&[]).names()
    }

    /// Validates the whole configuration.
    ///
    /// # Errors
    /// Returns the path of the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.thaw(&[]).validate()
    }

    /// Validates the whole configuration, with `faults` appended to its own.
    ///
    /// # Errors
    /// Returns the path of the first invalid field and the reason.
    pub fn validate_with_faults(&self, faults: &[FaultSpec]) -> Result<(), ConfigError> {
        self.thaw(faults).validate()
    }

    fn without_faults(living: living::WorldConfig<C>) -> WorldConfig<C> {
        let living::WorldConfig { seed, groups, network, clients, schedule, tie_break, .. } = living;
        WorldConfig {
            seed,
            groups,
            network,
            clients: Vec::freeze(&clients),
            faults: Vec::new(),
            schedule,
            tie_break,
        }
    }

    /// Converts everything but the nodes' own configuration, and appends `more` to the faults.
    fn thaw(&self, more: &[FaultSpec]) -> living::WorldConfig<()> {
        let group = |NodeGroup { name, count, config: _, processor, disk, clock, places }: &NodeGroup<C>| {
            let (name, processor, disk, places) =
                (name.clone(), processor.clone(), disk.clone(), places.clone());
            NodeGroup { name, count: *count, config: (), processor, disk, clock: *clock, places }
        };
        let own = self.faults.iter().cloned().map(FaultSpec::from);
        living::WorldConfig {
            seed: self.seed,
            groups: self.groups.iter().map(group).collect(),
            network: self.network.clone(),
            clients: self.clients.thaw(),
            faults: own.chain(more.iter().cloned()).map(|fault| fault.thaw()).collect(),
            schedule: self.schedule,
            tie_break: self.tie_break,
            has_plain_names: false,
            hosting: Default::default(),
        }
    }
}

impl<N: EngineNode> World<N> {
    /// Creates a simulation that has not started. [`World::run`] starts it.
    ///
    /// # Errors
    /// Fails if [`WorldConfig::validate`] does, or if a fault names a role, mark or message kind that is missing from
    /// `Node::WORDS`.
    pub fn new(config: WorldConfig<N::Config>) -> Result<World<N>, ConfigError> {
        World::with_faults(config, &[])
    }

    /// Creates a simulation like `World::new`, with `faults` appended to those of the configuration.
    ///
    /// # Errors
    /// Returns the errors of `World::new`.
    pub fn with_faults(
        config: WorldConfig<N::Config>,
        faults: &[FaultSpec],
    ) -> Result<World<N>, ConfigError> {
        World::create(config.thaw(faults).with_groups(config.groups))
    }

    /// Runs to the scheduled end without an observer and returns the record. To use an observer, call [`World::run`].
    #[must_use]
    pub fn run_to_end(self) -> Record {
        self.run_to_record().into()
    }

    /// Ends the run and returns its record. A pending operation gets an unknown outcome if it may have taken effect,
    /// and fails otherwise.
    #[must_use]
    pub fn finish(self) -> Record {
        self.into_record().into()
    }
}
