//! Facts for the consensus diagram: replicated logs, elections and Byzantine nodes.

use serde::Serialize;
use sim_core::env::fingerprint::content_hash;
use sim_core::{Peer, Time};

use super::Fact;
use crate::interface::StateView;

/// The extent of a node's replicated log. It selects the consensus diagram.
///
/// A model that reports roles and calls `log_entry` gets the grid of logs without any fact. With facts, the diagram
/// shows more:
///
/// | fact | in the diagram |
/// |---|---|
/// | `ReplicatedLog` and [`ReplicatedEntry`] | short labels, snapshots, and colours in any protocol |
/// | [`Tally`] | votes and acknowledgements, counted |
/// | [`FollowerProgress`] | the leader's match and next positions |
/// | [`ElectionTimer`] | an arc that runs down |
/// | [`Vote`], [`Refusal`] | captions that say why an election is won or lost |
/// | [`Byzantine`], [`Falsehood`] | the liar and the lie |
///
/// ```
/// use models::interface::StateView;
/// use models::interface::facts::{ReplicatedEntry, ReplicatedLog};
///
/// fn show(log: &[(u64, &str)], committed: u64, view: &mut StateView<'_>) {
///     view.show(&ReplicatedLog::new(log.len() as u64, committed));
///     for index in ReplicatedLog::shown(log.len() as u64) {
///         let (term, command) = log[index as usize - 1];
///         view.show(&ReplicatedEntry::new(index, term, command));
///     }
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ReplicatedLog {
    last: u64,
    committed: u64,
    compacted: u64,
}

/// One entry of a [`ReplicatedLog`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ReplicatedEntry {
    #[serde(skip)]
    index: u64,
    term: u64,
    label: String,
}

/// The agreement that a node has collected for its election or for a log entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Tally {
    #[serde(skip)]
    index: Option<u64>,
    unit: &'static str,
    count: usize,
    needed: usize,
    of: usize,
}

/// A leader's knowledge of one follower's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct FollowerProgress {
    #[serde(skip)]
    follower: usize,
    matched: u64,
    next: Option<u64>,
}

/// The timeout after which a node gives up on its leader. Show it only while it runs.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ElectionTimer {
    due_us: u64,
}

/// The candidate that a node supports.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Vote {
    candidate: usize,
    term: u64,
}

/// The latest message that a node refused. The diagram explains it when the fact changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Refusal {
    sender: usize,
    term: u64,
    reason: RefusalReason,
}

/// The reason for a [`Refusal`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub enum RefusalReason {
    /// The node knows a later term than that of the message.
    OldTerm,
    /// The node has voted for another candidate in this term.
    AlreadyVoted,
    /// The candidate's log is less up to date than the node's.
    OutdatedLog,
    /// The node has heard from a leader recently.
    HasLeader,
    /// The node does not consider itself a voter.
    NotVoter,
    /// The node's log lacks the leader's entry at this index.
    Mismatch(u64),
}

/// Marks a node that does not follow the protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Byzantine {
    behavior: &'static str,
}

/// The latest lie that a [`Byzantine`] node told one receiver.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Falsehood {
    #[serde(skip)]
    receiver: usize,
    index: Option<u64>,
    claim: String,
    truth: String,
}

impl ReplicatedLog {
    /// Creates a log whose entries are numbered from 1 to `last`, and are known to be committed up to `committed`.
    #[must_use]
    pub fn new(last: u64, committed: u64) -> ReplicatedLog {
        ReplicatedLog { last, committed, compacted: 0 }
    }

    /// Sets the last index that a snapshot has replaced.
    #[must_use]
    pub fn compacted(self, compacted: u64) -> ReplicatedLog {
        ReplicatedLog { compacted, ..self }
    }

    /// Returns the indexes to show of a log that ends at `last`. The diagram remembers earlier entries.
    #[must_use]
    pub fn shown(last: u64) -> std::ops::RangeInclusive<u64> {
        last.saturating_sub(8) + 1..=last
    }
}

