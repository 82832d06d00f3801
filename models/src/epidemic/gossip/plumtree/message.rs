//! Messages and timers of Plumtree and HyParView.

use std::hash::{Hash, Hasher};

/// Timers of a Plumtree node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Timer {
    /// Time to join the overlay.
    Join,
    /// Time to send keep-alives and drop suspected neighbours.
    Keepalive,
    /// Time to shuffle passive views with a peer.
    Shuffle,
    /// Time to originate the next broadcast.
    Broadcast,
    /// The announced payload with this ID has not arrived in time.
    Missing(u64),
}

/// The hop count in an announcement. `None` unless tree optimisation is enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Hops(pub Option<u16>);

impl Hash for Hops {
    /// Hashes nothing for `None`, so an absent hop count does not affect the run's fingerprint.
    fn hash<H: Hasher>(&self, state: &mut H) {
        if let Some(hops) = self.0 {
            hops.hash(state);
        }
    }
}

/// Messages of Plumtree and HyParView.
#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// A new node asks a contact node to add it to the overlay.
    Join,
    /// One step of a new node's random walk: (new node, remaining steps, message ID for detecting duplicates).
    ForwardJoin(u32, u8, u64),
    /// Asks the receiver to become a neighbour. `true` means high priority: the receiver must accept.
    Neighbor(bool),
    /// Confirms that the sender has added the receiver as a neighbour.
    Accept,
    /// Rejects a `Neighbor` request because the sender's active view is full.
    Refuse,
    /// Notifies the receiver that the sender no longer has it as a neighbour.
    Disconnect,
    /// One step of a shuffle's random walk: (origin, peers for the passive view, remaining steps, message ID for
    /// detecting duplicates).
    Shuffle(u32, Vec<u32>, u8, u64),
    /// Reply to `Shuffle`: a sample of the sender's passive view.
    ShuffleReply(Vec<u32>),
    /// A heartbeat with its sequence number.
    Keepalive(u64),
    /// A broadcast payload: (ID, hops travelled, size in bytes).
    Payload(u64, u16, u32),
    /// Announces a payload by ID, with the hop count that the payload would have if fetched from the sender.
    IHave(u64, Hops),
    /// Requests this payload, and makes the link eager: the receiver should send future payloads in full instead of
    /// announcing them.
    Graft(u64),
    /// Makes the link lazy: the receiver should send announcements instead of payloads.
    Prune,
    /// Makes the link eager, like `Graft`, but requests no payload.
    Link,
}

impl Message {
    /// Returns the message's size on the wire, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        match self {
            Message::Shuffle(_, peers, ..) | Message::ShuffleReply(peers) => 24 + 6 * peers.len() as u32,
            Message::Payload(_, _, bytes) => 24 + bytes,
            _ => 24,
        }
    }

    /// Returns the name of the message kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::Payload(..) => "payload",
            Message::IHave(..) => "ihave",
            Message::Graft(_) | Message::Link => "graft",
            Message::Prune => "prune",
            Message::Keepalive(_) => "keepalive",
            _ => "membership",
        }
    }
}
