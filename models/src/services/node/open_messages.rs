//! The messages that the subscriptions of a graph have not finished at the end of a run.

use sim_core::{SimDuration, Time};

use super::{Role, ServiceNode};
use crate::services::graph::compile::PartKind;

/// Returns the name of each subscription with the ages of its open messages. `nodes` are those that are up.
pub(in crate::services) fn collect(nodes: &[&ServiceNode], at: Time) -> Vec<(String, Vec<SimDuration>)> {
    let Some(plan) = nodes.first().and_then(|node| node.plan.as_deref()) else { return Vec::new() };
    let mut all = Vec::new();
    for (index, part) in (0..).zip(&plan.parts) {
        let (PartKind::Topic(spec), Some(state)) = (&part.kind, &part.topic) else { continue };
        let plain = nodes.iter().find_map(|node| match &node.role {
            Role::Topic(topic) if node.part == index => Some(topic),
            _ => None,
        });
        for (number, subscription) in (0..).zip(&spec.subscriptions) {
            let published = match &state.cluster {
                Some(cluster) => {
                    let hosts = nodes.iter().filter_map(|node| Some(&node.guests.as_ref()?.host));
                    let held = hosts.flat_map(|host| host.held_messages());
                    let held = held.filter(|held| (held.part, held.subscription) == (index, number));
                    cluster.newest_open(number, state.lag(number) + held.map(|held| held.count).sum::<u64>())
                }
                None => plain.map_or_else(|| state.last_counted(number), |topic| topic.open_since(number)),
            };
            let ages = published
                .iter()
                .chain(state.lost(number).iter())
                .map(|published| at.since(*published))
                .collect();
            all.push((format!("{}/{}", part.name, subscription.name()), ages));
        }
    }
    all
}
