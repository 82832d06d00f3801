//! The audit trail of a run: what a model did on behalf of each operation, for systems whose replies do not show it.
//!
//! A model states its obligations in a [`Contract`] and records [`Fact`]s as it runs. Checkers compare the two. Facts
//! do not change a fingerprint.

use crate::records::Record;
use crate::types::peer::Peer;
use crate::types::time::Time;

/// Identifies the effect, store or topic that a fact concerns: a hash of its name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Subject(pub(super) u64);

/// One event in the handling of a request, or one finding in the final state of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fact {
    /// The kind of event, which determines the meaning of `subject` and `detail`.
    pub kind: FactKind,
    /// The effect, store or topic.
    pub subject: Subject,
    /// The request, as [`request_id`] numbers it.
    pub request: u64,
    /// A key, a version or the index of a subscription.
    pub detail: u64,
}

/// A fact with the time and node at which it was recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordedFact {
    /// The fact.
    pub fact: Fact,
    /// Simulated time, free of clock error.
    pub at: Time,
    /// The recording node; [`Peer::ENGINE`] for a finding in the final state.
    pub node: Peer,
}

macro_rules! fact_kinds {
    ($($(#[$doc:meta])* $kind:ident),+ $(,)?) => {
        /// The kinds of fact. A version is the request that wrote it; [`Fact::NONE`] is the initial state.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum FactKind { $($(#[$doc])* $kind),+ }

        /// All kinds, by their stored numbers.
        pub(super) const KINDS: &[FactKind] = &[$(FactKind::$kind),+];
    };
}

// Records store a kind by its position, so new kinds go last.
fact_kinds! {
    /// The effect was applied once more.
    Applied,
    /// One application of the effect was reversed.
    Undone,
    /// A compensation found no application of the effect to reverse.
    NothingToUndo,
    /// An attempt to write the key `detail` reached the store. It may take effect at any time until it ends.
    WriteBegan,
    /// The store acknowledged an attempt to write the key `detail`.
    WriteStored,
    /// An attempt to write the key `detail` ended without effect.
    WriteRefused,
    /// A cache stored the request's own version of the key `detail`. The subject is unused.
    WriteCached,
    /// The request read the version `detail` from the store.
    Read,
    /// The request read the version `detail` from a cache. The subject is the store that the version came from, or the
    /// default for a version from [`FactKind::WriteCached`].
    ReadCached,
    /// The request began to publish a message with the key `detail` to the topic.
    PublishBegan,
    /// The topic acknowledged a message.
    Published,
    /// The handler of subscription `detail` ran to its end.
    Handled,
    /// The topic learnt that subscription `detail` has handled the message.
    Delivered,
    /// Subscription `detail` gave up on the message.
    DeadLettered,
    /// At the end, subscription `detail` has yet to finish the message. With the request [`Fact::NONE`], this may hold
    /// for any message.
    Queued,
    /// At the end, a node still has work to do for the request. With [`Fact::NONE`], this may hold for any request.
    InProgress,
    /// At the end, the store has the request's write of the key `detail`.
    Kept,
    /// The [`FactKind::Kept`] facts of the store list all writes in its log.
    LogListed,
    /// The [`FactKind::Kept`] facts of the store list the latest versions of all its keys.
    ValuesListed,
}

/// The obligations of a model, against which checkers judge its facts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Contract {
    /// Whether one write to a store may stand for several requests of the same key.
    pub merges_writes: bool,
    /// The obligations of the operation `Invoke(i)`, by `i`. Other operations have those of the first.
    pub operations: Vec<Obligations>,
    /// The subscriptions of all topics.
    pub subscriptions: Vec<SubscriptionTerms>,
    /// The names of all effects.
    pub effects: Vec<String>,
    /// The names of all stores.
    pub stores: Vec<String>,
}

/// The obligations of one kind of operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Obligations {
    /// Name of the operation, such as `shop/checkout`.
    pub name: String,
    /// The effects that every successful operation has in the end.
    pub effects: Vec<String>,
    /// Further sets of effects, each of which an operation has completely or not at all.
    pub atomic: Vec<Vec<String>>,
    /// The stores that every successful operation writes in the end.
    pub writes: Vec<String>,
    /// The stores from which the reply may come, directly or through a cache.
    pub reads: Vec<String>,
}

/// The obligations of one subscription to a topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SubscriptionTerms {
    /// Name of the topic.
    pub topic: String,
    /// Index of the subscription within its topic.
    pub index: u64,
    /// Name of the subscription.
    pub name: String,
    /// Whether messages with the same key are handled in order.
    pub is_ordered: bool,
    /// The effects that the handler may apply before it ends.
    pub effects: Vec<String>,
}

/// Returns the number of a client's request: the `serial`-th operation of `process`, counted from 1.
#[must_use]
pub fn request_id(process: u32, serial: u32) -> u64 {
    (u64::from(process) << 32) | u64::from(serial)
}

impl Subject {
    /// Returns the subject with this name.
    #[must_use]
    pub fn named(name: &str) -> Subject {
        // FNV-1a, shortened to leave a byte for the kind.
        let mix = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        Subject(name.bytes().fold(0xcbf2_9ce4_8422_2325, mix) & (u64::MAX >> 8))
    }
}

impl Fact {
    /// Stands for no particular request, and for the initial version of a key.
    pub const NONE: u64 = 0;

    /// Creates a fact.
    #[must_use]
    pub fn new(kind: FactKind, subject: Subject, request: u64, detail: u64) -> Fact {
        Fact { kind, subject, request, detail }
    }
}

impl Record {
    /// Appends a fact to the audit trail.
    #[doc(hidden)]
    pub fn add_fact(&mut self, fact: Fact, at: Time, node: Peer) {
        self.audit_trail.push(RecordedFact { fact, at, node });
    }
}
