//! A node's files, as its tasks see them. Each change also goes to the engine's disk, which decides what a crash keeps.
//!
//! The engine's files have numbers. Number 0 is a journal of their names.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use sim_core::__private::content_hash;
use sim_core::{Context, FileId, SyncId};
use tokio::sync::oneshot;

const JOURNAL: FileId = 0;
/// A record of the journal has a checksum, a file and the length of its name, and then the name.
const HEADER_BYTES: usize = 12;
/// Each life of a node numbers its files from a multiple of this, so that none inherits the data of a lost one.
const FILES_PER_LIFE: FileId = 1 << 20;

#[derive(Default)]
pub(crate) struct Store {
    pub(super) names: BTreeMap<PathBuf, FileId>,
    contents: BTreeMap<FileId, Vec<u8>>,
    last_id: FileId,
    changes: Vec<Change>,
    /// The files that have lost their name since the last sync began.
    deleted: Vec<FileId>,
    /// The task that waits for each sync, and the files that are gone for good after it.
    syncs: BTreeMap<SyncId, (oneshot::Sender<bool>, Vec<FileId>)>,
    pub(crate) has_failed: bool,
}

enum Change {
    Name(Vec<u8>),
    Write(FileId, u64, Vec<u8>),
    Truncate(FileId, u64),
    Sync(oneshot::Sender<bool>, Vec<FileId>),
}

impl Store {
    /// Reads what has survived. The journal ends before its first damaged record.
    pub(crate) fn mount<M>(ctx: &mut Context<'_, M, ()>) -> Store {
        let mut store = Store { last_id: ctx.life().wrapping_mul(FILES_PER_LIFE), ..Store::default() };
        let mut rest = ctx.read(JOURNAL);
        while let Some((file, name)) = decode(rest) {
            store.apply(file, Path::new(name));
            rest = &rest[HEADER_BYTES + name.len()..];
        }
        if !rest.is_empty() {
            store.changes.push(Change::Truncate(JOURNAL, (ctx.len(JOURNAL) - rest.len()) as u64));
        }
        store.contents = store.names.values().map(|file| (*file, ctx.read(*file).to_vec())).collect();
        store.deleted.clear();
        store
    }

    pub(super) fn create(&mut self, path: &Path) -> FileId {
        self.last_id += 1;
        self.name(Some(self.last_id), path);
        self.last_id
    }

    /// Gives `path` to a file, which loses its old name, or to none.
    pub(super) fn name(&mut self, file: Option<FileId>, path: &Path) {
        let (file, name) = (file.unwrap_or(JOURNAL), path.to_string_lossy());
        self.apply(file, path);
        let header = [checksum(file, &name), file, name.len() as u32].map(u32::to_le_bytes).concat();
        self.changes.push(Change::Name([&header, name.as_bytes()].concat()));
    }

    pub(super) fn bytes(&self, file: FileId) -> &[u8] {
        self.contents.get(&file).map_or(&[], Vec::as_slice)
    }

    pub(super) fn write(&mut self, file: FileId, offset: usize, bytes: &[u8]) {
        let contents = self.contents.entry(file).or_default();
        contents.resize(contents.len().max(offset + bytes.len()), 0);
        contents[offset..offset + bytes.len()].copy_from_slice(bytes);
        self.changes.push(Change::Write(file, offset as u64, bytes.into()));
    }

    pub(super) fn resize(&mut self, file: FileId, length: usize) {
        let old = self.bytes(file).len();
        if length > old {
            self.write(file, old, &vec![0; length - old]);
        } else if length < old {
            self.contents.entry(file).or_default().truncate(length);
            self.changes.push(Change::Truncate(file, length as u64));
        }
    }

    /// Begins a sync, and returns whether it succeeds.
    pub(super) fn sync(&mut self) -> oneshot::Receiver<bool> {
        let (sender, result) = oneshot::channel();
        self.changes.push(Change::Sync(sender, std::mem::take(&mut self.deleted)));
        result
    }

    /// Hands the changes since the last call to the engine.
    pub(crate) fn flush<M>(&mut self, ctx: &mut Context<'_, M, ()>) {
        for change in self.changes.drain(..) {
            match change {
                Change::Name(record) => ctx.append(JOURNAL, &record),
                Change::Write(file, offset, bytes) => ctx.write(file, offset, &bytes),
                Change::Truncate(file, length) => ctx.truncate(file, length),
                Change::Sync(sender, deleted) => drop(self.syncs.insert(ctx.sync(), (sender, deleted))),
            }
        }
    }

    pub(crate) fn finish_sync(&mut self, sync: SyncId, is_durable: bool) {
        let Some((sender, deleted)) = self.syncs.remove(&sync) else { return };
        self.has_failed |= !is_durable;
        let _ = sender.send(is_durable);
        if is_durable {
            self.changes.extend(deleted.into_iter().map(|file| Change::Truncate(file, 0)));
        }
    }

    fn apply(&mut self, file: FileId, path: &Path) {
        self.names.retain(|_, other| *other != file);
        let replaced =
            if file == JOURNAL { self.names.remove(path) } else { self.names.insert(path.into(), file) };
        self.deleted.extend(replaced);
    }
}

fn checksum(file: FileId, name: &str) -> u32 {
    content_hash(&(file, name)) as u32
}

fn decode(record: &[u8]) -> Option<(FileId, &str)> {
    let [sum, file, length] = record.as_chunks().0.first_chunk()?.map(u32::from_le_bytes);
    let name = str::from_utf8(record[HEADER_BYTES..].get(..length as usize)?).ok()?;
    (sum == checksum(file, name)).then_some((file, name))
}
