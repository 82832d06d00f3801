//! Tells the network which connection carries each message, and for which user it travels.

use sim_core::__private::Transit;
use sim_core::Peer;

use crate::services::messages::address::{FIRST_PROXY_PORT, Port, process_of};
use crate::services::messages::{DbCall, Message};
use crate::services::plan::{Part, PartKind, Plan};

/// A connection between two nodes, in one direction.
#[derive(Hash)]
enum Connection {
    /// One that the sender keeps, or else the receiver.
    Pooled(Port, Direction),
    /// One of a proxy, by its port.
    Proxied(u16, Direction),
    /// One for a single attempt, which the caller may cancel: (edge, attempt).
    OfAttempt(u16, u64),
    /// The one between two guests of a broker: (topic, sender, receiver).
    OfGuests(u16, u32, u32),
    /// The one between two nodes of a database.
    OfStore,
}

#[derive(Hash)]
enum Direction {
    ToCallee,
    ToCaller,
}

impl Part {
    /// Returns whether the order of some of this part's messages matters.
    pub(super) fn keeps_order(&self) -> bool {
        self.is_proxy()
            || self.edges.iter().any(|edge| edge.spec.cancels || edge.pool.is_some())
            || self.cluster().is_some()
            || self.has_lasting_connections()
    }

    /// Returns whether this part is a database or a broker whose nodes notice the end of a connection.
    pub(super) fn has_lasting_connections(&self) -> bool {
        match &self.kind {
            PartKind::Store(db) => db.has_connections,
            _ => self.cluster().is_some_and(|cluster| cluster.has_connections),
        }
    }
}

pub(super) fn of(plan: &Plan, from: Peer, message: &Message) -> Transit {
    let process = match *message {
        Message::Call { baggage, .. } => Some(process_of(baggage.request)),
        Message::Return { process, .. } => process,
        _ => None,
    };
    Transit { connection: connection(plan, from, message).map(Connection::number), process }
}

fn connection(plan: &Plan, from: Peer, message: &Message) -> Option<Connection> {
    Some(match *message {
        Message::Call { port: Some(port), .. }
        | Message::Cancel { port: Some(port), .. }
        | Message::Open { port }
        | Message::Ping { port }
        | Message::Close { port } => Connection::Pooled(port, Direction::ToCallee),
        Message::Return { port: Some(port), .. }
        | Message::Opened { port, .. }
        | Message::GoAway { port }
        | Message::Pong { port } => Connection::Pooled(port, Direction::ToCaller),
        Message::Call { edge, .. } | Message::Cancel { edge, .. } if edge >= FIRST_PROXY_PORT => {
            Connection::Proxied(edge, Direction::ToCallee)
        }
        Message::Return { edge, .. } | Message::Closed { edge } if edge >= FIRST_PROXY_PORT => {
            Connection::Proxied(edge, Direction::ToCaller)
        }
        Message::Call { edge, attempt, .. } | Message::Cancel { edge, attempt, .. } => {
            let cancels = plan.part_of(from).edges.get(usize::from(edge))?.spec.cancels;
            return cancels.then_some(Connection::OfAttempt(edge, attempt));
        }
        Message::Ask(DbCall { edge, attempt, .. }) | Message::Unask { edge, attempt, .. } => {
            Connection::OfAttempt(edge, attempt)
        }
        Message::Broker(ref envelope) => Connection::OfGuests(envelope.topic, envelope.from, envelope.to),
        Message::Mail(_) if plan.part_of(from).has_lasting_connections() => Connection::OfStore,
        _ => return None,
    })
}

impl Connection {
    fn number(self) -> u64 {
        sim_core::__private::content_hash(&self)
    }
}
