//! A log prefix that all servers must agree on: the committed entries or the applied entries.

use sim_core::Peer;
use sim_core::collections::vec_growth;

use crate::consensus::raft::log::Log;
use crate::consensus::raft::log::entry::Index;

/// The cumulative digest at each index, and the first server that reached the index.
#[derive(Clone, Debug, Default)]
pub(super) struct Prefix(Vec<(u64, Peer)>);

impl Prefix {
    #[inline(always)]
    pub(super) fn len(&self) -> Index {
        self.0.len() as u64
    }
    #[inline(always)]
    pub(super) fn at(&self, index: Index) -> Option<u64> {
        self.0.get((index as usize).wrapping_sub(1)).map(|(chain, _)| *chain)
    }
    /// Returns the first server that reached `index`, which must be within the prefix.
    pub(super) fn first_server(&self, index: Index) -> Peer {
        self.0[index as usize - 1].1
    }
    /// Extends the prefix up to `end` from `log`, the log of server `by`.
    #[inline(always)]
    pub(super) fn extend(&mut self, log: &Log, end: Index, by: Peer) {
        let known = self.len();
        vec_growth::reserve(&mut self.0, end.saturating_sub(known) as usize);
        let chains = (known + 1..=end).map_while(|index| log.chain_at(index));
        self.0.extend(chains.map(|chain| (chain, by)));
    }
    /// Returns the first uncompacted index at which `log` differs from the prefix, or `end` if there is none before it.
    pub(super) fn first_difference(&self, log: &Log, end: Index) -> Index {
        let differs = |index: &Index| log.chain_at(*index) != self.at(*index);
        (log.base().index.max(1)..=end).find(differs).unwrap_or(end)
    }
}
