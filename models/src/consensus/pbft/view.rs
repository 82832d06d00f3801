//! Text and JSON views of PBFT replicas and client libraries.

use std::fmt::Write as _;

use serde_json::{Value as Json, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Answer, Call, Disk, Operation, Peer};

use super::Member;
use super::agreement::Slot;
use super::message::{Sequence, format_value};
use super::record::Record;
use super::replica::Replica;
use crate::interface::{Contents, DiskView};
use crate::kit::wal::peek;

/// Number of most recent requests that a view shows.
const SHOWN: usize = 6;

/// Returns the name of the phase that a sequence number has reached.
fn phase(replica: &Replica, sequence: Sequence, slot: &Slot) -> &'static str {
    match slot {
        _ if sequence <= replica.executed => "executed",
        Slot { decided: Some(_), .. } => "committed",
        slot if slot.prepared_in(replica.view).is_some() => "prepared",
        slot if slot.accepted_in(replica.view).is_some() => "accepted",
        _ => "open",
    }
}

/// Returns the most recent sequence numbers that have a value, oldest first, as (sequence number, value, phase).
fn latest(replica: &Replica) -> impl Iterator<Item = (Sequence, String, &'static str)> {
    let known = replica.slots.iter().rev().filter_map(|(sequence, slot)| {
        let accepted = slot.accepted.as_ref().map(|proposal| &proposal.value);
        let value = slot.decided.as_ref().or(accepted)?;
        Some((sequence, format_value(value), phase(replica, sequence, slot)))
    });
    let mut known: Vec<_> = known.take(SHOWN).collect();
    known.reverse();
    known.into_iter()
}

/// Describes a node's state in a few lines of text.
pub(super) fn text(node: &Member) -> String {
    let replica = match node {
        Member::Replica(replica) => replica,
        Member::Library(library) => {
            return format!(
                "  library, {} requests without an answer, view {}",
                library.calls.len(),
                library.view
            );
        }
    };
    let Replica { view, is_changing, executed, checkpoints, waiting, .. } = replica;
    let state = if *is_changing { "awaits" } else { "in" };
    let mut text = format!(
        "  {}, {state} view {view}\n  executed {executed} requests, {} in the stable checkpoint, waits for {}",
        replica.role(),
        checkpoints.stable,
        waiting.len()
    );
    for (sequence, value, phase) in latest(replica) {
        write!(text, "\n    {sequence} {phase}: {value}").expect("a string");
    }
    text
}

/// Describes a node's state as JSON.
pub(super) fn object(node: &Member) -> Json {
    let replica = match node {
        Member::Replica(replica) => replica,
        Member::Library(library) => return json!({ "view": library.view, "unanswered": library.calls.len() }),
    };
    let requests = latest(replica)
        .map(|(sequence, value, phase)| json!({ "sequence": sequence, "phase": phase, "value": value }));
    json!({
        "role": replica.role(),
        "view": replica.view,
        "is_changing": replica.is_changing,
        "executed": replica.executed,
        "stable": replica.checkpoints.stable,
        "waiting": replica.waiting.len(),
        "requests": requests.collect::<Vec<_>>(),
    })
}

/// Fills in the state snapshot that is recorded after each of a node's steps.
pub(super) fn glance(node: &Member, snapshot: &mut StateSnapshot) {
    let replica = match node {
        Member::Replica(replica) => replica,
        Member::Library(library) => return snapshot.put("unanswered", library.calls.len()),
    };
    snapshot.put("role", replica.role());
    snapshot.headline("view", replica.view);
    snapshot.put("executed", replica.executed);
    for (sequence, value, phase) in latest(replica) {
        snapshot.indexed("requests", sequence, format_args!("{phase}: {value}"));
    }
    for key in snapshot.keys().to_vec() {
        if let Answer::Value(value) = replica.machine.read(&Operation { key, call: Call::Read }) {
            snapshot.object(key, value);
        }
    }
}

/// Describes the disk contents from which a crashed replica would recover.
pub(super) fn on_disk(disk: &Disk) -> DiskView {
    let (mut latest, mut executed, mut stable) = (0, 0, 0);
    let is_sound = peek(disk, |record| match Record::read(record) {
        Some(Record::View { view, .. }) => latest = view,
        Some(Record::Executed { .. }) => executed += 1,
        Some(Record::Stable { sequence }) => stable = sequence,
        Some(Record::State { sequence, .. }) => executed = sequence,
        Some(Record::Accepted { .. } | Record::Prepared { .. }) | None => {}
    });
    if !is_sound {
        let text = "  on its disk: refused, something that was durable is damaged".to_string();
        return DiskView { text, json: json!({ "state": "refused" }) };
    }
    let text = format!(
        "  on its disk: view {latest}, executed {executed} requests, {stable} in the stable checkpoint"
    );
    DiskView { text, json: json!({ "view": latest, "executed": executed, "stable": stable }) }
}

/// Returns the objects of the most advanced honest replica, or `None` if any honest replica has a waiting request.
pub(super) fn honest_contents<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Contents> {
    let honest: Vec<&Replica> = nodes
        .filter_map(|(peer, node)| match node {
            Member::Replica(replica) if replica.shared.lie(peer).is_none() => Some(replica),
            _ => None,
        })
        .collect();
    let latest = honest.iter().max_by_key(|replica| replica.executed)?;
    let is_idle = honest.iter().all(|replica| replica.waiting.is_empty());
    is_idle
        .then(|| latest.machine.objects().map(|(key, value)| (key, vec![value.clone()])).collect::<Vec<_>>())
}
