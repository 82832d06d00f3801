//! Determines which acknowledged writes a database still has at the end of a run. A write counts as acknowledged only if its
//! caller received the reply.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::records::audit::Fact;
use sim_core::{Key, Peer, SimDuration, Time, Value};

use super::Database;
use super::embedded::DbNode;
use crate::interface::surviving_writes::{Acknowledged, SurvivingWrites, WriteId};
use crate::services::plan::database::writes::Writes;

/// Returns the surviving writes, from the database's log if it has one, otherwise from its replicas' values. `nodes`
/// are the running nodes.
pub(crate) fn survivors(nodes: &[(Peer, &Database)], at: Time) -> Option<SurvivingWrites> {
    let guests: Vec<(Peer, &DbNode)> = nodes.iter().map(|(peer, node)| (*peer, &node.node)).collect();
    let db = &nodes.first()?.1.db;
    let acknowledged = db.writes().received();
    let writes = match DbNode::survivors(&guests, at) {
        Some(SurvivingWrites { writes, .. }) => writes,
        // A node that is down may have any write on its disk, so no write can be proved lost.
        None if guests.len() < db.size() => return None,
        None => surviving_by_value(&guests, &db.writes())?,
    };
    Some(SurvivingWrites { writes, acknowledged: Some(acknowledged) })
}

/// Adds a database's final contents to `facts`. A node that is down may have any write on its disk, so the contents are
/// then unknown.
pub(crate) fn list_contents(nodes: &[(Peer, &Database)], at: Time, facts: &mut Vec<Fact>) {
    let guests: Vec<(Peer, &DbNode)> = nodes.iter().map(|(peer, node)| (*peer, &node.node)).collect();
    let db = nodes.first().map(|(_, node)| &node.db).filter(|db| db.size() == guests.len());
    let Some(extensions) = db.and_then(|db| db.extensions.get()) else { return };
    if let Some(SurvivingWrites { writes, .. }) = DbNode::survivors(&guests, at) {
        extensions.list_log(|id| writes.contains(id), facts);
    } else if let Some(contents) = DbNode::held(&guests) {
        extensions.list_values(&contents, facts);
    }
}

/// Returns the acknowledged writes that are not provably lost. A write is lost if its key is missing or all replicas
/// have an older value.
fn surviving_by_value(guests: &[(Peer, &DbNode)], writes: &Writes) -> Option<BTreeSet<WriteId>> {
    let held: BTreeMap<Option<Key>, Vec<Value>> = DbNode::held(guests)?.into_iter().collect();
    let ended: BTreeMap<&Value, Time> = writes.sent().map(|ack| (&ack.value, ack.at)).collect();
    // Timestamps come from different nodes' clocks, so allow a margin of 2% plus 100 ms.
    let is_before = |one: Time, other: Time| one.0 + one.0 / 50 + SimDuration::ms(100).0 < other.0;
    let survives = |ack: &&Acknowledged| match held.get(&ack.key) {
        None => false,
        Some(values) => {
            !values.iter().all(|value| ended.get(value).is_some_and(|at| is_before(*at, ack.asked)))
        }
    };
    Some(writes.sent().filter(survives).map(|ack| ack.write).collect())
}
