//! Changes to a run: single messages and timers, and entities that draw from another seed.
//!
//! A change names its subject by the subject's own count, such as the n-th `append` from n0 to n2. It therefore means
//! the same after unrelated changes to the scenario. [`World::change`](crate::world::World::change) applies them.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::describe::Describe;
use crate::fault::target::{Names, unknown};
use crate::time::Span;

/// One change to a run. Faults at a fixed time are fault lines, not changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Change {
    /// Lose one message.
    Drop {
        /// Sender: a node or a client.
        from: String,
        /// Receiver: a node or a client.
        to: String,
        /// Kind of message. Clients send `request` and receive `reply`.
        kind: String,
        /// Number of the message among those of this kind on this link, from 1. Default: 1.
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
        /// Number of the message among those of this kind on this link, from 1. Default: 1.
        #[serde(default = "first")]
        number: u64,
        /// Extra latency.
        by: Span,
    },
    /// Deliver one message after this latency, instead of the one that its link draws.
    Deliver {
        /// Sender: a node or a client.
        from: String,
        /// Receiver: a node or a client.
        to: String,
        /// Kind of message. Clients send `request` and receive `reply`.
        kind: String,
        /// Number of the message among those of this kind on this link, from 1. Default: 1.
        #[serde(default = "first")]
        number: u64,
        /// Latency.
        after: Span,
    },
    /// Deliver one message between nodes twice.
    Duplicate {
        /// Sender.
        from: String,
        /// Receiver.
        to: String,
        /// Kind of message.
        kind: String,
        /// Number of the message among those of this kind on this link, from 1. Default: 1.
        #[serde(default = "first")]
        number: u64,
        /// Time between the two deliveries. Default: 0.
        #[serde(default)]
        after: Span,
    },
    /// Take the random draws of one entity from another seed.
    Reseed {
        /// Entity that draws anew. All others keep their draws.
        entity: Entity,
        /// Time from which the other seed applies. Default: 0.
        #[serde(default)]
        from: Span,
        /// The other seed.
        seed: u64,
    },
    /// End the faults of one fault line before their time: a crashed node boots, a partition heals.
    End {
        /// Fault line, by its `id` or, without one, its place from 0.
        fault: u32,
        /// Time at which its faults end.
        at: Span,
    },
    /// Fire the timer of a node that is due next, before its time. A Raft follower then stands for election.
    Timeout {
        /// The node.
        node: String,
        /// Time at which the timer fires.
        at: Span,
    },
}

/// An entity with random draws of its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Describe)]
#[serde(deny_unknown_fields)]
pub enum Entity {
    /// A node: election timeouts, gossip targets, service times, sync times.
    Node(String),
    /// A directed link, by sender and receiver: latency and loss of its messages.
    Link(String, String),
    /// A client: operations, arrival times and retries.
    Client(String),
    /// A fault line, by its `id` or, without one, its place from 0: times, targets and durations.
    Fault(u32),
    /// All of them.
    All,
}

impl Entity {
    /// The entity as records name it.
    pub(crate) fn words(&self) -> String {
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
    /// `Drop append 3 from n0 to n2`: the third message of this kind on the link.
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
                write!(f, "Reseed {} from {from} on with seed {seed}", entity.words())
            }
            Change::End { fault, at } => write!(f, "End fault line {fault} at {at}"),
        }
    }
}

/// A message as a change names it: sender, receiver, kind and number.
pub(crate) type Addressed<'a> = (&'a str, &'a str, &'a str, u64);

impl Change {
    /// The message that the change is about, if it is about one.
    pub(crate) fn message(&self) -> Option<Addressed<'_>> {
        match self {
            Change::Drop { from, to, kind, number }
            | Change::Delay { from, to, kind, number, .. }
            | Change::Deliver { from, to, kind, number, .. }
            | Change::Duplicate { from, to, kind, number, .. } => Some((from, to, kind, *number)),
            Change::Reseed { .. } | Change::End { .. } | Change::Timeout { .. } => None,
        }
    }

    /// Name of the change in records.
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

    /// Checks every field against the names of a cluster, the kinds of message that its nodes send, and the fault lines.
    ///
    /// # Errors
    /// The first invalid field, why it is invalid, and the names that are valid there.
    pub fn validate(
        &self,
        names: &Names,
        kinds: &[&str],
        faults: &[u32],
    ) -> Result<(), (&'static str, String, Vec<String>)> {
        let peer = |field, name: &str| match names.peer(name) {
            Some(peer) => Ok(peer),
            None => Err((field, unknown("node or client", name, &names.nodes), names.nodes.clone())),
        };
        if let Some((from, to, kind, number)) = self.message() {
            let (sender, receiver) = (peer("from", from)?, peer("to", to)?);
            let known: Vec<String> = match (sender.is_client(), receiver.is_client()) {
                (true, true) => {
                    return Err(("to", "clients send messages to nodes only".into(), names.nodes.clone()));
                }
                (true, false) => vec!["request".into()],
                (false, true) => vec!["reply".into()],
                (false, false) => kinds.iter().map(|kind| (*kind).to_string()).collect(),
            };
            if sender == receiver {
                return Err(("to", "no link leads from a node to itself".into(), names.nodes.clone()));
            }
            if !known.iter().any(|own| own == kind) {
                return Err(("kind", format!("{from} sends {to} no \"{kind}\" messages"), known));
            }
            if number == 0 {
                return Err(("number", "messages are numbered from 1".into(), Vec::new()));
            }
            let by_connection = sender.is_client() || receiver.is_client();
            if by_connection && matches!(self, Change::Duplicate { .. }) {
                let why = "a connection delivers requests and replies once; choose a message between nodes";
                return Err(("kind", why.into(), Vec::new()));
            }
        }
        let fault_line = |field, id: &u32| {
            let known: Vec<String> = faults.iter().map(u32::to_string).collect();
            let there_are = if known.is_empty() { "none".into() } else { known.join(", ") };
            Err((field, format!("there is no fault line {id}; there are {there_are}"), known))
        };
        let entity = match self {
            Change::End { fault, .. } if !faults.contains(fault) => return fault_line("fault", fault),
            Change::Timeout { node, .. } if names.node(node).is_none() => {
                return Err(("node", unknown("node", node, &names.nodes), names.nodes.clone()));
            }
            Change::Reseed { entity, .. } => entity,
            _ => return Ok(()),
        };
        let wrong = |message: String, known: Vec<String>| Err(("entity", message, known));
        match entity {
            Entity::Node(name) if names.node(name).is_none() => {
                wrong(unknown("node", name, &names.nodes), names.nodes.clone())
            }
            Entity::Link(from, to) => {
                let (from, to) = (peer("entity", from)?, peer("entity", to)?);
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
}
