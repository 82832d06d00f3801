//! Changes all links of a scenario at once, for searches that try variants of a run.

use sim_core::LinkConfig;

use crate::format::schema::Scenario;

/// Returns the scenario with all network latencies multiplied by `factor`.
pub fn with_latency(scenario: &Scenario, factor: f64) -> Scenario {
    let mut scenario = with_links(scenario, |link| link.latency = link.latency.times(factor));
    if let Some(topology) = &mut scenario.network.topology {
        let distances = topology.rtt.iter_mut().chain(&mut topology.one_way);
        distances.for_each(|(_, _, distance)| *distance = distance.times(factor));
    }
    scenario
}

/// Returns the scenario with `change` applied to its link, or to the links of its topology.
pub fn with_links(scenario: &Scenario, mut change: impl FnMut(&mut LinkConfig)) -> Scenario {
    let mut scenario = scenario.clone();
    if let Some(topology) = &mut scenario.network.topology {
        change(&mut topology.within_zone);
        change(&mut topology.between_regions);
        topology.within_region.iter_mut().for_each(change);
    } else {
        change(&mut scenario.network.link);
    }
    scenario
}
