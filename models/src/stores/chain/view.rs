//! Text and JSON views of the chain's servers and master.

use std::fmt::Write as _;

use serde_json::{Value, json};
use sim_core::observers::recording::StateSnapshot;
use sim_core::{Answer, Call, Disk, Operation, Peer};

use super::Member;
use super::message::ChainConfiguration;
use super::server::Server;
use crate::interface::{Contents, DiskView};
use crate::kit::replicated_log::Log;
use crate::kit::wal::peek;

/// Formats a chain configuration: `n0 → n1 → n2, n3 copies`.
fn chain(order: &ChainConfiguration) -> String {
    let mut text = order.servers.iter().map(Peer::to_string).collect::<Vec<_>>().join(" → ");
    if let Some(newcomer) = order.newcomer {
        write!(text, ", {newcomer} copies").expect("a string");
    }
    text
}

fn order(node: &Member) -> &ChainConfiguration {
    match node {
        Member::Server(server) => &server.order,
        Member::Master(master) => master.order(),
    }
}

/// Describes a node's state in a few lines of text.
pub(super) fn text(node: &Member) -> String {
    let order = order(node);
    let text = format!("  order {}: {}", order.epoch, chain(order));
    let Member::Server(server) = node else { return text };
    let Server { me, log, applied, processed, machine, .. } = server;
    let (role, end) = (order.role(*me), log.end());
    format!(
        "  {role}\n{text}\n  log up to {end}, on disk up to {applied}, processed by the tail up to {processed}\n  holds {}",
        machine.summary()
    )
}

/// Describes a node's state as JSON.
pub(super) fn object(node: &Member) -> Value {
    let order = order(node);
    let mut view = json!({
        "order": order.epoch,
        "chain": order.servers.iter().map(Peer::to_string).collect::<Vec<_>>(),
        "newcomer": order.newcomer.map(|newcomer| newcomer.to_string()),
    });
    if let Member::Server(server) = node {
        view["role"] = json!(order.role(server.me));
        view["last_index"] = json!(server.log.end());
        view["applied"] = json!(server.applied);
        view["processed"] = json!(server.processed);
    }
    view
}

/// Fills in the state snapshot that is recorded after each of a node's steps.
pub(super) fn glance(node: &Member, snapshot: &mut StateSnapshot) {
    let order = order(node);
    let Member::Server(server) = node else {
        snapshot.headline("chain", chain(order));
        return snapshot.put("order", order.epoch);
    };
    snapshot.put("role", order.role(server.me));
    snapshot.put("order", order.epoch);
    snapshot.put("log", server.log.end());
    snapshot.put("processed", server.processed);
    for key in snapshot.keys().to_vec() {
        if let Answer::Value(value) = server.machine.read(&Operation { key, call: Call::Read }) {
            snapshot.object(key, value);
        }
    }
}

/// Describes the disk contents from which a crashed node would recover.
pub(super) fn on_disk(disk: &Disk) -> DiskView {
    let (mut log, mut latest) = (Log::default(), None);
    let is_sound = peek(disk, |record| match ChainConfiguration::decode(record) {
        Some(order) => latest = Some(order),
        None => log.restore(record),
    });
    if !is_sound {
        let text = "  on its disk: refused, something that was durable is damaged".to_string();
        return DiskView { text, json: json!({ "state": "refused" }) };
    }
    if let Some(order) = latest {
        let text = format!("  on its disk: order {}: {}", order.epoch, chain(&order));
        return DiskView { text, json: json!({ "order": order.epoch }) };
    }
    let index = log.end();
    DiskView { text: format!("  on its disk: log up to {index}"), json: json!({ "last_index": index }) }
}

/// Returns the objects stored at the tail of the latest configuration.
pub(super) fn tail_contents<'n>(nodes: impl Iterator<Item = (Peer, &'n Member)>) -> Option<Contents> {
    let nodes: Vec<&Member> = nodes.map(|(_, node)| node).collect();
    let latest = nodes.iter().map(|node| order(node)).max_by_key(|order| order.epoch)?;
    let tail = nodes.iter().find_map(|node| match node {
        Member::Server(server) if latest.tail() == Some(server.me) && server.order.epoch == latest.epoch => {
            Some(server)
        }
        _ => None,
    })?;
    Some(tail.machine.objects().map(|(key, value)| (key, vec![value.clone()])).collect::<Vec<_>>())
}
