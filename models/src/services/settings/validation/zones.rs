//! Checks the zones that a graph's own settings name.

use sim_core::faults::target::unknown_name_error;
use sim_core::{ConfigError, NetworkConfig};

use super::refuse;
use crate::services::settings::Service;

impl Service {
    pub(crate) fn check_zones(&self, network: &NetworkConfig) -> Result<(), ConfigError> {
        let Some(topology) = &network.topology else { return Ok(()) };
        let check = |path: String, zone: &str| match topology.find_zone(zone) {
            Some(_) => Ok(()),
            None => refuse(path, unknown_name_error("zone", zone, &topology.zone_names())),
        };
        let mut lists = vec![("users".to_string(), &self.users.zones[..])];
        let path = |kind: &str, name: &str| format!("{kind}[\"{name}\"]");
        lists.extend(self.services.iter().map(|(name, spec)| (path("services", name), &spec.zones[..])));
        lists.extend(self.proxies.iter().map(|(name, proxy)| (path("proxies", name), proxy.zones())));
        lists.extend(self.topics.iter().map(|(name, spec)| (path("topics", name), &spec.zones[..])));
        lists.extend(self.stores.iter().map(|(name, spec)| (path("stores", name), &spec.zones[..])));
        for (part, zones) in lists {
            for (index, zone) in zones.iter().enumerate() {
                check(format!("{part}.zones[{index}]"), zone)?;
            }
        }
        self.control_plane_zone.iter().try_for_each(|zone| check("control_plane_zone".into(), zone))
    }
}
