//! The files of the user's project that a node gets, and the folders of its installed packages.

use std::path::{Path, PathBuf};
use std::{fs, io};

use sim_core::__private::content_hash;

use super::{FOLDER, Source};

/// An entry of the project's folder is too large to copy for each run if it has more files or bytes than this.
const FILES_MAX: usize = 1_000;
const BYTES_MAX: u64 = 16 << 20;
const NODE_MODULES: &str = "node_modules";

#[derive(Clone, Debug, Default)]
pub(crate) struct Project {
    pub(crate) root: PathBuf,
    /// The folders and files that a node's disk begins with, as paths within the project. A folder precedes its entries.
    pub(crate) copies: Vec<PathBuf>,
    /// The entries that a node can only read.
    shared: Vec<PathBuf>,
    /// A hash of each copied entry, by its name.
    pub(crate) hashes: Vec<(String, u64)>,
    /// The virtual environment of Python.
    environment: Option<PathBuf>,
}

impl Project {
    pub(super) fn read(folder: &str) -> Result<Project, String> {
        let unreadable = |error: io::Error| format!("cannot read {folder}: {error}");
        let root = Path::new(folder).canonicalize().map_err(unreadable)?;
        let mut project = Project { root: root.clone(), ..Project::default() };
        for name in entries(&root, Path::new("")).map_err(unreadable)? {
            let is_environment = root.join(&name).join("pyvenv.cfg").is_file();
            // A report has the nodes' disks, and a hidden file such as `.env` may hold secrets.
            let is_shared = is_environment || is_hidden(&name) || name == Path::new(NODE_MODULES);
            match files_below(&root, &name).filter(|_| !is_shared) {
                Some(paths) => project.copy(&name, paths)?,
                None => project.shared.push(name.clone()),
            }
            if is_environment {
                project.environment.get_or_insert(root.join(name));
            }
        }
        Ok(project)
    }

    fn copy(&mut self, name: &Path, paths: Vec<PathBuf>) -> Result<(), String> {
        let files = paths.iter().filter(|path| self.root.join(path).is_file());
        let hash = |path| Ok((path, programs::__private::admit_file(&self.root.join(path))?));
        let hashes: Vec<(&PathBuf, u64)> = files.map(hash).collect::<Result<_, String>>()?;
        let slash = if self.root.join(name).is_dir() { "/" } else { "" };
        self.hashes.push((format!("{}{slash}", name.display()), content_hash(&hashes)));
        self.copies.extend(paths);
        Ok(())
    }

    pub(super) fn mounts(&self) -> impl Iterator<Item = (PathBuf, Source)> {
        self.shared.iter().map(|name| (Path::new(FOLDER).join(name), Source::Real(self.root.join(name))))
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

fn is_hidden(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
}

/// Returns the entries of a folder of the project in order, without caches and Squall's own files.
fn entries(root: &Path, folder: &Path) -> io::Result<Vec<PathBuf>> {
    let names = fs::read_dir(root.join(folder))?.map(|entry| Ok(folder.join(entry?.file_name())));
    let mut paths: Vec<PathBuf> = names.collect::<io::Result<_>>()?;
    paths.retain(|path| {
        let is_own = path.extension().is_some_and(|ending| ending == "capsule" || ending == "capsules");
        let real = root.join(path);
        !is_own
            && !path.ends_with("__pycache__")
            && !path.ends_with(".git")
            && (real.is_file() || real.is_dir())
    });
    paths.sort();
    Ok(paths)
}

/// Returns an entry and all below it, unless that is too much or a part cannot be read.
fn files_below(root: &Path, name: &Path) -> Option<Vec<PathBuf>> {
    let (mut paths, mut bytes, mut next) = (vec![name.to_path_buf()], 0, 0);
    while let Some(path) = paths.get(next).cloned() {
        let real = root.join(&path);
        if real.is_dir() {
            paths.extend(entries(root, &path).ok()?);
        } else {
            bytes += fs::File::open(real).and_then(|file| file.metadata()).ok()?.len();
        }
        if paths.len() > FILES_MAX || bytes > BYTES_MAX {
            return None;
        }
        next += 1;
    }
    Some(paths)
}
