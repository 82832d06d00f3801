//! Writes the files of an output folder. Its ledger says which of them Squall may replace or remove.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use crate::disk::{folder_of, part_of};
use crate::draft::Draft;
use crate::error::{Error, Reason};
use crate::ledger::{self, Ledger, TREES};
use crate::target::{followed, has_contents};
use crate::{LEDGER, checksum, copies, lock};

/// Creates a folder and any missing parents.
///
/// # Errors
/// If a file is in the way, or the parent cannot be written.
pub fn create(dir: &Path) -> Result<(), Error> {
    if dir.metadata().is_ok_and(|there| !there.is_dir()) {
        return Err(Reason::NotAFolder.at(dir));
    }
    fs::create_dir_all(dir).map_err(|error| Reason::Io(error).at(dir))
}

/// Checks that the outputs of a command can be written. `is_output` says which names those may have. Call it after
/// reading the inputs, and before the first run.
///
/// # Errors
/// If an output would replace an input or a person's work.
pub fn check(dir: &Path, is_output: &dyn Fn(&str) -> bool) -> Result<(), Error> {
    let ledger = Ledger::of(dir);
    for name in ledger::names_in(dir) {
        // On macOS and Windows, writing `report.html` also replaces `Report.html`.
        let lower = name.to_ascii_lowercase();
        let checked = match name.split_once('/') {
            // A user's file can stay beside the outputs of a tree.
            Some((tree, _)) if is_output(tree) && (ledger.lists(&name) || is_output(&name)) => {
                check_in_tree(&ledger, &name, &dir.join(&name)).map(drop)
            }
            Some(_) => continue,
            None if TREES.contains(&name.as_str()) && dir.join(&name).is_dir() => continue,
            None if is_output(&lower) => judge(&ledger, &lower, &followed(&dir.join(&lower))).map(drop),
            None => continue,
        };
        checked.map_err(|reason| reason.at(&dir.join(&name)))?;
    }
    Ok(())
}

/// Like [`check`], for outputs whose names are known. With `are_own`, a folder without a ledger is one in which an earlier
/// release wrote these files.
///
/// # Errors
/// See [`check`].
pub fn check_names(dir: &Path, names: &[&str], are_own: bool) -> Result<(), Error> {
    let mut ledger = Ledger::of(dir);
    if are_own && !dir.join(LEDGER).exists() {
        ledger.adopt(names.iter().map(ToString::to_string));
        ledger.save().map_err(|error| Reason::Io(error).at(dir))?;
    }
    names.iter().try_for_each(|name| {
        let path = dir.join(name);
        judge(&ledger, name, &followed(&path)).map(drop).map_err(|reason| reason.at(&path))
    })
}

/// Writes the file `name`, with the folders that it needs, and returns its path.
///
/// # Errors
/// Those of [`check`], and a full disk.
pub fn write(dir: &Path, name: &str, contents: impl AsRef<[u8]>) -> Result<PathBuf, Error> {
    write_with(dir, name, |out| out.write_all(contents.as_ref()))
}

