//! Finds the operations that made a write visible to a reader. A violation of a causal model needs them in its witness.

use std::collections::BTreeSet;

use super::isolation::{FORCED, Forced, READ};
use super::reads_from::ReadsFrom;
use crate::consistency::graph::{Graph, Searcher};
use crate::intern::Table;

/// The search stops after it has examined this many edges.
const WORK_MAX: u64 = 1 << 24;

/// A search for the paths from writes to their readers.
pub(super) struct Visibility<'v, 'h> {
    seen: &'v ReadsFrom<'h>,
    graph: &'v Graph,
    searcher: Searcher<'v>,
    forced: &'v [Forced],
    /// The index in `forced` of the first edge between two transactions. Built on first use.
    first: Option<Table<(u32, u32), usize>>,
}

impl<'v, 'h> Visibility<'v, 'h> {
    /// `graph` has the session, read and `forced` edges. A forced edge may rest only on those before it.
    pub fn new(seen: &'v ReadsFrom<'h>, graph: &'v Graph, forced: &'v [Forced]) -> Visibility<'v, 'h> {
        Visibility { seen, graph, searcher: Searcher::new(graph), forced, first: None }
    }

    /// Returns the other transactions through which the write of a forced edge became visible to its reader.
    pub fn intermediaries(&mut self, index: usize) -> BTreeSet<u32> {
        let mut txns = BTreeSet::new();
        let mut explained = BTreeSet::from([index]);
        let mut left = vec![index];
        while let Some(index) = left.pop().filter(|_| self.searcher.work < WORK_MAX) {
            for pair in self.path(index).unwrap_or_default().windows(2) {
                match self.graph.labels(pair[0], pair[1]) {
                    FORCED => {
                        let earlier =
                            self.first.as_ref().expect("the path search built it")[&(pair[0], pair[1])];
                        txns.extend([pair[0], pair[1], self.forced[earlier].reader]);
                        if explained.insert(earlier) {
                            left.push(earlier);
                        }
                    }
                    labels if labels & READ != 0 => txns.extend(pair),
                    _ => {}
                }
            }
        }
        let Forced { from, reader, .. } = self.forced[index];
        txns.retain(|txn| ![from, reader].contains(txn));
        txns
    }

    /// Returns a path from the write of a forced edge to its reader, or `None` if the order of one session is enough.
    fn path(&mut self, index: usize) -> Option<Vec<u32>> {
        let Forced { from, reader, .. } = self.forced[index];
        let session = |txn: u32| self.seen.session[txn as usize];
        let place = |txn: u32| self.seen.place[txn as usize];
        if session(from) == session(reader) && place(from) < place(reader) {
            return None;
        }
        self.searcher.path(from, reader, usize::MAX, |_, _, labels| labels != FORCED).or_else(|| {
            let pairs =
                self.forced.iter().enumerate().rev().map(|(index, pair)| ((pair.from, pair.to), index));
            let first = &*self.first.get_or_insert_with(|| pairs.collect());
            let is_earlier = |from, to, labels| labels != FORCED || first[&(from, to)] < index;
            self.searcher.path(from, reader, usize::MAX, is_earlier)
        })
    }
}
