//! Network topology: regions, their zones, and the latencies between them.
//!
//! Messages between regions take the shortest route over the given round-trip times, possibly in several hops.
//! Latencies are stored per pair of regions, so the tables stay small for any number of peers.

use indexmap::IndexMap;
use petgraph::graphmap::DiGraphMap;
use serde::{Deserialize, Serialize};

use crate::env::network::NetworkConfig;
use crate::env::network::link::LinkConfig;
use crate::types::config_error::ConfigError;
use crate::types::describe::Describe;
use crate::types::peer::Peer;
use crate::types::time::SimDuration;

/// Regions, their zones, and the latencies between them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub struct Topology {
    /// Regions by name, each with its zones. `[]` declares a region with one zone, which has the region's name.
    pub regions: IndexMap<String, Vec<String>>,
    /// Link between two peers in the same zone.
    pub within_zone: LinkConfig,
    /// Link between two zones of the same region, and to users who are in no zone. Default: the same as `within_zone`.
    #[serde(default)]
    pub within_region: Option<LinkConfig>,
    /// Link between regions. Its `latency` is added, as jitter, to the base latency computed from `rtt`. Default: no
    /// jitter, no loss.
    #[serde(default = "ideal_link")]
    pub between_regions: LinkConfig,
    /// Round-trip times between regions: (region, region, time). The order of the two regions does not matter. Messages
    /// take the shortest route over these pairs, and each hop takes half its round-trip time. Default: none,
    /// which suffices for one region.
    #[serde(default)]
    pub rtt: Vec<(String, String, SimDuration)>,
    /// One-way latencies from one region to another, for asymmetric routes. They replace half the round-trip time in
    /// that direction. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub one_way: Vec<(String, String, SimDuration)>,
}

fn ideal_link() -> LinkConfig {
    LinkConfig::with_latency(crate::Distribution::ZERO)
}

/// Index of a zone, in the order of the scenario file.
pub type ZoneId = u16;

/// The settings and base latency of the link between two peers.
pub(crate) struct ResolvedLink<'a> {
    pub(crate) config: &'a LinkConfig,
    pub(crate) distance: SimDuration,
    /// Class of the link: 0 without a topology, 1 within a zone, 2 within a region, 3 between regions.
    pub(crate) kind: usize,
}

/// The zone of each peer, and the latencies between regions.
#[derive(Clone, Debug, Default)]
pub struct Placement {
    nodes: Vec<ZoneId>,
    clients: Vec<ZoneId>,
    /// Region index of each zone.
    regions: Vec<u16>,
    /// Matrix of one-way latencies between regions, in row-major order.
    distances: Vec<SimDuration>,
    region_count: usize,
    /// Number of the first nodes that are in no zone.
    pub(crate) outside: u32,
    /// A user node that is in this zone for the message at hand.
    pub(super) roaming: Option<(Peer, ZoneId)>,
}

impl Topology {
    /// Creates a topology with empty `rtt` and `one_way` lists, for the caller to fill in.
    #[must_use]
    pub fn new(
        regions: IndexMap<String, Vec<String>>,
        within_zone: LinkConfig,
        between_regions: LinkConfig,
    ) -> Topology {
        let (rtt, one_way) = (Vec::new(), Vec::new());
        Topology { regions, within_zone, within_region: None, between_regions, rtt, one_way }
    }

    /// Returns the names of all zones as `region/zone`, in index order.
    #[must_use]
    pub fn zone_names(&self) -> Vec<String> {
        let mut names = Vec::new();
        for (region, zones) in &self.regions {
            if zones.is_empty() {
                names.push(region.clone());
            }
            names.extend(zones.iter().map(|zone| format!("{region}/{zone}")));
        }
        names
    }

    /// Looks up a zone by its name `region/zone`. A region's name selects its first zone.
    #[must_use]
    pub fn find_zone(&self, name: &str) -> Option<ZoneId> {
        let zone_list = self.zone_names();
        let exact = zone_list.iter().position(|zone| zone == name);
        let first = || zone_list.iter().position(|zone| zone.split('/').next() == Some(name));
        exact.or_else(first).map(|index| index as ZoneId)
    }

