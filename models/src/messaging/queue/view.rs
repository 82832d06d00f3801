//! Text and JSON descriptions of the state of brokers, workers and the store.

use serde_json::{Value as Json, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Disk, Peer};

use super::{Broker, Member, Worker};
use crate::interface::facts::HeldTasks;
use crate::interface::{DiskView, StateView};
use crate::kit::wal::peek;

pub(super) fn name(peer: Option<Peer>) -> String {
    peer.map_or_else(|| StateSnapshot::NOBODY.to_string(), |peer| peer.to_string())
}

/// Summarises a node's state as text.
pub(super) fn text(node: &Member) -> String {
    match node {
        Member::Broker(broker) => {
            let tasks = broker.tasks.all.len();
            match &broker.dispatch {
                Some(dispatch) => {
                    let (ready, out) = (dispatch.ready(), dispatch.unacknowledged());
                    format!("  leads a queue of {tasks} tasks: {ready} ready, {out} at workers")
                }
                None => format!("  copy of {tasks} tasks, led by {}", name(broker.leader())),
            }
        }
        Member::Worker(worker) => {
            format!("  works on {} tasks, {} in its buffer", worker.jobs.len(), worker.buffer.len())
        }
        Member::Store(store) => format!("  {} results", store.results.len()),
    }
}

/// Summarises a node's state as JSON.
pub(super) fn object(node: &Member) -> Json {
    match node {
        Member::Broker(broker) => json!({
            "leader": broker.leader().map(|leader| leader.to_string()),
            "tasks": broker.tasks.all.len(),
            "ready": broker.dispatch.as_ref().map(|dispatch| dispatch.ready()),
            "unacknowledged": broker.dispatch.as_ref().map(|dispatch| dispatch.unacknowledged()),
        }),
        Member::Worker(worker) => json!({ "jobs": worker.jobs.len(), "buffer": worker.buffer.len() }),
        Member::Store(store) => json!({ "results": store.results.len() }),
    }
}

/// Fills in the state snapshot that is recorded after each of the node's steps.
pub(super) fn glance(node: &Member, snapshot: &mut StateSnapshot) {
    match node {
        Member::Broker(broker) => glance_at_broker(broker, snapshot),
        Member::Worker(worker) => glance_at_worker(worker, snapshot),
        Member::Store(store) => snapshot.put("results", store.results.len()),
    }
}

pub(super) fn glance_at_broker(broker: &Broker, snapshot: &mut StateSnapshot) {
    snapshot.headline("leader", name(broker.leader()));
    snapshot.put("tasks", broker.tasks.all.len());
    if let Some(dispatch) = &broker.dispatch {
        snapshot.put("ready", dispatch.ready());
        snapshot.put("at workers", dispatch.unacknowledged());
    }
}

pub(super) fn glance_at_worker(worker: &Worker, snapshot: &mut StateSnapshot) {
    snapshot.put("in work", worker.jobs.len());
    snapshot.put("buffer", worker.buffer.len());
}

/// Shows a node's tasks in the player's diagram.
pub(super) fn show_tasks(node: &Member, view: &mut StateView<'_>) {
    match node {
        Member::Broker(broker) => {
            let (count, ids) = (broker.tasks.all.len(), broker.tasks.all.keys().copied());
            view.show(&match &broker.dispatch {
                Some(dispatch) => HeldTasks::leader(count, ids.map(|id| (id, dispatch.is_at_worker(id)))),
                None => HeldTasks::replica(count, ids),
            });
        }
        Member::Worker(worker) => view.show(&worker_tasks(worker)),
        Member::Store(_) => {}
    }
}

pub(super) fn worker_tasks(worker: &Worker) -> HeldTasks {
    let running = worker.jobs.keys().map(|(id, _)| (*id, true));
    let waiting = worker.buffer.iter().map(|((id, _), _)| (*id, false));
    HeldTasks::worker(worker.jobs.len() + worker.buffer.len(), running.chain(waiting))
}

/// Describes the disk contents of a node that is down.
pub(super) fn on_disk(disk: &Disk) -> DiskView {
    let mut records = 0_u64;
    let is_sound = peek(disk, |_| records += 1);
    if !is_sound {
        let text = "  on its disk: refused, something that was durable is damaged".to_string();
        return DiskView { text, json: json!({ "state": "refused" }) };
    }
    DiskView { text: format!("  on its disk: {records} records"), json: json!({ "records": records }) }
}
