//! The parts of a system that can fail, with the words and the targets for their nodes.

use models::interface::planning::Component;
use scenarios::format::schema::Scenario;
use sim_core::records::Record;
use sim_core::records::terminology::Roles;
use sim_core::{RoleClass, SimDuration, Target};

use super::Reach;

/// A component, or all nodes of a model that declares none.
pub(super) struct Part {
    pub(super) component: Option<Component>,
    /// The nodes that run at the start. There is at least one.
    pub(super) nodes: Vec<Node>,
    /// The other nodes: machines on which more instances can start, or a store's service of leases.
    pub(super) spares: Vec<Node>,
    /// The role of the leader, if another node can replace it.
    pub(super) leader: Option<String>,
}

#[derive(Clone)]
pub(super) struct Node {
    pub(super) group: String,
    pub(super) name: String,
    pub(super) zone: String,
}

pub(super) fn of(scenario: &Scenario, record: &Record) -> Vec<Part> {
    let nodes = nodes(scenario, record);
    let of_component = |component: Component| {
        let members = nodes.iter().filter(|node| node.group == component.group);
        Part {
            spares: members.clone().skip(component.running as usize).cloned().collect(),
            nodes: members.take(component.running as usize).cloned().collect(),
            leader: component.leader.filter(|_| component.running > 1).map(String::from),
            component: Some(component),
        }
    };
    let mut parts = match scenario.model.get().capabilities().planning {
        Some(planning) => planning.components().into_iter().map(of_component).collect(),
        None => vec![Part {
            component: None,
            spares: Vec::new(),
            leader: leader(record).filter(|_| nodes.len() > 1),
            nodes,
        }],
    };
    parts.retain(|part| !part.nodes.is_empty());
    parts
}

impl Part {
    /// Returns the name of the component, which is empty for a whole model.
    pub(super) fn group(&self) -> &str {
        self.component.as_ref().map_or("", |component| &component.group)
    }

    pub(super) fn detection(&self) -> SimDuration {
        self.component.as_ref().map_or(SimDuration::ZERO, |component| component.detection)
    }

    pub(super) fn is_replicated(&self) -> bool {
        self.component.as_ref().is_none_or(|component| component.is_replicated)
    }

    pub(super) fn has_machines(&self) -> bool {
        self.component.as_ref().is_none_or(|component| !component.is_hosted)
    }

    pub(super) fn is_dependency(&self) -> bool {
        self.component.as_ref().is_some_and(|component| component.is_dependency)
    }

    /// Returns the target of a fault.
    pub(super) fn target(&self, reach: Reach) -> Target {
        let scoped = |role: &String| match &self.component {
            Some(component) => format!("{}/{role}", component.group),
            None => role.clone(),
        };
        match (reach, &self.leader) {
            (Reach::All, _) if self.component.is_some() => Target::Group(self.group().into()),
            (Reach::All, _) => Target::All,
            (Reach::Main, Some(role)) => Target::Role(scoped(role)),
            (Reach::Follower, Some(role)) => Target::NotRole(scoped(role)),
            (_, None) => Target::Nodes(vec![self.nodes[0].name.clone()]),
        }
    }

    /// Returns the subject of a day's name.
    pub(super) fn subject(&self, reach: Reach) -> String {
        let group = self.group();
        let owner = if self.component.is_some() { format!(" of {group}") } else { String::new() };
        match (reach, &self.leader, &self.component) {
            (Reach::All, _, Some(_)) => group.into(),
            (Reach::All, _, None) => "the cluster".into(),
            (Reach::Main, Some(role), _) => format!("the {role}{owner}"),
            (Reach::Follower, Some(role), _) => format!("a node{owner} other than the {role}"),
            (_, None, Some(_)) => format!("an instance{owner}"),
            (_, None, None) => self.nodes[0].name.clone(),
        }
    }
}

fn nodes(scenario: &Scenario, record: &Record) -> Vec<Node> {
    let groups = scenario.model.get().runnable().erased_groups(&scenario.cluster.machines());
    let members = groups.iter().flat_map(|group| (0..group.count as usize).map(move |index| (group, index)));
    members
        .zip(&record.nodes)
        .map(|((group, index), node)| {
            // Without a topology, only the settings have the zones.
            let stated =
                group.places.get(index % group.places.len().max(1)).filter(|_| node.place.is_empty());
            Node {
                group: group.name.clone(),
                name: node.name.clone(),
                zone: stated.unwrap_or(&node.place).clone(),
            }
        })
        .collect()
}

fn leader(record: &Record) -> Option<String> {
    let roles = Roles::of(record);
    record
        .statuses
        .iter()
        .map(|change| &change.role)
        .find(|role| roles.class_of(role) == RoleClass::Leader)
        .cloned()
}
