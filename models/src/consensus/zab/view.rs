//! Renders the state of Zab servers as text, JSON and state snapshots.

use std::fmt::Write as _;
use std::ops::RangeInclusive;

use serde_json::{Value as Json, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Answer, Call, Disk, LogEntry, Operation, Peer};

use super::message::{Epochs, describe_entry};
use super::server::{Role, Server};
use crate::interface::{Contents, DiskView};
use crate::kit::replicated_log::Log;
use crate::kit::wal::peek;

/// Number of recent transactions to display.
const RECENT_TRANSACTIONS: u64 = 6;

/// The indexes of the last transactions, oldest first.
fn latest_indexes(server: &Server) -> RangeInclusive<u64> {
    let end = server.log.end();
    end.saturating_sub(RECENT_TRANSACTIONS) + 1..=end
}

/// Returns the most recent transactions as (zxid, description), oldest first. Delivered ones have a check mark.
fn latest(server: &Server) -> impl Iterator<Item = (String, String)> {
    latest_indexes(server).filter_map(|index| {
        let state = if index <= server.delivered { " ✓" } else { "" };
        let (at, entry) = (server.log.position(index)?, server.log.get(index)?);
        Some((at.to_string(), format!("{}{state}", describe_entry(entry))))
    })
}

/// Returns a multi-line summary of a server's state.
pub(super) fn text(server: &Server) -> String {
    let Server { epochs, delivered, log, .. } = server;
    let mut text = format!("  {}", server.role_name());
    if let Some(leader) = server.leader().filter(|leader| *leader != server.me) {
        write!(text, " of {leader}").expect("a string");
    }
    write!(
        text,
        ", epoch {}, promised {}\n  history up to {}, delivered up to {delivered}",
        epochs.current,
        epochs.promised,
        log.last()
    )
    .expect("a string");
    for (at, transaction) in latest(server) {
        write!(text, "\n    {at} {transaction}").expect("a string");
    }
    text
}

/// Returns a summary of a server's state as JSON.
pub(super) fn object(server: &Server) -> Json {
    let transactions =
        latest(server).map(|(at, transaction)| json!({ "zxid": at, "transaction": transaction }));
    json!({
        "role": server.role_name(),
        "leader": server.leader().map(|leader| leader.to_string()),
        "epoch": server.epochs.current,
        "promised": server.epochs.promised,
        "last": server.log.last().to_string(),
        "delivered": server.delivered,
        "transactions": transactions.collect::<Vec<_>>(),
    })
}

/// Adds a server's state to the snapshot taken after each step.
pub(super) fn glance(server: &Server, snapshot: &mut StateSnapshot) {
    snapshot.put("role", server.role_name());
    snapshot.headline("epoch", server.epochs.current);
    snapshot.put("delivered", server.delivered);
    for index in latest_indexes(server) {
        if let Some((at, entry)) = server.log.position(index).zip(server.log.get(index)) {
            snapshot.log_entry(
                "history",
                LogEntry::new(index, index <= server.delivered).named(at),
                describe_entry(entry),
            );
        }
    }
    for key in snapshot.keys().to_vec() {
        if let Answer::Value(value) = server.machine.read(&Operation { key, call: Call::Read }) {
            snapshot.object(key, value);
        }
    }
}

/// Describes the state that a crashed server would recover from its disk.
pub(super) fn on_disk(disk: &Disk) -> DiskView {
    let (mut epochs, mut log) = (Epochs::default(), Log::default());
    let is_sound = peek(disk, |record| match Epochs::read(record) {
        Some((known, end)) => {
            epochs = known;
            log.truncate(end);
        }
        None => log.restore(record),
    });
    if !is_sound {
        let text = "  on its disk: refused, something that was durable is damaged".to_string();
        return DiskView { text, json: json!({ "state": "refused" }) };
    }
    let (Epochs { promised, current }, last) = (epochs, log.last());
    let text = format!("  on its disk: epoch {current}, promised {promised}, history up to {last}");
    DiskView { text, json: json!({ "epoch": current, "promised": promised, "last": last.to_string() }) }
}

/// Returns the key-value contents of the latest epoch's leader, or `None` if it has not delivered its whole history.
pub(super) fn contents<'n>(servers: impl Iterator<Item = (Peer, &'n Server)>) -> Option<Contents> {
    let latest = servers
        .map(|(_, server)| server)
        .max_by_key(|server| (server.epochs.promised, matches!(server.role, Role::Leading(_))))?;
    if !latest.is_active_leader() || latest.delivered < latest.log.end() {
        return None;
    }
    Some(latest.machine.objects().map(|(key, value)| (key, vec![value.clone()])).collect::<Vec<_>>())
}