    /// Returns the link settings within a zone, within a region and between regions, in that order. They correspond to
    /// [`ResolvedLink::kind`] 1, 2 and 3.
    pub(crate) fn kinds(&self) -> [&LinkConfig; 3] {
        let within_region = self.within_region.as_ref().unwrap_or(&self.within_zone);
        [&self.within_zone, within_region, &self.between_regions]
    }

    /// Iterates over all link settings of the topology.
    pub(crate) fn links(&self) -> impl Iterator<Item = &LinkConfig> {
        [Some(&self.within_zone), self.within_region.as_ref(), Some(&self.between_regions)]
            .into_iter()
            .flatten()
    }

    /// Computes the matrix of one-way latencies between regions by shortest route, in row-major order.
    ///
    /// # Errors
    /// Fails if `rtt` or `one_way` names an unknown region, or if two regions have no route between them.
    pub fn distances(&self) -> Result<Vec<SimDuration>, ConfigError> {
        // Use twice the one-way latency as the edge weight, and halve each route's total. That rounds once per route
        // instead of once per hop.
        let mut graph: DiGraphMap<u16, u64> = DiGraphMap::new();
        for index in 0..self.regions.len() as u16 {
            graph.add_node(index);
        }
        for (a, b, rtt) in &self.rtt {
            let (a, b) = self.region_pair("rtt", a, b)?;
            graph.add_edge(a, b, rtt.0);
            graph.add_edge(b, a, rtt.0);
        }
        for (a, b, way) in &self.one_way {
            let (a, b) = self.region_pair("one_way", a, b)?;
            graph.add_edge(a, b, way.0.saturating_mul(2));
        }
        let mut distances = Vec::with_capacity(self.regions.len() * self.regions.len());
        for from in 0..self.regions.len() as u16 {
            let routes = petgraph::algo::dijkstra(&graph, from, None, |(_, _, twice)| *twice);
            for to in 0..self.regions.len() as u16 {
                let Some(twice) = routes.get(&to) else {
                    let name = |index: u16| {
                        self.regions.get_index(index.into()).map_or("", |(name, _)| name.as_str())
                    };
                    return Err(ConfigError::new(
                        "rtt",
                        format!("there is no route from \"{}\" to \"{}\"", name(from), name(to)),
                    ));
                };
                distances.push(SimDuration(twice / 2));
            }
        }
        Ok(distances)
    }

    /// Returns the indexes of two distinct regions.
    fn region_pair(&self, field: &str, a: &String, b: &String) -> Result<(u16, u16), ConfigError> {
        let find = |name: &String| {
            self.regions
                .get_index_of(name)
                .ok_or_else(|| ConfigError::new(field, format!("there is no region \"{name}\"")))
        };
        let (a_index, b_index) = (find(a)?, find(b)?);
        if a_index == b_index {
            return Err(ConfigError::new(
                field,
                format!("\"{a}\" is given a distance to itself; that is within_zone's latency"),
            ));
        }
        Ok((a_index as u16, b_index as u16))
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Returns the first invalid field and the reason.
    pub fn validate(&self) -> Result<(), ConfigError> {
        if self.regions.is_empty() {
            return Err(ConfigError::new("regions", "there are none"));
        }
        for (region, zones) in &self.regions {
            if let Some((i, zone)) = zones.iter().enumerate().find(|(i, zone)| zones[..*i].contains(zone)) {
                return Err(ConfigError::new(
                    "regions",
                    format!("\"{region}\" has zone \"{zone}\" twice (entry {})", i + 1),
                ));
            }
        }
        for (i, (a, b, _)) in self.rtt.iter().enumerate() {
            let repeated =
                |(x, y, _): &(String, String, SimDuration)| (x == a && y == b) || (x == b && y == a);
            if self.rtt[..i].iter().any(repeated) {
                return Err(ConfigError::new("rtt", format!("the pair {a}–{b} is given twice")));
            }
        }
        for (i, (a, b, _)) in self.one_way.iter().enumerate() {
            if self.one_way[..i].iter().any(|(x, y, _)| x == a && y == b) {
                return Err(ConfigError::new("one_way", format!("the route from {a} to {b} is given twice")));
            }
        }
        self.within_zone.validate().map_err(|error| error.within("within_zone"))?;
        if let Some(link) = &self.within_region {
            link.validate().map_err(|error| error.within("within_region"))?;
        }
        self.between_regions.validate().map_err(|error| error.within("between_regions"))?;
        self.distances().map(|_| ())
    }
}

impl Placement {
    /// Creates a placement with all peers in one zone.
    #[must_use]
    pub fn flat() -> Placement {
        Placement::default()
    }

