//! Text and JSON descriptions of the databases and the lock service, and the replica convergence test.

use std::fmt::Write as _;

use serde_json::{Value, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Answer, Call, Disk, Operation, Peer};

use super::database::Database;
use crate::interface::surviving_writes::SurvivingWrites;
use crate::interface::{DiskView, Replicas, StateView};
use crate::kit::lease::{Lock, decode_lock};
use crate::kit::replicated_log::Log;
use crate::kit::wal::peek;
use crate::stores::copies::{compare_copies, show_copies};

/// Formats an optional node, using "nobody" for `None`.
fn name(peer: Option<Peer>) -> String {
    peer.map_or_else(|| StateSnapshot::NOBODY.to_string(), |peer| peer.to_string())
}

fn role(database: &Database) -> &'static str {
    if database.leading.is_some() { "primary" } else { "replica" }
}

/// Describes a lock, as a node that is down has stored it.
pub(super) fn stored_lock(lock: Lock) -> DiskView {
    let text = format!("  lock held by {}, latest token {}", name(lock.holder), lock.token);
    let json = json!({ "holder": lock.holder.map(|holder| holder.to_string()), "token": lock.token });
    DiskView { text, json }
}

/// Shows the state of a node that knows only who holds the lock.
pub(super) fn show_lock(lock: Lock, out: &mut StateView<'_>) {
    out.headline("holder", name(lock.holder));
    out.put("token", lock.token);
    out.text(|| stored_lock(lock).text);
    out.json(|| stored_lock(lock).json);
}

/// Shows a database's state.
pub(super) fn show_database(database: &Database, out: &mut StateView<'_>) {
    glance(database, out);
    show_copies(&database.machine, database.log.position(database.applied), out);
    out.text(|| text(database));
    out.json(|| object(database));
}

/// Summarises a database's state as text.
fn text(database: &Database) -> String {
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

/// Summarises a database's state as JSON.
fn object(database: &Database) -> Value {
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
fn glance(database: &Database, snapshot: &mut StateSnapshot) {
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
        return stored_lock(latest);
    }
    let last = log.last();
    let text = format!("  on its disk: log up to {last}");
    DiskView { text, json: json!({ "last_epoch": last.epoch, "last_index": last.index }) }
}

/// Compares the live databases with each other.
pub(super) fn compare(databases: &[(Peer, &Database)]) -> Replicas {
    // Compare every database against the database that has applied the most.
    let Some((_, newest)) = databases.iter().max_by_key(|(_, db)| db.log.position(db.applied)) else {
        return Replicas::default();
    };
    let stores: Vec<_> = databases.iter().map(|(peer, database)| (*peer, &database.machine)).collect();
    compare_copies(&newest.machine, &stores, newest.shared.databases)
}

/// Returns the writes of the most up-to-date log, from which the cluster would continue after a failover.
pub(super) fn survivors<'n>(databases: impl Iterator<Item = &'n Database>) -> Option<SurvivingWrites> {
    let latest = databases.map(|database| &database.log).max_by_key(|log| log.last())?;
    Some(SurvivingWrites { writes: latest.writes().collect(), acknowledged: None })
}
