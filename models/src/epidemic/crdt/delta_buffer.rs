//! The delta buffer of a replica: the numbered deltas that it created or received, and how far each peer has
//! acknowledged them (Almeida, Shoker & Baquero, JPDC 2018, algorithm 2, whose delta intervals preserve causality).
//!
//! A delta is never sent back to the peer it came from (Enes, Almeida, Baquero & Leitão, "Efficient Synchronization of
//! State-based CRDTs", ICDE'19, avoiding back-propagation). Not modelled: that paper's other optimisation, which
//! removes redundant state from received deltas.

use std::collections::{BTreeMap, VecDeque};

use sim_core::Peer;

use super::lattice::Lattice;
use super::state::Objects;

/// A buffered delta and the peer it came from (`None` for a local update).
#[derive(Clone, Debug, PartialEq, Eq)]
struct BufferedDelta {
    from: Option<Peer>,
    delta: Objects,
}

/// The data that a peer needs next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PendingSync {
    /// The peer is up to date.
    Nothing,
    /// The join of the deltas that the peer lacks.
    Deltas(Objects),
    /// The whole state, because the peer has acknowledged nothing or the deltas that it lacks were evicted.
    State,
}

/// The deltas that a node has buffered since it booted. Sequence numbers differ from those of earlier boots, so stale
/// acknowledgements are ignored.
#[derive(Clone, Debug)]
pub struct DeltaBuffer {
    /// The first sequence number of this boot.
    boot_first: u64,
    first: u64,
    deltas: VecDeque<BufferedDelta>,
    /// For each peer, the sequence number below which it has acknowledged all deltas.
    acknowledged: BTreeMap<Peer, u64>,
    capacity: usize,
}

impl DeltaBuffer {
    /// Creates an empty buffer that stores at most `keep` deltas, numbered from `first`.
    #[must_use]
    pub fn new(first: u64, keep: u32) -> DeltaBuffer {
        DeltaBuffer {
            boot_first: first,
            first,
            deltas: VecDeque::new(),
            acknowledged: BTreeMap::new(),
            capacity: keep as usize,
        }
    }

    /// Returns the sequence number of the next delta.
    #[must_use]
    pub fn next(&self) -> u64 {
        self.first + self.deltas.len() as u64
    }

    /// Buffers a local delta or a new delta from a peer. Evicts the oldest delta if the buffer is full.
    pub fn add(&mut self, delta: Objects, from: Option<Peer>) {
        self.deltas.push_back(BufferedDelta { from, delta });
        if self.deltas.len() > self.capacity {
            self.deltas.pop_front();
            self.first += 1;
        }
    }

    /// Returns the data that `other` needs next.
    #[must_use]
    pub fn due(&self, other: Peer) -> PendingSync {
        let Some(&upto) = self.acknowledged.get(&other) else { return PendingSync::State };
        if upto < self.first && self.first < self.next() {
            return PendingSync::State;
        }
        let mut joined = Objects::default();
        let lacking = self.deltas.iter().skip(upto.saturating_sub(self.first) as usize);
        for entry in lacking.filter(|entry| entry.from != Some(other)) {
            joined.join(&entry.delta);
        }
        if joined.states.is_empty() { PendingSync::Nothing } else { PendingSync::Deltas(joined) }
    }

    /// Returns the join of the buffered deltas that `other` has not acknowledged, or `None` if it has never sent an
    /// acknowledgement.
    #[must_use]
    pub fn unacknowledged(&self, other: Peer) -> Option<Objects> {
        let upto = *self.acknowledged.get(&other)?;
        let mut joined = Objects::default();
        for entry in self.deltas.iter().skip(upto.saturating_sub(self.first) as usize) {
            joined.join(&entry.delta);
        }
        Some(joined)
    }

    /// Discards the acknowledgements of a peer that has lost its data.
    pub fn forget(&mut self, other: Peer) {
        self.acknowledged.remove(&other);
    }

    /// Records that `other` has all deltas below `upto`. Drops the deltas that all peers have; `others` is the number
    /// of peers.
    pub fn acknowledge(&mut self, other: Peer, upto: u64, others: usize) {
        // Ignore sequence numbers from an earlier boot, and numbers that have not been assigned yet.
        if upto < self.boot_first || upto > self.next() {
            return;
        }
        let known = self.acknowledged.entry(other).or_default();
        *known = upto.max(*known);
        if self.acknowledged.len() < others {
            return;
        }
        let all = self.acknowledged.values().copied().min().unwrap_or_default();
        while self.first < all && self.deltas.pop_front().is_some() {
            self.first += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::{Call, Peer, Value};

    use super::{DeltaBuffer, PendingSync};
    use crate::epidemic::crdt::config::Kind;
    use crate::epidemic::crdt::lattice::Author;
    use crate::epidemic::crdt::state::{Objects, State};

    fn insert(element: i64) -> Objects {
        let author = Author { node: Peer::node(0), wall: 0 };
        let delta = State::new(Kind::GSet).delta(&Call::Insert(Value::Int(element)), author);
        Objects { states: delta.into_iter().map(|delta| (None, delta)).collect() }
    }

    #[test]
    fn who_acknowledged_is_told_the_rest_and_who_is_too_far_behind_all() {
        let (one, two) = (Peer::node(1), Peer::node(2));
        let mut spread = DeltaBuffer::new(100, 3);
        spread.acknowledge(one, 99, 2);
        assert_eq!(
            spread.due(one),
            PendingSync::State,
            "nobody knows what it has; 99 was another life's number"
        );
        spread.acknowledge(one, 100, 2);
        assert_eq!(spread.due(one), PendingSync::Nothing);
        spread.add(insert(1), None);
        spread.add(insert(2), Some(one));
        assert_eq!(spread.due(one), PendingSync::Deltas(insert(1)), "what it told is not told back");
        spread.acknowledge(one, 102, 2);
        assert_eq!((spread.due(one), spread.next()), (PendingSync::Nothing, 102));
        spread.acknowledge(two, 101, 2);
        assert_eq!(spread.due(two), PendingSync::Deltas(insert(2)));
        for element in 3..7 {
            spread.add(insert(element), None);
        }
        assert_eq!(spread.due(two), PendingSync::State, "only three are kept");
        spread.acknowledge(two, 5_000, 2);
        assert_eq!(spread.due(two), PendingSync::State, "a number that was never given");
    }
}
