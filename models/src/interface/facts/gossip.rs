//! Facts for the gossip diagrams. A model gets one of three diagrams:
//!
//! | diagram | required | optional |
//! |---|---|---|
//! | the spread of an update: who knows it, and who told whom | [`Knowledge`] | [`Rounds`] |
//! | the replicas that are equal | [`Digest`] | |
//! | who suspects whom, beside the truth | [`Beliefs`] | [`Probe`], [`Heartbeats`] |
//!
//! The player takes the cause of a change from the run. If a fact changes while a node handles a message, the node
//! learned it from that message's sender.

use serde::{Serialize, Serializer};
use sim_core::env::fingerprint::content_hash;
use sim_core::{Peer, SimDuration};

use super::Fact;

/// An update that the node knows. If there are several, show the one that the node created or received last. The
/// player remembers the earlier ones until the node crashes.
///
/// ```
/// use models::interface::StateView;
/// use models::interface::facts::Knowledge;
///
/// /// `copies` counts the messages that brought the rumor.
/// fn show(copies: u32, view: &mut StateView<'_>) {
///     if copies > 0 {
///         view.show(&Knowledge::new(0).duplicates(copies - 1).spreading(copies < 3));
///     }
/// }
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Knowledge {
    #[serde(serialize_with = "as_text")]
    #[cfg_attr(test, ts(as = "String"))]
    update: u64,
    duplicates: u32,
    is_spreading: bool,
}

/// The length of the rounds in which all nodes gossip together. Round `r` begins at `r` times the length.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Rounds {
    length_ns: u64,
}

/// A digest of the node's data, for models whose messages carry many updates at once.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Digest {
    #[serde(serialize_with = "as_text")]
    #[cfg_attr(test, ts(as = "String"))]
    hash: u64,
    summary: String,
}

/// The members that the node suspects or has declared dead. It considers all others alive.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Beliefs {
    suspects: Vec<u32>,
    dead: Vec<u32>,
    incarnation: u32,
}

/// The node's latest probe of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Probe {
    member: u32,
    stage: ProbeStage,
}

/// The progress of a [`Probe`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ProbeStage {
    /// The node waits for the member's ack.
    Sent,
    /// The ack is late. Messages to other members in the step that begins this stage ask them to probe too.
    Overdue,
    /// An ack has arrived, directly or through another member.
    Acknowledged,
}

/// The members whose heartbeats the node expects. Without this fact, a node has a belief about every member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Heartbeats {
    members: Vec<u32>,
    timeout_ns: Option<u64>,
}

impl Knowledge {
    /// Creates the fact for an update. All nodes must use the same number for it.
    #[must_use]
    pub fn new(update: u64) -> Knowledge {
        Knowledge { update, duplicates: 0, is_spreading: false }
    }

    /// Sets the number of messages that brought the update when the node knew it already. The count may wrap around.
    #[must_use]
    pub fn duplicates(self, duplicates: u32) -> Knowledge {
        Knowledge { duplicates, ..self }
    }

    /// Sets whether the node still passes the update on. Omit it if a node forwards each update only once.
    #[must_use]
    pub fn spreading(self, is_spreading: bool) -> Knowledge {
        Knowledge { is_spreading, ..self }
    }
}

impl Rounds {
    /// Creates the fact for rounds of this length.
    #[must_use]
    pub fn new(length: SimDuration) -> Rounds {
        Rounds { length_ns: length.0 }
    }
}

impl Digest {
    /// Creates the fact. Nodes with equal data must have the same `hash`. `summary` is a word or two, such as `7 keys`.
    #[must_use]
    pub fn new(hash: u64, summary: impl Into<String>) -> Digest {
        Digest { hash, summary: summary.into() }
    }
}

impl Beliefs {
    /// Creates the fact for a node that suspects these members.
    #[must_use]
    pub fn new(suspects: impl IntoIterator<Item = Peer>) -> Beliefs {
        Beliefs { suspects: indexes(suspects), dead: Vec::new(), incarnation: 0 }
    }

    /// Sets the members that the node has declared dead.
    #[must_use]
    pub fn dead(self, dead: impl IntoIterator<Item = Peer>) -> Beliefs {
        Beliefs { dead: indexes(dead), ..self }
    }

    /// Sets the node's own incarnation number, which it raises to refute an accusation.
    #[must_use]
    pub fn incarnation(self, incarnation: u32) -> Beliefs {
        Beliefs { incarnation, ..self }
    }
}

impl Probe {
    /// Creates the fact for a probe of `member`.
    #[must_use]
    pub fn new(member: Peer, stage: ProbeStage) -> Probe {
        Probe { member: member.raw(), stage }
    }
}

impl Heartbeats {
    /// Creates the fact for a node that expects heartbeats from these members.
    #[must_use]
    pub fn new(members: impl IntoIterator<Item = Peer>) -> Heartbeats {
        Heartbeats { members: indexes(members), timeout_ns: None }
    }

    /// Sets the silence after which the node suspects a member. Omit it if the detector has no fixed timeout.
    #[must_use]
    pub fn timeout(self, timeout: SimDuration) -> Heartbeats {
        Heartbeats { timeout_ns: Some(timeout.0), ..self }
    }
}

impl Fact for Knowledge {
    const KIND: &'static str = "gossip.knowledge";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Rounds {
    const KIND: &'static str = "gossip.rounds";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Digest {
    const KIND: &'static str = "gossip.digest";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Beliefs {
    const KIND: &'static str = "gossip.beliefs";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Probe {
    const KIND: &'static str = "gossip.probe";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Heartbeats {
    const KIND: &'static str = "gossip.heartbeats";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

fn indexes(nodes: impl IntoIterator<Item = Peer>) -> Vec<u32> {
    nodes.into_iter().map(Peer::raw).collect()
}

/// Writes a number as a string, because JavaScript's numbers have only 53 bits.
fn as_text<S: Serializer>(number: &u64, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(number)
}
