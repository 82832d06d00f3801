//! Validates the clients of a service graph: they must send to `users` nodes, and invoke only calls listed in
//! `users.calls`.

use sim_core::clients::ClientConfig;
use sim_core::clients::workload::OperationKind;
use sim_core::{ConfigError, Load, Routing};

use super::refuse;
use crate::services::settings::Service;

/// Checks that clients route to `users` nodes and invoke existing calls. Errors name the field's path in the scenario.
pub(crate) fn validate(
    service: &Service,
    cluster_nodes: u32,
    groups: &[ClientConfig],
) -> Result<(), ConfigError> {
    let (nodes, known) = (service.users.nodes, service.users.calls.len());
    // Client numbers run consecutively across all groups.
    let mut clients: u64 = 0;
    for (i, group) in groups.iter().enumerate() {
        let first = clients;
        clients += u64::from(group.count);
        let mut senders = senders(group).map(|client| first + u64::from(client));
        let operations = group.workload.operations.iter().enumerate();
        for (j, (ask, _)) in operations {
            if let OperationKind::Invoke(method) = ask
                && *method as usize >= known
            {
                let message = format!(
                    "Invoke({method}) does not exist; `users.calls` has {known} calls, starting at Invoke(0)"
                );
                return refuse(format!("clients[{i}].workload.operations[{j}]"), message);
            }
        }
        match group.routing {
            _ if senders.clone().next().is_none() => {}
            Routing::Node(node) if node >= nodes => {
                let message =
                    format!("Node({node}) is a service instance; use a node of `users`, 0 to {}", nodes - 1);
                return refuse(format!("clients[{i}].routing"), message);
            }
            Routing::Local => {
                let Some(client) =
                    senders.find(|client| client % u64::from(cluster_nodes) >= u64::from(nodes))
                else {
                    continue;
                };
                let all = if i > 0 { " in the groups so far" } else { "" };
                let message = format!(
                    "client {client} would call a service instance, because `users` has {nodes} nodes for {clients} \
                     clients{all}; set users.nodes to {clients}, or route with Node(i)"
                );
                return refuse(format!("clients[{i}].routing.Local"), message);
            }
            Routing::LocalFrom(from) => {
                let node = |client: u64| {
                    u64::from(from) + client % u64::from(cluster_nodes.saturating_sub(from).max(1))
                };
                let Some(client) = senders.find(|client| node(*client) >= u64::from(nodes)) else { continue };
                let message = format!(
                    "LocalFrom({from}): client {client} would call a service instance; use Node(i) or Local for the {nodes} nodes of `users`"
                );
                return refuse(format!("clients[{i}].routing"), message);
            }
            Routing::Sticky
            | Routing::StickyFrom(_)
            | Routing::StickyLocal
            | Routing::Random
            | Routing::RoundRobin
                if cluster_nodes > nodes =>
            {
                let message = "clients of services call the nodes of `users`; use Node(i), or Local for one node per client";
                return refuse(format!("clients[{i}].routing"), message);
            }
            _ => {}
        }
    }
    Ok(())
}

/// Returns the indexes of the clients in a group that can send a request.
fn senders(group: &ClientConfig) -> impl Iterator<Item = u32> + Clone {
    let has_time = group.stop.is_none_or(|stop| stop > group.start);
    let (count, script) = match &group.load {
        _ if !has_time => (0, &[][..]),
        Load::Script(steps) => (0, &steps[..]),
        Load::Replay(instants) if instants.is_empty() => (0, &[][..]),
        Load::Curve { points, .. } if points.iter().all(|(_, rate)| *rate == 0.0) => (0, &[][..]),
        _ => (group.count, &[][..]),
    };
    (0..count).chain(script.iter().map(|step| step.client))
}