impl ReplicatedEntry {
    /// Creates an entry. `term` is its term, ballot, epoch or view. `label` is short, such as `x0=1`.
    #[must_use]
    pub fn new(index: u64, term: u64, label: impl Into<String>) -> ReplicatedEntry {
        ReplicatedEntry { index, term, label: label.into() }
    }
}

impl Tally {
    /// Creates a candidate's tally: `count` of `of` nodes agree, and it needs `needed`. `unit` is a plural noun, such
    /// as `votes`.
    #[must_use]
    pub fn new(unit: &'static str, count: usize, needed: usize, of: usize) -> Tally {
        Tally { index: None, unit, count, needed, of }
    }

    /// Makes this the tally of the log entry at `index`.
    #[must_use]
    pub fn for_entry(self, index: u64) -> Tally {
        Tally { index: Some(index), ..self }
    }
}

impl FollowerProgress {
    /// Creates the progress of a follower whose log is known to equal the leader's up to `matched`.
    #[must_use]
    pub fn new(follower: Peer, matched: u64) -> FollowerProgress {
        FollowerProgress { follower: follower.index(), matched, next: None }
    }

    /// Sets the index of the next entry that the leader will send.
    #[must_use]
    pub fn sends_next(self, next: u64) -> FollowerProgress {
        FollowerProgress { next: Some(next), ..self }
    }
}

impl ElectionTimer {
    /// Creates a timer that expires when `ctx.now()` reaches `deadline` at the node that `view` describes.
    #[must_use]
    pub fn new(view: &StateView<'_>, deadline: Time) -> ElectionTimer {
        ElectionTimer { due_us: view.when(deadline).0 / 1_000 }
    }
}

impl Vote {
    /// Creates a vote for `candidate` in `term`.
    #[must_use]
    pub fn new(candidate: Peer, term: u64) -> Vote {
        Vote { candidate: candidate.index(), term }
    }
}

impl Refusal {
    /// Creates the refusal of a message of `term` from `sender`.
    #[must_use]
    pub fn new(sender: Peer, term: u64, reason: RefusalReason) -> Refusal {
        Refusal { sender: sender.index(), term, reason }
    }
}

impl Byzantine {
    /// Creates the mark. `behavior` follows the node's name in a sentence, such as `sends nothing`.
    #[must_use]
    pub fn new(behavior: &'static str) -> Byzantine {
        Byzantine { behavior }
    }
}

impl Falsehood {
    /// Creates a lie: the node told `receiver` `claim`, where an honest node would have told it `truth`.
    #[must_use]
    pub fn new(receiver: Peer, claim: impl Into<String>, truth: impl Into<String>) -> Falsehood {
        Falsehood { receiver: receiver.index(), index: None, claim: claim.into(), truth: truth.into() }
    }

    /// Makes this a lie about the log entry at `index`. The claim and the truth are then labels of entries.
    #[must_use]
    pub fn for_entry(self, index: u64) -> Falsehood {
        Falsehood { index: Some(index), ..self }
    }
}

impl Fact for ReplicatedLog {
    const KIND: &'static str = "replicated log";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for ReplicatedEntry {
    const KIND: &'static str = "replicated entry";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.index.to_string()
    }
}

impl Fact for Tally {
    const KIND: &'static str = "tally";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.index.map_or_else(String::new, |index| index.to_string())
    }
}

impl Fact for FollowerProgress {
    const KIND: &'static str = "follower progress";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.follower.to_string()
    }
}

impl Fact for ElectionTimer {
    const KIND: &'static str = "election timer";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Vote {
    const KIND: &'static str = "vote";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Refusal {
    const KIND: &'static str = "refusal";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Byzantine {
    const KIND: &'static str = "byzantine";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);
}

impl Fact for Falsehood {
    const KIND: &'static str = "falsehood";
    const HASH: Option<fn(&Self) -> u64> = Some(content_hash);

    fn key(&self) -> String {
        self.receiver.to_string()
    }
}