/// Like [`write()`], for contents that are too large for memory.
///
/// # Errors
/// Also those of `write`.
pub fn write_with(
    dir: &Path,
    name: &str,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> Result<PathBuf, Error> {
    let path = dir.join(name);
    create(folder_of(&path))?;
    let real = followed(&path);
    let replace = || {
        let draft = Draft::new(part_of(&real))?;
        let new = draft.fill(write)?;
        lock::briefly(dir, || commit(Ledger::of(dir), name, &real, (draft, new)))
    };
    replace().map_err(|reason| reason.at(&path))?;
    Ok(path)
}

fn commit(mut ledger: Ledger, name: &str, real: &Path, (draft, new): (Draft, String)) -> Result<(), Reason> {
    let old = match judge(&ledger, name, real) {
        Err(_) if real.is_file() && checksum::of(real).is_ok_and(|old| old == new) => return Ok(()),
        result => result?.filter(|old| *old != new),
    };
    if old.is_some() && ledger.is_adopted(name) {
        copies::keep(real)?;
    }
    ledger.set(name, old.iter().chain([&new]).cloned().collect());
    ledger.save()?;
    draft.replace(real)?;
    if old.is_some() {
        ledger.set(name, vec![new]);
        ledger.tidy()?;
    }
    Ok(())
}

/// Removes the output `name` of an earlier command. Any other file of that name stays.
///
/// # Errors
/// If the folder cannot be written.
pub fn remove(dir: &Path, name: &str) -> Result<(), Error> {
    let path = dir.join(name);
    if !path.is_file() {
        return Ok(());
    }
    let removed = lock::briefly(dir, || {
        let mut ledger = Ledger::of(dir);
        if !matches!(judge(&ledger, name, &path), Ok(Some(_))) {
            return Ok(());
        }
        if ledger.is_adopted(name) {
            copies::keep(&path)?;
        }
        remove_if_there(&path)?;
        ledger.remove(name);
        ledger.tidy()
    });
    removed.map_err(|error| Reason::Io(error).at(&path))
}

/// Replaces the outputs in the subfolder `tree` with the files that `fill` puts into an empty folder. The user's own
/// files in it stay.
///
/// # Errors
/// Those of [`check`], and those of `fill`.
pub fn write_tree(dir: &Path, tree: &str, fill: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), Error> {
    assert!(TREES.contains(&tree), "the ledger lists {tree}");
    let (root, draft) = (dir.join(tree), part_of(&dir.join(tree)));
    let failed = |error| Reason::Io(error).at(&root);
    // A killed process may have left one.
    let _ = fs::remove_dir_all(&draft);
    let filled = fs::create_dir_all(&draft).and_then(|()| fill(&draft)).map_err(failed);
    let result = filled.and_then(|()| lock::briefly(dir, || replace_tree(dir, tree, &draft)));
    let _ = fs::remove_dir_all(&draft);
    result
}

fn replace_tree(dir: &Path, tree: &str, draft: &Path) -> Result<(), Error> {
    let (mut ledger, root) = (Ledger::of(dir), dir.join(tree));
    let failed = |error| Reason::Io(error).at(&root);
    let mut new = BTreeMap::new();
    for path in ledger::files_below(draft) {
        let sum = checksum::of(&draft.join(&path)).map_err(failed)?;
        new.insert(path, sum);
    }
    let mut old = BTreeMap::new();
    for path in ledger::files_below(&root) {
        let (name, file) = (ledger::name_in_tree(tree, &path), root.join(&path));
        if ledger.lists(&name) || new.contains_key(&path) {
            old.insert(path, check_in_tree(&ledger, &name, &file).map_err(|reason| reason.at(&file))?);
        }
    }
    let name = |path: &Path| ledger::name_in_tree(tree, path);
    let needs_copy = |path: &&PathBuf| ledger.is_adopted(&name(path)) && old.get(*path) != new.get(*path);
    let copied = Vec::from_iter(old.keys().filter(needs_copy).map(|path| root.join(path)));
    let mut replace = || {
        copies::keep_below(&root, &copied)?;
        for (path, sum) in &new {
            ledger.set(&name(path), old.get(path).into_iter().chain([sum]).cloned().collect());
        }
        ledger.save()?;
        let stale = Vec::from_iter(old.keys().filter(|path| !new.contains_key(*path)));
        for path in &stale {
            remove_if_there(&root.join(path))?;
            ledger.remove(&name(path));
        }
        remove_empty_folders(&root, &stale);
        merge(draft, &root)?;
        new.iter().for_each(|(path, sum)| ledger.set(&name(path), vec![sum.clone()]));
        ledger.tidy()
    };
    replace().map_err(failed)
}

/// Moves a folder's entries into another, or renames it if there is none.
fn merge(from: &Path, to: &Path) -> io::Result<()> {
    if !to.is_dir() || from.is_symlink() || !from.is_dir() {
        return fs::rename(from, to);
    }
    fs::read_dir(from)?.try_for_each(|entry| {
        let entry = entry?;
        merge(&entry.path(), &to.join(entry.file_name()))
    })
}

/// Removes the empty folders of old disks, and those that had only the `removed` files.
fn remove_empty_folders(root: &Path, removed: &[&PathBuf]) {
    let emptied = BTreeSet::from_iter(removed.iter().filter_map(|path| path.iter().next()));
    for (path, kind) in ledger::entries_below(root).iter().rev() {
        if kind.is_dir() && (path.iter().count() > 1 || emptied.contains(path.as_os_str())) {
            // This fails for a folder with a file.
            let _ = fs::remove_dir(root.join(path));
        }
    }
}

/// A file may have been moved to its copy.
fn remove_if_there(file: &Path) -> io::Result<()> {
    if file.symlink_metadata().is_ok() { fs::remove_file(file) } else { Ok(()) }
}

/// Returns the checksum of the output that a write would replace, or `None` if there is nothing to lose.
fn judge(ledger: &Ledger, name: &str, real: &Path) -> Result<Option<String>, Reason> {
    has_contents(real)?.then(|| ledger.verify(name, real)).transpose()
}

/// A tree's outputs may be links, and may be read-only.
fn check_in_tree(ledger: &Ledger, name: &str, file: &Path) -> Result<String, Reason> {
    if !file.is_symlink() && files::is_input(file) {
        return Err(Reason::Input);
    }
    let is_empty = file.symlink_metadata().is_ok_and(|file| file.is_file() && file.len() == 0);
    if is_empty { Ok(checksum::of(file)?) } else { ledger.verify(name, file) }
}
