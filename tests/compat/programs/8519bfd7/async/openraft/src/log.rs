//! openraft's log and vote, in a file with one JSON record on each line.

use std::fmt::Debug;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};

use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::type_config::alias::{EntryOf, LogIdOf, VoteOf};
use openraft::{LogState, RaftLogReader};
use serde::{Deserialize, Serialize};
use squall_tokio::fs::{self, File};
use tokio::io::AsyncWriteExt as _;

use crate::Types;

const PATH: &str = "raft.log";

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(VoteOf<Types>),
    Entry(EntryOf<Types>),
    /// The number of entries that stay.
    Truncate(usize),
}

/// What the file holds.
#[derive(Clone, Default)]
pub struct Reader(Arc<Mutex<Contents>>);

#[derive(Default)]
struct Contents {
    vote: Option<VoteOf<Types>>,
    entries: Vec<EntryOf<Types>>,
}

pub struct Log {
    file: File,
    reader: Reader,
    flushes_early: bool,
}

impl Reader {
    fn contents(&self) -> MutexGuard<'_, Contents> {
        self.0.lock().expect("no panic")
    }

    fn apply(&self, record: Record) {
        let mut contents = self.contents();
        match record {
            Record::Vote(vote) => contents.vote = Some(vote),
            Record::Entry(entry) => contents.entries.push(entry),
            Record::Truncate(length) => contents.entries.truncate(length),
        }
    }
}

impl Log {
    /// Reads the file up to its first torn record.
    pub async fn open(flushes_early: bool) -> io::Result<Log> {
        let file = File::options().create(true).append(true).open(PATH).await?;
        let (reader, mut length) = (Reader::default(), 0);
        for line in fs::read(PATH).await?.split_inclusive(|byte| *byte == b'\n') {
            let Some(record) = line.strip_suffix(b"\n").and_then(|json| serde_json::from_slice(json).ok())
            else {
                break;
            };
            reader.apply(record);
            length += line.len() as u64;
        }
        file.set_len(length).await?;
        file.sync_all().await?;
        Ok(Log { file, reader, flushes_early })
    }

    async fn write(&mut self, record: Record) -> io::Result<()> {
        self.file.write_all((serde_json::to_string(&record)? + "\n").as_bytes()).await?;
        self.reader.apply(record);
        Ok(())
    }
}

impl RaftLogReader<Types> for Reader {
    async fn try_get_log_entries<R>(&mut self, range: R) -> io::Result<Vec<EntryOf<Types>>>
    where
        R: RangeBounds<u64> + Clone + Debug + Send,
    {
        Ok(self
            .contents()
            .entries
            .iter()
            .filter(|entry| range.contains(&entry.log_id.index))
            .cloned()
            .collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.contents().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Reader;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let last_log_id = self.reader.contents().entries.last().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Reader {
        self.reader.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        self.write(Record::Vote(*vote)).await?;
        self.file.sync_all().await
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>, IntoIter: Send> + Send,
    {
        for entry in entries {
            self.write(Record::Entry(entry)).await?;
        }
        let file = File::open(PATH).await?;
        if self.flushes_early {
            callback.io_completed(Ok(()));
            tokio::spawn(async move { file.sync_all().await });
        } else {
            tokio::spawn(async move { callback.io_completed(file.sync_all().await) });
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.write(Record::Truncate(last.map_or(0, |last| last.index as usize + 1))).await?;
        self.file.sync_all().await
    }

    async fn purge(&mut self, _: LogIdOf<Types>) -> io::Result<()> {
        unreachable!("the log is never compacted")
    }
}
