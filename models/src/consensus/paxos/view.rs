//! Text and JSON views of a Paxos server.

use std::fmt::Write as _;

use serde_json::{Value as Json, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Answer, Call, Disk, LogEntry, Operation, Peer};

use super::message::{Record, format_value};
use super::proposer::Role;
use super::server::Server;
use crate::interface::{Contents, DiskView};
use crate::kit::wal::peek;

/// Number of most recent instances that a view shows.
const SHOWN: usize = 6;

/// Returns the most recently accepted proposals, oldest first, as (instance, text with ballot and value, whether it is
/// chosen).
fn latest(server: &Server) -> impl Iterator<Item = (u64, String, bool)> {
    let latest: Vec<_> = server.votes.iter().rev().take(SHOWN).collect();
    latest.into_iter().rev().map(|(instance, vote)| {
        (instance, format!("{}: {}", vote.ballot, format_value(&vote.value)), instance <= server.chosen)
    })
}

/// Describes a server's state in a few lines of text.
pub(super) fn text(server: &Server) -> String {
    let Server { role, highest_seen: seen, promised, chosen, .. } = server;
    let mut text = format!("  {}, ", role.name());
    match role.ballot() {
        Some(ballot) => write!(text, "proposes with number {ballot}"),
        None => write!(text, "latest number heard of {seen}"),
    }
    .expect("a string");
    write!(text, "\n  promised {promised}, knows all chosen values up to {chosen}").expect("a string");
    for (instance, vote, is_chosen) in latest(server) {
        let state = if is_chosen { " ✓" } else { "" };
        write!(text, "\n    {instance} accepted with {vote}{state}").expect("a string");
    }
    text
}

/// Describes a server's state as JSON.
pub(super) fn object(server: &Server) -> Json {
    let votes = server.votes.iter().map(
        |(instance, vote)| json!({ "instance": instance, "ballot": vote.ballot, "value": format_value(&vote.value) }),
    );
    json!({
        "role": server.role.name(),
        "ballot": server.role.ballot(),
        "promised": server.promised,
        "chosen": server.chosen,
        "accepted": votes.collect::<Vec<_>>(),
    })
}

/// Fills in the state snapshot that is recorded after each of a server's steps.
pub(super) fn glance(server: &Server, snapshot: &mut StateSnapshot) {
    snapshot.put("role", server.role.name());
    snapshot.headline("promised", server.promised);
    snapshot.put("chosen", server.chosen);
    for (instance, vote, is_chosen) in latest(server) {
        snapshot.log_entry("accepted", LogEntry::new(instance, is_chosen), vote);
    }
    for key in snapshot.keys().to_vec() {
        if let Answer::Value(value) = server.machine.read(&Operation { key, call: Call::Read }) {
            snapshot.object(key, value);
        }
    }
}

/// Describes the disk contents from which a crashed server would recover.
pub(super) fn on_disk(disk: &Disk) -> DiskView {
    let (mut promised, mut last, mut chosen) = (0, 0, 0);
    let is_sound = peek(disk, |record| match Record::read(record) {
        Some(Record::Promise(ballot)) => promised = ballot,
        Some(Record::Vote { instance, chosen: known, .. }) => (last, chosen) = (last.max(instance), known),
        None => {}
    });
    if !is_sound {
        let text = "  on its disk: refused, something that was durable is damaged".to_string();
        return DiskView { text, json: json!({ "state": "refused" }) };
    }
    let text = format!("  on its disk: promised {promised}, accepted up to {last}, chosen up to {chosen}");
    DiskView { text, json: json!({ "promised": promised, "accepted": last, "chosen": chosen }) }
}

/// Returns the objects stored at the current leader, or `None` if there is no such leader or it has pending proposals.
pub(super) fn leader_contents<'n>(servers: impl Iterator<Item = (Peer, &'n Server)>) -> Option<Contents> {
    let servers: Vec<&Server> = servers.map(|(_, server)| server).collect();
    let latest = servers.iter().max_by_key(|server| server.role.ballot())?;
    let Role::Leader(leading) = &latest.role else { return None };
    let is_outbid = servers.iter().any(|server| server.highest_seen > leading.ballot);
    if is_outbid || !leading.proposals.is_empty() {
        return None;
    }
    Some(latest.machine.objects().map(|(key, value)| (key, vec![value.clone()])).collect::<Vec<_>>())
}
