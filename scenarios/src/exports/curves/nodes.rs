//! Curves that count nodes at the end of each interval: by the state of their process, by role, and by what gossip has
//! told them.

use std::collections::{BTreeMap, BTreeSet};

use checks::metric::gossip::detection::suspicions;
use checks::metric::gossip::{HEARD, first_hearings};
use checks::metric::services::measures_named;
use sim_core::records::{ProcessEvent, Record};
use sim_core::{Peer, Time};

use super::{Curves, Grid};

pub(super) fn add(record: &Record, grid: &Grid, curves: &mut Curves) {
    let injected = grid.counts(record.effective_faults().map(|fault| fault.at));
    curves.add("faults_injected", injected.into_iter().map(|count| Some(count as f64)).collect());
    add_states(record, grid, curves);
    if record.measures.contains_key(HEARD) {
        curves.add("nodes_heard", grid.levels(0, first_hearings(record).iter().map(|heard| (heard.at, 1))));
    }
    if record.measures.contains_key("applied") {
        curves.add("deliveries_pending", grid.levels(0, pending_deliveries(record)));
    }
    if record.measures.contains_key("watches") {
        curves.add("nodes_suspected", grid.levels(0, suspected_nodes(record)));
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Process {
    #[default]
    Up,
    Paused,
    Down,
}

#[derive(Clone, Copy, Default)]
struct Node<'r> {
    process: Process,
    /// Empty until the node reports a role after its boot.
    role: &'r str,
}

/// An event that changes a node. At one instant, a node boots before it takes a role.
#[derive(Clone, Copy)]
enum Change<'r> {
    Process(ProcessEvent),
    Role(&'r str),
}

/// Adds the number of nodes in each state, and of running nodes in each role.
fn add_states(record: &Record, grid: &Grid, curves: &mut Curves) {
    let lives = record.lives.iter().map(|change| (change.at, change.node, Change::Process(change.life)));
    let statuses = record.statuses.iter().map(|change| (change.at, change.node, Change::Role(&change.role)));
    // Boots at time 0 are not recorded, so a node whose first event is a boot was down until then.
    let mut seen = BTreeSet::new();
    let late =
        record.lives.iter().filter(|change| seen.insert(change.node) && change.life == ProcessEvent::Up);
    let late = late.map(|change| (Time::ZERO, change.node, Change::Process(ProcessEvent::Halted)));
    let mut changes: Vec<_> =
        late.chain(lives).chain(statuses).filter(|(_, node, _)| !node.is_client()).collect();
    changes.sort_by_key(|(at, ..)| *at);

    let mut nodes: BTreeMap<Peer, Node<'_>> = BTreeMap::new();
    let mut processes: BTreeMap<Process, Vec<(Time, i64)>> = BTreeMap::new();
    let mut roles: BTreeMap<&str, Vec<(Time, i64)>> = BTreeMap::new();
    for (at, peer, change) in changes {
        let node = nodes.entry(peer).or_default();
        let before = *node;
        match change {
            Change::Role(role) => node.role = role,
            Change::Process(ProcessEvent::Up) => *node = Node::default(),
            Change::Process(ProcessEvent::Resumed) => node.process = Process::Up,
            Change::Process(ProcessEvent::Paused) => node.process = Process::Paused,
            Change::Process(ProcessEvent::Crashed | ProcessEvent::Halted) => node.process = Process::Down,
        }
        for (node, step) in [(before, -1), (*node, 1)] {
            processes.entry(node.process).or_default().push((at, step));
            if node.process == Process::Up && !node.role.is_empty() {
                roles.entry(node.role).or_default().push((at, step));
            }
        }
    }
    for (process, name, initial) in [
        (Process::Up, "nodes_up", record.node_count),
        (Process::Paused, "nodes_paused", 0),
        (Process::Down, "nodes_down", 0),
    ] {
        curves.add(name, grid.levels(i64::from(initial), processes.remove(&process).unwrap_or_default()));
    }
    for (role, steps) in roles {
        curves.add(&format!("role {role}"), grid.levels(0, steps));
    }
}

/// Returns the changes in the number of pairs of an update and a node that lacks it.
fn pending_deliveries(record: &Record) -> Vec<(Time, i64)> {
    let (mut updates, mut deliveries, mut changes) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
    for applied in measures_named(record, "applied") {
        if updates.insert(applied.value) {
            changes.push((applied.at, i64::from(record.node_count)));
        }
        if deliveries.insert((applied.value, applied.node)) {
            changes.push((applied.at, -1));
        }
    }
    changes
}

/// Returns the changes in the number of nodes that at least one other suspects.
fn suspected_nodes(record: &Record) -> Vec<(Time, i64)> {
    let mut steps: Vec<(i64, Time, i64)> = Vec::new();
    for suspicion in suspicions(record) {
        steps.push((suspicion.of, suspicion.from, 1));
        // The end of the run clears no suspicion.
        steps.extend((suspicion.until < record.ended).then_some((suspicion.of, suspicion.until, -1)));
    }
    steps.sort_unstable();
    let mut watchers: BTreeMap<i64, i64> = BTreeMap::new();
    let change = |(node, at, step): (i64, Time, i64)| {
        let count = watchers.entry(node).or_default();
        *count += step;
        (at, i64::from(*count > 0) - i64::from(*count - step > 0))
    };
    steps.into_iter().map(change).collect()
}
