//! Chain configuration, messages and timers of chain replication.

use std::fmt::{self, Debug, Formatter};
use std::sync::Arc;

use sim_core::{PayloadItem, Peer, RequestId, Time};

use crate::kit::replicated_log::{Entry, Position};
use crate::kit::wal::codec::{Reader, Writer};

/// The chain's membership and server order, as decided by the master.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ChainConfiguration {
    /// Configuration number, starting at 1.
    pub epoch: u64,
    /// Servers from the head to the tail.
    pub servers: Vec<Peer>,
    /// The joining server, which copies the tail's state to become the next tail.
    pub newcomer: Option<Peer>,
}

impl ChainConfiguration {
    /// Returns the first server, which accepts updates.
    #[must_use]
    pub fn head(&self) -> Option<Peer> {
        self.servers.first().copied()
    }

    /// Returns the last server, which serves reads and replies to clients.
    #[must_use]
    pub fn tail(&self) -> Option<Peer> {
        self.servers.last().copied()
    }

    /// Iterates over the servers from head to tail, followed by the joining server.
    pub fn all_servers(&self) -> impl Iterator<Item = Peer> {
        self.servers.iter().copied().chain(self.newcomer)
    }

    /// Returns the server from which `server` receives updates.
    #[must_use]
    pub fn predecessor(&self, server: Peer) -> Option<Peer> {
        self.all_servers()
            .zip(self.all_servers().skip(1))
            .find(|(_, next)| *next == server)
            .map(|(peer, _)| peer)
    }

    /// Returns the server to which `server` forwards updates.
    #[must_use]
    pub fn successor(&self, server: Peer) -> Option<Peer> {
        self.all_servers().skip_while(|peer| *peer != server).nth(1)
    }

    /// Returns a server's role in the chain, such as `head`, `tail` or `spare`.
    #[must_use]
    pub fn role(&self, server: Peer) -> &'static str {
        match self.servers.iter().position(|peer| *peer == server) {
            Some(0) if self.servers.len() == 1 => "single",
            Some(0) => "head",
            Some(position) if position + 1 == self.servers.len() => "tail",
            Some(_) => "middle",
            None if self.newcomer == Some(server) => "newcomer",
            None => "spare",
        }
    }

    /// Encodes this configuration as a disk record.
    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        let mut writer = Writer(out);
        // Other records start with a log index, which is never 0, so a leading 0 marks a configuration record.
        writer.number(0);
        writer.number(self.epoch);
        self.servers.iter().for_each(|server| writer.number(server.index() as u64));
    }

    /// Decodes a configuration from a disk record, or returns `None` for any other record. The joining server is not
    /// stored.
    pub(super) fn decode(record: &[u8]) -> Option<ChainConfiguration> {
        let mut reader = Reader(record);
        reader.number().filter(|index| *index == 0)?;
        let mut order = ChainConfiguration { epoch: reader.number()?, ..ChainConfiguration::default() };
        while !reader.is_empty() {
            order.servers.push(Peer::node(u32::try_from(reader.number()?).ok()?));
        }
        Some(order)
    }
}

/// An update that is being forwarded along the chain.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Update {
    /// The entry that each server appends to its log.
    pub entry: Arc<Entry>,
    /// The client request to which the tail must reply; `None` if the tail has already replied.
    pub id: Option<RequestId>,
}

