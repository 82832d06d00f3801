//! The files of the user's project that a node gets.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use sim_core::env::fingerprint::content_hash;

use super::installed::{self, NODE_MODULES, is_environment};
use super::{FOLDER, Source};

/// A file or folder is too large to copy for each run if it has more entries or bytes than this.
const ENTRIES_MAX: usize = 1_000;
const BYTES_MAX: usize = 16 << 20;
/// The hash of a read-only entry covers its files until it has read this many files or bytes.
const HASHED_FILES_MAX: usize = 20_000;
const HASHED_BYTES_MAX: usize = 256 << 20;
/// The first bytes of a table of runs, and of a log of stored runs.
const TABLE_START: &[u8] = b"candidate,";
const LOG_START: &[u8] = br#"{"scenario":""#;

/// The project as it was when this process first read it. So an edit during a hunt changes no run.
#[derive(Debug)]
pub(crate) struct Project {
    pub(super) root: PathBuf,
    /// Each with its path within the project. A folder precedes its entries.
    entries: Vec<(PathBuf, Entry)>,
    /// A hash of each entry of the root that has a file which is not hidden.
    pub(crate) hashes: Vec<(String, u64)>,
}

/// The real folder of a project.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Tree {
    root: PathBuf,
    private: BTreeSet<PathBuf>,
}

#[derive(Debug)]
enum Entry {
    Folder,
    File(Vec<u8>, Permissions),
    /// A node can only read it.
    Shared,
}

impl Project {
    /// `private` has the real paths of files with secrets. They are neither copied nor hashed.
    pub(super) fn of(folder: &str, private: BTreeSet<PathBuf>) -> Result<Arc<Project>, String> {
        static KNOWN: Mutex<BTreeMap<Tree, Arc<Project>>> = Mutex::new(BTreeMap::new());
        let unreadable = |error: io::Error| {
            format!("cannot read {folder}: {error}; the path counts from the current folder")
        };
        let tree = Tree { root: Path::new(folder).canonicalize().map_err(unreadable)?, private };
        let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
        if !known.contains_key(&tree) {
            known.insert(tree.clone(), Arc::new(Project::read(&tree).map_err(unreadable)?));
        }
        Ok(known[&tree].clone())
    }

    fn read(tree: &Tree) -> io::Result<Project> {
        let mut project = Project { root: tree.root.clone(), entries: Vec::new(), hashes: Vec::new() };
        for name in names_in(&tree.root, Path::new(""))? {
            let entries = entries_of(tree, &name);
            if entries[0].1.bytes().is_some_and(|bytes| is_scenario(&name, bytes)) {
                continue;
            }
            let hash_of = |(path, entry): &(PathBuf, Entry)| match entry {
                Entry::Folder => None,
                Entry::File(bytes, _) => Some(content_hash(&(path, bytes))),
                Entry::Shared => shared_hash(tree, path),
            };
            let hashes = Vec::from_iter(entries.iter().filter_map(hash_of));
            if !hashes.is_empty() {
                let slash = if tree.root.join(&name).is_dir() { "/" } else { "" };
                project.hashes.push((format!("{}{slash}", name.display()), content_hash(&hashes)));
            }
            project.entries.extend(entries);
        }
        Ok(project)
    }

    /// Writes the copied entries to a node's folder.
    pub(crate) fn write_to(&self, folder: &Path) -> io::Result<()> {
        self.entries.iter().try_for_each(|(path, entry)| match entry {
            Entry::Folder => fs::create_dir_all(folder.join(path)),
            Entry::File(bytes, permissions) => {
                fs::write(folder.join(path), bytes)?;
                fs::set_permissions(folder.join(path), permissions.clone())
            }
            Entry::Shared => Ok(()),
        })
    }

    /// Returns a hash of its place, and of the names and permissions that [`Project::hashes`] leave out.
    pub(super) fn layout(&self) -> u64 {
        let entry = |(path, entry): &(PathBuf, Entry)| match entry {
            Entry::File(_, permissions) => content_hash(&(path, format!("{permissions:?}"))),
            Entry::Folder | Entry::Shared => content_hash(path),
        };
        content_hash(&(&self.root, Vec::from_iter(self.entries.iter().map(entry))))
    }

    /// Removes the files that are as the project has them from a copy of a node's folder.
    pub(crate) fn remove_unchanged(&self, folder: &Path) -> io::Result<()> {
        for (path, entry) in self.entries.iter().rev() {
            let copy = folder.join(path);
            // A node may have put a link on the way, which leads to the real machine.
            if path.ancestors().any(|above| folder.join(above).is_symlink()) {
                continue;
            }
            match entry {
                Entry::File(bytes, _) if fs::read(&copy).is_ok_and(|own| own == *bytes) => {
                    fs::remove_file(copy)?
                }
                // This fails unless the folder is empty.
                Entry::Folder => drop(fs::remove_dir(copy)),
                Entry::File(..) | Entry::Shared => {}
            }
        }
        Ok(())
    }

    pub(super) fn mounts(&self) -> impl Iterator<Item = (PathBuf, Source)> {
        let shared = self.entries.iter().filter(|(_, entry)| matches!(entry, Entry::Shared));
        shared.map(|(path, _)| (Path::new(FOLDER).join(path), Source::Real(self.root.join(path))))
    }

