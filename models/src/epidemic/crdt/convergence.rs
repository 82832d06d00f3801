//! Convergence check for CRDT replicas, which compares their states directly from outside the protocol.

use std::collections::BTreeSet;

use sim_core::env::fingerprint::content_hash;
use sim_core::types::number::counted;
use sim_core::{Peer, Value};

use super::lattice::Lattice;
use super::node::CrdtNode;
use super::state::{Objects, State};
use crate::interface::facts::Digest;
use crate::interface::runnable::HaveSpread;
use crate::interface::{Contents, ReplicaState, Replicas};

/// Compares the states of the running nodes, and reports which keys have converged and which nodes lag.
pub(super) fn compare(nodes: &[(Peer, &CrdtNode)]) -> Replicas {
    let mut found = Replicas::default();
    let all_up = are_all_up(nodes);
    found.states = nodes.iter().map(|(peer, _)| (*peer, ReplicaState::default())).collect();
    let keys: BTreeSet<_> = nodes.iter().flat_map(|(_, node)| node.objects().states.keys()).collect();
    for key in keys {
        let state_of = |index: usize| nodes[index].1.objects().states.get(key);
        let first = state_of(0);
        let all_equal = (1..nodes.len()).all(|index| state_of(index) == first);
        if let Some(state) = first.filter(|_| all_equal && all_up) {
            found.agreed.push((*key, values(state)));
        } else {
            found.unsettled += 1;
        }
        // Compute the join of all replicas only for keys on which they differ.
        let all = (!all_equal).then(|| joined((0..nodes.len()).filter_map(state_of))).flatten();
        for (index, (_, state)) in found.states.iter_mut().enumerate() {
            state.versions =
                state.versions.max(state_of(index).map_or(0, |state_of| values(state_of).len() as u64));
            state.behind += u64::from(all.is_some() && state_of(index) != all.as_ref());
        }
    }
    found
}

/// See `ModelHooks::writes`. A replica has the writes if joining them changes nothing.
pub(super) fn writes(nodes: &[(Peer, &CrdtNode)]) -> HaveSpread<CrdtNode> {
    let mut earlier = Objects::default();
    for (_, node) in nodes {
        earlier.join(node.objects());
    }
    Box::new(move |nodes| {
        are_all_up(nodes) && nodes.iter().all(|(_, node)| !node.objects().clone().join(&earlier))
    })
}

fn are_all_up(nodes: &[(Peer, &CrdtNode)]) -> bool {
    nodes.first().is_some_and(|(_, node)| nodes.len() == node.nodes() as usize)
}

/// Returns the values that the replicas will converge to: the join of their states for each key.
pub(super) fn converged_contents(nodes: &[(Peer, &CrdtNode)]) -> Contents {
    let keys: BTreeSet<_> = nodes.iter().flat_map(|(_, node)| node.objects().states.keys()).collect();
    let join = |key| joined(nodes.iter().filter_map(|(_, node)| node.objects().states.get(key)));
    keys.into_iter().filter_map(|key| Some((*key, values(&join(key)?)))).collect()
}

/// Summarises a replica for the player: the value or length of its only object, or else the number of objects.
pub(super) fn digest(objects: &Objects) -> Digest {
    let only = objects.states.values().next().filter(|_| objects.states.len() == 1);
    let summary = match only.map(State::value) {
        Some(Value::List(elements)) => counted(elements.len() as u64, "element"),
        Some(Value::Int(value)) => value.to_string(),
        _ => counted(objects.states.len() as u64, "object"),
    };
    Digest::new(content_hash(objects), summary)
}

fn joined<'s>(mut states: impl Iterator<Item = &'s State>) -> Option<State> {
    let mut all = states.next()?.clone();
    for state in states {
        all.join(state);
    }
    Some(all)
}

/// Returns an object's values: all concurrent values of a multi-value register, or else its single value.
fn values(state: &State) -> Vec<Value> {
    match (state, state.value()) {
        (State::MvRegister(_), Value::List(values)) => values,
        (_, value) => vec![value],
    }
}