/// Messages of chain replication.
#[derive(Clone, PartialEq, Hash)]
pub enum Message {
    /// A server's heartbeat to the master.
    Report {
        /// The server's boot count, starting at 1.
        life: u32,
        /// Epoch of the server's current chain configuration.
        epoch: u64,
        /// Send time on the server's clock.
        sent: Time,
        /// Whether the sender is the tail and is ready to hand over: the joining server has caught up, and the tail has
        /// stopped replying to clients.
        is_copied: bool,
    },
    /// The master sends a server the chain configuration.
    Order {
        /// The current chain configuration.
        order: Arc<ChainConfiguration>,
        /// Boot count of the receiving server, as known to the master. The server ignores the message if it has
        /// restarted since.
        life: u32,
        /// Send time of the heartbeat to which this message replies. The read lease starts at this time.
        sent: Option<Time>,
    },
    /// A server requests its missing updates from its predecessor.
    Connect {
        /// Epoch of the sender's chain configuration.
        epoch: u64,
        /// Last position of each epoch in the sender's log.
        history: Vec<Position>,
    },
    /// Reply to `Connect`: both logs match up to `index`. The missing updates follow.
    Connected {
        /// Epoch of the sender's chain configuration.
        epoch: u64,
        /// Length of the common log prefix.
        index: u64,
    },
    /// Updates for the successor.
    Forward {
        /// Epoch of the sender's chain configuration.
        epoch: u64,
        /// Log index that precedes the first update.
        after: u64,
        /// Consecutive updates, in log order.
        updates: Vec<Update>,
    },
    /// Acknowledges that the tail has processed all updates up to `index`, or that a joining server has copied them.
    Ack {
        /// Epoch of the sender's chain configuration.
        epoch: u64,
        /// Highest acknowledged log index.
        index: u64,
    },
}

/// Timers of chain replication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// A server sends its next heartbeat, or the master checks for failed servers.
    Heartbeat,
    /// The processing time of a server's current task has elapsed.
    Work,
}

impl Message {
    /// Names of all message kinds.
    pub(super) const KINDS: &'static [&'static str] =
        &["report", "order", "connect", "connected", "forward", "ack"];

    /// Returns the name of the message kind.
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

    /// Passes each client value in this message to the callback.
    pub fn carries(&self, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        if let Message::Forward { updates, .. } = self {
            let commands = updates.iter().filter_map(|update| update.entry.command.as_ref());
            commands.for_each(|command| command.carries(visit));
        }
    }

    /// Returns the message's size on the wire, in bytes.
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
    /// Formats the message on one line: `forward e2 after 7 [write x1 235]`.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let list = |servers: &[Peer]| servers.iter().map(Peer::to_string).collect::<Vec<_>>().join(" → ");
        match self {
            Message::Report { epoch, is_copied, .. } => {
                write!(f, "report e{epoch}{}", if *is_copied { ", the newcomer has everything" } else { "" })
            }
            Message::Order { order, .. } => {
                write!(f, "order e{}: {}", order.epoch, list(&order.servers))?;
                order.newcomer.map_or(Ok(()), |newcomer| write!(f, ", newcomer {newcomer}"))
            }
            Message::Connect { epoch, history } => {
                let history: Vec<String> = history.iter().map(ToString::to_string).collect();
                write!(f, "connect e{epoch}, has [{}]", history.join(", "))
            }
            Message::Connected { epoch, index } => write!(f, "connected e{epoch}, equal up to {index}"),
            Message::Forward { epoch, after, updates } => {
                let updates: Vec<String> = updates.iter().map(|update| update.entry.to_string()).collect();
                write!(f, "forward e{epoch} after {after} [{}]", updates.join(", "))
            }
            Message::Ack { epoch, index } => write!(f, "ack e{epoch} up to {index}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Peer;

    use super::ChainConfiguration;

    #[test]
    fn each_server_has_its_place() {
        let node = Peer::node;
        let order = ChainConfiguration {
            epoch: 300,
            servers: vec![node(2), node(0), node(1)],
            newcomer: Some(node(3)),
        };
        let positions = [("middle", Some(2), Some(1)), ("tail", Some(0), Some(3)), ("head", None, Some(0))];
        for (server, (role, predecessor, successor)) in (0..).map(node).zip(positions) {
            let found = (order.role(server), order.predecessor(server), order.successor(server));
            assert_eq!(found, (role, predecessor.map(node), successor.map(node)));
        }
        assert_eq!((order.role(node(3)), order.successor(node(3))), ("newcomer", None));
        assert_eq!(
            (order.role(node(4)), order.predecessor(node(4)), order.successor(node(4))),
            ("spare", None, None)
        );
        let mut bytes = Vec::new();
        order.encode(&mut bytes);
        assert_eq!(ChainConfiguration::decode(&bytes), Some(ChainConfiguration { newcomer: None, ..order }));
    }
}
