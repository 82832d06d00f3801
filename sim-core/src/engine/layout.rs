//! The part of a `WorldConfig` that does not depend on the node type: node names, zone placement and validation. It is
//! not generic, so it is compiled only once.

use crate::clients::load::Load;
use crate::clients::{ClientConfig, Routing, script};
use crate::engine::shared_config::{ClockConfig, Schedule};
use crate::env::cpu::ProcessorConfig;
use crate::env::disk::DiskConfig;
use crate::env::network::NetworkConfig;
use crate::env::network::topology::{Placement, Topology};
use crate::faults::PlannedFault;
use crate::faults::target::Names;
use crate::records::{NodeInfo, Record};
use crate::types::config_error::ConfigError;
use crate::types::peer::Peer;

/// Largest cluster in which nodes have names.
pub(super) const MAX_NAMED_NODES: u32 = 100_000;

/// Maximum number of history entries to preallocate.
const MAX_RESERVED_OPS: usize = 1 << 17;

/// A view of a `WorldConfig` without the nodes' own configuration.
pub(super) struct Layout<'a> {
    pub(super) groups: Vec<GroupLayout<'a>>,
    pub(super) network: &'a NetworkConfig,
    pub(super) clients: &'a [ClientConfig],
    pub(super) schedule: Schedule,
    pub(super) has_plain_names: bool,
}

/// A view of a `NodeGroup` without the nodes' own configuration.
pub(super) struct GroupLayout<'a> {
    pub(super) name: &'a str,
    pub(super) count: u32,
    pub(super) processor: &'a ProcessorConfig,
    pub(super) disk: &'a DiskConfig,
    pub(super) clock: &'a ClockConfig,
    pub(super) places: &'a [String],
}

