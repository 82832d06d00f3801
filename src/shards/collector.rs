//! Collects the runs in the logs of a job's shards.

use std::collections::BTreeMap;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use scenarios::campaigns::RunKey;
use scenarios::campaigns::folder::Folder;
use scenarios::campaigns::log_format::{Builds, Lines};
use scenarios::campaigns::seeds::{SeedShard, Seeds};
use scenarios::format::error::ScenarioError;
use serde::de::DeserializeOwned;
use tempfile::SpooledTempFile;

use super::manifest::Manifest;

/// More collected lines than this go to a temporary file.
const BYTES_IN_MEMORY: usize = 8 << 20;

/// A job may have more shards than a process can open files, so a shard's log stays closed.
pub(super) struct Shard {
    pub(super) dir: PathBuf,
    pub(super) manifest: Manifest,
    pub(super) builds: Builds,
}

pub(super) struct RunCollector<'a> {
    pub(super) parts: &'a BTreeMap<SeedShard, Shard>,
    log: &'static str,
    /// The lines of all collected runs.
    pub(super) lines: SpooledTempFile,
    /// True if a missing run is an error.
    pub(super) require_all: bool,
}

/// A run's line in [`RunCollector::lines`].
struct Position {
    key: RunKey,
    start: u64,
    length: usize,
}

impl<'a> RunCollector<'a> {
    pub(super) fn new(parts: &'a BTreeMap<SeedShard, Shard>, log: &'static str, require_all: bool) -> Self {
        RunCollector { parts, log, lines: SpooledTempFile::new(BYTES_IN_MEMORY), require_all }
    }

    /// Returns the runs of the given scenarios for the seeds that each shard should have.
    pub(super) fn runs<T: DeserializeOwned>(
        &mut self,
        hashes: &[String],
        seeds: impl Fn(SeedShard) -> Seeds,
    ) -> Result<Vec<(RunKey, T)>, ScenarioError> {
        self.fold(hashes, seeds, |runs| runs.collect())
    }

    /// Passes the same runs to `fold`, one at a time and in the order of their keys.
    pub(super) fn fold<T: DeserializeOwned, R>(
        &mut self,
        hashes: &[String],
        seeds: impl Fn(SeedShard) -> Seeds,
        fold: impl FnOnce(&mut dyn Iterator<Item = (RunKey, T)>) -> R,
    ) -> Result<R, ScenarioError> {
        let is_valid = |line: &[u8]| serde_json::from_slice::<T>(line).is_ok();
        let mut positions = Vec::new();
        for (part, shard) in self.parts {
            self.copy(shard, hashes, &seeds(*part), &is_valid, &mut positions)?;
        }
        positions.sort_unstable_by_key(|line| (line.key, line.start));
        let mut read = |Position { key, start, length }| -> io::Result<(RunKey, T)> {
            let mut line = vec![0; length];
            self.lines.seek(SeekFrom::Start(start))?;
            self.lines.read_exact(&mut line)?;
            Ok((key, serde_json::from_slice(&line)?))
        };
        let mut error = None;
        let result = fold(
            &mut positions.into_iter().map_while(|line| read(line).map_err(|own| error = Some(own)).ok()),
        );
        error.map_or(Ok(result), |error| Err(temporary(error)))
    }

    /// Appends a shard's lines. Fails on a missing run if `require_all` is set.
    fn copy(
        &mut self,
        Shard { dir, builds, .. }: &Shard,
        hashes: &[String],
        seeds: &Seeds,
        is_valid: &dyn Fn(&[u8]) -> bool,
        positions: &mut Vec<Position>,
    ) -> Result<(), ScenarioError> {
        let log = Lines::read(&Folder::to_read(dir), self.log, *builds)?.unwrap_or_default();
        let mut start = self.lines.seek(SeekFrom::End(0)).map_err(temporary)?;
        let mut missing = 0;
        for (candidate, hash) in hashes.iter().enumerate() {
            let before = positions.len();
            for seed in log.seeds(hash, seeds) {
                let Some(mut line) = log.line(hash, seed).filter(|line| is_valid(line)) else { continue };
                // A kill can cut off just the newline.
                if !line.ends_with(b"\n") {
                    line.push(b'\n');
                }
                self.lines.write_all(&line).map_err(temporary)?;
                positions.push(Position { key: RunKey { seed, candidate }, start, length: line.len() });
                start += line.len() as u64;
            }
            missing = missing.max(seeds.count() - (positions.len() - before) as u64);
        }
        if missing > 0 && self.require_all { Err(unfinished(dir, missing)) } else { Ok(()) }
    }
}

fn unfinished(dir: &Path, missing: u64) -> ScenarioError {
    let dir = dir.display();
    ScenarioError::Comparison(format!(
        "{dir} is not finished: {missing} seeds are missing; run it again with the same --out"
    ))
}

/// Describes an error of the temporary file.
pub(crate) fn temporary(error: io::Error) -> ScenarioError {
    ScenarioError::Unreadable { path: tempfile::env::temp_dir().display().to_string(), why: error }
}
