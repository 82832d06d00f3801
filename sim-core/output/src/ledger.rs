//! The list of the files that Squall has written into a folder, with their checksums. All other files are the user's.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use crate::disk::{self, Contents, Disk as _, RealDisk};
use crate::error::Reason;
use crate::{LEDGER, checksum, signatures};

/// The subfolders that are replaced as a whole.
pub(crate) const TREES: [&str; 2] = ["node-logs", "servers"];

/// Follows the checksum of a file that Squall has only recognised by its text.
const ADOPTED: &str = "adopted";

pub(crate) struct Ledger {
    dir: PathBuf,
    /// By the path within the folder, with `/` on every system. While a file is replaced, it has two checksums.
    checksums: BTreeMap<String, Vec<String>>,
}

impl Ledger {
    /// Reads a folder's ledger. If there is none, as in the folder of an earlier release, the signatures decide.
    pub(crate) fn of(dir: &Path) -> Ledger {
        if let Some(ledger) = Ledger::stored(dir) {
            return ledger;
        }
        let mut ledger = Ledger { dir: dir.into(), checksums: BTreeMap::new() };
        ledger.adopt(names_in(dir).into_iter().filter(|name| signatures::is_in_folder(dir, name)));
        ledger
    }

    fn stored(dir: &Path) -> Option<Ledger> {
        let checksums = serde_json::from_slice(&fs::read(dir.join(LEDGER)).ok()?).ok()?;
        Some(Ledger { dir: dir.into(), checksums })
    }

    /// Returns whether the stored ledger of a file's folder lists it.
    pub(crate) fn has_stored(file: &Path) -> bool {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        Ledger::stored(disk::folder_of(file)).is_some_and(|ledger| ledger.lists(&name))
    }

    /// Lists these files with their present contents, if they exist.
    pub(crate) fn adopt(&mut self, names: impl Iterator<Item = String>) {
        for name in names.filter(|name| self.dir.join(name).symlink_metadata().is_ok()) {
            let sum = checksum::of(&self.dir.join(&name));
            self.checksums.extend(sum.ok().map(|sum| (name, vec![sum, ADOPTED.into()])));
        }
    }

    pub(crate) fn lists(&self, name: &str) -> bool {
        self.checksums.contains_key(name)
    }

    /// Returns whether a file may have been edited before it was listed.
    pub(crate) fn is_adopted(&self, name: &str) -> bool {
        self.checksums.get(name).is_some_and(|known| known.iter().any(|sum| sum == ADOPTED))
    }

    /// Returns the checksum of the file `real`, if that is as Squall wrote it under this name.
    pub(crate) fn verify(&self, name: &str, real: &Path) -> Result<String, Reason> {
        let known = self.checksums.get(name).ok_or(Reason::Foreign)?;
        Some(checksum::of(real)?).filter(|sum| known.contains(sum)).ok_or(Reason::Edited)
    }

    pub(crate) fn set(&mut self, name: &str, checksums: Vec<String>) {
        self.checksums.insert(name.into(), checksums);
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.checksums.remove(name);
    }

    /// Stores the ledger before a file changes, so that it knows that file after a kill or a power loss.
    pub(crate) fn save(&self) -> io::Result<()> {
        disk::replace(&RealDisk, &self.dir.join(LEDGER), self.contents())
    }

    /// Stores the ledger without a sync. A power loss leaves an earlier one that is still true, or none.
    pub(crate) fn tidy(&self) -> io::Result<()> {
        let path = self.dir.join(LEDGER);
        RealDisk.create(&disk::part_of(&path), self.contents())?;
        fs::rename(disk::part_of(&path), path)
    }

    fn contents(&self) -> Contents<'_> {
        Box::new(|out| {
            serde_json::to_writer(&mut *out, &self.checksums)?;
            writeln!(out)
        })
    }
}

/// Returns the names of the entries of a folder, and of the files in its [`TREES`].
pub(crate) fn names_in(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let mut names = Vec::from_iter(entries.map(|entry| entry.file_name().to_string_lossy().into_owned()));
    for tree in TREES {
        names.extend(files_below(&dir.join(tree)).iter().map(|path| name_in_tree(tree, path)));
    }
    names.sort();
    names
}

pub(crate) fn name_in_tree(tree: &str, path: &Path) -> String {
    path.iter().fold(tree.into(), |name, part| format!("{name}/{}", part.to_string_lossy()))
}

/// Returns the relative paths of all below `root`. A folder precedes its entries. Follows no link.
pub(crate) fn entries_below(root: &Path) -> Vec<(PathBuf, fs::FileType)> {
    let mut found = Vec::new();
    let mut open = vec![PathBuf::new()];
    while let Some(folder) = open.pop() {
        for entry in fs::read_dir(root.join(&folder)).into_iter().flatten().flatten() {
            let Ok(kind) = entry.file_type() else { continue };
            let path = folder.join(entry.file_name());
            open.extend(kind.is_dir().then(|| path.clone()));
            found.push((path, kind));
        }
    }
    found.sort_by(|a, b| a.0.cmp(&b.0));
    found
}

pub(crate) fn files_below(root: &Path) -> Vec<PathBuf> {
    entries_below(root).into_iter().filter(|(_, kind)| !kind.is_dir()).map(|(path, _)| path).collect()
}
