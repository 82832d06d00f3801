//! The log of finished runs in an output folder. A campaign (a batch of runs over many seeds) reads it at the start,
//! appends to it as runs finish, and sorts it at the end.
//!
//! Killing the process loses at most the line being written. A power loss loses the runs that finished since the last
//! sync, typically one second's worth. Lost runs are simply run again.

use std::io;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use output::disk::Source;
use serde::Serialize;

use super::folder::{Folder, io_error};
use super::log_format::{Builds, Condition, Index, Lines, condition, line, lines, repair, retire};
use super::premises::PremiseFile;
use crate::format::error::ScenarioError;

/// File name of the log of `explore`.
pub const RUNS: &str = "runs.jsonl";
/// File name of the log of `compare`, `sweep` and `metastable`.
pub const WORLDS: &str = "worlds.jsonl";

/// Minimum interval between syncs of appended lines.
const SYNC_EVERY: Duration = Duration::from_secs(1);

/// An open run log.
pub struct Log<'a> {
    folder: &'a Folder,
    name: &'static str,
    found: Lines,
    /// Why the runs of this build that it had do not count.
    staleness: Option<String>,
    end: Mutex<WriteBuffer>,
}

/// The bytes still to append, and the time of the last sync.
struct WriteBuffer {
    unwritten: Vec<u8>,
    synced: Instant,
    premises: PremiseFile,
}

impl<'a> Log<'a> {
    /// Opens a log, creating or repairing it if necessary.
    ///
    /// # Errors
    /// If the file cannot be read or is not a run log.
    pub fn open(folder: &'a Folder, name: &'static str) -> Result<Log<'a>, ScenarioError> {
        let condition = folder.read_with(name, |mut source| condition(&mut *source))?;
        if condition == Some(Condition::NoLog) {
            return Err(ScenarioError::Folder(format!(
                "{} is not a log of finished runs: choose another --out",
                folder.path().join(name).display()
            )));
        }
        let mut premises = PremiseFile::read(folder, name)?;
        match condition {
            None => folder.update(name, b"")?,
            Some(Condition::Torn) => folder.convert(name, repair)?,
            Some(_) => {}
        }
        let mut staleness = premises.failure();
        let read = || Lines::read(folder, name, Builds::This).map(Option::unwrap_or_default);
        if staleness.is_some() {
            let has_runs = read()?.runs().next().is_some();
            staleness = staleness.filter(|_| has_runs);
            folder.convert(name, retire)?;
            premises.clear();
        }
        let lines = read()?;
        let end = Mutex::new(WriteBuffer { unwritten: Vec::new(), synced: now(), premises });
        Ok(Log { folder, name, found: lines, staleness, end })
    }

    /// Returns why stored runs of programs must run again, if any must.
    #[must_use]
    pub fn staleness(&self) -> Option<&str> {
        self.staleness.as_deref()
    }

    /// Returns the runs that the log contained when it was opened.
    #[must_use]
    pub fn found(&self) -> &Lines {
        &self.found
    }

    /// Appends a run. Bytes that cannot be written stay buffered, and are retried with the next run and on `close`.
    pub fn add<T: Serialize>(&self, hash: &str, seed: u64, run: &T) {
        self.append(line(hash, seed, run).as_bytes());
    }

    /// Appends all lines of another log.
    ///
    /// # Errors
    /// If that cannot be read.
    pub fn add_lines(&self, other: &mut dyn Source) -> io::Result<()> {
        self.end.lock().unwrap_or_else(PoisonError::into_inner).premises.admit_foreign_runs();
        lines(other)?.try_for_each(|line| line.map(|line| self.append(&line)))
    }

    fn append(&self, lines: &[u8]) {
        let mut end = self.end.lock().unwrap_or_else(PoisonError::into_inner);
        end.unwritten.extend_from_slice(lines);
        if self.write(&mut end).is_ok()
            && end.synced.elapsed() >= SYNC_EVERY
            && self.folder.sync(self.name).is_ok()
        {
            end.synced = now();
        }
    }

    fn write(&self, end: &mut WriteBuffer) -> Result<(), ScenarioError> {
        if !end.unwritten.is_empty() {
            end.premises.save(self.folder)?;
        }
        let failed = |reason| io_error(&self.folder.path().join(self.name), reason);
        while !end.unwritten.is_empty() {
            let taken = self.folder.append(self.name, &end.unwritten).map_err(failed)?;
            if taken == 0 {
                return Err(failed(io::ErrorKind::WriteZero.into()));
            }
            end.unwritten.drain(..taken);
        }
        Ok(())
    }

    /// Flushes the log and rewrites it in canonical order. It then has no runs to reuse.
    ///
    /// # Errors
    /// If a write fails. Runs already in the file are preserved.
    pub fn close(&mut self) -> Result<(), ScenarioError> {
        // Some file systems cannot replace a file that is open.
        self.found = Lines::default();
        self.write(&mut self.end.lock().unwrap_or_else(PoisonError::into_inner))?;
        let index = self.folder.read_with(self.name, |mut source| Index::of(&mut *source, Builds::This))?;
        match index.filter(|index| !index.is_canonical()) {
            Some(index) => self.folder.convert(self.name, |source, out| index.canonicalize(source, out)),
            None => {
                let synced = self.folder.sync(self.name);
                synced.map_err(|reason| io_error(&self.folder.path().join(self.name), reason))
            }
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "decides only when the log is synced, never what is in it")]
fn now() -> Instant {
    Instant::now()
}
