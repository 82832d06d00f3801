//! Filters out messages that cannot be meant for a node.
//!
//! Byzantine nodes cause these messages. A forged sender makes a server reply to a node that never called it, and a
//! replayed message reaches a different receiver.

use sim_core::Peer;

use crate::services::messages::Message;
use crate::services::plan::{Part, Plan};

/// Returns whether a node of `part` could legitimately receive `message` from `from`. Replies must come from the callee
/// of the edge, and database messages from the same database.
#[inline]
pub(in crate::services) fn is_plausible(plan: &Plan, part: &Part, from: Peer, message: &Message) -> bool {
    let is_from = |part: &Part| (part.first..part.first + part.count).contains(&(from.index() as u32));
    match *message {
        Message::Return { edge, .. }
        | Message::Connected { edge, .. }
        | Message::Health { edge, .. }
        | Message::Closed { edge } => {
            part.edges.get(usize::from(edge)).is_some_and(|edge| is_from(&plan.parts[usize::from(edge.to)]))
        }
        Message::Opened { port, .. } | Message::GoAway { port } | Message::Pong { port } => {
            usize::from(port.pool) < part.pools.len() && is_from(plan.callee_of_pool(part, port.pool))
        }
        Message::Ask(_) | Message::Unask { .. } | Message::Told { .. } | Message::Mail(_) => is_from(part),
        _ => true,
    }
}
