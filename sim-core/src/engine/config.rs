//! `WorldConfig`, the configuration of a run, and its validation.

use crate::clients::load::Load;
use crate::clients::workload::{OperationKind, WorkloadConfig};
use crate::clients::{ClientConfig, Routing};
use crate::engine::layout::{GroupLayout, Layout};
pub use crate::engine::shared_config::{ClockConfig, Schedule};
use crate::env::cpu::ProcessorConfig;
use crate::env::disk::DiskConfig;
use crate::env::network::link::LinkConfig;
use crate::env::network::{LinkRngScope, NetworkConfig};
use crate::env::random::distribution::Distribution;
use crate::faults::PlannedFault;
use crate::faults::target::Names;
use crate::nodes::Hosting;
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
    /// Faults to inject.
    pub faults: Vec<PlannedFault>,
    /// Times at which faults heal, clients stop and the run ends.
    pub schedule: Schedule,
    /// Seed that shuffles the order of simultaneous events. With `None`, they are ordered by the node or client that
    /// scheduled them.
    pub tie_break: Option<u64>,
    /// Whether each node has its group's name, without a number.
    pub has_plain_names: bool,
    /// The nodes that are no single machines of their own.
    pub hosting: Hosting,
}

/// A group of identically configured nodes.
#[derive(Clone, Debug)]
pub struct NodeGroup<C> {
    /// Name prefix: `n` for `n0`, `n1` and so on, numbered across all groups with this prefix.
    pub name: String,
    /// Number of nodes.
    pub count: u32,
    /// Configuration of each node.
    pub config: C,
    /// CPU model of each node.
    #[doc(hidden)]
    pub processor: ProcessorConfig,
    /// Disk speed.
    #[doc(hidden)]
    pub disk: DiskConfig,
    /// Clock error.
    #[doc(hidden)]
    pub clock: ClockConfig,
    /// Zones of the nodes, assigned round-robin. If empty, all zones of the topology are used.
    pub places: Vec<String>,
}

impl WorldConfig<u32> {
    /// Creates a simple ten-second run with identical links. Each node's configuration is the number of nodes. Each
    /// client increments a counter every 200 ms on average.
    #[must_use]
    pub fn simple(seed: u64, nodes: u32, clients: u32, latency: Distribution) -> WorldConfig<u32> {
        let load = Load::Closed { think: Distribution::Exponential { mean: SimDuration::ms(200) } };
        let mut clients =
            ClientConfig::new(clients, load, WorkloadConfig::new(vec![(OperationKind::Increment, 1.0)], 0));
        clients.routing = Routing::Random;
        WorldConfig::new(seed, nodes, nodes, LinkConfig::with_latency(latency), vec![clients])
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
        let group = NodeGroup {
            name: "n".into(),
            count: nodes,
            config,
            processor: ProcessorConfig::default(),
            disk: DiskConfig::INSTANT,
            clock: ClockConfig::default(),
            places: Vec::new(),
        };
        WorldConfig {
            seed,
            groups: vec![group],
            network: NetworkConfig { link, topology: None, draws: LinkRngScope::PerLink },
            clients,
            faults: Vec::new(),
            schedule: Schedule {
                heal_at: SimDuration::secs(10),
                stop_at: SimDuration::secs(10),
                end_at: SimDuration::secs(10),
            },
            tie_break: None,
            has_plain_names: false,
            hosting: Hosting::default(),
        }
    }

    /// Sets the length of the run. Faults can be injected in the first three quarters; the rest is for recovery.
    pub fn run_for(&mut self, span: SimDuration) {
        self.schedule = Schedule { heal_at: span.times(0.75), stop_at: span, end_at: span };
    }

    /// Returns the total number of nodes.
    #[must_use]
    pub fn node_count(&self) -> u32 {
        self.groups.iter().map(|group| group.count).sum()
    }

    /// Returns the total number of clients.
    #[must_use]
    pub fn client_count(&self) -> u32 {
        self.clients.iter().map(|clients| clients.count).sum()
    }

    /// Returns this configuration with other node groups.
    #[must_use]
    pub fn with_groups<D>(self, groups: Vec<NodeGroup<D>>) -> WorldConfig<D> {
        let WorldConfig {
            seed,
            groups: _,
            network,
            clients,
            faults,
            schedule,
            tie_break,
            has_plain_names,
            hosting,
        } = self;
        WorldConfig { seed, groups, network, clients, faults, schedule, tie_break, has_plain_names, hosting }
    }

    /// Separates the nodes' own configuration, by group, from the rest.
    pub(super) fn split(mut self) -> (WorldConfig<()>, Vec<C>) {
        let split = |NodeGroup { name, count, config, processor, disk, clock, places }| {
            (NodeGroup { name, count, config: (), processor, disk, clock, places }, config)
        };
        let (groups, configs) = std::mem::take(&mut self.groups).into_iter().map(split).unzip();
        (self.with_groups(groups), configs)
    }

    /// Returns a view of the configuration that does not depend on the node type.
    pub(super) fn layout(&self) -> Layout<'_> {
        let groups = self.groups.iter().map(|group| GroupLayout {
            name: &group.name,
            count: group.count,
            processor: &group.processor,
            disk: &group.disk,
            clock: &group.clock,
            places: &group.places,
        });
        Layout {
            groups: groups.collect(),
            network: &self.network,
            clients: &self.clients,
            schedule: self.schedule,
            has_plain_names: self.has_plain_names,
        }
    }

    /// Returns the names that faults can refer to. Clusters of more than 100,000 nodes have no node names.
    #[must_use]
    pub fn names(&self) -> Names {
        self.layout().names()
    }

    /// Validates the whole configuration.
    ///
    /// # Errors
    /// Returns the path of the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.layout().validate(&self.faults).map(drop)
    }
}
