//! Samples of a protocol's progress, which the liveness checks judge.

use crate::types::peer::Peer;
use crate::types::time::Time;

/// The progress of the connected nodes at one instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProgressSample {
    pub at: Time,
    /// Time at which a fault last began or ended, or a process last started or stopped.
    pub unchanged_since: Time,
    /// The reason why no deadline applies, such as a fault. Progress still counts.
    pub excuse: Option<&'static str>,
    pub progress: Progress,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    Log(LogProgress),
    News(NewsProgress),
    /// The protocol has nothing to achieve. The text has the reason and a remedy.
    NothingDue(&'static str),
}

/// A replicated log, as a connected quorum has it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogProgress {
    /// Whether the quorum has entries to commit, or lacks the leader that it needs.
    pub is_waiting: bool,
    pub members: Vec<MemberProgress>,
}

/// One member's copy of a replicated log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemberProgress {
    pub node: Peer,
    /// Index of the last entry that the member has applied.
    pub applied: u64,
    /// Index up to which the protocol promises to bring the member.
    pub due: u64,
    /// Whether the leader sends the member a snapshot instead of entries.
    pub needs_snapshot: bool,
}

/// The facts that the live members have yet to learn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewsProgress {
    /// Number of members that lack a fact.
    pub uninformed: u32,
    /// The gap that has been open longest, with the time of the first sample that had it.
    pub oldest: Option<(Gap, Time)>,
    /// The facts that members lack without breaking a promise of the protocol.
    pub exception: Option<&'static str>,
}

/// A fact that a live member lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Gap {
    pub node: Peer,
    pub topic: Topic,
    /// The member's own state of a topic that keeps changing. A member whose state changes is still learning.
    pub version: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Topic {
    /// A fact that a noun phrase names, such as "the rumor".
    Named(&'static str),
    /// The latest update of this key.
    Key(u64),
    /// This member is down.
    Down(Peer),
    /// This member is alive.
    Alive(Peer),
}
