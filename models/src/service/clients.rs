//! Whether the clients of a graph of services fit it: they ask nodes of `users`, for calls that `users` has.

use sim_core::client::workload::Ask;
use sim_core::client::{ClientConfig, Routing};

use super::config::Service;
use super::validate::{Refusal, refuse};

/// Whether the clients ask nodes that can answer, for calls that exist. Paths are those of the scenario.
pub(super) fn validate(
    service: &Service,
    cluster_nodes: u32,
    groups: &[ClientConfig],
) -> Result<(), Refusal> {
    let (nodes, known) = (service.users.nodes, service.users.calls.len());
    // Clients are numbered through all groups.
    let mut clients: u64 = 0;
    for (i, group) in groups.iter().enumerate() {
        clients += u64::from(group.count);
        let asks = group.mix.operations.iter().enumerate();
        for (j, (ask, _)) in asks {
            if let Ask::Invoke(method) = ask
                && *method as usize >= known
            {
                let message = format!(
                    "Invoke({method}) does not exist; `users.calls` has {known} calls, starting at Invoke(0)"
                );
                return refuse(format!("clients[{i}].workload.operations[{j}]"), message);
            }
        }
        match group.routing {
            Routing::Node(node) if node >= nodes => {
                let message =
                    format!("Node({node}) is a service instance; use a node of `users`, 0 to {}", nodes - 1);
                return refuse(format!("clients[{i}].routing"), message);
            }
            Routing::Own if group.count > 0 && clients > u64::from(nodes) && cluster_nodes > nodes => {
                let (first, before) = (u64::from(nodes).max(clients - u64::from(group.count)), i > 0);
                let all = if before { " in the groups so far" } else { "" };
                let message = format!(
                    "Own: client {first} would call a service instance, because `users` has {nodes} nodes for {clients} \
                     clients{all}; set users.nodes to {clients}, or route with Node(i)"
                );
                return refuse(format!("clients[{i}].routing"), message);
            }
            Routing::OwnFrom(first) if cluster_nodes > nodes => {
                let message = format!(
                    "OwnFrom({first}) does not apply to services; use Node(i) or Own for the {nodes} nodes of `users`"
                );
                return refuse(format!("clients[{i}].routing"), message);
            }
            Routing::Sticky
            | Routing::StickyFrom(_)
            | Routing::Near
            | Routing::Random
            | Routing::RoundRobin
                if cluster_nodes > nodes =>
            {
                let message = "clients of services call the nodes of `users`; use Node(i), or Own for one node per client";
                return refuse(format!("clients[{i}].routing"), message);
            }
            _ => {}
        }
    }
    Ok(())
}
