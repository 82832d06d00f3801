//! A node's replicated log, as its lines have described it.

use super::line::Entry;

#[derive(Default)]
pub(super) struct Log {
    /// The last index that a snapshot has replaced.
    pub(super) snapshot: u64,
    entries: Vec<Entry>,
}

/// The effect of a line on a log.
pub(super) struct Change {
    /// The entries before this index are as they were.
    pub(super) from: u64,
    /// The entry that was at `from`.
    pub(super) replaced: Option<Entry>,
}

impl Log {
    pub(super) fn last(&self) -> u64 {
        self.snapshot + self.entries.len() as u64
    }

    pub(super) fn get(&self, index: u64) -> Option<&Entry> {
        self.entries.get(usize::try_from(index.checked_sub(self.snapshot + 1)?).ok()?)
    }

    /// Returns the entries from an index on, each with its index.
    pub(super) fn since(&self, from: u64) -> impl Iterator<Item = (u64, &Entry)> {
        (from.max(self.snapshot + 1)..).map_while(|index| Some((index, self.get(index)?)))
    }

    /// Drops the entries up to `snapshot`. An older snapshot than the last leaves no entry known.
    pub(super) fn compact(&mut self, snapshot: u64) {
        let count = snapshot.checked_sub(self.snapshot).unwrap_or(u64::MAX);
        self.entries.drain(..count.min(self.entries.len() as u64) as usize);
        self.snapshot = snapshot;
    }

    /// Replaces all entries from an index on. An error completes "a state line that …".
    pub(super) fn replace(&mut self, from: u64, entries: Vec<Entry>) -> Result<Change, String> {
        if from > self.last() + 1 {
            return Err(format!(
                "has \"from\": {from}, but the log ends at {}; indexes count from 1, and a new process must report its whole log",
                self.last()
            ));
        }
        let is_known =
            |(index, entry): &(u64, &Entry)| *index <= self.snapshot || self.get(*index) == Some(entry);
        let known = (from..).zip(&entries).take_while(is_known).count();
        let from = (from + known as u64).max(self.snapshot + 1);
        let replaced = self.entries.drain((from - self.snapshot - 1) as usize..).next();
        self.entries.extend(entries.into_iter().skip(known));
        Ok(Change { from, replaced })
    }
}
