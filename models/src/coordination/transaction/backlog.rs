//! The orders that coordinators and services have yet to finish.

use std::collections::BTreeMap;

use sim_core::Peer;

use super::Member;
use super::message::Order;
use super::service::State;

/// Returns each unfinished order, paired with one node that is working on it.
pub(super) fn unfinished_orders<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Vec<(Peer, i64)> {
    let mut unfinished = BTreeMap::new();
    for (peer, node) in nodes {
        let orders: Vec<&Order> = match node {
            Member::Coordinator(coordinator) => coordinator.open.values().map(|(order, _)| order).collect(),
            Member::Service(service) => {
                let prepared =
                    service.database.states.values().filter(|(state, _)| *state == State::Prepared);
                prepared
                    .map(|(_, order)| order)
                    .chain(service.events.iter().map(|event| &event.order))
                    .collect()
            }
        };
        unfinished.extend(orders.into_iter().filter_map(|order| Some((order.value.as_int()?, peer))));
    }
    unfinished.into_iter().map(|(order, peer)| (peer, order)).collect()
}
