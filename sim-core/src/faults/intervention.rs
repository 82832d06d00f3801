//! Interventions: targeted edits to a run, such as dropping one message, firing a timer early or reseeding one node.
//!
//! An intervention identifies a message by its count on one link, such as the n-th `append` from n0 to n2. Unrelated
//! edits to the scenario therefore do not change its target. [`World::change`](crate::World::change) applies
//! interventions.

use std::fmt;

use crate::types::config_error::{ConfigError, InvalidSetting};
use crate::types::peer::Peer;
use crate::types::vocabulary::ANY_KIND;
use serde::{Deserialize, Serialize};

use crate::faults::target::{Names, unknown_name_error};
use crate::types::describe::Describe;
use crate::types::time::SimDuration;

/// A targeted edit to a run, such as dropping one message. To inject a fault at a fixed time, use `faults` instead.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Change {
    /// Drop one message.
    Drop {
        /// Sender: a node or a client.
        from: String,
        /// Receiver: a node or a client.
        to: String,
        /// Kind of message. Clients send `request` and receive `reply`.
        kind: String,
        /// Which message of this kind on this link, counting from 1. Default: 1.
        #[serde(default = "first")]
        number: u64,
    },
    /// Delay one message.
    Delay {
        /// Sender: a node or a client.
        from: String,
        /// Receiver: a node or a client.
        to: String,
        /// Kind of message. Clients send `request` and receive `reply`.
        kind: String,
        /// Which message of this kind on this link, counting from 1. Default: 1.
        #[serde(default = "first")]
        number: u64,
        /// Extra latency.
        by: SimDuration,
    },
    /// Deliver one message with a fixed latency instead of a random one.
    Deliver {
        /// Sender: a node or a client.
        from: String,
        /// Receiver: a node or a client.
        to: String,
        /// Kind of message. Clients send `request` and receive `reply`.
        kind: String,
        /// Which message of this kind on this link, counting from 1. Default: 1.
        #[serde(default = "first")]
        number: u64,
        /// Time from sending to delivery.
        after: SimDuration,
    },
    /// Deliver one message between nodes twice.
    Duplicate {
        /// Name of the sending node.
        from: String,
        /// Name of the receiving node.
        to: String,
        /// Kind of message.
        kind: String,
        /// Which message of this kind on this link, counting from 1. Default: 1.
        #[serde(default = "first")]
        number: u64,
        /// Time between the two deliveries. Default: 0.
        #[serde(default)]
        after: SimDuration,
    },
    /// Use a different random seed for one node, link, client or fault.
    Reseed {
        /// Entity to reseed. The random draws of all other entities are unchanged.
        entity: Entity,
        /// Time from which the new seed applies. Default: 0.
        #[serde(default)]
        from: SimDuration,
        /// The new seed.
        seed: u64,
    },
    /// End a fault early: a crashed node restarts, a partition heals.
    End {
        /// The fault's `id` or, if it has none, its index in `faults`, from 0.
        fault: u32,
        /// Time at which the fault ends.
        at: SimDuration,
    },
    /// Fire a node's next timer early, for example to make a Raft follower start an election.
    Timeout {
        /// Name of the node.
        node: String,
        /// Time at which the timer fires.
        at: SimDuration,
    },
}

/// A part of the simulation that has its own random stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Entity {
    /// A node. Its stream decides election timeouts, gossip targets, service times and sync times.
    Node(String),
    /// A directed link, by sender and receiver. Its stream decides the latency and loss of messages.
    Link(String, String),
    /// A client. Its stream decides operations, arrival times and retries.
    Client(String),
    /// A fault, by its `id` or, if it has none, its index from 0. Its stream decides the fault's times, targets and
    /// durations.
    Fault(u32),
    /// All nodes, links, clients and faults.
    All,
}

impl Entity {
    /// Returns the entity's name as shown in run records.
    pub(crate) fn label(&self) -> String {
        match self {
            Entity::Node(name) | Entity::Client(name) => name.clone(),
            Entity::Link(from, to) => format!("the link from {from} to {to}"),
            Entity::Fault(id) => format!("fault line {id}"),
            Entity::All => "everything".into(),
        }
    }
}

fn first() -> u64 {
    1
}

impl fmt::Display for Change {
    /// Formats as, for example, `Drop append 3 from n0 to n2`, meaning the third `append` on that link.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Change::Drop { from, to, kind, number } | Change::Duplicate { from, to, kind, number, .. } => {
                write!(f, "{} {kind} {number} from {from} to {to}", self.name())
            }
            Change::Delay { from, to, kind, number, by } => {
                write!(f, "Delay {kind} {number} from {from} to {to} by {by}")
            }
            Change::Deliver { from, to, kind, number, after } => {
                write!(f, "Deliver {kind} {number} from {from} to {to} after {after}")
            }
            Change::Timeout { node, at } => write!(f, "Timeout of {node} at {at}"),
            Change::Reseed { entity, from, seed } => {
                write!(f, "Reseed {} from {from} on with seed {seed}", entity.label())
            }
            Change::End { fault, at } => write!(f, "End fault line {fault} at {at}"),
        }
    }
}

