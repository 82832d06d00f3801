//! Constructors for building scenarios in code. They take the required settings and use the file format's defaults for
//! the rest.

use models::interface::Model;
use models::interface::prices::check_prices;
use sim_core::ConfigError;
use sim_core::env::network::LinkRngScope;
use sim_core::{ClockConfig, DiskConfig, Distribution, LinkConfig, ProcessorConfig, SimDuration, Time};

use super::{ClusterSpec, Expect, LimitsSpec, ModelSpec, NetworkSpec, Prices, RunSpec, Scenario};
use crate::syntax::read_node;
use crate::syntax::write::tree;

/// The `network` of a file that states none.
pub(crate) const DEFAULT_NETWORK: &str = "(link: (latency: LogNormal(median: \"250us\", sigma: 0.4)))";

impl Scenario {
    /// Creates a scenario that runs `model` on `nodes` nodes for `duration`, with no clients, faults or checks.
    pub fn new<M: Model>(
        about: &str,
        model: M,
        nodes: u32,
        latency: Distribution,
        duration: SimDuration,
    ) -> Scenario {
        let (cluster, network) = (ClusterSpec::new(nodes), NetworkSpec::new(latency));
        Scenario {
            description: about.into(),
            cluster,
            network,
            ..Scenario::of(ModelSpec::new(model), RunSpec::new(duration))
        }
    }

    /// Creates a scenario without nodes, clients, faults and checks.
    pub(crate) fn of(model: ModelSpec, run: RunSpec) -> Scenario {
        Scenario {
            description: String::new(),
            tags: Vec::new(),
            model,
            cluster: ClusterSpec::default(),
            network: NetworkSpec::new(Distribution::ZERO),
            clients: Vec::new(),
            load: Default::default(),
            faults: Vec::new(),
            interventions: Vec::new(),
            run,
            checks: Vec::new(),
            demonstrates: Vec::new(),
            metrics: Vec::new(),
            expect: Expect::Holds,
            seed: None,
            tie_break: None,
            runtime: Default::default(),
        }
    }
}

impl ClusterSpec {
    /// Creates a cluster of `nodes` machines with no processing cost, the default disks and perfect clocks.
    #[must_use]
    pub fn new(nodes: u32) -> ClusterSpec {
        ClusterSpec {
            nodes,
            processor: ProcessorConfig::default(),
            disk: DiskConfig::default(),
            clock: ClockConfig::default(),
            zones: Vec::new(),
            versions: Vec::new(),
            prices: None,
        }
    }

    /// Returns the cost of the nodes up to `until` plus the cost of cross-region traffic, or `None` if no prices are
    /// set.
    pub(crate) fn cost(&self, until: Time, bytes_between_regions: u64) -> Option<f64> {
        let hours = until.as_secs_f64() / 3_600.0 * f64::from(self.nodes);
        let gigabytes = bytes_between_regions as f64 / 1e9;
        self.prices.map(|prices| hours * prices.node_hour + gigabytes * prices.region_gigabyte)
    }
}

impl Prices {
    /// Validates the prices.
    pub fn check(&self) -> Result<(), ConfigError> {
        check_prices(&[("node_hour", self.node_hour), ("region_gigabyte", self.region_gigabyte)])
    }
}

impl NetworkSpec {
    /// Returns the network of a file that states none.
    pub(crate) fn usual() -> NetworkSpec {
        tree(DEFAULT_NETWORK).as_ref().and_then(read_node).expect("the default network is valid")
    }

    /// Creates a network in which every link has the given latency and no other impairment.
    #[must_use]
    pub fn new(latency: Distribution) -> NetworkSpec {
        NetworkSpec {
            link: LinkConfig::with_latency(latency),
            topology: None,
            rng_scope: LinkRngScope::default(),
        }
    }
}

impl RunSpec {
    /// Creates a run whose fault phase lasts `duration`, with no recovery, quiet or drain phase.
    #[must_use]
    pub fn new(duration: SimDuration) -> RunSpec {
        let none = SimDuration::ZERO;
        RunSpec {
            duration,
            recovery: none,
            quiet_period: none,
            drain: none,
            stop: None,
            limits: LimitsSpec::default(),
        }
    }
}
