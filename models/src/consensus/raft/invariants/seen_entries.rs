//! History of all entries seen in any log, used to check log matching. Entries are identified by index and cumulative
//! digest.
//!
//! Logs usually agree, so the first digest seen at each index is kept in a compact array. The remaining details of the
//! entries are read only when a log differs from that array.

use std::collections::BTreeMap;

use sim_core::Peer;
use sim_core::collections::vec_growth;

use crate::consensus::raft::log::entry::{Index, Position, Term};

/// All entries that have appeared in any server's log.
#[derive(Clone, Debug, Default)]
pub(super) struct SeenEntries {
    /// First cumulative digest seen at each index. 0 means none; a real digest of 0 is as unlikely as a hash collision.
    first: Vec<u64>,
    /// Details of the entries in `first`.
    info: Vec<EntryInfo>,
    /// Entries of other terms seen at the same index, with their cumulative digests.
    others: BTreeMap<Index, Vec<(u64, EntryInfo)>>,
}

/// Details of a recorded entry.
#[derive(Clone, Copy, Debug)]
pub(super) struct EntryInfo {
    term: Term,
    /// Cumulative digest of the preceding entries.
    before: u64,
    /// First server seen with this entry.
    pub(super) by: Peer,
}

/// Result of checking an entry against the entries seen so far.
pub(super) enum MatchResult {
    /// The entry matches, or is the first with its index and term.
    Matches,
    /// The given server had an entry with the same index and term but a different cumulative digest.
    Differs(Peer),
}

impl SeenEntries {
    /// Returns whether `chain` is the first cumulative digest that was seen at `index`.
    #[inline(always)]
    pub(super) fn is_first(&self, index: Index, chain: u64) -> bool {
        self.first.get(index as usize) == Some(&chain)
    }

    /// Records an entry of server `by` and checks it for log matching. `before` is the digest of the preceding entries.
    pub(super) fn record(&mut self, position: Position, before: u64, by: Peer) -> MatchResult {
        let Position { index, term, chain } = position;
        let rest = EntryInfo { term, before, by };
        if self.first.len() as u64 == index {
            // Common case: the entry extends the longest log seen so far.
            vec_growth::reserve(&mut self.first, 1);
            vec_growth::reserve(&mut self.info, 1);
            self.first.push(chain);
            self.info.push(rest);
            return MatchResult::Matches;
        }
        let slot = index as usize;
        if slot >= self.first.len() {
            self.first.resize(slot + 1, 0);
            self.info.resize(slot + 1, rest);
        }
        if self.first[slot] == 0 {
            (self.first[slot], self.info[slot]) = (chain, rest);
            return MatchResult::Matches;
        }
        let first = (self.first[slot], self.info[slot]);
        let others = self.others.entry(index).or_default();
        match [first].iter().chain(others.iter()).find(|(_, other)| other.term == rest.term) {
            Some((other, held)) if *other != chain => MatchResult::Differs(held.by),
            Some(_) => MatchResult::Matches,
            None => {
                others.push((chain, rest));
                MatchResult::Matches
            }
        }
    }

    /// Returns the cumulative digest that precedes the entry with this `index` and `chain`.
    pub(super) fn before(&self, index: Index, chain: u64) -> Option<u64> {
        if self.is_first(index, chain) {
            return self.info.get(index as usize).map(|rest| rest.before);
        }
        let (_, other) = self.others.get(&index)?.iter().find(|(other, _)| *other == chain)?;
        Some(other.before)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::Peer;

    use super::{MatchResult, SeenEntries};
    use crate::consensus::raft::log::entry::Position;

    #[test]
    fn logs_that_disagree_at_one_place_in_several_terms() {
        let mut held = SeenEntries::default();
        let mut hold = |index, term, chain, before, by| match held.record(
            Position { index, term, chain },
            before,
            Peer::node(by),
        ) {
            MatchResult::Matches => None,
            MatchResult::Differs(by) => Some(by.index()),
        };
        // Leave a gap at lower indexes, to be filled later.
        assert_eq!(hold(5, 1, 51, 41, 0), None);
        assert_eq!((hold(5, 2, 52, 42, 1), hold(5, 3, 53, 43, 2)), (None, None));
        // Identical entries are accepted. A different entry with a known index and term reports the node that first
        // held that index and term.
        assert_eq!((hold(5, 1, 51, 41, 3), hold(5, 2, 52, 42, 3), hold(5, 3, 53, 43, 3)), (None, None, None));
        assert_eq!(
            (hold(5, 1, 9, 8, 3), hold(5, 2, 9, 8, 3), hold(5, 3, 9, 8, 4)),
            (Some(0), Some(1), Some(2))
        );
        assert_eq!(
            (hold(3, 1, 31, 21, 0), hold(3, 1, 32, 21, 1), hold(6, 1, 61, 51, 0)),
            (None, Some(0), None)
        );
        assert!(held.is_first(5, 51) && !held.is_first(5, 52) && !held.is_first(7, 71));
        let before = [(5, 51), (5, 52), (5, 53), (6, 61), (5, 9), (4, 41)]
            .map(|(index, chain)| held.before(index, chain));
        assert_eq!(before, [Some(41), Some(42), Some(43), Some(51), None, None]);
    }
}
