//! Finds the requests that have changed something by the end of a run. An error in reply to one of them is not definite.

use std::sync::Arc;

use super::ServiceNode;
use crate::services::plan::{PartKind, Plan};

/// Returns the requests with a write, a published message, or an effect that nothing has undone. They are in no order, and
/// may repeat.
pub(crate) fn requests<'n>(nodes: impl Iterator<Item = &'n ServiceNode>) -> Vec<u64> {
    // Each of `cluster.versions` has its own plan.
    let mut plans: Vec<&Arc<Plan>> = Vec::new();
    for plan in nodes.filter_map(|node| node.plan.as_ref()) {
        if !plans.iter().any(|known| Arc::ptr_eq(known, plan)) {
            plans.push(plan);
        }
    }
    let mut requests = Vec::new();
    for part in plans.into_iter().flat_map(|plan| &plan.parts) {
        match (&part.kind, &part.topic) {
            (PartKind::Service(_, program), _) => {
                requests.extend(program.ledger.requests());
                requests.extend(program.transactions.external.lock().effects.requests());
            }
            (PartKind::Store(db), _) => requests.extend(db.writes().applied()),
            (_, Some(topic)) => requests.extend(topic.publishers().iter()),
            _ => {}
        }
    }
    requests
}
