//! The single failures that a system should survive: the loss of an instance or a zone, a slow dependency, a failover.

use std::collections::BTreeMap;

use models::__private::Component;
use sim_core::__private::{Record, Roles};
use sim_core::{RoleClass, SimDuration};

use crate::format::schema::Scenario;

/// The factor by which a slow dependency's work takes longer.
pub(crate) const SLOWDOWN: f64 = 2.0;

/// One failure.
#[derive(Clone, Debug)]
pub(crate) struct BadDay {
    pub(crate) name: String,
    /// `instance`, `zone`, `slow` or `failover`.
    pub(crate) kind: &'static str,
    /// The group or the zone, which identifies the day among candidates.
    pub(crate) part: String,
    /// Whether the failure takes the only zone. That matters only beside a candidate with several.
    pub(crate) is_total: bool,
    target: String,
    /// The number of running nodes that each group loses.
    pub(crate) lost: BTreeMap<String, u32>,
    pub(crate) slow: Option<String>,
    /// The override that takes the lost instance out of service, as an orchestrator would.
    pub(crate) removal: Option<String>,
}

impl BadDay {
    fn of(kind: &'static str, name: String, target: String) -> BadDay {
        BadDay {
            name,
            kind,
            target,
            part: String::new(),
            is_total: false,
            lost: BTreeMap::new(),
            slow: None,
            removal: None,
        }
    }

    fn losing_one(self, group: &str) -> BadDay {
        BadDay { part: group.into(), lost: [(group.to_string(), 1)].into(), ..self }
    }

    /// Returns the override that adds the failure to a scenario.
    pub(crate) fn fault(&self, at: SimDuration, duration: SimDuration) -> String {
        let fault = if self.kind == "slow" {
            format!("Slow(factor: {SLOWDOWN})")
        } else {
            "Crash(LoseUnsynced)".into()
        };
        format!(
            "faults+=(when: At(\"{at}\"), target: {}, fault: {fault}, duration: \"{duration}\")",
            self.target
        )
    }
}

/// Lists the failures of a scenario, of which `record` is a run.
pub(crate) fn bad_days(scenario: &Scenario, record: &Record) -> Vec<BadDay> {
    let groups = scenario.model.get().runnable().erased_groups(&scenario.cluster.machines());
    let members = groups.iter().flat_map(|group| (0..group.count as usize).map(move |index| (group, index)));
    let nodes: Vec<Node<'_>> = members
        .zip(&record.nodes)
        .map(|((group, index), node)| {
            // Without a topology, only the settings have the zones.
            let stated =
                group.places.get(index % group.places.len().max(1)).filter(|_| node.place.is_empty());
            Node { group: &group.name, name: &node.name, place: stated.unwrap_or(&node.place) }
        })
        .collect();
    let Some(planning) = scenario.model.get().capabilities().planning else {
        return of_peers(&nodes, record);
    };
    let components = planning.components();
    let running = |part: &Component| {
        nodes
            .iter()
            .filter(|node| node.group == part.group)
            .take(part.running as usize)
            .copied()
            .collect::<Vec<_>>()
    };
    let (mut losses, mut slowdowns) = (Vec::new(), Vec::new());
    for part @ Component { group, .. } in &components {
        let Some(first) = running(part).first().copied() else { continue };
        losses.push(
            match part.leader.filter(|_| part.running > 1) {
                Some(role) => BadDay::of(
                    "failover",
                    format!("failover of {group}"),
                    format!("Role(\"{group}/{role}\")"),
                ),
                None => BadDay {
                    removal: part
                        .instances_path
                        .as_ref()
                        .filter(|_| part.running > 1)
                        .map(|path| format!("{path}={}", part.running - 1)),
                    ..BadDay::of(
                        "instance",
                        format!("an instance of {group} down"),
                        format!("Nodes([{:?}])", first.name),
                    )
                },
            }
            .losing_one(group),
        );
        let slow = BadDay::of("slow", format!("{group} half as fast"), format!("Group({group:?})"));
        slowdowns.extend(part.is_dependency.then(|| BadDay {
            part: group.clone(),
            slow: Some(group.clone()),
            ..slow
        }));
    }
    [losses, zones(&components.iter().flat_map(running).collect::<Vec<_>>()), slowdowns].concat()
}

#[derive(Clone, Copy)]
struct Node<'a> {
    group: &'a str,
    name: &'a str,
    place: &'a str,
}

/// Lists the failures of a model that declares no components.
fn of_peers(nodes: &[Node<'_>], record: &Record) -> Vec<BadDay> {
    let Some(first) = nodes.first() else { return Vec::new() };
    let roles = Roles::of(record);
    let leader = record
        .statuses
        .iter()
        .map(|change| &change.role)
        .find(|role| roles.class_of(role) == RoleClass::Leader);
    let named = format!("Nodes([{:?}])", first.name);
    let mut days = match leader.filter(|_| nodes.len() > 1) {
        Some(role) => vec![
            BadDay::of(
                "instance",
                format!("a node other than the {role} down"),
                format!("NotRole({role:?})"),
            ),
            BadDay::of("failover", format!("failover of the {role}"), format!("Role({role:?})")),
            BadDay::of("slow", format!("the {role} half as fast"), format!("Role({role:?})")),
        ],
        None => vec![
            BadDay::of("instance", format!("{} down", first.name), named.clone()),
            BadDay::of("slow", format!("{} half as fast", first.name), named),
        ],
    };
    days.extend(zones(nodes));
    days
}

fn zones(nodes: &[Node<'_>]) -> Vec<BadDay> {
    let mut by_zone: BTreeMap<&str, Vec<Node<'_>>> = BTreeMap::new();
    nodes.iter().for_each(|node| by_zone.entry(node.place).or_default().push(*node));
    let day = |(zone, members): (&&str, &Vec<Node<'_>>)| {
        let names: Vec<&str> = members.iter().map(|node| node.name).collect();
        let mut day = BadDay::of("zone", format!("zone {zone} down"), format!("Nodes({names:?})"));
        (day.part, day.is_total) = ((*zone).into(), by_zone.len() == 1);
        members.iter().for_each(|node| *day.lost.entry(node.group.into()).or_default() += 1);
        day
    };
    by_zone.iter().filter(|(zone, _)| !zone.is_empty()).map(day).collect()
}
