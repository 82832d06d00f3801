//! The order of the chain, messages and timers.

use std::fmt::{self, Debug, Formatter};
use std::sync::Arc;

use sim_core::carried::Carried;
use sim_core::lists::CollectVec as _;
use sim_core::node::RequestId;
use sim_core::peer::Peer;
use sim_core::time::Time;

use crate::kit::replicated_log::{Entry, Position};
use crate::wal::bytes::{Reader, Writer};

/// The chain as the master sets it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Order {
    /// Number of the order, from 1 up.
    pub epoch: u64,
    /// Servers from the head to the tail.
    pub servers: Vec<Peer>,
    /// Server that copies the state of the tail, to become the next tail.
    pub newcomer: Option<Peer>,
}

impl Order {
    /// The server that takes updates.
    #[must_use]
    pub fn head(&self) -> Option<Peer> {
        self.servers.first().copied()
    }

    /// The server that answers.
    #[must_use]
    pub fn tail(&self) -> Option<Peer> {
        self.servers.last().copied()
    }

    /// All servers in turn, the newcomer behind the tail.
    pub fn line(&self) -> impl Iterator<Item = Peer> {
        self.servers.iter().copied().chain(self.newcomer)
    }

    /// The server from which this one gets updates.
    #[must_use]
    pub fn predecessor(&self, server: Peer) -> Option<Peer> {
        self.line().zip(self.line().skip(1)).find(|(_, next)| *next == server).map(|(own, _)| own)
    }

    /// The server to which this one sends updates.
    #[must_use]
    pub fn successor(&self, server: Peer) -> Option<Peer> {
        self.line().skip_while(|own| *own != server).nth(1)
    }

    /// The place of a server in the chain, in a word.
    #[must_use]
    pub fn role(&self, server: Peer) -> &'static str {
        match self.servers.iter().position(|own| *own == server) {
            Some(0) if self.servers.len() == 1 => "single",
            Some(0) => "head",
            Some(place) if place + 1 == self.servers.len() => "tail",
            Some(_) => "middle",
            None if self.newcomer == Some(server) => "newcomer",
            None => "spare",
        }
    }

    /// Writes the record of this order.
    pub(super) fn write(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        // No entry of a log has this index.
        writer.number(0);
        writer.number(self.epoch);
        self.servers.iter().for_each(|server| writer.number(server.index() as u64));
    }

    /// The order of a record on disk, without its newcomer; `None` if it is something else.
    pub(super) fn read(record: &[u8]) -> Option<Order> {
        let mut reader = Reader(record);
        reader.number().filter(|index| *index == 0)?;
        let mut order = Order { epoch: reader.number()?, ..Order::default() };
        while !reader.is_empty() {
            order.servers.push(Peer::node(u32::try_from(reader.number()?).ok()?));
        }
        Some(order)
    }
}

/// An update on its way along the chain.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Update {
    /// What each server writes to its log.
    pub entry: Arc<Entry>,
    /// The request that the tail answers, unless that has been done.
    pub id: Option<RequestId>,
}

/// Messages of a chain.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// A server reports to the master.
    Report {
        /// Life of the server, from 1 up.
        life: u32,
        /// Epoch of the order that it follows.
        epoch: u64,
        /// Time on its clock.
        sent: Time,
        /// As the tail: the newcomer has everything, and this server answers no more.
        is_copied: bool,
    },
    /// The master tells a server the order.
    Order {
        /// The order.
        order: Arc<Order>,
        /// Life of the server that it is for.
        life: u32,
        /// Time in the report that this one answers.
        sent: Option<Time>,
    },
    /// A server asks its predecessor for everything that it lacks.
    Connect {
        /// Epoch of the order.
        epoch: u64,
        /// Last position of each epoch in its log.
        history: Vec<Position>,
    },
    /// The logs of a server and its predecessor are equal up to here. Updates follow.
    Connected {
        /// Epoch of the order.
        epoch: u64,
        /// Number of entries.
        index: u64,
    },
    /// Updates for the successor.
    Forward {
        /// Epoch of the order.
        epoch: u64,
        /// Number of entries before the first of them.
        after: u64,
        /// The updates.
        updates: Vec<Update>,
    },
    /// The tail has processed the updates up to here; from a newcomer: it has copied them.
    Ack {
        /// Epoch of the order.
        epoch: u64,
        /// Number of entries.
        index: u64,
    },
}

