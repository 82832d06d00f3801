//! Keeps a copy of an old output that has no checksum, because a person may have edited it.

use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, PoisonError};

use crate::disk::folder_of;

static MADE: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());
/// See [`keep_copies_outside`]: the folder, and the place of its copies.
static OUTSIDE: OnceLock<(PathBuf, PathBuf)> = OnceLock::new();

/// Declares that the old outputs of a folder may have what must not be shared with it. Their copies go to `DIR.bak`.
pub fn keep_copies_outside(dir: &Path) {
    OUTSIDE.get_or_init(|| (dir.into(), free_place(&dir.canonicalize().unwrap_or(dir.into()))));
}

/// Returns the copies that this process has made since the last call.
#[must_use]
pub fn take_copies() -> BTreeSet<PathBuf> {
    std::mem::take(&mut MADE.lock().unwrap_or_else(PoisonError::into_inner))
}

/// Returns the path, and then `NAME-2`, `NAME-3` and so on, each with the path's extension.
pub(crate) fn numbered(path: &Path) -> impl Iterator<Item = PathBuf> {
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let nth = move |number: u64| {
        let name = path.with_file_name(format!("{stem}-{number}"));
        name.with_added_extension(path.extension().unwrap_or_default())
    };
    [path.to_owned()].into_iter().chain((2..).map(nth))
}

/// Keeps a file as `NAME.bak`. The caller holds the folder's lock.
pub(crate) fn keep(file: &Path) -> io::Result<()> {
    keep_below(file, &[file.into()])
}

/// Keeps files in `ROOT.bak`, at their paths below `root`.
pub(crate) fn keep_below(root: &Path, files: &[PathBuf]) -> io::Result<()> {
    if files.is_empty() {
        return Ok(());
    }
    let outside = OUTSIDE.get().filter(|(dir, _)| root.starts_with(dir)).cloned();
    let (root, free) = outside.unwrap_or_else(|| (root.into(), free_place(root)));
    for file in files {
        let below = file.strip_prefix(&root).expect("the caller lists files below the root");
        let copy = PathBuf::from_iter(free.components().chain(below.components()));
        fs::create_dir_all(folder_of(&copy))?;
        // Some file systems have no links.
        fs::hard_link(file, &copy).or_else(|_| fs::rename(file, &copy))?;
    }
    MADE.lock().unwrap_or_else(PoisonError::into_inner).insert(free);
    Ok(())
}

fn free_place(path: &Path) -> PathBuf {
    let first = path.with_added_extension("bak");
    numbered(&first).find(|path| path.symlink_metadata().is_err()).expect("numbers do not end")
}
