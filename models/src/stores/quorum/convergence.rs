//! Convergence test: compares the states of all replicas of each key.
//!
//! Hints (writes that a substitute node stores for an unreachable replica) count as data. A key has not converged while
//! an undelivered hint is newer than the replicas' versions, even if the replicas agree.

use std::borrow::Cow;

use sim_core::{Peer, Value};

use super::Epoch;
use super::node::QuorumNode;
use super::versions::{Cell, Object, Versions};
use crate::interface::runnable::HaveSpread;
use crate::interface::{Contents, ReplicaState, Replicas};

/// The versions of a key that one node stores.
struct StoredCell<'n> {
    object: Object,
    /// The node that stores them as a replica. `None` for a hint.
    replica: Option<Peer>,
    cell: &'n Cell,
}

/// Compares the replicas of every key across the live nodes.
pub(super) fn compare(nodes: &[(Peer, &QuorumNode)]) -> Replicas {
    let mut found = Replicas::default();
    let Some((_, first)) = nodes.first() else { return found };
    let shared = first.shared();
    let ring = shared.rings(latest_epoch(nodes)).0;
    found.states = nodes.iter().map(|(peer, _)| (*peer, ReplicaState::default())).collect();
    let cells = stored_cells(nodes);
    found.agreed.reserve(cells.len().div_ceil(shared.quorum.n as usize));
    for copies in cells.chunk_by(|a, b| a.object == b.object) {
        let (object, all) = (copies[0].object, merged(copies, shared.quorum.versions));
        let mut same = true;
        for home in &shared.replicas_on(ring, object) {
            let Some(index) = position(nodes, *home) else {
                same = false;
                continue;
            };
            let held = copies.iter().find(|copy| copy.replica == Some(*home)).map(|copy| copy.cell);
            let state = &mut found.states[index].1;
            state.versions = state.versions.max(held.map_or(0, |cell| cell.0.len() as u64));
            if !held.is_some_and(|cell| cell.has_same_writes(&all)) {
                state.behind += 1;
                same = false;
            }
        }
        if same {
            found.agreed.push((object, values(&all)));
        } else {
            found.unsettled += 1;
        }
    }
    found
}

/// See `ModelHooks::writes`.
pub(super) fn writes(nodes: &[(Peer, &QuorumNode)]) -> HaveSpread<QuorumNode> {
    let earlier = merged_keys(nodes, Cell::clone);
    Box::new(move |nodes| {
        let Some((_, first)) = nodes.first() else { return false };
        let shared = first.shared();
        let (ring, rule) = (shared.rings(latest_epoch(nodes)).0, shared.quorum.versions);
        earlier.iter().all(|(object, cell)| {
            shared.replicas_on(ring, *object).iter().all(|home| {
                let held = position(nodes, *home).and_then(|index| nodes[index].1.held(*object));
                held.is_some_and(|held| cell.0.iter().all(|version| held.cell.covers(version, rule)))
            })
        })
    })
}

/// Returns the values that the replicas will converge to.
pub(super) fn converged_values(nodes: &[(Peer, &QuorumNode)]) -> Contents {
    merged_keys(nodes, values)
}

/// Merges the copies of each key, and keeps what `part` returns.
fn merged_keys<T>(nodes: &[(Peer, &QuorumNode)], part: impl Fn(&Cell) -> T) -> Vec<(Object, T)> {
    let Some((_, first)) = nodes.first() else { return Vec::new() };
    let rule = first.shared().quorum.versions;
    let cells = stored_cells(nodes);
    let keys = cells.chunk_by(|a, b| a.object == b.object);
    keys.map(|copies| (copies[0].object, part(&merged(copies, rule)))).collect()
}

/// Returns the index of `node` among the live nodes. That is its number, unless an earlier node is down.
fn position(nodes: &[(Peer, &QuorumNode)], node: Peer) -> Option<usize> {
    match nodes.get(node.index()) {
        Some((peer, _)) if *peer == node => Some(node.index()),
        _ => nodes.binary_search_by_key(&node, |(peer, _)| *peer).ok(),
    }
}

fn latest_epoch(nodes: &[(Peer, &QuorumNode)]) -> Epoch {
    nodes.iter().map(|(_, node)| node.epoch()).max().unwrap_or_default()
}

fn values(cell: &Cell) -> Vec<Value> {
    cell.0.iter().map(|version| version.value.clone().unwrap_or_default()).collect()
}

/// Returns the cells of all replicas and hints, sorted by key and then by node.
fn stored_cells<'n>(nodes: &[(Peer, &'n QuorumNode)]) -> Vec<StoredCell<'n>> {
    let Some((_, first)) = nodes.first() else { return Vec::new() };
    let (shared, epoch) = (first.shared(), latest_epoch(nodes));
    let (ring, other) = shared.rings(epoch);
    // A former replica keeps its copy, which nobody reads or repairs.
    let is_current = |node: &Peer, object: Object| {
        epoch == Epoch::default() || other.is_some() || shared.replicas_on(ring, object).contains(node)
    };
    let is_member =
        |node| ring.members().contains(node) || other.is_some_and(|ring| ring.members().contains(node));
    let count = nodes.iter().map(|(_, node)| node.all_held().len() + node.hints()).sum();
    let mut cells = Vec::with_capacity(count);
    for (peer, node) in nodes {
        // Ignore the data of nodes that have left the ring.
        if is_member(peer) {
            for (object, held) in node.all_held().iter().filter(|(object, _)| is_current(peer, **object)) {
                cells.push(StoredCell { object: *object, replica: Some(*peer), cell: &held.cell });
            }
        }
        for ((_, object), hint) in node.kept_for_others() {
            cells.push(StoredCell { object: *object, replica: None, cell: &hint.cell });
        }
    }
    cells.sort_by_key(|stored| stored.object);
    cells
}

/// Merges the copies of one key. Without siblings, that is the copy with the latest stamp.
fn merged<'n>(copies: &[StoredCell<'n>], rule: Versions) -> Cow<'n, Cell> {
    if !rule.are_causal() {
        let stamp = |cell: &'n Cell| cell.0.first().map(|version| &version.stamp);
        let later = |one, other| if stamp(other) > stamp(one) { other } else { one };
        return Cow::Borrowed(copies[1..].iter().map(|copy| copy.cell).fold(copies[0].cell, later));
    }
    let mut all = Cow::Borrowed(copies[0].cell);
    for copy in &copies[1..] {
        if !copy.cell.has_same_writes(&all) {
            all.to_mut().merge(copy.cell, rule);
        }
    }
    all
}
