//! The hooks of `Model` that take a frozen type. Built-in models have a capability in place of each.

use sim_core::__private::compat::Frozen;
use sim_core::{__private as living, ClientConfig, Fault};

use crate::interface::{Cluster, Model};

pub(crate) fn doubtful_fault(model: &impl Model, cluster: &Cluster, fault: &Fault) -> Option<String> {
    model.capabilities().faults?.warning(cluster, &fault.thaw())
}

pub(crate) fn validate_clients(
    model: &impl Model,
    cluster: &Cluster,
    clients: &[ClientConfig],
) -> Result<(), (String, String)> {
    model
        .capabilities()
        .clients
        .map_or(Ok(()), |rules| rules.check_clients(cluster, &clients.to_vec().thaw()))
}

/// Asks the model's capability, or else its hook.
pub fn fault_warning(model: &impl Model, cluster: &Cluster, fault: &living::Fault) -> Option<String> {
    match model.capabilities().faults {
        Some(faults) => faults.warning(cluster, fault),
        None => model.doubtful_fault(cluster, &Fault::freeze_whole(fault)?),
    }
}

/// Asks the model's capability, or else its hook.
pub fn check_clients(
    model: &impl Model,
    cluster: &Cluster,
    clients: &[living::ClientConfig],
) -> Result<(), (String, String)> {
    match model.capabilities().clients {
        Some(rules) => rules.check_clients(cluster, clients),
        None => model.validate_clients(cluster, &Vec::freeze(&clients.to_vec())),
    }
}
