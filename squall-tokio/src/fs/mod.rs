//! Files on the node's simulated disk, in place of `tokio::fs`. Calls fail as they do on Linux.
//!
//! Every call lets the other tasks run, and only a sync takes time. A sync covers its own file or folder, by the rules of
//! the scenario's `runtime.file_system`. A new disk has the folders `/` and `/tmp`, and relative paths begin at `/`.

mod calls;
mod damage;
mod entries;
mod file;
mod inode;
mod names;
mod pending;
pub(crate) mod store;

use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use sim_core::Rng;
use sim_core::nodes::tasks::TaskEvent::{Reads, Writes};

use crate::runtime::ambient;
use crate::runtime::process::Process;
use calls::{call, call_at, flush, with_store};
pub use entries::{DirEntry, FileType, Metadata, ReadDir};
pub use file::{File, OpenOptions};
use pending::{Due, Write, Writer};
use store::Store;

/// Returns the contents of a file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    call_at(path, Some(Reads), |store, path| Ok(store.names.file(path)?.contents.lock().bytes.clone())).await
}

/// Returns the contents of a file as text.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Replaces the contents of a file, without a sync. Another task may find the file empty meanwhile.
pub async fn write(path: impl AsRef<Path>, contents: impl AsRef<[u8]>) -> io::Result<()> {
    let (bytes, mut options) = (contents.as_ref(), File::options());
    options.write(true).create(true).truncate(true);
    let created = call_at(path, Some(Writes), |store, path| {
        options.open_at(store, path)?;
        let (file, handle) = (store.names.file(path)?.clone(), store.new_handle());
        let writer = Writer(handle);
        store.submit(Write {
            writer,
            file,
            handle,
            position: Arc::default(),
            appends: false,
            bytes: bytes.into(),
            due: Due::AtFlush,
        })?;
        Ok(Filling(Process::current(), writer))
    });
    let filling = created.await?;
    call(|| drop(filling)).await;
    Ok(())
}

/// The new contents of an emptied file. tokio's thread writes them even if the task is cancelled.
struct Filling(Arc<Process>, Writer);

impl Drop for Filling {
    fn drop(&mut self) {
        flush(&self.0, |write| write.writer == self.1);
    }
}

/// Copies the contents of a file, without a sync. Returns their length.
pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    let bytes = read(from).await.map_err(|error| match error.kind() {
        ErrorKind::IsADirectory => ErrorKind::InvalidInput.into(),
        _ => error,
    })?;
    write(to, &bytes).await.map(|()| bytes.len() as u64)
}

/// Renames a file or a folder atomically. It replaces a file or an empty folder with the new name.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let from = from.as_ref();
    call_at(to, Some(Writes), |store, to| store.change(|names| names.rename(&names.resolve(from)?, to))).await
}

/// Gives a file another name.
pub async fn hard_link(original: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
    let from = original.as_ref();
    call_at(link, Some(Writes), |store, to| store.change(|names| names.link(&names.resolve(from)?, to))).await
}

/// Deletes a file's name. Open handles keep the file.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    call_at(path, Some(Writes), |store, path| store.change(|names| names.delete(path, false))).await
}

/// Returns a file's length, type and times.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    call_at(path, Some(Reads), |store, path| store.names.get(path).map(Metadata::of)).await
}

/// Does the same as [`metadata`], because there are no symbolic links.
pub async fn symlink_metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    metadata(path).await
}

/// Returns whether a file or a folder exists.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match metadata(path).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        result => result.map(|_| true),
    }
}

/// Returns the absolute form of a path that exists.
pub async fn canonicalize(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    call_at(path, None, |store, path| store.names.get(path).map(|_| Path::new("/").join(path))).await
}

/// Creates a folder.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    call_at(path, Some(Writes), |store, path| store.change(|names| names.create(path, true))).await
}

/// Creates a folder and those above it, unless they exist.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    fn create(store: &mut Store, path: &Path) -> io::Result<()> {
        let Some(parent) = path.parent() else { return Ok(()) };
        if store.names.resolve(path).is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            create(store, parent)?;
        }
        let path = store.names.resolve(path)?;
        if store.names.folder(&path).is_ok() {
            Ok(())
        } else {
            store.change(|names| names.create(&path, true))
        }
    }
    call(move || with_store(&Process::current(), |store| create(store, path.as_ref()))).await
}

/// The ways to create a folder, as in [`std::fs::DirBuilder`].
#[derive(Debug, Default)]
pub struct DirBuilder {
    is_recursive: bool,
}

impl DirBuilder {
    /// Returns a builder that acts as [`create_dir`].
    #[must_use]
    pub fn new() -> DirBuilder {
        DirBuilder::default()
    }

    /// Sets whether it acts as [`create_dir_all`].
    pub fn recursive(&mut self, is_recursive: bool) -> &mut DirBuilder {
        self.is_recursive = is_recursive;
        self
    }

    /// Has no effect, because folders have no permissions.
    pub fn mode(&mut self, _: u32) -> &mut DirBuilder {
        self
    }

    /// Creates a folder.
    pub async fn create(&self, path: impl AsRef<Path>) -> io::Result<()> {
        if self.is_recursive { create_dir_all(path).await } else { create_dir(path).await }
    }
}

/// Deletes an empty folder.
pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    call_at(path, Some(Writes), |store, path| store.change(|names| names.delete(path, true))).await
}

/// Deletes a folder with all its contents.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    let removal = call_at(path, Some(Writes), |store, path| {
        store.names.folder(path)?;
        let all = Vec::from_iter(store.names.tree(path).map(|(path, inode)| (path.clone(), inode.is_folder)));
        all.iter()
            .rev()
            .try_for_each(|(path, is_folder)| store.change(|names| names.delete(path, *is_folder)))
    });
    removal.await
}

/// Returns the entries of a folder. No file system promises an order, so the seed chooses it.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let given = path.as_ref();
    let listing = call_at(given, Some(Reads), |store, folder| {
        store.names.folder(folder)?;
        let children = store.names.tree(folder).filter(|(path, _)| path.parent() == Some(folder));
        let entries = children.filter_map(|(path, inode)| {
            Some(DirEntry(given.join(path.file_name()?), FileType { is_folder: inode.is_folder }))
        });
        let mut entries = Vec::from_iter(entries);
        Rng::from_key(ambient::draw()).shuffle(&mut entries);
        Ok(ReadDir(entries))
    });
    listing.await
}

/// Returns the paths of all files below a folder, in order. tokio has no such function.
pub async fn list(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let root = PathBuf::from_iter(folder.as_ref().components().filter(|part| *part == Component::RootDir));
    let listing = call_at(Path::new(".").join(folder), Some(Reads), |store, folder| {
        Ok(store
            .names
            .tree(folder)
            .filter(|(_, inode)| !inode.is_folder)
            .map(|(path, _)| root.join(path))
            .collect())
    });
    listing.await.unwrap_or_default()
}