    /// Returns whether a node has its own copy of a real file.
    pub(super) fn has_copy(&self, real: &Path) -> bool {
        self.entries.iter().any(|(path, entry)| entry.bytes().is_some() && self.root.join(path) == real)
    }
}

impl Entry {
    fn bytes(&self) -> Option<&[u8]> {
        if let Entry::File(bytes, _) = self { Some(bytes) } else { None }
    }
}

impl Tree {
    /// A report has the nodes' disks, so it must lack a link, a hidden file such as `.env`, and a private one.
    fn may_be_secret(&self, path: &Path) -> bool {
        let real = self.root.join(path);
        let is_hidden = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        is_hidden || real.is_symlink() || self.private.contains(&real)
    }
}

/// Recognises a scenario of servers in any notation, and the schema that `squall new` writes beside it.
fn is_scenario(name: &Path, bytes: &[u8]) -> bool {
    if !["ron", "yaml", "yml", "json"].iter().any(|own| name.extension() == Some(OsStr::new(own))) {
        return false;
    }
    let text = files::text(bytes).unwrap_or_default();
    let code = text.lines().filter_map(|line| line.split(['#', '/']).next());
    let bare: String =
        code.flat_map(str::chars).filter(|own| !own.is_whitespace() && !"\"'{".contains(*own)).collect();
    bare.contains("model:Servers") || name == Path::new("squall-scenario.schema.json")
}

/// Returns a hash of an entry that is not copied, unless it may be secret or is a cache.
fn shared_hash(tree: &Tree, path: &Path) -> Option<u64> {
    let root = &tree.root;
    let mut hashes = Vec::new();
    let mut bytes = 0;
    let mut open = vec![path.to_owned()];
    for _ in 0..HASHED_FILES_MAX {
        let Some(path) = open.pop().filter(|_| bytes < HASHED_BYTES_MAX) else { break };
        let real = root.join(&path);
        if let Some(versions) = installed::versions_in(&real) {
            hashes.push(content_hash(&versions));
            continue;
        }
        if tree.may_be_secret(&path) || real.join("CACHEDIR.TAG").is_file() {
            continue;
        }
        if real.is_dir() {
            open.extend(names_in(root, &path).unwrap_or_default());
        } else if let Ok(file) = File::open(&real) {
            let mut contents = Vec::new();
            bytes += file.take(HASHED_BYTES_MAX as u64).read_to_end(&mut contents).unwrap_or(0);
            hashes.push(content_hash(&(path, contents)));
        }
    }
    (!hashes.is_empty()).then(|| content_hash(&hashes))
}

/// Recognises a capsule, and a folder that `--out` has written.
fn is_output(real: &Path) -> bool {
    let has = |name: &str| real.join(name).is_file();
    // A campaign creates such a file before its first run ends.
    let begins = |name: &str, start: &[u8]| {
        let mut own = Vec::new();
        let read =
            File::open(real.join(name)).and_then(|file| file.take(start.len() as u64).read_to_end(&mut own));
        read.is_ok() && start.starts_with(&own)
    };
    real.extension().is_some_and(|ending| ending == "capsule" || ending == "capsules")
        || has("servers/report.json")
        || has("report.html") && has("record.json")
        || ["runs.jsonl", "worlds.jsonl", "hunts.jsonl", "advise.jsonl", "capacity.jsonl"]
            .iter()
            .any(|name| begins(name, LOG_START))
        || begins("runs.csv", TABLE_START)
}

/// Returns the paths of a folder's entries in order, without those that no program needs.
fn names_in(root: &Path, folder: &Path) -> io::Result<Vec<PathBuf>> {
    let names = fs::read_dir(root.join(folder))?.map(|entry| Ok(folder.join(entry?.file_name())));
    let mut paths: Vec<PathBuf> = names.collect::<io::Result<_>>()?;
    paths.retain(|path| {
        let real = root.join(path);
        let is_cache =
            ["__pycache__", ".git", "squall.lock", ".squall-files"].iter().any(|name| path.ends_with(name));
        (real.is_file() || real.is_dir()) && !is_cache && !is_output(&real)
    });
    paths.sort();
    Ok(paths)
}

/// Returns an entry, and all below it if it is copied.
fn entries_of(tree: &Tree, path: &Path) -> Vec<(PathBuf, Entry)> {
    copy_of(tree, path).unwrap_or_else(|| vec![(path.into(), Entry::Shared)])
}

/// Returns `None` for what is installed, too large, unreadable or perhaps secret.
fn copy_of(tree: &Tree, path: &Path) -> Option<Vec<(PathBuf, Entry)>> {
    let root = &tree.root;
    let real = root.join(path);
    let metadata = real.symlink_metadata().ok()?;
    if tree.may_be_secret(path) || path.ends_with(NODE_MODULES) || is_environment(&real) {
        return None;
    }
    if metadata.is_file() {
        let bytes = (metadata.len() <= BYTES_MAX as u64).then(|| fs::read(real).ok())??;
        return Some(vec![(path.into(), Entry::File(bytes, metadata.permissions()))]);
    }
    let mut entries = vec![(path.into(), Entry::Folder)];
    for name in names_in(root, path).ok()? {
        entries.extend(entries_of(tree, &name));
        let bytes: usize = entries.iter().filter_map(|(_, entry)| Some(entry.bytes()?.len())).sum();
        if entries.len() > ENTRIES_MAX || bytes > BYTES_MAX {
            return None;
        }
    }
    Some(entries)
}
