//! The possible sources of a read whose value is not unique, such as nil after a delete.
//!
//! Such a read is *ambiguous* if several writes, or a write and the initial state, can have stored its value.

use sim_core::Value;

use crate::consistency::transactions::Log;
use crate::intern::Table;

/// The writes that count as possible sources of an ambiguous read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// All writes of its value, as in the definitions that ignore real time.
    All,
    /// The writes that began before the read ended. This scope ignores the reads of unfinished operations.
    Begun,
}

/// A choice among the sources of an ambiguous read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pick {
    /// Ignores the read.
    Skip,
    /// The write that ended last, among those that began before the read ended.
    Newest,
    /// The source with this index. Lower indexes are more likely.
    Nth(usize),
}

/// A read with several possible sources.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AmbiguousRead {
    /// History index of the reader.
    pub entry: usize,
    pub key: u32,
    /// Number of possible sources.
    pub sources: usize,
}

/// The source of a read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Source {
    Initial,
    /// The write with this ID.
    Write(u32),
}

#[derive(Clone, Copy)]
struct Write {
    id: u32,
    txn: u32,
    /// Index of the write that ended last, among this one and those before it.
    newest: usize,
}

/// The writes that others can read, by key and value, in invocation order.
#[derive(Default)]
pub(super) struct SourceIndex<'l> {
    writes: Table<(u32, &'l Value), Vec<Write>>,
}

/// The possible sources of one read.
pub(super) struct Sources<'s> {
    reader: u32,
    begun: &'s [Write],
    has_initial: bool,
    later: &'s [Write],
}

impl<'l> SourceIndex<'l> {
    /// Adds the write `id` of the transaction `txn`. Transactions must come in invocation order.
    pub fn add(&mut self, log: &Log<'_>, version: (u32, &'l Value), id: u32, txn: u32) {
        let writes = self.writes.entry(version).or_default();
        let ended = |txn: u32| log.txns[txn as usize].completed;
        let before = writes.last().map(|last| last.newest);
        let newest = before.filter(|index| ended(writes[*index].txn) > ended(txn)).unwrap_or(writes.len());
        writes.push(Write { id, txn, newest });
    }

    /// Returns the sources of a read of `version`. If `scope` leaves none, returns all writes of the value.
    pub fn of(
        &self,
        log: &Log<'_>,
        reader: u32,
        version: (u32, &'l Value),
        has_initial: bool,
        scope: Scope,
    ) -> Sources<'_> {
        let writes = self.writes.get(&version).map_or(&[][..], Vec::as_slice);
        let ended = log.txns[reader as usize].completed;
        let count = writes.partition_point(|write| log.txns[write.txn as usize].invoked <= ended);
        let (begun, later) = writes.split_at(count);
        let narrow = Sources { reader, begun, has_initial, later: &[] };
        if scope == Scope::Begun && narrow.count() > 0 { narrow } else { Sources { later, ..narrow } }
    }
}

impl Sources<'_> {
    pub fn count(&self) -> usize {
        let has_own = self.begun.binary_search_by_key(&self.reader, |write| write.txn).is_ok();
        self.begun.len() - usize::from(has_own) + usize::from(self.has_initial) + self.later.len()
    }

    pub fn pick(&self, log: &Log<'_>, pick: Pick) -> Option<Source> {
        let others = || self.begun.iter().rev().filter(|write| write.txn != self.reader);
        let source = |write: &Write| Source::Write(write.id);
        match pick {
            Pick::Skip => None,
            Pick::Newest => {
                let newest = self.begun.last().map(|last| &self.begun[last.newest]);
                let newest = newest
                    .filter(|write| write.txn != self.reader)
                    .or_else(|| others().max_by_key(|write| log.txns[write.txn as usize].completed));
                newest.map(source).or_else(|| self.pick(log, Pick::Nth(0)))
            }
            Pick::Nth(index) => {
                let initial = self.has_initial.then_some(Source::Initial);
                others().map(source).chain(initial).chain(self.later.iter().map(source)).nth(index)
            }
        }
    }
}
