//! The files of the user's project that a node gets, and the folders of its installed packages.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, Permissions};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use sim_core::__private::content_hash;

use super::{FOLDER, Source};

/// A file or folder is too large to copy for each run if it has more entries or bytes than this.
const ENTRIES_MAX: usize = 1_000;
const BYTES_MAX: usize = 16 << 20;
const NODE_MODULES: &str = "node_modules";

/// The project as it was when this process first read it. So an edit during a hunt changes no run.
#[derive(Debug)]
pub(crate) struct Project {
    root: PathBuf,
    /// Each with its path within the project. A folder precedes its entries.
    entries: Vec<(PathBuf, Entry)>,
    /// A hash of each entry of the root, if a part of it is copied.
    pub(crate) hashes: Vec<(String, u64)>,
    /// The virtual environment of Python.
    environment: Option<PathBuf>,
}

#[derive(Debug)]
enum Entry {
    Folder,
    File(Vec<u8>, Permissions),
    /// A node can only read it.
    Shared,
}

impl Project {
    pub(super) fn of(folder: &str) -> Result<Arc<Project>, String> {
        static KNOWN: Mutex<BTreeMap<PathBuf, Arc<Project>>> = Mutex::new(BTreeMap::new());
        let unreadable = |error: io::Error| format!("cannot read {folder}: {error}");
        let root = Path::new(folder).canonicalize().map_err(unreadable)?;
        let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
        if !known.contains_key(&root) {
            known.insert(root.clone(), Arc::new(Project::read(root.clone()).map_err(unreadable)?));
        }
        Ok(known[&root].clone())
    }

    fn read(root: PathBuf) -> io::Result<Project> {
        let names = names_in(&root, Path::new(""))?;
        let environment = names.iter().map(|name| root.join(name)).find(|real| is_environment(real));
        let mut project = Project { root, entries: Vec::new(), hashes: Vec::new(), environment };
        for name in names {
            let entries = entries_of(&project.root, &name);
            let slash = match &entries[0].1 {
                Entry::File(bytes, _) if is_scenario(&name, bytes) => continue,
                Entry::File(..) => Some(""),
                Entry::Folder => Some("/"),
                Entry::Shared => None,
            };
            let files = entries.iter().filter_map(|(path, entry)| Some((path, entry.bytes()?)));
            let hash = content_hash(&Vec::from_iter(files));
            project.hashes.extend(slash.map(|slash| (format!("{}{slash}", name.display()), hash)));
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

    pub(super) fn mounts(&self) -> impl Iterator<Item = (PathBuf, Source)> {
        let shared = self.entries.iter().filter(|(_, entry)| matches!(entry, Entry::Shared));
        shared.map(|(path, _)| (Path::new(FOLDER).join(path), Source::Real(self.root.join(path))))
    }

    /// Returns whether a node has its own copy of a real file.
    pub(super) fn has_copy(&self, real: &Path) -> bool {
        self.entries.iter().any(|(path, entry)| entry.bytes().is_some() && self.root.join(path) == real)
    }

    /// Returns the real file of a program that the project has or has installed.
    pub(super) fn program(&self, name: &str) -> Option<PathBuf> {
        let folders = if name.contains('/') { vec![self.root.clone()] } else { self.command_folders() };
        folders.iter().map(|folder| folder.join(name)).find(|path| path.is_file())
    }

    /// Returns the variables that an activated environment sets.
    pub(super) fn variables(&self) -> Vec<(String, String)> {
        let text = |path: &PathBuf| path.to_string_lossy().into_owned();
        let folders = Vec::from_iter(self.command_folders().iter().map(text).chain(["/squall-bin".into()]));
        let environment = self.environment.iter().map(|folder| ("VIRTUAL_ENV".into(), text(folder)));
        environment.chain([("PATH".into(), folders.join(":"))]).collect()
    }

    fn command_folders(&self) -> Vec<PathBuf> {
        let all = self.environment.iter().map(|folder| folder.join("bin"));
        all.chain([self.root.join(NODE_MODULES).join(".bin")]).filter(|folder| folder.is_dir()).collect()
    }
}

impl Entry {
    fn bytes(&self) -> Option<&[u8]> {
        if let Entry::File(bytes, _) = self { Some(bytes) } else { None }
    }
}

fn is_environment(real: &Path) -> bool {
    real.join("pyvenv.cfg").is_file()
}

fn is_scenario(name: &Path, bytes: &[u8]) -> bool {
    let has_ending =
        ["ron", "yaml", "yml", "json"].iter().any(|own| name.extension() == Some(OsStr::new(own)));
    has_ending && String::from_utf8_lossy(bytes).contains("Servers")
}

/// Recognises a capsule, and a folder that `--out` has written.
fn is_output(real: &Path) -> bool {
    let has = |name: &str| real.join(name).is_file();
    real.extension().is_some_and(|ending| ending == "capsule" || ending == "capsules")
        || has("servers/report.json")
        || has("report.html") && (has("record.json") || has("runs.csv"))
}

/// Returns the paths of a folder's entries in order, without those that no program needs.
fn names_in(root: &Path, folder: &Path) -> io::Result<Vec<PathBuf>> {
    let names = fs::read_dir(root.join(folder))?.map(|entry| Ok(folder.join(entry?.file_name())));
    let mut paths: Vec<PathBuf> = names.collect::<io::Result<_>>()?;
    paths.retain(|path| {
        let real = root.join(path);
        let is_cache = path.ends_with("__pycache__") || path.ends_with(".git");
        (real.is_file() || real.is_dir()) && !is_cache && !is_output(&real)
    });
    paths.sort();
    Ok(paths)
}

/// Returns an entry, and all below it if it is copied.
fn entries_of(root: &Path, path: &Path) -> Vec<(PathBuf, Entry)> {
    copy_of(root, path).unwrap_or_else(|| vec![(path.into(), Entry::Shared)])
}

/// Returns `None` for what is installed, too large or unreadable. A report has the nodes' disks, so that also goes for a
/// link or a hidden file such as `.env`, which may hold secrets.
fn copy_of(root: &Path, path: &Path) -> Option<Vec<(PathBuf, Entry)>> {
    let real = root.join(path);
    let metadata = real.symlink_metadata().ok()?;
    let is_hidden = path.file_name()?.as_encoded_bytes().starts_with(b".");
    if is_hidden || metadata.is_symlink() || path.ends_with(NODE_MODULES) || is_environment(&real) {
        return None;
    }
    if metadata.is_file() {
        let bytes = (metadata.len() <= BYTES_MAX as u64).then(|| fs::read(real).ok())??;
        return Some(vec![(path.into(), Entry::File(bytes, metadata.permissions()))]);
    }
    let mut entries = vec![(path.into(), Entry::Folder)];
    for name in names_in(root, path).ok()? {
        entries.extend(entries_of(root, &name));
        let bytes: usize = entries.iter().filter_map(|(_, entry)| Some(entry.bytes()?.len())).sum();
        if entries.len() > ENTRIES_MAX || bytes > BYTES_MAX {
            return None;
        }
    }
    Some(entries)
}