impl Layout<'_> {
    /// Returns the total number of nodes.
    fn node_count(&self) -> u32 {
        self.groups.iter().map(|group| group.count).sum()
    }

    fn client_count(&self) -> u32 {
        self.clients.iter().map(|clients| clients.count).sum()
    }

    /// Finds a duplicate node name. For example, node 0 of group `db1` and node 10 of group `db` are both `db10`.
    fn duplicate_name<'n>(&self, names: &'n Names) -> Option<&'n String> {
        if !self.groups.iter().any(|group| group.name.ends_with(|c: char| c.is_ascii_digit())) {
            return None;
        }
        let mut seen = indexmap::IndexSet::new();
        names.nodes.iter().find(|name| !seen.insert(*name))
    }

    /// Returns the names that faults can refer to. Clusters of more than 100,000 nodes have no node names.
    pub(super) fn names(&self) -> Names {
        let mut names = Names { clients: self.client_count(), ..Names::default() };
        if self.node_count() > MAX_NAMED_NODES {
            return names;
        }
        names.nodes.reserve_exact(self.node_count() as usize);
        names.groups.reserve_exact(self.node_count() as usize);
        let mut numbers: indexmap::IndexMap<&str, u32> = indexmap::IndexMap::new();
        for group in &self.groups {
            let number = numbers.entry(group.name).or_insert(0);
            for _ in 0..group.count {
                let name = group.name;
                names.nodes.push(if self.has_plain_names { name.into() } else { format!("{name}{number}") });
                names.groups.push(group.name.to_string());
                *number += 1;
            }
        }
        if let (Some(topology), Ok(placement)) = (&self.network.topology, self.placement()) {
            let zones = topology.zone_names();
            names.places = (0..self.node_count())
                .map(|index| zones[usize::from(placement.zone_of(Peer::node(index)))].clone())
                .collect();
        }
        names
    }

    /// Creates the initial record of a run.
    pub(super) fn record(&self, seed: u64, names: &Names) -> Record {
        let mut record = Record { seed, node_count: self.node_count(), ..Record::default() };
        if record.node_count <= MAX_NAMED_NODES {
            let zone_of = |i: usize| names.places.get(i).cloned().unwrap_or_default();
            let named = names.nodes.iter().enumerate();
            record.nodes =
                named.map(|(i, name)| NodeInfo { name: name.clone(), place: zone_of(i) }).collect();
        }
        record.clients = (0..self.client_count()).map(|i| Peer::client(i).to_string()).collect();
        let expected: f64 =
            self.clients.iter().map(|group| group.expected_operations(self.schedule.stop_at)).sum();
        // Reserve four standard deviations above the expected count. With virtual memory, unused capacity costs
        // nothing.
        record.history.entries.reserve(((expected + 4.0 * expected.sqrt()) as usize).min(MAX_RESERVED_OPS));
        record
    }

    /// Assigns nodes and clients to zones.
    fn placement(&self) -> Result<Placement, ConfigError> {
        let Some(topology) = &self.network.topology else { return Ok(Placement::flat()) };
        let count = topology.zone_names().len() as u16;
        let mut nodes = Vec::new();
        for (i, group) in self.groups.iter().enumerate() {
            let mut zone_ids = Vec::new();
            for (j, name) in group.places.iter().enumerate() {
                zone_ids.push(resolve_zone(topology, name, || format!("groups[{i}].zones[{j}]"))?);
            }
            if zone_ids.is_empty() {
                zone_ids = (0..count).collect();
            }
            nodes.extend((0..group.count as usize).map(|k| zone_ids[k % zone_ids.len()]));
        }
        let mut clients = Vec::new();
        for (i, group) in self.clients.iter().enumerate() {
            let fixed = match &group.zone {
                Some(name) => Some(resolve_zone(topology, name, || format!("clients[{i}].zone"))?),
                None => None,
            };
            clients.extend((0..group.count).map(|k| fixed.unwrap_or((k % u32::from(count)) as u16)));
        }
        Placement::new(topology, nodes, clients).map_err(|error| error.within("network.topology"))
    }

    /// Validates the whole configuration.
    /// Returns the placement and the names, which validation computes anyway.
    pub(super) fn validate(&self, faults: &[PlannedFault]) -> Result<(Placement, Names), ConfigError> {
        let within = |parent: String| move |error: ConfigError| error.within(&parent);
        if self.node_count() == 0 {
            return Err(ConfigError::new("groups", "a cluster has at least one node"));
        }
        for (i, group) in self.groups.iter().enumerate() {
            let at = |field: &str| format!("groups[{i}].{field}");
            group.processor.validate().map_err(within(at("processor")))?;
            group.disk.sync.validate().map_err(within(at("disk.sync")))?;
            let drift = group.clock.drift_ppm;
            if !(drift.is_finite() && (0.0..=1e6).contains(&drift)) {
                let message = format!("a number from 0 to 1000000 parts per million, found {drift}");
                return Err(ConfigError::new(at("clock.drift_ppm"), message));
            }
        }
        self.network.link.validate().map_err(within("network.link".into()))?;
        if let Some(topology) = &self.network.topology {
            topology.validate().map_err(within("network.topology".into()))?;
        }
        let placement = self.placement()?;
        for (i, clients) in self.clients.iter().enumerate() {
            let at = |field: &str| format!("clients[{i}].{field}");
            clients.workload.validate().map_err(within(at("workload")))?;
            clients.load.validate().map_err(within(at("load")))?;
            if let Load::Script(steps) = &clients.load {
                script::validate(steps, clients.count).map_err(within(at("load")))?;
            }
            clients.validate_retry().map_err(within(format!("clients[{i}]")))?;
            clients.consistency.validate().map_err(within(at("consistency")))?;
            if let Routing::Node(node) | Routing::LocalFrom(node) | Routing::StickyFrom(node) =
                clients.routing
                && node >= self.node_count()
            {
                let last = self.node_count() - 1;
                let message = format!("node {node} does not exist; the cluster has nodes 0 to {last}");
                return Err(ConfigError::new(at("routing"), message));
            }
        }
        let names = self.names();
        if let Some(name) = self.duplicate_name(&names) {
            let message = format!("two nodes are called {name}; use a name that does not end in a digit");
            return Err(ConfigError::new("groups", message));
        }
        for (i, line) in faults.iter().enumerate() {
            line.validate(&names).map_err(within(format!("faults[{i}]")))?;
        }
        let Schedule { heal_at, stop_at, end_at } = self.schedule;
        if heal_at > end_at || stop_at > end_at {
            return Err(ConfigError::new(
                "schedule",
                "the run must not end before faults heal or before clients stop",
            ));
        }
        Ok((placement, names))
    }
}

fn resolve_zone(topology: &Topology, name: &str, path: impl Fn() -> String) -> Result<u16, ConfigError> {
    topology.find_zone(name).ok_or_else(|| ConfigError {
        path: path(),
        message: crate::faults::target::unknown_name_error("zone", name, &topology.zone_names()),
    })
}
