//! The failures that can last: the loss of an instance, a leader or a zone, and a slow dependency.

use std::collections::BTreeMap;

use sim_core::Target;

use super::parts::{Node, Part};
use super::{BadDay, Duty, Event, Failure, Reach, SLOWDOWN, faults};

pub(super) fn of(system: &[Part]) -> Vec<BadDay> {
    let parts = || system.iter().filter(|part| part.has_machines());
    let slow_peers = parts().filter(|part| part.component.is_none()).map(|part| slow(part, Reach::Main));
    let slow_groups = parts().filter(|part| part.is_dependency()).map(|part| slow(part, Reach::All));
    let days = parts().flat_map(crashes).chain(slow_peers).chain(zones(system)).chain(slow_groups);
    days.map(|day| BadDay { duty: Duty::Always, ..day }).collect()
}

fn crashes(part: &Part) -> Vec<BadDay> {
    let crash = |failure: Failure, name: String, reach: Reach| BadDay {
        reaction: part.detection(),
        lost: [(part.group().to_string(), 1)].into(),
        ..BadDay::of(failure, part.group(), name, Event::lasting(part.target(reach), faults::crash()))
    };
    let failover =
        |of: Reach| crash(Failure::Failover, format!("failover of {}", part.subject(of)), Reach::Main);
    let instance =
        crash(Failure::Instance, format!("{} down", part.subject(Reach::Follower)), Reach::Follower);
    match (&part.component, &part.leader) {
        (Some(_), Some(_)) => vec![failover(Reach::All)],
        (None, Some(_)) => vec![instance, failover(Reach::Main)],
        (None, None) => vec![instance],
        (Some(component), None) => {
            let path = component.instances_path.as_ref().filter(|_| component.running > 1);
            vec![BadDay { removal: path.map(|path| format!("{path}={}", component.running - 1)), ..instance }]
        }
    }
}

fn slow(part: &Part, reach: Reach) -> BadDay {
    let event = Event::lasting(part.target(reach), faults::slowdown(SLOWDOWN));
    let name = format!("{} half as fast", part.subject(reach));
    BadDay { level: SLOWDOWN, ..BadDay::of(Failure::Slow(reach), part.group(), name, event) }
}

fn zones(system: &[Part]) -> Vec<BadDay> {
    let mut by_zone: BTreeMap<&str, Vec<&Node>> = BTreeMap::new();
    for node in system.iter().filter(|part| part.has_machines()).flat_map(|part| &part.nodes) {
        by_zone.entry(&node.zone).or_default().push(node);
    }
    let day = |(zone, members): (&&str, &Vec<&Node>)| {
        let spares = system
            .iter()
            .filter(|part| !part.is_replicated())
            .flat_map(|part| &part.spares)
            .filter(|node| node.zone == *zone);
        let names: Vec<String> =
            members.iter().copied().chain(spares).map(|node| node.name.clone()).collect();
        let event = Event::lasting(Target::Nodes(names), faults::crash());
        let mut day = BadDay::of(Failure::Zone, zone, format!("zone {zone} down"), event);
        day.is_optional = by_zone.len() == 1;
        day.reaction = system.iter().map(Part::detection).max().unwrap_or_default();
        members.iter().for_each(|node| *day.lost.entry(node.group.clone()).or_default() += 1);
        day
    };
    by_zone.iter().filter(|(zone, _)| !zone.is_empty()).map(day).collect()
}