    /// Creates a placement from the zone of each node and each client. Lists that are too short repeat cyclically.
    ///
    /// # Errors
    /// Fails if [`Topology::validate`] does.
    pub fn new(
        topology: &Topology,
        nodes: Vec<ZoneId>,
        clients: Vec<ZoneId>,
    ) -> Result<Placement, ConfigError> {
        topology.validate()?;
        let mut regions = Vec::new();
        for (index, zones) in topology.regions.values().enumerate() {
            regions.extend(std::iter::repeat_n(index as u16, zones.len().max(1)));
        }
        Ok(Placement {
            nodes,
            clients,
            regions,
            distances: topology.distances()?,
            region_count: topology.regions.len(),
            ..Placement::default()
        })
    }

    #[must_use]
    pub fn zone_of(&self, peer: Peer) -> ZoneId {
        let list = if peer.is_client() { &self.clients } else { &self.nodes };
        // Most lists have every peer, which saves a division.
        let repeated = || list.get(peer.index().checked_rem(list.len())?);
        list.get(peer.index()).or_else(repeated).copied().unwrap_or(0)
    }

    /// Returns the index of a zone's region.
    #[must_use]
    pub fn region(&self, zone: ZoneId) -> usize {
        self.regions.get(usize::from(zone)).map_or(0, |region| usize::from(*region))
    }

    /// Returns true if two peers are in different regions.
    #[inline]
    pub(crate) fn is_between_regions(&self, from: Peer, to: Peer) -> bool {
        self.region_count > 1 && self.ends(from, to).is_some_and(|(a, b)| self.region(a) != self.region(b))
    }

    /// Returns the zones at the ends of a link, or `None` if one end is in no zone.
    #[inline(always)]
    fn ends(&self, from: Peer, to: Peer) -> Option<(ZoneId, ZoneId)> {
        let zone = |peer: Peer| match self.roaming {
            Some((user, zone)) if user == peer => Some(zone),
            _ => (peer.raw() >= self.outside).then(|| self.zone_of(peer)),
        };
        zone(from).zip(zone(to))
    }

    /// Looks up the link between two peers.
    #[inline]
    pub(crate) fn link<'a>(&self, config: &'a NetworkConfig, from: Peer, to: Peer) -> ResolvedLink<'a> {
        let Some(topology) = &config.topology else {
            return ResolvedLink { config: &config.link, distance: SimDuration::ZERO, kind: 0 };
        };
        let within_region = || {
            let link = topology.within_region.as_ref().unwrap_or(&topology.within_zone);
            ResolvedLink { config: link, distance: SimDuration::ZERO, kind: 2 }
        };
        let Some((a, b)) = self.ends(from, to) else { return within_region() };
        if a == b {
            return ResolvedLink { config: &topology.within_zone, distance: SimDuration::ZERO, kind: 1 };
        }
        let (ra, rb) = (self.region(a), self.region(b));
        if ra == rb {
            return within_region();
        }
        let distance = self.distances[ra * self.region_count + rb];
        ResolvedLink { config: &topology.between_regions, distance, kind: 3 }
    }
}

