//! Places nodes and clients in the regions and zones of a requirements file.
//!
//! Node i and client i share a zone, that of slot i. Consecutive slots cycle through the regions, and each further
//! cycle uses the next zone of each region.

use indexmap::IndexMap;
use sim_core::{Distribution, LinkConfig, SimDuration, Topology};

use super::requirements_file::{Disaster, Requirements, zone_names};

/// Median one-way latency within a zone.
const ZONE_LATENCY: SimDuration = SimDuration::us(250);

/// The regions and zones in which a store is deployed.
pub(super) struct Sites<'a> {
    requirements: &'a Requirements,
    /// Regions with clients and data; never empty.
    regions: Vec<String>,
    /// Zones of each region; empty if a region is one zone.
    zones: Vec<String>,
}

impl Sites<'_> {
    pub(super) fn of(requirements: &Requirements) -> Sites<'_> {
        let Requirements { regions, zones, survives, .. } = requirements;
        let has_default_zones = zones.is_empty() && survives.contains(&Disaster::Zone);
        Sites {
            requirements,
            regions: if regions.is_empty() { vec!["region".into()] } else { regions.clone() },
            zones: if has_default_zones { zone_names(3) } else { zones.clone() },
        }
    }

    /// Returns the number of regions with clients and data.
    pub(super) fn regions(&self) -> u32 {
        self.regions.len() as u32
    }

    /// Returns the total number of zones in those regions.
    pub(super) fn zones(&self) -> u32 {
        self.regions() * self.zones.len().max(1) as u32
    }

    /// Returns the number of clients: one per region, or three if there is a single region.
    pub(super) fn clients(&self) -> u32 {
        if self.regions() > 1 { self.regions() } else { 3 }
    }

    /// Returns the topology name of a slot's zone.
    pub(super) fn zone(&self, slot: u32) -> String {
        let region = &self.regions[(slot % self.regions()) as usize];
        match self.zones.get((slot % self.zones() / self.regions()) as usize) {
            Some(zone) => format!("{region}/{zone}"),
            None => region.clone(),
        }
    }

    /// Returns the configuration of links within a zone.
    pub(super) fn link() -> LinkConfig {
        LinkConfig::with_latency(Distribution::LogNormal { median: ZONE_LATENCY, sigma: 0.4 })
    }

    /// Returns the network topology, or `None` if there is only one location.
    pub(super) fn topology(&self) -> Option<Topology> {
        let Requirements { witness, rtt, zone_rtt, .. } = self.requirements;
        if self.zones() < 2 && witness.is_none() {
            return None;
        }
        let mut regions: IndexMap<String, Vec<String>> =
            self.regions.iter().map(|name| (name.clone(), self.zones.clone())).collect();
        regions.extend(witness.iter().map(|name| (name.clone(), Vec::new())));
        let jitter = LinkConfig::with_latency(Distribution::Exponential { mean: SimDuration::ms(1) });
        let median = zone_rtt.times(0.5).max(ZONE_LATENCY);
        let between_zones = LinkConfig::with_latency(Distribution::LogNormal { median, sigma: 0.2 });
        Some(Topology {
            rtt: rtt.clone(),
            within_region: (self.zones.len() > 1).then_some(between_zones),
            ..Topology::new(regions, Sites::link(), jitter)
        })
    }

    /// Returns the longest round-trip time between two data nodes.
    pub(super) fn rtt_max(&self) -> SimDuration {
        let distances = self.topology().and_then(|topology| topology.distances().ok()).unwrap_or_default();
        // Skip the witness, which is the last row and column of the matrix.
        let with_data = self.regions.len();
        let rows = distances.chunks(with_data + usize::from(self.requirements.witness.is_some()));
        let one_way =
            rows.take(with_data).flat_map(|row| &row[..with_data]).max().copied().unwrap_or_default();
        let zones = if self.zones.len() > 1 { self.requirements.zone_rtt } else { SimDuration::ZERO };
        one_way.saturating_add(ZONE_LATENCY).times(2.0).max(zones)
    }
}
