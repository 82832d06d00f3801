//! Messages between CRDT replicas.

use std::fmt;

use sim_core::PayloadItem;
use sim_core::records::debug_format::humanize;

use super::state::Objects;
use crate::epidemic::gossip::plumtree::message::Message as Told;

/// A message between CRDT replicas.
#[derive(Clone, Hash)]
pub enum Message {
    /// The sender's whole state. In delta mode, the receiver replies with an `Ack` for `upto`.
    State {
        /// All of the sender's objects.
        objects: Objects,
        /// Sequence number of the sender's next delta; `None` unless in delta mode.
        upto: Option<u64>,
    },
    /// The deltas that the receiver has not acknowledged.
    Delta {
        /// The join of the deltas.
        objects: Objects,
        /// Sequence number of the sender's next delta.
        upto: u64,
    },
    /// Acknowledges that the sender has durably stored all of the receiver's deltas below `upto`.
    Ack {
        /// First sequence number that this acknowledgement does not cover.
        upto: u64,
    },
    /// Deltas that the sender is spreading as rumors.
    Rumor {
        /// The join of the deltas.
        objects: Objects,
        /// The sender's IDs for these rumors.
        numbers: Vec<u64>,
    },
    /// Reply to `Rumor`: whether the rumors were already known.
    Told {
        /// The rumor IDs from the `Rumor` message.
        numbers: Vec<u64>,
        /// Whether all of the rumors were already known.
        knew: bool,
    },
    /// Merkle subtree hashes for the receiver to compare. The first field is a message ID for detecting duplicates.
    Hashes(u64, Vec<(u32, u64)>),
    /// The objects in the Merkle leaves where two replicas differ.
    Leaves {
        /// Message ID for detecting duplicates.
        number: u64,
        /// The sender's objects in these leaves.
        objects: Objects,
        /// IDs of the leaves that differ.
        leaves: Vec<u32>,
        /// Whether the receiver should reply with its own objects for these leaves.
        asks: bool,
    },
    /// A message of the broadcast tree.
    Tree {
        /// The wrapped Plumtree message.
        message: Told,
        /// The delta, if the message carries a payload.
        objects: Option<Objects>,
    },
}

impl Message {
    /// Passes each client value in this message to the callback.
    pub fn carries(&self, visit: &mut dyn FnMut(PayloadItem<'_>)) {
        let objects = match self {
            Message::State { objects, .. }
            | Message::Delta { objects, .. }
            | Message::Rumor { objects, .. }
            | Message::Leaves { objects, .. }
            | Message::Tree { objects: Some(objects), .. } => objects,
            _ => return,
        };
        objects.states.values().for_each(|state| visit(PayloadItem::Value(&state.value())));
    }

    /// Returns the message's size on the wire, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u32 {
        match self {
            Message::State { objects, .. } | Message::Delta { objects, .. } => {
                objects.bytes().saturating_add(16)
            }
            Message::Rumor { objects, numbers } => {
                objects.bytes().saturating_add(16 + 8 * numbers.len() as u32)
            }
            Message::Leaves { objects, leaves, .. } => {
                objects.bytes().saturating_add(16 + 4 * leaves.len() as u32)
            }
            Message::Told { numbers, .. } => 16 + 8 * numbers.len() as u32,
            Message::Hashes(_, hashes) => 16 + 12 * hashes.len() as u32,
            Message::Ack { .. } => 16,
            Message::Tree { message, objects } => {
                let payload_bytes = objects.as_ref().map_or(0, Objects::bytes);
                payload_bytes.saturating_add(message.bytes())
            }
        }
    }

    /// Returns the name of the message kind.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Message::State { .. } => "state",
            Message::Delta { .. } => "delta",
            Message::Ack { .. } => "ack",
            Message::Rumor { .. } => "rumor",
            Message::Told { .. } => "told",
            Message::Hashes(..) => "hashes",
            Message::Leaves { .. } => "leaves",
            Message::Tree { message, .. } => message.kind(),
        }
    }
}

impl fmt::Debug for Message {
    /// Formats the message and its values on one line: `delta x0: 35, x4: [3, 5]`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = self.kind();
        let objects = match self {
            Message::Ack { upto } => return write!(f, "{kind} up to {upto}"),
            Message::Told { numbers, knew } => {
                let knew = if *knew { "known" } else { "news" };
                return write!(f, "{kind} {numbers:?}: {knew}");
            }
            Message::Hashes(_, hashes) => return write!(f, "{kind}: {}", hashes.len()),
            Message::Tree { message, objects: None } => return write!(f, "{}", humanize(message)),
            Message::State { objects, .. }
            | Message::Delta { objects, .. }
            | Message::Rumor { objects, .. }
            | Message::Leaves { objects, .. }
            | Message::Tree { objects: Some(objects), .. } => objects,
        };
        f.write_str(kind)?;
        for (index, (key, state)) in objects.states.iter().enumerate() {
            let comma = if index == 0 { "" } else { "," };
            match key {
                Some(key) => write!(f, "{comma} x{key}: {}", state.value())?,
                None => write!(f, "{comma} {}", state.value())?,
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Call, Key, Peer, Value};

    use super::Message;
    use crate::epidemic::crdt::config::Kind;
    use crate::epidemic::crdt::lattice::Author;
    use crate::epidemic::crdt::state::{Objects, State};

    #[test]
    fn messages_show_values() {
        let author = Author { node: Peer::node(0), wall: 1 };
        let state = |kind, call| State::new(kind).delta(&call, author).expect("an update");
        let states = [
            (Some(Key(0)), state(Kind::GCounter, Call::Add(35))),
            (Some(Key(4)), state(Kind::OrSet, Call::Insert(Value::Int(3)))),
        ];
        let delta = Message::Delta { objects: Objects { states: states.into() }, upto: 9 };
        assert_eq!(format!("{delta:?}"), "delta x0: 35, x4: [3]");
        assert_eq!(format!("{:?}", Message::Ack { upto: 9 }), "ack up to 9");
    }
}
