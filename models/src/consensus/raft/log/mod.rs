//! The in-memory Raft log: the entries after the last snapshot, each with a cumulative digest.

pub(crate) mod entry;

use std::sync::Arc;

use sim_core::collections::vec_growth;

use entry::{Batch, Entry, Index, Position, Term};

/// A server's log.
#[derive(Clone, Debug, Default)]
pub struct Log {
    /// Last position covered by the snapshot; all zeros if there is no snapshot.
    base: Position,
    slots: Vec<Slot>,
    /// The cumulative digest of the whole log, which the invariants read after every step.
    chain: u64,
}

/// A log entry and the digest of all entries up to and including it.
#[derive(Clone, Debug)]
struct Slot {
    chain: u64,
    entry: Arc<Entry>,
}

impl Log {
    /// Creates an empty log that follows a snapshot ending at `base`.
    #[must_use]
    pub fn after_snapshot(base: Position) -> Log {
        Log { base, slots: Vec::new(), chain: base.chain }
    }
    /// Returns the last position covered by the snapshot.
    #[must_use]
    pub fn base(&self) -> Position {
        self.base
    }
    /// Returns the index of the last entry, or the snapshot's index if the log is empty.
    #[must_use]
    pub fn last_index(&self) -> Index {
        self.base.index + self.slots.len() as u64
    }
    /// Returns the index, term and cumulative digest of the last entry.
    #[must_use]
    pub fn last(&self) -> Position {
        self.slots.last().map_or(self.base, |slot| Position {
            index: self.last_index(),
            term: slot.entry.term,
            chain: slot.chain,
        })
    }
    fn slot(&self, index: Index) -> Option<&Slot> {
        // A compacted index wraps around to an offset beyond the end.
        self.slots.get(usize::try_from(index.wrapping_sub(self.base.index).wrapping_sub(1)).ok()?)
    }
    /// Returns the entry at `index`, or `None` if it is compacted or beyond the end.
    #[must_use]
    pub fn get(&self, index: Index) -> Option<&Arc<Entry>> {
        self.slot(index).map(|slot| &slot.entry)
    }
    /// Returns the term at `index` (0 at index 0), or `None` if it is compacted or beyond the end.
    #[must_use]
    pub fn term(&self, index: Index) -> Option<Term> {
        if index == self.base.index { Some(self.base.term) } else { self.slot(index).map(|s| s.entry.term) }
    }
    /// Returns the term and cumulative digest at `index`, or `None` if it is compacted or beyond the end.
    #[must_use]
    pub fn position(&self, index: Index) -> Option<Position> {
        if index == self.base.index {
            return Some(self.base);
        }
        self.slot(index).map(|slot| Position { index, term: slot.entry.term, chain: slot.chain })
    }
    /// Returns the cumulative digest of the whole log.
    #[must_use]
    #[inline]
    pub fn chain(&self) -> u64 {
        self.chain
    }
    /// Returns the digest of all entries up to `index`, or `None` if it is compacted or beyond the end.
    #[must_use]
    #[inline]
    pub fn chain_at(&self, index: Index) -> Option<u64> {
        if index == self.base.index { Some(self.base.chain) } else { self.slot(index).map(|slot| slot.chain) }
    }
    /// Returns the cumulative digest of each entry after `index`, which must not be compacted.
    #[inline(always)]
    pub fn chains_after(&self, index: Index) -> impl Iterator<Item = u64> + '_ {
        let start = index.wrapping_sub(self.base.index) as usize;
        self.slots.get(start..).unwrap_or(&[]).iter().map(|slot| slot.chain)
    }
    /// Returns all entries that have not been compacted.
    pub fn entries(&self) -> impl Iterator<Item = &Arc<Entry>> {
        self.slots.iter().map(|slot| &slot.entry)
    }
    /// Adds an entry at the end.
    #[inline(always)]
    pub fn append(&mut self, entry: Arc<Entry>) {
        debug_assert_eq!(entry.index, self.last_index() + 1);
        self.chain = entry.chain(self.chain);
        vec_growth::reserve(&mut self.slots, 1);
        self.slots.push(Slot { chain: self.chain, entry });
    }
    /// Removes the entries from index `from` on.
    pub fn truncate(&mut self, from: Index) {
        let keep = from.saturating_sub(self.base.index + 1);
        self.slots.truncate(keep as usize);
        self.chain = self.last().chain;
    }
    /// Returns up to `max_entries` entries starting at index `from`.
    #[must_use]
    pub fn batch(&self, from: Index, max_entries: u32) -> Option<Batch> {
        let start = from.checked_sub(self.base.index + 1)? as usize;
        let end = self.slots.len().min(start.saturating_add(max_entries as usize));
        match self.slots.get(start..end)? {
            [slot] => Some(Batch::One(slot.entry.clone())),
            slots => Batch::of(slots.iter().map(|slot| slot.entry.clone()).collect::<Vec<_>>()),
        }
    }
    /// Returns the first index whose term is at least `term`, or the last index plus 1 if there is none.
    #[must_use]
    pub fn first_of_term(&self, term: Term) -> Index {
        let before = self.slots.partition_point(|slot| slot.entry.term < term);
        self.base.index + 1 + before as u64
    }
    /// Discards the entries up to and including `to`, which a snapshot must cover.
    pub fn compact(&mut self, to: Index) {
        let Some(base) = self.position(to) else { return };
        self.slots.drain(..(to - self.base.index) as usize);
        self.base = base;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::Log;
    use crate::consensus::raft::log::entry::{Entry, Payload};

    fn log(terms: &[u64]) -> Log {
        let mut log = Log::default();
        for (i, term) in terms.iter().enumerate() {
            log.append(Arc::new(Entry::new(i as u64 + 1, *term, Payload::Noop)));
        }
        log
    }

    #[test]
    fn equal_prefixes_have_equal_digests() {
        let (a, b) = (log(&[1, 1, 4, 4]), log(&[1, 1, 4, 5]));
        assert_eq!(a.position(3), b.position(3));
        assert_ne!(a.position(4), b.position(4));
        assert_ne!(log(&[1, 2, 3]).last().chain, log(&[2, 2, 3]).last().chain);
    }

    #[test]
    fn compaction_keeps_what_follows() {
        let (whole, mut log) = (log(&[1, 1, 4, 4, 5, 6, 6]), log(&[1, 1, 4, 4, 5, 6, 6]));
        log.compact(4);
        assert_eq!((log.base().index, log.last(), log.term(4)), (4, whole.last(), Some(4)));
        assert_eq!((log.term(3), log.get(4).is_none(), log.term(8)), (None, true, None));
        assert_eq!((log.first_of_term(6), log.first_of_term(7), log.first_of_term(1)), (6, 8, 5));
        assert_eq!(log.batch(5, 2).expect("two").len(), 2);
        assert!(log.batch(4, 2).is_none() && log.batch(8, 2).is_none());
        log.truncate(6);
        assert_eq!(log.last(), whole.position(5).expect("there"));
        log.truncate(1);
        assert_eq!(log.last_index(), 4);
    }
}
