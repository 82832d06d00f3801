//! A log that one primary writes and replicas copy. Primary-backup, chain replication and Zab use it.
//!
//! An epoch begins with each new primary, as PostgreSQL's timelines do. Only one primary writes the entries of an
//! epoch. So if two logs have entries with the same epoch at the same index, the logs are equal up to that index.

use std::fmt;
use std::sync::Arc;

use sim_core::Token;
use smallvec::SmallVec;

use crate::interface::surviving_writes::WriteId;
use crate::kit::Command;
use crate::kit::wal::codec::{ByteCounter, Reader, Sink, Writer};

/// A position in the log, ordered by epoch and then index. Of two logs, the one with the greater last position has
/// every confirmed write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Position {
    /// Epoch of the entry: the token of its primary's lease. 0 before the first entry.
    pub epoch: u64,
    /// Index of the entry, starting at 1.
    pub index: u64,
}

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Hash)]
pub struct Entry {
    /// Epoch in which the entry was written.
    pub epoch: u64,
    /// The client's write; `None` for the entry that starts an epoch.
    pub command: Option<Command>,
}

/// One node's copy of the log.
#[derive(Clone, Debug, Default)]
pub struct Log {
    entries: Vec<Arc<Entry>>,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.epoch, self.index)
    }
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.command {
            Some(command) => write!(f, "{}", command.operation),
            None => write!(f, "begin epoch {}", self.epoch),
        }
    }
}

impl Position {
    /// Encodes the position as a session token, which the client sends with its next request.
    #[must_use]
    pub fn token(self) -> Token {
        [self.epoch.to_le_bytes(), self.index.to_le_bytes()].as_flattened().into()
    }

    /// Decodes a session token. Returns `None` if it is malformed.
    #[must_use]
    pub fn from_token(token: &[u8]) -> Option<Position> {
        let (epoch, index) = token.split_first_chunk()?;
        let index = index.try_into().ok()?;
        Some(Position { epoch: u64::from_le_bytes(*epoch), index: u64::from_le_bytes(index) })
    }
}

impl Log {
    /// Returns the number of entries, which is also the last index.
    #[must_use]
    pub fn end(&self) -> u64 {
        self.entries.len() as u64
    }

    /// Returns the position of the last entry.
    #[must_use]
    pub fn last(&self) -> Position {
        self.position(self.end()).unwrap_or_default()
    }

    /// Returns the entry at `index`; indexes start at 1.
    #[must_use]
    pub fn get(&self, index: u64) -> Option<&Arc<Entry>> {
        self.entries.get(usize::try_from(index.checked_sub(1)?).ok()?)
    }

    /// Returns the position at `index`, or `None` if it is beyond the end.
    #[must_use]
    pub fn position(&self, index: u64) -> Option<Position> {
        match index {
            0 => Some(Position::default()),
            index => self.get(index).map(|entry| Position { epoch: entry.epoch, index }),
        }
    }

    /// Returns up to `max` entries after `index`.
    #[must_use]
    pub fn entries_after(&self, index: u64, max: usize) -> Vec<Arc<Entry>> {
        let later = self.entries.get(index as usize..).unwrap_or_default();
        later[..max.min(later.len())].to_vec()
    }

    /// Adds an entry at the end.
    pub fn push(&mut self, entry: Arc<Entry>) {
        self.entries.push(entry);
    }

    /// Returns the IDs of all client writes in the log.
    pub fn writes(&self) -> impl Iterator<Item = WriteId> {
        let commands = self.entries.iter().filter_map(|entry| entry.command.as_ref());
        commands.map(|command| (command.process, command.serial))
    }

    /// Removes all entries after `index`. Returns the number of client writes removed.
    pub fn truncate(&mut self, index: u64) -> u64 {
        let removed = self.entries.split_off((index as usize).min(self.entries.len()));
        removed.iter().filter(|entry| entry.command.is_some()).count() as u64
    }

    /// Returns the last position of each epoch, oldest first, like PostgreSQL's timeline history files.
    #[must_use]
    pub fn history(&self) -> Vec<Position> {
        let mut history: Vec<Position> = Vec::new();
        for (entry, index) in self.entries.iter().zip(1..) {
            match history.last_mut() {
                Some(last) if last.epoch == entry.epoch => last.index = index,
                _ => history.push(Position { epoch: entry.epoch, index }),
            }
        }
        history
    }