/// Timers of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// The next report is due, or the master's next look at the servers.
    Heartbeat,
    /// A server has finished a piece of work.
    Work,
}

impl Message {
    /// Names of all kinds.
    pub(super) const KINDS: &'static [&'static str] =
        &["report", "order", "connect", "connected", "forward", "ack"];

    /// The name of its kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Report { .. } => "report",
            Message::Order { .. } => "order",
            Message::Connect { .. } => "connect",
            Message::Connected { .. } => "connected",
            Message::Forward { .. } => "forward",
            Message::Ack { .. } => "ack",
        }
    }

    /// The values of clients in it.
    pub fn carries(&self, tell: &mut dyn FnMut(Carried<'_>)) {
        if let Message::Forward { updates, .. } = self {
            let commands = updates.iter().filter_map(|update| update.entry.command.as_ref());
            commands.for_each(|command| command.carries(tell));
        }
    }

    /// Its size on the wire.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        32 + match self {
            Message::Forward { updates, .. } => updates.iter().map(|update| 16 + update.entry.bytes()).sum(),
            Message::Connect { history, .. } => 16 * history.len() as u32,
            Message::Order { order, .. } => 4 * order.servers.len() as u32,
            _ => 16,
        }
    }
}

impl Debug for Message {
    /// One line: `forward e2 after 7 [write x1 235]`.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let list = |servers: &[Peer]| servers.iter().map(Peer::to_string).collect_vec().join(" → ");
        match self {
            Message::Report { epoch, is_copied, .. } => {
                write!(f, "report e{epoch}{}", if *is_copied { ", the newcomer has everything" } else { "" })
            }
            Message::Order { order, .. } => {
                write!(f, "order e{}: {}", order.epoch, list(&order.servers))?;
                order.newcomer.map_or(Ok(()), |newcomer| write!(f, ", newcomer {newcomer}"))
            }
            Message::Connect { epoch, history } => {
                let history: Vec<String> = history.iter().map(ToString::to_string).collect_vec();
                write!(f, "connect e{epoch}, has [{}]", history.join(", "))
            }
            Message::Connected { epoch, index } => write!(f, "connected e{epoch}, equal up to {index}"),
            Message::Forward { epoch, after, updates } => {
                let updates: Vec<String> =
                    updates.iter().map(|update| update.entry.to_string()).collect_vec();
                write!(f, "forward e{epoch} after {after} [{}]", updates.join(", "))
            }
            Message::Ack { epoch, index } => write!(f, "ack e{epoch} up to {index}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Order;
    use sim_core::peer::Peer;

    #[test]
    fn each_server_has_its_place() {
        let node = Peer::node;
        let order = Order { epoch: 300, servers: vec![node(2), node(0), node(1)], newcomer: Some(node(3)) };
        let places = [("middle", Some(2), Some(1)), ("tail", Some(0), Some(3)), ("head", None, Some(0))];
        for (server, (role, predecessor, successor)) in (0..).map(node).zip(places) {
            let found = (order.role(server), order.predecessor(server), order.successor(server));
            assert_eq!(found, (role, predecessor.map(node), successor.map(node)));
        }
        assert_eq!((order.role(node(3)), order.successor(node(3))), ("newcomer", None));
        assert_eq!(
            (order.role(node(4)), order.predecessor(node(4)), order.successor(node(4))),
            ("spare", None, None)
        );
        let mut bytes = Vec::new();
        order.write(&mut bytes);
        assert_eq!(Order::read(&bytes), Some(Order { newcomer: None, ..order }));
    }
}