/// Identifies one message by sender, receiver, kind and sequence number.
pub(crate) type MessageSelector<'a> = (&'a str, &'a str, &'a str, u64);

impl Change {
    /// Returns the message that this intervention targets, if any.
    #[must_use]
    pub fn message(&self) -> Option<MessageSelector<'_>> {
        match self {
            Change::Drop { from, to, kind, number }
            | Change::Delay { from, to, kind, number, .. }
            | Change::Deliver { from, to, kind, number, .. }
            | Change::Duplicate { from, to, kind, number, .. } => Some((from, to, kind, *number)),
            Change::Reseed { .. } | Change::End { .. } | Change::Timeout { .. } => None,
        }
    }

    /// Returns the variant's name as shown in run records.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Change::Drop { .. } => "Drop",
            Change::Delay { .. } => "Delay",
            Change::Duplicate { .. } => "Duplicate",
            Change::Reseed { .. } => "Reseed",
            Change::End { .. } => "End",
            Change::Deliver { .. } => "Deliver",
            Change::Timeout { .. } => "Timeout",
        }
    }

    /// Validates the fields against the cluster's node names, its message kinds and the fault ids.
    ///
    /// # Errors
    /// Returns the first invalid field, the reason, and the valid names for that field.
    pub fn validate(&self, names: &Names, kinds: &[&str], faults: &[u32]) -> Result<(), InvalidSetting> {
        self.validate_message(names, kinds)?;
        let fault_line = |field, id: &u32| {
            let known: Vec<String> = faults.iter().map(u32::to_string).collect();
            let there_are = if known.is_empty() { "none".into() } else { known.join(", ") };
            Err(invalid(field, format!("there is no fault line {id}; there are {there_are}"), known))
        };
        let entity = match self {
            Change::End { fault, .. } if !faults.contains(fault) => return fault_line("fault", fault),
            Change::Timeout { node, .. } if names.node(node).is_none() => {
                return Err(invalid(
                    "node",
                    unknown_name_error("node", node, &names.nodes),
                    names.nodes.clone(),
                ));
            }
            Change::Reseed { entity, .. } => entity,
            _ => return Ok(()),
        };
        let wrong = |message: String, known: Vec<String>| Err(invalid("entity", message, known));
        match entity {
            Entity::Node(name) if names.node(name).is_none() => {
                wrong(unknown_name_error("node", name, &names.nodes), names.nodes.clone())
            }
            Entity::Link(from, to) => {
                let (from, to) = (peer(names, "entity", from)?, peer(names, "entity", to)?);
                if from == to || from.is_client() && to.is_client() {
                    return wrong("no link connects these two".into(), names.nodes.clone());
                }
                Ok(())
            }
            Entity::Client(name) if !names.peer(name).is_some_and(|peer| peer.is_client()) => {
                wrong(format!("there is no client \"{name}\"; clients are c0, c1 and so on"), Vec::new())
            }
            Entity::Fault(id) if !faults.contains(id) => fault_line("entity", id),
            _ => Ok(()),
        }
    }

    fn validate_message(&self, names: &Names, kinds: &[&str]) -> Result<(), InvalidSetting> {
        let Some((from, to, kind, number)) = self.message() else { return Ok(()) };
        let (sender, receiver) = (peer(names, "from", from)?, peer(names, "to", to)?);
        let known: Vec<String> = match (sender.is_client(), receiver.is_client()) {
            (true, true) => {
                return Err(invalid("to", "clients send messages to nodes only".into(), names.nodes.clone()));
            }
            (true, false) => vec!["request".into()],
            (false, true) => vec!["reply".into()],
            (false, false) => kinds.iter().map(|kind| (*kind).to_string()).collect(),
        };
        if sender == receiver {
            return Err(invalid("to", "no link leads from a node to itself".into(), names.nodes.clone()));
        }
        if !known.iter().any(|known_kind| known_kind == kind || known_kind == ANY_KIND) {
            return Err(invalid("kind", format!("{from} sends {to} no \"{kind}\" messages"), known));
        }
        if number == 0 {
            return Err(invalid("number", "messages are numbered from 1".into(), Vec::new()));
        }
        let by_connection = sender.is_client() || receiver.is_client();
        if by_connection && matches!(self, Change::Duplicate { .. }) {
            let reason = "a connection delivers requests and replies once; choose a message between nodes";
            return Err(invalid("kind", reason.into(), Vec::new()));
        }
        Ok(())
    }
}

fn invalid(field: &str, message: String, names: Vec<String>) -> InvalidSetting {
    InvalidSetting { error: ConfigError::new(field, message), names }
}

fn peer(names: &Names, field: &str, name: &str) -> Result<Peer, InvalidSetting> {
    let unknown =
        || invalid(field, unknown_name_error("node or client", name, &names.nodes), names.nodes.clone());
    names.peer(name).ok_or_else(unknown)
}
