//! Text and JSON descriptions of the databases and the lock service, and the replica convergence test.

use std::fmt::Write as _;

use serde_json::{Value, json};
use sim_core::records::recording::StateSnapshot;
use sim_core::{Answer, Call, Disk, Operation, Peer};

use super::Member;
use super::database::Database;
use crate::interface::{DiskView, ReplicaState, Replicas};
use crate::kit::lease::{Lock, decode_lock};
use crate::kit::replicated_log::Log;
use crate::kit::wal::peek;

/// Formats an optional node, using "nobody" for `None`.
fn name(peer: Option<Peer>) -> String {
    peer.map_or_else(|| StateSnapshot::NOBODY.to_string(), |peer| peer.to_string())
}

fn role(database: &Database) -> &'static str {
    if database.leading.is_some() { "primary" } else { "replica" }
}

/// Returns the lock state known to a node.
fn lock_of(member: &Member) -> Lock {
    match member {
        Member::Locks(service) => service.lock(),
        Member::Sentinel(sentinel) => sentinel.lock(),
        Member::Database(database) => database.claim.lock(),
    }
}

/// Formats a lock on one line.
fn lock(lock: Lock) -> String {
    format!("  lock held by {}, latest token {}", name(lock.holder), lock.token)
}

/// Summarises a node's state as text.
pub(super) fn text(member: &Member) -> String {
    let database = match member {
        Member::Database(database) => database,
        Member::Locks(_) | Member::Sentinel(_) => return lock(lock_of(member)),
    };
    let mut text = format!("  {} in epoch {}", role(database), database.epoch);
    if database.leading.is_none() {
        write!(text, ", follows {}", name(database.primary)).expect("a string");
    }
    let (last, durable, applied) = (database.log.last(), database.durable, database.applied);
    write!(text, "\n  log up to {last}, on disk up to {durable}, visible up to {applied}").expect("a string");
    write!(text, "\n  holds {}", database.machine.summary()).expect("a string");
    let Some(leading) = &database.leading else { return text };
    write!(text, "\n  confirmed up to {}", leading.committed).expect("a string");
    for (peer, follower) in &leading.followers {
        write!(text, ", by {peer} up to {}", follower.confirmed).expect("a string");
    }
    if let Some(until) = database.leads_until() {
        write!(text, "\n  lease until {until} on its clock").expect("a string");
    }
    text
}

/// Summarises a node's state as JSON.
pub(super) fn object(member: &Member) -> Value {
    let database = match member {
        Member::Database(database) => database,
        Member::Locks(_) | Member::Sentinel(_) => {
            let lock = lock_of(member);
            return json!({ "holder": lock.holder.map(|holder| holder.to_string()), "token": lock.token });
        }
    };
    let last = database.log.last();
    let mut view = json!({
        "role": role(database),
        "epoch": database.epoch,
        "primary": database.primary.map(|primary| primary.to_string()),
        "last_epoch": last.epoch,
        "last_index": last.index,
        "durable": database.durable,
        "applied": database.applied,
    });
    if let Some(leading) = &database.leading {
        let followers = leading.followers.iter();
        view["confirmed"] = json!(leading.committed);
        view["replicas"] = followers
            .map(|(peer, follower)| json!({ "peer": peer.to_string(), "confirmed": follower.confirmed }))
            .collect();
    }
    view
}

/// Fills in the state snapshot that is recorded after each of the node's steps.
pub(super) fn glance(member: &Member, snapshot: &mut StateSnapshot) {
    let database = match member {
        Member::Database(database) => database,
        Member::Locks(_) | Member::Sentinel(_) => {
            let lock = lock_of(member);
            snapshot.headline("holder", name(lock.holder));
            return snapshot.put("token", lock.token);
        }
    };
    snapshot.put("role", role(database));
    snapshot.put("epoch", database.epoch);
    snapshot.put("log", database.log.last());
    snapshot.put("visible", database.applied);
    for (peer, follower) in database.leading.iter().flat_map(|leading| &leading.followers) {
        snapshot.item("confirmed", peer, follower.confirmed);
    }
    for key in snapshot.keys().to_vec() {
        match database.machine.read(&Operation { key, call: Call::Read }) {
            Answer::Value(value) => snapshot.object(key, value),
            Answer::Txn(_) => {}
        }
    }
}

/// Describes the disk contents of a node that is down.
pub(super) fn on_disk(disk: &Disk) -> DiskView {
    let (mut log, mut latest) = (Log::default(), None);
    let is_sound = peek(disk, |record| match decode_lock(record) {
        Some(lock) => latest = Some(lock),
        None => log.restore(record),
    });
    if !is_sound {
        let text = "  on its disk: refused, something that was durable is damaged".to_string();
        return DiskView { text, json: json!({ "state": "refused" }) };
    }
    if let Some(latest) = latest {
        let json = json!({ "holder": latest.holder.map(|holder| holder.to_string()), "token": latest.token });
        return DiskView { text: lock(latest), json };
    }
    let last = log.last();
    let text = format!("  on its disk: log up to {last}");
    DiskView { text, json: json!({ "last_epoch": last.epoch, "last_index": last.index }) }
}

/// Compares the live databases with each other.
pub(super) fn compare(nodes: &[(Peer, &Member)]) -> Replicas {
    let mut found = Replicas::default();
    let databases: Vec<(Peer, &Database)> = nodes
        .iter()
        .filter_map(|(peer, member)| match member {
            Member::Database(database) => Some((*peer, database)),
            Member::Locks(_) | Member::Sentinel(_) => None,
        })
        .collect();
    let Some((_, first)) = databases.first() else { return found };
    let are_all_up = databases.len() as u32 == first.shared.databases;
    // Compare every database against the database that has applied the most.
    let Some((_, newest)) = databases.iter().max_by_key(|(_, db)| db.log.position(db.applied)) else {
        return found;
    };
    found.states =
        databases.iter().map(|(peer, _)| (*peer, ReplicaState { behind: 0, versions: 1 })).collect();
    for (key, value) in newest.machine.objects() {
        let mut is_settled = are_all_up;
        for ((_, db), (_, state)) in databases.iter().zip(&mut found.states) {
            if db.machine.object(key) != Some(value) {
                state.behind += 1;
                is_settled = false;
            }
        }
        if is_settled {
            found.agreed.push((key, vec![value.clone()]));
        } else {
            found.unsettled += 1;
        }
    }
    found
}
