//! Determines which of the services' acknowledged writes a database still has at the end of a run.

use sim_core::lists::CollectVec as _;
use sim_core::peer::Peer;
use sim_core::sorted::{SortedMap, SortedSet};
use sim_core::time::{Span, Time};
use sim_core::value::{Key, Value};

use super::database::Database;
use super::store::Guest;
use crate::survivors::{Acknowledged, Survivors, WriteId};

/// Returns the surviving writes, from the database's log if it has one, otherwise from its replicas' values. `nodes`
/// are the running nodes.
pub(super) fn survivors(nodes: &[(Peer, &Database)], at: Time) -> Option<Survivors> {
    let guests: Vec<(Peer, &Guest)> = nodes.iter().map(|(peer, node)| (*peer, &node.guest)).collect_vec();
    let lodgings = &nodes.first()?.1.lodgings;
    let acknowledged = lodgings.acknowledged().clone();
    let writes = match Guest::survivors(&guests, at) {
        Some(Survivors { writes, .. }) => writes,
        // A node that is down may have any write on its disk.
        None if guests.len() < lodgings.size() => return None,
        None => held(&guests, &acknowledged)?,
    };
    Some(Survivors { writes, acknowledged: Some(acknowledged) })
}

/// Returns the acknowledged writes that are not provably lost. A write is lost if its key is missing or all replicas
/// have an older value.
fn held(guests: &[(Peer, &Guest)], acknowledged: &[Acknowledged]) -> Option<SortedSet<WriteId>> {
    let held: SortedMap<Option<Key>, Vec<Value>> = Guest::held(guests)?.into_iter().collect();
    let ended: SortedMap<&Value, Time> = acknowledged.iter().map(|own| (&own.value, own.at)).collect();
    // Timestamps come from different nodes' clocks, so allow a margin of 2% plus 100 ms.
    let is_before = |one: Time, other: Time| one.0 + one.0 / 50 + Span::ms(100).0 < other.0;
    let is_there = |own: &&Acknowledged| match held.get(&own.key) {
        None => false,
        Some(values) => {
            !values.iter().all(|value| ended.get(value).is_some_and(|at| is_before(*at, own.asked)))
        }
    };
    Some(acknowledged.iter().filter(is_there).map(|own| own.write).collect())
}
