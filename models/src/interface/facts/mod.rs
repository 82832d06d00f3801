//! Facts that a model shows for the diagrams of the player's lecture view, with [`StateView::show`](crate::interface::StateView).
//!
//! The player chooses the diagram by the kinds of facts that the nodes show, so every model can have any diagram. A
//! fact holds until the node's next step that does not show it.

mod consensus;
mod gossip;
mod log;
mod quorum;
mod service;
mod service_parts;

use serde::Serialize;

pub use consensus::{
    Byzantine, ElectionTimer, Falsehood, FollowerProgress, Refusal, RefusalReason, ReplicatedEntry,
    ReplicatedLog, Tally, Vote,
};
pub use gossip::{Beliefs, Digest, Heartbeats, Knowledge, Probe, ProbeStage, Rounds};
pub use log::{ConsumerOffset, HeldTasks, PartitionLeader, PartitionReplica};
pub use quorum::{QuorumRound, QuorumSizes, ReplicaValue, SizeControl};
pub use service::{Dependency, HeldAttempts, Instance, Occupancy, OpenAttempt};
pub use service_parts::{HeldResource, PeriodicJob, TopicSubscription};

/// A part of a node's state that the player can draw. The types of this module implement it.
pub trait Fact: Serialize {
    /// The name under which the player finds facts of this type.
    #[doc(hidden)]
    const KIND: &'static str;

    /// Hashes all of a fact, so that a recording need not serialize an unchanged one again.
    #[doc(hidden)]
    const HASH: Option<fn(&Self) -> u64> = None;

    /// Tells the facts of this type at one node apart. Empty if a node shows at most one.
    #[doc(hidden)]
    fn key(&self) -> String {
        String::new()
    }
}

/// Defines the test that `$file` in `reports/player/generated/` has the types and the kinds of these facts.
#[cfg(test)]
macro_rules! test_typescript {
    ($file:literal: $($fact:ty),+ $(,)?) => {
        #[test]
        fn typescript_is_current() {
            typescript::Module::default()$(.with_kind::<$fact>(<$fact as Fact>::KIND))+.check($file);
        }
    };
}
#[cfg(test)]
pub(crate) use test_typescript;

#[cfg(test)]
test_typescript!("facts.ts":
    Byzantine, ElectionTimer, Falsehood, FollowerProgress, Refusal, ReplicatedEntry, ReplicatedLog, Tally, Vote,
    Beliefs, Digest, Heartbeats, Knowledge, Probe, Rounds,
    ConsumerOffset, HeldTasks, PartitionLeader, PartitionReplica,
    QuorumRound, QuorumSizes, ReplicaValue,
    Dependency, HeldAttempts, Instance, Occupancy, OpenAttempt, HeldResource, PeriodicJob, TopicSubscription,
);
