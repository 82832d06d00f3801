//! Convergence test: compares the states of all replicas of each key.
//!
//! Hints (writes that a substitute node stores for an unreachable replica) count as data. A key has not converged while
//! an undelivered hint is newer than the replicas' versions, even if the replicas agree.

use std::collections::BTreeMap;

use sim_core::{Peer, Value};

use super::Epoch;
use super::node::QuorumNode;
use super::versions::{Cell, Object};
use crate::interface::{Contents, ReplicaState, Replicas};

/// Compares the replicas of every key across the live nodes.
pub(super) fn compare(nodes: &[(Peer, &QuorumNode)]) -> Replicas {
    let mut found = Replicas::default();
    let Some((_, first)) = nodes.first() else { return found };
    let shared = first.shared();
    let epoch = latest_epoch(nodes);
    let known = merged(nodes);
    let mut states: BTreeMap<Peer, ReplicaState> =
        nodes.iter().map(|(peer, _)| (*peer, ReplicaState::default())).collect();
    for (object, all) in &known {
        let homes = shared.homes(*object, epoch);
        let mut same = true;
        for home in homes.now {
            let Ok(index) = nodes.binary_search_by_key(&home, |(peer, _)| *peer) else {
                same = false;
                continue;
            };
            let held = nodes[index].1.held(*object).map(|held| &held.cell);
            let state = states.entry(home).or_default();
            state.versions = state.versions.max(held.map_or(0, |cell| cell.0.len() as u64));
            if held != Some(all) {
                state.behind += 1;
                same = false;
            }
        }
        if same {
            found.agreed.push((*object, values(all)));
        } else {
            found.unsettled += 1;
        }
    }
    found.states = states.into_iter().collect();
    found
}

/// Returns the values that the replicas will converge to.
pub(super) fn converged_values(nodes: &[(Peer, &QuorumNode)]) -> Contents {
    merged(nodes).iter().map(|(object, cell)| (*object, values(cell))).collect()
}

fn latest_epoch(nodes: &[(Peer, &QuorumNode)]) -> Epoch {
    nodes.iter().map(|(_, node)| node.epoch()).max().unwrap_or_default()
}

fn values(cell: &Cell) -> Vec<Value> {
    cell.0.iter().map(|version| version.value.clone().unwrap_or_default()).collect()
}

/// Returns each object's versions, merged from all replicas and hints.
fn merged(nodes: &[(Peer, &QuorumNode)]) -> BTreeMap<Object, Cell> {
    let mut known: BTreeMap<Object, Cell> = BTreeMap::new();
    let Some((_, first)) = nodes.first() else { return known };
    let shared = first.shared();
    let rule = shared.quorum.versions;
    let (ring, other) = shared.rings(latest_epoch(nodes));
    let is_member =
        |node| ring.members().contains(node) || other.is_some_and(|ring| ring.members().contains(node));
    for (peer, node) in nodes {
        // Ignore the data of nodes that have left the ring.
        let held = node.all_held().iter().filter(|_| is_member(peer));
        let held = held.map(|(object, held)| (*object, &held.cell));
        let hints = node.kept_for_others().iter().map(|((_, object), hint)| (*object, &hint.cell));
        for (object, cell) in held.chain(hints) {
            match known.get_mut(&object) {
                Some(all) if all == cell => {}
                Some(all) => drop(all.merge(cell, rule)),
                None => drop(known.insert(object, cell.clone())),
            }
        }
    }
    known
}