#[cfg(test)]
mod tests {
    use super::{Placement, Topology};
    use crate::env::network::link::LinkConfig;
    use crate::env::network::{LinkRngScope, NetworkConfig};
    use crate::env::random::distribution::Distribution;
    use crate::types::peer::Peer;
    use crate::types::time::SimDuration;

    fn three_regions() -> Topology {
        let near = LinkConfig::with_latency(Distribution::Fixed(SimDuration::us(250)));
        Topology {
            regions: [("east", vec!["a", "b"]), ("west", vec![]), ("far", vec!["z"])]
                .into_iter()
                .map(|(name, zones)| (name.to_string(), zones.into_iter().map(str::to_string).collect()))
                .collect(),
            within_zone: near.clone(),
            within_region: Some(LinkConfig::with_latency(Distribution::Fixed(SimDuration::ms(1)))),
            between_regions: LinkConfig::with_latency(Distribution::ZERO),
            rtt: vec![
                ("east".into(), "west".into(), SimDuration::ms(60)),
                ("far".into(), "west".into(), SimDuration::ms(100)),
            ],
            one_way: Vec::new(),
        }
    }

    #[test]
    fn distances_follow_the_shortest_route() {
        let topology = three_regions();
        assert_eq!(topology.zone_names(), ["east/a", "east/b", "west", "far/z"]);
        assert_eq!(
            (topology.find_zone("west"), topology.find_zone("east"), topology.find_zone("far/z")),
            (Some(2), Some(0), Some(3))
        );
        let placement = Placement::new(&topology, vec![0, 1, 2, 3], vec![2]).expect("valid");
        let config = NetworkConfig {
            link: topology.within_zone.clone(),
            topology: Some(topology),
            draws: LinkRngScope::PerLink,
        };
        let distance = |a, b| placement.link(&config, a, b).distance;
        assert_eq!(distance(Peer::node(0), Peer::node(2)), SimDuration::ms(30));
        assert_eq!(distance(Peer::node(3), Peer::node(0)), SimDuration::ms(80));
        assert_eq!(distance(Peer::client(5), Peer::node(2)), SimDuration::ZERO);
        assert_eq!(
            placement.link(&config, Peer::node(0), Peer::node(1)).config.latency,
            Distribution::Fixed(SimDuration::ms(1))
        );
    }

    #[test]
    fn a_way_may_be_longer_in_one_direction() {
        let mut topology = three_regions();
        topology.one_way.push(("east".into(), "west".into(), SimDuration::ms(70)));
        let distances = topology.distances().expect("valid");
        // Regions 0, 1 and 2 are east, west and far. Only routes that use the hop from east to west get longer.
        let ms = |from: usize, to: usize| distances[3 * from + to];
        assert_eq!((ms(0, 1), ms(1, 0)), (SimDuration::ms(70), SimDuration::ms(30)));
        assert_eq!((ms(0, 2), ms(2, 0)), (SimDuration::ms(120), SimDuration::ms(80)));
    }

    #[test]
    fn what_does_not_fit_together_is_refused() {
        let refuse = |change: fn(&mut Topology), part: &str| {
            let mut topology = three_regions();
            change(&mut topology);
            let error = topology.validate().expect_err(part);
            assert!(error.to_string().contains(part), "{error}");
        };
        refuse(|t| t.rtt[0].0 = "nowhere".into(), "no region \"nowhere\"");
        refuse(|t| t.rtt.truncate(1), "no route");
        refuse(|t| t.rtt.push(("west".into(), "east".into(), SimDuration::ms(1))), "twice");
        refuse(|t| t.regions.clear(), "there are none");
        refuse(|t| t.rtt[0].1 = "east".into(), "itself");
        refuse(
            |t| t.one_way.push(("west".into(), "nowhere".into(), SimDuration::ZERO)),
            "one_way: there is no region",
        );
    }
}