    /// Returns the last position shared with another log, given that log's `history`.
    #[must_use]
    pub fn fork_point(&self, theirs: &[Position]) -> Position {
        let ours = self.history();
        let common = |their: &Position| {
            let our = ours.iter().find(|our| our.epoch == their.epoch)?;
            Some(Position { epoch: our.epoch, index: our.index.min(their.index) })
        };
        theirs.iter().rev().find_map(common).unwrap_or_default()
    }

    /// Replays a record from disk. The record replaces the entry at its index and all later entries.
    pub(crate) fn restore(&mut self, record: &[u8]) {
        if let Some((index, entry)) = read(record)
            && (1..=self.end() + 1).contains(&index)
        {
            self.truncate(index - 1);
            self.push(Arc::new(entry));
        } else if let Some(end) = read_truncation(record) {
            self.truncate(end.min(self.end()));
        }
    }

    /// Encodes a disk record that discards the entries after `end`. It has the index 0, which no entry has.
    pub(crate) fn write_truncation(end: u64, out: &mut impl Sink) {
        let mut writer = Writer(out);
        writer.number(0);
        writer.number(end);
    }
}

/// Returns the highest index that at least `count` of the `indexes` have reached, or `None` if there are fewer. `count`
/// must not be zero.
pub(crate) fn reached_by(count: usize, indexes: impl Iterator<Item = u64>) -> Option<u64> {
    let mut indexes: SmallVec<u64, 8> = indexes.collect();
    indexes.sort_unstable();
    indexes.get(indexes.len().checked_sub(count)?).copied()
}

impl Entry {
    /// Encodes this entry and its index as a disk record.
    pub(crate) fn write(&self, index: u64, out: &mut impl Sink) {
        let mut writer = Writer(out);
        writer.number(index);
        writer.number(self.epoch);
        writer.byte(u8::from(self.command.is_some()));
        if let Some(command) = &self.command {
            command.write(&mut writer);
        }
    }

    /// Returns the entry's size in a message.
    pub(crate) fn bytes(&self) -> u32 {
        let mut bytes = ByteCounter(0);
        self.write(0, &mut bytes);
        bytes.0 as u32
    }
}

fn read_truncation(record: &[u8]) -> Option<u64> {
    let mut reader = Reader(record);
    let (index, end) = (reader.number()?, reader.number()?);
    (index == 0 && reader.is_empty()).then_some(end)
}

fn read(record: &[u8]) -> Option<(u64, Entry)> {
    let mut reader = Reader(record);
    let (index, epoch) = (reader.number()?, reader.number()?);
    let command = match reader.byte()? {
        0 => None,
        _ => Some(Command::read(&mut reader)?),
    };
    reader.is_empty().then_some((index, Entry { epoch, command }))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sim_core::{Call, Key, Operation};

    use super::{Entry, Log, Position};
    use crate::kit::Command;

    fn log(epochs: &[u64]) -> Log {
        let mut log = Log::default();
        epochs.iter().for_each(|epoch| log.push(Arc::new(Entry { epoch: *epoch, command: None })));
        log
    }

    #[test]
    fn logs_part_behind_the_last_epoch_that_both_have() {
        let check = |ours: &[u64], theirs: &[u64], expected: (u64, u64)| {
            let (ours, theirs) = (log(ours), log(theirs));
            let expected = Position { epoch: expected.0, index: expected.1 };
            assert_eq!(
                (ours.fork_point(&theirs.history()), theirs.fork_point(&ours.history())),
                (expected, expected)
            );
        };
        check(&[1, 1, 1], &[1, 1, 1], (1, 3));
        check(&[1, 1, 1, 2], &[1, 1, 1, 1, 1], (1, 3));
        check(&[1, 1, 3, 3], &[1, 1, 2, 2, 2], (1, 2));
        check(&[1, 2, 2, 4], &[1, 2, 3], (2, 2));
        check(&[1], &[], (0, 0));
    }

    #[test]
    fn a_record_replaces_what_stood_there() {
        let operation = Operation { key: Some(Key(3)), call: Call::Write(7.into()) };
        let write = Entry { epoch: 2, command: Some(Command { process: 5, serial: 6, operation }) };
        let mut log = log(&[1, 1, 1]);
        let mut bytes = Vec::new();
        write.write(2, &mut bytes);
        log.restore(&bytes);
        assert_eq!(
            (log.last(), log.get(2).map(|entry| &**entry)),
            (Position { epoch: 2, index: 2 }, Some(&write))
        );
        log.restore(&bytes[..bytes.len() - 1]);
        assert_eq!((log.end(), log.truncate(0)), (2, 1));
    }
}
